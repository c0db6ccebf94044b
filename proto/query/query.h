/* The chain's own records, read through abci_query: requests encoded, responses decoded.
 *
 *     path, request bytes  = query_*()                     ask
 *     response bytes       = reply_query.value             CometBFT's answer
 *     value                = query_*_read(bytes)           here
 *
 * Paths are gRPC method names ("/kira.staking.Query/Validators"), so that no HTTP/2 is needed.
 * Reading is bounded: at most QUERY_SIZE_MAX bytes, memory from one allocator with a limit.
 * KIRA's proto package names lack the version.
 *
 * A value is the chain's word as far as it can be checked alone: an address is one, with the prefix
 * that its place demands; a consensus address is that of the public key beside it; a status is one
 * of those known; a number is not negative where that makes no sense. Anything else is a fault that
 * names the field. Texts for people (names, URLs) are cut to fit, "..." at the end, and bytes that
 * a terminal should not get become '?'.
 */
#ifndef STAGGER_PROTO_QUERY_H
#define STAGGER_PROTO_QUERY_H

#include "coord/coord.h"
#include "proto/base/account.h"
#include "proto/base/bech32.h"
#include "proto/block/header.h"

#define QUERY_REQUEST_MAX 512
#define QUERY_PAGE_MAX 512
#define QUERY_KEY_MAX 256
#define QUERY_SIZE_MAX ((size_t)8 << 20)
#define QUERY_BALLOTS_MAX 16
#define QUERY_CANCELS_MAX 4

struct query {
    const char *path;
    uint8_t request[QUERY_REQUEST_MAX];
    size_t size;
};

/* How one chain is asked, and what its answers look like: kira.c, dcl.c, cosmos.c. Whoever may have any chain passes on
 * what its driver says. Of a plain chain of Cosmos SDK the plan alone is known. */
struct query_chain;
extern const struct query_chain query_kira, query_dcl, query_cosmos;

/* One validator as the chain registers it. */
struct query_record {
    uint8_t consensus[ADDRESS_SIZE];
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    char moniker[80];
    enum coord_status status; /* DCL: jailed is COORD_IS_PAUSED when disabled, see by_trustees */
    bool by_trustees;         /* DCL: disabled by vote, not by its own admin */
    int64_t rank, streak;     /* KIRA */
    int64_t power;            /* DCL */
};

struct query_page {
    struct query_record *records; /* owned */
    uint32_t count;
    uint8_t next_key[QUERY_KEY_MAX];
    size_t next_key_size; /* 0: the last page */
    uint64_t total;       /* 0 when not told */
};

/* Pages of all records: key NULL for the first one. */
void query_records(const struct query_chain *chain, const uint8_t *key, size_t key_size,
                   struct query *query);
MUST_CHECK bool query_records_read(const struct query_chain *chain, const uint8_t *bytes,
                                   size_t size, struct query_page *page, struct fault *fault);
void query_page_destroy(struct query_page *page);

/* One record, by the account's address ("kira1...", DCL: the "cosmosvaloper1..." of the same
 * bytes); answered by a page of at most one. Where there is none, DCL answers with code 22 and KIRA
 * with an empty page. */
void query_record(const struct query_chain *chain, const char *address, struct query *query);

/* DCL: who is disabled and by whom. Reading marks the records that it names: COORD_IS_PAUSED,
 * by_trustees. Whoever is jailed and in no list of the disabled stays COORD_JAILED. */
void query_disabled_one(const char *valoper, struct query *query); /* code 22: is not disabled */
void query_disabled(const uint8_t *key, size_t key_size, struct query *query);
MUST_CHECK bool query_disabled_read(const uint8_t *bytes, size_t size, struct query_record *records,
                                    uint32_t count, uint8_t *next_key, size_t *next_key_size,
                                    struct fault *fault);

struct query_signing { /* KIRA */
    uint8_t consensus[ADDRESS_SIZE];
    int64_t inactive_until_ms; /* 0: none */
    int64_t mischance_confidence, mischance, last_present_block, missed_blocks, produced_blocks;
};
void query_signing(const char *consensus_bech32, struct query *query);
MUST_CHECK bool query_signing_read(const uint8_t *bytes, size_t size, struct query_signing *out,
                                   struct fault *fault);

