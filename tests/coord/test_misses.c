/* Tests the rule of missed blocks (coord/misses.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "coord/misses.h"

#define LISTED(array) (sizeof(array) / sizeof *(array))
#define SECOND_MS INT64_C(1000)
#define MINUTE_MS INT64_C(60000)

static const int64_t paces_ms[] = {100, 400, 1000, 2500, 6000};

static struct misses misses;
static struct misses_block block;
static enum misses_answer worst;
static uint32_t changes; /* of the answer between MISSES_FEW and the others */

static void take_blocks(enum misses_vote vote, int64_t count, int64_t pace_ms)
{
    for (; count > 0; count--) {
        bool was_few = misses.answer == MISSES_FEW;
        block = (struct misses_block){height_after(block.height, 1),
                                      instant_after(block.time, pace_ms), vote};
        misses_take_block(&misses, block);
        worst = misses.answer > worst ? misses.answer : worst;
        changes += was_few != (misses.answer == MISSES_FEW);
    }
}

/* Starts with a validator that has signed for long. */
static void begin_chain(int64_t pace_ms)
{
    misses = (struct misses){.answer = MISSES_FEW};
    block = (struct misses_block){height_at(1000), {INT64_C(1800000000000)}, MISSES_VOTED};
    worst = MISSES_FEW;
    changes = 0;
    take_blocks(MISSES_VOTED, 20 + 2 * MINUTE_MS / pace_ms, pace_ms);
}

/* Lets the validator miss the first `down_ms` of each period, for `total_ms`. */
static void stall(int64_t down_ms, int64_t period_ms, int64_t total_ms, int64_t pace_ms)
{
    for (int64_t ms = 0; ms < total_ms; ms += pace_ms)
        take_blocks(ms % period_ms < down_ms ? MISSES_ABSENT : MISSES_VOTED, 1, pace_ms);
}

static void the_example_of_the_header_holds(void **state)
{
    (void)state;
    begin_chain(SECOND_MS);
    stall(35000, 43000, 68000, SECOND_MS);
    assert_int_equal(worst, MISSES_FEW);
    take_blocks(MISSES_ABSENT, 1, SECOND_MS);
    assert_int_equal(misses.answer, MISSES_RECURRING);
    take_blocks(MISSES_ABSENT, 35, SECOND_MS);
    take_blocks(MISSES_VOTED, 90, SECOND_MS);
    assert_int_equal(misses.answer, MISSES_RECURRING);
    take_blocks(MISSES_VOTED, 1, SECOND_MS);
    assert_int_equal(misses.answer, MISSES_FEW);
}

/* Each stall is too short for any alert that waits for its own symptom. */
static void stalls_of_any_period_are_one_outage(void **state)
{
    (void)state;
    for (size_t i = 0; i < LISTED(paces_ms); i++)
        for (int64_t down_ms = 14000; down_ms < MINUTE_MS; down_ms += 5000) {
            begin_chain(paces_ms[i]);
            stall(down_ms, down_ms + 7000, 3 * MINUTE_MS, paces_ms[i]);
            assert_int_equal(misses.answer, MISSES_RECURRING);
            stall(down_ms, down_ms + 7000, 3 * MINUTE_MS, paces_ms[i]);
            take_blocks(MISSES_VOTED, 2 * MINUTE_MS / paces_ms[i], paces_ms[i]);
            assert_int_equal(changes, 2);
        }
}

static void a_crash_and_a_tenth_at_random_are_few(void **state)
{
    uint32_t chance = 1;
    (void)state;
    for (size_t i = 0; i < LISTED(paces_ms); i++) {
        begin_chain(paces_ms[i]);
        take_blocks(MISSES_ABSENT, 40000 / paces_ms[i] + 2, paces_ms[i]);
        take_blocks(MISSES_VOTED, 2 * MINUTE_MS / paces_ms[i], paces_ms[i]);
        for (int count = 0; count < 3000; count++) {
            chance = chance * 1103515245 + 12345;
            take_blocks((chance >> 16) % 10 == 0 ? MISSES_ABSENT : MISSES_VOTED, 1, paces_ms[i]);
            assert_true(count < 200 || misses_are_sparse(&misses));
        }
        assert_int_equal(worst, MISSES_FEW);
    }
}

