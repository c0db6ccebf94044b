/* Lets `stagger setup`, which is root, open a file of the host with the rights of the user who
 * decides what the path leads to (node/base/rights.h), or of the user who has named the path
 * (host.reader).
 *
 *     ACCESS_ENTER(resolved, host, path);       to the end of the block this thread is that user, and resolved.path is what to open
 *
 * The user's folder can lie below one that the user cannot enter here, as in an image or a volume
 * of Docker. The path then starts at a descriptor of that folder.
 */
#ifndef STAGGER_NODE_SETUP_ACCESS_H
#define STAGGER_NODE_SETUP_ACCESS_H

#include "node/setup/host.h"

struct access_path {
    char path[HOST_PATH_MAX];
    struct rights_owner user;
    int start; /* owned; -1: none is needed */
};

/* Returns the path to open for a file of the host, and the user with whose rights to open it.
 * `host` can be NULL: this host. Release the result with access_close_path(). */
struct access_path access_find_path(const struct host *host, const char *path);

/* Closes the descriptor at which the path starts, if it has one. */
void access_close_path(const struct access_path *resolved);

#define ACCESS_ENTER(name, host, path)                                                             \
    const struct access_path name __attribute__((cleanup(access_close_path))) =                    \
        access_find_path(host, path);                                                              \
    RIGHTS_OF((name).user)

/* Returns the user who controls a path of the host, like rights_find_controller(), with links
 * resolved within the host. */
struct rights_owner access_find_controller(const struct host *host, const char *path);

/* Opens a regular file of the host for reading, with the rights of the user who controls its path.
 * Returns -1 if that fails. */
int access_open_file(const struct host *host, const char *path);

/* Opens the folder that holds `path`, to create or change an entry without following links. Returns
 * -1 with a fault. Sets *writer to the user to do that as: root, unless a user controls the path
 * and it leads to someone else's folder. */
int access_open_parent(const struct host *host, const char *path, struct rights_owner *writer,
                       struct fault *fault);

#endif
