/* Converts the latest answer of the agent's node into the node state that the core gets. */
#include <string.h>

#include "node/agent/internal.h"
#include "node/guard/absence.h"
#include "node/guard/guard.h"
#include "node/guard/stopped.h"
#include "node/guard/unseen.h"
#include "node/status/alarm.h"
#include "node/guard/witness.h"

/* The chain counts as stopped only after this long if no operator has asked for work since its last
 * block. If all who wait for a turn began, a stumble would become a halt. */
#define UNATTENDED_HALT_MS 600000
#define LASTING_SILENCE_MS 60000
#define PROOF_BLOCKS 3
#define RINGS_MS 20000 /* with newer evidence, an alarm that rings has not been judged again yet */

/* Returns whether the node's latest answer had a block that was recent at `at_ms`, and its next
 * answer is on its way. The time that answers take is no time without blocks. */
static bool awaits_answer_after_block(const struct agent *agent, int64_t at_ms)
{
    const struct alarm_sight *sight = &agent->alarm.sight;
    return sight->ticket != 0 && sight->answers && at_ms - sight->block.made_ms < HALTED_MS;
}

/* Returns whether that answer is about the signatures of a block that is still recent. Two late
 * answers in a row take longer than the look after a stall. */
static bool awaits_signatures(const struct agent *agent)
{
    const struct alarm_sight *sight = &agent->alarm.sight;
    return awaits_answer_after_block(agent, zclock_mono()) && !alarm_watches_sentry(agent) &&
           sight->block.height > sight->checked_height;
}

/* Returns whether the chain makes no blocks, or the node has missed an upgrade and so signs
 * nothing. In a halt for an upgrade it is false: the upgrade decides. The agent must have followed
 * the chain for a while, as blocks that were just read can end long before the chain does. A node
 * that keeps voting, a fresh signature or a new block shows that only the agent is behind. */
static bool has_chain_stopped(const struct agent *agent, const struct coord_node *node)
{
    bool asked = agent->turn.asked_ms > agent->follow.block_seen_ms;
    int64_t least_ms = asked || !node->reachable ? HALTED_MS : UNATTENDED_HALT_MS;
    bool followed = zclock_mono() - agent->follow.ready_ms >= HALTED_MS;
    bool is_disproved = unseen_is_node_voting(agent) ||
                        awaits_answer_after_block(agent, agent->alarm.sight.status_asked_ms) ||
                        alarm_measure_evidence_ms(agent) < HALTED_MS;
    return agent_is_ready(agent) && !agent_node_or_chain_is_upgrading(agent) &&
           (*agent->node.missed ||
            (followed && !is_disproved && agent_silent_ms(agent, least_ms) > 0));
}

/* Returns whether the node runs with a different key, while the validator signs nothing. It cannot
 * pause then, so its turn would not come before the chain has put it out. */
static bool is_mute_for_wrong_key(const struct agent *agent, const struct coord_node *node)
{
    return node->reachable && !node->catching_up && !node->key_matches && agent_is_ready(agent) &&
           agent_in_set(agent) && !coord_is_missed(&agent->core, agent_view(agent));
}

/* Returns whether the node has been running, and has signed neither of an idle chain's two latest
 * blocks. One that was started since then might well sign the next one. */
static bool is_mute_on_idle_chain(const struct agent *agent)
{
    return absence_is_proven(agent) && agent->queries.node_started_ms < agent->follow.block_seen_ms;
}

/* Returns whether a requested restart costs no signature because the node is stuck, keeps exiting,
 * or has a wrong key or a stale signing state. Blocks do not show all that if the node is their
 * only source. The last alarm covers any other cause, but it also rings in a halt that is not
 * proven, so it counts only if the operator has asked since the node last worked. An upgrade that
 * only awaits its first signature yields to such a request too, if the chain has left the node
 * behind. */
static bool is_restart_harmless(const struct agent *agent, const struct coord_node *node)
{
    bool is_stuck = guard_is_node_stuck(agent);
    bool crashes = (guard_is_crashing(agent) || agent_turn_cannot_start(agent)) && !node->reachable;
    bool is_asked = agent->turn.asked_ms > agent->alarm.evidence.made_ms;
    bool is_overdue = is_asked && agent->alarm.answer_for_restart == ALARM_RINGS &&
                      alarm_measure_evidence_ms(agent) >= RINGS_MS &&
                      !unseen_is_node_signing(agent) && !awaits_signatures(agent);
    if (agent->core.memory.errand != ERRAND_REBOOT)
        return false;
    if (agent_node_is_upgrading(agent))
        return is_stuck && is_asked && !agent_upgrade_has_node(agent) && !agent->follow.halted;
    return is_stuck || is_overdue || crashes || is_mute_for_wrong_key(agent, node) ||
           agent->guard.signing.needs_restart || is_mute_on_idle_chain(agent);
}

