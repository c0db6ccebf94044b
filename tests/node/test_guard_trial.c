/* What counts for and against a version on trial, and when the previous one must not return. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/base/record_file.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/runtime/internal.h"
#include "tests/node/desk_world.h"
#include "tests/node/lines.h"
#include "tests/node/told_node.h"

#define UPGRADE 1000
#define WRONG_HASH "wrong Block.Header.AppHash.  Expected 0A, got 0B"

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

/* --- the node's log --- */

static enum failure_kind classify_line(const char *line)
{
    struct failure_line found = {.kind = FAILURE_NONE};
    failure_update_from_line(&found, read_line(line));
    return found.kind;
}

static void a_node_names_the_switch_that_it_needs(void **state)
{
    (void)state;
    static const char *const lines[] = {
        "panic: Handler for \"v 2\" instate upgrade is not set",
        "ERR CONSENSUS FAILURE!!! err=\"Handler for \\\"v 2\\\" instate upgrade is "
        "not set\" stack=x"};
    char name[8];
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct failure_line found = {.kind = FAILURE_NONE};
        assert_false(failure_read_switch_name(&found, name, sizeof name));
        failure_update_from_line(&found, read_line(lines[i]));
        assert_false(failure_read_switch_name(&found, name, 3));
        assert_true(failure_read_switch_name(&found, name, sizeof name));
        assert_string_equal(name, "v 2");
    }
}

static void a_rejected_proposal_is_no_failure(void **state)
{
    (void)state;
    static const char *const rejections[] = {
        "ERR prevote step: ProposalBlock is invalid err=\"" WRONG_HASH "\"",
        "ERR prevote step: consensus deems this block invalid; prevoting nil err=\"" WRONG_HASH
        "\""};
    static const char *const failures[] = {
        "ERR CONSENSUS FAILURE!!! err=\"+2/3 committed an invalid block: " WRONG_HASH "\"",
        "ERR CONSENSUS FAILURE!!! err=\"precommit step; "
        "+2/3 prevoted for an invalid block: " WRONG_HASH "\"",
        "ERR Error in validation err=\"" WRONG_HASH "\" module=blocksync",
        "panic: state.AppHash does not match AppHash after replay. Got"};
    for (size_t i = 0; i < sizeof rejections / sizeof *rejections; i++)
        assert_int_equal(classify_line(rejections[i]), FAILURE_NONE);
    for (size_t i = 0; i < sizeof failures / sizeof *failures; i++)
        assert_int_equal(classify_line(failures[i]), FAILURE_WRONG_HASH);
}

/* Lets the chain rest for a minute, in which the node answers or not. */
static void let_chain_rest(bool answers)
{
    const struct vitals_facts rest = {.pace = {.may_rest = true, .rest_ms = 10 * MINUTE_MS}};
    tell_event(agent, (struct vitals_event){.kind = VITALS_FACTS, .facts = &rest});
    agent->writer.empty_block_ms = MINUTE_MS;
    if (answers)
        tell_answer(agent, MINUTE_MS, (struct vitals_answer){});
    else
        tell_silence(agent, VITALS_SILENCE_CLOSED);
}

static void the_log_is_read_on_an_idle_chain_during_a_trial(void **state)
{
    (void)state;
    static const char line[] =
        "prevoting nil " WRONG_HASH "\nCONSENSUS FAILURE!!! " WRONG_HASH "\n";
    char path[PATH_MAX];
    struct fault fault;
    snprintf(path, sizeof path, "%s/node.log", agent_dir(agent));
    assert_true(
        settings_read_flag((struct settings *)agent->settings, SETTING_PROCESS_LOG, path, &fault));
    guard_load_failure_cause(agent);
    assert_true(file_save(agent_dir(agent), "node.log", line, strlen(line), NULL));
    let_chain_rest(true);
    assert_int_equal(vitals_judge_chain(&agent->vitals), VERDICT_CHAIN_IDLES);
    guard_find_failure_cause(agent);
    assert_int_equal(vitals_get_failure_kind(&agent->vitals), FAILURE_NONE);

    agent->owner.life.stage = LIFE_ON_TRIAL;
    guard_find_failure_cause(agent);
    assert_int_equal(vitals_get_failure_kind(&agent->vitals), FAILURE_WRONG_HASH);
    assert_non_null(strstr(agent->guard.cause.rejection.text, "prevoting nil"));
    guard_forget_failure_cause(agent);
    assert_int_equal(agent->guard.cause.rejection.kind, FAILURE_NONE);
    assert_true(file_remove(agent_dir(agent), "node.log"));
}

