/* Gathers the facts for the last alarm, whose rule is alarm_decide() in coord/alarm.h.
 *
 *     the feed's blocks, while it works --+
 *     own requests to the node -----------+--> evidence --> alarm_poll() --> concern_alarm.c
 *     turn, upgrade, strangers --------------> excuses ---^
 *
 * No excuse lasts beyond half of the time to jail, which coord/jail_clock.h counts.
 *
 * Other parts can only give evidence or an excuse. If the feed, the journal or the core fails, the
 * alarm asks the node itself, and rings if that shows nothing either. Its state is agent->alarm. */
#ifndef STAGGER_NODE_STATUS_ALARM_H
#define STAGGER_NODE_STATUS_ALARM_H

#include "node/state/state.h"

/* --- alarm_evidence.c --- */

/* Takes in the latest block of the feed's view. `is_new` means that it was seen to arrive. */
void alarm_take_block(struct agent *agent, const struct view *view, bool is_new);

/* Asks the node for its latest block and that block's signatures, unless the feed works and the
 * evidence is fresh. */
void alarm_ask_node(struct agent *agent);

/* Returns whether the evidence is that of being in sync, and not a signature. */
bool alarm_watches_sentry(const struct agent *agent);

/* Returns how old the latest evidence is, or ALARM_NEVER. */
int64_t alarm_measure_evidence_ms(const struct agent *agent);

/* --- alarm_misses.c --- */

/* Passes the view's new blocks to the rule of missed blocks, in agent->alarm.misses. Call it after
 * each block, and each second. */
void alarm_count_misses(struct agent *agent, const struct view *view);

/* --- alarm_file.c --- */

#define ALARM_TURN_FILE "turn-began"

/* Reads the work in progress, the time to jail and the state of missed blocks, as the previous
 * agent has left them. */
void alarm_load_file(struct agent *agent);

/* Writes them if they have changed. After a failure the next call tries again. */
void alarm_save_file(struct agent *agent);

/* Returns for how long an excuse has lasted, even across restarts of the agent, and begins it if it
 * is new. The file `name` keeps its start until it is ended. */
int64_t alarm_continue_excuse(const struct agent *agent, struct excuse_start *start,
                              const char *name);
void alarm_end_excuse(const struct agent *agent, struct excuse_start *start, const char *name);

/* --- alarm.c --- */

/* Decides whether the alarm rings, and stores that in agent->alarm. Call it each second. */
void alarm_poll(struct agent *agent);

/* Returns whether the operator is paged for the lack of evidence: the alarm rings, or half of the
 * time to jail is used. Only the former can lead to any work on the node. */
static inline bool alarm_pages(const struct agent_alarm *alarm)
{
    return alarm->answer == ALARM_RINGS || alarm->jail_answer == JAIL_HALF_USED;
}

/* Returns the key `evidence` of the status (JSON.md). */
json_t *alarm_build_json(const struct agent *agent);

#endif
