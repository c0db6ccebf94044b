/* What the files of the feed share. Each calls only those that stand below it:
 *
 *     feed.c                      life, questions; lets the others go on at the end of every event
 *     answer.c                    what comes back: handed on, or asked once more
 *     head.c                      status of the endpoints: who leads, what one's own node shows, when is looked
 *     range.c                     from which height to which: the first range, then round after round; going back
 *     chain.c                     one height after the other: checks against the block before; the seal
 *     proof.c                     signatures that are checked only when a decision needs them
 *     slot.c                      the window of heights under way; checks of what stands by itself
 *     set.c                       validator sets, put together from pages
 *     ask.c                       calls: who is asked, and who next
 *     kept.c  replay.c  facts.c   a view from a journal; the short forms of blocks, made and given to the view
 *     past.c                      the open draw's boundaries before the first one
 *     map.c                       accounts to validators, as of a place in the chain
 *     state.c                     what is kept; where it goes on
 *
 * So whoever finds that it is over, or that a round has failed, only marks it in `phase`; it takes effect when the
 * event ends, and what is still on the stack finds nothing to do.
 */
#ifndef STAGGER_NODE_FEED_INTERNAL_H
#define STAGGER_NODE_FEED_INTERNAL_H

#include "coord/boundary.h"
#include "node/base/wake.h"
#include "node/feed/feed.h"
#include "node/feed/past.h"
#include "node/rpc/reply.h"
#include "node/rpc/spare.h"
#include "proto/message/arena.h"
#include "proto/tx/tx.h"

#define FEED_WINDOW 64  /* heights from the one before the next on */
#define FEED_AHEAD 4    /* full blocks held per call in flight */
#define FEED_HEADERS 20 /* what one blockchain reply holds */
#define FEED_SETS_KEPT 64
#define FEED_OLD_SETS 4 /* that are read for the headers before the open draw's first commits */
/* Of a set. Validators have a power of 1 or 10; with this one no sum that the view makes can overflow. */
#define FEED_POWER_MAX (INT64_C(1) << 48)
#define FEED_SIGNATURES 50000 /* verified without being asked to */
#define FEED_TRIES 6          /* of one endpoint that gives no answer, */
#define FEED_TRIES_MS 20000   /* and how long after the first another is begun */
#define FEED_IN_FLIGHT 8      /* calls beside those for a status */

/* While following. Those of feed_wait() are meant for blocks of FEED_BLOCK_MS: a faster chain loses more by them. */
#define FEED_BLOCK_MS 5000
#define FEED_MEMBERS_KEPT 1600 /* in sets that may come back */
#define FEED_FACTS_KEPT 256    /* room for short forms between two rounds */
#define FEED_LATE_MS 2000      /* an answer that takes longer is asked of another as well */
#define FEED_OTHERS_MS 1000    /* between two looks at others than one's own node */
/* how long an own node may show nothing new before others are looked at, */
#define FEED_STILL_BLOCKS 3
#define FEED_REST_MS                                                                               \
    3000 /* the longest time after a block in which the next one is not asked for */
#define FEED_STATUS_MS 10000 /* for so long, new blocks can stand in for the own node's status */
#define FEED_AWAY_MS 20000 /* after which an own node that does not answer is not just restarting */
#define FEED_STILL_MS 60000  /* and at most: on some chains silence is usual, and a look is cheap */
#define FEED_PAUSE_MS 250    /* before a round that failed is begun again */
#define FEED_TROUBLE_MS 5000 /* how long others are looked at after such a round */
#define FEED_GAP_MS 30000 /* how long those who do not answer are waited for before it is a gap */
#define FEED_RESULTS_MS 30000 /* how long results that somebody may still give are waited for */

/* --- sets --- */

struct set {
    uint32_t refs, count;
    struct member *members;  /* in the order of the chain */
    uint32_t *index;         /* of the view, by member */
    uint8_t hash[HASH_SIZE]; /* by which a header promises it */
    bool keyed;              /* with keys that signatures can be checked with */
};

/* A set while its pages come in. */
struct set_ask {
    uint64_t height;  /* 0: not asked for */
    uint32_t attempt; /* answers to an earlier one are too late */
    uint32_t tried;   /* endpoints, a bit each */
    struct reply_set pages;
    struct set *set; /* held, when complete and checked */
};

/* --- the short form --- */

/* What a transaction's message is to the view, or a claim: an account becomes a validator's. */
struct deed {
    bool claim;
    uint8_t who[ACCOUNT_ADDRESS_SIZE];
    uint8_t consensus[ADDRESS_SIZE]; /* of a claim */
    struct view_tx tx;               /* its validator is found when the view is given it */
};

