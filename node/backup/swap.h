/* Carries out one change of a node's files, over all folders and disks, so that it survives a kill
 * at any point (invariants `whole` and `nothing-lost`).
 *
 *     swap_create_folder() ...   the replacement is built in folders of its own     HOME/.stagger-restore lists these folders
 *     swap_add() ...             the steps that put it in place
 *     swap_commit()              the steps are recorded, and carried out            HOME/.stagger-restore lists the steps
 *                                what is no longer needed is removed                HOME/.stagger-restore.done
 *
 * No node is started while the record exists. swap_settle() finishes what a killed process has
 * left: every step shows by its own files whether it was done. If a step fails before anything is
 * irreversible, all steps are undone.
 *
 * A record is never finished over files that a node or a person has changed since it was written:
 *
 *     no step was done, or all        the change is dropped, or is complete
 *     some, and the validator signed  the node works with these files: the change is dropped, and every piece is kept
 *     some                            nobody can tell what is whole: the record stays until a person decides
 *
 * If a change is dropped after entries have moved out of a backup, the rest of it is kept as
 * remains-of-data-backup-....
 *
 * All of it happens while the caller holds the node's lock (backup_lock()).
 */
#ifndef STAGGER_NODE_BACKUP_SWAP_H
#define STAGGER_NODE_BACKUP_SWAP_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/backup/tree_compare.h"
#include "proto/base/fault.h"

/* Steps are carried out in the order of their kinds, and otherwise in the order in which they were
 * added. */
enum swap_kind {
    SWAP_OPEN,  /* the folder for what is replaced gets its final name */
    SWAP_OUT,   /* an entry of the node moves to that folder */
    SWAP_SHARE, /* or it gets a second name there, so that it is never missing */
    SWAP_IN,    /* its replacement moves to the node */
    /* NAME.part and the data folder change places at once, but for the signing state; NAME holds
     * the old data then */
    SWAP_EXCHANGE,
    /* an entry of the node is removed, because the folder `to` has its replacement and there is no
     * room for both */
    SWAP_DISCARD,
    SWAP_COPY,   /* that replacement is copied to the node */
    SWAP_LINK,   /* a link replaces that of the node */
    SWAP_RETIRE, /* a backup whose entries have moved to the node loses its name */
    SWAP_DROP,   /* a folder that was needed for the change is removed */
    SWAP_KIND_COUNT,
};

struct swap_step {
    enum swap_kind kind;
    char *from, *to; /* absolute paths; `to` is "" for SWAP_DROP */
};

struct swap {
    const char *home, *data; /* the node's, borrowed */
    /* Is called for the bytes of SWAP_COPY, as in tree.h. Can be NULL. */
    bool (*progress)(void *owner, uint64_t done, uint64_t all);
    void *owner;
    struct swap_step *steps;
    size_t count, room;
    uint64_t signed_height; /* when the steps were recorded */
    bool is_resumed; /* the files are a mixture already, so a step that fails is not undone */
    /* the backup that became the data in a change that swap_settle() has finished; or "" */
    char used_up[NAME_MAX + 1];
};

/* Creates a working folder with a mark file (marked.h), and returns it open; -1 with a fault. It
 * first records the step that removes it, so that it is removed even after a crash. */
int swap_create_folder(struct swap *swap, const char *path, const char *label, struct fault *fault);

/* Appends a step to the change. Both paths are copied. */
void swap_add(struct swap *swap, enum swap_kind kind, const char *from, const char *to);

/* Adds a step of this kind for each entry of `listed`, to the same name in the folder `other`. For
 * SWAP_DISCARD, `other` is the folder with the replacement. */
MUST_CHECK bool swap_add_entries(struct swap *swap, enum swap_kind kind,
                                 const struct tree_part *listed, const char *other,
                                 struct fault *fault);

/* Records the steps and carries them out. After a fault the node's files are as before, unless
 * swap_is_pending(). Frees the steps. */
MUST_CHECK bool swap_commit(struct swap *swap, struct fault *fault);

/* Removes what was built for a change that is not committed. Frees the steps. */
void swap_cancel(struct swap *swap);

/* Returns whether a change of the files in this home is unfinished, so that the node must not
 * start. */
bool swap_is_pending(const char *home);

/* Returns whether a restore has left any record file in the home, so that swap_settle() has
 * something to do, even if that is only to clean up. */
bool swap_has_record(const char *home);

/* Finishes or drops an interrupted restore from its record in the home; `swap` must have no steps.
 * With `is_urgent`, one that has to copy data stays pending, and the call fails. */
MUST_CHECK bool swap_settle(struct swap *swap, bool is_urgent, struct fault *fault);

/* Gives up an interrupted restore that swap_settle() could not finish, so that the backup at
 * `source` can be restored instead; the node stays down until then. It refuses, and leaves `fault`
 * as it is, if finishing the interrupted one is the only way to that backup's data. */
MUST_CHECK bool swap_supersede(struct swap *swap, const char *source, struct fault *fault);

/* Removes the records of an unfinished restore, so that the node can start. The node's files and
 * everything that was moved aside stay as they are; a partly emptied backup is renamed to
 * remains-of-NAME. */
MUST_CHECK bool swap_abandon(struct swap *swap, struct fault *fault);

#endif
