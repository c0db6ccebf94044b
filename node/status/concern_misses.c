/* Finds the concerns about missed blocks and the approach of jail (concern_misses.h). */
#include "node/status/concern_misses.h"

#include <inttypes.h>
#include <string.h>

#include "node/feed/turns.h"
#include "node/guard/guard.h"
#include "node/notify/queue.h"
#include "node/status/alarm.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "proto/base/shown.h"

#define NEAR_JAIL 4     /* jail is near when one in so many of the forgiven blocks is left */
#define RATE_BLOCKS 24  /* fewer blocks than these show no rate */
#define MISSED_SHARE 10 /* missing one in so many of the view's blocks is reported, */
#define MISSED_LATELY 8 /* if one of so many latest blocks is among them */
#define VOTING_LAG 3    /* a node that is more blocks behind votes too late for the chain */
#define LONG_MS 60000   /* after which an outage is more than one of several runs of misses */
#define READ_MS 15000   /* in which a new agent reads the blocks, if anyone shows them */

void status_explain_missing_signatures(const struct agent *agent, bool at_all, struct advice cure,
                                       struct problem *problem)
{
    const struct shell_line log = remedy_make_log_command(agent->settings);
    uint64_t head = vitals_find_head(&agent->vitals);
    /* A small lag is enough to cost every signature, and a restart would only add to it. */
    uint64_t most =
        at_all && !vitals_is_node_stalled(&agent->vitals) ? VOTING_LAG : CONCERN_BEHIND_BLOCKS;
    if (vitals_has_any_answer(&agent->vitals) && vitals_get_height(&agent->vitals) + most < head) {
        problem_explain(problem, "its node is %" PRIu64 " blocks behind%s",
                        head - vitals_get_height(&agent->vitals),
                        vitals_is_node_stalled(&agent->vitals)
                            ? ""
                            : ", and signs again when it has caught up");
        status_explain_peers(agent, problem);
        problem_advise(problem, remedy_advise_log(agent->settings));
    } else if (at_all) {
        problem_explain(problem, "its node is in sync");
        problem_advise(problem, cure);
        problem_advise(problem, advice_offer(log, "or check its signer, and see its log"));
    } else if (advice_exists(&cure)) {
        problem_explain(problem, "it runs a new version");
        problem_advise(problem, cure);
        problem_advise(problem, remedy_advise_log(agent->settings));
    } else {
        problem_advise(problem,
                       advice_offer(log, "see in its log whether it stalls or was restarted"));
        problem_advise(problem, advice_say("if not, check its signer (key file or remote signer)"));
    }
}

/* --- some blocks --- */

struct missed {
    uint32_t blocks, count, lately;
    uint32_t times;   /* runs of missed blocks after which it signed again */
    uint32_t longest; /* the length of the longest run */
};

/* Counts the validator's missed blocks among the latest ones in the view. Those up to `excused`
 * count as signed, and so does a vote for nil, as for the chain. */
static struct missed count_missed_blocks(const struct agent *agent, struct height excused)
{
    const struct view *view = agent_view(agent);
    const struct feed_validator known = status_get_validator(agent, agent->core.self);
    struct missed missed = {0};
    struct height h = view_head(view);
    bool signs_next = false;
    uint32_t run = 0;
    for (uint32_t i = 0; i + 2 < VIEW_BLOCKS_KEPT && view_pulse(view, h); i++, h.n--) {
        char sign = turns_sign(view, agent->core.self, h);
        bool signs = sign == '1' || h.n <= excused.n || feed_has_voted_nil(&known, h);
        if (sign == '.' || h.n < agent->follow.signatures_from.n)
            break;
        missed.blocks++;
        missed.count += !signs;
        missed.lately += !signs && i < MISSED_LATELY;
        missed.times += !signs && signs_next;
        run = signs ? 0 : run + 1;
        missed.longest = run > missed.longest ? run : missed.longest;
        signs_next = signs;
    }
    return missed;
}

/* Returns whether the validator is close to jail, or will get there at its present rate of
 * missed blocks. */
static bool is_bound_for_jail(const struct agent *agent, const struct missed *missed)
{
    const struct query_slashing *limit = &agent_facts(agent)->patience.limit;
    int64_t left = agent_misses_left(agent);
    uint64_t forgiven = limit->window - limit->must;
    if (left < 0 || left == INT64_MAX || missed->lately == 0)
        return false;
    return (uint64_t)left * NEAR_JAIL < forgiven ||
           (missed->blocks >= RATE_BLOCKS && missed->times > 1 &&
            missed->count * limit->window > missed->blocks * forgiven);
}

