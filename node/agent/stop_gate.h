/* Asks stop_decide() about the agent's stops (coord/stop.h). These two files are the only ones that
 * read a request's --force and --now, or that a turn was taken by force, to say which stop it is.
 *
 *     stop_gate.c   who wants the stop; the obstacles of a request, as its refusal
 *     last_look.c   the obstacles right before the stop, after the operator's hook
 *
 * The arming has its facts in arming.c, and `setup` in node/command/takeover_need.c. */
#ifndef STAGGER_NODE_AGENT_STOP_GATE_H
#define STAGGER_NODE_AGENT_STOP_GATE_H

#include "coord/stop.h"
#include "node/agent/desk.h"

/* --- stop_gate.c --- */

/* Returns whether the request would stop the node. Only such a request has a wish. */
bool stop_gate_is_for_request(const struct agent *agent, const struct agent_request *request);
struct stop_wish stop_gate_classify_request(const struct agent *agent,
                                            const struct agent_request *request);
/* Returns the wish of the turn that is requested or in progress. */
struct stop_wish stop_gate_classify_turn(const struct agent *agent);

/* Returns the JSON refusal of a request for one of the obstacles from `first` to `last`, or NULL.
 * Those of the host come from its latest checks (precheck.h). */
json_t *stop_gate_refuse(const struct agent *agent, const struct agent_request *request,
                         enum stop_obstacle first, enum stop_obstacle last);

/* Returns the facts about the chain's need of a validator that stays in the set while its node is
 * down. There are none if it signs nothing anyway. Without evidence it is needed (need.h). */
struct stop_facts stop_gate_weigh_validator(const struct agent *agent);

/* --- last_look.c --- */

/* Returns the wish of the owner's step in progress. */
struct stop_wish last_look_classify_step(const struct agent *agent);

/* Checks that the owner's step, which includes a stop, can begin. */
MUST_CHECK bool last_look_check_step(const struct agent *agent, struct fault *fault);

/* Decides after the hook before the stop. Returns 0 if the node can be stopped now, the time after
 * which to ask again, or GROUP_STOP_WITHDRAWN. */
int64_t last_look_decide(struct agent *agent);

/* Returns whether a turn whose stop has not succeeded is given back, and has not failed. */
bool last_look_gives_turn_back(const struct agent *agent);

#endif
