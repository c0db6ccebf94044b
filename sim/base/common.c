/* Implements the clock and allocation helpers of the simulator and the devnet. */
#include "sim/base/common.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/base/array.h"

int64_t clock_ns(void)
{
    struct timespec now = {0, 0};
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

void *array_new(size_t count, size_t size)
{
    void *array = calloc(count + 1, size);
    assert(array);
    return array;
}

void *memory_take(struct memory *m, size_t count, size_t size)
{
    m->arrays = list_room(m->arrays, m->count, &m->room, sizeof *m->arrays);
    return m->arrays[m->count++] = array_new(count, size);
}

void memory_clear(struct memory *m)
{
    while (m->count > 0)
        free(m->arrays[--m->count]);
    free(m->arrays);
    *m = (struct memory){0};
}

void *list_room(void *list, uint32_t count, uint32_t *room, size_t size)
{
    return array_grow_if_full(list, count, room, size);
}