static void half_of_the_blocks_are_not_most(void **state)
{
    (void)state;
    begin_chain(6000);
    stall(6000, 12000, 10 * MINUTE_MS, 6000);
    assert_int_equal(worst, MISSES_FEW);
    assert_false(misses_are_sparse(&misses));
}

static void a_single_run_is_over_with_the_first_vote(void **state)
{
    (void)state;
    begin_chain(6000);
    take_blocks(MISSES_ABSENT, 10, 6000);
    assert_int_equal(misses.answer, MISSES_FEW);
    take_blocks(MISSES_ABSENT, 1, 6000);
    assert_int_equal(misses.answer, MISSES_IN_A_ROW);
    take_blocks(MISSES_VOTED, 2, 6000);
    assert_int_equal(misses.answer, MISSES_FEW);
    assert_true(misses_are_frequent(&misses));
    take_blocks(MISSES_ABSENT, 2, 6000);
    assert_int_equal(misses.answer, MISSES_FEW);
    take_blocks(MISSES_ABSENT, 1, 6000);
    assert_int_equal(misses.answer, MISSES_RECURRING);
}

static void stray_misses_make_no_outage_recur(void **)
{
    begin_chain(SECOND_MS);
    take_blocks(MISSES_ABSENT, 1, SECOND_MS);
    take_blocks(MISSES_VOTED, 10, SECOND_MS);
    take_blocks(MISSES_ABSENT, 70, SECOND_MS);
    assert_int_equal(misses.answer, MISSES_IN_A_ROW);
    for (int stray = 0; stray < 5; stray++) {
        take_blocks(MISSES_VOTED, 1, SECOND_MS);
        assert_int_equal(misses.answer, MISSES_FEW);
        take_blocks(MISSES_ABSENT, 2, SECOND_MS);
        assert_int_equal(misses.answer, MISSES_FEW);
    }
    take_blocks(MISSES_ABSENT, 1, SECOND_MS);
    assert_int_equal(misses.answer, MISSES_RECURRING);
}

static void an_outage_soon_after_a_restart_ceases_with_three_votes(void **)
{
    begin_chain(SECOND_MS);
    take_blocks(MISSES_ABSENT, 20, SECOND_MS);
    take_blocks(MISSES_VOTED, 10, SECOND_MS);
    take_blocks(MISSES_ABSENT, 70, SECOND_MS);
    take_blocks(MISSES_VOTED, 2, SECOND_MS);
    assert_false(misses_have_ceased(&misses));
    take_blocks(MISSES_VOTED, 1, SECOND_MS);
    assert_true(misses_have_ceased(&misses));
    assert_int_equal(misses.answer, MISSES_RECURRING);
    take_blocks(MISSES_ABSENT, 35, SECOND_MS);
    take_blocks(MISSES_VOTED, 10, SECOND_MS);
    assert_false(misses_have_ceased(&misses));
}

static void planned_work_counts_only_towards_jail(void **state)
{
    (void)state;
    begin_chain(6000);
    const struct height before = block.height;
    take_blocks(MISSES_ABSENT, 2, 6000);
    take_blocks(MISSES_PLANNED, 100, 6000);
    take_blocks(MISSES_ABSENT, 2, 6000);
    take_blocks(MISSES_OUT_OF_SET, 3, 6000);
    assert_int_equal(worst, MISSES_FEW);
    assert_int_equal(misses.tally.missed, 4);
    assert_int_equal(misses_count_above(&misses, before), 104);
    assert_int_equal(misses_count_above(&misses, block.height), 0);
}

