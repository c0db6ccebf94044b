/* Turns changes in the agent's concerns into messages, and delivers the queue with retries. */
#include "node/notify/queue.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/wake.h"
#include "node/notify/delivery.h"
#include "node/notify/heartbeat.h"
#include "node/notify/reported.h"
#include "node/notify/sender.h"
#include "node/notify/queue_file.h"
#include "proto/base/shown.h"

#define LAST_ANSWER_MS 2000
#define FAILING_WARN_MS 60000 /* a receiver that fails for this long is worth a warning */

/* These receivers recognize a repeated message by its id. */
#define DEDUPLICATING (1u << RECEIVER_PAGERDUTY | 1u << RECEIVER_MATRIX)
/* These keep an incident open until a message ends it. */
#define KEEPING_INCIDENTS (1u << RECEIVER_PAGERDUTY)

/* The delivery state of one receiver. Times are from zclock_mono(). */
struct channel {
    struct queued_message *sent; /* in flight; NULL: none */
    int64_t pause_ms, retry_ms;
    int64_t urgent_retry_ms; /* replaces retry_ms while an error or a critical alert waits */
    int64_t failing_ms;      /* since when deliveries fail; 0: they do not */
    char why[SENDER_TEXT_MAX];
};

struct message_queue {
    struct message_queue_config config;
    const char *dir;
    char output[FILE_PATH_MAX];
    const char *moniker, *chain_id; /* while something is being reported */
    struct receivers receivers;
    struct sender *sender;
    struct queue_file file;
    struct channel channels[RECEIVER_TYPE_COUNT];
    struct wake *wake;
    struct heartbeat *heartbeat; /* NULL: there is none */
    /* Since when a critical concern is meant only for misconfigured receivers; 0: none is. */
    int64_t stranded_ms;
    int64_t created_ms;
    bool broken;  /* the file cannot be written, which is logged once */
    bool closing; /* nothing more is sent */
};

/* Formats a line and passes it to the owner's log. */
__attribute__((format(printf, 3, 4))) static void log_line(const struct message_queue *queue,
                                                           enum coord_level level,
                                                           const char *format, ...)
{
    char text[FAULT_MAX + SENDER_TEXT_MAX];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    queue->config.say(queue->config.owner, level, text);
}

/* Writes the message file. A failure is only logged, once: a full disk must not stop
 * notifications. */
static void save_queue(struct message_queue *queue)
{
    struct fault fault;
    bool ok = queue_file_write(&queue->file, queue->dir, &fault);
    if (!ok && !queue->broken)
        log_line(queue, LEVEL_UNUSUAL,
                 "%.200s/messages: %s; after a restart, alerts may be sent again", queue->dir,
                 fault.text);
    queue->broken = !ok;
}

/* --- the queue --- */

static void send_due_messages(struct message_queue *queue);

static bool is_in_flight(const struct message_queue *queue, const struct queued_message *queued)
{
    for (int i = 0; i < RECEIVER_TYPE_COUNT; i++)
        if (queue->channels[i].sent == queued)
            return true;
    return false;
}

/* Notes that these receivers will not get a message, so that its alert stands for no other there.
 */
static void mark_unsent(struct queue_file *file, const struct message *message, uint32_t receivers)
{
    for (uint32_t i = 0; i < file->told.count; i++)
        if (strcmp(file->told.entries[i].id, message->id) == 0)
            file->told.entries[i].sent_to &= ~receivers;
}

/* Returns whether a message is a critical alert about a problem that is not over. */
static bool is_open_page(const struct queue_file *file, const struct message *message)
{
    for (uint32_t i = 0; message->level == MESSAGE_CRITICAL && i < file->told.count; i++)
        if (strcmp(file->told.entries[i].id, message->began) == 0)
            return true;
    return false;
}

