/* Tests what a signing state excuses (coord/signing_pace.h), with nodes of different paces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/signing_pace.h"

#define START_MS 1000000
#define READ_MS 1000
#define BUDGET 25 /* of a chain that jails after 50 missed blocks */

static struct signing_pace pace;
static struct signing_reading file;
static int64_t block_ms;

/* Begins with a node that has just signed the chain's latest block. */
static void begin_chain(int64_t ms)
{
    block_ms = ms;
    pace = (struct signing_pace){.height = 0};
    file = (struct signing_reading){.height = 100, .written_ms = START_MS, .read_ms = START_MS};
    signing_pace_read(&pace, file, block_ms);
}

/* For `ms`, the node signs a height each `every_ms`, and goes `step` heights further with it. */
static void sign_for(int64_t ms, int64_t every_ms, uint64_t step)
{
    for (int64_t end_ms = file.read_ms + ms; file.read_ms < end_ms;) {
        file.read_ms += READ_MS;
        for (; file.written_ms + every_ms <= file.read_ms; file.written_ms += every_ms)
            file.height += step;
        signing_pace_read(&pace, file, block_ms);
    }
}

static bool is_kept(void)
{
    return signing_pace_is_kept(&pace, file.read_ms, block_ms);
}

static uint64_t count_misses(void)
{
    return signing_pace_count_misses(&pace, file.read_ms, block_ms);
}

/* Returns after how many of the chain's blocks the budget is used up, or 1000 if it is not. */
static int64_t find_end_of_budget(int64_t every_ms, uint64_t step)
{
    int64_t begun_ms = file.read_ms;
    while ((is_kept() || count_misses() < BUDGET) && file.read_ms - begun_ms < 1000 * block_ms)
        sign_for(READ_MS, every_ms, step);
    return (file.read_ms - begun_ms) / block_ms;
}

static void a_node_at_the_chains_pace_misses_nothing(void **state)
{
    (void)state;
    for (int64_t ms = 250; ms <= 8000; ms *= 2) {
        begin_chain(ms);
        assert_int_equal(find_end_of_budget(ms, 1), 1000);
        assert_int_equal(count_misses(), 0);
    }
}

static void a_slow_node_uses_its_budget_before_jail(void **state)
{
    (void)state;
    static const int64_t percents[] = {10, 25, 50, 75, 90};
    for (int64_t ms = 500; ms <= 8000; ms *= 2) {
        for (size_t i = 0; i < sizeof percents / sizeof *percents; i++) {
            begin_chain(ms);
            assert_in_range(find_end_of_budget(ms * 100 / percents[i], 1), BUDGET, 42);
        }
    }
}

/* Such a node misses every block from when it is one block late. */
static void a_node_that_is_a_little_slow_uses_its_budget_before_jail(void **state)
{
    (void)state;
    for (int64_t ms = 500; ms <= 8000; ms *= 2) {
        for (int64_t percent = 90; percent <= 99; percent++) {
            int64_t every_ms = ms * 100 / percent, signed_blocks = every_ms / (every_ms - ms);
            begin_chain(ms);
            assert_in_range(find_end_of_budget(every_ms, 1) - signed_blocks, BUDGET - 2, 45);
        }
    }
}

static void a_chain_that_is_a_little_slow_costs_nothing_for_a_minute(void **state)
{
    (void)state;
    for (int64_t ms = 1000; ms <= 8000; ms *= 2) {
        begin_chain(ms);
        sign_for(60000, ms * 103 / 100, 1);
        assert_true(is_kept());
        assert_int_equal(count_misses(), 0);
    }
}

/* Each rise of these states is late by the measured pace, and level by the source. */
static void a_slow_chain_that_a_source_shows_is_no_drift(void **state)
{
    (void)state;
    for (int64_t every_ms = 1100; every_ms <= 2400; every_ms += 100) {
        begin_chain(1000);
        for (int i = 0; i < 100; i++) {
            sign_for(3000, every_ms, 1);
            assert_true(is_kept() || count_misses() < BUDGET / 2);
            signing_pace_align(&pace, file.height, file.written_ms, block_ms);
        }
    }
}

static void one_slow_round_is_forgiven_and_a_halt_is_not(void **state)
{
    (void)state;
    begin_chain(6000);
    sign_for(18000, 18000, 1);
    assert_int_equal(find_end_of_budget(6000, 1), 1000);
    sign_for(60000, 60000, 1);
    assert_in_range(find_end_of_budget(6000, 1), 0, BUDGET);
}

