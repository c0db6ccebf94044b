/* Gathers what the life of a version (coord/life.h) is decided by. For each of its events it keeps
 * the budget and the list of failed versions in line, and saves the record. */
#include <string.h>

#include "node/backup/facts.h"
#include "node/backup/recorded.h"
#include "node/backup/version_copy.h"
#include "node/backup/fingerprint.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/guard/snapshot.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "proto/base/text.h"

/* --- the sight --- */

struct life_sight guard_gather_versions(const struct agent *agent)
{
    const struct runtime *runtime = agent->runtime;
    return (struct life_sight){.installed = runtime_installed(runtime),
                               .previous = runtime_previous(runtime),
                               .target = runtime_target(runtime),
                               .leads_back = runtime_leads_back(runtime),
                               .runs_commands = runtime_traits(runtime)->runs_commands,
                               .has_restore_command =
                                   settings_given(agent->settings, SETTING_COMMAND_RESTORE),
                               .is_version_of_switch = text_hash(agent->owner.life.version) ==
                                                       agent->guard.trial.record.switched_to};
}

static bool does_version_work(const struct agent *agent)
{
    return agent_is_follower(agent) ? agent->guard.trial.evidence.period.ms != 0
                                    : agent->guard.trial.record.has_signed_last;
}

static uint64_t fingerprint_image(const struct agent *agent)
{
    const char *image = runtime_version(agent->runtime);
    return *image ? text_hash(image) : 0;
}

struct life_sight guard_gather_life_sight(const struct agent *agent)
{
    const struct guard_trial *trial = &agent->guard.trial;
    const struct coord_memory *turn = &agent->core.memory;
    const char *version = agent->owner.life.version;
    const struct request *request = requests_find_latest(&agent->owner.requests, version);
    struct life_sight sight = guard_gather_versions(agent);
    sight.backup = runtime_get_backup_name(agent->runtime);
    sight.is_previous_installed = runtime_is_installed(agent->runtime, sight.previous);
    sight.is_version_installed = runtime_is_installed(agent->runtime, version);
    if (runtime_traits(agent->runtime)->takes_image && !sight.is_previous_installed)
        sight.content = fingerprint_image(agent); /* that shows even before the container runs */
    sight.is_reboot = turn->errand == ERRAND_REBOOT;
    sight.loads_snapshot = guard_wants_snapshot(agent);
    sight.has_turn_failed = turn->failed;
    sight.is_turn_offline = turn->state == COORD_OFFLINE;
    sight.is_in_maintenance = agent_is_in_maintenance(agent);
    sight.is_planned = request && request->owner == REQUEST_OF_PLAN;
    sight.works = does_version_work(agent);
    sight.has_fixed_node = guard_has_trial_fixed_node(agent);
    sight.has_passed = trial->verdict == VERDICT_PASSED && !turn->trial;
    sight.runs = agent->vitals.run.answers && agent->vitals.process.state != VITALS_PROCESS_DOWN;
    sight.era = agent->owner.requests.era;
    sight.has_chain_halted = vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_HALTED;
    sight.has_reached_upgrade = guard_has_reached_upgrade(agent);
    sight.was_upgrade_due = trial->record.was_upgrade_due;
    return sight;
}

uint64_t guard_fingerprint_folder(const struct agent *agent, const char *version)
{
    struct cosmovisor tree;
    char path[COSMOVISOR_PATH_MAX];
    if (!runtime_traits(agent->runtime)->keeps_tree ||
        !cosmovisor_find(&tree, agent->settings, NULL) ||
        !cosmovisor_binary(&tree, version, path, NULL))
        return 0;
    uint64_t content = fingerprint_read_version(path);
    return content ? content + text_hash(version) : 0;
}

/* Returns a fingerprint of what the node was last started with, or 0: the image's id, the binary in
 * cosmovisor's folders, or else that of the process that holds the databases. */
