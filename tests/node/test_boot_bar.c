/* Tests when the boot bar is up, and what it does to a restart policy. The node and the Engine are
 * fakes, and the agent's folder is real. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/guard/boot_bar.h"
#include "node/guard/guard.h"
#include "node/runtime/boot_bar_files.h"

#define FOLDER "boot-bar-XXXXXX"
#define UNIT "[runtime]\ndriver = systemd\n[systemd]\nunit = no-such-node\n"
#define CONTAINER "[runtime]\ndriver = docker\n[docker]\ncontainer = node\n"

#define STAND_IN(type, name, result, ...)                                                          \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)                                                                \
    {                                                                                              \
        return result;                                                                             \
    }
#define ANY __attribute__((unused)) const void *any

static struct {
    int64_t now_ms;
    bool runs, signs_elsewhere, is_starting, waits_at_gate, has_previous_version;
    enum verdict_chain chain;
    char condition[PATH_MAX];
    char policy[KEEPER_POLICY_MAX]; /* of the container */
    bool is_engine_busy, does_engine_refuse;
    struct keeper_facts facts;
} world;

static char folder[sizeof FOLDER];
static struct agent *agent;
static struct settings *settings;

STAND_IN(int64_t, zclock_mono, world.now_ms, void)
STAND_IN(bool, guard_is_node_seen_running, world.runs, ANY)
STAND_IN(bool, guard_signs_elsewhere, world.signs_elsewhere, ANY)
STAND_IN(bool, guard_has_previous_version, world.has_previous_version, ANY)
STAND_IN(enum verdict_chain, vitals_judge_chain, world.chain, ANY)
STAND_IN(bool, runtime_is_starting, world.is_starting, ANY)
STAND_IN(bool, runtime_waits_at_gate, world.waits_at_gate, ANY)
STAND_IN(const char *, runtime_get_bar_file, world.condition, ANY)
STAND_IN(const struct keeper_facts *, keeper_get_facts, &world.facts, ANY)

void __wrap_keeper_forget(ANY);
void __wrap_keeper_forget(ANY)
{
    world.facts = (struct keeper_facts){.is_known = false};
}

void __wrap_keeper_look(ANY);
void __wrap_keeper_look(ANY)
{
    world.is_engine_busy = true;
}

/* As with the real keeper, no change begins during another. */
void __wrap_keeper_set_policy(ANY, const char *policy);
void __wrap_keeper_set_policy(ANY, const char *policy)
{
    if (!world.facts.is_known)
        return;
    if (world.does_engine_refuse)
        (void)fault_set(&world.facts.trouble, "refused");
    else
        snprintf(world.policy, sizeof world.policy, "%s", policy);
    world.facts.is_known = false;
    world.is_engine_busy = true;
}

/* Lets the Engine answer and a second pass, and returns the result of the next poll. */
static bool poll_bar(void)
{
    if (world.is_engine_busy) {
        world.facts.is_known = true;
        world.facts.restarts = strcmp(world.policy, KEEPER_POLICY_OFF) != 0;
        world.facts.can_change = !*world.facts.trouble.text;
        memcpy(world.facts.policy, world.policy, sizeof world.policy);
    }
    world.is_engine_busy = false;
    world.now_ms += 1000;
    return boot_bar_update(agent);
}

/* Returns whether the bar's file exists once nothing changes any more. */
static bool settle_bar(void)
{
    for (int i = 0; i < 4; i++)
        (void)poll_bar();
    return boot_bar_has_file(folder);
}

static void open_agent(const char *chain, const char *driver)
{
    char config[500];
    struct fault fault;
    memcpy(folder, FOLDER, sizeof folder);
    assert_non_null(mkdtemp(folder));
    snprintf(config, sizeof config, "[agent]\ndir = %s\n[chain]\nkind = %s\n%s", folder, chain,
             driver);
    settings = settings_create();
    if (!settings_read_text(settings, "test", config, strlen(config), &fault))
        fail_msg("%s", fault.text);
    memset(&world, 0, sizeof world);
    world.runs = true;
    world.chain = VERDICT_CHAIN_MOVES;
    snprintf(world.policy, sizeof world.policy, "always");
    agent = calloc(1, sizeof *agent);
    assert_non_null(agent);
    agent->settings = settings;
    agent->loop = zloop_new();
    agent->runtime = (struct runtime *)&world;
    agent->turn.started = true;
    boot_bar_open(agent);
}

