/* Turns changes in the agent's concerns into messages, and delivers the queue with retries. */
#include "node/notify/queue.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/wake.h"
#include "node/notify/sender.h"
#include "node/notify/queue_file.h"
#include "proto/base/shown.h"

#define LAST_ANSWER_MS 2000
#define FAILING_WARN_MS 60000 /* a receiver that fails for this long is worth a warning */

/* These receivers recognize a repeated message by its id. */
#define DEDUPLICATING (1u << SHAPE_PAGERDUTY | 1u << SHAPE_MATRIX)

/* The delivery state of one receiver. Times are from zclock_mono(). */
struct channel {
    struct queued_message *sent; /* in flight; NULL: none */
    int64_t pause_ms, retry_ms;
    int64_t failing_ms; /* since when deliveries fail; 0: they do not */
    char why[CARRIER_TEXT_MAX];
};

struct messages {
    struct messages_config config;
    const char *dir;
    char output[FILE_PATH_MAX];
    const char *who, *chain_id; /* within messages_look() */
    struct receivers receivers;
    struct carrier *carrier;
    struct messages_file file;
    struct channel channels[SHAPE_COUNT];
    struct wake *wake;
    bool broken;  /* the file cannot be written, which is logged once */
    bool closing; /* nothing more is sent */
};

__attribute__((format(printf, 3, 4))) static void log_line(const struct messages *messages,
                                                           enum coord_level level,
                                                           const char *format, ...)
{
    char text[FAULT_MAX + CARRIER_TEXT_MAX];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    messages->config.say(messages->config.owner, level, text);
}

/* Writes the message file. A failure is only logged, once: a full disk must not stop
 * notifications. */
static void save_queue(struct messages *messages)
{
    struct fault fault;
    bool ok = messages_file_write(&messages->file, messages->dir, &fault);
    if (!ok && !messages->broken)
        log_line(messages, LEVEL_UNUSUAL,
                 "%.200s/messages: %s; after a restart, alerts may be sent again", messages->dir,
                 fault.text);
    messages->broken = !ok;
}

/* --- the queue --- */

static void send_due_messages(struct messages *messages);

static bool is_in_flight(const struct messages *messages, const struct queued_message *queued)
{
    for (int i = 0; i < SHAPE_COUNT; i++)
        if (messages->channels[i].sent == queued)
            return true;
    return false;
}

/* Makes room in a full queue by dropping the oldest message that is not in flight. */
static void drop_oldest_if_full(struct messages *messages)
{
    struct messages_file *file = &messages->file;
    uint32_t place = 0;
    if (file->count < MESSAGES_MAX)
        return;
    while (is_in_flight(messages, file->queue[place])) /* at most SHAPE_COUNT of them */
        place++;
    log_line(messages, LEVEL_UNUSUAL,
             "%d messages are waiting for their receivers; the oldest is dropped: %.200s",
             MESSAGES_MAX, file->queue[place]->message.text);
    messages_file_remove(file, place);
}

/* Gives a message its id, time and sender, and queues it for the receivers that get its kind. The
 * first message about a concern also gives that its id. */
static void enqueue_message(struct messages *messages, struct message *message,
                            struct reported_concern *reported)
{
    struct messages_file *file = &messages->file;
    message->time_ms = zclock_time();
    snprintf(message->id, sizeof message->id, "%s-%" PRIu64, file->name, file->next++);
    if (!*reported->id)
        memcpy(reported->id, message->id, sizeof reported->id);
    memcpy(message->began, reported->id, sizeof message->began);
    snprintf(message->who, sizeof message->who, "%s", messages->who);
    snprintf(message->chain_id, sizeof message->chain_id, "%s", messages->chain_id);
    message_clean(message);
    uint32_t due = receivers_of(&messages->receivers, message);
    if (due == 0)
        return;
    drop_oldest_if_full(messages);
    struct queued_message *queued = file->queue[file->count++] = malloc(sizeof *queued);
    assert(queued);
    *queued = (struct queued_message){.message = *message, .due = due};
}

/* Returns the oldest message that this receiver is due now, or NULL. Lowers *wait_ms to the time
 * until quiet hours release a held message. */
