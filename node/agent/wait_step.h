/* Names the step that a command with --wait is waiting for. The name stays the same for as long as
 * the step lasts, so that the command prints one line for each. */
#ifndef STAGGER_NODE_AGENT_WAIT_STEP_H
#define STAGGER_NODE_AGENT_WAIT_STEP_H

#include "node/agent/desk.h"

#define WAIT_FOR_QUIET_KEY                                                                         \
    "waiting for ten blocks without the other host's signature; Ctrl-C keeps the node down"

/* Adds the keys `step` and `hindered` (JSON.md) to the news for this waiter. */
void wait_step_add_json(const struct agent *agent, const struct agent_waiter *waiter,
                        const struct validator_status *status, json_t *news);

#endif
