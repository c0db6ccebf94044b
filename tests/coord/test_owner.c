/* Tells stories of the node's owner (coord/HOST.md): what is asked for, and what it does and
 * why. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/preview.h"

static struct owner_record record;
static struct owner_sight sight;

static int set_up_idle_host(void **state)
{
    (void)state;
    record = (struct owner_record){.owes_start = false};
    sight = (struct owner_sight){.runs = true, .is_turn_running = true};
    return 0;
}

static void expect(enum owner_verb verb, enum owner_reason reason)
{
    const struct owner_action action = owner_decide(&record, &sight);
    assert_string_equal(owner_explain(action.reason), owner_explain(reason));
    assert_int_equal(action.verb, verb);
}

static void expect_begin(enum owner_step step, enum owner_reason reason)
{
    expect(OWNER_BEGIN, reason);
    assert_int_equal(record.doing.step, step);
    sight.is_starting = step == OWNER_START;
}

/* Ends the step in progress, and returns whether its result is reported. */
static bool end_step(bool ok)
{
    sight.is_starting = false;
    return owner_end_step(&record, ok);
}

/* Expects this step next, and lets it succeed. */
static bool run_step(enum owner_step step, enum owner_reason reason)
{
    expect_begin(step, reason);
    return end_step(true);
}

static void ask_for_turn(enum coord_step_kind step)
{
    sight.turn_step = step;
    owner_ask(&record, CAUSE_TURN, owner_goal_for_step(step));
}

/* Leaves only what owner.json has. */
static void kill_agent(void)
{
    record = (struct owner_record){
        .requests = record.requests, .owes_start = record.owes_start, .is_lent = record.is_lent};
}

static void switch_stops_installs_and_starts(void **state)
{
    (void)state;
    owner_ask(&record, CAUSE_HEIGHT, WANT_SWITCH);
    assert_false(run_step(OWNER_STOP, BECAUSE_HEIGHT));
    ask_for_turn(STEP_STOP);
    assert_false(run_step(OWNER_INSTALL, BECAUSE_HEIGHT));
    assert_true(run_step(OWNER_START, BECAUSE_HEIGHT));
    assert_true(run_step(OWNER_STOP, BECAUSE_TURN));
}

static void failed_install_ends_its_change(void **state)
{
    (void)state;
    owner_ask(&record, CAUSE_HEIGHT, WANT_SWITCH);
    run_step(OWNER_STOP, BECAUSE_HEIGHT);
    expect_begin(OWNER_INSTALL, BECAUSE_HEIGHT);
    assert_true(end_step(false));
    expect(OWNER_KEEP_UP, BECAUSE_NOTHING_IS_ASKED);
}

static void restart_owes_its_start_after_a_kill(void **state)
{
    (void)state;
    owner_ask(&record, CAUSE_RESTART, WANT_STOP);
    expect_begin(OWNER_STOP, BECAUSE_RESTART);
    kill_agent();
    run_step(OWNER_START, BECAUSE_START_IS_OWED);
    expect(OWNER_KEEP_UP, BECAUSE_NOTHING_IS_ASKED);
}

static void fail_owed_start(void)
{
    owner_ask(&record, CAUSE_RESTART, WANT_STOP);
    run_step(OWNER_STOP, BECAUSE_RESTART);
    sight.runs = false;
    expect_begin(OWNER_START, BECAUSE_START_IS_OWED);
    assert_true(end_step(false));
    assert_true(owner_repeats_start(&record));
    assert_false(owner_is_restarting(&record));
}

static void failed_start_is_repeated_after_a_pause_and_a_kill(void **state)
{
    (void)state;
    fail_owed_start();
    sight.is_stuck = true;
    expect(OWNER_KEEP_UP, BECAUSE_NOTHING_IS_ASKED);
    sight.is_retry_due = true;
    expect_begin(OWNER_START, BECAUSE_START_IS_OWED);
    end_step(false);
    kill_agent();
    run_step(OWNER_START, BECAUSE_START_IS_OWED);
    assert_false(record.owes_start);
}

static void node_that_is_back_can_be_stopped_for_good(void **state)
{
    (void)state;
    fail_owed_start();
    sight.is_back = true;
    expect(OWNER_KEEP_UP, BECAUSE_NOTHING_IS_ASKED);
    sight.is_back = false;
    sight.is_retry_due = true;
    expect(OWNER_KEEP_UP, BECAUSE_NOTHING_IS_ASKED);
}

static void maintenance_ends_an_owed_start(void **state)
{
    (void)state;
    fail_owed_start();
    sight.is_in_maintenance = sight.is_retry_due = true;
    expect(OWNER_LEAVE_ALONE, BECAUSE_MAINTENANCE);
    assert_false(record.owes_start);
}

