/* JSON-RPC calls to the nodes of one network, over libcurl, from one event loop (czmq's zloop).
 *
 *     rpc_call(method, params) --> queue --> at most in_flight_max at once --> endpoint
 *                                              |  no answer, bad answer: the next endpoint
 *     rpc_done(answer)  <----------------------+
 *
 * Nothing here blocks: sockets and timers belong to the loop, names are resolved by libcurl's own threads. Each
 * call ends in exactly one rpc_done(), never from within rpc_call(), unless it is cancelled.
 *
 * Endpoints are preferred in the order of the configuration. One that fails is rested for a while (a second,
 * doubling up to a minute) and used meanwhile only when there is nothing better; behind that it gets one call at
 * a time until a proper answer ends its rest. Which endpoint answered is told, so that callers can compare what
 * several of them say. A call that names its endpoint is tried there and nowhere else.
 *
 * What is an answer:
 *
 *     {"jsonrpc":"2.0","id":ours,"result":...}, HTTP status 200           RPC_OK
 *     {"jsonrpc":"2.0","id":ours,"error":{"code":...,"message":...}}      RPC_REFUSED, also with status 4xx or 500,
 *     of the form in which CometBFT refuses                               and with id -1 or none: the node panicked
 *     status 429, 503, an error that says "too many requests"             later: the next endpoint, or this one again
 *     status 502, 504, a redirect, an error of a gateway, anything else   no answer: the next endpoint
 *
 * An endpoint that says "later" is left alone for as long as its Retry-After asks for (a quarter of a second, doubling,
 * when it names nothing; 15 seconds at most) and is asked a little slower than it allows afterwards (pace.h). A
 * call that nobody else can answer waits for it, up to twice the time-out of a try.
 *
 * A call of "status" that names its endpoint asks what the node's head is. One that is there and does not tell it so is asked for
 * its latest commit, then for its latest block, and for a minute these come first; reply_status() reads all three.
 *
 * In an agent, all parts that ask one node for its status before the loop has sent the first of those
 * calls get the one answer. It is never older than any of their questions.
 *
 * What CometBFT's refusals mean stands in refusal.h. An agent also spares its providers: spare.h.
 *
 * I1 A reply is cut off while it arrives beyond reply_max bytes, or as soon as it would take more memory than its kind can (kinds.c,
 *    which also names the parts that arrive empty). Only one large reply is held at a time (http.h). It nests at most RPC_DEPTH_MAX deep,
 *    has no name twice in an object, nothing behind it.
 * I2 A try ends within its time-out, with up to 3 seconds of it for connecting (name, TCP, TLS). One that fails after it has
 *    waited for other large replies is repeated, and is not held against its endpoint.
 * I3 https checks the peer's certificate against ca_file or the system's; redirects are not followed, proxies,
 *    cookies and .netrc not used; users and passwords of URLs go to their endpoint and are never shown.
 *
 * The request ids are the tickets, so an answer to another request is noticed. Integers of 64 bits in params are
 * to be strings. SIGPIPE is handled by libcurl.
 */
#ifndef STAGGER_NODE_RPC_H
#define STAGGER_NODE_RPC_H

#include <czmq.h>
#include <jansson.h>

#include "node/rpc/failure.h"
#include "proto/base/fault.h"

#define RPC_ENDPOINTS_MAX 16
#define RPC_ANY UINT32_MAX /* whichever endpoint is well */
#define RPC_DEPTH_MAX 32
#define RPC_MEMORY_USUAL ((size_t)32 << 20) /* that a reply can take, unless its kind has a limit */
/* To be called instead of "block" for a header or the last commit. The list of transactions arrives empty, so a block of any size fits. */
#define RPC_BLOCK_WITHOUT_TXS "block without txs"

struct rpc;
struct query;

struct rpc_config {
    const char *const *urls; /* http://host:port, https://..., tcp://host:port */
    uint32_t url_count;      /* 1 to RPC_ENDPOINTS_MAX */
    bool
        begins_with_own; /* the first is the operator's own node, which is tried without a proxy first */
    const char *ca_file;    /* NULL: the system's */
    int64_t timeout_ms;     /* of one try, 0: 10,000 */
    uint32_t in_flight_max; /* 0: 16 */
    size_t reply_max;       /* bytes, 0: 64 MB */
};

enum rpc_outcome {
    RPC_OK,
    RPC_REFUSED, /* the node answered with a JSON-RPC error */
    RPC_FAILED,  /* no endpoint gave a proper answer */
};

struct rpc_answer {
    enum rpc_outcome outcome;
    /* Unless the outcome is RPC_OK, this is how the last try has failed. */
    enum rpc_failure failure;
    uint32_t endpoint;    /* who answered; RPC_ANY when nobody did */
    const json_t *result; /* RPC_OK; borrowed for the call */
    int64_t error_code;   /* RPC_REFUSED, with: */
    /* what CometBFT explains ("tx already exists in cache"), "" when it does not; as it came, so not to be shown */
    const char *error_data;
    /* one line to be shown: URL, method and what went wrong; "" when nothing did */
    const char *text;
    int64_t age_ms; /* of a result that an earlier call has fetched (spare.h); otherwise 0 */
    /* These are of the last try at the own node, if someone listens to that; otherwise 0. */
    uint64_t mark;
    int64_t sent_ms;
};

