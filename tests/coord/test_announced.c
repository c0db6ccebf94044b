/* Checks on which evidence the old version starts near an announced height. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/announced.h"

static constexpr uint64_t HEIGHT = 100'000;
static constexpr int64_t BLOCK_MS = 6000;
static constexpr int64_t HOUR_MS = 3'600'000;
static constexpr int64_t NOW_MS = 1000 * HOUR_MS;
static constexpr uint64_t DAY_BLOCKS = 14'400;

/* Returns the facts of an armed node whose last block is so far below the height, and so old. */
static struct announced_facts make_facts(uint64_t blocks_left, int64_t age_ms)
{
    return (struct announced_facts){.armed_height = HEIGHT,
                                    .head = HEIGHT - blocks_left,
                                    .last = {HEIGHT - blocks_left, NOW_MS - age_ms, BLOCK_MS},
                                    .now_ms = NOW_MS};
}

static void expect(struct announced_facts facts, enum announced_answer answer,
                   enum announced_reason reason)
{
    const struct announced_verdict verdict = announced_judge_start(&facts);
    assert_int_equal(verdict.reason, reason);
    assert_int_equal(verdict.answer, answer);
}

static void expect_page(struct announced_facts facts)
{
    expect(facts, ANNOUNCED_PAGE, ANNOUNCED_NO_EVIDENCE);
}

static void only_an_armed_node_that_exits_needs_evidence(void **)
{
    expect((struct announced_facts){}, ANNOUNCED_START, ANNOUNCED_NOT_ARMED);
    struct announced_facts facts = {.armed_height = HEIGHT};
    expect_page(facts);
    facts.stays_at_height = true;
    expect(facts, ANNOUNCED_START, ANNOUNCED_START_IS_HARMLESS);
}

static void a_halt_outranks_all_evidence(void **)
{
    struct announced_facts facts = make_facts(DAY_BLOCKS, 0);
    facts.is_cleared = true;
    expect(facts, ANNOUNCED_START, ANNOUNCED_WAS_CLEARED);
    facts.has_halted = true;
    expect(facts, ANNOUNCED_SWITCH, ANNOUNCED_HAS_HALTED);
}

static void a_witness_has_to_be_over_ten_blocks_below(void **)
{
    struct announced_facts facts = make_facts(100, HOUR_MS);
    facts.witnessed = HEIGHT - 11;
    expect(facts, ANNOUNCED_START, ANNOUNCED_WITNESS_IS_BELOW);
    facts.witnessed = HEIGHT - 10;
    expect_page(facts);
    facts.witnessed = HEIGHT + 20;
    expect_page(facts);
    facts.witnessed = HEIGHT - 50;
    facts.head = HEIGHT; /* so that witness lags */
    expect_page(facts);
}

static void a_witness_without_a_new_block_only_delays_the_page(void **)
{
    struct announced_facts facts = make_facts(100, HOUR_MS);
    facts.has_witness = true;
    expect(facts, ANNOUNCED_WAIT, ANNOUNCED_WITNESS_IS_ASKED);
    facts.down_ms = 30'000;
    expect_page(facts);
}

static void a_stop_counts_if_the_node_had_no_time_to_reach_the_height(void **)
{
    struct announced_facts facts = make_facts(20, HOUR_MS);
    facts.head = HEIGHT + 500;
    facts.stop = (struct announced_stop){.height = HEIGHT - 20, .until_ms = BLOCK_MS};
    expect(facts, ANNOUNCED_START, ANNOUNCED_STOPPED_BELOW);
    facts.stop.until_ms = 10 * BLOCK_MS;
    expect_page(facts);
    facts.stop = (struct announced_stop){.height = HEIGHT - 2};
    expect_page(facts);
    facts.stop = (struct announced_stop){HEIGHT - 500, 2000, true};
    expect_page(facts);
    facts.stop.height = HEIGHT - DAY_BLOCKS;
    expect(facts, ANNOUNCED_START, ANNOUNCED_STOPPED_BELOW);
}

static void the_date_counts_for_half_of_the_time_until_the_height(void **)
{
    expect(make_facts(DAY_BLOCKS, 11 * HOUR_MS), ANNOUNCED_START, ANNOUNCED_OUT_OF_REACH);
    expect_page(make_facts(DAY_BLOCKS, 12 * HOUR_MS));
    expect_page(make_facts(1, 0));
    expect_page(make_facts(DAY_BLOCKS, -HOUR_MS)); /* the clock was set back */
    struct announced_facts facts = make_facts(DAY_BLOCKS, 0);
    facts.head = HEIGHT; /* the chain is faster than it was */
    expect_page(facts);
    facts = make_facts(DAY_BLOCKS, 0);
    facts.last.busy_ms = 0;
    expect_page(facts);
}

static bool is_outdated_after(uint64_t blocks_left, int64_t ms)
{
    const struct announced_block last = make_facts(blocks_left, 0).last;
    const struct announced_block stored = {last.height - 1, NOW_MS - ms, BLOCK_MS};
    return announced_is_block_outdated(stored, last, HEIGHT);
}

static void the_stored_block_is_renewed_more_often_near_the_height(void **)
{
    assert_true(announced_is_block_outdated((struct announced_block){},
                                            make_facts(DAY_BLOCKS, 0).last, HEIGHT));
    assert_false(is_outdated_after(DAY_BLOCKS, 300'000));
    assert_true(is_outdated_after(DAY_BLOCKS, 600'000));
    assert_false(is_outdated_after(100, 12'000));
    assert_true(is_outdated_after(100, 24'000));
    assert_false(is_outdated_after(5, 1000));
    assert_true(is_outdated_after(DAY_BLOCKS, -HOUR_MS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_armed_node_that_exits_needs_evidence),
        cmocka_unit_test(a_halt_outranks_all_evidence),
        cmocka_unit_test(a_witness_has_to_be_over_ten_blocks_below),
        cmocka_unit_test(a_witness_without_a_new_block_only_delays_the_page),
        cmocka_unit_test(a_stop_counts_if_the_node_had_no_time_to_reach_the_height),
        cmocka_unit_test(the_date_counts_for_half_of_the_time_until_the_height),
        cmocka_unit_test(the_stored_block_is_renewed_more_often_near_the_height)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
