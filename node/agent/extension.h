/* Lets a repeated `pause` give its maintenance a longer --expected (coord/work.h, W2). That only
 * puts off the alert that the maintenance is overdue. Jail is judged as before. */
#ifndef STAGGER_NODE_AGENT_EXTENSION_H
#define STAGGER_NODE_AGENT_EXTENSION_H

#include "node/agent/desk.h"

/* Takes the time of a `pause` that is typed during a maintenance, if it is longer, comes in time,
 * and keeps the limits of a turn. Otherwise the maintenance continues as it is, and this returns
 * `warning`, which says why. It returns NULL if there is nothing to say. */
const char *extension_take_request(struct agent *agent, const struct agent_request *request,
                                   char warning[FAULT_MAX]);

#endif
