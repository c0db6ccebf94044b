/* Finds the value of a node's option: a flag overrides a variable, which overrides its files
 * (proto/base/node_config.h).
 *
 *     seid start --db-dir /fast            SEID_DB_DIR=/fast            db-dir = "/fast"
 *
 * Hyphens and underscores mean the same. The options of a running node override
 * those configured for its next start, and the place of its open databases overrides both. They are
 * remembered while the node is down, as during a backup. If it has not run, its flags and variables
 * are those of process.args, or of its unit. The processes of other users do not count.
 */
#ifndef STAGGER_NODE_BASE_NODE_OPTIONS_H
#define STAGGER_NODE_BASE_NODE_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/base/node_config.h"

/* Records how this process would start its node: the binary's name, and its NULL-terminated
 * arguments or NULL. The arguments are borrowed. The node would get our environment. */
void node_options_set_command(const char *program, char *const *args);

/* A unit reader finds the command with which a systemd unit starts its node, and passes it to
 * `take`. It can free the command afterwards. */
typedef void node_options_command_fn(const char *program, char *const *args,
                                     char *const *environment);
typedef void node_options_unit_reader(const char *unit, node_options_command_fn *take);

/* Records which systemd unit starts the node; "" for none. */
void node_options_set_unit(const char *unit);

/* Registers the function that reads the node's command from its systemd unit. */
void node_options_set_unit_reader(node_options_unit_reader *reader);

/* Writes the arguments and the variables that the node's unit has now, one in each line. Returns
 * false if that cannot be read. Only the thread of the loop can call it. */
bool node_options_read_unit(char *text, size_t size);

/* Records a flag of the node's container, which counts while that is stopped too; "" for none. */
void node_options_set_container_flag(const char *key, const char *value);

/* Records the arguments of the node's container, one in each line, and reads them. The latter
 * returns false if none are known. Only the thread of the loop can call these. */
void node_options_set_container_arguments(const char *text);
bool node_options_read_container(char *text, size_t size);

/* Copies an option such as "halt-height" to `value`, from the flags in `args` or else from the
 * variable PROGRAM_KEY. `environment` NULL means our own. Returns false if it is unset or empty. */
bool node_options_find_in_command(const char *program, char *const *args, char *const *environment,
                                  const char *key, char value[NODE_CONFIG_VALUE_MAX]);

/* The files of a node that a process has open. */
struct node_open_files {
    char databases[NODE_CONFIG_VALUE_MAX]; /* the folder of blockstore.db; "" */
    char wal[NODE_CONFIG_VALUE_MAX];       /* "" */
    bool locks_databases; /* a node does; a program that only copies them does not */
    bool is_of_home;      /* one of them is in this home, or where its data/ points */
};

/* Fills in which of a node's files the process with this /proc folder has open. `home` can be "".
 * Returns whether it has locked a node's databases; false for a different user's process, whose
 * files only root can see. */
bool node_options_read_open_files(const char *process, const char *home,
                                  struct node_open_files *files);

/* Writes the folder with the data of this running node, by its --home or else by its open
 * databases. The path leads through /proc, so it holds for a container too. */
bool node_options_find_data(int pid, char *path, size_t size);

/* Finds an option of the node with this home, like node_config_value(), but in its flags and
 * variables too. */
bool node_options_find_value(const char *home, const char *key, char value[NODE_CONFIG_VALUE_MAX]);

/* Finds such an option only where it overrules the node's files: in a flag or variable of the
 * running node, or of its next start. */
bool node_options_find_override(const char *home, const char *key,
                                char value[NODE_CONFIG_VALUE_MAX]);

/* Finds such an option among the flags and variables of this process, which can be a
 * container's. */
bool node_options_find_in_process(int pid, const char *key, char value[NODE_CONFIG_VALUE_MAX]);

/* Makes the next search look at the node's process and unit again, and not at what was seen within
 * the last minute. */
void node_options_forget(void);

/* Returns whether the node seeks no peers, as behind sentries. It is false if `home` is NULL. */
bool node_options_has_pex_off(const char *home);

/* The values that releases up to 0.9.0 have set for one start, and their mark
 * (node/home/left_lines.h). The first is a double_sign_check_height. The second is a
 * priv_validator_state_file, for which node_options_find_value() returns the operator's. */
#define NODE_OPTIONS_MARK "# stagger: for one start;"
#define NODE_OPTIONS_AGENTS_CHECK "8"
#define NODE_OPTIONS_LISTENING_FILE "config/stagger-signs-nothing.json"
#define NODE_OPTIONS_AGENTS_STATE "\"" NODE_OPTIONS_LISTENING_FILE "\""

/* Returns what follows the comment `mark` if the text begins with `value`, any blanks and that
 * comment; otherwise NULL, also for no text. Tools that rewrite a file change those blanks. */
const char *node_options_skip_mark(const char *text, const char *value, const char *mark);

/* Returns the node's double_sign_check_height: it exits at its start if one of that many latest
 * blocks has its signature. Returns 0 if it checks none, or more than anyone would wait for, or if
 * the agent has set it. */
uint32_t node_options_read_double_sign_check(const char *home);

#endif
