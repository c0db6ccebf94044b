/* Keeps the hashes of recent transactions in a ring. */
#include "sim/devnet/seen.h"

#include <string.h>

/* Returns the index of the hash in the ring, or seen->count if it is not there. */
static uint32_t find_hash(const struct devnet_seen *seen, const uint8_t hash[HASH_SIZE])
{
    uint32_t at = 0;
    while (at < seen->count && memcmp(seen->hashes[at], hash, HASH_SIZE) != 0)
        at++;
    return at;
}

bool devnet_seen_has(const struct devnet_seen *seen, const uint8_t hash[HASH_SIZE])
{
    return find_hash(seen, hash) < seen->count;
}

void devnet_seen_add(struct devnet_seen *seen, const uint8_t hash[HASH_SIZE])
{
    if (devnet_seen_has(seen, hash))
        return;
    memcpy(seen->hashes[seen->next], hash, HASH_SIZE);
    seen->next = (seen->next + 1) % DEVNET_SEEN_MAX;
    seen->count += seen->count < DEVNET_SEEN_MAX;
}

void devnet_seen_forget(struct devnet_seen *seen, const uint8_t hash[HASH_SIZE])
{
    uint32_t at = find_hash(seen, hash);
    if (at < seen->count)
        memset(seen->hashes[at], 0, HASH_SIZE);
}
