/* HTTP on an event loop: curl's multi interface, whose sockets and timer are zloop's; for node/rpc/rpc.c and node/docker/docker.c.
 *
 *     curl: "watch this socket"  --> zloop_poller --> curl_multi_socket_action
 *     curl: "call me in 20 ms"   --> wake ----------> curl_multi_socket_action
 *     finished transfers         --> rpc_http_done()
 *
 * Transfers over one connection follow each other (keep-alive); several at once use several connections.
 *
 * Many replies at once take little more memory than one. Each can grow to its share of a few megabytes; beyond that it needs the seat, of
 * which there is one, and stays in its socket until that is free. A direct request takes the seat from one that is not, which fails, so
 * that no stranger can delay the operator's own node.
 */
#ifndef STAGGER_NODE_RPC_HTTP_H
#define STAGGER_NODE_RPC_HTTP_H

#include <czmq.h>

#include "node/rpc/failure.h"
#include "node/rpc/sieve.h"
#include "node/rpc/url.h"

struct rpc_http;
struct rpc_transfer;

struct rpc_http_config {
    const char *ca_file;     /* NULL: the system's; borrowed */
    const char *unix_socket; /* NULL: TCP; borrowed */
    int64_t timeout_ms;
    size_t reply_max;
    uint32_t in_flight_max; /* connections that are kept open */
    bool shares_seat;       /* with the thread's other clients that do; otherwise it has its own */
};

struct rpc_http_answer {
    long status;      /* of HTTP; 0: none came, or not all of it */
    const char *body; /* borrowed for the call */
    size_t size;
    /* Why no reply has come, or what its status says of a proxy or a limit. */
    enum rpc_failure failure;
    const char *error;     /* status 0: why */
    const char *cause;     /* status 0: the same in plain words, without details */
    const char *moved;     /* where a redirect leads; NULL: it is none */
    bool unreached;        /* status 0: not even the request was sent */
    int64_t retry_after_s; /* what the reply's Retry-After asks for, at most a day; 0: nothing */
    int64_t date_s;        /* the reply's Date, in Unix time; 0: it has none */
    bool
        was_delayed; /* status 0: it has waited for the seat or lost it, so the server might be well */
    /* The agent has stalled since the request. The reply can be old, and a timeout its own fault. */
    bool is_outdated;
};

/* The transfer is over and no longer the caller's. */
typedef void rpc_http_done(void *owner, void *subject, const struct rpc_http_answer *answer);

struct rpc_http *rpc_http_create(zloop_t *loop, const struct rpc_http_config *config,
                                 rpc_http_done *done, void *owner);
void rpc_http_destroy(struct rpc_http **http); /* transfers under way end without a word */

struct rpc_http_request {
    const struct rpc_url *url;
    const char *method; /* "POST", "GET", "DELETE", "PUT" */
    const char *body;   /* of a POST or PUT */
    size_t size;
    const struct sieve_limit
        *limit; /* for a reply of JSON; copied. NULL: the body is kept as it comes */
    /* "Name: value" beside the usual ones, ends with NULL; NULL: none */
    const char *const *headers;
    /* The connection stands, and the request is sent next: from here on it may have been taken. NULL: nobody asks. */
    void (*leaves)(void *owner, void *subject);
    bool is_direct;     /* not through the environment's proxy, */
    bool may_detour;    /* unless this client has never reached the host without it */
    int64_t timeout_ms; /* 0: the configuration's */
    /* NULL: the whole body is kept for the answer. Else the body of a reply with status 200 is handed out as it
     * arrives, without end, and timeout_ms is how long it may be silent (0: for ever). Drops nothing. */
    void (*part)(void *owner, void *subject, const char *bytes, size_t size);
};

/* Begins a transfer; nothing of it happens before the loop runs. URL, body and headers are borrowed until it ends.
 */
struct rpc_transfer *rpc_http_send(struct rpc_http *http, const struct rpc_http_request *request,
                                   void *subject);
/* Returns whether nothing of the transfer has happened yet. */
bool rpc_http_is_unsent(const struct rpc_transfer *transfer);
/* Frees the body of the answer, from within rpc_http_done(), when it has been parsed. */
void rpc_http_free_body(struct rpc_transfer *transfer);
/* Ends one without a word; not from within part(). */
void rpc_http_drop(struct rpc_http *http, struct rpc_transfer *transfer);

#endif
