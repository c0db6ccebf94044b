/* A share of the voting power, as every output has it. */
#ifndef STAGGER_NODE_BASE_SHARE_H
#define STAGGER_NODE_BASE_SHARE_H

#include <stdint.h>

/* Returns the share in percent. It is rounded down to a tenth, so that less than two thirds never
 * looks like enough. */
static inline double share_compute_percent(int64_t power, int64_t total)
{
    int64_t tenths = total > 0 ? (int64_t)(1000.0L * (long double)power / (long double)total) : 0;
    return (double)tenths / 10;
}

#endif
