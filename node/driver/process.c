/* The driver "process": cosmovisor's part, and a process that outlives us (node/driver/daemon.h). */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/argv.h"
#include "node/base/quote.h"
#include "node/base/version_env.h"
#include "node/base/wake.h"
#include "node/backup/backup.h"
#include "node/driver/binary_command.h"
#include "node/home/cosmovisor.h"
#include "node/driver/daemon.h"
#include "node/driver/preupgrade.h"
#include "node/home/binary_check.h"
#include "node/home/places.h"
#include "node/home/signing_state.h"
#include "node/runtime/runtime.h"
#include "proto/base/input.h"
#include "node/runtime/start_gate.h"
#include "proto/base/shown.h"

#define WITHOUT_LOG ", without a log: "
#define STAY_MS 1000       /* what ends sooner after its start has not started */
#define DOUBTS 5           /* of these, and `pre-upgrade` may be a node that was started */
#define PAUSE_MAX_MS 60000 /* between two tries of a node that ends again and again */
#define SETTLED_MS 60000   /* a node that ran for so long begins anew with the first pause */

enum doing { DOING_NOTHING, DOING_STOP, DOING_DELAY, DOING_START };
enum on_stop { ON_STOP_LEAVE, ON_STOP_STOP };

struct process {
    struct runtime *runtime;
    const struct settings *settings;
    const struct runtime_facts *facts;
    struct cosmovisor tree;
    struct daemon *daemon;
    char **args;
    int64_t grace_ms, pause_first_ms, pause_ms, stay_ms;
    int64_t delay_ms;  /* from the node's end to the installation of another version */
    int64_t ended_ms;  /* when we took it down; 0: it was down */
    bool wanted;       /* meant to be up */
    bool due_to_start; /* the wake is for that */
    int64_t begun_ms;  /* the present process, or our taking over of it */
    struct signing_point signed_before; /* the signing state at that time */
    const struct runtime_job *job;
    enum doing doing;
    zloop_t *loop;
    struct wake *wake;
    struct preupgrade *preupgrade;
    const char *dir; /* the agent's */
    char installed[RUNTIME_TARGET_MAX];
};

/* --- settings, and cosmovisor's names in the environment where they are unset --- */

/* What cosmovisor's variable means stands in for a setting that is not given: 0 is no time at all. */
static bool grace_take(struct process *process, struct fault *fault)
{
    process->grace_ms = settings_ms(process->settings, SETTING_PROCESS_GRACE);
    return !settings_is_default(process->settings, SETTING_PROCESS_GRACE) ||
           cosmovisor_time("DAEMON_SHUTDOWN_GRACE", &process->grace_ms, fault);
}

static bool settings_take(struct process *process, struct fault *fault)
{
    const struct settings *settings = process->settings;
    uint32_t backups;
    if (!cosmovisor_find(&process->tree, settings, fault) ||
        !backup_count(settings, &backups, fault) || !grace_take(process, fault) ||
        !cosmovisor_time("DAEMON_RESTART_DELAY", &process->delay_ms, fault))
        return false;
    process->pause_first_ms = settings_ms(settings, SETTING_PROCESS_RESTART);
    process->pause_ms = process->pause_first_ms;
    process->args = settings_words(settings_text(settings, SETTING_PROCESS_ARGS), fault);
    return process->args || fault_within(fault, "process.args");
}

static bool settings_good(const struct settings *settings, struct fault *fault)
{
    struct process process = {.settings = settings};
    bool good = settings_take(&process, fault);
    free(process.args);
    return good;
}

static enum runtime_health health(void *driver)
{
    const struct process *process = driver;
    if (daemon_runs(process->daemon))
        return process->doing == DOING_START ? RUNTIME_STARTING : RUNTIME_UP;
    return process->wanted ? RUNTIME_STARTING : RUNTIME_DOWN;
}

/* --- start --- */

static bool run(struct process *process, char *path, struct fault *fault)
{
    struct version_env variables = {.count = 0};
    version_env_set(&variables, "DAEMON_HOME", process->tree.home);
    version_env_set(&variables, "DAEMON_NAME", process->tree.name);
    version_env_add_for_binary(&variables, path);
    char **argv = argv_join(path, process->args);
    bool good = daemon_start(process->daemon, argv, variables.list, fault);
    version_env_clear(&variables);
    free(argv);
    return good;
}

