/* Tells whether something has happened a short time ago. Stalls count as time here; stall.h measures
 * without them. */
#ifndef STAGGER_NODE_BASE_RECENT_H
#define STAGGER_NODE_BASE_RECENT_H

#include <czmq.h>
#include <stdbool.h>

/* Returns whether the zclock_mono() time `at_ms` is set, and less than `span_ms` ago. */
static inline bool is_recent(int64_t at_ms, int64_t span_ms)
{
    return at_ms != 0 && zclock_mono() - at_ms < span_ms;
}

#endif
