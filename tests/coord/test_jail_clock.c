/* Tests the clock that pages before jail (coord/jail_clock.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/jail_clock.h"

#define SECOND_MS 1000
#define NEVER (-1)

static struct jail_clock jail_clock;
static struct jail_facts facts;

/* The chain forgives ten minutes, and the validator has just signed. */
static int begin_test(void **state)
{
    (void)state;
    jail_clock = (struct jail_clock){.has_begun = false};
    facts = (struct jail_facts){.now_ms = 9000000,
                                .signed_ms = 9000000,
                                .pace_ms = 6000,
                                .limit_ms = 600000,
                                .left_ms = 600000,
                                .membership = MEMBERSHIP_IN_SET};
    assert_int_equal(jail_clock_advance(&jail_clock, &facts), JAIL_FAR);
    return 0;
}

/* Lets so many seconds pass, or fewer if a page is due. Returns after how many it is, or NEVER. */
static int wait_for_page(int seconds)
{
    for (int second = 1; second <= seconds; second++) {
        facts.now_ms += SECOND_MS;
        if (jail_clock_advance(&jail_clock, &facts) != JAIL_FAR)
            return second;
    }
    return NEVER;
}

static void a_page_is_due_in_time_to_arrive_at_half(void **state)
{
    (void)state;
    assert_in_range(wait_for_page(600), 280, 295);
    assert_int_equal(jail_clock_advance(&jail_clock, &facts), JAIL_HALF_USED);
    facts.signed_ms = facts.now_ms;
    assert_int_equal(wait_for_page(200), NEVER);
}

static void earlier_misses_shorten_the_time(void **state)
{
    (void)state;
    facts.left_ms = 200000;
    facts.signed_ms = ++facts.now_ms;
    assert_in_range(wait_for_page(600), 80, 95);
}

static void a_changed_rule_counts_within_an_outage(void **state)
{
    (void)state;
    facts.limit = 100;
    assert_int_equal(wait_for_page(100), NEVER);
    facts.limit = 300;
    assert_int_equal(wait_for_page(400), NEVER);
    assert_int_equal(jail_clock_measure_left_ms(&jail_clock), 1300 * SECOND_MS);
    facts.limit = 0; /* it is not known, and the pace is no rule */
    facts.limit_ms *= 2;
    assert_int_equal(wait_for_page(100), NEVER);
    assert_int_equal(jail_clock_measure_left_ms(&jail_clock), 1200 * SECOND_MS);
    facts.limit = 150;
    assert_int_equal(wait_for_page(100), 1);
}

static void a_single_missed_block_pages_no_one(void **state)
{
    (void)state;
    facts.left_ms = 6000;
    facts.signed_ms = ++facts.now_ms;
    assert_int_equal(wait_for_page(600), 20);
}

static void a_proven_halt_stops_the_clock_and_gives_no_time_back(void **state)
{
    (void)state;
    assert_int_equal(wait_for_page(100), NEVER);
    facts.does_chain_stand = true;
    assert_int_equal(wait_for_page(7200), NEVER);
    facts.does_chain_stand = false;
    assert_in_range(wait_for_page(600), 180, 195);
}

static void short_lapses_of_a_proof_do_not_add_up(void **state)
{
    (void)state;
    for (int lapse = 0; lapse < 100; lapse++) {
        facts.does_chain_stand = true;
        assert_int_equal(wait_for_page(10), NEVER);
        facts.does_chain_stand = false;
        assert_int_equal(wait_for_page(20), NEVER);
    }
}

static void an_absence_in_a_halt_counts_only_if_the_halt_is_not_proven_again(void **state)
{
    (void)state;
    facts.does_chain_stand = true;
    assert_int_equal(wait_for_page(10), NEVER);
    facts.now_ms += 3600000;
    facts.does_chain_stand = false;
    assert_int_equal(wait_for_page(30), NEVER);
    const struct jail_clock in_doubt = jail_clock;
    assert_in_range(wait_for_page(600), 1, 15);

    jail_clock = in_doubt;
    facts.does_chain_stand = true;
    assert_int_equal(wait_for_page(10), NEVER);
    assert_int_equal(jail_clock_measure_left_ms(&jail_clock), 600000);
}

static void planned_work_has_three_quarters_while_it_is_on_time(void **state)
{
    (void)state;
    facts.is_work_on_time = true;
    assert_int_equal(wait_for_page(400), NEVER);
    const struct jail_clock earlier = jail_clock;
    facts.is_work_on_time = false;
    assert_int_equal(jail_clock_advance(&jail_clock, &facts), JAIL_HALF_USED);

    jail_clock = earlier;
    facts.is_work_on_time = true;
    assert_int_equal(wait_for_page(600), 50);
    assert_int_equal(jail_clock_advance(&jail_clock, &facts), JAIL_NEAR_IN_WORK);
}

static void the_time_begins_with_the_return_to_the_set(void **state)
{
    (void)state;
    facts.membership = MEMBERSHIP_OUT_OF_SET;
    assert_int_equal(wait_for_page(3600), NEVER);
    facts.membership = MEMBERSHIP_UNKNOWN;
    assert_int_equal(wait_for_page(3600), NEVER);
    facts.membership = MEMBERSHIP_IN_SET;
    assert_in_range(wait_for_page(600), 280, 295);
}

static void a_chain_without_a_limit_pages_no_one(void **state)
{
    (void)state;
    facts.limit_ms = 0;
    assert_int_equal(wait_for_page(7200), NEVER);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, begin_test)
    const struct CMUnitTest tests[] = {
        TEST(a_page_is_due_in_time_to_arrive_at_half),
        TEST(earlier_misses_shorten_the_time),
        TEST(a_changed_rule_counts_within_an_outage),
        TEST(a_single_missed_block_pages_no_one),
        TEST(a_proven_halt_stops_the_clock_and_gives_no_time_back),
        TEST(short_lapses_of_a_proof_do_not_add_up),
        TEST(an_absence_in_a_halt_counts_only_if_the_halt_is_not_proven_again),
        TEST(planned_work_has_three_quarters_while_it_is_on_time),
        TEST(the_time_begins_with_the_return_to_the_set),
        TEST(a_chain_without_a_limit_pages_no_one),
    };
#undef TEST
    return cmocka_run_group_tests(tests, NULL, NULL);
}
