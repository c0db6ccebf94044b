#include "node/runtime/rollback.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/durable.h"
#include "node/base/recent.h"
#include "node/base/record_file.h"
#include "node/base/marked.h"
#include "node/base/wake.h"
#include "node/runtime/early_backup.h"
#include "node/runtime/internal.h"
#include "node/runtime/node_progress.h"
#include "node/runtime/signer_watch.h"
#include "node/backup/config_copy.h"
#include "node/backup/reserve.h"
#include "node/backup/backup_run.h"
#include "node/home/places.h"
#include "node/backup/restore.h"
#include "node/backup/swap.h"
#include "node/backup/version_copy.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"

#define SAVED_SETTINGS "previous-settings"
#define UPKEEP_MS 60000
#define SIGNER_MS 500
/* for a patch that came without a turn, before it replaces the copy */
#define PATCH_PROVEN_MS 60000
#define COMPARED_MS 3600000 /* after which a version is compared with its copy again in any case */

struct rollback {
    struct runtime *runtime;
    const struct runtime_config *config;
    char saved_settings[PLACE_MAX];
    char name[BACKUP_NAME_MAX]; /* of the backup; "": there is none */
    char last[BACKUP_NAME_MAX]; /* a name that the next one must not have */
    /* the step in progress */
    const struct runtime_job *job; /* the runtime's */
    struct runtime_job stop;       /* for the driver, before files are copied or put back */
    bool is_stopping;
    bool returns;                       /* to the previous version */
    bool is_copying;                    /* `run` makes the backup */
    bool has_noted;                     /* the name is from this step */
    char data_summary[BACKUP_TEXT_MAX]; /* what became of the data */
    struct backup_run *run;
    /* between steps */
    bool is_idle, was_on_trial, is_disk_full;
    uint64_t compared; /* the node's start and the copy that were last found to need no new one, */
    int64_t compared_ms; /* and when */
    struct wake *upkeep, *signer_tick;
    struct signer_watch signer;
    struct backup_run *tidy, *look, *version_copy;
    struct early_backup ahead;
};

/* --- the backup's name --- */

/* Loads the name of the backup that a rollback would restore: from the agent's journal
 * (runtime_kept()) with a driver that uses cosmovisor's tree, and otherwise from the
 * record, since those drivers need that slot themselves. */
static void load_backup_name(struct rollback *rollback)
{
    if (rollback->runtime->driver->keeps_tree)
        snprintf(rollback->name, sizeof rollback->name, "%.63s", runtime_kept(rollback->runtime));
    else
        record_load_text(rollback->config->dir, RECORD_BACKUP, rollback->name,
                         sizeof rollback->name);
    snprintf(rollback->last, sizeof rollback->last, "%s", rollback->name);
}

/* Sets rollback->name, and saves it where load_backup_name() finds it; "" means no backup. Returns
 * false if it cannot be saved. */
static bool save_backup_name(struct rollback *rollback, const char *name)
{
    snprintf(rollback->name, sizeof rollback->name, "%s", name);
    return rollback->runtime->driver->keeps_tree
               ? runtime_keep(rollback->runtime, name)
               : record_save_part(rollback->config->dir, RECORD_BACKUP, json_string(name), NULL);
}

const char *runtime_get_backup_name(const struct runtime *runtime)
{
    return runtime->rollback ? runtime->rollback->name : "";
}

/* Returns whether a snapshot is on trial, or is given up. The data that it has replaced are its
 * backup. */
static bool is_change_of_data(const struct runtime *runtime)
{
    return runtime->rollback && runtime->config.facts->life->subject == LIFE_OF_DATA;
}

bool runtime_has_backup(const struct runtime *runtime)
{
    return *runtime_get_backup_name(runtime) != '\0' || is_change_of_data(runtime);
}

bool rollback_has_settings(const struct rollback *rollback)
{
    RIGHTS_OF_AGENT(rollback->config->dir);
    return access(rollback->saved_settings, F_OK) == 0;
}

