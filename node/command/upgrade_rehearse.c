/* `stagger upgrade rehearse`: builds an upgrade's genesis from the present state and tries it with
 * the new binary, while the node keeps running. */
#include <czmq.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <fcntl.h>

#include "node/base/json_value.h"
#include "node/chain/session.h"
#include "node/command/control.h"
#include "node/command/upgrade.h"
#include "node/genesis/program.h"
#include "node/genesis/scratch.h"
#include "node/base/disk.h"
#include "node/binary/fetch.h"
#include "node/home/cosmovisor.h"
#include "node/home/places.h"
#include "node/backup/tree.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/upgrade.h"
#include "node/base/marked.h"

#define STEP_MS (6 * 3600 * 1000)
#define COPIES 5 /* tries to copy a database that is being written to */
#define MB 1000000
#define LOCK_TRIES 10
#define LOCK_AGENT_MS 10000
#define LOCK_QUIET_MS 1000
#define LOCK_POLL_MS 50
#define PASSED_TEXT "the new version makes blocks"

struct rehearsal {
    const char *name; /* borrowed from the command line */
    struct cosmovisor tree;
    char before[COSMOVISOR_PATH_MAX], after[COSMOVISOR_PATH_MAX]; /* the old and the new binary */
    bool is_confined;  /* the operator has not accepted the new one */
    bool only_exports; /* for the agent: REHEARSAL_VARIABLE */
};

/* Gives this process the lowest CPU priority and makes it the OOM killer's first choice, so that
 * the node comes first. */
static void lower_own_priority(void)
{
    FILE *file = fopen("/proc/self/oom_score_adj", "we");
    if (file) {
        (void)fputs("1000", file);
        (void)fclose(file);
    }
    (void)setpriority(PRIO_PROCESS, 0, 19);
}

/* --- exporting the present state --- */

/* Creates a node home with links to the real node's configuration and genesis, an empty data
 * folder, and no key. */
static bool create_scratch_home(const struct rehearsal *rehearsal, const char *home,
                                struct fault *fault)
{
    static const char *const files[] = {"config.toml", "app.toml", "client.toml", "genesis.json"};
    char from[COSMOVISOR_PATH_MAX], to[COSMOVISOR_PATH_MAX];
    snprintf(to, sizeof to, "%.4000s/config", home);
    bool good = mkdir(home, 0700) == 0 && mkdir(to, 0700) == 0;
    for (size_t i = 0; good && i < sizeof files / sizeof *files; i++) {
        snprintf(from, sizeof from, "%s/config/%s", rehearsal->tree.home, files[i]);
        snprintf(to, sizeof to, "%.4000s/config/%s", home, files[i]);
        good = access(from, F_OK) != 0 || symlink(from, to) == 0;
    }
    snprintf(to, sizeof to, "%.4000s/data", home);
    good = good && mkdir(to, 0700) == 0;
    return good || fault_set(fault, "%.250s: %s", to, strerror(errno));
}

/* Copies the node's application data to `home`, without CometBFT's databases and snapshots. */
static bool copy_application_data(const struct rehearsal *rehearsal, const char *home,
                                  struct fault *fault)
{
    char from[COSMOVISOR_PATH_MAX], to[COSMOVISOR_PATH_MAX];
    static const char *const without[] = {"blockstore.db", "cs.wal",   "evidence.db",
                                          "snapshots",     "state.db", "tx_index.db",
                                          "lost+found",    TREE_STORE, NULL};
    snprintf(from, sizeof from, "%s/data", rehearsal->tree.home);
    snprintf(to, sizeof to, "%.4000s/data", home);
    int OPENED old = disk_folder(from, fault);
    int OPENED new = old < 0 ? -1 : disk_folder(to, fault);
    const struct tree_copy copy = {old, new, .without = without};
    return new >= 0 && tree_copy(&copy, fault);
}

/* Copies the running node's data, and exports its state to the file `out` with the old binary. A
 * copy of live data can be inconsistent, so it tries several times. */
static bool export_state_from_copy(const struct rehearsal *rehearsal, const char *folder,
                                   const char *out, struct fault *fault)
{
    char home[COSMOVISOR_PATH_MAX];
    for (int i = 0; i < COPIES; i++) {
        snprintf(home, sizeof home, "%.200s/home%d", folder, i);
        const char *const argv[] = {rehearsal->before, "export", "--home", home, NULL};
        (void)unlink(out);
        if (create_scratch_home(rehearsal, home, fault) &&
            copy_application_data(rehearsal, home, fault) &&
            program_run_while_room(argv, home, out, STEP_MS, fault))
            return true;
    }
    return false;
}

