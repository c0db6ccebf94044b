/* Keeps the agent from stopping a working node that could not start again (invariant
 * `checked-before-stop`). It makes the checks of `stagger check` about the node's files, its hooks
 * and its binary, and keeps what they find in agent->node.findings.
 *
 *     a typed restart or patch, and its dry run    is refused
 *     a request that waits for its turn            keeps waiting, with an alert
 *     a turn that is about to stop the node        is given back
 *     an upgrade that is to come                   is not ready (upgrade/hindrance.h)
 *
 * coord/HOST.md, "Checks before a stop", has the exceptions. */
#ifndef STAGGER_NODE_AGENT_PRECHECK_H
#define STAGGER_NODE_AGENT_PRECHECK_H

#include "node/agent/desk.h"

/* Makes all checks for a typed restart or patch of a working node. Returns its JSON refusal, or
 * NULL. A restart without a turn is checked and never refused. */
json_t *precheck_judge_request(struct agent *agent, const struct agent_request *request);

/* Returns what those checks have found against the request, even if it was not refused; or "". */
const char *precheck_get_finding(const struct agent *agent, const struct agent_request *request);

/* Returns the text with which `check` only warns of the node's files, such as a genesis that is
 * missing or a moved RPC port, if the request would stop a working node; or NULL. */
json_t *precheck_find_doubt(const struct agent *agent, const struct agent_request *request);

/* Returns whether the request is a typed patch that can be refused for want of a safe way back. A
 * rollback is not, and neither is the repair of a node or a chain that does not work. */
bool precheck_can_patch_wait(const struct agent *agent, const struct agent_request *request);

/* Repeats the checks while a request or an upgrade waits. Call it each second. */
void precheck_poll(struct agent *agent);

/* Returns whether the stop that is about to happen has to be given up. */
bool precheck_withdraws_stop(struct agent *agent);

/* Returns whether the operator has overruled these checks for the present turn. */
bool precheck_is_turn_forced(const struct agent *agent);

#endif