static uint64_t fingerprint_started_version(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    const char *version = runtime_version(agent->runtime), *home = place_home(agent->settings);
    struct cosmovisor tree;
    char path[COSMOVISOR_PATH_MAX];
    if (driver->takes_image)
        return fingerprint_image(agent);
    if (!driver->keeps_tree) {
        snprintf(path, sizeof path, "/proc/%d/exe",
                 home ? node_progress_find_lock_holder(home) : 0);
        return fingerprint_read_file(path);
    }
    if (!cosmovisor_find(&tree, agent->settings, NULL) ||
        !cosmovisor_binary(&tree, NULL, path, NULL))
        return 0;
    /* Only a content that is news needs the walk which shows that the node has it. */
    uint64_t content = fingerprint_read_version(path) + text_hash(version);
    return content == agent->owner.life.seen.content || version_has_run(&tree) ? content : 0;
}

/* A start changes no version, and one that keeps failing is in progress most of the time. */
void guard_look_at_version(struct agent *agent)
{
    bool is_changing = agent->node.step != STEP_NONE && agent->node.step != STEP_START;
    bool is_trial_paused = guard_is_on_trial(agent) && agent_is_in_maintenance(agent);
    if (!agent->runtime || is_changing || agent_node_or_chain_is_upgrading(agent))
        return;
    bool shows_content =
        !*runtime_installed(agent->runtime) || runtime_traits(agent->runtime)->is_parent;
    bool is_trial_watched = guard_is_on_trial(agent) && shows_content &&
                            agent->node.step == STEP_NONE && agent->core.memory.step == STEP_NONE;
    if (agent->owner.life.stage != LIFE_PROVEN && !is_trial_paused && !is_trial_watched)
        return;
    uint64_t content = is_trial_paused ? 0 : fingerprint_started_version(agent);
    if (!is_trial_paused && (content == 0 || content == agent->owner.life.seen.content))
        return;
    struct life_sight sight = guard_gather_life_sight(agent);
    sight.content = content;
    guard_take_event(agent, &sight, life_judge_rest(&agent->owner.life, &sight));
}

bool guard_is_patch_on_trial(const struct agent *agent)
{
    if (!agent->runtime || !guard_is_on_trial(agent))
        return false;
    const struct life_sight sight = guard_gather_versions(agent);
    return life_is_patch_on_trial(&agent->owner.life, &sight);
}

bool guard_is_plain_restart(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    if (!agent->runtime || !life_is_changing(life) || life->has_switched || life->wants_return)
        return false;
    const struct life_sight sight = guard_gather_versions(agent);
    return !*life->version && !*sight.target && !life_has_other_version(life, &sight) &&
           !runtime_has_backup(agent->runtime);
}

bool guard_is_patch_unreachable(const struct agent *agent)
{
    return !agent->vitals.run.answers && guard_is_patch_on_trial(agent);
}

bool guard_is_way_back_queued(const struct agent *agent)
{
    return agent->runtime &&
           life_is_way_back_queued(&agent->owner.life, runtime_target(agent->runtime),
                                   agent->core.memory.errand == ERRAND_REBOOT);
}

bool guard_is_new_version_silent(const struct agent *agent)
{
    const char *previous = runtime_previous(agent->runtime);
    return guard_is_on_trial(agent) && !does_version_work(agent) && *previous &&
           strcmp(previous, runtime_installed(agent->runtime)) != 0;
}

bool guard_read_backup(const struct agent *agent, const char *name, struct backup_node *node)
{
    struct backup backup;
    char path[PATH_MAX];
    if (!*name || !backup_open_recorded(&backup, agent->settings, agent_dir(agent), name, NULL) ||
        !backup_find(&backup, name, path, NULL))
        return false;
    *node = backup_facts_read(path);
    return true;
}

void guard_recall_way_back(struct agent *agent)
{
    struct life *life = &agent->owner.life;
    const struct way_back *way = &life->way_back;
    struct backup_node node;
    if (!life->wants_return || !guard_is_way_back_queued(agent))
        return;
    bool is_there = life_returns_in_place(life) ? runtime_changes_version(agent->runtime, "")
                                                : guard_read_backup(agent, way->backup, &node);
    if (is_there && runtime_recall_way_back(agent->runtime, way->previous, way->backup))
        return;
    agent_say(agent, LEVEL_UNUSUAL, "%s cannot be restored any more: the present %s stay",
              *way->backup ? way->backup : "the earlier binary", *way->backup ? "data" : "files");
    life->wants_return = false;
}

