/* Keeps what the previous version needs in order to return, and puts it back: its data, its
 * settings and its folder.
 *
 *     while it runs, and none is on trial   its folder is copied (version_copy.h)
 *     some blocks before a change           what can be copied of the data while the node runs (early_backup.h)
 *     REINIT of a different version         settings and data are copied --> driver
 *     START that has gone well              older backups are removed
 *     RESTORE                               driver stops the node --> all three return as one change (restore.h) --> driver
 *     REINIT or RESTORE of a snapshot       the data are swapped (snapshot_store.h); the driver only stops and starts
 *
 * This needs the node's home. If the data cannot be copied, nothing is installed; if they cannot be
 * put back, nothing is started. The backup's name is noted for the agent that continues after a
 * crash: in the journal, or in the record where the driver has a word there. The settings are in
 * DIR/previous-settings.
 */
#ifndef STAGGER_NODE_RUNTIME_ROLLBACK_H
#define STAGGER_NODE_RUNTIME_ROLLBACK_H

#include "node/runtime/runtime.h"

struct rollback;

/* Creates the runtime's rollback state, and finishes a restore that was interrupted. Returns NULL
 * if the agent starts no node. */
struct rollback *rollback_create(struct runtime *runtime);
void rollback_destroy(struct rollback **rollback);

/* Checks that a backup can be made if installing the runtime's checked target needs one, then lets
 * the driver check the target. The result goes to runtime_checked(). */
void rollback_check(struct rollback *rollback);

/* Begins a step of the driver, such as stop or install. If it changes the version, this first stops
 * the node, and restores or backs up its files on a thread. runtime_drive() then runs the driver's
 * part. A STOP forgets the previous backup, unless a version is on trial. */
void rollback_step(struct rollback *rollback, const struct runtime_job *job);

/* Handles the end of a driver's step. Returns true if that was only the stop that rollback_step()
 * has put first, and the real step now continues. Returns false if the step is over; after a
 * success it appends what became of the data to `text`, and after a start or restore it can begin
 * to remove old backups. */
bool rollback_ended(struct rollback *rollback, bool ok, char *text, size_t room);

/* Syncs what other programs have written in a step that changes the version. Call it after the
 * step's hooks, before it is recorded as done, and again with the same ticket of
 * durable_take_ticket() until it returns true. */
bool rollback_sync_step(const struct rollback *rollback, enum coord_step_kind step,
                        uint64_t ticket);

/* Cancels a backup in progress, and ends its step as failed. A restore continues. */
void rollback_hurry(struct rollback *rollback);

/* Deletes the saved settings of the previous version and forgets its backup's name, so that no
 * rollback restores them. The backup stays on disk. Returns false if that cannot be noted. */
bool rollback_forget(struct rollback *rollback);

/* Return whether the agent's folder has a copy of the previous version's config files. */
bool rollback_has_settings(const struct rollback *rollback);
bool runtime_has_saved_settings(const struct runtime *runtime);

/* Records whether the node is meant to run, with no turn or maintenance in progress. Only then does
 * the periodic upkeep work: it reserves disk space, saves the version's folder and frees a full
 * disk. It runs at once when that state begins, or a version passes its trial. */
void rollback_idle(struct rollback *rollback, bool idle);

#endif