/* Advises undoing a version on trial if it misses blocks again and again. */
static struct advice advise_on_missed_blocks(const struct agent *agent, const struct missed *missed)
{
    return agent->guard.trial.evidence.misses > 0 && missed->times > 1 ? advise_undo(agent)
                                                                       : ADVICE_NONE;
}

void concerns_check_missed_blocks(const struct agent *agent, struct concerns *all)
{
    const struct missed missed = count_missed_blocks(agent, planned_find_last_block(agent));
    bool is_urgent = is_bound_for_jail(agent, &missed);
    if (!is_urgent && (missed.lately == 0 || missed.times <= 1 ||
                       (missed.count - missed.longest) * MISSED_SHARE < missed.blocks))
        return;
    struct problem problem = {
        .code = PROBLEM_MISSES_BLOCKS, .stage = is_urgent, .tells_jail = is_urgent};
    problem_explain(&problem, "it has missed %" PRIu32 " of the last %" PRIu32 " blocks",
                    missed.count, missed.blocks);
    status_explain_missing_signatures(agent, false, advise_on_missed_blocks(agent, &missed),
                                      &problem);
    if (is_urgent && status_count_missable_blocks(agent) >= 0)
        problem_warn(&problem, "the chain jails it after %" PRId64 " more",
                     status_count_missable_blocks(agent));
    concern_add(agent, all, is_urgent ? MESSAGE_CRITICAL : MESSAGE_WARNING, problem);
}

/* --- jail --- */

/* Returns the time until jail if that is near and comes nearer, or else -1. */
static int64_t measure_near_jail_ms(const struct agent *agent)
{
    const struct jail_distance jail = status_find_jail_distance(agent);
    bool was_out_of_set = agent->alarm.jail_clock.is_out_of_set;
    if (agent->alarm.jail_answer == JAIL_NEAR_IN_WORK)
        return jail_clock_measure_left_ms(&agent->alarm.jail_clock);
    if (jail.limit_ms == 0 || !settings_watches_only(agent->settings) ||
        (was_out_of_set && !agent_is_ready(agent)) ||
        vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_HALTED)
        return -1;
    /* The view lacks the missed blocks if the absent node is its only source. */
    bool is_stopped = ((agent_is_away(agent) && !agent->vitals.run.answers) ||
                       agent->core.memory.state == COORD_SYNCING) &&
                      !settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) &&
                      !status_does_spare_sign(agent);
    int64_t jail_ms = status_get_time_to_jail_ms(agent);
    if (!is_stopped && jail.left_ms > jail_ms) /* the blocks that count are seen */
        jail_ms = jail.left_ms;
    bool misses = agent_is_ready(agent) && count_missed_blocks(agent, HEIGHT_NONE).lately > 0;
    return (is_stopped || misses) && jail_ms <= jail.limit_ms / NEAR_JAIL ? jail_ms : -1;
}

/* Advises on a validator that misses blocks, whichever host signs for it. */
static struct advice advise_on_signer(const struct agent *agent)
{
    if (guard_signs_elsewhere(agent))
        return advice_say("its key signs on a different host: check the node there");
    return advise_on_absence(agent);
}

