/* Restarts the present version at once, without a turn (invariant `can-restart`): for
 * `stagger reboot --now`, and for `stagger reboot` when the node gives the network nothing and the
 * core cannot take the request, as while blocks are read or during an upgrade's halt.
 *
 * It needs neither the chain nor the journal, and installs nothing. The owner of the node runs its
 * steps (coord/owner.h); this file has its refusals, its costs, its outcome, and the pace at which
 * a start that has failed is repeated. */
#ifndef STAGGER_NODE_AGENT_RESTART_H
#define STAGGER_NODE_AGENT_RESTART_H

#include "node/agent/desk.h"

/* Returns whether the request is carried out by such a restart, and not by the core. */
bool restart_takes_request(const struct agent *agent, const struct agent_request *request);

/* Returns the JSON refusal of a request that it takes, if the agent is busy with the node; or NULL. */
json_t *restart_find_refusal(const struct agent *agent, const struct agent_request *request);

/* Begins a restart. A START that is in progress is cut short first. */
void restart_node(struct agent *agent);

/* Begins the restart that the operator has asked for, and returns the JSON answer with what that
 * costs. */
json_t *restart_begin(struct agent *agent, const struct agent_request *request);

/* Returns the operator's request if the restart in progress is his, or NULL. */
const struct agent_request *restart_get_typed_request(const struct agent *agent);

/* Decides whether a restart's stop can go ahead after its hook (invariant `turn-or-proof`). Returns
 * 0 if so, the time after which to ask again, or GROUP_STOP_WITHDRAWN if the agent has stalled and
 * the node works after all. A typed restart then asks for a turn. */
int64_t restart_check_stop(struct agent *agent);

/* Take note that the first try of the start which a restart owes begins, and that one of its steps
 * has ended. `failed_starts` is the owner's count from before that end. */
void restart_note_start(struct agent *agent);
void restart_note_step_end(struct agent *agent, bool ok, uint32_t failed_starts, const char *text);

/* Adds what has become of the node since an owed start has failed. */
void restart_add_sight(struct agent *agent, struct owner_sight *sight);

/* Returns the JSON answer for a command that waits for the restart, or NULL while there is none. */
json_t *restart_judge_outcome(const struct agent *agent);

/* Returns whether the operator has released the key, and the node has not shown since that it
 * signs. A node that someone else has started can answer long before that, as after a snapshot. */
bool restart_awaits_released_node(const struct agent *agent);

/* Returns the JSON failure for a command that waits for such a node, or NULL while it has time. */
json_t *restart_judge_released_node(const struct agent *agent);

/* Returns what a restart without turn and group costs, as a JSON array of sentences. */
json_t *restart_list_costs(const struct agent *agent);

#endif
