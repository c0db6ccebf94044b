/* Sends one request to the Docker Engine on an event loop of its own (query.h). */
#include "node/docker/query.h"

#include <assert.h>
#include <stdio.h>

#include "node/base/wake.h"
#include "node/docker/docker.h"
#include "node/docker/look.h"

struct query {
    zloop_t *loop;
    json_t *body;
};

static void on_replied(void *owner, const struct docker_reply *reply)
{
    struct query *query = owner;
    query->body = reply->ok ? json_incref(reply->body) : NULL;
    zloop_timer(query->loop, 1, 1, loop_end, NULL);
}

static json_t *query_path(const char *socket, const char *path, int64_t patience_ms)
{
    struct query query = {.loop = zloop_new()};
    const struct docker_request request = {.owner = &query, .done = on_replied};
    struct docker_call *call = NULL;
    struct fault unused;
    assert(query.loop);
    struct docker *docker = docker_create(query.loop, socket, patience_ms, &unused);
    if (docker) {
        docker_send(docker, &call, &request, "%s", path);
        zloop_start(query.loop);
    }
    docker_destroy(&docker);
    zloop_destroy(&query.loop);
    return query.body;
}

json_t *docker_query_path(const char *socket, const char *path)
{
    return query_path(socket, path, DOCKER_COMMAND_PATIENCE_MS);
}

json_t *docker_query_container(const char *socket, const char *name)
{
    return docker_query_container_within(socket, name, DOCKER_COMMAND_PATIENCE_MS);
}

json_t *docker_query_container_within(const char *socket, const char *name, int64_t patience_ms)
{
    char path[DOCKER_PATH_MAX];
    if (!docker_name_is_valid(name))
        return NULL;
    (void)snprintf(path, sizeof path, "/containers/%s/json", name);
    return query_path(socket, path, patience_ms);
}