/* Returns the validator's latest signature; all zero if its file cannot be read. */
static struct signing_point read_signing_point(const struct process *process)
{
    char path[PLACE_MAX];
    struct signing_state state = {};
    place_signed(process->tree.home, path);
    (void)!signing_state_read(path, &state);
    const struct signing_point point = state.point;
    signing_state_clear(&state);
    return point;
}

/* Starts what is current. Without a link that is genesis, and gets one. */
static bool launch(struct process *process, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX], version[RUNTIME_TARGET_MAX];
    process->due_to_start = false;
    process->signed_before = read_signing_point(process);
    if (!cosmovisor_current(&process->tree, version, fault) ||
        !cosmovisor_executable(&process->tree, NULL, path, fault) ||
        (!cosmovisor_is_led(&process->tree) &&
         !cosmovisor_switch(&process->tree, version, false, fault)) ||
        !run(process, path, fault))
        return false;
    process->begun_ms = zclock_mono();
    return true;
}

/* Returns the cause for which a binary could not be run, from the system's words in the fault. */
static struct node_words judge_failed_launch(const struct fault *fault)
{
    bool is_of_host = node_words_find_cause(fault->text) == ERROR_HOST_LACKS;
    return (struct node_words){.cause = is_of_host ? ERROR_HOST_LACKS : ERROR_CANNOT_LOAD};
}

static void tell_last_words(struct process *process, struct node_words words)
{
    runtime_note_exit(process->runtime, &(struct runtime_exit){.has_words = true, .words = words});
}

static void say_runs(struct process *process)
{
    const char *lost = daemon_explain_lost_output(process->daemon);
    runtime_changed(process->runtime, "%s runs (pid %d)%s%s", process->tree.name,
                    daemon_pid(process->daemon), *lost ? WITHOUT_LOG : "", lost);
}

/* After it ended by itself, or could not be started. */
static void start_later(struct process *process, const char *why, struct node_words words)
{
    int64_t pause_ms = process->pause_ms;
    process->pause_ms = pause_ms * 2 < PAUSE_MAX_MS ? pause_ms * 2 : PAUSE_MAX_MS;
    if (process->pause_ms < pause_ms)
        process->pause_ms = pause_ms; /* the first pause may be longer than that */
    process->due_to_start = true;
    wake_set(process->wake, pause_ms);
    runtime_note_exit(
        process->runtime,
        &(struct runtime_exit){.has_words = true, .words = words, .pause_ms = pause_ms});
    runtime_fell(process->runtime, "%s", why);
}

static void end(struct process *process, bool ok, const char *text)
{
    process->job = NULL;
    process->doing = DOING_NOTHING;
    runtime_ended(process->runtime, ok, "%s", text);
}

/* Leaves a step's start to the runtime, which gives the job again when the gate allows it. */
static void forget_job(struct process *process)
{
    process->job = NULL;
    process->doing = DOING_NOTHING;
    process->wanted = false;
}

/* Says why the node stays down, and asks again later. Whoever has asked for the start of one that its settings have stopped has done what
 * there is to do. */
static bool is_refused(struct process *process)
{
    struct fault why;
    enum start_answer answer = runtime_may_start(process->runtime, &why);
    bool is_halted = answer == START_NOT_AT_HALT_HEIGHT;
    if (process->job && !start_is_allowed(answer) && !is_halted) {
        if (runtime_confirm_start(process->runtime))
            return false;
        forget_job(process);
        return true;
    }
    process->due_to_start = !start_is_allowed(answer);
    if (!process->due_to_start)
        return false;
    wake_set(process->wake, is_halted ? process->pause_first_ms : START_GATE_AGAIN_MS);
    if (process->job)
        end(process, true, why.text); /* and it is told at the next look */
    else if (answer != START_NOT_WHILE_HELD && !start_is_delayed(answer))
        runtime_changed(process->runtime, "%s%s", is_halted ? "" : RUNTIME_NOT_STARTED, why.text);
    return true;
}

static void start_now(struct process *process)
{
    struct fault fault;
    if (is_refused(process))
        return;
    if (!launch(process, &fault)) {
        start_later(process, fault.text, judge_failed_launch(&fault));
        return;
    }
    wake_set(process->wake, process->stay_ms);
    say_runs(process);
}

