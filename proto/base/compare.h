/* Comparators for qsort() that put integers in ascending order. They also sort structs by their
 * first field, if that has the type. */
#ifndef STAGGER_PROTO_BASE_COMPARE_H
#define STAGGER_PROTO_BASE_COMPARE_H

#include <stdint.h>

static inline int compare_int64(const void *one, const void *other)
{
    const int64_t *a = one, *b = other;
    return (*a > *b) - (*a < *b);
}

static inline int compare_uint64(const void *one, const void *other)
{
    const uint64_t *a = one, *b = other;
    return (*a > *b) - (*a < *b);
}

#endif
