/* Tests the owners and outcomes of requests (coord/request.h) by stories of what happens to a
 * turn. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "coord/request.h"

static struct requests requests;
static struct coord_memory memory;
static char target[REQUEST_VERSION_MAX];

#define assert_stage(id, expected) assert_int_equal(requests_find(&requests, id)->stage, expected)

static int begin_story(void **state)
{
    (void)state;
    requests = (struct requests){.count = 0};
    memory = (struct coord_memory){.state = COORD_IDLE};
    target[0] = '\0';
    return 0;
}

/* Plays a step of the core that leaves its memory with this errand and step. */
static void play_event(struct coord_event event, enum coord_errand errand,
                       enum coord_step_kind step)
{
    const struct coord_memory before = memory;
    memory.errand = errand;
    memory.step = step;
    requests_follow_turn(&requests, &event, &before, &memory, target);
}

static void play_command(enum coord_errand errand, enum coord_step_kind step)
{
    play_event((struct coord_event){.kind = EVENT_OPERATOR}, errand, step);
}

static void end_step(bool ok, enum coord_errand errand, enum coord_step_kind next)
{
    play_event((struct coord_event){.kind = EVENT_RUNTIME, .runtime = {memory.step, ok}}, errand,
               next);
}

static uint64_t add_request(enum request_owner owner, enum request_kind kind, const char *version,
                            bool needs_turn)
{
    struct request wanted = {.owner = owner, .kind = kind, .needs_turn = needs_turn};
    snprintf(wanted.version, sizeof wanted.version, "%s", version);
    return requests_accept(&requests, &wanted);
}

static uint64_t ask_for_turn(enum request_owner owner, enum request_kind kind, const char *version)
{
    snprintf(target, sizeof target, "%s", version);
    play_command(ERRAND_REBOOT, memory.step);
    return add_request(owner, kind, version, true);
}

static uint64_t type_reboot(const char *version)
{
    return ask_for_turn(REQUEST_OF_OPERATOR, *version ? REQUEST_INSTALL : REQUEST_RESTART, version);
}

static void play_turn(void)
{
    play_event((struct coord_event){.kind = EVENT_BLOCK}, ERRAND_REBOOT, STEP_STOP);
    end_step(true, ERRAND_REBOOT, STEP_REINIT);
    end_step(true, ERRAND_NONE, STEP_START);
    end_step(true, ERRAND_NONE, STEP_NONE);
}

static void fail_trial(void)
{
    play_event((struct coord_event){.kind = EVENT_NODE}, memory.errand, STEP_RESTORE);
}

static void a_version_is_done_when_its_trial_is_over(void **state)
{
    (void)state;
    uint64_t patch = type_reboot("v2");
    requests_settle(&requests);
    assert_stage(patch, REQUEST_WAITING);
    play_turn();
    assert_stage(patch, REQUEST_CARRIED_OUT);
    requests_settle(&requests);
    assert_stage(patch, REQUEST_DONE);
    type_reboot("v3");
    play_turn();
    fail_trial();
    assert_stage(patch, REQUEST_DONE);
}

static void a_later_restart_does_not_hide_a_failure(void **state)
{
    (void)state;
    uint64_t patch = type_reboot("v2");
    play_turn();
    fail_trial();
    end_step(true, ERRAND_NONE, STEP_NONE);
    uint64_t restart = type_reboot("");
    play_turn();
    requests_settle(&requests);
    assert_stage(patch, REQUEST_FAILED);
    assert_stage(restart, REQUEST_DONE);
}

static void a_turn_that_is_given_up_has_failed_and_one_that_is_cancelled_has_not(void **state)
{
    (void)state;
    uint64_t first = type_reboot("v2");
    play_event((struct coord_event){.kind = EVENT_BLOCK}, ERRAND_REBOOT, STEP_STOP);
    end_step(false, ERRAND_NONE, STEP_NONE);
    uint64_t second = type_reboot("v2");
    play_command(ERRAND_NONE, STEP_NONE);
    assert_stage(first, REQUEST_FAILED);
    assert_stage(second, REQUEST_CANCELLED);
    assert_int_equal(requests_find_latest(&requests, "v2")->id, second);
    assert_null(requests_find_latest(&requests, "v3"));
}

