/* Tests the last alarm and the proof of a halt (coord/alarm.h) by facts and expected reasons. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/alarm.h"

#define SECOND_MS INT64_C(1000)
#define MINUTE_MS INT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)

#define assert_answer(facts, code) assert_string_equal(alarm_get_code(alarm_decide(&(facts))), code)

/* Returns a validator whose node has shown nothing for so long, on a chain with blocks of 3 s. */
static struct alarm_facts make_stuck_validator(int64_t silent_ms)
{
    return (struct alarm_facts){.evidence_ms = silent_ms,
                                .watched_ms = 24 * HOUR_MS,
                                .excused_ms = ALARM_NEVER,
                                .block_ms = silent_ms,
                                .pace_ms = 3 * SECOND_MS,
                                .rose_ms = silent_ms,
                                .state_sync_ms = ALARM_NEVER,
                                .turn_ms = ALARM_NEVER,
                                .step_ms = ALARM_NEVER};
}

/* --- the limit --- */

static void it_rings_after_a_minute_or_ten_blocks(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(MINUTE_MS - 1);
    assert_answer(facts, "recent");
    facts = make_stuck_validator(MINUTE_MS);
    assert_answer(facts, "overdue");
    facts.pace_ms = 12 * SECOND_MS;
    assert_answer(facts, "recent");
    facts.evidence_ms = 2 * MINUTE_MS;
    assert_answer(facts, "overdue");
}

static void new_blocks_are_no_evidence_for_a_validator(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(MINUTE_MS);
    facts.block_ms = facts.rose_ms = facts.state_sync_ms = 0;
    assert_answer(facts, "overdue");
}

static void a_restart_of_the_agent_buys_little_time(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(ALARM_NEVER);
    facts.watched_ms = MINUTE_MS - 1;
    assert_answer(facts, "starting");
    facts.watched_ms = MINUTE_MS;
    assert_answer(facts, "overdue");

    facts = make_stuck_validator(HOUR_MS);
    facts.watched_ms = 19 * SECOND_MS;
    assert_answer(facts, "starting");
    facts.watched_ms = 20 * SECOND_MS;
    assert_answer(facts, "overdue");
}

static void an_idle_chain_counts_until_its_empty_block_is_due(void **state)
{
    (void)state;
    struct alarm_facts idle = make_stuck_validator(9 * MINUTE_MS);
    idle.idle_ms = idle.pace_ms = 10 * MINUTE_MS;
    assert_answer(idle, "idle-chain");
    assert_false(alarm_is_node_silent(&idle));

    struct alarm_facts facts = idle;
    facts.evidence_ms = facts.block_ms = 10 * MINUTE_MS;
    assert_answer(facts, "overdue");
    facts = idle;
    facts.has_unseen_blocks = true;
    assert_answer(facts, "overdue");
    facts = idle;
    facts.blocks_since = 10;
    assert_answer(facts, "overdue");
}

static void an_empty_block_is_one_interval_younger_than_its_header(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(6 * MINUTE_MS);
    facts.idle_ms = 330 * SECOND_MS;
    assert_answer(facts, "overdue");
    facts.is_dated_by_header = true;
    assert_answer(facts, "idle-chain");
    assert_false(alarm_is_node_silent(&facts));
    facts.evidence_ms = facts.block_ms = 2 * facts.idle_ms;
    assert_answer(facts, "overdue");
}

/* --- each excuse ends --- */

static void an_outage_gets_no_new_minute_while_others_are_ahead(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(HOUR_MS);
    facts.excused_ms = SECOND_MS;
    facts.has_unseen_blocks = true;
    assert_answer(facts, "returning");
    facts.had_outage = true;
    assert_answer(facts, "overdue");
    facts.has_unseen_blocks = false;
    assert_answer(facts, "returning");
}

static void a_turn_excuses_for_its_planned_time(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(HOUR_MS);
    facts.planned_ms = 2 * MINUTE_MS;
    facts.turn_ms = facts.planned_ms - 1;
    assert_answer(facts, "turn");
    facts.turn_ms++;
    facts.excused_ms = MINUTE_MS - 1;
    assert_answer(facts, "returning");
    facts.excused_ms++;
    assert_answer(facts, "overdue");
}

static void being_out_of_the_set_excuses_while_blocks_come(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(HOUR_MS);
    facts.is_out_of_set = true;
    assert_answer(facts, "overdue"); /* it might be back in the set by now */
    facts.block_ms = SECOND_MS;
    assert_answer(facts, "out-of-set");
    assert_false(alarm_is_node_silent(&facts));
    facts.is_sentry = true;
    assert_answer(facts, "overdue");
}

