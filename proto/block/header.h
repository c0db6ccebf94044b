/* Headers, validator sets and commits of CometBFT: what their hashes and signatures bind.
 *
 *     header h:   last_block_id ----------> header h-1 (hash, parts)
 *                 last_commit_hash -------> the last commit of block h
 *                 data_hash --------------> its transactions
 *                 validators_hash --------> V(h)
 *                 next_validators_hash ---> V(h+1)
 *                 last_results_hash ------> code, data, gas of the results of block h-1
 *     commit of h: ed25519 signatures of V(h) over (type, height, round, block id, time, chain id)
 *
 * So one commit that carries more than two thirds of a set that is known binds everything behind it: headers
 * backwards by last_block_id, what a header binds by its hashes. Encodings are those of CometBFT 0.34 to 1.x,
 * which agree in everything that is hashed here: lists are Merkle trees (merkle.h) over protobuf messages
 * (wire.h), a header is the tree of its fourteen fields.
 *
 * What no hash binds, though it stands in the same replies:
 *
 *     last_commit's height, block id   equal to height - 1 and last_block_id: header_check_commit()
 *     last_commit's round              by its signatures only: commit_verify() with V(h-1)
 *     a member's address               follows from its key: header_check_set(), commit_verify()
 *     proposer_priority, codespace, log, events       nothing
 *
 * I1  A check that succeeds has seen every byte of what it names; there is no early end. commit_verify() lets
 *     signatures pass that are wrong if it is told to, and enough others are right.
 * I2  Two different values never give the same hashed bytes.
 * I3  A signature is right here if it is for any version of CometBFT (ed25519.h).
 */
#ifndef STAGGER_PROTO_HEADER_H
#define STAGGER_PROTO_HEADER_H

#include <stddef.h>

#include "coord/units.h"
#include "proto/base/ed25519.h"
#include "proto/base/fault.h"

#define HEADER_CHAIN_ID_MAX 64

#define COMMIT_SIGNATURE_MAX 96            /* of a BLS key; most have 64 bytes */
#define COMMIT_SIGNATURE_LONG 4627         /* ML-DSA's, which are not kept; ML-DSA-65 has 3309 */
#define COMMIT_VOTE_MAX 256                /* bytes that one vote signs */
#define COMMIT_POWER_MAX (INT64_MAX / 8)   /* total of a set, as CometBFT has it */
#define TIME_STAMP_ZERO_S (-62135596800LL) /* 0001-01-01, the time of who is absent */

struct hash { /* 32 bytes, or none: the first block has no last block */
    bool none;
    uint8_t bytes[HASH_SIZE];
};

struct time_stamp { /* google.protobuf.Timestamp */
    int64_t seconds;
    int32_t nanos;
};

struct block_id {
    struct hash hash;
    uint32_t parts_total;
    struct hash parts_hash;
};

struct header {
    uint64_t version_block, version_app;
    char chain_id[HEADER_CHAIN_ID_MAX];
    int64_t height;
    struct time_stamp time;
    struct block_id last_block_id;
    struct hash last_commit_hash, data_hash, validators_hash, next_validators_hash;
    struct hash consensus_hash;
    uint8_t app_hash[64]; /* of any length up to 64 */
    size_t app_hash_size;
    struct hash last_results_hash, evidence_hash;
    uint8_t proposer[ADDRESS_SIZE];
};

enum commit_flag { COMMIT_ABSENT = 1, COMMIT_FOR_BLOCK = 2, COMMIT_NIL = 3 };

struct commit_sig {
    enum commit_flag flag;
    uint8_t address[ADDRESS_SIZE]; /* zero when absent */
    struct time_stamp time;        /* 0001-01-01 when absent */
    uint8_t signature[COMMIT_SIGNATURE_MAX];
    size_t signature_size; /* 0 when absent; above COMMIT_SIGNATURE_MAX it is not here */
};

struct commit {
    int64_t height;
    int32_t round;
    struct block_id block_id;
    struct commit_sig *sigs; /* in the order of the set */
    uint32_t count;
};

struct member {
    uint8_t address[ADDRESS_SIZE];
    uint8_t public_key[ED25519_KEY_SIZE];
    int64_t power;
    bool other_key; /* of another kind, and not here: the address is what a node says */
};

