/* Decides what the last alarm tells the operator, and counts the time to jail (alarm.h). */
#include "node/status/alarm.h"

#include "node/alarm/excuses.h"
#include "node/base/json_value.h"
#include "node/status/incident.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/upgrade/report.h"
#include "node/upgrade/situation.h"

#define FIRST_LOOK_MS 5000 /* in which a node that works shows a new agent a signature */

/* Decides the answer that the operator gets, for which only planned work is an excuse. */
static void decide_shown_answer(struct agent *agent, struct alarm_facts facts)
{
    struct agent_alarm *alarm = &agent->alarm;
    int64_t spare_ms = status_measure_spare_silence_ms(agent);
    facts.turn_ms = planned_is_on_time(agent) ? planned_measure_work_ms(agent) : ALARM_NEVER;
    facts.planned_ms = ALARM_NEVER;
    facts.unanswered_ms = vitals_measure_unanswered_ms(&agent->vitals);
    /* That time is not counted in an upgrade's halt, whose steps are excuses of their own. */
    if (agent->follow.halted && !agent->vitals.run.answers)
        facts.unanswered_ms = facts.evidence_ms;
    if (spare_ms < facts.evidence_ms) /* a member of the group can be the only one to show it */
        facts.evidence_ms = spare_ms;
    facts.had_outage = agent->vitals.outage.was_critical;
    enum alarm_answer answer = excuses_decide(&agent->vitals, facts, &alarm->excused);
    agent->log.urgent += answer == ALARM_RINGS && alarm->answer != ALARM_RINGS;
    alarm->answer = answer;
}

/* --- the time to jail --- */

static enum jail_membership find_membership(const struct agent *agent,
                                            const struct alarm_facts *facts)
{
    const struct vitals_run *run = &agent->vitals.run;
    if (facts->is_sentry || facts->is_out_of_set)
        return MEMBERSHIP_OUT_OF_SET;
    bool has_power = run->answers && !run->answer.is_catching_up && run->answer.voting_power > 0;
    return agent_is_ready(agent) || has_power ? MEMBERSHIP_IN_SET : MEMBERSHIP_UNKNOWN;
}

/* Returns whether the chain is known to make no blocks. It can rest, but not in an upgrade, where
 * a node that is cut off would look the same. */
static bool does_chain_stand(const struct agent *agent, const struct alarm_facts *facts)
{
    if (agent_node_or_chain_is_upgrading(agent) || at_height_is_stopped_before(agent))
        return situation_is_chain_halted(agent, HALT_PROVEN);
    return facts->is_halt_proven || (facts->idle_ms > 0 && !vitals_is_node_silent(&agent->vitals));
}

/* KIRA counts missed blocks in a row, so each signature gives the whole limit back. A maintenance
 * whose validator signs on elsewhere gives the agent nothing to count. */
static void advance_jail_clock(struct agent *agent, const struct alarm_facts *of_alarm)
{
    struct agent_alarm *alarm = &agent->alarm;
    const struct jail_facts facts = {
        .now_ms = zclock_mono(),
        .signed_ms = status_does_spare_sign(agent) ? zclock_mono()
                                                   : agent->vitals.signatures.evidence.made_ms,
        .pace_ms = of_alarm->pace_ms,
        .limit_ms = alarm->jail.limit_ms,
        .left_ms =
            settings_watches_only(agent->settings) ? alarm->jail.left_ms : alarm->jail.limit_ms,
        .limit = status_count_forgiven_blocks(agent),
        .membership = find_membership(agent, of_alarm),
        .does_chain_stand = does_chain_stand(agent, of_alarm),
        .is_work_on_time = planned_is_on_time(agent)};
    enum jail_answer answer = jail_clock_advance(&alarm->jail_clock, &facts);
    if (of_alarm->watched_ms < FIRST_LOOK_MS ||
        (answer == JAIL_NEAR_IN_WORK && settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON)))
        answer = JAIL_FAR;
    agent->log.urgent += answer != JAIL_FAR && alarm->jail_answer == JAIL_FAR;
    alarm->jail_answer = answer;
}

/* --- the whole --- */

void alarm_poll(struct agent *agent)
{
    struct agent_alarm *alarm = &agent->alarm;
    const struct alarm_facts facts = agent->excuses.facts;
    planned_follow_turn(agent);
    if (agent_is_ready(agent))
        alarm_count_misses(agent, agent_view(agent));
    decide_shown_answer(agent, facts);
    alarm->jail = status_find_jail_distance(agent);
    advance_jail_clock(agent, &facts);
    status_follow_incident(agent);
    alarm_save_file(agent);
}

json_t *alarm_build_json(const struct agent *agent)
{
    int64_t age_ms = vitals_measure_evidence_ms(&agent->vitals);
    enum alarm_answer answer = alarm_pages(&agent->alarm) ? ALARM_RINGS : agent->alarm.answer;
    return json_pack("{s:s, s:o?, s:b}", "code", alarm_get_code(answer), "age_ms",
                     age_ms == ALARM_NEVER ? NULL : json_integer(age_ms), "silent",
                     vitals_is_node_silent(&agent->vitals));
}
