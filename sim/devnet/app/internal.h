/* What the parts of the devnet's application share. Nobody else includes this.
 *
 *     app.c           replica: genesis, blocks, one transaction from bytes to result
 *     app/state.c     accounts, and the journal by which a transaction or a whole block is taken back
 *     app/ante.c      what a transaction is to the modelled chain; refusals in the chain's words
 *     app/words.c     refused messages in the chain's words
 *     app/events.c    events and log of a result
 *     app/kira.c      bank sends, proposals, votes, enactment
 *     app/properties.c  what proposals set
 *     app/dcl.c       trustees: upgrades and disabling of validators
 *     app/jail.c      a plain chain: missed blocks, jail and the return from it
 *     app/query*.c    answers to abci_query
 *     app/hash.c      the state's canonical encoding
 *     app/export.c    the state as a genesis has it; app/import.c takes it from there
 *
 * Who changes what:
 *
 *     model_deliver()   records, their accounts' sequences and balances, outsiders' likewise
 *       |-- handler     app_kira_run() or app_dcl_run(): balances, proposals, votes; each change is journalled
 *     refused message   the model takes back its part, app_journal_undo() the handler's, to the mark after the ante
 *     fatal block       app_journal_undo() to the block's begin, and the records of before it
 *
 * Memory that is short ends the process: an application that lost a part of its state is no replica.
 */
#ifndef STAGGER_SIM_DEVNET_APP_INTERNAL_H
#define STAGGER_SIM_DEVNET_APP_INTERNAL_H

#include "proto/answer/act.h"
#include "sim/devnet/app/app.h"

#define APP_WORDS_MAX 512
#define APP_NAME_MAX 128
#define APP_GRANTS_MAX 12 /* DCL: MaxTrusteeCount */

#define APP_VOTING_MS (INT64_C(48) * 3600 * 1000) /* a plain chain: x/gov's default */

/* Of KIRA; the model has them as they are by default. */
#define APP_PROPOSAL_END_BLOCKS 2
#define APP_PROPOSAL_ENACTMENT_BLOCKS 1

/* --- state --- */

/* Immutable bytes with a NUL behind them, which live as long as the application. */
struct app_text {
    size_t size;
    char bytes[];
};

struct app_account {
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    bool has_key;
    uint8_t key[ACCOUNT_PUBLIC_SIZE];
    uint64_t number;
    uint32_t validator; /* VALIDATOR_NONE: sequence and balance stand in `own` */
    struct model_outsider own;
};

struct app_vote {
    uint32_t account; /* its index */
    uint32_t option;
};

/* kira.gov.VoteResult */
enum app_outcome {
    OUTCOME_UNKNOWN,
    OUTCOME_PASSED,
    OUTCOME_REJECTED,
    OUTCOME_VETO,
    OUTCOME_PENDING,
    OUTCOME_NO_QUORUM,
    OUTCOME_ENACTMENT,
};

struct app_proposal { /* KIRA */
    uint64_t id;
    struct app_text *title, *description, *type_url, *content;
    char name[APP_NAME_MAX]; /* of the plan */
    bool cancel;             /* of the next plan, instead of a new one */
    bool sets;               /* a network property, or what is taken from a poor network */
    int64_t upgrade_time_s;
    bool instate, skip_handler;
    int64_t submitted_ms, voting_end_ms, enactment_end_ms;
    int64_t voting_end_height, enactment_end_height;
    enum app_outcome outcome;
    bool voting, enacting;   /* in the queues of either */
    const char *exec_result; /* static, or NULL */
    struct app_vote *votes;  /* ascending by address */
    uint32_t vote_count, vote_room;
};

struct app_grant { /* DCL */
    uint32_t account;
    int64_t time_s;
    struct app_text *info;
};

struct app_grants {
    struct app_grant list[APP_GRANTS_MAX];
    uint32_t count;
};

enum app_stage { STAGE_PROPOSED, STAGE_ACCEPTED, STAGE_REJECTED };

struct app_decision { /* DCL: what trustees proposed, accepted or rejected */
    enum app_stage stage;
    uint32_t creator;
    struct app_grants approvals, rejects;
    /* an upgrade: its plan, and at which height it was executed, 0: not yet */
    struct app_text *name, *info;
    int64_t height, applied;
    uint64_t id;         /* a plain chain: its number among the proposals, from 1 */
    int64_t proposed_ms; /* and when its vote began */
    /* who is disabled, accepted: while the record says so; VALIDATOR_NONE of an upgrade */
    uint32_t validator;
};

struct app_decisions {
    struct app_decision *list;
    uint32_t count;
};

