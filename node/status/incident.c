/* Gathers the facts about an incident (incident.h). */
#include "node/status/incident.h"

#include "node/notify/open_alerts.h"
#include "node/status/alarm.h"
#include "node/status/planned.h"
#include "node/status/status.h"

static enum incident_cover find_cover_of_work(const struct agent *agent)
{
    if (planned_has_return_failed(agent))
        return COVER_SPENT;
    if (planned_is_on_time(agent))
        return COVER_ON_TIME;
    return agent->alarm.work.is_repair || planned_is_overdue(agent) ? COVER_SPENT : COVER_ABSENT;
}

static enum incident_cover find_cover_of_upgrade(const struct agent *agent)
{
    if (!agent_node_or_chain_is_upgrading(agent))
        return COVER_ABSENT;
    return agent->excuses.has_upgrade_failed ? COVER_SPENT : COVER_ON_TIME;
}

static bool has_penalty(const struct agent *agent)
{
    const struct coord_self *own = &agent->core.own;
    return status_is_known_out_of_set(agent) && own->known &&
           (own->status == COORD_JAILED || own->status == COORD_INACTIVE);
}

static bool has_signed_in_set(const struct vitals *vitals)
{
    return vitals->facts.role != VITALS_OUT_OF_SET &&
           vitals->signatures.evidence.height > vitals->signatures.due_from;
}

static struct incident_facts gather_facts(const struct agent *agent)
{
    const struct agent_alarm *alarm = &agent->alarm;
    const struct misses *misses = &alarm->misses.rule;
    return (struct incident_facts){
        .now_ms = zclock_mono(),
        .outage_since_ms = agent->vitals.outage.since_ms,
        .work = find_cover_of_work(agent),
        .upgrade = find_cover_of_upgrade(agent),
        .is_restarting = owner_is_restarting(&agent->owner),
        .has_paged = agent->vitals.outage.was_critical && agent->open_alerts &&
                     reported_has_outage_page(&agent->open_alerts->list),
        .has_penalty = has_penalty(agent),
        .has_signed = agent_is_follower(agent) || has_signed_in_set(&agent->vitals),
        .does_alarm_ring = alarm->answer == ALARM_RINGS,
        .is_jail_near = alarm->jail_answer != JAIL_FAR,
        .misses_most = misses->answer == MISSES_RECURRING && !misses_have_ceased(misses)};
}

enum incident_answer status_judge_incident(const struct agent *agent)
{
    const struct incident_facts facts = gather_facts(agent);
    return incident_decide(&agent->alarm.incident, &facts);
}

void status_follow_incident(struct agent *agent)
{
    const struct incident_facts facts = gather_facts(agent);
    incident_advance(&agent->alarm.incident, &facts);
}

void status_take_restart(struct agent *agent)
{
    planned_follow_turn(agent);
    const struct incident_facts facts = gather_facts(agent);
    incident_take_restart(&agent->alarm.incident, &facts, vitals_is_evidence_late(&agent->vitals));
    alarm_save_file(agent);
}
