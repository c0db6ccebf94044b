/* Decides what the last alarm (alarm_decide() in coord/alarm.h) tells the operator.
 *
 *     vitals --> alarm/excuses.h --+--> alarm_poll() --> concern_alarm.c
 *     planned work, a spare -------+
 *
 * No excuse lasts beyond half of the time to jail, which coord/jail_clock.h counts. Its state is
 * agent->alarm. */
#ifndef STAGGER_NODE_STATUS_ALARM_H
#define STAGGER_NODE_STATUS_ALARM_H

#include "node/state/state.h"

/* --- alarm_misses.c --- */

/* Passes the view's new blocks to the rule of missed blocks, in agent->alarm.misses. Call it after
 * each block, and each second. */
void alarm_count_misses(struct agent *agent, const struct view *view);

/* --- alarm_file.c --- */

/* Reads the work in progress, the time to jail and the state of missed blocks, as the previous
 * agent has left them. */
void alarm_load_file(struct agent *agent);

/* Writes them if they have changed. After a failure the next call tries again. */
void alarm_save_file(struct agent *agent);

/* --- alarm.c --- */

/* Decides whether the alarm rings, and stores that in agent->alarm. Call it after excuses_poll(). */
void alarm_poll(struct agent *agent);

/* Returns whether the operator is paged for the lack of evidence: the alarm rings, or half of the
 * time to jail is used. */
static inline bool alarm_pages(const struct agent_alarm *alarm)
{
    return alarm->answer == ALARM_RINGS || alarm->jail_answer == JAIL_HALF_USED;
}

/* Returns the key `evidence` of the status (JSON.md). */
json_t *alarm_build_json(const struct agent *agent);

#endif