struct facts {
    struct height height;
    struct instant time;
    uint64_t app_version;
    uint8_t hash[HASH_SIZE];
    uint32_t *missing;
    uint32_t *nil; /* those of them that have voted for nil */
    struct view_change *changes;
    struct deed *deeds;
    uint32_t missing_count, nil_count, change_count, deed_count;
    bool unproved;   /* nobody gives the results */
    bool is_undated; /* sets were left out before it, so its changes can be older */
};

/* --- accounts --- */

struct map_row {
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    uint64_t since; /* height and place from which on it counts */
    uint32_t since_index;
    uint32_t validator;
    bool claimed; /* a claim was read */
};

struct map {
    struct map_row *rows; /* by account, then by since */
    uint32_t count, room;
};

/* --- calls --- */

/* HEAD and LAST are a block without its transactions, which may be megabytes: the header, then the last commit. */
enum call_kind {
    CALL_STATUS,
    CALL_HEADERS,
    CALL_BLOCK,
    CALL_RESULTS,
    CALL_SET,
    CALL_COMMIT,
    CALL_HEAD,
    CALL_LAST,
    CALL_BARE, /* the block in place of these two; its transactions are dropped as they arrive */
    CALL_META, /* in place of HEAD: the header without signatures */
};

struct call {
    void *place; /* among the calls */
    struct feed *feed;
    enum call_kind kind;
    uint64_t height;      /* of headers: the lowest */
    uint32_t count;       /* of headers */
    uint32_t page;        /* of a set, from 1 */
    struct set_ask *into; /* of a set, with the attempt it belongs to */
    uint32_t attempt;
    uint32_t endpoint;
    uint32_t tried, tries; /* endpoints, a bit each; of this endpoint */
    int64_t since_ms;      /* zclock_mono() of the first try, */
    int64_t sent_ms;       /* and of this one */
    int64_t head_age_ms;   /* of a status, as feed_ask_status() has it */
    bool reads_block;      /* a look at the head that asks for the latest block, and no status */
    uint64_t ticket;       /* 0: waits to be sent */
};

/* --- slots --- */

struct slot {
    uint64_t height; /* 0: empty */
    bool full;       /* a block, not a header only */
    bool here;       /* the block is there, and right in itself */
    bool results_wanted, results_here;
    bool results_later, results_gone;             /* somebody may give them later; nobody will */
    int64_t results_since_ms, results_refused_ms; /* wanted since; 0: they are being asked for */
    uint32_t block_from, results_from;            /* endpoints */
    uint32_t block_tried, results_tried;
    struct header header;
    struct block_id id;
    struct reply_block block;
    struct deed *deeds; /* of its transactions, until the short form is made */
    uint32_t deed_count;
    struct reply_results results; /* without their data and logs */
    struct hash results_hash;
    struct set_ask next; /* V(height + 1) */
};

/* FEED_LIVE: at the head of whoever leads, until somebody shows more. FEED_BACK: a round has failed. */
enum feed_phase {
    FEED_IDLE,
    FEED_SURVEY,
    FEED_RANGE,
    FEED_SEAL,
    FEED_LIVE,
    FEED_BACK,
    FEED_STOPPED
};

struct endpoint {
    bool asking;  /* for its status */
    bool usable;  /* its latest status was one of our chain */
    bool foreign; /* it was one of another chain */
    bool catching_up;
    bool younger;   /* of another chain with our chain's id */
    bool is_astray; /* it is behind, and its blocks do not lead to the present chain */
    uint64_t earliest, latest;
    struct instant latest_time;
    uint8_t latest_hash[HASH_SIZE]; /* as its status has it */
};

/* The commit of a round's top block. */
enum seal_state { SEAL_NONE, SEAL_ASKED, SEAL_HERE, SEAL_REFUSED };

struct seal {
    enum seal_state state;
    struct reply_commit commit;
    uint32_t endpoint, tried;
    char why[FAULT_MAX]; /* SEAL_REFUSED */
    bool is_denied;      /* by a node that has the height */
};

/* The latest block that the view has, to begin anew behind it. */
struct base {
    struct slot slot; /* without the block's content but for tx_count; height 0: none */
    struct set *older, *before, *now;
};

