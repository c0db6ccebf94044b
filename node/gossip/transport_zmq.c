#include "node/gossip/transport_zmq.h"

#include <assert.h>
#include <malloc.h>
#include <openssl/crypto.h>

#include "node/base/wake.h"
#include "node/gossip/line.h"
#include "node/gossip/parts.h"
#include "node/gossip/resolve.h"
#include "node/gossip/tunnel.h"
#include "node/base/rights.h"

#define IN_EVENTS "inproc://in-events"
#define OUT_EVENTS "inproc://out-events"
#define ZAP "inproc://zeromq.zap.01"
#define FRAMES_PER_TURN 64
#define EVENTS_PER_TURN 4096
#define EVENTS_PER_BREATH 8
#define REQUESTS_PER_TURN 1024
#define WAITING 8          /* frames that wait to go out on a connection */
#define KERNEL_BYTES 65536 /* of a connection, each way */
#define BACKLOG 4096
#define HANDSHAKE_MS 5000
#define KEEPALIVE_S 10
#define RESOLVING_MS 50
#define AGAIN_MS 1 /* until what a turn has left is read */
#define KEEP_MS 500
#define CURVE_OVERHEAD 64
#define CROWD 1000    /* connections after which memory is given back, */
#define TRIM_MS 60000 /* this often at most */

struct transport {
    zloop_t *loop;
    struct gossip *gossip;
    struct transport_config config;
    void *context, *in, *out, *zap, *in_events, *out_events;
    struct lines *lines;
    struct resolve *names;
    struct tunnels *tunnels; /* NULL: without a proxy */
    struct wake *wake;
    bool listens; /* the loop is told of frames */
    bool left;    /* some may wait that it was not told of */
    bool behind;  /* events or requests may */
    int64_t kept_ms;
    struct instant wakes; /* what it is set to; INT64_MIN: nothing */
    uint32_t dial_id;
    int64_t trim_ms;
    uint64_t trim_accepted; /* as stats.accepted was then */
    struct transport_stats stats;
    uint8_t frame[GOSSIP_FRAME_MAX];
};

static struct instant now(void)
{
    return (struct instant){zclock_time()};
}

/* --- setting up --- */

static void set_int(void *socket, int option, int value)
{
    int rc = zmq_setsockopt(socket, option, &value, sizeof value);
    assert(rc == 0);
}

static void set_bytes(void *socket, int option, const void *value, size_t size)
{
    int rc = zmq_setsockopt(socket, option, value, size);
    assert(rc == 0);
}

/* The descriptor by which libzmq signals: once for all that has come since the socket was found empty. */
static int signal_of(void *socket)
{
    int fd = -1;
    size_t size = sizeof fd;
    int rc = zmq_getsockopt(socket, ZMQ_FD, &fd, &size);
    assert(rc == 0);
    return fd;
}

static void set_limits(void *socket)
{
    int64_t most = GOSSIP_FRAME_MAX + CURVE_OVERHEAD;
    set_bytes(socket, ZMQ_MAXMSGSIZE, &most, sizeof most);
    set_int(socket, ZMQ_SNDHWM, WAITING);
    set_int(socket, ZMQ_RCVHWM, 0); /* never to be full: see transport_zmq.h */
    set_int(socket, ZMQ_SNDBUF, KERNEL_BYTES);
    set_int(socket, ZMQ_RCVBUF, KERNEL_BYTES);
    set_int(socket, ZMQ_LINGER, 0);
    set_int(socket, ZMQ_BACKLOG, BACKLOG);
    set_int(socket, ZMQ_ROUTER_HANDOVER, 0);
    set_int(socket, ZMQ_ROUTER_MANDATORY, 1); /* what has no room is said to have none */
    set_int(socket, ZMQ_HANDSHAKE_IVL, HANDSHAKE_MS);
    set_int(socket, ZMQ_CONNECT_TIMEOUT, HANDSHAKE_MS);
    set_int(socket, ZMQ_RECONNECT_IVL, -1);
    set_int(socket, ZMQ_TCP_KEEPALIVE, 1);
    set_int(socket, ZMQ_TCP_KEEPALIVE_IDLE, KEEPALIVE_S);
    set_int(socket, ZMQ_TCP_KEEPALIVE_INTVL, KEEPALIVE_S);
    set_int(socket, ZMQ_TCP_KEEPALIVE_CNT, 2);
    set_int(socket, ZMQ_TCP_MAXRT, 3 * KEEPALIVE_S * 1000);
}

