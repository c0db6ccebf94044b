/* The file DIR/messages, which stores what has been reported and what waits for delivery
 * (node/journal/code.h has its format). */
#ifndef STAGGER_NODE_NOTIFY_QUEUE_FILE_H
#define STAGGER_NODE_NOTIFY_QUEUE_FILE_H

#include "node/notify/queue.h"
#include "node/notify/reported.h"

struct queued_message {
    struct message message;
    uint32_t due;     /* a bit for each receiver that has yet to get it */
    uint32_t begun;   /* those of them that might have it, with no answer yet */
    uint32_t refused; /* those that refused it, and get the next one first; not stored */
    bool has_arrived; /* at any receiver */
};

struct queue_file {
    char name[20]; /* random, chosen when the file is created; ids are NAME-NUMBER */
    uint64_t next;
    struct reported_list told;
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
/* Returns the stored form of reported problems, as a new array. */
json_t *queue_file_describe_reported(const struct reported_list *list);
/* Adds the problems of such an array to the list. */
void queue_file_load_reported(struct reported_list *list, const json_t *array);
/* Frees all queued messages. */
void queue_file_clear(struct queue_file *file);
/* Removes and frees the queued message at the index `place`. */
void queue_file_remove_message(struct queue_file *file, uint32_t place);

#endif