/* The settings are renamed first, so that half of them never look complete. */
bool rollback_forget(struct rollback *rollback)
{
    RIGHTS_OF_AGENT(rollback->config->dir);
    char part[PLACE_MAX + 8];
    snprintf(part, sizeof part, "%s.part", rollback->saved_settings);
    if (marked_remove(AT_FDCWD, part, NULL, &marked_duplicate, NULL) &&
        rollback_has_settings(rollback) && rename(rollback->saved_settings, part) == 0)
        (void)!marked_remove(AT_FDCWD, part, NULL, &marked_duplicate, NULL);
    return !*rollback->name || save_backup_name(rollback, "");
}

bool runtime_recall_way_back(struct runtime *runtime, const char *previous, const char *backup)
{
    return runtime_save_note(runtime, runtime->target, previous, "") &&
           rollback_forget(runtime->rollback) && save_backup_name(runtime->rollback, backup);
}

/* --- what there is to keep --- */

static bool is_on_trial(const struct rollback *rollback)
{
    return life_keeps_previous(rollback->config->facts->life);
}

static const char *get_home(const struct rollback *rollback)
{
    return place_home(rollback->config->settings);
}

bool runtime_makes_backups(const struct runtime *runtime)
{
    const char *home = runtime->rollback ? get_home(runtime->rollback) : NULL;
    char path[PLACE_MAX];
    uint32_t count = 0;
    snprintf(path, sizeof path, "%s/data", home ? home : "");
    bool there = home && (access(path, F_OK) == 0 || errno == EACCES);
    return there && backup_count(runtime->config.settings, &count, NULL) && count > 0;
}

/* Returns whether the installed version's folder differs from the copy that the agent has saved. An
 * upgrade's binary that is replaced after its height is no patch: nothing returns from there. */
static bool is_patched(const struct runtime *runtime)
{
    struct cosmovisor tree;
    return !runtime->config.facts->at_height && runtime_find_tree(runtime, &tree) &&
           version_is_patched(&tree, runtime_installed(runtime));
}

bool runtime_leads_back(const struct runtime *runtime)
{
    return *runtime->previous &&
           (strcmp(runtime->previous, runtime_installed(runtime)) != 0 || is_patched(runtime));
}

/* With cosmovisor's tree, the target's binary has to exist, or for "" and the current version, its
 * files must have been replaced in place. */
bool runtime_changes_version(const struct runtime *runtime, const char *target)
{
    struct cosmovisor tree;
    char path[COSMOVISOR_PATH_MAX];
    if (!runtime_find_tree(runtime, &tree))
        return runtime->rollback && *target && strcmp(target, runtime_installed(runtime)) != 0;
    if (!*target || cosmovisor_is_current(&tree, target))
        return is_patched(runtime);
    return cosmovisor_binary(&tree, target, path, NULL);
}

static bool needs_backup(const struct runtime *runtime, const char *target)
{
    return runtime_makes_backups(runtime) && runtime_changes_version(runtime, target);
}

/* --- work on a thread --- */

static void on_progress(void *owner, int percent, const char *text)
{
    runtime_progress(((struct rollback *)owner)->runtime, percent, "%s", text);
}

/* Returns the basic configuration for a backup job on a thread, which calls done() at its end. */
static struct backup_run_config describe_run(struct rollback *rollback, runtime_run_done *done)
{
    return (struct backup_run_config){.loop = rollback->config->loop,
                                      .settings = rollback->config->settings,
                                      .owner = rollback,
                                      .done = done};
}

/* --- between steps --- */

static void on_tidied(void *owner, bool ok, const char *text)
{
    if (!ok)
        runtime_note(((struct rollback *)owner)->runtime, "an old backup cannot be removed: %s",
                     text);
}

/* Starts removing old backups on a thread, unless that is in progress or no backups are wanted.
 * `sacrifice` says what else can go from a full disk. The node can run meanwhile, as large files
 * take a while. */
static void tidy_backups(struct rollback *rollback, enum backup_sacrifice sacrifice)
{
    struct backup_run_config config = describe_run(rollback, on_tidied);
    const char *older = life_get_older_backup(rollback->config->facts->life);
    config.sacrifice = sacrifice;
    if (!rollback->tidy && runtime_makes_backups(rollback->runtime))
        (void)!backup_run(&rollback->tidy, &config, BACKUP_TIDY, *older ? older : rollback->name,
                          NULL);
}

