/* Keeps a snapshot next to the node's data, and swaps the two by renaming (coord/snapshot.h).
 *
 * A **site** is a folder of the node whose entries are replaced: data/, a part of the state outside
 * of it (places.h), or a disk that is mounted in one of those. Nothing can be renamed across a
 * mount, so each site has a folder of its own on its disk:
 *
 *     HOME/.stagger-snapshot/ready             the stage; or `loaded`, or `returned`
 *                            data.old.new      the snapshot's files for data/
 *                            data.old          the files that they have replaced
 *                            data              the snapshot's files again, after a failed trial
 *     HOME/wasm/.stagger-backups/.stagger-snapshot-ID/wasm.old.new, ...
 *
 * Each swap drops the last ending, as SWAP_EXCHANGE does. The stage changes as a step of the swap,
 * so it is right after a kill at any moment. A process that fills or removes them holds the lock of
 * the one in the home. */
#ifndef STAGGER_NODE_BACKUP_SNAPSHOT_STORE_H
#define STAGGER_NODE_BACKUP_SNAPSHOT_STORE_H

#include "coord/snapshot.h"
#include "node/backup/backup.h"
#include "node/home/places.h"

constexpr size_t SNAPSHOT_SITES_MAX = 24;

struct snapshot_site {
    struct place_outside place; /* the node's folder, and which of its entries count */
    char folder[PATH_MAX];      /* .stagger-snapshot on its disk */
    char arriving[PATH_MAX];    /* the snapshot's files in that */
};

struct snapshot_sites {
    size_t count;
    struct snapshot_site list[SNAPSHOT_SITES_MAX]; /* data/ is the first */
};

enum snapshot_stage snapshot_read_stage(const char *home);

/* Returns the node's sites, which the caller frees. Returns NULL with a fault if its data cannot be
 * replaced, as when a disk is not mounted. */
struct snapshot_sites *snapshot_find_sites(const struct backup *backup, struct fault *fault);

/* Returns the innermost site that replaces this path of the node, or NULL. */
const struct snapshot_site *snapshot_find_site(const struct snapshot_sites *sites,
                                               const char *path);

/* Returns whether there is any file in or below the folder. */
bool snapshot_has_files(const char *folder);

/* Removes what an earlier command has left, creates empty folders, and returns their lock. Returns
 * -1 with a fault if a different snapshot has them. */
int snapshot_begin(const struct backup *backup, const struct snapshot_sites *sites,
                   struct fault *fault);

/* Creates HOME/wasm and adds its site. The folder goes with the snapshot if it stays empty. */
MUST_CHECK bool snapshot_add_contracts(const struct backup *backup, struct snapshot_sites *sites,
                                       struct fault *fault);

/* Syncs what has arrived, and makes the snapshot SNAPSHOT_READY. */
MUST_CHECK bool snapshot_finish(const struct backup *backup, const struct snapshot_sites *sites,
                                struct fault *fault);

/* Puts the snapshot in place of the stopped node's data. The signing state, the key, links to other
 * disks and upgrade-info.json stay. It does nothing if that was done before. */
MUST_CHECK bool snapshot_load(const struct backup *backup, struct fault *fault);

/* Puts the replaced data back, with their WAL. It does nothing unless a snapshot is loaded. With
 * `keeps_wal` it first calls kept_wal_save() for backup->node.height. */
MUST_CHECK bool snapshot_return(const struct backup *backup, bool keeps_wal, struct fault *fault);

/* Takes the lock. Returns -1 if it is held, or if there is no snapshot. */
int snapshot_lock(const char *home);

/* Removes all folders, whatever they hold. The caller has the lock. Adds the room that the replaced
 * data have freed to *freed_bytes. */
MUST_CHECK bool snapshot_remove(const struct backup *backup, uint64_t *freed_bytes,
                                struct fault *fault);

#endif