static void a_node_that_stops_misses_only_from_then(void **state)
{
    (void)state;
    begin_chain(1000);
    sign_for(200000, 1000, 1);
    assert_int_equal(find_end_of_budget(INT32_MAX, 1), BUDGET);
}

static void a_fast_stretch_earns_nothing(void **state)
{
    (void)state;
    begin_chain(2000);
    sign_for(200000, 1000, 1);
    assert_in_range(find_end_of_budget(4000, 1), BUDGET, BUDGET + 3);
}

/* The chain has made 14 blocks in the time of 20, since this validator has not proposed. */
static void an_outage_counts_by_the_clock_and_is_over(void **state)
{
    (void)state;
    begin_chain(1000);
    sign_for(20000, 20000, 14);
    assert_int_equal(find_end_of_budget(1000, 1), 1000);
    assert_int_equal(count_misses(), 19);
}

static void old_heights_at_full_pace_are_missed(void **state)
{
    (void)state;
    for (uint64_t step = 1; step <= 5; step += 4) {
        begin_chain(1000);
        sign_for(15000, 15000, step);
        assert_int_equal(find_end_of_budget(1000, 1), BUDGET - 15);
    }
}

static void heights_that_are_left_out_are_missed(void **state)
{
    (void)state;
    for (int64_t ms = 1000; ms <= 8000; ms *= 2) {
        begin_chain(ms);
        assert_in_range(find_end_of_budget(3 * ms, 3), 36, 39);
    }
}

static void a_node_that_catches_up_gains_and_misses_until_it_is_level(void **state)
{
    (void)state;
    int gains = 0;
    begin_chain(2000);
    sign_for(60000, 60000, 1);
    for (int i = 0; i < 40; i++) {
        sign_for(1000, 1000, 1);
        assert_false(is_kept());
        gains += signing_pace_gains(&pace, file.read_ms, block_ms);
    }
    assert_true(gains >= 4);
    sign_for(18000, 1000, 1);
    assert_int_equal(find_end_of_budget(2000, 1), 1000);
    assert_in_range(count_misses(), 55, 60);
}

static void a_slow_node_never_gains(void **state)
{
    (void)state;
    begin_chain(1000);
    for (int i = 0; i < 500; i++) {
        sign_for(1000, 1100, 1);
        assert_false(signing_pace_gains(&pace, file.read_ms, block_ms));
    }
}

/* Both nodes sign at half the measured pace. The source shows that pace, or the measured one. */
static void only_a_source_tells_a_slow_chain_from_a_slow_node(void **state)
{
    (void)state;
    for (uint64_t blocks = 2; blocks <= 4; blocks += 2) {
        begin_chain(1000);
        for (uint64_t i = 1; i <= 20; i++) {
            sign_for(4000, 2000, 1);
            signing_pace_align(&pace, 100 + i * blocks, file.read_ms, block_ms);
        }
        assert_int_equal(is_kept(), blocks == 2);
        assert_int_equal(count_misses() >= BUDGET, blocks == 4);
    }
}

/* A new agent knows the latest counted block from its record. */
static void a_first_reading_is_measured_against_that_block(void **state)
{
    (void)state;
    for (uint64_t counted = 40; counted <= 70; counted += 30) {
        begin_chain(1000);
        signing_pace_align(&pace, counted, START_MS - 60000, block_ms);
        signing_pace_restart_count(&pace, START_MS - 60000);
        sign_for(3000, 1000, 1);
        assert_int_equal(count_misses(), counted == 40 ? 0 : 63);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_at_the_chains_pace_misses_nothing),
        cmocka_unit_test(a_slow_node_uses_its_budget_before_jail),
        cmocka_unit_test(a_node_that_is_a_little_slow_uses_its_budget_before_jail),
        cmocka_unit_test(a_chain_that_is_a_little_slow_costs_nothing_for_a_minute),
        cmocka_unit_test(a_slow_chain_that_a_source_shows_is_no_drift),
        cmocka_unit_test(one_slow_round_is_forgiven_and_a_halt_is_not),
        cmocka_unit_test(a_node_that_stops_misses_only_from_then),
        cmocka_unit_test(a_fast_stretch_earns_nothing),
        cmocka_unit_test(an_outage_counts_by_the_clock_and_is_over),
        cmocka_unit_test(old_heights_at_full_pace_are_missed),
        cmocka_unit_test(heights_that_are_left_out_are_missed),
        cmocka_unit_test(a_node_that_catches_up_gains_and_misses_until_it_is_level),
        cmocka_unit_test(a_slow_node_never_gains),
        cmocka_unit_test(only_a_source_tells_a_slow_chain_from_a_slow_node),
        cmocka_unit_test(a_first_reading_is_measured_against_that_block),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