/* Removes a backup if the node's disk is full, since the node would stop otherwise. The one from
 * before an unproven upgrade stays: a migration that has filled the disk can have ruined the
 * data. */
static void make_room(struct rollback *rollback)
{
    char data[PLACE_MAX];
    bool was_full = rollback->is_disk_full;
    const struct life *life = rollback->config->facts->life;
    bool keeps_latest = life->stage == LIFE_FINAL && (life->is_upgraded || *rollback->name);
    if (!runtime_makes_backups(rollback->runtime))
        return;
    snprintf(data, sizeof data, "%s/data", get_home(rollback));
    rollback->is_disk_full = backup_is_full(data);
    if (rollback->is_disk_full && !was_full)
        runtime_note(rollback->runtime, "the disk is full: %s",
                     keeps_latest
                         ? "make room; the latest backup stays until the upgrade has succeeded"
                         : "the oldest backup of the data, if there is one, is removed");
    if (rollback->is_disk_full)
        tidy_backups(rollback, keeps_latest ? BACKUP_SACRIFICE_OLDER : BACKUP_SACRIFICE_ANY);
}

/* Sets disk space aside for a restore (node/backup/reserve.h) if backups are wanted and none is
 * reserved: a restore has used it, or the backups are from cosmovisor or an earlier release. */
static void renew_reserve(const struct rollback *rollback)
{
    struct backup backup;
    if (runtime_makes_backups(rollback->runtime) &&
        backup_open_home(&backup, rollback->config->settings, NULL) &&
        !backup_has_reserve(&backup) && !swap_has_record(backup.tree.home))
        backup_reserve_room(&backup);
}

/* Returns a number that changes when the version's copy or its binary does, or 0 without a copy. */
static uint64_t stamp_copy(const struct cosmovisor *tree, const char *version)
{
    char copy[COSMOVISOR_PATH_MAX], binary[2 * COSMOVISOR_PATH_MAX];
    if (!version_copy_find(tree, version, copy))
        return 0;
    text_fit(binary, sizeof binary, "%s/bin/%s", copy, tree->name);
    return disk_stamp_path(copy) + disk_stamp_path(binary);
}

/* Only a start or a change of the copy can turn the answer from no to yes, so the folders are
 * walked once after each. The hourly walk finds damage deep in the copy. */
static bool is_copy_outdated(struct rollback *rollback, const struct cosmovisor *tree,
                             const char *version)
{
    const int64_t start_ms = version_read_start_ms(tree);
    if (zclock_time() - start_ms < PATCH_PROVEN_MS || !rollback->config->facts->is_in_sync)
        return false;
    const uint64_t compared = (uint64_t)start_ms + stamp_copy(tree, version);
    if ((compared == rollback->compared && is_recent(rollback->compared_ms, COMPARED_MS)) ||
        !runtime_sees_node(rollback->runtime))
        return false;
    if (version_is_patched(tree, version) && version_has_run(tree))
        return true;
    rollback->compared = compared;
    rollback->compared_ms = zclock_mono();
    return false;
}

/* Starts saving a copy of the running version's folder for a rollback, if there is none or the node
 * has run for a minute with changed files and is in sync. If that fails, a rollback finds the
 * previous version by its name. */
static void refresh_version_copy(struct rollback *rollback)
{
    const struct backup_run_config config = describe_run(rollback, NULL);
    const char *version = runtime_installed(rollback->runtime);
    struct cosmovisor tree;
    char path[COSMOVISOR_PATH_MAX];
    const struct life *life = rollback->config->facts->life;
    bool is_awaited = life_returns_in_place(life) && life->way_back.stage == WAY_BACK_TAKEN;
    if (rollback->version_copy || is_awaited || !runtime_find_tree(rollback->runtime, &tree))
        return;
    if (is_copy_outdated(rollback, &tree, version) || !version_copy_find(&tree, version, path))
        (void)!backup_run(&rollback->version_copy, &config, BACKUP_COPY_VERSION, NULL, NULL);
    else
        version_copy_remove_for_trial(&tree);
}

