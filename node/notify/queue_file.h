/* The file DIR/messages, which stores what has been reported and what waits for delivery
 * (node/journal/code.h has its format). Only the queue uses it. */
#ifndef STAGGER_NODE_NOTIFY_QUEUE_FILE_H
#define STAGGER_NODE_NOTIFY_QUEUE_FILE_H

#include "node/notify/queue.h"

#define REPORTED_MAX 32

/* A concern that has been reported and is not over. */
struct reported_concern {
    enum message_kind kind;
    enum message_level level; /* the highest that was reported, and that still stands */
    bool once, is_outage;
    bool is_over;       /* it has been gone for long enough; not stored */
    uint32_t sent_to;   /* a bit for each receiver that has got its alert, or will get it */
    int64_t relapse_ms; /* that of its concern; not stored */
    int64_t calm_ms;    /* since when nothing is left of its outage, or 0; not stored */
    int64_t worse_ms;   /* since when its level is higher; 0: it is not; not stored */
    int64_t gone_ms;    /* since when it is absent; 0: it is present; not stored */
    char id[MESSAGE_ID_MAX];
    char about[PROBLEM_ABOUT_MAX];
    /* These are of the problem that was sent last. */
    enum problem_code code;
    uint32_t stage;
    char subject[PROBLEM_SUBJECT_MAX];
};

struct queued_message {
    struct message message;
    uint32_t due;      /* a bit for each receiver that has yet to get it */
    uint32_t begun;    /* those of them that might have it, with no answer yet */
    uint32_t refused;  /* those that refused it, and get the next one first; not stored */
    bool has_arrived;  /* at any receiver */
    bool is_all_clear; /* an end that says or suggests that the validator signs */
};

struct queue_file {
    char name[20]; /* random, chosen when the file is created; ids are NAME-NUMBER */
    uint64_t next;
    struct reported_concern reported[REPORTED_MAX];
    uint32_t reported_count;
    struct queued_message *queue[MESSAGE_QUEUE_MAX]; /* owned, the oldest first */
    uint32_t count;
};

/* Loads the file, or starts an empty one if it is missing. If it cannot be read, it also starts an
 * empty one, but returns false with a fault. */
MUST_CHECK bool queue_file_read(struct queue_file *file, const char *dir, struct fault *fault);
/* Saves the queued messages and the reported problems as JSON in the file "messages" in `dir`. */
MUST_CHECK bool queue_file_write(const struct queue_file *file, const char *dir,
                                 struct fault *fault);
/* Returns a new object with the code, subject and stage of a reported problem. */
json_t *queue_file_describe_problem(const struct reported_concern *reported);
/* Frees all queued messages. */
void queue_file_clear(struct queue_file *file);
/* Removes and frees the queued message at the index `place`. */
void queue_file_remove_message(struct queue_file *file, uint32_t place);

#endif