static void start_yields_to_a_restart(void **state)
{
    (void)state;
    sight.is_turn_away = true;
    ask_for_turn(STEP_START);
    expect_begin(OWNER_START, BECAUSE_TURN);
    owner_ask(&record, CAUSE_RESTART, WANT_STOP);
    expect(OWNER_INTERRUPT, BECAUSE_START_YIELDS);
    expect(OWNER_WAIT, BECAUSE_STEP_IN_PROGRESS);
    assert_false(end_step(false));
    run_step(OWNER_STOP, BECAUSE_RESTART);
    assert_true(run_step(OWNER_START, BECAUSE_TURN));
    assert_false(owner_is_restarting(&record));
}

static void crashed_node_is_started_as_it_is(void **state)
{
    (void)state;
    sight.runs = false;
    sight.is_stuck = sight.is_in_maintenance = true;
    expect(OWNER_LEAVE_ALONE, BECAUSE_MAINTENANCE);
    sight.is_in_maintenance = false;
    expect_begin(OWNER_START, BECAUSE_NODE_IS_STUCK);
    assert_false(owner_is_upgrade(&record.doing));
}

static void node_at_a_cancelled_height_is_restarted(void **state)
{
    (void)state;
    sight.is_stuck = true;
    run_step(OWNER_STOP, BECAUSE_NODE_IS_STUCK);
    kill_agent();
    run_step(OWNER_START, BECAUSE_START_IS_OWED);
}

static void start_at_a_height_yields_to_a_different_version(void **state)
{
    (void)state;
    owner_ask(&record, CAUSE_HEIGHT, WANT_START);
    expect_begin(OWNER_START, BECAUSE_HEIGHT);
    owner_ask(&record, CAUSE_HEIGHT, WANT_SWITCH);
    expect(OWNER_INTERRUPT, BECAUSE_START_YIELDS);
    assert_true(end_step(false));
}

static void install_does_not_yield_to_a_restart(void **state)
{
    (void)state;
    ask_for_turn(STEP_REINIT);
    expect_begin(OWNER_INSTALL, BECAUSE_TURN);
    owner_ask(&record, CAUSE_RESTART, WANT_STOP);
    expect(OWNER_WAIT, BECAUSE_STEP_IN_PROGRESS);
}

static void setting_is_written_while_the_node_is_down(void **state)
{
    (void)state;
    owner_ask(&record, CAUSE_SETTING, WANT_RELOAD);
    run_step(OWNER_STOP, BECAUSE_SETTING);
    run_step(OWNER_WRITE_SETTING, BECAUSE_SETTING);
    run_step(OWNER_START, BECAUSE_START_IS_OWED);
}

static void maintenance_keeps_a_height_away(void **state)
{
    (void)state;
    sight.is_in_maintenance = true;
    owner_ask(&record, CAUSE_HEIGHT, WANT_SWITCH);
    expect(OWNER_LEAVE_ALONE, BECAUSE_MAINTENANCE);
}

static void queued_install_ends_with_its_era(void **state)
{
    const struct request patch = {.kind = REQUEST_INSTALL, .version = "v1.1", .needs_turn = true};
    (void)state;
    uint64_t id = requests_accept(&record.requests, &patch);
    requests_enter_era(&record.requests, 500);
    ask_for_turn(STEP_REINIT);
    expect(OWNER_END_REQUESTS, BECAUSE_ERA_HAS_ENDED);
    assert_true(requests_end_outdated(&record.requests));
    assert_int_equal(requests_find(&record.requests, id)->stage, REQUEST_OUTDATED);
}

static void request_that_cannot_be_ended_delays_only_its_install(void **state)
{
    const struct request patch = {.kind = REQUEST_INSTALL, .version = "v1.1", .needs_turn = true};
    (void)state;
    (void)requests_accept(&record.requests, &patch);
    requests_enter_era(&record.requests, 500);
    owner_ask(&record, CAUSE_HEIGHT, WANT_START);
    expect(OWNER_END_REQUESTS, BECAUSE_ERA_HAS_ENDED);
    sight.is_turn_running = false;
    run_step(OWNER_START, BECAUSE_HEIGHT);
    ask_for_turn(STEP_STOP);
    expect(OWNER_KEEP_UP, BECAUSE_NOTHING_IS_ASKED);
    ask_for_turn(STEP_START);
    run_step(OWNER_START, BECAUSE_TURN);
}

static void queued_restart_outlasts_its_era(void **state)
{
    (void)state;
    (void)requests_accept(&record.requests,
                          &(struct request){.kind = REQUEST_RESTART, .needs_turn = true});
    requests_enter_era(&record.requests, 500);
    ask_for_turn(STEP_STOP);
    expect_begin(OWNER_STOP, BECAUSE_TURN);
}

static void ladder_takes_the_node_from_a_turn(void **state)
{
    (void)state;
    ask_for_turn(STEP_START);
    expect_begin(OWNER_START, BECAUSE_TURN);
    owner_ask(&record, CAUSE_LADDER, WANT_STOP);
    expect(OWNER_INTERRUPT, BECAUSE_LADDER);
    end_step(false);
    ask_for_turn(STEP_START);
    assert_true(run_step(OWNER_STOP, BECAUSE_LADDER));
}

