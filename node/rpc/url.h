/* The address of an endpoint, taken apart: what is asked, what may be shown, and who asks.
 *
 *     https://anna:secret@rpc.example.org/kira  ->  request and shown "https://rpc.example.org/kira"
 *                                                   user "anna", password "secret"
 *     tcp://localhost:26657                     ->  "http://localhost:26657"
 */
#ifndef STAGGER_NODE_RPC_URL_H
#define STAGGER_NODE_RPC_URL_H

#include <stdint.h>

#include "proto/base/fault.h"

struct rpc_url {
    char *text;            /* of requests: http or https, without user and password */
    char *shown;           /* of messages: also without a key in its path */
    char *user, *password; /* NULL without */
};

/* The fault repeats nothing of a text that may hold a password. */
MUST_CHECK bool rpc_url_parse(const char *text, struct rpc_url *out, struct fault *fault);
void rpc_url_destroy(struct rpc_url *url);

/* Returns the port that a URL or a node's listening address names, or 0 if it names none. */
uint16_t rpc_url_read_port(const char *text);

#endif
