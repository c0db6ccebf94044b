/* Copies files from one folder to another, and syncs them in batches: concurrent syncs share one
 * write of the file system's journal, whereas consecutive ones need one each.
 *
 * If an earlier copy exists, only the differences are written; the rest is durable already. */
#ifndef STAGGER_NODE_BACKUP_COPY_H
#define STAGGER_NODE_BACKUP_COPY_H

#include <stdint.h>
#include <sys/stat.h>

#include "proto/base/fault.h"

#define COPY_OPEN_MAX 64

struct copy {
    /* the file system has reflinks: files share their blocks, and one syncfs() makes them
     * durable */
    bool clones;
    bool plain; /* copy holes too: some file systems have reported holes where there was data */
    /* Is called with the number of newly copied bytes, and returns false to cancel. Can be NULL. */
    bool (*more)(void *owner, uint64_t bytes);
    void *owner;
    int written[COPY_OPEN_MAX]; /* open until they are durable */
    uint32_t count;
    uint64_t links; /* hard links that were noted */
    bool made;      /* a name was added or removed since the caller cleared this */
};

/* Copies the file `name` from one open folder to another, or updates an earlier copy, and queues it
 * for copy_sync(). A file that has vanished in the meantime is not a fault. */
MUST_CHECK bool copy_file(struct copy *copy, int from, int to, const char *name,
                          struct fault *fault);

/* Does the same for the open file `in`, which the caller has checked with rights_may_copy(). */
MUST_CHECK bool copy_open_file(struct copy *copy, int in, int to, const char *name,
                               struct fault *fault);

/* Queues an open folder whose entries have changed for the next sync. It copies nothing. */
MUST_CHECK bool copy_folder(struct copy *copy, int folder, struct fault *fault);

/* Queues a new hard link for the next sync, since the program that wrote the file might never have
 * synced it. */
MUST_CHECK bool copy_note_link(struct copy *copy, int folder, const char *name,
                               struct fault *fault);

/* Returns whether files were not queued, as with reflinks or many hard links. The caller then ends
 * the copy with syncfs(). */
bool copy_needs_syncfs(const struct copy *copy);

/* Gives a file the mode in `about` and, if this process is root, the owner, since the node could
 * not open root's copies. Sets *changed if they differed. */
MUST_CHECK bool copy_rights(int fd, const struct stat *about, bool *changed);

/* Syncs and closes all queued files. Every copy ends with this or with copy_close(). */
MUST_CHECK bool copy_sync(struct copy *copy, struct fault *fault);
/* Closes all queued files without syncing them. */
void copy_close(struct copy *copy);

#endif
