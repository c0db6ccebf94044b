/* Reads a node's answer to `consensus_state`: the votes that it has seen for the block that is
 * being decided. The rules of reply.h apply.
 *
 *     "height/round/step": "101/0/4",
 *     "height_vote_set": [{"round": 0, "precommits": [...], "prevotes": [
 *         "Vote{0:2FECB7B4EA87 101/00/SIGNED_MSG_TYPE_PREVOTE(Prevote) 8B01023386C3 ...}",
 *         "Vote{1:7A3F0122C9D0 101/00/SIGNED_MSG_TYPE_PREVOTE(Prevote) 000000000000 ...}",
 *         "nil-Vote"]}]
 *
 * Position i is validator i of that height's set. Here the first has voted for a block, the second
 * for no block, and no vote of the third was seen. What follows the block's hash differs between
 * versions, and is not read. Sei writes "Vote{index=0:" and the whole address. */
#ifndef STAGGER_NODE_RPC_REPLY_CONSENSUS_H
#define STAGGER_NODE_RPC_REPLY_CONSENSUS_H

#include "node/rpc/reply.h"

#define REPLY_FINGERPRINT_SIZE 6 /* the bytes that a vote shows of an address or a hash */

/* The steps of a round, with CometBFT's numbers. */
enum consensus_step {
    CONSENSUS_NEW_HEIGHT = 1,
    CONSENSUS_NEW_ROUND, /* lasts only while the node waits for a transaction */
    CONSENSUS_PROPOSE,
    CONSENSUS_PREVOTE,
    CONSENSUS_PREVOTE_WAIT,
    CONSENSUS_PRECOMMIT,
    CONSENSUS_PRECOMMIT_WAIT,
    CONSENSUS_COMMIT,
};

struct reply_vote {
    bool is_seen;
    uint8_t voter[REPLY_FINGERPRINT_SIZE];
    uint8_t block[REPLY_FINGERPRINT_SIZE]; /* zeros: a vote for no block */
};

/* One vote of each kind for each validator. Both are NULL if the node does not list the round. */
struct reply_round {
    struct reply_vote *prevotes, *precommits;
};

/* A long halt can have thousands of rounds, so only those around the node's own are read. */
struct reply_consensus {
    int64_t height;
    int32_t round;
    enum consensus_step step;
    uint32_t count;                             /* of validators */
    struct reply_round previous, current, next; /* `current` is always listed */
};

MUST_CHECK bool reply_consensus(const json_t *result, struct reply_consensus *out,
                                struct fault *fault);
void reply_consensus_destroy(struct reply_consensus *reply);

/* A vote's place in its height, as a signing state has it: step 2 is a prevote, and 3 a precommit. */
struct reply_step {
    uint32_t round, step;
};

/* Returns the latest vote of this validator in any round of an answer that reply_consensus() has
 * read into `state`. Its step is 0 if there is none. */
struct reply_step reply_find_latest_vote(const json_t *result, const struct reply_consensus *state,
                                         const uint8_t address[ADDRESS_SIZE]);

#endif
