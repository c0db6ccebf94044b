/* Replies of CometBFT's RPC (0.34, 0.37, 0.38, 1.x), from JSON to values. Strict: 64-bit numbers are decimal
 * strings without sign games or blanks, hashes are hex of the right length, bytes are base64; a field that is
 * missing, of another type or out of range is a fault that names its path (node/base/field.h). Fields that are not
 * needed are not read.
 *
 * Every reader takes the "result" of the JSON-RPC envelope. It returns true with all of *out written, or false
 * with a fault and *out all zero. Structs that own memory have a _destroy(), which may be called on zeros.
 *
 * How versions differ, told by what is there and never by the version's name:
 *
 *     block_results     0.34, 0.37 begin_ and end_block_events; 0.38, 1.x finalize_block_events: not read
 *     left out when 0   version.block and version.app of a header, all of abci_info
 *
 * What can be checked within one reply is: an address is that of its key, a transaction has its hash, a page has
 * as many entries as it says. What hashes and signatures bind is for proto/block/header.h.
 */
#ifndef STAGGER_NODE_REPLY_H
#define STAGGER_NODE_REPLY_H

#include <jansson.h>

#include "proto/block/header.h"

#define REPLY_MONIKER_MAX 128
#define REPLY_LOG_MAX 1024
#define REPLY_CODESPACE_MAX 64
#define REPLY_MEMBERS_MAX 16384
#define REPLY_TXS_MAX 131072            /* in one block */
#define REPLY_POWER_MAX (INT64_MAX / 8) /* of all members together: CometBFT's own limit */

/* Also of the latest commit or block, from a node that tells no status: then only chain_id and the latest_ fields are known. */
struct reply_status {
    char node_id[64], chain_id[HEADER_CHAIN_ID_MAX], version[32], moniker[REPLY_MONIKER_MAX];
    bool tx_index;
    uint16_t rpc_port; /* on which the node has listened since its start; 0: not told */
    uint8_t latest_hash[HASH_SIZE]; /* zero before the first block */
    int64_t latest_height, earliest_height;
    int64_t latest_time_ms;   /* Unix */
    int64_t earliest_time_ms; /* likewise; 0: not told */
    bool catching_up;
    uint8_t address[ADDRESS_SIZE];        /* consensus */
    uint8_t public_key[ED25519_KEY_SIZE]; /* zero when it is of another kind */
    int64_t voting_power;                 /* in V(latest + 1); 0: not a member */
    /* whoever is asked gives blocks and no status: of the node itself nothing is known */
    bool head_only;
};

/* Returns whether a status has told a hash. A node that could not store its latest block, as on a full disk, tells none. */
static inline bool reply_has_hash(const uint8_t hash[HASH_SIZE])
{
    uint8_t any = 0;
    for (size_t i = 0; i < HASH_SIZE; i++)
        any |= hash[i];
    return any != 0;
}

struct reply_validators { /* one page */
    int64_t height;
    struct member *members;
    uint32_t count, total;
};

/* A set whose pages come in, the first one first; zeros at the beginning. */
#define REPLY_PAGE 100 /* members of a page but the last: the most that CometBFT gives */
struct reply_set {
    struct member *members; /* owned */
    uint32_t total, here;
};

struct reply_block {
    struct block_id id;
    struct header header;
    struct tx_bytes *txs; /* all of their bytes in one allocation */
    uint32_t tx_count;
    uint32_t evidence_count;
    struct commit last_commit;
    void *memory; /* owned: what the pointers above point into */
};

struct reply_commit {
    struct header header;
    struct commit commit;
    bool canonical;
};

struct reply_result {
    struct tx_result bound;                                  /* code, data, gas */
    char codespace[REPLY_CODESPACE_MAX], log[REPLY_LOG_MAX]; /* cut */
};

struct reply_results {
    int64_t height;
    struct reply_entry { /* a reply_result that takes only the room that its log needs */
        struct tx_result bound;
        char codespace[REPLY_CODESPACE_MAX];
        const char *log;
    } * results;
    uint32_t count;
    void *memory; /* owned: the data and the logs */
};

struct reply_headers { /* blockchain: newest first, 20 at most */
    int64_t last_height;
    struct reply_meta {
        struct block_id id;
        struct header header;
        uint32_t tx_count;
    } * metas;
    uint32_t count;
};

struct reply_query { /* abci_query */
    uint32_t code;
    char codespace[REPLY_CODESPACE_MAX], log[REPLY_LOG_MAX];
    uint8_t *value; /* NULL when there is none */
    size_t value_size;
    int64_t height;
};

struct reply_broadcast {
    uint32_t code;
    char codespace[REPLY_CODESPACE_MAX], log[REPLY_LOG_MAX];
    uint8_t hash[HASH_SIZE];
};

struct reply_tx {
    uint8_t hash[HASH_SIZE];
    int64_t height;
    uint32_t index;
    struct reply_result result; /* bound.data is NULL */
    uint8_t *bytes;
    size_t size;
};

struct reply_abci_info {
    char data[64], version[64]; /* "" when left out; data is cut */
    uint64_t app_version;
    int64_t last_height;
};

MUST_CHECK bool reply_status(const json_t *result, struct reply_status *out, struct fault *fault);
MUST_CHECK bool reply_validators(const json_t *result, struct reply_validators *out,
                                 struct fault *fault);
MUST_CHECK bool reply_block(const json_t *result, struct reply_block *out, struct fault *fault);
MUST_CHECK bool reply_commit(const json_t *result, struct reply_commit *out, struct fault *fault);
/* Of either of these two; the commit, whose signatures are the caller's then, where it is wanted (not NULL) and there. */
MUST_CHECK bool reply_header(const json_t *result, struct header *header, struct block_id *id,
                             struct commit *commit, struct fault *fault);
MUST_CHECK bool reply_results(const json_t *result, struct reply_results *out, struct fault *fault);
MUST_CHECK bool reply_headers(const json_t *result, struct reply_headers *out, struct fault *fault);
MUST_CHECK bool reply_query(const json_t *result, struct reply_query *out, struct fault *fault);
MUST_CHECK bool reply_broadcast(const json_t *result, struct reply_broadcast *out,
                                struct fault *fault);
MUST_CHECK bool reply_tx(const json_t *result, struct reply_tx *out, struct fault *fault);
MUST_CHECK bool reply_abci_info(const json_t *result, struct reply_abci_info *out,
                                struct fault *fault);

/* Takes page 1, 2 ... of V(height). False with a fault when that is not what was asked for, or does not fit the first page. */
MUST_CHECK bool reply_set_take(struct reply_set *set, int64_t height, uint32_t page,
                               const struct reply_validators *reply, struct fault *fault);

/* Returns a copy of one result, whose bound.data still points into `reply`. */
struct reply_result reply_results_copy_one(const struct reply_results *reply, uint32_t index);

/* These free the transactions of a block, and the data and logs of results, for a caller that keeps the rest. Their counts stay. */
void reply_block_free_txs(struct reply_block *reply);
void reply_results_free_bytes(struct reply_results *reply);

/* Returns a new array with the node id of each connected peer in an answer to `net_info`, or NULL if that has no list.
 * An id that is not given is "". */
json_t *reply_list_peer_ids(const json_t *result);

void reply_validators_destroy(struct reply_validators *reply);
void reply_block_destroy(struct reply_block *reply);
void reply_commit_destroy(struct reply_commit *reply);
void reply_results_destroy(struct reply_results *reply);
void reply_headers_destroy(struct reply_headers *reply);
void reply_query_destroy(struct reply_query *reply);
void reply_tx_destroy(struct reply_tx *reply);

#endif
