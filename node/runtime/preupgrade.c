#include "node/runtime/preupgrade.h"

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
#include "node/base/wake.h"
#include "node/runtime/asked.h"
#include "node/runtime/errand.h"
#include "proto/base/input.h"

#define SCRIPT "COSMOVISOR_CUSTOM_PREUPGRADE"
#define RETRIES "DAEMON_PREUPGRADE_MAX_RETRIES"
#define NOTE_RUNS "UPGRADE_IS_RUNNING=1" /* a line of it */
#define NOTE_MAX 8192
#define WORD_MAX 300
#define VERSION_MS 20000

enum { STATUS_NO_COMMAND = 1, STATUS_FAILED = 30, STATUS_AGAIN = 31 };

struct preupgrade {
    struct preupgrade_config config;
    struct errand *errand, *version; /* the second one beside a `pre-upgrade` that takes long */
    struct wake *doubt;
    bool deaf; /* the program knows no commands */
    int64_t height;
    uint64_t runs, retries; /* of `pre-upgrade` */
    char path[COSMOVISOR_PATH_MAX];
    char last[ERRAND_LINE_MAX]; /* what either said last */
};

/* --- what the chain has asked for --- */

/* 0: not for this version. */
static int64_t asked_height(const struct cosmovisor *tree, const char *version)
{
    const struct height_plan plan = asked_last(tree);
    return strcasecmp(plan.name, version) == 0 ? (int64_t)plan.height : 0;
}

static const char *script_name(void)
{
    const char *name = getenv(SCRIPT);
    return name ? name : "";
}

bool preupgrade_is_due(const struct cosmovisor *tree, const char *version, bool plain)
{
    return (!plain || *script_name()) && asked_height(tree, version) > 0 &&
           !cosmovisor_is_current(tree, version);
}

/* --- the note of DCL's script --- */

/* The place of the digit which says that an upgrade runs; -1: none does. */
static off_t noted(const struct cosmovisor *tree, char path[COSMOVISOR_PATH_MAX])
{
    char text[NOTE_MAX + 1];
    snprintf(path, COSMOVISOR_PATH_MAX, "%s/cosmovisor/upgrade.info", tree->home);
    const char *runs = disk_text(path, text, sizeof text) ? strstr(text, NOTE_RUNS) : NULL;
    return runs ? runs - text + (off_t)strlen(NOTE_RUNS) - 1 : -1;
}

/* One byte: whoever reads it meanwhile finds it as it was, or as it will be. */
void preupgrade_settle(const struct cosmovisor *tree)
{
    char path[COSMOVISOR_PATH_MAX];
    off_t digit = noted(tree, path);
    int OPENED fd = digit >= 0 ? open(path, O_WRONLY | O_CLOEXEC) : -1;
    if (fd >= 0 && pwrite(fd, "0", 1, digit) == 1) /* preupgrade_check() has said what is wrong */
        (void)fsync(fd);
}

static bool may_settle(const struct cosmovisor *tree, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    return noted(tree, path) < 0 || disk_allows(path, W_OK) ||
           fault_set(fault,
                     "%.200s says " NOTE_RUNS " and cannot be written, so the next upgrade would "
                     "be refused: give it to the node's user",
                     path);
}

/* --- running --- */

static void on_line(void *owner, const char *text)
{
    const struct preupgrade *run = owner;
    run->config.line(run->config.owner, text);
}

static bool begin(struct preupgrade *run, char *const *argv, bool tied,
                  void (*done)(void *owner, bool ok, const char *text), struct fault *fault)
{
    const struct cosmovisor *tree = run->config.tree;
    char home[COSMOVISOR_PATH_MAX], name[WORD_MAX];
    snprintf(home, sizeof home, "DAEMON_HOME=%s", tree->home);
    snprintf(name, sizeof name, "DAEMON_NAME=%s", tree->name);
    char *environment[] = {home, name, NULL};
    const struct errand_config config = {
        .loop = run->config.loop,
        .argv = argv,
        .environment = environment,
        .timeout_ms = settings_ms(run->config.settings, SETTING_HOOKS_TIMEOUT),
        .dir = run->config.dir,
        .output = "commands.log",
        .mark = "command.pid",
        .tied = tied,
        .owner = run,
        .line = on_line,
        .last = run->last,
        .done = done};
    run->errand = errand_run(&config, fault);
    return run->errand != NULL;
}

