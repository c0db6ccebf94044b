/* Loads what a genesis holds besides its validators: further accounts, proposals, votes and upgrade
 * plans. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/answer/json.h"
#include "proto/base/bech32.h"
#include "proto/base/encoding.h"
#include "proto/genesis/value.h"
#include "sim/devnet/app/internal.h"

/* --- readers of JSON fields --- */

/* Returns object[name] as a number, whether it is a JSON integer or a string of digits; 0 if it is
 * missing. */
uint64_t app_number_of(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    const char *text = json_string_value(value);
    return text ? strtoull(text, NULL, 10) : (uint64_t)json_integer_value(value);
}

/* Returns the timestamp in object[name] as Unix milliseconds, or 0 if it is missing or invalid. */
static int64_t read_time_ms(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    int64_t ms;
    return text && genesis_time(text, strlen(text), &ms) ? ms : 0;
}

/* Returns a copy of the string object[name], which the application owns. */
struct app_text *app_text_of(struct app *app, const json_t *object, const char *name)
{
    const json_t *text = json_object_get(object, name);
    return app_text_make(
        app, (struct tx_bytes){(const uint8_t *)json_string_value(text), json_string_length(text)});
}

/* Decodes the bech32 account address in object[name]. Returns false if it is missing or invalid. */
bool app_address_of(const json_t *object, const char *name, uint8_t address[ACCOUNT_ADDRESS_SIZE])
{
    const json_t *text = json_object_get(object, name);
    struct bech32 decoded;
    if (!json_is_string(text) ||
        bech32_decode(json_string_value(text), json_string_length(text), &decoded) ||
        decoded.size != ACCOUNT_ADDRESS_SIZE)
        return false;
    memcpy(address, decoded.bytes, ACCOUNT_ADDRESS_SIZE);
    return true;
}

/* Returns the index of the account whose address is in object[name], and creates it if it is new.
 * UINT32_MAX if the address is invalid. */
static uint32_t find_or_create_account(struct app *app, const json_t *object, const char *name)
{
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    if (!app_address_of(object, name, address))
        return UINT32_MAX;
    uint32_t found = app_account_find(app, address);
    return found < app->account_count ? found : app_account_create(app, address);
}

/* --- accounts --- */

/* Loads an account's number, public key and sequence from its JSON. A validator's sequence comes
 * from its record instead. */
static void import_account(struct app *app, const json_t *from)
{
    const json_t *key = json_object_get(json_object_get(from, "pub_key"), "key");
    uint32_t index = find_or_create_account(app, from, "address");
    size_t size;
    if (index == UINT32_MAX)
        return;
    struct app_account *account = app->accounts[index];
    account->number = app_number_of(from, "account_number");
    if (json_is_string(key))
        account->has_key = base64_decode(json_string_value(key), json_string_length(key),
                                         account->key, ACCOUNT_PUBLIC_SIZE, &size) &&
                           size == ACCOUNT_PUBLIC_SIZE;
    if (account->validator == VALIDATOR_NONE)
        account->own.sequence = app_number_of(from, "sequence");
}

/* Loads an account's balance in the chain's own coin. A validator's balance comes from its record
 * instead. */
static void import_balance(struct app *app, const json_t *from)
{
    uint32_t index = find_or_create_account(app, from, "address");
    const json_t *coin;
    size_t i;
    json_array_foreach(json_object_get(from, "coins"), i, coin)
    {
        const char *denom = json_string_value(json_object_get(coin, "denom"));
        if (index != UINT32_MAX && app->accounts[index]->validator == VALIDATOR_NONE && denom &&
            strcmp(denom, app->genesis.denom) == 0)
            app->accounts[index]->own.balance = app_number_of(coin, "amount");
    }
}

/* --- governance --- */

/* Returns the index of the string object[name] among `names`, or 0 if it is not among them. */
static uint32_t read_enum_index(const json_t *object, const char *name, const char *const *names,
                                uint32_t count)
{
    const char *text = json_string_value(json_object_get(object, name));
    for (uint32_t i = 0; text && i < count; i++)
        if (strcmp(names[i], text) == 0)
            return i;
    return 0;
}

/* Returns a proposal's "exec_result" as a static string, or NULL if it is empty or unknown. */
static const char *read_exec_result(const json_t *from)
{
    static const char *const known[] = {"", "execution failed", "executed successfully"};
    uint32_t place = read_enum_index(from, "exec_result", known, 3);
    return place ? known[place] : NULL;
}

/* Appends a KIRA proposal from its JSON. Fails if its content is unknown or its id is not the next
 * one. As in sekaid, a vote or an enactment that was still pending is not resumed. */
