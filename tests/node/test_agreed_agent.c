/* Tests what the agent concludes for an upgrade at a height from a node, a supervisor and a clock
 * that are fakes. The node's home and the agent's folder are real. */
#include <errno.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>

#include <cmocka.h>

#include "node/base/json_value.h"
#include "node/guard/boot_bar.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"
#include "tests/node/told_node.h"

#define HEIGHT 500
#define BLOCK_MS 5000
#define HOUR_MS 3600000
#define FOLDER "agreed-agent-XXXXXX"
#define V2 "home/cosmovisor/upgrades/v2/bin/"

#define STAND_IN(type, name, result, ...)                                                          \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)                                                                \
    {                                                                                              \
        return result;                                                                             \
    }
#define ANY __attribute__((unused)) const void *any

static struct {
    int64_t now_ms;
    enum runtime_health health;
    bool is_catching_up;
    struct instant block_time;
    bool has_exited;
    struct keeper_facts keeper;
    uint64_t head;
    int64_t block_ms;
} world;

static char folder[sizeof FOLDER], before[PATH_MAX];
static struct agent *agent;
static struct settings *settings;
static struct agreed_record *record;
static const struct height_plan plan = {.name = "v2", .height = HEIGHT};

STAND_IN(int64_t, zclock_mono, world.now_ms, void)
STAND_IN(enum runtime_health, runtime_health, world.health, ANY)
STAND_IN(bool, runtime_sees_node, world.health == RUNTIME_UP, ANY)
STAND_IN(bool, runtime_has_exited, world.has_exited, ANY)
STAND_IN(bool, runtime_can_switch, true, ANY)
STAND_IN(bool, runtime_check_keeps_data, true, ANY)
STAND_IN(uint64_t, runtime_falls, 0, ANY)
STAND_IN(int, runtime_pid, 0, ANY)
STAND_IN(const struct runtime_driver *, runtime_traits, runtime_driver(settings), ANY)
STAND_IN(const char *, runtime_installed, "", ANY)
STAND_IN(const char *, runtime_version, "", ANY)
STAND_IN(const struct keeper_facts *, keeper_get_facts, &world.keeper, ANY)
STAND_IN(int64_t, agent_block_ms, world.block_ms, ANY)
STAND_IN(uint64_t, node_height_estimate_head, world.head, ANY)

uint64_t __wrap_rpc_call(struct rpc *rpc, const char *method, json_t *params, uint32_t endpoint,
                         rpc_done *done, void *owner);
uint64_t __wrap_rpc_call(struct rpc *rpc, const char *method, json_t *params, uint32_t endpoint,
                         rpc_done *done, void *owner)
{
    (void)rpc, (void)method, (void)endpoint, (void)done, (void)owner;
    json_decref(params);
    return 0;
}

/* --- the fixture --- */

static void show_process(enum runtime_health health, bool has_exited)
{
    world.health = health;
    world.has_exited = has_exited;
    writer_follow_driver(agent);
}

static void write_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static void ignore_change(struct agent *changed)
{
    (void)changed;
}

/* Creates an agent with the driver `command`, in a new folder that becomes the working
 * directory. */
static int set_up_agent(void **state)
{
    char config[4 * PATH_MAX], here[PATH_MAX];
    struct fault fault;
    (void)state;
    memcpy(folder, FOLDER, sizeof folder);
    assert_true(getcwd(before, sizeof before) && mkdtemp(folder) && chdir(folder) == 0 &&
                getcwd(here, sizeof here));
    assert_int_equal(mkdir("agent", 0700) | zsys_dir_create("home/config") |
                         zsys_dir_create("home/data") | zsys_dir_create(V2) |
                         zsys_dir_create("home/cosmovisor/genesis/bin"),
                     0);
    write_file("home/config/app.toml", "halt-height = 500\n");
    snprintf(config, sizeof config,
             "[agent]\ndir = %s/agent\n[chain]\nkind = dcl\n[runtime]\ndriver = command\n"
             "[command]\nstart = true\nstop = true\nreinit = true\n[upgrade]\nat_height = yes\n"
             "[process]\nname = noded\nhome = %s/home\nlog = %s/node.log\n",
             here, here, here);
    settings = settings_create();
    agent = calloc(1, sizeof *agent);
    assert_non_null(agent);
    memset(&world, 0, sizeof world);
    world.now_ms = 1000000;
    world.keeper = (struct keeper_facts){.is_known = true};
    world.health = RUNTIME_UP;
    agent->settings = settings;
    agent->loop = zloop_new();
    agent->callbacks.changed = ignore_change;
    agent->runtime = (struct runtime *)&world;
    if (!settings_read_text(settings, "test", config, strlen(config), &fault))
        fail_msg("%s", fault.text);
    boot_bar_open(agent);
    if (!upgrade_create(agent, &fault))
        fail_msg("%s", fault.text);
    record = &agent->upgrade->agreed->record;
    return 0;
}

