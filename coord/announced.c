/* Decides whether the old version can start near an announced height; announced.h has the terms. */
#include "coord/announced.h"

#include <assert.h>

static constexpr uint64_t WITNESS_BLOCKS = 10;
static constexpr uint64_t UNSEEN_BLOCKS = 3; /* that can be under way at the moment of an answer */
static constexpr int64_t CATCHING_UP_MS = 2; /* the busy pace of a node that catches up */
static constexpr int64_t WITNESS_MS = 30'000;
static constexpr int64_t STORED_MOST_MS = 600'000;
static constexpr int64_t STORED_LEAST_MS = 5000;
static constexpr int64_t STORED_SHARE = 32; /* of the time until the height, at the busy pace */

static bool is_far_below(uint64_t block, uint64_t blocks, uint64_t height)
{
    return block < height && blocks < height - block;
}

/* Returns whether twice this pace does not lead from the block to the height in that time. A time
 * below zero comes from a clock that was set back, and shows nothing. */
static bool is_out_of_reach(uint64_t block, int64_t time_ms, int64_t pace_ms, uint64_t height)
{
    if (block == 0 || time_ms < 0 || pace_ms <= 0)
        return false;
    return is_far_below(block, 2 * (uint64_t)time_ms / (uint64_t)pace_ms + UNSEEN_BLOCKS, height);
}

static bool has_halted(const struct announced_facts *facts)
{
    return facts->has_halted;
}

static bool is_unarmed(const struct announced_facts *facts)
{
    return facts->armed_height == 0;
}

static bool is_start_harmless(const struct announced_facts *facts)
{
    return facts->stays_at_height;
}

static bool was_cleared(const struct announced_facts *facts)
{
    return facts->is_cleared;
}

/* A witness that lags behind a different source says nothing about the chain. */
static bool is_witness_below(const struct announced_facts *facts)
{
    const uint64_t highest = facts->head > facts->witnessed ? facts->head : facts->witnessed;
    return facts->witnessed > 0 && is_far_below(highest, WITNESS_BLOCKS, facts->armed_height);
}

static bool was_stopped_below(const struct announced_facts *facts)
{
    const bool is_paced = !facts->stop.was_catching_up && facts->last.busy_ms > 0;
    return is_out_of_reach(facts->stop.height, facts->stop.until_ms,
                           is_paced ? facts->last.busy_ms : CATCHING_UP_MS, facts->armed_height);
}

static bool is_chain_below(const struct announced_facts *facts)
{
    const struct announced_block *last = &facts->last;
    return is_far_below(facts->head, UNSEEN_BLOCKS, facts->armed_height) &&
           is_out_of_reach(last->height, facts->now_ms - last->made_ms, last->busy_ms,
                           facts->armed_height);
}

static bool can_witness_answer(const struct announced_facts *facts)
{
    return facts->has_witness && facts->down_ms < WITNESS_MS;
}

static bool holds_always(const struct announced_facts *)
{
    return true;
}

/* "The old version after an announced height" in HOST.md says the same in words. */
/* clang-format off */
static const struct {
    bool (*holds)(const struct announced_facts *facts);
    enum announced_answer answer;
} table[ANNOUNCED_REASON_COUNT] = {
    [ANNOUNCED_HAS_HALTED] =        {has_halted,         ANNOUNCED_SWITCH},
    [ANNOUNCED_NOT_ARMED] =         {is_unarmed,         ANNOUNCED_START},
    [ANNOUNCED_START_IS_HARMLESS] = {is_start_harmless,  ANNOUNCED_START},
    [ANNOUNCED_WAS_CLEARED] =       {was_cleared,        ANNOUNCED_START},
    [ANNOUNCED_WITNESS_IS_BELOW] =  {is_witness_below,   ANNOUNCED_START},
    [ANNOUNCED_STOPPED_BELOW] =     {was_stopped_below,  ANNOUNCED_START},
    [ANNOUNCED_OUT_OF_REACH] =      {is_chain_below,     ANNOUNCED_START},
    [ANNOUNCED_WITNESS_IS_ASKED] =  {can_witness_answer, ANNOUNCED_WAIT},
    [ANNOUNCED_NO_EVIDENCE] =       {holds_always,       ANNOUNCED_PAGE},
};
/* clang-format on */

struct announced_verdict announced_judge_start(const struct announced_facts *facts)
{
    enum announced_reason reason = ANNOUNCED_HAS_HALTED;
    while (!table[reason].holds(facts))
        reason++;
    assert(reason < ANNOUNCED_REASON_COUNT);
    return (struct announced_verdict){table[reason].answer, reason};
}

bool announced_is_block_outdated(struct announced_block stored, struct announced_block last,
                                 uint64_t height)
{
    if (last.height == 0 || last.busy_ms <= 0 || last.height >= height)
        return false;
    const int64_t gained_ms = last.made_ms - stored.made_ms;
    if (stored.height == 0 || gained_ms < 0 || gained_ms >= STORED_MOST_MS)
        return true;
    return gained_ms >= STORED_LEAST_MS &&
           (uint64_t)(gained_ms * STORED_SHARE / last.busy_ms) >= height - last.height;
}
