/* Reading a network's exported state: KIRA's genesis or a plain CometBFT one.
 *
 * The file can have any size (state.h); what is kept is one small record a validator. A record that refers to a missing one is no
 * error, and of what the simulator does not need only the syntax is checked.
 *
 *     the chain     chain_id, initial_height, genesis_time, and of app_state:
 *                   customgov.network_properties, poor_network_messages, execution_fees, default_denom
 *                   customslashing.params           downtime_inactive_duration
 *                   slashing.params                 the Cosmos SDK's window for jailing, if it can be read
 *                   upgrade.next_plan               the pending upgrade, if any
 *     the records   the first of these lists that has any, in its order:
 *                   customstaking.validators        KIRA's
 *                   validators                      CometBFT's; consensus.validators in newer Cosmos SDKs
 *                   genutil.gen_txs                 who asked for a place in a new Cosmos chain; gentxs in the oldest
 *     for KIRA      identity_records (monikers), signing_infos (counters), votes on the pending plan,
 *                   auth.accounts (sequence), bank.balances: matched to the records, then dropped
 *
 * Defaults: properties that the file does not name are those of genesis_properties_default(1);
 * execution fees that a given list does not name are 0; min_validators 0 is 1. A record without an
 * account has sequence 0, without a balance 1,000,000,000, without a moniker the name "validator
 * N". Records may vote (can_vote) while a plan is pending.
 *
 * Faults of values are one line "FILE: place: what is wrong; what was expected; what to do":
 *
 *     g.json: app_state.customstaking.validators[17].status: "RETIRED" is given; ACTIVE, ... expected; ...
 */
#ifndef STAGGER_PROTO_GENESIS_H
#define STAGGER_PROTO_GENESIS_H

#include <stddef.h>

#include <jansson.h>

#include "coord/view.h"
#include "proto/genesis/state.h"

#define GENESIS_MONIKER_MAX 80
#define GENESIS_MESSAGES_MAX 1024
#define GENESIS_BALANCE_DEFAULT 1000000000         /* in the fee denom */
#define GENESIS_POWER_MAX ((INT64_C(1) << 60) - 1) /* CometBFT's bound of a set: MaxInt64 / 8 */

/* As kira.staking.ValidatorStatus; DCL uses ACTIVE, PAUSED (disabled) and JAILED. */
enum genesis_status {
    STATUS_NONE, /* UNDEFINED: no record yet, its account may claim one */
    STATUS_ACTIVE,
    STATUS_INACTIVE,
    STATUS_PAUSED,
    STATUS_JAILED,
};
extern const char *const genesis_status_names[STATUS_JAILED + 1]; /* as KIRA writes them */

struct genesis_record {
    uint8_t address[ADDRESS_SIZE];
    char moniker[GENESIS_MONIKER_MAX];
    enum genesis_status status;
    int64_t power; /* what it has, or would have, in the set */
    int64_t rank, streak;
    uint64_t mischance, mischance_confidence, missed_blocks, produced_blocks;
    uint64_t last_present; /* height */
    int64_t inactive_until_ms;
    uint64_t sequence, balance; /* of its account, as committed */
    bool down;                  /* its node signs nothing at the moment */
    bool can_vote;              /* holds the upgrade vote permission (KIRA 29) */
    bool voted_yes;             /* on the pending plan; cleared with it */
    bool trustee_disabled;      /* DCL: disabled by the trustees' vote */
};

struct genesis_properties {
    uint64_t min_validators;
    uint64_t min_tx_fee, max_tx_fee;
    /* execution fees */
    uint64_t pause_fee, unpause_fee, activate_fee, activate_failure_fee;
    uint64_t mischance_confidence, max_mischance;
    uint64_t mischance_rank_decrease;
    uint64_t inactive_rank_percent; /* rank lost on becoming inactive, in percent: 50 */
    uint64_t downtime_inactive_s;
    bool guard; /* count ACTIVE members, not records: KIP_54's own wording */
    /* With fewer than min_validators: what one bank send may carry, and which messages are taken beside it; names with
     * commas between them. */
    uint64_t poor_send_max;
    char poor_messages[GENESIS_MESSAGES_MAX];
};

struct genesis_plan {
    bool pending; /* a proposal or a scheduled plan */
    int64_t upgrade_time_ms;
    bool instate;   /* soft: the chain goes on */
    bool processed; /* who did not vote YES has been paused */
};

struct genesis {
    enum chain_kind kind; /* by the app_state; CHAIN_KIRA if that does not tell */
    bool told;            /* it does */
    bool plain;           /* the records are CometBFT's own list of validators, all ACTIVE */
    char chain_id[CHAIN_ID_MAX];
    uint64_t initial_height; /* 1 where the file says 0 or nothing */
    int64_t genesis_time_ms; /* Unix; 0 where absent */
    struct genesis_properties properties;
    struct genesis_plan plan; /* of app_state.upgrade.next_plan, if any */
    char plan_name[128];
    struct { /* a Cosmos chain jails who signs fewer than `must` of `window` blocks; 0: not known */
        uint64_t window, must;
    } slashing;
    struct genesis_record *records;
    uint32_t record_count; /* 1 .. VIEW_VALIDATORS_MAX */
};

/* Reads the state, which it closes; NULL: it could not be opened, and `fault` has the reason. Returns true, and genesis_clear() is due;
 * or false, and nothing is kept. */
MUST_CHECK bool genesis_read(struct state *state, struct genesis *genesis, struct fault *fault);

/* Default properties of sekai v0.4.13 with the given min_validators. */
struct genesis_properties genesis_properties_default(uint64_t min_validators);

/* Sets poor_messages: names that have no room, or can be none, are left out. Whether a name is among them. */
void genesis_messages_set(struct genesis_properties *properties, const json_t *names);
bool genesis_allows(const struct genesis_properties *properties, const char *name);

void genesis_clear(struct genesis *genesis);

#endif