/* What signatures have proven, and the commit that would prove the rest. All sets are held. */
struct proof {
    struct set *proven; /* that the latest signed header has promised */
    int64_t proven_ms;  /* zclock_mono() of that check; 0: there was none */
    struct commit commit;
    struct block_id id;
    uint64_t height;
    struct set *signers, *promised; /* of that height and the next; NULL: no commit is owed */
};

struct kept_hash {
    uint64_t height;
    uint8_t hash[HASH_SIZE];
};

struct seen { /* beside the view's own table, by validator */
    struct feed_validator known;
    struct height unsigned_last; /* the latest block that lacks its signature of the one before */
};

struct feed {
    struct feed_config config;
    enum feed_phase phase;
    bool settling;
    struct view *view;
    struct boundaries *boundaries; /* where nobody can be paused; else NULL */
    struct feed_past *past;        /* while boundaries before the first can matter */

    struct endpoint endpoints[RPC_ENDPOINTS_MAX];
    uint32_t endpoint_count, own, leader;
    struct feed_own shown;
    struct reply_status own_status; /* the latest that the own node has told, */
    int64_t own_status_ms;          /* and when */
    bool is_head_by_block;          /* it has shown a later block since, and no status */
    bool lacks_head_block;          /* it has refused such a look */
    struct reply_block *head_block; /* of that look, only while its answer is handled */
    int64_t survey_ms, own_asked_ms, others_asked_ms; /* zclock_mono(), as below */
    int64_t moved_ms;                                 /* the view got a block */
    int64_t txs_ms;                                   /* a new block had transactions */
    int64_t trouble_ms, pause_until_ms;               /* a round failed */
    int64_t gap_ms;                                   /* since then it looks like a gap */

    zlistx_t *calls; /* sent or waiting, oldest first */
    uint32_t in_flight;
    uint64_t requests;
    int64_t backlog_until_ms; /* until then, providers are asked for only so many old blocks: */
    int64_t backlog_left;

    struct height first, top, head;
    struct height full_from; /* from here on last commits are read, and not headers alone */
    uint64_t app_version;    /* in the header that the view has taken last */
    bool thorough, chain_begins;
    struct height proved; /* from here on every join's result is known; HEIGHT_NONE: everywhere */
    uint64_t next, asked; /* next height to be checked; highest asked for */
    struct slot slots[FEED_WINDOW];

    struct set *older, *before, *now; /* V(next - 2), V(next - 1), V(next) */
    int64_t *powers;                  /* scratch, by validator: all zero between two uses */
    struct set_ask first_set;
    struct set *kept[FEED_SETS_KEPT];
    uint32_t keep_at;
    uint32_t old_sets; /* asked for so far, of FEED_OLD_SETS */
    bool lacks_metas;  /* the own node has refused a CALL_META */

    struct facts *facts; /* the first `given` of them have been given to the view */
    size_t fact_count, fact_room, given;
    struct arena lists; /* theirs: let go at once, so that a day of them leaves no gaps */
    bool results_due;   /* the last block given lacks its results */
    bool live;          /* a round has been sealed: the view is level with what was read */
    bool back_all;      /* FEED_BACK: nothing that the view has not got is believed */
    struct seal seal;
    struct base base;
    struct proof proof;
    struct kept_hash hashes[FEED_HASHES_KEPT];
    bool begun; /* view_begin() has been called, with V(first): */
    struct view_change *begin_set;
    uint32_t begin_count;

    struct query_record *records;
    struct map map;
    uint32_t *record_of; /* by validator: index + 1; 0: none */
    struct seen *seen;   /* by validator */
    struct view_tx *txs; /* scratch */
    uint32_t tx_room;

    struct wake *end_wake, *poll_wake;
    bool ending; /* end_wake is set */
    enum feed_end end;
    struct fault fault;
    bool told;      /* done(NULL) has been called */
    uint32_t noted; /* text_gist() of the latest note, which is told again after note_again_ms */
    int64_t note_again_ms;
    bool lost;     /* that it cannot go on has been noted; */
    bool blind;    /* likewise that nobody gives the results of blocks; */
    bool silent;   /* likewise that one's own node does not answer; */
    bool unsealed; /* likewise that nobody gives the commit of the top */
    bool unkeyed;  /* likewise that the latest set has no keys that could be checked with */
};

/* --- state.c --- */

/* Without memory the program ends, so realloc() never fails. */
void *feed_must(void *memory);
void *feed_room(void *memory, size_t count, size_t size);

