/* Keeps the node's WAL through a rollback, for as long as a halt might need it (coord/wal.h). The
 * folder is its own record, so a kill at any moment loses nothing. It lies next to the data that a
 * restore replaces:
 *
 *     .stagger-wal.part    is being made or removed, and counts for nothing
 *     .stagger-wal         WAL_KEPT; the label of its mark is the signing state at the rollback
 *     .stagger-wal.due     WAL_DUE
 *
 * Its files are hard links where the disk allows that. */
#ifndef STAGGER_NODE_BACKUP_KEPT_WAL_H
#define STAGGER_NODE_BACKUP_KEPT_WAL_H

#include "coord/start.h"
#include "coord/wal.h"
#include "node/backup/backup.h"

struct kept_wal {
    enum wal_stage stage;
    struct signing_point signed_last; /* with a remote signer it has only the height */
};

struct kept_wal kept_wal_read(const struct backup *backup);

/* Keeps the WAL of a stopped node whose data are about to be replaced. If one is kept for the same
 * signing state, that one stays and is no longer due, since the present one can be a backup's.
 * `node_height` stands in for the state of a remote signer. Nothing is kept after a failure or on a
 * full disk, where the rollback needs the room. */
void kept_wal_save(const struct backup *backup, uint64_t node_height);

MUST_CHECK bool kept_wal_make_due(const struct backup *backup, struct fault *fault);

/* Puts the WAL that is due in place of that of the stopped node. It can be repeated. */
MUST_CHECK bool kept_wal_put_back(const struct backup *backup, struct fault *fault);

void kept_wal_forget(const struct backup *backup);

#endif
