/* Has backups prepared and measured on threads, while the node runs. */
#ifndef STAGGER_NODE_AGENT_BACKUPS_H
#define STAGGER_NODE_AGENT_BACKUPS_H

#include "node/state/state.h"

/* Begins the backup of a patch that waits for its turn, and measures what backups hold on a disk
 * that is filling up. Call it each second. */
void agent_poll_backups(struct agent *agent);

#endif