struct query_properties { /* KIRA */
    uint64_t min_tx_fee, max_tx_fee, min_validators;
    uint64_t minimum_proposal_end_time_s, proposal_enactment_time_s;
    uint64_t min_proposal_end_blocks, min_proposal_enactment_blocks;
    uint64_t mischance_confidence, max_mischance, unjail_max_time_s, downtime_inactive_duration_s;
    char vote_quorum[40]; /* decimal, as the chain's JSON prints it: "0.330000000000000000" */
};
void query_properties(struct query *query);
MUST_CHECK bool query_properties_read(const uint8_t *bytes, size_t size,
                                      struct query_properties *out, struct fault *fault);

struct query_fee {
    char type[64]; /* "pause", "activate" ... */
    uint64_t execution, failure;
};
struct query_fees {
    struct query_fee *fees; /* owned */
    uint32_t count;
};
void query_fees(struct query *query);
MUST_CHECK bool query_fees_read(const uint8_t *bytes, size_t size, struct query_fees *out,
                                struct fault *fault);
void query_fees_destroy(struct query_fees *fees);

/* A plan that is scheduled, or that a proposal asks for. */
struct query_resource {
    char id[64], url[512], version[64], checksum[160];
};
#define QUERY_RESOURCES_MAX 32
#define QUERY_INFO_MAX 16384 /* of a plan that names files for every platform */
struct query_plan {
    bool present;
    char name[128];
    /* KIRA */
    char unescaped_name[128]; /* only for the plan's id, which all releases have to agree on */
    int64_t upgrade_time_s, max_enrolment_s;
    char old_chain_id[64], new_chain_id[64], rollback_checksum[160];
    bool instate, reboot_required, skip_handler, processed_no_vote_validators;
    uint64_t proposal;
    bool vote_over; /* the proposal takes no votes any more */
    /* What is voted on says besides, and when it takes effect: neither before this time nor below this height. */
    char title[200], description[2048], memo[1100];
    int64_t enacted_s, enacted_height;
    int64_t submitted_s;
    struct query_resource resources[QUERY_RESOURCES_MAX];
    uint32_t resource_count;
    /* DCL */
    int64_t height;
    char info[QUERY_INFO_MAX];
};
/* The next plan, or the one that the chain runs by; false when the chain does not tell that. */
bool query_plan(const struct query_chain *chain, bool next, struct query *query);
MUST_CHECK bool query_plan_read(const struct query_chain *chain, const uint8_t *bytes, size_t size,
                                struct query_plan *out, struct fault *fault);

/* Whose vote counts for what: by account, ascending, one entry each. */
struct query_vote {
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    uint32_t option; /* 1 YES, 2 ABSTAIN, 3 NO, 4 NO_WITH_VETO; DCL: 1 approves, 3 rejects */
};
struct query_votes {
    struct query_vote *votes; /* owned */
    uint32_t count;
};
void query_votes(uint64_t proposal, struct query *query); /* KIRA; of one proposal */
MUST_CHECK bool query_votes_read(const uint8_t *bytes, size_t size, struct query_votes *out,
                                 struct fault *fault);
void query_votes_destroy(struct query_votes *votes);

/* KIRA: who may vote on a proposal. Accounts, ascending; *voters is owned by the caller (free). */
void query_voters(uint64_t proposal, struct query *query);
MUST_CHECK bool query_voters_read(const uint8_t *bytes, size_t size,
                                  uint8_t (**voters)[ACCOUNT_ADDRESS_SIZE], uint32_t *count,
                                  struct fault *fault);

/* KIRA: returns whether an answer with the records of roles' permissions, from the path
 * /store/customgov/subspace, has a role with a blacklist. */
bool query_shows_blacklist(const uint8_t *bytes, size_t size);

/* Upgrades that are being voted upon, or accepted and not yet enacted. KIRA: those among the newest
 * hundred proposals; their votes are asked for by plan.proposal. DCL: all that are proposed, with
 * their votes. */
struct query_ballot {
    struct query_plan plan;
    struct query_votes votes; /* DCL */
};
struct query_ballots {
    struct query_ballot *ballots; /* owned */
    uint32_t count;               /* at most QUERY_BALLOTS_MAX, the newest ones */
    /* KIRA: proposals to call off the plan of this name, QUERY_CANCELS_MAX at most */
    struct query_ballot *cancels;
    uint32_t cancel_count;
    /* KIRA: when the last of the open proposals takes effect, whatever its type; 0: none is open */
    int64_t open_until_s;
};
void query_ballots(const struct query_chain *chain, struct query *query);
MUST_CHECK bool query_ballots_read(const struct query_chain *chain, const uint8_t *bytes,
                                   size_t size, struct query_ballots *out, struct fault *fault);
