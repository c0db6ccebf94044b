/* Observes which executable the node runs (invariant `runs-installed`). An install has failed if
 * the very file of the previous version still runs, and the new version is a different one; or if
 * the node reports the previous version, the new binary names a different one, and nothing shows
 * that a new file runs. Whatever cannot be seen is no reason to go back. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/disk.h"
#include "node/backup/fingerprint.h"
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

/* Returns what `fingerprint_file` makes of the running executables, or 0. Some binaries start an
 * older one that they contain, so the driver's process counts together with the one that has the
 * databases. */
static uint64_t fingerprint_processes(const struct agent *agent,
                                      uint64_t (*fingerprint_file)(const char *path))
{
    char path[PROC_PATH_MAX];
    uint64_t holder = fingerprint_file(name_executable(find_lock_holder(agent), path));
    uint64_t first = fingerprint_file(name_executable(runtime_pid(agent->runtime), path));
    return holder == 0 || first == holder ? holder : holder + first;
}

/* Returns a number that changes with the running file, even if a copy replaces it; or 0. */
static uint64_t fingerprint_running(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    if (driver->is_parent || driver->takes_image)
        return runtime_find_volume_binary(agent->runtime).fingerprint;
    return fingerprint_processes(agent, disk_fingerprint_file);
}

/* Returns the fingerprint of the content that runs if the operator's commands can install it, or
 * 0. */
static uint64_t fingerprint_content(const struct agent *agent)
{
    return runtime_traits(agent->runtime)->reinit
               ? fingerprint_processes(agent, fingerprint_read_file)
               : 0;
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

static bool runs_new_content(const struct agent *agent)
{
    uint64_t before = agent->guard.naming.content_before, now = fingerprint_content(agent);
    return before != 0 && now != 0 && now != before;
}

enum report_verdict {
    REPORT_PROVES_NOTHING,
    REPORT_IS_OF_PREVIOUS,
    REPORT_IS_OF_CONTAINED, /* the new binary runs the previous release, which it contains */
};

/* Judges the version that the node reports. If the new binary would report the previous one too,
 * the installed binary is asked for its name. */
static enum report_verdict judge_report(struct agent *agent, const char *version)
{
    const char *reported = vitals_get_version(&agent->vitals);
    if (!runtime_traits(agent->runtime)->reinit || !*reported ||
        strcmp(reported, agent->guard.naming.reported_before) != 0 || runs_new_content(agent))
        return REPORT_PROVES_NOTHING;
    const char *name = guard_ask_version_name(agent, version);
    if (name && !version_name_differs(name, reported))
        return REPORT_PROVES_NOTHING;
    if (!version_name_is_ahead(name ? name : version, reported,
                               vitals_get_application(&agent->vitals)->app_version))
        return name ? REPORT_IS_OF_PREVIOUS : REPORT_PROVES_NOTHING;
    const char *installed = guard_ask_installed_name(agent);
    return name && installed && version_name_differs(name, installed) ? REPORT_IS_OF_PREVIOUS
                                                                      : REPORT_IS_OF_CONTAINED;
}

void guard_note_running_binary(struct agent *agent, bool at_once)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct guard_naming *naming = &agent->guard.naming;
    bool is_calm = agent->vitals.run.answers && agent->owner.life.stage == LIFE_PROVEN &&
                   !agent_node_is_upgrading(agent);
    if (at_once || agent->node.step != STEP_NONE)
        guard_forget_installed_name(agent);
    if (at_once || is_calm)
        memcpy(naming->reported_before, vitals_get_application(&agent->vitals)->version,
               sizeof naming->reported_before);
    if (!at_once && (!is_calm || zclock_mono() - trial->looked_ms < LOOK_MS))
        return;
    uint64_t running = fingerprint_running(agent), content = fingerprint_content(agent);
    trial->looked_ms = zclock_mono();
    if (running != 0)
        trial->record.ran_before = running;
    if (content != 0)
        naming->content_before = content;
}

const char *guard_find_ignored_install(struct agent *agent, const char *version)
{
    uint64_t before = agent->guard.trial.record.ran_before;
    if (!*version || requests_is_forced(&agent->owner.requests, version))
        return NULL;
    enum report_verdict report = judge_report(agent, version);
    if (report == REPORT_IS_OF_PREVIOUS)
        return "the node still reports the previous version: check your reinit, "
               "or pass --force if that is right";
    bool sees_only_contained = report == REPORT_IS_OF_CONTAINED && runtime_pid(agent->runtime) <= 0;
    if (before == 0 || sees_only_contained || fingerprint_running(agent) != before)
        return NULL;
    if (runtime_traits(agent->runtime)->takes_image)
        return "the container still starts the previous binary from its volume: replace it there, "
               "or pass --force to change only the image";
    return is_different_file(agent, version) ? "the node still runs the previous binary" : NULL;
}

bool guard_cannot_judge_image(const struct agent *agent)
{
    return (guard_is_at_upgrade(agent) || guard_has_reached_upgrade(agent)) &&
           runtime_find_volume_binary(agent->runtime).is_lasting;
}
