/* Queries and replies of KIRA: validators, upgrade plans, proposals and accounts. The other
 * queries of its governance are in gov.c. */
#include <string.h>

#include "kira.pb-c.h"
#include "proto/base/encoding.h"
#include "proto/query/internal.h"
#include "proto/base/stranger.h"

#define PROPOSAL_TYPE "/kira.upgrade.ProposalSoftwareUpgrade"
#define CANCEL_TYPE "/kira.upgrade.ProposalCancelSoftwareUpgrade"
#define RESULT_PENDING 4
#define RESULT_ENACTMENT 6
#define BASE_ACCOUNT_TYPE "/cosmos.auth.v1beta1.BaseAccount"
#define KEY_BEFORE "PubKeyEd25519{" /* how Go prints an ed25519 key; '}' ends it */

/* --- validators --- */

/* Builds a query for one page of validators. An empty address selects all of them. */
static void build_filtered_validators_query(const char *address, const uint8_t *key,
                                            size_t key_size, struct query *query)
{
    Kira__QueryValidatorsRequest request = KIRA__QUERY_VALIDATORS_REQUEST__INIT;
    Cosmos__PageRequest page;
    query_page_request(&page, key, key_size);
    request.pagination = &page;
    request.address = bounded_text(address);
    query_pack(query, "/kira.staking.Query/Validators", &request.base);
}

static void build_validators_query(const uint8_t *key, size_t key_size, struct query *query)
{
    build_filtered_validators_query("", key, key_size, query);
}

static void build_validator_query(const char *address, struct query *query)
{
    build_filtered_validators_query(address, NULL, 0, query);
}

static bool parse_validator_status(const ProtobufCBinaryData *text, enum coord_status *status,
                                   struct fault *fault)
{
    static const struct {
        const char *word;
        enum coord_status status;
    } words[] = {{"ACTIVE", COORD_ACTIVE},
                 {"INACTIVE", COORD_INACTIVE},
                 {"PAUSED", COORD_IS_PAUSED},
                 {"JAILED", COORD_JAILED}};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (query_is(text, words[i].word)) {
            *status = words[i].status;
            return true;
        }
    }
    return fault_set(fault, "status: ACTIVE, INACTIVE, PAUSED or JAILED was expected");
}

/* Parses "PubKeyEd25519{64 hex digits}". */
static bool parse_public_key(const ProtobufCBinaryData *text, uint8_t key[ED25519_KEY_SIZE],
                             struct fault *fault)
{
    const size_t before = strlen(KEY_BEFORE), digits = ED25519_KEY_SIZE * 2;
    if (text->len == before + digits + 1 && memcmp(text->data, KEY_BEFORE, before) == 0 &&
        text->data[text->len - 1] == '}' &&
        hex_decode((const char *)text->data + before, digits, key, ED25519_KEY_SIZE))
        return true;
    return fault_set(fault, "pubkey: an ed25519 key in hex was expected");
}

/* Parses the validator's consensus address, and checks that it belongs to its public key. */
static bool parse_consensus_address(const Kira__QueryValidator *from,
                                    uint8_t consensus[ADDRESS_SIZE], struct fault *fault)
{
    uint8_t key[ED25519_KEY_SIZE], expected[ADDRESS_SIZE];
    if (from->proposer.len != ADDRESS_SIZE * 2 ||
        !hex_decode((const char *)from->proposer.data, from->proposer.len, consensus, ADDRESS_SIZE))
        return fault_set(fault, "proposer: 40 hex digits were expected");
    if (!parse_public_key(&from->pubkey, key, fault))
        return false;
    member_address(key, expected);
    if (memcmp(expected, consensus, ADDRESS_SIZE) != 0)
        return fault_set(fault, "proposer: it is not the address of the key in pubkey");
    return true;
}

