/* Has the agent's part in `stagger reboot --snapshot` that a patch lacks: its obstacles, and the
 * removal of its folders (coord/snapshot.h). The command fetches the snapshot, and
 * node/runtime/rollback.c swaps it. */
#ifndef STAGGER_NODE_AGENT_SNAPSHOT_H
#define STAGGER_NODE_AGENT_SNAPSHOT_H

#include "node/agent/desk.h"

/* --- obstacles for stop_gate_refuse(): each returns its refusal if it is there, or NULL --- */

json_t *snapshot_find_halt(const struct agent *agent, const struct agent_request *request);
json_t *snapshot_find_unseen_chain(const struct agent *agent, const struct agent_request *request);
json_t *snapshot_find_other_change(const struct agent *agent, const struct agent_request *request);

/* Refuses a snapshot that the node's home cannot take, and a patch on top of a snapshot that has not
 * worked yet. Returns NULL for any other request. */
json_t *snapshot_refuse_request(const struct agent *agent, const struct agent_request *request);

/* Appends to a JSON array what the request would replace and delete. */
void snapshot_list_losses(const struct agent *agent, json_t *losses);

/* Asks stop_decide() about a snapshot that is yet to stop the node, and notes the obstacle for the
 * status. Returns whether there is one. */
bool snapshot_holds_turn(struct agent *agent);

/* Removes the folders of a snapshot that is spent, on a thread. Call it each second. */
void snapshot_poll(struct agent *agent);

/* Returns whether a snapshot's folders are there, and the agent has not failed to remove them. */
bool snapshot_is_unfinished(const struct agent *agent);

/* Returns the answer for a command whose snapshot has passed its trial, and is finished. */
json_t *snapshot_answer_success(const struct agent *agent);

#endif
