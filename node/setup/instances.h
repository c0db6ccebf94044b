/* Matches configuration files to nodes on a host with several validators.
 *
 *     /etc/stagger/agent.conf    unit = gaiad.service     the first agent's
 *     /etc/stagger/juno-1.conf   home = /var/lib/juno/.juno  another one's, with a service of its own (service.h)
 */
#ifndef STAGGER_NODE_SETUP_INSTANCES_H
#define STAGGER_NODE_SETUP_INSTANCES_H

#include "node/setup/host.h"
#include "node/settings/settings.h"

/* Returns whether the configuration is for this node and no other: by the home if both have one,
 * and otherwise by the unit, the container or the RPC. */
bool instances_config_matches_node(const struct host *host, const struct settings *settings,
                                   const struct host_node *node);

typedef bool instances_test_fn(const struct settings *settings, const void *context);

/* Finds the first configuration in the folder of `installed` that passes the test, and writes its
 * path. Returns false if none does. */
bool instances_search(const struct host *host, const char *installed, instances_test_fn *test,
                      const void *context, char config[HOST_PATH_MAX]);

/* Finds this node's configuration in the folder of `installed`, and writes its path. Returns false
 * if it has none. */
bool instances_find_config(const struct host *host, const char *installed,
                           const struct host_node *node, char config[HOST_PATH_MAX]);

/* Writes an unused path for the node's configuration, named after its chain, unit, container or
 * binary. */
void instances_choose_config_path(const struct host *host, const char *installed,
                                  const struct host_node *node, char config[HOST_PATH_MAX]);

#endif