/* Starts saving a copy of the folder of the version on trial, since it can be patched before it has
 * passed. */
static void copy_version_on_trial(struct rollback *rollback)
{
    const struct backup_run_config config = describe_run(rollback, NULL);
    struct cosmovisor tree;
    if (!rollback->version_copy && runtime_find_tree(rollback->runtime, &tree) &&
        version_needs_trial_copy(&tree, runtime_installed(rollback->runtime)))
        (void)!backup_run(&rollback->version_copy, &config, BACKUP_COPY_VERSION_ON_TRIAL, NULL,
                          NULL);
}

/* Reserves disk space for a restore, saves the running version's folder, and removes a backup from
 * a full disk, every minute between turns. While a new version is on trial, the backup and the
 * previous version's copy stay, since a rollback needs them. */
static void on_upkeep(void *owner)
{
    struct rollback *rollback = owner;
    wake_set(rollback->upkeep, UPKEEP_MS);
    if (!rollback->is_idle)
        return;
    renew_reserve(rollback);
    if (is_on_trial(rollback)) {
        copy_version_on_trial(rollback);
        return;
    }
    refresh_version_copy(rollback);
    make_room(rollback);
}

/* Copies the operator's change of the remote signer into the saved settings, so that a rollback
 * keeps it. */
static void follow_signer(struct rollback *rollback)
{
    const char *home = get_home(rollback);
    struct fault fault;
    if (!home || !rollback_has_settings(rollback))
        return;
    const struct signer_sight now = {.is_up = runtime_health(rollback->runtime) == RUNTIME_UP,
                                     .pid = node_progress_find_lock_holder(home),
                                     .exits = runtime_falls(rollback->runtime),
                                     .height = rollback->config->facts->shown};
    if (!signer_watch_sees_change(&rollback->signer, home, now))
        return;
    RIGHTS_OF_AGENT(rollback->config->dir);
    if (!config_set_saved_signer(rollback->saved_settings, rollback->signer.signer, &fault))
        runtime_note(rollback->runtime, "a rollback would return the previous remote signer: %s",
                     fault.text);
}

static void on_signer_tick(void *owner)
{
    struct rollback *rollback = owner;
    follow_signer(rollback);
    if (is_on_trial(rollback))
        wake_set(rollback->signer_tick, SIGNER_MS);
}

void rollback_idle(struct rollback *rollback, bool idle)
{
    bool has_passed = rollback->was_on_trial && !is_on_trial(rollback);
    if (idle && (!rollback->is_idle || has_passed) && rollback->upkeep)
        wake_set(rollback->upkeep, 0);
    if (is_on_trial(rollback) && !rollback->was_on_trial && rollback->signer_tick)
        wake_set(rollback->signer_tick, 0);
    rollback->is_idle = idle;
    rollback->was_on_trial = is_on_trial(rollback);
}

/* Continues with the driver's check of the target if a backup can be made. Otherwise the check
 * fails. */
static void on_backup_checked(void *owner, bool ok, const char *text)
{
    struct runtime *runtime = ((struct rollback *)owner)->runtime;
    if (ok)
        runtime->driver->check(runtime->state, runtime->checked_target);
    else
        runtime_checked(runtime, false, RUNTIME_NO_BACKUP, text);
}

/* A plain restart is never refused for want of a backup, even if the version's folder has
 * changed. */
void rollback_check(struct rollback *rollback)
{
    const struct backup_run_config config = describe_run(rollback, on_backup_checked);
    struct fault fault;
    const char *target = rollback->runtime->checked_target;
    backup_run_stop(&rollback->look);
    if (!needs_backup(rollback->runtime, target) || runtime_is_installed(rollback->runtime, target))
        on_backup_checked(rollback, true, "");
    else if (!backup_run(&rollback->look, &config, BACKUP_LOOK, NULL, &fault))
        on_backup_checked(rollback, false, fault.text);
}

