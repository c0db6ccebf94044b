/* Decides what becomes of each line of the node's unit when the agent starts the node in its place:
 * it continues in the agent's service, a setting or the agent replaces it, or it is lost, which the
 * operator is told. */
#ifndef STAGGER_NODE_SETUP_OLD_UNIT_H
#define STAGGER_NODE_SETUP_OLD_UNIT_H

#include "node/setup/service.h"

/* Adds the unit's user, limits and variables to the drop-in's `lines`, and its secret variables to
 * `secrets`. */
void old_unit_copy_settings(const struct service_plan *plan, const struct unit *unit, json_t *lines,
                            json_t *secrets);

/* Adds the old unit's sandboxing lines to `lines`, as far as the agent can work under them. Adds a
 * note for the operator about those that are lost. */
void old_unit_copy_confinement(const struct service_plan *plan, const struct unit *unit,
                               json_t *lines);

/* Returns whether the line is an EnvironmentFile= that a user other than root can change, while the
 * agent is to run as root and the node did not. Copying it would give that user control of root's
 * process. */
bool old_unit_would_steer_root(const struct service_plan *plan, const char *line);

/* Adds a ReadWritePaths= line for this path to `lines`, unless it is NULL, is relative, or has
 * characters that a unit file cannot hold. */
void old_unit_allow_writing(const char *path, json_t *lines);

/* Prints whether each line of the node's old unit is kept, replaced or lost. */
void old_unit_explain_switch(const struct service_plan *plan, bool shows_args, FILE *out);

/* Returns whether the agent is to be root while the node had a different user, whose choices must
 * not reach the agent's service. */
bool old_unit_is_below_agent(const struct service_plan *plan);

/* Adds WorkingDirectory= to the drop-in's lines. The agent starts even if that folder is missing,
 * so that it can report what becomes of the node. */
void old_unit_set_directory(const char *path, json_t *lines);

#endif
