/* The rule of missed blocks (invariant `misses-page`). All other alerts explain a symptom, and each
 * waits until its own symptom has lasted. A node whose symptoms take turns escapes them all. This
 * rule reads only the blocks, and which of them planned work has missed.
 *
 * Its window is the latest 20 blocks that count, or those of two minutes if they are more. A block
 * does not count if the validator was out of the set, or if planned work has missed it. A pause of
 * the chain counts as ten seconds at most, so the time is that of block production.
 *
 *            over half are missed, and those span a minute
 *     FEW --------------------------------------------------+
 *      ^                                                    |
 *      +---- it signs ----------------- IN_A_ROW <----------+ in one run that still lasts
 *      |                                                    |
 *      +---- under a quarter are ------ RECURRING <---------+ in several runs
 *
 *   X1 blocks that were not seen change nothing, and neither does the passing of time.
 *   X2 a single run that has ended is over.
 *   X3 after 20 blocks out of the set, the earlier ones are forgotten.
 *   X4 next to the longest run, two missed blocks or under a tenth of the window are no further run.
 *      Healthy validators miss so many, above all just after their return.
 *
 * Example: blocks take a second, and a node stalls for 35 seconds in every 43. The answer is
 * RECURRING 69 seconds after the first stall has begun, and until 90 seconds after the last one.
 *
 * Memory: the caller owns `struct misses`, which starts as zero. */
#ifndef STAGGER_COORD_MISSES_H
#define STAGGER_COORD_MISSES_H

#include "coord/units.h"

#define MISSES_BLOCKS_KEPT 2048 /* two minutes of blocks that take 60 ms */

/* What a final commit shows of the validator. */
enum misses_vote {
    MISSES_VOTED, /* for the block or for nil, as the chain counts it */
    MISSES_ABSENT,
    MISSES_PLANNED, /* it is absent because of planned work that is within its time */
    MISSES_OUT_OF_SET,
};

enum misses_answer { MISSES_FEW, MISSES_IN_A_ROW, MISSES_RECURRING };

struct misses_block {
    struct height height; /* of the block that contains the commit */
    struct instant time;  /* of its header */
    enum misses_vote vote;
};

/* The sums of the window. */
struct misses_tally {
    uint32_t blocks, missed;
    uint32_t longest_run, latest_run; /* in missed blocks; the latter is 0 after a vote */
    int64_t span_ms;                  /* from the first missed block to the last */
    bool is_full;                     /* enough blocks are known for a whole window */
};

struct misses {
    /* A caller that has stored MISSES_RECURRING can set it again before the first block. */
    enum misses_answer answer;
    struct misses_tally tally;
    struct misses_block latest;
    uint64_t taken;          /* how many blocks; `kept` is a ring of the latest ones */
    uint32_t blocks_outside; /* of the set, in a row up to the latest one */
    struct misses_entry {
        uint16_t gap_ms; /* since the previous block */
        uint8_t vote;
    } kept[MISSES_BLOCKS_KEPT];
};

/* Returns whether a block comes after the latest one that was taken. Heights can start lower again
 * when a network restarts, but times only rise. */
bool misses_is_block_new(const struct misses *misses, struct height height, struct instant time);

/* Takes a block unless it is known, and updates the tally and the answer. */
void misses_take_block(struct misses *misses, struct misses_block block);

/* Returns whether at least a quarter of the window is missed. */
bool misses_are_frequent(const struct misses *misses);

/* Returns whether under a fifth of the latest 200 blocks that count are missed. Chance takes a
 * validator that misses a tenth far beyond that in one window, but not in so many blocks. It is
 * false if none is known. */
bool misses_are_sparse(const struct misses *misses);

/* Returns whether the validator has voted in each of the latest 10 blocks, and in all of the last
 * half minute. Three blocks are enough after what was mainly one outage: without the longest run,
 * under a quarter of the window is missed. That does not change the answer. */
bool misses_have_ceased(const struct misses *misses);

/* Returns how far before the latest block one has to look for a further run (X4), apart from a run
 * that still lasts. If the known blocks have none, it returns the time that they span. */
int64_t misses_measure_earlier_run_ms(const struct misses *misses);

/* Returns how many of the blocks above `height` lack the validator's vote, with those of planned
 * work. The chain counts all of them towards jail. */
uint32_t misses_count_above(const struct misses *misses, struct height height);

#endif
