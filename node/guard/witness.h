/* Collects what others report of the chain's height, and tells the operator's own nodes from
 * strangers, who alone can prove a halt (halt_is_proven() in coord/alarm.h).
 *
 *     chain.others, the node's peers   asked by progress.c when the node's next block is late
 *     the group's members, their peers asked by group/watch.c
 *
 * A node is the operator's own if it is a member of the group, or in private_peer_ids or
 * unconditional_peer_ids of the node's config.toml. With pex = false, so is one of persistent_peers
 * that has a private address. */
#ifndef STAGGER_NODE_GUARD_WITNESS_H
#define STAGGER_NODE_GUARD_WITNESS_H

#include "node/state/state.h"

#define WITNESS_FRESH_MS 15000 /* for so long a report counts */

/* --- witness.c --- */

/* Updates `report` with a height that was just heard, and notes whether it has risen. */
void witness_record_height(struct height_report *report, uint64_t height);
bool witness_is_fresh(const struct height_report *report);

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
/* Records the heights of the current ones, from the latest comparison. */
void witness_take_others(struct agent *agent);
/* Records the number and the heights of the peers in the node's answer to dump_consensus_state. */
void witness_take_own_peers(struct agent *agent, const json_t *dump);
/* Records the heights of the outside peers in a member's answer to dump_consensus_state. */
void witness_take_member_peers(struct agent *agent, const json_t *dump);

/* Asks the node for the number of its peers now and then. Call it each second. */
void witness_poll_peer_count(struct agent *agent);
/* Returns how many peers the node has, or -1 if that is not known. */
int64_t witness_count_peers(const struct agent *agent);
/* Returns for how long the node has had no peers although it needs some, or 0. */
int64_t witness_measure_alone_ms(const struct agent *agent);

/* Returns whether strangers confirm that no block has come for `still_ms`. */
bool witness_proves_halt(const struct agent *agent, int64_t still_ms);

/* --- progress.c --- */

/* Returns whether the report is recent and its height has risen lately. */
bool guard_is_report_rising(const struct agent *agent, const struct height_report *report);

/* Returns whether the agent has just started, or it or its host has just stood still. The time that
 * has passed proves nothing until the sources have been asked, and have had time to answer. */
bool guard_awaits_sources(const struct agent *agent);

/* Asks the node's peers and the nodes of chain.others for their heights, unless that was done in
 * the last seconds. On a chain that idles they are otherwise asked only seldom. */
void guard_ask_for_heights(struct agent *agent);
/* Returns whether they were asked lately, so that the peers of the group's members are wanted. */
bool guard_wants_peer_heights(const struct agent *agent);

/* Returns whether the node tells its status, and has long left the question about its consensus
 * open. It does so while it executes a block. */
bool guard_is_node_executing(const struct agent *agent);

/* Returns whether the chain is proven to have halted, even if it is one that can idle. */
bool guard_is_halt_proven(const struct agent *agent);

/* Returns what guard_chain_height() does, without the word of the group's members. */
uint64_t guard_chain_height_without_group(const struct agent *agent);

/* Returns whether the version on trial was installed during a halt, shows no failure, and no one is
 * seen beyond that halt. The lack of blocks does not count against it then. */
bool guard_trial_awaits_chain(const struct agent *agent);

/* Returns whether, in addition, a node answers that would show the end of that halt. Without one,
 * missed blocks are estimated by the clock, since the chain might have continued. */
bool guard_sees_halt_continue(const struct agent *agent);

#endif
