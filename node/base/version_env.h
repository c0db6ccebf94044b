/* Builds the variables with which a binary in cosmovisor's tree finds the files of its own version,
 * even if that is not the current one yet. For HOME/cosmovisor/upgrades/v2/bin/noded:
 *
 *     LD_LIBRARY_PATH=HOME/cosmovisor/current/lib    becomes    HOME/cosmovisor/upgrades/v2/lib
 *
 * and so does a path through `current` in any other variable. The version's lib/, lib64/,
 * lib/ARCH-linux-ABI/ and bin/ come first in LD_LIBRARY_PATH if they hold shared libraries, unless
 * it lists them already.
 *
 * Give these variables to that binary alone: whoever can write its folder chooses the libraries. */
#ifndef STAGGER_NODE_BASE_VERSION_ENV_H
#define STAGGER_NODE_BASE_VERSION_ENV_H

#include <stdbool.h>
#include <stddef.h>

#define VERSION_ENV_MAX 32
/* Begins the name of a folder in the tree that holds a version which is not placed yet, as
 * DRAFT/upgrades/NAME. That counts as a version of the tree. */
#define VERSION_ENV_DRAFT ".fetched.stagger"

/* Begins as {.count = 0}, and is freed with version_env_clear(). */
struct version_env {
    char *list[VERSION_ENV_MAX + 1]; /* "NAME=value", owned; ends with NULL */
    size_t count;
};

/* Adds the variables of this process that have to differ for `binary`. One outside of a tree needs
 * none. */
void version_env_add_for_binary(struct version_env *env, const char *binary);

/* Sets a variable, unless the list is full. */
void version_env_set(struct version_env *env, const char *name, const char *value);

/* Returns a variable's value from the list, or else from this process; NULL if neither has it. */
const char *version_env_get(const struct version_env *env, const char *name);

void version_env_clear(struct version_env *env);

/* Returns whether the version of `binary` brings shared libraries. */
bool version_env_has_libraries(const char *binary);

#endif
