/* The queries of a plain chain of Cosmos SDK: who has missed how many of the latest blocks, and who is jailed. Upgrades are
 * decided as on DCL, for want of its governance. */
#include <inttypes.h>

#include "sim/devnet/app/query.h"

/* Of the window, times 10^18: on a chain that jails nobody, and on one that does. */
#define MUST_SHARE "50000000000000000"
#define MUST_HALF "500000000000000000"
#define UNBONDING 2
#define BONDED 3
#define JAIL_S 600

/* --- x/slashing --- */

static void params(struct app_ask *ask)
{
    const struct app_genesis *genesis = &ask->app->genesis;
    bool jails = genesis->signed_blocks_window > 0;
    ask->reply =
        json_pack("{s:{s:I, s:s, s:{s:I}}}", "params", "signed_blocks_window",
                  (json_int_t)(jails ? genesis->signed_blocks_window : APP_WINDOW_MAX),
                  "min_signed_per_window", jails ? MUST_HALF : MUST_SHARE, "downtime_jail_duration",
                  "seconds", (json_int_t)(jails ? genesis->jail_s : JAIL_S));
}

static json_t *signing_make(const struct app_ask *ask, uint32_t v)
{
    const struct app *app = ask->app;
    int64_t until_ms = app->missed ? app->missed[v].jailed_until_ms : 0;
    return json_pack("{s:o, s:o, s:I}", "address",
                     app_json_address(app, "valcons", model_record(app->model, v)->address),
                     "jailed_until",
                     until_ms ? json_pack("{s:I, s:I}", "seconds", (json_int_t)(until_ms / 1000),
                                          "nanos", (json_int_t)(until_ms % 1000 * 1000000))
                              : json_object(),
                     "missed_blocks_counter", (json_int_t)(app->missed ? app->missed[v].count : 0));
}

static void signing_info(struct app_ask *ask)
{
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    if (!app_ask_address(ask, "valcons", address))
        return;
    uint32_t v = app_validator(ask->app, address);
    if (v == VALIDATOR_NONE)
        app_refuse(ask->answer, SDK_NOT_FOUND, "sdk",
                   APP_NOT_FOUND("SigningInfo not found for validator"));
    else
        ask->reply = json_pack("{s:o}", "val_signing_info", signing_make(ask, v));
}

static void signing_infos(struct app_ask *ask)
{
    app_ask_validators(ask, true, NULL, "info", signing_make);
}

/* --- x/staking --- */

static json_t *validator_make(const struct app_ask *ask, uint32_t v)
{
    const struct app *app = ask->app;
    bool jailed = app_is_jailed(app, v); /* it keeps its stake */
    int64_t stake = jailed ? model_record(app->model, v)->power : app_ask_power(app, v);
    return json_pack(
        "{s:o, s:o, s:b, s:i, s:o, s:{s:o}}", "operator_address",
        app_json_address(app, "valoper", app->accounts[v]->address), "consensus_pubkey",
        app_json_consensus(app->genesis.validators[v].consensus_key), "jailed", jailed, "status",
        jailed ? UNBONDING : BONDED, "tokens", json_sprintf("%" PRId64 "000000", stake),
        "description", "moniker", json_string_nocheck(model_record(app->model, v)->moniker));
}

static void validators(struct app_ask *ask)
{
    app_ask_validators(ask, false, NULL, "validators", validator_make);
}

const struct app_ask_path app_ask_paths_cosmos[] = {
    {"/cosmos.slashing.v1beta1.Query/Params", ANSWER_NOTHING, params,
     "cosmos.QuerySlashingParamsResponse", 0},
    {"/cosmos.slashing.v1beta1.Query/SigningInfo", ANSWER_TEXT, signing_info,
     "cosmos.QuerySigningInfoResponse", 0},
    {"/cosmos.slashing.v1beta1.Query/SigningInfos", ANSWER_PAGE, signing_infos,
     "cosmos.QuerySigningInfosResponse", 0},
    {"/cosmos.staking.v1beta1.Query/Validators", ANSWER_PROPOSALS, validators,
     "cosmos.QueryStakingValidatorsResponse", 0},
    {NULL, ANSWER_NOTHING, NULL, NULL, 0},
};