void feed_note(struct feed *feed, const char *line);
void feed_lost(struct feed *feed, const char *why); /* notes it, once until a round succeeds */
/* These do the same if the feed only waits for one's own node. */
void feed_note_own_absence(struct feed *feed, const char *line);
void feed_await_own(struct feed *feed, const char *why);
void feed_stop(struct feed *feed, enum feed_end end, const struct fault *fault);

/* While following: later once more, what has been read since the view's head again if `all`. */
void feed_stand_back(struct feed *feed, const char *why, bool all);

/* While following as feed_stand_back(), otherwise the end. */
void feed_trouble(struct feed *feed, const struct fault *fault);

/* So long a wait in the chain's own rhythm, as its latest blocks show it. */
int64_t feed_wait(const struct feed *feed, int64_t ms);
/* Returns whether a round of blocks is under way, with its seal. */
bool feed_is_reading(const struct feed *feed);

/* Returns new parameters of "blockchain", for the headers from `lowest` to `highest`. */
json_t *feed_build_header_params(uint64_t lowest, uint64_t highest);

const char *feed_url(const struct feed *feed, uint32_t endpoint);
bool feed_is_suspect(const struct feed *feed, uint32_t endpoint); /* used last */

void feed_keep_hash(struct feed *feed, struct height height, const uint8_t hash[HASH_SIZE]);
const uint8_t *feed_known_hash(const struct feed *feed, uint64_t height); /* NULL: not known */

struct set *feed_set_hold(struct set *set);
void feed_set_drop(struct set **set);
struct set *feed_set_kept(const struct feed *feed, const struct hash *hash); /* not held; NULL */
bool feed_set_has_hash(const struct set *set, const struct hash *hash);
void feed_set_reset(struct set_ask *into);

struct slot *feed_slot(struct feed *feed, uint64_t height);
void feed_slot_reset(struct slot *slot);

/* --- map.c --- */

void feed_map_claim(struct feed *feed, const struct facts *facts, const struct deed *deed);
void feed_map_refresh(struct feed *feed, struct height from); /* the records have changed */
uint32_t feed_map_find(const struct map *map, const uint8_t account[ACCOUNT_ADDRESS_SIZE],
                       uint64_t height, uint32_t index); /* VALIDATOR_NONE */

/* --- facts.c --- */

void feed_facts_txs(const struct feed *feed, struct slot *slot); /* what its transactions are */

/* False with a fault when the last commit does not fit V(h-1). */
bool feed_facts_add(struct feed *feed, struct slot *slot, const struct set *after,
                    struct fault *fault);
void feed_facts_results(struct facts *facts, const struct reply_results *results);
void feed_facts_forget(struct feed *feed, const struct facts *but); /* NULL: all of them */

/* --- replay.c --- */

void feed_replay(struct feed *feed);

/* --- kept.c --- */

enum kept_verdict { KEPT_GO, KEPT_WAIT, KEPT_GAP, KEPT_FORK };

void feed_kept_begin(struct feed *feed);
void feed_kept_taken(struct feed *feed); /* the short form of its head is there */
enum kept_verdict feed_kept_judge(const struct feed *feed, struct fault *fault);
bool feed_kept_hash(const struct feed *feed, const struct slot *slot, struct fault *fault);
bool feed_kept_sets(const struct feed *feed, const struct set *now, const struct set *after,
                    struct fault *fault);

/* --- ask.c --- */

/* Asks an endpoint that has the height and is not among `tried`. False when there is none. */
bool feed_ask(struct feed *feed, enum call_kind kind, uint64_t height, uint32_t count,
              uint32_t tried);
/* With a `head_age_ms`, its latest commit stands in for the status (node/rpc/spare.h). */
void feed_ask_status(struct feed *feed, uint32_t endpoint, int64_t head_age_ms);
/* Looks at the own node's head by its latest block. */
void feed_ask_head_block(struct feed *feed);
bool feed_ask_page(struct feed *feed, struct set_ask *into, uint32_t page, uint32_t endpoint);
void feed_ask_again(struct feed *feed, const struct call *call); /* of the same endpoint */
void feed_pump(struct feed *feed);
void feed_drop_calls(struct feed *feed);
void feed_call_cancel(struct feed *feed, struct call *call); /* the caller frees it */
const char *feed_call_name(enum call_kind kind);             /* "results of block" */
uint32_t feed_pick(const struct feed *feed, enum call_kind kind, uint64_t height, uint32_t count,
                   uint32_t tried); /* RPC_ANY: nobody */

/* Makes of "WHY": "block 57 from URL: WHY". */
void feed_blame(const struct feed *feed, enum call_kind kind, uint64_t height, uint32_t endpoint,
                struct fault *why);

