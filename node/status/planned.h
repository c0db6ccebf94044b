/* Says what planned work explains. That is a turn: a patch, a rollback, a restart or a maintenance.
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
 *   P3 nothing else is explained: not the approach of jail, a second signer, a failure in the node's
 *      log, a failed turn, or a halt that strangers confirm. */
#ifndef STAGGER_NODE_STATUS_PLANNED_H
#define STAGGER_NODE_STATUS_PLANNED_H

#include "node/state/state.h"

/* Returns the expected time of the work, plus that for leaving the set and returning. */
int64_t planned_get_turn_ms(const struct agent *agent);

/* Returns how long the present work has lasted, in a turn that has lasted `turn_ms`. That is less if
 * a later request has taken the turn over, as a patch does that ends a maintenance. */
int64_t planned_measure_work_ms(const struct agent *agent, int64_t turn_ms);

/* Returns whether a turn is in progress, and within its expected time. */
bool planned_is_on_time(const struct agent *agent);

/* Returns whether the node is expected not to answer, to be behind, or to show no new blocks (P1). */
bool planned_explains_absence(const struct agent *agent);

/* Returns the latest block whose missing signature the latest turn or an earlier one can explain
 * (P2), or HEIGHT_NONE if the view no longer has it. It needs agent_is_ready(). */
struct height planned_find_last_block(const struct agent *agent);

#endif