/* Validates one validator of a reply and copies it into a record. */
static bool convert_validator(const Kira__QueryValidator *from, struct query_record *to,
                              struct fault *fault)
{
    uint8_t valoper[ACCOUNT_ADDRESS_SIZE];
    if (!query_address(&from->address, "", "address", to->account, fault) ||
        !query_address(&from->valkey, "valoper", "valkey", valoper, fault))
        return false;
    if (memcmp(valoper, to->account, sizeof valoper) != 0)
        return fault_set(fault, "valkey: it is not the address of the same account");
    to->rank = from->rank;
    to->streak = from->streak;
    QUERY_SAY(from->moniker, to->moniker);
    return parse_consensus_address(from, to->consensus, fault) &&
           parse_validator_status(&from->status, &to->status, fault) &&
           query_not_negative(from->rank, "rank", fault) &&
           query_not_negative(from->streak, "streak", fault);
}

static bool convert_validators_reply(struct arena *arena, const void *message,
                                     struct query_page *page, struct fault *fault)
{
    const Kira__QueryValidatorsResponse *reply = message;
    (void)arena;
    bool good = query_page_start(page, reply->n_validators, reply->pagination, fault);
    for (size_t i = 0; good && i < reply->n_validators; i++) {
        good = convert_validator(reply->validators[i], &page->records[i], fault) ||
               query_entry_fault("validators", i, fault);
    }
    return good;
}

/* --- signing info --- */

void query_signing(const char *consensus_bech32, struct query *query)
{
    query_by_text(query, "/kira.slashing.Query/SigningInfo", consensus_bech32);
}

/* Converts the timestamp to Unix milliseconds, or to 0 if it is not set. */
static bool convert_inactive_until(const Cosmos__Timestamp *from, int64_t *ms, struct fault *fault)
{
    *ms = 0;
    if (!from || from->seconds <= 0) /* an unset time is 0001-01-01 or 1970-01-01 */
        return true;
    if (from->seconds > 253402300799 || from->nanos < 0 || from->nanos > 999999999)
        return fault_set(fault, "inactive_until: the time is after the year 9999");
    *ms = from->seconds * 1000 + from->nanos / 1000000;
    return true;
}

static bool convert_signing_info(const Kira__ValidatorSigningInfo *from, struct query_signing *out,
                                 struct fault *fault)
{
    *out = (struct query_signing){
        .mischance_confidence = from->mischance_confidence,
        .mischance = from->mischance,
        .last_present_block = from->last_present_block,
        .missed_blocks = from->missed_blocks_counter,
        .produced_blocks = from->produced_blocks_counter,
    };
    return query_address(&from->address, "valcons", "address", out->consensus, fault) &&
           convert_inactive_until(from->inactive_until, &out->inactive_until_ms, fault) &&
           query_not_negative(out->mischance_confidence, "mischance_confidence", fault) &&
           query_not_negative(out->mischance, "mischance", fault) &&
           query_not_negative(out->last_present_block, "last_present_block", fault) &&
           query_not_negative(out->missed_blocks, "missed_blocks_counter", fault) &&
           query_not_negative(out->produced_blocks, "produced_blocks_counter", fault);
}

bool query_signing_read(const uint8_t *bytes, size_t size, struct query_signing *out,
                        struct fault *fault)
{
    *out = (struct query_signing){0};
    struct arena arena;
    Kira__QuerySigningInfoResponse *reply =
        query_unpack(&arena, &kira__query_signing_info_response__descriptor, bytes, size,
                     "val_signing_info", fault);
    const Kira__ValidatorSigningInfo *from = reply ? reply->val_signing_info : NULL;
    bool good =
        from && (convert_signing_info(from, out, fault) || fault_within(fault, "val_signing_info"));
    if (reply && !from)
        fault_set(fault, "val_signing_info: it is missing from the reply");
    arena_end(&arena);
    return good;
}

/* --- plans and proposals --- */