/* Returns whether a request finds the node down because its owed start has failed. A maintenance
 * also ends a start that the gate keeps waiting, unless the key signs elsewhere: that validator is
 * needed. */
static bool is_start_in_vain(const struct agent *agent, const struct coord_node *node)
{
    enum coord_errand errand = agent->core.memory.errand;
    if (errand == ERRAND_NONE || node->reachable || !agent->owner.owes_start)
        return false;
    return owner_repeats_start(&agent->owner) ||
           (errand == ERRAND_MAINTENANCE && agent->node.step == STEP_START &&
            runtime_waits_at_gate(agent->runtime) && !start_is_allowed(agent->guard.answer) &&
            !start_is_delayed(agent->guard.answer) && !guard_signs_elsewhere(agent));
}

/* Returns whether a maintenance is requested, and blocks show that the validator has ceased to
 * sign. The draw gives it no permit then, so the request would wait for ever. */
static bool is_maintenance_a_repair(const struct agent *agent)
{
    return agent->core.memory.errand == ERRAND_MAINTENANCE && !agent_is_follower(agent) &&
           alarm_measure_evidence_ms(agent) >= LASTING_SILENCE_MS && agent_is_ready(agent) &&
           agent_in_set(agent) && !agent_node_or_chain_is_upgrading(agent) &&
           coord_between_turns(agent->core.memory.state) &&
           (!coord_is_missed(&agent->core, agent_view(agent)) || is_mute_on_idle_chain(agent));
}

static bool has_rollback_failed_between_turns(const struct agent *agent)
{
    const struct coord_memory *memory = &agent->core.memory;
    return memory->step == STEP_RESTORE && memory->attempts > 0 &&
           coord_between_turns(memory->state);
}

/* Returns whether a node that gives no answer has signed at the chain's pace since the latest step
 * began, and is not known to be down. */
static bool is_seen_to_vote(const struct agent *agent)
{
    return !agent_get_own_node(agent)->answers && unseen_is_node_voting(agent) &&
           agent->guard.silence.signing.rose_ms > agent->node.step_ms &&
           !guard_is_node_down(agent, DOWN_PROVEN);
}

void agent_judge_trial(struct agent *agent, struct coord_node *node)
{
    guard_judge_trial(agent, node);
    node->halted = has_chain_stopped(agent, node) || is_restart_harmless(agent, node) ||
                   is_start_in_vain(agent, node) || is_maintenance_a_repair(agent);
    /* The core takes no turn for a node that is down and missing from its last blocks. */
    if (!node->reachable && coord_between_turns(agent->core.memory.state) &&
        agent->core.memory.errand != ERRAND_NONE && unseen_is_node_signing(agent))
        node->reachable = node->catching_up = node->key_matches = true;
    /* It repeats a failed rollback unless the node is in step. One that votes at the chain's pace
     * is, however late its answers come. */
    if (has_rollback_failed_between_turns(agent) && agent->node.step == STEP_NONE &&
        is_seen_to_vote(agent)) {
        node->reachable = node->key_matches = node->might_be_repaired = true;
        node->catching_up = false;
        node->lag = 0;
        node->new_blocks = 1;
    }
}

/* The open draw checks its permit before each stop, and waits for the next one (permit.h). That
 * wait ends if the turn is cancelled. */
bool agent_has_stop_lost_proof(const struct agent *agent)
{
    const struct coord *core = &agent->core;
    if (agent->owner.doing.cause == CAUSE_TURN && core->memory.step == STEP_START)
        return agent->node.lapsed_ms != 0;
    if (agent->owner.doing.cause != CAUSE_TURN || core->memory.step != STEP_STOP ||
        agent_is_follower(agent) || !agent_is_ready(agent) || !agent_in_set(agent))
        return false;
    if (unseen_is_node_signing(agent))
        return true;
    return agent->look.done_ms > agent->node.step_ms && !agent->follow.boundaries &&
           agent_get_own_node(agent)->answers && !core->node.halted &&
           coord_is_missed(core, agent_view(agent));
}

/* --- evidence that the node works ---
 *
 * The node's own RPC must answer as this validator, and show blocks that are new since it was last
 * started or unreachable. What a container, unit or command is believed to run proves nothing. Both
 * the decision to return and its transaction depend on this. */

/* The node's latest status, whichever part asked for it. */
struct node_answer {
    bool given, catching_up;
    struct height latest, head; /* its own, and the best that anybody shows */
    const uint8_t *address;
};

