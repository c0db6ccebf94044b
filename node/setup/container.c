/* Discovers nodes in containers by asking the Docker Engine.
 *
 *     GET /containers/json?all=1 --> each: GET /containers/ID/json --> its command line, variables, mounts, ports
 *                                          GET /containers/ID/top  --> what runs in it, where the command is no node's
 *
 * The node's home is looked at where the host has it: on a volume or a folder that is mounted.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "node/docker/docker.h"
#include "node/setup/program.h"
#include "node/setup/shell_words.h"
#include "node/home/databases.h"

#define TIMEOUT_MS 10000
#define RPC_PORT "26657" /* CometBFT's own */
#define REPLACED ".stagger-previous"

struct engine {
    const struct host *host;
    zloop_t *loop;
    struct docker *docker;
    json_t *body;       /* of the latest reply; NULL: there is none */
    char *fault;        /* FAULT_MAX */
    const char *podman; /* its socket; NULL: Docker's */
};

/* Ends the event loop, so that query_engine() returns. */
static int on_leave_timer(zloop_t *loop, int timer, void *owner)
{
    (void)loop;
    (void)timer;
    (void)owner;
    return -1;
}

/* Stores the body of the Engine's reply, or its error, and schedules the end of the event loop. */
static void on_engine_replied(void *owner, const struct docker_reply *reply)
{
    struct engine *engine = owner;
    engine->body = reply->ok ? json_incref(reply->body) : NULL;
    if (!reply->ok)
        snprintf(engine->fault, FAULT_MAX, "%s", reply->text);
    zloop_timer(engine->loop, 1, 1, on_leave_timer, NULL);
}

/* Sends a GET to the Docker Engine and waits. Returns the reply's body (json_decref), or NULL with
 * the engine's fault. */
static json_t *query_engine(struct engine *engine, const char *path)
{
    const struct docker_request request = {.owner = engine, .done = on_engine_replied};
    struct docker_call *call = NULL;
    docker_send(engine->docker, &call, &request, "%s", path);
    zloop_start(engine->loop);
    return engine->body;
}

/* --- one container --- */

static const json_t *get_nested_value(const json_t *object, const char *one, const char *two)
{
    return json_object_get(json_object_get(object, one), two);
}

/* Writes the URL at which the host reaches the RPC that listens on `listens` inside the container;
 * "" if that port is not published. `about` is the output of `docker inspect`. */
static void find_published_url(const json_t *about, const char *listens, char out[HOST_WORD_MAX])
{
    const char *colon = strrchr(listens, ':');
    char name[32];
    snprintf(name, sizeof name, "%.10s/tcp", colon ? colon + 1 : RPC_PORT);
    const json_t *ports =
        json_object_get(get_nested_value(about, "NetworkSettings", "Ports"), name);
    if (json_array_size(ports) == 0) /* it is stopped */
        ports = json_object_get(get_nested_value(about, "HostConfig", "PortBindings"), name);
    const json_t *first = json_array_get(ports, 0);
    const char *host = in_text(first, "HostIp"), *port = in_text(first, "HostPort");
    *out = '\0';
    if (!*port)
        return;
    bool all = !*host || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
    snprintf(out, HOST_WORD_MAX,
             strchr(host, ':') && !all ? "http://[%.60s]:%.10s" : "http://%.60s:%.10s",
             all ? "127.0.0.1" : host, port);
}

/* Looks for a node among the container's processes, for an entry point that starts the node later.
 * Returns whether it has found one. */
static bool find_node_process(struct engine *engine, const struct host *host, const char *id,
                              struct host_node *node)
{
    char path[DOCKER_PATH_MAX];
    snprintf(path, sizeof path, "/containers/%.80s/top", id);
    json_t *top = node->runs ? query_engine(engine, path) : NULL;
    const json_t *process;
    size_t index;
    bool found = false;
    json_array_foreach(json_object_get(top, "Processes"), index, process)
    {
        json_t *words = words_split(in_list(process, json_array_size(process) - 1));
        found = found || program_find_node(host, words, node->environment, node);
        json_decref(words);
    }
    json_decref(top);
    return found;
}

/* Returns the container's command line as a new array of words. */
static json_t *get_container_command(const json_t *about)
{
    json_t *words = json_array();
    assert(words);
    words_add(words, in_text(about, "Path"));
    (void)json_array_extend(words, json_object_get(about, "Args"));
    return words;
}

/* Replaces the node's home in the container by its path on the host; "" if it is not mounted. */
static void map_home_to_host(const struct host *container, struct host_node *node)
{
    char path[HOST_PATH_MAX];
    size_t root = strlen(container->outside->root);
    host_resolve_path(container, node->home, path);
    if (!host_has_path(container, node->home)) { /* in the container's own layer */
        *node->home = '\0';
        return;
    }
    bool within = strncmp(path, container->outside->root, root) == 0;
    snprintf(node->home, sizeof node->home, "%s", path + (within ? root : 0));
}

/* Looks for a node's home among the mounts of a container in which the node is not started yet. The
 * Engine lists mounts in no order, so of several homes the longest path wins, and then the first in
 * the alphabet. */
