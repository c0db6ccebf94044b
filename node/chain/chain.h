/* One network, asked and changed through one interface; what chains do differently stands in their
 * drivers (driver/driver.h).
 *
 *     topics --> chain_ask() --> calls, pages, checks --> chain_facts() --> chain_asked()
 *     action --> chain_submit() --> account, fee, draft, signature --> persist hook --> broadcast
 *                     ^                                                                  |
 *                     +----- re-signed only when the old bytes are dead ---- watch <----+--> done()
 *
 * Nothing blocks: calls and timers belong to the zloop. Every ask, submission and comparison ends
 * in exactly one callback, never from within the call that started it, unless it is cancelled or
 * the chain destroyed.
 *
 * Facts. A topic is read as a whole: all pages, of records at one height where the node still has
 * it and otherwise again when the total changes midway; the set of V(latest + 1) with one height on
 * every page, checked against the next_validators_hash of header `latest`. Each topic knows when it
 * was read; a topic that fails leaves the others alone.
 *
 * Several endpoints. Before the first ask and then every CHAIN_COMPARE_MS they are compared
 * (chain_compare()). One that lags, names another chain or is disproved by a commit is not used
 * while another is there, and stands in chain_warning(); so does one whose answer to a question was
 * none, for as long. Two that contradict each other without
 * proof make every ask and submission fail, naming both.
 *
 * A submission holds to these:
 *   S1 nothing is sent before the persist hook has returned true for exactly those bytes.
 *   S2 while bytes may be in a mempool or a block, only the same bytes are sent again.
 *   S3 other bytes are signed only when the old ones were refused by everybody they were shown to,
 *      or their sequence is used up and no block up to there holds them.
 *   S4 "included" means found in a block, "timed out" that no block up to timeout_height holds it.
 * So a lost answer, a restart and a second process with the same key cost time, but never a second
 * action.
 *
 * Worked example: sequence 7 is signed, kept and sent; the connection breaks. The next node says
 * code 32, expected 8. The bytes may have been taken, so nothing new is signed: block 120 is
 * searched. It holds our hash: included. Had it held another transaction of the account, sequence 7
 * would be gone, and 8 would be signed, kept and sent.
 */
#ifndef STAGGER_NODE_CHAIN_H
#define STAGGER_NODE_CHAIN_H

#include "coord/coord.h"
#include "proto/chain/chain.h"
#include "node/keys/signer.h"
#include "node/rpc/reply.h"
#include "node/rpc/rpc.h"
#include "proto/query/query.h"
#include "proto/tx/tx.h"

#define CHAIN_COMPARE_MS 30000
#define CHAIN_LAG_BLOCKS 2 /* an endpoint lags when it is more than this many blocks */
/* and this behind the best by header time: what two looks may differ by */
#define CHAIN_LAG_MS 2000
#define CHAIN_GAS_DEFAULT 200000
#define CHAIN_TIMEOUT_BLOCKS 20 /* of a submission that names no timeout_height */

/* --- one network --- */

struct chain;

struct chain_config {
    zloop_t *loop;   /* borrowed, as is rpc */
    struct rpc *rpc; /* endpoint 0 is one's own node */
    const struct chain_driver *driver;
    const char *prefix;   /* NULL: the driver's */
    const char *denom;    /* NULL: the driver's */
    const char *chain_id; /* NULL: whatever the nodes name, if they agree */
    int64_t poll_ms;  /* between two looks at the head while a submission is watched, 0: 1,000 */
    bool compare_off; /* no comparison by itself */
};

/* NULL with a fault when prefix, denom or chain id cannot be one. Texts are copied. */
struct chain *chain_create(const struct chain_config *config, struct fault *fault);
void chain_destroy(
    struct chain **chain); /* asks and submissions under way end without a callback */

const struct chain_driver *chain_driver_of(const struct chain *chain);
const char *chain_prefix(const struct chain *chain);
/* Of what records call an account, for eyes: "", which makes no text, where that is a consensus address. */
const char *chain_account_prefix(const struct chain *chain);
const char *chain_denom(const struct chain *chain); /* NULL: no fees */
struct rpc *chain_rpc(const struct chain *chain);

/* --- asking --- */

