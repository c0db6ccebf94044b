/* Notices that the network has forked while this validator's host was away, so that no agent is
 * left to take it through the halt. */
#ifndef STAGGER_NODE_UPGRADE_MISSED_FORK_H
#define STAGGER_NODE_UPGRADE_MISSED_FORK_H

#include "node/state/state.h"

/* Returns whether the nodes of chain.others run the chain that the plan begins, while this agent
 * has missed the halt, and hears no one who could still take it through. */
bool halt_has_network_left(const struct agent *agent);
/* Returns whether the plan would begin a chain with this id. */
bool halt_begins_chain(const struct agent *agent, const char *chain_id);

#endif
