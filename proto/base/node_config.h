/* Reads single keys from a node's HOME/config/config.toml, as CometBFT writes it and people edit
 * it.
 *
 *     db_dir = "data"                   a string: the text between the quotes
 *     double_sign_check_height = 7 # x  any other value: its first word
 *
 * Hyphens and underscores are equivalent, because Sei and others write "db-dir". Pass an ambiguous
 * key with its table, "rpc.laddr"; a bare key matches in any table. Debian 12 has TOML libraries
 * for C++ and Rust only.
 */
#ifndef STAGGER_PROTO_NODE_CONFIG_H
#define STAGGER_PROTO_NODE_CONFIG_H

#include <stdbool.h>
#include <stddef.h>

#define NODE_CONFIG_VALUE_MAX 4096
/* A larger file is not read, so `setup`, `check` and the checks before a stop refuse it. */
#define NODE_CONFIG_MB_MAX 4
#define NODE_CONFIG_BYTES_MAX ((size_t)NODE_CONFIG_MB_MAX << 20)

/* Reads a key of config.toml. Returns false if the file or key is missing or the value is empty. */
bool node_config_value(const char *home, const char *key, char value[NODE_CONFIG_VALUE_MAX]);

/* Returns the text of such a file, to be freed, or NULL if it cannot be read. */
char *node_config_read_text(const char *path);

/* Like node_config_value(), for that text, which can be NULL. */
bool node_config_copy_value(const char *text, const char *key, char value[NODE_CONFIG_VALUE_MAX]);

/* Returns where the value of this key starts in the text of such a file, or NULL if not found. */
const char *node_config_find(const char *text, const char *key);

/* Like node_config_value(), for config/app.toml, which has the settings of the application. */
bool node_config_app_value(const char *home, const char *key, char value[NODE_CONFIG_VALUE_MAX]);

#endif
