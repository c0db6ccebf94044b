/* Gathers the facts about the chain's need of the node (need.h). */
#include "node/state/need.h"

#include "coord/need.h"
#include "coord/source.h"
#include "node/base/recent.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/rpc/spare.h"
#include "node/state/role.h"

static constexpr int64_t HEARD_MS = 10'000; /* a node that answers is asked more often */
static constexpr uint64_t LAST_VOTES = 2;   /* by which two looks at one node's votes can differ */

/* --- the blocks --- */

static bool does_node_answer_in_time(const struct vitals_run *run)
{
    const bool is_overdue = run->awaited_ms != 0 && !is_recent(run->awaited_ms, NEED_ANSWER_MS);
    const bool was_late = run->answered_ms - run->asked_ms >= NEED_ANSWER_MS;
    return run->answers && is_recent(run->answered_ms, HEARD_MS) && !is_overdue && !was_late;
}

/* Returns whether the chain gets from one height to the other within that limit. */
static bool is_height_near(const struct vitals *vitals, uint64_t from, uint64_t to,
                           enum vitals_limit limit)
{
    const int64_t pace_ms = vitals->facts.pace.usual_ms > 0 ? vitals->facts.pace.usual_ms : 1;
    return to <= from + (uint64_t)(vitals_get_limit_ms(vitals, limit) / pace_ms);
}

/* Returns whether the node's peers have been asked, and none has a block beyond `head`. They report
 * the height on which they work. */
static bool does_chain_rest_at(const struct vitals *vitals, uint64_t head)
{
    if (vitals_judge_chain(vitals) != VERDICT_CHAIN_IDLES || vitals_find_head(vitals) > head ||
        vitals_measure_alone_ms(vitals) > 0)
        return false;
    return vitals_is_report_fresh(vitals, VITALS_PEERS)
               ? vitals->course.reports[VITALS_PEERS].height <= head + 1
               : vitals_are_peers_level(vitals);
}

/* Returns whether a different node can have brought the latest block, and has just done so. The
 * feed reads a few blocks at a time from those. */
static bool has_witness_brought_block(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const int64_t within_ms = vitals_get_limit_ms(vitals, VITALS_LATE_LIMIT) +
                              rpc_choose_head_age_ms(vitals->facts.pace.usual_ms);
    const bool has_witness = agent->rpc && rpc_endpoint_count(agent->rpc) > 1;
    return has_witness && is_recent(agent->follow.block_seen_ms, within_ms);
}

/* Returns whether the chain rests at a witness's block that the node has not shown. A witness that
 * has only stood still proves nothing. */
static bool does_witness_rest_at(const struct vitals *vitals, uint64_t head)
{
    const bool is_level = vitals_is_report_fresh(vitals, VITALS_OTHERS) &&
                          vitals->course.reports[VITALS_OTHERS].height == head;
    const bool can_rest = vitals->facts.pace.may_rest && vitals->facts.feed.still_ms == 0 &&
                          !vitals_does_halt_stand(vitals);
    return is_level && can_rest && head > vitals_get_height(vitals) &&
           vitals->facts.feed.seen_ms != 0;
}

/* A node that answers in time and takes new blocks needs no right clock on this host for that. */
bool agent_are_blocks_present(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    if (!agent_is_ready(agent))
        return false;
    const struct view *view = agent_view(agent);
    const struct height head = view_head(view);
    if (!is_height_near(vitals, head.n, vitals_find_head(vitals), VITALS_LATE_LIMIT))
        return false;
    const bool is_new =
        source_is_block_recent(view_pulse(view, head)->time, agent_now(), agent_pace_ms(agent));
    if (does_witness_rest_at(vitals, head.n))
        return true;
    if (!does_node_answer_in_time(&vitals->run) || vitals->run.answer.is_catching_up)
        return is_new && has_witness_brought_block(agent);
    return is_new || vitals_judge_chain(vitals) == VERDICT_CHAIN_MOVES ||
           does_chain_rest_at(vitals, head.n);
}

/* --- the node --- */

/* The vote for the block that a halt lacks is no rise. A node whose blocks have signatures far above
 * the file has its state elsewhere. */
