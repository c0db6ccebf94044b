/* Gathers the facts for need_judge() from the vitals and the turn (coord/need.h). */
#ifndef STAGGER_NODE_STATE_NEED_H
#define STAGGER_NODE_STATE_NEED_H

#include "node/state/state.h"

/* Returns whether the node might sign, and no present blocks show whether the chain can spare it. It
 * then counts as needed now. */
bool agent_is_need_unknown(const struct agent *agent);

/* Returns whether the blocks that the agent has read show the chain as it is now. */
bool agent_are_blocks_present(const struct agent *agent);

#endif
