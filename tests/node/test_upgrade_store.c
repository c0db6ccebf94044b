/* Tests the answers to `stagger upgrade` commands in each state of an upgrade, and while the
 * journal cannot be written. `stagger upgrade go` is refused then, and stays refused when the disk
 * has room again: what the operator was told would not begin must not begin after a restart. The
 * outcome of an upgrade is recorded once there is room. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/base/exit_status.h"
#include "node/guard/boot_bar.h"
#include "node/home/mempool.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "tests/node/journal_sim.h"
#include "tests/node/told_node.h"

#define OWNER "story-1 0101010101010101010101010101010101010101"
#define NOW ((struct instant){INT64_C(1700000000000)})

static struct sim sim;
static struct agent *agent;
static struct settings *settings;
static struct rpc *rpc; /* it makes no calls */

/* Opens the agent's journal on the simulated disk, or fails the test. */
static void open_journal(void)
{
    const struct journal_disk disk = sim_disk(&sim);
    struct fault fault;
    if (!journal_open_on(&disk, OWNER, NOW, &agent->journal, &agent->found, &fault))
        fail_msg("%s", fault.text);
}

static void ignore_agent_event(struct agent *a)
{
    (void)a;
}

/* Only notes the goal, as there is no node on which to carry it out. */
static void note_goal(struct agent *a, enum owner_cause cause, enum owner_goal goal)
{
    owner_ask(&a->owner, cause, goal);
}

/* Creates an agent with the driver `command`, its upgrade state, and a journal on a simulated
 * disk. */
static int set_up_agent(void **state)
{
    struct fault fault;
    (void)state;
    sim_open(&sim, 1);
    settings = settings_create();
    agent = calloc(1, sizeof *agent);
    assert_non_null(agent);
    agent->settings = settings;
    agent->loop = zloop_new();
    agent->callbacks = (struct agent_callbacks){.step = agent_step,
                                                .ask = note_goal,
                                                .changed = ignore_agent_event,
                                                .block = ignore_agent_event,
                                                .announce = ignore_agent_event};
    assert_true(settings_read_flag(settings, SETTING_RUNTIME_DRIVER, "command", &fault));
    boot_bar_open(agent);
    if (!upgrade_create(agent, &fault))
        fail_msg("%s", fault.text);
    open_journal();
    return 0;
}

static int tear_down_agent(void **state)
{
    (void)state;
    upgrade_destroy(agent);
    boot_bar_close(agent);
    chain_destroy(&agent->chain);
    rpc_destroy(&rpc);
    journal_close(&agent->journal);
    zloop_destroy(&agent->loop);
    free(agent);
    settings_destroy(&settings);
    sim_close(&sim);
    return 0;
}

/* Asserts that the command failed because of the journal. Then frees the disk and reopens the
 * journal, as a restart would. Takes ownership of `answer`. */
static void expect_store_refusal_and_reopen(json_t *answer)
{
    struct fault fault;
    assert_string_equal(json_string_value(json_object_get(answer, "code")), "store");
    assert_int_equal(json_integer_value(json_object_get(answer, "status")), COMMAND_FAILED);
    json_decref(answer);
    sim.room = -1;
    assert_true(journal_sync(agent->journal, &fault));
    journal_close(&agent->journal);
    open_journal();
}

static void go_for_rolling_upgrade_needs_journal(void **state)
{
    (void)state;
    snprintf(agent->found.notes[NOTE_PLAN], JOURNAL_NOTE_MAX, "seen 1700000000 v2");
    rolling_restore_state(agent);
    sim.room = 0;
    expect_store_refusal_and_reopen(upgrade_command(agent, "go"));
    assert_string_equal(agent->found.notes[NOTE_PLAN], "seen 1700000000 v2");
}

static void go_for_halting_upgrade_needs_journal(void **state)
{
    (void)state;
    struct halt *halt = &agent->upgrade->halt;
    halt->on = halt->begun = true;
    snprintf(halt->kept.name, sizeof halt->kept.name, "v2");
    halt->core.memory.state = LADDER_READY;
    halt->core.memory.plan.time = NOW;
    sim.room = 0;
    expect_store_refusal_and_reopen(upgrade_command(agent, "go"));
    assert_true(agent->found.upgraded);
    assert_false(agent->found.upgrade.go);
}