static void set_server(struct transport *t)
{
    set_int(t->in, ZMQ_CURVE_SERVER, 1);
    set_bytes(t->in, ZMQ_CURVE_SECRETKEY, t->config.secret, RECORD_KEY_SIZE);
    set_bytes(t->in, ZMQ_ZAP_DOMAIN, "gossip", strlen("gossip"));
    set_int(t->in, ZMQ_IPV6, t->config.listen && strchr(t->config.listen, '['));
}

static void set_client(struct transport *t)
{
    set_bytes(t->out, ZMQ_CURVE_SECRETKEY, t->config.secret, RECORD_KEY_SIZE);
    set_bytes(t->out, ZMQ_CURVE_PUBLICKEY, t->config.curve, RECORD_KEY_SIZE);
}

static bool open_monitor(struct transport *t, void *of, const char *name, int events, void **socket)
{
    *socket = zmq_socket(t->context, ZMQ_PAIR);
    if (!*socket || zmq_socket_monitor(of, name, events) != 0)
        return false;
    set_int(*socket, ZMQ_LINGER, 0);
    return zmq_connect(*socket, name) == 0;
}

static bool open_sockets(struct transport *t)
{
    t->context = zmq_ctx_new();
    if (!t->context)
        return false;
    t->zap = zmq_socket(t->context, ZMQ_REP);
    t->in = zmq_socket(t->context, ZMQ_ROUTER);
    t->out = zmq_socket(t->context, ZMQ_ROUTER);
    if (!t->zap || !t->in || !t->out)
        return false;
    set_int(t->zap, ZMQ_LINGER, 0);
    set_limits(t->in);
    set_limits(t->out);
    set_server(t);
    set_client(t);
    return zmq_bind(t->zap, ZAP) == 0 &&
           open_monitor(t, t->in, IN_EVENTS, ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED,
                        &t->in_events) &&
           open_monitor(t, t->out, OUT_EVENTS,
                        ZMQ_EVENT_CONNECTED | ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED,
                        &t->out_events);
}

static bool open_rest(struct transport *t)
{
    uint32_t strangers = t->config.strangers_max, neighbours = t->config.neighbours_max;
    t->lines = lines_create(strangers ? strangers : TRANSPORT_STRANGERS,
                            neighbours ? neighbours : TRANSPORT_NEIGHBOURS);
    t->names = resolve_create();
    t->tunnels = t->config.proxy ? tunnels_create(t->config.proxy) : NULL;
    return t->lines && t->names && (t->tunnels || !t->config.proxy);
}

/* --- what libzmq tells of connections --- */

/* Gossip and the table forget it; libzmq has or will. */
static void end(struct transport *t, struct line *line)
{
    if (line->peer != GOSSIP_PEER_NONE)
        gossip_peer_down(t->gossip, line->peer, now());
    if (line->connecting) {
        zmq_disconnect(t->out, line->endpoint); /* ENOENT: it knows already */
        t->left = true;
    }
    line_end(t->lines, line);
}

static void hang_up(struct transport *t, struct line *line)
{
    line_cut(line);
    end(t, line);
}

/* libzmq hears of what has come, and frees connections that have ended, when a socket is asked something. */
static bool has_frames(void *socket)
{
    int events = 0;
    size_t size = sizeof events;
    return zmq_getsockopt(socket, ZMQ_EVENTS, &events, &size) == 0 && (events & ZMQ_POLLIN);
}

static void take_in_events(struct transport *t)
{
    struct parts_event event;
    uint32_t i = 0;
    for (; i < EVENTS_PER_TURN && parts_event(t->in_events, &event); i++) {
        if (i % EVENTS_PER_BREATH == EVENTS_PER_BREATH - 1)
            t->left |= has_frames(t->in);
        struct line *line = lines_of_fd(t->lines, false, event.value);
        if (line)
            end(t, line);
        if (event.what == ZMQ_EVENT_ACCEPTED) {
            t->stats.accepted++;
            lines_accept(t->lines, event.value, now().ms);
        }
    }
    t->behind |= i == EVENTS_PER_TURN;
}

