/* The event queue: what happens next, ties in the order in which they were put in. A binary heap. */
#ifndef STAGGER_SIM_QUEUE_H
#define STAGGER_SIM_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Who owns the queue casts its functions to this type, and back to call them. */
typedef void queue_event(void);

struct happening {
    int64_t at_ms;
    uint64_t order; /* set by queue_put(): first come, first served among equals */
    queue_event *event;
    uint64_t what; /* this and `who` are the owner's */
    uint32_t who;
};

struct queue {
    struct happening *heap;
    uint32_t count, room;
    uint64_t puts;
};

void queue_put(struct queue *queue, int64_t at_ms, queue_event *event, uint32_t who, uint64_t what);
bool queue_take(struct queue *queue, struct happening *next); /* false: empty */
void queue_clear(struct queue *queue);

/* Returns the time of the next happening, or INT64_MAX if the queue is empty. */
static inline int64_t queue_get_next_ms(const struct queue *queue)
{
    return queue->count > 0 ? queue->heap[0].at_ms : INT64_MAX;
}

/* A loop over many hosts asks for the memory of the one that is so far ahead. */
#define QUEUE_AHEAD 16

/* Asks for memory that the next event will need. Of thousands of agents little stays in a cache, and it comes while the
 * present event is handled. Nothing is read, so that it may be of no use or NULL. */
static inline void queue_ahead(const void *memory, size_t size)
{
    for (size_t at = 0; memory && at < size; at += 64)
        __builtin_prefetch((const char *)memory + at);
    if (memory && size > 0) /* it need not begin with a line of the cache */
        __builtin_prefetch((const char *)memory + size - 1);
}

#endif
