/* Treats the concerns about one outage as a whole. Work on a dead node changes its symptoms: a node
 * that has crashed is now stopped, then starting, then behind. The outage keeps its level through
 * all of them, and is notified once (C6 and C7 in concern.h). */
#include <string.h>

#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/status/concern_keep.h"
#include "node/status/concern_misses.h"
#include "node/status/incident.h"
#include "node/status/planned.h"
#include "node/status/status.h"

#define CRASH_MS 45000       /* a node that answers again within this time pages no one */
#define ASK_WHY_MS 15000     /* in which a new agent learns why the validator is out of the set */
#define EXITS_MS 900000      /* VITALS_EXITS_KEPT exits within this time are too many */
#define FRESH_EXIT_MS 120000 /* after a longer run, they are only a warning */

/* Reports a node that has not worked when its repair began, if nothing had been reported by
 * then. */
static void report_node_in_repair(const struct agent *agent, struct concerns *all)
{
    struct problem problem = problem_make(PROBLEM_NODE_IN_REPAIR);
    problem_advise(&problem, advise_on_absence(agent));
    (void)concern_raise(all, concern_add(agent, all, MESSAGE_CRITICAL, problem));
}

/* Reports a node that keeps dying. It might return too quickly for any other concern. */
static void check_repeated_exits(const struct agent *agent, struct concerns *all)
{
    const int64_t *exits_ms = agent->vitals.exits.unasked_ms,
                  first_ms = exits_ms[VITALS_EXITS_KEPT - 1];
    char span[INPUT_DURATION_MAX];
    if (first_ms == 0 || zclock_mono() - first_ms >= EXITS_MS)
        return;
    bool is_fresh = zclock_mono() - exits_ms[0] < FRESH_EXIT_MS;
    struct problem problem = problem_make(PROBLEM_NODE_EXITS);
    problem_explain(&problem, "%d times within %s", VITALS_EXITS_KEPT,
                    concern_format_duration(exits_ms[0] - first_ms, span));
    last_words_explain(&problem, agent->guard.cause.last_exit, &agent->guard.last_words.words);
    problem_advise(&problem, advice_say("check whether the host runs out of memory, or something "
                                        "stops the node"));
    problem_advise(&problem, remedy_advise_log(agent->settings));
    struct concern *concern =
        concern_add(agent, all, is_fresh ? MESSAGE_ERROR : MESSAGE_WARNING, problem);
    concern->looks_back_ms = zclock_mono() - exits_ms[0];
    if (!is_fresh)
        concern->settle_ms = PROBLEM_NEVER_SENT; /* it is what remains of an outage */
}

/* Returns whether the node is on its way back: it starts, loads its data or catches up. */
static bool is_node_mending(const struct agent *agent)
{
    if (vitals_is_crashing(&agent->vitals) ||
        vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE ||
        vitals_is_signer_away(&agent->vitals) || guard_awaits_key_release(agent))
        return false;
    if (!agent->vitals.run.answers)
        return vitals_is_starting(&agent->vitals) || guard_is_node_loading(agent);
    int64_t start_ms = vitals_measure_start_ms(&agent->vitals);
    bool catches_up =
        vitals_is_node_rising(&agent->vitals) &&
        (agent->vitals.run.answer.is_catching_up || vitals_is_far_behind(&agent->vitals));
    return start_ms < vitals_measure_evidence_ms(&agent->vitals) &&
           (start_ms < WORK_START_MS || catches_up);
}

/* Reports a repair whose node is away, if no earlier concern says why it was needed. */
static void check_repair(const struct agent *agent, struct concerns *all)
{
    const struct agent_alarm *alarm = &agent->alarm;
    bool is_in_repair = alarm->work.is_repair && alarm->work.task != WORK_NONE;
    bool is_upgrading = agent->instance.suspended || alarm->answer == ALARM_MIGRATION ||
                        alarm->answer == ALARM_UPGRADE_STEP;
    bool is_late =
        vitals_is_node_silent(&agent->vitals) ||
        planned_measure_work_ms(agent) >= vitals_get_limit_ms(&agent->vitals, VITALS_DOWN_LIMIT);
    if (is_in_repair && is_late && !is_upgrading && !agent->vitals.run.answers &&
        !guard_signs_elsewhere(agent) && !concerns_find_outage(all))
        report_node_in_repair(agent, all);
}

bool status_is_back_in_halt(const struct agent *agent)
{
    return vitals_has_voted_in_halt(&agent->vitals) && !agent_is_in_maintenance(agent);
}

bool status_has_outage(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const enum incident_answer incident = status_judge_incident(agent);
    bool has_chain_stopped = vitals->run.answers && vitals->facts.feed.still_ms > 0 &&
                             !agent_node_or_chain_is_upgrading(agent);
    return vitals->outage.was_critical || has_chain_stopped || incident == INCIDENT_PENALTY ||
           incident == INCIDENT_MISSES;
}

