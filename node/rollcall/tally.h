/* Counts who is back, from the votes that one node has seen.
 *
 * A validator is back if it has voted in the round that the node waits in, for a block or for none.
 * Votes of earlier rounds do not count, since their authors might have stopped since. Two cases
 * differ:
 *
 *   - While a later round waits for its proposal, no one has voted in it yet. The round before
 *     counts then.
 *   - If validators stop between their two votes, the round has enough prevotes and waits for
 *     precommits. Only these count then.
 *
 * A validator that stops after its vote counts until the next round: nodes keep the vote. */
#ifndef STAGGER_NODE_ROLLCALL_TALLY_H
#define STAGGER_NODE_ROLLCALL_TALLY_H

#include "node/rpc/reply_consensus.h"

struct tally_entry {
    uint8_t address[ADDRESS_SIZE];
    int64_t power;
    bool is_back;
    struct reply_vote prevote; /* in the counted round */
};

struct tally {
    int32_t round; /* that is counted */
    int64_t total, needed, back;
    bool awaits_own_prevote;     /* the node has enough prevotes, and has not left their step */
    struct tally_entry *entries; /* owned; the heaviest first, and equals by address */
    uint32_t count;
};

/* Counts the votes. `members` is the set of their height, in the node's order. Returns false with a
 * fault and an empty tally if the votes are not of these validators. */
MUST_CHECK bool tally_count_votes(const struct reply_consensus *votes, const struct member *members,
                                  uint32_t count, struct tally *tally, struct fault *fault);
void tally_destroy(struct tally *tally);

#endif
