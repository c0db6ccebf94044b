/* Writes the files of a tar archive into a snapshot's folders. It creates nothing but plain files
 * and folders, with modes of its own, and keeps no list of them. */
#ifndef STAGGER_NODE_SNAPSHOT_EXTRACT_H
#define STAGGER_NODE_SNAPSHOT_EXTRACT_H

#include <archive.h>
#include <stdatomic.h>

#include "node/snapshot/shape.h"

struct extraction {
    struct shape shape;
    /* The download's thread writes these. */
    _Atomic int64_t fetched_bytes, total_bytes; /* the latter is -1 if it is not known */
    uint64_t written_bytes;
};

/* Extracts an open archive, and checks that it is a whole snapshot. It stops while the node still
 * has room on each disk. */
MUST_CHECK bool extract_snapshot(struct extraction *extraction, struct archive *archive,
                                 struct fault *fault);

/* Checks that the node's disks together have room for a download of this size. */
MUST_CHECK bool extract_check_room(const struct snapshot_sites *sites, uint64_t bytes,
                                   struct fault *fault);

/* Sets the fault to libarchive's error. Returns false. */
bool extract_report_damage(struct archive *archive, struct fault *fault);

#endif