/* --- steps --- */

static void fail(struct process *process, const struct fault *fault)
{
    process->wanted = false;
    end(process, false, fault->text);
}

static void start_ended(struct process *process)
{
    char text[RUNTIME_TEXT_MAX];
    bool back = process->job->step == STEP_RESTORE;
    process->doing = DOING_NOTHING;
    say_runs(process);
    snprintf(text, sizeof text, "%s runs (pid %d)%s%.60s", process->tree.name,
             daemon_pid(process->daemon), back ? ", restored: " : "",
             back ? runtime_installed(process->runtime) : "");
    end(process, true, text);
}

/* --- steps that take it down --- */

/* Ends when it has stayed for a moment, whether it was started now or by somebody before. */
static void start_step(struct process *process)
{
    struct fault fault;
    process->wanted = true;
    process->doing = DOING_START;
    if (process->due_to_start || (!daemon_runs(process->daemon) && is_refused(process)))
        return; /* it ends again and again: the pause is kept, and the step with it */
    if (!daemon_runs(process->daemon) && !launch(process, &fault)) {
        tell_last_words(process, judge_failed_launch(&fault));
        fail(process, &fault);
        return;
    }
    int64_t left_ms = process->begun_ms + process->stay_ms - zclock_mono();
    say_runs(process);
    if (left_ms > 0)
        wake_set(process->wake, left_ms);
    else
        start_ended(process);
}

static bool install(struct process *process, const char *version, bool back, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX], before[RUNTIME_TARGET_MAX];
    if (!back && !cosmovisor_current(&process->tree, before, fault))
        return false; /* there would be no way back */
    if (!*version)
        return cosmovisor_binary(&process->tree, NULL, path, fault);
    return cosmovisor_switch(&process->tree, version, back, fault);
}

static void install_now(struct process *process)
{
    struct fault fault;
    char text[RUNTIME_TEXT_MAX];
    const struct runtime_job *job = process->job;
    bool restore = job->step == STEP_RESTORE;
    if (!install(process, restore ? job->previous : job->target, restore || job->back, &fault)) {
        fail(process, &fault);
    } else if (restore) {
        start_step(process);
    } else {
        snprintf(text, sizeof text, "current is %.200s", runtime_installed(process->runtime));
        end(process, true, text);
    }
}

static void on_preupgrade_line(void *owner, const char *text)
{
    const struct process *process = owner;
    runtime_progress(process->runtime, -1, "before the upgrade: %s", text);
}

static void on_preupgrade_done(void *owner, bool ok, const char *text)
{
    struct process *process = owner;
    process->preupgrade = NULL;
    if (ok)
        install_now(process);
    else
        end(process, false, text);
}

/* What the chain itself has asked for has more to be done. */
static void install_step(struct process *process)
{
    const struct runtime_job *job = process->job;
    const struct preupgrade_config config = {.loop = process->loop,
                                             .settings = process->settings,
                                             .tree = &process->tree,
                                             .version = job->target,
                                             .plain = process->facts->plain,
                                             .dir = process->dir,
                                             .doubt_ms = DOUBTS * process->stay_ms,
                                             .owner = process,
                                             .line = on_preupgrade_line,
                                             .done = on_preupgrade_done};
    struct fault fault;
    if (job->step != STEP_REINIT || job->upgrade ||
        !preupgrade_is_due(&process->tree, job->target, process->facts->plain)) {
        install_now(process);
        return;
    }
    process->preupgrade = preupgrade_run(&config, &fault);
    if (!process->preupgrade)
        fail(process, &fault);
}

/* What is left of DAEMON_RESTART_DELAY, which cosmovisor waits before it changes anything. */
static int64_t delay_left(const struct process *process)
{
    const struct runtime_job *job = process->job;
    bool changes = job->step == STEP_REINIT && !job->upgrade && *job->target &&
                   !cosmovisor_is_current(&process->tree, job->target);
    return changes && process->ended_ms > 0 ? process->ended_ms + process->delay_ms - zclock_mono()
                                            : 0;
}