/* Returns the place of the oldest message that is not in flight, and if possible no open page. */
static uint32_t choose_message_to_drop(const struct message_queue *queue)
{
    const struct queue_file *file = &queue->file;
    uint32_t place = 0;
    for (uint32_t i = 0; i < file->count; i++)
        if (!is_in_flight(queue, file->queue[i]) && !is_open_page(file, &file->queue[i]->message))
            return i;
    while (is_in_flight(queue, file->queue[place])) /* at most RECEIVER_TYPE_COUNT of them */
        place++;
    return place;
}

/* Makes room in a full queue by dropping a message. */
static void drop_oldest_if_full(struct message_queue *queue)
{
    struct queue_file *file = &queue->file;
    if (file->count < MESSAGE_QUEUE_MAX)
        return;
    uint32_t place = choose_message_to_drop(queue);
    log_line(queue, LEVEL_UNUSUAL,
             "%d messages are waiting for their receivers; the oldest is dropped: %.200s",
             MESSAGE_QUEUE_MAX, file->queue[place]->message.text);
    mark_unsent(file, &file->queue[place]->message, file->queue[place]->due);
    queue_file_remove_message(file, place);
}

/* Gives a message its id, time and sender, and queues it for the receivers `due`, if any. The id of
 * the first message about a problem is kept in `reported`, and later ones refer to it. An end has
 * no `problem`. */
static void enqueue_message(struct message_queue *queue, struct message *message,
                            struct reported_concern *reported, const struct problem *problem,
                            uint32_t due)
{
    struct queue_file *file = &queue->file;
    message->time_ms = zclock_time();
    snprintf(message->id, sizeof message->id, "%s-%" PRIu64, file->name, file->next++);
    if (!*reported->id)
        memcpy(reported->id, message->id, sizeof reported->id);
    memcpy(message->began, reported->id, sizeof message->began);
    snprintf(message->moniker, sizeof message->moniker, "%s", queue->moniker);
    snprintf(message->chain_id, sizeof message->chain_id, "%s", queue->chain_id);
    message_sanitize(message);
    if (due == 0)
        return;
    drop_oldest_if_full(queue);
    struct queued_message *queued = file->queue[file->count++] = malloc(sizeof *queued);
    assert(queued);
    *queued = (struct queued_message){.message = *message, .due = due};
    queued->message.problem =
        problem ? problem_build_json(problem) : queue_file_describe_problem(reported);
}

/* Queues the message about a problem's start for the receivers `due`. A single event also gets its
 * end, but only for a receiver that has opened an incident (N4). */
static void enqueue_beginning(struct message_queue *queue, const struct problem *problem,
                              struct reported_concern *reported, uint32_t due)
{
    struct message message = {.kind = reported->kind, .level = reported->sent_level};
    text_fit(message.text, sizeof message.text, "%s", problem_describe(*problem).text);
    enqueue_message(queue, &message, reported, problem, due);
    reported->sent_to |= due;
    uint32_t opened = due & KEEPING_INCIDENTS;
    if (!reported->once || opened == 0)
        return;
    struct message end = {
        .kind = reported->kind, .level = MESSAGE_INFO, .over = true, .is_bare_end = true};
    enqueue_message(queue, &end, reported, NULL, opened);
}

/* Returns the oldest queued message that can be sent to this receiver now, or NULL. Lowers *wait_ms
 * to the time until quiet hours release a held message. An all-clear that a new outage has
 * overtaken waits for the end of that (N8). */
static struct queued_message *find_next_message(const struct message_queue *queue,
                                                enum receiver_type type, int64_t *wait_ms)
{
    const struct queue_file *file = &queue->file;
    int64_t now_ms = zclock_time();
    bool is_paged = reported_list_paged_receivers(&file->told) >> type & 1;
    for (uint32_t i = 0; i < file->count; i++) {
        struct queued_message *queued = file->queue[i];
        if (!((queued->due & ~queued->refused) >> type & 1) ||
            (message_is_all_clear(&queued->message) && is_paged))
            continue;
        int64_t quiet_ms =
            receivers_get_quiet_delay_ms(&queue->receivers, &queued->message, now_ms);
        if (quiet_ms == 0)
            return queued;
        if (quiet_ms < *wait_ms)
            *wait_ms = quiet_ms;
    }
    return NULL;
}

