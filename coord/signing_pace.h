/* Does a node's signing state keep the chain's pace? That is all that can be seen of a node whose
 * RPC is silent, and a rise alone proves nothing: a node that lags signs each old height that it
 * reaches, and all those votes come too late.
 *
 *     the chain, by its measured pace    1 2 3 4 5 6 7 8 9 10 11 12
 *     a node that keeps it               1 2 3 4 5 6 7 8 9 10 11 12    misses nothing
 *     one that was down                  1 2 . . . 6 7 8 9 10 11 12    has missed three blocks
 *     one at half the pace               1 . 2 . 3 . 4 . 5 .  6  .     misses all of them
 *
 * The state is level while it is at most one block late, and behind once it is four blocks late.
 * Between the two, a slow round can be the cause. But that loses its time at once, so a state that
 * is late for 30 blocks and has lost further ground is behind too. Every block since it was last
 * level then counts as missed. A chain that has slowed down looks just the same, until a source
 * shows its height (invariants `never-jailed` and `undone-on-evidence`).
 *
 * All times are of one monotonic clock, and `block_ms` is the chain's pace by its blocks.
 */
#ifndef STAGGER_COORD_SIGNING_PACE_H
#define STAGGER_COORD_SIGNING_PACE_H

#include "coord/units.h"

/* It starts as zero. */
struct signing_pace {
    uint64_t height;
    int64_t read_ms;   /* when that was read; 0: never */
    int64_t rose_ms;   /* when it last rose */
    int64_t due_ms;    /* when the chain has had that height */
    int64_t level_ms;  /* when it was last level */
    int64_t missed_ms; /* for which it has missed blocks before that, since the last counted one */
    int64_t worst_ms;  /* its largest lag since it has last gained on the chain */
    int64_t gained_ms; /* when it has last done so; 0: never */
    bool was_behind;   /* since it was last level */
    bool has_skipped;  /* its latest rise has left heights out */
    int32_t slip_ms;   /* its lag at the first rise that was not level; 0: it is level */
};

/* One look at the signing state. */
struct signing_reading {
    uint64_t height;
    int64_t written_ms, read_ms;
};

/* Takes a reading. The first one counts as level, until signing_pace_align() shows better. */
void signing_pace_read(struct signing_pace *pace, struct signing_reading reading, int64_t block_ms);

/* Takes a source's word that the chain has reached `height` at `at_ms`. */
void signing_pace_align(struct signing_pace *pace, uint64_t height, int64_t at_ms,
                        int64_t block_ms);

/* Forgets the misses before `at_ms`, since the blocks up to then are counted one by one. */
void signing_pace_restart_count(struct signing_pace *pace, int64_t at_ms);

/* Returns whether the state has risen within the time of a few blocks, however far behind it is. */
bool signing_pace_has_risen(const struct signing_pace *pace, int64_t now_ms, int64_t block_ms);

/* Returns whether the state rises height by height, and is not behind. */
bool signing_pace_is_kept(const struct signing_pace *pace, int64_t now_ms, int64_t block_ms);

/* Returns whether the state has just come clearly closer to the chain. Such a node misses blocks,
 * but makes progress. */
bool signing_pace_gains(const struct signing_pace *pace, int64_t now_ms, int64_t block_ms);

/* Returns how many blocks count as missed since the count was restarted. */
uint64_t signing_pace_count_misses(const struct signing_pace *pace, int64_t now_ms,
                                   int64_t block_ms);

#endif
