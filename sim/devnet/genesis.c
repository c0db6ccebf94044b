/* genesis.json of a devnet: in the shape that the chain itself writes, as far as anybody looks. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/utc.h"
#include "sim/devnet/internal.h"

void devnet_account_text(const struct app_genesis *genesis, uint32_t node,
                         char text[BECH32_TEXT_MAX])
{
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    account_address(genesis->validators[node].account_key, address);
    app_bech32(genesis->prefix, "", address, text);
}

struct names { /* of one validator */
    char account[BECH32_TEXT_MAX], operator[BECH32_TEXT_MAX];
};

static struct names names_of(const char *prefix, const struct devnet_seat *seat)
{
    struct names names;
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    account_address(seat->account_public, account);
    app_bech32(prefix, "", account, names.account);
    app_bech32(prefix, "valoper", account, names.operator);
    return names;
}

json_t *devnet_json_at(const json_t *json, const char *a, const char *b)
{
    return json_object_get(json_object_get(json, a), b);
}

/* Takes the element. */
static void put(json_t *app, const char *module, const char *list, json_t *element)
{
    (void)json_array_append_new(devnet_json_at(app, module, list), element);
}

/* --- KIRA --- */

static void kira_add(json_t *app, const struct devnet_plan *plan, uint32_t index, const char *time)
{
    const struct devnet_seat *seat = &plan->seats[index];
    const char *status = index < plan->count - plan->waiting ? "ACTIVE" : "UNDEFINED";
    const struct names names = names_of(plan->driver->prefix, seat);
    char moniker[GENESIS_MONIKER_MAX + 2];
    (void)snprintf(moniker, sizeof moniker, "\"%s\"", seat->moniker); /* sekaid writes the quotes */
    put(app, "auth", "accounts", app_json_owner(names.account, json_null(), index, 0));
    put(app, "bank", "balances", app_json_balance(names.account, "ukex", DEVNET_BALANCE));
    put(app, "customgov", "network_actors",
        json_pack("{s:s,s:[s],s:s,s:[s,s,s,s],s:{s:[],s:[]},s:o}", "address", names.account,
                  "roles", "1", "status", "ACTIVE", "votes", "VOTE_OPTION_YES",
                  "VOTE_OPTION_ABSTAIN", "VOTE_OPTION_NO", "VOTE_OPTION_NO_WITH_VETO",
                  "permissions", "blacklist", "whitelist", "skin", app_json_number(index + 1)));
    put(app, "customgov", "identity_records",
        json_pack("{s:o,s:s,s:s,s:s,s:s,s:[]}", "id", app_json_number(index + 1), "address",
                  names.account, "key", "moniker", "value", moniker, "date", time, "verifiers"));
    put(app, "customstaking", "validators",
        json_pack("{s:s,s:o,s:s,s:s,s:s}", "val_key", names.operator, "pub_key",
                  app_json_consensus(seat->consensus.public_key), "status", status, "rank", "0",
                  "streak", "0"));
}

static void kira_fill(json_t *app, const struct devnet_plan *plan, const char *time)
{
    json_t *governance = json_object_get(app, "customgov");
    json_t *properties = json_object_get(governance, "network_properties");
    (void)json_object_update_new(
        properties,
        json_pack("{s:o,s:o,s:o}", "min_validators", app_json_number(plan->min_validators),
                  "minimum_proposal_end_time", app_json_number(plan->proposal_s),
                  "proposal_enactment_time", app_json_number(plan->enactment_s)));
    (void)json_object_set_new(governance, "bech32_prefix", json_string(plan->driver->prefix));
    (void)json_object_set_new(governance, "last_identity_record_id", app_json_number(plan->count));
    if (plan->poor_send > 0)
        (void)json_object_set_new(properties, "poor_network_max_bank_send",
                                  app_json_number(plan->poor_send));
    if (plan->poor_messages)
        (void)json_object_set_new(json_object_get(governance, "poor_network_messages"), "messages",
                                  app_json_names(plan->poor_messages));
    for (uint32_t i = 0; i < plan->count; i++)
        kira_add(app, plan, i, time);
}

/* --- DCL --- */

static void dcl_add(json_t *app, const struct devnet_plan *plan, uint32_t index)
{
    const struct devnet_seat *seat = &plan->seats[index];
    const struct names names = names_of(plan->driver->prefix, seat);
    json_t *roles = json_pack("[s]", "NodeAdmin");
    if (index < plan->trustees)
        (void)json_array_insert_new(roles, 0, json_string("Trustee"));
    put(app, "dclauth", "accountList",
        json_pack("{s:{s:s,s:o,s:o,s:s},s:o,s:[],s:i,s:[],s:[]}", "base_account", "address",
                  names.account, "pub_key", app_json_account(seat->account_public),
                  "account_number", app_json_number(index), "sequence", "1", "roles", roles,
                  "approvals", "vendorID", 0, "rejects", "productIDs"));
    put(app, "validator", "validatorList",
        json_pack("{s:s,s:{s:s},s:o,s:i,s:b,s:s}", "owner", names.operator, "description",
                  "moniker", seat->moniker, "pubKey",
                  app_json_consensus(seat->consensus.public_key), "power", DEVNET_DCL_POWER,
                  "jailed", 0, "jailedReason", ""));
}

static json_t *make_slashing(const struct devnet_plan *plan)
{
    if (plan->signed_blocks_window == 0)
        return json_object();
    return json_pack("{s:{s:o,s:s,s:o}}", "params", "signed_blocks_window",
                     app_json_number(plan->signed_blocks_window), "min_signed_per_window",
                     "0.500000000000000000", "downtime_jail_duration",
                     json_sprintf("%" PRIu64 "s", plan->jail_s));
}

static void dcl_fill(json_t *app, const struct devnet_plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++)
        dcl_add(app, plan, i);
    if (plan->driver->kind == CHAIN_OPEN)
        (void)json_object_set_new(app, DEVNET_PLAIN, make_slashing(plan));
}

/* --- both --- */

json_t *devnet_genesis_make(const struct devnet_plan *plan)
{
    char time[UTC_TEXT_MAX];
    utc_text(plan->time_ms, time);
    json_t *root =
        app_json_template(plan->driver->kind == CHAIN_KIRA ? devnet_kira_json : devnet_dcl_json);
    json_t *app = json_object_get(root, "app_state");
    if (plan->driver->kind == CHAIN_KIRA)
        kira_fill(app, plan, time);
    else
        dcl_fill(app, plan);
    (void)json_object_set_new(root, "genesis_time", json_string(time));
    if (plan->initial_height > 0)
        (void)json_object_set_new(root, "initial_height", app_json_number(plan->initial_height));
    (void)json_object_set_new(root, "chain_id", json_string(plan->chain_id));
    if (plan->driver->kind != CHAIN_KIRA)
        app_dcl_set(root);
    return root;
}
