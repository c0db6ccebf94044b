/* Tracks the node's container for node/driver/docker.c: its health, its image, and whether it has exited. */
#ifndef STAGGER_NODE_DRIVER_CONTAINER_H
#define STAGGER_NODE_DRIVER_CONTAINER_H

#include "node/docker/pair.h"
#include "node/driver/exit_count.h"
#include "node/runtime/runtime.h"

struct container {
    enum runtime_health health;
    char text[RUNTIME_TEXT_MAX]; /* why: one line */
    char installed[RUNTIME_TARGET_MAX];
    struct docker_container seen; /* the latest that was there */
    struct exit_count falls;
    bool has_exited; /* by itself, and it does not run again yet */
};

/* Checks that docker.container is set to a valid container name. */
MUST_CHECK bool container_check_name(const struct settings *settings, struct fault *fault);

/* Updates `container` from an inspection of the container `name`. With `ignores_check`, a pending health check counts as passed, since a
 * node without blocks might fail it. Returns true if the container has exited by itself since the last call; `fall` then describes that. */
bool container_update(struct container *container, const char *name,
                      const struct docker_container *seen, bool ignores_check,
                      char fall[RUNTIME_TEXT_MAX]);

#endif
