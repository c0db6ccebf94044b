/* Finds the line `alerts` of `stagger check` (check_finding.h). */
#include <string.h>

#include "node/base/json_value.h"
#include "node/command/check_finding.h"
#include "node/notify/delivery.h"
#include "node/status/concern.h"

static bool has_any_route(const struct receivers *receivers)
{
    for (enum message_kind kind = 0; kind < MESSAGE_TEST; kind++)
        for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
            if (receivers->list[type].url && (receivers->routes[kind] >> type & 1))
                return true;
    return false;
}

/* Reports a receiver whose last delivery has failed or is not known. Otherwise it adds the receiver
 * to the list `accepted`. */
static void judge_last_delivery(struct finding *finding, const char *dir, enum receiver_type type,
                                const char *fingerprint, char accepted[FAULT_MAX])
{
    const char *name = receiver_type_names[type], *key = receiver_get_setting_key(type);
    char age[INPUT_DURATION_MAX];
    struct delivery last;
    if (!delivery_load(dir, type, fingerprint, &last)) {
        finding_add_with_command(
            finding, RESULT_UNKNOWN,
            "not checked whether notify.%s accepts messages, as no delivery is known: "
            "`stagger notify --test` sends one",
            key);
        return;
    }
    const int64_t age_ms = zclock_time() - last.time_ms;
    const size_t used = strlen(accepted);
    concern_format_duration(age_ms > 1000 ? age_ms : 1000, age);
    if (last.is_taken)
        snprintf(accepted + used, FAULT_MAX - used, "%s%s %s ago", used ? ", " : "", name, age);
    else
        finding_add_with_command(
            finding, RESULT_FAILED,
            "notify.%s has not accepted its last message, %s ago: %s; fix that, then "
            "`stagger notify --test`",
            key, age, last.text);
}

void check_receivers(struct finding *finding, const struct settings *settings,
                     const struct running_agent *running)
{
    char accepted[FAULT_MAX] = "", advice[FAULT_MAX];
    struct receivers receivers;
    const uint32_t count = receivers_read(&receivers, settings);
    json_t *present = delivery_list_receivers(&receivers);
    const json_t *loaded =
        running->settings ? json_object_get(running->answer, "receivers") : present;
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++) {
        const char *name = receiver_type_names[type], *key = receiver_get_setting_key(type);
        const char *fingerprint =
            in_text(running_withholds_setting(running, "notify", key) ? loaded : present, name);
        if (strcmp(fingerprint, in_text(loaded, name)) != 0)
            finding_add_with_command(
                finding, RESULT_WARNING,
                "the agent has not loaded the change in the file of notify.%s: %s", key,
                running_advise_restart(running, advice));
        else if (*fingerprint)
            judge_last_delivery(finding, settings_text(settings, SETTING_AGENT_DIR), type,
                                fingerprint, accepted);
    }
    if (count == 0)
        finding_add_with_command(finding, RESULT_NOTE,
                                 "no one is notified: `stagger setup --notify-slack FILE`, "
                                 "with a webhook's URL in that file");
    else if (count == 1 && receivers.list[RECEIVER_HEARTBEAT].url)
        finding_add_with_command(
            finding, RESULT_NOTE,
            "there is a heartbeat, but no one gets alerts: `stagger setup --notify-slack "
            "FILE`, with a webhook's URL in that file");
    else if (!has_any_route(&receivers))
        finding_add_with_command(
            finding, RESULT_WARNING,
            "no one is notified, because of notify.rules: `stagger notify` shows who gets "
            "what");
    else
        finding_add(finding, RESULT_OK, "each receiver has accepted its last message: %s",
                    accepted);
    json_decref(present);
    receivers_clear(&receivers);
}