void runtime_ahead(struct runtime *runtime, const char *target)
{
    if (runtime->phase == PHASE_IDLE && needs_backup(runtime, target))
        early_backup_start(&runtime->rollback->ahead, runtime, runtime->config.loop,
                           runtime->config.settings, target, runtime->rollback->last);
}

void runtime_begin_patch_backup(struct runtime *runtime)
{
    if (runtime->phase == PHASE_IDLE && needs_backup(runtime, runtime_target(runtime)))
        early_backup_start_for_patch(&runtime->rollback->ahead, runtime->config.loop,
                                     runtime->config.settings, runtime->rollback->last);
}

void runtime_drop_patch_backup(struct runtime *runtime)
{
    if (runtime->rollback)
        early_backup_drop_for_patch(&runtime->rollback->ahead, runtime->config.loop,
                                    runtime->config.settings);
}

/* --- before a version is installed --- */

/* Appends a clause about the data to the text with which the step will end. */
static void append_to_summary(struct rollback *rollback, const char *prefix, const char *text)
{
    size_t used = strlen(rollback->data_summary);
    if (*text)
        snprintf(rollback->data_summary + used, sizeof rollback->data_summary - used, "; %s%s",
                 prefix, text);
}

/* Returns whether the present step installs a different version, before which settings or data must
 * be backed up. That excludes a rollback, and a further version for one upgrade. An attempt keeps
 * the data itself. */
static bool must_back_up(const struct rollback *rollback)
{
    const struct runtime_job *job = rollback->job;
    bool keeps_settings = get_home(rollback) && !rollback->config->facts->at_height;
    if (job->upgrade)
        return job->step == STEP_REINIT && !job->back && get_home(rollback);
    return job->step == STEP_REINIT && !rollback->returns &&
           !(job->is_switch && life_awaits_upgrade(rollback->config->facts->life)) &&
           runtime_changes_version(rollback->runtime, job->target) &&
           (keeps_settings || runtime_makes_backups(rollback->runtime));
}

/* Continues with the driver's step after the backup, or fails the step if a required backup could
 * not be made. */
static void on_copied(void *owner, bool ok, const char *text)
{
    struct rollback *rollback = owner;
    bool is_needed =
        *rollback->name && !runtime_is_installed(rollback->runtime, rollback->job->target);
    if (!ok && !*rollback->name)
        runtime_note(
            rollback->runtime,
            "warning: the node's settings were not saved, so no rollback restores them: %s", text);
    if (!ok && rollback->has_noted)
        (void)save_backup_name(rollback, "");
    if (!ok && is_needed) {
        runtime_ended(rollback->runtime, false, RUNTIME_NO_BACKUP, text);
        return;
    }
    if (ok)
        append_to_summary(rollback, "the data before it are in ", rollback->name);
    else
        append_to_summary(rollback, "there is no backup of the previous version: ", text);
    runtime_drive(rollback->runtime);
}

/* Starts backing up the settings and data on a thread if the step needs that, and otherwise runs
 * the driver's step. The name is saved first, so that after a crash the agent finds the same
 * backup, complete or not. */
static void back_up_then_continue(struct rollback *rollback)
{
    const struct runtime_facts *facts = rollback->config->facts;
    struct backup_run_config config = describe_run(rollback, on_copied);
    struct fault fault;
    char name[BACKUP_NAME_MAX];
    if (!must_back_up(rollback)) {
        runtime_drive(rollback->runtime);
        return;
    }
    config.progress = on_progress;
    config.agent_dir = rollback->config->dir;
    config.saved_settings =
        facts->at_height && !rollback->job->upgrade ? NULL : rollback->saved_settings;
    config.node = (struct backup_node){.height = facts->shown, .health = facts->health};
    /* or the data are its predecessor's */
    if (rollback->runtime->driver->takes_image && facts->life->stage != LIFE_RETURNING)
        snprintf(config.node.version, sizeof config.node.version, "%s",
                 runtime_version(rollback->runtime));
    config.precedes_patch = true;
    rollback->is_copying = true;
    rollback->has_noted =
        !*rollback->name && !rollback->job->upgrade && runtime_makes_backups(rollback->runtime);
    if (rollback->has_noted) {
        early_backup_take_name(&rollback->ahead, rollback->last, name);
        memcpy(rollback->last, name, sizeof name);
    }
    if (rollback->has_noted && !save_backup_name(rollback, name))
        on_copied(rollback, false, "its name cannot be noted");
    else if (!backup_run(&rollback->run, &config, BACKUP_MAKE, rollback->name, &fault))
        on_copied(rollback, false, fault.text);
}

