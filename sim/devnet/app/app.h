/* The devnet's application: what sekaid or dcld is to a real node. It takes a chain's own transactions, byte by
 * byte, and gives results, validator updates and answers to abci_query. The rules of blocks, sets and
 * messages are the modelled chain's (model.h); here stand signatures, accounts, votes and encodings.
 *
 *     app_check(bytes)                  CheckTx of a node, against its last committed state
 *     app_begin(h, time, missing)
 *     app_deliver(bytes)*               results in order
 *     app_end()                         updates of V(h+2); false: the block cannot be applied
 *     app_commit(hash)                  the state's hash stands in header h+1
 *
 * It is a pure function of the genesis and the blocks: every process of a devnet runs its own replica of it, fed
 * from one log, and all of them have the same hash at the same height. Memory that is short ends the process.
 *
 * Refusals, costs and words are those of sekai v0.4.13 (cosmos-sdk 0.47.6) and DCL 1.5, in their order:
 *
 *     bytes that are no transaction, a message that is not known here       2
 *     what a message says about itself: coins 10, addresses 7, ...
 *     KIRA: gas limit 0                                                    11
 *     signatures that are missing 15, too many or too few for the signers   4
 *     then the modelled chain's own ante rules (model.h): 30, 12, 18, 9, 5, 32, 4
 *
 * KIRA knows sends, pause, unpause, activate, claim-validator, votes, and proposals of a software upgrade, its
 * cancellation, two network properties and the list of what a poor network takes; DCL disable-node, enable-node,
 * create-validator, and what trustees propose, approve and reject. Who claims a seat stands in the genesis, as
 * UNDEFINED. Whoever gets coins has an account, numbered in order.
 *
 * Every validator of KIRA may propose, vote and veto: a third of them is a quorum, more than half of the votes
 * passes. A proposal that passed is enacted in the first block at its enactment time, and two blocks after its
 * voting's end at the earliest; the plan then is the model's. DCL's plan halts at its height whoever runs a program
 * without its handler; the others go on. So does KIRA's, two blocks behind its time, if it is instate and skips no handler.
 *
 * A block that cannot be applied leaves the state as it was before it, for queries and for CheckTx.
 *
 *   A1 Two replicas that were fed the same blocks have equal hashes after each of them.
 *   A2 CheckTx and queries change no hash.
 *   A3 A transaction that is refused by its ante costs nothing; one that is refused by a message costs its fee and
 *      its sequence, and nothing else of it stays.
 *   A4 The hash of DCL changes with transactions and upgrades only; KIRA's with every block.
 */
#ifndef STAGGER_SIM_APP_H
#define STAGGER_SIM_APP_H

#include <jansson.h>

#include "proto/block/header.h"
#include "proto/tx/tx.h"
#include "sim/base/common.h"
#include "sim/model/model.h"

#define APP_LOG_MAX 4096 /* of many messages, as many as fit */
#define APP_CODESPACE_MAX 32
#define APP_PREFIX_MAX 16
#define APP_DENOM_MAX 16
#define APP_SKIPS_MAX 8
#define APP_WINDOW_MAX 10000 /* also the window of a plain chain that jails nobody */

struct app;

struct app_validator { /* of the genesis; its number is its index everywhere */
    char moniker[GENESIS_MONIKER_MAX];
    /* the latter follows */
    uint8_t account_key[ACCOUNT_PUBLIC_SIZE], account[ACCOUNT_ADDRESS_SIZE];
    uint8_t consensus_key[ED25519_KEY_SIZE];
    int64_t power;    /* 1 on KIRA, 10 on DCL */
    uint64_t balance; /* KIRA */
    bool waits;       /* KIRA: it has no seat until its account claims one */
};

struct app_genesis {
    enum chain_kind kind;
    char chain_id[HEADER_CHAIN_ID_MAX];
    char prefix[APP_PREFIX_MAX]; /* "kira", "cosmos" */
    char denom[APP_DENOM_MAX];   /* "ukex"; "" on DCL */
    int64_t time_ms;             /* Unix */
    struct height initial_height;
    struct genesis_properties properties;
    /* KIRA: voting time, and from its end to enactment */
    int64_t proposal_end_s, proposal_enactment_s;
    uint32_t trustees; /* DCL: the first so many validators' accounts are trustees as well */
    /* A plain chain jails for jail_s whoever has missed more than half of so many blocks; 0: it jails nobody. */
    int64_t signed_blocks_window, jail_s;
    struct app_validator *validators;
    uint32_t count;

    /* Of a network that has lived before, as its genesis has them; NULL: everything begins. Read by app_create() only. */
    const struct genesis_record *records;
    const json_t *state; /* app_state */

    /* DCL: heights whose upgrades no program executes; 0: no more */
    int64_t skipped[APP_SKIPS_MAX];
};

struct app_result { /* of a transaction or a query; owned by the caller: app_result_clear() */
    uint32_t code;
    char codespace[APP_CODESPACE_MAX];
    char log[APP_LOG_MAX];
    uint8_t *data; /* of a query, NULL and 0: the JSON shows null or "" as a real node does */
    size_t data_size;
    int64_t gas_wanted, gas_used;
    /* JSON: [{"type":..,"attributes":[{"key":..,"value":..,"index":true}]}]; NULL: none */
    char *events;
    int64_t height; /* of a query */
};
void app_result_clear(struct app_result *result);
void app_results_free(struct app_result *results, uint32_t count); /* also the list; NULL is none */

