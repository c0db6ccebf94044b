/* One command's conversation with a network, for commands that ask one thing after the other.
 *
 * The parts below (rpc.h, chain.h) never block; a command has nothing else to do while it waits. So each call here
 * starts one of theirs and lets the event loop run until it has ended:
 *
 *     struct session *session = session_open("chain", settings, &fault);
 *     if (session_ask(session, CHAIN_STATUS | CHAIN_SET, NULL, &fault))
 *         use(session_facts(session));
 *     session_close(&session);
 *
 * Endpoints that are not well are told to standard error as notes, each once.
 */
#ifndef STAGGER_NODE_SESSION_H
#define STAGGER_NODE_SESSION_H

#include "node/chain/chain.h"
#include "node/settings/settings.h"

#define SESSION_COMMITS 3 /* last commits that tell who is live, as in the default charter */

struct session;

/* NULL with a fault when a setting cannot be right. The settings are borrowed. `command` is for notes. */
struct session *session_open(const char *command, const struct settings *settings,
                             struct fault *fault);
/* The same whatever the chain's id is by now: an upgrade may change it. */
struct session *session_open_any(const char *command, const struct settings *settings,
                                 struct fault *fault);
/* Like session_open_any(), on the caller's loop, whose other work continues while the session waits. NULL: on a new one. */
struct session *session_open_in(zloop_t *loop, const char *command, const struct settings *settings,
                                struct fault *fault);
void session_close(struct session **session);

/* Where nobody has said which kind of chain it is, the nodes' application does. */
void session_learn_kind(struct settings *settings);
void session_learn_kind_in(zloop_t *loop, struct settings *settings); /* loop: as above */

/* Sets chain.kind in `learnt`, unless it has one, to what that agent has stored. */
void session_recall_kind(struct settings *learnt, const struct settings *of_agent);

/* The id that the chain of these settings has by now, NULL: they name none. What a file calls net-1 is net-2 when the agent has come
 * there by an upgrade. */
const char *session_chain_id(const struct settings *settings, char id[CHAIN_ID_MAX]);

/* The two halves of session_open(), for a caller with a loop of its own. chain_id: that the nodes must have, NULL: any. NULL
 * with a fault. */
struct rpc *session_rpc(const struct settings *settings, zloop_t *loop, struct fault *fault);
struct chain *session_network(const struct settings *settings, zloop_t *loop, struct rpc *rpc,
                              const char *chain_id, struct fault *fault);

struct chain *session_chain(struct session *session);
zloop_t *session_loop(struct session *session); /* for parts that have callbacks of their own */
const struct chain_facts *session_facts(const struct session *session);

/* --- each returns when it has ended --- */

MUST_CHECK bool session_ask(struct session *session, uint32_t topics, const uint8_t *account,
                            struct fault *fault);

void session_compare(struct session *session);

/* The result of one RPC call, owned by the caller (json_decref), or NULL with a fault. A JSON-RPC error is a fault
 * too. *failure, which may be NULL, tells its kind. */
json_t *session_call(struct session *session, const char *method, json_t *params, uint32_t endpoint,
                     enum rpc_failure *failure, struct fault *fault);

/* The reply to a query of the chain's records, whatever its code: to be destroyed. False: there is none. */
MUST_CHECK bool session_query(struct session *session, const struct query *query, uint32_t endpoint,
                              struct reply_query *reply);

/* The plan that comes next, or the one that the chain runs by, as this endpoint has it. False: there is none, or nobody tells. */
bool session_plan(struct session *session, bool next, uint32_t endpoint, struct query_plan *plan);

/* Header time of a block, in Unix seconds; of one that is still to come as the last hundred make one expect. 0: the node does
 * not tell. */
int64_t session_time_s(struct session *session, int64_t height);

/* say, done and owner of the submission are set here. */
void session_submit(struct session *session, struct chain_submission *submission,
                    struct chain_result *result);

/* Whose signatures stand in the commits of the latest SESSION_COMMITS heights. */
struct liveness {
    int64_t height;                      /* latest */
    uint32_t blocks;                     /* commits read */
    uint8_t *signed_latest, *signed_any; /* by place in facts->set; one allocation each, owned */
    uint32_t live;                       /* members with signed_any */
};

/* Needs CHAIN_STATUS and CHAIN_SET. */
MUST_CHECK bool session_liveness(struct session *session, struct liveness *liveness,
                                 struct fault *fault);
void liveness_destroy(struct liveness *liveness);

#endif
