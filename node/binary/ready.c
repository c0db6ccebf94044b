/* Downloads and tests the binary of an upgrade in child processes, and tracks its state
 * (ready.h). */
#include "node/binary/ready.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/argv.h"
#include "node/base/disk.h"
#include "node/base/name_text.h"
#include "node/base/phrase.h"
#include "node/base/quote.h"
#include "node/driver/binary_command.h"
#include "node/base/errand.h"
#include "node/base/version_env.h"
#include "node/home/binary_check.h"
#include "node/backup/fingerprint.h"
#include "node/binary/plan_info.h"
#include "node/binary/ready_internal.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "node/base/shell.h"
#include "proto/base/stranger.h"
#include "proto/base/text.h"

#define VERSION_MS 20000
#define SLOW_VERSION_MS 120000 /* for each further try, after one has timed out */
#define SLOW_PAUSE_MS 60000    /* before such a try in the sandbox, which gets no more time */
#define DIGEST_MS 600000       /* a disk may be slow */
#define FETCH_MS (INT64_C(7) * 3600 * 1000) /* longer than a download may take */
#define AGAIN_FIRST_MS 60000                /* after a download that failed */
#define AGAIN_MAX_MS 3600000
#define HURRY_MS 10000
#define RECHECK_MIN_MS 2000 /* between two readings of the plan's list */
#define RECHECK_MAX_MS 600000
#define RECHECK_MS 120000    /* for one of them */
#define DRIVER_TEST_MS 60000 /* between two tests of an image or command */
#define STATUS_OF_ENGINE 125 /* with which `docker run` reports a failure of its own */

typedef void ended(void *owner, bool ok, const char *text);

/* Sets the state and its text, and tells the owner if they have changed. */
__attribute__((format(printf, 3, 4))) static void set_state(struct ready *ready,
                                                            enum ready_state state,
                                                            const char *format, ...)
{
    char text[READY_TEXT_MAX];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    bool same = state == ready->state && strcmp(text, ready->text) == 0;
    ready->state = state;
    memcpy(ready->text, text, sizeof text);
    ready->reason[0] = '\0';
    if (!same && *text)
        ready->config.changed(ready->config.owner, state == READY_FETCHING || state == READY_OK,
                              text);
}

/* Reads a line of the child's output into `ready`: the binary's version, that it has no pre-upgrade
 * command, or why it was not tested. Any other line becomes ready->line, unless that holds an error
 * already. */
static void on_output_line(void *owner, const char *text)
{
    struct ready *ready = owner;
    ready->lacks_preupgrade |= strcmp(text, READY_NO_PREUPGRADE) == 0;
    if (ready->is_confined && strncmp(text, READY_RUNS ": ", sizeof READY_RUNS + 1) == 0)
        snprintf(ready->version, sizeof ready->version, "%.99s", text + sizeof READY_RUNS + 1);
    else if (strncmp(text, READY_TIMED_OUT, strlen(READY_TIMED_OUT)) == 0)
        ready->is_slow |= ready->is_confined;
    else if (strncmp(text, READY_NOT_TRIED, strlen(READY_NOT_TRIED)) == 0)
        snprintf(ready->untried_reason, sizeof ready->untried_reason, "%s",
                 text + strlen(READY_NOT_TRIED));
    else if (text_starts_with(text, READY_DIGEST) ||
             (strcmp(text, READY_NO_PREUPGRADE) != 0 &&
              !phrase_is_in(ready->line, PHRASE_ERROR_LINE)))
        /* a hint to the help follows an error */
        text_fit(ready->line, sizeof ready->line, "%s", text);
}

