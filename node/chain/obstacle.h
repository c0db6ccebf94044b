/* Finds out whether the agent's own node is on a chain that stagger cannot follow, and why.
 *
 *     status --> the latest two commits --> the validators that have signed the first --> the upgrade plan
 *
 * These are the checks that the agent makes of every block, and the query without which it does not
 * start. Union hashes its headers differently, Berachain aggregates its signatures, and Namada
 * answers no query of the Cosmos SDK.
 *
 *   O1 Only an answer is evidence. A node that cannot be reached, returns an error, catches up or
 *      has too few blocks shows no obstacle.
 *   O2 No chain is recognized by its name.
 */
#ifndef STAGGER_NODE_CHAIN_OBSTACLE_H
#define STAGGER_NODE_CHAIN_OBSTACLE_H

struct chain;
struct session;

/* Starts a search, and calls done(), which can be NULL, at its end. */
void obstacle_search(struct chain *chain, void (*done)(void *owner), void *owner);

/* Returns a sentence with the obstacle and what to do, if a recent search has found one, or else
 * "". It is the chain's. */
const char *obstacle_get_sentence(const struct chain *chain);
/* Returns the same without what to do. */
const char *obstacle_get_cause(const struct chain *chain);

/* Returns that sentence in place of `trouble`, which says why the agent reads no blocks, if there
 * is one. Starts a search if one is due. KIRA and DCL are known to work, so there the trouble is
 * always the node's. */
const char *obstacle_explain_trouble(struct chain *chain, const char *trouble);

/* Waits for a search, and returns its sentence. */
const char *session_find_obstacle(struct session *session);

#endif
