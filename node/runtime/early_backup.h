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

/* Starts copying the data on a thread, once for each target until the next early_backup_take_name(). `last` is passed to backup_name(). */
void early_backup_start(struct early_backup *early, struct runtime *runtime, zloop_t *loop,
                        const struct settings *settings, const char *target, const char *last);

/* Stops the copying, and writes the name of the finished early copy, or else a new backup name. */
void early_backup_take_name(struct early_backup *early, const char *last,
                            char name[BACKUP_NAME_MAX]);

/* Cancels a copy that is in progress. */
void early_backup_cancel(struct early_backup *early);

#endif