/* Starts a child process whose output goes to upgrade.log. `done` is called when it ends. */
static bool start_child(struct ready *ready, char *const *argv, bool as_agent, int64_t timeout_ms,
                        ended *done, struct fault *fault)
{
    struct version_env variables = {.count = 0};
    version_env_add_for_binary(&variables, argv[0]);
    const struct errand_config config = {
        .loop = ready->config.loop,
        .argv = argv,
        .environment = variables.list,
        .timeout_ms = timeout_ms,
        .dir = settings_text(ready->config.settings, SETTING_AGENT_DIR),
        .output = "upgrade.log",
        .as_agent = as_agent,
        .owner = ready,
        .line = on_output_line,
        .result = &ready->result,
        .done = done};
    ready->line[0] = ready->untried_reason[0] = '\0';
    ready->seen_file = disk_fingerprint_file(ready->path);
    ready->errand = errand_run(&config, fault);
    version_env_clear(&variables);
    return ready->errand != NULL;
}

/* --- a binary that is in the tree --- */

/* Writes the command `stagger upgrade prepare`, to fetch `source` or, with NULL, to check the
 * binary that is there. It runs the agent's own executable, even if another has been installed in
 * its place, and gets every setting that it needs, since it does not read the agent's file. A
 * download that fails its try is placed and shown as unfit, since the next one would be the
 * same. */
static void build_prepare_command(const struct ready *ready, const struct fetch_source *source,
                                  struct argv *words)
{
    static const struct fetch_source none = {.info = "", .checksum = ""};
    const struct fetch_source *from = source ? source : &none;
    const struct settings *settings = ready->config.settings;
    const char *build = settings_text(settings, SETTING_UPGRADE_BUILD);
    bool image = runtime_driver(ready->config.settings)->takes_image && source;
    const struct {
        const char *name, *value;
    } options[] = {
        {"process-home", image ? NULL : ready->config.tree->home},
        {"process-name", image ? NULL : ready->config.tree->name},
        {"runtime", image ? runtime_driver(settings)->name : NULL},
        {"docker-socket", image ? settings_text(settings, SETTING_DOCKER_SOCKET) : NULL},
        {"docker-upgrades", image ? settings_text(settings, SETTING_DOCKER_UPGRADES) : NULL},
        {"name", ready->name},
        {from->url ? "url" : "info", from->url ? from->url : from->info},
        {"checksum", *from->checksum ? from->checksum : NULL},
        {"version", from->version},
        {"ca-file", source ? settings_text(settings, SETTING_CHAIN_CA_FILE) : NULL},
        {"upgrade-mode", ready->is_confirmed ? "auto" : "ask"},
        {"upgrade-build", from->version ? build : NULL}};
    argv_add_own_command(words, "upgrade", "prepare");
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (options[i].value)
            argv_add(words, "--%s=%s", options[i].name, options[i].value);
    if (source)
        argv_add(words, "--force");
}

static bool start_prepare_command(struct ready *ready, const struct fetch_source *source,
                                  ended *done, struct fault *fault)
{
    struct argv words = {.count = 0};
    build_prepare_command(ready, source, &words);
    return start_child(ready, words.list, true, source ? FETCH_MS : DIGEST_MS, done, fault);
}

/* Sets the state to ready, with a text that gives the binary's path and version. A node that the
 * agent does not start itself has to be told of its libraries by its own service. */
static void report_ready(struct ready *ready)
{
    bool has_libraries = !runtime_driver(ready->config.settings)->is_parent &&
                         version_env_has_libraries(ready->path);
    ready->has_caveat = has_libraries || ready->is_list_unread;
    set_state(ready, READY_OK, "%.200s is in place and runs here%s%s%s%s", ready->path,
              *ready->version ? ": " : "", ready->version,
              has_libraries ? "; the node's service must find its libraries: LD_LIBRARY_PATH" : "",
              ready->is_list_unread ? "; the plan's list cannot be read, so it might be withdrawn"
                                    : "");
}

/* Sets the state to untried: the binary is in place, but is tested only once the operator accepts
 * it. The text has the command for that, and the reason `why`. */
static void report_untried(struct ready *ready, const char *why)
{
    char line[SHELL_TEXT_MAX];
    const struct shell_line accept = ready->config.asks
                                         ? SHELL_LINE("stagger", "upgrade", "go")
                                         : SHELL_LINE("stagger", "upgrade", "prepare", "--name",
                                                      ready->name, "--file", ready->path);
    set_state(
        ready, READY_UNTRIED,
        "%.150s is in place; whether it runs here is tried when you accept it with `%s`: %.250s",
        ready->path, shell_write_line(&accept, line), why);
    text_fit(ready->reason, sizeof ready->reason,
             "%s is in place, and is tried once you accept it: %s", ready->path, why);
}

