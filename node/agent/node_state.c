/* Adds the turn and the trial to the vitals, and so gives the core its state of the node. */
#include <string.h>

#include "coord/vitals_judge.h"
#include "node/agent/internal.h"
#include "node/guard/guard.h"
#include "node/guard/stopped.h"
#include "node/state/need.h"
#include "node/state/permit.h"
#include "node/vitals/writer.h"

/* The chain counts as stopped only after this long if no operator has asked for work since its last
 * block. If all who wait for a turn began, a stumble would become a halt. */
constexpr int64_t UNATTENDED_HALT_MS = 600000;
constexpr int64_t LASTING_SILENCE_MS = 60000;
/* With newer evidence, an alarm that rings has not been judged again yet. */
constexpr int64_t RINGS_MS = 20000;

/* --- whether a restart costs a signature --- */

/* Returns whether the node's latest answer had a block that was recent at `at_ms`, and its next
 * answer is on its way. The time that answers take is no time without blocks. */
static bool awaits_answer_after_block(const struct agent *agent, int64_t at_ms)
{
    const struct vitals_run *run = &agent->vitals.run;
    return (run->awaited_ms != 0 || writer_awaits_node(agent)) && run->answers &&
           at_ms - run->answer.block.made_ms < HALTED_MS;
}

/* Returns whether the chain makes no blocks, or the node has missed an upgrade and so signs
 * nothing. In a halt for an upgrade it is false: the upgrade decides. The agent must have followed
 * the chain for a while, as blocks that were just read can end long before the chain does. A node
 * that keeps voting, a fresh signature or a new block shows that only the agent is behind. */
static bool has_chain_stopped(const struct agent *agent, const struct coord_node *node)
{
    const struct vitals *vitals = &agent->vitals;
    const bool is_asked = agent->turn.asked_ms > agent->follow.block_seen_ms;
    const int64_t least_ms = is_asked || !node->reachable ? HALTED_MS : UNATTENDED_HALT_MS;
    const bool has_followed = zclock_mono() - agent->follow.ready_ms >= HALTED_MS;
    const bool is_disproved = vitals_is_node_voting(vitals) ||
                              awaits_answer_after_block(agent, vitals->run.asked_ms) ||
                              vitals_measure_evidence_ms(vitals) < HALTED_MS;
    if (!agent_is_ready(agent) || agent_node_or_chain_is_upgrading(agent))
        return false;
    return *agent->node.missed ||
           (has_followed && !is_disproved && agent_silent_ms(agent, least_ms) > 0);
}

/* Returns whether the node runs with a different key, while the validator signs nothing. It cannot
 * pause then, so its turn would not come before the chain has put it out. */
static bool is_mute_for_wrong_key(const struct agent *agent, const struct coord_node *node)
{
    const bool has_wrong_key = node->reachable && !node->catching_up && !node->key_matches;
    return has_wrong_key && agent_is_ready(agent) && agent_in_set(agent) &&
           !coord_is_missed(&agent->core, agent_view(agent));
}

/* Returns whether the node has been running, and has signed neither of an idle chain's two latest
 * blocks. One that was started since then might well sign the next one. */
static bool is_mute_on_idle_chain(const struct vitals *vitals)
{
    return vitals_is_absence_proven(vitals) && vitals->run.began_ms < vitals->facts.feed.seen_ms;
}

/* Returns whether the last alarm shows that the node does not work. It also rings in a halt that is
 * not proven, so it counts only if the operator has asked since the node last worked. */
static bool is_evidence_overdue(const struct agent *agent)
{
    return agent->excuses.answer == ALARM_RINGS &&
           vitals_measure_evidence_ms(&agent->vitals) >= RINGS_MS;
}

/* Returns whether a requested restart costs no signature because the node is stuck, keeps exiting,
 * or has a wrong key or a stale signing state. Blocks do not show all that if the node is their
 * only source, and the last alarm covers any other cause. An upgrade that only awaits its first
 * signature yields to such a request too, if the chain has left the node behind. */
