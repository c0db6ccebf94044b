/* Weighs the signing state of a node whose blocks the agent does not see (unseen.h). */
#include "node/guard/unseen.h"

#include "node/guard/evidence.h"

#define LATE_BLOCKS 3 /* after so long without a block, or LATE_MS, the view is out of date */
#define LATE_MS 10000

bool unseen_is_node_voting(const struct agent *agent)
{
    return !agent_is_follower(agent) && guard_is_signing_state_rising(agent) &&
           !rpc_failure_shows_closed_port(agent_get_own_node(agent)->failure);
}

/* Returns whether the feed or the alarm has lately read the signatures of a new block. */
static bool has_read_signatures(const struct agent *agent)
{
    const struct alarm_sight *sight = &agent->alarm.sight;
    int64_t seen_ms = agent->follow.block_seen_ms, age_ms = zclock_mono() - seen_ms;
    if (seen_ms != 0 && (age_ms < LATE_MS || age_ms < LATE_BLOCKS * agent_pace_ms(agent)))
        return true;
    return sight->answers && sight->checked_height + LATE_BLOCKS >= sight->block.height;
}

bool unseen_is_node_signing(const struct agent *agent)
{
    return unseen_is_node_voting(agent) && !has_read_signatures(agent);
}
