/* Answers KIRA's queries about what governance sets: network properties, allowed messages and
 * fees. */
#include <inttypes.h>
#include <string.h>

#include "sim/devnet/app/query.h"

#define PERCENT "0000000000000000" /* scaled by 10^18 */

/* Converts each decimal in the object from its form in a genesis, such as "0.330000000000000000",
 * to its form in a reply, which is only the significant digits. */
static void strip_decimal_prefixes(json_t *values)
{
    const char *name, *text;
    json_t *value;
    json_object_foreach(values, name, value)
    {
        text = json_string_value(value);
        if (text && strncmp(text, "0.", 2) == 0)
            (void)json_string_set(value, text + strspn(text, "0."));
    }
}

/* Answers the query for the network properties. Those that the devnet does not model have the
 * values of a new genesis. */
void app_ask_properties(struct app_ask *ask)
{
    const struct app_genesis *genesis = &ask->app->genesis;
    const struct genesis_properties *p = model_properties(ask->app->model);
    const struct {
        const char *name;
        uint64_t value;
    } numbers[] = {
        {"min_tx_fee", p->min_tx_fee},
        {"max_tx_fee", p->max_tx_fee},
        {"minimum_proposal_end_time", (uint64_t)genesis->proposal_end_s},
        {"proposal_enactment_time", (uint64_t)genesis->proposal_enactment_s},
        {"min_proposal_end_blocks", APP_PROPOSAL_END_BLOCKS},
        {"min_proposal_enactment_blocks", APP_PROPOSAL_ENACTMENT_BLOCKS},
        {"mischance_rank_decrease_amount", p->mischance_rank_decrease},
        {"max_mischance", p->max_mischance},
        {"mischance_confidence", p->mischance_confidence},
        {"min_validators", p->min_validators},
        {"poor_network_max_bank_send", p->poor_send_max},
        {"downtime_inactive_duration", p->downtime_inactive_s},
    };
    json_t *chain = app_json_template(devnet_kira_json);
    json_t *state = json_object_get(chain, "app_state");
    json_t *values = json_object_get(json_object_get(state, "customgov"), "network_properties");
    strip_decimal_prefixes(values);
    (void)json_object_set_new(values, "inactive_rank_decrease_percent",
                              json_sprintf("%" PRIu64 "%s", p->inactive_rank_percent,
                                           p->inactive_rank_percent ? PERCENT : ""));
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        (void)json_object_set_new(values, numbers[i].name, app_json_number(numbers[i].value));
    ask->reply = json_pack("{s:O}", "properties", values);
    json_decref(chain);
}

/* Answers the query for the message types that are allowed while the network has too few
 * validators. */
void app_ask_poor_messages(struct app_ask *ask)
{
    const struct genesis_properties *p = model_properties(ask->app->model);
    ask->reply = json_pack("{s:o}", "messages", app_json_names(p->poor_messages));
}

/* --- execution fees --- */

#define FEE_TIMEOUT 10

/* All transaction types that the chain knows. A real one reads them from a map, in no order. */
static const char tx_types[] =
    "activate,add_to_custody_custodians,add_to_custody_whitelist,approve_custody_transaction,"
    "assign_role,blacklist_permissions,blacklist_role_permission,"
    "cancel_identity_records_verify_request,claim_councilor,claim_rewards,"
    "claim_spending_pool,claim_undelegation,claim_validator,create_custody,create_role,"
    "create_spending_pool,decline_custody_transaction,delegate,delete_identity_records,"
    "deposit_spending_pool,drop_custody_custodians,drop_custody_whitelist,ethereum_tx,"
    "handle_identity_records_verify_request,multisend,pause,register_delegator,"
    "register_identity_records,register_spending_pool_beneficiary,"
    "remove_blacklist_role_permission,remove_from_custody_custodians,"
    "remove_from_custody_whitelist,remove_whitelist_role_permission,"
    "request_identity_records_verify,send,set_compound_info,set_execution_fee,"
    "set_network_properties,submit_evidence,submit_proposal,unassign_role,undelegate,unpause,"
    "upsert_staking_pool,upsert_token_info,vote_proposal,whitelist_permissions,"
    "whitelist_role_permission";

/* Answers the query for execution fees: those of the named transaction type, or all, sorted by type
 * as the chain stores them. */
void app_ask_fees(struct app_ask *ask)
{
    const struct genesis_properties *p = model_properties(ask->app->model);
    const struct {
        const char *type;
        uint64_t execution, failure;
    } fees[] = {
        {"activate", p->activate_fee, p->activate_failure_fee},
        {"claim-proposal-type-x", 100, 1},
        {"claim_councilor", 100, 1},
        {"claim_validator", 100, 1},
        {"pause", p->pause_fee, p->pause_fee},
        {"submit-proposal-type-x", 10, 1},
        {"unpause", p->unpause_fee, p->unpause_fee},
        {"veto-proposal-type-x", 100, 1},
        {"vote-proposal-type-x", 100, 1},
    };
    const char *type = ask->about ? ask->request.text[0] : NULL;
    json_t *list = json_array();
    for (size_t i = 0; i < sizeof fees / sizeof *fees; i++)
        if (!type || strcmp(type, fees[i].type) == 0)
            (void)json_array_append_new(
                list, json_pack("{s:s, s:o, s:o, s:i}", "transaction_type", fees[i].type,
                                "execution_fee", app_json_number(fees[i].execution), "failure_fee",
                                app_json_number(fees[i].failure), "timeout", FEE_TIMEOUT));
    if (json_array_size(list) == 0)
        app_refuse(ask->answer, SDK_INVALID, "sdk",
                   "fee does not exist for %s: fee does not exist: invalid request", type);
    else
        ask->reply = json_pack("{s:O, s:o*}", "fees", list, "tx_types",
                               type ? NULL : app_json_names(tx_types));
    json_decref(list);
}
