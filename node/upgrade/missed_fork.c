/* Compares the plan with what the nodes of chain.others show (missed_fork.h). */
#include "node/upgrade/missed_fork.h"

#include <string.h>

#include "node/guard/guard.h"
#include "node/vitals/witness.h"
#include "node/upgrade/internal.h"

#define GOSSIP_MS 20000 /* in which a new agent hears the others */

/* Returns whether the node with this status has blocks of a chain that has begun after the plan's
 * time. */
static bool is_on_next_chain(const struct halt *halt, const struct reply_status *status)
{
    const struct agent *agent = halt->agent;
    if (strcmp(status->chain_id, halt->kept.chain_id) != 0)
        return false;
    return strcmp(status->chain_id, agent->self.chain_id) != 0 ||
           (status->earliest_height > 1 &&
            status->earliest_time_ms >= halt->core.memory.plan.time.ms);
}

bool halt_has_network_left(const struct agent *agent)
{
    const struct halt *halt = agent->upgrade ? &agent->upgrade->halt : NULL;
    if (!halt || !agent->chain || !halt->begun || halt->core.memory.begun ||
        halt->core.memory.state == LADDER_NONE || halt->core.memory.state > LADDER_HALTED ||
        agent_is_follower(agent) || vitals_is_node_rising(&agent->vitals))
        return false;
    const struct roll_question guides = {.ask = ROLL_LAST, .except = halt->voters.self};
    const struct chain_comparison *all = chain_comparison(agent->chain);
    if (zclock_mono() - agent->vitals.opened_ms < GOSSIP_MS ||
        (halt->voters.roll.count > 0 && roll_power(&halt->voters.roll, guides) > 0))
        return false;
    for (uint32_t i = 1; i < all->count; i++)
        if (witness_is_other_current(agent, i) && is_on_next_chain(halt, &all->witnesses[i].status))
            return true;
    return false;
}

bool halt_begins_chain(const struct agent *agent, const char *chain_id)
{
    const struct halt *halt = agent->upgrade ? &agent->upgrade->halt : NULL;
    return halt && halt->kept.memory.state != LADDER_NONE &&
           strcmp(halt->kept.chain_id, chain_id) == 0;
}
