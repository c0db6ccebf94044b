/* Chain drivers describe how chains differ. Code asks the driver, and never compares chain names:
 *
 *     settings_chain(settings)->plans_have_time      chain_driver_of(chain)->actions[TX_DO_PAUSE]
 *
 * A driver is plain data in a separate file, plus a line in CHAIN_DRIVERS. The settings, `stagger
 * setup`, the simulator and the devnet take their chains from that table. A driver's `kind` says
 * whose rules the chain's transactions follow.
 */
#ifndef STAGGER_PROTO_CHAIN_CHAIN_H
#define STAGGER_PROTO_CHAIN_CHAIN_H

#include "coord/view.h"
#include "proto/query/query.h"
#include "proto/tx/tx.h"

/* Every chain, by its value of chain.kind. The last one is the fallback for an unknown chain. */
#define CHAIN_DRIVERS(X)                                                                           \
    X(kira)                                                                                        \
    X(dcl)                                                                                         \
    X(cosmos)

/* --- the meaning of a transaction's result code --- */

enum chain_meaning {
    CHAIN_MEANS_OK,          /* code 0 */
    CHAIN_MEANS_DONE_BEFORE, /* already in that state; query the status to be sure */
    CHAIN_MEANS_SENT,        /* the node has it in its mempool already */
    CHAIN_MEANS_WAIT,        /* the same bytes might pass later */
    CHAIN_MEANS_SEQUENCE,    /* the account has a different sequence */
    CHAIN_MEANS_TOO_LATE,    /* past its timeout_height; no effect and no cost */
    CHAIN_MEANS_JOINED,      /* the refusal with which a join counts */
    CHAIN_MEANS_FINAL,       /* refused, and will be refused again */
};

struct chain_advice {
    const char *codespace;
    uint32_t code;
    /* NULL, or a text that the log must contain. The more specific row comes first. */
    const char *log_has;
    enum chain_meaning meaning;
    const char *name;   /* "already paused" */
    const char *advice; /* a sentence: what the operator should do */
};

/* --- what can be queried --- */

enum chain_topic {
    CHAIN_STATUS = 1 << 0,     /* of the node that answers */
    CHAIN_RECORDS = 1 << 1,    /* every validator that is registered */
    CHAIN_SET = 1 << 2,        /* V(latest + 1) */
    CHAIN_PROPERTIES = 1 << 3, /* of the network, min_validators among them */
    CHAIN_FEES = 1 << 4,       /* also queries the properties */
    CHAIN_PLAN = 1 << 5,       /* current and next */
    CHAIN_VOTES = 1 << 6,      /* on pending plans; also queries the plan */
    CHAIN_ACCOUNT = 1 << 7,    /* needs an account */
    CHAIN_SELF = 1 << 8,       /* needs an account; also queries status, set, account and fees */
    CHAIN_PROPOSALS = 1 << 9,  /* of x/gov, for upgrades; also queries the status */
    CHAIN_EVERYTHING = (1 << 10) - 1,
};

/* --- drivers --- */

#define CHAIN_ACTIONS (TX_DO_REJECT_UPGRADE + 1)

/* A trait that a driver omits is false or NULL. */
struct chain_driver {
    const char *name;        /* "kira", as chain.kind has it */
    const char *title;       /* "KIRA" */
    const char *program;     /* prefix of the names of binary and application: "sekai" */
    const char *application; /* as a node reports it: "Sekai" */
    const char *module;      /* found only in this chain's genesis; can be NULL */
    const char *prefix;      /* of accounts: "kira", "cosmos" */
    const char *denom;       /* of fees: "ukex"; NULL: the chain takes none */

    /* How the chain is queried, and whose rules proto/tx and the core apply to its transactions
     * and joins. */
    const struct query_chain *query;
    enum chain_kind kind;
    /* The query for an upgrade that validators have signalled, as on Celestia. It goes with
     * CHAIN_PROPOSALS. */
    const char *signal_path;