/* --- the versions that have failed --- */

bool guard_has_version_failed(const struct agent *agent, const char *version)
{
    const struct trial_record *record = &agent->guard.trial.record;
    for (size_t i = 0; *version && i < GUARD_FAILED_MAX; i++)
        if (strcmp(record->failed[i], version) == 0)
            return true;
    return false;
}

/* Puts the version first in the list of failed versions if it `has_failed`, or else removes it from
 * there. */
static void update_failed_versions(struct trial_record *record, const char *version,
                                   bool has_failed)
{
    char others[GUARD_FAILED_MAX][RUNTIME_TARGET_MAX] = {""};
    size_t count = 0;
    if (has_failed && *version)
        text_fit(others[count++], sizeof *others, "%s", version);
    for (size_t i = 0; i < GUARD_FAILED_MAX && count < GUARD_FAILED_MAX; i++)
        if (*record->failed[i] && strcmp(record->failed[i], version) != 0)
            memcpy(others[count++], record->failed[i], sizeof record->failed[i]);
    memcpy(record->failed, others, sizeof others);
}

/* --- the budget --- */

/* Returns the last block if the chain has halted, or might have: the node is stuck or has failed,
 * and no one is seen to continue. Returns 0 otherwise. */
static uint64_t find_halt_height(const struct agent *agent)
{
    enum verdict_chain chain = vitals_judge_chain(&agent->vitals);
    bool is_stuck = (agent->vitals.run.answers && vitals_is_node_stalled(&agent->vitals)) ||
                    vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE ||
                    vitals_is_crashing(&agent->vitals);
    bool has_halted = chain == VERDICT_CHAIN_HALTED || (chain == VERDICT_CHAIN_UNKNOWN && is_stuck);
    return has_halted ? vitals_find_head(&agent->vitals) : 0;
}

/* Records the limit of missed blocks and the halt-height of the change for which the node is
 * stopped. A trial that continues keeps its count. */
static void account_for_change(struct agent *agent, enum life_event event)
{
    struct trial_record *record = &agent->guard.trial.record;
    uint64_t halt_height = halt_settings_read_height(agent->settings);
    bool is_first_try = agent->core.memory.attempts == 0;
    if (!guard_trial_awaits_chain(agent))
        agent->guard.trial.patched_at = find_halt_height(agent);
    if (life_begins_change(&agent->owner.life, event)) {
        guard_begin_budget(agent);
        guard_note_running_binary(agent, true);
        guard_reserve_disk_space(agent);
    } else if (event == LIFE_STOP_FOR_REPLACEMENT && is_first_try) {
        if (!runtime_has_backup(agent->runtime)) /* as after a plain restart: one is made now */
            guard_note_health(agent);
        guard_reinstate_budget(agent);
        guard_note_running_binary(agent, true);
        guard_reserve_disk_space(agent); /* the previous rollback can have used it */
    } else if (agent->owner.life.stage == LIFE_REQUESTED && !record->is_waived && is_first_try) {
        guard_reinstate_budget(agent); /* the request can have replaced one that waived it */
    }
    if (record->is_waived)
        record->account.budget = VERDICT_NO_BUDGET;
    if (halt_height > 0 && halt_height >= vitals_get_height(&agent->vitals) &&
        record->last_height == 0)
        record->last_height = halt_height;
}

/* --- events --- */

/* Notes what the event, which has changed the record from `earlier`, says about its version. A
 * version whose signer is away has not failed. */