/* Sets the state to untried after a try that has timed out, and when it is repeated. `how` says
 * what has become of the command `version`. */
static void report_slow(struct ready *ready, const char *how)
{
    ready->repeat_at_ms = ready->is_confined ? zclock_mono() + SLOW_PAUSE_MS : 0;
    set_state(
        ready, READY_UNTRIED,
        "%.200s is in place, but its command version %s, as on a busy host; it is tried again",
        ready->path, how);
}

/* Sets the state to ready, untried or unfit from the output of the child that has checked and
 * hashed the binary. */
static void on_digest_computed(void *owner, bool ok, const char *text)
{
    struct ready *ready = owner;
    const char *digits = ready->line + strlen(READY_DIGEST);
    ready->errand = NULL;
    quote_shorten_program_paths(ready->line, ready->path);
    quote_shorten_program_paths(ready->untried_reason, ready->path);
    if (ok && ready->is_slow)
        report_slow(ready, "took too long in the sandbox");
    else if (ok && *ready->untried_reason && ready->is_confined)
        report_untried(ready, ready->untried_reason);
    else if (ok && text_starts_with(ready->line, READY_DIGEST) &&
             hex_decode(digits, strlen(digits), ready->digest, HASH_SIZE))
        report_ready(ready);
    else if (strstr(ready->line, READY_DOES_NOT_RUN))
        set_state(ready, READY_UNFIT, "%.150s %s", ready->path,
                  strstr(ready->line, READY_DOES_NOT_RUN));
    else
        set_state(ready, READY_UNFIT, "%.150s cannot be read: %.150s", ready->path,
                  *ready->line ? ready->line : text);
}

/* Returns whether the try has failed because Docker or podman does not have the image. */
static bool is_image_missing(const struct ready *ready)
{
    return ready->config.driver_command &&
           errand_has_exited_with(ready->result, STATUS_OF_ENGINE) &&
           phrase_is_in(ready->line, PHRASE_NO_IMAGE);
}

/* Judges from its command `version` whether the binary runs here, and then has its digest
 * computed. */
