/* Decodes the bytes that a validator signs for a vote (CanonicalVote). */
#include <string.h>

#include "cosmos.pb-c.h"
#include "proto/message/bounded.h"
#include "proto/block/header.h"

#define PRECOMMIT 2                /* SignedMsgType */
#define LAST_SECOND 253402300799LL /* of the year 9999 */

/* Copies a protobuf timestamp. Returns false if it is missing or out of range. */
static bool convert_timestamp(const Cosmos__Timestamp *from, struct time_stamp *time)
{
    if (!from || from->seconds < TIME_STAMP_ZERO_S || from->seconds > LAST_SECOND ||
        from->nanos < 0 || from->nanos > 999999999)
        return false;
    *time = (struct time_stamp){from->seconds, from->nanos};
    return true;
}

/* Copies the hash of a block ID; a missing ID is a vote for nil. Returns false for a wrong size. */
static bool convert_block_hash(const Cosmos__CanonicalBlockID *id, struct hash *hash)
{
    *hash = (struct hash){.none = !id};
    if (!id)
        return true;
    if (id->hash.len != HASH_SIZE)
        return false;
    memcpy(hash->bytes, id->hash.data, HASH_SIZE);
    return true;
}

/* Copies a decoded vote. Returns false if its chain ID, time or block hash is not valid. */
static bool convert_vote(const Cosmos__CanonicalVote *from, struct vote *vote)
{
    *vote = (struct vote){.precommit = from->type == PRECOMMIT, .height = from->height};
    if (from->chain_id.len == 0 || from->chain_id.len >= sizeof vote->chain_id)
        return false;
    memcpy(vote->chain_id, from->chain_id.data, from->chain_id.len);
    return convert_timestamp(from->timestamp, &vote->time) &&
           convert_block_hash(from->block_id, &vote->block);
}

bool commit_vote_read(const uint8_t *bytes, size_t size, struct vote *vote)
{
    struct arena arena;
    size_t prefix_size = 1; /* bytes of the varint length prefix */
    while (prefix_size < size && bytes[prefix_size - 1] & 0x80)
        prefix_size++;
    if (size <= prefix_size || size > COMMIT_VOTE_MAX)
        return false;
    arena_begin(&arena, ARENA_BUDGET(size));
    const Cosmos__CanonicalVote *read =
        bounded_unpack(&arena, &cosmos__canonical_vote__descriptor, bytes + prefix_size,
                       size - prefix_size, "vote", NULL);
    bool good = read && convert_vote(read, vote);
    arena_end(&arena);
    return good;
}
