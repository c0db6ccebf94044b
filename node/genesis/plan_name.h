/* Finds out whether a dcld knows the name of an upgrade plan. It runs only the names that are
 * compiled into it, and no command lists them. Searching the file proves nothing, since it also has
 * the versions of its libraries.
 *
 * So the binary starts a throwaway chain (throwaway.h) whose only trustee has scheduled that plan
 * for the first block. It either applies the upgrade and continues, or halts for it. */
#ifndef STAGGER_NODE_GENESIS_PLAN_NAME_H
#define STAGGER_NODE_GENESIS_PLAN_NAME_H

#include "node/genesis/rehearsal_result.h"

/* Tries `program`, as program.h takes it, in the folder `scratch` of a worker. It has failed if it
 * halts for the plan, or keeps crashing. A crash proves nothing if it `is_confined` to a
 * sandbox. */
struct rehearsal_result plan_name_try(const char *scratch, const char *program, const char *name,
                                      bool is_confined);

#endif
