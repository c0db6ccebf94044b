/* Writes the application's state as the chain's `export` command does. It overwrites parts of the
 * chain's genesis, so modules that are not simulated stay as they were. Queries use the same JSON
 * builders. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/answer/json.h"
#include "proto/base/embedded.h"
#include "proto/base/encoding.h"
#include "proto/base/utc.h"
#include "sim/devnet/app/internal.h"

const char *const devnet_kira_json = EMBEDDED_TEXT{
#embed "../kira.json" suffix(, 0)
};
const char *const devnet_dcl_json = EMBEDDED_TEXT{
#embed "../dcl.json" suffix(, 0)
};

#define EXPORTED_VERSION "v0.1.22.11" /* the same for every version of sekaid */
#define DECIMAL_ZERO "0.000000000000000000"

const char *const app_outcome_names[APP_OUTCOMES] = {
    [OUTCOME_UNKNOWN] = "VOTE_RESULT_UNKNOWN",
    [OUTCOME_PASSED] = "VOTE_RESULT_PASSED",
    [OUTCOME_REJECTED] = "VOTE_RESULT_REJECTED",
    [OUTCOME_VETO] = "VOTE_RESULT_REJECTED_WITH_VETO",
    [OUTCOME_PENDING] = "VOTE_PENDING",
    [OUTCOME_NO_QUORUM] = "VOTE_RESULT_QUORUM_NOT_REACHED",
    [OUTCOME_ENACTMENT] = "VOTE_RESULT_ENACTMENT",
};
const char *const app_option_names[APP_OPTIONS] = {"VOTE_OPTION_UNSPECIFIED", "VOTE_OPTION_YES",
                                                   "VOTE_OPTION_ABSTAIN", "VOTE_OPTION_NO",
                                                   "VOTE_OPTION_NO_WITH_VETO"};

/* --- JSON builders --- */

/* Parses an embedded JSON document. It must be valid. */
json_t *app_json_template(const char *text)
{
    json_t *json = json_loads(text, 0, NULL);
    assert(json);
    return json;
}

/* Returns the number as a JSON string, as the Cosmos SDK writes 64-bit integers. */
json_t *app_json_number(uint64_t value)
{
    return json_sprintf("%" PRIu64, value);
}

/* Returns the text as a JSON string. If it is not valid UTF-8, each byte outside ASCII becomes
 * '?'. */
json_t *app_json_text(const char *text)
{
    json_t *value = json_string(text);
    if (value)
        return value;
    char *plain = strdup(text);
    for (char *at = plain; at && *at; at++)
        if ((unsigned char)*at > 0x7e)
            *at = '?';
    value = plain ? json_string(plain) : NULL;
    free(plain);
    return value;
}

/* Returns the bytes as a JSON string, without checking that they are UTF-8. */
json_t *app_json_bytes(struct tx_bytes bytes)
{
    return json_stringn_nocheck(bytes.size ? (const char *)bytes.bytes : "", bytes.size);
}

/* Splits a comma-separated list into a JSON array of strings. */
json_t *app_json_names(const char *names)
{
    json_t *list = json_array();
    while (*names) {
        size_t length = strcspn(names, ",");
        (void)json_array_append_new(list, json_stringn_nocheck(names, length));
        names += length + (names[length] == ',');
    }
    return list;
}

/* Returns a Unix time in milliseconds as a JSON string with the UTC date and time. */
json_t *app_json_moment(int64_t unix_ms)
{
    char text[UTC_TEXT_MAX];
    return json_string(utc_text(unix_ms, text));
}

/* Returns an address as a JSON string in bech32. `kind` follows the chain's prefix: "", "valoper"
 * or "valcons". */
json_t *app_json_address(const struct app *app, const char *kind, const uint8_t *bytes)
{
    char text[BECH32_TEXT_MAX];
    app_address_text(app, kind, bytes, text);
    return json_string(text);
}

/* Returns a public key as the Cosmos SDK writes it: its type URL and its bytes in base64. */
static json_t *make_public_key_json(const char *type, const uint8_t *bytes, size_t size)
{
    char text[BASE64_TEXT(ACCOUNT_PUBLIC_SIZE)];
    base64_encode(bytes, size, text);
    return json_pack("{s:s, s:s}", "@type", type, "key", text);
}

/* Returns a validator's ed25519 consensus key as a JSON object. */
json_t *app_json_consensus(const uint8_t bytes[ED25519_KEY_SIZE])
{
    return make_public_key_json("/cosmos.crypto.ed25519.PubKey", bytes, ED25519_KEY_SIZE);
}