/* --- the rehearsal --- */

/* Returns the file's size in bytes, or 0 if it is missing. */
static int64_t get_file_size(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 ? (int64_t)about.st_size : 0;
}

/* Runs a `stagger genesis` command with its output in FOLDER/NAME.log. If it fails, the fault is
 * that command's own message, which is already written for people. */
static bool run_stagger_subcommand(const char *const *argv, const char *folder, const char *name,
                                   struct fault *fault)
{
    char log[SCRATCH_MAX + 16];
    snprintf(log, sizeof log, "%s/%s.log", folder, name);
    if (program_run_logged(argv, folder, log, STEP_MS, fault))
        return true;
    const char *words = strstr(fault->text, "stagger genesis ");
    if (words)
        memmove(fault->text, words, strlen(words) + 1);
    return false;
}

/* Returns whether this host has lacked something, so that the error says nothing of the version. */
static bool is_host_to_blame(const char *error)
{
    static const char *const signs[] = {
        "pace left on device", "quota exceeded",  "disk is full",   "allocate memory",
        "out of memory",       "many open files", "already in use", "temporarily unavailable"};
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        if (strstr(error, signs[i]))
            return true;
    return false;
}

/* Returns COMMAND_FAILED for a rehearsal whose new binary has failed. If that ran in the sandbox,
 * it adds this to the error, because the sandbox might be the cause. */
static int explain_new_binary_failure(struct command_call *call)
{
    const struct rehearsal *rehearsal = call->wishes;
    const struct fault why = call->fault;
    if (is_host_to_blame(why.text))
        return COMMAND_FAILED;
    if (!rehearsal->is_confined)
        return command_fail(call, COMMAND_FAILED, REHEARSAL_FAILED_TEXT "%s", why.text);
    return command_fail(call, COMMAND_FAILED,
                        "the binary is not accepted yet, so the agent repeats this after `stagger "
                        "upgrade go`; in the sandbox: %s",
                        why.text);
}

/* Returns which of the records that sekaid 0.4.13 leaves out are in the export at `path`. */
static uint32_t read_exported_modules(const char *path)
{
    struct fault unused;
    struct state *export = state_open(path, &unused);
    uint32_t modules = export ? unexported_find_in_export(export) : 0;
    state_close(&export);
    return modules;
}

/* Returns whether the settings are those of a host with a node. Otherwise, whatever answers at the
 * default addresses might not belong to this home, and is not asked. */
static bool has_chain_settings(const struct settings *settings)
{
    return !settings_is_default(settings, SETTING_CHAIN_NODE) ||
           !settings_is_default(settings, SETTING_CHAIN_KIND);
}

/* Prints which records the node has, and the export lacks. */
static void print_loss(const struct command_call *call, const char *export)
{
    struct fault unused;
    struct session *session = has_chain_settings(call->settings)
                                  ? session_open_any("upgrade rehearse", call->settings, &unused)
                                  : NULL;
    struct unexported result = session ? unexported_ask_now(session) : (struct unexported){0};
    session_close(&session);
    if (result.found != 0)
        result.found &= ~read_exported_modules(export);
    json_t *loss = unexported_describe(result, true);
    if (json_is_object(loss))
        print_line(stdout, "%s", in_text(loss, "text"));
    (void)fflush(stdout);
    json_decref(loss);
}

/* Exports the state, converts it into a genesis, and starts the new binary on it, all in `folder`.
 * Prints the time and disk space that this took, and returns the exit status. */
