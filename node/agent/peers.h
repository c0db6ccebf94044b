/* Gossip, as the agent takes part in it: its record, what the others say, and another agent for our validator.
 *
 * Rivals. Two agents for one validator would each take the other's transactions for their own. Gossip tells:
 *
 *     heard of our validator                      means                               done
 *     -------------------------------------------------------------------------------------------------------
 *     a record under a newer binding              another agent, with keys of its     hold, until it has been silent
 *                                                 own, started after us               for GOSSIP_FRESH_MS; then a new
 *                                                                                     binding, so that we are heard
 *     our binding, a version that we never        a copy of our directory runs;       hold; after some seconds, by
 *     made, twice within RIVAL_WINDOW_MS, or      (once: we have lost count, as       chance, a new binding: now the
 *     one that contradicts ours (void)            after a clock that stepped back)    copy hears what we heard above
 *
 * So of two agents the one whose binding is newer goes on and the other one stands back, whichever it was that should not
 * be there: the operator is told on the host of the one that stands back, and stops one of them.
 *
 * To hold is COMMAND_HOLD, which neither joins nor pauses, but brings back a validator that is out. It is given once
 * more when the operator takes it away too early, and taken back when the rival is gone, unless the agent was held
 * before, or has been started anew since: then `stagger unhold` ends it.
 */
#ifndef STAGGER_NODE_AGENT_PEERS_H
#define STAGGER_NODE_AGENT_PEERS_H

#include "node/state/state.h"

/* Gossip from the settings; does nothing with gossip.off, or where it has begun. Needs to know who we are. */
MUST_CHECK bool agent_peers_start(struct agent *agent, struct fault *fault);
void agent_peers_stop(struct agent *agent);
void agent_peers_allow(struct agent *agent);    /* the chain's recent sets, with their accounts */
void agent_peers_announce(struct agent *agent); /* our record, from core, runtime and head */
void agent_peers_listen(void *agent);           /* tells soon, and at once while a network waits */
void agent_peers_tell(struct agent *agent);     /* EVENT_PEERS if it says something new */

#endif
