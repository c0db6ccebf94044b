/* Delivers one message to one receiver, by an HTTP request or a command, and interprets the answer.
 *
 * At most one message is in flight to each receiver. Redirects are not followed, answers are read
 * up to CARRIER_REPLY_MAX bytes, and certificates are checked. A Telegram group that has a new id
 * is followed there. The text about an answer never contains a piece of a secret URL or key. */
#ifndef STAGGER_NODE_NOTIFY_SENDER_H
#define STAGGER_NODE_NOTIFY_SENDER_H

#include <czmq.h>

#include "node/notify/receiver.h"

#define CARRIER_REPLY_MAX 65536
#define CARRIER_TEXT_MAX 300

enum carried {
    CARRIED,
    CARRY_AGAIN, /* retry later: the receiver is unreachable, busy, or denies access */
    CARRY_REFUSED, /* the message is malformed or too long, or the key or URL is wrong; services answer all alike */
};

struct carrier_answer {
    enum carried carried;
    char text[CARRIER_TEXT_MAX]; /* "HTTP 404, no_service"; "" after a plain success */
    int64_t after_ms;            /* the pause that the receiver asks for, at most a day; 0: none */
};

struct carrier_config {
    zloop_t *loop;                     /* borrowed, as are the receivers */
    const struct receivers *receivers; /* none of them changes */
    const char *ca_file;               /* NULL: the system's; borrowed */
    const char *output;                /* the file for the command's output; borrowed */
    void *owner;
    /* Is called once the receiver might have the message. It can be NULL. */
    void (*leaves)(void *owner, enum message_shape shape);
    void (*done)(void *owner, enum message_shape shape, const struct carrier_answer *answer);
};

struct carrier;

struct carrier *carrier_create(const struct carrier_config *config);
/* Frees the carrier. Requests in flight are dropped without done(); a command keeps running. */
void carrier_destroy(struct carrier **carrier);

/* Starts delivering a message to the receiver of this shape, which must be idle. The message is not
 * needed afterwards. done() is never called from within this call. */
void carrier_send(struct carrier *carrier, enum message_shape shape, const struct message *message);

/* Frees the HTTP client and its connections if nothing is in flight. Must not be called from
 * done(). */
void carrier_rest(struct carrier *carrier);

/* Runs the event loop until nothing is in flight, for at most `most_ms`. It is for callers whose
 * loop is not running. */
void carrier_wait(struct carrier *carrier, int64_t most_ms);

#endif
