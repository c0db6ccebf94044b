/* What the files of the chain share. Each calls only those below it; results go up through the
 * callbacks that stand in a job.
 *
 *     session.c                                  commands, which wait
 *     submit.c                                   a transaction, until it is in a block or never will be
 *     submit_send.c  submit_confirm.c               shown to the nodes; looked for in blocks
 *     ask.c                                      topics, each begun when what it rests on is known
 *     records.c  set.c  monikers.c  votes.c  self.c  slashing.c  proposals.c   the topics that take more than a call or two
 *     obstacle.c                                 why a chain cannot be followed
 *     compare.c  compare_block.c                 which endpoint is to be believed
 *     chain.c                                    the network's state and its jobs
 *     driver/                                    what chains differ in: questions, codes, fees
 *
 * Five kinds of job live in a chain: asks, a comparison, the waits for it, submissions, a search for an obstacle. A job owns the calls that it
 * has under way, so that it can end at any time without one of them coming back.
 *
 *     job_call(job, ...)   --> rpc_call() --> call_done() --> handler(job, tag, answer)
 *     job_query(job, ...)  --> "abci_query" ----> its reply --> handler(job, tag, told)
 *
 * A job that is over is unlinked and freed first; its callback runs last and may destroy the chain.
 */
#ifndef STAGGER_NODE_CHAIN_INTERNAL_H
#define STAGGER_NODE_CHAIN_INTERNAL_H

#include "node/chain/chain.h"

#define CHAIN_TEXT_MAX 128

struct job;
struct call;

/* What came of a question about the application's state; borrowed for the call. */
struct told {
    bool good;        /* the reply has a value */
    bool missing;     /* what was asked for does not exist, which may be an answer too */
    bool unknown;     /* the application lacks the module that is asked */
    bool lacks_store; /* likewise, for a query of a store */
    bool is_internal; /* the application has failed, as in a panic */
    enum rpc_outcome outcome;
    enum rpc_failure failure;
    uint32_t code;
    int64_t height;
    const uint8_t *value;
    size_t size;
    struct fault fault; /* not good: what was asked and what came */
};

typedef void call_handler(struct job *job, uint32_t tag, const struct rpc_answer *answer);
typedef void query_handler(struct job *job, uint32_t tag, struct told *told);

struct call {
    struct job *job;
    uint64_t ticket; /* of rpc.h */
    call_handler *handler;
    query_handler *query_handler; /* of a question in its place; with: */
    const char *what;             /* was asked, for its fault */
    uint32_t tag;
    struct call *next;
};

struct job { /* first member of every job */
    struct chain *chain;
    void (*forget)(struct job *job); /* frees what it owns, but not itself; or NULL */
    uint64_t ticket;
    struct call *calls;
    int timer; /* of zloop, -1: none */
    void (*due)(struct job *job);
    void (*waits)(struct job *job); /* what begins when the endpoints are compared */
    struct job *next;
};

struct chain {
    zloop_t *loop;
    struct rpc *rpc;
    const struct chain_driver *driver;
    char prefix[CHAIN_TEXT_MAX], denom[CHAIN_TEXT_MAX], chain_id[HEADER_CHAIN_ID_MAX];
    bool compare_off;
    int64_t poll_ms;
    uint64_t tickets;
    struct job *jobs;
    struct chain_facts facts;
    int64_t proposals_asked_ms, proposals_due_ms; /* zclock_mono(), of proposals_refresh() */
    uint64_t failed;                              /* chain_came_back() */
    bool lists_expired;                           /* chain_list_expired_proposals() */
    char obstacle[FAULT_MAX];                     /* obstacle_get_sentence() */
    char obstacle_cause[FAULT_MAX];
    int64_t obstacle_found_ms, obstacle_due_ms; /* zclock_mono() */
    struct chain_comparison comparison;
    /* zclock_mono() of the latest one; INT64_MIN: compare before the next use */
    int64_t compared_ms;
    bool comparing;
    int64_t noted_ms[RPC_ENDPOINTS_MAX]; /* of compare_note(), 0: nothing is noted */
    char noted[RPC_ENDPOINTS_MAX][FAULT_MAX];
};

