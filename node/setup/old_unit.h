/* What becomes of each line of the node's unit when the agent starts the node in its place: it continues in the agent's service, a setting
 * or the agent replaces it, or it is lost, which the operator is told. */
#ifndef STAGGER_NODE_SETUP_OLD_UNIT_H
#define STAGGER_NODE_SETUP_OLD_UNIT_H

#include "node/setup/service.h"

/* Adds the unit's user, limits and variables to the drop-in's `lines`, and its secret variables to `secrets`. */
void old_unit_copy_settings(const struct service_plan *plan, const struct unit *unit, json_t *lines,
                            json_t *secrets);

/* Adds what has confined the node, as far as the agent can work under it, and a note about the rest. */
void old_unit_copy_confinement(const struct service_plan *plan, const struct unit *unit,
                               json_t *lines);

/* Returns whether the line names a user's file of variables, which has applied to that user so far and would now apply to root. */
bool old_unit_would_steer_root(const struct service_plan *plan, const char *line);

/* Adds a line that lets the service write to this path, if a line can hold it. */
void old_unit_allow_writing(const char *path, json_t *lines);

/* Prints what becomes of each line, and the way back to the unit. */
void old_unit_explain_switch(const struct service_plan *plan, FILE *out);

#endif