/* --- a remote signer --- */

#define NO_SIGNER "Error: error with private validator socket client: can't get pubkey: send: EOF\n"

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

/* The node logs `text` and exits, long after its previous exit. Returns whether its signer gets the
 * blame. */
static bool is_exit_excused(const char *text)
{
    if (vitals_is_signer_away(&agent->vitals))
        tell_past_event(
            agent, MINUTE_MS,
            (struct vitals_event){.kind = VITALS_COMPLAINT, .complaint.line = NO_SIGNER});
    append_to_file("node.log", text);
    assert_true(guard_explain_exit(agent));
    return agent->guard.cause.signer.has_caused_exit;
}

static void each_exit_for_the_signer_needs_a_line_of_its_own(void **state)
{
    (void)state;
    set_path(SETTING_PROCESS_LOG, "/node.log");
    guard_load_failure_cause(agent);
    begin_install();
    assert_true(is_exit_excused(NO_SIGNER "Usage:\n  noded start [flags]\n"));
    assert_true(is_exit_excused("{\"err\":\"Error with private validator grpc client\"}\r\n"));
    assert_true(vitals_is_signer_away(&agent->vitals));
    assert_false(is_exit_excused(""));
    assert_false(vitals_is_signer_away(&agent->vitals));
    /* A node can log this while its signer is connected. */
    assert_false(is_exit_excused("ERR SignerListener: Error accepting connection\n"));
    assert_false(is_exit_excused(NO_SIGNER "panic: nil pointer dereference\n"));
    assert_false(
        is_exit_excused(NO_SIGNER "INF SignerListener: Connected\nError: no such store\n"));
    assert_true(is_exit_excused("\033[31mERR\033[0m SignerListener: Ping timeout\n"));
    assert_int_equal(ask_for(STEP_RESTORE), STEP_RESTORE);
    assert_false(guard_has_version_failed(agent, "v2"));

    set_path(SETTING_PROCESS_HOME, ""); /* which names no remote signer */
    agent->owner.life.stage = LIFE_ON_TRIAL;
    assert_false(is_exit_excused(NO_SIGNER));
    assert_true(file_remove(agent_dir(agent), "node.log"));
}

static void exit_with(const char *output)
{
    append_to_file("node.log", output);
    last_words_note_exit(agent, "it has exited", &(struct runtime_exit){.has_words = false});
}

static void each_exit_has_its_own_words(void **state)
{
    (void)state;
    set_path(SETTING_PROCESS_LOG, "/node.log");
    guard_load_failure_cause(agent);
    exit_with("ERR failure when running app err=\"unknown flag: --x\"\nError: exit status 1\n");
    assert_int_equal(last_words_get(agent)->cause, ERROR_FLAG);
    exit_with("Error: exit status 1\n");
    assert_int_equal(last_words_get(agent)->cause, ERROR_FLAG);
    exit_with("no such table\n");
    assert_int_equal(last_words_get(agent)->cause, ERROR_UNKNOWN);
    assert_string_equal(last_words_get(agent)->quote, "no such table");
    guard_forget_failure_cause(agent);
    assert_string_equal(last_words_get(agent)->quote, "");
    exit_with("");
    assert_string_equal(last_words_get(agent)->quote, "");
    assert_true(file_remove(agent_dir(agent), "node.log"));
}

#define FAILED "ERR CONSENSUS FAILURE!!! err=\"open wal: permission denied\" stack=x\n"
#define TORN "Error: invalid character 'o'\nUsage:\n"

/* The node logs `output`, and the agent searches it. Returns the failure that it then knows. */
static enum failure_kind search_after(const char *output, bool answers)
{
    append_to_file("node.log", output);
    agent->owner.life.stage = LIFE_ON_TRIAL; /* so that a chain at rest is no reason to skip it */
    let_chain_rest(answers);
    agent->guard.cause.read_ms = zclock_mono() - MINUTE_MS;
    guard_find_failure_cause(agent);
    return vitals_get_failure_kind(&agent->vitals);
}