/* The node is down. */
static void stopped(struct process *process)
{
    char text[RUNTIME_TEXT_MAX], delay[INPUT_DURATION_MAX];
    process->doing = DOING_NOTHING;
    process->pause_ms = process->pause_first_ms;
    int64_t left_ms = delay_left(process);
    if (process->job->step == STEP_STOP) {
        snprintf(text, sizeof text, "%s is down", process->tree.name);
        end(process, true, text);
    } else if (left_ms > 0) {
        process->doing = DOING_DELAY;
        input_duration_text(left_ms, delay);
        runtime_progress(process->runtime, -1, "waiting for %s (DAEMON_RESTART_DELAY)", delay);
        wake_set(process->wake, left_ms);
    } else {
        install_step(process);
    }
}

static void stop_step(struct process *process)
{
    char grace[INPUT_DURATION_MAX];
    bool was_down = health(process) == RUNTIME_DOWN;
    process->wanted = process->due_to_start = false;
    wake_stop(process->wake);
    if (!daemon_runs(process->daemon)) {
        if (!was_down)
            runtime_changed(process->runtime, "%s is down", process->tree.name);
        stopped(process);
        return;
    }
    process->doing = DOING_STOP;
    input_duration_text(process->grace_ms, grace);
    runtime_progress(process->runtime, -1, "waiting for %s (pid %d) to end, at most %s",
                     process->tree.name, daemon_pid(process->daemon), grace);
    daemon_stop(process->daemon);
}

static void step(void *driver, const struct runtime_job *job)
{
    struct process *process = driver;
    assert(!process->job);
    process->job = job;
    if (job->step == STEP_START || job->only_starts)
        start_step(process);
    else
        stop_step(process);
}

/* --- what happens --- */

static void on_start_failed(struct process *process, const char *text, struct node_words words)
{
    char told[RUNTIME_TEXT_MAX];
    snprintf(told, sizeof told, "%s %.60s right after its start", process->tree.name, text);
    process->wanted = false;
    wake_stop(process->wake);
    runtime_changed(process->runtime, "%s is down", process->tree.name);
    tell_last_words(process, words);
    end(process, false, told);
}

/* Returns whether the node has worked since its start, so that its exit is no failure to start. */
static bool has_run_worked(const struct process *process)
{
    return zclock_mono() - process->begun_ms >= SETTLED_MS ||
           process->facts->followed_ms > process->begun_ms ||
           signing_is_lower(process->signed_before, read_signing_point(process));
}

static void on_ended(void *owner, const char *text)
{
    struct process *process = owner;
    char why[RUNTIME_TEXT_MAX];
    struct node_words words = daemon_find_last_words(process->daemon);
    quote_shorten_program_paths(words.quote, process->tree.name);
    const char *lost = daemon_explain_lost_output(process->daemon);
    text_fit(why, sizeof why, "%s %.100s%s%s", process->tree.name, text, *lost ? WITHOUT_LOG : "",
             lost);
    if (process->doing == DOING_STOP) {
        process->ended_ms = zclock_mono();
        runtime_changed(process->runtime, "%s %.100s", process->tree.name, text);
        stopped(process);
    } else if (process->doing == DOING_START) {
        on_start_failed(process, text, words);
    } else if (process->wanted) {
        /* A remote signer can return at any moment, and the node has to be listening then. */
        if (has_run_worked(process) || words.cause == ERROR_SIGNER_AWAY)
            process->pause_ms = process->pause_first_ms;
        start_later(process, why, words);
    } else {
        tell_last_words(process, words);
        runtime_changed(process->runtime, "%s", why);
    }
}

static void on_wake(void *owner)
{
    struct process *process = owner;
    if (process->doing == DOING_DELAY) {
        process->doing = DOING_NOTHING;
        install_step(process);
    } else if (process->doing == DOING_START && !process->due_to_start) {
        start_ended(process);
    } else if (process->doing == DOING_START) {
        process->due_to_start = false;
        start_step(process);
    } else if (process->wanted && !daemon_runs(process->daemon)) {
        start_now(process);
    } else if (process->wanted) {
        runtime_end_own_start(process->runtime);
    }
}

static void supervise(void *driver)
{
    struct process *process = driver;
    if (process->job)
        return;
    bool began = !process->wanted;
    process->wanted = true;
    if (daemon_runs(process->daemon)) {
        if (began)
            say_runs(process);
    } else if (!process->due_to_start) {
        start_now(process);
    }
}