static struct queued_message *find_next_message(const struct messages *messages,
                                                enum message_shape shape, int64_t *wait_ms)
{
    const struct messages_file *file = &messages->file;
    int64_t now_ms = zclock_time();
    for (uint32_t i = 0; i < file->count; i++) {
        struct queued_message *queued = file->queue[i];
        if (!((queued->due & ~queued->refused) >> shape & 1))
            continue;
        int64_t quiet_ms = receivers_quiet_ms(&messages->receivers, &queued->message, now_ms);
        if (quiet_ms == 0)
            return queued;
        if (quiet_ms < *wait_ms)
            *wait_ms = quiet_ms;
    }
    return NULL;
}

/* Records durably that the receiver might have the message, so that a restart does not repeat
 * it. */
static void on_message_leaves(void *owner, enum message_shape shape)
{
    struct messages *messages = owner;
    messages->channels[shape].sent->begun |= 1u << shape;
    save_queue(messages);
}

int64_t messages_wait_ms(int64_t *pause_ms, int64_t asked_ms)
{
    *pause_ms = *pause_ms == 0 ? MESSAGES_RETRY_MS : 2 * *pause_ms;
    if (*pause_ms > MESSAGES_RETRY_MAX_MS)
        *pause_ms = MESSAGES_RETRY_MAX_MS;
    return asked_ms > *pause_ms ? asked_ms : *pause_ms;
}

/* Sets the time of the next try for a receiver that has failed, and logs the reason if it is
 * new. */
static void schedule_retry(struct messages *messages, enum message_shape shape,
                           const struct carrier_answer *answer)
{
    struct channel *channel = &messages->channels[shape];
    int64_t now_ms = zclock_mono();
    channel->retry_ms = now_ms + messages_wait_ms(&channel->pause_ms, answer->after_ms);
    if (channel->failing_ms == 0)
        channel->failing_ms = now_ms;
    if (strcmp(channel->why, answer->text) != 0)
        log_line(messages, LEVEL_UNUSUAL, "notify.%s: %s accepts no messages, trying again: %s",
                 message_shapes[shape], messages->receivers.list[shape].host, answer->text);
    memcpy(channel->why, answer->text, sizeof channel->why);
}

/* Resets a receiver's backoff after a delivery, and logs its recovery or its remark. */
static void mark_receiver_working(struct messages *messages, enum message_shape shape,
                                  const struct carrier_answer *answer)
{
    struct channel *channel = &messages->channels[shape];
    if (channel->failing_ms != 0 || *answer->text)
        log_line(messages, LEVEL_INFO, "notify.%s: %s accepts messages%s%s", message_shapes[shape],
                 messages->receivers.list[shape].host, *answer->text ? ": " : " again",
                 answer->text);
    *channel = (struct channel){.sent = NULL};
}

/* Clears the marks on the messages that this receiver has refused, so that they are tried again
 * later. With `drop` they are dropped instead: it has just accepted a different one, so the URL and
 * key are right. */
static void end_refusals(struct messages *messages, enum message_shape shape, bool drop)
{
    for (uint32_t i = 0; i < messages->file.count; i++) {
        struct queued_message *queued = messages->file.queue[i];
        bool dropped = drop && queued->refused >> shape & 1;
        queued->refused &= ~(1u << shape);
        if (!dropped)
            continue;
        queued->due &= ~(1u << shape);
        log_line(
            messages, LEVEL_UNUSUAL,
            "notify.%s: %s accepts other messages but refuses this one, which is dropped: %.200s",
            message_shapes[shape], messages->receivers.list[shape].host, queued->message.text);
    }
}

/* Updates and saves the queue after a delivery has succeeded or failed, then sends the next message
 * or schedules a retry. */
static void on_delivery_done(void *owner, enum message_shape shape,
                             const struct carrier_answer *answer)
{
    struct messages *messages = owner;
    bool taken = answer->carried == CARRIED, next = false;
    struct messages_file *file = &messages->file;
    struct queued_message *queued = messages->channels[shape].sent;
    int64_t unused = INT64_MAX;
    queued->begun &= ~(1u << shape);
    if (taken)
        queued->due &= ~(1u << shape);
    messages->channels[shape].sent = NULL;
    if (answer->carried == CARRY_REFUSED) {
        queued->refused |= 1u << shape;
        next = find_next_message(messages, shape, &unused) != NULL;
    }
    if (!next)
        end_refusals(messages, shape, taken);
    for (uint32_t i = 0; i < file->count; i++)
        if (file->queue[i]->due == 0)
            messages_file_remove(file, i--);
    save_queue(messages); /* first, since the file still marks it as begun */
    if (taken)
        mark_receiver_working(messages, shape, answer);
    else if (!next)
        schedule_retry(messages, shape, answer);
    send_due_messages(messages);
}

