/* Compares the block that the node has executed with the chain's latest one (evidence.h). A lag of
 * one block is usual while blocks come. On a chain that rests, it is all that shows a stuck
 * node. */
#include <string.h>

#include "node/base/phrase.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"

/* The core ends a turn three seconds after the last block at the earliest (coord/wake.c), and hears
 * of the node once a second. */
#define REST_MS 1500

void guard_poll_execution(struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    bool matters =
        !coord_between_turns(agent->core.memory.state) || agent->owner.life.stage != LIFE_PROVEN;
    if (matters && progress->answers && agent->sight.applied != progress->height &&
        agent_may_idle(agent))
        sight_request(agent);
}

uint64_t guard_find_executed_height(const struct agent *agent)
{
    uint64_t stored = agent_get_own_node(agent)->latest.n, applied = agent->sight.applied;
    return applied > 0 && applied < stored ? applied : stored;
}

static bool is_halt_planned(const struct agent *agent)
{
    const struct failure_line *cause = &agent->guard.cause.line;
    return agent->node.halted || *agent->node.missed || guard_is_at_upgrade(agent) ||
           agent->guard.trial.record.was_upgrade_due || cause->kind == FAILURE_NEEDS_UPGRADE ||
           phrase_is_in(cause->text, PHRASE_HALT);
}

/* Returns whether others have a block beyond the node's. Peers report the height that they work on,
 * which is one above their latest block. */
static bool is_anyone_beyond(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    uint64_t own = agent->follow.ready ? agent_get_own_node(agent)->latest.n : progress->height;
    return guard_chain_height(agent) > own ||
           (witness_is_fresh(&progress->peers) && progress->peers.height > own + 1);
}

static bool does_chain_rest(const struct agent *agent)
{
    return agent_is_ready(agent) && agent_may_idle(agent) && !is_halt_planned(agent) &&
           zclock_mono() - agent->follow.block_seen_ms >= REST_MS &&
           guard_judge_chain(agent) != VERDICT_CHAIN_HALTED;
}

bool guard_is_behind_resting_chain(const struct agent *agent)
{
    return does_chain_rest(agent) && is_anyone_beyond(agent);
}

bool guard_lacks_latest_block(const struct agent *agent)
{
    return does_chain_rest(agent) && (is_anyone_beyond(agent) || guard_find_executed_height(agent) <
                                                                     guard_chain_height(agent));
}

bool guard_shows_failure(const struct agent *agent)
{
    return (guard_is_crashing(agent) && !agent->guard.progress.answers) ||
           agent->guard.cause.line.kind != FAILURE_NONE || guard_is_signer_away(agent) ||
           guard_is_behind_resting_chain(agent);
}

/* Returns whether peers have executed the block that the node has only stored. After an empty block
 * that is all the evidence for ten minutes, since no second block follows it. */
static bool have_peers_executed_more(const struct agent *agent)
{
    const struct height_report *peers = &agent->guard.progress.peers;
    return does_chain_rest(agent) && sight_is_fresh(agent) && agent->sight.applied > 0 &&
           agent->sight.applied < agent->sight.stored && witness_is_fresh(peers) &&
           peers->height > agent->sight.stored;
}

bool guard_has_failed_alone(const struct agent *agent)
{
    return agent->guard.cause.line.kind == FAILURE_CONSENSUS && !is_halt_planned(agent) &&
           !guard_is_signer_away(agent) &&
           (is_anyone_beyond(agent) || have_peers_executed_more(agent));
}
