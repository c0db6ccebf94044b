/* Raises the last alarm (alarm.h) if no other concern explains why the evidence is overdue, and
 * adds the distance to jail to the one that does. */
#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/status/status.h"
#include "node/upgrade/report.h"

#define FIRST_LOOK_MS 3000 /* in which a node that works shows a new agent a signature */

/* Returns whether the concern says that this node or validator does not work, or why. */
static bool explains_silence(const struct agent *agent, const struct concern *concern)
{
    const struct problem_row *row = concern_get_case(concern);
    return row->explains_silence ||
           (row->explains_silence_in_upgrade && agent_node_or_chain_is_upgrading(agent));
}

static struct concern *find_critical_cause(const struct agent *agent, struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].level == MESSAGE_CRITICAL && explains_silence(agent, &all->list[i]))
            return &all->list[i];
    return NULL;
}

/* Sets the problem's risk to the time until jail, if there is such a risk. */
static void add_time_to_jail(const struct agent *agent, struct problem *problem)
{
    int64_t left_ms = agent->alarm.jail_answer == JAIL_HALF_USED
                          ? jail_clock_measure_left_ms(&agent->alarm.jail_clock)
                          : status_get_time_to_jail_ms(agent);
    const char *deed = settings_watches_only(agent->settings) ? "jails" : "deactivates";
    char left[INPUT_DURATION_MAX];
    if (left_ms == 0)
        problem_warn(problem, "a chain that continues %s the validator at any moment", deed);
    else if (left_ms > 0 && left_ms < INT64_MAX)
        problem_warn(problem, "a chain that continues %s the validator in about %s", deed,
                     concern_format_duration(left_ms, left));
}

/* Returns the latest block that others have. In KIRA's upgrade the chain can have begun again, and
 * its heights are not compared with those of the old one. */
static uint64_t find_others_height(const struct agent *agent)
{
    struct upgrade_report upgrade;
    if (!agent->instance.suspended)
        return vitals_find_head(&agent->vitals);
    report_collect(agent, &upgrade);
    uint64_t height = upgrade.others_height;
    report_release(&upgrade);
    return height;
}

/* Describes the node, and what to do about it. */
static void explain_silent_node(const struct agent *agent, struct problem *problem)
{
    const struct vitals_run *run = &agent->vitals.run;
    uint64_t own = vitals_get_height(&agent->vitals), head = find_others_height(agent);
    bool is_busy = agent_upgrade_has_node(agent) || guard_is_node_loading(agent) ||
                   vitals_is_starting(&agent->vitals) ||
                   (run->answers && own + CONCERN_BEHIND_BLOCKS < head &&
                    vitals_is_node_rising(&agent->vitals));
    if (!run->answers)
        problem_explain(problem, "its node does not answer%s",
                        guard_is_node_loading(agent) ? ", and is busy, as in a migration" : "");
    else if (head > own + 1)
        problem_explain(problem, "its node is at block %" PRIu64 ", and others are at %" PRIu64,
                        own, head);
    else if (vitals_is_node_stalled(&agent->vitals))
        problem_explain(problem,
                        "its node stays at block %" PRIu64
                        ", and the agent cannot tell whether it is stuck or the chain has halted",
                        own);
    else
        problem_explain(problem, "its node is at block %" PRIu64, own);
    status_explain_peers(agent, problem);
    if (!is_busy && vitals_is_node_stalled(&agent->vitals))
        problem_advise(problem, advise_looking_outside(agent, ERROR_UNKNOWN));
    problem_advise(problem, is_busy ? ADVICE_NONE : advise_on_no_signature(agent));
    problem_advise(problem, remedy_advise_log(agent->settings));
}

/* Returns how long there has been no evidence. An agent that has seen none knows only the outage's
 * beginning, or else its own. */
static int64_t measure_silence_ms(const struct vitals *vitals)
{
    const int64_t evidence_ms = vitals_measure_evidence_ms(vitals),
                  outage_ms = vitals->outage.since_ms;
    if (evidence_ms != VITALS_NEVER)
        return evidence_ms;
    return zclock_mono() -
           (outage_ms != 0 && outage_ms < vitals->opened_ms ? outage_ms : vitals->opened_ms);
}

/* Reports that the evidence is overdue. Until the alarm rings, that is a warning which is not sent,
 * and it advises nothing: the node might only be slow to answer. */
