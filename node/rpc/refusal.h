/* Classifies the errors of CometBFT's RPC by their messages, which are the same from 0.34 to 1.x.
 *
 * A node that prunes, one that keeps no results, one that lags and an overloaded gateway all answer
 * with an error. Only the messages in the table say something about the request. After any other
 * error the caller must retry, or ask a different node. */
#ifndef STAGGER_NODE_RPC_REFUSAL_H
#define STAGGER_NODE_RPC_REFUSAL_H

#include "node/rpc/reply.h"
#include "node/rpc/rpc.h"

enum rpc_refusal {
    RPC_SAYS_NOTHING, /* about the request */
    RPC_SAYS_PRUNED,  /* a height below the lowest that it has */
    RPC_SAYS_AHEAD,   /* a height above its latest */
    RPC_SAYS_MISSING, /* nothing is kept for a height that it has: not yet, or no longer */
    RPC_SAYS_KEEPS_NO_RESULTS,
    RPC_SAYS_KEEPS_NO_INDEX,
    RPC_SAYS_NO_SUCH_TX, /* in its index */
    RPC_SAYS_HAS_TX,     /* it has received this transaction before */
    RPC_SAYS_NOT_TAKEN,  /* it rejected the transaction without checking it */
};

/* Returns what the node's error message means. The answer's outcome must be RPC_REFUSED. */
enum rpc_refusal rpc_refusal(const struct rpc_answer *answer);

/* Returns whether the node has refused the call since it has not reached that height. */
static inline bool rpc_is_ahead_of_node(const struct rpc_answer *answer)
{
    return answer->outcome == RPC_REFUSED && rpc_refusal(answer) == RPC_SAYS_AHEAD;
}

/* Parses a node's answer to a broadcast into the result of CheckTx. CometBFT up to 0.38 reports a
 * rejection as a result with a code, and 1.x as an error with the code in its text. Returns false
 * with a fault for any other answer. */
MUST_CHECK bool rpc_broadcast(const struct rpc_answer *answer, struct reply_broadcast *out,
                              struct fault *fault);

#endif