static void take_out_events(struct transport *t)
{
    struct parts_event event;
    uint32_t i = 0;
    for (; i < EVENTS_PER_TURN && parts_event(t->out_events, &event); i++) {
        struct line *line = event.what == ZMQ_EVENT_DISCONNECTED
                                ? lines_of_fd(t->lines, true, event.value)
                                : lines_of_endpoint(t->lines, event.endpoint);
        if (line && event.what == ZMQ_EVENT_CONNECTED)
            lines_connected(t->lines, line, event.value);
        else if (line && (event.what == ZMQ_EVENT_DISCONNECTED || line->socket.fd < 0))
            end(t, line);
    }
    t->behind |= i == EVENTS_PER_TURN;
}

/* --- frames in --- */

/* The line of the first frame of a connection that came in; NULL: it has gone, or is refused. Routing ids count
 * upwards, so of two that had one descriptor the higher is alive. */
static struct line *first_frame(struct transport *t, uint32_t id, zmq_msg_t *body)
{
    uint8_t key[RECORD_KEY_SIZE];
    struct line *line = lines_of_fd(t->lines, false, zmq_msg_get(body, ZMQ_SRCFD));
    if (!line || line->leaving || (line->named && (int32_t)(id - line->id) < 0) ||
        !parts_key(body, key))
        return NULL;
    if (line->peer != GOSSIP_PEER_NONE)
        gossip_peer_down(t->gossip, line->peer, now());
    line->named = true;
    line->id = id;
    line->peer = gossip_peer_up(t->gossip, key, false, now());
    if (line->peer != GOSSIP_PEER_NONE)
        return line;
    line_cut(line);
    return NULL;
}

static void hear(struct transport *t, struct line *line, zmq_msg_t *body)
{
    struct gossip_peer about;
    bool more = zmq_msg_more(body); /* no honest peer sends more than one part */
    line_delivered(t->lines, line, zmq_msg_size(body));
    if (t->config.lose && t->config.lose(t->config.owner))
        return;
    gossip_receive(t->gossip, line->peer, zmq_msg_data(body), more ? 0 : zmq_msg_size(body), now());
    if (!line->bound && gossip_peer(t->gossip, line->peer, &about) && about.bound)
        line_bind(t->lines, line);
}

static bool read_id(zmq_msg_t *part, bool outbound, uint32_t *id)
{
    const uint8_t *bytes = zmq_msg_data(part);
    if (zmq_msg_size(part) != LINE_ID_SIZE || bytes[0] != (outbound ? 'd' : 0))
        return false; /* it has chosen its own, which no honest peer does */
    *id = (uint32_t)bytes[1] << 24 | (uint32_t)bytes[2] << 16 | (uint32_t)bytes[3] << 8 | bytes[4];
    return true;
}

static void write_id(uint32_t id, uint8_t bytes[LINE_ID_SIZE], bool outbound)
{
    bytes[0] = outbound ? 'd' : 0;
    for (int i = 0; i < 4; i++)
        bytes[1 + i] = (uint8_t)(id >> (24 - 8 * i));
}

static void take_frame(struct transport *t, bool outbound, zmq_msg_t *route, zmq_msg_t *body)
{
    uint32_t id;
    if (!read_id(route, outbound, &id))
        return;
    struct line *line = lines_of_id(t->lines, outbound, id);
    if (!line && !outbound) {
        take_in_events(t); /* libzmq has told of its connection before */
        line = first_frame(t, id, body);
    }
    if (line && !line->leaving)
        hear(t, line, body);
}

static void take_frames(struct transport *t, bool outbound)
{
    void *socket = outbound ? t->out : t->in;
    zmq_msg_t route, body;
    uint32_t i = 0;
    for (; i < FRAMES_PER_TURN && parts_next(socket, &route); i++) {
        if (zmq_msg_more(&route) && parts_next(socket, &body)) {
            take_frame(t, outbound, &route, &body);
            parts_skip(socket, &body);
            zmq_msg_close(&body);
        }
        zmq_msg_close(&route);
    }
    if (i < FRAMES_PER_TURN)
        lines_drained(t->lines, outbound);
    else
        t->left = true;
}

/* --- dialling --- */

