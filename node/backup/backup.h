/* Backups of a node's data: made while it is down, before a turn installs another version; and the way back.
 *
 *     HOME/data                                     the node's
 *     HOME/data-backup-2026-12-18T150402Z           as it was then, without priv_validator_state.json
 *     HOME/data-backup-2026-12-18T150402Z.part      not finished, or being removed: worth nothing
 *     HOME/data-backup-2026-12-18T150402Z.ahead.part  copied before the node has stopped, for the one of that name
 *     HOME/data-replaced-2026-12-18T160000Z         what stood in data/ before a backup was put back
 *
 * HOME is the folder that holds data/, or that data/ leads to when it is a link; process.backup_dir names another one. Where data/
 * cannot be renamed, all of them are in data/.stagger-backups, and its contents are exchanged instead (node/backup/restore.h).
 * Parts of the state that lie outside of data/ are in node/backup/outside.h.
 *
 * A backup has a mark (node/base/marked.h) with the version that was current, and the path of the data: nodes that have one folder
 * for their backups leave each other's alone.
 *
 * priv_validator_state.json says what the validator has signed last. Whoever runs with an old one signs twice, and is
 * punished for ever; so it is in no backup, the one in data/ stays whatever is put back, and what was replaced has none.
 *
 * All of it happens under the lock of the node (node/driver/daemon.h) and, for nodes that others have started, while nobody holds
 * the LOCK of a database. A restore is one change, which is finished or undone after a kill (node/backup/swap.h).
 *
 * It takes as long as it takes: for a command, or a thread of its own (node/backup/backup_run.h), not for a loop.
 */
#ifndef STAGGER_NODE_BACKUP_H
#define STAGGER_NODE_BACKUP_H

#include "node/backup/node_health.h"
#include "node/home/cosmovisor.h"

#include <limits.h>

#define BACKUP_NAME_MAX 64

/* What backup_tidy() can remove from a full disk; each includes the ones before it. */
enum backup_sacrifice {
    BACKUP_SACRIFICE_FAILED, /* the data of versions that have failed */
    BACKUP_SACRIFICE_OLDER,  /* backups other than the latest, the last good one, and `spared` */
    BACKUP_SACRIFICE_ANY,    /* the node would stop otherwise, and its version is proven */
};

struct backup {
    struct cosmovisor tree;
    bool is_copied_home; /* the backups in it are listed, though they were made for the original */
    char data[COSMOVISOR_PATH_MAX];   /* without links */
    char folder[COSMOVISOR_PATH_MAX]; /* of the backups */
    /* data/ cannot be renamed: it is a mount point, a subvolume, or its parent is another user's */
    bool apart;
    enum backup_sacrifice sacrifice;
    const char *spared; /* a backup that a version on trial needs; may be NULL */
    bool
        precedes_patch; /* the agent makes it for a change: what ran is its copy of the version's folder, whatever is there now */
    bool only_links;    /* for backup_ahead(), long before the stop: it takes no room */
    struct backup_node node;
    bool adopts_node; /* the driver takes over a node that a different agent has started */
    bool plain;       /* another driver than process: no version of a tree belongs to the data */
    bool (*progress)(void *owner, uint64_t done, uint64_t all); /* as in node/backup/tree.h */
    void *owner;
};

/* False with a fault when a setting is wrong. Without HOME/data, `data` is "": there is nothing to back up. */
MUST_CHECK bool backup_open(struct backup *backup, const struct settings *settings,
                            struct fault *fault);

/* The same without process.backup_dir, for work in the home that must not depend on that disk. */
MUST_CHECK bool backup_open_home(struct backup *backup, const struct settings *settings,
                                 struct fault *fault);

/* Returns process.backup_dir, or cosmovisor's variable for it; NULL if neither is set. */
const char *backup_named_folder(const struct settings *settings);

/* Returns whether something else runs the node, and this user cannot read its data or write next to
 * them. Such an agent makes no backup. */
bool backup_is_out_of_reach(const struct settings *settings);

/* Fails with a remedy if the settings want backups, and the agent cannot find or reach the data of
 * a node that something else runs. */
MUST_CHECK bool backup_check_reach(const struct settings *settings, struct fault *fault);

/* How many are kept; 0: none is made. */
MUST_CHECK bool backup_count(const struct settings *settings, uint32_t *count, struct fault *fault);

/* Sees to it that nobody starts the node as long as the descriptor is open. -1 with a fault: it runs. */
int backup_lock(const struct backup *backup, struct fault *fault);

/* Takes the same lock without asking whether a node that others have started runs. */
int backup_lock_home(const struct backup *backup, struct fault *fault);

/* The name of one that is made now; later than `last` ("": none), which may have been made in this second. */
void backup_name(const char *last, char name[BACKUP_NAME_MAX]);

/* Returns whether a node holds the lock of one of the databases, and is not one that the driver would take over. */
bool backup_is_in_use(const struct backup *backup);

/* The same as a fault, for the end of a copy. */
MUST_CHECK bool backup_is_still_down(const struct backup *backup, struct fault *fault);

/* Whether one could be made now, for as far as it can be seen while the node runs: what lies in data/, and the room. */
MUST_CHECK bool backup_look(const struct backup *backup, struct fault *fault);

/* Does the same, and writes a sentence with the room that a backup needs and has. */
MUST_CHECK bool backup_measure(const struct backup *backup, char *text, size_t size,
                               struct fault *fault);

/* Copies what it can while the node runs: the next backup_make(), of any name, then has little left
 * to do. Large data that would have to be copied twice are a fault, and nothing is lost by that. */
MUST_CHECK bool backup_ahead(const struct backup *backup, const char *name, struct fault *fault);

/* Makes it; when it is there already, nothing is left to do. */
MUST_CHECK bool backup_make(const struct backup *backup, const char *name, struct fault *fault);

/* Where the backup of this name is. False with a fault: there is none. */
MUST_CHECK bool backup_find(const struct backup *backup, const char *name, char path[PATH_MAX],
                            struct fault *fault);

/* All that are whole, oldest first; one allocation (free). Those of cosmovisor are among them. */
MUST_CHECK bool backup_list(const struct backup *backup, char (**names)[BACKUP_NAME_MAX],
                            size_t *count, struct fault *fault);

/* Whether the disk is so full that the node is about to stop. */
bool backup_is_full(const char *folder);

/* Removes our own ones but for the latest `count` and the latest of a node that worked, or none when `count` is 0; also while a node runs.
 * What stood in data/ before one was put back counts as one. When there is nothing of that to remove, and the disk that they share with
 * the data is full, one goes all the same. What a killed process has left goes first. */
MUST_CHECK bool backup_tidy(const struct backup *backup, uint32_t count, struct fault *fault);

/* Returns whether backup_tidy() with this count would remove a backup or replaced data. */
bool backup_has_surplus(const struct backup *backup, uint32_t count);

#endif
