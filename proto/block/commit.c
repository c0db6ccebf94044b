#include "proto/block/header.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "proto/block/internal.h"
#include "proto/base/merkle.h"

#define PRECOMMIT 2 /* SignedMsgType */

/* --- the bytes that are hashed and signed --- */

void header_wire_sig(struct wire *wire, const struct commit_sig *sig)
{
    assert(sig->signature_size <= sizeof sig->signature);
    struct wire time = {0};
    bool unnamed = sig->flag == COMMIT_ABSENT && sodium_is_zero(sig->address, ADDRESS_SIZE);
    wire_int(wire, 1, (int64_t)sig->flag);
    wire_bytes(wire, 2, sig->address, unnamed ? 0 : ADDRESS_SIZE);
    header_wire_time(&time, &sig->time);
    wire_message(wire, 3, &time);
    wire_bytes(wire, 4, sig->signature, sig->signature_size);
}

bool commit_is_whole(const struct commit *commit)
{
    for (uint32_t i = 0; i < commit->count; i++)
        if (commit->sigs[i].signature_size > COMMIT_SIGNATURE_MAX)
            return false;
    return true;
}

static void add_signature_leaves(struct merkle *tree, const struct commit *commit)
{
    for (uint32_t i = 0; i < commit->count; i++) {
        struct wire wire = {0};
        header_wire_sig(&wire, &commit->sigs[i]);
        merkle_leaf(tree, wire.bytes, wire.size);
    }
}

void commit_hash(const struct commit *commit, uint8_t hash[HASH_SIZE])
{
    struct merkle tree;
    merkle_begin(&tree);
    add_signature_leaves(&tree, commit);
    merkle_root(&tree, hash);
}

void commit_hash_with_position(const struct commit *commit, uint8_t hash[HASH_SIZE])
{
    struct wire height = {0}, round = {0}, id = {0};
    struct merkle tree;
    wire_int(&height, 1, commit->height);
    wire_int(&round, 1, commit->round);
    header_wire_block_id(&id, &commit->block_id);
    merkle_begin(&tree);
    merkle_leaf(&tree, height.bytes, height.size);
    merkle_leaf(&tree, round.bytes, round.size);
    merkle_leaf(&tree, id.bytes, id.size);
    add_signature_leaves(&tree, commit);
    merkle_root(&tree, hash);
}

/* CanonicalVote { type = 1, height = 2, round = 3, block_id = 4, timestamp = 5, chain_id = 6 }, with its
 * length before it. */
size_t commit_vote_bytes(const struct commit *commit, const char *chain_id, uint32_t index,
                         uint8_t bytes[COMMIT_VOTE_MAX])
{
    assert(index < commit->count && commit->sigs[index].flag != COMMIT_ABSENT);
    const struct commit_sig *sig = &commit->sigs[index];
    struct wire wire = {0}, inner = {0};
    wire_int(&wire, 1, PRECOMMIT);
    wire_sfixed64(&wire, 2, commit->height);
    wire_sfixed64(&wire, 3, commit->round);
    if (sig->flag == COMMIT_FOR_BLOCK) {
        header_wire_block_id(&inner, &commit->block_id);
        wire_message(&wire, 4, &inner);
        inner.size = 0;
    }
    header_wire_time(&inner, &sig->time);
    wire_message(&wire, 5, &inner);
    wire_bytes(&wire, 6, chain_id, strnlen(chain_id, HEADER_CHAIN_ID_MAX));
    size_t head = wire_varint(bytes, wire.size);
    assert(head + wire.size <= COMMIT_VOTE_MAX);
    memcpy(bytes + head, wire.bytes, wire.size);
    return head + wire.size;
}

/* --- the set --- */

void member_address(const uint8_t public_key[ED25519_KEY_SIZE], uint8_t address[ADDRESS_SIZE])
{
    uint8_t hash[HASH_SIZE];
    crypto_hash_sha256(hash, public_key, ED25519_KEY_SIZE);
    memcpy(address, hash, ADDRESS_SIZE);
}

const struct member *members_misaddressed(const struct member *members, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint8_t address[ADDRESS_SIZE];
        member_address(members[i].public_key, address);
        if (memcmp(address, members[i].address, ADDRESS_SIZE) != 0)
            return &members[i];
    }
    return NULL;
}

const struct member *members_other_key(const struct member *members, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (members[i].other_key)
            return &members[i];
    return NULL;
}

static int by_address(const void *a, const void *b)
{
    const struct member *const *x = a, *const *y = b;
    return memcmp((*x)->address, (*y)->address, ADDRESS_SIZE);
}

/* A member that is twice in `sorted`, or NULL. */
static const struct member *repeated(const struct member **sorted, uint32_t count)
{
    qsort(sorted, count, sizeof *sorted, by_address);
    for (uint32_t i = 1; i < count; i++)
        if (by_address(&sorted[i - 1], &sorted[i]) == 0)
            return sorted[i];
    return NULL;
}

/* A commit under verification. */
struct check {
    const struct commit *commit;
    const char *chain_id;
    const struct member *members;
    uint32_t count;
    struct fault *fault;
};

/* "commit of block 57: WHAT", of an entry or member: "validator 3, 2FEC..., WHAT". Returns false. */
static bool refuse(const struct check *c, const char *what)
{
    return fault_set(c->fault, "commit of block %" PRId64 ": %s", c->commit->height, what);
}