/* A restore is never interrupted: whatever is wanted next needs whole data. */
void rollback_hurry(struct rollback *rollback)
{
    if (!rollback->run || !rollback->is_copying)
        return;
    backup_run_stop(&rollback->run);
    if (rollback->has_noted)
        (void)save_backup_name(rollback, "");
    runtime_ended(rollback->runtime, false, "the backup was cancelled, and nothing is installed");
}

/* --- before the previous version returns --- */

/* Returns whether the present step must first restore saved data, settings or binaries: they exist,
 * and the previous version returns, or a further version replaces a failed one, whose data it must
 * not get. A binary that comes after the files are back is the operator's repair, and stays. */
static bool must_restore(const struct rollback *rollback)
{
    const struct runtime_job *job = rollback->job;
    bool replaces_failed =
        job->step == STEP_REINIT && rollback->config->facts->life->stage == LIFE_RETURNING;
    if (job->upgrade)
        return job->step == STEP_REINIT && job->back && rollback_has_settings(rollback);
    if (!(rollback->returns || replaces_failed))
        return false;
    return *rollback->name || rollback_has_settings(rollback) ||
           (*job->previous && !rollback->runtime->are_files_back && is_patched(rollback->runtime));
}

/* Forgets the restored backup and continues the step. A failed restore ends the step as failed,
 * unless the operator is installing a further version, and so has decided against the previous one,
 * and the restore has left nothing unfinished. */
static void on_restored(void *owner, bool ok, const char *text)
{
    struct rollback *rollback = owner;
    bool is_return = rollback->returns || rollback->job->back;
    if (!ok && (is_return || swap_is_pending(get_home(rollback)))) {
        runtime_ended(rollback->runtime, false, "the previous version cannot return: %s", text);
        return;
    }
    runtime_save_files_back(rollback->runtime, rollback->returns);
    append_to_summary(rollback,
                      ok ? "" : "the data stay as the other version has left them: ", text);
    if (ok && !rollback_forget(rollback))
        runtime_progress(rollback->runtime, -1,
                         "the backup's name stays noted: if this step is requested again, the data "
                         "are restored again");
    back_up_then_continue(rollback);
}

/* --- a snapshot --- */

static bool must_swap_data(const struct rollback *rollback)
{
    const enum coord_step_kind step = rollback->job->step;
    return is_change_of_data(rollback->runtime) && (step == STEP_REINIT || step == STEP_RESTORE);
}

/* The version stays, so the driver installs nothing, and runs no command that would. */
static void on_data_swapped(void *owner, bool ok, const char *text)
{
    struct rollback *rollback = owner;
    struct runtime *runtime = rollback->runtime;
    const bool returns = rollback->config->facts->life->stage == LIFE_RETURNING;
    if (!ok) {
        runtime_ended(runtime, false, "%s: %s",
                      returns ? "the previous data cannot return" : "the snapshot cannot be loaded",
                      text);
    } else if (!returns) {
        runtime_ended(runtime, true, "the snapshot is in place");
    } else {
        append_to_summary(rollback, "", "the previous data are back");
        runtime->job.only_starts = runtime->job.step == STEP_RESTORE;
        runtime->job.previous = "";
        back_up_then_continue(rollback);
    }
}

static void swap_data_then_continue(struct rollback *rollback)
{
    const struct runtime_facts *facts = rollback->config->facts;
    const bool returns = facts->life->stage == LIFE_RETURNING;
    struct backup_run_config config = describe_run(rollback, on_data_swapped);
    struct fault fault;
    config.keeps_wal = facts->keeps_wal;
    config.node.height = facts->shown;
    rollback->is_copying = false;
    if (!backup_run(&rollback->run, &config,
                    returns ? BACKUP_RETURN_FROM_SNAPSHOT : BACKUP_LOAD_SNAPSHOT, NULL, &fault))
        on_data_swapped(rollback, false, fault.text);
}