static void a_failure_belongs_to_one_run(void **state)
{
    static const struct {
        const char *first, *later;
        bool answers;
        enum failure_kind kind;
        const char *words; /* of the failure, or else of the exit */
    } cases[] = {
        {FAILED, TORN, false, FAILURE_NONE, "invalid character"},
        {FAILED, "panic: nil map\n", false, FAILURE_NONE, "nil map"},
        {"panic: " WRONG_HASH "\n", TORN, false, FAILURE_NONE, "invalid character"},
        {"ERR write: no space left on device\n", TORN, false, FAILURE_NONE, "invalid character"},
        {FAILED, "INF Replay: Done\n", true, FAILURE_NONE, ""},
        {FAILED, "ERR CONSENSUS FAILURE!!! err=other\n", true, FAILURE_CONSENSUS, "other"},
        /* In these the failure lasts. */
        {FAILED, TORN, true, FAILURE_CONSENSUS, "open wal"},
        {FAILED, "ERR Stopped accept routine\nError: exit status 1\n", false, FAILURE_CONSENSUS,
         "open wal"},
        {FAILED, "panic: open wal: permission denied [recovered]\n", false, FAILURE_CONSENSUS,
         "open wal"},
        {FAILED, "INF Replay: Done\n" FAILED, true, FAILURE_CONSENSUS, "open wal"},
        {"panic: " WRONG_HASH "\n", "INF Replay: Done\n", true, FAILURE_WRONG_HASH, "AppHash"},
        {"ERR write: no space left on device\n", FAILED, true, FAILURE_DISK_FULL, "no space"},
        {"panic: UPGRADE \"v2\" NEEDED at height: 7\n", TORN, false, FAILURE_NEEDS_UPGRADE, "v2"},
    };
    (void)state;
    set_path(SETTING_PROCESS_LOG, "/node.log");
    guard_load_failure_cause(agent);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_not_equal(search_after(cases[i].first, true), FAILURE_NONE);
        if (!cases[i].answers)
            exit_with(cases[i].later);
        assert_int_equal(search_after(cases[i].answers ? cases[i].later : "", cases[i].answers),
                         cases[i].kind);
        for (int second = 0; second < 3; second++)
            last_words_poll(agent);
        bool lasts = cases[i].kind != FAILURE_NONE;
        assert_non_null(strstr(lasts ? vitals_get_failure(&agent->vitals)->line.text
                                     : last_words_get(agent)->quote,
                               cases[i].words));
        guard_forget_failure_cause(agent);
    }
    assert_true(file_remove(agent_dir(agent), "node.log"));
}

/* Lets the node answer, or not, for long enough to have outlived what is in its log. */
static void let_time_pass(bool answers)
{
    struct guard_last_words *last = &agent->guard.last_words;
    let_chain_rest(answers);
    for (int i = 0; i < 2; i++) {
        last->answered_at.unix_ms -= MINUTE_MS;
        last->next_since.unix_ms -= MINUTE_MS;
        last_words_poll(agent);
    }
}

/* At the level warn no line about a block follows the error. */
static void an_outlived_error_explains_no_exit(void **state)
{
    static const char old[] = "ERR accept: too many open files\n", crash[] = "panic: nil map\n";
    (void)state;
    set_path(SETTING_PROCESS_LOG, "/node.log");
    guard_load_failure_cause(agent);
    for (int i = 0; i < 4; i++) {
        bool answers = i % 2, is_from_driver = i / 2;
        const struct runtime_exit exit = {.has_words = is_from_driver,
                                          .words =
                                              node_words_find_in_text(is_from_driver ? old : "")};
        append_to_file("node.log", old);
        let_time_pass(answers);
        append_to_file("node.log", crash);
        last_words_note_exit(agent, "it has exited", &exit);
        assert_int_equal(last_words_get(agent)->cause, ERROR_UNKNOWN);
        guard_forget_failure_cause(agent);
    }
    assert_true(file_remove(agent_dir(agent), "node.log"));
}

