/* Looks up whether a node that should be stopped really is (invariant `stopped-is-seen`). A stop
 * that has succeeded proves nothing a moment later: the node's old unit can start it again, next to
 * a spare that the operator has started on the agent's word.
 *
 *     it answers, or its signing state keeps rising         STOPPED_RUNS
 *     a node has its databases, or the driver sees one      STOPPED_HAS_PROCESS
 *     a tool has its databases, or nothing has              STOPPED_SEEN
 *
 * One rise of the signing state is no sign, since operators copy that file back from a spare.
 * Nothing here ends a process: the operator might have started it. */
#ifndef STAGGER_NODE_GUARD_STOPPED_H
#define STAGGER_NODE_GUARD_STOPPED_H

#include "node/home/holder.h"
#include "node/state/state.h"

enum stopped_verdict {
    STOPPED_NOT_EXPECTED, /* the node should run, or has yet to be stopped */
    STOPPED_SEEN,
    STOPPED_EXITING, /* it still shows signs, in the first seconds after its stop */
    STOPPED_HAS_PROCESS,
    STOPPED_RUNS,
};

void stopped_open(struct agent *agent);
void stopped_close(struct agent *agent);
/* Looks at the node, its data and its old units. Call it each second. */
void stopped_poll(struct agent *agent);

enum stopped_verdict stopped_get_verdict(const struct agent *agent);
/* Returns the process that works in the home of a node that should be stopped. Its pid can be 0. */
struct holder stopped_get_holder(const struct agent *agent);
/* Returns a unit that is active or retrying, although the agent runs its node now; or "". */
const char *stopped_get_old_unit(const struct agent *agent);

/* Returns whether the node's data were removed or replaced while it runs. That is done by a recipe
 * which believes that it has stopped the node. */
bool stopped_has_lost_data(const struct agent *agent);

/* Returns whether the maintenance lasts even if the node signs. A node that the operator starts
 * through the driver's own supervisor ends it, but only after the alert has had its time. */
bool stopped_keeps_maintenance(const struct agent *agent);

#endif