static void go_confirms_a_halt_before_an_earlier_rolling_upgrade(void **state)
{
    (void)state;
    struct halt *halt = &agent->upgrade->halt;
    snprintf(agent->found.notes[NOTE_PLAN], JOURNAL_NOTE_MAX, "seen 1600000000 v1");
    rolling_restore_state(agent);
    halt->on = halt->begun = halt->asks = true;
    halt->core.memory.state = LADDER_READY;
    halt->core.memory.plan.time = NOW;
    json_decref(upgrade_command(agent, "go"));
    assert_true(halt->kept.go);
    assert_int_equal(agent->upgrade->rolling.stage, ROLLING_SEEN);
    json_decref(upgrade_command(agent, "go"));
    assert_int_equal(agent->upgrade->rolling.stage, ROLLING_GO);
}

static void a_rolling_upgrade_ends_with_its_era(void **state)
{
    (void)state;
    snprintf(agent->found.notes[NOTE_PLAN], JOURNAL_NOTE_MAX, "go 1600000000 v1");
    rolling_restore_state(agent);
    requests_enter_era(&agent->owner.requests, 1600000000); /* of a halt that it has missed */
    rolling_detect_missed_halt(agent);
    assert_true(rolling_is_pending(agent));
    requests_enter_era(&agent->owner.requests, 1700000000);
    rolling_detect_missed_halt(agent);
    assert_false(rolling_is_pending(agent));
}

static void halt_waits_for_go_during_a_maintenance(void **state)
{
    (void)state;
    struct halt *halt = &agent->upgrade->halt;
    struct fault fault;
    halt->core.memory.plan.time = instant_after(agent_now(), 3600000);
    agent->turn.started = true;
    agent->core.memory.state = COORD_OFFLINE;
    agent->core.memory.errand = ERRAND_MAINTENANCE;
    assert_true(halt_confirm(halt, &fault));
    assert_false(halt->policy.asks);

    halt->core.memory.plan.time = NOW;
    halt_update_confirmation_need(halt);
    assert_true(halt->policy.asks);

    tell_height(agent, 1); /* only the validator is paused */
    halt_update_confirmation_need(halt);
    assert_false(halt->policy.asks);

    tell_silence(agent, VITALS_SILENCE_CLOSED);
    assert_true(halt_confirm(halt, &fault));
    assert_false(halt->policy.asks);
}

/* Returns a new reference to the verdict of the first upgrade in the history in `dir`. */
static json_t *read_first_verdict(const char *dir)
{
    struct fault fault;
    json_t *list = history_read(dir, &fault);
    json_t *verdict = json_incref(json_object_get(json_array_get(list, 0), "verdict"));
    json_decref(list);
    return verdict;
}

/* The upgrade becomes final while neither the journal nor the history can be written. The verdict
 * is written when they can. */
static void outcome_is_recorded_once_disk_works(void **state)
{
    (void)state;
    struct fault fault;
    char dir[] = "upgrade-store-XXXXXX", file[80];
    struct halt *halt = &agent->upgrade->halt;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(rmdir(dir), 0);
    assert_true(settings_read_flag(settings, SETTING_AGENT_DIR, dir, &fault));
    agent->instance.suspended = true;
    halt->on = halt->begun = true;
    snprintf(halt->kept.name, sizeof halt->kept.name, "v2");
    halt->core.memory = (struct ladder_memory){.state = LADDER_ENROLLED,
                                               .last = {100},
                                               .begun = true,
                                               .launched = true,
                                               .answered = true,
                                               .seen = {101}};
    halt->kept.memory = halt->core.memory;
    struct ladder_event event = {.kind = LADDER_BLOCK, .block.height = {101 + LADDER_TRIAL}};
    sim.room = 0;
    halt->event(halt, event);
    assert_true(halt->broken);
    agent_sync_beat(agent);
    halt_poll(&agent->upgrade->halt);
    assert_true(halt->broken);
    sim.room = -1;
    assert_int_equal(mkdir(dir, 0700), 0);
    agent_sync_beat(agent);
    halt_poll(&agent->upgrade->halt);
    assert_false(halt->broken || agent->follow.halted);
    json_t *said = read_first_verdict(dir);
    assert_string_equal(json_string_value(said), "pass");
    json_decref(said);
    snprintf(file, sizeof file, "%s/%s", dir, HISTORY_NAME);
    assert_int_equal(unlink(file), 0);
    assert_int_equal(rmdir(dir), 0);
}