static void cancel_undoes_a_version_but_no_restart(void **state)
{
    (void)state;
    uint64_t restart = type_reboot(""), patch = type_reboot("v2");
    play_turn();
    play_command(ERRAND_NONE, STEP_RESTORE);
    assert_stage(patch, REQUEST_CANCELLED);
    assert_stage(restart, REQUEST_CARRIED_OUT);
}

static uint64_t load_snapshot(void)
{
    const uint64_t load = ask_for_turn(REQUEST_OF_OPERATOR, REQUEST_LOAD, "");
    play_turn();
    return load;
}

static void a_rollback_in_its_own_turn_undoes_a_snapshot(void **)
{
    const uint64_t load = load_snapshot();
    const uint64_t back = ask_for_turn(REQUEST_OF_OPERATOR, REQUEST_RETURN, "");
    assert_stage(load, REQUEST_CARRIED_OUT);
    play_turn();
    requests_settle(&requests);
    assert_stage(load, REQUEST_CANCELLED);
    assert_stage(back, REQUEST_DONE);
}

static void a_snapshot_stays_under_a_later_version(void **)
{
    const uint64_t first = load_snapshot();
    type_reboot("");
    play_turn();
    assert_stage(first, REQUEST_CARRIED_OUT);
    type_reboot("v2");
    play_turn();
    fail_trial();
    end_step(true, ERRAND_NONE, STEP_NONE);
    assert_stage(first, REQUEST_DONE);
    const uint64_t second = load_snapshot();
    requests_follow_upgrade(&requests, STEP_REINIT, "v3");
    assert_stage(second, REQUEST_DONE);
}

static void a_waiting_version_is_replaced_by_any_other_target(void **state)
{
    (void)state;
    uint64_t first = type_reboot("v2"), second = type_reboot("v3");
    assert_int_equal(type_reboot("v3"), second);
    assert_stage(first, REQUEST_REPLACED);
    target[0] = '\0'; /* a plan has named that version, so the turn only restarts */
    play_turn();
    assert_stage(second, REQUEST_REPLACED);
}

static void a_restart_joins_a_waiting_version(void **state)
{
    (void)state;
    uint64_t patch = type_reboot("v2");
    uint64_t restart = add_request(REQUEST_OF_OPERATOR, REQUEST_RESTART, "", true);
    assert_string_equal(requests_get_waiting_patch(&requests), "v2");
    play_turn();
    assert_stage(patch, REQUEST_CARRIED_OUT);
    assert_stage(restart, REQUEST_CARRIED_OUT);
    assert_string_equal(requests_get_waiting_patch(&requests), "");
}

static void a_version_on_trial_outlasts_a_restart_but_no_other_version(void **state)
{
    (void)state;
    uint64_t patch = type_reboot("v2");
    play_turn();
    type_reboot("");
    play_turn();
    uint64_t back = ask_for_turn(REQUEST_OF_OPERATOR, REQUEST_RETURN, "");
    assert_stage(patch, REQUEST_CARRIED_OUT);
    play_turn();
    assert_stage(patch, REQUEST_REPLACED);
    assert_stage(back, REQUEST_CARRIED_OUT);
}

static void a_request_waits_through_a_maintenance(void **state)
{
    (void)state;
    uint64_t patch = type_reboot("v2");
    memory.later_ms = 1;
    play_command(ERRAND_MAINTENANCE, STEP_NONE);
    assert_stage(patch, REQUEST_WAITING);
}

