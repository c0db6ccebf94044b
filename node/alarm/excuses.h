/* Gathers what excuses a lack of evidence for the last alarm (alarm_decide() in coord/alarm.h), and
 * decides whether that alarm permits a restart without a turn.
 *
 *     vitals ----------------+--> excuses_poll() --> agent->excuses --+--> restarts, the group
 *     turn, upgrade, sync ---+                                        +--> status/alarm.h
 *
 * Here any turn is an excuse, with a new time for each request. A repair must be left to finish: if
 * the alarm let a further restart begin, a slow node might never get through its start. What the
 * operator is told has an answer of its own, in which a repair excuses nothing. */
#ifndef STAGGER_NODE_ALARM_EXCUSES_H
#define STAGGER_NODE_ALARM_EXCUSES_H

#include "node/state/state.h"

/* Brings agent->excuses up to date. Call it each second, after the vitals and the upgrades. */
void excuses_poll(struct agent *agent);

/* Completes the facts by when an excuse has last applied, decides, and notes a present excuse. */
enum alarm_answer excuses_decide(const struct vitals *vitals, struct alarm_facts facts,
                                 struct last_excuse *excused);

/* Returns for how long the turn in progress has lasted, even across restarts of the agent. */
int64_t excuses_measure_turn_ms(struct agent *agent);

#endif
