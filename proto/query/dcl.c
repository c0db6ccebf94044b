/* Queries and replies of DCL: validators, disabled validators, upgrades that trustees vote on,
 * and accounts. */
#include <stdlib.h>
#include <string.h>

#include "dcl.pb-c.h"
#include "proto/query/internal.h"

#define LEDGER "/zigbeealliance.distributedcomplianceledger."
#define ED25519_TYPE "/cosmos.crypto.ed25519.PubKey"

/* --- validators --- */

/* Builds a query for the page that starts at the pagination key `key`. */
static void build_page_query(const char *path, const uint8_t *key, size_t key_size,
                             struct query *query)
{
    Dcl__QueryPageRequest request = DCL__QUERY_PAGE_REQUEST__INIT;
    Cosmos__PageRequest page;
    query_page_request(&page, key, key_size);
    request.pagination = &page;
    query_pack(query, path, &request.base);
}

static void build_validators_query(const uint8_t *key, size_t key_size, struct query *query)
{
    build_page_query(LEDGER "validator.Query/ValidatorAll", key, key_size, query);
}

static void build_validator_query(const char *address, struct query *query)
{
    query_by_text(query, LEDGER "validator.Query/Validator", address);
}

/* Validates one validator of a reply and copies it into a record. */
static bool convert_validator(struct arena *arena, const Dcl__Validator *from,
                              struct query_record *to, struct fault *fault)
{
    if (!query_address(&from->owner, "valoper", "owner", to->account, fault))
        return false;
    if (!from->pub_key || !query_is(&from->pub_key->type_url, ED25519_TYPE))
        return fault_set(fault, "pubKey: an ed25519 key was expected");
    Cosmos__PubKey *key =
        bounded_unpack(arena, &cosmos__pub_key__descriptor, from->pub_key->value.data,
                       from->pub_key->value.len, "pubKey", fault);
    bool good = key && (key->key.len == ED25519_KEY_SIZE ||
                        fault_set(fault, "pubKey.key: 32 bytes were expected"));
    if (good)
        member_address(key->key.data, to->consensus);
    to->status = from->jailed ? COORD_JAILED : COORD_ACTIVE;
    to->power = from->power;
    if (from->description)
        QUERY_SAY(from->description->moniker, to->moniker);
    return good && query_not_negative(from->power, "power", fault);
}

static bool convert_validators_reply(struct arena *arena, const void *message,
                                     struct query_page *page, struct fault *fault)
{
    const Dcl__QueryAllValidatorResponse *reply = message;
    bool good = query_page_start(page, reply->n_validator, reply->pagination, fault);
    for (size_t i = 0; good && i < reply->n_validator; i++) {
        good = convert_validator(arena, reply->validator[i], &page->records[i], fault) ||
               query_entry_fault("validator", i, fault);
    }
    return good;
}

void query_disabled(const uint8_t *key, size_t key_size, struct query *query)
{
    build_page_query(LEDGER "validator.Query/DisabledValidatorAll", key, key_size, query);
}

void query_disabled_one(const char *valoper, struct query *query)
{
    query_by_text(query, LEDGER "validator.Query/DisabledValidator", valoper);
}

/* Marks the record of this account as paused, by its own admin or by the trustees. */
static void mark_validator_disabled(const uint8_t account[ACCOUNT_ADDRESS_SIZE], bool by_admin,
                                    struct query_record *records, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (memcmp(records[i].account, account, ACCOUNT_ADDRESS_SIZE) == 0) {
            records[i].status = COORD_IS_PAUSED;
            records[i].by_trustees = !by_admin;
        }
    }
}

bool query_disabled_read(const uint8_t *bytes, size_t size, struct query_record *records,
                         uint32_t count, uint8_t *next_key, size_t *next_key_size,
                         struct fault *fault)
{
    struct arena arena;
    Dcl__QueryAllDisabledValidatorResponse *reply =
        query_unpack(&arena, &dcl__query_all_disabled_validator_response__descriptor, bytes, size,
                     "disabled", fault);
    bool good = reply && query_next_key(reply->pagination, next_key, next_key_size,
                                        "disabledValidator", fault);
    good = good && query_count_check(reply->n_disabled_validator, "disabledValidator", fault);
    for (size_t i = 0; good && i < reply->n_disabled_validator; i++) {
        const Dcl__DisabledValidator *one = reply->disabled_validator[i];
        uint8_t account[ACCOUNT_ADDRESS_SIZE];
        good = query_address(&one->address, "valoper", "address", account, fault) ||
               query_entry_fault("disabledValidator", i, fault);
        if (good)
            mark_validator_disabled(account, one->disabled_by_node_admin, records, count);
    }
    arena_end(&arena);
    return good;
}

/* --- upgrades --- */

