/* Grows an array to which elements are appended. */
#ifndef STAGGER_PROTO_BASE_ARRAY_H
#define STAGGER_PROTO_BASE_ARRAY_H

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>

/* Returns the array of `count` elements, reallocated if needed so that it holds one more. *room is
 * its capacity in elements, and 0 for NULL. */
static inline void *array_grow_if_full(void *array, uint32_t count, uint32_t *room, size_t size)
{
    if (count < *room)
        return array;
    *room = *room ? 2 * *room : 64;
    array = realloc(array, *room * size);
    assert(array);
    return array;
}

#endif
