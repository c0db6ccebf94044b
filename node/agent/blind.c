/* Without blocks, because nobody answers or because what answers keeps too little: the core runs on a view that has none
 * and ends what it began (coord/alone.c). All that it needs then is our own state, from any endpoint, and what our node
 * says of itself. When blocks can be read it begins anew, as after a crash. */
#include "node/agent/internal.h"
#include "node/guard/guard.h"

#define BLIND_MS 15000 /* without a core that sees blocks */
#define LOOK_MS 3000

static void begin(struct agent *agent)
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
    agent->asks.node_since = HEIGHT_NONE;
    agent_core_begin(agent, view_enrol(agent->follow.blind, agent->self.validator));
}

/* A turn or a maintenance has the node down, and it might be the only one that could answer. Only the core can decide to start it. */
void agent_blind_hurry(struct agent *agent)
{
    if (agent->journal && !agent->turn.started && !agent_node_is_wanted(agent))
        begin(agent);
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

void agent_rest(struct agent *agent)
{
    agent_runtime_replaced(agent); /* it will be */
    guard_drop_signing(agent);
    agent_blind_end(agent);
    agent_suspend(agent);
    agent_blocks_stop(agent);
    agent->follow.stage = AGENT_CONNECTING;
}

static void on_compared(void *owner)
{
    struct agent *agent = owner;
    agent->follow.blind_ticket = 0;
    if (!agent->follow.blind)
        return;
    struct coord_event event = {.kind = EVENT_NODE, .node = agent_node_shown(agent)};
    if (!agent_judge_upgrade(agent, &event.node))
        guard_judge_trial(agent, &event.node);
    agent_event(agent, &event);
}

void agent_blind_beat(struct agent *agent)
{
    int64_t now_ms = zclock_mono();
    /* blocks come, however slowly: only a turn that was begun cannot wait for the last of them */
    bool waits =
        now_ms - agent->follow.read_ms < BLIND_MS && coord_between_turns(agent->found.memory.state);
    if (!agent->journal || (agent->turn.started && !agent->follow.blind) || agent->life.rests)
        return;
    if (!agent->follow.blind && now_ms - agent->follow.unheard_ms >= BLIND_MS && !waits)
        begin(agent);
    if (!agent->follow.blind || agent->follow.blind_ticket != 0 ||
        now_ms - agent->follow.blind_asked_ms < LOOK_MS)
        return;
    agent->follow.blind_asked_ms = now_ms;
    agent->follow.blind_ticket = chain_compare(agent->chain, on_compared, agent);
    agent_ask_self(agent);
}