/* The options of the socket count for what it dials next. */
static void connect_line(struct transport *t, struct line *line)
{
    uint8_t id[LINE_ID_SIZE];
    write_id(line->id, id, true);
    set_bytes(t->out, ZMQ_CONNECT_ROUTING_ID, id, sizeof id);
    set_bytes(t->out, ZMQ_CURVE_SERVERKEY, line->key, RECORD_KEY_SIZE);
    set_int(t->out, ZMQ_IPV6, strchr(line->endpoint, '[') != NULL);
    line->connecting = zmq_connect(t->out, line->endpoint) == 0;
    if (!line->connecting)
        end(t, line);
}

/* Length of HOST in "tcp://HOST:PORT" when it is a name, else 0. */
static size_t name_length(const char *endpoint)
{
    const char *host = endpoint + strlen("tcp://"), *colon = strrchr(host, ':');
    size_t length = colon ? (size_t)(colon - host) : 0;
    return host[0] == '[' || strspn(host, "0123456789.") >= length ? 0 : length;
}

/* Now, or when its tunnel or the address of its name is known: take_ways(). */
static bool set_out(struct transport *t, struct line *line)
{
    char host[LINE_ENDPOINT_MAX] = "";
    size_t length = name_length(line->endpoint);
    if (t->tunnels)
        return tunnel_begin(t->tunnels, line->id, line->endpoint);
    memcpy(host, line->endpoint + strlen("tcp://"), length);
    if (length > 0)
        return resolve_begin(t->names, line->id, host);
    connect_line(t, line);
    return true;
}

static void dial(struct transport *t, const struct gossip_seed *to)
{
    if (lines_of_endpoint(t->lines, to->endpoint))
        return; /* two cannot share one endpoint; the other's turn comes again */
    uint32_t peer = gossip_peer_up(t->gossip, to->curve, true, now());
    if (peer == GOSSIP_PEER_NONE)
        return;
    struct line *line = lines_dial(t->lines, to->endpoint, ++t->dial_id, peer, now().ms);
    if (!line) {
        gossip_peer_down(t->gossip, peer, now());
        return;
    }
    t->stats.dialled++;
    memcpy(line->key, to->curve, RECORD_KEY_SIZE);
    if (!set_out(t, line))
        end(t, line);
}

/* To where its way has led; "": nowhere. */
static void go_on(struct transport *t, struct line *line, const char *endpoint)
{
    if (endpoint[0] == '\0' || lines_of_endpoint(t->lines, endpoint)) {
        end(t, line);
        return;
    }
    memcpy(line->endpoint, endpoint, strlen(endpoint) + 1);
    connect_line(t, line);
}

static void take_ways(struct transport *t)
{
    char address[RESOLVE_ADDRESS_MAX], near[TUNNEL_ENDPOINT_MAX], endpoint[LINE_ENDPOINT_MAX];
    struct line *line;
    uint32_t id;
    while (resolve_next(t->names, &id, address)) {
        if (!(line = lines_of_id(t->lines, true, id)))
            continue;
        snprintf(endpoint, sizeof endpoint, "tcp://%s%s", address, strrchr(line->endpoint, ':'));
        go_on(t, line, address[0] == '\0' ? "" : endpoint);
    }
    while (t->tunnels && tunnel_next(t->tunnels, &id, near))
        if ((line = lines_of_id(t->lines, true, id)))
            go_on(t, line, near);
}

/* --- doing what gossip wants --- */

static void send_frame(struct transport *t, uint32_t peer, size_t size)
{
    uint8_t id[LINE_ID_SIZE];
    struct line *line = lines_of_peer(t->lines, peer);
    assert(line);
    void *socket = line->outbound ? t->out : t->in;
    write_id(line->id, id, line->outbound);
    if (!line->leaving && line_takes(line) &&
        zmq_send(socket, id, sizeof id, ZMQ_SNDMORE | ZMQ_DONTWAIT) >= 0 &&
        zmq_send(socket, t->frame, size, ZMQ_DONTWAIT) >= 0)
        line->given += size;
    else
        t->stats.unsent++;
}

static void set_timer(struct transport *t)
{
    struct instant at = gossip_deadline(t->gossip);
    bool resolving = resolve_pending(t->names) || (t->tunnels && tunnels_pending(t->tunnels));
    if (at.ms == t->wakes.ms && !resolving && !t->left)
        return;
    t->wakes = at;
    int64_t wait_ms = instant_since(at, now());
    if (resolving && wait_ms > RESOLVING_MS)
        wait_ms = RESOLVING_MS;
    if (t->left && wait_ms > AGAIN_MS)
        wait_ms = AGAIN_MS;
    wake_set(t->wake, wait_ms < 1 ? 1 : wait_ms);
}