static bool import_proposal(struct app *app, const json_t *from)
{
    const json_t *content = json_object_get(from, "content");
    size_t size;
    uint8_t *bytes = answer_content_bytes(content, &size);
    if (!bytes || app_number_of(from, "proposal_id") != app->proposal_count + 1) {
        free(bytes);
        return false;
    }
    struct app_proposal *p = array_new(1, sizeof *p);
    *p = (struct app_proposal){
        .id = app->proposal_count + 1,
        .title = app_text_of(app, from, "title"),
        .description = app_text_of(app, from, "description"),
        .type_url = app_text_of(app, content, "@type"),
        .content = app_text_make(app, (struct tx_bytes){bytes, size}),
        .upgrade_time_s = (int64_t)app_number_of(content, "upgrade_time"),
        .instate = json_is_true(json_object_get(content, "instate_upgrade")),
        .skip_handler = json_is_true(json_object_get(content, "skip_handler")),
        .submitted_ms = read_time_ms(from, "submit_time"),
        .voting_end_ms = read_time_ms(from, "voting_end_time"),
        .enactment_end_ms = read_time_ms(from, "enactment_end_time"),
        .voting_end_height = (int64_t)app_number_of(from, "min_voting_end_block_height"),
        .enactment_end_height = (int64_t)app_number_of(from, "min_enactment_end_block_height"),
        .outcome =
            (enum app_outcome)read_enum_index(from, "result", app_outcome_names, APP_OUTCOMES),
        .exec_result = read_exec_result(from),
    };
    p->cancel = strstr(p->type_url->bytes, "Cancel") != NULL;
    p->sets = strstr(p->type_url->bytes, "/kira.gov.Set") != NULL;
    const char *name = json_string_value(json_object_get(content, "name"));
    (void)snprintf(p->name, sizeof p->name, "%s", name ? name : "");
    free(bytes);
    app->proposals =
        list_room(app->proposals, app->proposal_count, &app->proposal_room, sizeof *app->proposals);
    app->proposals[app->proposal_count++] = p;
    return true;
}

/* Records a vote from its JSON, unless its proposal is unknown or its voter's address is
 * invalid. */
static void import_vote(struct app *app, const json_t *from)
{
    uint64_t id = app_number_of(from, "proposal_id");
    uint32_t account = find_or_create_account(app, from, "voter");
    if (account != UINT32_MAX && app_proposal(app, id))
        app_vote_save(app, app->proposals[id - 1],
                      (struct app_vote){
                          account, read_enum_index(from, "option", app_option_names, APP_OPTIONS)});
}

/* Loads the current and the next upgrade plan. The devnet keeps a plan as the id of its proposal,
 * so it fails if the next plan's proposal is missing. */
static bool import_upgrade_plans(struct app *app, const json_t *upgrade, struct fault *fault)
{
    const json_t *next = json_object_get(upgrade, "next_plan"),
                 *current = json_object_get(upgrade, "current_plan");
    uint64_t next_id = app_number_of(next, "proposalID");
    if (json_is_object(next) && !app_proposal(app, next_id))
        return fault_set(fault, "app_state.upgrade.next_plan: its proposal is not among those of "
                                "customgov; leave both or none");
    app->plans.current = json_is_object(current) ? app_number_of(current, "proposalID") : 0;
    if (!json_is_object(next))
        return true;
    /* A rehearsal moves the plan's time, and leaves the proposal as it is. */
    app->proposals[next_id - 1]->upgrade_time_s = (int64_t)app_number_of(next, "upgrade_time");
    app_plan_set(app, app_proposal(app, next_id));
    model_plan(app->model)->processed =
        json_is_true(json_object_get(next, "processed_no_vote_validators"));
    return true;
}

/* Loads accounts, balances, proposals, votes and upgrade plans from the app_state of a KIRA
 * genesis. */
static bool import_kira_state(struct app *app, const json_t *state, struct fault *fault)
{
    const json_t *governance = json_object_get(state, "customgov"), *one;
    size_t i;
    json_array_foreach(json_object_get(json_object_get(state, "auth"), "accounts"), i, one)
        import_account(app, one);
    json_array_foreach(json_object_get(json_object_get(state, "bank"), "balances"), i, one)
        import_balance(app, one);
    json_array_foreach(json_object_get(governance, "proposals"), i, one)
    {
        if (!import_proposal(app, one))
            return fault_set(fault,
                             "app_state.customgov.proposals[%zu]: a devnet knows software "
                             "upgrades and their cancellation, numbered from 1 on",
                             i);
    }
    json_array_foreach(json_object_get(governance, "votes"), i, one) import_vote(app, one);
    return import_upgrade_plans(app, json_object_get(state, "upgrade"), fault);
}

/* Loads the app_state of a genesis into a newly created application. */
bool app_import(struct app *app, const json_t *state, struct fault *fault)
{
    bool good = app->genesis.kind == CHAIN_KIRA ? import_kira_state(app, state, fault)
                                                : app_dcl_import(app, state, fault);
    app->change_count = 0; /* the import is never undone */
    return good;
}
