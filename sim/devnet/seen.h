/* The cache of transaction hashes that a mempool has seen. Like CometBFT's, it keeps the last
 * DEVNET_SEEN_MAX. */
#ifndef STAGGER_SIM_DEVNET_SEEN_H
#define STAGGER_SIM_DEVNET_SEEN_H

#include "coord/units.h"

#define DEVNET_SEEN_MAX 10000

struct devnet_seen {                            /* empty when zeroed */
    uint8_t hashes[DEVNET_SEEN_MAX][HASH_SIZE]; /* a ring; zeros: forgotten */
    uint32_t count, next;
};

/* Returns whether the transaction's hash is in the cache. */
bool devnet_seen_has(const struct devnet_seen *seen, const uint8_t hash[HASH_SIZE]);

/* Adds a transaction's hash to the cache, in place of the oldest if it is full. */
void devnet_seen_add(struct devnet_seen *seen, const uint8_t hash[HASH_SIZE]);

/* Removes a transaction's hash from the cache, so that the mempool accepts it again. */
void devnet_seen_forget(struct devnet_seen *seen, const uint8_t hash[HASH_SIZE]);

#endif