static int on_frames(zloop_t *loop, zmq_pollitem_t *item, void *owner);

/* While news is held nobody needs to know what else comes: it is read before the push. */
static void listen_for_frames(struct transport *t, bool listens)
{
    void *const sockets[] = {t->in, t->out};
    for (size_t i = 0; i < 2 && listens != t->listens; i++) {
        zmq_pollitem_t item = {.fd = signal_of(sockets[i]), .events = ZMQ_POLLIN};
        int rc = listens ? zloop_poller(t->loop, &item, on_frames, t) : 0;
        assert(rc == 0);
        if (!listens)
            zloop_poller_end(t->loop, &item);
    }
    t->listens = listens;
}

void transport_pump(struct transport *transport)
{
    struct transport *t = transport;
    struct gossip_seed to;
    uint32_t peer;
    size_t size;
    bool did = false;
    for (; gossip_next_dial(t->gossip, &to); did = true)
        dial(t, &to);
    for (; gossip_next_send(t->gossip, &peer, t->frame, &size); did = true)
        send_frame(t, peer, size);
    while (gossip_next_drop(t->gossip, &peer))
        hang_up(t, lines_of_peer(t->lines, peer));
    listen_for_frames(t, !gossip_gathers(t->gossip));
    if (did && t->listens)
        t->left |= has_frames(t->in) || has_frames(t->out);
    set_timer(t);
}

static void finish_turn(struct transport *t)
{
    if (t->config.heard)
        t->config.heard(t->config.owner);
    transport_pump(t);
}

/* --- turns of the loop --- */

static int on_frames(zloop_t *loop, zmq_pollitem_t *item, void *owner)
{
    struct transport *t = owner;
    (void)loop;
    take_frames(t, item->fd == signal_of(t->out));
    finish_turn(t);
    return 0;
}

static int on_events(zloop_t *loop, zmq_pollitem_t *item, void *owner)
{
    (void)loop, (void)item;
    take_in_events(owner);
    take_out_events(owner);
    set_timer(owner);
    return 0;
}

static bool admits(void *owner, const uint8_t curve[RECORD_KEY_SIZE])
{
    struct transport *t = owner;
    return gossip_admits(t->gossip, curve, now()) != GOSSIP_BARRED;
}

static void take_requests(struct transport *t)
{
    uint32_t i = 0;
    take_in_events(t); /* who is let in is watched before */
    while (i < REQUESTS_PER_TURN && parts_admit(t->zap, admits, t))
        i++;
    t->behind |= i == REQUESTS_PER_TURN;
}

static int on_requests(zloop_t *loop, zmq_pollitem_t *item, void *owner)
{
    (void)loop, (void)item;
    take_requests(owner);
    set_timer(owner);
    return 0;
}

/* The buffers of a crowd that has gone lie about in the allocator. */
static void tidy(struct transport *t)
{
    int64_t at_ms = now().ms;
    if (t->stats.accepted - t->trim_accepted < CROWD || llabs(at_ms - t->trim_ms) < TRIM_MS)
        return;
    t->trim_accepted = t->stats.accepted;
    t->trim_ms = at_ms;
    malloc_trim(0);
}

/* What a bound has left of events and requests, and who has been silent for too long. */
static void keep(struct transport *t)
{
    int64_t at_ms = now().ms;
    if (!t->behind && llabs(at_ms - t->kept_ms) < KEEP_MS)
        return;
    t->kept_ms = at_ms;
    t->behind = false;
    take_requests(t);
    take_out_events(t);
    lines_keep(t->lines, at_ms);
    tidy(t);
}

static void on_time(void *owner)
{
    struct transport *t = owner;
    t->wakes.ms = INT64_MIN;
    if (t->left || !t->listens) {
        t->left = false;
        take_frames(t, false);
        take_frames(t, true);
    }
    take_ways(t);
    keep(t);
    gossip_tick(t->gossip, now());
    finish_turn(t);
}

/* --- life --- */

static bool poll_descriptor(struct transport *t, int fd, zloop_fn *fn)
{
    zmq_pollitem_t item = {.fd = fd, .events = ZMQ_POLLIN};
    return zloop_poller(t->loop, &item, fn, t) == 0;
}

