/* Decides which notifications the operator gets, and queues them durably until they are delivered.
 *
 *     agent: its concerns, at every change --> what differs from what was reported -----> queue --> sender.h
 *                                                            |                                  |
 *                                                            +------ DIR/messages, durable -----+
 *
 * The agent lists its current concerns. One message goes out when a concern has lasted a while, and
 * one when it is over. Anything shorter than MESSAGE_SETTLE_MS is not reported. A concern that the
 * agent cannot judge now, such as just after its start, stays as it was reported.
 *
 *   N1 The file marks a request as begun before it leaves. If no answer was seen, a restart sends
 *      an error or a critical alert again, since a duplicate is better than a loss. It sends any
 *      other message again only to PagerDuty and Matrix, which know it by its id.
 *   N2 A receiver that fails gets its messages later, in order. The pauses grow from
 *      MESSAGE_RETRY_MS to MESSAGE_RETRY_MAX_MS, but only to MESSAGE_URGENT_RETRY_MS while an
 *      error or a critical alert waits for it. They are always as long as it asks for. The queue
 *      holds MESSAGE_QUEUE_MAX, and the oldest makes room, but a critical alert that is not over
 *      goes last. A refused message is dropped only if the next one is accepted at once: until
 *      then the key or the URL might be wrong.
 *   N3 A concern that becomes more urgent is reported again, as the same case. One that becomes
 *      less urgent is not. A further symptom of an outage goes only to the receivers that have no
 *      alert about that outage, and each receiver gets an end only for what it was sent. An alert
 *      that waits for the end of quiet hours stands for no urgent one, and one about missed blocks
 *      for no outage. The blocks and exits of an outage that has paged open no further alert.
 *   N4 Every incident that is opened at PagerDuty is resolved, whatever the rules are by then. That
 *      of a single event, which has no end, is resolved at once.
 *   N5 Nothing here blocks, and nothing here decides anything for the agent.
 *   N6 An outage's alert ends with the evidence that ends the outage, whatever else is listed. Any
 *      other page whose problem is known to be over ends as soon as status can say OK. A page whose
 *      problem is only no longer listed ends once the node has worked for ten minutes.
 *   N7 A receiver's failure is not reported through a receiver that fails.
 *   N8 An all-clear ends the whole outage (`last-word-true`). Until then, the end of a problem of
 *      the node or the validator waits, and any other end, or one by N6, says nothing about the
 *      validator. An all-clear that is still queued when a new outage pages is sent after that has
 *      ended.
 *   N9 While an outage is critical, a receiver gets its page again with the present advice,
 *      MESSAGE_REPEAT_MS after it has last got it or the agent has started. No repeat is queued
 *      behind a waiting page, or in quiet hours. PagerDuty gets none: it escalates by itself, and
 *      would reopen an incident that someone has resolved.
 */
#ifndef STAGGER_NODE_NOTIFY_QUEUE_H
#define STAGGER_NODE_NOTIFY_QUEUE_H

#include <czmq.h>

#include "coord/coord.h"
#include "node/notify/receiver.h"

#define MESSAGE_QUEUE_MAX 64
#define MESSAGE_SETTLE_MS 5000
#define MESSAGE_REPEAT_MS 1800000
#define MESSAGE_UNHEARD_MS 300000
#define MESSAGE_RETRY_MS 5000
#define MESSAGE_URGENT_RETRY_MS 10000
#define MESSAGE_RETRY_MAX_MS 600000

struct message_queue_config {
    zloop_t *loop; /* borrowed, as are the settings */
    const struct settings *settings;
    void *owner;
    void (*say)(void *owner, enum coord_level level, const char *text); /* a line of the log */
    /* Writes how a concern has ended into `text`, or "" if that is not known. `with_status` adds
     * the validator's status. Returns `text`. */
    const char *(*ended)(void *owner, enum message_kind kind, const char *about, bool with_status,
                         char text[MESSAGE_TEXT_MAX]);
};

struct message_queue;
struct reported_list;

/* Creates the queue of notifications, loads it from its file, and starts the heartbeat. Returns
 * NULL if no receiver is configured. Mistakes in [notify] are logged, and the other receivers still
 * work. */
struct message_queue *message_queue_create(const struct message_queue_config *config);
/* Waits up to two seconds for the answers to requests in flight, then frees the queue. Must not be
 * called while the loop runs. */
void message_queue_destroy(struct message_queue **queue);

/* Compares the agent's current problems, `all`, with those already reported, and sends a message
 * for each that has begun or ended. `moniker` and `chain_id` name the sender. */
void message_queue_report_changes(struct message_queue *queue, const char *moniker,
                                  const char *chain_id, const struct concerns *all);

/* Repeats the pages that are due (N9), by the concerns as status shows them. Call it right after
 * message_queue_report_changes(). */
void message_queue_repeat_pages(struct message_queue *queue, const struct concerns *all);

/* Returns the problems whose alerts are open, whether those have arrived or are still queued. */
const struct reported_list *message_queue_get_reported(const struct message_queue *queue);

/* Returns the receivers as they were read when the queue was created. */
const struct receivers *message_queue_get_receivers(const struct message_queue *queue);

/* Sends one warning about something that has happened, and leaves no concern. */
void message_queue_report_event(struct message_queue *queue, const char *moniker,
                                const char *chain_id, const struct problem *problem);

/* Returns the delay before a retry: the doubled backoff, or the receiver's `asked_ms` if that is
 * longer. *pause_ms holds the backoff, and is 0 at first. */
int64_t message_queue_next_backoff_ms(int64_t *pause_ms, int64_t asked_ms);

/* Returns whether a critical alert has for MESSAGE_UNHEARD_MS reached none of the receivers that it
 * is meant for, because they fail or are misconfigured. */
bool message_queue_has_unheard_alert(const struct message_queue *queue);

/* Writes into `text` which receiver is misconfigured or has been failing, and why. Returns false if
 * none is. */
MUST_CHECK bool message_queue_explain_failure(const struct message_queue *queue, char *text,
                                              size_t size);

#endif