static int remove_entry(const char *path, const struct stat *about, int kind, struct FTW *place)
{
    (void)about, (void)kind, (void)place;
    return remove(path);
}

static int tear_down_agent(void **state)
{
    (void)state;
    upgrade_destroy(agent);
    boot_bar_close(agent);
    zloop_destroy(&agent->loop);
    free(agent);
    settings_destroy(&settings);
    assert_int_equal(chdir(before), 0);
    return nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static void arm_node(void)
{
    *record = (struct agreed_record){.stage = AGREED_PLANNED,
                                     .plan = plan,
                                     .stays_down = true,
                                     .sdk = SDK_EXITS,
                                     .written = HEIGHT,
                                     .loaded = HEIGHT,
                                     .proof = PROOF_START};
}

static void poll_after(int64_t ms)
{
    world.now_ms += ms;
    writer_follow_driver(agent);
    tell_time(agent);
    agreed_poll(agent, true);
}

/* Lets the node report this block, a second later. */
static void answer_with(uint64_t block)
{
    world.now_ms += 1000;
    world.head = block;
    tell_event(agent, (struct vitals_event){.kind = VITALS_APPLICATION,
                                            .application = {.version = "", .applied = block}});
    tell_answer(agent, 0,
                (struct vitals_answer){.block = {.height = block, .time = world.block_time},
                                       .is_catching_up = world.is_catching_up});
}

/* Asks for the plan as `prepare` does, and expects this refusal; "" for none. */
static void expect_prepare(uint64_t height, const char *code)
{
    agent->upgrade->agreed->watch.heard_ms = world.now_ms;
    json_t *answer = agreed_take_plan(agent, "v2", height, false, false);
    assert_string_equal(in_text(answer, "code"), code);
    json_decref(answer);
}

/* --- arming --- */

static void only_a_real_start_arms_the_node(void **state)
{
    struct start_facts facts = {.is_at_halt_height = false};
    struct fault why;
    (void)state;
    arm_node();
    record->loaded = 0;
    poll_after(1000);
    agreed_take_start_answer(agent, START_NOW, &why); /* the gate has found it running */
    assert_int_equal(record->loaded, 0);
    agreed_add_start_facts(agent, &facts);
    agreed_take_start_answer(agent, START_NOW, &why);
    assert_int_equal(record->loaded, HEIGHT);
}

static void a_container_that_has_crashed_unseen_is_restarted(void **state)
{
    (void)state;
    arm_node();
    record->last = (struct announced_block){HEIGHT - 300, agent_now().ms, BLOCK_MS};
    snprintf(record->policy, sizeof record->policy, "always");
    world.keeper.has_crashed = true;
    show_process(RUNTIME_DOWN, true);
    poll_after(1000);
    assert_false(agreed_needs_restart(agent)); /* its output might yet show a halt */
    world.keeper.has_crashed = false;
    poll_after(60000);
    assert_false(agreed_needs_restart(agent));
    world.keeper.has_crashed = true;
    poll_after(1000);
    assert_true(agreed_needs_restart(agent));
}

/* --- the halt --- */

/* Prints the halt's line after an answer from far below the height, and then ends the node. */
static void exit_with_halt_line(bool is_catching_up)
{
    arm_node();
    world.is_catching_up = is_catching_up;
    answer_with(HEIGHT - 300);
    write_file("node.log", "INF halting node per configuration height=500 time=0\n");
    poll_after(500);
    show_process(RUNTIME_DOWN, world.has_exited);
    poll_after(1000);
}

static void a_node_that_catches_up_can_halt_between_two_answers(void **state)
{
    (void)state;
    exit_with_halt_line(true);
    assert_int_equal(record->stage, AGREED_HALTED);
}

static enum start_answer ask_gate(void)
{
    struct start_facts facts = {.is_at_halt_height = false};
    struct fault why;
    world.now_ms += 500;
    agreed_add_start_facts(agent, &facts);
    const enum start_answer answer = start_decide(&facts);
    agreed_take_start_answer(agent, answer, &why);
    return answer;
}

/* Lets an armed node answer 300 blocks below the height, with a block of this age. */
static void answer_far_below(int64_t age_ms)
{
    arm_node();
    world.block_ms = BLOCK_MS;
    world.block_time.ms = agent_now().ms - age_ms;
    show_process(RUNTIME_UP, false);
    answer_with(HEIGHT - 300);
    poll_after(100);
}

/* Replaces the agent by one that knows only what is stored, and finds the node down. */
static void restart_agent(void)
{
    agreed_close(agent);
    agent->vitals = (struct vitals){};
    agent->guard.signing.was_stopped = false;
    world.block_ms = 0;
    agreed_open(agent);
    record = &agent->upgrade->agreed->record;
    show_process(RUNTIME_DOWN, false);
}

static void stop_node(void)
{
    show_process(RUNTIME_DOWN, false);
    agent->guard.signing.was_stopped = true;
    agreed_note_stop(agent);
}

static void write_data(int64_t at_s)
{
    assert_true(mkdir("home/data/blockstore.db", 0700) == 0 || errno == EEXIST);
    assert_int_equal(utimes("home/data/blockstore.db", (struct timeval[2]){{at_s, 0}, {at_s, 0}}),
                     0);
}

static void a_log_without_the_halt_is_no_evidence(void **)
{
    answer_far_below(HOUR_MS);
    write_file("node.log", "panic: out of memory\n");
    show_process(RUNTIME_DOWN, true);
    assert_int_equal(ask_gate(), START_NOT_IF_HALTED_UNSEEN);
    assert_true(agent->node.agreed.is_start_unsafe);
    assert_int_equal(unlink("node.log"), 0);
    assert_int_equal(ask_gate(), START_NOT_IF_HALTED_UNSEEN);
    json_auto_t *refusal = upgrade_refusal(agent, "go"); /* which the gate advises */
    assert_null(refusal);
    world.head = HEIGHT;
    write_file("node.log", "INF halting node per configuration height=500 time=0\n");
    poll_after(1000);
    assert_int_equal(record->stage, AGREED_HALTED);
}

static void the_date_of_the_last_block_outlasts_a_power_cut(void **)
{
    answer_far_below(0);
    restart_agent();
    assert_int_equal(agreed_judge_start(agent).reason, ANNOUNCED_OUT_OF_REACH);
    assert_int_equal(ask_gate(), START_NOW);
}

static void the_agents_stop_outlasts_the_agent(void **)
{
    write_data(1000);
    answer_far_below(HOUR_MS);
    stop_node();
    restart_agent();
    assert_int_equal(ask_gate(), START_NOW);
}

static void a_stop_says_nothing_of_data_that_changed_without_an_agent(void **)
{
    write_data(1000);
    answer_far_below(HOUR_MS);
    stop_node();
    world.now_ms += 1000;
    write_data(2000);
    agreed_poll(agent, false); /* as in a maintenance */
    assert_int_equal(agreed_judge_start(agent).reason, ANNOUNCED_WAS_CLEARED);
    write_data(3000);
    restart_agent();
    agreed_poll(agent, false);
    assert_int_equal(ask_gate(), START_NOT_IF_HALTED_UNSEEN);
}

static void a_stop_says_nothing_of_a_later_run(void **)
{
    answer_far_below(HOUR_MS);
    stop_node();
    agent->guard.signing.was_stopped = false;
    show_process(RUNTIME_UP, false);
    poll_after(1000);
    show_process(RUNTIME_DOWN, true);
    assert_int_equal(ask_gate(), START_NOT_IF_HALTED_UNSEEN);
}

static void the_operators_word_counts_for_one_start(void **)
{
    answer_far_below(HOUR_MS);
    show_process(RUNTIME_DOWN, true);
    assert_int_equal(ask_gate(), START_NOT_IF_HALTED_UNSEEN);
    agreed_deny_halt(agent);
    assert_int_equal(ask_gate(), START_NOW);
    assert_int_equal(ask_gate(), START_NOW); /* one start asks before and after its hooks */
    agreed_note_launch(agent);
    assert_int_equal(ask_gate(), START_NOT_IF_HALTED_UNSEEN);
}

static void the_start_that_arms_the_node_needs_no_evidence(void **)
{
    arm_node();
    record->loaded = 0;
    show_process(RUNTIME_DOWN, false);
    assert_int_equal(ask_gate(), START_NOW);
    assert_int_equal(record->loaded, HEIGHT);
    assert_int_equal(ask_gate(), START_NOW);
}

static void hear_witness(uint64_t height)
{
    world.now_ms += 1000;
    tell_event(agent, (struct vitals_event){.kind = VITALS_REPORT,
                                            .report = {VITALS_OTHERS, height, 1, false}});
    poll_after(0);
}

static void a_refused_start_follows_when_a_witness_takes_a_block(void **)
{
    answer_far_below(HOUR_MS);
    hear_witness(HEIGHT - 101);
    show_process(RUNTIME_DOWN, true);
    assert_int_equal(ask_gate(), START_NOT_IF_HALTED_UNSEEN);
    hear_witness(HEIGHT - 100); /* it can have taken that before the node went down */
    hear_witness(HEIGHT - 100);
    assert_false(agreed_needs_restart(agent));
    hear_witness(HEIGHT - 99);
    assert_true(agreed_needs_restart(agent));
    assert_int_equal(ask_gate(), START_NOW);
}

static void go_is_refused_for_a_node_that_runs_or_can_start(void **)
{
    answer_far_below(HOUR_MS);
    assert_false(agreed_might_have_halted(agent));
    stop_node();
    poll_after(60000);
    json_auto_t *refusal = upgrade_refusal(agent, "go");
    assert_non_null(refusal);
}

/* That is so while the Docker Engine has not answered after a boot. */
static void go_is_refused_while_the_driver_cannot_tell_that_the_node_is_down(void **)
{
    arm_node();
    show_process(RUNTIME_UNKNOWN, false);
    poll_after(1000);
    json_auto_t *refusal = upgrade_refusal(agent, "go");
    assert_non_null(refusal);
}

static void a_node_in_sync_cannot(void **state)
{
    (void)state;
    exit_with_halt_line(false);
    assert_int_equal(record->stage, AGREED_PLANNED);
}

static void a_line_from_before_an_answer_is_no_halt(void **state)
{
    (void)state;
    arm_node();
    world.is_catching_up = true;
    write_file("node.log", "INF halting node per configuration height=500 time=0\n");
    for (uint64_t block = 100; block < 102; block++) {
        answer_with(block);
        poll_after(0);
    }
    show_process(RUNTIME_DOWN, world.has_exited);
    poll_after(1000);
    assert_int_equal(record->stage, AGREED_PLANNED);
}

static void a_halt_by_hand_is_taken_over(void **state)
{
    (void)state;
    show_process(RUNTIME_DOWN, world.has_exited);
    write_file("home/data/priv_validator_state.json", "{\"height\":\"501\"}");
    expect_prepare(HEIGHT, "past");
    world.keeper.restarts = true;
    write_file("home/data/priv_validator_state.json", "{\"height\":\"500\"}");
    expect_prepare(HEIGHT, "");
    assert_int_equal(record->stage, AGREED_HALTED);
}

static void a_plan_is_dropped_after_an_upgrade_by_hand(void **state)
{
    (void)state;
    arm_node();
    record->stage = AGREED_HALTED;
    write_file("home/config/app.toml", "halt-height = 0\n");
    answer_with(HEIGHT + 10);
    poll_after(0);
    assert_false(agreed_is_plan(record, &plan));
    assert_int_equal(record->written, 0);
}

/* --- the switch --- */

static void a_switch_that_runs_is_neither_moved_nor_cancelled(void **state)
{
    (void)state;
    arm_node();
    record->stage = AGREED_HALTED;
    agent->owner.doing = (struct owner_change){.cause = CAUSE_HEIGHT, .step = OWNER_INSTALL};
    expect_prepare(HEIGHT + 100, "busy");
    json_t *refusal = agreed_refuse_cancel(agent);
    assert_non_null(strstr(in_text(refusal, "text"), "is being installed"));
    json_decref(refusal);
    record->stage = AGREED_INSTALLED;
    refusal = agreed_refuse_cancel(agent);
    assert_non_null(strstr(in_text(refusal, "text"), "v2 is installed"));
    json_decref(refusal);
}

static void a_past_plan_is_not_pending_during_a_later_switch(void **state)
{
    (void)state;
    write_file("home/data/upgrade-info.json", "{\"name\":\"v1\",\"height\":100}");
    agent->owner.life = (struct life){.stage = LIFE_FINAL, .upgrade = plan, .owed = STEP_STOP};
    assert_int_equal(versions_read_pending(agent, false).height, 0);
    struct height_facts *facts = &agent->upgrade->at_height.facts;
    *facts = (struct height_facts){.asked.height = 100, .shown = HEIGHT, .halted = true};
    supervised_add_facts(agent);
    assert_false(facts->halted); /* nor does a halt-height make it due */
}

static void the_binary_of_a_replaced_plan_is_not_installed(void **state)
{
    (void)state;
    write_file("home/data/upgrade-info.json",
               "{\"name\":\"v2\",\"height\":500,\"info\":\"https://127.0.0.1:9/second\"}");
    write_file(V2 "noded", "#!/bin/sh\n");
    assert_int_equal(chmod(V2 "noded", 0755), 0);
    write_file(V2 ".plan", ":https://127.0.0.1:9/first\n");
    assert_false(versions_can_install(agent, "v2"));
    agent->upgrade->program.kind = VERSIONS_IN_TREE;
    assert_false(versions_can_install(agent, "v2"));
    /* The operator copies a binary over it. */
    assert_int_equal(utimes(V2 ".plan", (struct timeval[2]){{.tv_sec = 1}, {.tv_sec = 1}}), 0);
    assert_true(versions_can_install(agent, "v2"));
}

static void the_chain_is_halted_at_the_block_that_old_nodes_have_stored(void **state)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    (void)state;
    at_height->plan = plan;
    agent->owner.life = (struct life){.stage = LIFE_FINAL, .upgrade = plan, .is_upgraded = true};
    agent->guard.needed.height = HEIGHT + 1;   /* a block that the node has shown */
    assert_false(at_height_has_halted(agent)); /* after a voted plan, that is a new block */
    *record = (struct agreed_record){.stage = AGREED_INSTALLED, .plan = plan, .sdk = SDK_STAYS};
    assert_true(at_height_has_halted(agent));
    agent->guard.needed.height++;
    assert_false(at_height_has_halted(agent));
}