struct app_trust { /* DCL: copied as a whole, so that it can be taken back */
    struct app_decisions upgrades, disablings;
    struct app_decision plan; /* scheduled, when `planned` */
    bool planned;
    uint64_t last_id; /* of a proposed upgrade */
};

struct app_plans { /* KIRA: numbers of proposals, 0 for none */
    uint64_t next, current;
};

enum app_change_kind {
    CHANGE_ACCOUNT,  /* key, sequence, balance */
    CHANGE_CREATED,  /* the last account */
    CHANGE_PROPOSED, /* the last proposal */
    CHANGE_VOTED,    /* one vote; option UINT32_MAX: there was none before */
};

struct app_change {
    enum app_change_kind kind;
    uint32_t index; /* of the account or proposal */
    struct app_vote vote;
    struct app_account account; /* before, for CHANGE_ACCOUNT */
    uint64_t balance;           /* before, of a validator's account */
};

struct app {
    struct app_genesis genesis; /* owns its validators */
    struct model *model;
    struct memory texts;
    struct height height;         /* of the block that is being executed, else of the last one */
    int64_t time_ms;              /* likewise */
    bool stored_only;             /* the block cannot be applied, the chain halts by plan */
    const char *version;          /* of the program that executes, see app_program(); borrowed */
    bool replays;                 /* likewise */
    int64_t done;                 /* likewise */
    uint32_t skips;               /* upgrades that were passed over */
    char upgraded[APP_WORDS_MAX]; /* app_upgraded() */
    char halted[APP_WORDS_MAX];

    struct app_account **accounts; /* by number of creation */
    uint32_t account_count, account_room;
    struct app_proposal **proposals; /* ascending by id, from 1 */
    uint32_t proposal_count, proposal_room;
    struct app_plans plans;
    struct app_trust trust;
    struct app_missed *missed; /* a plain chain: by validator; NULL before its first block */

    struct app_change *changes; /* the journal of this block */
    uint32_t change_count, change_room;
    struct genesis_record *before; /* records, plans, trust when the block began */
    struct genesis_plan plan_before;
    struct app_plans plans_before;
    struct app_trust trust_before;

    uint32_t *by_account, *by_consensus; /* validators, ascending by either address */
    uint8_t hash[HASH_SIZE];
};

/* --- one transaction --- */

struct app_tx {
    struct app *app;
    struct tx_decoded decoded;
    struct arena memory;
    const struct answer_act *acts;        /* of each message */
    uint8_t signer[ACCOUNT_ADDRESS_SIZE]; /* who has to sign, by its messages */
    struct app_account *account;          /* NULL: the chain does not know it */
    uint32_t account_index;
    bool fresh;       /* the node has seen no block since it started */
    bool foreign_fee; /* a coin that no fee is taken in */
    struct model_tx model;
    struct model_msg messages[MODEL_MANY_MAX];
    uint64_t numbers[MODEL_MANY_MAX]; /* what the messages' responses hold */
    struct model_handler handler;
    struct app_trust trust;    /* DCL: before its messages */
    char words[APP_WORDS_MAX]; /* of a handler that refuses */
};

/* app/state.c */
struct app_text *app_text_make(struct app *app, struct tx_bytes bytes);
struct tx_bytes app_text_bytes(const struct app_text *text);

uint32_t app_account_find(const struct app *app, const uint8_t address[ACCOUNT_ADDRESS_SIZE]);
uint32_t app_account_create(struct app *app, const uint8_t address[ACCOUNT_ADDRESS_SIZE]);
uint64_t app_account_balance(const struct app *app, uint32_t account);
uint64_t app_account_sequence(const struct app *app, uint32_t account);
void app_account_balance_set(struct app *app, uint32_t account, uint64_t balance);
void app_account_note(struct app *app, uint32_t account); /* before it changes */

struct app_change *app_journal_add(struct app *app, enum app_change_kind kind, uint32_t index);
void app_journal_undo(struct app *app, uint32_t mark);

void app_address_text(const struct app *app, const char *kind,
                      const uint8_t address[ACCOUNT_ADDRESS_SIZE], char text[BECH32_TEXT_MAX]);

/* app/ante.c: false: refused, and the result says so. */
MUST_CHECK bool app_ante_read(struct app_tx *tx, const uint8_t *bytes, size_t size, bool fresh,
                              struct app_result *result);
bool app_ante_refuse(const struct app_tx *tx, const struct model_result *refused,
                     struct height height, struct app_result *result);
const char *app_coin(const struct app *app, uint64_t amount, char text[BECH32_TEXT_MAX]);
/* Returns false. */
bool app_refuse(struct app_result *result, uint32_t code, const char *codespace, const char *format,
                ...) __attribute__((format(printf, 4, 5)));

