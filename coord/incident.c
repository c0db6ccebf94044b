/* Decides whether the node has an incident; incident.h has the rules. */
#include "coord/incident.h"

#include <assert.h>

#include "coord/work.h"

/* Returns whether an upgrade can still turn out to be the cause of the incident. */
static bool is_young_outage(const struct incident *incident, const struct incident_facts *facts)
{
    return incident->answer == INCIDENT_OUTAGE &&
           facts->now_ms - facts->outage_since_ms < INCIDENT_YOUNG_MS;
}

static enum incident_answer explain_outage(const struct incident *incident,
                                           const struct incident_facts *facts)
{
    if (facts->has_paged)
        return INCIDENT_OUTAGE;
    if (facts->upgrade == COVER_ON_TIME && is_young_outage(incident, facts))
        return INCIDENT_IN_UPGRADE;
    if (incident_is_open(incident->answer))
        return INCIDENT_OUTAGE;
    if (facts->work == COVER_ON_TIME)
        return INCIDENT_IN_WORK;
    if (facts->upgrade == COVER_ON_TIME)
        return INCIDENT_IN_UPGRADE;
    if (facts->work == COVER_SPENT || facts->upgrade == COVER_SPENT)
        return INCIDENT_OUTAGE;
    if (incident->answer == INCIDENT_IN_RESTART && facts->is_restarting)
        return INCIDENT_IN_RESTART;
    const bool has_time_left = incident_is_explained(incident->answer) &&
                               facts->now_ms - incident->explained_ms < WORK_START_MS;
    return has_time_left ? INCIDENT_AFTER_WORK : INCIDENT_OUTAGE;
}

enum incident_answer incident_decide(const struct incident *incident,
                                     const struct incident_facts *facts)
{
    const bool had_penalty =
        incident->answer == INCIDENT_PENALTY || incident->answer == INCIDENT_AFTER_PENALTY;
    if (facts->has_penalty)
        return INCIDENT_PENALTY;
    if (facts->misses_most)
        return INCIDENT_MISSES;
    if (had_penalty && !facts->has_signed)
        return INCIDENT_AFTER_PENALTY;
    if (facts->is_jail_near)
        return INCIDENT_JAIL_NEAR;
    if (facts->does_alarm_ring)
        return INCIDENT_ALARM;
    if (facts->outage_since_ms != 0)
        return explain_outage(incident, facts);
    const bool is_stop_ahead = incident->answer == INCIDENT_IN_RESTART && facts->is_restarting;
    return is_stop_ahead ? INCIDENT_IN_RESTART : INCIDENT_NONE;
}

void incident_advance(struct incident *incident, const struct incident_facts *facts)
{
    const enum incident_answer answer = incident_decide(incident, facts);
    if (!incident_is_open(incident->answer))
        incident->follows_work = incident_is_explained(incident->answer);
    if (incident_is_explained(answer) && answer != INCIDENT_AFTER_WORK)
        incident->explained_ms = facts->now_ms;
    incident->answer = answer;
}

void incident_take_restart(struct incident *incident, const struct incident_facts *facts,
                           bool is_evidence_late)
{
    incident_advance(incident, facts);
    if (incident_is_explained(incident->answer) ||
        (incident->answer == INCIDENT_NONE && !is_evidence_late)) {
        incident->answer = INCIDENT_IN_RESTART;
        incident->explained_ms = facts->now_ms;
    }
}

const char *incident_get_code(enum incident_answer answer)
{
    static const char *const codes[INCIDENT_ANSWER_COUNT] = {
        [INCIDENT_OUTAGE] = "outage",       [INCIDENT_ALARM] = "last-alarm",
        [INCIDENT_JAIL_NEAR] = "jail-near", [INCIDENT_MISSES] = "misses",
        [INCIDENT_PENALTY] = "penalty",     [INCIDENT_AFTER_PENALTY] = "after-penalty"};
    assert(answer < INCIDENT_ANSWER_COUNT);
    return codes[answer];
}
