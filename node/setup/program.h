/* Which node a command line starts, whatever stands around it:
 *
 *     /usr/local/bin/sekaid start --home /var/lib/sekai
 *     /usr/bin/env GOGC=50 nice -n 5 dcld start                        wrappers
 *     /usr/bin/cosmovisor run start --home /var/lib/dcl                cosmovisor
 *     /bin/sh -c 'exec dcld start >> /var/log/dcld.log'                a shell
 *     /usr/local/bin/start-node.sh                                     a script, which is looked into
 */
#ifndef STAGGER_NODE_SETUP_PROGRAM_H
#define STAGGER_NODE_SETUP_PROGRAM_H

#include "node/base/node_options.h"
#include "node/setup/host.h"

/* Fills name, program, args and cosmovisor of the node. `environment` gains what the command line sets. False: it starts
 * nothing that looks like a node; what it starts may be another service all the same, until its home is found. */
bool program_read(const struct host *host, const json_t *words, json_t *environment,
                  struct host_node *node);

/* Completes a node by its command line, environment, open files and user: home, RPC, chain. `folder` is where it is started; held is
 * NULL where it does not run here. False: that is no node: there is no config.toml where it would have its home. */
bool node_complete(const struct host *host, const char *folder, const struct said_files *held,
                   struct host_node *node);

/* Reads the RPC address and chain id from the node's home. Returns false if it has no
 * config.toml. */
bool node_home_read(const struct host *host, struct host_node *node);

/* Reads the real user of a process by its folder in /proc. False with root: it cannot be read. */
bool process_read_user(const char *folder, uid_t *uid);

/* Fills what stops and starts a process that something else than systemd keeps alive; `process` is its folder in /proc. */
void supervisor_find(const char *process, const char *cgroup, struct host_node *node);

/* A said_reader: how this host's unit starts its node. */
void node_unit_tell(const char *unit, said_take *take);

/* Converts a listen address such as "tcp://0.0.0.0:26657" to the URL that this host uses,
 * "http://127.0.0.1:26657"; "" if there is none. */
void node_rpc_url(const char *listens, char out[HOST_WORD_MAX]);

/* Opens the genesis.json in the node's home for reading; NULL if that fails. */
FILE *node_genesis(const struct host *host, const struct host_node *node);

#endif
