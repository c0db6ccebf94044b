/* Remembers what the latest patch has replaced, for a `stagger rollback` after its trial.
 *
 *           a patch passes        `rollback`          the previous version passes its own trial
 *     NONE ----------------> OPEN ----------> TAKEN ------------------------------------------> USED
 *                                               +-- with --restore --> RESTORING ---------------^ */
#include <string.h>

#include "node/guard/guard.h"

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

void guard_note_way_back(struct agent *agent)
{
    struct way_back *way = &agent->guard.trial.record.way_back;
    const struct request *request =
        requests_find_latest(&agent->owner.requests, agent->guard.trial.record.version);
    struct way_back next = {.stage = WAY_BACK_OPEN, .era = agent->owner.requests.era};
    const char *previous = runtime_previous(agent->runtime);
    if (guard_is_way_back_on_trial(agent)) {
        way->stage = WAY_BACK_USED;
        return;
    }
    if (!guard_is_patch_on_trial(agent))
        return;
    if (!*previous && way->era == next.era)
        previous = way->stage == WAY_BACK_USED ? way->previous : way->patch;
    if (!guard_can_roll_back(agent) || (request && request->owner == REQUEST_OF_PLAN))
        next.stage = WAY_BACK_CLOSED;
    text_fit(next.patch, sizeof next.patch, "%s", name_installed_version(agent));
    text_fit(next.previous, sizeof next.previous, "%s", previous);
    text_fit(next.backup, sizeof next.backup, "%s", runtime_get_backup_name(agent->runtime));
    *way = next;
}

void guard_reopen_trial(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    struct way_back *way = &record->way_back;
    if (!record->wants_return || !guard_is_way_back_queued(agent) ||
        !runtime_recall_way_back(agent->runtime, way->previous, way->backup))
        return;
    memcpy(record->version, way->patch, sizeof record->version);
    record->stage = TRIAL_INSTALLED;
    way->stage = WAY_BACK_RESTORING;
}