/* Sends the next message to each idle receiver that is not backing off, and sets the timer for the
 * earliest one that must wait. */
static void send_due_messages(struct messages *messages)
{
    int64_t now_ms = zclock_mono(), wait_ms = INT64_MAX;
    for (enum message_shape shape = 0; shape < SHAPE_COUNT && !messages->closing; shape++) {
        struct channel *channel = &messages->channels[shape];
        if (channel->sent || !messages->receivers.list[shape].url)
            continue;
        struct queued_message *queued = find_next_message(messages, shape, &wait_ms);
        if (queued && channel->retry_ms <= now_ms) {
            channel->sent = queued;
            carrier_send(messages->carrier, shape, &queued->message);
        } else if (queued && channel->retry_ms - now_ms < wait_ms)
            wait_ms = channel->retry_ms - now_ms;
    }
    if (wait_ms < INT64_MAX)
        wake_set(messages->wake, wait_ms);
}

static void on_send_timer(void *owner)
{
    send_due_messages(owner);
}

/* --- comparing concerns with what was reported --- */

/* Returns the entry for the same case as `concern` among those already reported, or NULL. */
static struct reported_concern *find_reported(struct messages_file *file,
                                              const struct concern *concern)
{
    for (uint32_t i = 0; i < file->reported_count; i++)
        if (file->reported[i].kind == concern->kind &&
            message_case_same(file->reported[i].about, concern->about))
            return &file->reported[i];
    return NULL;
}

/* Queues a message for a concern that is new and has lasted long enough, or has become more urgent.
 * Returns whether it did. */
static bool report_begin_if_due(struct messages *messages, const struct concern *concern)
{
    struct messages_file *file = &messages->file;
    struct reported_concern *reported = find_reported(file, concern);
    int64_t settle_ms = concern->settle_ms > 0 ? concern->settle_ms : MESSAGES_SETTLE_MS;
    if (reported)
        reported->gone_ms = 0;
    if (concern->returns || (reported && strlen(concern->about) <= strlen(reported->about)) ||
        (!reported && file->reported_count == REPORTED_MAX) ||
        (!concern->once && concern->listed_ms < settle_ms))
        return false;
    if (!reported) {
        reported = &file->reported[file->reported_count++];
        *reported = (struct reported_concern){.kind = concern->kind};
    }
    reported->once = concern->once;
    snprintf(reported->about, sizeof reported->about, "%s", concern->about);
    struct message message = {.kind = concern->kind, .level = concern->level};
    text_fit(message.text, sizeof message.text, "%s", concern->text);
    enqueue_message(messages, &message, reported);
    return true;
}

/* Queues the "over" message for a concern that has been absent for MESSAGES_SETTLE_MS. A single
 * event gets none. Returns true if the entry can be removed. */
static bool report_end_if_due(struct messages *messages, struct reported_concern *reported)
{
    struct message message = {.kind = reported->kind, .level = MESSAGE_INFO, .over = true};
    int64_t now_ms = zclock_mono();
    if (reported->gone_ms == 0)
        reported->gone_ms = now_ms;
    if (reported->once)
        return true;
    if (now_ms - reported->gone_ms < MESSAGES_SETTLE_MS)
        return false;
    (void)messages->config.ended(messages->config.owner, reported->kind, reported->about,
                                 message.text);
    enqueue_message(messages, &message, reported);
    return true;
}

void messages_look(struct messages *messages, const char *moniker, const char *chain_id,
                   const struct concerns *all)
{
    struct messages_file *file = &messages->file;
    bool changed = false;
    messages->who = moniker;
    messages->chain_id = chain_id;
    for (uint32_t i = 0; i < file->reported_count; i++) {
        struct reported_concern *reported = &file->reported[i];
        bool present = !(all->known >> reported->kind & 1);
        for (uint32_t k = 0; k < all->count && !present; k++)
            present = all->list[k].kind == reported->kind &&
                      message_case_same(all->list[k].about, reported->about);
        if (present || !report_end_if_due(messages, reported))
            continue;
        memmove(reported, reported + 1, (--file->reported_count - i) * sizeof *reported);
        i--;
        changed = true;
    }
    for (uint32_t i = 0; i < all->count; i++)
        changed |= report_begin_if_due(messages, &all->list[i]);
    if (changed) {
        save_queue(messages);
        send_due_messages(messages);
    } else
        carrier_rest(messages->carrier); /* even between retries, as TLS keeps 3 MB */
}

