/* Asks the Docker Engine and waits for its answer. That is for commands; the agent never waits. */
#ifndef STAGGER_NODE_DOCKER_QUERY_H
#define STAGGER_NODE_DOCKER_QUERY_H

#include <jansson.h>

/* Returns the Engine's answer to a GET (json_decref), or NULL if there is none. */
json_t *docker_query_path(const char *socket, const char *path);

/* Returns the Engine's description of a container (json_decref), or NULL. */
json_t *docker_query_container(const char *socket, const char *name);

#endif
