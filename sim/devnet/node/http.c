#include "sim/devnet/node/http.h"

#include <assert.h>
#include <errno.h>
#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "sim/devnet/dir.h"

#define TURNS_MAX 8 /* of the server, before others of the loop get theirs */
#define FLOOD_MIN (16 * DEVNET_HTTP_BODY_MAX)
#define CONNECTION_MEMORY ((size_t)96 << 10) /* bounds the address and headers; touched when used */

struct devnet_http {
    zloop_t *loop;
    struct MHD_Daemon *daemon;
    zmq_pollitem_t poll;
    int timer; /* -1: none */
    int64_t timer_ms;
    devnet_http_handler *handler;
    void *context;
    bool stopping; /* nobody is there to handle anything */
};

struct devnet_exchange {
    struct devnet_http *http;
    struct MHD_Connection *connection;
    char *body;
    size_t size, room;
    bool too_large, handled, waits;
    struct MHD_Response *response; /* given while nobody could take it */
    unsigned status;
};

static void run(struct devnet_http *http);

/* --- the loop --- */

static int on_timer(zloop_t *loop, int timer, void *context)
{
    struct devnet_http *http = context;
    (void)loop;
    (void)timer;
    http->timer = -1;
    run(http);
    return 0;
}

static int on_event(zloop_t *loop, zmq_pollitem_t *item, void *context)
{
    (void)loop;
    (void)item;
    run(context);
    return 0;
}

static void arm(struct devnet_http *http, uint64_t ms)
{
    int64_t due_ms = zclock_mono() + (int64_t)ms;
    if (http->timer >= 0) {
        if (http->timer_ms <= due_ms)
            return;
        zloop_timer_end(http->loop, http->timer);
    }
    http->timer = zloop_timer(http->loop, ms ? (size_t)ms : 1, 1, on_timer, http);
    http->timer_ms = due_ms;
}

/* Serves what is ready. What goes on longer than a few turns comes back through the timer. */
static void run(struct devnet_http *http)
{
    MHD_UNSIGNED_LONG_LONG ms = 0;
    for (int turn = 0; turn < TURNS_MAX; turn++) {
        (void)MHD_run(http->daemon);
        if (MHD_get_timeout(http->daemon, &ms) != MHD_YES)
            return;
        if (ms > 0)
            break;
    }
    arm(http, ms);
}

/* --- answers --- */

static struct MHD_Response *make_response(const char *type, char *body)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(strlen(body), body, MHD_RESPMEM_MUST_FREE);
    if (!response)
        free(body);
    else
        (void)MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    return response;
}

void devnet_exchange_answer(struct devnet_exchange *exchange, unsigned status, const char *type,
                            char *body)
{
    assert(!exchange->response);
    exchange->status = body ? status : MHD_HTTP_INTERNAL_SERVER_ERROR;
    exchange->response =
        body ? make_response(type, body)
             : MHD_create_response_from_buffer(0, (void *)(uintptr_t) "", MHD_RESPMEM_PERSISTENT);
    if (!exchange->waits)
        return; /* the handler is still at work, its caller takes the answer */
    exchange->waits = false;
    MHD_resume_connection(exchange->connection);
    arm(exchange->http, 0);
}

const char *devnet_exchange_param(struct devnet_exchange *exchange, const char *name)
{
    return MHD_lookup_connection_value(exchange->connection, MHD_GET_ARGUMENT_KIND, name);
}

static enum MHD_Result send_answer(struct devnet_exchange *exchange)
{
    enum MHD_Result queued =
        MHD_queue_response(exchange->connection, exchange->status, exchange->response);
    MHD_destroy_response(exchange->response);
    exchange->response = NULL;
    return queued;
}

/* --- requests --- */

static void keep_body(struct devnet_exchange *exchange, const char *bytes, size_t size)
{
    if (exchange->too_large || size > DEVNET_HTTP_BODY_MAX - exchange->size) {
        exchange->too_large = true;
        return;
    }
    if (exchange->size + size + 1 > exchange->room) {
        exchange->room = (exchange->size + size + 1) * 2;
        exchange->body = realloc(exchange->body, exchange->room);
        assert(exchange->body);
    }
    memcpy(exchange->body + exchange->size, bytes, size);
    exchange->size += size;
    exchange->body[exchange->size] = '\0';
}

