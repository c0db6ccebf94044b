/* Answers the queries of a plain Cosmos SDK chain: how many recent blocks a validator has missed,
 * and who is jailed. query_proposals.c answers for x/gov. */
#include <inttypes.h>

#include "sim/devnet/app/query.h"

/* The share of the window that a validator must sign, times 10^18: on a chain without jailing, and
 * on one with it. */
#define MUST_SHARE "50000000000000000"
#define MUST_HALF "500000000000000000"
#define UNBONDING 2
#define BONDED 3
#define JAIL_S 600

/* --- x/slashing --- */

/* Answers with the parameters of x/slashing: the window, the share to sign and the jail time. */
static void on_slashing_params_query(struct app_ask *ask)
{
    const struct app_genesis *genesis = &ask->app->genesis;
    bool jails = genesis->signed_blocks_window > 0;
    ask->reply =
        json_pack("{s:{s:I, s:s, s:{s:I}}}", "params", "signed_blocks_window",
                  (json_int_t)(jails ? genesis->signed_blocks_window : APP_WINDOW_MAX),
                  "min_signed_per_window", jails ? MUST_HALF : MUST_SHARE, "downtime_jail_duration",
                  "seconds", (json_int_t)(jails ? genesis->jail_s : JAIL_S));
}

/* Returns validator v's signing info as JSON: its address, its release time and its missed
 * blocks. */
static json_t *make_signing_info(const struct app_ask *ask, uint32_t v)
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

/* Answers with the signing info of the validator whose consensus address is in the query. */
static void on_signing_info_query(struct app_ask *ask)
{
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    if (!app_ask_address(ask, "valcons", address))
        return;
    uint32_t v = app_validator(ask->app, address);
    if (v == VALIDATOR_NONE)
        app_refuse(ask->answer, SDK_NOT_FOUND, "sdk",
                   APP_NOT_FOUND("SigningInfo not found for validator"));
    else
        ask->reply = json_pack("{s:o}", "val_signing_info", make_signing_info(ask, v));
}

/* Answers with a page of all validators' signing infos. */
static void on_signing_infos_query(struct app_ask *ask)
{
    app_ask_validators(ask, true, NULL, "info", make_signing_info);
}

/* --- x/staking --- */

/* Returns validator v as x/staking describes it in JSON. */
static json_t *make_staking_validator(const struct app_ask *ask, uint32_t v)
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

/* Answers with a page of the validators of x/staking. */
static void on_validators_query(struct app_ask *ask)
{
    app_ask_validators(ask, false, NULL, "validators", make_staking_validator);
}

const struct app_ask_path app_ask_paths_cosmos[] = {
    {"/cosmos.slashing.v1beta1.Query/Params", ANSWER_NOTHING, on_slashing_params_query,
     "cosmos.QuerySlashingParamsResponse", 0},
    {"/cosmos.slashing.v1beta1.Query/SigningInfo", ANSWER_TEXT, on_signing_info_query,
     "cosmos.QuerySigningInfoResponse", 0},
    {"/cosmos.slashing.v1beta1.Query/SigningInfos", ANSWER_PAGE, on_signing_infos_query,
     "cosmos.QuerySigningInfosResponse", 0},
    {"/cosmos.staking.v1beta1.Query/Validators", ANSWER_PROPOSALS, on_validators_query,
     "cosmos.QueryStakingValidatorsResponse", 0},
    {"/cosmos.gov.v1.Query/Proposals", ANSWER_GOV, app_ask_gov_proposals,
     "cosmos.QueryGovProposalsResponse", 0},
    {NULL, ANSWER_NOTHING, NULL, NULL, 0},
};
