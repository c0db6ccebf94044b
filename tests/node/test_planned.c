/* Tests that planned work is quiet while it keeps to its time (node/status/planned.h), and how
 * single events are notified. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/base/file.h"
#include "node/status/alarm.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "tests/node/incidents.h"

#define TICK_MS 3000

int __wrap_runtime_pid(const struct runtime *runtime);

int __wrap_runtime_pid(const struct runtime *runtime)
{
    (void)runtime;
    return 0;
}

static int begin_test(void **state)
{
    (void)state;
    night_begin();
    writer_take_block(night.agent, night.chain.view, true);
    night_poll_alarm();
    return 0;
}

static int end_test(void **state)
{
    (void)state;
    night_end();
    return 0;
}

/* Returns the worst concern. Its code is PROBLEM_NONE if there are no concerns. */
static struct concern find_worst_concern(void)
{
    struct concerns *all = concerns_collect(night.agent);
    const struct concern worst =
        all->count > 0 ? all->list[0] : (struct concern){.level = MESSAGE_INFO};
    free(all);
    return worst;
}

static void pass_time(int64_t ms)
{
    for (; ms > 0; ms -= TICK_MS) {
        night_advance(TICK_MS);
        writer_take_block(night.agent, night.chain.view, true);
        night_poll_alarm();
    }
}

static void pass_time_quietly(int64_t ms)
{
    for (; ms > 0; ms -= TICK_MS) {
        pass_time(TICK_MS);
        assert_int_equal(find_worst_concern().problem.code, PROBLEM_NONE);
    }
    assert_int_equal(night.sent_count, 0);
}

static void await_state(enum coord_state state)
{
    for (int i = 0; i < 400 && world_state(&night.chain) != state; i++)
        pass_time(TICK_MS);
    assert_int_equal(world_state(&night.chain), state);
}

static void begin_maintenance_of_ten_minutes(void)
{
    world_command(&night.chain, COMMAND_PAUSE, 10 * MINUTE_MS);
    await_state(COORD_OFFLINE);
    night.chain.node.up = false;
    night.chain.manual = true;
    pass_time_quietly(MINUTE_MS);
}

/* The node's process runs, and does not answer until world_come_back(). */
static void end_maintenance_with_slow_start(void)
{
    night.process_runs = true;
    world_command(&night.chain, COMMAND_UNPAUSE, 0);
    await_state(COORD_SYNCING);
}

/* An upgrade's step has just ended. The node answers, and the agent has read none of its blocks. */
static void a_node_that_only_answers_after_an_outage_is_not_ok(void **state)
{
    (void)state;
    night.chain.node.up = false;
    night.chain.manual = true;
    pass_time(3 * MINUTE_MS);
    assert_int_equal(find_worst_concern().level, MESSAGE_CRITICAL);

    tell_height(night.agent, night.chain.height);
    night.agent->follow.ready = false;
    night.agent->alarm.excused.at_ms = zclock_mono();
    night_poll_alarm();
    struct concerns all = {.count = 0};
    concerns_check_alarm(night.agent, &all);
    assert_int_equal(all.list[0].level, MESSAGE_WARNING);
    assert_int_equal(all.list[0].problem.code, PROBLEM_SIGNATURE_AWAITED);
}

static void a_slow_start_within_the_expected_time_is_quiet(void **state)
{
    (void)state;
    begin_maintenance_of_ten_minutes();
    end_maintenance_with_slow_start();
    pass_time_quietly(3 * MINUTE_MS);
    night_restart_agent();
    night_poll_alarm();
    pass_time_quietly(3 * MINUTE_MS);
    world_come_back(&night.chain);
    pass_time_quietly(3 * MINUTE_MS);
    assert_int_equal(world_state(&night.chain), COORD_DONE);
}

/* The node is the only source. Its first answer names a new head, and the blocks below that are
 * read a moment later. */
static void blocks_that_a_returning_node_shows_get_time_to_be_read(void **state)
{
    (void)state;
    begin_maintenance_of_ten_minutes();
    end_maintenance_with_slow_start();
    night.chain_stopped = true;
    night_advance(2 * MINUTE_MS);
    night.agent->follow.records_asked_ms = night.chain.now.ms;
    agent_blocks_beat(night.agent);
    night.chain.height += 20;
    agent_blocks_beat(night.agent);
    assert_true(night.agent->turn.started);
}

