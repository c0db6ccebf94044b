/* A network can undo an upgrade at a height by returning to a backup. An agent that kept waiting
 * for that upgrade would restart its node at a height that no longer means anything. */
#ifndef STAGGER_NODE_UPGRADE_UNDONE_H
#define STAGGER_NODE_UPGRADE_UNDONE_H

#include "node/state/state.h"

/* Forgets the latest upgrade if the node is below its height. Call it when the chain is known to
 * have begun again. The upgrade's binary stays, and a chain that still has the plan brings it
 * back. */
void undone_forget_upgrade(struct agent *agent);

#endif
