/* The internals of the web listener. web.c has the sockets and the loop, web_exchange.c the
 * requests, answers and streams, and web_gate.c the access control. */
#ifndef STAGGER_NODE_WEB_WEB_INTERNAL_H
#define STAGGER_NODE_WEB_WEB_INTERNAL_H

#include <microhttpd.h>
#include <sys/socket.h>

#include "coord/units.h"
#include "node/base/wake.h"
#include "node/web/web.h"

/* --- web_gate.c --- */

/* Access control for the web listener.
 *
 * Other hosts need the token of web.token_file: as "Authorization: Bearer TOKEN", or as the
 * password of any user, for which browsers prompt. On a loopback address it is required only if one
 * is set.
 *
 * Without a token, a page on the internet could point its own name at 127.0.0.1 and read this
 * listener in the operator's browser (DNS rebinding). Its requests carry that name, so the Host
 * must then be an IP address or localhost. With a token any name is allowed, such as that of a
 * proxy. */
#define WEB_TOKEN_MIN 16
#define WEB_TOKEN_MAX 256

struct web_gate {
    struct sockaddr_storage address;
    socklen_t address_size;
    bool has_token;
    uint8_t token[HASH_SIZE]; /* its SHA-256 */
};

/* Reads the address and the token from web.listen, which must be set, and web.token_file. An
 * address other than loopback needs a token. */
MUST_CHECK bool web_gate_open(struct web_gate *gate, const struct settings *settings,
                              struct fault *fault);

bool web_gate_is_loopback(const struct sockaddr_storage *address);

/* Returns whether a request with this Host header, which can be NULL, is allowed. Without a token
 * only a numeric address or localhost is, against DNS rebinding. */
MUST_CHECK bool web_gate_allows_host(const struct web_gate *gate, const char *host);

/* Returns whether the Authorization header, which can be NULL, carries the token, or none is
 * required. The comparison takes constant time. */
MUST_CHECK bool web_gate_accepts_token(const struct web_gate *gate, const char *authorization);

/* --- what the listener holds --- */

/* One connection. The list of them starts with the one that has been idle longest. */
struct web_client {
    int descriptor;
    int64_t accepted_ms;
    bool is_answered; /* its latest request is */
    struct web_client *next, *before;
};

/* A long-lived exchange: an event stream, or a request that is held. */
struct web_stream {
    struct web *web;
    struct MHD_Connection *connection;
    struct web_client *client;
    struct web_stream *next;
    const struct page_state *page_state; /* NULL: it is held */
    uint64_t seen_version;               /* the version of the page state that the client has */
    int64_t since_ms;
    char *text; /* being written; owned */
    size_t size, sent;
    bool suspended; /* the connection is suspended */
    bool gone;      /* its client has hung up */
    bool beats;     /* a keep-alive is due, which tells the page that its state still holds */
};

struct web {
    zloop_t *loop;
    struct web_gate gate;
    struct MHD_Daemon *daemon;
    zmq_pollitem_t poll; /* the daemon's epoll descriptor */
    int listener;        /* -1: it does not listen */
    bool is_resting;     /* the listener is out of the loop, as there is no room */
    struct wake *tick, *soon;
    int64_t soon_ms; /* zclock_mono() at which the daemon has something to do, 0: not yet known */
    uint32_t beats;
    char trouble[FAULT_MAX];

    struct web_route routes[WEB_ROUTES_MAX];
    uint32_t route_count;
    struct web_client *first, *last;
    uint32_t client_count;
    struct web_stream *streams;
    uint32_t stream_count, held_count;
};

/* --- web.c --- */

/* Makes sure that the HTTP daemon runs again within `ms`. */
void web_schedule_daemon(struct web *web, uint64_t ms);
/* Returns the client that belongs to a connection, or NULL. */
struct web_client *web_get_client(struct MHD_Connection *connection);
/* Appends a client to the list of connections that can be evicted, as the most recently active
 * one. */
void web_client_link(struct web *web, struct web_client *client);
/* Takes a client out of the list of connections that are evicted to make room for new ones. */
void web_client_unlink(struct web *web, struct web_client *client);

/* --- web_exchange.c; the first two are libmicrohttpd's callbacks, with the web as context --- */

/* Handles each stage of a request: its headers, each piece of its body, and its end, which runs the
 * route's handler. */
enum MHD_Result web_on_request(void *context, struct MHD_Connection *connection, const char *path,
                               const char *method, const char *version, const char *bytes,
                               size_t *size, void **slot);
/* Frees a request's exchange once it is answered or aborted. */
void web_on_request_ended(void *context, struct MHD_Connection *connection, void **slot,
                          enum MHD_RequestTerminationCode code);
/* Drops the streams whose clients have gone, and wakes held requests and the streams that are due a
 * keep-alive. It runs once a second. */
void web_maintain_streams(struct web *web);

#endif