static int export_convert_and_check(struct command_call *call, const char *folder)
{
    const struct rehearsal *rehearsal = call->wishes;
    char export[SCRATCH_MAX + 16], genesis[SCRATCH_MAX + 16];
    const char self[] = "/proc/self/exe", *after = rehearsal->after;
    const char *sandbox = rehearsal->is_confined ? "--sandbox" : NULL;
    snprintf(export, sizeof export, "%s/export.json", folder);
    snprintf(genesis, sizeof genesis, "%s/genesis.json", folder);
    const char *const update[] = {self,  "genesis", "update", export,  "--program",
                                  after, "--out",   genesis,  sandbox, NULL};
    const char *const check[] = {self,        "genesis", "check", genesis,
                                 "--program", after,     sandbox, NULL};
    int64_t began_ms = zclock_mono();
    if (!export_state_from_copy(rehearsal, folder, export, &call->fault))
        return COMMAND_FAILED;
    int64_t exported_ms = zclock_mono();
    char list[UNEXPORTED_TEXT_MAX];
    if (rehearsal->only_exports) {
        printf("the export has: %s\n", unexported_list(read_exported_modules(export), list));
        return COMMAND_DONE;
    }
    if (!getenv(REHEARSAL_VARIABLE))
        print_loss(call, export);
    if (!run_stagger_subcommand(update, folder, "update", &call->fault))
        return explain_new_binary_failure(call);
    int64_t made_ms = zclock_mono();
    if (!run_stagger_subcommand(check, folder, "check", &call->fault))
        return explain_new_binary_failure(call);
    printf(PASSED_TEXT " with today's state: exported in %.1f s, turned into a "
                       "genesis in %.1f s, started in %.1f s; it needed %" PRId64 " MB of disk\n",
           (double)(exported_ms - began_ms) / 1000, (double)(made_ms - exported_ms) / 1000,
           (double)(zclock_mono() - made_ms) / 1000,
           (get_file_size(export) + get_file_size(genesis)) / MB + 1);
    return COMMAND_DONE;
}

/* Locks the open folder. If another rehearsal has it, such as the agent's, waits until that ends.
 * The agent's own waits only briefly, or it could begin just before the halt. */
static bool wait_for_lock(int place)
{
    int64_t limit_ms = getenv(REHEARSAL_VARIABLE) ? LOCK_AGENT_MS : STEP_MS;
    for (int64_t waited_ms = 0; flock(place, LOCK_EX | LOCK_NB) != 0; waited_ms += LOCK_POLL_MS) {
        if (errno != EWOULDBLOCK || waited_ms > limit_ms)
            return false;
        if (waited_ms == LOCK_QUIET_MS)
            stderr_say("upgrade rehearse", "note: waiting for a rehearsal that is already running");
        zclock_sleep(LOCK_POLL_MS);
    }
    return true;
}

/* Creates and locks the rehearsal's folder, so that only one runs at a time. A rehearsal that ends
 * removes the folder, so this can take several tries. Returns the locked descriptor, or -1 with a
 * fault. */
static int lock_work_folder(const char *path, struct fault *fault)
{
    struct stat ours, there;
    for (int i = 0; i < LOCK_TRIES; i++) {
        if (mkdir(path, 0700) != 0 && errno != EEXIST) {
            (void)disk_fault(path, fault);
            return -1;
        }
        int place = disk_folder(path, fault);
        if (place < 0)
            continue;
        bool is_locked = wait_for_lock(place);
        if (is_locked && fstat(place, &ours) == 0 && stat(path, &there) == 0 &&
            ours.st_ino == there.st_ino) {
            *fault = (struct fault){""};
            return place;
        }
        disk_close(&place);
        (void)fault_set(fault, "a rehearsal is already running");
        if (!is_locked)
            break;
    }
    return -1;
}

/* Marks the locked folder `path`, open as `place`, as a rehearsal's so that it can be removed
 * later. Then it removes what a killed rehearsal has left in it, and makes it TMPDIR. */
static bool reset_work_folder(int place, const char *path, const struct mark_owner *owner,
                              struct fault *fault)
{
    DIR *LISTED folder = opendir(path);
    bool good = true;
    if (!folder)
        return disk_fault(path, fault);
    if (!marked_write(place, "rehearsal", owner->data, fault))
        return fault_within(fault, path);
    for (const char *name; good && (name = disk_next(folder)) != NULL;)
        good = *name == '.' || marked_remove(AT_FDCWD, path, name, owner, fault);
    return good && setenv("TMPDIR", path, 1) == 0;
}

/* Runs the rehearsal in a folder next to the node's data, so that database tables can be
 * hard-linked instead of copied. Returns the exit status. */
static int rehearse_next_to_data(struct command_call *call, const char *home)
{
    char data[2100], path[2200];
    int status = COMMAND_FAILED;
    if (!place_data(home, data, sizeof data, &call->fault))
        return status;
    const struct mark_owner owner = {.data = data};
    place_next_to_data(data, "-rehearsal", path, sizeof path);
    int OPENED place = lock_work_folder(path, &call->fault);
    if (place >= 0 && reset_work_folder(place, path, &owner, &call->fault)) {
        status = command_scratch(call, export_convert_and_check, COMMAND_FAILED);
        (void)!marked_remove(AT_FDCWD, path, NULL, &owner, NULL);
    }
    return status;
}