/* Records durably that the receiver might have the message (N1). */
static void on_sending_started(void *owner, enum receiver_type type)
{
    struct message_queue *queue = owner;
    queue->channels[type].sent->begun |= 1u << type;
    save_queue(queue);
}

int64_t message_queue_next_backoff_ms(int64_t *pause_ms, int64_t asked_ms)
{
    *pause_ms = *pause_ms == 0 ? MESSAGE_RETRY_MS : 2 * *pause_ms;
    if (*pause_ms > MESSAGE_RETRY_MAX_MS)
        *pause_ms = MESSAGE_RETRY_MAX_MS;
    return asked_ms > *pause_ms ? asked_ms : *pause_ms;
}

/* Sets the time of the next try for a receiver that has failed, and logs the reason if it is
 * new. */
static void schedule_retry(struct message_queue *queue, enum receiver_type type,
                           const struct sender_result *answer)
{
    struct channel *channel = &queue->channels[type];
    int64_t now_ms = zclock_mono();
    channel->retry_ms =
        now_ms + message_queue_next_backoff_ms(&channel->pause_ms, answer->after_ms);
    int64_t short_ms =
        channel->pause_ms < MESSAGE_URGENT_RETRY_MS ? channel->pause_ms : MESSAGE_URGENT_RETRY_MS;
    channel->urgent_retry_ms = now_ms + (answer->after_ms > short_ms ? answer->after_ms : short_ms);
    if (channel->failing_ms == 0)
        channel->failing_ms = now_ms;
    if (strcmp(channel->why, answer->text) != 0)
        log_line(queue, LEVEL_UNUSUAL, "notify.%s: %s accepts no messages, trying again: %s",
                 receiver_type_names[type], queue->receivers.list[type].host, answer->text);
    memcpy(channel->why, answer->text, sizeof channel->why);
}

/* Resets a receiver's backoff after a delivery, and logs its recovery or its remark. */
static void mark_receiver_working(struct message_queue *queue, enum receiver_type type,
                                  const struct sender_result *answer)
{
    struct channel *channel = &queue->channels[type];
    if (channel->failing_ms != 0 || *answer->text)
        log_line(queue, LEVEL_INFO, "notify.%s: %s accepts messages%s%s", receiver_type_names[type],
                 queue->receivers.list[type].host, *answer->text ? ": " : " again", answer->text);
    *channel = (struct channel){.sent = NULL};
}

/* Notes when a receiver has got or refused a message about an open problem (N9). */
static void note_delivery(struct reported_list *told, const struct message *message,
                          enum receiver_type type)
{
    for (uint32_t i = 0; i < told->count; i++)
        if (strcmp(told->entries[i].id, message->began) == 0)
            told->entries[i].sent_ms[type] = zclock_mono();
}

/* Clears the marks on the messages that this receiver has refused, so that they are tried again
 * later. With `drop` it gives them up for this receiver instead, and logs each: it has just
 * accepted a different one, so the URL and key are right. */
static void retry_or_drop_refused(struct message_queue *queue, enum receiver_type type, bool drop)
{
    for (uint32_t i = 0; i < queue->file.count; i++) {
        struct queued_message *queued = queue->file.queue[i];
        bool dropped = drop && queued->refused >> type & 1;
        queued->refused &= ~(1u << type);
        if (!dropped)
            continue;
        queued->due &= ~(1u << type);
        mark_unsent(&queue->file, &queued->message, 1u << type);
        note_delivery(&queue->file.told, &queued->message, type);
        log_line(
            queue, LEVEL_UNUSUAL,
            "notify.%s: %s accepts other messages but refuses this one, which is dropped: %.200s",
            receiver_type_names[type], queue->receivers.list[type].host, queued->message.text);
    }
}

