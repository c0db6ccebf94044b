/* Tracks the node's container for node/driver/docker.c: its health, its image, and whether it has
 * exited. */
#ifndef STAGGER_NODE_DRIVER_CONTAINER_H
#define STAGGER_NODE_DRIVER_CONTAINER_H

#include "node/docker/pair.h"
#include "node/driver/exit_count.h"
#include "node/runtime/runtime.h"
#include "node/docker/inside.h"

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

/* Updates `container` from an inspection of the container `name`. With `ignores_check`, a pending
 * health check counts as passed, since a node without blocks might fail it. Returns true if the
 * container has exited by itself since the last call; `fall` then describes that. */
bool container_update(struct container *container, const char *name,
                      const struct docker_container *seen, bool ignores_check,
                      char fall[RUNTIME_TEXT_MAX]);

/* Returns how long the container gets to stop: docker.grace, or its own time if that is longer than
 * the default. */
int64_t container_find_grace_ms(const struct settings *settings,
                                const struct docker_container *seen);

/* Logs it if the stop that has just ended had to kill the node. */
void container_report_kill(struct runtime *runtime, const struct docker_seen *seen,
                           int64_t grace_ms);

/* Writes the image of a version: its id, or the tag for a plan's name. */
void container_name_image(const struct settings *settings, const char *version,
                          char image[DOCKER_IMAGE_MAX]);

/* Checks that a new container would have the node's data. It passes unless the Engine has shown the
 * opposite. */
MUST_CHECK bool container_check_keeps_data(const struct container *container,
                                           const struct settings *settings, struct fault *fault);

/* The next three are for commands outside of the agent, and wait for the Engine. */

/* Finds the node's binary in its image. `program` comes with what the container starts, or "".
 * docker.program replaces that, and the node's process or the agent's record completes it. */
MUST_CHECK bool container_find_program(const struct settings *settings, char *program, size_t room,
                                       struct fault *fault);

/* Checks that the agent could start the node again after a stop. It passes if the driver is a
 * different one, or the Engine does not show the container. `agent_dir` can be NULL. */
MUST_CHECK bool container_check_start(const struct settings *settings, const char *socket,
                                      const char *agent_dir, struct fault *fault);

/* Checks that the Engine's containers can use a folder of this host as its owner, which a rehearsal
 * needs. */
MUST_CHECK bool container_check_can_rehearse(const struct settings *settings, struct fault *fault);

/* Builds the command that runs a version's binary in a container like the node's. */
MUST_CHECK bool container_run_version(const struct container *container,
                                      const struct docker_inside *inside,
                                      const struct settings *settings, const char *version,
                                      struct runtime_beside *beside, struct fault *fault);

/* Does what runtime_find_volume_binary() says. `inside` has the path from the node's command
 * line. */
struct volume_binary container_find_volume_binary(const struct container *container,
                                                  struct docker_inside *inside);

#endif