/* The node is the only source. It is in sync before the core has seen the blocks that it has
 * missed. */
static void the_wait_for_a_signature_counts_from_when_the_node_is_in_sync(void **state)
{
    (void)state;
    struct member_world *chain = &night.chain;
    chain->silent[US] = true;
    chain->core.memory.state = COORD_SETTLING;
    chain->core.memory.entered = chain->core.head;
    chain->core.memory.expected_ms = 10 * MINUTE_MS;
    for (int i = 0; i < 8; i++) {
        chain->time = chain->now;
        chain->now.ms += WORLD_BLOCK_MS;
        world_commit(chain);
    }
    night.agent->core = chain->core;
    night.agent->follow.block_seen_ms = chain->now.ms;
    assert_int_equal(find_worst_concern().problem.code, PROBLEM_NONE);
    pass_time_quietly(30000);
    pass_time(2 * WORLD_BLOCK_MS);
    assert_int_equal(find_worst_concern().problem.code, PROBLEM_NOT_SIGNING_AFTER_TURN);
}

static void a_start_beyond_the_expected_time_pages(void **state)
{
    (void)state;
    begin_maintenance_of_ten_minutes();
    end_maintenance_with_slow_start();
    pass_time_quietly(9 * MINUTE_MS);
    pass_time(2 * MINUTE_MS);
    assert_true(night.sent_count > 0);
    assert_int_equal(night.sent[0].level, MESSAGE_CRITICAL);
}

static void only_an_exit_after_the_start_is_a_failure(void **state)
{
    (void)state;
    begin_maintenance_of_ten_minutes();
    snprintf(night.agent->node.trouble, sizeof night.agent->node.trouble, "it has exited");
    end_maintenance_with_slow_start();
    pass_time_quietly(MINUTE_MS);
    tell_start(night.agent, 0);
    pass_time(MINUTE_MS);
    assert_int_equal(night.sent_count, 1);
    assert_non_null(strstr(night.sent[0].text, "it has exited"));
}

static void a_patch_that_ends_a_maintenance_has_its_own_time(void **state)
{
    (void)state;
    begin_maintenance_of_ten_minutes();
    pass_time_quietly(8 * MINUTE_MS);
    night.agent->turn.obeyed_ms = night.agent->node.step_ms = night.chain.now.ms;
    world_command(&night.chain, COMMAND_REBOOT, 2 * MINUTE_MS);
    pass_time_quietly(2 * MINUTE_MS);
    pass_time(2 * MINUTE_MS);
    assert_int_equal(find_worst_concern().problem.code, PROBLEM_TURN_OVERDUE);
}

static void an_overdue_turn_has_the_steps_of_the_problem_that_holds_it_up(void **state)
{
    (void)state;
    struct problem hidden;
    begin_maintenance_of_ten_minutes();
    end_maintenance_with_slow_start();
    night.process_runs = false;
    pass_time(20 * MINUTE_MS);
    night.agent->node.agreed.is_start_unsafe = true;
    assert_true(status_explain_node_down(night.agent, true, &hidden));
    assert_int_equal(hidden.code, PROBLEM_NODE_MAYBE_HALTED);
    struct concerns *all = concerns_create();
    concerns_check_validator(night.agent, all);
    const struct concern *overdue = concerns_find_case(all, PROBLEM_TURN_OVERDUE);
    assert_int_equal(overdue->problem.code, PROBLEM_TURN_OVERDUE);
    assert_non_null(strstr(overdue->problem.why, problem_get_row(hidden.code)->headline));
    assert_true(problem_has_command(&overdue->problem, &hidden.steps[1].command));
    free(all);
}

static void no_restart_is_advised_until_a_restore_has_failed(void **state)
{
    (void)state;
    pass_time(TICK_MS);
    night.agent->core.memory.step = STEP_RESTORE;
    struct advice advice = advise_restart(night.agent);
    assert_false(shell_has_command(&advice.command));
    night.agent->core.memory.attempts = 1;
    advice = advise_restart(night.agent);
    assert_true(shell_has_command(&advice.command));
}

static void a_repeated_pause_gains_no_time(void **state)
{
    (void)state;
    begin_maintenance_of_ten_minutes();
    pass_time_quietly(8 * MINUTE_MS);
    night.agent->turn.obeyed_ms = night.chain.now.ms;
    pass_time(3 * MINUTE_MS);
    assert_int_equal(find_worst_concern().problem.code, PROBLEM_MAINTENANCE_OVERDUE);
}