static enum MHD_Result handle(struct devnet_exchange *exchange, const char *path)
{
    struct devnet_request request = {
        .path = path,
        .body = exchange->body && !exchange->too_large ? exchange->body : "",
        .size = exchange->too_large ? 0 : exchange->size,
        .too_large = exchange->too_large,
    };
    exchange->handled = true;
    if (exchange->http->stopping)
        return MHD_NO; /* a real node closes the connection too; a 503 would make clients wait */
    exchange->http->handler(exchange->http->context, &request, exchange);
    free(exchange->body);
    exchange->body = NULL;
    if (exchange->response)
        return send_answer(exchange);
    exchange->waits = true;
    MHD_suspend_connection(exchange->connection);
    return MHD_YES;
}

/* A client that is still sending misses its answer when the connection is closed on it, so what is too large is read
 * to its end; but not when it is far too large. */
static bool announces_flood(struct MHD_Connection *connection)
{
    const char *length =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_CONTENT_LENGTH);
    return length && strtoull(length, NULL, 10) > FLOOD_MIN;
}

static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
                                  const char *path, const char *method, const char *version,
                                  const char *bytes, size_t *size, void **slot)
{
    struct devnet_exchange *exchange = *slot;
    (void)method;
    (void)version;
    if (!exchange) {
        *slot = exchange = array_new(1, sizeof *exchange);
        exchange->http = context;
        exchange->connection = connection;
        exchange->too_large = announces_flood(connection);
        return exchange->too_large ? handle(exchange, path) : MHD_YES;
    }
    if (exchange->handled) /* it waited for its answer */
        return exchange->response ? send_answer(exchange) : MHD_NO;
    if (*size > 0) {
        keep_body(exchange, bytes, *size);
        *size = 0;
        return MHD_YES;
    }
    return handle(exchange, path);
}

static void on_end(void *context, struct MHD_Connection *connection, void **slot,
                   enum MHD_RequestTerminationCode code)
{
    struct devnet_exchange *exchange = *slot;
    (void)context;
    (void)connection;
    (void)code;
    if (!exchange)
        return;
    if (exchange->response)
        MHD_destroy_response(exchange->response);
    free(exchange->body);
    free(exchange);
    *slot = NULL;
}

/* --- start and stop --- */

static struct MHD_Daemon *start_daemon(struct devnet_http *http, int file)
{
    return MHD_start_daemon(MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL, on_request,
                            http, MHD_OPTION_LISTEN_SOCKET, file, MHD_OPTION_NOTIFY_COMPLETED,
                            on_end, http, MHD_OPTION_CONNECTION_LIMIT,
                            (unsigned)DEVNET_HTTP_CONNECTIONS_MAX, MHD_OPTION_CONNECTION_TIMEOUT,
                            (unsigned)DEVNET_HTTP_IDLE_S, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
                            CONNECTION_MEMORY, MHD_OPTION_END);
}

struct devnet_http *devnet_http_start(zloop_t *loop, bool to_all, uint16_t port,
                                      devnet_http_handler *handler, void *context,
                                      struct fault *fault)
{
    int file = devnet_listen(to_all, port), reason = errno;
    if (file < 0 && reason == EADDRINUSE)
        fault_set(fault,
                  "port %u of this host is used by another program; stop that one, or choose "
                  "different ports with --base-port",
                  port);
    else if (file < 0)
        fault_set(fault, "port %u of this host cannot be listened on: %s", port, strerror(reason));
    if (file < 0) {
        errno = reason;
        return NULL;
    }
    struct devnet_http *http = array_new(1, sizeof *http);
    *http = (struct devnet_http){.loop = loop, .timer = -1, .handler = handler, .context = context};
    http->daemon = start_daemon(http, file);
    if (!http->daemon) {
        (void)close(file);
        free(http);
        fault_set(fault, "the HTTP server of port %u does not start", port);
        return NULL;
    }
    const union MHD_DaemonInfo *info = MHD_get_daemon_info(http->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    http->poll = (zmq_pollitem_t){.fd = info->epoll_fd, .events = ZMQ_POLLIN};
    (void)zloop_poller(loop, &http->poll, on_event, http);
    return http;
}

void devnet_http_stop(struct devnet_http **slot)
{
    struct devnet_http *http = *slot;
    if (!http)
        return;
    http->stopping = true;
    (void)MHD_run(http->daemon);
    zloop_poller_end(http->loop, &http->poll);
    if (http->timer >= 0)
        zloop_timer_end(http->loop, http->timer);
    MHD_stop_daemon(http->daemon);
    free(http);
    *slot = NULL;
}
