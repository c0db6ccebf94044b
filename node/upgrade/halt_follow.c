/* Lets a node that is not a validator find the attempt that the validators are in. It takes no part
 * in gossip, so it hears neither of a halt that it has missed nor of a rollback. But each attempt
 * with a genesis begins at a height of its own, and the nodes of chain.others show it. Validators
 * that need this sentry cannot make a block alone, so it is enough that one waits for the first.
 *
 *     status --+-- it has blocks --> block: has the earliest no parent?
 *              +-- it has none ----> consensus_state: for which does it wait? */
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/internal.h"
#include "node/rpc/reply.h"
#include "node/rpc/reply_consensus.h"

#define ASK_MS 2000
#define STILL_MS 20000 /* a node that gets blocks takes no one's word against them */

/* Returns whether the plan's time has passed, and the node neither halts for it nor gets blocks. */
static bool might_have_missed_halt(const struct halt *halt)
{
    return halt_is_planned(halt) && halt->core.behind.n == 0 && !halt->policy.asks &&
           instant_since(agent_now(), halt->core.memory.plan.time) >= STILL_MS &&
           zclock_mono() - halt->agent->vitals.course.rose_ms >= STILL_MS;
}

/* Returns whether the follower's attempt has begun, can still be abandoned, and makes no blocks. */
static bool is_attempt_in_doubt(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    bool has_blocks = m->seen.n > 0 && instant_since(agent_clock(halt->agent), m->since) < STILL_MS;
    return m->begun && !m->over && !has_blocks && m->state != LADDER_STOPPING &&
           m->left <= m->attempt;
}

static bool needs_guidance(const struct halt *halt)
{
    return halt->begun && ladder_is_follower(&halt->core) &&
           (might_have_missed_halt(halt) || is_attempt_in_doubt(halt));
}

/* Tells the ladder that the endpoint's chain begins at `first`. */
static void report_first_height(struct halt *halt, uint32_t endpoint, uint64_t first,
                                bool is_new_id)
{
    const struct ladder_memory before = halt->core.memory;
    struct ladder_event event = {.kind = LADDER_SHOWN};
    if (!needs_guidance(halt))
        return;
    event.shown.first = height_at(first);
    event.shown.is_new_id = is_new_id;
    event.shown.stored = height_at(vitals_get_height(&halt->agent->vitals));
    if (event.shown.stored.n == 0) /* the node has not answered since the agent's start */
        event.shown.stored = halt->agent->found.head;
    event.shown.missed = node_height_bound_missed_blocks(halt->agent, before.plan.time);
    halt->event(halt, event);
    if (halt->core.memory.left > before.left)
        agent_say_of_upgrade(halt->agent, LEVEL_UNUSUAL, halt->kept.name,
                             "%s shows that the validators have returned to the previous version",
                             rpc_endpoint_url(halt->agent->rpc, endpoint));
}

static void on_round_answered(void *owner, const struct rpc_answer *answer)
{
    struct halt *halt = owner;
    struct reply_consensus round;
    struct fault ignored;
    halt->follow.ticket = 0;
    if (answer->outcome != RPC_OK || !reply_consensus(answer->result, &round, &ignored))
        return;
    report_first_height(halt, answer->endpoint, (uint64_t)round.height, false);
    reply_consensus_destroy(&round);
}

static void on_block_answered(void *owner, const struct rpc_answer *answer)
{
    struct halt *halt = owner;
    const json_t *header = json_object_get(json_object_get(answer->result, "block"), "header");
    const json_t *parent = json_object_get(json_object_get(header, "last_block_id"), "hash");
    uint64_t height;
    halt->follow.ticket = 0;
    if (answer->outcome == RPC_OK && json_is_string(parent) && json_string_length(parent) == 0 &&
        input_whole(in_text(header, "height"), &height))
        report_first_height(halt, answer->endpoint, height, false);
}

static void on_status_answered(void *owner, const struct rpc_answer *answer)
{
    struct halt *halt = owner;
    struct rpc *rpc = halt->agent->rpc;
    struct reply_status status;
    struct fault ignored;
    halt->follow.ticket = 0;
    if (answer->outcome != RPC_OK || !reply_status(answer->result, &status, &ignored))
        return;
    bool has_old_id = strcmp(status.chain_id, halt->agent->self.chain_id) == 0;
    if (has_old_id && status.latest_height == 0)
        halt->follow.ticket =
            rpc_call(rpc, "consensus_state", NULL, answer->endpoint, on_round_answered, halt);
    else if (has_old_id)
        halt->follow.ticket = rpc_call(rpc, "block", params_height(status.earliest_height),
                                       answer->endpoint, on_block_answered, halt);
    else if (strcmp(status.chain_id, halt->kept.chain_id) == 0)
        report_first_height(halt, answer->endpoint, 1, true);
}

void halt_follow_validators(struct halt *halt)
{
    struct halt_follow *follow = &halt->follow;
    if (follow->ticket != 0 || zclock_mono() - follow->asked_ms < ASK_MS || !needs_guidance(halt))
        return;
    uint32_t others = rpc_endpoint_count(halt->agent->rpc) - 1;
    if (others == 0)
        return;
    follow->asked_ms = zclock_mono();
    follow->ticket = rpc_call(halt->agent->rpc, "status", NULL, 1 + follow->questions++ % others,
                              on_status_answered, halt);
}
