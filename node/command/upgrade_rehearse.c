/* `stagger upgrade rehearse`: the genesis of an upgrade, made of today's state and tried on the new program, while the node runs. */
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

#include "node/command/upgrade.h"
#include "node/genesis/program.h"
#include "node/genesis/scratch.h"
#include "node/base/disk.h"
#include "node/program/fetch.h"
#include "node/runtime/cosmovisor.h"
#include "node/runtime/places.h"
#include "node/runtime/tree.h"
#include "node/upgrade/upgrade.h"
#include "node/base/marked.h"

#define STEP_MS (6 * 3600 * 1000)
#define COPIES 5 /* of a database that is written to meanwhile */
#define MB 1000000
#define TAKEN_MS 10000
#define TAKEN_LOOK_MS 50

struct rehearsal {
    const char *name; /* borrowed from the command line */
    struct cosmovisor tree;
    char before[COSMOVISOR_PATH_MAX], after[COSMOVISOR_PATH_MAX]; /* the programs */
    bool is_confined; /* the operator has not accepted the new one */
};

/* The node comes first: to the processor, and to the memory when that is short. */
static void give_way(void)
{
    FILE *file = fopen("/proc/self/oom_score_adj", "we");
    if (file) {
        (void)fputs("1000", file);
        (void)fclose(file);
    }
    (void)setpriority(PRIO_PROCESS, 0, 19);
}

/* --- today's state --- */

/* No key, and no data but the application's. */
static bool home_make(const struct rehearsal *rehearsal, const char *home, struct fault *fault)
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

static bool state_copy(const struct rehearsal *rehearsal, const char *home, struct fault *fault)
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

/* What is copied while it is written to may be of two moments; the next copy will do. */
static bool state_export(const struct rehearsal *rehearsal, const char *folder, const char *out,
                         struct fault *fault)
{
    char home[COSMOVISOR_PATH_MAX];
    for (int i = 0; i < COPIES; i++) {
        snprintf(home, sizeof home, "%.200s/home%d", folder, i);
        const char *const argv[] = {rehearsal->before, "export", "--home", home, NULL};
        (void)unlink(out);
        if (home_make(rehearsal, home, fault) && state_copy(rehearsal, home, fault) &&
            program_run_to(argv, home, out, STEP_MS, fault))
            return true;
    }
    return false;
}

/* --- all of it --- */

static int64_t size_of(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 ? (int64_t)about.st_size : 0;
}

/* One of our own commands, whose words are for people already. */
static bool ours(const char *const *argv, const char *folder, const char *name, struct fault *fault)
{
    char log[SCRATCH_MAX + 16];
    snprintf(log, sizeof log, "%s/%s.log", folder, name);
    if (program_run_to(argv, folder, log, STEP_MS, fault))
        return true;
    const char *words = strstr(fault->text, "stagger genesis ");
    if (words)
        memmove(fault->text, words, strlen(words) + 1);
    return false;
}

/* A failure in the sandbox can be the sandbox's. */
static int fail_with_new_version(struct command_call *call)
{
    const struct rehearsal *rehearsal = call->wishes;
    const struct fault why = call->fault;
    if (!rehearsal->is_confined)
        return COMMAND_FAILED;
    return command_fail(call, COMMAND_FAILED,
                        "the binary is not accepted yet, so the agent repeats this after `stagger "
                        "upgrade go`; in the sandbox: %s",
                        why.text);
}

static int rehearse(struct command_call *call, const char *folder)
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
    if (!state_export(rehearsal, folder, export, &call->fault))
        return COMMAND_FAILED;
    int64_t exported_ms = zclock_mono();
    if (!ours(update, folder, "update", &call->fault))
        return fail_with_new_version(call);
    int64_t made_ms = zclock_mono();
    if (!ours(check, folder, "check", &call->fault))
        return fail_with_new_version(call);
    printf("the new version makes blocks with today's state: exported in %.1f s, turned into a "
           "genesis in %.1f s, started in %.1f s; it needed %" PRId64 " MB of disk\n",
           (double)(exported_ms - began_ms) / 1000, (double)(made_ms - exported_ms) / 1000,
           (double)(zclock_mono() - made_ms) / 1000, (size_of(export) + size_of(genesis)) / MB + 1);
    return COMMAND_DONE;
}

/* One rehearsal at a time. One whose agent is gone ends in a moment, and its folder with it. -1 with a fault. */
static int place_take(const char *path, struct fault *fault)
{
    struct stat ours, there;
    for (int64_t end_ms = zclock_mono() + TAKEN_MS; zclock_mono() < end_ms;
         zclock_sleep(TAKEN_LOOK_MS)) {
        if (mkdir(path, 0700) != 0 && errno != EEXIST) {
            (void)disk_fault(path, fault);
            return -1;
        }
        int place = disk_folder(path, fault);
        if (place >= 0 && flock(place, LOCK_EX | LOCK_NB) == 0 && fstat(place, &ours) == 0 &&
            stat(path, &there) == 0 && ours.st_ino == there.st_ino)
            return place;
        disk_close(&place);
    }
    (void)fault_set(fault, "a rehearsal is already running");
    return -1;
}

/* What one has left that was killed with all its processes goes. */
static bool place_clear(int place, const char *path, const struct mark_owner *owner,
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

/* The copy is made beside the data: their tables are linked, not copied. */
static int work_beside(struct command_call *call, const char *home)
{
    char data[2100], path[2200];
    int status = COMMAND_FAILED;
    if (!place_data(home, data, sizeof data, &call->fault))
        return status;
    const struct mark_owner owner = {.data = data};
    place_next_to_data(data, "-rehearsal", path, sizeof path);
    int OPENED place = place_take(path, &call->fault);
    if (place >= 0 && place_clear(place, path, &owner, &call->fault)) {
        status = command_scratch(call, rehearse, COMMAND_FAILED);
        (void)!marked_remove(AT_FDCWD, path, NULL, &owner, NULL);
    }
    return status;
}

static int run(struct command_call *call)
{
    struct rehearsal *rehearsal = call->wishes;
    struct cosmovisor *tree = &rehearsal->tree;
    give_way();
    if (!rehearsal->name)
        return command_fail(
            call, COMMAND_FAILED,
            "--name is missing: the upgrade's name, as in `stagger upgrade status`");
    if (!cosmovisor_find(tree, call->settings, &call->fault) ||
        !cosmovisor_executable(tree, NULL, rehearsal->before, &call->fault) ||
        !cosmovisor_executable(tree, rehearsal->name, rehearsal->after, &call->fault))
        return COMMAND_FAILED;
    struct fault why;
    rehearsal->is_confined =
        settings_choice(call->settings, SETTING_UPGRADE_MODE) != UPGRADE_AUTO &&
        fetch_is_from_plan(tree, rehearsal->name);
    if (rehearsal->is_confined &&
        !program_can_be_confined(rehearsal->after, tree->home, true, &why))
        return command_fail(call, COMMAND_FAILED,
                            "the binary is not accepted yet, and %s: the agent rehearses after "
                            "`stagger upgrade go`",
                            why.text);
    return work_beside(call, tree->home);
}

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
    "Makes the genesis of a scheduled upgrade from the state that the node has now, starts the "
    "new\nversion with it once, alone and offline, and prints how long that took and how much disk "
    "it\nneeded. The node keeps running: its state is copied first, and the rehearsal runs at "
    "low\npriority. It leaves nothing on the disk. A downloaded binary runs in a sandbox, unless\nupgrade.mode is auto.",
    run, .input = &input};
