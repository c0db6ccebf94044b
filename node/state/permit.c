#include "node/state/permit.h"

#include <inttypes.h>

#include "node/base/share.h"
#include "node/state/need.h"
#include "node/state/role.h"
#include "node/state/pace.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

#define MUTE_MS 10000
#define LOOK_MS 50
#define MINUTE_MS 60000
#define RESTART_MS 15000 /* no node is back in less */

/* Writes the duration rounded down to minutes, as in "14m", or to seconds below a minute. */
static const char *format_rounded_duration(int64_t ms, char text[INPUT_DURATION_MAX])
{
    input_duration_text(ms < MINUTE_MS ? ms / 1000 * 1000 : ms / MINUTE_MS * MINUTE_MS, text);
    return text;
}

/* --- the draw --- */

/* Says when a validator that the latest draw has left out takes part again. */
static struct agent_reason explain_skipped_draw(const struct agent *agent, enum open_reason reason)
{
    uint64_t next = boundaries_first(agent->follow.boundaries).n;
    int64_t blocks = (int64_t)(next - view_head(agent_view(agent)).n);
    char wait[INPUT_DURATION_MAX];
    if (next == HEIGHT_NEVER.n || blocks <= 0)
        return reason_format(open_reason_code(reason), false, "%s", open_reason_sentence(reason));
    return reason_format(open_reason_code(reason), false,
                         "its turn can come in about %s at the earliest, "
                         "with the draw at block %" PRIu64,
                         format_rounded_duration(blocks * agent_pace_ms(agent) + 999, wait), next);
}

/* Returns the reason to wait before the first draw of permits: the block at which it comes, or that
 * this chain's block interval allows none. */
static struct agent_reason explain_no_draw_yet(const struct boundaries *boundaries)
{
    struct height first = boundaries_first(boundaries);
    if (first.n == HEIGHT_NEVER.n)
        return reason_format("no-draw", true,
                             "this chain's blocks come too rarely for turns, or too fast: choose a "
                             "quiet moment, and stop the node by hand");
    return reason_format("no-draw", false,
                         "the first turns are drawn at block %" PRIu64
                         ": until then it is not known how fast this chain's blocks come",
                         first.n);
}

/* Puts the draw's refusal into words. `place` is the validator's position in the queue. */
static struct agent_reason explain_draw_refusal(const struct boundary *latest,
                                                struct open_answer answer, uint32_t place)
{
    bool lasts = answer.reason == OPEN_TOO_HEAVY || answer.reason == OPEN_NOT_MEMBER;
    const char *code = open_reason_code(answer.reason);
    if (answer.reason == OPEN_IN_LINE)
        return reason_format(
            code, lasts,
            "block %" PRIu64 ": number %" PRIu32 " of %" PRIu32 " in the queue, and "
            "%" PRIu32 " could go",
            latest->at->height.n, place, latest->draw->listed, latest->draw->permits);
    if (answer.reason == OPEN_OTHERS_AWAY || answer.reason == OPEN_TOO_FEW)
        return reason_format(code, lasts, "%s", open_reason_sentence(answer.reason));
    return reason_format(code, lasts, "block %" PRIu64 ": %s", latest->at->height.n,
                         open_reason_sentence(answer.reason));
}

/* Returns this validator's position in the latest draw of permits, and why its node may not stop
 * now: it has no permit, the permit has lapsed, or no blocks come. why.code is NULL if it may
 * stop. */
static struct agent_permit find_permit_in_draw(const struct agent *agent)
{
    const struct boundaries *boundaries = agent->follow.boundaries;
    struct boundary latest;
    if (!boundaries_latest(boundaries, &latest))
        return (struct agent_permit){.why = explain_no_draw_yet(boundaries)};
    uint32_t member = boundary_member(&latest, agent->self.validator);
    struct open_answer answer =
        open_answer(latest.draw, latest.at, member, permit_has_no_recent_misses(agent));
    enum open_stop stop =
        open_may_stop(latest.terms, latest.at, view_head(agent_view(agent)), agent_now());
    bool stands = answer.reason == OPEN_PERMIT || answer.reason == OPEN_IN_LINE;
    bool fits = answer.reason == OPEN_PERMIT || answer.reason >= OPEN_NEW_PACE;
    struct agent_permit permit = {.fits = fits, .place = stands ? answer.before + 1 : 0};
    if (answer.reason == OPEN_RESTED || answer.reason == OPEN_UNKNOWN)
        permit.why = explain_skipped_draw(agent, answer.reason);
    else if (answer.reason != OPEN_PERMIT)
        permit.why = explain_draw_refusal(&latest, answer, permit.place);
    else if (stop != OPEN_STOP)
        permit.why =
            reason_format("lapsed", stop == OPEN_STOP_CLOCK, "%s", open_stop_sentence(stop));
    else if (agent_silent_ms(agent, latest.terms->quarter_ms) > 0)
        permit.why = reason_format("still", false,
                                   "no new blocks are seen, and the chain may need this node");
    return permit;
}

