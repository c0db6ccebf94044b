/* When a node's own words show that it is at an upgrade's height, and when they must not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/base/record_file.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/runtime/internal.h"
#include "node/vitals/writer.h"
#include "tests/node/desk_world.h"
#include "tests/node/lines.h"

static struct agent *agent;
static struct chain_facts *facts;
static struct trial_record *record;
static struct runtime_driver driver;
static struct runtime runtime;

/* The endpoint is never asked, and no step is carried out. The driver sees no versions. */
static int begin_test(void **state)
{
    const char *const urls[] = {"http://127.0.0.1:26657"};
    struct fault fault;
    desk_begin_open(state);
    agent = desk_agent;
    agent->rpc =
        rpc_create(agent->loop, &(struct rpc_config){.urls = urls, .url_count = 1}, &fault);
    agent->chain = chain_create(&(struct chain_config){.loop = agent->loop,
                                                       .rpc = agent->rpc,
                                                       .driver = settings_chain(agent->settings),
                                                       .compare_off = true},
                                &fault);
    assert_non_null(agent->chain);
    facts = (struct chain_facts *)chain_facts(agent->chain);
    facts->patience = (struct chain_patience){.known = true, .limit = {.window = 240, .must = 120}};
    facts->plan_at.known = true;
    desk_blocks(VIEW_BLOCKS_KEPT);
    facts->self_at.read_ms = zclock_mono();
    record = &agent->guard.trial.record;
    driver = (struct runtime_driver){.starts = true, .runs_commands = true};
    runtime =
        (struct runtime){.config.facts = &agent->node.facts, .driver = &driver, .target = "v2"};
    agent->runtime = &runtime;
    return 0;
}

static int end_test(void **state)
{
    (void)file_remove(agent_dir(agent), "owner.json");
    (void)guard_free_reserve(agent);
    agent->runtime = NULL;
    chain_destroy(&agent->chain);
    rpc_destroy(&agent->rpc);
    return desk_end(state);
}

/* Returns the step that a turn gets when it asks for this one. */
static enum coord_step_kind ask_for(enum coord_step_kind asked)
{
    const struct life_sight sight = guard_gather_life_sight(agent);
    enum life_event event = life_judge_request(&agent->owner.life, &sight, asked);
    enum coord_step_kind step = life_find_row(agent->owner.life.stage, event).step;
    guard_take_event(agent, &sight, event);
    return step;
}

static void begin_stop(void)
{
    agent->core.memory.errand = ERRAND_REBOOT;
    assert_int_equal(ask_for(STEP_STOP), STEP_STOP);
}

static void begin_install(void)
{
    begin_stop();
    assert_int_equal(ask_for(STEP_REINIT), STEP_REINIT);
}

static void reload_record(void)
{
    guard_save_trial(agent);
    guard_load_trial(agent);
}

static void append_to_file(const char *name, const char *text)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", agent_dir(agent), name);
    FILE *file = fopen(path, "a");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

static void set_path(enum setting setting, const char *name)
{
    char path[PATH_MAX];
    struct fault fault;
    snprintf(path, sizeof path, "%s%s", agent_dir(agent), name);
    assert_true(settings_read_flag((struct settings *)agent->settings, setting, path, &fault));
}

#define NEEDED "Error: error on replay: UPGRADE \"v3\" NEEDED at height: 9000: \n"
#define NEEDED_HEIGHT 9000

static void a_node_names_the_upgrade_that_it_needs(void **state)
{
    (void)state;
    static const char *const lines[] = {
        "panic: Failed to process committed block (51:0A): UPGRADE \"v 2\" NEEDED at height: 51: ",
        "\033[31mERR\033[0m FAILURE!!! err=\"UPGRADE \\\"v 2\\\" NEEDED at height: 51: \"",
        "{\"module\":\"x/upgrade\",\"message\":\"UPGRADE \\\"v 2\\\" NEEDED at Height: 51: {}\"}"};
    static const char *const others[] = {
        "panic: BINARY UPDATED BEFORE TRIGGER! UPGRADE \"v 2\" - in binary but not executed",
        "UPGRADE \"v 2\" SKIPPED at 51: ", "UPGRADE \"v 2\" NEEDED at upgrade_time=51",
        "UPGRADE \"v 2\" NEEDED at height: -1", "UPGRADE \"a long name\" NEEDED at height: 51"};
    char name[8];
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        uint64_t height = 0;
        assert_true(reason_read_needed_upgrade(read_line(lines[i]), name, sizeof name, &height));
        assert_string_equal(name, "v 2");
        assert_int_equal(height, 51);
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        assert_false(
            reason_read_needed_upgrade(read_line(others[i]), name, sizeof name, &(uint64_t){0}));
}

static void put_in_data(const char *name, const char *text)
{
    char data[PATH_MAX];
    snprintf(data, sizeof data, "%s/data", agent_dir(agent));
    (void)mkdir(data, 0700);
    assert_true(file_save(data, name, text, strlen(text), NULL));
}

/* Begins the trial of a patch, far below the height in upgrade-info.json. */
static int begin_trial_with_upgrade_info(void **state)
{
    begin_test(state);
    set_path(SETTING_PROCESS_LOG, "/node.log");
    set_path(SETTING_PROCESS_HOME, "");
    guard_load_failure_cause(agent);
    put_in_data("upgrade-info.json", "{\"name\":\"v3\",\"height\":9000}");
    begin_install();
    assert_int_equal(ask_for(STEP_START), STEP_START);
    return 0;
}

