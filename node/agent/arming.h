/* Restarts the node without a turn if none comes before an announced height, so that it loads its
 * halt-height. coord/arming.h chooses the moment, and stop_decide() whether the node can stop. The
 * result is in agent->node.arming, for the status. */
#ifndef STAGGER_NODE_AGENT_ARMING_H
#define STAGGER_NODE_AGENT_ARMING_H

#include "node/state/state.h"

/* Asks the node's owner for that restart when its moment has come. Call it each second. */
void arming_poll(struct agent *agent);

/* Returns whether such a restart is about to stop the node, and an obstacle has come since it was
 * decided. The group is asked separately. */
bool arming_withdraws_stop(struct agent *agent);

#endif
