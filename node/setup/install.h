/* Folders, users and cosmovisor's tree, made where they are missing, for the agent of `stagger setup`. Paths are the host's. */
#ifndef STAGGER_NODE_SETUP_INSTALL_H
#define STAGGER_NODE_SETUP_INSTALL_H

#include "node/setup/conf.h"

/* Made with those above it; one that is there stays as it is. */
MUST_CHECK bool install_folder(const struct host *host, const char *path,
                               const struct conf_owner *owner, struct fault *fault);

/* Gives the agent's folder to another user, with all in it that was its previous owner's. */
MUST_CHECK bool install_hand_over(const struct host *host, const char *path,
                                  const struct conf_owner *owner, struct fault *fault);

/* Returns whether this user may do that with a path: R_OK, X_OK. */
bool install_allows(const struct host *host, const char *path, const struct host_user *user,
                    int mode);

/* Gives a file or folder these rights, unless it is a link. Returns whether anything had to be changed. */
bool install_owner(const struct host *host, const char *path, const struct conf_owner *owner);

/* A system user, by useradd(8). */
MUST_CHECK bool install_user(const struct host *host, const char *name, const char *home,
                             struct host_user *user, struct fault *fault);

/* This process is the user's from here on, and sees nothing but the host: for a child, or who is about to end. It gets the group of
 * the Engine's socket if the service of these settings does. */
MUST_CHECK bool install_become(const struct host *host, const struct host_user *user,
                               const struct settings *settings);

/* cosmovisor's tree in the node's home, with its present program as the first version; a link where cosmovisor has it elsewhere
 * (DAEMON_HOME). Nothing to do when there is one. */
bool install_tree_elsewhere(const struct host *host, const struct host_node *node,
                            char tree[HOST_PATH_MAX]);
MUST_CHECK bool install_tree(const struct host *host, const struct host_node *node,
                             const struct conf_owner *owner, bool *changed, struct fault *fault);

#endif
