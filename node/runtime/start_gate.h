/* Gathers what the runtime knows about a start of the node, has the agent add its part, and asks
 * start_decide() (coord/start.h). Nothing in node/runtime starts a node without this. */
#ifndef STAGGER_NODE_RUNTIME_START_GATE_H
#define STAGGER_NODE_RUNTIME_START_GATE_H

#include "node/runtime/runtime.h"

#define START_GATE_AGAIN_MS 500

/* Decides whether the node can start now, from the caller's facts in `known`, the state of its home
 * and the agent's facts. Fills in `why` unless the answer allows the start. */
enum start_answer start_gate_ask(struct runtime *runtime, const struct runtime_config *config,
                                 struct start_facts known, struct fault *why);

/* Returns the reason of a refusal in a few words, such as "it is stopped for maintenance". */
const char *start_gate_explain(enum start_answer answer);

#endif
