/* Tests what an incident is (coord/incident.h), by facts and expected answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/incident.h"
#include "coord/work.h"

static struct incident incident;
static struct incident_facts facts;

static int begin_test([[maybe_unused]] void **state)
{
    incident = (struct incident){};
    facts = (struct incident_facts){.now_ms = 1000, .has_signed = true};
    return 0;
}

static enum incident_answer advance_by(int64_t ms)
{
    facts.now_ms += ms;
    incident_advance(&incident, &facts);
    return incident.answer;
}

static void test_only_evidence_ends_an_incident([[maybe_unused]] void **state)
{
    assert_int_equal(advance_by(0), INCIDENT_NONE);
    facts.outage_since_ms = facts.now_ms;
    assert_int_equal(advance_by(0), INCIDENT_OUTAGE);
    assert_false(incident.follows_work);
    facts.work = COVER_ON_TIME;
    facts.is_restarting = true;
    incident_take_restart(&incident, &facts, false);
    assert_int_equal(advance_by(1000), INCIDENT_OUTAGE);
    facts.outage_since_ms = 0;
    assert_int_equal(advance_by(1000), INCIDENT_NONE);
}

static void test_work_explains_an_outage_only_within_its_time([[maybe_unused]] void **state)
{
    facts.outage_since_ms = facts.now_ms;
    facts.work = COVER_ON_TIME;
    assert_int_equal(advance_by(3600000), INCIDENT_IN_WORK);
    facts.work = COVER_SPENT;
    assert_int_equal(advance_by(1000), INCIDENT_OUTAGE);
    assert_int_equal(advance_by(1000), INCIDENT_OUTAGE);
    assert_true(incident.follows_work);
}

static void test_an_outage_that_has_paged_is_one_despite_its_work([[maybe_unused]] void **state)
{
    facts.outage_since_ms = facts.now_ms;
    facts.work = facts.upgrade = COVER_ON_TIME;
    assert_int_equal(advance_by(1000), INCIDENT_IN_WORK);
    facts.has_paged = true;
    assert_int_equal(advance_by(1000), INCIDENT_OUTAGE);
    facts.outage_since_ms = 0;
    assert_int_equal(advance_by(1000), INCIDENT_NONE);
}

static void test_a_restart_has_the_time_of_one_start([[maybe_unused]] void **state)
{
    incident_take_restart(&incident, &facts, false);
    facts.is_restarting = true;
    assert_int_equal(advance_by(1000), INCIDENT_IN_RESTART);
    facts.outage_since_ms = facts.now_ms;
    assert_int_equal(advance_by(1000), INCIDENT_IN_RESTART);
    facts.is_restarting = false;
    assert_int_equal(advance_by(WORK_START_MS - 1), INCIDENT_AFTER_WORK);
    assert_int_equal(advance_by(1), INCIDENT_OUTAGE);
}

static void test_a_restart_explains_nothing_of_a_late_node([[maybe_unused]] void **state)
{
    incident_take_restart(&incident, &facts, true);
    facts.is_restarting = true;
    facts.outage_since_ms = facts.now_ms;
    assert_int_equal(advance_by(1000), INCIDENT_OUTAGE);
}

static void test_an_upgrade_explains_only_a_young_outage([[maybe_unused]] void **state)
{
    facts.outage_since_ms = facts.now_ms;
    assert_int_equal(advance_by(0), INCIDENT_OUTAGE);
    facts.upgrade = COVER_ON_TIME;
    assert_int_equal(advance_by(INCIDENT_YOUNG_MS - 1), INCIDENT_IN_UPGRADE);
    facts.upgrade = COVER_SPENT;
    assert_int_equal(advance_by(1), INCIDENT_OUTAGE);
    facts.upgrade = COVER_ON_TIME;
    assert_int_equal(advance_by(0), INCIDENT_OUTAGE);
}

static void test_a_penalty_lasts_until_a_signature([[maybe_unused]] void **state)
{
    facts.has_penalty = true;
    facts.has_signed = false;
    facts.work = COVER_ON_TIME;
    assert_int_equal(advance_by(0), INCIDENT_PENALTY);
    facts.has_penalty = false;
    assert_int_equal(advance_by(3600000), INCIDENT_AFTER_PENALTY);
    facts.has_signed = true;
    assert_int_equal(advance_by(0), INCIDENT_NONE);
    facts.has_signed = false; /* as after a planned pause */
    assert_int_equal(advance_by(0), INCIDENT_NONE);
}

static void test_each_alarm_opens_one_during_planned_work([[maybe_unused]] void **state)
{
    bool *const alarms[] = {&facts.does_alarm_ring, &facts.is_jail_near, &facts.misses_most};
    for (size_t i = 0; i < sizeof alarms / sizeof *alarms; i++) {
        incident = (struct incident){};
        facts.outage_since_ms = facts.now_ms;
        facts.work = COVER_ON_TIME;
        assert_null(incident_get_code(advance_by(0)));
        *alarms[i] = true;
        assert_non_null(incident_get_code(advance_by(0)));
        *alarms[i] = false;
        assert_int_equal(advance_by(0), INCIDENT_OUTAGE);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_only_evidence_ends_an_incident, begin_test),
        cmocka_unit_test_setup(test_work_explains_an_outage_only_within_its_time, begin_test),
        cmocka_unit_test_setup(test_an_outage_that_has_paged_is_one_despite_its_work, begin_test),
        cmocka_unit_test_setup(test_a_restart_has_the_time_of_one_start, begin_test),
        cmocka_unit_test_setup(test_a_restart_explains_nothing_of_a_late_node, begin_test),
        cmocka_unit_test_setup(test_an_upgrade_explains_only_a_young_outage, begin_test),
        cmocka_unit_test_setup(test_a_penalty_lasts_until_a_signature, begin_test),
        cmocka_unit_test_setup(test_each_alarm_opens_one_during_planned_work, begin_test),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
