/* Measures a signing state against the chain's pace; signing_pace.h has the rules. */
#include "coord/signing_pace.h"

#include <assert.h>

#define RISING_BLOCKS 3 /* a state counts as rising for so long, or for RISING_MS */
#define RISING_MS 5000
#define BEHIND_BLOCKS 4 /* it is behind if it is later than this, and than BEHIND_MS */
#define BEHIND_MS 2000
#define LATE_BLOCKS 30 /* or if it is late for longer than this, and than LATE_MS, */
#define LATE_MS 20000
#define DRIFT_SHARE 4      /* and has lost one in so many parts of a block since it became late */
#define FAR_BLOCKS 1000000 /* a larger distance says no more, and could overflow as a time */

static int64_t compute_span_ms(int64_t blocks, int64_t block_ms, int64_t least_ms)
{
    assert(block_ms > 0);
    return blocks * block_ms > least_ms ? blocks * block_ms : least_ms;
}

/* Returns the chain's time from one height to another, which is negative for a lower one. */
static int64_t measure_distance_ms(uint64_t from, uint64_t to, int64_t block_ms)
{
    uint64_t blocks = to > from ? to - from : from - to;
    int64_t ms = (int64_t)(blocks < FAR_BLOCKS ? blocks : FAR_BLOCKS) * block_ms;
    return to > from ? ms : -ms;
}

/* Moves the due time no further than `most_ms`. No node is ahead of the chain, so a fast stretch
 * earns nothing for a slow one. */
static void set_due_time(struct signing_pace *pace, int64_t due_ms, int64_t most_ms)
{
    pace->due_ms = due_ms < most_ms ? due_ms : most_ms;
}

/* Returns whether the state falls back little by little. Its votes come too late long before it is
 * BEHIND_BLOCKS late. */
static bool is_drifting(const struct signing_pace *pace, int64_t block_ms)
{
    return pace->slip_ms > 0 &&
           pace->rose_ms - pace->level_ms > compute_span_ms(LATE_BLOCKS, block_ms, LATE_MS) &&
           pace->rose_ms - pace->due_ms - pace->slip_ms > block_ms / DRIFT_SHARE;
}

static bool is_behind(const struct signing_pace *pace, int64_t block_ms)
{
    return pace->read_ms - pace->due_ms > compute_span_ms(BEHIND_BLOCKS, block_ms, BEHIND_MS) ||
           is_drifting(pace, block_ms);
}

/* Takes note of a rise that has brought the state level with the chain. */
static void note_level(struct signing_pace *pace, int64_t block_ms)
{
    int64_t outage_ms = pace->rose_ms - pace->level_ms - block_ms;
    if ((pace->was_behind || pace->has_skipped) && outage_ms > 0)
        pace->missed_ms += outage_ms;
    pace->level_ms = pace->rose_ms;
    pace->slip_ms = 0;
    pace->was_behind = false;
}

static void note_gain(struct signing_pace *pace, int64_t block_ms)
{
    int64_t lag_ms = pace->rose_ms - pace->due_ms;
    bool gains = pace->worst_ms - lag_ms > compute_span_ms(BEHIND_BLOCKS, block_ms, BEHIND_MS);
    if (gains)
        pace->gained_ms = pace->rose_ms;
    if (gains || lag_ms > pace->worst_ms)
        pace->worst_ms = lag_ms;
}

/* A node leaves heights out when it has fetched them from its peers, and is then level with those.
 * The clock can be further, as the chain waits whenever a validator that is down should propose.
 * That explains half of the outage at most. */
static void note_rise(struct signing_pace *pace, int64_t risen_ms, int64_t at_ms, int64_t block_ms)
{
    set_due_time(pace, pace->due_ms + risen_ms, at_ms);
    if (pace->has_skipped && 2 * risen_ms >= at_ms - pace->level_ms)
        pace->due_ms = at_ms;
    pace->rose_ms = at_ms;
    int64_t lag_ms = at_ms - pace->due_ms;
    if (lag_ms <= block_ms)
        note_level(pace, block_ms);
    else if (pace->slip_ms == 0)
        pace->slip_ms = (int32_t)(lag_ms < INT32_MAX ? lag_ms : INT32_MAX);
    pace->was_behind |= is_behind(pace, block_ms);
    note_gain(pace, block_ms);
}

void signing_pace_read(struct signing_pace *pace, struct signing_reading reading, int64_t block_ms)
{
    int64_t before_ms = pace->read_ms;
    int64_t risen_ms = measure_distance_ms(pace->height, reading.height, block_ms);
    pace->read_ms = reading.read_ms;
    pace->height = reading.height;
    if (before_ms == 0) {
        pace->rose_ms = pace->due_ms = pace->level_ms = reading.written_ms;
    } else if (risen_ms > 0) {
        bool has_rested = before_ms - pace->rose_ms >= block_ms;
        pace->has_skipped = has_rested && risen_ms > reading.read_ms - before_ms + block_ms;
        note_rise(pace, risen_ms, reading.written_ms > before_ms ? reading.written_ms : before_ms,
                  block_ms);
    } else {
        pace->due_ms += risen_ms;
    }
}

void signing_pace_align(struct signing_pace *pace, uint64_t height, int64_t at_ms, int64_t block_ms)
{
    set_due_time(pace, at_ms + measure_distance_ms(height, pace->height, block_ms), pace->read_ms);
    /* The source can show that a state which seemed late was level. */
    if (pace->slip_ms > 0 && pace->rose_ms > pace->level_ms && !pace->was_behind &&
        !pace->has_skipped && pace->rose_ms - pace->due_ms <= block_ms)
        note_level(pace, block_ms);
}

void signing_pace_restart_count(struct signing_pace *pace, int64_t at_ms)
{
    pace->level_ms = at_ms;
    pace->missed_ms = 0;
    pace->was_behind = false;
}

bool signing_pace_has_risen(const struct signing_pace *pace, int64_t now_ms, int64_t block_ms)
{
    return pace->read_ms != 0 &&
           now_ms - pace->rose_ms < compute_span_ms(RISING_BLOCKS, block_ms, RISING_MS);
}

bool signing_pace_is_kept(const struct signing_pace *pace, int64_t now_ms, int64_t block_ms)
{
    return signing_pace_has_risen(pace, now_ms, block_ms) && !pace->has_skipped &&
           !is_behind(pace, block_ms);
}

bool signing_pace_gains(const struct signing_pace *pace, int64_t now_ms, int64_t block_ms)
{
    return signing_pace_has_risen(pace, now_ms, block_ms) && pace->gained_ms == pace->rose_ms;
}

uint64_t signing_pace_count_misses(const struct signing_pace *pace, int64_t now_ms,
                                   int64_t block_ms)
{
    int64_t ms = pace->missed_ms;
    if (!signing_pace_is_kept(pace, now_ms, block_ms) && now_ms > pace->level_ms)
        ms += now_ms - pace->level_ms;
    return (uint64_t)(ms / block_ms);
}