struct chain_stamp {
    bool known;
    int64_t height;    /* of the state it was read from; of several pages the lowest */
    int64_t read_ms;   /* zclock_mono() */
    uint32_t endpoint; /* who answered (the last page) */
};

/* An upgrade that is voted upon, or accepted and not yet carried out. */
struct chain_ballot {
    struct query_plan plan;
    bool scheduled;           /* accepted: it will happen */
    struct query_vote *votes; /* owned; by account, ascending */
    uint32_t vote_count;
    /* KIRA: who may vote, by account, ascending; NULL where the chain does not tell */
    uint8_t (*voters)[ACCOUNT_ADDRESS_SIZE];
    uint32_t voter_count;
};

/* What a plain chain of Cosmos SDK forgives its validators, and has counted of this one. */
struct chain_patience {
    bool known;
    struct query_slashing limit; /* window 0: it jails nobody for missed blocks, or does not tell */
    struct query_missed own;
    /* asked for until it is found, and while the validator is in no set */
    struct query_operators who;
    /* there is no x/staking to ask: on Polygon and Berachain others decide who validates */
    bool staked_elsewhere;
    char prefix[BECH32_TEXT_MAX]; /* of consensus addresses; "": not known */
    /* of the node, asked for when the validator is in no set; "": not known */
    char program[QUERY_PROGRAM_MAX];
};

/* What x/staking calls a validator. */
struct chain_name {
    uint8_t consensus[ADDRESS_SIZE];
    char moniker[80]; /* as in its record */
};

struct chain_proposals; /* proposals.h */

struct chain_facts {
    struct chain_stamp status_at;
    struct reply_status status;

    struct chain_stamp records_at;
    struct query_record *records; /* by consensus address, ascending */
    uint32_t record_count;
    /* by consensus address, ascending; where records are made of the set */
    struct chain_name *names;
    uint32_t name_count;
    int64_t names_ms; /* zclock_mono(), when they were last asked for; 0: never */

    struct chain_stamp set_at; /* .height: h of V(h) */
    struct member *set;        /* by address, ascending */
    uint32_t set_count;
    bool set_bound; /* a header's next_validators_hash has confirmed it */

    struct chain_stamp properties_at;
    struct query_properties properties;

    struct query_fees fees;

    struct chain_stamp plan_at;
    struct query_plan current,
        next; /* DCL: the scheduled plan is `next`, `current` is never present */

    struct chain_ballot *ballots; /* the scheduled one first */
    uint32_t ballot_count;
    uint32_t cancel_count; /* behind them: proposals to call off the plan of this name */

    struct chain_proposals *proposals; /* of x/gov; NULL: the chain has none, or was not asked */

    uint8_t account_address[ACCOUNT_ADDRESS_SIZE];
    struct query_account account;
    uint64_t balance; /* of the fee denom; 0 where there are no fees */

    struct chain_stamp self_at;
    uint8_t self_address[ACCOUNT_ADDRESS_SIZE];
    bool self_registered;         /* a record exists */
    struct query_record record;   /* likewise */
    struct query_signing signing; /* KIRA, when registered */
    bool self_in_set;             /* V(latest + 1) */
    int64_t self_power;           /* in it */
    bool self_is_node;            /* the node asked signs with this record's consensus key */
    uint64_t turn_fees;           /* what `funded` was measured by */
    struct coord_self self;
    /* The latest plan that was carried out while this account, which may vote, had not voted YES on it: its proposal, 0: none that
     * is known. Asked for while the account's validator is paused, once the plan is known. */
    uint64_t unvoted;
    struct chain_patience patience; /* where nothing is ever sent */
};

/* fault is NULL when everything asked for is known. */
typedef void chain_asked(void *owner, const struct fault *fault);

/* Reads topics anew. `account` is copied, NULL when no topic needs one. Returns a ticket, never 0.
 * */
uint64_t chain_ask(struct chain *chain, uint32_t topics, const uint8_t *account, chain_asked *done,
                   void *owner);

/* The proposal of the latest upgrade, 0: none, if the network came back from it. No chain tells of it, but it has paused validators. */
void chain_came_back(struct chain *chain, uint64_t proposal);

/* What is known; pointers hold until the loop runs again. */
const struct chain_facts *chain_facts(const struct chain *chain);

