/* The step `restore` has no hooks, with one exception. If Docker Compose manages the node, `post_start` runs after it, so that the
 * operator's hook can tell Compose about the image that is back. Its failure does not fail the step. */
#ifndef STAGGER_NODE_RUNTIME_COMPOSE_HOOK_H
#define STAGGER_NODE_RUNTIME_COMPOSE_HOOK_H

#include <stdbool.h>

struct runtime;

/* Records whether the node's container belongs to Compose. For the driver. */
void runtime_note_compose(struct runtime *runtime, bool is_composed);

#endif
