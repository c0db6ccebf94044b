/* Backups made and put back beside the loop, by a thread: it takes no more memory than its stack, and whoever kills the
 * agent ends it too.
 *
 *     backup_run() --> thread: node/backup/backup.h --> progress() ... done()       from the loop, never from within the call
 */
#ifndef STAGGER_NODE_BACKUP_BACKUP_RUN_H
#define STAGGER_NODE_BACKUP_BACKUP_RUN_H

#include <czmq.h>

#include "node/backup/backup.h"
#include "node/backup/held_room.h"

#define BACKUP_TEXT_MAX (3 * FAULT_MAX)

enum backup_work {
    BACKUP_LOOK,
    BACKUP_MEASURE, /* the same, and its text says how much room is needed */
    BACKUP_WEIGH,   /* its result is in `room` of the config */
    BACKUP_AHEAD,
    BACKUP_DROP_AHEAD,
    BACKUP_MAKE, /* keeps what a rollback needs: the data, the settings and the version's folder */
    BACKUP_RESTORE, /* the rollback */
    BACKUP_TIDY,
    BACKUP_COPY_VERSION, /* from here on, none needs the folder of the backups */
    BACKUP_COPY_VERSION_ON_TRIAL,
    BACKUP_LOAD_SNAPSHOT, /* these three are in snapshot_store.h */
    BACKUP_RETURN_FROM_SNAPSHOT,
    BACKUP_REMOVE_SNAPSHOT, /* the caller has the lock; its result is in `room` */
};

struct backup_run_config {
    zloop_t *loop; /* borrowed, as are the settings */
    const struct settings *settings;
    void *owner;
    void (*progress)(void *owner, int percent, const char *text); /* may be NULL */
    /* The run is no more. text: what was done, or what went wrong. May be NULL. */
    void (*done)(void *owner, bool ok, const char *text);
    /* The rest is for the kinds of work that change files, and is copied. */
    /* The folder in which the node's settings are kept; NULL: they are not. If it is missing at a restore, the backup's return. */
    const char *saved_settings;
    const char *agent_dir; /* which holds that folder */
    const char *version;   /* of cosmovisor's tree, that returns; NULL: none */
    struct backup_node node;
    enum backup_sacrifice sacrifice; /* for BACKUP_TIDY */
    dev_t disk;                      /* for BACKUP_WEIGH */
    struct room_advice *room;        /* its result, which is set just before done() */
    bool precedes_patch;             /* as in struct backup */
    bool keeps_wal;                  /* a restore first calls kept_wal_save() with node.height */
    bool is_only_if_changed; /* the data are restored only if they have changed since the backup */
};

struct backup_run;

/* `name`: of the backup, "" for a BACKUP_MAKE or BACKUP_RESTORE without the data; for BACKUP_TIDY, which keeps process.backups of them, one that
 * stays in any case; may be NULL. *run is the run until its done(), and NULL from there on. False with a fault when it cannot be begun. */
MUST_CHECK bool backup_run(struct backup_run **run, const struct backup_run_config *config,
                           enum backup_work work, const char *name, struct fault *fault);

/* Tells it to stop and does not wait, since it can be in a call that takes minutes; done() is not called. The next run that writes begins
 * when it has ended. What is unfinished is worth nothing, and is removed by the next. */
void backup_run_stop(struct backup_run **run);

/* Waits for the runs that were told to stop. To be called before the loop is destroyed. */
void backup_run_await_stopped(void);

#endif
