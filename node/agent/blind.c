/* Runs the core while no blocks can be read ("blind"), because no node answers or those that do
 * keep too little. The core gets an empty view and finishes the turn that it has begun
 * (coord/alone.c). For that it needs only the validator's own state, from any endpoint, and the
 * node's status. Once blocks can be read, it restarts as after a crash. */
#include "node/agent/internal.h"
#include "node/guard/guard.h"
#include "node/vitals/witness.h"

#define BLIND_MS 15000 /* how long the core waits for blocks before it runs blind */
#define POLL_MS 3000

/* Starts the core (the state machine of turns) on an empty view of the chain, so that it can finish
 * a turn in progress. It does nothing if the charter or the view cannot be built. */
static void start_core_without_blocks(struct agent *agent)
{
    struct charter charter;
    struct fault fault;
    if (!settings_charter(agent->settings, agent->self.chain_id, 1, &charter, &fault))
        return;
    struct view_config config = feed_view_config(chain_driver_of(agent->chain), &charter);
    config.capacity = 1;
    agent->follow.blind = view_create(&config);
    if (!agent->follow.blind)
        return;
    agent_say(agent, LEVEL_UNUSUAL, "%s: a turn in progress is finished, and no other starts",
              agent->follow.read_ms ? "still reading blocks" : "no blocks can be read");
    agent_core_begin(agent, view_enrol(agent->follow.blind, agent->self.validator));
}

void agent_blind_start_if_node_down(struct agent *agent)
{
    /* That node might be the only one that could answer, and only the core can decide to start
     * it. */
    if (agent->journal && !agent->turn.started && !agent_node_is_wanted(agent))
        start_core_without_blocks(agent);
}

void agent_blind_end(struct agent *agent)
{
    if (!agent->follow.blind)
        return;
    agent_suspend(agent);
    view_destroy(&agent->follow.blind);
}

void agent_suspend(struct agent *agent)
{
    if (!agent->turn.started)
        return;
    agent->turn.started = false;
    agent->found = (struct journal_found){.kind = JOURNAL_KEPT, .memory = agent->core.memory};
    agent->follow.unheard_ms = zclock_mono();
}

void agent_suspend_for_upgrade(struct agent *agent)
{
    agent->instance.suspended = true;
    agent_blind_end(agent);
    agent_suspend(agent);
    agent_blocks_stop(agent);
    agent->follow.stage = AGENT_CONNECTING;
}

void agent_blind_tell_node(struct agent *agent)
{
    if (!agent->follow.blind || look_is_pending(&agent->look))
        return;
    struct coord_event event = {.kind = EVENT_NODE, .node = agent_derive_node_state(agent)};
    agent_event(agent, &event);
    /* Without a pause, turns are drawn from blocks, which this node might show only after its
     * turn. */
    bool is_down = !event.node.reachable &&
                   (vitals_is_crashing(&agent->vitals) || guard_is_node_proven_down(agent));
    if (is_down && agent->core.memory.state == COORD_WAITING &&
        settings_watches_only(agent->settings) && !agent_is_follower(agent))
        agent_event(agent, &(struct coord_event){.kind = EVENT_PERMIT});
}

static void on_endpoints_compared(void *owner)
{
    struct agent *agent = owner;
    agent->follow.blind_ticket = 0;
    witness_take_others(agent);
    agent_blind_tell_node(agent);
}

void agent_blind_poll(struct agent *agent)
{
    int64_t now_ms = zclock_mono();
    /* While blocks arrive, however slowly, only a turn in progress cannot wait for the last one. */
    bool waits =
        now_ms - agent->follow.read_ms < BLIND_MS && coord_between_turns(agent->found.memory.state);
    if (!agent->journal || (agent->turn.started && !agent->follow.blind) ||
        agent->instance.suspended)
        return;
    bool has_no_source = rpc_endpoint_count(agent->rpc) == 1 && vitals_is_crashing(&agent->vitals);
    if (!agent->follow.blind && (now_ms - agent->follow.unheard_ms >= BLIND_MS || has_no_source) &&
        !waits)
        start_core_without_blocks(agent);
    if (!agent->follow.blind || agent->follow.blind_ticket != 0 ||
        now_ms - agent->follow.blind_asked_ms < POLL_MS)
        return;
    agent->follow.blind_asked_ms = now_ms;
    agent->follow.blind_ticket = chain_compare(agent->chain, on_endpoints_compared, agent);
    agent_ask_self(agent);
}
