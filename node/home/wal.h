/* Reads CometBFT's WAL, the log of the consensus messages that a node has handled. A node that
 * starts replays those after the last block, and so finds the round and step that its key has
 * signed. */
#ifndef STAGGER_NODE_HOME_WAL_H
#define STAGGER_NODE_HOME_WAL_H

#include <stdint.h>

/* Returns the last block that the WAL in `folder` records as committed, or 0 if it shows none.
 * `head` is the name of its newest file; the older ones have a number after that name. */
uint64_t wal_find_last_block(const char *folder, const char *head);

#endif
