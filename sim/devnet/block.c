#include "sim/devnet/block.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/block/block.h"
#include "proto/base/merkle.h"
#include "proto/message/wire.h"
#include "sim/devnet/app/app.h"

#define NANOS_PER_MS 1000000
#define NANOS_PER_S 1000000000

/* --- time --- */

struct time_stamp devnet_time_of_ms(int64_t unix_ms)
{
    int64_t rest = unix_ms % 1000;
    rest += rest < 0 ? 1000 : 0;
    return (struct time_stamp){(unix_ms - rest) / 1000, (int32_t)(rest * NANOS_PER_MS)};
}

int devnet_time_compare(const struct time_stamp *a, const struct time_stamp *b)
{
    if (a->seconds != b->seconds)
        return a->seconds < b->seconds ? -1 : 1;
    return (a->nanos > b->nanos) - (a->nanos < b->nanos);
}

struct time_stamp devnet_time_behind(const struct time_stamp *time, const struct time_stamp *other)
{
    struct time_stamp least = {other->seconds, other->nanos + NANOS_PER_MS};
    if (least.nanos >= NANOS_PER_S) {
        least.seconds++;
        least.nanos -= NANOS_PER_S;
    }
    return devnet_time_compare(time, &least) < 0 ? least : *time;
}

struct weighted {
    struct time_stamp time;
    int64_t power;
};

static int by_time(const void *a, const void *b)
{
    const struct weighted *x = a, *y = b;
    return devnet_time_compare(&x->time, &y->time);
}

/* The first, in ascending order, at which half of the power that signed (rounded down) is reached. */
static struct time_stamp weighted_median(struct weighted *votes, uint32_t count, int64_t total)
{
    int64_t left = total / 2;
    qsort(votes, count, sizeof *votes, by_time);
    for (uint32_t i = 0; i < count; i++) {
        if (left <= votes[i].power)
            return votes[i].time;
        left -= votes[i].power;
    }
    return (struct time_stamp){.seconds = TIME_STAMP_ZERO_S};
}

struct time_stamp devnet_block_time(const struct commit *commit, const struct member *members,
                                    const struct time_stamp *last)
{
    struct weighted *votes = array_new(commit->count, sizeof *votes);
    uint32_t count = 0;
    int64_t total = 0;
    for (uint32_t i = 0; i < commit->count; i++) {
        if (commit->sigs[i].flag == COMMIT_ABSENT)
            continue;
        votes[count++] = (struct weighted){commit->sigs[i].time, members[i].power};
        total += members[i].power;
    }
    struct time_stamp median = weighted_median(votes, count, total);
    free(votes);
    return devnet_time_behind(&median, last);
}

/* --- a block --- */

int devnet_member_compare(const void *a, const void *b)
{
    const struct member *x = a, *y = b;
    if (x->power != y->power)
        return x->power > y->power ? -1 : 1;
    return memcmp(x->address, y->address, ADDRESS_SIZE);
}

void devnet_consensus_hash(uint8_t hash[HASH_SIZE])
{
    struct wire params = {0};
    wire_int(&params, 1, DEVNET_BLOCK_BYTES_MAX);
    wire_int(&params, 2, -1);
    struct digest *digest = digest_create();
    assert(digest); /* as in merkle.h */
    digest_sha256(digest, &(struct digest_piece){params.bytes, params.size}, 1, hash);
    digest_destroy(&digest);
}

uint32_t devnet_block_fit(const struct tx_bytes *txs, uint32_t count, uint32_t member_count)
{
    uint64_t used = BLOCK_OVERHEAD_MAX + BLOCK_HEADER_MAX + BLOCK_COMMIT_MAX(member_count);
    uint32_t fitting = 0;
    while (fitting < count) {
        used += block_tx_size(txs[fitting].size);
        if (used > DEVNET_BLOCK_BYTES_MAX)
            break;
        fitting++;
    }
    return fitting;
}

static void fill_header(const struct devnet_draft *draft, struct header *h)
{
    h->version_block = DEVNET_BLOCK_VERSION;
    h->last_block_id = draft->last_commit->block_id;
    h->app_hash_size = HASH_SIZE;
    commit_hash(draft->last_commit, h->last_commit_hash.bytes);
    data_hash(draft->txs, draft->tx_count, h->data_hash.bytes);
    members_hash(draft->members, draft->member_count, h->validators_hash.bytes);
    members_hash(draft->next_members, draft->next_count, h->next_validators_hash.bytes);
    devnet_consensus_hash(h->consensus_hash.bytes);
    data_hash(NULL, 0, h->evidence_hash.bytes);
}

bool devnet_block_make(const struct devnet_draft *draft, struct header *header, struct block_id *id,
                       uint64_t *size)
{
    size_t bytes;
    fill_header(draft, header);
    uint8_t *block = block_encode(header, draft->txs, draft->tx_count, draft->last_commit, &bytes);
    if (!block)
        return false;
    block_identify(header, block, bytes, id);
    *size = bytes;
    free(block);
    return true;
}

/* --- votes --- */

size_t devnet_vote_bytes(const struct devnet_ballot *ballot, uint8_t bytes[COMMIT_VOTE_MAX])
{
    struct commit_sig sig = {.flag = COMMIT_FOR_BLOCK, .time = ballot->time};
    struct commit commit = {
        .height = ballot->height,
        .round = ballot->round,
        .block_id = ballot->id,
        .sigs = &sig,
        .count = 1,
    };
    return commit_vote_bytes(&commit, ballot->chain_id, 0, bytes);
}

bool devnet_vote_sign(const struct devnet_ballot *ballot, const uint8_t seed[ED25519_KEY_SIZE],
                      uint8_t signature[ED25519_SIGNATURE_SIZE])
{
    uint8_t vote[COMMIT_VOTE_MAX], public_key[ED25519_KEY_SIZE], secret[crypto_sign_SECRETKEYBYTES];
    size_t size = devnet_vote_bytes(ballot, vote);
    return crypto_sign_seed_keypair(public_key, secret, seed) == 0 &&
           crypto_sign_detached(signature, NULL, vote, size, secret) == 0;
}

bool devnet_vote_check(const struct devnet_ballot *ballot,
                       const uint8_t public_key[ED25519_KEY_SIZE],
                       const uint8_t signature[ED25519_SIGNATURE_SIZE])
{
    uint8_t vote[COMMIT_VOTE_MAX];
    return ed25519_verify(public_key, signature, vote, devnet_vote_bytes(ballot, vote));
}
