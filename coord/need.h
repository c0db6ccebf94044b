/* Can the agent tell what a stop of its node would cost the chain? If no present blocks show that,
 * and the node might sign, it counts as needed now (stop.h; invariant `turn-or-proof`).
 *
 *     blocks, the node's answers, its process, its signing state --> need_judge() --> the evidence
 *
 * Late answers and old blocks show nothing. The rollback of a failed trial does not ask here, and
 * `reboot --now` is not held by the answer.
 *
 * Example: the RPC hangs, there is no witness, and a remote signer has the signing state. Nothing
 * shows whether the node signs, so `pause --force` is refused, and a patch waits. */
#ifndef STAGGER_COORD_NEED_H
#define STAGGER_COORD_NEED_H

#include <stdint.h>

constexpr int64_t NEED_ANSWER_MS = 2000; /* an answer that takes so long is late */

/* The signing state of a node with a key file. */
enum need_state {
    NEED_STATE_UNSEEN, /* a remote signer has it, or it is not known to be the node's */
    NEED_STATE_RISES,
    NEED_STATE_STANDS,
};

struct need_facts {
    bool is_dispensable; /* it is a sentry, or other nodes sign for its validator too */
    bool is_upgrading;   /* the node or the chain has halted for an upgrade */
    bool has_exited;
    bool are_blocks_present;
    enum need_state state;
    bool is_out_of_set;  /* by the latest known block, and no return is on its way */
    bool is_closed;      /* it has yet to open its RPC, or has left both port and databases */
    bool has_failed;     /* this run has logged a failure, or lacks its key or its signer */
    bool shows_no_votes; /* it answers in time, and catches up, stands still or misses blocks */
    bool is_halt_proven; /* by more than one node, since a single one can be stuck */
    bool can_chain_rest; /* and is not seen to move */
};

enum need_evidence {
    NEED_SHOWN_BY_BLOCKS, /* the voting powers in them decide */
    NEED_LEFT_TO_UPGRADE,
    NEED_NONE_DISPENSABLE,
    NEED_NONE_NOT_RUNNING,
    NEED_NONE_OUT_OF_SET,
    NEED_NONE_NO_VOTES,
    NEED_NONE_HALTED,
    NEED_UNKNOWN_SIGNS,
    NEED_UNKNOWN_MIGHT_SIGN,
};

enum need_evidence need_judge(const struct need_facts *facts);

/* Returns whether the node counts as needed for the lack of evidence. */
static inline bool need_is_unknown(enum need_evidence evidence)
{
    return evidence == NEED_UNKNOWN_SIGNS || evidence == NEED_UNKNOWN_MIGHT_SIGN;
}

#endif
