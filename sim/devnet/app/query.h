/* What the parts of app/query_*.c share: paths, pages, refusals. Nobody else includes this. */
#ifndef STAGGER_SIM_DEVNET_APP_QUERY_H
#define STAGGER_SIM_DEVNET_APP_QUERY_H

#include "proto/answer/answer.h"
#include "sim/devnet/app/internal.h"

#define APP_NOT_FOUND(what) "rpc error: code = NotFound desc = " what ": key not found"

struct app_ask { /* one query */
    const struct app *app;
    struct answer_request request;
    int about; /* of its path */
    struct app_result *answer;
    json_t *reply; /* by the names of its type; or the answer says why there is none */
    /* what app_ask_page() found; app_query() frees it */
    uint32_t *found, count;
};

struct app_ask_path {
    const char *path;
    enum answer_shape shape;
    void (*run)(struct app_ask *ask);
    const char *reply; /* its type: see answer_bytes() */
    int about;         /* where several paths have one function: which of them it is */
};
/* a NULL path ends each */
extern const struct app_ask_path app_ask_paths_kira[], app_ask_paths_dcl[], app_ask_paths_cosmos[];

typedef bool app_ask_matches(const struct app_ask *ask, uint32_t thing);

/* Things in the order of their keys, a page of which is asked for. */
struct app_ask_list {
    const uint32_t *order; /* their numbers, such as by_account; NULL: 0, 1, 2, ... */
    uint32_t count;
    size_t (*key)(const struct app *app, uint32_t thing, uint8_t key[ANSWER_KEY_MAX]);
    app_ask_matches *matches; /* NULL: all do */
};

/* A thing as the reply has it. */
typedef json_t *app_ask_make(const struct app_ask *ask, uint32_t thing);

/* The reply: a page of the list, in the field of this name. Or the answer says why it is none. */
void app_ask_page(struct app_ask *ask, const struct app_ask_list *list, const char *name,
                  app_ask_make *make);
/* Of validators, in the order of their accounts or consensus addresses. */
void app_ask_validators(struct app_ask *ask, bool consensus, app_ask_matches *matches,
                        const char *name, app_ask_make *make);
json_t *app_ask_each(const struct app_ask *ask, app_ask_make *make); /* of all that is on it */

/* The first text of the request, bech32 of this network and kind: "", "valoper", "valcons". */
MUST_CHECK bool app_ask_address(struct app_ask *ask, const char *kind,
                                uint8_t address[ACCOUNT_ADDRESS_SIZE]);

/* The account of the first text; false: there is none, and the answer says so. */
MUST_CHECK bool app_ask_account(struct app_ask *ask, uint32_t *account);

int64_t app_ask_power(const struct app *app, uint32_t v); /* 0: it is not in the set */

/* A plain chain: x/gov. */
void app_ask_gov_proposals(struct app_ask *ask);

/* KIRA: governance. */
void app_ask_proposal(struct app_ask *ask);
void app_ask_proposals(struct app_ask *ask);
void app_ask_proposal_votes(struct app_ask *ask);
void app_ask_proposal_voters(struct app_ask *ask);
void app_ask_plan_current(struct app_ask *ask);
void app_ask_plan_next(struct app_ask *ask);
void app_ask_properties(struct app_ask *ask);
void app_ask_poor_messages(struct app_ask *ask);
void app_ask_fees(struct app_ask *ask);

#endif
