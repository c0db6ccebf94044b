/* Says what the runtime would do for a step, with the operator's hooks and commands, and does none
 * of it. Each action is a JSON object, as JSON.md describes the `steps` of a dry run. */
#ifndef STAGGER_NODE_RUNTIME_DESCRIBE_H
#define STAGGER_NODE_RUNTIME_DESCRIBE_H

#include <jansson.h>

#include "node/runtime/runtime.h"

struct described_step {
    struct runtime_job job; /* STEP_NONE: the export of an upgrade with a halt */
    bool swaps_data;        /* with a snapshot, and installs nothing */
    bool backs_up;
    const char *restores; /* the name of a backup, or "" */
};

/* Appends the actions of one step to the list. */
void describe_step(const struct runtime *runtime, const struct described_step *step, json_t *list);

/* Appends one action, and returns it. The list keeps the reference. */
__attribute__((format(printf, 3, 4))) json_t *describe_action(json_t *list, const char *action,
                                                              const char *format, ...);

#endif
