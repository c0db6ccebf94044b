/* Chooses the node's role at the start, and keeps watching whether a follower is, or should be, a
 * validator. node/state/role.h has the rules. */
#ifndef STAGGER_NODE_AGENT_ROLE_H
#define STAGGER_NODE_AGENT_ROLE_H

#include "node/state/state.h"

/* Applies chain.validator = no to what agent.json remembers, and records whether the node has
 * signed before. Call it before the node can be started, which might reset its signing state. */
MUST_CHECK bool agent_role_open(struct agent *agent, struct fault *fault);

/* Returns whether the starting agent's node is a follower, by the chain's answers so far. */
bool agent_role_starts_as_follower(const struct agent *agent);

/* Records in agent.dir that the node was a validator, before agent.json is removed. */
void agent_role_remember_validator(const struct agent *agent);

/* Makes a follower the validator whose key its node has, which restarts the agent; otherwise
 * updates the doubt about it. Call it each second. */
void agent_role_poll(struct agent *agent);

#endif
