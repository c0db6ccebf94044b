/* Finds the value of a node's option: a flag overrides a variable, which overrides its files (proto/base/node_config.h).
 *
 *     seid start --db-dir /fast            SEID_DB_DIR=/fast            db-dir = "/fast"
 *
 * Hyphens and underscores mean the same. What a running node was told tells more than what is written for the next one, and where
 * its databases are open tells more than both: it is remembered while the node is down, as when a backup is made. Flags and
 * variables of one that has not run are those of process.args, or of its unit.
 */
#ifndef STAGGER_NODE_BASE_NODE_OPTIONS_H
#define STAGGER_NODE_BASE_NODE_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/node_config.h"

/* How this process would start its node: the binary's name and its arguments, which end with NULL, or NULL; the arguments
 * are kept, not copied. Its environment would be ours. */
void said_start(const char *program, char *const *args);

/* Or which unit starts it: "" for none. What that says is for the reader, which hands it to `take` and may free it then. */
typedef void said_take(const char *program, char *const *args, char *const *environment);
typedef void said_reader(const char *unit, said_take *take);
void said_unit(const char *unit);
void said_units_by(said_reader *reader);

/* Finds an option such as "halt-height" in the flags or the variables. `environment` NULL means our own. */
bool said_by_words(const char *program, char *const *args, char *const *environment,
                   const char *key, char value[NODE_CONFIG_VALUE_MAX]);

/* What a process holds open, by its folder in /proc. */
struct said_files {
    char databases[NODE_CONFIG_VALUE_MAX]; /* the folder of blockstore.db; "" */
    char wal[NODE_CONFIG_VALUE_MAX];       /* "" */
    bool works;                            /* with them: whoever copies them does not lock them */
    bool is_of;                            /* a file of this home, or of what its data lead to */
};

/* home may be "". Returns `works`: false for another user's process, whose files only root may see. */
bool said_files(const char *process, const char *home, struct said_files *files);

/* Finds an option of the node with this home, like node_config_value(), but in its flags and variables too. */
bool said_value(const char *home, const char *key, char value[NODE_CONFIG_VALUE_MAX]);

/* double_sign_check_height: a node ends itself at its start if one of so many latest blocks holds its signature. 0: it checks
 * none, or more than anyone waits for. */
uint32_t said_unsigned_blocks(const char *home);

#endif