/* If the agent does not switch the binary, its operator must. So the halt is reported at the plan's
 * height, long before the lack of blocks would show it. */
static void halt_is_reported_at_plan_height(void **state)
{
    (void)state;
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    at_height->plan = (struct height_plan){"v2", 60};
    /* At 61 the plan is not yet known to be over. */
    for (uint64_t head = 59; head <= 61; head++) {
        agent->guard.needed.height = head; /* a block that the node has shown */
        upgrade_update_halted(agent);
        assert_int_equal(agent->follow.halted, head == 60);
    }
}

/* --- the operator's commands in each state --- */

/* Gives the agent a KIRA chain client that makes no calls, and returns its facts for the test to
 * set. */
static struct chain_facts *attach_chain(void)
{
    const char *url = "http://127.0.0.1:1";
    const struct rpc_config config = {.urls = &url, .url_count = 1};
    struct fault fault;
    rpc = rpc_create(agent->loop, &config, &fault);
    assert_non_null(rpc);
    const struct chain_config chain = {.loop = agent->loop, .rpc = rpc, .driver = &chain_kira};
    agent->chain = chain_create(&chain, &fault);
    assert_non_null(agent->chain);
    return (struct chain_facts *)chain_facts(agent->chain);
}

/* Runs `stagger upgrade WORD`, and asserts its exit status and a part of its text. */
static void expect_command_answer(const char *word, int status, const char *part)
{
    json_t *answer = upgrade_command(agent, word);
    const char *text = json_string_value(json_object_get(answer, "text"));
    if (json_integer_value(json_object_get(answer, "status")) != status || !strstr(text, part))
        fail_msg("%s: expected \"%s\", not \"%s\"", word, part, text);
    json_decref(answer);
}

/* Asserts that give-up, retry and trust are each refused with a text that contains `part`. */
static void expect_all_commands_refused(const char *part)
{
    expect_command_answer("give-up", COMMAND_REFUSED, part);
    expect_command_answer("retry", COMMAND_REFUSED, part);
    expect_command_answer("trust", COMMAND_REFUSED, part);
}

static void commands_are_refused_without_upgrade(void **state)
{
    (void)state;
    struct upgrade *upgrade = agent->upgrade;
    struct fault fault;
    expect_all_commands_refused("try again in a few seconds");
    upgrade->halt.begun = true;
    struct chain_facts *facts = attach_chain();
    expect_all_commands_refused("try again in a few seconds");
    facts->plan_at.known = true;
    expect_all_commands_refused("no upgrade that halts the chain");
    upgrade->halt.on = false;
    expect_all_commands_refused("runtime.driver is none");
    assert_true(settings_read_flag(settings, SETTING_UPGRADE_MODE, "off", &fault));
    expect_all_commands_refused("upgrade.mode is off");
    upgrade->timed = false;
    expect_all_commands_refused("have a height");
    upgrade->halt.on = true; /* as it was opened */
}

/* Gives the upgrade so many validators, each with the power 1. */
static void set_voters(uint8_t count)
{
    struct journal_voter *voters = calloc(count, sizeof *voters);
    assert_non_null(voters);
    for (uint8_t i = 0; i < count; i++)
        voters[i] = (struct journal_voter){.validator = {i}, .power = 1};
    assert_true(voters_replace(&agent->upgrade->halt, voters, count));
}

/* Puts the agent in this state of a launched attempt whose latest block is `seen`, and returns the
 * core's memory. It is one of three equal validators, and the others announce nothing. */
static struct ladder_memory *enter_upgrade_state(enum ladder_state state, uint64_t seen)
{
    struct halt *halt = &agent->upgrade->halt;
    set_voters(3);
    agent->instance.suspended = true;
    halt->begun = true;
    halt->core.memory = (struct ladder_memory){.state = state,
                                               .last = {100},
                                               .begun = true,
                                               .launched = true,
                                               .answered = true,
                                               .since = agent_clock(agent),
                                               .seen = {seen}};
    return &halt->core.memory;
}