/* Updates and saves the queue after a delivery has succeeded or failed, then sends the next message
 * or schedules a retry. */
static void on_delivery_done(void *owner, enum receiver_type type,
                             const struct sender_result *answer)
{
    struct message_queue *queue = owner;
    bool taken = answer->outcome == SENDER_DELIVERED, next = false;
    struct queue_file *file = &queue->file;
    struct queued_message *queued = queue->channels[type].sent;
    int64_t unused = INT64_MAX;
    queued->begun &= ~(1u << type);
    if (taken) {
        queued->due &= ~(1u << type);
        note_delivery(&file->told, &queued->message, type);
    }
    queued->has_arrived |= taken;
    queue->channels[type].sent = NULL;
    if (answer->outcome == SENDER_REFUSED) {
        queued->refused |= 1u << type;
        next = find_next_message(queue, type, &unused) != NULL;
    }
    if (!next)
        retry_or_drop_refused(queue, type, taken);
    for (uint32_t i = 0; i < file->count; i++)
        if (file->queue[i]->due == 0)
            queue_file_remove_message(file, i--);
    save_queue(queue); /* first, since the file still marks it as begun */
    delivery_save(queue->dir, &queue->receivers, type, answer);
    if (taken)
        mark_receiver_working(queue, type, answer);
    else if (!next)
        schedule_retry(queue, type, answer);
    send_due_messages(queue);
}

/* Returns when a receiver can be tried again (N2). The messages before an urgent one hurry too. */
static int64_t find_retry_time_ms(const struct message_queue *queue, enum receiver_type type)
{
    for (uint32_t i = 0; i < queue->file.count; i++) {
        const struct queued_message *queued = queue->file.queue[i];
        if ((queued->due >> type & 1) && queued->message.level >= MESSAGE_ERROR)
            return queue->channels[type].urgent_retry_ms;
    }
    return queue->channels[type].retry_ms;
}

/* Sends the next message to each idle receiver that is not backing off, and sets the timer for the
 * earliest one that must wait. */
static void send_due_messages(struct message_queue *queue)
{
    int64_t now_ms = zclock_mono(), wait_ms = INT64_MAX;
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT && !queue->closing; type++) {
        struct channel *channel = &queue->channels[type];
        if (channel->sent || !queue->receivers.list[type].url)
            continue;
        struct queued_message *queued = find_next_message(queue, type, &wait_ms);
        int64_t retry_ms = find_retry_time_ms(queue, type);
        if (queued && retry_ms <= now_ms) {
            channel->sent = queued;
            sender_start_delivery(queue->sender, type, &queued->message);
        } else if (queued && retry_ms - now_ms < wait_ms)
            wait_ms = retry_ms - now_ms;
    }
    if (wait_ms < INT64_MAX)
        wake_set(queue->wake, wait_ms);
}

static void on_send_timer(void *owner)
{
    send_due_messages(owner);
}

/* --- comparing concerns with what was reported --- */

/* Returns the receivers at which the alert about a problem waits for the end of quiet hours. */
static uint32_t find_sleeping_receivers(const struct message_queue *queue,
                                        const struct reported_concern *reported)
{
    uint32_t sleeping = 0;
    for (uint32_t i = 0; i < queue->file.count; i++) {
        const struct queued_message *queued = queue->file.queue[i];
        if (strcmp(queued->message.began, reported->id) == 0 &&
            queued->message.level == reported->level &&
            receivers_get_quiet_delay_ms(&queue->receivers, &queued->message, zclock_time()) > 0)
            sleeping |= queued->due;
    }
    return sleeping;
}