bool messages_trouble(const struct messages *messages, char *text, size_t size)
{
    if (*messages->receivers.trouble) {
        snprintf(text, size, "%s: no alerts are sent there", messages->receivers.trouble);
        return true;
    }
    for (enum message_shape shape = 0; shape < SHAPE_COUNT; shape++) {
        const struct channel *channel = &messages->channels[shape];
        if (channel->failing_ms == 0 || zclock_mono() - channel->failing_ms < FAILING_WARN_MS)
            continue;
        snprintf(text, size,
                 "notify.%s: %s accepts no messages, and some are waiting: %.200s; `stagger notify "
                 "--test` tries it",
                 message_shapes[shape], messages->receivers.list[shape].host, channel->why);
        return true;
    }
    return false;
}

/* --- creation and destruction --- */

/* Cleans the queue after a restart. A message is not sent again to a receiver that might have it
 * and cannot deduplicate it, nor to one that is no longer configured. */
static void prune_loaded_queue(struct messages *messages)
{
    struct messages_file *file = &messages->file;
    for (uint32_t i = file->count; i-- > 0;) {
        struct queued_message *queued = file->queue[i];
        uint32_t doubtful = queued->begun & ~DEDUPLICATING;
        for (enum message_shape shape = 0; shape < SHAPE_COUNT; shape++) {
            if (!messages->receivers.list[shape].url) /* it is no longer in the settings */
                queued->due &= ~(1u << shape);
            if (doubtful >> shape & 1)
                log_line(messages, LEVEL_UNUSUAL,
                         "notify.%s: this one may have arrived, so it is not sent again: %.200s",
                         message_shapes[shape], queued->message.text);
        }
        queued->due &= ~doubtful;
        queued->begun = 0;
        if (queued->due == 0)
            messages_file_remove(file, i);
    }
}

struct messages *messages_create(const struct messages_config *config)
{
    struct messages *messages = calloc(1, sizeof *messages);
    struct fault fault;
    assert(messages);
    messages->config = *config;
    messages->dir = settings_text(config->settings, SETTING_AGENT_DIR);
    uint32_t count = receivers_read(&messages->receivers, config->settings);
    if (*messages->receivers.trouble)
        log_line(messages, LEVEL_BROKEN, "%s", messages->receivers.trouble);
    if (count == 0 && !*messages->receivers.trouble) {
        free(messages);
        return NULL;
    }
    snprintf(messages->output, sizeof messages->output, "%s/notify.log", messages->dir);
    const struct carrier_config carrier = {
        .loop = config->loop,
        .receivers = &messages->receivers,
        .ca_file = settings_text(config->settings, SETTING_NOTIFY_CA_FILE),
        .output = messages->output,
        .owner = messages,
        .leaves = on_message_leaves,
        .done = on_delivery_done,
    };
    messages->carrier = carrier_create(&carrier);
    messages->wake = wake_create(config->loop, on_send_timer, messages);
    assert(messages->wake);
    if (!messages_file_read(&messages->file, messages->dir, &fault))
        log_line(messages, LEVEL_UNUSUAL, "%s", fault.text);
    prune_loaded_queue(messages);
    wake_set(messages->wake, 0);
    return messages;
}

void messages_destroy(struct messages **messages_pointer)
{
    struct messages *messages = *messages_pointer;
    bool left = false;
    if (!messages)
        return;
    messages->closing = true;
    for (int i = 0; i < SHAPE_COUNT; i++)
        left |=
            i != SHAPE_COMMAND && messages->channels[i].sent && messages->channels[i].sent->begun;
    if (left)
        carrier_wait(messages->carrier, LAST_ANSWER_MS);
    carrier_destroy(&messages->carrier);
    wake_destroy(&messages->wake);
    messages_file_clear(&messages->file);
    receivers_clear(&messages->receivers);
    free(messages);
    *messages_pointer = NULL;
}