/* --- the permit --- */

/* Decides for a node that is not a validator. The chain does not need it, unless it has come to
 * sign after all. */
static struct agent_permit decide_for_follower(const struct agent *agent)
{
    const bool might_sign = agent->vitals.run.answers || agent_is_need_unknown(agent);
    if (role_is_node_in_set(agent) && might_sign && !agent->core.node.halted)
        return (struct agent_permit){
            .why = reason_format(PERMIT_IS_VALIDATOR, true,
                                 "this node signs for a validator, and must not stop without a "
                                 "turn: %s",
                                 role_advise_promotion(agent))};
    return (struct agent_permit){.fits = true};
}

struct agent_permit permit_decide(const struct agent *agent, int64_t expected_ms)
{
    if (agent_is_follower(agent))
        return decide_for_follower(agent);
    struct agent_permit permit = {.why =
                                      reason_format("agent", false, "reading the chain's blocks")};
    if (!agent->follow.boundaries || !agent_is_ready(agent))
        return permit;
    if (settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON))
        return (struct agent_permit){.fits = true};
    permit.why = permit_check_duration(agent, expected_ms);
    return permit.why.code ? permit : find_permit_in_draw(agent);
}

/* Returns whether stopping the node would cost the network signatures. It would not if the node
 * signs nothing or the chain has halted, nor if the node does not answer and has exited or no blocks
 * come from elsewhere. Its latest signatures are then from before that. */
static bool is_node_needed(const struct agent *agent)
{
    bool answers = agent->vitals.run.answers;
    bool has_exited = agent->vitals.process.state == VITALS_PROCESS_DOWN;
    return agent_is_ready(agent) && !agent->core.node.halted &&
           coord_is_missed(&agent->core, agent_view(agent)) &&
           (answers || (!has_exited && agent_silent_ms(agent, MUTE_MS) == 0));
}

int64_t permit_recheck_before_stop(const struct agent *agent)
{
    bool needs_permit =
        agent_is_follower(agent) || (agent->follow.boundaries && is_node_needed(agent));
    bool has_permit = !permit_decide(agent, agent->core.memory.expected_ms).why.code;
    return !needs_permit || has_permit ? 0 : LOOK_MS;
}

/* --- the missed blocks that a plain Cosmos SDK chain tolerates ---
 *
 * A turn uses at most half of the blocks that can still be missed, and ends before an upgrade. Only
 * the operator's key can get a validator out of jail, and that key is on no host. */

static const struct agent_reason nothing = {.code = NULL};

int64_t permit_get_requested_ms(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return m->errand != ERRAND_NONE ? m->expected_ms
                                    : settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
}

/* Writes how many are live and how many the network needs, if no further validator can be spared.
 * Returns false if one can. */
static bool describe_shortage(const struct agent *agent, const struct draw *draw,
                              struct agent_reason *why)
{
    uint64_t least = view_charter(agent_view(agent))->min_validators;
    bool is_chains_rule = agent_facts(agent)->properties.min_validators == least;
    bool is_at_minimum = draw->live_count <= least;
    int64_t needed = draw->floor + draw->reserve;
    const char *rule = draw->reserve > 0 ? "its floor plus a reserve for sudden failures"
                                         : "its floor, which keeps over two thirds live";
    if (draw->live_count == 0 || (!is_at_minimum && draw->live > needed))
        return false;
    if (is_at_minimum && (draw->by_power || needed <= (int64_t)least)) {
        needed = (int64_t)least;
        rule = is_chains_rule ? "the chain's minimum, below which it refuses most transactions"
                              : "the minimum of validators in the agents' settings";
    }
    if (draw->by_power && !is_at_minimum)
        text_fit(why->shortage, sizeof why->shortage,
                 "%.1f %% of the voting power is live, and the network needs %.1f %%",
                 share_compute_percent(draw->live, draw->reference),
                 share_compute_percent(needed, draw->reference));
    else
        text_fit(why->shortage, sizeof why->shortage,
                 "%u of %u validators are live, and the network needs %" PRId64, draw->live_count,
                 draw->reference_count, needed);
    why->limit = rule;
    text_fit(why->sentence, sizeof why->sentence, "%s: that limit is %s", why->shortage, rule);
    return true;
}

struct agent_reason permit_name_shortage(const struct agent *agent, const struct draw *draw,
                                         struct agent_reason why)
{
    struct agent_reason named = {.code = why.code, .lasts = why.lasts};
    return describe_shortage(agent, draw, &named) ? named : why;
}

