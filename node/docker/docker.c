#include "node/docker/docker.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/rpc/http.h"
#include "node/rpc/rpc.h"
#include "node/base/rights.h"

#define HOST "http://docker"
#define CONNECTIONS 4
#define GROUP_MAX 4096 /* bytes of an entry in the table of groups */

struct docker_call {
    struct docker *docker;
    struct docker_call **own;      /* the owner's */
    struct docker_request request; /* the body is spent */
    char path[DOCKER_PATH_MAX], url_text[DOCKER_PATH_MAX + 32];
    struct rpc_url url;
    char *body; /* NULL: none */
    struct rpc_transfer *transfer;
    bool asks_version; /* before the request itself */
    size_t line_size;
    bool line_skipped;
    char *line; /* DOCKER_LINE_MAX; of a stream */
    struct docker_call *next;
};

struct docker {
    const char *socket;
    struct rpc_http *http;
    struct docker_call *calls;
    uint32_t version; /* 0: not known */
};

/* --- what went wrong --- */

/* curl does not say what was wrong with the socket, so it is tried once more. */
static void explain_silence(const char *path, const char *error, struct fault *fault)
{
    RIGHTS_AS(0);
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat about;
    struct group group, *found = NULL;
    char memory[GROUP_MAX];
    int OPENED fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    if (stat(path, &about) != 0) {
        (void)fault_set(
            fault,
            "there is no socket %s (%s): start the Docker Engine (systemctl start docker), or "
            "set docker.socket",
            path, strerror(errno));
    } else if (!S_ISSOCK(about.st_mode)) {
        (void)fault_set(
            fault, "docker.socket: %s is not a socket; expected that of the Docker Engine", path);
    } else if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 ||
               (errno != ECONNREFUSED && errno != EACCES)) {
        (void)fault_set(fault, "no answer from the Docker Engine on %s: %s", path, error);
    } else if (errno == ECONNREFUSED) {
        (void)fault_set(
            fault, "nothing listens on %s: start the Docker Engine (systemctl start docker)", path);
    } else if (getgrgid_r(about.st_gid, &group, memory, sizeof memory, &found) == 0 && found) {
        (void)fault_set(fault,
                        "no permission for %s: it belongs to the group %s; add the agent's user to "
                        "it (usermod -aG %s USER) and start the agent again",
                        path, group.gr_name, group.gr_name);
    } else {
        (void)fault_set(fault, "no permission for %s: it belongs to the group with the number %ju",
                        path, (uintmax_t)about.st_gid);
    }
}

static void explain_refusal(const struct rpc_http_answer *answer, struct fault *fault)
{
    struct fault unused;
    json_t *body = rpc_parse(answer->body, answer->size, &unused);
    const char *message = json_string_value(json_object_get(body, "message"));
    if (message != NULL)
        (void)fault_set(fault, "docker says: %s", message);
    else
        (void)fault_set(fault, "docker answers with status %ld and no reason", answer->status);
    json_decref(body);
}

/* --- the API's version --- */

/* "1.41" is 41; 0 for what is none. */
static uint32_t read_version(const json_t *body)
{
    const char *text = in_text(body, "ApiVersion");
    char *end;
    if (strncmp(text, "1.", 2) != 0 || strspn(text + 2, "0123456789") > 3)
        return 0;
    unsigned long number = strtoul(text + 2, &end, 10);
    return *end == '\0' ? (uint32_t)number : 0;
}

static bool choose_version(struct docker *docker, const json_t *body, struct fault *fault)
{
    uint32_t newest = read_version(body);
    if (newest == 0)
        return fault_set(fault,
                         "what listens on %s does not say its API's version: is it the Docker "
                         "Engine? Set docker.socket",
                         docker->socket);
    if (newest < DOCKER_API_OLDEST)
        return fault_set(fault,
                         "the Docker Engine is too old: it has the API 1.%" PRIu32
                         ", and 1.%d is needed; upgrade it",
                         newest, DOCKER_API_OLDEST);
    docker->version = newest;
    return true;
}

/* --- streams --- */

static void end_line(struct docker_call *call)
{
    struct fault unused;
    json_t *object = NULL;
    if (!call->line_skipped && call->line_size > 0)
        object = rpc_parse(call->line, call->line_size, &unused);
    if (json_is_object(object))
        call->request.line(call->request.owner, object);
    json_decref(object);
    call->line_size = 0;
    call->line_skipped = false;
}

static void on_part(void *owner, void *subject, const char *bytes, size_t size)
{
    struct docker_call *call = subject;
    (void)owner;
    if (call->request.part != NULL) {
        call->request.part(call->request.owner, bytes, size);
        return;
    }
    for (size_t i = 0; i < size; i++) {
        if (bytes[i] == '\n')
            end_line(call);
        else if (call->line_size < DOCKER_LINE_MAX)
            call->line[call->line_size++] = bytes[i];
        else
            call->line_skipped = true;
    }
}

/* --- requests --- */

static bool is_stream(const struct docker_call *call)
{
    return call->request.line != NULL || call->request.part != NULL;
}

static void begin(struct docker_call *call)
{
    const struct docker *docker = call->docker;
    struct rpc_http_request request = {.url = &call->url, .method = "GET", .body = ""};
    call->url = (struct rpc_url){.text = call->url_text};
    call->asks_version = docker->version == 0;
    if (call->asks_version) {
        (void)snprintf(call->url_text, sizeof call->url_text, HOST "/version");
    } else {
        (void)snprintf(call->url_text, sizeof call->url_text, HOST "/v1.%" PRIu32 "%s",
                       docker->version, call->path);
        request.method = call->request.method == NULL ? "GET" : call->request.method;
        request.body = call->body == NULL ? "" : call->body;
        request.size = strlen(request.body);
        request.timeout_ms = call->request.timeout_ms;
        request.part = is_stream(call) ? on_part : NULL;
    }
    call->transfer = rpc_http_send(docker->http, &request, call);
}

