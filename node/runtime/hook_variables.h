/* Builds the environment variables for hooks and commands. runtime.h lists them. */
#ifndef STAGGER_NODE_RUNTIME_HOOK_VARIABLES_H
#define STAGGER_NODE_RUNTIME_HOOK_VARIABLES_H

#include "node/runtime/runtime.h"

#define VARIABLES_MAX 20
#define VARIABLE_MAX 1000

struct variables {
    char text[VARIABLES_MAX][VARIABLE_MAX]; /* "NAME=value" */
    char *list[VARIABLES_MAX + 1];          /* points into `text`, and ends with NULL */
    size_t count;
};

/* Appends one variable, formatted as "NAME=value". */
__attribute__((format(printf, 2, 3))) void variables_add(struct variables *variables,
                                                         const char *format, ...);

/* Adds the STAGGER_TURN_ variables of a step. `hook` is "pre", "post" or "". */
void variables_turn(struct variables *variables, const struct runtime_facts *facts,
                    const char *step, const char *hook, const char *target, const char *previous);

/* Escapes the value of a variable that the chain has chosen (proto/base/stranger.h). */
void variables_escape(struct variables *variables, const char *name);

#endif