static void an_owner_cannot_cancel_the_turn_of_another(void **state)
{
    (void)state;
    uint64_t arming = ask_for_turn(REQUEST_OF_AGREED_HEIGHT, REQUEST_RESTART, "");
    uint64_t services = ask_for_turn(REQUEST_OF_SERVICES, REQUEST_RESTART, "");
    assert_false(requests_withdraw(&requests, REQUEST_OF_PLAN));
    assert_false(requests_withdraw(&requests, REQUEST_OF_AGREED_HEIGHT));
    assert_stage(arming, REQUEST_CANCELLED);
    assert_stage(services, REQUEST_WAITING);
    assert_true(requests_withdraw(&requests, REQUEST_OF_SERVICES));
    assert_false(requests_withdraw(&requests, REQUEST_OF_SERVICES));
}

static void an_upgrade_replaces_a_patch_on_trial_and_carries_out_what_it_waits_for(void **state)
{
    (void)state;
    uint64_t patch = type_reboot("v2");
    play_turn();
    uint64_t awaited = add_request(REQUEST_OF_OPERATOR, REQUEST_INSTALL, "node:v3", false);
    requests_follow_upgrade(&requests, STEP_STOP, NULL);
    assert_stage(patch, REQUEST_CARRIED_OUT);
    requests_follow_upgrade(&requests, STEP_REINIT, "v3");
    assert_stage(patch, REQUEST_REPLACED);
    assert_stage(awaited, REQUEST_WAITING);
    requests_follow_upgrade(&requests, STEP_START, "v3");
    assert_stage(awaited, REQUEST_CARRIED_OUT);
}

static void a_rollback_carries_out_a_request_for_the_previous_version(void **state)
{
    (void)state;
    type_reboot("v2");
    play_turn();
    fail_trial();
    uint64_t back = add_request(REQUEST_OF_OPERATOR, REQUEST_INSTALL, "v1", false);
    end_step(false, ERRAND_NONE, STEP_RESTORE);
    assert_stage(back, REQUEST_WAITING);
    end_step(true, ERRAND_NONE, STEP_NONE);
    assert_stage(back, REQUEST_CARRIED_OUT);
    uint64_t unheard = add_request(REQUEST_OF_OPERATOR, REQUEST_INSTALL, "v0", false);
    requests_settle(&requests);
    assert_stage(unheard, REQUEST_CANCELLED);
}

static void at_a_start_the_journal_says_what_waits(void **state)
{
    (void)state;
    const struct coord_event start = {.kind = EVENT_START};
    snprintf(target, sizeof target, "v2");
    play_event(start, ERRAND_REBOOT, STEP_NONE);
    play_event(start, ERRAND_REBOOT, STEP_NONE);
    assert_int_equal(requests.count, 1);
    assert_int_equal(requests_find_latest(&requests, "v2")->owner, REQUEST_OF_OPERATOR);
    play_event(start, ERRAND_NONE, STEP_NONE);
    assert_stage(1, REQUEST_CANCELLED);
}

static void a_full_list_keeps_what_has_not_ended(void **state)
{
    (void)state;
    uint64_t restart = type_reboot(""), latest = 0;
    for (int i = 0; i < 3 * REQUESTS_MAX; i++)
        latest = type_reboot(i % 2 ? "v2" : "v3");
    assert_int_equal(requests.count, REQUESTS_MAX);
    assert_int_equal(latest, 1 + 3 * REQUESTS_MAX);
    assert_stage(restart, REQUEST_WAITING);
    assert_null(requests_find(&requests, restart + 1));
}

static uint64_t ask_for_plan(enum request_owner owner, const char *version, uint64_t plan)
{
    uint64_t id = ask_for_turn(owner, *version ? REQUEST_INSTALL : REQUEST_RESTART, version);
    requests.list[requests.count - 1].plan = plan;
    return id;
}