static void report_overdue_evidence(const struct agent *agent, struct concerns *all)
{
    bool is_sentry = vitals_is_follower(&agent->vitals), rings = alarm_pages(&agent->alarm);
    enum problem_code unproven = is_sentry ? PROBLEM_SYNC_UNPROVEN : PROBLEM_SIGNING_UNPROVEN;
    struct problem problem = problem_make(rings ? unproven : PROBLEM_NOT_CHECKED_YET);
    int64_t silent_ms = measure_silence_ms(&agent->vitals);
    char took[INPUT_DURATION_MAX];
    problem_explain(&problem, "there has been no sign for %s",
                    concern_format_duration(silent_ms, took));
    if (rings) {
        problem.stage = 1;
        explain_silent_node(agent, &problem);
        add_time_to_jail(agent, &problem);
    } else {
        problem_explain(&problem, "the agent has just started, and is checking its node");
    }
    concerns_make_room_for_case(all, problem.code, "");
    concern_add(agent, all, rings ? MESSAGE_CRITICAL : MESSAGE_WARNING, problem)->since_ms =
        agent_now().ms - silent_ms;
}

void concerns_check_first_evidence(const struct agent *agent, struct concerns *all)
{
    const struct agent_alarm *alarm = &agent->alarm;
    if (alarm->answer != ALARM_STARTING || !alarm->file.is_loaded || agent_is_away(agent) ||
        agent_node_or_chain_is_upgrading(agent) || status_is_back_in_halt(agent) ||
        (!vitals_is_node_silent(&agent->vitals) && agent->excuses.facts.watched_ms < FIRST_LOOK_MS))
        return;
    for (uint32_t i = 0; i < all->count; i++)
        if (explains_silence(agent, &all->list[i]))
            return;
    report_overdue_evidence(agent, all);
}

/* Reports a validator's node that is back after an outage, while the agent reads no blocks yet. No
 * other check would say that its signature is still missing. */
static void check_unproven_return(const struct agent *agent, struct concerns *all)
{
    if (agent->alarm.answer != ALARM_RETURNING || !agent->vitals.outage.was_critical ||
        agent_is_ready(agent) || agent->instance.suspended || vitals_is_follower(&agent->vitals) ||
        !agent->vitals.run.answers || status_is_back_in_halt(agent))
        return;
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_NODE || all->list[i].kind == MESSAGE_AWAY)
            return;
    (void)concerns_report_awaited_signature(agent, all);
}

void concerns_check_alarm(const struct agent *agent, struct concerns *all)
{
    const struct agent_alarm *alarm = &agent->alarm;
    struct concern *cause = find_critical_cause(agent, all);
    bool rings = alarm_pages(alarm);
    if (alarm->answer == ALARM_RECENT && !vitals_is_node_silent(&agent->vitals) &&
        !agent_is_ready(agent))
        concern_mark_known(all, MESSAGE_SIGNING, true); /* no other check can end it then */
    if (!cause && rings)
        report_overdue_evidence(agent, all);
    else if (!cause)
        check_unproven_return(agent, all);
    if (!cause || !vitals_is_node_silent(&agent->vitals) ||
        (!rings && alarm_is_excuse(alarm->answer)))
        return;
    if (!cause->problem.tells_jail && !concern_get_case(cause)->is_penalty)
        add_time_to_jail(agent, &cause->problem);
    if (rings)
        cause->settle_ms = 0;
}

/* Returns the most urgent concern of a sorted list that says why the node does not work, or NULL. */
static struct concern *find_any_cause(const struct agent *agent, struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (explains_silence(agent, &all->list[i]) || all->list[i].is_recovering)
            return &all->list[i];
    return NULL;
}

static struct concern *report_standing_outage(const struct agent *agent, struct concerns *all)
{
    const bool is_sentry = vitals_is_follower(&agent->vitals);
    struct problem problem =
        problem_make_because(is_sentry ? PROBLEM_SYNC_UNPROVEN : PROBLEM_SIGNING_UNPROVEN,
                             "nothing shows yet that its outage is over");
    problem_advise(&problem, remedy_advise_log(agent->settings));
    concerns_make_room_for_case(all, problem.code, "");
    return concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* An upgrade has its own levels, and a spare that signs can be seen only by the group. */
void concerns_show_standing_outage(const struct agent *agent, struct concerns *all)
{
    const struct vitals_outage *outage = &agent->vitals.outage;
    const bool is_shown = all->count > 0 && all->list[0].level == MESSAGE_CRITICAL;
    const bool is_upgrading = agent->instance.suspended || agent_node_or_chain_is_upgrading(agent);
    if (!outage->was_critical || is_shown || is_upgrading || status_does_spare_sign(agent))
        return;
    struct concern *cause = find_any_cause(agent, all);
    if (!cause)
        cause = report_standing_outage(agent, all);
    cause->level = MESSAGE_CRITICAL;
    cause->since_ms = outage->since.ms;
}

void concerns_add_page_before_jail(const struct agent *agent, struct concerns *all)
{
    const struct concern *found = find_critical_cause(agent, all);
    if (agent->alarm.jail_answer != JAIL_HALF_USED || !found)
        return;
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_SIGNING && all->list[i].is_outage)
            return;
    concerns_repeat_for_kind(all, *found, PROBLEM_NOT_SIGNING, "");
}
