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

/* Returns the user who can choose which file that is: the home's, even if the file is root's. */
struct rights_owner node_binary_find_chooser(const struct host *host, const struct host_node *node);

/* Returns whether `path` and the current binary are one file, as by a link. */
bool node_binary_is_current_file(const struct host *host, const struct host_node *node,
                                 const char *path);

/* Checks, before the agent takes a node over, that it would start the binary that has run so far.
 * The fault has the command that makes it so. What cannot be compared passes with a line in
 * `notes`. */
MUST_CHECK bool node_binary_check_takeover(const struct host *host, const struct host_node *node,
                                           json_t *notes, struct fault *fault);

enum node_binary_return {
    NODE_BINARY_KEPT,       /* the unit starts the agent's current version */
    NODE_BINARY_NEEDS_LINK, /* it does so once its own binary is a copy of that, or a link */
    NODE_BINARY_LOST,
};

/* Finds out whether the node keeps its version if this unit runs it again. `node` has the home and
 * the binary's name of the agent. Writes the path of the unit's binary, and a fault if the version
 * would be lost. */
enum node_binary_return node_binary_judge_return(const struct host *host,
                                                 const struct host_node *node, const char *unit,
                                                 char path[HOST_PATH_MAX], struct fault *fault);

#endif
