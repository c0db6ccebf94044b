/* Compares the image of a container with the one that Docker Compose's files give it.
 *
 *     the Engine: the container's image and labels --> docker compose -p PROJECT -f FILE config --> the service's image
 */
#ifndef STAGGER_NODE_DOCKER_COMPOSE_FILE_H
#define STAGGER_NODE_DOCKER_COMPOSE_FILE_H

#include "node/docker/compose_override.h"
#include "node/docker/pair.h"

struct compose_file {
    /* the container's image, by the name that it was created with */
    char running[DOCKER_IMAGE_MAX];
    /* what `docker compose up` would use; "": Compose does not tell */
    char written[DOCKER_IMAGE_MAX];
    char unexpanded[DOCKER_IMAGE_MAX]; /* the same, with its variables */
    struct compose_override override;
};

/* Fills in `running` and `override` for a container as the Engine describes it. Returns false if
 * that is not seen to belong to Compose. */
bool compose_file_find(const json_t *container, struct compose_file *file);

/* Fills in the rest, with the rights of the calling user, and waits for Compose. */
void compose_file_read(const char *socket, const json_t *container, struct compose_file *file);

/* Fills in only `unexpanded`, for a project without our override file. It stays "" if Compose takes
 * longer than this. */
void compose_file_read_unexpanded(const char *socket, const json_t *container, int64_t patience_ms,
                                  struct compose_file *file);

#endif