static void end(struct preupgrade *run, bool ok, const char *what, const char *text)
{
    const struct preupgrade_config config = run->config;
    char said[RUNTIME_TEXT_MAX];
    bool why = !ok && *run->last;
    snprintf(said, sizeof said, "%.60s %.200s%s%.300s", what, text, why ? ": " : "",
             why ? run->last : "");
    preupgrade_stop(&run);
    config.done(config.owner, ok, said);
}

/* --- a program that takes every word for a start --- */

/* Again until it is gone: one that a dead agent has left behind may come first. */
static void end_deaf(struct preupgrade *run)
{
    run->deaf = true;
    errand_end(run->errand);
    wake_set(run->doubt, ERRAND_GRACE_MS);
}

static void on_version(void *owner, bool ok, const char *text)
{
    struct preupgrade *run = owner;
    run->version = NULL;
    if (ok)
        return;
    (void)text;
    run->config.line(run->config.owner,
                     "the new program starts a node and answers neither `pre-upgrade` nor "
                     "`version`: it is stopped, and the upgrade continues without them");
    end_deaf(run);
}

static void on_doubt(void *owner)
{
    struct preupgrade *run = owner;
    char word[] = "version";
    char *argv[] = {run->path, word, NULL};
    const struct errand_config config = {.loop = run->config.loop,
                                         .argv = argv,
                                         .timeout_ms = VERSION_MS,
                                         .dir = run->config.dir,
                                         .output = "commands.log",
                                         .owner = run,
                                         .done = on_version};
    if (run->deaf)
        end_deaf(run);
    else
        run->version = errand_run(&config, NULL);
}

static void on_command(void *owner, bool ok, const char *text);

static bool command(struct preupgrade *run, struct fault *fault)
{
    char word[] = "pre-upgrade";
    char *argv[] = {run->path, word, NULL};
    run->runs++;
    wake_set(run->doubt, run->config.doubt_ms);
    return begin(run, argv, true, on_command, fault);
}

static void on_command(void *owner, bool ok, const char *text)
{
    struct preupgrade *run = owner;
    struct fault fault;
    int status = 0;
    bool told = ok || sscanf(text, "ended with status %d", &status) == 1; /* errand.h */
    run->errand = NULL;
    wake_stop(run->doubt);
    errand_cancel(&run->version);
    if (run->deaf) {
        end(run, true, "`pre-upgrade`", "is not one of its commands");
        return;
    }
    if (told && status == STATUS_AGAIN && run->runs <= run->retries) {
        if (!command(run, &fault))
            end(run, false, "`pre-upgrade`:", fault.text);
        return;
    }
    end(run, told && status != STATUS_FAILED && status != STATUS_AGAIN, "`pre-upgrade`", text);
}

static void on_script(void *owner, bool ok, const char *text)
{
    struct preupgrade *run = owner;
    struct fault fault;
    run->errand = NULL;
    if (!ok || run->config.plain)
        end(run, ok, SCRIPT, text);
    else if (!command(run, &fault))
        end(run, false, "`pre-upgrade`:", fault.text);
}

/* The operator's script, "" for none. */
static bool script_find(const struct cosmovisor *tree, char path[COSMOVISOR_PATH_MAX],
                        struct fault *fault)
{
    const char *name = script_name();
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

/* In the node's home, and executable: cosmovisor sees to both. */
static bool script(struct preupgrade *run, char *path, struct fault *fault)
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
    return begin(run, words.list, false, on_script, fault);
}

/* --- life --- */

static bool retries_read(uint64_t *retries, struct fault *fault)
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
    return script_find(tree, path, fault) && retries_read(&retries, fault) &&
           (!*path || may_settle(tree, fault));
}

struct preupgrade *preupgrade_run(const struct preupgrade_config *config, struct fault *fault)
{
    struct preupgrade *run = calloc(1, sizeof *run);
    char path[COSMOVISOR_PATH_MAX];
    assert(run);
    run->config = *config;
    run->height = asked_height(config->tree, config->version);
    run->doubt = wake_create(config->loop, on_doubt, run);
    if (run->doubt
            ? cosmovisor_executable(config->tree, config->version, run->path, fault) &&
                  retries_read(&run->retries, fault) && script_find(config->tree, path, fault) &&
                  (*path ? script(run, path, fault) : command(run, fault))
            : fault_set(fault, "no timer: the process has too many files open"))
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
    preupgrade_settle((*run)->config.tree);
    wake_destroy(&(*run)->doubt);
    free(*run);
    *run = NULL;
}
