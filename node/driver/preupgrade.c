#include "node/driver/preupgrade.h"

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/argv.h"
#include "node/base/disk.h"
#include "node/base/version_env.h"
#include "node/base/wake.h"
#include "node/home/upgrade_info.h"
#include "node/runtime/runtime.h"
#include "node/base/errand.h"
#include "proto/base/input.h"
#include "proto/base/stranger.h"

#define SCRIPT "COSMOVISOR_CUSTOM_PREUPGRADE"
#define RETRIES "DAEMON_PREUPGRADE_MAX_RETRIES"
#define NOTE_RUNS "UPGRADE_IS_RUNNING=1" /* a line of it */
#define NOTE_MAX 8192
#define VERSION_MS 20000

/* The last two are those of a loader or a shell that could not run the binary at all. */
enum { STATUS_FAILED = 30, STATUS_AGAIN = 31, STATUS_NOT_RUN = 126, STATUS_NOT_FOUND = 127 };

struct preupgrade {
    struct preupgrade_config config;
    struct errand *errand, *version; /* `version` runs next to a slow `pre-upgrade` */
    struct errand_result result;     /* of `errand` */
    struct wake *slow_timer;
    bool has_no_commands; /* the binary starts a node whatever its arguments are */
    int64_t height;
    uint64_t runs, retries; /* of `pre-upgrade` */
    char path[COSMOVISOR_PATH_MAX];
    char before[RUNTIME_TARGET_MAX]; /* what was current, while the new version is lent that link */
    char last[ERRAND_LINE_MAX];      /* the last line of the script or of `pre-upgrade` */
};

/* --- whether anything has to run --- */

/* Returns the height in data/upgrade-info.json if it names this version; otherwise 0. */
static int64_t find_plan_height(const struct cosmovisor *tree, const char *version)
{
    const struct height_plan plan = upgrade_info_read_plan(tree->home);
    return strcasecmp(plan.name, version) == 0 ? (int64_t)plan.height : 0;
}

/* Returns $COSMOVISOR_CUSTOM_PREUPGRADE, the name of the operator's script, or "". */
static const char *get_script_name(void)
{
    const char *name = getenv(SCRIPT);
    return name ? name : "";
}

bool preupgrade_is_due(const struct cosmovisor *tree, const char *version, bool plain)
{
    return (!plain || *get_script_name()) && find_plan_height(tree, version) > 0 &&
           !cosmovisor_is_current(tree, version);
}

/* --- the note of DCL's script --- */

/* Writes the path of DCL's upgrade.info, and returns the offset of the 1 in UPGRADE_IS_RUNNING=1;
 * -1 if there is none. */
static off_t find_running_flag(const struct cosmovisor *tree, char path[COSMOVISOR_PATH_MAX])
{
    char text[NOTE_MAX + 1];
    snprintf(path, COSMOVISOR_PATH_MAX, "%s/cosmovisor/upgrade.info", tree->home);
    const char *runs = disk_text(path, text, sizeof text) ? strstr(text, NOTE_RUNS) : NULL;
    return runs ? runs - text + (off_t)strlen(NOTE_RUNS) - 1 : -1;
}

/* Only one byte is written, so a concurrent reader sees either the old or the new file. */
void preupgrade_clear_running_flag(const struct cosmovisor *tree)
{
    char path[COSMOVISOR_PATH_MAX];
    off_t digit = find_running_flag(tree, path);
    int OPENED fd = digit >= 0 ? open(path, O_WRONLY | O_CLOEXEC) : -1;
    if (fd >= 0 && pwrite(fd, "0", 1, digit) == 1) /* preupgrade_check() has said what is wrong */
        (void)fsync(fd);
}

/* Checks that UPGRADE_IS_RUNNING=1, if DCL's upgrade.info has it, can be cleared. */
static bool check_flag_writable(const struct cosmovisor *tree, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    return find_running_flag(tree, path) < 0 || disk_allows(path, W_OK) ||
           fault_set(fault,
                     "%.200s says " NOTE_RUNS " and cannot be written, so the next upgrade would "
                     "be refused: give it to the node's user",
                     path);
}

/* --- running --- */

/* Passes a line of the child's output on to the owner. */
static void on_line(void *owner, const char *text)
{
    const struct preupgrade *run = owner;
    run->config.line(run->config.owner, text);
}

/* Starts a command with cosmovisor's variables and the hooks' timeout. If it is `tied`, it ends
 * with the agent. */