static bool waits_for_morning(const struct message_queue *queue, enum message_kind kind,
                              enum message_level level)
{
    const struct message alert = {.kind = kind, .level = level};
    return receivers_get_quiet_delay_ms(&queue->receivers, &alert, zclock_time()) > 0;
}

/* Returns who can get an alert about a concern. A receiver's failure is not for those that fail
 * (N7), and an alert that waits for the end of quiet hours stands for no urgent one (N3). */
static struct audience select_audience(const struct message_queue *queue,
                                       const struct concern *concern)
{
    const struct reported_list *told = &queue->file.told;
    const struct message alert = {.kind = concern->kind, .level = concern->level};
    struct audience audience = {.due = receivers_select_for_message(&queue->receivers, &alert)};
    bool is_urgent = !waits_for_morning(queue, concern->kind, concern->level);
    if (!is_urgent || !waits_for_morning(queue, MESSAGE_NODE, MESSAGE_CRITICAL))
        audience.due &= ~reported_list_covered_receivers(told, concern);
    memcpy(audience.routes, queue->receivers.routes, sizeof audience.routes);
    for (uint32_t i = 0; is_urgent && i < told->count; i++)
        audience.sleeping[i] = find_sleeping_receivers(queue, &told->entries[i]);
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
        if (concern->case_of == PROBLEM_RECEIVER_FAILS && queue->channels[type].failing_ms != 0)
            audience.due &= ~(1u << type);
    return audience;
}

/* Queues a message about a problem if one is due, and returns whether it did. */
static bool report_begin_if_due(struct message_queue *queue, const struct concern *concern)
{
    struct audience audience = select_audience(queue, concern);
    struct reported_concern *reported = reported_open_if_due(&queue->file.told, concern, &audience);
    if (!reported)
        return false;
    const struct problem problem = problem_omit_last_resorts(concern->problem);
    enqueue_beginning(queue, &problem, reported, audience.due);
    return true;
}

/* Returns the receivers that have got the alert about a problem, and still exist. They get its end
 * even if the rules have changed since (N4). */
static uint32_t select_receivers_of_end(const struct message_queue *queue,
                                        const struct reported_concern *reported)
{
    uint32_t due = 0;
    for (enum receiver_type type = 0; type < RECEIVER_HEARTBEAT; type++)
        if (queue->receivers.list[type].url)
            due |= 1u << type;
    return due & reported->sent_to;
}

/* Queues the end of a reported problem. Only if the validator `is_well` does it show the
 * validator's status, which makes it an all-clear (N8). */
static void enqueue_end(void *owner, struct reported_concern *reported, bool is_well)
{
    struct message_queue *queue = owner;
    struct message message = {
        .kind = reported->kind, .level = MESSAGE_INFO, .over = true, .is_bare_end = !is_well};
    (void)queue->config.ended(queue->config.owner, reported->kind, reported->about, is_well,
                              message.text);
    enqueue_message(queue, &message, reported, NULL, select_receivers_of_end(queue, reported));
}

/* Returns whether a critical concern is meant for receivers, and all of them are misconfigured. */
static bool has_stranded_concern(const struct message_queue *queue, const struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++) {
        const struct message alert = {.kind = all->list[i].kind, .level = all->list[i].level};
        if (alert.level == MESSAGE_CRITICAL &&
            (queue->receivers.routes[alert.kind] & queue->receivers.misconfigured) &&
            receivers_select_for_message(&queue->receivers, &alert) == 0)
            return true;
    }
    return false;
}

void message_queue_report_changes(struct message_queue *queue, const char *moniker,
                                  const char *chain_id, const struct concerns *all)
{
    queue->moniker = moniker;
    queue->chain_id = chain_id;
    bool changed = reported_close_ended(&queue->file.told, all, enqueue_end, queue);
    for (uint32_t i = 0; i < all->count; i++)
        changed |= report_begin_if_due(queue, &all->list[i]);
    (void)reported_track_duration_ms(&queue->stranded_ms, has_stranded_concern(queue, all));
    if (changed) {
        save_queue(queue);
        send_due_messages(queue);
    } else
        sender_close_if_idle(queue->sender); /* even between retries, as TLS keeps 3 MB */
}

