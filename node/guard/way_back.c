/* Remembers what the latest patch has replaced, for a `stagger rollback` after its trial.
 *
 *           a patch passes        `rollback`          the previous version passes its own trial
 *     NONE ----------------> OPEN ----------> TAKEN ------------------------------------------> USED
 *                                               +-- with --restore --> RESTORING ---------------^
 *
 * A patch that is undone during its trial leaves USED too, so that a late `rollback` goes no further. */
#include <string.h>

#include "node/guard/guard.h"
#include "node/backup/facts.h"

/* Returns the version that runs, or else the name that the operator's commands were given for it. */
static const char *name_installed_version(const struct agent *agent)
{
    const char *installed = runtime_installed(agent->runtime);
    return *installed ? installed : agent->guard.trial.record.version;
}

bool guard_is_way_back_on_trial(const struct agent *agent)
{
    const struct trial_record *record = &agent->guard.trial.record;
    return record->way_back.stage == WAY_BACK_TAKEN && guard_is_on_trial(agent) &&
           *record->version && strcmp(record->version, record->way_back.previous) == 0;
}

bool guard_is_way_back_queued(const struct agent *agent)
{
    const struct way_back *way = &agent->guard.trial.record.way_back;
    return way->stage == WAY_BACK_TAKEN && agent->core.memory.errand == ERRAND_REBOOT &&
           (*way->previous || agent->guard.trial.record.wants_return) &&
           strcmp(runtime_target(agent->runtime), way->previous) == 0;
}

bool guard_is_patch_on_trial(const struct agent *agent)
{
    return guard_has_previous_version(agent) &&
           (*agent->guard.trial.record.version || runtime_leads_back(agent->runtime));
}

/* Returns the way back from the version on trial. Where the driver cannot name the previous one, it
 * is what the earlier way back has left running. */
static struct way_back describe_way_back(const struct agent *agent, enum way_back_stage stage)
{
    const struct way_back *earlier = &agent->guard.trial.record.way_back;
    struct way_back way = {.stage = stage, .era = agent->owner.requests.era};
    const char *previous = runtime_previous(agent->runtime);
    if (!*previous && earlier->era == way.era)
        previous = earlier->stage == WAY_BACK_USED ? earlier->previous : earlier->patch;
    text_fit(way.patch, sizeof way.patch, "%s", name_installed_version(agent));
    text_fit(way.previous, sizeof way.previous, "%s", previous);
    text_fit(way.backup, sizeof way.backup, "%s", runtime_get_backup_name(agent->runtime));
    return way;
}

void guard_note_patch_kept(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    const struct request *request = requests_find_latest(&agent->owner.requests, record->version);
    bool is_upgrade = !guard_can_roll_back(agent) || (request && request->owner == REQUEST_OF_PLAN);
    const struct way_back way =
        describe_way_back(agent, is_upgrade ? WAY_BACK_CLOSED : WAY_BACK_OPEN);
    bool is_repeated = !*runtime_previous(agent->runtime) && strcmp(way.patch, way.previous) == 0;
    if (guard_is_way_back_on_trial(agent))
        record->way_back.stage = WAY_BACK_USED;
    else if (guard_is_patch_on_trial(agent) && !is_repeated)
        record->way_back = way;
}

void guard_note_patch_undone(struct agent *agent)
{
    struct way_back *way = &agent->guard.trial.record.way_back;
    if (guard_is_patch_on_trial(agent) && !guard_is_way_back_on_trial(agent) &&
        way->stage != WAY_BACK_RESTORING)
        *way = describe_way_back(agent, WAY_BACK_USED);
}

bool guard_read_backup(const struct agent *agent, const char *name, struct backup_node *node)
{
    struct backup backup;
    char path[PATH_MAX];
    if (!*name || !backup_open(&backup, agent->settings, NULL) ||
        !backup_find(&backup, name, path, NULL))
        return false;
    *node = backup_facts_read(path);
    return true;
}

void guard_reopen_trial(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    struct way_back *way = &record->way_back;
    struct backup_node node;
    if (!record->wants_return || !guard_is_way_back_queued(agent))
        return;
    if (!guard_read_backup(agent, way->backup, &node) ||
        !runtime_recall_way_back(agent->runtime, way->previous, way->backup)) {
        agent_say(agent, LEVEL_UNUSUAL, "%s cannot be restored any more: the present data stay",
                  way->backup);
        record->wants_return = false;
        return;
    }
    memcpy(record->version, way->patch, sizeof record->version);
    record->stage = TRIAL_INSTALLED;
    way->stage = WAY_BACK_RESTORING;
}
