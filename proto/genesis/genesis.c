#include "proto/genesis/genesis.h"

#include <stdlib.h>
#include <string.h>

#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "proto/genesis/reader.h"
#include "proto/genesis/value.h"

struct genesis_properties genesis_properties_default(uint64_t min_validators)
{
    return (struct genesis_properties){
        .min_validators = min_validators,
        .min_tx_fee = 100,
        .max_tx_fee = 1000000,
        .pause_fee = 100,
        .unpause_fee = 100,
        .activate_fee = 100,
        .activate_failure_fee = 1000,
        .mischance_confidence = 10,
        .max_mischance = 110,
        .mischance_rank_decrease = 10,
        .inactive_rank_percent = 50,
        .downtime_inactive_s = 600,
        .poor_send_max = 1000000,
        .poor_messages =
            "submit_proposal,set_network_properties,vote_proposal,claim_councilor,"
            "whitelist_permissions,blacklist_permissions,create_role,assign_role,unassign_role,"
            "whitelist_role_permission,blacklist_role_permission,remove_whitelist_role_permission,"
            "remove_blacklist_role_permission,claim_validator,activate,pause,unpause,"
            "register_identity_records,delete_identity_records,request_identity_records_verify,"
            "handle_identity_records_verify_request,cancel_identity_records_verify_request",
    };
}

void genesis_messages_set(struct genesis_properties *properties, const json_t *names)
{
    char *list = properties->poor_messages;
    const json_t *name;
    size_t i, size = 0;
    list[0] = '\0';
    json_array_foreach(names, i, name)
    {
        const char *text = json_string_value(name);
        size_t length = json_string_length(name);
        if (length == 0 || size + length + 1 >= GENESIS_MESSAGES_MAX || strcspn(text, ",") < length)
            continue;
        size += (size_t)sprintf(list + size, "%s%s", size > 0 ? "," : "", text);
    }
}

bool genesis_allows(const struct genesis_properties *properties, const char *name)
{
    const char *at = properties->poor_messages;
    size_t length = strlen(name);
    while (*at) {
        size_t size = strcspn(at, ",");
        if (size == length && memcmp(at, name, size) == 0) {
            return true;
        }
        at += size + (at[size] == ',');
    }
    return false;
}

/* --- what the chain says of itself --- */

static bool name_take(const struct genesis_reader *r, const json_t *value, char *name, size_t size,
                      const char *expected)
{
    const char *text = json_string_value(value);
    size_t length = json_string_length(value);
    bool good = length > 0 && length < size;
    for (size_t i = 0; good && i < length; i++)
        good = text[i] >= ' ' && text[i] <= '~';
    if (good)
        memcpy(name, text, length + 1);
    return good || genesis_refuse(r, "", value, expected);
}

static bool chain_id_take(struct genesis_reader *r, const json_t *value)
{
    return name_take(r, value, r->genesis->chain_id, CHAIN_ID_MAX, "1 to 63 printable characters");
}

static bool denom_take(struct genesis_reader *r, const json_t *value)
{
    return name_take(r, value, r->denom, GENESIS_DENOM_MAX, "1 to 131 printable characters");
}

static bool height_take(struct genesis_reader *r, const json_t *value)
{
    return genesis_value(r, value, "", KIND_NUMBER, &r->genesis->initial_height);
}

static bool time_take(struct genesis_reader *r, const json_t *value)
{
    return genesis_value(r, value, "", KIND_TIME, &r->genesis->genesis_time_ms);
}

static bool slashing_take(struct genesis_reader *r, const json_t *from)
{
    return genesis_value(r, from, "downtime_inactive_duration", KIND_SECONDS,
                         &r->genesis->properties.downtime_inactive_s);
}

/* Nothing depends on it but a forecast, so what cannot be read is left out. */
static bool jail_window_take(struct genesis_reader *r, const json_t *from)
{
    const struct genesis_text blocks = genesis_text(json_object_get(from, "signed_blocks_window"));
    struct genesis_text part = genesis_text(json_object_get(from, "min_signed_per_window"));
    uint64_t window;
    double share;
    part.text[12] = '\0'; /* it has 18 decimals */
    if (input_whole(blocks.text, &window) && window <= UINT32_MAX &&
        input_fraction(part.text, &share)) {
        r->genesis->slashing.window = window;
        r->genesis->slashing.must = (uint64_t)((double)window * share + 0.5);
    }
    return true;
}

static bool properties_take(struct genesis_reader *r, const json_t *from)
{
    struct genesis_properties *p = &r->genesis->properties;
    return genesis_value(r, from, "min_tx_fee", KIND_NUMBER, &p->min_tx_fee) &&
           genesis_value(r, from, "max_tx_fee", KIND_NUMBER, &p->max_tx_fee) &&
           genesis_value(r, from, "mischance_rank_decrease_amount", KIND_NUMBER,
                         &p->mischance_rank_decrease) &&
           genesis_value(r, from, "max_mischance", KIND_NUMBER, &p->max_mischance) &&
           genesis_value(r, from, "mischance_confidence", KIND_NUMBER, &p->mischance_confidence) &&
           genesis_value(r, from, "inactive_rank_decrease_percent", KIND_PERCENT,
                         &p->inactive_rank_percent) &&
           genesis_value(r, from, "min_validators", KIND_NUMBER, &p->min_validators) &&
           genesis_value(r, from, "poor_network_max_bank_send", KIND_NUMBER, &p->poor_send_max) &&
           slashing_take(r, from);
}

