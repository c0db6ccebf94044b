/* Asks the Docker Engine and waits for its answer. That is for commands. The agent waits only to
 * judge a typed request, and then briefly. */
#ifndef STAGGER_NODE_DOCKER_QUERY_H
#define STAGGER_NODE_DOCKER_QUERY_H

#include <jansson.h>
#include <stdint.h>

/* How long the agent waits for one answer. Its loop is blocked in that time, and a command gives
 * up on a silent agent after 13 seconds. */
#define DOCKER_AGENT_PATIENCE_MS 3000
#define DOCKER_COMMAND_PATIENCE_MS 10000

/* Returns the Engine's answer to a GET (json_decref), or NULL if there is none. */
json_t *docker_query_path(const char *socket, const char *path);

/* Returns the Engine's description of a container (json_decref), or NULL. */
json_t *docker_query_container(const char *socket, const char *name);

/* Does the same, and gives up after this time. */
json_t *docker_query_container_within(const char *socket, const char *name, int64_t patience_ms);

#endif
