/* Chooses the moment of an arming without a turn; arming.h has the rules. */
#include "coord/arming.h"

#include <assert.h>

static constexpr int64_t HOUR_MS = 3'600'000;

/* The last moment comes earlier if there was more time, which leaves room for a slow host. */
static constexpr uint64_t LAST_BLOCKS = 8;
static constexpr int64_t LAST_LEAST_MS = 5000;
static constexpr int64_t LAST_MOST_MS = 300'000;
static constexpr int64_t LAST_SHARE = 8; /* of the time that was waited */
static constexpr int64_t HOOK_SHARE = 4; /* the same, for a hook */

/* In a large set several validators share a slot. They are ordered by power, so each further one
 * adds little. */
static constexpr uint32_t SLOTS_MAX = 32;
static constexpr uint64_t SLOT_LEAST_BLOCKS = 4;
static constexpr uint64_t SLOT_MOST_BLOCKS = 32;
static constexpr uint64_t RESTING_SLOT_MS = 60'000;

static int64_t measure_left_ms(const struct arming_facts *facts)
{
    const uint64_t most_blocks = (uint64_t)(INT64_MAX / facts->block_ms);
    return facts->blocks_left < most_blocks ? (int64_t)facts->blocks_left * facts->block_ms
                                            : INT64_MAX;
}

static bool is_last_moment(const struct arming_facts *facts)
{
    int64_t margin_ms = facts->waited_ms / LAST_SHARE;
    if (margin_ms < LAST_LEAST_MS)
        margin_ms = LAST_LEAST_MS;
    if (margin_ms > LAST_MOST_MS)
        margin_ms = LAST_MOST_MS;
    const int64_t most_for_hook_ms = facts->waited_ms / HOOK_SHARE;
    margin_ms += facts->hook_ms < most_for_hook_ms ? facts->hook_ms : most_for_hook_ms;
    return facts->blocks_left <= LAST_BLOCKS || measure_left_ms(facts) <= margin_ms;
}

static bool can_turn_come(const struct arming_facts *facts)
{
    const int64_t left_ms = measure_left_ms(facts);
    if (facts->is_in_turn)
        return true;
    if (left_ms > HOUR_MS)
        return facts->is_held || !facts->gets_no_turn;
    return !facts->gets_no_turn && left_ms > facts->waited_ms;
}

/* Returns the length with which all slots fit into the present halving of the distance. */
static uint64_t choose_slot_blocks(uint64_t blocks_left, uint32_t slots)
{
    uint64_t halving = 1;
    while (halving <= blocks_left / 2)
        halving *= 2;
    uint64_t length = SLOT_LEAST_BLOCKS;
    while (length < SLOT_MOST_BLOCKS && 2 * length * slots <= halving)
        length *= 2;
    return length;
}

static bool is_own_slot_open(const struct arming_facts *facts)
{
    const uint32_t slots = facts->count < SLOTS_MAX ? facts->count : SLOTS_MAX;
    if (slots == 0)
        return false;
    const bool rests = facts->resting_clock_ms > 0;
    const uint64_t length = rests ? RESTING_SLOT_MS : choose_slot_blocks(facts->blocks_left, slots);
    const uint64_t rotation = length * slots;
    const uint64_t position = rests ? (uint64_t)facts->resting_clock_ms % rotation
                                    : rotation - 1 - facts->blocks_left % rotation;
    return position / length == facts->place % slots && position % length < length / 4;
}

enum arming_moment arming_judge_moment(const struct arming_facts *facts)
{
    assert(facts->block_ms > 0 && facts->waited_ms >= 0 && facts->hook_ms >= 0);
    if (is_last_moment(facts))
        return ARMING_LAST_MOMENT;
    if (can_turn_come(facts))
        return ARMING_AWAITS_TURN;
    return is_own_slot_open(facts) ? ARMING_IN_SLOT : ARMING_AWAITS_SLOT;
}