static void the_signers_socket_is_removed_only_if_no_one_listens(void **state)
{
    (void)state;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char folder[PATH_MAX];
    snprintf(folder, sizeof folder, "%s/config", agent_dir(agent));
    assert_int_equal(mkdir(folder, S_IRWXU), 0);
    append_to_file("config/config.toml", "priv_validator_laddr = \"unix://config/kms\"\n");
    set_path(SETTING_PROCESS_HOME, "");
    struct fault fault;
    assert_true(settings_read_flag((struct settings *)agent->settings, SETTING_RUNTIME_DRIVER,
                                   "process", &fault));
    snprintf(address.sun_path, sizeof address.sun_path, "%.100s/kms", folder);
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(listener, 1), 0);
    guard_remove_stale_socket(agent);
    assert_int_equal(access(address.sun_path, F_OK), 0);
    assert_true(accept(listener, NULL, NULL) < 0); /* the node would take that for its signer */
    close(listener);
    guard_remove_stale_socket(agent);
    assert_int_not_equal(access(address.sun_path, F_OK), 0);
    append_to_file("config/kms", "no socket");
    guard_remove_stale_socket(agent);
    assert_true(unlink(address.sun_path) == 0 && file_remove(folder, "config.toml"));
    assert_int_equal(rmdir(folder), 0);
}

/* --- the share of signatures --- */

/* The validator signs the first `signs` blocks of each `period`. */
struct rhythm {
    uint32_t signs, period;
};

static const struct rhythm a_third = {1, 3}, all = {1, 1};

static void make_blocks(struct rhythm rhythm, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        desk_world.silent[US] = i % rhythm.period >= rhythm.signs;
        desk_blocks(1);
        if (agent->owner.life.stage != LIFE_PROVEN)
            record->counted = view_head(desk_world.view);
    }
}

/* Returns the verdict after at most 100 blocks, with the record's shares and without a budget. */
static enum verdict judge_rhythm(struct rhythm rhythm, int64_t block_ms, bool has_logged_failure)
{
    struct verdict_account account = record->account;
    struct verdict_evidence evidence = {.run = 0};
    struct verdict_sight sight = {.now = {1},
                                  .limit_ms = 10 * MINUTE_MS,
                                  .chain = VERDICT_CHAIN_MOVES,
                                  .answers = true,
                                  .is_in_sync = true,
                                  .has_logged_failure = has_logged_failure,
                                  .is_in_set = true};
    enum verdict verdict = VERDICT_OPEN;
    account.budget = VERDICT_NO_BUDGET;
    for (; verdict == VERDICT_OPEN && sight.height < 100; sight.height++) {
        verdict_count_block(&account, &evidence, sight.height % rhythm.period < rhythm.signs);
        verdict = verdict_judge(&account, &evidence, &sight);
        sight.now.ms += block_ms;
    }
    return verdict;
}

/* Where blocks are rare, a node that is stuck seems to be in sync for minutes. */
static void the_limit_runs_from_a_logged_failure(void **state)
{
    (void)state;
    const struct verdict_account account = {.budget = VERDICT_NO_BUDGET};
    struct verdict_evidence evidence = {.run = 0};
    struct verdict_sight sight = {.now = {1},
                                  .limit_ms = 10 * MINUTE_MS,
                                  .chain = VERDICT_CHAIN_MOVES,
                                  .answers = true,
                                  .is_in_sync = true,
                                  .has_logged_failure = true};
    assert_int_equal(verdict_judge(&account, &evidence, &sight), VERDICT_OPEN);
    sight.now.ms += sight.limit_ms;
    assert_int_equal(verdict_judge(&account, &evidence, &sight), VERDICT_NO_PROGRESS);
}

static void a_logged_failure_withholds_the_pass(void **state)
{
    (void)state;
    begin_install();
    assert_int_equal(judge_rhythm(all, 6000, false), VERDICT_PASSED);
    assert_int_equal(judge_rhythm(all, 6000, true), VERDICT_OPEN);
}

static void without_a_backup_the_budget_cuts_no_step_short(void **state)
{
    (void)state;
    begin_install();
    record->account.missed = record->account.budget;
    for (enum coord_step_kind step = STEP_REINIT; step <= STEP_START; step++) {
        struct coord_node node = {};
        agent->node.step = agent->core.memory.step = step;
        guard_judge_trial(agent, &node);
        assert_false(node.overdue);
        assert_int_equal(agent->guard.trial.verdict, VERDICT_IN_DANGER);
        guard_end_step(agent, step, true);
    }
}

