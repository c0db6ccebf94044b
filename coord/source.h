/* How old is what a node has said of the chain? This is the one place that answers it (invariant
 * `fresh-evidence`).
 *
 * A node that is stuck, cut off or left on an old chain keeps answering. Its blocks are real, but
 * it knows nothing of the present. So sources are compared by the times of their latest blocks.
 * Heights cannot serve: they begin again after a fork.
 *
 *     12:00:00    12:00:30                 blocks take 6 s
 *        A           B C                   A is behind. B and C are level, so each is a witness, even if the chain has halted.
 *        A           B                     B stands alone: it is a witness only while its block is recent.
 *
 * A source that is no witness can still serve old blocks, and show a signature. It excuses nothing,
 * ends no wait, and replaces no other source. */
#ifndef STAGGER_COORD_SOURCE_H
#define STAGGER_COORD_SOURCE_H

#include "coord/units.h"

#define SOURCE_BEHIND_BLOCKS 5
#define SOURCE_BEHIND_MS 5000  /* on a fast chain, since sources are not asked at one moment */
#define SOURCE_RECENT_MS 20000 /* the same, since clocks differ too */
/* after so long, what a different agent has said of itself no longer counts */
#define SOURCE_SILENT_MS 300000

/* The sources that can be compared, and the present. */
struct sources {
    const struct instant *shown; /* the time in each one's latest block; 0: it has shown none */
    uint32_t count;
    struct instant now;
    int64_t pace_ms; /* the usual time between two blocks */
};

/* Returns whether a different source shows a block that is five block times newer. A time in the
 * future counts as the present, so that one wrong source cannot put all others behind. */
bool source_is_behind(const struct sources *all, uint32_t source);

/* Returns whether a block with this time can be the latest one of a chain that moves. */
bool source_is_block_recent(struct instant time, struct instant now, int64_t pace_ms);

/* Returns whether the source shows the chain as it is now: it is not behind, and its block is
 * recent or a different source is level with it. */
bool source_is_witness(const struct sources *all, uint32_t source);

/* Returns whether an agent that was last heard so long ago no longer counts as being there. */
static inline bool source_is_silent(int64_t unheard_ms)
{
    return unheard_ms >= SOURCE_SILENT_MS;
}

#endif