static bool refuse_member(const struct check *c, const struct member *member, const char *what)
{
    char address[HEX_TEXT(ADDRESS_SIZE)];
    hex_encode_upper(member->address, ADDRESS_SIZE, address);
    return fault_set(c->fault, "commit of block %" PRId64 ": validator %td, %s, %s",
                     c->commit->height, member - c->members + 1, address, what);
}

static bool check_unique(const struct check *c)
{
    const struct member **sorted = calloc((size_t)c->count + 1, sizeof *sorted);
    if (!sorted)
        return refuse(c, "out of memory");
    for (uint32_t i = 0; i < c->count; i++)
        sorted[i] = &c->members[i];
    const struct member *twice = repeated(sorted, c->count);
    free(sorted);
    return !twice || refuse_member(c, twice, "is in the set twice");
}

/* Also the set's power, which then cannot overflow, not even three times. */
static bool check_members(const struct check *c, int64_t *total)
{
    *total = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        int64_t power = c->members[i].power;
        if (power < 1 || power > COMMIT_POWER_MAX - *total)
            return refuse_member(c, &c->members[i], "has an impossible voting power");
        *total += power;
    }
    const struct member *other = members_other_key(c->members, c->count);
    if (other)
        return refuse_member(c, other, "has a key that is not ed25519");
    const struct member *wrong = members_misaddressed(c->members, c->count);
    if (wrong)
        return refuse_member(c, wrong, "has an address that is not its key's");
    return check_unique(c);
}

/* --- one entry --- */

static bool check_absent(const struct check *c, uint32_t i)
{
    const struct commit_sig *sig = &c->commit->sigs[i];
    if (sig->signature_size || !sodium_is_zero(sig->address, ADDRESS_SIZE) ||
        sig->time.seconds != TIME_STAMP_ZERO_S || sig->time.nanos != 0)
        return refuse_member(c, &c->members[i], "is absent but has a signature, address or time");
    return true;
}

/* All but whether the signature is right. */
static bool check_entry(const struct check *c, uint32_t i)
{
    const struct commit_sig *sig = &c->commit->sigs[i];
    const struct member *member = &c->members[i];
    if (sig->flag == COMMIT_ABSENT)
        return check_absent(c, i);
    if (sig->flag != COMMIT_FOR_BLOCK && sig->flag != COMMIT_NIL)
        return refuse_member(c, member, "has an unknown block_id_flag");
    if (memcmp(sig->address, member->address, ADDRESS_SIZE) != 0)
        return refuse_member(c, member,
                             "has the entry of a different validator_address in its place");
    return true;
}

static bool is_signed(const struct check *c, uint32_t i)
{
    const struct commit_sig *sig = &c->commit->sigs[i];
    uint8_t vote[COMMIT_VOTE_MAX];
    if (sig->flag == COMMIT_ABSENT)
        return true;
    size_t size = commit_vote_bytes(c->commit, c->chain_id, i, vote);
    return sig->signature_size == ED25519_SIGNATURE_SIZE &&
           ed25519_verify(c->members[i].public_key, sig->signature, vote, size);
}

/* --- the commit --- */

static bool check_shape(const struct check *c, const struct block_id *block_id, int64_t height)
{
    const struct commit *commit = c->commit;
    if (commit->height != height)
        return fault_set(c->fault, "commit of block %" PRId64 ": its height is %" PRId64, height,
                         commit->height);
    if (commit->round < 0)
        return refuse(c, "its round is negative");
    if (commit->block_id.hash.none || !hash_equal(&commit->block_id.hash, &block_id->hash))
        return refuse(c, "its block_id.hash is not the block's");
    if (!block_id_equal(&commit->block_id, block_id))
        return refuse(c, "its block_id.parts are not the block's");
    if (commit->count != c->count)
        return fault_set(c->fault,
                         "commit of block %" PRId64 ": it has %" PRIu32 " signatures, the set has "
                         "%" PRIu32 " validators",
                         height, commit->count, c->count);
    return true;
}

bool commit_verify(const struct commit *commit, bool all, const char *chain_id,
                   const struct block_id *block_id, int64_t height, const struct member *members,
                   uint32_t count, struct fault *fault)
{
    const struct check check = {commit, chain_id, members, count, fault}, *c = &check;
    int64_t total, have = 0;
    bool wrong = false;
    if (!check_shape(c, block_id, height) || !check_members(c, &total))
        return false;
    for (uint32_t i = 0; i < c->count; i++) {
        if (!check_entry(c, i))
            return false;
        if (!all && have * 3 > total * 2) /* no further signature can change the result */
            continue;
        bool good = is_signed(c, i);
        if (!good && !wrong) /* the first is named, whatever follows */
            wrong = !refuse_member(c, &c->members[i], "has a wrong signature");
        if (!good && all)
            return false;
        have += good && commit->sigs[i].flag == COMMIT_FOR_BLOCK ? c->members[i].power : 0;
    }
    if (have * 3 > total * 2)
        return true;
    return !wrong && fault_set(c->fault,
                               "commit of block %" PRId64 ": voting power of %" PRId64
                               " of %" PRId64 " has signed it, and more than two thirds are needed",
                               height, have, total);
}
