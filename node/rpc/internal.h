/* What the files of the RPC client share.
 *
 *     ask.c     calls that a command waits for
 *     rpc.c     the queue of calls, their tries and their answers
 *     spare.c   what a provider need not be asked (spare.h) */
#ifndef STAGGER_NODE_RPC_INTERNAL_H
#define STAGGER_NODE_RPC_INTERNAL_H

#include "node/rpc/http.h"
#include "node/rpc/kinds.h"
#include "node/rpc/pace.h"
#include "node/rpc/rest.h"
#include "node/rpc/spare.h"

#define TEXT_MAX 640 /* a URL, a method and a fault */
#define SHARED_MAX 48

enum subject_kind {
    SUBJECT_OTHER,
    SUBJECT_COMMIT,
    SUBJECT_VALIDATORS,
    SUBJECT_BARE_BLOCK,
    SUBJECT_BLOCK
};

/* What a call asks for. */
struct subject {
    enum subject_kind kind;
    int64_t height, page; /* 0: not given */
};

struct shared_result {
    json_t *result; /* NULL: the place is free */
    size_t size;    /* of its text */
    uint32_t endpoint;
    struct subject subject; /* with the height of the result */
    bool is_head;           /* it was asked for without a height */
    int64_t sent_ms;
};

struct endpoint {
    struct rpc_url url;
    uint32_t head; /* of heads[], until: */
    int64_t head_ms, head_until_ms;
    uint32_t running;               /* calls that are tried there */
    int64_t rest_ms, rest_until_ms; /* of the last rest; 0 when well */
    struct pace pace;               /* of one that says "later" */
    int64_t suspect_until_ms;
    struct fault suspicion;
    /* These are kept for a provider that is spared. */
    struct rest rest;
    enum rpc_failure failure; /* its latest one */
    char error[TEXT_MAX];     /* of that failure */
    int64_t shown, shown_ms;  /* its highest recent head, and when it showed that */
};

struct call {
    uint64_t ticket;
    char *method, *body;
    size_t size;
    struct sieve_limit limit; /* of its reply */
    bool is_head;             /* a call of heads[0] at one endpoint, tried as: */
    uint32_t head;
    bool is_first_try;
    bool brief;        /* the first of them has taken all the time */
    uint32_t wanted;   /* an endpoint or RPC_ANY */
    uint32_t endpoint; /* where it is tried */
    uint32_t tried;    /* a bit for each endpoint */
    uint32_t later;    /* likewise: of these, who said "later" */
    int64_t until_ms;  /* how long it waits for them, 0: nobody said so */
    int64_t sent_us;   /* zclock_usecs() of its latest try */
    uint32_t delays;   /* tries that did not count */
    uint32_t kind;     /* for the pace */
    bool is_urgent;    /* a transaction, which waits for no pace */
    struct rpc_needs needs;
    struct subject subject;
    enum rpc_topic topic;
    uint64_t mark; /* of its latest try at the own node */
    int64_t made_ms;
    uint32_t lags;         /* tries that met a node which had not reached the height */
    int64_t not_before_ms; /* after such a try */
    uint64_t carrier;      /* of a rider: the ticket of the call whose answer it gets */
    rpc_done *done;        /* NULL: it was cancelled, and only runs for its riders */
    void *owner;
    struct rpc_transfer *transfer; /* NULL while it waits */
    void *place;                   /* in its list */
    enum rpc_failure failure;      /* of the last try */
    char error[TEXT_MAX];          /* of the last try */
};

struct rpc {
    zloop_t *loop;
    struct rpc_http *http;
    bool begins_with_own, allows_large_blocks, spares_providers;
    char *ca_file;
    struct endpoint endpoints[RPC_ENDPOINTS_MAX];
    uint32_t endpoint_count, in_flight_max;
    int64_t timeout_ms;
    struct wake *wake;           /* for calls that wait until an endpoint may be asked */
    zlistx_t *waiting, *running; /* of calls */
    zlistx_t *riders;            /* calls that get the answer of a different one */
    struct shared_result shared[SHARED_MAX]; /* the newest first */
    uint64_t last_ticket;
    struct rpc_listener listener;
    bool answering; /* within an rpc_done() */
};

/* --- spare.c --- */

enum spare_way {
    SPARE_SEND,       /* at the endpoint's pace */
    SPARE_SEND_FIRST, /* at once */
    SPARE_WAIT,       /* until a running call has ended */
    SPARE_YIELD,      /* until the provider's limit has room next to the key's watch */
    SPARE_SHARE,
    SPARE_REFUSE,
};

struct subject spare_read_subject(const char *method, const json_t *params);
enum spare_way spare_choose_way(const struct rpc *rpc, const struct call *call, uint32_t endpoint);
/* Returns the result that serves the call, or NULL. */
const struct shared_result *spare_find_result(const struct rpc *rpc, const struct call *call,
                                              uint32_t endpoint);
/* Frees the results that are too old, and all of `endpoint` unless that is RPC_ANY. */
void spare_drop_results(struct rpc *rpc, uint32_t endpoint);

/* Records an answer of `size` bytes. Returns false if the call has to be repeated from
 * call->not_before_ms on, since it has met a node that lags. */
bool spare_take_answer(struct rpc *rpc, struct call *call, const struct rpc_answer *answer,
                       size_t size);
void spare_take_failure(struct rpc *rpc, const struct call *call,
                        const struct rpc_http_answer *reply);

#endif
