/* Lets a repeated `pause` give its maintenance a longer --expected (coord/work.h, W2). That only
 * puts off the alert that the maintenance is overdue. Jail is judged as before. */
#ifndef STAGGER_NODE_STATUS_EXTENSION_H
#define STAGGER_NODE_STATUS_EXTENSION_H

#include "node/state/state.h"

/* Takes the time that a `pause` announces during a maintenance, if it is longer, comes in time, and
 * keeps the limits of a turn where it `heeds_limits`. Otherwise the maintenance continues as it is,
 * and this returns `warning`, which says why. It returns NULL if there is nothing to say. */
const char *extension_take_time(struct agent *agent, int64_t announced_ms, bool heeds_limits,
                                char warning[FAULT_MAX]);

#endif
