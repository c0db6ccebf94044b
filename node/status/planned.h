/* Gathers the facts for coord/work.h, and says what planned work explains. That is a turn on a node
 * that has worked until then: a patch, a rollback, a restart or a maintenance.
 *
 *     stop ---- install ---- start ---- in sync ---- first signature
 *     |<------ the node is absent --------->|               |
 *     |<------------- the work's own missed blocks -------->|
 *
 * The rule: what the work itself causes is no concern, for as long as the work keeps to its time.
 *
 *   P1 an absent node does not answer, is behind, and shows no new blocks. That is explained until
 *      it is in sync, a step fails, the node exits, or the expected time is over.
 *   P2 the blocks up to the first signature after a turn say nothing about the node that runs now.
 *   P3 nothing else is explained: not an earlier outage, jail or its approach, a silent spare, a
 *      failure in the node's log, a failed turn, or a halt that strangers confirm. */
#ifndef STAGGER_NODE_STATUS_PLANNED_H
#define STAGGER_NODE_STATUS_PLANNED_H

#include "node/state/state.h"

/* Brings agent->alarm.work up to date. Call it each second, and between a step of the core and its
 * effects, while the node is still as the turn has found it. */
void planned_follow_turn(struct agent *agent);

/* Takes note of an operator's command, before it is carried out. `releases_key` means an `unpause`
 * after the key has signed elsewhere. */
void planned_take_command(struct agent *agent, bool releases_key);

/* Returns the work's own part of the downtime that a turn announces. The rest is the wait for a
 * slot in the group, which is over before the stop. */
int64_t planned_subtract_wait_ms(const struct agent *agent, int64_t announced_ms);

/* Gives a maintenance this longer expected time. Returns false if it is overdue. */
bool planned_extend_maintenance(struct agent *agent, int64_t expected_ms);

/* Returns the expected time of the turn with this memory: its request's, unless it was extended. */
int64_t planned_get_expected_ms(const struct agent *agent, const struct coord_memory *memory);

/* Returns how long the present work has lasted. */
int64_t planned_measure_work_ms(const struct agent *agent);

/* Returns whether planned work is in progress, and within its time. */
bool planned_is_on_time(const struct agent *agent);

/* Returns whether planned work or a repair has lasted longer than it is meant to. */
bool planned_is_overdue(const struct agent *agent);

/* Returns whether only the node's return was left of the work, and the node keeps exiting or has
 * logged a failure. A trial is not meant: its rollback is a part of the work. */
bool planned_has_return_failed(const struct agent *agent);

/* Returns whether the operator is taking the key back from a spare, and is on time. */
bool planned_returns_from_spare(const struct agent *agent);

/* Returns whether the node is expected not to answer, to be behind, or to show no new blocks
 * (P1). */
bool planned_explains_absence(const struct agent *agent);

/* Returns the latest block whose missing signature the latest turn or an earlier one can explain
 * (P2), or HEIGHT_NONE if the view no longer has it. It needs agent_is_ready(). */
struct height planned_find_last_block(const struct agent *agent);

/* Returns whether the validator's return can have to wait for an idle chain's empty block. A node
 * takes no transaction between its start and its next block, and this agent knows no other. */
bool planned_return_needs_block(const struct agent *agent);

#endif
