/* Observes which executable the node runs (invariant `runs-installed`). An install has failed if
 * the very file of the previous version still runs, and the new version is a different one; or if
 * the node reports the previous version, and the new binary names a different one. Whatever
 * cannot be seen is no reason to go back. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/disk.h"
#include "node/guard/guard.h"
#include "node/home/cosmovisor.h"
#include "node/home/places.h"

#define LOOK_MS 30000
#define PROC_PATH_MAX 32

static const char *name_executable(int pid, char path[PROC_PATH_MAX])
{
    snprintf(path, PROC_PATH_MAX, "/proc/%d/exe", pid);
    return path;
}

static int find_lock_holder(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home ? node_progress_find_lock_holder(home) : 0;
}

/* Returns a number that changes with the running executable, or 0. Some binaries start an older one
 * that they contain, so the driver's process counts together with the one that has the databases. */
static uint64_t fingerprint_running(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    char path[PROC_PATH_MAX];
    if (driver->is_parent || driver->takes_image)
        return runtime_find_volume_binary(agent->runtime).fingerprint;
    uint64_t holder = disk_fingerprint_file(name_executable(find_lock_holder(agent), path));
    uint64_t first = disk_fingerprint_file(name_executable(runtime_pid(agent->runtime), path));
    return holder == 0 || first == holder ? holder : holder + first;
}

/* Returns whether cosmovisor's folders have a binary for this version that is not the running one,
 * nor a copy of it. A script can start any other file. */
static bool is_different_file(const struct agent *agent, const char *version)
{
    struct cosmovisor tree;
    struct stat wanted, running;
    char path[COSMOVISOR_PATH_MAX], executable[PROC_PATH_MAX], start[8];
    if (!cosmovisor_find(&tree, agent->settings, NULL) ||
        !cosmovisor_binary(&tree, version, path, NULL))
        return false;
    disk_read_first_line(path, start, sizeof start);
    return strncmp(start, "\177ELF", 4) == 0 && stat(path, &wanted) == 0 &&
           stat(name_executable(find_lock_holder(agent), executable), &running) == 0 &&
           wanted.st_size != running.st_size;
}

static bool reports_previous_version(struct agent *agent, const char *version)
{
    const char *reported = sight_get_version(agent);
    if (!runtime_traits(agent->runtime)->reinit || !*reported ||
        strcmp(reported, agent->guard.naming.reported_before) != 0)
        return false;
    const char *name = guard_ask_version_name(agent, version);
    return name && version_name_differs(name, reported);
}

void guard_note_running_binary(struct agent *agent, bool at_once)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct guard_naming *naming = &agent->guard.naming;
    bool is_calm = agent->guard.progress.answers && agent->owner.life.stage == LIFE_PROVEN &&
                   !agent_is_upgrading(agent);
    if (at_once || is_calm)
        memcpy(naming->reported_before, agent->sight.version, sizeof naming->reported_before);
    if (!at_once && (!is_calm || zclock_mono() - trial->looked_ms < LOOK_MS))
        return;
    uint64_t running = fingerprint_running(agent);
    trial->looked_ms = zclock_mono();
    if (running != 0)
        trial->record.ran_before = running;
}

const char *guard_find_ignored_install(struct agent *agent, const char *version)
{
    uint64_t before = agent->guard.trial.record.ran_before;
    if (!*version || requests_is_forced(&agent->owner.requests, version))
        return NULL;
    if (reports_previous_version(agent, version))
        return "the node still reports the previous version: check your reinit, or pass --force if that is right";
    if (before == 0 || fingerprint_running(agent) != before)
        return NULL;
    if (runtime_traits(agent->runtime)->takes_image)
        return "the container still starts the previous binary from its volume: replace it there, "
               "or pass --force to change only the image";
    return is_different_file(agent, version) ? "the node still runs the previous binary" : NULL;
}
