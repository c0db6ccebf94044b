/* Small helpers for all parts of the simulator and the devnet: a clock and allocation. A
 * failed allocation aborts the program. */
#ifndef STAGGER_SIM_BASE_COMMON_H
#define STAGGER_SIM_BASE_COMMON_H

#include <stddef.h>

#include "coord/view.h"

/* Returns the time of the monotonic clock in nanoseconds. */
int64_t clock_ns(void);

/* Allocates a zeroed array of count + 1 elements, which the caller frees. Aborts if memory runs
 * out. */
void *array_new(size_t count, size_t size);

/* A pool of arrays that are freed together. */
struct memory {
    void **arrays;
    uint32_t count, room;
};

/* Allocates a zeroed array like array_new(), which memory_clear() frees. */
void *memory_take(struct memory *memory, size_t count, size_t size);

/* Frees every array that memory_take() has allocated from this pool. */
void memory_clear(struct memory *memory);

/* Grows a list of `count` elements if it is full, and returns it with space for one more. *room is
 * its capacity in elements, 0 for a NULL list. */
void *list_room(void *list, uint32_t count, uint32_t *room, size_t size);

#endif