static bool find_mounted_home(const struct host *container, struct host_node *node)
{
    char config[HOST_PATH_MAX];
    const char *best = "";
    const json_t *mount;
    size_t index;
    json_array_foreach(container->mounts, index, mount)
    {
        const char *path = in_text(mount, "Destination");
        bool is_better =
            strlen(path) > strlen(best) || (strlen(path) == strlen(best) && strcmp(path, best) < 0);
        snprintf(config, sizeof config, "%.4000s/config/config.toml", path);
        if (is_better && host_has_path(container, config))
            best = path;
    }
    snprintf(node->home, sizeof node->home, "%s", best);
    return node_home_read(container, node);
}

/* Returns whether one of the container's processes holds the node's databases. */
static bool holds_databases(struct engine *engine, const json_t *about,
                            const struct host_node *node)
{
    char home[HOST_PATH_MAX], path[DOCKER_PATH_MAX];
    const json_t *process;
    size_t index;
    host_resolve_path(engine->host, node->home, home);
    int holder = node->runs && *node->home ? databases_find_holder(home) : 0;
    bool holds =
        holder > 0 && holder == json_integer_value(get_nested_value(about, "State", "Pid"));
    snprintf(path, sizeof path, "/containers/%.80s/top", in_text(about, "Id"));
    json_t *top = holder > 0 && !holds ? query_engine(engine, path) : NULL;
    json_array_foreach(json_object_get(top, "Processes"), index, process)
    {
        holds = holds || strtol(in_list(process, 1), NULL, 10) == holder;
    }
    json_decref(top);
    return holds;
}

/* Rates a container among those that mount one home. Each sign outweighs all that follow it. */
static unsigned rate_likeness(struct engine *engine, const json_t *about,
                              const struct host_node *node)
{
    const bool signs[] = {holds_databases(engine, about, node), json_array_size(node->args) > 0,
                          *node->rpc != '\0', node->runs};
    unsigned likeness = 0;
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        likeness = 2 * likeness + signs[i];
    return likeness;
}

/* Adds the node in the inspected container `about` to `nodes`, if it has one. */
static void add_container_node(struct engine *engine, const json_t *about, struct host_nodes *nodes)
{
    const struct host container = {
        .root_fd = -1, .outside = engine->host, .mounts = json_object_get(about, "Mounts")};
    struct host_node node = {.keeper = KEEPER_CONTAINER, .engine = engine->podman};
    const char *name = in_text(about, "Name");
    const json_t *labels = get_nested_value(about, "Config", "Labels");
    json_t *words = get_container_command(about);
    node.environment = json_object();
    assert(node.environment);
    node.runs = json_is_true(get_nested_value(about, "State", "Running"));
    snprintf(node.container, sizeof node.container, "%s", name + (*name == '/'));
    snprintf(node.service, sizeof node.service, "%s",
             in_text(labels, "com.docker.compose.service"));
    words_assign_all(node.environment, get_nested_value(about, "Config", "Env"));
    bool found = program_find_node(&container, words, node.environment, &node) ||
                 find_node_process(engine, &container, in_text(about, "Id"), &node);
    json_decref(words);
    const char *folder = in_text(json_object_get(about, "Config"), "WorkingDir");
    if (found ? !node_find_home(&container, folder, NULL, &node)
              : !find_mounted_home(&container, &node)) {
        host_node_clear(&node);
        return;
    }
    if (strcmp(in_text(json_object_get(about, "HostConfig"), "NetworkMode"), "host") != 0)
        find_published_url(about, node.listens, node.rpc);
    if (*node.home)
        map_home_to_host(&container, &node);
    node.likeness = rate_likeness(engine, about, &node);
    host_nodes_add(engine->host, nodes, &node);
}

void host_add_container_nodes(const struct host *host, const char *socket, struct host_nodes *nodes)
{
    struct engine engine = {.host = host,
                            .fault = nodes->docker,
                            .podman = strcmp(socket, HOST_PODMAN) == 0 ? HOST_PODMAN : NULL};
    char place[HOST_PATH_MAX], path[DOCKER_PATH_MAX];
    struct stat about;
    struct fault fault;
    const json_t *one;
    size_t index;
    host_resolve_path(host, socket, place);
    if (stat(place, &about) != 0)
        return;
    zsys_handler_set(NULL); /* Ctrl-C ends the command */
    engine.loop = zloop_new();
    assert(engine.loop);
    engine.docker = docker_create(engine.loop, place, TIMEOUT_MS, &fault);
    json_t *list = engine.docker ? query_engine(&engine, "/containers/json?all=1") : NULL;
    if (!engine.docker)
        snprintf(nodes->docker, sizeof nodes->docker, "%s", fault.text);
    json_array_foreach(list, index, one)
    {
        snprintf(path, sizeof path, "/containers/%.80s/json", in_text(one, "Id"));
        json_t *whole = query_engine(&engine, path);
        const char *name = in_text(whole, "Name");
        size_t length = strlen(name), end = strlen(REPLACED);
        if (whole && (length <= end || strcmp(name + length - end, REPLACED) != 0))
            add_container_node(&engine, whole, nodes);
        json_decref(whole);
    }
    json_decref(list);
    docker_destroy(&engine.docker);
    zloop_destroy(&engine.loop);
}