    /* The chain produces blocks even without transactions. */
    bool empty_blocks;
    /* No transaction is ever sent. Records are derived from the validator set, and an account is
     * a consensus address. */
    bool watches_only;
    /* Validators can have keys other than ed25519, whose signatures are not checked. */
    bool other_keys;
    /* Any module can be missing. Without x/upgrade there is no upgrade plan. */
    bool modules_vary;

    /* An upgrade is due at a block time, rather than at a height. */
    bool plans_have_time;
    /* Validators vote on upgrades, rather than trustees. One that has not voted YES leaves the
     * set. */
    bool validators_vote;

    /* A join repeats the consensus key and moniker with which the validator was created. */
    bool join_repeats_key;
    /* A validator's record exists right after its transaction, rather than after the block. */
    bool seat_counts_at_once;
    /* The chain keeps rank, streak and signing info for each validator, rather than a list of
     * the disabled ones. */
    bool uptime_is_counted;
    /* Records are queried by operator address ("cosmosvaloper1..."), rather than by account. */
    bool records_by_operator;

    /* Indexed by enum tx_action: whether the chain has the action, its name in `stagger tx` on
     * this chain alone ("disable-node"), and its name in the table of execution fees. */
    bool actions[CHAIN_ACTIONS];
    const char *words[CHAIN_ACTIONS];
    const char *fee_types[CHAIN_ACTIONS];
    /* Indexed likewise: the type URL of pause, unpause and activate, if it differs from other
     * chains of this kind. proto/tx/message.c must know the URL. */
    const char *messages[CHAIN_ACTIONS];

    uint32_t topics;                   /* that the chain has; the others count as known and empty */
    const struct chain_advice *advice; /* searched before the advice of its kind */
    uint32_t advice_count;
};

/* For help: "kira|dcl|cosmos". */
#define CHAIN_OR(name) "|" #name
#define CHAIN_CHOICE (&(CHAIN_DRIVERS(CHAIN_OR))[1])

#define CHAIN_DECLARE(name) extern const struct chain_driver chain_##name;
/* ends with NULL, as chain_names does */
CHAIN_DRIVERS(CHAIN_DECLARE)
#undef CHAIN_DECLARE

extern const struct chain_driver *const chain_drivers[];
extern const char *const chain_names[];

/* Returns the driver with this name, or NULL. */
const struct chain_driver *chain_driver_named(const char *name);
/* Returns the first driver of this kind, or else the fallback. */
const struct chain_driver *chain_driver_ruled(enum chain_kind kind);

/* Returns the driver for the name of a node's binary or application ("sekaid", "SekaiApp"), or
 * else the fallback. Ignores case. */
const struct chain_driver *chain_driver_of_program(const char *program);

/* --- codes and fees --- */

extern const struct chain_advice chain_sdk_codes[]; /* what all chains inherit */
extern const uint32_t chain_sdk_code_count;

/* Returns the meaning of a transaction's result, with advice. Never returns NULL: an unknown
 * code gets a row that says so. */
const struct chain_advice *chain_advice(const struct chain_driver *driver, const char *codespace,
                                        uint32_t code, const char *log);

/* Extracts the expected sequence from "account sequence mismatch, expected 8, got 7". Returns
 * false for any other log. */
bool chain_expected_sequence(const char *log, uint64_t *expected);

/* Computes the fee of one action: max(min_tx_fee, execution, failure), or 0 on a chain without
 * fees. Returns false with a fault if it is above max_tx_fee. */
MUST_CHECK bool chain_fee(const struct chain_driver *driver, enum tx_action action,
                          const struct query_properties *properties, const struct query_fees *fees,
                          uint64_t *amount, struct fault *fault);

/* Computes the most that a turn can cost: the fees of join, pause, unpause and activate, plus
 * the 1 that the join transfers. */
MUST_CHECK bool chain_turn_fees(const struct chain_driver *driver,
                                const struct query_properties *properties,
                                const struct query_fees *fees, uint64_t *amount,
                                struct fault *fault);

#endif
