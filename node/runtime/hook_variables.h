/* Builds the environment variables for hooks and commands. runtime.h lists them. */
#ifndef STAGGER_NODE_RUNTIME_HOOK_VARIABLES_H
#define STAGGER_NODE_RUNTIME_HOOK_VARIABLES_H

#include "node/runtime/runtime.h"

#define VARIABLES_MAX 20
#define VARIABLE_MAX 1000

struct hook_variables {
    char text[VARIABLES_MAX][VARIABLE_MAX]; /* "NAME=value" */
    char *list[VARIABLES_MAX + 1];          /* points into `text`, and ends with NULL */
    size_t count;
};

/* Appends one variable, formatted as "NAME=value". */
__attribute__((format(printf, 2, 3))) void hook_variables_add(struct hook_variables *variables,
                                                              const char *format, ...);

/* Adds the STAGGER_TURN_ variables of a step. `hook` is "pre", "post" or "". */
void hook_variables_add_turn(struct hook_variables *variables, const struct runtime_facts *facts,
                             const char *step, const char *hook, const char *target,
                             const char *previous);

/* Escapes the value of the variable `name` in place, for one that comes from the chain and is not
 * trusted (proto/base/stranger.h). */
void hook_variables_escape(struct hook_variables *variables, const char *name);

#endif