static bool start_child(struct preupgrade *run, char *const *argv, bool tied,
                        void (*done)(void *owner, bool ok, const char *text), struct fault *fault)
{
    const struct cosmovisor *tree = run->config.tree;
    struct version_env variables = {.count = 0};
    version_env_set(&variables, "DAEMON_HOME", tree->home);
    version_env_set(&variables, "DAEMON_NAME", tree->name);
    version_env_add_for_binary(&variables, argv[0]);
    const struct errand_config config = {
        .loop = run->config.loop,
        .argv = argv,
        .environment = variables.list,
        .timeout_ms = settings_ms(run->config.settings, SETTING_HOOKS_TIMEOUT),
        .dir = run->config.dir,
        .output = "commands.log",
        .mark = "command.pid",
        .tied = tied,
        .owner = run,
        .line = on_line,
        .last = run->last,
        .result = &run->result,
        .done = done};
    run->errand = errand_run(&config, fault);
    version_env_clear(&variables);
    return run->errand != NULL;
}

/* Frees `run`, and reports to the owner how `what` has ended, with its last line of output after a
 * failure. */
static void finish_run(struct preupgrade *run, bool ok, const char *what, const char *text)
{
    const struct preupgrade_config config = run->config;
    char message[RUNTIME_TEXT_MAX];
    bool why = !ok && *run->last;
    stranger_disarm_text(run->last);
    snprintf(message, sizeof message, "%.60s %.200s%s%.300s", what, text, why ? ": " : "",
             why ? run->last : "");
    preupgrade_stop(&run);
    config.done(config.owner, ok, message);
}

/* --- a binary that ignores its arguments --- */

/* Stops a binary that has started a node instead of running `pre-upgrade`. The timer repeats this
 * until it has exited, because a child that a dead agent has left might be ended first. */
static void stop_commandless_binary(struct preupgrade *run)
{
    run->has_no_commands = true;
    errand_end(run->errand);
    wake_set(run->slow_timer, ERRAND_GRACE_MS);
}

/* Handles the end of `NEW_BINARY version`, which probes a binary whose `pre-upgrade` is slow. If it
 * has failed, the binary has no subcommands and has started a node, so it is stopped. */
static void on_version_exited(void *owner, bool ok, const char *text)
{
    struct preupgrade *run = owner;
    run->version = NULL;
    if (ok)
        return;
    (void)text;
    run->config.line(run->config.owner,
                     "the new program starts a node and answers neither `pre-upgrade` nor "
                     "`version`: it is stopped, and the upgrade continues without them");
    stop_commandless_binary(run);
}

/* Runs `NEW_BINARY version` when `pre-upgrade` is slow, to find out whether the binary has
 * subcommands at all. If it is known to have none, it repeats stop_commandless_binary(). */
static void on_preupgrade_slow(void *owner)
{
    struct preupgrade *run = owner;
    char word[] = "version";
    char *argv[] = {run->path, word, NULL};
    struct version_env variables = {.count = 0};
    version_env_add_for_binary(&variables, run->path);
    const struct errand_config config = {.loop = run->config.loop,
                                         .argv = argv,
                                         .environment = variables.list,
                                         .timeout_ms = VERSION_MS,
                                         .dir = run->config.dir,
                                         .output = "commands.log",
                                         .owner = run,
                                         .done = on_version_exited};
    if (run->has_no_commands)
        stop_commandless_binary(run);
    else
        run->version = errand_run(&config, NULL);
    version_env_clear(&variables);
}

static void on_preupgrade_exited(void *owner, bool ok, const char *text);

/* Starts `NEW_BINARY pre-upgrade`, and the timer that notices if it is slow. */
static bool start_preupgrade(struct preupgrade *run, struct fault *fault)
{
    char word[] = "pre-upgrade";
    char *argv[] = {run->path, word, NULL};
    run->runs++;
    wake_set(run->slow_timer, run->config.doubt_ms);
    return start_child(run, argv, true, on_preupgrade_exited, fault);
}

/* Makes the new version current until the run ends, as cosmovisor does, for a wrapper script that
 * names its libraries by that link. It is the second choice: if the agent is killed in that time,
 * the next one takes the upgrade for installed. */
static bool lend_current_link(struct preupgrade *run, struct fault *fault)
{
    run->runs--;
    return cosmovisor_current(run->config.tree, run->before, fault) &&
           cosmovisor_switch(run->config.tree, run->config.version, true, fault);
}

/* Runs `pre-upgrade` again if it could not be loaded, or its exit status asks for that and retries
 * are left. Otherwise reports the result. */
static void on_preupgrade_exited(void *owner, bool ok, const char *text)
{
    struct preupgrade *run = owner;
    struct fault fault;
    int status = run->result.number;
    bool has_status = run->result.kind == ERRAND_EXITED;
    (void)ok;
    run->errand = NULL;
    wake_stop(run->slow_timer);
    errand_cancel(&run->version);
    if (run->has_no_commands) {
        finish_run(run, true, "`pre-upgrade`", "is not one of its commands");
        return;
    }
    bool has_not_run = has_status && (status == STATUS_NOT_RUN || status == STATUS_NOT_FOUND);
    if (has_not_run && !*run->before) {
        if (!lend_current_link(run, &fault) || !start_preupgrade(run, &fault))
            finish_run(run, false, "`pre-upgrade`:", fault.text);
        return;
    }
    if (has_status && status == STATUS_AGAIN && run->runs <= run->retries) {
        if (!start_preupgrade(run, &fault))
            finish_run(run, false, "`pre-upgrade`:", fault.text);
        return;
    }
    finish_run(run, has_status && !has_not_run && status != STATUS_FAILED && status != STATUS_AGAIN,
               "`pre-upgrade`", text);
}

