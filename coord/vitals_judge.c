/* Sums the vitals up for decisions (vitals_judge.h). */
#include "coord/vitals_judge.h"

#include "coord/vitals_internal.h"

constexpr int64_t ALONE_MS = 60000; /* which is longer than a restart takes to find peers */
constexpr uint32_t PROOF_BLOCKS = 3;

/* --- the node's health --- */

/* Returns how long ago any run has answered. */
static int64_t measure_unheard_ms(const struct vitals *vitals)
{
    const int64_t own_ms = vitals->run.answered_ms;
    return vitals_measure_age_ms(vitals, own_ms != 0 ? own_ms : vitals->previous.answered_ms);
}

/* On a chain that rests, the latest block can be from long before the node fell silent. */
static bool signs_without_answer(const struct vitals *vitals)
{
    const int64_t unheard_ms = measure_unheard_ms(vitals);
    const bool is_vote_recent =
        unheard_ms < vitals_get_limit_ms(vitals, VITALS_BROKEN_LIMIT) ||
        instant_since(vitals->now, vitals->signatures.evidence.time) <= unheard_ms;
    return vitals_has_just_signed(vitals) && (!vitals->facts.pace.may_rest || is_vote_recent);
}

/* An old signature outlasts the node by a moment. */
static bool is_node_gone(const struct vitals *vitals)
{
    if (vitals->process.has_exited || vitals_is_node_down(vitals) ||
        (vitals->process.sees_runs && vitals_has_run_ended(vitals)))
        return true;
    return !vitals->run.answers && !signs_without_answer(vitals);
}

static enum health_state judge_state(const struct vitals *vitals, struct health_facts facts)
{
    const enum failure_kind failure = vitals_get_failure_kind(vitals);
    const bool is_left = facts.is_left_at_halt || vitals_is_node_stuck(vitals);
    if (is_node_gone(vitals))
        return measure_unheard_ms(vitals) < vitals_get_limit_ms(vitals, VITALS_BROKEN_LIMIT)
                   ? HEALTH_UNHEARD
                   : HEALTH_BROKEN;
    if (vitals->facts.cannot_sign || vitals_is_signer_away(vitals))
        return HEALTH_BROKEN;
    /* A node logs that it needs an upgrade a moment before the agent sees the halt. */
    if (facts.is_halt_planned || (failure == FAILURE_NEEDS_UPGRADE && !is_left))
        return HEALTH_HALTED;
    if (failure != FAILURE_NONE || vitals->facts.feed.has_conflict || is_left)
        return HEALTH_BROKEN;
    return vitals_is_node_silent(vitals) ? HEALTH_SILENT : HEALTH_WORKS;
}

/* A new block and evidence are both needed, since the signature can be that of another node. */
static bool is_node_alone(const struct vitals *vitals)
{
    const bool has_worked = vitals_is_recent(vitals, vitals->run.rose_ms, ALONE_MS) &&
                            vitals_measure_evidence_ms(vitals) < ALONE_MS;
    return vitals_measure_alone_ms(vitals) >= ALONE_MS && !has_worked;
}

static bool does_node_keep_up(const struct vitals *vitals, struct health_facts facts)
{
    const bool has_no_blocks = facts.is_halt_planned || facts.is_upgrading ||
                               vitals->course.kind == VERDICT_CHAIN_HALTED ||
                               vitals_is_node_resting(vitals);
    return vitals_is_node_rising(vitals) || vitals_has_just_signed(vitals) || has_no_blocks;
}

struct node_health vitals_judge_health(const struct vitals *vitals, struct health_facts facts)
{
    const bool answers = vitals->run.answers;
    return (struct node_health){
        .state = judge_state(vitals, facts),
        .is_alone = is_node_alone(vitals),
        .is_unsteady = answers && (vitals_is_crashing(vitals) || vitals_is_node_mute(vitals)),
        .is_proven = answers && !facts.is_being_stopped && does_node_keep_up(vitals, facts)};
}

/* --- the core's state of the node --- */

/* Returns how many blocks the node has taken since it was last started or unreachable. A follower
 * has no signature to show: its new version has to execute a block and get the next one accepted,
 * and on a chain that rests it need not wait for any. */
static uint32_t count_new_blocks(const struct vitals *vitals, bool is_on_trial)
{
    const struct vitals_run *run = &vitals->run;
    const uint32_t taken =
        (uint32_t)height_before(height_at(run->answer.block.height), run->first_height).n;
    if (!vitals_is_follower(vitals))
        return taken;
    if (vitals->course.kind == VERDICT_CHAIN_IDLES)
        return taken > 0 ? taken : 1;
    return is_on_trial && taken < PROOF_BLOCKS ? 0 : taken;
}

struct coord_node vitals_describe_for_core(const struct vitals *vitals,
                                           struct node_state_facts facts)
{
    const struct vitals_answer *answer = &vitals->run.answer;
    struct coord_node node = facts.verdict;
    node.known = true;
    if (vitals->run.answers && !facts.is_answer_ignored) {
        node.reachable = true;
        node.catching_up |= answer->is_catching_up;
        node.key_matches = facts.has_own_key;
        node.lag = height_before(height_at(facts.head), answer->block.height).n;
        node.new_blocks = count_new_blocks(vitals, facts.is_version_on_trial);
        node.might_be_repaired = facts.has_rollback_failed;
        return node;
    }
    const bool is_repaired = facts.patience == PATIENCE_REPAIRED;
    node.reachable = facts.patience != PATIENCE_NONE;
    node.catching_up = node.reachable && !is_repaired;
    node.key_matches = facts.patience >= PATIENCE_SLOW;
    node.lag = 0;
    node.new_blocks = is_repaired;
    node.might_be_repaired = is_repaired;
    return node;
}
