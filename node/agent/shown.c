/* What our node has proven by its latest answer, as the core hears it. */
#include <string.h>

#include "node/agent/internal.h"
#include "node/guard/guard.h"

/* Where no operator has asked for work since then: if all who wait for a turn began, a stumble would become a halt. */
#define STUMBLES_MS 600000

/* By all nodes that answer, for as long as we have followed them: blocks that were just read may end long before the chain does. Where it
 * has halted for an upgrade, that upgrade decides what the node becomes. One that has slept through it signs nothing before it is changed. */
static bool has_halted(const struct agent *agent, const struct coord_node *node)
{
    bool asked = agent->turn.asked_ms > agent->follow.block_seen_ms;
    int64_t least_ms = asked || !node->reachable ? HALTED_MS : STUMBLES_MS;
    bool followed = zclock_mono() - agent->follow.ready_ms >= HALTED_MS;
    return agent_is_ready(agent) && agent->node.holder == HELD_BY_TURN && !agent->follow.halted &&
           (*agent->node.missed || (followed && agent_silent_ms(agent, least_ms) > 0));
}

/* A restart costs no signature either if the node is stuck or keeps exiting, which the blocks do not show when it is their only source. */
static bool is_useless(const struct agent *agent, const struct coord_node *node)
{
    bool is_stuck = guard_is_left_behind(agent) && guard_is_node_still(agent);
    bool crashes = guard_is_crashing(agent) && !node->reachable;
    return agent->core.memory.errand == ERRAND_REBOOT && agent->node.holder == HELD_BY_TURN &&
           (is_stuck || crashes || agent->guard.signing.needs_restart);
}

void agent_judge_trial(struct agent *agent, struct coord_node *node)
{
    guard_judge_trial(agent, node);
    node->halted = has_halted(agent, node) || is_useless(agent, node);
}

/* --- what proves it ---
 *
 * Its own RPC answers as this validator, and shows blocks that are new since it was started or was silent last. What a container, a unit or
 * a command is believed to hold proves nothing. The decision to return and its transaction both depend on it. */

/* Its latest answer, no matter who asked. */
struct answer {
    bool given, catching_up;
    struct height latest, head; /* its own, and the best that anybody shows */
    const uint8_t *address;
};

/* An answer from before the node's latest start does not count. */
static struct answer told_feed(const struct agent *agent)
{
    const struct feed_own *own = feed_own(agent->feed);
    return (struct answer){.given = own->answers && own->ours &&
                                    own->seen_ms >= agent->asks.node_started_ms,
                           .catching_up = own->catching_up,
                           .latest = own->latest,
                           .head = feed_head(agent->feed),
                           .address = own->address};
}

/* Where no blocks can be read, the first of all endpoints that are compared. */
static struct answer told_comparison(const struct agent *agent)
{
    const struct chain_comparison *all = chain_comparison(agent->chain);
    const struct chain_witness *own = &all->witnesses[0];
    struct answer answer = {.given = all->count > 0 && own->answered,
                            .catching_up = own->status.catching_up,
                            .latest = height_at((uint64_t)own->status.latest_height),
                            .address = own->status.address};
    for (uint32_t i = 0; i < all->count; i++) {
        uint64_t latest = (uint64_t)all->witnesses[i].status.latest_height;
        if (all->witnesses[i].answered && latest > answer.head.n)
            answer.head = height_at(latest);
    }
    return answer;
}

/* Nobody takes a turn before it has said so; on the way back it may tell blocks and no status. */
static bool is_ours(const struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    static const uint8_t untold[ADDRESS_SIZE];
    enum coord_state state = agent->core.memory.state;
    bool away = state >= COORD_PAUSED && state <= COORD_SETTLING;
    return agent_is_ours(agent, address) && (away || memcmp(address, untold, ADDRESS_SIZE) != 0);
}

/* Without blocks nobody starts one again that its driver holds for running; and it does not return either. */
static struct coord_node silent(const struct agent *agent)
{
    enum runtime_health health = agent->runtime ? runtime_health(agent->runtime) : RUNTIME_UNKNOWN;
    enum coord_state state = agent->core.memory.state;
    bool away = state >= COORD_PAUSED && state <= COORD_UNPAUSING;
    bool runs =
        agent->follow.blind && (health == RUNTIME_UP || (health == RUNTIME_UNKNOWN && !away));
    return (struct coord_node){.known = true, .reachable = runs, .catching_up = runs};
}

struct coord_node agent_node_shown(struct agent *agent)
{
    const struct answer answer = agent->follow.blind ? told_comparison(agent) : told_feed(agent);
    struct height *since = &agent->asks.node_since;
    if (!answer.given) {
        *since = HEIGHT_NONE;
        return silent(agent);
    }
    if (since->n == 0)
        *since = answer.latest;
    return (struct coord_node){
        .known = true,
        .reachable = true,
        .catching_up = answer.catching_up,
        .key_matches = is_ours(agent, answer.address),
        .lag = height_before(answer.head, answer.latest.n).n,
        .new_blocks = (uint32_t)height_before(answer.latest, since->n).n,
    };
}