/* Starts restoring the previous version's files on a thread if the step needs that, and otherwise
 * goes on to back_up_then_continue(). */
static void restore_then_continue(struct rollback *rollback)
{
    const struct runtime_job *job = rollback->job;
    struct backup_run_config config = describe_run(rollback, on_restored);
    struct fault fault;
    if (must_swap_data(rollback)) {
        swap_data_then_continue(rollback);
        return;
    }
    if (!must_restore(rollback)) {
        if (rollback->returns)
            runtime_save_files_back(rollback->runtime, true);
        back_up_then_continue(rollback);
        return;
    }
    config.progress = on_progress;
    rollback->is_copying = false;
    config.agent_dir = rollback->config->dir;
    bool is_older =
        *rollback->name &&
        strcmp(rollback->name, life_get_older_backup(rollback->config->facts->life)) == 0;
    if (rollback_has_settings(rollback) || !(rollback->config->facts->at_height || is_older))
        config.saved_settings = rollback->saved_settings;
    config.version = rollback->returns && rollback->runtime->driver->keeps_tree && *job->previous
                         ? job->previous
                         : NULL;
    config.keeps_wal = rollback->config->facts->keeps_wal;
    config.node.height = rollback->config->facts->shown;
    config.is_only_if_changed =
        !job->upgrade && *job->previous && !runtime_leads_back(rollback->runtime);
    if (!backup_run(&rollback->run, &config, BACKUP_RESTORE, rollback->name, &fault))
        on_restored(rollback, false, fault.text);
}

/* --- steps --- */

/* Returns whether the node must be stopped before files are copied or restored. A restore always
 * stops it if the home is known, so that the signing state is checked between the stop and the
 * start. Commands do not tell that a boot has started the node since its stop, but its databases
 * do, unless this is the agent's first step and the node is still opening them. A boot that was the
 * installation itself leaves nothing to copy. */
static bool has_to_stop_first(const struct rollback *rollback, bool is_first_step)
{
    enum runtime_health health = runtime_health(rollback->runtime);
    bool runs = health == RUNTIME_UP || health == RUNTIME_STARTING;
    if (rollback->job->step == STEP_RESTORE)
        return get_home(rollback) != NULL;
    if (rollback->runtime->driver->runs_commands)
        runs = health != RUNTIME_DOWN && get_home(rollback) &&
               (is_first_step || node_progress_has_locked_databases(get_home(rollback))) &&
               !settings_bool(rollback->config->settings, SETTING_COMMAND_REBOOTS_HOST);
    return runs && (must_swap_data(rollback) || must_restore(rollback) || must_back_up(rollback));
}

/* Returns whether the stop before an installation has found no node, at which many commands
 * fail. */
static bool was_nothing_to_stop(const struct rollback *rollback)
{
    return rollback->runtime->driver->runs_commands && rollback->job->step != STEP_RESTORE &&
           !node_progress_has_locked_databases(get_home(rollback));
}

void rollback_step(struct rollback *rollback, const struct runtime_job *job)
{
    bool is_first_step = !rollback->job;
    bool names_previous = job->step == STEP_REINIT && *job->previous &&
                          strcmp(job->target, job->previous) == 0 &&
                          !runtime_is_installed(rollback->runtime, job->target);
    rollback->job = job;
    rollback->returns =
        !job->upgrade && !job->is_switch && (job->step == STEP_RESTORE || names_previous);
    if (rollback->config->facts->life->stage != LIFE_RETURNING)
        runtime_save_files_back(rollback->runtime, false);
    rollback->data_summary[0] = '\0';
    rollback->is_idle = false;
    follow_signer(rollback);
    rollback->signer = (struct signer_watch){.has_started = false};
    if (job->step == STEP_START && rollback->signer_tick)
        wake_set(rollback->signer_tick, SIGNER_MS);
    if (job->upgrade && *rollback->name) /* its data are from before the halt */
        (void)save_backup_name(rollback, "");
    if (job->step == STEP_STOP && !job->upgrade && !rollback->config->facts->is_restart &&
        !life_keeps_copies(rollback->config->facts->life))
        (void)rollback_forget(rollback);
    if (!has_to_stop_first(rollback, is_first_step)) {
        restore_then_continue(rollback);
        return;
    }
    rollback->stop = *job;
    rollback->stop.step = STEP_STOP;
    rollback->is_stopping = true;
    rollback->runtime->driver->step(rollback->runtime->state, &rollback->stop);
}

