/* Checks the moments of an arming without a turn. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/arming.h"

static constexpr int64_t BLOCK_MS = 6000;
static constexpr uint64_t HOUR_BLOCKS = 600;

static struct arming_facts make_facts(uint64_t blocks_left, uint64_t waited_blocks)
{
    return (struct arming_facts){.blocks_left = blocks_left,
                                 .block_ms = BLOCK_MS,
                                 .waited_ms = (int64_t)waited_blocks * BLOCK_MS,
                                 .count = 4};
}

static bool awaits_turn(struct arming_facts facts)
{
    return arming_judge_moment(&facts) == ARMING_AWAITS_TURN;
}

static bool is_last_moment(struct arming_facts facts)
{
    return arming_judge_moment(&facts) == ARMING_LAST_MOMENT;
}

static void a_turn_gets_half_of_the_time_or_all_but_an_hour(void **state)
{
    (void)state;
    assert_true(awaits_turn(make_facts(100, 0)));
    assert_true(awaits_turn(make_facts(51, 49)));
    assert_false(awaits_turn(make_facts(50, 50)));
    assert_true(awaits_turn(make_facts(HOUR_BLOCKS + 1, 10'000)));
    assert_false(awaits_turn(make_facts(HOUR_BLOCKS, 10'000)));
    assert_true(awaits_turn(make_facts(UINT64_MAX, 10'000)));
    struct arming_facts facts = make_facts(100, 200);
    facts.is_in_turn = true;
    assert_true(awaits_turn(facts));
}

static void a_hold_counts_until_an_hour_remains(void **state)
{
    (void)state;
    struct arming_facts facts = make_facts(HOUR_BLOCKS + 1, 0);
    facts.gets_no_turn = true;
    assert_false(awaits_turn(facts));
    facts.is_held = true;
    assert_true(awaits_turn(facts));
    facts.blocks_left = HOUR_BLOCKS;
    assert_false(awaits_turn(facts));
}

static void the_last_moment_comes_whatever_holds_the_node(void **state)
{
    (void)state;
    struct arming_facts facts = make_facts(8, 0);
    facts.is_held = facts.is_in_turn = true;
    facts.count = 0;
    assert_true(is_last_moment(facts));
    assert_true(is_last_moment(make_facts(0, 0)));
    assert_false(is_last_moment(make_facts(9, 0)));
    assert_true(is_last_moment(make_facts(50, 10'000)));
    facts = make_facts(51, 10'000);
    assert_false(is_last_moment(facts));
    facts.hook_ms = 100 * BLOCK_MS;
    assert_true(is_last_moment(facts));
    facts.waited_ms = 0; /* a long limit for the hook takes no time from the turn */
    assert_true(awaits_turn(facts));
}

/* Plays the blocks before the height for validators that get no turn. Each has to get a slot, and
 * three blocks have to lie between the slots of two. */
static void play_slots(uint32_t count, uint64_t distance)
{
    uint64_t had_slot = 0, latest_left = UINT64_MAX;
    uint32_t latest_place = 0;
    for (uint64_t left = distance; left > 0; left--) {
        for (uint32_t place = 0; place < count; place++) {
            struct arming_facts facts = make_facts(left, 0);
            facts.gets_no_turn = true;
            facts.count = count;
            facts.place = place;
            if (arming_judge_moment(&facts) != ARMING_IN_SLOT)
                continue;
            assert_true(place == latest_place || latest_left - left >= 4);
            had_slot |= UINT64_C(1) << place;
            latest_left = left;
            latest_place = place;
        }
    }
    assert_int_equal(had_slot, (UINT64_C(1) << count) - 1);
}

static void no_two_validators_share_a_moment(void **state)
{
    (void)state;
    for (uint32_t count = 1; count <= 32; count++)
        for (uint64_t distance = 12 * count + 12; distance < 3000; distance += 97)
            play_slots(count, distance);
}

static void a_resting_chain_has_slots_by_the_clock(void **state)
{
    (void)state;
    uint32_t seconds[4] = {};
    for (int64_t now_ms = 1000; now_ms <= 240'000; now_ms += 1000) {
        uint32_t open = 0;
        for (uint32_t place = 0; place < 4; place++) {
            struct arming_facts facts = make_facts(15, 20);
            facts.place = place;
            facts.resting_clock_ms = now_ms;
            const bool is_open = arming_judge_moment(&facts) == ARMING_IN_SLOT;
            seconds[place] += is_open;
            open += is_open;
        }
        assert_true(open <= 1);
    }
    for (uint32_t place = 0; place < 4; place++)
        assert_int_equal(seconds[place], 15);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_turn_gets_half_of_the_time_or_all_but_an_hour),
        cmocka_unit_test(a_hold_counts_until_an_hour_remains),
        cmocka_unit_test(the_last_moment_comes_whatever_holds_the_node),
        cmocka_unit_test(no_two_validators_share_a_moment),
        cmocka_unit_test(a_resting_chain_has_slots_by_the_clock)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
