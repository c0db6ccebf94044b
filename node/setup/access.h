/* How `stagger setup`, which is root, gets at a file of the host: with the rights of the user who decides what the path leads to
 * (node/base/rights.h), or of the user who has named the path (host.reader).
 *
 *     WAY_ENTER(way, host, path);       to the end of the block this thread is that user, and way.path is what to open
 *
 * The user's folder can lie below one that the user cannot enter here, as in an image or a volume of Docker. The way then starts at a
 * descriptor of that folder.
 */
#ifndef STAGGER_NODE_SETUP_ACCESS_H
#define STAGGER_NODE_SETUP_ACCESS_H

#include "node/setup/host.h"

struct way {
    char path[HOST_PATH_MAX];
    struct rights_owner user;
    int start; /* owned; -1: none is needed */
};

/* Returns the path to open for a file of the host, and the user whose rights apply. `host` can be
 * NULL: this host. */
struct way way_find(const struct host *host, const char *path);
void way_close(const struct way *way);

#define WAY_ENTER(name, host, path)                                                                \
    const struct way name __attribute__((cleanup(way_close))) = way_find(host, path);              \
    RIGHTS_OF((name).user)

/* Returns rights_find_controller() of a path of the host, whose links lead to the host's files. */
struct rights_owner way_find_controller(const struct host *host, const char *path);

/* Opens a regular file for reading; -1 if that fails. */
int way_open_file(const struct host *host, const char *path);

/* Opens the folder in which `path` lies, to make or change an entry without following links; -1 with a fault. *writer is as whom to do
 * that: root, unless a user has led us to a folder that is not that user's. */
int way_open_parent(const struct host *host, const char *path, struct rights_owner *writer,
                    struct fault *fault);

#endif
