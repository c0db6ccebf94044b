/* Starts the next backup while the node still runs, to shorten the time for which others wait while it is down.
 *
 *     some blocks before   early_backup_start() --> thread: backup_ahead()
 *     the node is down     early_backup_take_name() --> backup_make() of that name
 */
#ifndef STAGGER_NODE_RUNTIME_EARLY_BACKUP_H
#define STAGGER_NODE_RUNTIME_EARLY_BACKUP_H

#include "node/backup/backup_run.h"
#include "node/runtime/runtime.h"

struct early_backup {
    struct runtime *runtime;
    struct backup_run *run;
    char target[RUNTIME_TARGET_MAX]; /* the version that the backup precedes; "" for none */
    char name[BACKUP_NAME_MAX];      /* "" while there is none */
};

/* Starts copying the running node's data on a thread, before the version `target` is installed.
 * Does nothing if it was started for that target since early_backup_take_name(); cancels a copy for
 * a different one. The name will sort after `last`, the previous backup's. */
void early_backup_start(struct early_backup *early, struct runtime *runtime, zloop_t *loop,
                        const struct settings *settings, const char *target, const char *last);

/* Writes the name for the backup that is made now: that of the early copy if it has finished, or
 * else a new one after `last`. Cancels a copy in progress, and resets `early`. */
void early_backup_take_name(struct early_backup *early, const char *last,
                            char name[BACKUP_NAME_MAX]);

/* Cancels a copy that is in progress. */
void early_backup_cancel(struct early_backup *early);

#endif