/* The last height of `skipped`. */
int64_t app_skipped(const struct app_genesis *genesis);

/* NULL with a fault when the genesis cannot be one. */
struct app *app_create(const struct app_genesis *genesis, struct fault *fault);
void app_destroy(struct app **app);

/* Which program executes. It has the handlers of all upgrades up to its own version, as `sort -V` has it: "" (the default) of
 * none, NULL of all, whenever they come. Those up to the height `done` have been executed already. DCL: one that runs before
 * its upgrade stops at the next block, unless it replays what an earlier one has executed. `version` is borrowed. */
void app_program(struct app *app, const char *version, bool replays, int64_t done);

/* Also of what waits in a mempool, anew after each block. fresh: the node has seen no new block since it started;
 * a transaction that is right otherwise is then refused with code 4, as a real node does: "please verify account
 * number (0)". */
void app_check(struct app *app, const uint8_t *bytes, size_t size, bool fresh,
               struct app_result *result);

/* missing: indices of members of V(height-1) without a signature in its last commit. */
void app_begin(struct app *app, struct height height, int64_t time_ms, const uint32_t *missing,
               uint32_t missing_count);
void app_deliver(struct app *app, const uint8_t *bytes, size_t size, struct app_result *result);

/* updates: room for as many as there are validators; power 0 leaves, and stands before who enters, each ascending
 * by account. KIRA tells a power once more that somebody has already (pause and unpause in one block). False: the
 * block is stored, not applied, and nothing more will be: app_dead(), the updates are those that did it; or
 * app_halted() when the chain halts by plan.
 * A replica that is fed the log again comes to the same end. */
bool app_end(struct app *app, struct member *updates, uint32_t *update_count);

/* A validator as a set has it, and whose a consensus address is; VALIDATOR_NONE: nobody's. */
struct member app_member(const struct app *app, uint32_t validator, int64_t power);
uint32_t app_validator(const struct app *app, const uint8_t address[ADDRESS_SIZE]);

/* Of the state after the last block that was applied; before the first one, of the genesis. */
void app_hash(const struct app *app, uint8_t hash[HASH_SIZE]);

const char *app_dead(const struct app *app);   /* the chain's words, NULL while it lives */
const char *app_halted(const struct app *app); /* "UPGRADE \"up1\" NEEDED ...", NULL otherwise */
/* The upgrade with which the last block began, in the same words; NULL: none did. */
const char *app_upgraded(const struct app *app);
/* A program has the handlers of all upgrades up to its own version, as `sort -V` has it. One whose
 * version ends in NO_HANDLER_SUFFIX has none. */
#define NO_HANDLER_SUFFIX "-no-handler"
bool app_version_has_handler(const char *version, const char *upgrade);

/* DCL: what x/upgrade writes into data/upgrade-info.json when it halts; false: no plan is due. */
bool app_upgrade_info(const struct app *app, char *text, size_t size);

/* What `export` of the chain's program writes, laid over the genesis from which this chain began. */
void app_export(const struct app *app, json_t *genesis);

/* DCL: writes CometBFT's own list of the set, which a genesis may leave out, after the validators of the state. */
void app_dcl_set(json_t *genesis);

/* Paths of the chain's own queries; height 0: latest. Unknown paths get code 6. */
void app_query(const struct app *app, const char *path, const uint8_t *data, size_t size,
               int64_t height, struct app_result *answer);

struct model *app_model(const struct app *app); /* sets, proposers, records */
const struct app_genesis *app_genesis(const struct app *app);

/* --- what all that handles a devnet's state needs --- */

/* An address of this kind: "", "valoper", "valcons". */
void app_bech32(const char *prefix, const char *kind, const uint8_t address[ACCOUNT_ADDRESS_SIZE],
                char text[BECH32_TEXT_MAX]);

/* Parses JSON that was compiled in. The two texts are what a new genesis holds beside validators. */
json_t *app_json_template(const char *text);
extern const char *const devnet_kira_json, *const devnet_dcl_json;

json_t *app_json_number(uint64_t value);   /* as text, like Cosmos SDK */
json_t *app_json_text(const char *text);   /* bytes that are no UTF-8 become '?' */
json_t *app_json_names(const char *names); /* a list, of a text with commas between them */
json_t *app_json_consensus(const uint8_t key[ED25519_KEY_SIZE]); /* {"@type":.., "key":..} */
json_t *app_json_account(const uint8_t key[ACCOUNT_PUBLIC_SIZE]);
/* KIRA: of auth.accounts and bank.balances; takes the key, which may be null. */
json_t *app_json_owner(const char *address, json_t *key, uint64_t number, uint64_t sequence);
json_t *app_json_balance(const char *address, const char *denom, uint64_t amount);

/* "sekaid" of KIRA, "dcld" of DCL, "simd" of a plain chain of Cosmos SDK. */
const char *app_program_name(enum chain_kind kind);

#endif