static bool messages_take(struct genesis_reader *r, const json_t *from)
{
    const json_t *names = json_object_get(from, "messages");
    if (json_is_array(names))
        genesis_messages_set(&r->genesis->properties, names);
    return !names || json_is_null(names) || json_is_array(names) ||
           genesis_refuse(r, "messages", names, "a list");
}

/* The list is the chain's whole table: what it does not name costs nothing. */
static bool fees_take(struct genesis_reader *r, const json_t *from)
{
    struct genesis_properties *p = &r->genesis->properties;
    const json_t *one;
    size_t i;
    if (!json_is_array(from))
        return genesis_refuse(r, "", from, "a list");
    p->pause_fee = p->unpause_fee = p->activate_fee = p->activate_failure_fee = 0;
    json_array_foreach(from, i, one)
    {
        const struct genesis_text type = genesis_text(json_object_get(one, "transaction_type"));
        uint64_t fee = 0, failure = 0;
        r->index = (int64_t)i;
        if (!genesis_value(r, one, "execution_fee", KIND_NUMBER, &fee) ||
            !genesis_value(r, one, "failure_fee", KIND_NUMBER, &failure))
            return false;
        if (strcmp(type.text, "pause") == 0) {
            p->pause_fee = fee;
        } else if (strcmp(type.text, "unpause") == 0) {
            p->unpause_fee = fee;
        } else if (strcmp(type.text, "activate") == 0) {
            p->activate_fee = fee;
            p->activate_failure_fee = failure;
        }
    }
    return true;
}

static bool plan_take(struct genesis_reader *r, const json_t *from)
{
    struct genesis_plan *plan = &r->genesis->plan;
    const json_t *name = json_object_get(from, "name"),
                 *time = json_object_get(from, "upgrade_time");
    bool named = json_string_length(name) > 0;
    genesis_moniker(named ? json_string_value(name) : "", json_string_length(name),
                    r->genesis->plan_name, sizeof r->genesis->plan_name);
    if (!genesis_value(r, from, "upgrade_time", KIND_NUMBER, &plan->upgrade_time_ms))
        return false;
    if ((named && (!time || json_is_null(time))) ||
        plan->upgrade_time_ms > GENESIS_TIME_MAX_MS / 1000)
        return genesis_refuse(r, "upgrade_time", time, "Unix seconds before the year 10000");
    plan->upgrade_time_ms *= 1000;
    /* what a chain writes for "none" may be an empty plan at the time 0 */
    plan->pending = named || plan->upgrade_time_ms > 0;
    return genesis_value(r, from, "instate_upgrade", KIND_BOOLEAN, &plan->instate) &&
           genesis_value(r, from, "processed_no_vote_validators", KIND_BOOLEAN, &plan->processed) &&
           genesis_value(r, from, "proposalID", KIND_NUMBER, &r->proposal) &&
           genesis_value(r, from, "proposal_id", KIND_NUMBER, &r->proposal);
}

/* --- the whole --- */

static const struct genesis_section chain[] = {
    {NULL, "chain_id", 0, .take = chain_id_take},
    {NULL, "initial_height", 0, .take = height_take},
    {NULL, "genesis_time", 0, .take = time_take},
    {"customgov", "network_properties", '{', .take = properties_take},
    {"customgov", "poor_network_messages", '{', .take = messages_take},
    {"customgov", "execution_fees", 0, .take = fees_take},
    {"customgov", "default_denom", 0, .take = denom_take},
    {"customslashing", "params", '{', .take = slashing_take},
    {"slashing", "params", 0, .take = jail_window_take},
    {"upgrade", "next_plan", '{', .take = plan_take},
    {0}};

/* What the rest of the file needs or says, once it is known who is in it. */
static void records_complete(struct genesis *genesis)
{
    /* values that chains write for "none" */
    genesis->initial_height += genesis->initial_height == 0;
    genesis->properties.min_validators += genesis->properties.min_validators == 0;
    for (uint32_t i = 0; i < genesis->record_count; i++) {
        struct genesis_record *record = &genesis->records[i];
        record->can_vote = genesis->plan.pending;
        if (!*record->moniker)
            snprintf(record->moniker, sizeof record->moniker, "validator %u", i);
    }
}

static bool all_read(struct genesis_reader *r)
{
    return state_write(r->state, state_root(r->state), NULL, r->fault) && /* only a check */
           genesis_sections(r, chain) && genesis_records(r) &&
           (*r->genesis->chain_id ||
            fault_set(r->fault, "%s: chain_id: missing; 1 to 63 printable characters expected; %s",
                      text_brief(state_name(r->state)).text, genesis_remedy(r))) &&
           (r->genesis->plain || genesis_details(r));
}

bool genesis_read(struct state *state, struct genesis *genesis, struct fault *fault)
{
    struct genesis_reader reader = {.state = state,
                                    .genesis = genesis,
                                    .fault = fault,
                                    .denom = "ukex",
                                    .proposal = UINT64_MAX};
    *genesis = (struct genesis){.properties = genesis_properties_default(1)};
    bool good = state && all_read(&reader);
    if (good)
        records_complete(genesis);
    else
        genesis_clear(genesis);
    free(reader.keys);
    state_close(&reader.state);
    return good;
}

void genesis_clear(struct genesis *genesis)
{
    free(genesis->records);
    *genesis = (struct genesis){0};
}