static void on_version_command_ended(void *owner, bool ok, const char *text)
{
    struct ready *ready = owner;
    struct fault fault;
    ready->errand = NULL;
    /* The Engine's own status says that the image is missing; any other can come from the missing
     * mounts. */
    bool proves_nothing = !ok && ready->is_confined &&
                          !errand_has_exited_with(ready->result, STATUS_OF_ENGINE) &&
                          !(ready->config.driver_command && ready_lacks_loader(ready->line));
    ready->is_slow = !proves_nothing && ready->result.kind == ERRAND_TIMED_OUT;
    ready->wanted = !ok && !proves_nothing && !ready->is_slow;
    quote_shorten_program_paths(ready->line, ready->path);
    if (ready->is_confined)
        stranger_disarm_text(ready->line);
    snprintf(ready->version, sizeof ready->version, "%.99s", ready->line);
    (void)fault_set(&fault, "without the node's mounts, its command version %s%s%s", text,
                    *ready->line ? "; it says: " : "", ready->line);
    if (proves_nothing)
        report_untried(ready, fault.text);
    else if (ready->is_slow)
        report_slow(ready, text);
    else if (is_image_missing(ready))
        set_state(ready, ready->can_fetch && ready->pause_ms == 0 ? READY_FETCHING : READY_ABSENT,
                  "%.200s is not on this host", ready->path);
    else if (!ok)
        set_state(ready, READY_UNFIT, "%.200s does not run here: its command version %s%s%s",
                  ready->path, text, *ready->line ? "; it says: " : "", ready->line);
    else if (ready->config.driver_command)
        report_ready(ready);
    else if (!start_prepare_command(ready, NULL, on_digest_computed, &fault))
        set_state(ready, READY_UNFIT, "%s", fault.text);
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_mtim.tv_sec == b->st_mtim.tv_sec && a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* Replaces what was said about an earlier file, or its absence. The owner hears the result only. */
static void note_test_begun(struct ready *ready, bool is_repeated)
{
    if (is_repeated)
        return;
    ready->state = READY_TESTING;
    ready->reason[0] = '\0';
    snprintf(ready->text, sizeof ready->text, "%.200s is in place, and is being tried",
             ready->path);
}

/* Tests the binary once for each state of its file and libraries, and again after a timeout. One
 * from a plan that is not confirmed runs only in the sandbox. */
static void test_binary_if_changed(struct ready *ready)
{
    struct stat now = {0};
    struct fault fault;
    char version[] = "version", name[SHELL_TEXT_MAX];
    char *argv[] = {ready->path, version, NULL};
    if (stat(ready->path, &now) != 0)
        return;
    uint64_t content = fingerprint_read_version(ready->path);
    bool is_repeated = is_same_file(&now, &ready->tested_file) && content == ready->tested_content;
    if (is_repeated && (!ready->is_slow || zclock_mono() < ready->repeat_at_ms))
        return;
    int64_t timeout_ms = is_repeated ? SLOW_VERSION_MS : VERSION_MS;
    ready->is_slow = false;
    ready->tested_file = now;
    ready->tested_content = content;
    ready->lacks_preupgrade = false;
    ready->version[0] = '\0';
    ready->is_confined =
        !ready->is_confirmed && fetch_is_from_plan(ready->config.tree, ready->name);
    if (binary_check_format(ready->path, &fault) &&
        cosmovisor_is_ours(ready->config.tree, &fault) &&
        cosmovisor_executable(ready->config.tree, ready->name, ready->path, &fault) &&
        (ready->is_confined
             ? start_prepare_command(ready, NULL, on_digest_computed, &fault)
             : start_child(ready, argv, false, timeout_ms, on_version_command_ended, &fault))) {
        note_test_begun(ready, is_repeated);
        return;
    }
    set_state(ready, READY_UNFIT,
              "%.250s; `stagger upgrade prepare --name %s --file FILE` replaces it", fault.text,
              shell_quote_word(ready->name, name));
    text_fit(ready->reason, sizeof ready->reason, "%s", fault.text);
}

/* --- a binary that is missing --- */

/* Sets the time of the next download, with a pause that doubles, and reports the error if this one
 * failed. */
static void on_download_ended(void *owner, bool ok, const char *text)
{
    struct ready *ready = owner;
    int64_t pause_ms = ready->pause_ms > 0 ? ready->pause_ms : AGAIN_FIRST_MS;
    ready->errand = NULL;
    ready->pause_ms = pause_ms * 2 < AGAIN_MAX_MS ? pause_ms * 2 : AGAIN_MAX_MS;
    ready->fetch_at_ms = zclock_mono() + pause_ms;
    ready->listed_ms = zclock_mono();
    ready->is_list_unread = false;
    ready->has_fetch_failed = !ok;
    if (!ok)
        set_state(ready, READY_ABSENT,
                  "the program of %s could not be fetched, and is tried again: %.400s",
                  name_shorten(ready->name).text, *ready->line ? ready->line : text);
}

static void start_download(struct ready *ready, const struct fetch_source *source)
{
    struct fault fault;
    ready->fetch_at_ms = INT64_MAX;
    if (start_prepare_command(ready, source, on_download_ended, &fault))
        set_state(ready, READY_FETCHING, "the program of %s is being fetched",
                  name_shorten(ready->name).text);
    else
        set_state(ready, READY_ABSENT, "%s", fault.text);
}

/* Returns whether the binary was downloaded for a different plan of the same name. If so, it starts
 * the download of the right one when due or, if downloads are off, sets the state to unfit. */
static bool handle_outdated_binary(struct ready *ready, const struct fetch_source *source)
{
    const struct fetch wanted = {
        .tree = ready->config.tree, .name = ready->name, .source = *source};
    if (*source->trouble || !fetch_is_binary_outdated(&wanted))
        return false;
    if (!ready->config.download)
        set_state(ready, READY_UNFIT,
                  "its binary was downloaded for a different plan of this name, and is not used: "
                  "`stagger upgrade prepare` downloads the one that is scheduled (%.150s)",
                  ready->path);
    else if (zclock_mono() >= ready->fetch_at_ms)
        start_download(ready, source);
    return true;
}

/* Downloads the binary if that is possible and due, or else reports how to get it. `missing`
 * says what is not there. */
static void handle_missing_binary(struct ready *ready, const struct fetch_source *from,
                                  const char *missing)
{
    struct plan_info_source source = {.url = ""};
    struct fault why;
    enum plan_info_kind kind =
        from->url ? PLAN_INFO_BINARY
                  : plan_info_find_binary(from->info, plan_info_get_platform(), &source, &why);
    bool named = !*from->trouble && (kind == PLAN_INFO_BINARY || kind == PLAN_INFO_INDIRECT);
    bool has_no_file = *ready->path && access(ready->path, F_OK) != 0;
    ready->tested_file = (struct stat){0};
    ready->awaits_download = named && has_no_file && !ready->config.download;
    if (named && ready->config.download && zclock_mono() >= ready->fetch_at_ms)
        start_download(ready, from);
    else if (named && ready->config.download && ready->state == READY_ABSENT)
        return; /* the error of the last download stays */
    else if (named)
        set_state(ready, READY_ABSENT,
                  "%s; or let the agent fetch it (process.download = yes): %.150s", missing,
                  plan_info_redact_url(from->url ? from->url : source.url).text);
    else if (*from->trouble && has_no_file) /* both would have the command */
        set_state(ready, READY_ABSENT, "%s: there is no such file; %s",
                  text_brief(ready->path).text, from->trouble);
    else if (*from->trouble)
        set_state(ready, READY_ABSENT, "%s; %s", missing, from->trouble);
    else
        set_state(ready, READY_ABSENT, "%s%s%.150s", missing,
                  kind == PLAN_INFO_INVALID ? "; it cannot be fetched, the plan's info is wrong: "
                                            : "",
                  kind == PLAN_INFO_INVALID ? why.text : "");
    if (ready->state != READY_ABSENT || !has_no_file)
        return;
    if (kind == PLAN_INFO_INVALID)
        text_fit(ready->reason, sizeof ready->reason,
                 "it cannot be fetched, the plan's info is wrong: %.150s", why.text);
    else
        text_fit(ready->reason, sizeof ready->reason, "%s",
                 named ? "the plan has a download, which the agent makes by itself only with "
                         "process.download = yes"
                       : "the plan has no download for it");
}

/* --- a list of binaries that changes --- */

/* After a withdrawal the binary is missing, and its download is due at once. */
static void on_list_rechecked(void *owner, bool ok, const char *text)
{
    struct ready *ready = owner;
    (void)text;
    ready->errand = NULL;
    ready->listed_ms = zclock_mono();
    ready->is_list_unread = !ok;
    if (ok && strcmp(ready->line, FETCH_SAYS_WITHDRAWN) == 0) {
        ready->fetch_at_ms = ready->pause_ms = 0;
        set_state(ready, READY_ABSENT, FETCH_SAYS_WITHDRAWN);
    } else if (ready->state == READY_OK) {
        report_ready(ready);
    }
}

/* Has the plan's list read again when a third of the time that was left has passed. The state stays
 * as it is in the meantime, so that a slow server cannot delay the upgrade. */
static void recheck_list_if_due(struct ready *ready, const struct fetch_source *source)
{
    const struct fetch fetch = {.tree = ready->config.tree, .name = ready->name, .source = *source};
    int64_t pause_ms = ready->left_ms > 0 ? RECHECK_MIN_MS + ready->left_ms / 3 : RECHECK_MAX_MS;
    int64_t since_ms = zclock_mono() - ready->listed_ms;
    if (!ready->config.download || ready->errand ||
        (ready->listed_ms > 0 && since_ms < pause_ms && since_ms < RECHECK_MAX_MS))
        return;
    ready->listed_ms = zclock_mono();
    if (!fetch_has_changeable_list(&fetch))
        return;
    struct argv words = {.count = 0};
    struct fault unused; /* it is tried again */
    build_prepare_command(ready, source, &words);
    argv_add(&words, "--recheck");
    (void)start_child(ready, words.list, true, RECHECK_MS, on_list_rechecked, &unused);
}

void ready_set_time_left(struct ready *ready, int64_t left_ms)
{
    ready->left_ms = left_ms;
}

/* --- an image or command, which is not a file in the tree --- */

/* Handles the end of an image's pull or build, and after a success makes its test due at once. */
static void on_image_fetched(void *owner, bool ok, const char *text)
{
    struct ready *ready = owner;
    on_download_ended(owner, ok, text);
    if (!ok)
        return;
    ready->fetch_at_ms = 0;
    ready->has_fetched = true;
    ready->is_outdated = false;
}

/* Starts beside->command as a child process, and sets ready->path to the name of its image or
 * binary. The command is the driver's way to run a binary or pull an image while the node keeps
 * running. */
static bool run_driver_command(struct ready *ready, struct runtime_beside *beside,
                               int64_t timeout_ms, ended *done, struct fault *fault)
{
    char **argv = settings_words(beside->command, fault);
    bool good = argv && start_child(ready, argv, beside->needs_root, timeout_ms, done, fault);
    snprintf(ready->path, sizeof ready->path, "%s", beside->name);
    free(argv);
    return good;
}

/* Builds or pulls the upgrade's image, if the driver uses images. */
static void fetch_image(struct ready *ready, const struct fetch_source *source)
{
    const struct settings *settings = ready->config.settings;
    struct runtime_beside beside;
    struct fault ignored; /* the state already asks the operator to supply it */
    if (!runtime_driver(settings)->takes_image)
        return;
    if (source->version && start_prepare_command(ready, source, on_image_fetched, &ignored))
        set_state(ready, READY_FETCHING, "the image of %s is being built",
                  name_shorten(ready->name).text);
    else if (binary_command_pull_image(&beside, settings, ready->name, source->url, &ignored) &&
             run_driver_command(ready, &beside, FETCH_MS, on_image_fetched, &ignored))
        set_state(ready, READY_FETCHING, "%.200s is being fetched", beside.name);
}

/* Tests an image, or a binary that only the driver can run, with its command `version` every
 * DRIVER_TEST_MS. After a failure it pulls or builds the plan's image. Until the operator confirms
 * the plan, what it supplies runs only in isolation, or not at all. */
static void test_driver_binary(struct ready *ready, const struct fetch_source *source)
{
    struct runtime_beside beside;
    struct fault fault;
    ready->can_fetch = source->url && !*source->trouble && ready->config.download;
    bool wanted = ready->wanted && ready->can_fetch;
    if (!wanted && zclock_mono() < ready->fetch_at_ms)
        return;
    ready->wanted = false;
    ready->fetch_at_ms = zclock_mono() + DRIVER_TEST_MS;
    if (wanted || (ready->is_outdated && ready->can_fetch)) {
        fetch_image(ready, source);
        return;
    }
    bool good = ready->config.driver_command(ready->config.owner, ready->name, &beside, &fault);
    bool is_image = runtime_driver(ready->config.settings)->takes_image;
    ready->is_confined =
        !ready->is_confirmed &&
        (is_image || (ready->config.tree && fetch_is_from_plan(ready->config.tree, ready->name)));
    if (good && ready->is_confined && !*beside.confined) {
        snprintf(ready->path, sizeof ready->path, "%s", beside.name);
        report_untried(ready, "it was downloaded, and your command would run it next to the keys");
        return;
    }
    if (good && ready->is_confined)
        memcpy(beside.command, beside.confined, sizeof beside.command);
    if (good) {
        binary_command_add_text(&beside, "version");
        good = run_driver_command(ready, &beside, ready->is_slow ? SLOW_VERSION_MS : DRIVER_TEST_MS,
                                  on_version_command_ended, &fault);
    }
    if (!good)
        set_state(ready, READY_ABSENT, "%s", fault.text);
}

/* Stops the running child process, if any. One in the sandbox gets SIGTERM, so that it ends
 * whatever the binary has started. */
static void stop_child(struct ready *ready)
{
    if (ready->errand && ready->is_confined) {
        errand_end(ready->errand);
        errand_leave(&ready->errand);
    }
    errand_cancel(&ready->errand);
}

/* Returns whether the operator has put a file in place since the child began. */
static bool is_child_overtaken(const struct ready *ready)
{
    return ready->errand && !ready->config.driver_command &&
           disk_fingerprint_file(ready->path) != ready->seen_file &&
           fetch_is_from_operator(ready->config.tree, ready->name);
}

void ready_poll_binary(struct ready *ready, const char *name, const struct fetch_source *source,
                       bool is_confirmed)
{
    struct fault missing;
    bool tries_again =
        is_confirmed && ready->is_confined && !ready->errand && ready->state != READY_OK;
    ready->is_confirmed = is_confirmed;
    if (strcmp(name, ready->name) != 0 || tries_again || is_child_overtaken(ready)) {
        stop_child(ready);
        ready->is_confined = false;
        snprintf(ready->name, sizeof ready->name, "%s", name);
        ready->state = READY_NOTHING;
        ready->text[0] = ready->reason[0] = '\0';
        ready->tested_file = (struct stat){0};
        ready->fetch_at_ms = ready->pause_ms = ready->listed_ms = 0;
        ready->is_list_unread = ready->has_fetch_failed = false;
        ready->is_outdated = ready->has_fetched = false;
    }
    if (!*name || ready->errand)
        return;
    if (ready->config.driver_command) {
        test_driver_binary(ready, source);
        return;
    }
    *ready->path = '\0'; /* it stays so if no folder can have this name */
    if (!cosmovisor_binary(ready->config.tree, name, ready->path, &missing))
        handle_missing_binary(ready, source, missing.text);
    else if (!handle_outdated_binary(ready, source)) {
        ready->change = fetch_find_change(
            &(struct fetch){.tree = ready->config.tree, .name = name, .source = *source});
        test_binary_if_changed(ready);
        recheck_list_if_due(ready, source);
    }
}

void ready_retry_download_soon(struct ready *ready)
{
    int64_t soon_ms = zclock_mono() + HURRY_MS;
    bool is_missing = ready->state == READY_ABSENT ||
                      (ready->state == READY_UNFIT && ready->config.driver_command);
    if (is_missing && ready->fetch_at_ms > soon_ms)
        ready->fetch_at_ms = soon_ms;
}

void ready_test_again(struct ready *ready)
{
    bool has_failed =
        ready_get_state(ready) == READY_ABSENT || ready_get_state(ready) == READY_UNFIT;
    if (!has_failed || !ready->config.driver_command || ready->errand)
        return;
    ready->state = READY_TESTING;
    ready->fetch_at_ms = 0;
    ready->is_outdated = false;
}

bool ready_replace_image(struct ready *ready)
{
    if (!ready->can_fetch || ready->has_fetched)
        return false;
    stop_child(ready);
    ready->is_outdated = true;
    ready->fetch_at_ms = 0;
    set_state(ready, READY_FETCHING, "its image on this host is that of an earlier plan");
    return true;
}

/* --- creation and destruction --- */

struct ready *ready_create(const struct ready_config *config, struct fault *fault)
{
    struct ready *ready = calloc(1, sizeof *ready);
    assert(ready);
    ready->config = *config;
    if (!ready_read_download_setting(config->settings, &ready->config.download, fault))
        ready_destroy(&ready);
    return ready;
}

void ready_destroy(struct ready **ready)
{
    if (!*ready)
        return;
    stop_child(*ready);
    free(*ready);
    *ready = NULL;
}
