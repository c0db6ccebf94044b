/* Marks the folders that stagger creates for a node, and has the only function that removes
 * folders (invariant `nothing-lost`).
 *
 *     data-backup-2026-12-18T150402Z/.stagger      genesis                 a label, such as the version of a backup
 *                                                  /var/lib/dcl/data       the data folder of the node that it was made for
 *
 * A name proves nothing: operators make copies with similar names, and nodes share disks. So a
 * folder is removed only if it has this node's mark. A hidden name with ".stagger" in it counts as
 * a mark, because such folders lie in the node's own home.
 *
 * The mark is the first thing in a new folder and the last thing to go, so a process that is killed
 * leaves a marked folder or an empty one.
 */
#ifndef STAGGER_NODE_BASE_MARKED_H
#define STAGGER_NODE_BASE_MARKED_H

#include <limits.h>
#include <stdbool.h>

#include "proto/base/fault.h"

#define MARK_NAME ".stagger"
#define MARK_LABEL_MAX 200

struct mark {
    char label[MARK_LABEL_MAX], data[PATH_MAX];
};

/* The node for which folders are made and removed. */
struct mark_owner {
    const char *data; /* its data folder, without links */
    /* Other nodes can use the same place. A mark whose data folder does not exist might then belong
     * to a disk that is not mounted, or to a container. Elsewhere it is this node's mark, from
     * before its home was moved. */
    bool shares_place;
};

/* For entries that need no mark because the same is in a second place: the caller has that copy, or
 * is about to make it again. */
extern const struct mark_owner marked_duplicate;

/* Reads NAME/.stagger, the mark that says for which node stagger has made the folder. Returns
 * false, with an empty mark->data, if it has none that can be read. */
bool marked_read(int above, const char *name, struct mark *mark);

/* Returns whether the mark file in the folder `name` specifies this node's data folder. One that no
 * longer exists counts too, unless owner->shares_place. */
bool marked_is_ours(int above, const char *name, const struct mark_owner *owner);

/* Writes the mark file, with a label and the node's data folder, into an open folder. */
MUST_CHECK bool marked_write(int folder, const char *label, const char *data, struct fault *fault);

/* Creates a folder with a mark file, gives it to the user who owns the folder `data`, and returns
 * it open. Returns -1 with a fault if that fails or the name is taken. */
int marked_create(int above, const char *name, const char *label, const char *data,
                  struct fault *fault);

/* Returns whether marked_remove() would accept the folder `name`: it has this node's mark or a
 * hidden ".stagger" name, or is empty or missing. With &marked_duplicate, any folder is
 * accepted. */
bool marked_is_removable(int above, const char *name, const struct mark_owner *owner);

/* Removes the folder `name` with everything in it, or only its entry `within` if that is not NULL.
 * Fails unless marked_is_removable(). It follows no link and leaves a mounted file system alone,
 * which is a fault. Removing what is missing succeeds. */
MUST_CHECK bool marked_remove(int above, const char *name, const char *within,
                              const struct mark_owner *owner, struct fault *fault);

/* Renames a folder within the open folder `above`. Returns false with errno. */
MUST_CHECK bool marked_rename(int above, const char *name, const char *new_name);

#endif
