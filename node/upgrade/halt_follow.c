/* Lets a node that is not a validator follow a rollback. It takes no part in gossip, so it cannot
 * hear that the validators have abandoned an attempt. But the old chain then starts again from a
 * genesis, at a height that everyone can compute, and the nodes of chain.others show that block.
 * Validators that need this sentry cannot make it alone, so it is enough that one waits for it.
 *
 *     block --(it is missing)--> status --(it has no block at all)--> consensus_state */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/rpc/reply.h"
#include "node/rpc/reply_consensus.h"
#include "node/upgrade/internal.h"

#define ASK_MS 2000
#define STILL_MS 20000   /* a node that gets blocks of its attempt takes no one's word against it */
#define ATTEMPTS_AHEAD 3 /* the validators can have abandoned several */

/* Returns whether the follower's attempt has begun, can still be abandoned, and makes no blocks. */
static bool is_attempt_in_doubt(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    bool has_blocks = m->seen.n > 0 && instant_since(agent_clock(halt->agent), m->since) < STILL_MS;
    return halt->begun && ladder_is_follower(&halt->core) && m->begun && !m->over && !has_blocks &&
           m->state != LADDER_STOPPING && m->left <= m->attempt;
}

/* Returns the first height of the attempt that was asked for. */
static struct height find_first_height(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    return ladder_rung(m->plan.kind, m->last, halt->policy.trial, halt->follow.attempt).first;
}

/* Abandons this node's attempt, since that endpoint is in the later one that was asked for. */
static void follow_endpoint(struct halt *halt, uint32_t endpoint)
{
    if (halt->follow.attempt <= halt->core.memory.attempt || !is_attempt_in_doubt(halt))
        return;
    agent_say(halt->agent, LEVEL_UNUSUAL,
              "upgrade %.60s: %s shows that the validators have returned to the previous version",
              halt->kept.name, rpc_endpoint_url(halt->agent->rpc, endpoint));
    halt->event(halt, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_GIVE_UP});
}

/* Follows a node that waits for the first block of that attempt. */
static void on_round_answered(void *owner, const struct rpc_answer *answer)
{
    struct halt *halt = owner;
    struct reply_consensus round;
    struct fault ignored;
    halt->follow.ticket = 0;
    if (answer->outcome != RPC_OK || !reply_consensus(answer->result, &round, &ignored))
        return;
    if ((uint64_t)round.height == find_first_height(halt).n)
        follow_endpoint(halt, answer->endpoint);
    reply_consensus_destroy(&round);
}

/* Asks for which height a node waits, if it has the old id and no block. */
static void on_status_answered(void *owner, const struct rpc_answer *answer)
{
    struct halt *halt = owner;
    struct reply_status status;
    struct fault ignored;
    halt->follow.ticket = 0;
    if (answer->outcome == RPC_OK && reply_status(answer->result, &status, &ignored) &&
        status.latest_height == 0 && strcmp(status.chain_id, halt->agent->self.chain_id) == 0)
        halt->follow.ticket = rpc_call(halt->agent->rpc, "consensus_state", NULL, answer->endpoint,
                                       on_round_answered, halt);
}

/* Follows a node on which the block that was asked for begins a chain with the old id. */
static void on_block_answered(void *owner, const struct rpc_answer *answer)
{
    struct halt *halt = owner;
    const json_t *header = json_object_get(json_object_get(answer->result, "block"), "header");
    const json_t *parent = json_object_get(json_object_get(header, "last_block_id"), "hash");
    halt->follow.ticket = 0;
    if (answer->outcome != RPC_OK || !json_is_string(parent))
        halt->follow.ticket = rpc_call(halt->agent->rpc, "status", NULL, halt->follow.endpoint,
                                       on_status_answered, halt);
    else if (json_string_length(parent) == 0 &&
             strcmp(in_text(header, "chain_id"), halt->agent->self.chain_id) == 0)
        follow_endpoint(halt, answer->endpoint);
}

void halt_follow_rollback(struct halt *halt)
{
    struct halt_follow *follow = &halt->follow;
    const struct ladder_memory *m = &halt->core.memory;
    if (follow->ticket != 0 || zclock_mono() - follow->asked_ms < ASK_MS ||
        !is_attempt_in_doubt(halt))
        return;
    uint32_t others = rpc_endpoint_count(halt->agent->rpc) - 1;
    if (others == 0)
        return;
    uint32_t question = follow->questions++;
    follow->asked_ms = zclock_mono();
    follow->attempt = m->attempt + 1 + question / others % ATTEMPTS_AHEAD;
    follow->endpoint = 1 + question % others;
    json_t *height = json_sprintf("%" PRIu64, find_first_height(halt).n);
    follow->ticket = rpc_call(halt->agent->rpc, "block", json_pack("{s:o}", "height", height),
                              follow->endpoint, on_block_answered, halt);
}
