/* Checks long before an upgrade that there are disk space and rights for a backup, since everyone
 * waits for it once the chain has halted. The check reads the whole folder of the data, so it runs
 * on a thread (node/backup/backup_run.h), and is repeated only every five minutes, or as soon as a
 * tenth of the free space is gone. */
#ifndef STAGGER_NODE_BACKUP_SPACE_CHECK_H
#define STAGGER_NODE_BACKUP_SPACE_CHECK_H

#include "node/backup/backup_run.h"

struct space_check {
    struct backup_run *run; /* the check in progress */
    int64_t again_ms;       /* zclock_mono(), of the next */
    uint64_t free_bytes;    /* on the disk of the backups, when the latest has begun */
    int64_t measured_ms;    /* when that was last compared */
    char text[FAULT_MAX];   /* why the latest check failed, with the remedy; "" if it passed */
};

/* Starts the next check of disk space and rights for a backup, if it is due. Call it each second
 * while a backup is expected. */
void space_check_poll(struct space_check *check, zloop_t *loop, const struct settings *settings);
/* Cancels a check in progress, and waits for its thread. */
void space_check_cancel(struct space_check *check);

#endif