static int end_trial_with_upgrade_info(void **state)
{
    char data[PATH_MAX];
    snprintf(data, sizeof data, "%s/data", agent_dir(agent));
    (void)file_remove(data, "upgrade-info.json");
    (void)file_remove(data, "priv_validator_state.json");
    (void)rmdir(data);
    (void)file_remove(agent_dir(agent), "node.log");
    guard_forget_failure_cause(agent);
    return end_test(state);
}

/* The node logs `text` and exits. Returns whether it counts as being at an upgrade's height. */
static bool is_exit_at_upgrade(const char *text)
{
    append_to_file("node.log", text);
    runtime.falls++;
    (void)writer_take_report(agent, RUNTIME_DOWN);
    assert_true(guard_explain_exit(agent));
    guard_find_failure_cause(agent);
    guard_poll_trial(agent);
    assert_true(guard_is_at_upgrade(agent) || agent->guard.needed.height == 0);
    return agent->guard.needed.height == NEEDED_HEIGHT;
}

static void the_nodes_words_outweigh_the_last_seen_block(void **state)
{
    (void)state;
    assert_true(guard_can_roll_back(agent));
    assert_true(is_exit_at_upgrade(NEEDED "Usage:\n  noded start [flags]\n"));
    assert_false(guard_can_roll_back(agent));
    reload_record();
    assert_true(record->was_upgrade_due && record->last_height == NEEDED_HEIGHT);
    agent->core.memory.failed = true;
    assert_int_not_equal(ask_for(STEP_RESTORE), STEP_RESTORE);
}

static void the_log_and_the_file_must_name_one_plan(void **state)
{
    (void)state;
    assert_false(is_exit_at_upgrade("panic: nil pointer dereference\n"));
    assert_false(is_exit_at_upgrade("panic: UPGRADE \"v3\" NEEDED at height: 900: \n"));
    assert_false(is_exit_at_upgrade("panic: UPGRADE \"v4\" NEEDED at height: 9000: \n"));
    put_in_data("upgrade-info.json", "");
    assert_false(is_exit_at_upgrade(NEEDED));
    put_in_data("upgrade-info.json", "{\"name\":\"v3\",\"height\":9000}"); /* after the line */
    guard_poll_needed_upgrade(agent);
    assert_false(guard_is_at_upgrade(agent));
    assert_true(guard_can_roll_back(agent));
}

static void a_line_of_an_earlier_start_does_not_count(void **state)
{
    (void)state;
    assert_false(is_exit_at_upgrade(NEEDED "panic: nil pointer dereference\n"));
    assert_true(is_exit_at_upgrade(NEEDED));
    assert_false(is_exit_at_upgrade("Error: no such store\n"));
    assert_true(is_exit_at_upgrade(NEEDED));
    assert_false(is_exit_at_upgrade(""));

    append_to_file("node.log", NEEDED); /* it is read while the node still runs */
    agent->guard.cause.read_ms -= MINUTE_MS;
    guard_find_failure_cause(agent);
    assert_true(is_exit_at_upgrade(""));
    assert_false(is_exit_at_upgrade(""));

    append_to_file("node.log", NEEDED);
    guard_forget_failure_cause(agent); /* as a restore or an installation does */
    assert_false(is_exit_at_upgrade(""));
}

static bool is_any_plan_cancelled(const struct agent *owner, const struct height_plan *plan)
{
    return owner == agent && plan->height == NEEDED_HEIGHT;
}

static void a_plan_that_is_cancelled_or_past_is_not_needed(void **state)
{
    (void)state;
    agent->guard.needed.is_cancelled = is_any_plan_cancelled;
    assert_false(is_exit_at_upgrade(NEEDED));
    agent->guard.needed.is_cancelled = NULL;

    agent->owner.life.upgrade = (struct height_plan){"v3", NEEDED_HEIGHT};
    agent->owner.life.is_upgraded = true;
    assert_false(is_exit_at_upgrade(NEEDED));
    agent->owner.life.is_upgraded = false;

    put_in_data("priv_validator_state.json", "{\"height\":\"9001\",\"round\":0,\"step\":3}");
    assert_false(is_exit_at_upgrade(NEEDED));
    put_in_data("priv_validator_state.json", "{\"height\":\"9000\",\"round\":0,\"step\":3}");
    assert_true(is_exit_at_upgrade(NEEDED));
}

static void a_skipped_plan_is_not_needed(void **state)
{
    (void)state;
    struct fault fault;
    assert_true(settings_read_flag((struct settings *)agent->settings, SETTING_RUNTIME_DRIVER,
                                   "process", &fault));
    assert_true(settings_read_flag((struct settings *)agent->settings, SETTING_PROCESS_ARGS,
                                   "start --unsafe-skip-upgrades 9000", &fault));
    assert_false(is_exit_at_upgrade(NEEDED));
}

int main(void)
{
#define TEST(name)                                                                                 \
    cmocka_unit_test_setup_teardown(name, begin_trial_with_upgrade_info,                           \
                                    end_trial_with_upgrade_info)
    const struct CMUnitTest tests[] = {
        TEST(a_node_names_the_upgrade_that_it_needs),
        TEST(the_nodes_words_outweigh_the_last_seen_block),
        TEST(the_log_and_the_file_must_name_one_plan),
        TEST(a_line_of_an_earlier_start_does_not_count),
        TEST(a_plan_that_is_cancelled_or_past_is_not_needed),
        TEST(a_skipped_plan_is_not_needed),
    };
#undef TEST
    return cmocka_run_group_tests_name("needed_upgrade", tests, NULL, NULL);
}
