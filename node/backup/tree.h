/* A copy of a folder in which databases lie, made while nobody writes to it.
 *
 *     the file system has reflinks     every file is cloned (FICLONE): nothing is shared that anybody could change
 *     otherwise                        what is never changed in place is linked, everything else is copied, holes and all
 *
 * Never changed in place, and so safe to be in two folders at once, are
 *
 *     000123.ldb, 000123.sst    tables of goleveldb, LevelDB, RocksDB and Pebble, below the newest NNNNNN.log beside them
 *     wal.000                   what CometBFT's log of consensus has put away; its head, `wal`, is written to
 *     0a1b....wasm, .module     CosmWasm's contracts, named after the hash of their code
 *     snapshots/9000/3/0        chunks of the snapshots for state sync
 *
 * Why the newest log matters: tables and logs are numbered by one counter, and a table that was begun before a crash and is
 * named nowhere has a number that is given once more, to a file that is then truncated and written, in both folders.
 * Below the newest log no number comes back: whoever opens the folder goes on behind it.
 *
 * Symbolic links are not followed. Those to something beside them are copied; others are faults: what they lead to would
 * be missing in the copy. Sockets and pipes are left out. Modes stay, and owners where root copies.
 */
#ifndef STAGGER_NODE_TREE_H
#define STAGGER_NODE_TREE_H

#include <stdint.h>
#include <sys/stat.h>

#include "proto/base/fault.h"

#define TREE_STORE ".stagger-backups" /* stagger's own folder within one of the node */
#define TREE_TIGHT_BYTES ((uint64_t)1 << 20)

struct tree_copy {
    int from, to;               /* open folders; `to` is empty, or holds an earlier copy */
    const char *const *without; /* names at the top that are left out; ends with NULL */
    /* Of the bytes that have to be copied one by one; often. False: give up. */
    bool (*progress)(void *owner, uint64_t done, uint64_t all);
    void *owner;
    const char *const
        *only; /* patterns (fnmatch) of the names at the top that are copied; NULL: all */
    const char *const *
        links; /* names at the top that may be links to anywhere, which are copied as links; may be NULL */
    const char *const *names; /* the entries at the top, so that it need not be listed; NULL: all */
    bool is_exact;            /* files keep their times, and every link is copied as a link */
    bool shares_all; /* nothing is ever changed in place, so every file can be a hard link */
    /* The node cannot run without this copy, so only TREE_TIGHT_BYTES have to stay free, and none if no byte is copied. */
    bool is_tight;
    bool only_links; /* no byte is copied: files that cannot be hard links are left out */
    /* `to` holds an earlier copy and nobody works in `from`, so each folder is listed only once,
     * and the hard links that are there already are not looked at. */
    bool is_update;
};

/* Opens TREE_STORE in a folder, and creates it for the folder's owner if it is missing. Returns -1 with a fault. */
int tree_open_store(int folder, struct fault *fault);

/* Returns whether a name belongs to stagger or to the file system, at any depth. Such entries are never copied. */
bool tree_is_foreign(const char *name);

/* Whether a name at the top is copied. */
bool tree_takes(const char *const *without, const char *const *only, const char *name);

/* Copies everything and makes it durable. An earlier copy becomes what a new one would be, and only what differs is written.
 * False with a fault: what is in `to` then is worth nothing. When there is no room for it, that is known before anything
 * is written. */
MUST_CHECK bool tree_copy(const struct tree_copy *copy, struct fault *fault);

/* Only what tree_copy() looks at before it writes: whether it can be copied, and whether there is room. Somebody may be at
 * work in it. */
MUST_CHECK bool tree_look(const struct tree_copy *copy, struct fault *fault);

/* Counts the bytes that tree_copy() would write. */
MUST_CHECK bool tree_count(const struct tree_copy *copy, uint64_t *bytes, struct fault *fault);

/* One file within, without holes, links or clones: for what must be there at any price. Missing: nothing to do. */
MUST_CHECK bool tree_copy_file(int from, int to, const char *name, struct fault *fault);

#endif