static void rest(void *driver)
{
    struct process *process = driver;
    if (process->job)
        return;
    process->wanted = process->due_to_start = false;
    wake_stop(process->wake);
}

/* Ends a start that waits for the pause after an exit, which can take a minute. */
static void hurry(void *driver)
{
    struct process *process = driver;
    if (process->doing == DOING_START && process->due_to_start)
        end(process, false, "the start was cancelled while it was waiting");
}

static void kill_node(void *driver)
{
    daemon_kill(((struct process *)driver)->daemon);
}

static void check(void *driver, const char *target)
{
    struct process *process = driver;
    struct fault fault;
    char path[COSMOVISOR_PATH_MAX];
    bool good = cosmovisor_find_target(&process->tree, target, path, &fault) &&
                binary_check_format(path, &fault) &&
                (!*target || cosmovisor_is_ours(&process->tree, &fault));
    if (good)
        runtime_checked(process->runtime, true, "%.280s is there", path);
    else
        runtime_checked(process->runtime, false, "%s", fault.text);
}

static int pid(void *driver)
{
    return daemon_pid(((const struct process *)driver)->daemon);
}

static const char *installed(void *driver)
{
    struct process *process = driver;
    struct fault fault;
    if (!cosmovisor_current(&process->tree, process->installed, &fault))
        process->installed[0] = '\0';
    return process->installed;
}

static bool beside(void *driver, const char *version, struct runtime_beside *beside,
                   struct fault *fault)
{
    return binary_command_add_version(beside, &((const struct process *)driver)->tree, version,
                                      fault);
}

/* --- life --- */

static void destroy(void *driver, bool stop_node)
{
    struct process *process = driver;
    if (stop_node && process->daemon &&
        settings_choice(process->settings, SETTING_PROCESS_ON_STOP) == ON_STOP_STOP)
        daemon_stop_waiting(process->daemon);
    daemon_destroy(&process->daemon);
    preupgrade_stop(&process->preupgrade);
    wake_destroy(&process->wake);
    free(process->args);
    free(process);
}

/* The lock is the home's, so that agents with folders of their own have one node together. */
static struct daemon *take_over(struct process *process, struct fault *fault)
{
    const struct daemon_config config = {.loop = process->loop,
                                         .home = process->tree.home,
                                         .dir = process->dir,
                                         .grace_ms = process->grace_ms,
                                         .owner = process,
                                         .ended = on_ended};
    return daemon_create(&config, fault);
}

static void *create(struct runtime *runtime, const struct runtime_config *config,
                    struct fault *fault)
{
    struct process *process = calloc(1, sizeof *process);
    assert(process);
    process->runtime = runtime;
    process->settings = config->settings;
    process->facts = config->facts;
    process->stay_ms = config->stay_ms > 0 ? config->stay_ms : STAY_MS;
    process->wake = wake_create(config->loop, on_wake, process);
    process->begun_ms = zclock_mono();
    process->loop = config->loop;
    process->dir = config->dir;
    if (!process->wake)
        (void)fault_set(fault, "the node cannot be watched: no more descriptors");
    else if (settings_take(process, fault))
        process->daemon = take_over(process, fault);
    if (process->daemon) {
        preupgrade_clear_running_flag(&process->tree);

        return process;
    }
    destroy(process, false);
    return NULL;
}

const struct runtime_driver runtime_process = {
    .name = "process",
    .starts = true,
    .is_parent = true,
    .keeps_tree = true,
    .uses_tree = true,
    .keeper = KEEPER_PROCESS,
    .names_node = true,
    .settings = {{FOUND_HOME, SETTING_PROCESS_HOME, "the node's home (DAEMON_HOME)", "DAEMON_HOME"},
                 {FOUND_NAME, SETTING_PROCESS_NAME,
                  "the file name of the node's binary (DAEMON_NAME)", "DAEMON_NAME"},
                 {FOUND_ARGS, SETTING_PROCESS_ARGS, NULL, NULL}},
    .settings_good = settings_good,
    .create = create,
    .destroy = destroy,
    .supervise = supervise,
    .rest = rest,
    .hurry = hurry,
    .kill = kill_node,
    .check = check,
    .step = step,
    .health = health,
    .pid = pid,
    .installed = installed,
    .version = installed,
    .beside = beside,
};