static void copy_plan_resources(Kira__Resource *const *from, size_t count, struct query_plan *to)
{
    to->resource_count = count < QUERY_RESOURCES_MAX ? (uint32_t)count : QUERY_RESOURCES_MAX;
    for (uint32_t i = 0; i < to->resource_count; i++) {
        QUERY_NAME(from[i]->id, to->resources[i].id);
        QUERY_SAY(from[i]->url, to->resources[i].url);
        stranger_escape_url(to->resources[i].url, sizeof to->resources[i].url);
        QUERY_NAME(from[i]->version, to->resources[i].version);
        QUERY_NAME(from[i]->checksum, to->resources[i].checksum);
    }
}

static void convert_plan_reply(const void *message, struct query_plan *to)
{
    const Kira__Plan *from = ((const Kira__QueryPlanResponse *)message)->plan;
    if (!from)
        return;
    to->present = true;
    to->upgrade_time_s = from->upgrade_time;
    to->max_enrolment_s = from->max_enrolment_duration;
    to->instate = from->instate_upgrade;
    to->reboot_required = from->reboot_required;
    to->skip_handler = from->skip_handler;
    to->proposal = from->proposal_id;
    to->processed_no_vote_validators = from->processed_no_vote_validators;
    QUERY_NAME(from->name, to->name);
    QUERY_SAY(from->name, to->unescaped_name);
    QUERY_SAY(from->old_chain_id, to->old_chain_id);
    QUERY_SAY(from->new_chain_id, to->new_chain_id);
    QUERY_SAY(from->rollback_checksum, to->rollback_checksum);
    copy_plan_resources(from->resources, from->n_resources, to);
}

static void build_proposals_query(Cosmos__PageRequest *newest, struct query *query)
{
    Kira__QueryProposalsRequest request = KIRA__QUERY_PROPOSALS_REQUEST__INIT;
    request.pagination = newest;
    query_pack(query, "/kira.gov.Query/Proposals", &request.base);
}

/* Copies the fields that proposals of all types have. */
static void copy_proposal_fields(const Kira__Proposal *from, struct query_plan *to)
{
    to->present = true;
    to->proposal = from->proposal_id;
    to->vote_over = from->result != RESULT_PENDING;
    to->enacted_s = from->enactment_end_time ? from->enactment_end_time->seconds : 0;
    to->submitted_s = from->submit_time ? from->submit_time->seconds : 0;
    to->enacted_height = from->min_enactment_end_block_height;
    QUERY_SAY(from->title, to->title);
    QUERY_SAY(from->description, to->description);
}

/* Decodes a ProposalSoftwareUpgrade into a plan. It has one field more than a Plan, the memo, so
 * its field numbers differ. */
static bool convert_upgrade_proposal(struct arena *arena, const Kira__Proposal *proposal,
                                     struct query_plan *to, struct fault *fault)
{
    Kira__ProposalSoftwareUpgrade *from = bounded_unpack(
        arena, &kira__proposal_software_upgrade__descriptor, proposal->content->value.data,
        proposal->content->value.len, "proposals.content", fault);
    if (!from)
        return false;
    copy_proposal_fields(proposal, to);
    to->upgrade_time_s = from->upgrade_time;
    to->max_enrolment_s = from->max_enrolment_duration;
    to->instate = from->instate_upgrade;
    to->reboot_required = from->reboot_required;
    to->skip_handler = from->skip_handler;
    QUERY_NAME(from->name, to->name);
    QUERY_SAY(from->name, to->unescaped_name);
    QUERY_SAY(from->old_chain_id, to->old_chain_id);
    QUERY_SAY(from->new_chain_id, to->new_chain_id);
    QUERY_SAY(from->rollback_checksum, to->rollback_checksum);
    QUERY_SAY(from->memo, to->memo);
    copy_plan_resources(from->resources, from->n_resources, to);
    return query_plan_check(to, fault);
}