/* Returns an account's secp256k1 public key as a JSON object. */
json_t *app_json_account(const uint8_t bytes[ACCOUNT_PUBLIC_SIZE])
{
    return make_public_key_json("/cosmos.crypto.secp256k1.PubKey", bytes, ACCOUNT_PUBLIC_SIZE);
}

/* Sets state[module][name] to `value`, and creates the module if it is missing. Takes ownership of
 * `value`. */
static void set_module_field(json_t *state, const char *module, const char *name, json_t *value)
{
    json_t *into = json_object_get(state, module);
    if (!into) {
        into = json_object();
        (void)json_object_set_new(state, module, into);
    }
    int rc = json_object_set_new(into, name, value);
    assert(rc == 0); /* out of memory */
    (void)rc;
}

/* --- KIRA: accounts --- */

/* Returns a BaseAccount object of the Cosmos SDK with these fields. Takes ownership of `key`. */
json_t *app_json_owner(const char *address, json_t *key, uint64_t number, uint64_t sequence)
{
    return json_pack("{s:s, s:s, s:o, s:o, s:o}", "@type", "/cosmos.auth.v1beta1.BaseAccount",
                     "address", address, "pub_key", key, "account_number", app_json_number(number),
                     "sequence", app_json_number(sequence));
}

/* Returns an entry of the bank's balances: an address with an amount of one coin. */
json_t *app_json_balance(const char *address, const char *denom, uint64_t amount)
{
    return json_pack("{s:s, s:[{s:s, s:o}]}", "address", address, "coins", "denom", denom, "amount",
                     app_json_number(amount));
}

/* Returns the application's account number `index` as a BaseAccount object. */
json_t *app_json_holder(const struct app *app, uint32_t index)
{
    const struct app_account *account = app->accounts[index];
    char address[BECH32_TEXT_MAX];
    app_address_text(app, "", account->address, address);
    return app_json_owner(address, account->has_key ? app_json_account(account->key) : json_null(),
                          account->number, app_account_sequence(app, index));
}

/* Writes all accounts, their balances and the total supply into the exported state. */
static void export_accounts(const struct app *app, json_t *state)
{
    json_t *accounts = json_array(), *balances = json_array();
    uint64_t supply = 0;
    for (uint32_t i = 0; i < app->account_count; i++) {
        uint64_t balance = app_account_balance(app, i);
        char address[BECH32_TEXT_MAX];
        app_address_text(app, "", app->accounts[i]->address, address);
        supply += balance;
        (void)json_array_append_new(accounts, app_json_holder(app, i));
        if (balance > 0)
            (void)json_array_append_new(balances,
                                        app_json_balance(address, app->genesis.denom, balance));
    }
    set_module_field(state, "auth", "accounts", accounts);
    set_module_field(state, "bank", "balances", balances);
    set_module_field(
        state, "bank", "supply",
        json_pack("[{s:s, s:o}]", "denom", app->genesis.denom, "amount", app_json_number(supply)));
}

/* --- KIRA: validators --- */

/* Returns KIRA's signing info of validator v: its counters of missed and produced blocks. */
json_t *app_json_signing(const struct app *app, uint32_t v)
{
    const struct genesis_record *r = model_record(app->model, v);
    return json_pack("{s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "address",
                     app_json_address(app, "valcons", r->address), "start_height", "0",
                     "inactive_until", app_json_moment(r->inactive_until_ms),
                     "mischance_confidence", app_json_number(r->mischance_confidence), "mischance",
                     app_json_number(r->mischance), "last_present_block",
                     app_json_number(r->last_present), "missed_blocks_counter",
                     app_json_number(r->missed_blocks), "produced_blocks_counter",
                     app_json_number(r->produced_blocks));
}

/* Writes KIRA's validators and their signing infos into the exported state. */
static void export_validators(const struct app *app, json_t *state)
{
    json_t *validators = json_array(), *signings = json_array();
    for (uint32_t v = 0; v < app->genesis.count; v++) {
        const struct genesis_record *r = model_record(app->model, v);
        (void)json_array_append_new(
            validators,
            json_pack("{s:o, s:o, s:s, s:o, s:o}", "val_key",
                      app_json_address(app, "valoper", app->accounts[v]->address), "pub_key",
                      app_json_consensus(app->genesis.validators[v].consensus_key), "status",
                      genesis_status_names[r->status], "rank", app_json_number((uint64_t)r->rank),
                      "streak", app_json_number((uint64_t)r->streak)));
        (void)json_array_append_new(signings,
                                    json_pack("{s:o, s:o}", "address",
                                              app_json_address(app, "valcons", r->address),
                                              "validator_signing_info", app_json_signing(app, v)));
    }
    set_module_field(state, "customstaking", "validators", validators);
    set_module_field(state, "customslashing", "signing_infos", signings);
}