static bool is_restart_harmless(const struct agent *agent, const struct coord_node *node)
{
    const struct vitals *vitals = &agent->vitals;
    const bool is_asked = agent->turn.asked_ms > vitals->signatures.evidence.made_ms;
    if (agent->core.memory.errand != ERRAND_REBOOT)
        return false;
    if (agent_node_is_upgrading(agent))
        return vitals_is_node_stuck(vitals) && is_asked && !agent_upgrade_has_node(agent) &&
               !agent->follow.halted;
    const bool crashes =
        (vitals_is_crashing(vitals) || agent_turn_cannot_start(agent)) && !node->reachable;
    const bool is_mute = is_mute_for_wrong_key(agent, node) || agent->guard.signing.needs_restart ||
                         is_mute_on_idle_chain(vitals);
    return vitals_is_node_stuck(vitals) || crashes || is_mute ||
           (is_asked && is_evidence_overdue(agent));
}

/* Returns whether a request finds the node down because its owed start has failed. A maintenance
 * also ends a start that the gate keeps waiting, unless the key signs elsewhere: that validator is
 * needed. */
static bool is_start_in_vain(const struct agent *agent, const struct coord_node *node)
{
    const enum coord_errand errand = agent->core.memory.errand;
    if (errand == ERRAND_NONE || node->reachable || !agent->owner.owes_start)
        return false;
    const bool is_refused =
        agent->node.step == STEP_START && runtime_waits_at_gate(agent->runtime) &&
        !start_is_allowed(agent->guard.answer) && !start_is_delayed(agent->guard.answer);
    return owner_repeats_start(&agent->owner) ||
           (errand == ERRAND_MAINTENANCE && is_refused && !guard_signs_elsewhere(agent));
}

/* Returns whether a maintenance is requested, and blocks show that the validator has ceased to
 * sign. The draw gives it no permit then, so the request would wait for ever. */
static bool is_maintenance_a_repair(const struct agent *agent)
{
    const struct coord_memory *memory = &agent->core.memory;
    if (memory->errand != ERRAND_MAINTENANCE || !coord_between_turns(memory->state) ||
        agent_is_follower(agent) || agent_node_or_chain_is_upgrading(agent))
        return false;
    return vitals_measure_evidence_ms(&agent->vitals) >= LASTING_SILENCE_MS &&
           agent_is_ready(agent) && agent_in_set(agent) &&
           (!coord_is_missed(&agent->core, agent_view(agent)) ||
            is_mute_on_idle_chain(&agent->vitals));
}

static bool is_stop_harmless(const struct agent *agent, const struct coord_node *node)
{
    if (has_chain_stopped(agent, node) || is_restart_harmless(agent, node))
        return true;
    return is_start_in_vain(agent, node) || is_maintenance_a_repair(agent);
}

/* The open draw checks its permit before each stop, and waits for the next one (permit.h). That
 * wait ends if the turn is cancelled. */
bool agent_has_stop_lost_proof(const struct agent *agent)
{
    const struct coord *core = &agent->core;
    if (agent->owner.doing.cause != CAUSE_TURN)
        return false;
    if (core->memory.step == STEP_START)
        return agent->node.lapsed_ms != 0;
    if (core->memory.step != STEP_STOP || agent_is_follower(agent))
        return false;
    if (!agent_is_ready(agent))
        return settings_watches_only(agent->settings) && agent_is_need_unknown(agent);
    if (!agent_in_set(agent))
        return false;
    if (agent_is_need_unknown(agent))
        return permit_decide(agent, core->memory.expected_ms).why.code != nullptr;
    const bool has_looked_again = agent->look.done_ms > agent->node.step_ms;
    return has_looked_again && !agent->follow.boundaries && agent->vitals.run.answers &&
           !core->node.halted && coord_is_missed(core, agent_view(agent));
}

/* --- a node that does not answer, and has to be left alone --- */

static bool has_rollback_failed_between_turns(const struct agent *agent)
{
    const struct coord_memory *memory = &agent->core.memory;
    return memory->step == STEP_RESTORE && memory->attempts > 0 &&
           coord_between_turns(memory->state);
}

/* Returns whether the node has signed at the chain's pace since the latest step began, and is not
 * known to be down. */
static bool is_seen_to_vote(const struct agent *agent)
{
    return agent->node.step == STEP_NONE && vitals_is_node_voting(&agent->vitals) &&
           agent->vitals.signing.pace.rose_ms > agent->node.step_ms &&
           !guard_is_node_proven_down(agent);
}

/* Returns whether a version on trial is silent, and nothing suggests that it has exited: its
 * process is still seen, or only a timeout or a proxy's limit is in the way. */