/* NULL when there is none. */
const struct query_record *chain_record_of(const struct chain_facts *facts,
                                           const uint8_t account[ACCOUNT_ADDRESS_SIZE]);
const struct query_record *chain_record_at(const struct chain_facts *facts,
                                           const uint8_t consensus[ADDRESS_SIZE]);
const char *chain_name_at(const struct chain_facts *facts,
                          const uint8_t consensus[ADDRESS_SIZE]); /* "": not known */
const struct member *chain_member_at(const struct chain_facts *facts,
                                     const uint8_t consensus[ADDRESS_SIZE]);

/* Whether this account has voted YES (DCL: approves), and whether it should: it may vote, or nobody
 * knows. */
bool chain_voted_yes(const struct chain_ballot *ballot,
                     const uint8_t account[ACCOUNT_ADDRESS_SIZE]);
bool chain_may_vote(const struct chain_ballot *ballot, const uint8_t account[ACCOUNT_ADDRESS_SIZE]);
bool chain_vote_missing(const struct chain_ballot *ballot,
                        const uint8_t account[ACCOUNT_ADDRESS_SIZE]);

/* One that would call an upgrade off, and on which this account may vote and has not; NULL: none. */
const struct chain_ballot *chain_undecided(const struct chain *chain,
                                           const uint8_t account[ACCOUNT_ADDRESS_SIZE]);

/* "height", "fork", "switch" or "rolling". */
const char *chain_upgrade_kind(const struct query_plan *plan);
/* A list of id, url, version, checksum. */
json_t *chain_resources_json(const struct query_plan *plan);

/* What the chain takes, and nobody can have meant: a plan that names another chain as its own, for which this one halts all
 * the same, and a time at which the plan is not scheduled yet. Sentences; "" for none. */
#define CHAIN_DOUBT_MAX 400
const char *chain_doubt_id(const char *old_chain_id, const char *chain_id,
                           char text[CHAIN_DOUBT_MAX]);
const char *chain_doubt_time(int64_t upgrade_time_s, int64_t enacted_s, char text[CHAIN_DOUBT_MAX]);
/* The first of them about the plan that is scheduled, else about the newest that is voted upon. */
const char *chain_doubt(const struct chain *chain, char text[CHAIN_DOUBT_MAX]);

/* Of KIRA's plans, header time; INSTANT_NEVER where nobody can count so far. */
struct instant chain_upgrade_time(const struct query_plan *plan);

/* The first upgrade, the scheduled one before others, that lacks this account's YES; NULL: none does. */
const struct chain_ballot *chain_unvoted(const struct chain *chain,
                                         const uint8_t account[ACCOUNT_ADDRESS_SIZE]);

/* Has CHAIN_VOTES list DCL's proposals whose height has passed, which the chain keeps for good. */
void chain_list_expired_proposals(struct chain *chain);

/* What the member wants to hear (coord.h), from CHAIN_VOTES: is an upgrade pending, has this
 * account voted YES on every one. */
struct coord_plan chain_plan(const struct chain *chain,
                             const uint8_t account[ACCOUNT_ADDRESS_SIZE]);

/* --- several endpoints: node/chain/compare.c --- */

enum chain_verdict {
    CHAIN_WELL,
    CHAIN_SILENT,       /* gave no proper answer */
    CHAIN_LAGS,         /* CHAIN_LAG_BLOCKS and CHAIN_LAG_MS behind one that can prove its head */
    CHAIN_FOREIGN,      /* another chain id */
    CHAIN_DISPROVED,    /* its block at the common height has no valid commit, another's has */
    CHAIN_CONTRADICTED, /* another block than others at one height, and nothing proves either */
};

struct chain_witness {
    enum chain_verdict verdict;
    bool answered;
    struct reply_status status;
    uint8_t hash[HASH_SIZE]; /* at the common height */
    bool has_hash;
    char text[FAULT_MAX]; /* one line for the operator, which names the endpoint; "" when well */
    /* These tell why it is CHAIN_SILENT, without advice. The text can have the endpoint's words. */
    char failure[FAULT_MAX];
    bool limits_callers;
};

struct chain_comparison {
    int64_t height; /* the common one, 0: none */
    uint32_t best;  /* the endpoint to use, RPC_ANY when there is none to be trusted */
    uint32_t count;
    struct chain_witness witnesses[RPC_ENDPOINTS_MAX];
};