/* --- KIRA: governance --- */

/* Returns a KIRA governance proposal as JSON. Takes ownership of `content`, the JSON of what it
 * proposes. */
json_t *app_json_proposal(const struct app_proposal *p, json_t *content)
{
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:s, s:s}", "proposal_id",
        app_json_number(p->id), "title", app_json_bytes(app_text_bytes(p->title)), "description",
        app_json_bytes(app_text_bytes(p->description)), "content", content, "submit_time",
        app_json_moment(p->submitted_ms), "voting_end_time", app_json_moment(p->voting_end_ms),
        "enactment_end_time", app_json_moment(p->enactment_end_ms), "min_voting_end_block_height",
        app_json_number((uint64_t)p->voting_end_height), "min_enactment_end_block_height",
        app_json_number((uint64_t)p->enactment_end_height), "result", app_outcome_names[p->outcome],
        "exec_result", p->exec_result ? p->exec_result : "");
}

/* Returns the upgrade plan of proposal `id` as KIRA exports it, or JSON null if there is no such
 * proposal. */
json_t *app_json_plan(const struct app *app, uint64_t id)
{
    const struct app_proposal *p = app_proposal(app, id);
    if (!p)
        return json_null();
    bool processed = id != app->plans.next || model_plan(app->model)->processed;
    json_t *plan = answer_content_json(app_text_bytes(p->type_url), app_text_bytes(p->content));
    (void)json_object_del(plan, "@type");
    (void)json_object_del(plan, "memo");
    (void)json_object_set_new(plan, "proposalID", app_json_number(id));
    (void)json_object_set_new(plan, "processed_no_vote_validators", json_boolean(processed));
    return plan;
}

/* Writes KIRA's proposals, votes, network properties and upgrade plans into the exported state. */
static void export_governance(const struct app *app, json_t *state)
{
    json_t *proposals = json_array(), *votes = json_array();
    for (uint32_t i = 0; i < app->proposal_count; i++) {
        const struct app_proposal *p = app->proposals[i];
        (void)json_array_append_new(
            proposals, app_json_proposal(p, answer_content_json(app_text_bytes(p->type_url),
                                                                app_text_bytes(p->content))));
        for (uint32_t v = 0; v < p->vote_count; v++)
            (void)json_array_append_new(
                votes,
                json_pack("{s:o, s:o, s:s, s:s}", "proposal_id", app_json_number(p->id), "voter",
                          app_json_address(app, "", app->accounts[p->votes[v].account]->address),
                          "option", app_option_names[p->votes[v].option % APP_OPTIONS], "slash",
                          DECIMAL_ZERO));
    }
    set_module_field(state, "customgov", "proposals", proposals);
    set_module_field(state, "customgov", "votes", votes);
    app_properties_export(app, json_object_get(state, "customgov"));
    set_module_field(state, "customgov", "starting_proposal_id",
                     app_json_number(app->proposal_count + 1));
    set_module_field(state, "upgrade", "version", json_string(EXPORTED_VERSION));
    set_module_field(state, "upgrade", "current_plan", app_json_plan(app, app->plans.current));
    set_module_field(state, "upgrade", "next_plan", app_json_plan(app, app->plans.next));
}

/* Replaces, recursively, each string that is not valid UTF-8, because texts from transactions can
 * be any bytes. Returns a new reference to the result. */
static json_t *sanitize_utf8(json_t *json)
{
    const char *key;
    json_t *inner;
    size_t i;
    if (json_is_string(json))
        return app_json_text(json_string_value(json));
    json_array_foreach(json, i, inner)
    {
        (void)json_array_set_new(json, i, sanitize_utf8(inner));
    }
    json_object_foreach(json, key, inner)
    {
        (void)json_object_set_new(json, key, sanitize_utf8(inner));
    }
    return json_incref(json);
}

/* Overwrites the simulated parts of `genesis` with the application's present state, and sets its
 * initial height to the next block. */
void app_export(const struct app *app, json_t *genesis)
{
    json_t *state = json_object_get(genesis, "app_state");
    (void)json_object_set_new(genesis, "initial_height",
                              app_json_number(model_height(app->model).n + 1));
    if (app->genesis.kind != CHAIN_KIRA) {
        app_dcl_export(app, genesis);
    } else {
        export_accounts(app, state);
        export_validators(app, state);
        export_governance(app, state);
    }
    json_decref(sanitize_utf8(state));
}