static enum need_state judge_signing_state(const struct vitals *vitals)
{
    const struct signing_pace *pace = &vitals->signing.pace;
    const int64_t still_ms = vitals_get_limit_ms(vitals, VITALS_STILL_LIMIT);
    if (!vitals->facts.is_signing_watched || pace->read_ms == 0)
        return NEED_STATE_UNSEEN;
    const bool has_risen =
        pace->read_ms - pace->rose_ms < still_ms && pace->rose_ms > vitals->run.began_ms;
    const bool awaits_block = does_node_answer_in_time(&vitals->run) &&
                              vitals_is_node_stalled(vitals) &&
                              pace->height <= vitals_get_height(vitals) + 1;
    if (has_risen && !awaits_block)
        return NEED_STATE_RISES;
    return pace->height + LAST_VOTES >= vitals->signatures.evidence.height ? NEED_STATE_STANDS
                                                                           : NEED_STATE_UNSEEN;
}

static bool has_node_exited(const struct vitals *vitals)
{
    return vitals->process.has_exited || vitals_is_node_down(vitals) ||
           (vitals->process.sees_runs && vitals_has_run_ended(vitals));
}

/* A node opens its RPC before it votes. One that the agent has found can be behind a proxy that is
 * down, so its signing state has to agree. A driver that sees no exits has only port and locks. */
static bool is_node_closed(const struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    const bool is_port_closed = run->silence == VITALS_SILENCE_CLOSED;
    if (vitals_has_run_ended(&agent->vitals) ||
        (is_port_closed && !agent->vitals.process.sees_runs))
        return databases_recall_holder(place_home(agent->settings)) == 0;
    const bool is_unasked = run->heard_ms == 0 && is_recent(run->began_ms, HEARD_MS / 2);
    const bool has_not_signed = agent->vitals.facts.is_signing_watched &&
                                agent->vitals.signing.pace.rose_ms < agent->vitals.opened_ms;
    return run->stage == VITALS_OPENING && (run->began_ms != 0 || has_not_signed) &&
           (is_port_closed || is_unasked);
}

/* What an earlier run has logged says nothing of one that only answers late. */
static bool has_run_failed(const struct vitals *vitals)
{
    const bool lacks_signer = *vitals->run.complaint.line && vitals_is_signer_away(vitals);
    return vitals->run.failure.line.kind != FAILURE_NONE || vitals->facts.cannot_sign ||
           lacks_signer;
}

static bool does_node_show_no_votes(const struct vitals *vitals)
{
    if (!does_node_answer_in_time(&vitals->run))
        return false;
    if (vitals->run.answer.is_catching_up)
        return true;
    if (vitals_is_node_stalled(vitals))
        return vitals_judge_chain(vitals) != VERDICT_CHAIN_IDLES || vitals_is_node_silent(vitals);
    return vitals_is_node_silent(vitals) &&
           is_height_near(vitals, vitals->signatures.checked_height, vitals_get_height(vitals),
                          VITALS_STILL_LIMIT);
}

/* Old blocks do not show whether an unpause has taken effect. */
static bool is_validator_out(const struct agent *agent)
{
    const struct coord_memory *turn = &agent->core.memory;
    const bool was_out = agent->vitals.facts.role == VITALS_OUT_OF_SET;
    if (settings_watches_only(agent->settings) || coord_between_turns(turn->state))
        return was_out;
    const bool has_paused = turn->state > COORD_PAUSED && turn->pause.n > 0;
    return turn->state < COORD_UNPAUSING && (was_out || has_paused);
}

static bool is_halt_proven_by_several(const struct vitals *vitals)
{
    const struct vitals_course *course = &vitals->course;
    return course->kind == VERDICT_CHAIN_HALTED && course->reports[course->shown_by].count > 1;
}

bool agent_is_need_unknown(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool is_sentry = vitals_is_follower(vitals) && !role_is_node_in_set(agent);
    const struct need_facts facts = {
        .is_dispensable = is_sentry || settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON),
        .is_upgrading =
            agent_node_or_chain_is_upgrading(agent) || agent->node.halted || *agent->node.missed,
        .has_exited = has_node_exited(vitals),
        .are_blocks_present = agent_are_blocks_present(agent),
        .state = judge_signing_state(vitals),
        .is_out_of_set = is_validator_out(agent),
        .is_closed = is_node_closed(agent),
        .has_failed = has_run_failed(vitals),
        .shows_no_votes = does_node_show_no_votes(vitals),
        .is_halt_proven = is_halt_proven_by_several(vitals),
        .can_chain_rest =
            vitals->facts.pace.rest_ms > 0 && vitals_judge_chain(vitals) != VERDICT_CHAIN_MOVES};
    return need_is_unknown(need_judge(&facts));
}
