/* Applies KIRA's governance proposals that change network properties, as far as a devnet has
 * those. */
#include <string.h>

#include "proto/answer/json.h"
#include "sim/devnet/app/internal.h"

/* Sets the one property that a proposal specifies, min_validators or the limit for transfers on a
 * poor network. Returns NULL, or why that is refused. */
static const char *set_numeric_property(struct genesis_properties *properties,
                                        const json_t *setting)
{
    const char *name = json_string_value(json_object_get(setting, "network_property"));
    uint64_t value = app_number_of(json_object_get(setting, "value"), "value");
    bool least = name && strcmp(name, "MIN_VALIDATORS") == 0;
    uint64_t *property = least ? &properties->min_validators : &properties->poor_send_max;
    if (!least && (!name || strcmp(name, "POOR_NETWORK_MAX_BANK_SEND") != 0))
        return "a devnet changes min_validators and poor_network_max_bank_send only";
    if (value == *property)
        return "network property already set as proposed value";
    if (value == 0)
        return least ? "min_validators should not be zero"
                     : "poor_network_bank_send should not be zero";
    *property = value;
    return NULL;
}

/* Applies a proposal that sets a network property or the messages allowed on a poor network. With
 * `dry` it only checks. Returns NULL, or why the proposal is refused. */
const char *app_properties_set(struct app *app, struct tx_bytes type_url, struct tx_bytes content,
                               bool dry)
{
    struct genesis_properties properties = *model_properties(app->model);
    json_t *setting = answer_content_json(type_url, content);
    const json_t *messages = json_object_get(setting, "messages");
    const char *wrong = NULL;
    if (!setting)
        wrong = "a proposal that cannot be read";
    else if (messages)
        genesis_messages_set(&properties, messages);
    else
        wrong = set_numeric_property(&properties, setting);
    json_decref(setting);
    if (!wrong && !dry)
        *model_properties(app->model) = properties;
    return wrong;
}

/* Writes the properties that governance can change into the exported module customgov. */
void app_properties_export(const struct app *app, json_t *governance)
{
    const struct genesis_properties *p = model_properties(app->model);
    json_t *values = json_object_get(governance, "network_properties");
    (void)json_object_set_new(governance, "poor_network_messages",
                              json_pack("{s:o}", "messages", app_json_names(p->poor_messages)));
    (void)json_object_set_new(values, "min_validators", app_json_number(p->min_validators));
    (void)json_object_set_new(values, "poor_network_max_bank_send",
                              app_json_number(p->poor_send_max));
}
