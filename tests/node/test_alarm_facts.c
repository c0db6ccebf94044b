/* Tests the facts that an agent gathers for the last alarm, and what a restart at once makes of
 * them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/agent/restart.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/vitals/witness.h"
#include "node/status/alarm.h"
#include "tests/node/incidents.h"

#define STAND_IN(type, name, ...)                                                                  \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

#define assert_answer(code) assert_string_equal(alarm_get_code(night.agent->alarm.answer), code)

static int node_pid;
static bool is_node_active;

STAND_IN(int, runtime_pid, const struct runtime *runtime)
{
    (void)runtime;
    return node_pid;
}

STAND_IN(void, runtime_step, struct runtime *runtime, enum coord_step_kind step)
{
    (void)runtime, (void)step;
}

STAND_IN(bool, node_progress_is_active, struct node_progress *progress, int pid, const char *home)
{
    (void)progress, (void)pid, (void)home;
    return is_node_active;
}

static int begin_test(void **state)
{
    (void)state;
    node_pid = 0;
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

/* Lets time pass in which nothing happens, and polls the alarm. */
static void poll_after(int64_t ms)
{
    night.chain.now.ms += ms;
    night_poll_alarm();
}

static void regular_blocks_disprove_a_longer_interval(void **state)
{
    (void)state;
    night.agent->writer.empty_block_ms = 5 * MINUTE_MS;
    poll_after(2 * MINUTE_MS);
    assert_answer("overdue");
    assert_true(vitals_is_node_silent(&night.agent->vitals));

    struct view *view = night.chain.view;
    night.chain.view = NULL;
    night.agent->writer.empty_block_ms = INT64_MAX;
    poll_after(0);
    night.chain.view = view;
    assert_answer("overdue");
}

static void empty_blocks_at_their_interval_disprove_nothing(void **state)
{
    (void)state;
    night.agent->writer.empty_block_ms = WORLD_BLOCK_MS;
    poll_after(WORLD_BLOCK_MS + 20000);
    assert_false(vitals_is_node_silent(&night.agent->vitals));
}

static void a_maintenance_keeps_its_deadline_with_a_new_agent(void **state)
{
    (void)state;
    struct coord_memory *memory = &night.chain.core.memory;
    *memory = (struct coord_memory){
        .state = COORD_OFFLINE, .errand = ERRAND_MAINTENANCE, .expected_ms = 10 * MINUTE_MS};
    night.agent->core = night.chain.core;
    poll_after(0);
    poll_after(9 * MINUTE_MS);
    night_restart_agent();
    poll_after(0);
    assert_answer("turn");
    poll_after(5 * MINUTE_MS);
    assert_answer("overdue");

    night.agent->core.memory.state = COORD_IDLE;
    poll_after(0);
    night.agent->core.memory.state = COORD_OFFLINE;
    poll_after(0);
    assert_answer("overdue"); /* a new turn repairs this node, and is left to finish */
    assert_int_equal(night.agent->excuses.answer, ALARM_TURN);
}

static void show_sentry_in_state_sync(void)
{
    night.agent->self.known = false;
    tell_answer(night.agent, 0, (struct vitals_answer){.is_catching_up = true});
}

static void a_state_sync_keeps_its_deadline_until_a_block(void **state)
{
    (void)state;
    show_sentry_in_state_sync();
    poll_after(0);
    assert_answer("state-sync");
    tell_silence(night.agent, VITALS_SILENCE_CLOSED);
    poll_after(ALARM_STATE_SYNC_MS / 2);
    assert_answer("overdue");
    night_restart_agent();
    show_sentry_in_state_sync();
    poll_after(0);
    assert_answer("state-sync");
    poll_after(ALARM_STATE_SYNC_MS / 2);
    assert_answer("overdue");

    tell_answer(night.agent, 0,
                (struct vitals_answer){.block = {.height = 1, .time = agent_now()},
                                       .is_catching_up = true});
    poll_after(0);
    show_sentry_in_state_sync();
    poll_after(0);
    assert_answer("state-sync");
}

static bool is_refused_as_migration(bool now)
{
    json_t *refusal =
        agent_refusal(night.agent, &(struct agent_request){.question = ASK_REBOOT, .now = now});
    bool is_refused = strcmp(in_text(refusal, "code"), "migrating") == 0;
    json_decref(refusal);
    return is_refused;
}

static void any_version_can_be_loading_after_its_start(void **state)
{
    (void)state;
    node_pid = 1;
    is_node_active = true;
    tell_silence(night.agent, VITALS_SILENCE_SLOW);
    poll_after(0);
    assert_false(guard_is_node_loading(night.agent)); /* it has answered, so it hangs */

    tell_start(night.agent, 0);
    poll_after(0);
    assert_true(guard_is_node_loading(night.agent));
    assert_false(is_refused_as_migration(false));
    is_node_active = false;
    poll_after(30000);
    assert_false(guard_is_node_loading(night.agent));
}

