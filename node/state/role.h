/* Is the node a validator? One that is not (a sentry, an RPC node, a spare) is a follower. Its
 * agent has no account and takes part in no draw. It is not tied to the node's key either, which
 * signs nothing: its address in the view is all zero, and in no set.
 *
 *                                chain.validator = no
 *     validator  ------------------------------------------------------->  follower
 *                <-------------------------------------------------------
 *                  the node has a validator's key, and the agent has the account if it needs one
 *
 * The first start chooses the role, agent.json keeps it, and the journal outlasts a change. A node
 * that waits for its seat is a follower too, although its agent has the account already.
 *
 *   R1 only the operator makes a validator a follower. A node whose key file is missing invents a
 *      key and looks like a sentry, so a key that no validator has proves nothing.
 *   R2 a follower is in doubt, which is critical, if anything suggests that it should validate.
 *   R3 while a follower's node signs in the set, it is stopped only by force or for an upgrade. */
#ifndef STAGGER_NODE_STATE_ROLE_H
#define STAGGER_NODE_STATE_ROLE_H

#include "node/state/state.h"

/* Returns the consensus address that the node has reported last, or NULL if it has reported
 * none. */
const uint8_t *role_get_node_address(const struct agent *agent);

/* Returns whether the node of a follower has the key of a validator that is in the set. */
bool role_is_node_in_set(const struct agent *agent);

/* Returns the validator that belongs to the agent's account; NULL if there is none, or no
 * account. */
const struct query_record *role_find_account_record(const struct agent *agent);

/* Returns whether a follower has the key of an account that has no validator yet. */
bool role_awaits_seat(const struct agent *agent);

/* Returns what the operator must do so that the agent treats its node as a validator. */
const char *role_advise_promotion(const struct agent *agent);

/* Returns the core's sentence for a reason, in words that fit the node's role. */
const char *role_describe_reason(const struct agent *agent, enum coord_reason reason);

#endif
