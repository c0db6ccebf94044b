/* Runs a binary that exists only in an image, for a test. Once an image is added under a name, the
 * functions of program.h take that name in place of a binary's path.
 *
 *     the container has      the run's folder at its path on this host, and that folder's user
 *     it does not have       a network but its own loopback, the node's mounts, or the Engine's socket
 *
 * So it is a sandbox too, and is safe for an image that the operator has not accepted. One
 * container runs at a time. Call these functions in a worker (scratch.h), or before it. */
#ifndef STAGGER_NODE_GENESIS_PROGRAM_IMAGE_H
#define STAGGER_NODE_GENESIS_PROGRAM_IMAGE_H

#include <stdbool.h>

/* All strings are borrowed until the process exits. */
struct program_engine {
    const char *client;      /* "docker" or "podman" */
    const char *host_option; /* with which that takes the socket */
    const char *socket;      /* of the Engine */
    const char *entrypoint;  /* the binary, as the images have it */
    const char *container;   /* a name that only this node's tests use */
};

void program_image_use_engine(const struct program_engine *engine);

/* Lets `name` stand for the binary in this image. At most two can be added. */
void program_image_add(const char *name, const char *image);
bool program_image_is_added(const char *name);

/* Returns the client's command that runs `argv`, whose first word is such a name, in `folder`. It
 * is valid until the next call. */
const char *const *program_image_build_command(const char *const *argv, const char *folder);

/* Removes the container, even one that an earlier process has left. Killing the client would leave
 * it running. Does nothing without an engine. */
void program_image_remove_container(void);

/* Removes from the folder of the latest command all that is neither a file nor a folder. Call it
 * once the container has ended, so that no link of its making is ever followed on this host. */
void program_image_remove_links(void);

#endif
