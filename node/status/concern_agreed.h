/* Shares the advice after a missed height with the concerns about the node, so that all agree. */
#ifndef STAGGER_NODE_STATUS_CONCERN_AGREED_H
#define STAGGER_NODE_STATUS_CONCERN_AGREED_H

#include "node/status/status.h"

/* Adds the steps for a node that has run past an agreed height. Returns false if it has not, or
 * needs none. */
bool advise_after_missed_height(const struct agent *agent, struct problem *problem);

#endif
