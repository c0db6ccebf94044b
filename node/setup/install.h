/* Creates the folders, users and cosmovisor tree that the agent needs, if they are missing. Paths
 * are the host's. */
#ifndef STAGGER_NODE_SETUP_INSTALL_H
#define STAGGER_NODE_SETUP_INSTALL_H

#include "node/setup/conf.h"

/* Creates a folder and its parents. An existing one stays as it is. */
MUST_CHECK bool install_folder(const struct host *host, const char *path,
                               const struct conf_owner *owner, struct fault *fault);

/* Gives the agent's folder to another user, with all in it that was its previous owner's. */
MUST_CHECK bool install_change_folder_owner(const struct host *host, const char *path,
                                            const struct conf_owner *owner, struct fault *fault);

/* Returns whether this user has the access `mode` (R_OK, X_OK) to a path of the host. */
bool install_user_has_access(const struct host *host, const char *path,
                             const struct host_user *user, int mode);

/* Gives a file or folder this owner and mode, unless it is a symbolic or hard link. Returns true if
 * it has set them; false if they were right already, or on an error. */
bool install_set_rights(const struct host *host, const char *path, const struct conf_owner *owner);

/* Creates a system user with useradd(8), and looks it up. */
MUST_CHECK bool install_create_user(const struct host *host, const char *name, const char *home,
                                    struct host_user *user, struct fault *fault);

/* Switches this process to the user for good, inside the --root tree if there is one: for a child,
 * or a process about to exit. It gets the Engine socket's group if the service does. */
MUST_CHECK bool install_become(const struct host *host, const struct host_user *user,
                               const struct settings *settings);

/* Returns whether cosmovisor keeps its folders outside the node's home (DAEMON_HOME), and writes
 * their path. */
bool install_find_external_tree(const struct host *host, const struct host_node *node,
                                char tree[HOST_PATH_MAX]);
/* Checks that cosmovisor's folders exist, or that the node's binary is found to create them. */
MUST_CHECK bool install_check_cosmovisor_tree(const struct host *host, const struct host_node *node,
                                              struct fault *fault);
/* Creates cosmovisor's folders in the node's home, with the present binary as the first version, or
 * a link to them if they are elsewhere. Does nothing if they exist. */
MUST_CHECK bool install_cosmovisor_tree(const struct host *host, const struct host_node *node,
                                        const struct conf_owner *owner, bool *changed,
                                        struct fault *fault);

/* Copies the node's present version to `path`, for the owner of that folder. It is read with the
 * rights of the user who controls it. */
MUST_CHECK bool install_copy_current_binary(const struct host *host, const struct host_node *node,
                                            const char *path, struct fault *fault);

#endif