static void a_version_that_was_given_up_does_not_lower_the_bar(void **state)
{
    (void)state;
    begin_install();
    make_blocks(a_third, 45);
    assert_int_equal(ask_for(STEP_RESTORE), STEP_RESTORE);
    guard_end_step(agent, STEP_RESTORE, true);
    make_blocks(all, 3);
    reload_record();
    begin_install();
    assert_int_equal(judge_rhythm(a_third, 6000, false), VERDICT_SIGNS_TOO_LITTLE);

    guard_take_event(agent, &(struct life_sight){.installed = ""}, LIFE_OVERTAKEN);
    make_blocks(a_third, VIEW_BLOCKS_KEPT);
    begin_install();
    assert_int_equal(judge_rhythm(a_third, 6000, false), VERDICT_PASSED);
}

static void an_outage_does_not_lower_the_bar(void **state)
{
    (void)state;
    make_blocks((struct rhythm){0, 1}, 30);
    make_blocks(all, 5);
    begin_install();
    reload_record();
    assert_int_equal(judge_rhythm(a_third, 6000, false), VERDICT_SIGNS_TOO_LITTLE);
    assert_int_not_equal(judge_rhythm(a_third, 14000, false), VERDICT_PASSED);
}

static void a_validator_with_regular_outages_keeps_a_good_version(void **state)
{
    (void)state;
    const struct rhythm usual = {31, 40};
    make_blocks(usual, 60);
    begin_install();
    assert_int_equal(judge_rhythm(usual, 6000, false), VERDICT_PASSED);
}

/* --- an upgrade's height --- */

static void poll_at_height(uint64_t height, uint64_t planned)
{
    facts->next.present = planned > 0;
    facts->next.height = (int64_t)planned;
    tell_height(agent, height);
    guard_poll_trial(agent);
}

/* Returns the step that is carried out when the core gives up a plain restart. */
static enum coord_step_kind fail_plain_restart(void)
{
    *runtime.target = '\0';
    begin_install();
    agent->core.memory.failed = true;
    return ask_for(STEP_RESTORE);
}

/* The operator's commands can install a version in any turn, and so must be able to undo that. */
static void a_turn_after_an_upgrade_by_hand_can_be_undone(void **state)
{
    (void)state;
    poll_at_height(UPGRADE - 10, UPGRADE);
    poll_at_height(UPGRADE - 1, UPGRADE);
    reload_record();
    poll_at_height(0, 0);
    poll_at_height(UPGRADE, 0);
    poll_at_height(UPGRADE + 2, 0);
    assert_int_equal(record->last_height, 0);
    assert_int_equal(fail_plain_restart(), STEP_RESTORE);
}

static void a_cancelled_plan_bars_no_return(void **state)
{
    (void)state;
    poll_at_height(UPGRADE - 10, UPGRADE);
    poll_at_height(UPGRADE + 2, 0); /* the agent has not run in between */
    assert_int_equal(fail_plain_restart(), STEP_RESTORE);
}

/* Begins to install v3 after an upgrade's height, while v2 is on trial since before it. */
static void install_over_spanning_trial(void)
{
    strcpy(runtime.previous, "v1");
    begin_install();
    assert_int_equal(ask_for(STEP_START), STEP_START);
    poll_at_height(UPGRADE - 1, UPGRADE);
    poll_at_height(UPGRADE + 5, 0);
    strcpy(runtime.target, "v3");
    begin_install();
    reload_record();
}

static void a_failed_installation_leads_not_back_over_the_height(void **state)
{
    (void)state;
    install_over_spanning_trial();
    agent->core.memory.failed = true;
    assert_int_equal(ask_for(STEP_RESTORE), STEP_START);
    /* the start is refused in LIFE_RETURNING */
    assert_int_equal(agent->owner.life.stage, LIFE_ON_TRIAL);
    poll_at_height(0, 0); /* as after a restart of the agent */
    assert_int_equal(ask_for(STEP_RESTORE), STEP_START);
}

static void the_operator_can_return_over_the_height(void **state)
{
    (void)state;
    install_over_spanning_trial();
    assert_int_equal(ask_for(STEP_RESTORE), STEP_RESTORE);
    agent->core.memory.failed = true;
    assert_int_equal(ask_for(STEP_RESTORE), STEP_RESTORE); /* it has begun */
}