/* Has this host's agent repeat its own rehearsal if that had a different result. The state or the
 * host has changed since then, and only the agent's result says whether the host is ready. */
static void update_agent_result(const struct command_call *call, bool has_passed)
{
    const struct rehearsal *rehearsal = call->wishes;
    json_t *status = NULL, *answer = NULL;
    struct fault unused;
    (void)control_status(call->settings, "upgrade rehearse", &status, &unused);
    const json_t *upgrade = json_object_get(status, "upgrade");
    const char *result = in_text(upgrade, "rehearsal");
    bool differs = strcmp(in_text(upgrade, "name"), rehearsal->name) == 0 && *result &&
                   strcmp(result, "under way") != 0 &&
                   (strstr(result, PASSED_TEXT) != NULL) != has_passed;
    const struct control_talk talk = {.command = "upgrade rehearse",
                                      .settings = call->settings,
                                      .timeout_ms = CONTROL_ANSWER_MS,
                                      .kept = &answer};
    if (differs && control_talk(&talk, json_pack("{s:s, s:s}", "command", "upgrade", "do",
                                                 "repeat-rehearsal")) == COMMAND_DONE)
        stderr_say("upgrade rehearse", "note: the agent had a different result, and rehearses "
                                       "again: see `stagger upgrade status`");
    json_decref(answer);
    json_decref(status);
}

static int run_upgrade_rehearse(struct command_call *call)
{
    struct rehearsal *rehearsal = call->wishes;
    struct cosmovisor *tree = &rehearsal->tree;
    lower_own_priority();
    const char *part = getenv(REHEARSAL_VARIABLE);
    rehearsal->only_exports = part && strcmp(part, "export") == 0;
    if (!rehearsal->name && !rehearsal->only_exports)
        return command_fail(
            call, COMMAND_FAILED,
            "--name is missing: the upgrade's name, as in `stagger upgrade status`");
    if (!cosmovisor_find(tree, call->settings, &call->fault) ||
        !cosmovisor_executable(tree, NULL, rehearsal->before, &call->fault) ||
        !cosmovisor_executable(tree, rehearsal->name, rehearsal->after, &call->fault))
        return COMMAND_FAILED;
    struct fault why;
    rehearsal->is_confined =
        !rehearsal->only_exports &&
        settings_choice(call->settings, SETTING_UPGRADE_MODE) != UPGRADE_AUTO &&
        fetch_is_from_plan(tree, rehearsal->name);
    if (rehearsal->is_confined &&
        !program_can_be_confined(rehearsal->after, tree->home, true, &why))
        return command_fail(call, COMMAND_FAILED,
                            "the binary is not accepted yet, and %s: the agent rehearses after "
                            "`stagger upgrade go`",
                            why.text);
    int status = rehearse_next_to_data(call, tree->home);
    if (!part && has_chain_settings(call->settings))
        update_agent_result(call, status == COMMAND_DONE);
    return status;
}

/* Declares that the command does not change the node's data, so it need not stay root for that. */
static struct command_needs list_needs(const struct command_call *call)
{
    (void)call;
    return (struct command_needs){.no_data = true};
}

static const struct command_input input = {
    .options =
        (const struct command_option[]){{"name", "NAME",
                                         "the name of the upgrade, as in `stagger upgrade "
                                         "status`",
                                         offsetof(struct rehearsal, name), .take = take_filled},
                                        {0}},
    .settings = (const enum setting[]){SETTING_PROCESS_HOME, SETTING_PROCESS_NAME,
                                       SETTING_UPGRADE_MODE, SETTING_COUNT},
    .wishes = sizeof(struct rehearsal),
    .rights = COMMAND_AS_HOME_OWNER,
    .list_needs = list_needs};

const struct command upgrade_rehearse = {
    "upgrade rehearse",
    "For KIRA's upgrades with a new genesis. Makes the genesis of a scheduled upgrade from the\n"
    "state that the node has now, starts the new version with it once, alone and offline, and\n"
    "prints how long that took and how much disk it needed. The node keeps running: its state is\n"
    "copied first, and the rehearsal runs at low priority. It leaves nothing on the disk. A\n"
    "downloaded binary runs in a sandbox, unless upgrade.mode is auto.",
    run_upgrade_rehearse, .input = &input};