bool rollback_ended(struct rollback *rollback, bool ok, char *text, size_t room)
{
    enum coord_step_kind step = rollback->job->step;
    if (rollback->is_stopping) {
        rollback->is_stopping = false;
        if (!ok && !was_nothing_to_stop(rollback) &&
            !runtime_starts_anyway(rollback->runtime, text))
            return false; /* the step has failed, and is tried again */
        restore_then_continue(rollback);
        return true;
    }
    if (ok)
        snprintf(text + strlen(text), room - strlen(text), "%s", rollback->data_summary);
    if (ok && (step == STEP_RESTORE || (step == STEP_START && *rollback->name)))
        tidy_backups(rollback, BACKUP_SACRIFICE_OLDER);
    return false;
}

static bool is_hook_set(const struct rollback *rollback, enum setting hook)
{
    return hook != SETTING_COUNT && settings_given(rollback->config->settings, hook);
}

/* A binary's `pre-upgrade` changes the settings. The operator's commands and hooks can write
 * anywhere, so the likely disks are synced whole. The step has succeeded already, so a failure is
 * only reported. */
bool rollback_sync_step(const struct rollback *rollback, enum coord_step_kind step, uint64_t ticket)
{
    const char *home = get_home(rollback);
    struct fault fault;
    if (!home || (step != STEP_REINIT && step != STEP_RESTORE))
        return true;
    enum setting reinit = rollback->runtime->driver->reinit;
    bool has_run_commands = rollback->runtime->driver->runs_commands ||
                            (reinit != 0 && settings_given(rollback->config->settings, reinit)) ||
                            is_hook_set(rollback, runtime_step_hooks[step].pre) ||
                            is_hook_set(rollback, runtime_step_hooks[step].post);
    bool is_over = durable_sync_home(home, has_run_commands, ticket, &fault);
    if (is_over && *fault.text)
        runtime_note(rollback->runtime, "%s", fault.text);
    return is_over;
}

/* --- creation and destruction --- */

/* Finishes an interrupted restore. If that fails, the start of the node is refused with the
 * reason. */
static void settle_restore(const struct rollback *rollback)
{
    struct backup backup;
    if (get_home(rollback) && backup_open_home(&backup, rollback->config->settings, NULL))
        (void)!restore_settle(&backup, false, NULL);
}

struct rollback *rollback_create(struct runtime *runtime)
{
    const struct runtime_config *config = &runtime->config;
    if (!runtime->driver->starts)
        return NULL;
    struct rollback *rollback = calloc(1, sizeof *rollback);
    assert(rollback);
    rollback->runtime = runtime;
    rollback->config = config;
    rollback->upkeep = wake_create(config->loop, on_upkeep, rollback);
    rollback->signer_tick = wake_create(config->loop, on_signer_tick, rollback);
    snprintf(rollback->saved_settings, sizeof rollback->saved_settings, "%s/" SAVED_SETTINGS,
             config->dir);
    load_backup_name(rollback);
    runtime_load_files_back(runtime);
    settle_restore(rollback);
    return rollback;
}

void rollback_destroy(struct rollback **pointer)
{
    struct rollback *rollback = *pointer;
    if (!rollback)
        return;
    backup_run_stop(&rollback->run);
    backup_run_stop(&rollback->tidy);
    backup_run_stop(&rollback->look);
    backup_run_stop(&rollback->version_copy);
    early_backup_cancel(&rollback->ahead);
    backup_run_await_stopped();
    wake_destroy(&rollback->upkeep);
    wake_destroy(&rollback->signer_tick);
    free(rollback);
    *pointer = NULL;
}
