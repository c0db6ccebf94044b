/* Gathers what the runtime knows about a start of the node, has the agent add its part, and asks start_decide() (coord/start.h). Nothing in
 * node/runtime starts a node without this. */
#ifndef STAGGER_NODE_RUNTIME_START_GATE_H
#define STAGGER_NODE_RUNTIME_START_GATE_H

#include "node/runtime/runtime.h"

#define START_GATE_AGAIN_MS 500

/* `known` has what only the caller knows. Fills `why` unless the answer allows the start. */
enum start_answer start_gate_ask(struct runtime *runtime, const struct runtime_config *config,
                                 struct start_facts known, struct fault *why);

#endif
