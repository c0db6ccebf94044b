/* Keeps the image that the agent has installed in an override file of the node's Compose project.
 * Compose reads that file by itself, so `docker compose up` does not bring the old image back.
 *
 *     stagger setup      creates compose.override.yaml next to compose.yaml, for the agent's user
 *     the driver docker  writes the image there whenever it installs or restores one
 *
 * Until then the file only names the service, without which Compose 1 refuses the project. A file
 * without COMPOSE_OVERRIDE_MARK is the operator's, and is never changed. */
#ifndef STAGGER_NODE_DOCKER_COMPOSE_OVERRIDE_H
#define STAGGER_NODE_DOCKER_COMPOSE_OVERRIDE_H

#include <jansson.h>
#include <limits.h>

#include "proto/base/fault.h"

#define COMPOSE_OVERRIDE_MARK "# Written by `stagger setup`"
#define COMPOSE_OVERRIDE_TEXT_MAX 1000

enum compose_override_state {
    COMPOSE_OVERRIDE_UNREAD, /* Compose would not read one, or the operator has one */
    COMPOSE_OVERRIDE_MISSING,
    COMPOSE_OVERRIDE_OURS,
};

struct compose_override {
    enum compose_override_state state;
    char path[PATH_MAX]; /* on the host */
};

/* Finds the override file for a container as the Engine describes it. `root` is the folder below
 * which this process sees the host's files, usually "". */
struct compose_override compose_override_find(const json_t *container, const char *root);

/* Writes the file's text and returns it. With `pins` that has the container's image. */
const char *compose_override_format(const json_t *container, bool pins,
                                    char text[COMPOSE_OVERRIDE_TEXT_MAX]);

/* Writes the container's image into its override file, if `setup` has created one. */
MUST_CHECK bool compose_override_pin_image(const json_t *container, struct fault *fault);

/* Names the service in an override file that has none, as 0.8.0 has written it. Returns whether it
 * has changed the file. */
bool compose_override_name_service(const json_t *container, const char *root);

#endif
