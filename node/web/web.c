/* Runs libmicrohttpd in the agent's event loop, accepts connections and bounds their number. */
#include "node/web/web.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/web/web_internal.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"

#define BACKLOG 1024
#define GRACE_MS 500 /* in which a new client can send its request, however many others wait */
#define REST_MS 20
#define ACCEPTED_PER_PASS 16
#define PASSES_MAX 8 /* of the daemon, before the loop serves others */
#define TICK_MS 1000
#define CONNECTION_MEMORY ((size_t)64 << 10) /* bounds address and headers; touched when used */
#define SPARE_CONNECTIONS 16                 /* those that are being closed */

static void run_daemon(struct web *web);
static bool poll_listener(struct web *web, int descriptor);

/* --- the loop --- */

static void on_daemon_timer(void *context)
{
    struct web *web = context;
    web->soon_ms = 0;
    if (web->is_resting && web->listener >= 0 && !poll_listener(web, web->listener))
        loop_close(web->loop, &web->listener); /* the next tick opens it again */
    run_daemon(web);
}

static int on_daemon_ready(zloop_t *loop, zmq_pollitem_t *item, void *context)
{
    (void)loop;
    (void)item;
    run_daemon(context);
    return 0;
}

void web_schedule_daemon(struct web *web, uint64_t ms)
{
    int64_t due_ms = zclock_mono() + (int64_t)ms;
    if (web->soon_ms > 0 && web->soon_ms <= due_ms)
        return;
    wake_set(web->soon, ms ? (int64_t)ms : 1);
    web->soon_ms = due_ms;
}

/* Lets libmicrohttpd serve what is ready, for at most PASSES_MAX passes. The timer resumes whatever
 * remains. */
static void run_daemon(struct web *web)
{
    MHD_UNSIGNED_LONG_LONG ms = 0;
    for (int pass = 0; pass < PASSES_MAX; pass++) {
        (void)MHD_run(web->daemon);
        if (MHD_get_timeout(web->daemon, &ms) != MHD_YES)
            return;
        if (ms > 0)
            break;
    }
    web_schedule_daemon(web, ms);
}

/* --- clients --- */

void web_client_link(struct web *web, struct web_client *client)
{
    client->next = NULL;
    client->before = web->last;
    *(web->last ? &web->last->next : &web->first) = client;
    web->last = client;
}

void web_client_unlink(struct web *web, struct web_client *client)
{
    *(client->before ? &client->before->next : &web->first) = client->next;
    *(client->next ? &client->next->before : &web->last) = client->before;
}

struct web_client *web_get_client(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    return info ? info->socket_context : NULL;
}

/* Adds a client to the list when its connection opens, and frees it when that closes. */
static void on_connection_changed(void *context, struct MHD_Connection *connection, void **slot,
                                  enum MHD_ConnectionNotificationCode code)
{
    struct web *web = context;
    struct web_client *client = *slot;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        const union MHD_ConnectionInfo *info =
            MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
        *slot = client = info ? calloc(1, sizeof *client) : NULL;
        if (!client)
            return;
        client->descriptor = info->connect_fd;
        client->accepted_ms = zclock_mono();
        web_client_link(web, client);
        web->client_count++;
    } else if (client) {
        web_client_unlink(web, client);
        web->client_count--;
        free(client);
        *slot = NULL;
    }
}

/* Returns whether the client has had its answer, or its time to ask. The kernel's clock also counts
 * the time before it was accepted, so a crowd of silent ones delays others only once. */
static bool can_be_evicted(const struct web_client *client)
{
    struct tcp_info about = {0};
    socklen_t size = sizeof about;
    return client->is_answered || zclock_mono() - client->accepted_ms >= GRACE_MS ||
           getsockopt(client->descriptor, IPPROTO_TCP, TCP_INFO, &about, &size) != 0 ||
           about.tcpi_last_data_recv >= GRACE_MS;
}

/* Returns whether there is room for a further client, if need be in the place of `*evicted`. If all
 * are streams whose clients have just gone, the daemon's own limit applies. */
static bool find_room(struct web *web, const struct web_client **evicted)
{
    *evicted = NULL;
    if (web->client_count >= WEB_CLIENTS_MAX)
        run_daemon(web); /* the requests that have come are answered first */
    if (web->client_count < WEB_CLIENTS_MAX || !web->first)
        return true;
    *evicted = web->first;
    while (*evicted && !can_be_evicted(*evicted))
        *evicted = (*evicted)->next;
    return *evicted != NULL;
}

/* Leaves new clients in the kernel's queue for a moment. */
static void rest_listener(struct web *web)
{
    zloop_poller_end(web->loop, &(zmq_pollitem_t){.fd = web->listener});
    web->is_resting = true;
    web_schedule_daemon(web, REST_MS);
}

/* --- the listening socket --- */

/* Accepts a bounded number of new connections and hands them to the daemon. If descriptors or
 * memory run out, it closes the listener until the next tick. */
