/* Fetches a snapshot in one pass from the network to its files, while the node runs.
 *
 *     the caller's thread          a second thread             a third thread
 *     download.h: bytes, checksum  --relay.h-->  lz4, zstd, gzip  --relay.h-->  tar: extract.h, shape.h
 *
 * The three overlap, and their memory depends neither on the size nor on the number of the files.
 * node/backup/snapshot_store.h has the folders that they fill, and coord/snapshot.h the rules. */
#ifndef STAGGER_NODE_SNAPSHOT_SNAPSHOT_H
#define STAGGER_NODE_SNAPSHOT_SNAPSHOT_H

#include "node/backup/snapshot_store.h"
#include "node/binary/download.h"

struct snapshot_fetch {
    const struct backup *backup;
    struct snapshot_sites *sites;  /* after snapshot_begin() */
    struct download_stream stream; /* without take() and its owner */
    /* Is called often in the caller's thread. The total is -1 if it is not known. Returns false to
     * give up. */
    bool (*progress)(void *owner, int64_t fetched_bytes, int64_t total_bytes);
    void *owner;
};

/* Fills the snapshot's folders, and checks that it is whole. After a fault, which names the cause,
 * what is in them is worth nothing. */
MUST_CHECK bool snapshot_fetch(const struct snapshot_fetch *fetch, struct fault *fault);

#endif
