/* The status of a node that is not a validator (node/state/role.h). It is well if it is in sync. */
#ifndef STAGGER_NODE_STATUS_FOLLOWER_H
#define STAGGER_NODE_STATUS_FOLLOWER_H

#include "node/status/concern.h"
#include "node/status/status.h"

/* Returns the static sentence for the state of a follower whose core runs. */
const char *follower_describe_state(const struct agent *agent, struct validator_status *status);

/* Returns whether the node answers, and is neither catching up nor known to be behind. */
bool follower_is_in_sync(const struct agent *agent);

/* Returns why a follower's node cannot be stopped for a turn now. The code is NULL if it can. */
struct agent_reason follower_explain_wait(const struct agent *agent);

/* Estimates when the node is back from its turn. */
struct status_estimate follower_estimate_return(const struct agent *agent);

/* Adds to `all` that the node is or should be a validator, that its turn is overdue, and that it is
 * not in sync (concern_follower.c). */
void concerns_check_follower(const struct agent *agent, struct concerns *all);

#endif