static int on_listener_ready(zloop_t *loop, zmq_pollitem_t *item, void *context)
{
    struct web *web = context;
    (void)loop;
    (void)item;
    for (int i = 0; i < ACCEPTED_PER_PASS; i++) {
        struct sockaddr_storage from;
        socklen_t size = sizeof from;
        const struct web_client *evicted;
        if (!find_room(web, &evicted)) {
            rest_listener(web);
            return 0;
        }
        int on = 1, descriptor = accept4(web->listener, (struct sockaddr *)&from, &size,
                                         SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (descriptor < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM)) {
            text_fit(web->trouble, sizeof web->trouble, "%s", strerror(errno));
            loop_close(web->loop, &web->listener); /* the next tick opens it again */
            return 0;
        }
        if (descriptor < 0)
            break;
        if (evicted) {
            (void)shutdown(evicted->descriptor, SHUT_RDWR);
            run_daemon(web); /* which closes it */
        }
        (void)setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        (void)MHD_add_connection(web->daemon, descriptor, (struct sockaddr *)&from, size);
    }
    run_daemon(web);
    return 0;
}

static bool poll_listener(struct web *web, int descriptor)
{
    zmq_pollitem_t item = {.fd = descriptor, .events = ZMQ_POLLIN};
    web->is_resting = false;
    return zloop_poller(web->loop, &item, on_listener_ready, web) == 0;
}

/* Opens the listening socket and adds it to the loop. A failure is stored in web->trouble. */
static void open_listener(struct web *web)
{
    RIGHTS_AS(0); /* for a port below 1024 */
    const struct web_gate *gate = &web->gate;
    int on = 1;
    int descriptor = socket(gate->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor >= 0 && setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
        bind(descriptor, (const struct sockaddr *)&gate->address, gate->address_size) == 0 &&
        listen(descriptor, BACKLOG) == 0 && poll_listener(web, descriptor)) {
        web->listener = descriptor;
        web->trouble[0] = '\0';
        return;
    }
    text_fit(web->trouble, sizeof web->trouble, "%s", strerror(errno));
    if (descriptor >= 0)
        (void)close(descriptor);
}

/* Runs every second: opens the listener again if it is closed, drops dead streams and sends
 * keep-alives. */
static void on_tick(void *context)
{
    struct web *web = context;
    wake_set_with_beat(web->tick, TICK_MS);
    if (web->listener < 0)
        open_listener(web);
    web->beats++;
    web_maintain_streams(web);
}

/* --- creation and destruction --- */

bool web_settings_good(const struct settings *settings, struct fault *fault)
{
    struct web_gate gate;
    return !settings_given(settings, SETTING_WEB_LISTEN) || web_gate_open(&gate, settings, fault);
}

/* Starts libmicrohttpd without a thread or a listening socket, and adds its epoll descriptor to the
 * loop. */
static bool start_daemon(struct web *web, struct fault *fault)
{
    web->daemon = MHD_start_daemon(
        MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL,
        web_on_request, web, MHD_OPTION_NOTIFY_COMPLETED, web_on_request_ended, web,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection_changed, web, MHD_OPTION_CONNECTION_LIMIT,
        (unsigned)WEB_CLIENTS_MAX + SPARE_CONNECTIONS, MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)WEB_IDLE_TIMEOUT_S, MHD_OPTION_CONNECTION_MEMORY_LIMIT, CONNECTION_MEMORY,
        MHD_OPTION_END);
    if (!web->daemon)
        return fault_set(fault, "web.listen: out of memory, or of file descriptors (ulimit -n)");
    web->poll =
        (zmq_pollitem_t){.fd = MHD_get_daemon_info(web->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
                         .events = ZMQ_POLLIN};
    (void)zloop_poller(web->loop, &web->poll, on_daemon_ready, web);
    return true;
}

struct web *web_create(zloop_t *loop, const struct settings *settings, struct fault *fault)
{
    fault->text[0] = '\0';
    if (!settings_given(settings, SETTING_WEB_LISTEN))
        return NULL;
    struct web *web = calloc(1, sizeof *web);
    assert(web);
    web->loop = loop;
    web->listener = -1;
    if (!web_gate_open(&web->gate, settings, fault) ||
        !wake_open(&web->tick, loop, on_tick, web, fault) ||
        !wake_open(&web->soon, loop, on_daemon_timer, web, fault) || !start_daemon(web, fault)) {
        web_destroy(&web);
        return NULL;
    }
    wake_set(web->tick, TICK_MS);
    open_listener(web);
    return web;
}

void web_destroy(struct web **slot)
{
    struct web *web = *slot;
    if (!web)
        return;
    loop_close(web->loop, &web->listener);
    wake_destroy(&web->tick);
    wake_destroy(&web->soon);
    for (struct web_stream *stream = web->streams; stream; stream = stream->next)
        if (stream->suspended)
            MHD_resume_connection(stream->connection);
    if (web->daemon) {
        zloop_poller_end(web->loop, &web->poll);
        MHD_stop_daemon(web->daemon);
    }
    assert(!web->first && !web->streams);
    free(web);
    *slot = NULL;
}

void web_add_route(struct web *web, const struct web_route *route)
{
    assert(web->route_count < WEB_ROUTES_MAX);
    web->routes[web->route_count++] = *route;
}

const char *web_get_listen_error(const struct web *web)
{
    return web->trouble;
}
