/* Compares the image of a container with the one that Docker Compose's files give it. For
 * `stagger check`.
 *
 *     the Engine: the container's image and labels --> docker compose -p PROJECT -f FILE config --> the service's image
 */
#ifndef STAGGER_NODE_DOCKER_COMPOSE_FILE_H
#define STAGGER_NODE_DOCKER_COMPOSE_FILE_H

#include "node/docker/pair.h"

struct compose_file {
    /* the container's image, by the name that it was created with */
    char running[DOCKER_IMAGE_MAX];
    /* what `docker compose up` would use; "": Compose does not tell */
    char written[DOCKER_IMAGE_MAX];
    char unexpanded[DOCKER_IMAGE_MAX]; /* the same, with its variables */
};

/* Fills in `file`, with the rights of the calling user, and waits for the Engine and for Compose.
 * Returns false if the container is not seen to belong to Compose. */
bool compose_file_read(const char *socket, const char *container, struct compose_file *file);

#endif