/* Decodes a proposal to cancel an upgrade, which has only the name of the plan. */
static bool convert_cancel_proposal(struct arena *arena, const Kira__Proposal *proposal,
                                    struct query_plan *to, struct fault *fault)
{
    Kira__ProposalCancelSoftwareUpgrade *from = bounded_unpack(
        arena, &kira__proposal_cancel_software_upgrade__descriptor, proposal->content->value.data,
        proposal->content->value.len, "proposals.content", fault);
    if (!from)
        return false;
    copy_proposal_fields(proposal, to);
    QUERY_NAME(from->name, to->name);
    return true;
}

/* Returns whether the chain says that the proposal is being voted on, or waits to be enacted. */
static bool is_open_proposal(const Kira__Proposal *proposal)
{
    return proposal->result == RESULT_PENDING || proposal->result == RESULT_ENACTMENT;
}

static bool is_open_proposal_of_type(const Kira__Proposal *proposal, const char *type)
{
    return is_open_proposal(proposal) && proposal->content &&
           query_is(&proposal->content->type_url, type);
}

/* Collects the open proposals to upgrade, or to cancel an upgrade, from a reply. */
static bool convert_proposals_reply(struct arena *arena, const void *message,
                                    struct query_ballots *out, struct fault *fault)
{
    const Kira__QueryProposalsResponse *reply = message;
    bool good = true;
    for (size_t i = 0; good && i < reply->n_proposals; i++) {
        const Kira__Proposal *proposal = reply->proposals[i];
        const Cosmos__Timestamp *end = proposal->enactment_end_time;
        if (is_open_proposal(proposal) && end && end->seconds > out->open_until_s)
            out->open_until_s = end->seconds;
        bool cancels = is_open_proposal_of_type(proposal, CANCEL_TYPE);
        if (!cancels && !is_open_proposal_of_type(proposal, PROPOSAL_TYPE))
            continue;
        struct query_ballot *ballot = cancels ? query_cancel_add(out) : query_ballot_add(out);
        if (ballot)
            good = (cancels ? convert_cancel_proposal
                            : convert_upgrade_proposal)(arena, proposal, &ballot->plan, fault);
    }
    return good;
}

bool query_proposal_read(const uint8_t *bytes, size_t size, struct query_plan *out,
                         struct fault *fault)
{
    *out = (struct query_plan){0};
    struct arena arena;
    const Kira__QueryProposalResponse *reply = query_unpack(
        &arena, &kira__query_proposal_response__descriptor, bytes, size, "proposal", fault);
    if (reply && reply->proposal)
        copy_proposal_fields(reply->proposal, out);
    arena_end(&arena);
    return reply;
}

/* --- accounts --- */

/* Copies the account from a reply. Refuses types other than BaseAccount (modules, vesting),
 * which sign none of stagger's transactions. */
static bool convert_account_reply(struct arena *arena, const void *message,
                                  struct query_account *out, struct fault *fault)
{
    const Cosmos__QueryAccountResponse *reply = message;
    if (!reply->account)
        return true;
    if (!query_is(&reply->account->type_url, BASE_ACCOUNT_TYPE))
        return fault_set(fault, "account: one of type BaseAccount was expected");
    Cosmos__BaseAccount *base =
        bounded_unpack(arena, &cosmos__base_account__descriptor, reply->account->value.data,
                       reply->account->value.len, "account.value", fault);
    return base && query_base_account(base, out, fault);
}

const struct query_chain query_kira = {
    .records_ask = build_validators_query,
    .record_ask = build_validator_query,
    .records_type = &kira__query_validators_response__descriptor,
    .records_take = convert_validators_reply,
    .plan_path = "/kira.upgrade.Query/NextPlan",
    .current_plan_path = "/kira.upgrade.Query/CurrentPlan",
    .plan_type = &kira__query_plan_response__descriptor,
    .plan_take = convert_plan_reply,
    .ballots_ask = build_proposals_query,
    .ballots_type = &kira__query_proposals_response__descriptor,
    .ballots_take = convert_proposals_reply,
    .account_path = "/cosmos.auth.v1beta1.Query/Account",
    .account_type = &cosmos__query_account_response__descriptor,
    .account_take = convert_account_reply,
};