static void the_era_begins_as_soon_as_the_new_version_is_final(void **state)
{
    (void)state;
    struct halt *halt = &agent->upgrade->halt;
    struct ladder_event event = {.kind = LADDER_BLOCK, .block.height = {100 + LADDER_TRIAL}};
    enter_upgrade_state(LADDER_ENROLLED, 101)->plan.time = NOW;
    assert_true(settings_read_flag(settings, SETTING_AGENT_DIR, "/nonexistent", NULL));
    halt->event(halt, event);
    assert_int_equal(agent->owner.requests.era, 0);
    event.block.height.n++;
    halt->event(halt, event);
    assert_int_equal(agent->owner.requests.era, NOW.ms / 1000);
}

static bool are_agents_heard;

bool __wrap_readiness_read_statement(void);
bool __wrap_readiness_read_statement(void)
{
    return are_agents_heard;
}

/* Of four validators, this one has a remote signer. */
static void only_ready_hosts_can_bring_the_network_back(void **state)
{
    (void)state;
    struct halt *halt = &agent->upgrade->halt;
    char text[UPGRADE_TEXT_MAX];
    set_voters(4);
    halt->remote = are_agents_heard = true;
    halt->core.memory.state = LADDER_READY;
    for (uint32_t i = 1; i < 4; i++)
        halt->voters.voices[i].record.word = ROLL_READY;
    halt_describe(halt, text, sizeof text);
    assert_non_null(strstr(text, "can bring the network back, but only if all"));
    are_agents_heard = false;
    halt_describe(halt, text, sizeof text);
    assert_null(strstr(text, "can bring the network back"));
    are_agents_heard = true;
    halt->voters.voices[3].record.word = ROLL_PREPARING;
    halt_describe(halt, text, sizeof text);
    assert_non_null(strstr(text, "cannot bring the network back"));
    are_agents_heard = false;
}

static void commands_are_refused_before_launch(void **state)
{
    (void)state;
    struct ladder_memory *m = enter_upgrade_state(LADDER_READY, 0);
    agent->instance.suspended = false;
    m->begun = m->launched = m->answered = false;
    expect_command_answer("give-up", COMMAND_REFUSED, "`stagger upgrade go`");
    expect_command_answer("retry", COMMAND_REFUSED, "`stagger upgrade go`");
    agent->upgrade->halt.core.behind = height_at(100); /* mode = ask, and no `go` */
    expect_command_answer("give-up", COMMAND_REFUSED, "`stagger upgrade go`");
    m->state = LADDER_STOPPING;
    expect_command_answer("give-up", COMMAND_REFUSED, "the chain has halted");
    expect_command_answer("trust", COMMAND_REFUSED, "being compared");
    assert_false(m->given_up);
}

/* Returns how long the upgrade's status says that it still waits for blocks. 0 if it is too late to
 * give up, or this agent has done so. */
static int64_t read_block_wait_ms(void)
{
    struct upgrade_report report;
    report_collect(agent, &report);
    json_t *told = report_to_json(&report);
    report_release(&report);
    const json_t *ms = json_object_get(told, "waits_ms");
    assert_non_null(ms);
    assert_true(json_is_null(ms) == json_is_null(json_object_get(told, "waits_until")));
    int64_t value = json_integer_value(ms);
    json_decref(told);
    return value;
}

static void give_up_works_in_first_half_of_trial(void **state)
{
    (void)state;
    struct ladder_memory *m = enter_upgrade_state(LADDER_ENROLLED, 110);
    (void)attach_chain();
    m->plan.enrolment_ms = 600000;
    loss_update_policy(&agent->upgrade->halt);
    assert_int_equal(read_block_wait_ms(), 0); /* nothing shows that a return loses no funds */
    json_decref(agent->upgrade->notes.all);
    agent->upgrade->notes.all = json_pack("{s:{s:b}}", "records", "known", 1);
    loss_update_policy(&agent->upgrade->halt);
    assert_in_range(read_block_wait_ms(), 590000, 600000);
    m->plan.enrolment_ms = 60000;
    assert_in_range(read_block_wait_ms(), 290000, 300000); /* five minutes at least */
    expect_command_answer("give-up", 0, "everywhere when 2 more of 3");
    assert_true(m->given_up && m->stalled);
    assert_int_equal(read_block_wait_ms(), 0);
    expect_command_answer("retry", 0, "nothing is final before block 161: a rollback loses it");
    assert_false(m->given_up || m->stalled);
    expect_command_answer("give-up", 0, "abandoned here, and everywhere when");
    const struct ladder_event block = {.kind = LADDER_BLOCK,
                                       .block.height = height_at(101 + LADDER_TRIAL / 2)};
    agent->upgrade->halt.event(&agent->upgrade->halt, block);
    assert_int_equal(read_block_wait_ms(), 0);
    expect_command_answer("give-up", COMMAND_REFUSED, "first half");
    expect_command_answer("trust", COMMAND_REFUSED, "being compared");
}