static void neither_work_nor_a_short_absence_ends_it(void **state)
{
    (void)state;
    begin_chain(6000);
    stall(36000, 42000, 3 * MINUTE_MS, 6000);
    take_blocks(MISSES_PLANNED, 100, 6000);
    take_blocks(MISSES_OUT_OF_SET, 19, 6000);
    assert_int_equal(misses.answer, MISSES_RECURRING);
    take_blocks(MISSES_OUT_OF_SET, 1, 6000);
    assert_int_equal(misses.answer, MISSES_FEW);
}

static void a_halt_is_no_time_of_production(void **state)
{
    (void)state;
    begin_chain(SECOND_MS);
    take_blocks(MISSES_ABSENT, 10, SECOND_MS);
    take_blocks(MISSES_ABSENT, 1, 60 * MINUTE_MS);
    take_blocks(MISSES_ABSENT, 20, SECOND_MS);
    assert_int_equal(worst, MISSES_FEW);
}

static void a_chain_that_rests_counts_twenty_blocks(void **state)
{
    (void)state;
    begin_chain(10 * MINUTE_MS);
    stall(20 * MINUTE_MS, 30 * MINUTE_MS, 200 * MINUTE_MS, 10 * MINUTE_MS);
    assert_int_equal(misses.answer, MISSES_RECURRING);
    assert_int_equal(misses.tally.blocks, 20);
}

static void only_a_whole_window_ends_a_stored_answer(void **state)
{
    (void)state;
    begin_chain(SECOND_MS);
    misses = (struct misses){.answer = MISSES_RECURRING};
    take_blocks(MISSES_VOTED, 100, SECOND_MS);
    assert_int_equal(misses.answer, MISSES_RECURRING);
    take_blocks(MISSES_VOTED, 21, SECOND_MS);
    assert_int_equal(misses.answer, MISSES_FEW);
}

static void blocks_count_once_and_a_new_chain_continues(void **state)
{
    (void)state;
    begin_chain(6000);
    take_blocks(MISSES_ABSENT, 1, 6000);
    misses_take_block(&misses, block);
    assert_int_equal(misses.tally.missed, 1);
    block.height = HEIGHT_NONE;
    take_blocks(MISSES_ABSENT, 1, 6000);
    assert_int_equal(misses.tally.missed, 2);
}

static void misses_cease_after_half_a_minute_and_ten_blocks(void **state)
{
    (void)state;
    begin_chain(SECOND_MS);
    stall(35000, 43000, 121000, SECOND_MS);
    take_blocks(MISSES_VOTED, 29, SECOND_MS);
    assert_false(misses_have_ceased(&misses));
    take_blocks(MISSES_VOTED, 1, SECOND_MS);
    assert_true(misses_have_ceased(&misses));
    assert_int_equal(misses.answer, MISSES_RECURRING);
    take_blocks(MISSES_ABSENT, 1, SECOND_MS);
    take_blocks(MISSES_VOTED, 9, 6000);
    assert_false(misses_have_ceased(&misses));
    take_blocks(MISSES_VOTED, 1, 6000);
    assert_true(misses_have_ceased(&misses));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_example_of_the_header_holds),
        cmocka_unit_test(misses_cease_after_half_a_minute_and_ten_blocks),
        cmocka_unit_test(stalls_of_any_period_are_one_outage),
        cmocka_unit_test(a_crash_and_a_tenth_at_random_are_few),
        cmocka_unit_test(half_of_the_blocks_are_not_most),
        cmocka_unit_test(a_single_run_is_over_with_the_first_vote),
        cmocka_unit_test(stray_misses_make_no_outage_recur),
        cmocka_unit_test(an_outage_soon_after_a_restart_ceases_with_three_votes),
        cmocka_unit_test(planned_work_counts_only_towards_jail),
        cmocka_unit_test(neither_work_nor_a_short_absence_ends_it),
        cmocka_unit_test(a_halt_is_no_time_of_production),
        cmocka_unit_test(a_chain_that_rests_counts_twenty_blocks),
        cmocka_unit_test(only_a_whole_window_ends_a_stored_answer),
        cmocka_unit_test(blocks_count_once_and_a_new_chain_continues),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
