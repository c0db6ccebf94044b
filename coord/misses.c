/* Decides whether the validator misses most blocks; misses.h has the rule. */
#include "coord/misses.h"

#include <assert.h>

#define CEASED_BLOCKS 10
#define CEASED_RUN_BLOCKS 3
#define CEASED_MS 30000
#define WINDOW_BLOCKS 20
#define WINDOW_MS 120000
#define SPAN_MS 60000
#define GAP_MAX_MS 10000
#define LONG_BLOCKS 200
#define STRAY_BLOCKS 2
#define STRAY_SHARE 10

static uint64_t count_kept_blocks(const struct misses *misses)
{
    return misses->taken < MISSES_BLOCKS_KEPT ? misses->taken : MISSES_BLOCKS_KEPT;
}

/* Returns the entry of the block that came `back` blocks before the latest one. */
static struct misses_entry get_entry(const struct misses *misses, uint64_t back)
{
    assert(back < count_kept_blocks(misses));
    return misses->kept[(misses->taken - 1 - back) % MISSES_BLOCKS_KEPT];
}

/* Sums up the window, from the latest block backwards. */
static struct misses_tally tally_window(const struct misses *misses)
{
    struct misses_tally tally = {.blocks = 0};
    int64_t age_ms = 0, last_miss_age_ms = 0;
    uint32_t run = 0;
    for (uint64_t back = 0; back < count_kept_blocks(misses) && !tally.is_full; back++) {
        const struct misses_entry entry = get_entry(misses, back);
        bool is_missed = entry.vote == MISSES_ABSENT;
        if (!is_missed && entry.vote != MISSES_VOTED)
            continue;
        run = is_missed ? run + 1 : 0;
        if (run == ++tally.blocks)
            tally.latest_run = run;
        if (run > tally.longest_run)
            tally.longest_run = run;
        if (is_missed && tally.missed++ == 0)
            last_miss_age_ms = age_ms;
        if (is_missed)
            tally.span_ms = age_ms - last_miss_age_ms;
        age_ms += entry.gap_ms;
        tally.is_full = (tally.blocks >= WINDOW_BLOCKS && age_ms >= WINDOW_MS) ||
                        tally.blocks == MISSES_BLOCKS_KEPT;
    }
    return tally;
}

static bool is_further_run(const struct misses_tally *tally, uint32_t missed)
{
    return missed > STRAY_BLOCKS && missed * STRAY_SHARE >= tally->blocks;
}

static enum misses_answer decide_answer(const struct misses *misses)
{
    const struct misses_tally *tally = &misses->tally;
    if (misses->answer == MISSES_RECURRING && (!tally->is_full || misses_are_frequent(misses)))
        return MISSES_RECURRING;
    if (2 * tally->missed <= tally->blocks || 2 * tally->missed <= WINDOW_BLOCKS ||
        tally->span_ms < SPAN_MS)
        return MISSES_FEW;
    if (is_further_run(tally, tally->missed - tally->longest_run))
        return MISSES_RECURRING;
    return tally->latest_run == tally->longest_run ? MISSES_IN_A_ROW : MISSES_FEW;
}

/* Returns the time of block production between the latest block and one at `time`. */
static uint16_t measure_gap_ms(const struct misses *misses, struct instant time)
{
    int64_t gap_ms = instant_since(time, misses->latest.time);
    if (misses->latest.height.n == 0 || gap_ms < 0)
        return 0;
    return (uint16_t)(gap_ms < GAP_MAX_MS ? gap_ms : GAP_MAX_MS);
}

bool misses_is_block_new(const struct misses *misses, struct height height, struct instant time)
{
    return height.n > misses->latest.height.n || time.ms > misses->latest.time.ms;
}

void misses_take_block(struct misses *misses, struct misses_block block)
{
    if (!misses_is_block_new(misses, block.height, block.time))
        return;
    misses->kept[misses->taken++ % MISSES_BLOCKS_KEPT] =
        (struct misses_entry){measure_gap_ms(misses, block.time), (uint8_t)block.vote};
    misses->latest = block;
    misses->blocks_outside = block.vote == MISSES_OUT_OF_SET ? misses->blocks_outside + 1 : 0;
    if (misses->blocks_outside >= WINDOW_BLOCKS) {
        misses->taken = 0;
        misses->answer = MISSES_FEW;
    }
    misses->tally = tally_window(misses);
    misses->answer = decide_answer(misses);
}

bool misses_are_frequent(const struct misses *misses)
{
    return misses->tally.missed > 0 && 4 * misses->tally.missed >= misses->tally.blocks;
}

bool misses_are_sparse(const struct misses *misses)
{
    uint32_t blocks = 0, missed = 0;
    for (uint64_t back = 0; back < count_kept_blocks(misses) && blocks < LONG_BLOCKS; back++) {
        uint8_t vote = get_entry(misses, back).vote;
        blocks += vote == MISSES_VOTED || vote == MISSES_ABSENT;
        missed += vote == MISSES_ABSENT;
    }
    return 5 * missed < blocks;
}

/* Returns how many blocks the window's last run of missed ones has. */
static uint32_t measure_last_run(const struct misses *misses)
{
    uint32_t run = 0;
    for (uint64_t back = 0; back < count_kept_blocks(misses) && run < misses->tally.missed;
         back++) {
        const uint8_t vote = get_entry(misses, back).vote;
        if (vote == MISSES_VOTED && run > 0)
            break;
        run += vote == MISSES_ABSENT;
    }
    return run;
}

bool misses_have_ceased(const struct misses *misses)
{
    const struct misses_tally *tally = &misses->tally;
    const uint32_t last_run = measure_last_run(misses);
    const bool is_one_outage = last_run > 0 && last_run == tally->longest_run &&
                               4 * (tally->missed - last_run) < tally->blocks;
    int64_t span_ms = 0;
    for (uint64_t back = 0; back < count_kept_blocks(misses); back++) {
        const struct misses_entry entry = get_entry(misses, back);
        if (entry.vote != MISSES_VOTED)
            return false;
        span_ms += entry.gap_ms;
        if (is_one_outage ? back + 1 >= CEASED_RUN_BLOCKS
                          : back + 1 >= CEASED_BLOCKS && span_ms >= CEASED_MS)
            return true;
    }
    return false;
}

int64_t misses_measure_earlier_run_ms(const struct misses *misses)
{
    int64_t age_ms = 0;
    uint32_t missed = 0;
    bool has_voted = false;
    for (uint64_t back = 0; back < count_kept_blocks(misses); back++) {
        const struct misses_entry entry = get_entry(misses, back);
        has_voted |= entry.vote == MISSES_VOTED;
        missed += has_voted && entry.vote == MISSES_ABSENT;
        if (is_further_run(&misses->tally, missed))
            break;
        age_ms += entry.gap_ms;
    }
    return age_ms;
}

uint32_t misses_count_above(const struct misses *misses, struct height height)
{
    uint64_t blocks = height_before(misses->latest.height, height.n).n;
    uint32_t count = 0;
    for (uint64_t back = 0; back < blocks && back < count_kept_blocks(misses); back++) {
        uint8_t vote = get_entry(misses, back).vote;
        count += vote == MISSES_ABSENT || vote == MISSES_PLANNED;
    }
    return count;
}