struct tx_bytes {
    const uint8_t *bytes;
    size_t size;
};

struct tx_result { /* what last_results_hash binds */
    uint32_t code;
    const uint8_t *data;
    size_t data_size;
    int64_t gas_wanted, gas_used;
};

int64_t time_stamp_ms(const struct time_stamp *time); /* rounded down */
bool hash_equal(const struct hash *a, const struct hash *b);
bool block_id_equal(const struct block_id *a, const struct block_id *b);

void header_hash(const struct header *header, uint8_t hash[HASH_SIZE]);
/* Whether all signatures are here: otherwise there is no hash to compare. */
bool commit_is_whole(const struct commit *commit);
void commit_hash(const struct commit *commit, uint8_t hash[HASH_SIZE]);
void members_hash(const struct member *members, uint32_t count, uint8_t hash[HASH_SIZE]);
void data_hash(const struct tx_bytes *txs, uint32_t count, uint8_t hash[HASH_SIZE]);
void results_hash(const struct tx_result *results, uint32_t count, uint8_t hash[HASH_SIZE]);

/* The consensus address of an ed25519 key: the first 20 bytes of its SHA-256. */
void member_address(const uint8_t public_key[ED25519_KEY_SIZE], uint8_t address[ADDRESS_SIZE]);

/* The first member whose key is of another kind than ed25519, or NULL. With one in it, no check of a set or of its
 * commits succeeds. */
const struct member *members_other_key(const struct member *members, uint32_t count);

/* The bytes that entry `index`, which is not absent, has signed; returns how many. Votes for nil sign no
 * block id. */
size_t commit_vote_bytes(const struct commit *commit, const char *chain_id, uint32_t index,
                         uint8_t bytes[COMMIT_VOTE_MAX]);

struct vote {
    bool precommit; /* a prevote otherwise */
    int64_t height;
    struct hash block; /* none: for nil */
    struct time_stamp time;
    char chain_id[HEADER_CHAIN_ID_MAX];
};

/* What somebody has signed, from such bytes; false when they are none. */
MUST_CHECK bool commit_vote_read(const uint8_t *bytes, size_t size, struct vote *vote);

/* Whether V(h) has committed this block: as many entries as members, each in its member's place, and right signatures for
 * the block of more than two thirds of the power. A set with a member twice, an address that is not its key's, or a power
 * below 1 is refused.
 *
 * all: so is one wrong signature, also for nil, as nodes demand of a last commit. Otherwise it only does not count: enough for who
 * looks on, as CometBFT's light client does. */
MUST_CHECK bool commit_verify(const struct commit *commit, bool all, const char *chain_id,
                              const struct block_id *block_id, int64_t height,
                              const struct member *members, uint32_t count, struct fault *fault);

/* As a `header` binds it; each names what differs. */
MUST_CHECK bool header_check_id(const struct header *header, const struct block_id *block_id,
                                struct fault *fault); /* the hash in it; parts are the commit's */
/* V(height), or V(height + 1) if `next`. */
MUST_CHECK bool header_check_set(const struct header *header, bool next,
                                 const struct member *members, uint32_t count, struct fault *fault);
MUST_CHECK bool header_check_commit(const struct header *header, const struct commit *last_commit,
                                    struct fault *fault);
MUST_CHECK bool header_check_data(const struct header *header, const struct tx_bytes *txs,
                                  uint32_t count, struct fault *fault);
MUST_CHECK bool header_check_results(const struct header *next, const struct tx_result *results,
                                     uint32_t count, struct fault *fault); /* of height - 1 */
/* Does the same with their results_hash(). */
MUST_CHECK bool header_check_results_hash(const struct header *next, const struct hash *computed,
                                          struct fault *fault);
/* Evidence is not read: where there is none, evidence_hash must say so, and the other way round. */
MUST_CHECK bool header_check_evidence(const struct header *header, uint32_t count,
                                      struct fault *fault);
/* `next` follows `header`: height, chain id, last_block_id, validators_hash, time. */
MUST_CHECK bool header_check_next_header(const struct header *header, const struct header *next,
                                         struct fault *fault);

#endif
