/* Notices that an attempt's chain has halted for a further plan before the end of its trial.
 *
 * The block that would make the attempt final then never comes, and the agent would wait for it
 * instead of following that plan. But the validators have voted on the plan, and have run the chain
 * up to its time, so that halt counts as the proving block (coord/UPGRADE.md, "The verdict"). */
#include <string.h>

#include "node/base/name_text.h"
#include "node/rpc/reply.h"
#include "node/upgrade/internal.h"

#define ASK_MS 3000
#define STILL_MS 10000 /* a binary that has the plan's handler does not halt for it */

static bool is_on_trial(const struct halt *halt)
{
    return halt_is_launched(halt) && halt->core.memory.state == LADDER_ENROLLED;
}

/* A switch's own plan is still the next one in its first block, and has no later time. */
static void on_plan_answered(void *owner, const struct rpc_answer *answer)
{
    struct halt *halt = owner;
    struct reply_query reply;
    struct query_plan plan;
    struct fault ignored;
    halt->next_plan.ticket = 0;
    if (answer->outcome != RPC_OK || !reply_query(answer->result, &reply, &ignored))
        return;
    if (reply.code == 0 &&
        query_plan_read(&query_kira, reply.value, reply.value_size, &plan, &ignored)) {
        bool halts = plan_get_method(&plan) == METHOD_HALT &&
                     chain_upgrade_time(&plan).ms > halt->core.memory.plan.time.ms;
        halt->next_plan.time = halts ? chain_upgrade_time(&plan) : (struct instant){0};
    }
    reply_query_destroy(&reply);
}

/* An agent that says STALLED might be counted for a return already, so it keeps to that. */
static bool has_halted_again(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    return halt->next_plan.time.ms > 0 &&
           vitals_get_answer(&halt->agent->vitals)->block.time.ms >= halt->next_plan.time.ms &&
           !m->stalled && instant_since(agent_clock(halt->agent), m->since) >= STILL_MS;
}

static void end_trial_early(struct halt *halt)
{
    struct ladder_event event = {.kind = LADDER_BLOCK};
    event.block.attempt = halt->core.memory.attempt;
    event.block.height = height_after(halt_get_attempt(halt).first, halt->policy.trial);
    agent_say_of_upgrade(halt->agent, LEVEL_INFO, halt->kept.name,
                         "the chain has halted for a further plan, which counts as the last "
                         "block of this upgrade's trial");
    halt->event(halt, event);
}

void halt_watch_next_plan(struct halt *halt)
{
    struct halt_next_plan *next = &halt->next_plan;
    struct query query;
    if (!is_on_trial(halt)) {
        next->time = (struct instant){0};
    } else if (has_halted_again(halt)) {
        end_trial_early(halt);
    } else if (next->ticket == 0 && zclock_mono() - next->asked_ms >= ASK_MS &&
               query_plan(&query_kira, true, &query)) {
        next->asked_ms = zclock_mono();
        next->ticket = rpc_call(halt->agent->rpc, "abci_query", params_query(&query, 0), 0,
                                on_plan_answered, halt);
    }
}
