/* Starts the next backup while the node still runs, to shorten the time for which others wait while
 * it is down.
 *
 *     some blocks before   early_backup_start() --> thread: backup_ahead()
 *     a patch waits        early_backup_start_for_patch(), the same with hard links alone
 *     the node is down     early_backup_take_name() --> backup_make(), which finishes the copy
 */
#ifndef STAGGER_NODE_RUNTIME_EARLY_BACKUP_H
#define STAGGER_NODE_RUNTIME_EARLY_BACKUP_H

#include "node/backup/backup_run.h"
#include "node/runtime/runtime.h"

struct early_backup {
    struct runtime *runtime;
    struct backup_run *run;
    char target[RUNTIME_TARGET_MAX]; /* the version that the backup precedes; "" for none */
    int64_t patch_ms; /* zclock_mono() when it was begun for a patch; 0: it was not */
};

/* Starts copying the running node's data on a thread, before the version `target` is installed.
 * Does nothing if it was started for that target since early_backup_take_name(); cancels a copy for
 * a different one. The name will sort after `last`, the previous backup's. */
void early_backup_start(struct early_backup *early, struct runtime *runtime, zloop_t *loop,
                        const struct settings *settings, const char *target, const char *last);

/* Does the same for a patch, unless an upgrade has begun a copy. A turn can be hours away, and
 * links keep the tables that the node removes, so the copy is made again each hour. */
void early_backup_start_for_patch(struct early_backup *early, zloop_t *loop,
                                  const struct settings *settings, const char *last);

/* Removes the copy that was begun for a patch, if there is one. */
void early_backup_drop_for_patch(struct early_backup *early, zloop_t *loop,
                                 const struct settings *settings);

/* Writes the name for the backup that is made now, which sorts after `last`, and resets `early`. An
 * upgrade's copy that is still in progress is cancelled. A patch's continues, since the backup
 * would have to make the same links. */
void early_backup_take_name(struct early_backup *early, const char *last,
                            char name[BACKUP_NAME_MAX]);

/* Cancels a copy that is in progress. */
void early_backup_cancel(struct early_backup *early);

/* --- rollback.c --- */

/* Begins the backup for the runtime's target while its request waits, if that is a new version. */
void runtime_begin_patch_backup(struct runtime *runtime);
/* Removes what that has made, unless a backup has used it. */
void runtime_drop_patch_backup(struct runtime *runtime);

#endif
