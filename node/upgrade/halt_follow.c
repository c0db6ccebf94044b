/* Lets a node that is not a validator follow a rollback. It takes no part in gossip, so it cannot
 * hear that the validators have abandoned an attempt. But the old chain then starts again from a
 * genesis, at a height that everyone can compute, and the nodes of chain.others show that block. */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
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

/* Abandons the attempt if the block that was asked for begins a chain with the old id. */
static void on_block_answered(void *owner, const struct rpc_answer *answer)
{
    struct halt *halt = owner;
    const json_t *header = json_object_get(json_object_get(answer->result, "block"), "header");
    const json_t *parent = json_object_get(json_object_get(header, "last_block_id"), "hash");
    halt->follow.ticket = 0;
    if (answer->outcome != RPC_OK || !json_is_string(parent) || json_string_length(parent) > 0 ||
        strcmp(in_text(header, "chain_id"), halt->agent->self.chain_id) != 0 ||
        halt->follow.attempt <= halt->core.memory.attempt || !is_attempt_in_doubt(halt))
        return;
    agent_say(halt->agent, LEVEL_UNUSUAL,
              "upgrade %.60s: %s shows that the validators have returned to the previous version",
              halt->kept.name, rpc_endpoint_url(halt->agent->rpc, answer->endpoint));
    halt->event(halt, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_GIVE_UP});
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
    struct height first =
        ladder_rung(m->plan.kind, m->last, halt->policy.trial, follow->attempt).first;
    follow->ticket = rpc_call(halt->agent->rpc, "block",
                              json_pack("{s:o}", "height", json_sprintf("%" PRIu64, first.n)),
                              1 + question % others, on_block_answered, halt);
}
