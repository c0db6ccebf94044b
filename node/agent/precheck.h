/* Keeps the agent from stopping a working node that could not start again (invariant
 * `checked-before-stop`). It makes the checks of `stagger check` about the node's files, its hooks
 * and its binary, and keeps what they find in agent->node.findings.
 *
 *     a typed restart or patch, and its dry run    is refused
 *     a request that waits for its turn            keeps waiting, with an alert
 *     an arming without a turn                     waits, with an alert
 *     a turn that is about to stop the node        is given back
 *     a restart that status would advise           gives way to the finding
 *     an upgrade that is to come                   is not ready (upgrade/hindrance.h)
 *
 * coord/HOST.md, "Checks before a stop", has the exceptions. */
#ifndef STAGGER_NODE_AGENT_PRECHECK_H
#define STAGGER_NODE_AGENT_PRECHECK_H

#include "node/agent/desk.h"

/* Makes all checks for a typed restart or patch of a working node. Returns its JSON refusal, or
 * NULL. */
json_t *precheck_judge_request(struct agent *agent, const struct agent_request *request);

/* Returns what those checks have found against the request, even if it was not refused; or "". */
const char *precheck_get_finding(const struct agent *agent, const struct agent_request *request);

/* Returns the text with which `check` only warns of the node's files, such as a genesis that is
 * missing or a moved RPC port, if the request would stop a working node; or NULL. */
json_t *precheck_find_doubt(const struct agent *agent, const struct agent_request *request);

/* Returns whether the request is a typed patch that can be refused for want of a safe way back. A
 * rollback is not, and neither is the repair of a node or a chain that does not work. */
bool precheck_can_patch_wait(const struct agent *agent, const struct agent_request *request);

/* Repeats the checks while a request or an upgrade waits, or status might advise a restart. Call it
 * each second. */
void precheck_poll(struct agent *agent);

/* Returns whether the stop that is about to happen has to be given up. */
bool precheck_withdraws_stop(struct agent *agent);

/* --- facts for stop_decide() --- */

bool precheck_would_stop_working_node(const struct agent *agent);
/* Returns what proves that the node could not start again after this request's stop, or "". */
const char *precheck_get_proof(const struct agent *agent, const struct agent_request *request);
/* Returns whether the findings prove that for the version that was checked last. */
bool precheck_has_proof(const struct start_findings *findings);
/* Returns whether a loss of the node's data counts against the request. It does not against the
 * operator's repair of a node that does not work, or of an upgrade. */
bool precheck_protects_data(const struct agent *agent, const struct agent_request *request);

/* Returns whether the checks were made a moment ago. */
bool precheck_is_fresh(const struct agent *agent);
/* Returns whether they are being repeated by precheck_poll(). */
bool precheck_is_current(const struct agent *agent);
/* Makes all checks for the installed version. */
void precheck_repeat_checks(struct agent *agent);

#endif