/* app/words.c */
/* A handler's refusal, in the chain's words. */
struct model_result app_no(struct app_tx *tx, uint32_t code, const char *codespace,
                           const char *format, ...) __attribute__((format(printf, 4, 5)));
void app_words_refuse(const struct app_tx *tx, const struct model_result *refused,
                      struct app_result *result);

/* app/events.c */
void app_events_write(const struct app_tx *tx, bool messages, struct app_result *result);

/* app/kira.c */
struct model_result app_kira_run(void *context, uint32_t message, struct model_msg *then);
bool app_kira_due(struct app *app);   /* false: as app_dcl_begin() */
void app_kira_begin(struct app *app); /* after the model's */
void app_kira_end(struct app *app);
const struct app_proposal *app_proposal(const struct app *app, uint64_t id); /* NULL: none */
void app_proposal_destroy(struct app_proposal *proposal);
void app_plan_set(struct app *app, const struct app_proposal *proposal); /* the next one */
void app_vote_save(struct app *app, struct app_proposal *proposal, struct app_vote vote);

/* app/properties.c */
/* What the proposal sets; `dry`: only whether it could. NULL, or why not. */
const char *app_properties_set(struct app *app, struct tx_bytes type_url, struct tx_bytes content,
                               bool dry);
void app_properties_export(const struct app *app, json_t *governance);

/* app/dcl.c */
struct model_result app_dcl_run(void *context, uint32_t message, struct model_msg *then);
/* false: this program cannot execute the block, `halted` says why */
bool app_dcl_begin(struct app *app);
void app_trust_copy(struct app_trust *to, const struct app_trust *from);
void app_trust_clear(struct app_trust *trust);
/* By the name of an upgrade, or the validator that is to be disabled; NULL: there is none. */
struct app_decision *app_decision_find(const struct app_decisions *decisions, enum app_stage stage,
                                       struct tx_bytes name, uint32_t validator);
struct app_decision *app_decision_add(struct app_decisions *decisions);
/* A plain chain: whether the time for the vote on this upgrade has run out. */
bool app_is_vote_over(const struct app *app, const struct app_decision *upgrade);
bool app_is_trustee(const struct app *app, uint32_t account);
bool app_has_handler(const struct app *app, const char *upgrade); /* for this block */
void app_dcl_export(const struct app *app, json_t *genesis);
MUST_CHECK bool app_dcl_import(struct app *app, const json_t *state, struct fault *fault);

/* app/jail.c */
struct app_missed {
    uint8_t blocks[APP_WINDOW_MAX / 8]; /* one bit for each block of the window */
    int64_t count;
    int64_t jailed_until_ms; /* 0: it never was jailed */
};
bool app_is_jailed(const struct app *app, uint32_t validator);
/* Counts the missed blocks when a block begins, and takes those out of the set that have missed too many. */
void app_missed_count(struct app *app, const uint32_t *missing, uint32_t missing_count);
/* Starts the sentence of those that the block has jailed, when it ends. */
void app_jail_start_sentences(struct app *app);
/* Refuses, in the words of x/slashing, a return from jail that is too early or not needed. */
MUST_CHECK bool app_jail_check_return(const struct app *app,
                                      const uint8_t account[ACCOUNT_ADDRESS_SIZE],
                                      struct app_result *result);

/* app/export.c, app/import.c */
#define APP_OUTCOMES (OUTCOME_ENACTMENT + 1)
#define APP_OPTIONS 5
extern const char *const app_outcome_names[APP_OUTCOMES], *const app_option_names[APP_OPTIONS];
json_t *app_json_address(const struct app *app, const char *kind, const uint8_t *bytes);
json_t *app_json_bytes(
    struct tx_bytes bytes); /* as they are: for queries, or for app_export() to clean */
json_t *app_json_moment(int64_t unix_ms);
json_t *app_json_holder(const struct app *app, uint32_t account);
json_t *app_json_signing(const struct app *app, uint32_t v);
json_t *app_json_proposal(const struct app_proposal *proposal, json_t *content); /* takes it */
json_t *app_json_plan(const struct app *app, uint64_t proposal); /* null: there is none */
json_t *app_json_upgrade(const struct app_decision *plan);
json_t *app_json_decision(const struct app *app, const struct app_decision *decision);
uint64_t app_number_of(const json_t *object, const char *name);
struct app_text *app_text_of(struct app *app, const json_t *object, const char *name);
MUST_CHECK bool app_address_of(const json_t *object, const char *name,
                               uint8_t address[ACCOUNT_ADDRESS_SIZE]);
MUST_CHECK bool app_import(struct app *app, const json_t *state, struct fault *fault);

/* app/hash.c */
void app_hash_update(struct app *app);

static inline struct model_result app_ok(void)
{
    return (struct model_result){.codespace = ""};
}

#endif
