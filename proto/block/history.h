/* A block history is a range of a real chain's past blocks: who was in the validator set, who
 * signed, and when.
 *
 *     headers, commits, sets, names, in any order --> history_resolve_signers() --> a mark for each validator and block
 *
 * It is all that the code that reads blocks (node/history) and the code that shows them
 * (sim/history) share.
 *
 * Time. A header's time is when the previous block was voted for, so a chain that stops after block
 * 9 shows the gap between headers 10 and 11. The time at which a block was made, `made_ms`, is the
 * median by power of the votes in its own commit.
 *
 * Provisional commits. For its latest block a node has only the votes that it had seen at two
 * thirds. The block counts, but a vote that is not among those is HISTORY_NOT_KNOWN, not missed.
 *
 * Sets. A commit lists its signers, and the other members of the set are absent. One matching set
 * is enough until a validator joins or leaves, so sets of other heights need not be fetched. Powers
 * are those of the latest known set.
 *
 *     set {A B C D}    commit: A signed, B signed, C for nil, absent       D has missed the block; C was there
 */
#ifndef STAGGER_PROTO_BLOCK_HISTORY_H
#define STAGGER_PROTO_BLOCK_HISTORY_H

#include <stdio.h>

#include "proto/block/header.h"

#define BLOCK_HISTORY_MAX 20000
#define BLOCK_HISTORY_VALIDATORS_MAX 16384
#define BLOCK_HISTORY_NAME_MAX 80

enum history_participation {
    HISTORY_NOT_IN_SET,
    HISTORY_MISSED,
    HISTORY_SIGNED,
    HISTORY_NIL,
    HISTORY_NOT_KNOWN
};

struct history_validator {
    uint8_t address[ADDRESS_SIZE];
    char name[BLOCK_HISTORY_NAME_MAX]; /* "": none is known */
    int64_t power;                     /* when it was last seen in a set */
    bool is_paused, is_jailed;         /* in `names`, if the chain's own record says so */
};

struct history_vote {
    uint8_t address[ADDRESS_SIZE];
    bool nil;
    int64_t time_ms;
};

struct history_block {
    int64_t height;
    bool has_header, has_commit;
    bool provisional; /* its commit is not the canonical one */
    int64_t header_ms;
    uint8_t hash[HASH_SIZE], set_hash[HASH_SIZE];
    int32_t round;
    struct history_vote *votes; /* of members that were not absent; owned, freed once settled */
    uint32_t vote_count, members;
    /* The fields below are set once the block is settled. */
    uint8_t *marks; /* enum history_participation for each validator below mark_count; owned */
    uint32_t mark_count, missed;
    int64_t made_ms, power, missed_power;
};

struct history_set {
    int64_t height;
    struct member *members; /* by address, ascending; owned */
    uint32_t *numbers;      /* each member's index in history.validators; owned */
    uint32_t count;
};

struct block_history {
    char chain_id[HEADER_CHAIN_ID_MAX];
    char kind[8];                            /* "kira", "dcl", "cosmos"; "": not known */
    uint64_t min_validators;                 /* KIRA's property; 0: not known */
    uint64_t slashing_window, slashing_must; /* of the Cosmos SDK; 0: not known */
    /* At seen_ms (Unix) the node had no block after seen_height; 0: that is not known. */
    int64_t seen_height, seen_ms;
    struct history_block *blocks; /* ascending, without a gap, once settled */
    uint32_t block_count, block_room, settled;
    struct history_validator *validators; /* in order of first appearance */
    uint32_t validator_count, validator_room;
    struct history_set *sets;
    uint32_t set_count, set_room, set_now;
    struct history_validator *names; /* all known names, even of validators in no set */
    uint32_t name_count, name_room;
    int64_t missing;        /* the height of a gap that stopped the settling; 0: none */
    char ended[FAULT_MAX];  /* why there are fewer blocks than requested; "": all are there */
    char remark[FAULT_MAX]; /* what else differs from what was asked for; "": nothing */
};

/* Which blocks to read, and from where. */
struct history_request {
    const char *source; /* the URL of a node, a file, or a folder of files */
    int64_t from, to;   /* heights; 0: as the source has it */
    int64_t most;       /* limit for a node if from and to are open; 0: the default */
    FILE *save;         /* receives a copy of what was read; can be NULL */
    void (*progress)(void *owner, uint64_t done, uint64_t total);
    void *owner;
};
typedef bool history_reader(const struct history_request *request, struct block_history *history,
                            struct fault *fault);

void history_destroy(struct block_history *history); /* a struct block_history starts as zeros */

/* Each of these adds a copy of its argument. They return false with a fault for blocks of two
 * chains, or for too many blocks or validators. */
MUST_CHECK bool history_add_header(struct block_history *history, const struct header *header,
                                   struct fault *fault);
MUST_CHECK bool history_add_commit(struct block_history *history, const struct commit *commit,
                                   bool canonical, struct fault *fault);
MUST_CHECK bool history_add_set(struct block_history *history, int64_t height,
                                const struct member *members, uint32_t count, struct fault *fault);

/* Adds a validator's name, and returns its entry. */
struct history_validator *history_add_name(struct block_history *history,
                                           const uint8_t address[ADDRESS_SIZE], const char *name);

/* Works out who signed each block that was added since the last call, which settles it. Drops a
 * block at either end that lacks its header or commit. Returns false if the caller must first add
 * the validator set of height *lacks, or, with *lacks 0, with a fault. */
MUST_CHECK bool history_resolve_signers(struct block_history *history, int64_t *lacks,
                                        struct fault *fault);

/* Drops the blocks whose signers have not been resolved. */
void history_drop_unresolved(struct block_history *history);

struct block_times {
    int64_t usual_ms; /* the median time between blocks */
    /* Nine in ten take no longer. Without empty blocks, it is the wait for a transaction. */
    int64_t slow_ms;
};

/* Measures the times between the settled blocks, of which there must be at least one. */
struct block_times history_measure_block_times(const struct block_history *history);

/* Returns whether the time before blocks[i] is a halt: longer than slow blocks and the rounds of
 * absent proposers explain. */
bool history_follows_halt(const struct block_history *history, uint32_t i,
                          struct block_times times);

/* Returns how long the chain had been without a block after the last one when the node was asked,
 * or 0 if that is no halt or is not known. */
int64_t history_measure_lasting_halt_ms(const struct block_history *history,
                                        struct block_times times);

/* Returns whether the validator with this index signed the block, voted nil, missed it or was
 * out of the set. */
enum history_participation history_get_participation(const struct history_block *block,
                                                     uint32_t validator);

#endif