typedef void chain_compared(void *owner); /* chain_comparison() tells; may be NULL */
uint64_t chain_compare(struct chain *chain, chain_compared *done, void *owner);

/* Returns the id that the nodes have to name, or "" if any will do. */
const char *chain_get_id(const struct chain *chain);

/* The latest comparison; count 0 before the first. */
const struct chain_comparison *chain_comparison(const struct chain *chain);

/* A line for each endpoint that is not well, as of the latest comparison: number 0, 1 ... until
 * NULL. *endpoint: which one; may be NULL. */
const char *chain_warning(const struct chain *chain, uint32_t number, uint32_t *endpoint);
/* Says what to do about an endpoint whose verdict is CHAIN_SILENT. */
const char *chain_advise_on_silence(const struct chain_witness *witness);

/* --- submitting: node/chain/submit.c --- */

enum chain_outcome {
    CHAIN_INCLUDED,  /* in a block; its code tells whether it happened */
    CHAIN_REFUSED,   /* in no mempool, and the chain does not want it */
    CHAIN_TIMED_OUT, /* in no block up to timeout_height: it will never be */
    CHAIN_FAILED, /* not sent: no account, fee or signature, not kept; or not known yet: `loose` */
    CHAIN_SENT,   /* taken by a node; `unwatched` only */
};

struct chain_sent { /* what has to be kept to go on after a restart; pointers are borrowed */
    const uint8_t *bytes;
    size_t size;
    uint8_t hash[HASH_SIZE];
    int64_t since; /* head when it was signed: no block up to here holds it */
    uint64_t timeout_height, account_number, sequence, fee;
    uint32_t attempt; /* 1, 2 ...: how often other bytes had to be signed */
};

struct chain_result {
    enum chain_outcome outcome;
    bool loose;      /* FAILED only: a block may still hold it; keep it and resume */
    bool unsignable; /* FAILED only: it cannot be written, or the signer does not sign it */
    bool untold; /* INCLUDED only: no node that was asked keeps its result; `code` says nothing */
    uint8_t hash[HASH_SIZE];
    int64_t height; /* INCLUDED */
    uint32_t code;
    char codespace[REPLY_CODESPACE_MAX], log[REPLY_LOG_MAX];
    const struct chain_advice *advice; /* NULL without a code */
    uint64_t sequence, fee, timeout_height;
    char text[FAULT_MAX]; /* one line for the operator */
};

struct chain_submission {
    /* chain, prefix, chain_id, account_number, sequence, fee_denom and public_key are filled in.
     * fee_amount 0: read live; gas 0: CHAIN_GAS_DEFAULT; timeout_height 0: CHAIN_TIMEOUT_BLOCKS
     * above the head. Texts and what else it points to must stay until the callback. */
    const struct tx_request *request;
    struct signer *signer; /* likewise */
    int64_t give_up_ms;    /* how long it may take in all, 0: 10 minutes */
    int64_t still_ms;      /* how long the chain may make no block meanwhile, 0: as long as that */
    bool unwatched;        /* ends when the nodes were shown it */
    /* account number and sequence are the request's, and no others are signed */
    bool sequence_given;
    /* never signed to come behind another transaction of the account that still waits */
    bool alone;
    uint32_t rereads; /* topics that `against` relies on, which are read before each signing */
    /* Must make it durable before it returns true. NULL: nothing is kept. */
    bool (*persist)(void *owner, const struct chain_sent *sent);
    /* Asked each time before a node is shown the bytes: why it must not be now, or NULL. May be NULL. */
    const char *(*against)(void *owner);
    void (*say)(void *owner, const char *line); /* progress; may be NULL */
    void (*done)(void *owner, const struct chain_result *result);
    void *owner;
};

/* Returns a ticket, never 0. */
uint64_t chain_submit(struct chain *chain, const struct chain_submission *submission);

/* Goes on with bytes kept by an earlier run: they are copied, sent again unless a block holds them,
 * and never replaced by others; request and signer of the submission are not looked at. */
uint64_t chain_resume(struct chain *chain, const struct chain_sent *sent,
                      const struct chain_submission *submission);
void chain_submit_cancel(struct chain *chain, uint64_t ticket);

#endif