static void a_request_lasts_as_long_as_its_plan(void **state)
{
    (void)state;
    static const struct request_plans standing[] = {
        {.scheduled = 7}, {.scheduled = 8, .current = 7}, {.current = 8, .missed = 7}};
    static const struct request_plans withdrawn[] = {{.scheduled = 0}, {.scheduled = 8}};
    for (size_t i = 0; i < 2; i++) {
        uint64_t id = ask_for_plan(i ? REQUEST_OF_PLAN : REQUEST_OF_SERVICES, i ? "v2" : "", 7);
        for (size_t k = 0; k < sizeof standing / sizeof *standing; k++)
            assert_false(requests_end_withdrawn(&requests, &standing[k]));
        assert_stage(id, REQUEST_WAITING);
        assert_false(requests_keep_version(&requests, &withdrawn[i]));
        assert_true(requests_end_withdrawn(&requests, &withdrawn[i]));
        assert_stage(id, REQUEST_CANCELLED);
    }
}

static void a_withdrawn_plan_ends_neither_what_is_installed_nor_the_operators_request(void **state)
{
    (void)state;
    const struct request_plans none = {.scheduled = 0};
    uint64_t installed = ask_for_plan(REQUEST_OF_PLAN, "v2", 7);
    play_turn();
    uint64_t planned = ask_for_plan(REQUEST_OF_PLAN, "v3", 8), typed = type_reboot("v3");
    assert_true(requests_keep_version(&requests, &none));
    assert_false(requests_end_withdrawn(&requests, &none));
    assert_stage(installed, REQUEST_CARRIED_OUT);
    assert_stage(planned, REQUEST_CANCELLED);
    assert_stage(typed, REQUEST_WAITING);
}

static void a_request_without_a_fingerprint_gets_that_of_its_plan(void **state)
{
    (void)state;
    const struct request_plans other = {.scheduled = 8};
    uint64_t earlier = ask_for_plan(REQUEST_OF_PLAN, "v2", 0), typed = type_reboot("v2");
    assert_null(requests_find_withdrawn(&requests, &other));
    requests_assign_plan(&requests, "v2", 7);
    assert_int_equal(requests_find_withdrawn(&requests, &other)->id, earlier);
    assert_int_equal(requests_find(&requests, typed)->plan, 0);
    requests = (struct requests){.count = 0};
    play_event((struct coord_event){.kind = EVENT_START}, ERRAND_REBOOT, STEP_NONE);
    requests_assign_plan(&requests, "v2", 7);
    assert_true(requests_end_withdrawn(&requests, &other));
}

int main(void)
{
#define STORY(name) cmocka_unit_test_setup(name, begin_story)
    const struct CMUnitTest tests[] = {
        STORY(a_version_is_done_when_its_trial_is_over),
        STORY(a_later_restart_does_not_hide_a_failure),
        STORY(a_turn_that_is_given_up_has_failed_and_one_that_is_cancelled_has_not),
        STORY(cancel_undoes_a_version_but_no_restart),
        STORY(a_rollback_in_its_own_turn_undoes_a_snapshot),
        STORY(a_snapshot_stays_under_a_later_version),
        STORY(a_waiting_version_is_replaced_by_any_other_target),
        STORY(a_restart_joins_a_waiting_version),
        STORY(a_version_on_trial_outlasts_a_restart_but_no_other_version),
        STORY(a_request_waits_through_a_maintenance),
        STORY(an_owner_cannot_cancel_the_turn_of_another),
        STORY(an_upgrade_replaces_a_patch_on_trial_and_carries_out_what_it_waits_for),
        STORY(a_rollback_carries_out_a_request_for_the_previous_version),
        STORY(at_a_start_the_journal_says_what_waits),
        STORY(a_full_list_keeps_what_has_not_ended),
        STORY(a_request_lasts_as_long_as_its_plan),
        STORY(a_withdrawn_plan_ends_neither_what_is_installed_nor_the_operators_request),
        STORY(a_request_without_a_fingerprint_gets_that_of_its_plan),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
