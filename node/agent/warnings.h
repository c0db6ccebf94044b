/* Says what an operator should know of a restart or a patch that is accepted. */
#ifndef STAGGER_NODE_AGENT_WARNINGS_H
#define STAGGER_NODE_AGENT_WARNINGS_H

#include "node/agent/desk.h"

#define WARNING_CHAIN_HALTS "the chain halts until this node is back, since too few others sign"
#define WARNING_NO_BACKUP                                                                          \
    "no backup is made, so what the new version changes in the data cannot be undone"

/* Returns the warnings about a request or its dry run, as a new JSON array of sentences. Call it
 * after precheck_judge_request(), and before the request is carried out. */
json_t *warnings_list_for_request(const struct agent *agent, const struct agent_request *request);

/* Appends `warnings`, which it takes over, to the array `key` of an answer that is no refusal.
 * Returns that answer. */
json_t *warnings_add_to_answer(json_t *answer, const char *key, json_t *warnings);

#endif