/* May call and cancel, but not destroy. */
typedef void rpc_done(void *owner, const struct rpc_answer *answer);

/* NULL with a fault when a URL is none or ca_file cannot be read. The loop is borrowed; the configuration is
 * copied. */
struct rpc *rpc_create(zloop_t *loop, const struct rpc_config *config, struct fault *fault);

/* Calls under way are dropped without rpc_done(). Not from within rpc_done() or a timer of the loop, behind which
 * zloop may still call what was registered before. */
void rpc_destroy(struct rpc **rpc);

/* Lets a "block" take as much memory as the largest one needs that fits into reply_max. This is for commands: on the chains that have such
 * blocks, the agent reads no transactions. */
void rpc_allow_large_blocks(struct rpc *rpc);

/* What a call asks a node about itself. */
enum rpc_topic {
    RPC_TOPIC_OTHER,
    RPC_TOPIC_STATUS,
    RPC_TOPIC_LATEST_BLOCK,
    RPC_TOPIC_APPLICATION,
    RPC_TOPIC_VOTES,
};

/* Someone who hears all calls to the first endpoint. Neither function may cancel a call, and
 * asked() may not make one. */
struct rpc_listener {
    /* A try is sent. It returns the mark that the answer brings back. */
    uint64_t (*asked)(void *owner, enum rpc_topic topic);
    /* A call that names this endpoint has ended. Its owner hears that next. */
    void (*answered)(void *owner, enum rpc_topic topic, const struct rpc_answer *answer);
    void *owner;
};

void rpc_listen_to_own_node(struct rpc *rpc, struct rpc_listener listener);

uint32_t rpc_endpoint_count(const struct rpc *rpc);
/* without user and password */
const char *rpc_endpoint_url(const struct rpc *rpc, uint32_t endpoint);

/* An endpoint was found not to tell the truth: all modules prefer the others for ten minutes, or until `why` is NULL. */
void rpc_suspect(struct rpc *rpc, uint32_t endpoint, const char *why);
/* For how much longer; 0: it is not suspected. */
int64_t rpc_suspect_ms(const struct rpc *rpc, uint32_t endpoint);
const char *rpc_suspicion(const struct rpc *rpc, uint32_t endpoint); /* "URL: why"; NULL */

/* How many calls a second an endpoint gets that has put some off; 0: as many as there are. */
uint32_t rpc_calls_a_second(const struct rpc *rpc, uint32_t endpoint);

/* One call. `params` is a JSON object whose reference is taken, or NULL. endpoint: a number, or RPC_ANY.
 * Returns a ticket, never 0. */
uint64_t rpc_call(struct rpc *rpc, const char *method, json_t *params, uint32_t endpoint,
                  rpc_done *done, void *owner);
void rpc_cancel(struct rpc *rpc, uint64_t ticket);

/* For commands, which have nothing else to do: many calls of one method at once, whose params[i] are taken. Runs the loop until
 * all are answered, or *interrupted (NULL: never); then those that are open end without an answer. */
struct rpc_asked {
    json_t *result; /* owned by the caller (json_decref); NULL: there is none, */
    bool refused,
        gone; /* since the node refuses it; since it does not have that height yet, or no longer */
    enum rpc_failure failure;
    struct fault fault; /* in one line */
};
void rpc_ask(struct rpc *rpc, const char *method, json_t *const params[], struct rpc_asked asked[],
             uint32_t count, uint32_t endpoint, const bool *interrupted);

/* Parameters: numbers of CometBFT are strings, {"height": "12"}. Bytes are in base64; height 0 of a query: the latest. */
json_t *params_height(int64_t height);
json_t *params_page(int64_t height, uint32_t page);
json_t *params_query(const struct query *query, int64_t height);
json_t *params_bytes(const char *name, const uint8_t *bytes, size_t size);

/* --- text of a reply --- */

/* Parses JSON from another process with all limits, RPC_MEMORY_USUAL among them: the tree (json_decref), or NULL. */
json_t *rpc_parse(const char *text, size_t size, struct fault *fault);
/* Does the same for a text that has passed a sieve (sieve.h), and so is known to fit into memory. */
json_t *rpc_parse_measured(const char *text, size_t size, struct fault *fault);

struct rpc_envelope {     /* borrows the tree */
    const json_t *result; /* NULL: refused */
    int64_t error_code;
    const char *error_message, *error_data; /* "" when there is none */
};

/* What the reply to request `id` says. False when it is no proper reply to it. */
MUST_CHECK bool rpc_envelope(const json_t *reply, uint64_t id, struct rpc_envelope *out,
                             struct fault *fault);

#endif