static int close_agent(void **state)
{
    (void)state;
    boot_bar_close(agent);
    zloop_destroy(&agent->loop);
    free(agent);
    settings_destroy(&settings);
    (void)file_remove(folder, BOOT_BAR_FILE);
    (void)file_remove(folder, BOOT_BAR_POLICY_FILE);
    return rmdir(folder);
}

static void move_turn(enum coord_state state, enum coord_errand errand)
{
    agent->core.memory.state = state;
    agent->core.memory.errand = errand;
    world.runs = state == COORD_IDLE;
}

/* --- when the bar is up --- */

static void only_a_maintenance_that_needs_unpause_raises_the_bar(void **state)
{
    (void)state;
    open_agent("cosmos", UNIT);
    move_turn(COORD_OFFLINE, ERRAND_REBOOT);
    assert_false(settle_bar());
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    agent->turn.until_boot[0] = 'b';
    assert_false(settle_bar());
    agent->turn.until_boot[0] = '\0';
    assert_true(settle_bar());
}

static void an_operator_who_stops_the_node_can_start_it(void **state)
{
    (void)state;
    open_agent("kira", UNIT);
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    assert_false(settle_bar());
    agent->turn.kept.stops_node = true;
    assert_true(settle_bar());
}

static void the_bar_stays_until_the_start_has_passed_the_gate(void **state)
{
    (void)state;
    open_agent("cosmos", UNIT);
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    assert_true(settle_bar());
    move_turn(COORD_SYNCING, ERRAND_NONE);
    world.is_starting = world.waits_at_gate = true;
    assert_true(settle_bar());
    world.waits_at_gate = false;
    boot_bar_lift(agent);
    assert_false(settle_bar());
}

static void a_node_that_the_ladder_starts_in_a_maintenance_stays_unbarred(void **state)
{
    (void)state;
    open_agent("kira", UNIT);
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    agent->turn.kept.stops_node = agent->owner.is_lent = true;
    boot_bar_lift(agent);
    assert_false(settle_bar());
    agent->core.memory.step = STEP_STOP;
    assert_true(settle_bar());
}

static void a_bar_without_a_reason_is_lifted_if_no_start_is_ahead(void **state)
{
    (void)state;
    open_agent("cosmos", UNIT);
    world.runs = false;
    agent->node.agreed.has_halted = true;
    assert_true(settle_bar());
    agent->node.agreed.has_halted = false;
    assert_false(settle_bar());
}

static void a_second_signers_bar_outlasts_its_removal_and_a_missing_home(void **state)
{
    (void)state;
    open_agent("cosmos", UNIT);
    world.runs = false;
    world.signs_elsewhere = agent->guard.key.evidence.is_open = true;
    assert_true(settle_bar());
    assert_true(file_remove(folder, BOOT_BAR_FILE));
    assert_true(settle_bar());
    world.signs_elsewhere = false;
    assert_true(settle_bar());
    agent->guard.key.is_local = true; /* with a different key */
    assert_false(settle_bar());
}

static void the_driver_command_gets_no_bar(void **state)
{
    (void)state;
    open_agent("cosmos", "[runtime]\ndriver = command\n");
    assert_false(boot_bar_forbids_pause(agent, true));
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    assert_false(settle_bar());
}

/* --- the refusal --- */

static void a_pause_waits_for_setup_only_if_it_stops_a_node_on_a_moving_chain(void **state)
{
    (void)state;
    open_agent("kira", UNIT);
    assert_true(boot_bar_forbids_pause(agent, true));
    assert_false(boot_bar_forbids_pause(agent, false));
    world.runs = false;
    assert_false(boot_bar_forbids_pause(agent, true));
    world.runs = true;
    world.chain = VERDICT_CHAIN_HALTED;
    assert_false(boot_bar_forbids_pause(agent, true));
    world.chain = VERDICT_CHAIN_MOVES;
    boot_bar_name_file("/", world.condition); /* of a different agent */
    assert_true(boot_bar_forbids_pause(agent, true));
    boot_bar_name_file(folder, world.condition);
    assert_false(boot_bar_forbids_pause(agent, true));
}

