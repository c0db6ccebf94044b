/* Passes bytes between two threads (relay.h). */
#include "node/snapshot/relay.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

/* Together they hold one of lz4's largest blocks, so that no thread waits for the end of one. */
static constexpr size_t SLOTS = 16;
static constexpr size_t SLOT_BYTES = (size_t)256 << 10;

struct relay {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    size_t written, read; /* slots, since the beginning */
    bool is_closed, is_left;
    size_t sizes[SLOTS];
    size_t filled;    /* the writer's own: of its present slot */
    bool is_borrowed; /* the reader's own: it has the slot `read` */
    char slots[SLOTS][SLOT_BYTES];
};

struct relay *relay_create(void)
{
    struct relay *relay = calloc(1, sizeof *relay);
    assert(relay);
    pthread_mutex_init(&relay->lock, nullptr);
    pthread_cond_init(&relay->changed, nullptr);
    return relay;
}

void relay_destroy(struct relay *relay)
{
    pthread_cond_destroy(&relay->changed);
    pthread_mutex_destroy(&relay->lock);
    free(relay);
}

static void unlock_and_wake(struct relay *relay)
{
    pthread_mutex_unlock(&relay->lock);
    pthread_cond_signal(&relay->changed);
}

char *relay_get_room(struct relay *relay, size_t *size)
{
    pthread_mutex_lock(&relay->lock);
    while (relay->written - relay->read == SLOTS && !relay->is_left)
        pthread_cond_wait(&relay->changed, &relay->lock);
    const bool is_left = relay->is_left;
    pthread_mutex_unlock(&relay->lock);
    *size = SLOT_BYTES - relay->filled;
    return is_left ? nullptr : relay->slots[relay->written % SLOTS] + relay->filled;
}

static void hand_over_slot(struct relay *relay, bool is_last)
{
    pthread_mutex_lock(&relay->lock);
    if (relay->filled > 0)
        relay->sizes[relay->written++ % SLOTS] = relay->filled;
    relay->filled = 0;
    relay->is_closed = is_last;
    unlock_and_wake(relay);
}

void relay_commit(struct relay *relay, size_t size)
{
    relay->filled += size;
    assert(relay->filled <= SLOT_BYTES);
    if (relay->filled == SLOT_BYTES)
        hand_over_slot(relay, false);
}

void relay_close(struct relay *relay)
{
    hand_over_slot(relay, true);
}

size_t relay_take(struct relay *relay, const void **bytes)
{
    pthread_mutex_lock(&relay->lock);
    relay->read += relay->is_borrowed;
    while (relay->read == relay->written && !relay->is_closed)
        pthread_cond_wait(&relay->changed, &relay->lock);
    relay->is_borrowed = relay->read < relay->written;
    const size_t size = relay->is_borrowed ? relay->sizes[relay->read % SLOTS] : 0;
    *bytes = relay->slots[relay->read % SLOTS];
    unlock_and_wake(relay);
    return size;
}

void relay_leave(struct relay *relay)
{
    pthread_mutex_lock(&relay->lock);
    relay->is_left = true;
    unlock_and_wake(relay);
}
