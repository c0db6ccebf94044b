/* Gathers the facts by which coord/incident.h decides whether the node has an incident. The state
 * is agent->alarm.incident, which alarm.json keeps. */
#ifndef STAGGER_NODE_STATUS_INCIDENT_H
#define STAGGER_NODE_STATUS_INCIDENT_H

#include "node/state/state.h"

/* Returns the answer as of now, which can be newer than the stored one. */
enum incident_answer status_judge_incident(const struct agent *agent);

/* Stores that answer. Call it each second, after the last alarm and the jail clock. */
void status_follow_incident(struct agent *agent);

/* Takes note that the node is about to be restarted without a turn. */
void status_take_restart(struct agent *agent);

#endif
