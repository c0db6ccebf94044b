/* Weighs what others report of the chain's height, and tells the operator's own nodes from
 * strangers, who alone can prove a halt (halt_is_proven() in coord/alarm.h).
 *
 *     chain.others, the node's peers   asked by sources.c when the node's next block is late
 *     the group's members, their peers asked by group/watch.c
 *
 * A node is the operator's own if it is a member of the group, or in private_peer_ids or
 * unconditional_peer_ids of the node's config.toml. With pex = false, so is one of persistent_peers
 * that has a private address. */
#ifndef STAGGER_NODE_VITALS_WITNESS_H
#define STAGGER_NODE_VITALS_WITNESS_H

#include "node/state/state.h"

/* Passes a height that was just heard from one node to the vitals. */
void witness_take_height(struct agent *agent, enum vitals_source source, uint64_t height);

/* Takes note of one of the operator's own nodes. */
void witness_note_own_node(struct agent *agent, const char *node_id);
bool witness_is_own_node(const struct agent *agent, const char *node_id);
/* Takes note of the own nodes that the config.toml in this home lists. */
void witness_read_own_nodes(struct agent *agent, const char *home);

/* Returns whether this node of chain.others shows the chain as it is now (coord/source.h), by the
 * latest comparison. */
bool witness_is_other_current(const struct agent *agent, uint32_t endpoint);
/* Returns whether a different source shows a much newer block than this node. */
bool witness_is_other_behind(const struct agent *agent, uint32_t endpoint);
/* Passes on the heights of the current ones, from the latest comparison. */
void witness_take_others(struct agent *agent);
/* Passes on the heights of the peers in the node's answer to dump_consensus_state. */
void witness_take_own_peers(struct agent *agent, const json_t *dump);
/* Passes on the heights of the outside peers in a member's answer to dump_consensus_state. */
void witness_take_member_peers(struct agent *agent, const json_t *dump);

#endif