/* What `endpoint` said of this height cannot be. True when somebody else can be asked: it is noted, and the caller
 * asks again; otherwise the feed has failed, or stands back. */
bool feed_contradicted(struct feed *feed, enum call_kind kind, uint64_t height, uint32_t endpoint,
                       uint32_t *tried, struct fault *fault);

/* --- set.c --- */

void feed_set_ask(struct feed *feed, struct set_ask *into, uint64_t height, uint32_t tried);
void feed_set_take(struct feed *feed, const struct call *call, struct reply_validators *page);

/* --- slot.c --- */

bool feed_slot_has_txs(const struct slot *slot); /* by its header */
void feed_schedule(struct feed *feed);
enum call_kind feed_block_call(const struct feed *feed, bool full); /* how one is asked for */
void feed_take_block(struct feed *feed, const struct call *call, struct reply_block *block);
void feed_take_head(struct feed *feed, const struct call *call, struct reply_commit *head);
void feed_take_meta(struct feed *feed, const struct call *call, struct reply_headers *headers);
void feed_take_last(struct feed *feed, const struct call *call, struct reply_commit *last);
void feed_take_headers(struct feed *feed, const struct call *call, struct reply_headers *headers);
void feed_take_results(struct feed *feed, const struct call *call, struct reply_results *results);
/* The set of the first block is not to be had: asked for as that of the block behind it, if it is the same one. */
bool feed_first_set_elsewhere(struct feed *feed);
void feed_want_results(struct feed *feed, struct slot *slot, uint32_t tried);
/* All have been asked: later once more, or it goes on without. */
void feed_without_results(struct feed *feed, uint64_t height, const char *why);
void feed_results_again(struct feed *feed);
/* Returns whether the slot at `next` still lacks V(height + 1), and asks for an old one. */
bool feed_awaits_set(struct feed *feed, struct slot *slot);
/* of a slot that is here */
bool feed_wants_results(const struct feed *feed, const struct slot *slot);

/* --- proof.c --- */

/* Returns whether the set has signed this block. One without keys is believed. */
bool feed_has_set_signed(const struct feed *feed, const struct set *set,
                         const struct commit *commit, const struct block_id *id, uint64_t height,
                         struct fault *fault);
/* Records that signatures have proven the header which promises this set, and all before it. */
void feed_note_proof(struct feed *feed, struct set *promised);
/* Keeps the last commit of the slot at `next` for later. Returns false if it has to be checked
 * now. */
bool feed_defer_proof(struct feed *feed, const struct slot *slot);
/* Checks the commit that was kept, if any. If it is false, the feed ends, and this returns
 * false. */
bool feed_check_owed_commit(struct feed *feed);
void feed_forget_proof(struct feed *feed);

/* --- chain.c --- */

void feed_advance(struct feed *feed);
void feed_take_commit(struct feed *feed, const struct call *call, struct reply_commit *commit);
void feed_without_commit(struct feed *feed, const char *why);
void feed_refuse_unsealed_leader(struct feed *feed);
bool feed_judge_seal(struct feed *feed); /* true: the top stands. It may also be unknown yet */

/* --- range.c --- */

void feed_start_range(struct feed *feed, uint32_t leader);
void feed_start_round(struct feed *feed, uint32_t leader);
uint64_t feed_range_go_on(struct feed *feed); /* returns how many blocks the view has got */

/* --- head.c --- */

/* Returns whether the endpoint's latest block is much older than that of one's own node. */
bool feed_is_behind(const struct feed *feed, uint32_t endpoint);
void feed_survey(struct feed *feed);
void feed_take_status(struct feed *feed, uint32_t endpoint, const struct reply_status *status);
/* Takes the own node's answer to feed_ask_head_block(), or asks for its status after all. `block`
 * is NULL if it has given none. */
void feed_take_head_block(struct feed *feed, struct reply_block *block);
/* Records that the endpoint has given no status. `why` is the sentence for that failure. */
void feed_miss_status(struct feed *feed, uint32_t endpoint, enum rpc_failure failure,
                      const char *why);
void feed_head_look(struct feed *feed, bool now);
void feed_head_moved(struct feed *feed, uint64_t blocks); /* the view has got so many */

/* --- feed.c --- */

void feed_answered(struct feed *feed, struct call *call, const struct rpc_answer *answer);

/* --- answer.c --- */

void feed_answer(struct feed *feed, struct call *call, const struct rpc_answer *answer);
void feed_hedge(struct feed *feed); /* late answers are asked of others */

#endif
