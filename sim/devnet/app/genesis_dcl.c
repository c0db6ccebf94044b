/* Exports the state of a DCL chain to a genesis, and imports it from one. As on every Cosmos SDK
 * chain, a genesis does not hold the scheduled upgrade plan. */
#include <string.h>

#include "proto/base/encoding.h"
#include "sim/devnet/app/internal.h"

static const char *const upgrade_lists[] = {
    [STAGE_PROPOSED] = "proposedUpgradeList",
    [STAGE_ACCEPTED] = "approvedUpgradeList",
    [STAGE_REJECTED] = "rejectedUpgradeList",
};
static const char *const disabling_lists[] = {
    [STAGE_PROPOSED] = "proposedDisableValidatorList",
    [STAGE_ACCEPTED] = "disabledValidatorList",
    [STAGE_REJECTED] = "rejectedValidatorList",
};

/* --- export --- */

/* Returns the bech32 address of an account as a JSON string. `kind` is "" or "valoper". */
static json_t *make_address_json(const struct app *app, const char *kind, uint32_t account)
{
    return app_json_address(app, kind, app->accounts[account]->address);
}

/* Returns the trustees' approvals or rejections as a JSON array. */
static json_t *make_grants_json(const struct app *app, const struct app_grants *from)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < from->count; i++)
        (void)json_array_append_new(
            list, json_pack("{s:o, s:o, s:o}", "address",
                            make_address_json(app, "", from->list[i].account), "time",
                            app_json_number((uint64_t)from->list[i].time_s), "info",
                            app_json_bytes(app_text_bytes(from->list[i].info))));
    return list;
}

/* Updates the sequence number of each account in the genesis's list of accounts. */
static void update_account_sequences(const struct app *app, json_t *accounts)
{
    json_t *one;
    size_t i;
    json_array_foreach(accounts, i, one)
    {
        if (i < app->account_count)
            (void)json_object_set_new(json_object_get(one, "base_account"), "sequence",
                                      app_json_number(app_account_sequence(app, (uint32_t)i)));
    }
}

/* Rebuilds CometBFT's top-level list "validators" of a DCL genesis from the validators that have
 * power in its app_state. */
void app_dcl_set(json_t *genesis)
{
    const json_t *module = json_object_get(json_object_get(genesis, "app_state"), "validator"),
                 *one;
    json_t *members = json_array();
    size_t i;
    json_array_foreach(json_object_get(module, "validatorList"), i, one)
    {
        const char *key = "", *moniker = "";
        uint8_t bytes[BASE64_BYTES(BASE64_TEXT(ED25519_KEY_SIZE))], address[ADDRESS_SIZE];
        char hex[HEX_TEXT(ADDRESS_SIZE)];
        size_t size;
        int power = 0;
        if (json_unpack((json_t *)(uintptr_t)one, "{s:{s:s}, s:{s:s}, s:i}", "pubKey", "key", &key,
                        "description", "moniker", &moniker, "power", &power) != 0 ||
            power <= 0 || !base64_decode(key, strlen(key), bytes, sizeof bytes, &size) ||
            size != ED25519_KEY_SIZE)
            continue;
        member_address(bytes, address);
        hex_encode_upper(address, ADDRESS_SIZE, hex);
        (void)json_array_append_new(
            members, json_pack("{s:s, s:{s:s, s:s}, s:o, s:s}", "address", hex, "pub_key", "type",
                               "tendermint/PubKeyEd25519", "value", key, "power",
                               app_json_number((uint64_t)power), "name", moniker));
    }
    (void)json_object_set_new(genesis, "validators", members);
}

/* Updates each validator's power and jailed flag in the genesis's validator module, and rebuilds
 * the lists that follow from them. */
static void export_validators(const struct app *app, json_t *genesis, json_t *module)
{
    json_t *powers = json_array(), *one;
    size_t i;
    json_array_foreach(json_object_get(module, "validatorList"), i, one)
    {
        const struct genesis_record *r = model_record(app->model, (uint32_t)i);
        bool active = r->status == STATUS_ACTIVE;
        (void)json_object_set_new(one, "jailed", json_boolean(!active));
        (void)json_object_set_new(one, "power", json_integer(active ? r->power : 0));
        if (active)
            (void)json_array_append_new(powers,
                                        json_pack("{s:o, s:I}", "owner",
                                                  make_address_json(app, "valoper", (uint32_t)i),
                                                  "power", (json_int_t)r->power));
    }
    app_dcl_set(genesis);
    (void)json_object_set_new(module, "lastValidatorPowerList", powers);
}

/* Returns the upgrade plan of a trustees' decision as JSON: its name, height and info. */
json_t *app_json_upgrade(const struct app_decision *plan)
{
    return json_pack("{s:o, s:s, s:o, s:o, s:n}", "name",
                     app_json_bytes(app_text_bytes(plan->name)), "time", "0001-01-01T00:00:00Z",
                     "height", app_json_number((uint64_t)plan->height), "info",
                     app_json_bytes(app_text_bytes(plan->info)), "upgraded_client_state");
}

/* Returns a trustees' decision, about an upgrade or about disabling a validator, as JSON with its
 * approvals and rejections. */
json_t *app_json_decision(const struct app *app, const struct app_decision *d)
{
    return json_pack(
        "{s:o, s:o, s:o, s:o}", d->name ? "plan" : "address",
        d->name ? app_json_upgrade(d) : make_address_json(app, "valoper", d->validator), "creator",
        make_address_json(app, "", d->creator), "approvals", make_grants_json(app, &d->approvals),
        "rejects", make_grants_json(app, &d->rejects));
}