/* Returns the node's latest status as the feed has it. An answer from before the node's latest
 * start does not count. */
static struct node_answer read_answer_from_feed(const struct agent *agent)
{
    const struct feed_own *own = feed_own(agent->feed);
    return (struct node_answer){.given = own->answers && own->ours &&
                                         own->seen_ms >= agent->queries.node_started_ms,
                                .catching_up = own->catching_up,
                                .latest = own->latest,
                                .head = feed_head(agent->feed),
                                .address = own->address};
}

/* Returns the node's latest status from the comparison of endpoints, in which it is the first. This
 * serves while no blocks can be read. */
static struct node_answer read_answer_from_comparison(const struct agent *agent)
{
    const struct chain_comparison *all = chain_comparison(agent->chain);
    const struct chain_witness *own = &all->witnesses[0];
    struct node_answer answer = {.given = all->count > 0 && own->answered,
                                 .catching_up = own->status.catching_up,
                                 .latest = height_at((uint64_t)own->status.latest_height),
                                 .address = own->status.address};
    for (uint32_t i = 0; i < all->count; i++) {
        uint64_t latest = (uint64_t)all->witnesses[i].status.latest_height;
        bool counts = i == 0 || (all->witnesses[i].verdict == CHAIN_WELL &&
                                 witness_is_other_current(agent, i));
        if (all->witnesses[i].answered && counts && latest > answer.head.n)
            answer.head = height_at(latest);
    }
    return answer;
}

/* Returns whether the address that the node reports is this validator's. A node that reports none
 * passes only while it is returning from a turn; no turn starts without it. */
static bool matches_validator_key(const struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    static const uint8_t untold[ADDRESS_SIZE];
    enum coord_state state = agent->core.memory.state;
    bool away = state >= COORD_PAUSED && state <= COORD_SETTLING;
    if (agent_is_follower(agent))
        return true;
    return agent_is_own_validator(agent, address) &&
           (away || memcmp(address, untold, ADDRESS_SIZE) != 0);
}

/* Returns the state of a node that does not answer. Without blocks, one that its driver considers
 * running counts as catching up, so that it is neither started again nor returned to the set. */
static struct coord_node infer_state_without_answer(const struct agent *agent)
{
    enum runtime_health health = agent->runtime ? runtime_health(agent->runtime) : RUNTIME_UNKNOWN;
    enum coord_state state = agent->core.memory.state;
    bool away = state >= COORD_PAUSED && state <= COORD_UNPAUSING;
    bool runs =
        agent->follow.blind && (health == RUNTIME_UP || (health == RUNTIME_UNKNOWN && !away));
    return (struct coord_node){.known = true, .reachable = runs, .catching_up = runs};
}

/* Returns how many of the blocks that the node has taken since its start count as new. A follower
 * has no signature to show: its new version has to execute a block and get the next one accepted,
 * and on an idle chain it need not wait for any. */
static uint32_t count_new_blocks(const struct agent *agent, uint32_t taken)
{
    if (!agent_is_follower(agent))
        return taken;
    if (guard_judge_chain(agent) == VERDICT_CHAIN_IDLES)
        return taken > 0 ? taken : 1;
    bool is_returning = !coord_between_turns(agent->core.memory.state);
    return is_returning && guard_has_previous_version(agent) && taken < PROOF_BLOCKS ? 0 : taken;
}

/* Returns whether the agent runs the node itself, and has it down for maintenance. What answers
 * then is a node that something else has started, whose signatures must not end that
 * maintenance. */
static bool is_own_process_held_down(const struct agent *agent)
{
    return agent->runtime && runtime_traits(agent->runtime)->is_parent &&
           agent_is_in_maintenance(agent) && runtime_health(agent->runtime) == RUNTIME_DOWN;
}

struct coord_node agent_derive_node_state(struct agent *agent)
{
    const struct node_answer answer =
        agent->follow.blind ? read_answer_from_comparison(agent) : read_answer_from_feed(agent);
    struct height *since = &agent->queries.node_since;
    if (!answer.given || is_own_process_held_down(agent) || stopped_keeps_maintenance(agent)) {
        *since = HEIGHT_NONE;
        return infer_state_without_answer(agent);
    }
    if (since->n == 0)
        *since = answer.latest;
    return (struct coord_node){
        .known = true,
        .reachable = true,
        .catching_up = answer.catching_up,
        .key_matches = matches_validator_key(agent, answer.address),
        .lag = height_before(answer.head, answer.latest.n).n,
        .new_blocks = count_new_blocks(agent, (uint32_t)height_before(answer.latest, since->n).n),
        .might_be_repaired = has_rollback_failed_between_turns(agent),
    };
}