/* If our give-up is the last one that was missing, the attempt ends within the same step. */
static void last_missing_give_up_stops_node_at_once(void **state)
{
    (void)state;
    const struct ladder_memory *m = enter_upgrade_state(LADDER_LAUNCHED, 0);
    struct roll_voice *voices = agent->upgrade->halt.voters.voices;
    for (int i = 1; i < 3; i++)
        voices[i].record = (struct roll_record){.word = ROLL_STALLED};
    uint32_t urgent = agent->log.urgent;
    expect_command_answer("give-up", 0, "being stopped");
    assert_int_equal(m->state, LADDER_STOPPING);
    assert_true(agent->follow.halted); /* visible to every reader at once */
    assert_int_equal(agent->log.urgent, urgent + 1);
    expect_command_answer("give-up", COMMAND_REFUSED, "being abandoned already");
}

static void commands_are_refused_after_attempt_ends(void **state)
{
    (void)state;
    (void)enter_upgrade_state(LADDER_FAILED, 0);
    expect_command_answer("give-up", COMMAND_REFUSED, "abandoned already");
    (void)enter_upgrade_state(LADDER_PROVEN, 161);
    expect_command_answer("give-up", COMMAND_REFUSED, "submit-upgrade --back");
    expect_command_answer("retry", COMMAND_REFUSED, "the upgrade is over");
}

/* --- a fixed binary --- */

static void write_home_file(const char *name, const char *text)
{
    char path[sizeof agent->upgrade->halt.home + 64];
    snprintf(path, sizeof path, "%s/%s", agent->upgrade->halt.home, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

static void retry_says_when_the_genesis_keeps_its_version(void **state)
{
    (void)state;
    struct halt *halt = &agent->upgrade->halt;
    struct ladder_memory *m = enter_upgrade_state(LADDER_LAUNCHED, 0);
    char home[] = "upgrade-home-XXXXXX", command[120];
    (void)attach_chain();
    m->plan.kind = LADDER_FORK;
    assert_non_null(mkdtemp(home));
    snprintf(halt->home, sizeof halt->home, "%s", home);
    snprintf(command, sizeof command, "mkdir %s/config %s/data", home, home);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c): a folder of our own */
    write_home_file("data/priv_validator_state.json",
                    "{\"height\":\"100\",\"round\":0,\"step\":3}");
    assert_string_equal(halt_explain_kept_genesis(halt), "");
    m->own[0].height = height_at(101); /* the file has been reset since */
    expect_command_answer("retry", 0, "this validator has signed in this attempt");
    m->own[0].height = height_at(100);
    write_home_file("data/priv_validator_state.json",
                    "{\"height\":\"101\",\"round\":0,\"step\":2}");
    expect_command_answer("retry", 0, "this validator has signed in this attempt");
    write_home_file("data/priv_validator_state.json", "{\"height\":\"0\",\"round\":0,\"step\":0}");
    write_home_file("config/config.toml", "priv_validator_laddr = \"unix://signer\"\n");
    m->blind = true;
    expect_command_answer("retry", 0, "the remote signer might have signed");
    m->seen = height_at(101); /* a node with blocks does not read the genesis again */
    assert_string_equal(halt_explain_kept_genesis(halt), "");
    snprintf(command, sizeof command, "rm -r %s", home);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c) */
}

/* A host with a wrong binary must not take the agreed genesis for its own. */
static void a_forks_genesis_counts_without_its_version_only_after_a_fix(void **state)
{
    (void)state;
    struct halt *halt = &agent->upgrade->halt;
    struct ladder_memory *m = enter_upgrade_state(LADDER_LAUNCHED, 0);
    m->plan.kind = LADDER_FORK;
    m->genesis[0] = halt->built.words.genesis[0] = 1;
    halt->built.state[0] = 2;
    assert_false(roll_hash_set(halt_summarize(agent).statement.state));
    snprintf(halt->fix, sizeof halt->fix, "v2.1");
    const struct statement statement = halt_summarize(agent).statement;
    assert_int_equal(statement.state[0], 2);
    assert_int_equal(statement.words.genesis[0], 1);
}

