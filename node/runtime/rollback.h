/* Keeps what the previous version needs in order to return, and puts it back: its data, its settings and its folder.
 *
 *     while it runs, and none is on trial   its folder is copied (version_copy.h)
 *     some blocks before a change           what can be copied of the data while the node runs (early_backup.h)
 *     REINIT of a different version         settings and data are copied --> driver
 *     START that has gone well              older backups are removed
 *     RESTORE                               driver stops the node --> all three return as one change (restore.h) --> driver
 *
 * This needs the node's home. If the data cannot be copied, nothing is installed; if they cannot be put back, nothing is started. The
 * backup's name is noted for the agent that continues after a crash: in the journal, or in DIR/turn-backup where the driver has a word
 * there. The settings are in DIR/previous-settings.
 */
#ifndef STAGGER_NODE_RUNTIME_ROLLBACK_H
#define STAGGER_NODE_RUNTIME_ROLLBACK_H

#include "node/runtime/runtime.h"

struct rollback;

/* Creates the runtime's rollback state, and finishes a restore that was interrupted. Returns NULL
 * if the agent starts no node. What `config` points to is borrowed. */
struct rollback *rollback_create(struct runtime *runtime, const struct runtime_driver *driver,
                                 const struct runtime_config *config);
void rollback_destroy(struct rollback **rollback);

/* Checks that a backup can be made if installing `target` needs one, then lets the driver check the
 * target. The result goes to runtime_checked(). */
void rollback_check(struct rollback *rollback, void *driver, const char *target);

/* Makes the backup or does the restore that a step needs before the driver's part, and then calls
 * runtime_drive(). */
void rollback_step(struct rollback *rollback, void *driver, const struct runtime_job *job);

/* Handles the end of a driver's step. Returns true if that was the stop before a backup or restore,
 * so that the step itself continues. Otherwise it appends to `text` what became of the data. */
bool rollback_ended(struct rollback *rollback, bool ok, char *text, size_t room);

/* Cancels a backup in progress, and ends its step as failed. A restore continues. */
void rollback_hurry(struct rollback *rollback);

/* Begins the backup for a target while the node still runs. Further calls for the same target do nothing. */
void rollback_ahead(struct rollback *rollback, const char *target);

/* Forgets the previous version's data and settings: they are never put back. */
void rollback_forget(struct rollback *rollback);

/* Records whether the node is meant to run outside of a turn. Only then is its version copied, and
 * are backups removed from a full disk. */
void rollback_idle(struct rollback *rollback, bool idle);

/* Returns whether there is a backup to return to. */
bool rollback_has_backup(const struct rollback *rollback);

/* Returns whether the installed version's folder has changed since it last ran outside of a trial. */
bool rollback_is_patched(const struct rollback *rollback);

#endif