/* --- jobs: chain.c --- */

/* A cleared job of `size` bytes, linked into the chain. */
void *job_create(struct chain *chain, size_t size, void (*forget)(struct job *job));
void job_end(struct job *job); /* cancels its calls and timer, unlinks and frees it */
void job_cancel(struct chain *chain, uint64_t ticket); /* ends it, if it is still there */

/* `params` is taken. endpoint as in rpc.h. */
void job_call(struct job *job, const char *method, json_t *params, uint32_t endpoint,
              call_handler *handler, uint32_t tag);
void job_query(struct job *job, const char *what, const struct query *query, int64_t height,
               uint32_t endpoint, query_handler *handler, uint32_t tag); /* height 0: the latest */
void job_calls_cancel(struct job *job);

/* Calls due(job) once after so many milliseconds; replaces an earlier timer. */
void job_timer(struct job *job, int64_t ms, void (*due)(struct job *job));
void job_timer_cancel(struct job *job);

/* A proper answer: RPC_OK. Otherwise the fault says what was asked and what came. */
MUST_CHECK bool answer_good(const struct rpc_answer *answer, const char *what, struct fault *fault);

/* Bech32 text of 20 bytes with the chain's prefix and this tail ("", "valoper", "valcons"). */
void chain_address(const struct chain *chain, const uint8_t bytes[ACCOUNT_ADDRESS_SIZE],
                   const char *tail, char text[BECH32_TEXT_MAX]);

/* --- comparing: compare.c, compare_block.c --- */

/* A block as one endpoint shows it: its commit, and its set where it has to be proven. */
enum block_proof { BLOCK_UNPROVEN, BLOCK_PROVEN, BLOCK_FALSE };
struct compare_block {
    uint32_t endpoint;
    int64_t height; /* 0: not asked for */
    bool silent, refused, has_header, has_commit, want_members;
    bool is_unreached; /* by the node that has answered, one of several at that address */
    bool unkeyed;      /* its set has keys with which nothing can be proven */
    enum block_proof proof;
    struct header header;
    struct block_id id;
    struct commit commit;
    uint8_t hash[HASH_SIZE];
    struct reply_set set;
    struct fault why; /* what is false about it, or why it is silent */
};

#define COMPARE_OWN 0  /* blocks of each endpoint: its latest, as it shows it itself ... */
#define COMPARE_BEST 1 /* ... as the best one shows it ... */
#define COMPARE_HEAD 2 /* ... and the best one's own latest, when this one is said to lag */

struct compare {
    struct job job;
    struct chain_comparison result;
    struct compare_block blocks[RPC_ENDPOINTS_MAX][3];
    uint32_t left;                         /* answers to wait for */
    uint32_t best;                         /* the highest head that is not disproved */
    bool patient;                          /* the timer runs */
    void (*next)(struct compare *compare); /* when nothing is left */
};

/* Begins to read; compare->next follows when all that was begun has ended. */
void compare_block_load(struct compare *compare, uint32_t endpoint, uint32_t which);
/* Its set as well, and then its proof: commit_verify() by a set that its header binds. */
void compare_block_prove(struct compare *compare, uint32_t endpoint, uint32_t which);
void compare_blocks_destroy(struct compare *compare);

/* Whether more than a third of `trusted`, a set that is known, has signed this proven block. */
bool compare_block_carried(const struct compare_block *block, const struct member *trusted,
                           uint32_t count);

/* Whether a comparison is wanted before the endpoints are used. */
bool compare_due(const struct chain *chain);
void compare_start(struct chain *chain); /* unless one is under way */

/* Calls begin(job) once, as soon as the endpoints are compared, in no case at once. */
void compare_first(struct job *job, void (*begin)(struct job *job));

/* The endpoint to use: RPC_ANY while nothing is known. False with a fault when none can be trusted.
 * */