/* --- the restart policy --- */

static void the_stop_waits_for_the_policy_and_a_new_agent_puts_it_back(void **state)
{
    (void)state;
    open_agent("cosmos", CONTAINER);
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    agent->node.step = STEP_STOP;
    assert_false(poll_bar());
    assert_false(poll_bar());
    assert_true(poll_bar());
    assert_string_equal(world.policy, KEEPER_POLICY_OFF);
    boot_bar_close(agent);
    boot_bar_open(agent);
    agent->node.step = STEP_NONE;
    move_turn(COORD_IDLE, ERRAND_NONE);
    assert_false(settle_bar());
    assert_string_equal(world.policy, "always");
    assert_false(boot_bar_owes_policy(agent));
}

static void the_bar_switches_the_policy_off_in_any_step(void **state)
{
    for (enum coord_step_kind step = STEP_NONE; step <= STEP_RESTORE; step++) {
        if (step != STEP_NONE)
            (void)close_agent(state);
        open_agent("cosmos", CONTAINER);
        agent->node.step = step;
        world.signs_elsewhere = true;
        assert_false(poll_bar());
        assert_true(boot_bar_is_up(agent));
        assert_false(boot_bar_holds(agent));
        assert_true(settle_bar());
        assert_string_equal(world.policy, KEEPER_POLICY_OFF);
        assert_true(boot_bar_holds(agent));
    }
}

static void no_policy_is_put_back_during_a_step(void **state)
{
    (void)state;
    open_agent("cosmos", CONTAINER);
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    assert_true(settle_bar());
    move_turn(COORD_IDLE, ERRAND_NONE);
    agent->node.step = STEP_REINIT;
    assert_false(settle_bar());
    assert_string_equal(world.policy, KEEPER_POLICY_OFF);
}

static void the_policy_stays_off_for_an_announced_height(void **state)
{
    (void)state;
    open_agent("cosmos", CONTAINER);
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    assert_true(settle_bar());
    agent->node.agreed.fears_restarts = true;
    move_turn(COORD_IDLE, ERRAND_NONE);
    assert_false(settle_bar());
    assert_string_equal(world.policy, KEEPER_POLICY_OFF);
}

static void a_container_that_a_rollback_brings_back_gets_the_policy(void **state)
{
    (void)state;
    open_agent("cosmos", CONTAINER);
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    assert_true(settle_bar());
    world.has_previous_version = true;
    move_turn(COORD_IDLE, ERRAND_NONE);
    assert_false(settle_bar());
    snprintf(world.policy, sizeof world.policy, KEEPER_POLICY_OFF);
    assert_false(settle_bar());
    assert_string_equal(world.policy, "always");
}

static void an_engine_that_refuses_delays_no_stop_and_is_reported(void **state)
{
    (void)state;
    open_agent("cosmos", CONTAINER);
    world.does_engine_refuse = true;
    move_turn(COORD_OFFLINE, ERRAND_MAINTENANCE);
    assert_true(settle_bar());
    assert_true(poll_bar());
    assert_string_not_equal(boot_bar_get_trouble(agent), "");
    assert_false(boot_bar_holds(agent));
}

#define TEST(name) cmocka_unit_test_teardown(name, close_agent)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_maintenance_that_needs_unpause_raises_the_bar),
        TEST(an_operator_who_stops_the_node_can_start_it),
        TEST(the_bar_stays_until_the_start_has_passed_the_gate),
        TEST(a_node_that_the_ladder_starts_in_a_maintenance_stays_unbarred),
        TEST(a_bar_without_a_reason_is_lifted_if_no_start_is_ahead),
        TEST(a_second_signers_bar_outlasts_its_removal_and_a_missing_home),
        TEST(the_driver_command_gets_no_bar),
        TEST(a_pause_waits_for_setup_only_if_it_stops_a_node_on_a_moving_chain),
        TEST(the_stop_waits_for_the_policy_and_a_new_agent_puts_it_back),
        TEST(the_bar_switches_the_policy_off_in_any_step),
        TEST(no_policy_is_put_back_during_a_step),
        TEST(the_policy_stays_off_for_an_announced_height),
        TEST(a_container_that_a_rollback_brings_back_gets_the_policy),
        TEST(an_engine_that_refuses_delays_no_stop_and_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