/* Continues with `pre-upgrade` after the operator's script, unless the script has failed or the
 * binary lacks that command. */
static void on_script_exited(void *owner, bool ok, const char *text)
{
    struct preupgrade *run = owner;
    struct fault fault;
    run->errand = NULL;
    if (!ok || run->config.plain)
        finish_run(run, ok, SCRIPT, text);
    else if (!start_preupgrade(run, &fault))
        finish_run(run, false, "`pre-upgrade`:", fault.text);
}

/* Writes the path of the operator's pre-upgrade script, or "" if none is set. Fails if it cannot be
 * run. */
static bool find_script(const struct cosmovisor *tree, char path[COSMOVISOR_PATH_MAX],
                        struct fault *fault)
{
    const char *name = get_script_name();
    struct stat about;
    *path = '\0';
    if (!*name)
        return true;
    snprintf(path, COSMOVISOR_PATH_MAX, "%s/cosmovisor/%.250s", tree->home, name);
    if (stat(path, &about) != 0 || !S_ISREG(about.st_mode))
        return fault_set(fault, SCRIPT " in the environment: %.250s is not a file", path);
    return disk_allows(path, X_OK) || about.st_uid == geteuid() ||
           fault_set(fault, SCRIPT " in the environment: %.250s cannot be run: chmod a+x it", path);
}

/* Makes the operator's script executable and starts it in the node's home, as cosmovisor does. */
static bool start_script(struct preupgrade *run, char *path, struct fault *fault)
{
    const struct cosmovisor *tree = run->config.tree;
    struct argv words = {.count = 0};
    struct stat about;
    if (stat(path, &about) != 0 ||
        ((about.st_mode & S_IXUSR) == 0 && chmod(path, (about.st_mode & 07777) | S_IXUSR) != 0))
        return fault_set(fault, SCRIPT ": %.250s cannot be run", path);
    argv_add(&words, "env");
    argv_add(&words, "-C");
    argv_add(&words, "%s", tree->home);
    argv_add(&words, "%s", path);
    argv_add(&words, "%s", run->config.version);
    argv_add(&words, "%" PRId64, run->height);
    return start_child(run, words.list, false, on_script_exited, fault);
}

/* --- checking, starting and stopping --- */

/* Reads $DAEMON_PREUPGRADE_MAX_RETRIES, how often `pre-upgrade` is repeated after exit status 31; 0
 * if it is unset or empty. Fails if it is not a whole number. */
static bool read_max_retries(uint64_t *retries, struct fault *fault)
{
    const char *text = getenv(RETRIES);
    *retries = 0;
    return !text || !*text || input_whole(text, retries) ||
           fault_set(fault, RETRIES " in the environment: \"%.20s\" is not a whole number", text);
}

bool preupgrade_check(const struct cosmovisor *tree, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    uint64_t retries;
    return find_script(tree, path, fault) && read_max_retries(&retries, fault) &&
           (!*path || check_flag_writable(tree, fault));
}

struct preupgrade *preupgrade_run(const struct preupgrade_config *config, struct fault *fault)
{
    struct preupgrade *run = calloc(1, sizeof *run);
    char path[COSMOVISOR_PATH_MAX];
    assert(run);
    run->config = *config;
    run->height = find_plan_height(config->tree, config->version);
    run->slow_timer = wake_create(config->loop, on_preupgrade_slow, run);
    if (!run->slow_timer)
        (void)fault_set(fault, "no timer: the process has too many files open");
    else if (cosmovisor_executable(config->tree, config->version, run->path, fault) &&
             read_max_retries(&run->retries, fault) && find_script(config->tree, path, fault) &&
             (*path ? start_script(run, path, fault) : start_preupgrade(run, fault)))
        return run;
    preupgrade_stop(&run);
    return NULL;
}

void preupgrade_stop(struct preupgrade **run)
{
    if (!*run)
        return;
    errand_cancel(&(*run)->errand);
    errand_cancel(&(*run)->version);
    if (*(*run)->before)
        (void)!cosmovisor_switch((*run)->config.tree, (*run)->before, true, NULL);
    preupgrade_clear_running_flag((*run)->config.tree);
    wake_destroy(&(*run)->slow_timer);
    free(*run);
    *run = NULL;
}