static void build_proposals_query(Cosmos__PageRequest *newest, struct query *query)
{
    Dcl__QueryPageRequest request = DCL__QUERY_PAGE_REQUEST__INIT;
    request.pagination = newest;
    query_pack(query, LEDGER "dclupgrade.Query/ProposedUpgradeAll", &request.base);
}

void query_decided(bool approved, struct query *query)
{
    query_ballots(&query_dcl, query);
    query->path = approved ? LEDGER "dclupgrade.Query/ApprovedUpgradeAll"
                           : LEDGER "dclupgrade.Query/RejectedUpgradeAll";
}

/* Appends one vote with this option for each grant. DCL lists approvals and rejections
 * separately. */
static bool add_trustee_votes(Dcl__Grant *const *grants, size_t count, uint32_t option,
                              struct query_votes *votes, struct fault *fault)
{
    for (size_t i = 0; i < count; i++) {
        struct query_vote *vote = &votes->votes[votes->count++];
        vote->option = option;
        if (!query_address(&grants[i]->address, "", "proposedUpgrade.grant", vote->account, fault))
            return false;
    }
    return true;
}

/* Copies the plan of a proposed upgrade and its votes, sorted by account. */
static bool convert_upgrade_proposal(const Dcl__Upgrade *from, struct query_ballot *to,
                                     struct fault *fault)
{
    if (!from->plan)
        return fault_set(fault, "proposedUpgrade.plan: it is missing from the reply");
    query_plan_sdk(from->plan, &to->plan);
    to->votes.votes = calloc(from->n_approvals + from->n_rejects + 1, sizeof *to->votes.votes);
    if (!to->votes.votes)
        return fault_set(fault, "proposedUpgrade: out of memory");
    return query_plan_check(&to->plan, fault) &&
           add_trustee_votes(from->approvals, from->n_approvals, 1, &to->votes, fault) &&
           add_trustee_votes(from->rejects, from->n_rejects, 3, &to->votes, fault) &&
           (addresses_sort(to->votes.votes, to->votes.count, sizeof *to->votes.votes) ||
            fault_set(fault, "proposedUpgrade: one trustee has two votes"));
}

static bool convert_proposals_reply(struct arena *arena, const void *message,
                                    struct query_ballots *out, struct fault *fault)
{
    const Dcl__QueryAllUpgradeResponse *reply = message;
    bool good = true;
    (void)arena;
    for (size_t i = 0; good && i < reply->n_upgrade; i++) {
        struct query_ballot *ballot = query_ballot_add(out);
        if (!ballot)
            break;
        good = convert_upgrade_proposal(reply->upgrade[i], ballot, fault);
    }
    return good;
}

/* --- accounts --- */

static bool convert_account_reply(struct arena *arena, const void *message,
                                  struct query_account *out, struct fault *fault)
{
    const Dcl__QueryGetAccountResponse *reply = message;
    (void)arena;
    if (!reply->account)
        return true;
    if (!reply->account->base_account)
        return fault_set(fault, "account.base_account: it is missing from the reply");
    return query_base_account(reply->account->base_account, out, fault);
}

void query_trustees(const uint8_t *key, size_t key_size, struct query *query)
{
    build_page_query(LEDGER "dclauth.Query/AccountAll", key, key_size, query);
}

bool query_trustees_read(const uint8_t *bytes, size_t size, uint32_t *count,
                         uint8_t next_key[QUERY_KEY_MAX], size_t *next_key_size,
                         struct fault *fault)
{
    struct arena arena;
    Dcl__QueryAllAccountResponse *reply = query_unpack(
        &arena, &dcl__query_all_account_response__descriptor, bytes, size, "accounts", fault);
    bool good =
        reply && query_next_key(reply->pagination, next_key, next_key_size, "account", fault);
    for (size_t i = 0; good && i < reply->n_account; i++)
        for (size_t k = 0; k < reply->account[i]->n_roles; k++)
            *count += query_is(&reply->account[i]->roles[k], "Trustee");
    arena_end(&arena);
    return good;
}

const struct query_chain query_dcl = {
    .records_ask = build_validators_query,
    .record_ask = build_validator_query,
    .records_type = &dcl__query_all_validator_response__descriptor,
    .records_take = convert_validators_reply,
    .plan_path = QUERY_PLAN_SDK,
    .plan_type = &cosmos__query_current_plan_response__descriptor,
    .plan_take = query_plan_sdk_reply,
    .ballots_ask = build_proposals_query,
    .ballots_type = &dcl__query_all_upgrade_response__descriptor,
    .ballots_take = convert_proposals_reply,
    .account_path = LEDGER "dclauth.Query/Account",
    .account_type = &dcl__query_get_account_response__descriptor,
    .account_take = convert_account_reply,
};