#define WITH_AGENT(test) cmocka_unit_test_setup_teardown(test, set_up_agent, tear_down_agent)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_AGENT(only_a_real_start_arms_the_node),
        WITH_AGENT(a_container_that_has_crashed_unseen_is_restarted),
        WITH_AGENT(a_node_that_catches_up_can_halt_between_two_answers),
        WITH_AGENT(a_log_without_the_halt_is_no_evidence),
        WITH_AGENT(the_date_of_the_last_block_outlasts_a_power_cut),
        WITH_AGENT(the_agents_stop_outlasts_the_agent),
        WITH_AGENT(a_stop_says_nothing_of_data_that_changed_without_an_agent),
        WITH_AGENT(a_stop_says_nothing_of_a_later_run),
        WITH_AGENT(the_operators_word_counts_for_one_start),
        WITH_AGENT(the_start_that_arms_the_node_needs_no_evidence),
        WITH_AGENT(a_refused_start_follows_when_a_witness_takes_a_block),
        WITH_AGENT(go_is_refused_for_a_node_that_runs_or_can_start),
        WITH_AGENT(go_is_refused_while_the_driver_cannot_tell_that_the_node_is_down),
        WITH_AGENT(a_node_in_sync_cannot),
        WITH_AGENT(a_line_from_before_an_answer_is_no_halt),
        WITH_AGENT(a_halt_by_hand_is_taken_over),
        WITH_AGENT(a_plan_is_dropped_after_an_upgrade_by_hand),
        WITH_AGENT(a_switch_that_runs_is_neither_moved_nor_cancelled),
        WITH_AGENT(a_past_plan_is_not_pending_during_a_later_switch),
        WITH_AGENT(the_binary_of_a_replaced_plan_is_not_installed),
        WITH_AGENT(the_chain_is_halted_at_the_block_that_old_nodes_have_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
