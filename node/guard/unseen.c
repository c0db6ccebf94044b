/* Weighs the signing state of a node whose blocks the agent does not see (unseen.h). */
#include "node/guard/unseen.h"

#include "node/base/stall.h"
#include "node/guard/evidence.h"

#define LATE_BLOCKS 3 /* after so long without a block, or LATE_MS, the view is out of date */
#define LATE_MS 10000
#define RECOVERY_MS 120000 /* after a stall, in which the node can lose any further time */
#define LOSS_SHARE 4       /* later it can lose one in so many parts of the time */

/* Returns whether the stalls since the state was last level can account for its lag. What the node
 * loses once, as when it looks for its peers, weighs less and less. */
static bool do_stalls_explain_lag(const struct signing_pace *signing)
{
    int64_t now_ms = zclock_mono(), awake_ms = stall_measure_awake_ms(signing->level_ms);
    int64_t stalled_ms = now_ms - signing->level_ms - awake_ms;
    return stall_has_come_since(now_ms - RECOVERY_MS) ||
           signing->rose_ms - signing->due_ms <= stalled_ms + awake_ms / LOSS_SHARE;
}

/* Returns whether the state rises, and has fallen behind the clock in a stall. A chain that needs
 * this node has waited for it, so that time is never made up. */
static bool is_rising_since_stall(const struct agent *agent)
{
    const struct signing_pace *signing = &agent->guard.silence.signing;
    return agent->guard.signing.path && !signing->has_skipped &&
           signing_pace_has_risen(signing, zclock_mono(), agent_pace_ms(agent)) &&
           stall_has_come_since(signing->level_ms) && !stall_has_come_since(signing->rose_ms) &&
           do_stalls_explain_lag(signing);
}

bool unseen_is_node_voting(const struct agent *agent)
{
    return !agent_is_follower(agent) &&
           (guard_is_signing_state_rising(agent) || is_rising_since_stall(agent)) &&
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