static void a_sentry_has_until_the_alarm_to_start_after_a_failed_trial(void **state)
{
    (void)state;
    struct agent *agent = night.agent;
    agent->core.memory.failed = true;
    night.chain.now.ms++;
    tell_start(agent, 0);
    assert_false(planned_explains_absence(agent)); /* a validator misses blocks in that time */
    agent->self.is_follower = true;
    assert_true(planned_explains_absence(agent));
    agent->guard.trial.record.is_failure_past = true; /* this start belongs to no rollback */
    assert_false(planned_explains_absence(agent));
    agent->guard.trial.record.is_failure_past = false;
    agent->alarm.answer = ALARM_RINGS;
    assert_false(planned_explains_absence(agent));
    agent->alarm.answer = ALARM_RECENT;
    night.chain.now.ms++;
    tell_event(agent, (struct vitals_event){.kind = VITALS_BLOCK,
                                            .block = {.dated = {.height = night.chain.height + 1,
                                                                .time = night.chain.now},
                                                      .is_new = true,
                                                      .has_vote = true}});
    assert_false(planned_explains_absence(agent));
}

/* --- single events --- */

static void add_pagerduty(void)
{
    static const char key[] = "0123456789abcdef0123456789abcdef\n";
    struct settings *settings = (struct settings *)night.agent->settings;
    char path[FILE_PATH_MAX];
    struct fault fault;
    text_fit(path, sizeof path, "%s/pagerduty", agent_dir(night.agent));
    assert_true(file_save(agent_dir(night.agent), "pagerduty", key, strlen(key), &fault));
    assert_true(settings_read_flag(settings, SETTING_NOTIFY_PAGERDUTY, path, &fault));
    assert_true(
        settings_read_flag(settings, SETTING_NOTIFY_PAGERDUTY_URL, "http://127.0.0.1:9/", &fault));
    night_restart_agent();
}

static void assert_single_event(const char *text)
{
    assert_int_equal(night.sent_count, 1);
    assert_int_equal(night.sent[0].level, MESSAGE_WARNING);
    assert_non_null(strstr(night.sent[0].text, text));
    assert_int_equal(night.paged_count, 2);
    assert_true(!night.paged[0].over && night.paged[1].over);
    assert_string_equal(night.paged[1].began, night.paged[0].began);
}

static void an_undone_upgrade_leaves_no_incident_open(void **state)
{
    (void)state;
    add_pagerduty();
    struct ladder_memory *memory = &night.agent->upgrade->halt.core.memory;
    night_set_upgrade(LADDER_PROVEN, 0);
    memory->attempt = 1;
    night_advance(MINUTE_MS);
    assert_single_event("was abandoned");
}

static void a_dropped_patch_is_notified_once(void **state)
{
    (void)state;
    add_pagerduty();
    agent_say_outdated(night.agent, &(struct request){.owner = REQUEST_OF_PLAN, .version = "v2"});
    agent_say_outdated(night.agent, &(struct request){.version = "v1.0.1"});
    night_advance(MINUTE_MS);
    night_restart_agent();
    night_advance(MINUTE_MS);
    assert_single_event("v1.0.1 is not installed");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(a_node_that_only_answers_after_an_outage_is_not_ok),
        TEST(a_slow_start_within_the_expected_time_is_quiet),
        TEST(blocks_that_a_returning_node_shows_get_time_to_be_read),
        TEST(the_wait_for_a_signature_counts_from_when_the_node_is_in_sync),
        TEST(a_start_beyond_the_expected_time_pages),
        TEST(only_an_exit_after_the_start_is_a_failure),
        TEST(a_patch_that_ends_a_maintenance_has_its_own_time),
        TEST(an_overdue_turn_has_the_steps_of_the_problem_that_holds_it_up),
        TEST(no_restart_is_advised_until_a_restore_has_failed),
        TEST(a_repeated_pause_gains_no_time),
        TEST(a_sentry_has_until_the_alarm_to_start_after_a_failed_trial),
        TEST(an_undone_upgrade_leaves_no_incident_open),
        TEST(a_dropped_patch_is_notified_once),
    };
#undef TEST
    return cmocka_run_group_tests(tests, NULL, NULL);
}