void concerns_check_outage(const struct agent *agent, struct concerns *all)
{
    bool is_back = status_is_back_in_halt(agent) && !guard_signs_elsewhere(agent);
    concern_mark_known(all, MESSAGE_NODE, is_back);
    concern_mark_known(all, MESSAGE_AWAY, is_back);
    concern_mark_known(all, MESSAGE_SIGNING, is_back);
    concerns_keep_sequels(agent, all);
    concerns_keep_outage(agent, all);
    check_repair(agent, all);
    concerns_check_alarm(agent, all);
    concerns_keep_from_before_restart(agent, all);
    concerns_check_most_missed(agent, all);
    check_repeated_exits(agent, all);
    concerns_check_first_evidence(agent, all);
}

uint32_t concerns_list_proven_kinds(const struct agent *agent, const struct concerns *all)
{
    if (agent->vitals.outage.since_ms != 0)
        return 0;
    if (vitals_has_just_signed(&agent->vitals) ||
        (all->known >> MESSAGE_AWAY & all->known >> MESSAGE_NODE & 1))
        return CONCERN_OUTAGE_KINDS;
    return all->known & CONCERN_OUTAGE_KINDS & ~(1u << MESSAGE_FAILED); /* that is always known */
}

bool concerns_show_working_node(const struct agent *agent, const struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].is_recovering)
            return false;
    return (all->known >> MESSAGE_NODE & 1) &&
           (!agent_is_in_maintenance(agent) || status_does_spare_sign(agent));
}

/* Returns whether the concern, at whichever level, is one of the ways in which an outage shows. */
static bool is_symptom(const struct concern *concern)
{
    return concern_get_case(concern)->is_symptom ||
           (concern->is_outage && concern->kind != MESSAGE_HALTED);
}

/* Returns a bit for each kind whose alert of an outage stands for this concern. The approach of
 * jail is a change for the worse, and so is a spare that falls silent after the node has. */
static uint32_t find_kinds_of_same_outage(const struct concern *concern, bool is_repair,
                                          bool is_mending)
{
    if (concern->case_of == PROBLEM_NEAR_JAIL)
        return 0;
    if ((concern->is_outage && (is_repair || is_mending || concern->is_earlier)) ||
        (concern->kind == MESSAGE_FAILED && is_repair))
        return CONCERN_OUTAGE_KINDS | 1u << MESSAGE_HALTED;
    if (concern->case_of == PROBLEM_SPARE_SILENT)
        return 1u << MESSAGE_SIGNING;
    return is_symptom(concern) ? CONCERN_OUTAGE_KINDS : 0;
}

void concerns_repeat_for_kind(struct concerns *all, struct concern original,
                              enum problem_code other, const char *subject)
{
    concerns_make_room_for_case(all, other, subject);
    struct concern *copy = &all->list[all->count++];
    *copy = original;
    concern_set_case(copy, other, subject);
    copy->problem.stage = original.problem.stage > 1 ? original.problem.stage : 1;
    copy->repeated_kinds = 1u << original.kind;
}

/* Returns whether the node has ceased to answer so lately that this can be a single crash. */
static bool might_be_short_crash(const struct agent *agent)
{
    int64_t unanswered_ms = vitals_measure_unanswered_ms(&agent->vitals);
    return unanswered_ms > 0 && unanswered_ms < CRASH_MS;
}

void concerns_join_outage(const struct agent *agent, struct concerns *all)
{
    const struct work *work = &agent->alarm.work;
    struct concern *first = concerns_find_outage(all);
    int64_t age_ms = zclock_mono() - agent->vitals.opened_ms; /* of this agent */
    bool is_mending = first && is_node_mending(agent), rings = alarm_pages(&agent->alarm);
    for (uint32_t i = 0; i < all->count; i++) {
        struct concern *concern = &all->list[i];
        concern->is_outage = concern_is_outage(concern->case_of, concern->level);
        concern->same_outage_as = find_kinds_of_same_outage(concern, work->is_repair, is_mending);
        if (is_symptom(concern))
            concern->relapse_ms = concern_get_case(concern)->relapse_ms;
        if (concern->kind == MESSAGE_NODE && concern->is_outage && !rings &&
            might_be_short_crash(agent))
            concern->settle_ms = CRASH_MS;
        if (concern->is_outage && is_mending && !rings &&
            concern_get_row(concern)->whose == PROBLEM_OF_VALIDATOR)
            concern->settle_ms = WORK_START_MS;
        if (concern->kind == MESSAGE_AWAY && concern->listed_ms > age_ms && age_ms < ASK_WHY_MS)
            concern->settle_ms = PROBLEM_NEVER_SENT;
    }
    if (!first || !(work->is_repair || is_mending))
        return;
    all->known &= ~(1u << MESSAGE_NODE); /* its alert stands for the whole outage */
    first->problem.is_in_repair =
        work->is_repair && (work->task != WORK_NONE || owner_is_restarting(&agent->owner) ||
                            vitals_is_starting(&agent->vitals));
}
