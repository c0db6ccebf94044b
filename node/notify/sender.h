/* Delivers one message to one receiver, by an HTTP request or a command, and interprets the answer.
 *
 * At most one message is in flight to each receiver. Redirects are not followed, answers are read
 * up to SENDER_REPLY_MAX bytes, and certificates are checked. A Telegram group that has a new id
 * is followed there. The text about an answer never contains a piece of a secret URL or key. */
#ifndef STAGGER_NODE_NOTIFY_SENDER_H
#define STAGGER_NODE_NOTIFY_SENDER_H

#include <czmq.h>

#include "node/notify/receiver.h"

#define SENDER_REPLY_MAX 65536
#define SENDER_TEXT_MAX 300

enum sender_outcome {
    SENDER_DELIVERED,
    SENDER_RETRY, /* retry later: the receiver is unreachable, busy, or denies access */
    /* the message is malformed or too long, or the key or URL is wrong; services answer all
     * alike */
    SENDER_REFUSED,
};

struct sender_result {
    enum sender_outcome outcome;
    char text[SENDER_TEXT_MAX]; /* "HTTP 404, no_service"; "" after a plain success */
    int64_t after_ms;           /* the pause that the receiver asks for, at most a day; 0: none */
};

struct sender_config {
    zloop_t *loop;                     /* borrowed, as are the receivers */
    const struct receivers *receivers; /* none of them changes */
    const char *ca_file;               /* NULL: the system's; borrowed */
    const char *output;                /* the file for the command's output; borrowed */
    void *owner;
    /* Is called once the receiver might have the message. It can be NULL. */
    void (*sending)(void *owner, enum receiver_type type);
    void (*done)(void *owner, enum receiver_type type, const struct sender_result *answer);
};

struct sender;

struct sender *sender_create(const struct sender_config *config);
/* Frees the sender. Requests in flight are dropped without done(); a command keeps running. */
void sender_destroy(struct sender **sender);

/* Starts delivering a message to the receiver of this type, which must be idle. The message is not
 * needed afterwards, and RECEIVER_HEARTBEAT needs none. done() is never called from within this
 * call. */
void sender_start_delivery(struct sender *sender, enum receiver_type type,
                           const struct message *message);

/* Frees the HTTP client and its connections if nothing is in flight. Must not be called from
 * done(). */
void sender_close_if_idle(struct sender *sender);

/* Runs the event loop until nothing is in flight, for at most `most_ms`. It is for callers whose
 * loop is not running. */
void sender_wait_until_idle(struct sender *sender, int64_t most_ms);

#endif
