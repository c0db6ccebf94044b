/* Finds out whether the version that is prepared for an upgrade is the very one that runs, as when
 * it was built before `git checkout`. That is right for some plans, so it only leads to a warning.
 * What cannot be seen counts as different. */
#ifndef STAGGER_NODE_BINARY_UNCHANGED_H
#define STAGGER_NODE_BINARY_UNCHANGED_H

#include <czmq.h>

#include "node/docker/pair.h"
#include "node/home/cosmovisor.h"

#define UNCHANGED_WARNING                                                                          \
    "the new version is the same as the one that runs now, which is right only if this upgrade "   \
    "needs no new build"

/* Returns whether the file FOLDER/bin/NAME has the bytes of the running process or of the current
 * version, and brings no library that the current version lacks. Of a script, all files in its
 * folder count. It reads the files until they differ. */
bool unchanged_matches_binary(const struct cosmovisor *tree, const char *binary);

struct unchanged_image {
    bool is_known;          /* the Engine has answered, and has the node's container */
    char id[DOCKER_ID_MAX]; /* "": it is not on this host */
    bool is_running;
    char running_id[DOCKER_ID_MAX]; /* of the container's image */
    char program[200];              /* what the container starts; "" if a script does that */
};

/* Asks the Docker Engine about an image and the node's container, and waits for the answer. */
struct unchanged_image unchanged_ask_engine(const struct settings *settings, const char *image);

/* --- for the agent, which calls one of the two poll functions about once a second --- */

struct unchanged_watch;

/* The loop and the settings are borrowed. */
struct unchanged_watch *unchanged_create_watch(zloop_t *loop, const struct settings *settings);
void unchanged_destroy_watch(struct unchanged_watch **watch);

/* Compares version `name` of the tree, if a file has changed. `tree` can be NULL, and `name` "". */
void unchanged_poll_binary(struct unchanged_watch *watch, const struct cosmovisor *tree,
                           const char *name);

/* Compares this image with that of the node's container, from time to time. */
void unchanged_poll_image(struct unchanged_watch *watch, const char *image);

/* Returns the id that this image has had at the latest comparison, or "". `watch` can be NULL. */
const char *unchanged_get_image_id(const struct unchanged_watch *watch);

/* Returns the result of the latest comparison. `watch` can be NULL. */
bool unchanged_has_match(const struct unchanged_watch *watch);

#endif