static void attempt_stops_the_node_again_after_a_kill(void **state)
{
    (void)state;
    owner_ask(&record, CAUSE_LADDER, WANT_STOP);
    run_step(OWNER_STOP, BECAUSE_LADDER);
    sight.ladder = OWNER_LADDER_HOLDS;
    owner_ask(&record, CAUSE_LADDER, WANT_BUILD);
    expect_begin(OWNER_BUILD, BECAUSE_LADDER);
    kill_agent();
    owner_ask(&record, CAUSE_LADDER, WANT_BUILD);
    run_step(OWNER_STOP, BECAUSE_LADDER);
    assert_true(run_step(OWNER_BUILD, BECAUSE_LADDER));
    sight.ladder = OWNER_LADDER_LAUNCHED;
    owner_ask(&record, CAUSE_LADDER, WANT_LAUNCH);
    run_step(OWNER_PUT_DATA, BECAUSE_LADDER);
    run_step(OWNER_INSTALL, BECAUSE_LADDER);
    assert_true(run_step(OWNER_START, BECAUSE_LADDER));
}

static void previous_version_returns_before_it_builds(void **state)
{
    (void)state;
    sight.ladder = OWNER_LADDER_HOLDS;
    sight.is_return = record.is_stopped = true;
    owner_ask(&record, CAUSE_LADDER, WANT_BUILD);
    run_step(OWNER_INSTALL, BECAUSE_LADDER);
    assert_true(run_step(OWNER_BUILD, BECAUSE_LADDER));
}

static void ladder_starts_a_node_in_maintenance_once_if_it_is_lent(void **state)
{
    (void)state;
    sight.ladder = OWNER_LADDER_LAUNCHED;
    sight.is_in_maintenance = sight.has_attempts_version = true;
    sight.runs = false;
    owner_ask(&record, CAUSE_LADDER, WANT_LAUNCH);
    expect(OWNER_LEAVE_ALONE, BECAUSE_MAINTENANCE);
    record.is_lent = true;
    run_step(OWNER_PUT_DATA, BECAUSE_LADDER);
    run_step(OWNER_START, BECAUSE_LADDER);
    owner_ask(&record, CAUSE_LADDER, WANT_LAUNCH);
    expect(OWNER_LEAVE_ALONE, BECAUSE_MAINTENANCE);
}

static void preview_lists_what_then_happens(void **state)
{
    (void)state;
    struct preview preview = preview_begin(&record);
    preview_add_goal(&preview, CAUSE_HEIGHT, WANT_SWITCH);
    assert_int_equal(preview.count, 3);
    owner_ask(&record, CAUSE_HEIGHT, WANT_SWITCH);
    for (uint32_t i = 0; i < preview.count; i++)
        assert_int_equal(run_step(preview.steps[i].step, preview.steps[i].reason), i == 2);
}

static void preview_begins_after_the_work_in_progress(void **state)
{
    (void)state;
    owner_ask(&record, CAUSE_HEIGHT, WANT_SWITCH);
    expect_begin(OWNER_STOP, BECAUSE_HEIGHT);
    struct preview preview = preview_begin(&record);
    preview_add_turn(&preview, STEP_STOP);
    assert_int_equal(preview.count, 3);
    for (uint32_t i = 0; i < preview.count; i++)
        assert_int_equal(preview.steps[i].cause, CAUSE_TURN);
}

#define STORY(name) cmocka_unit_test_setup(name, set_up_idle_host)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY(switch_stops_installs_and_starts),
        STORY(preview_lists_what_then_happens),
        STORY(preview_begins_after_the_work_in_progress),
        STORY(failed_install_ends_its_change),
        STORY(restart_owes_its_start_after_a_kill),
        STORY(failed_start_is_repeated_after_a_pause_and_a_kill),
        STORY(node_that_is_back_can_be_stopped_for_good),
        STORY(maintenance_ends_an_owed_start),
        STORY(start_yields_to_a_restart),
        STORY(crashed_node_is_started_as_it_is),
        STORY(node_at_a_cancelled_height_is_restarted),
        STORY(start_at_a_height_yields_to_a_different_version),
        STORY(install_does_not_yield_to_a_restart),
        STORY(setting_is_written_while_the_node_is_down),
        STORY(maintenance_keeps_a_height_away),
        STORY(queued_install_ends_with_its_era),
        STORY(request_that_cannot_be_ended_delays_only_its_install),
        STORY(queued_restart_outlasts_its_era),
        STORY(ladder_takes_the_node_from_a_turn),
        STORY(attempt_stops_the_node_again_after_a_kill),
        STORY(previous_version_returns_before_it_builds),
        STORY(ladder_starts_a_node_in_maintenance_once_if_it_is_lent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
