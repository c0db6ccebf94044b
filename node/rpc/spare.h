/* Spares the providers of an agent: every endpoint but the first, which is the own node.
 *
 * A public provider allows some hundred calls a minute, and the key's watch depends on it while the
 * node is down. So each call to one is first held against what is known:
 *
 *     it has answered that lately       the same result again
 *     it is being asked that            the call waits for that result
 *     it rests (rest.h)                 RPC_FAILED, with its latest error
 *     otherwise                         the call is sent, that of the key's watch first
 *
 * Commits, blocks without transactions and pages of validators are shared, and only as the answer
 * of the provider that gave them. So is the last commit of a whole block, with the key's watch. Nothing is believed here: each caller verifies a result as if it
 * had come for it alone.
 *
 * The nodes behind one address can be a few blocks apart. If one has not reached a height that the
 * provider has shown, the call is repeated for some seconds. */
#ifndef STAGGER_NODE_RPC_SPARE_H
#define STAGGER_NODE_RPC_SPARE_H

#include "node/rpc/rpc.h"

/* What a caller needs of a provider. rpc_call() leaves all of it zero. */
struct rpc_needs {
    bool is_for_key;
    /* A node's commit of its latest block is provisional: it proves the header and the signatures
     * in it, but can lack others. With this, such a commit is never taken from an earlier call. */
    bool wants_final;
    /* A commit is asked for again if a node lags. Without this it is refused at once, since all
     * queries wait for the comparison of endpoints, and that can do without it. */
    bool awaits_commit;
    /* A "commit" without a height can be answered with one that was asked for so long ago. So can
     * the own node's "status", unless a call to it has failed since. */
    int64_t head_age_ms;
};

/* Switches all of this on. Commands do without it, as their operator waits for the answer. */
void rpc_spare_providers(struct rpc *rpc);

uint64_t rpc_call_with(struct rpc *rpc, const char *method, json_t *params, uint32_t endpoint,
                       struct rpc_needs needs, rpc_done *done, void *owner);

/* Lets the key's watch try each provider at once, even one that rests. */
void rpc_let_watch_try(struct rpc *rpc);

/* Returns the head_age_ms for a caller that is in no hurry, on a chain with this block time. */
int64_t rpc_choose_head_age_ms(int64_t pace_ms);

static inline bool rpc_is_commit_provisional(const json_t *result)
{
    return json_is_false(json_object_get(result, "canonical"));
}

#endif