/* Returns the receivers for which the repeat of a page is due (N9). */
static uint32_t select_receivers_of_repeat(const struct message_queue *queue,
                                           const struct reported_concern *reported)
{
    const struct message page = {.kind = reported->kind, .level = MESSAGE_CRITICAL};
    if (waits_for_morning(queue, page.kind, page.level))
        return 0;
    uint32_t due = receivers_select_for_message(&queue->receivers, &page) & ~KEEPING_INCIDENTS;
    for (uint32_t i = 0; i < queue->file.count; i++)
        if (strcmp(queue->file.queue[i]->message.began, reported->id) == 0)
            due &= ~queue->file.queue[i]->due;
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++) {
        const int64_t sent_ms = reported->sent_ms[type];
        if (zclock_mono() - (sent_ms != 0 ? sent_ms : queue->created_ms) < MESSAGE_REPEAT_MS)
            due &= ~(1u << type);
    }
    return due;
}

void message_queue_repeat_pages(struct message_queue *queue, const struct concerns *all)
{
    struct queue_file *file = &queue->file;
    for (uint32_t i = 0; i < file->told.count; i++) {
        struct reported_concern *reported = &file->told.entries[i];
        uint32_t due = 0;
        const struct concern *concern = reported_find_repeat(&file->told, reported, all, &due);
        due &= concern ? select_receivers_of_repeat(queue, reported) : 0;
        if (due == 0 || file->count == MESSAGE_QUEUE_MAX) /* a repeat displaces no news */
            continue;
        struct message page = {.kind = reported->kind, .level = MESSAGE_CRITICAL};
        text_fit(page.text, sizeof page.text, "%s", problem_describe(concern->problem).text);
        enqueue_message(queue, &page, reported, &concern->problem, due);
        file->queue[file->count - 1]->has_arrived = true; /* so its alert is not unheard */
        save_queue(queue);
        send_due_messages(queue);
    }
}

void message_queue_report_event(struct message_queue *queue, const char *moniker,
                                const char *chain_id, const struct problem *problem)
{
    struct reported_concern event = {.kind = problem_get_row(problem->code)->kind, .once = true};
    const struct message message = {.kind = event.kind, .level = MESSAGE_WARNING};
    queue->moniker = moniker;
    queue->chain_id = chain_id;
    reported_note_problem(&event, problem, message.level);
    enqueue_beginning(queue, problem, &event,
                      receivers_select_for_message(&queue->receivers, &message));
    save_queue(queue);
    send_due_messages(queue);
}

bool message_queue_explain_failure(const struct message_queue *queue, char *text, size_t size)
{
    if (*queue->receivers.trouble) {
        snprintf(text, size, "%s: no alerts are sent there", queue->receivers.trouble);
        return true;
    }
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++) {
        const struct channel *channel = &queue->channels[type];
        if (channel->failing_ms == 0 || zclock_mono() - channel->failing_ms < FAILING_WARN_MS)
            continue;
        snprintf(text, size, "notify.%s: %s accepts no messages, and some are waiting: %.200s",
                 receiver_type_names[type], queue->receivers.list[type].host, channel->why);
        return true;
    }
    return heartbeat_explain_failure(queue->heartbeat, text, size);
}

bool message_queue_has_unheard_alert(const struct message_queue *queue)
{
    int64_t now_ms = zclock_time();
    for (uint32_t i = 0; i < queue->file.count; i++) {
        const struct queued_message *queued = queue->file.queue[i];
        const struct message *message = &queued->message;
        if (message->level == MESSAGE_CRITICAL && !queued->has_arrived &&
            now_ms - message->time_ms >= MESSAGE_UNHEARD_MS &&
            receivers_get_quiet_delay_ms(&queue->receivers, message, now_ms) == 0)
            return true;
    }
    return queue->stranded_ms != 0 && zclock_mono() - queue->stranded_ms >= MESSAGE_UNHEARD_MS;
}

