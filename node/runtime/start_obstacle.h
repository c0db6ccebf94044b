/* Carries a driver's finding that it could not start the node again, and the answer of
 * stop_decide() to that. The driver docker has such a finding if it knows no command that only
 * starts the node. It refuses to check or stop the node then, unless the finding is waived. */
#ifndef STAGGER_NODE_RUNTIME_START_OBSTACLE_H
#define STAGGER_NODE_RUNTIME_START_OBSTACLE_H

#include <stdbool.h>

struct runtime;

/* --- for the agent --- */

/* Returns why the driver could not start the node after a stop, or "". */
const char *runtime_get_start_obstacle(const struct runtime *runtime);

/* Says whether the check or the step that is begun next goes ahead despite that finding. */
void runtime_waive_start_obstacle(struct runtime *runtime, bool is_waived);

/* --- for the driver --- */

void runtime_set_start_obstacle(struct runtime *runtime, const char *text);
bool runtime_is_waived_for_check(const struct runtime *runtime);
bool runtime_is_waived_for_step(const struct runtime *runtime);

#endif