static void note_outcome(struct agent *agent, const struct life_sight *sight, enum life_event event,
                         const struct life *earlier)
{
    struct trial_record *record = &agent->guard.trial.record;
    const struct life *life = &agent->owner.life;
    const enum life_stage before = earlier->stage;
    const bool was_of_data = earlier->subject == LIFE_OF_DATA;
    bool has_run = before == LIFE_ON_TRIAL || life_takes_way_back(event);
    bool is_given_up = life->stage == LIFE_RETURNING && (has_run || before != LIFE_RETURNING);
    bool is_other = has_run && !was_of_data && life_has_other_version(life, sight);
    if (is_given_up && (is_other || was_of_data))
        record->given_up_at = record->counted;
    if (is_given_up || event == LIFE_PASSES)
        update_failed_versions(record, life->version,
                               is_given_up && is_other && !vitals_is_signer_away(&agent->vitals));
    if (event == LIFE_PASSES && is_other)
        agent_say(agent, LEVEL_INFO, "the new version has passed its trial, and stays%s",
                  settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON)
                      ? "; " GUARD_SIGNATURE_PROVES_NOTHING
                      : "");
    if (event == LIFE_INSTALLED_BY_HAND && life_runs_own_version(life, sight->era))
        agent_say(
            agent, LEVEL_INFO,
            "the node was started with a version that the agent has not installed, and that stays");
    if (event == LIFE_PREVIOUS_IS_BACK)
        record->is_unrestored = runtime_is_unrestored(agent->runtime);
    if (event == LIFE_SWITCH || event == LIFE_LAUNCH || event == LIFE_REPLACED_BY_HAND)
        record->switched_to = text_hash(sight->target);
}

/* Returns whether no rollback may lead beyond the files with which the node was last started. An
 * upgrade's version is final, and so is the one that a rollback has brought back: a binary that
 * they have replaced is one that has failed. And a patch returns to what has worked just before it,
 * however short that time was. */
static bool are_started_files_final(const struct agent *agent, const struct life_sight *sight,
                                    enum life_event event)
{
    const struct life *life = &agent->owner.life;
    return life_awaits_upgrade(life) || event == LIFE_PREVIOUS_IS_BACK ||
           event == LIFE_RESTORED_BY_HAND ||
           (life_begins_change(life, event) && agent->node.facts.is_in_sync &&
            !runtime_is_installed(agent->runtime, sight->target));
}

/* A new stage or installation discards the verdict. */
void guard_take_event(struct agent *agent, const struct life_sight *sight, enum life_event event)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct life *life = &agent->owner.life;
    const struct life before = *life;
    bool is_accounted = life_begins_change(life, event) || event == LIFE_STOP_FOR_CHANGE ||
                        event == LIFE_STOP_FOR_REPLACEMENT;
    if (agent->runtime && event != LIFE_NO_EVENT && are_started_files_final(agent, sight, event))
        runtime_forget_replaced_files(agent->runtime);
    if (is_accounted)
        account_for_change(agent, event);
    if (event == LIFE_INSTALL && agent->core.memory.attempts == 0)
        guard_note_genesis(agent);
    life_take_event(life, sight, event);
    note_outcome(agent, sight, event, &before);
    const bool loads = life->subject == LIFE_OF_DATA && before.subject != LIFE_OF_DATA;
    if (loads)
        guard_note_replaced_data(agent);
    if (loads ||
        (event == LIFE_INSTALL && *life->version && strcmp(life->version, before.version) != 0))
        trial->record.has_signed_last = false;
    bool is_new =
        life->stage != before.stage || event == LIFE_INSTALL || life_takes_way_back(event);
    if (is_new) {
        trial->verdict = VERDICT_OPEN;
        trial->is_proven = trial->was_paused = false;
        trial->signs_since.ms = 0;
    }
    if (event == LIFE_UPGRADE_IS_INSTALLED || event == LIFE_UPGRADE_IS_FOUND)
        trial->proof_height = guard_find_proof_height(agent);
    if (is_new || is_accounted || event >= LIFE_UPGRADE_IS_NEEDED ||
        life->seen.content != before.seen.content || life->has_started != before.has_started ||
        life->has_switched != before.has_switched)
        guard_save_trial(agent);
}

bool guard_note_upgrade(struct agent *agent, enum life_event event,
                        const struct life_upgrade *upgrade, struct fault *fault)
{
    const struct life before = agent->owner.life;
    const struct life_sight sight = {.installed = "",
                                     .target = agent->runtime ? runtime_target(agent->runtime) : "",
                                     .upgrade = *upgrade};
    guard_take_event(agent, &sight, event);
    if (!fault || event == LIFE_NO_EVENT || !agent->guard.trial.is_unsaved)
        return true;
    agent->owner.life = before;
    return fault_set(fault, GUARD_CANNOT_NOTE_UPGRADE);
}
