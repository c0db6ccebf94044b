/* Gathers the facts about a snapshot that is requested or on trial (coord/snapshot.h). */
#ifndef STAGGER_NODE_GUARD_SNAPSHOT_H
#define STAGGER_NODE_GUARD_SNAPSHOT_H

#include "coord/snapshot.h"
#include "node/state/state.h"

/* Returns whether the turn that is requested or in progress is yet to load a snapshot. */
bool guard_wants_snapshot(const struct agent *agent);

/* Returns what the chain has against a stop that loses the node's WAL. */
struct stop_facts guard_weigh_snapshot_chain(const struct agent *agent);

/* Notes how far the data have got that are about to be replaced. The node is down. */
void guard_note_replaced_data(struct agent *agent);

/* Returns whether a snapshot is on trial, and the data that it has replaced are past this height.
 * An upgrade there is over, whatever the node says now. */
bool guard_is_behind_replaced_data(const struct agent *agent, uint64_t height);

/* Returns whether the validator has voted since the snapshot was loaded. */
bool guard_has_signed_on_snapshot(const struct agent *agent);

/* Returns why the snapshot on trial has failed by a rule of its own, or NULL. */
const char *guard_find_snapshot_defect(const struct agent *agent, char text[FAULT_MAX]);

#endif