/* A socket in the loop costs four system calls or so at every turn, whoever has something, so they are there with their
 * signals. Whoever reads one reads it empty; what a bound leaves is taken with the next timer. */
static bool enter_loop(struct transport *t)
{
    return poll_descriptor(t, signal_of(t->zap), on_requests) &&
           poll_descriptor(t, signal_of(t->in_events), on_events) &&
           poll_descriptor(t, signal_of(t->out_events), on_events) &&
           (t->wake = wake_create(t->loop, on_time, t)) != NULL; /* last: it has much to do */
}

static const char *bind_remedy(int why)
{
    if (why == EADDRINUSE)
        return "another process uses the port, perhaps a second agent: find it with `ss -ltnp`, or "
               "set a different port in gossip.listen and gossip.advertise";
    if (why == EACCES)
        return "set a port above 1023 in gossip.listen and gossip.advertise";
    return "expected an address of this machine in gossip.listen, such as tcp://0.0.0.0:26670";
}

static bool start(struct transport *t, struct fault *fault)
{
    uint8_t curve[RECORD_KEY_SIZE];
    if (!transport_public(t->config.secret, curve) ||
        memcmp(curve, t->config.curve, sizeof curve) != 0)
        return fault_set(
            fault, "gossip: the secret CURVE key does not belong to the public one in this agent's "
                   "binding");
    if (!open_sockets(t) || !open_rest(t) || !enter_loop(t))
        return fault_set(fault, "gossip sockets: %s", zmq_strerror(zmq_errno()));
    RIGHTS_AS(0); /* for a port below 1024 */
    if (t->config.listen && zmq_bind(t->in, t->config.listen) != 0)
        return fault_set(fault, "gossip listen %s: %s; %s", t->config.listen,
                         zmq_strerror(zmq_errno()), bind_remedy(zmq_errno()));
    return true;
}

struct transport *transport_create(zloop_t *loop, struct gossip *gossip,
                                   const struct transport_config *config, struct fault *fault)
{
    struct transport *t = calloc(1, sizeof *t);
    if (!t) {
        fault_set(fault, "gossip: out of memory");
        return NULL;
    }
    t->loop = loop;
    t->gossip = gossip;
    t->config = *config;
    t->wakes.ms = INT64_MIN;
    bool started = start(t, fault);
    OPENSSL_cleanse(t->config.secret, sizeof t->config.secret); /* the sockets have their copies */
    if (!started) {
        transport_destroy(&t);
        return NULL;
    }
    t->config.listen = t->config.proxy = NULL; /* borrowed until here */
    transport_pump(t);
    return t;
}

static void leave_loop(struct transport *t, void *socket)
{
    zmq_pollitem_t signal = {.fd = signal_of(socket)};
    zloop_poller_end(t->loop, &signal);
}

/* The context is shut down before its sockets close: its thread may be waiting to tell an event that nobody reads any
 * more. */
void transport_destroy(struct transport **transport)
{
    struct transport *t = *transport;
    if (!t)
        return;
    void *const sockets[] = {t->in_events, t->out_events, t->zap, t->in, t->out};
    const size_t count = sizeof sockets / sizeof *sockets;
    for (size_t i = 0; i < count; i++)
        if (sockets[i])
            leave_loop(t, sockets[i]);
    if (t->context)
        zmq_ctx_shutdown(t->context);
    for (size_t i = 0; i < count; i++)
        if (sockets[i])
            zmq_close(sockets[i]);
    wake_destroy(&t->wake);
    if (t->context)
        zmq_ctx_term(t->context);
    lines_destroy(&t->lines);
    if (t->names)
        resolve_destroy(&t->names);
    tunnels_destroy(&t->tunnels);
    free(t);
    *transport = NULL;
}

bool transport_public(const uint8_t secret[RECORD_KEY_SIZE], uint8_t curve[RECORD_KEY_SIZE])
{
    char secret_text[41], text[41];
    return zmq_z85_encode(secret_text, secret, RECORD_KEY_SIZE) &&
           zmq_curve_public(text, secret_text) == 0 && zmq_z85_decode(curve, text);
}

struct transport_stats transport_stats(const struct transport *transport)
{
    struct transport_stats stats = transport->stats;
    stats.lines = lines_count(transport->lines, false);
    stats.strangers = lines_count(transport->lines, true);
    return stats;
}