static void a_plain_reboot_spares_a_migration(void **state)
{
    (void)state;
    night.agent->owner.life = (struct life){.stage = LIFE_FINAL, .is_upgraded = true};
    tell_silence(night.agent, VITALS_SILENCE_SLOW);
    poll_after(0);
    assert_false(is_refused_as_migration(false)); /* it cannot be watched, and might have exited */

    node_pid = 1;
    is_node_active = true;
    poll_after(0);
    is_node_active = false;
    poll_after(29000);
    assert_true(is_refused_as_migration(false));
    assert_false(is_refused_as_migration(true));
    poll_after(1000);
    assert_false(is_refused_as_migration(false));
}

/* Queues a reboot to `target`, restarts the node at once, and returns what is queued then. */
static enum coord_errand restart_past_queue(const char *target)
{
    night.target = target;
    night.chain.core.memory.errand = ERRAND_REBOOT;
    night.chain.core.memory.held = true;
    night.agent->core = night.chain.core;
    night.agent->node.step = STEP_NONE;
    json_decref(
        restart_begin(night.agent, &(struct agent_request){.question = ASK_REBOOT, .now = true}));
    return night.agent->core.memory.errand;
}

static void a_restart_replaces_only_a_plain_reboot(void **state)
{
    (void)state;
    assert_int_equal(restart_past_queue("v2"), ERRAND_REBOOT);
    assert_int_equal(restart_past_queue(""), ERRAND_NONE);
}

static void the_wait_for_a_restart_ends_when_the_alarm_rings(void **state)
{
    (void)state;
    tell_silence(night.agent, VITALS_SILENCE_SLOW);
    poll_after(5 * MINUTE_MS);
    tell_start(night.agent, 0);
    poll_after(MINUTE_MS - 1);
    assert_null(restart_judge_outcome(night.agent));
    poll_after(1);
    json_t *outcome = restart_judge_outcome(night.agent);
    assert_string_equal(in_text(outcome, "code"), "node");
    json_decref(outcome);
}

/* Returns whether a queued restart is let past the draw within the next minute. */
static bool is_restart_let_past_draw(void)
{
    struct coord_node node = night.chain.core.node;
    for (int i = 0; i < 20 && !node.halted; i++) {
        night_advance(WORLD_BLOCK_MS / 2);
        night.agent->core.memory.errand = ERRAND_REBOOT;
        node = agent_derive_node_state(night.agent);
    }
    return node.halted;
}

/* The validator signs every block while its node's answer is awaited. */
static void only_its_answers_show_that_a_node_is_stuck(void **state)
{
    (void)state;
    night.is_answer_awaited = true;
    assert_false(is_restart_let_past_draw());
    night.is_answer_awaited = false;
    night.chain.node.stuck = night.chain.silent[US] = true;
    assert_true(is_restart_let_past_draw());
}

/* Returns how many own nodes a config.toml with this `pex` shows. */
static uint32_t count_own_nodes(const char *pex)
{
    char folder[FILE_PATH_MAX], text[400];
    struct fault fault;
    snprintf(folder, sizeof folder, "%s/config", agent_dir(night.agent));
    snprintf(
        text, sizeof text,
        "[p2p]\npex = %s\npersistent_peers = \"a@10.0.0.2:1,b@172.31.0.2:1, c@192.168.0.2:1,"
        "d@[fd00::2]:1,e@172.32.0.2:1,f@127.0.0.1:1,g@10.example.org:1,h@[2001:db8::1]:1,i\"\n",
        pex);
    assert_int_equal(mkdir(folder, 0700), 0);
    assert_true(file_save(folder, "config.toml", text, strlen(text), &fault));
    witness_read_own_nodes(night.agent, agent_dir(night.agent));
    assert_true(file_remove(folder, "config.toml"));
    assert_int_equal(rmdir(folder), 0);
    return night.agent->writer.witnesses.own_id_count;
}

static void private_peers_without_pex_are_own_nodes(void **state)
{
    (void)state;
    assert_int_equal(count_own_nodes("true"), 0);
    assert_int_equal(count_own_nodes("false"), 4);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(regular_blocks_disprove_a_longer_interval),
        TEST(empty_blocks_at_their_interval_disprove_nothing),
        TEST(a_maintenance_keeps_its_deadline_with_a_new_agent),
        TEST(a_state_sync_keeps_its_deadline_until_a_block),
        TEST(any_version_can_be_loading_after_its_start),
        TEST(a_plain_reboot_spares_a_migration),
        TEST(a_restart_replaces_only_a_plain_reboot),
        TEST(the_wait_for_a_restart_ends_when_the_alarm_rings),
        TEST(only_its_answers_show_that_a_node_is_stuck),
        TEST(private_peers_without_pex_are_own_nodes),
    };
#undef TEST
    return cmocka_run_group_tests(tests, NULL, NULL);
}
