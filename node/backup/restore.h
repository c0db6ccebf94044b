/* Puts a version back as a whole: its data in every place, its settings, its folder, and the link
 * `current`. This file builds the replacement next to each of them, and swap.h puts all of it in
 * place as one change.
 *
 * How a folder gets its replacement depends on the room. The first of these ways that fits is
 * taken:
 *
 *     copy from the backup              the backup stays, and so does what is replaced
 *     move out of the backup            on the same disk; the backup is used up, and what is replaced stays
 *     remove, then copy                 only in a rollback, and only if the room was counted; the backup stays
 *
 * The signing state and the validator's key never move, whatever their names, and a mounted disk
 * stays where it is.
 */
#ifndef STAGGER_NODE_BACKUP_RESTORE_H
#define STAGGER_NODE_BACKUP_RESTORE_H

#include "node/backup/backup.h"
#include "node/home/places.h"

struct restore_request {
    const char *name;     /* of the backup; NULL: the data stay */
    const char *version;  /* to be made current; NULL: the backup's, if it names one */
    const char *settings; /* a folder with the settings that return; NULL: they stay */
    bool takes_backup_settings;
    bool is_rollback; /* the agent gives up a version, whose data can go when the disk is full */
    bool may_discard; /* the present data can be removed first if there is no room for both */
    bool is_forced;   /* even a backup of a different node, or one that lacks a database */
    /* Is told where the present WAL will be, before anything is copied. The path can have a "*".
     * Can be NULL. */
    void (*announce_wal)(const char *path);
};

struct restore_result {
    char version[RUNTIME_TARGET_MAX]; /* that is current now; "" if not known */
    char replaced[BACKUP_NAME_MAX]; /* the folder with the replaced data; "" if they were removed */
    char replaced_wal[PLACE_MAX];   /* the folder with the replaced WAL; can have a "*", or be "" */
    /* what has changed in the settings and where the replaced files are; "" for nothing */
    char settings[FAULT_MAX];
    char folder[FAULT_MAX]; /* likewise for the version's folder */
    bool has_other_genesis; /* the node's is not the one with which the backup was made */
    bool is_used_up;        /* the backup no longer exists */
    /* and an earlier restore, which is finished now, has used it up; nothing else is known */
    bool was_interrupted;
};

/* Restores the data, settings and version that the request specifies, as one change. It takes the
 * node's lock, and settles an interrupted restore first. After a fault nothing has changed, unless
 * swap_is_pending(). */
MUST_CHECK bool restore_run(const struct backup *backup, const struct restore_request *request,
                            struct restore_result *result, struct fault *fault);

/* Takes the node's lock and finishes or drops an interrupted restore (swap_settle()); succeeds at
 * once if there is none. With `is_urgent` it fails instead of copying data, which is slow. */
MUST_CHECK bool restore_settle(const struct backup *backup, bool is_urgent, struct fault *fault);

/* Deletes the record of an interrupted restore that cannot be finished, so that the node can start
 * with its files as they are. Fails while a restore is running. */
MUST_CHECK bool restore_abandon(const struct backup *backup, struct fault *fault);

#endif