/* --- transactions during the trial --- */

/* Writes a config.toml with this [mempool] size into the home. */
static void write_mempool_size(const char *home, const char *size)
{
    char path[120];
    snprintf(path, sizeof path, "%s/config/config.toml", home);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fprintf(file, "[mempool]\nsize = %s\n", size) > 0 && fclose(file) == 0);
}

/* Prepares the node for this attempt. Asserts that its mempool is closed until that block (0:
 * open), and that the operator is told `told`. */
static void expect_mempool_closed_until(const char *home, uint32_t attempt, uint64_t until,
                                        const char *told)
{
    const struct ladder_rung rung = ladder_rung(agent->upgrade->halt.core.memory.plan.kind,
                                                height_at(100), LADDER_TRIAL, attempt);
    char text[UPGRADE_TEXT_MAX] = "";
    reopen_set_mempool_for_launch(&agent->upgrade->halt, &rung);
    assert_int_equal(mempool_read_closed_until(home).n, until);
    assert_int_equal(reopen_describe_mempool(&agent->upgrade->halt, text, sizeof text),
                     *told != '\0');
    assert_string_equal(text, told);
}

static void mempool_is_closed_during_trial(void **state)
{
    (void)state;
    char home[] = "upgrade-home-XXXXXX", folder[80], command[80];
    struct fault fault;
    struct ladder_memory *m = enter_upgrade_state(LADDER_ENROLLED, 1);
    assert_non_null(mkdtemp(home));
    snprintf(folder, sizeof folder, "%s/config", home);
    assert_int_equal(mkdir(folder, 0700), 0);
    snprintf(agent->upgrade->halt.home, sizeof agent->upgrade->halt.home, "%s", home);
    write_mempool_size(home, "5000");
    expect_mempool_closed_until(/* although two of three make no blocks */
                                home, 0, 161,
                                "refused until block 161, but perhaps not by the 2 of 3 validators without an agent");
    set_voters(4);
    expect_mempool_closed_until(
        home, 0, 161,
        "refused until block 161, but perhaps not by the 3 of 4 validators without an agent");
    write_mempool_size(home, "200"); /* by an operator who has not seen why it was 0 */
    reopen_save_closed_mempool(&agent->upgrade->halt);
    assert_int_equal(mempool_read_closed_until(home).n, 161);
    assert_true(mempool_open(home, &fault));
    m->attempt = 1; /* the rollback */
    expect_mempool_closed_until(home, 1, 0, "");
    m->attempt = 0;
    write_mempool_size(home, "many\n[p2p]");
    assert_true(settings_read_flag(settings, SETTING_UPGRADE_QUIET, "no", &fault));
    expect_mempool_closed_until(home, 0, 0, "taken by this node");
    snprintf(command, sizeof command, "rm -r %s", home);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c): a folder of our own */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(go_for_rolling_upgrade_needs_journal, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(go_for_halting_upgrade_needs_journal, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(go_confirms_a_halt_before_an_earlier_rolling_upgrade,
                                        set_up_agent, tear_down_agent),
        cmocka_unit_test_setup_teardown(a_rolling_upgrade_ends_with_its_era, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(the_era_begins_as_soon_as_the_new_version_is_final,
                                        set_up_agent, tear_down_agent),
        cmocka_unit_test_setup_teardown(only_ready_hosts_can_bring_the_network_back, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(outcome_is_recorded_once_disk_works, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(halt_is_reported_at_plan_height, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(halt_waits_for_go_during_a_maintenance, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(commands_are_refused_without_upgrade, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(commands_are_refused_before_launch, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(give_up_works_in_first_half_of_trial, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(last_missing_give_up_stops_node_at_once, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(commands_are_refused_after_attempt_ends, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(retry_says_when_the_genesis_keeps_its_version, set_up_agent,
                                        tear_down_agent),
        cmocka_unit_test_setup_teardown(a_forks_genesis_counts_without_its_version_only_after_a_fix,
                                        set_up_agent, tear_down_agent),
        cmocka_unit_test_setup_teardown(mempool_is_closed_during_trial, set_up_agent,
                                        tear_down_agent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