const struct reported_list *message_queue_get_reported(const struct message_queue *queue)
{
    return &queue->file.told;
}

const struct receivers *message_queue_get_receivers(const struct message_queue *queue)
{
    return &queue->receivers;
}

/* --- creation and destruction --- */

/* Cleans the queue after a restart. Nothing is sent to a receiver that is no longer configured. A
 * message below the level of an error is not sent again to one that might have it, and cannot
 * deduplicate it. */
static void prune_loaded_queue(struct message_queue *queue)
{
    struct queue_file *file = &queue->file;
    for (uint32_t i = file->count; i-- > 0;) {
        struct queued_message *queued = file->queue[i];
        uint32_t doubtful =
            queued->message.level < MESSAGE_ERROR ? queued->begun & ~DEDUPLICATING : 0;
        for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++) {
            if (!queue->receivers.list[type].url) { /* it is no longer in the settings */
                mark_unsent(file, &queued->message, queued->due & 1u << type);
                queued->due &= ~(1u << type);
            }
            if (doubtful >> type & 1)
                log_line(queue, LEVEL_UNUSUAL,
                         "notify.%s: this one may have arrived, so it is not sent again: %.200s",
                         receiver_type_names[type], queued->message.text);
        }
        queued->due &= ~doubtful;
        queued->begun = 0;
        if (queued->due == 0)
            queue_file_remove_message(file, i);
    }
}

struct message_queue *message_queue_create(const struct message_queue_config *config)
{
    struct message_queue *queue = calloc(1, sizeof *queue);
    struct fault fault;
    assert(queue);
    queue->config = *config;
    queue->created_ms = zclock_mono();
    queue->dir = settings_text(config->settings, SETTING_AGENT_DIR);
    uint32_t count = receivers_read(&queue->receivers, config->settings);
    if (*queue->receivers.trouble)
        log_line(queue, LEVEL_BROKEN, "%s", queue->receivers.trouble);
    if (count == 0 && !*queue->receivers.trouble) {
        free(queue);
        return NULL;
    }
    snprintf(queue->output, sizeof queue->output, "%s/notify.log", queue->dir);
    const struct sender_config sender = {
        .loop = config->loop,
        .receivers = &queue->receivers,
        .ca_file = settings_text(config->settings, SETTING_NOTIFY_CA_FILE),
        .output = queue->output,
        .owner = queue,
        .sending = on_sending_started,
        .done = on_delivery_done,
    };
    queue->sender = sender_create(&sender);
    queue->wake = wake_create(config->loop, on_send_timer, queue);
    assert(queue->wake);
    if (!queue_file_read(&queue->file, queue->dir, &fault))
        log_line(queue, LEVEL_UNUSUAL, "%s", fault.text);
    prune_loaded_queue(queue);
    wake_set(queue->wake, 0);
    queue->heartbeat = heartbeat_create(config, &queue->receivers, queue);
    return queue;
}

void message_queue_destroy(struct message_queue **queue_pointer)
{
    struct message_queue *queue = *queue_pointer;
    bool left = false;
    if (!queue)
        return;
    queue->closing = true;
    heartbeat_destroy(&queue->heartbeat);
    for (int i = 0; i < RECEIVER_TYPE_COUNT; i++)
        left |= i != RECEIVER_COMMAND && queue->channels[i].sent && queue->channels[i].sent->begun;
    if (left)
        sender_wait_until_idle(queue->sender, LAST_ANSWER_MS);
    sender_destroy(&queue->sender);
    wake_destroy(&queue->wake);
    queue_file_clear(&queue->file);
    receivers_clear(&queue->receivers);
    free(queue);
    *queue_pointer = NULL;
}
