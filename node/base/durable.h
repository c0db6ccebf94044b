/* Makes files durable that another program has written: the node, `cp`, a hook. They seldom call
 * fsync(), so a power cut could keep our record of a step, and leave the files empty on which it
 * relies. Call these first, and write the record afterwards.
 *
 * What is missing or cannot be opened is skipped, and so is a file system that cannot sync. Only a
 * failure of the disk is a fault.
 */
#ifndef STAGGER_NODE_BASE_DURABLE_H
#define STAGGER_NODE_BASE_DURABLE_H

#include <stdint.h>

#include "proto/base/fault.h"

/* Syncs a file, or a folder with everything in it, and the folders that lead to it. Links to files
 * are followed, and so is `path` itself, but no link to a folder within it. */
MUST_CHECK bool durable_sync_path(const char *path, struct fault *fault);

/* Syncs the whole file system that holds `path`, for a program whose files are not known. It also
 * waits for what others have written. */
MUST_CHECK bool durable_sync_disk(const char *path, struct fault *fault);

/* Returns a number that stands for all that has been written until now. */
uint64_t durable_take_ticket(void);

/* Syncs a node's settings, or with `is_whole` the disks of its home and of /usr/local/bin. That can
 * take minutes, so in the agent's loop it can return false: call it again with the same ticket.
 * Once it returns true, the fault is "" unless the disk has failed. */
MUST_CHECK bool durable_sync_home(const char *home, bool is_whole, uint64_t ticket,
                                  struct fault *fault);

#endif
