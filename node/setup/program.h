/* Finds out which node a command line starts, even through wrappers:
 *
 *     /usr/local/bin/sekaid start --home /var/lib/sekai
 *     /usr/bin/env GOGC=50 nice -n 5 dcld start                        wrappers
 *     /usr/bin/cosmovisor run start --home /var/lib/dcl                cosmovisor
 *     /bin/sh -c 'exec dcld start >> /var/log/dcld.log'                a shell
 *     /usr/local/bin/start-node.sh                                     a script, which is looked into, with the files that it reads
 */
#ifndef STAGGER_NODE_SETUP_PROGRAM_H
#define STAGGER_NODE_SETUP_PROGRAM_H

#include "node/base/node_options.h"
#include "node/setup/host.h"

/* Returns whether the command line `words`, or a script that it runs, looks like the start of a
 * node, and fills in the node's name, program, args and cosmovisor. The command's variables are
 * added to `environment`; DAEMON_NAME and DAEMON_HOME there suffice for a match. Any `PROGRAM
 * start` matches, so the caller must still find its home. */
bool program_find_node(const struct host *host, const json_t *words, json_t *environment,
                       struct host_node *node);

/* Does the same for a plain command with a subcommand that tools use as well, such as
 * `PROGRAM serve`. */
bool program_guess_node(const struct host *host, const json_t *words, json_t *environment,
                        struct host_node *node);

/* Finds a node's home from its command line, environment, open files and user, and reads its RPC
 * address and chain id there. `folder` is its working directory; `held` is NULL if it does not run
 * here. Returns false if no config.toml is found, unless the binary is sekaid, dcld or cosmovisor;
 * the home can then be "". */
bool node_find_home(const struct host *host, const char *folder, const struct node_open_files *held,
                    struct host_node *node);

/* Reads the RPC address and chain id from the node's home. Returns false if it has no
 * config.toml. */
bool node_home_read(const struct host *host, struct host_node *node);

/* Reads the real user of the process with this /proc folder. Returns false, with root as the user,
 * if it cannot be read. */
bool process_read_user(const char *folder, uid_t *uid);

/* Detects a supervisor such as supervisord or runit for the node's process, and fills in its stop,
 * start and health commands. `process` is its folder in /proc. */
void supervisor_find(const char *process, const char *cgroup, struct host_node *node);

/* Passes the binary, arguments and environment with which this host's systemd unit starts its node
 * to take(). It is a node_options_unit_reader. */
void node_read_unit_command(const char *unit, node_options_command_fn *take);

/* Returns whether a systemd unit runs its node as root. It does not look behind a script or a
 * wrapper such as `su`, which can change the user. */
bool node_is_root_in_unit(const struct host *host, const char *unit);

/* Converts a listen address such as "tcp://0.0.0.0:26657" to the URL that this host uses,
 * "http://127.0.0.1:26657"; "" if there is none. */
void node_format_rpc_url(const char *listens, char out[HOST_WORD_MAX]);

/* Opens the genesis.json in the node's home for reading; NULL if that fails. */
FILE *node_open_genesis(const struct host *host, const struct host_node *node);

/* Writes the chain id at the beginning of a genesis file. `id` stays if that cannot be read. */
void node_read_chain_id(const struct host *host, const char *genesis, char *id, size_t room);

#endif