/* --- the end of calls --- */

static void free_call(struct docker_call *call)
{
    free(call->body);
    free(call->line);
    free(call);
}

static void unlink_call(struct docker_call *call)
{
    struct docker_call **at = &call->docker->calls;
    while (*at != call)
        at = &(*at)->next;
    *at = call->next;
}

static void end_call(struct docker_call *call, const struct docker_reply *reply)
{
    unlink_call(call);
    *call->own = NULL;
    call->request.done(call->request.owner, reply);
    free_call(call);
}

void docker_cancel(struct docker_call **call_pointer)
{
    struct docker_call *call = *call_pointer;
    if (call == NULL)
        return;
    rpc_http_drop(call->docker->http, call->transfer);
    unlink_call(call);
    free_call(call);
    *call_pointer = NULL;
}

static void on_answer(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    struct docker *docker = owner;
    struct docker_call *call = subject;
    struct docker_reply reply = {.status = answer->status, .text = ""};
    struct fault fault;
    json_t *body = NULL;
    call->transfer = NULL;
    if (answer->is_outdated && answer->failure == RPC_FAILURE_TIMED_OUT && !is_stream(call)) {
        begin(call); /* the agent has not listened; at worst the Engine says that it is done */
        return;
    }
    reply.ok = (answer->status >= 200 && answer->status < 300) || answer->status == 304;
    if (answer->status == 0) {
        explain_silence(docker->socket, answer->error, &fault);
    } else if (!reply.ok) {
        explain_refusal(answer, &fault);
    } else if (answer->size > 0 && answer->status != 304 &&
               (call->asks_version || !is_stream(call))) {
        reply.body = body = rpc_parse(answer->body, answer->size, &fault);
        reply.ok = body != NULL;
        if (!reply.ok)
            (void)fault_within(&fault, "the Docker Engine's answer cannot be read");
    }
    if (reply.ok && call->asks_version) {
        reply.ok = choose_version(docker, body, &fault);
        json_decref(body);
        reply.body = body = NULL;
        if (reply.ok) {
            begin(call);
            return;
        }
    }
    if (!reply.ok) {
        reply.text = fault.text;
        if (answer->status == 0 || answer->status == 400) /* 400 is also "too new", "too old" */
            docker->version = 0;
    }
    end_call(call, &reply);
    json_decref(body);
}

static struct docker_call *add_call(struct docker *docker, struct docker_call **own,
                                    const struct docker_request *request)
{
    docker_cancel(own);
    struct docker_call *call = *own = calloc(1, sizeof *call);
    assert(call != NULL);
    call->docker = docker;
    call->own = own;
    call->request = *request;
    if (request->body != NULL) {
        call->body = json_dumps(request->body, JSON_COMPACT);
        assert(call->body != NULL);
        json_decref(request->body);
        call->request.body = NULL;
    }
    if (request->line != NULL) {
        call->line = malloc(DOCKER_LINE_MAX);
        assert(call->line != NULL);
    }
    call->next = docker->calls;
    docker->calls = call;
    return call;
}

void docker_send(struct docker *docker, struct docker_call **own,
                 const struct docker_request *request, const char *path, ...)
{
    struct docker_call *call = add_call(docker, own, request);
    va_list arguments;
    va_start(arguments, path);
    int size = vsnprintf(call->path, sizeof call->path, path, arguments);
    va_end(arguments);
    assert(size > 0 && size < DOCKER_PATH_MAX);
    begin(call);
}

/* --- life --- */

bool docker_socket_check(const char *socket, struct fault *fault)
{
    return strlen(socket) < DOCKER_SOCKET_MAX ||
           fault_set(fault,
                     "docker.socket: is longer than %d bytes, which a socket's path can have",
                     DOCKER_SOCKET_MAX - 1);
}

struct docker *docker_create(zloop_t *loop, const char *socket, int64_t timeout_ms,
                             struct fault *fault)
{
    if (!docker_socket_check(socket, fault))
        return NULL;
    struct docker *docker = calloc(1, sizeof *docker);
    assert(docker != NULL);
    struct rpc_http_config config = {
        .unix_socket = socket,
        .timeout_ms = timeout_ms > 0 ? timeout_ms : DOCKER_TIMEOUT_MS,
        .reply_max = DOCKER_REPLY_MAX,
        .in_flight_max = CONNECTIONS,
    };
    docker->socket = socket;
    docker->http = rpc_http_create(loop, &config, on_answer, docker);
    return docker;
}

void docker_destroy(struct docker **docker_pointer)
{
    struct docker *docker = *docker_pointer;
    if (docker == NULL)
        return;
    rpc_http_destroy(&docker->http); /* before the texts that it sends */
    while (docker->calls != NULL) {
        struct docker_call *call = docker->calls;
        unlink_call(call);
        free_call(call);
    }
    free(docker);
    *docker_pointer = NULL;
}

bool docker_escape(const char *text, char *out, size_t room)
{
    size_t at = (size_t)snprintf(out, room, "%s", "");
    for (; *text != '\0' && at < room; text++) {
        unsigned char byte = (unsigned char)*text;
        bool plain = isalnum(byte) || strchr("-_.~/:@", byte) != NULL;
        at += (size_t)snprintf(out + at, room - at, plain ? "%c" : "%%%02X", byte);
    }
    return at < room;
}