bool permit_has_no_recent_misses(const struct agent *agent)
{
    const struct chain_patience *p = &agent_facts(agent)->patience;
    int64_t window_ms = (int64_t)p->limit.window * agent_pace_ms(agent);
    return p->known && p->own.missed <= 1 && window_ms > OPEN_TURN_MS + 2 * MINUTE_MS;
}

/* Returns the height of the next upgrade, voted or agreed, or 0. The restart that arms or disarms
 * the node for an agreed height waits for no upgrade at that height or after it. */
static int64_t find_next_upgrade_height(const struct agent *agent)
{
    const struct query_plan *next = &agent_facts(agent)->next;
    int64_t voted = next->present ? next->height : 0;
    int64_t agreed = (int64_t)agent->node.agreed.height;
    int64_t restart_by = (int64_t)agent->node.agreed.restart_by;
    if (restart_by > 0)
        return voted < restart_by ? voted : 0;
    return agreed > 0 && (voted <= 0 || agreed < voted) ? agreed : voted;
}

/* Refuses work that would not end well before a scheduled upgrade's height. The code is NULL
 * otherwise. */
static struct agent_reason check_upgrade_window(const struct agent *agent, int64_t expected_ms)
{
    int64_t height = find_next_upgrade_height(agent);
    uint64_t head = view_head(agent_view(agent)).n;
    int64_t blocks = height > (int64_t)head ? height - (int64_t)head : 0;
    int64_t margin_ms = agent->turn.policy.window_margin_ms;
    if (blocks == 0 || blocks > (expected_ms + margin_ms) / pace_measure(agent).usual_ms)
        return nothing;
    return reason_format("window", true,
                         "an upgrade comes at block %" PRId64 " and needs this node: the next turn "
                         "starts after that block",
                         height);
}

int64_t permit_limit_duration_ms(const struct agent *agent, int64_t expected_ms)
{
    /* A quarter leaves room for the blocks that are missed until the turn comes. */
    int64_t left_ms = agent_tolerated_downtime_ms(agent);
    if (!settings_watches_only(agent->settings) || agent_is_follower(agent))
        return expected_ms;
    if (expected_ms > left_ms / 2 && left_ms / 4 >= RESTART_MS)
        expected_ms = left_ms / 4;
    return expected_ms < OPEN_TURN_MS ? expected_ms : OPEN_TURN_MS;
}

/* Returns whether this is the time of a request with --no-budget, which accepts the risk of
 * jail. */
static bool is_budget_waived(const struct agent *agent, int64_t expected_ms)
{
    const struct coord_memory *m = &agent->core.memory;
    return m->errand == ERRAND_REBOOT && m->expected_ms == expected_ms &&
           agent->guard.trial.record.is_waived;
}

static bool would_fit_without_misses(const struct agent *agent, int64_t expected_ms)
{
    int64_t missed_ms = (int64_t)agent_facts(agent)->patience.own.missed * agent_pace_ms(agent);
    return expected_ms <= agent_tolerated_downtime_ms(agent) / 2 + missed_ms / 2;
}

struct agent_reason permit_check_duration(const struct agent *agent, int64_t expected_ms)
{
    int64_t left_ms = agent_tolerated_downtime_ms(agent);
    char wanted[INPUT_DURATION_MAX], left[INPUT_DURATION_MAX], half[INPUT_DURATION_MAX];
    if (!agent_facts(agent)->patience.known)
        return reason_format(
            "patience", false,
            "the chain has not answered yet after how many missed blocks it jails a validator");
    input_duration_text(expected_ms / 1000 * 1000, wanted);
    if (expected_ms > left_ms / 2 && !is_budget_waived(agent, expected_ms))
        return reason_format("jail", true,
                             "the work takes %s, and the chain jails this validator after %s of "
                             "downtime from now: a turn can use half of that, %s. Pass --expected "
                             "if it is shorter%s",
                             wanted, format_rounded_duration(left_ms, left),
                             format_rounded_duration(left_ms / 2, half),
                             would_fit_without_misses(agent, expected_ms)
                                 ? ", or wait until missed blocks are forgotten"
                                 : "");
    if (expected_ms > OPEN_TURN_MS)
        return reason_advise(
            reason_format("too-long", true,
                          "the work takes %s, and others expect a node back within %s", wanted,
                          format_rounded_duration(OPEN_TURN_MS, half)),
            advice_mention(SHELL_LINE("stagger", "pause", "--force", "--reason", "TEXT"),
                           "split the work, or choose a quiet moment for this"));
    return check_upgrade_window(agent, expected_ms);
}