MUST_CHECK bool compare_best(const struct chain *chain, uint32_t *endpoint, struct fault *fault);

bool compare_usable(const struct chain *chain, uint32_t endpoint);

/* An endpoint that was caught is not used for a while where there is another. */
void compare_caught(struct chain *chain, uint32_t endpoint, const char *text);

/* One that gave no proper answer is left alone until the next comparison, where there is another.
 * */
void compare_doubt(struct chain *chain, uint32_t endpoint, const char *text);

/* One more line of chain_warning() about an endpoint, which goes on being used: ten minutes, or until it is NULL. */
void compare_note(struct chain *chain, uint32_t endpoint, const char *text);

/* --- asking: chain/ask.c and the files of its topics --- */

struct ask_records {
    struct query_record *records;
    uint32_t count, room, tries;
    uint64_t total;
    int64_t height; /* all pages are asked at this one, 0: at the latest */
    int64_t lowest; /* of the answers */
    bool is_mixed;  /* the answers are of different heights */
    bool unpinned;  /* the node no longer has the height of the first page */
    uint8_t key[QUERY_KEY_MAX];
    size_t key_size;
};

struct ask_set {
    int64_t height; /* h of V(h) */
    struct reply_set pages;
    bool header_known, header_refused;
    struct header header; /* of height - 1 */
    uint32_t round;       /* of asking; answers of earlier ones are not looked at */
    uint32_t refused;     /* pages that the node did not have yet */
};

struct ask_votes {
    struct chain_ballot *ballots;
    uint32_t count, cancels, left; /* cancels: how many of them, at the end */
};

struct ask {
    struct job job;
    uint32_t wanted, left, begun, failed; /* topics */
    uint32_t endpoint, restarts;
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    chain_asked *done;
    void *owner;
    struct fault fault; /* the first one */
    struct reply_status status;
    struct ask_records records;
    struct ask_set set;
    struct chain_name *names; /* so far */
    uint32_t name_count;
    struct ask_votes votes;
    struct ask_proposals *proposals; /* owned, while that topic is read */
    struct chain_ballot passed;      /* the vote on the plan that was carried out last; */
    uint32_t passed_left;            /* of its two questions */
    uint32_t plans_left, account_left;
    struct query_plan plans[2];
    struct query_account account_value;
    uint64_t balance;
    int64_t height; /* of the topic's calls: the lowest so far */
    struct query_record record;
    bool registered;
    uint32_t record_retries;
    struct query_signing signing;
    struct chain_patience patience;
};

struct chain_stamp ask_stamp(const struct ask *ask, int64_t height);
/* A topic has ended; `fault` NULL: it went well. May free the ask: nothing of it may be touched afterwards. */
void ask_end(struct ask *ask, uint32_t topic, const struct fault *fault);
/* The topic ends as its last question did. */
void ask_over(struct ask *ask, uint32_t topic, const struct told *told);

void ask_records_start(struct ask *ask);
void ask_set_start(struct ask *ask); /* status is known */
/* The set is handed over. False: names are known, or there is no memory; else ask_set_named() follows. */
MUST_CHECK bool ask_names_start(struct ask *ask);
void ask_set_named(struct ask *ask);
void ask_votes_start(struct ask *ask);     /* the plan is known */
void ask_proposals_start(struct ask *ask); /* status is known */
void ask_proposals_destroy(struct ask *ask);
void ask_self_start(struct ask *ask);     /* all that it rests on is known */
void ask_patience_start(struct ask *ask); /* the same, where the set is all that there is */
/* Whether a paused account has voted YES on the plan that was carried out last, then ask_self_finish(). */
void ask_passed_start(struct ask *ask);
void ask_self_finish(struct ask *ask);
/* Records and our own state, where the set is all that there is. False: memory. */
MUST_CHECK bool ask_set_alone(struct ask *ask);

void ballots_destroy(struct chain_ballot *ballots, uint32_t count);
void proposals_destroy(struct chain_proposals **proposals);

#endif
