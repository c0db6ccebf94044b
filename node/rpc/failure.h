/* Names why a request over HTTP has brought no answer. Decisions read this value. The sentence that
 * goes with it is only for people, and curl words it differently from one release to the next. */
#ifndef STAGGER_NODE_RPC_FAILURE_H
#define STAGGER_NODE_RPC_FAILURE_H

#include <stdbool.h>

enum rpc_failure {
    RPC_FAILURE_NONE,
    RPC_FAILURE_CLOSED,          /* the connection was refused: nothing listens on the port */
    RPC_FAILURE_TIMED_OUT,       /* no whole reply has come in time */
    RPC_FAILURE_TOO_LARGE,       /* the client has cut the reply off at one of its limits */
    RPC_FAILURE_BAD_GATEWAY,     /* status 502: a proxy could not get a reply from the node */
    RPC_FAILURE_GATEWAY_TIMEOUT, /* status 504: a proxy has waited too long for the node */
    RPC_FAILURE_LIMITED,         /* status 429, nginx's 503, or an error that says the same */
    RPC_FAILURE_ERROR_REPLY,     /* the node itself has answered with a JSON-RPC error */
    RPC_FAILURE_OTHER,           /* such as an unknown name, or a reply that is broken */
};

/* Returns whether no one listens at the node's address, as seen directly or by a proxy. A node that
 * is only slow keeps its port open. */
static inline bool rpc_failure_shows_closed_port(enum rpc_failure failure)
{
    return failure == RPC_FAILURE_CLOSED || failure == RPC_FAILURE_BAD_GATEWAY;
}

/* Returns whether the client, or a proxy, has given up waiting for the node. */
static inline bool rpc_failure_is_timeout(enum rpc_failure failure)
{
    return failure == RPC_FAILURE_TIMED_OUT || failure == RPC_FAILURE_GATEWAY_TIMEOUT;
}

#endif
