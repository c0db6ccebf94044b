/* Asks the chain what a KIRA plan would do, for the commands that show it before its vote. */
#ifndef STAGGER_NODE_COMMAND_PLAN_RISKS_H
#define STAGGER_NODE_COMMAND_PLAN_RISKS_H

#include "node/chain/session.h"

/* Returns what the plan can lose, as unexported_describe() does; JSON null if it has no halt.
 * Without a `session` that is not known, and `settings` can be NULL too. */
json_t *plan_risks_describe_loss(struct session *session, const struct settings *settings,
                                 const struct query_plan *plan);

/* Returns whether the plan is a switch to the running version or an earlier one. A node that has
 * the plan's handler does not halt for it, so nothing would be installed. */
bool plan_risks_is_switch_back(struct session *session, const struct settings *settings,
                               const struct query_plan *plan);

#endif