void query_ballots_destroy(struct query_ballots *ballots);

/* DCL: upgrades that its trustees have approved or rejected for good, for query_ballots_read(). */
void query_decided(bool approved, struct query *query);

/* DCL: adds the trustees of one page of accounts to *count. */
void query_trustees(const uint8_t *key, size_t key_size, struct query *query);
MUST_CHECK bool query_trustees_read(const uint8_t *bytes, size_t size, uint32_t *count,
                                    uint8_t next_key[QUERY_KEY_MAX], size_t *next_key_size,
                                    struct fault *fault);

/* Cosmos SDK: in which block an upgrade was carried out; 0: in none. */
void query_applied(const char *name, struct query *query);
MUST_CHECK bool query_applied_read(const uint8_t *bytes, size_t size, int64_t *height,
                                   struct fault *fault);

/* Cosmos SDK: how many of so many blocks a validator has to sign before it is jailed. */
struct query_slashing {
    uint64_t window, must;
};
void query_slashing(struct query *query);
MUST_CHECK bool query_slashing_read(const uint8_t *bytes, size_t size, struct query_slashing *out,
                                    struct fault *fault);

/* Cosmos SDK: what the chain has counted of one validator, by its consensus address ("cosmosvalcons1..."). Networks choose
 * their prefix; query_missed_any() is answered with an address that has it. */
struct query_missed {
    uint64_t missed, since;  /* blocks of the window; the first block that was counted */
    int64_t jailed_until_ms; /* 0: it never was */
    bool for_good;           /* it has signed twice */
};
void query_missed(const char *valcons, struct query *query);
MUST_CHECK bool query_missed_read(const uint8_t *bytes, size_t size, struct query_missed *out,
                                  struct fault *fault);
void query_missed_any(struct query *query);
MUST_CHECK bool query_missed_prefix(const uint8_t *bytes, size_t size, char prefix[BECH32_TEXT_MAX],
                                    struct fault *fault);

/* Cosmos SDK: a page of all validators that are registered. Key NULL for the first page. */
struct query_operators {
    bool found, jailed, is_bonded;              /* of the one that was wanted */
    char address[BECH32_TEXT_MAX], moniker[80]; /* "cosmosvaloper1..." */
    uint8_t next_key[QUERY_KEY_MAX];
    size_t next_key_size; /* 0: the last page */
};
void query_operators(const uint8_t *key, size_t key_size, struct query *query);
/* wanted: the consensus address of the one that is looked for, NULL: none. named: told of each of them, with the consensus
 * address that it has, or may have by its key; may be NULL. */
typedef void query_named(void *owner, const uint8_t consensus[ADDRESS_SIZE], const char *moniker);
MUST_CHECK bool query_operators_read(const uint8_t *bytes, size_t size, const uint8_t *wanted,
                                     query_named *named, void *owner, struct query_operators *out,
                                     struct fault *fault);

/* Cosmos SDK: what the node's program is called, "gaiad"; "" when it was built without a name, or with one that nobody should type. */
#define QUERY_PROGRAM_MAX 40
void query_program(struct query *query);
MUST_CHECK bool query_program_read(const uint8_t *bytes, size_t size,
                                   char program[QUERY_PROGRAM_MAX], struct fault *fault);

/* Any proposal, of which the plan's title, description, memo and number are read; present: the chain knows it. */
void query_proposal(uint64_t proposal, struct query *query);
MUST_CHECK bool query_proposal_read(const uint8_t *bytes, size_t size, struct query_plan *out,
                                    struct fault *fault);

struct query_account {
    bool exists; /* false: the chain has never heard of it */
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    uint64_t number, sequence;
};
void query_account(const struct query_chain *chain, const char *address, struct query *query);
MUST_CHECK bool query_account_read(const struct query_chain *chain, const uint8_t *bytes,
                                   size_t size, struct query_account *out, struct fault *fault);

void query_balance(const char *address, const char *denom, struct query *query); /* KIRA */
MUST_CHECK bool query_balance_read(const uint8_t *bytes, size_t size, const char *denom,
                                   uint64_t *amount,
                                   struct fault *fault); /* UINT64_MAX when it is more */

#endif