static void a_first_installation_at_the_height_is_undone(void **state)
{
    (void)state;
    poll_at_height(UPGRADE - 1, UPGRADE);
    strcpy(runtime.previous, "v1");
    begin_install();
    agent->core.memory.failed = true;
    assert_int_equal(ask_for(STEP_RESTORE), STEP_RESTORE);
}

static void no_rollback_crosses_a_rise_of_the_app_version(void **state)
{
    (void)state;
    strcpy(runtime.previous, "v1");
    begin_install();
    assert_int_equal(ask_for(STEP_START), STEP_START);
    poll_at_height(UPGRADE - 10, 0);
    guard_take_header(agent, height_at(UPGRADE - 1), 8);
    tell_height(agent, UPGRADE);
    guard_take_header(agent, height_at(UPGRADE), 9);
    reload_record();
    poll_at_height(UPGRADE + 20, 0);
    assert_int_equal(agent->owner.requests.era, UPGRADE);
    agent->core.memory.failed = true;
    assert_int_equal(ask_for(STEP_RESTORE), STEP_START);
}

static void a_switch_begins_an_era_without_a_plan(void **state)
{
    (void)state;
    agent->owner.life = (struct life){.stage = LIFE_FINAL, .upgrade = {"v2", UPGRADE}};
    poll_at_height(UPGRADE - 5, 0);
    assert_int_equal(agent->owner.requests.era, UPGRADE);
}

static const char *installed;

static const char *get_installed(void *state)
{
    (void)state;
    return installed;
}

static void a_version_by_hand_stays_although_its_name_begins_like_the_failed_one(void **state)
{
    (void)state;
    driver.installed = get_installed;
    installed = strcpy(runtime.previous, "v1");
    begin_install();
    installed = "v2";
    assert_int_equal(ask_for(STEP_START), STEP_START);
    agent->core.memory.failed = true;
    assert_int_equal(ask_for(STEP_RESTORE), STEP_RESTORE);
    installed = "v2@sha256:0a";
    assert_int_equal(ask_for(STEP_RESTORE), STEP_RESTORE);
    installed = "v2.1";
    assert_int_equal(ask_for(STEP_RESTORE), STEP_START);
}

/* --- what runs --- */

static int leave_loop(zloop_t *loop, int timer, void *owner)
{
    (void)loop, (void)timer, (void)owner;
    return -1;
}

/* Returns whether an install of v9.0.4 counts as ignored if the node still reports 8.0.8, and the
 * operator's program has this version as the installed one. */
static bool is_install_ignored(const char *in_place, uint64_t app_version)
{
    struct settings *settings = (struct settings *)agent->settings;
    const struct guard_naming *naming = &agent->guard.naming;
    struct fault fault;
    assert_int_equal(setenv("IN_PLACE", in_place, 1), 0);
    assert_true(settings_read_flag(settings, SETTING_RUNTIME_DRIVER, "command", &fault));
    assert_true(settings_read_flag(settings, SETTING_COMMAND_PROGRAM,
                                   "sh -c 'echo ${STAGGER_TURN_TARGET:-$IN_PLACE}'", &fault));
    driver.reinit = SETTING_COMMAND_REINIT;
    driver.program = SETTING_COMMAND_PROGRAM;
    tell_event(agent, (struct vitals_event){.kind = VITALS_APPLICATION,
                                            .application = {"8.0.8", 1, app_version}});
    guard_note_running_binary(agent, true);
    const char *failure = guard_find_ignored_install(agent, "v9.0.4");
    while (naming->patch.ready || naming->installed.ready) {
        zloop_timer(agent->loop, 10, 1, leave_loop, NULL);
        zloop_start(agent->loop);
        failure = guard_find_ignored_install(agent, "v9.0.4");
    }
    (void)file_remove(agent_dir(agent), "upgrade.log");
    return failure != NULL;
}

static void the_previous_report_is_right_only_for_a_binary_that_contains_it(void **state)
{
    (void)state;
    assert_true(is_install_ignored("8.0.8", 0));
    assert_true(is_install_ignored("8.0.8", 8));
    assert_false(is_install_ignored("9.0.4", 8));
}

/* --- a waived budget --- */