static bool is_only_slow_on_trial(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const struct coord_memory *memory = &agent->core.memory;
    if (!agent->runtime || !runtime_traits(agent->runtime)->runs_commands || !memory->trial ||
        coord_in_maintenance(memory))
        return false;
    const bool has_run = agent->node.step == STEP_NONE && vitals->run.answered_ms != 0 &&
                         !vitals_has_run_ended(vitals) && !vitals_is_node_down(vitals);
    return has_run && (vitals->run.silence == VITALS_SILENCE_SLOW || writer_sees_process(agent));
}

/* Without blocks, a node that its driver considers running is neither started again nor returned
 * to the set. */
static enum node_patience choose_patience_without_blocks(const struct agent *agent)
{
    const enum vitals_process_state process = agent->vitals.process.state;
    const enum coord_state state = agent->core.memory.state;
    const bool is_away = state >= COORD_PAUSED && state <= COORD_UNPAUSING;
    const bool runs =
        process == VITALS_PROCESS_UP || (process == VITALS_PROCESS_UNKNOWN && !is_away);
    return runs ? PATIENCE_UNSEEN : PATIENCE_NONE;
}

/* The core repeats a failed rollback unless the node is in step. One that votes at the chain's pace
 * is, however late its answers come. */
static enum node_patience choose_patience(const struct agent *agent)
{
    if (is_only_slow_on_trial(agent))
        return PATIENCE_SLOW;
    if (has_rollback_failed_between_turns(agent) && is_seen_to_vote(agent))
        return PATIENCE_REPAIRED;
    return PATIENCE_NONE;
}

/* --- the whole ---
 *
 * The node's own RPC must answer as this validator, and show blocks that are new since it was last
 * started or unreachable. What a container, unit or command is believed to run proves nothing. Both
 * the decision to return and its transaction depend on this. */

/* Returns whether the address that the node reports is this validator's. A node that reports none
 * passes only while it is returning from a turn; no turn starts without it. */
static bool has_own_key(const struct agent *agent)
{
    static const uint8_t untold[ADDRESS_SIZE];
    const uint8_t *address = agent->vitals.run.status.address;
    const enum coord_state state = agent->core.memory.state;
    const bool is_away = state >= COORD_PAUSED && state <= COORD_SETTLING;
    return agent_is_follower(agent) || (agent_is_own_validator(agent, address) &&
                                        (is_away || memcmp(address, untold, ADDRESS_SIZE) != 0));
}

/* Returns whether the agent runs the node itself, and has it down for maintenance. What answers
 * then is a node that something else has started, whose signatures must not end that
 * maintenance. */
static bool is_own_process_held_down(const struct agent *agent)
{
    return runtime_driver(agent->settings)->is_parent && agent_is_in_maintenance(agent) &&
           agent->vitals.process.state == VITALS_PROCESS_DOWN;
}

/* Returns the height by which the node's lag is measured. The feed's is verified. */
static uint64_t find_head(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    if (agent->feed && !agent->follow.blind)
        return feed_head(agent->feed).n;
    return vitals_is_report_fresh(vitals, VITALS_OTHERS)
               ? vitals->course.reports[VITALS_OTHERS].height
               : 0;
}

struct coord_node agent_derive_node_state(struct agent *agent)
{
    const bool is_blind = agent->follow.blind != nullptr;
    struct node_state_facts facts = {
        .head = find_head(agent),
        .is_answer_ignored = is_own_process_held_down(agent) || stopped_keeps_maintenance(agent),
        .has_own_key = has_own_key(agent),
        .is_version_on_trial =
            !coord_between_turns(agent->core.memory.state) && guard_has_previous_version(agent),
        .has_rollback_failed = has_rollback_failed_between_turns(agent),
        .patience = is_blind ? choose_patience_without_blocks(agent) : PATIENCE_NONE};
    struct coord_node *seen = &facts.verdict;
    *seen = vitals_describe_for_core(&agent->vitals, facts);
    seen->is_upgrading = !seen->reachable && agent_node_is_upgrading(agent);
    if (!seen->is_upgrading)
        guard_judge_trial(agent, seen);
    seen->is_need_unknown = agent_is_need_unknown(agent);
    if (!seen->is_upgrading && !is_blind) {
        seen->halted = !seen->is_need_unknown && is_stop_harmless(agent, seen);
        facts.patience = choose_patience(agent);
    }
    return vitals_describe_for_core(&agent->vitals, facts);
}