static struct concern *report_near_jail(const struct agent *agent, int64_t jail_ms,
                                        struct concerns *all)
{
    struct problem problem = {.code = PROBLEM_NEAR_JAIL, .tells_jail = true};
    char left[INPUT_DURATION_MAX];
    problem_explain(&problem, "the chain jails it in %s unless it signs",
                    concern_format_duration(jail_ms, left));
    problem_advise(&problem, advise_on_signer(agent));
    return concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

void concerns_check_jail_distance(const struct agent *agent, struct concerns *all)
{
    int64_t jail_ms = concerns_find_outage(all) ? -1 : measure_near_jail_ms(agent);
    if (jail_ms >= 0)
        (void)report_near_jail(agent, jail_ms, all);
}

/* --- most blocks --- */

/* Returns the rule's answer, as far as it is about a validator in the set. A run of missed blocks
 * can be over already while the agent is still reading it. */
static enum misses_answer get_answer(const struct agent *agent)
{
    enum misses_answer answer = agent->alarm.misses.rule.answer;
    const bool might_be_over =
        !agent_is_ready(agent) ||
        agent->vitals.signatures.evidence.time.ms > agent->alarm.misses.rule.latest.time.ms;
    if (agent_is_follower(agent) || status_is_known_out_of_set(agent) ||
        agent->instance.suspended || (answer == MISSES_IN_A_ROW && might_be_over))
        return MISSES_FEW;
    return answer;
}

/* Reports that most blocks are missed, in place of any other concern of that case. */
static struct concern *report_most_missed(const struct agent *agent, struct concerns *all)
{
    const struct misses_tally *tally = &agent->alarm.misses.rule.tally;
    struct problem problem = problem_make(PROBLEM_MISSES_MOST);
    if (misses_are_frequent(&agent->alarm.misses.rule))
        problem_explain(&problem, "it has missed %s%" PRIu32 " of the last %" PRIu32 " blocks",
                        2 * tally->missed > tally->blocks ? "" : "most blocks lately; now ",
                        tally->missed, tally->blocks);
    else
        problem_explain(&problem,
                        "it has missed most blocks lately, and too few new ones show an end");
    if (!guard_signs_elsewhere(agent) && !agent_is_in_maintenance(agent))
        problem_advise(&problem,
                       advice_say("check whether its node stalls or restarts, and its signer"));
    problem_advise(&problem, advise_on_signer(agent));
    concerns_make_room_for_case(all, problem.code, "");
    return concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* Reports that most blocks were missed, while the validator signs them all again. An open
 * alert about those blocks stays open with it. */
static void report_past_misses(const struct agent *agent, struct concerns *all)
{
    const struct misses_tally *tally = &agent->alarm.misses.rule.tally;
    struct problem problem = problem_make(PROBLEM_SIGNS_AGAIN);
    problem_explain(&problem, "it has missed %" PRIu32 " of the last %" PRIu32 " blocks",
                    tally->missed, tally->blocks);
    problem_advise(&problem, advice_say("this ends by itself, unless it misses more"));
    concerns_make_room_for_case(all, problem.code, "");
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

static bool is_signature_awaited(const struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].is_recovering)
            return true;
    return false;
}

/* Returns whether the latest run of missed blocks is an outage of its own. */
static bool is_run_long(const struct agent *agent)
{
    const struct misses_tally *tally = &agent->alarm.misses.rule.tally;
    const int64_t since_ms = agent->vitals.outage.since_ms;
    if (planned_is_on_time(agent))
        return false;
    if (since_ms != 0 && zclock_mono() - since_ms >= LONG_MS)
        return true;
    return tally->is_full && tally->latest_run == tally->blocks;
}

void concerns_check_most_missed(const struct agent *agent, struct concerns *all)
{
    enum misses_answer answer = get_answer(agent);
    const struct concern *listed = concerns_find_case(all, PROBLEM_MISSES_MOST);
    bool says_more = listed && listed->level == MESSAGE_CRITICAL &&
                     (listed->problem.stage > 0 ||
                      (listed->problem.code == PROBLEM_NOT_SIGNING && is_run_long(agent)));
    bool is_explained = concerns_find_outage(all) || is_signature_awaited(all);
    bool has_ceased =
        misses_have_ceased(&agent->alarm.misses.rule) && !vitals_is_node_silent(&agent->vitals);
    if (answer == MISSES_RECURRING && has_ceased && !is_explained)
        report_past_misses(agent, all);
    else if (answer == MISSES_RECURRING ? !says_more : answer == MISSES_IN_A_ROW && !is_explained)
        (void)report_most_missed(agent, all);
}

/* --- for the receivers of alerts --- */

/* Lets a concern, which can be NULL, be sent at once. */
static void end_delay(struct concern *concern)
{
    if (concern)
        concern->settle_ms = concern->listed_ms = MESSAGE_SETTLE_MS;
}

/* Adds the page of the kind `signing` for the receivers that get no alert about its `cause`, which
 * can be NULL. */
static void add_page_for_outage(const struct agent *agent, const struct concern *cause,
                                struct concerns *all)
{
    uint32_t kinds = CONCERN_OUTAGE_KINDS | (cause ? cause->same_outage_as : 0);
    struct concern *concern = concerns_find_case(all, PROBLEM_MISSES_MOST);
    if (!concern || !concern->is_outage) {
        const struct problem first = cause ? cause->problem : problem_make(PROBLEM_NONE);
        concern = report_most_missed(agent, all); /* which can move the cause */
        if (first.code != PROBLEM_NONE) {
            concern->problem = first;
            concern->problem.stage = 0;
        } else { /* with the code of an open alert about missed blocks, it would be no news */
            concern->problem.code = PROBLEM_NOT_SIGNING;
        }
    }
    concern->is_outage = true;
    concern->same_outage_as |= kinds;
    end_delay(concern);
}

/* Lets the approach of jail page at once. That is part of an outage only while one lasts. */
static void add_page_for_jail(const struct agent *agent, struct concerns *all)
{
    const int64_t jail_ms = measure_near_jail_ms(agent);
    const bool has_read =
        agent_is_ready(agent) || zclock_mono() - agent->vitals.opened_ms >= READ_MS;
    struct concern *concern = concerns_find_case(all, PROBLEM_NEAR_JAIL);
    if (jail_ms >= 0 && has_read) {
        concern = concern ? concern : report_near_jail(agent, jail_ms, all);
        end_delay(concern);
    }
    if (!concern)
        return;
    concern->is_about_misses = true;
    concern->is_outage = agent->vitals.outage.since_ms != 0;
}

/* Returns the concern that sums up several runs of missed blocks, or NULL. */
static struct concern *find_summary(const struct agent *agent, struct concerns *all)
{
    struct concern *concern = concerns_find_case(all, PROBLEM_MISSES_MOST);
    const enum problem_code code = concern ? concern->problem.code : PROBLEM_NONE;
    if (code == PROBLEM_MISSES_MOST)
        return get_answer(agent) == MISSES_IN_A_ROW ? NULL : concern;
    return code == PROBLEM_MISSES_BLOCKS || code == PROBLEM_SIGNS_AGAIN ? concern : NULL;
}

/* Makes that concern an alert of its own, which stands for no outage. It is not sent for the blocks
 * of an outage that has paged, nor as a warning about a few blocks. */
static void set_summary_apart(const struct agent *agent, struct concern *summary)
{
    const struct misses *rule = &agent->alarm.misses.rule;
    const int64_t seen_ms = agent->follow.block_seen_ms;
    summary->is_outage = false;
    summary->is_about_misses = true;
    summary->looks_back_ms =
        misses_measure_earlier_run_ms(rule) + (seen_ms > 0 ? zclock_mono() - seen_ms : 0);
    if (summary->level == MESSAGE_WARNING && misses_are_sparse(rule))
        summary->settle_ms = PROBLEM_NEVER_SENT;
}

/* Returns the outage of this node or validator that can be sent, or NULL. */
static struct concern *find_cause(struct concerns *all)
{
    for (struct concern *one = all->list; one < all->list + all->count; one++)
        if (one->is_outage)
            return one->kind == MESSAGE_HALTED || one->settle_ms == PROBLEM_NEVER_SENT ? NULL : one;
    return NULL;
}

void concerns_add_pages_for_misses(const struct agent *agent, struct concerns *all)
{
    const struct agent_alarm *alarm = &agent->alarm;
    add_page_for_jail(agent, all);
    struct concern *summary = find_summary(agent, all);
    if (summary)
        set_summary_apart(agent, summary);
    const enum misses_answer answer = get_answer(agent);
    struct concern *cause = find_cause(all);
    const bool misses_most = answer != MISSES_FEW && alarm->misses.critical_ms != 0 &&
                             zclock_mono() - alarm->misses.critical_ms >= MESSAGE_SETTLE_MS;
    /* An agent whose only source is down sees no blocks, and has only the last alarm. */
    const bool is_unseen = alarm->answer == ALARM_RINGS && !vitals_is_follower(&agent->vitals) &&
                           cause && cause->listed_ms >= PROBLEM_DOWN_SETTLE_MS;
    const bool is_one_run = misses_most && (answer == MISSES_IN_A_ROW || is_run_long(agent));
    if (is_one_run || is_unseen) {
        end_delay(cause);
        add_page_for_outage(agent, cause, all);
    } else if (misses_most && summary && summary->level == MESSAGE_CRITICAL) {
        end_delay(summary);
    }
}