static void a_proven_halt_excuses_but_allows_a_restart(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(HOUR_MS);
    facts.is_halt_proven = true;
    assert_answer(facts, "halt");
    assert_true(alarm_is_node_silent(&facts));
}

static void an_upgrade_excuses_while_it_progresses_and_no_one_is_ahead(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(5 * HOUR_MS);
    facts.step_ms = ALARM_STEP_MS - 1;
    assert_answer(facts, "upgrade-step");
    facts.step_ms++;
    assert_answer(facts, "overdue");
    facts.is_migrating = true;
    assert_answer(facts, "migration");
    facts.step_ms = 0;
    facts.is_upgrade_past = true;
    assert_answer(facts, "overdue");
}

static void a_sentry_is_excused_while_it_rises_or_syncs(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(ALARM_NEVER);
    facts.is_sentry = true;
    facts.rose_ms = MINUTE_MS - 1;
    assert_answer(facts, "catching-up");
    facts.rose_ms++;
    assert_answer(facts, "overdue");
    facts.state_sync_ms = ALARM_STATE_SYNC_MS - 1;
    assert_answer(facts, "state-sync");
    facts.state_sync_ms++;
    assert_answer(facts, "overdue");
}

static void a_node_is_silent_before_the_alarm_rings(void **state)
{
    (void)state;
    struct alarm_facts facts = make_stuck_validator(19 * SECOND_MS);
    assert_false(alarm_is_node_silent(&facts));
    facts = make_stuck_validator(20 * SECOND_MS);
    assert_true(alarm_is_node_silent(&facts));
    facts = make_stuck_validator(ALARM_NEVER);
    facts.watched_ms = SECOND_MS; /* it might sign, and the agent has not looked yet */
    assert_false(alarm_is_node_silent(&facts));
}

/* --- the proof of a halt --- */

static void only_strangers_prove_a_halt(void **state)
{
    (void)state;
    static const struct {
        const char *what;
        struct halt_facts facts;
        bool is_proven;
    } cases[] = {
        {"no peers", {100, 0, {0}, {0}, 10}, false},
        {"only a member", {100, 100, {0}, {0}, 10}, false},
        {"two peers", {100, 0, {0}, {2, 100, 10}, 10}, false},
        {"three peers", {100, 0, {0}, {3, 100, 10}, 10}, true},
        {"peers, not for long", {100, 0, {0}, {3, 100, 9}, 10}, false},
        {"peers one block ahead", {100, 0, {0}, {3, 101, 10}, 10}, true},
        {"peers far ahead", {100, 0, {0}, {3, 102, 10}, 10}, false},
        {"peers that lag", {100, 0, {0}, {3, 98, 10}, 10}, false},
        {"peers, and a member beyond them", {100, 102, {0}, {3, 100, 10}, 10}, false},
        {"peers at a member's height", {90, 100, {0}, {3, 100, 10}, 10}, true},
        {"one of chain.others", {100, 0, {1, 100, 10}, {0}, 10}, true},
        {"one of chain.others, far ahead", {100, 0, {1, 150, 10}, {0}, 10}, true},
        {"one of chain.others that lags", {100, 0, {1, 98, 10}, {0}, 10}, false},
        {"chain.others, and a member beyond it", {100, 102, {1, 100, 10}, {0}, 10}, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (halt_is_proven(&cases[i].facts) != cases[i].is_proven)
            fail_msg("%s", cases[i].what);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_rings_after_a_minute_or_ten_blocks),
        cmocka_unit_test(new_blocks_are_no_evidence_for_a_validator),
        cmocka_unit_test(a_restart_of_the_agent_buys_little_time),
        cmocka_unit_test(an_idle_chain_counts_until_its_empty_block_is_due),
        cmocka_unit_test(an_empty_block_is_one_interval_younger_than_its_header),
        cmocka_unit_test(an_outage_gets_no_new_minute_while_others_are_ahead),
        cmocka_unit_test(a_turn_excuses_for_its_planned_time),
        cmocka_unit_test(being_out_of_the_set_excuses_while_blocks_come),
        cmocka_unit_test(a_proven_halt_excuses_but_allows_a_restart),
        cmocka_unit_test(an_upgrade_excuses_while_it_progresses_and_no_one_is_ahead),
        cmocka_unit_test(a_sentry_is_excused_while_it_rises_or_syncs),
        cmocka_unit_test(a_node_is_silent_before_the_alarm_rings),
        cmocka_unit_test(only_strangers_prove_a_halt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