/* Writes the proposed, accepted and rejected decisions into the JSON modules for upgrades and for
 * validators. */
static void export_decisions(const struct app *app, json_t *upgrades, json_t *validators)
{
    for (int stage = STAGE_PROPOSED; stage <= STAGE_REJECTED; stage++) {
        (void)json_object_set_new(upgrades, upgrade_lists[stage], json_array());
        (void)json_object_set_new(validators, disabling_lists[stage], json_array());
    }
    for (uint32_t i = 0; i < app->trust.upgrades.count; i++) {
        const struct app_decision *u = &app->trust.upgrades.list[i];
        (void)json_array_append_new(json_object_get(upgrades, upgrade_lists[u->stage]),
                                    app_json_decision(app, u));
    }
    for (uint32_t i = 0; i < app->trust.disablings.count; i++) {
        const struct app_decision *d = &app->trust.disablings.list[i];
        (void)json_array_append_new(json_object_get(validators, disabling_lists[d->stage]),
                                    app_json_decision(app, d));
    }
}

/* Overwrites the accounts, validators and trustees' decisions in a DCL genesis with the present
 * state. */
void app_dcl_export(const struct app *app, json_t *genesis)
{
    json_t *state = json_object_get(genesis, "app_state");
    json_t *module = json_object_get(state, "validator");
    update_account_sequences(app,
                             json_object_get(json_object_get(state, "dclauth"), "accountList"));
    export_validators(app, genesis, module);
    export_decisions(app, json_object_get(state, "dclupgrade"), module);
}

/* --- import --- */

/* Sets *account to the index of the account whose bech32 address is in object[name]. Returns false
 * if there is no such account. */
static bool find_named_account(const struct app *app, const json_t *object, const char *name,
                               uint32_t *account)
{
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    *account = app_address_of(object, name, address) ? app_account_find(app, address) : UINT32_MAX;
    return *account < app->account_count;
}

/* Reads the approvals or rejections in from[name]. Fails if there are too many or an account is
 * unknown. */
static bool import_grants(struct app *app, const json_t *from, const char *name,
                          struct app_grants *grants)
{
    const json_t *one;
    size_t i;
    json_array_foreach(json_object_get(from, name), i, one)
    {
        uint32_t account;
        if (grants->count == APP_GRANTS_MAX || !find_named_account(app, one, "address", &account))
            return false;
        grants->list[grants->count++] = (struct app_grant){
            account, (int64_t)app_number_of(one, "time"), app_text_of(app, one, "info")};
    }
    return true;
}

/* Adds one decision at this stage from its JSON: about an upgrade if `upgrade`, otherwise about
 * disabling a validator. Fails if an account is unknown. */
static bool import_decision(struct app *app, bool upgrade, enum app_stage stage, const json_t *from)
{
    const json_t *plan = json_object_get(from, "plan");
    struct app_decision *d =
        app_decision_add(upgrade ? &app->trust.upgrades : &app->trust.disablings);
    *d = (struct app_decision){.stage = stage, .validator = VALIDATOR_NONE};
    if (upgrade) {
        d->name = app_text_of(app, plan, "name");
        d->info = app_text_of(app, plan, "info");
        d->height = (int64_t)app_number_of(plan, "height");
    }
    return (upgrade || find_named_account(app, from, "address", &d->validator)) &&
           find_named_account(app, from, "creator", &d->creator) &&
           import_grants(app, from, "approvals", &d->approvals) &&
           import_grants(app, from, "rejects", &d->rejects);
}

/* Imports a module's proposed, accepted and rejected decisions: about upgrades if `upgrade`,
 * otherwise about disabling validators. */
static bool import_decision_lists(struct app *app, const json_t *module, bool upgrade,
                                  struct fault *fault)
{
    const json_t *one;
    size_t i;
    for (int stage = STAGE_PROPOSED; stage <= STAGE_REJECTED; stage++) {
        const char *name = (upgrade ? upgrade_lists : disabling_lists)[stage];
        json_array_foreach(json_object_get(module, name), i, one)
        {
            if (!import_decision(app, upgrade, (enum app_stage)stage, one))
                return fault_set(fault, "%s[%zu]: it names an account that is not in dclauth", name,
                                 i);
        }
    }
    return true;
}

/* Loads the validators' sequence numbers and the trustees' decisions from the app_state of a DCL
 * genesis. */
bool app_dcl_import(struct app *app, const json_t *state, struct fault *fault)
{
    const json_t *accounts = json_object_get(json_object_get(state, "dclauth"), "accountList"),
                 *one;
    size_t i;
    json_array_foreach(accounts, i, one)
    {
        uint32_t account;
        const json_t *base = json_object_get(one, "base_account");
        if (find_named_account(app, base, "address", &account) && account < app->genesis.count)
            model_record(app->model, account)->sequence = app_number_of(base, "sequence");
    }
    if (!import_decision_lists(app, json_object_get(state, "dclupgrade"), true, fault) ||
        !import_decision_lists(app, json_object_get(state, "validator"), false, fault))
        return false;
    const struct app_decisions *disablings = &app->trust.disablings;
    for (uint32_t d = 0; d < disablings->count; d++)
        if (disablings->list[d].stage == STAGE_ACCEPTED)
            model_record(app->model, disablings->list[d].validator)->trustee_disabled = true;
    return true;
}
