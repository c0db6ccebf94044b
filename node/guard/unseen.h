/* Tells a node that only answers late from one that has ceased to sign. A timeout is no reason to
 * stop a node without a turn while its signing state keeps the chain's pace (`turn-or-proof`). */
#ifndef STAGGER_NODE_GUARD_UNSEEN_H
#define STAGGER_NODE_GUARD_UNSEEN_H

#include "node/state/state.h"

/* Returns whether the node's signing state keeps the chain's pace, and its port is not closed. */
bool unseen_is_node_voting(const struct agent *agent);

/* Returns whether the node votes, and the agent can read no block that would show what has become
 * of those votes. Where it can, the blocks decide. */
bool unseen_is_node_signing(const struct agent *agent);

#endif
