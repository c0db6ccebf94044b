/* Finds the binary that a node has run so far, and compares it with the one that the agent would
 * start from cosmovisor's folders. Those can be left over from long ago. */
#ifndef STAGGER_NODE_SETUP_NODE_BINARY_H
#define STAGGER_NODE_SETUP_NODE_BINARY_H

#include "node/setup/host.h"

/* Opens the node's binary with the rights of the node's user, who has chosen it, and writes its
 * path. A bare name is searched for in the node's PATH. Returns -1 if that fails. */
int node_binary_open(const struct host *host, const struct host_node *node,
                     char path[HOST_PATH_MAX]);

/* Writes the path at which the agent starts the node's binary: HOME/cosmovisor/current/bin/NAME. */
void node_binary_name_current(const struct host_node *node, char path[HOST_PATH_MAX]);

/* Returns whether `path` and the current binary are one file, as by a link. */
bool node_binary_is_current_file(const struct host *host, const struct host_node *node,
                                 const char *path);

/* Checks, before the agent takes a node over, that it would start the binary that has run so far.
 * The fault has the command that makes it so. What cannot be compared passes with a line in
 * `notes`. */
MUST_CHECK bool node_binary_check_takeover(const struct host *host, const struct host_node *node,
                                           json_t *notes, struct fault *fault);

#endif