static void a_waiver_lasts_as_long_as_its_request(void **state)
{
    (void)state;
    record->is_waived = true;
    begin_stop();
    guard_poll_trial(agent); /* the stop has failed, and the turn is given back */
    assert_int_equal(agent->owner.life.stage, LIFE_PROVEN);
    begin_stop();
    assert_int_equal(record->account.budget, VERDICT_NO_BUDGET);

    agent->core.memory.errand = ERRAND_NONE;
    guard_poll_trial(agent);
    begin_stop();
    assert_int_equal(record->account.budget, 60);
}

static void a_request_that_replaces_a_waived_one_has_a_budget(void **state)
{
    (void)state;
    record->is_waived = true;
    begin_stop();
    record->is_waived = false;
    begin_stop();
    assert_int_equal(record->account.budget, 60);
}

/* --- an earlier record --- */

/* Saves the record of a switch as 0.3.0 has it, and returns what the life is then, also after it
 * has been saved. */
static const struct life *load_earlier_switch(const char *stage, bool owes_start)
{
    const char *dir = agent_dir(agent);
    (void)file_remove(dir, "owner.json");
    assert_true(record_save_part(dir, RECORD_HEIGHT,
                                 json_pack("{s:s, s:i, s:s, s:b, s:s, s:i}", "name", "V2 \"beta\"",
                                           "height", 50, "stage", stage, "owes_start", owes_start,
                                           "target", "v2.1", "past_ns", 7),
                                 NULL));
    agent->guard.trial.saved_ms = 0;
    guard_load_trial(agent);
    reload_record();
    assert_null(record_load_part(dir, RECORD_HEIGHT));
    assert_true(life_is_about(&agent->owner.life, &(struct height_plan){"V2 \"beta\"", 50}));
    return &agent->owner.life;
}

static void a_switch_of_an_earlier_release_continues(void **state)
{
    (void)state;
    const struct life *life = load_earlier_switch("stopping", true);
    assert_true(life_owes_install(life) && !life_keeps_copies(life));
    assert_string_equal(life->version, "v2.1");
    assert_true(life_keeps_copies(load_earlier_switch("installing", true)));
    assert_true(life_awaits_upgrade(load_earlier_switch("installed", true)) && !life->has_started);
    assert_true(life_awaits_upgrade(load_earlier_switch("installed", false)) && life->has_started);
    assert_int_equal(load_earlier_switch("done", false)->stage, LIFE_PROVEN);
    assert_true(life->is_upgraded && life->past_ns == 7);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(a_node_names_the_switch_that_it_needs),
        TEST(a_rejected_proposal_is_no_failure),
        TEST(the_log_is_read_on_an_idle_chain_during_a_trial),
        TEST(each_exit_for_the_signer_needs_a_line_of_its_own),
        TEST(each_exit_has_its_own_words),
        TEST(a_failure_belongs_to_one_run),
        TEST(an_outlived_error_explains_no_exit),
        TEST(the_signers_socket_is_removed_only_if_no_one_listens),
        TEST(a_logged_failure_withholds_the_pass),
        TEST(without_a_backup_the_budget_cuts_no_step_short),
        TEST(the_limit_runs_from_a_logged_failure),
        TEST(a_version_that_was_given_up_does_not_lower_the_bar),
        TEST(an_outage_does_not_lower_the_bar),
        TEST(a_validator_with_regular_outages_keeps_a_good_version),
        TEST(a_turn_after_an_upgrade_by_hand_can_be_undone),
        TEST(a_cancelled_plan_bars_no_return),
        TEST(a_failed_installation_leads_not_back_over_the_height),
        TEST(the_operator_can_return_over_the_height),
        TEST(no_rollback_crosses_a_rise_of_the_app_version),
        TEST(a_switch_begins_an_era_without_a_plan),
        TEST(a_first_installation_at_the_height_is_undone),
        TEST(a_version_by_hand_stays_although_its_name_begins_like_the_failed_one),
        TEST(a_switch_of_an_earlier_release_continues),
        TEST(the_previous_report_is_right_only_for_a_binary_that_contains_it),
        TEST(a_waiver_lasts_as_long_as_its_request),
        TEST(a_request_that_replaces_a_waived_one_has_a_budget),
    };
#undef TEST
    return cmocka_run_group_tests_name("guard_trial", tests, NULL, NULL);
}
