/* Sends the heartbeat, or withholds it (heartbeat.h). */
#include "node/notify/heartbeat.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/wake.h"
#include "node/notify/delivery.h"
#include "node/notify/sender.h"

#define LOOK_MS 5000   /* until the first request, and between looks while it is withheld */
#define FAILURES_MAX 3 /* in a row, after which the operator is warned */

struct heartbeat {
    struct message_queue_config config;
    const struct receivers *receivers;
    const struct message_queue *queue;
    struct sender *sender;
    struct wake *beat_wake, *close_wake;
    bool is_in_flight, is_withheld;
    uint32_t failures; /* in a row */
    char why[SENDER_TEXT_MAX];
};

static const char *get_monitor_host(const struct heartbeat *heartbeat)
{
    return heartbeat->receivers->list[RECEIVER_HEARTBEAT].host;
}

/* Records the monitor's answer for `stagger check`, and logs it if it differs from the last. */
static void on_request_done(void *owner, enum receiver_type type,
                            const struct sender_result *answer)
{
    struct heartbeat *heartbeat = owner;
    const struct message_queue_config *config = &heartbeat->config;
    bool is_taken = answer->outcome == SENDER_DELIVERED;
    char line[FAULT_MAX + SENDER_TEXT_MAX];
    snprintf(line, sizeof line, "notify.heartbeat_file: %s %s%s", get_monitor_host(heartbeat),
             is_taken ? "accepts the heartbeat again" : "has not accepted the heartbeat: ",
             answer->text);
    if (is_taken != (heartbeat->failures == 0))
        config->say(config->owner, is_taken ? LEVEL_INFO : LEVEL_UNUSUAL, line);
    heartbeat->is_in_flight = false;
    heartbeat->failures = is_taken ? 0 : heartbeat->failures + 1;
    memcpy(heartbeat->why, answer->text, sizeof heartbeat->why);
    delivery_save(settings_text(config->settings, SETTING_AGENT_DIR), heartbeat->receivers, type,
                  answer);
    wake_set(heartbeat->close_wake, 0);
}

/* Frees the connection between two requests, as TLS keeps megabytes. */
static void on_close_due(void *owner)
{
    const struct heartbeat *heartbeat = owner;
    sender_close_if_idle(heartbeat->sender);
}

static void on_beat_due(void *owner)
{
    struct heartbeat *heartbeat = owner;
    const struct message_queue_config *config = &heartbeat->config;
    bool is_withheld = message_queue_has_unheard_alert(heartbeat->queue);
    if (is_withheld != heartbeat->is_withheld)
        config->say(config->owner, is_withheld ? LEVEL_UNUSUAL : LEVEL_INFO,
                    is_withheld ? "a critical alert has reached no receiver for five minutes, so "
                                  "the heartbeat stops, and its monitor raises the alarm"
                                : "the heartbeat continues");
    heartbeat->is_withheld = is_withheld;
    wake_set(heartbeat->beat_wake, is_withheld ? LOOK_MS : HEARTBEAT_MS);
    if (is_withheld || heartbeat->is_in_flight)
        return;
    heartbeat->is_in_flight = true;
    sender_start_delivery(heartbeat->sender, RECEIVER_HEARTBEAT, NULL);
}

bool heartbeat_explain_failure(const struct heartbeat *heartbeat, char *text, size_t size)
{
    if (!heartbeat || heartbeat->failures < FAILURES_MAX)
        return false;
    snprintf(text, size, "notify.heartbeat_file: %s does not accept the heartbeat: %.200s",
             get_monitor_host(heartbeat), heartbeat->why);
    return true;
}

struct heartbeat *heartbeat_create(const struct message_queue_config *config,
                                   const struct receivers *receivers,
                                   const struct message_queue *queue)
{
    if (!receivers->list[RECEIVER_HEARTBEAT].url)
        return NULL;
    struct heartbeat *heartbeat = calloc(1, sizeof *heartbeat);
    assert(heartbeat);
    const struct sender_config sender = {
        .loop = config->loop,
        .receivers = receivers,
        .ca_file = settings_text(config->settings, SETTING_NOTIFY_CA_FILE),
        .owner = heartbeat,
        .done = on_request_done,
    };
    *heartbeat =
        (struct heartbeat){.config = *config,
                           .receivers = receivers,
                           .queue = queue,
                           .sender = sender_create(&sender),
                           .beat_wake = wake_create(config->loop, on_beat_due, heartbeat),
                           .close_wake = wake_create(config->loop, on_close_due, heartbeat)};
    assert(heartbeat->beat_wake && heartbeat->close_wake);
    wake_set(heartbeat->beat_wake, LOOK_MS);
    return heartbeat;
}

void heartbeat_destroy(struct heartbeat **heartbeat_pointer)
{
    struct heartbeat *heartbeat = *heartbeat_pointer;
    if (!heartbeat)
        return;
    sender_destroy(&heartbeat->sender);
    wake_destroy(&heartbeat->beat_wake);
    wake_destroy(&heartbeat->close_wake);
    free(heartbeat);
    *heartbeat_pointer = NULL;
}
