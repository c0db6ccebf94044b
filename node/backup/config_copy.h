/* Copies of a node's settings, the files HOME/config/NAME.toml. They belong to a version, which can rewrite them into a form that the
 * previous one refuses.
 *
 * Some lines never return, because the old ones could do harm: `priv_validator_*` (the node would sign by itself, next to its remote
 * signer), `halt-height` and `halt-time`, and the size of the mempool, which an upgrade sets to 0 for a while.
 */
#ifndef STAGGER_NODE_BACKUP_CONFIG_COPY_H
#define STAGGER_NODE_BACKUP_CONFIG_COPY_H

#include <stdbool.h>
#include <stddef.h>

#include "proto/base/fault.h"

/* Returns whether a name in HOME/config is that of such a file. */
bool config_is_settings_file(const char *name);

/* Returns the text of a file, to be freed; NULL if it cannot be read. A link is followed. */
char *config_read(const char *folder, const char *name);

/* Returns whether the file exists, and config_read() cannot read it. Its lines that stay are not known then. */
bool config_is_unreadable(const char *folder, const char *name);

/* Returns whether a file of this name can have lines that stay, and so is never taken away. */
bool config_has_staying_lines(const char *name);

/* Returns whether the node's config.toml and the one in the folder `saved_in` differ in the value of `key`. */
bool config_is_value_different(const char *home, const char *saved_in, const char *key);

/* Copies the files into an open folder. Those that this user cannot read are left out. */
MUST_CHECK bool config_save(const char *home, int to, struct fault *fault);

/* Returns the text that the file `name` gets back, to be freed: `saved`, with the lines that stay taken from `present`. */
char *config_merge(const char *home, const char *name, const char *saved, const char *present);

/* Appends the first lines in which two texts differ to `out`, without the values of secrets. */
void config_describe_change(const char *present, const char *restored, char *out, size_t room);

#endif
