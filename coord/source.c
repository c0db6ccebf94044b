/* Decides whether a source is a witness of the present; source.h has the rules. */
#include "coord/source.h"

#include <assert.h>

static int64_t compute_span_ms(int64_t pace_ms, int64_t least_ms)
{
    int64_t ms = SOURCE_BEHIND_BLOCKS * pace_ms;
    return ms > least_ms ? ms : least_ms;
}

/* Returns whether `one` is so much newer than `other` that they cannot be level. */
static bool is_ahead_of(const struct sources *all, struct instant one, struct instant other)
{
    if (one.ms > all->now.ms)
        one = all->now;
    return one.ms - other.ms >= compute_span_ms(all->pace_ms, SOURCE_BEHIND_MS);
}

bool source_is_behind(const struct sources *all, uint32_t source)
{
    assert(source < all->count);
    for (uint32_t other = 0; other < all->count; other++)
        if (is_ahead_of(all, all->shown[other], all->shown[source]))
            return true;
    return false;
}

bool source_is_block_recent(struct instant time, struct instant now, int64_t pace_ms)
{
    return now.ms - time.ms < compute_span_ms(pace_ms, SOURCE_RECENT_MS);
}

static bool has_level_source(const struct sources *all, uint32_t source)
{
    for (uint32_t other = 0; other < all->count; other++)
        if (other != source && all->shown[other].ms != 0 &&
            !is_ahead_of(all, all->shown[source], all->shown[other]))
            return true;
    return false;
}

/* An old block has two explanations: the chain has halted, or this source is stuck. One source
 * cannot tell them apart, and taking a stuck one's word would excuse a validator that is missing
 * blocks. So an old block counts only if a second source has stopped at about the same time, and
 * none has got further. */
bool source_is_witness(const struct sources *all, uint32_t source)
{
    assert(source < all->count);
    struct instant shown = all->shown[source];
    if (shown.ms == 0 || source_is_behind(all, source))
        return false;
    return source_is_block_recent(shown, all->now, all->pace_ms) || has_level_source(all, source);
}
