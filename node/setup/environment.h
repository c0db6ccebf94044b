/* Passes environment variables to the agent's service. Every user of a host can read what
 * Environment= holds (`systemctl show`), so only variables that are known to be harmless are
 * written there. The others go into a file that only root can read. */
#ifndef STAGGER_NODE_SETUP_ENVIRONMENT_H
#define STAGGER_NODE_SETUP_ENVIRONMENT_H

#include "node/setup/host.h"

/* Returns whether the variable can be in a file that every user can read: its name is on a list of
 * harmless ones, and its value cannot be a URL with a password. */
bool environment_is_public(const char *name, const char *value);

/* Returns whether the variable is a setting of this node's binary, such as SIMD_DB_DIR for simd.
 * Prefixes such as LD_ and STAGGER_ never count, since the node's user chooses the binary's
 * name. */
bool environment_is_of_binary(const struct host_node *node, const char *name);

/* Adds a harmless variable to `lines` as Environment=, and any other one to the object `secrets`.
 * Returns false if no line can hold the value. */
bool environment_add(const char *name, const char *value, json_t *lines, json_t *secrets);

/* Returns a new object with the variables of a line Environment=, which is empty for any other
 * line. */
json_t *environment_read_line(const char *line);

/* Returns the user who can change the file of a line EnvironmentFile=; root for any other line. */
struct rights_owner environment_find_writer(const struct host *host, const char *line);

/* Returns the name of a variable in this object that not everyone may see, or NULL. */
const char *environment_find_secret(const json_t *variables);

/* Returns the text of a file for EnvironmentFile=: `before`, which can be NULL, and then these
 * variables. Returns NULL if there is neither. It writes no file; the caller frees the text. */
char *environment_write_file(const char *before, const json_t *secrets);

#endif
