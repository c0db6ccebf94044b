/* Tests how long the alert about an outage stays open (coord/relapse.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/relapse.h"

#define SECOND_MS 1000
#define WHOLE_S (RELAPSE_MS / SECOND_MS)

enum node { DOWN, WORKS, UNSEEN };

static struct relapse relapse;

static void pass_time(int seconds, enum node node, bool is_paged)
{
    const struct relapse_facts facts = {.passed_ms = SECOND_MS,
                                        .is_paged = is_paged,
                                        .is_down = node == DOWN,
                                        .works = node == WORKS};
    while (seconds-- > 0)
        relapse = relapse_advance(relapse, &facts);
}

static int64_t measure_left_s(void)
{
    return relapse_measure_left_ms(relapse) / SECOND_MS;
}

/* Lets an outage page and end, and a second one page so many seconds later. */
static void fail_twice(int pause_s)
{
    relapse = (struct relapse){.stage = RELAPSE_NONE};
    pass_time(60, DOWN, true);
    assert_int_equal(measure_left_s(), 0);
    pass_time(pause_s, WORKS, false);
    pass_time(60, DOWN, true);
}

static void only_a_page_within_ten_minutes_is_a_relapse(void **state)
{
    (void)state;
    fail_twice(1);
    assert_int_equal(measure_left_s(), WHOLE_S);
    fail_twice(WHOLE_S);
    assert_int_equal(measure_left_s(), WHOLE_S);
    fail_twice(WHOLE_S + 1);
    assert_int_equal(measure_left_s(), 0);
}

static void a_second_alert_of_one_outage_is_no_relapse(void **state)
{
    (void)state;
    relapse = (struct relapse){.stage = RELAPSE_NONE};
    pass_time(60, DOWN, true);
    pass_time(5, DOWN, false);
    pass_time(60, DOWN, true);
    assert_int_equal(measure_left_s(), 0);
}

static void an_outage_without_a_page_begins_no_watch(void **state)
{
    (void)state;
    relapse = (struct relapse){.stage = RELAPSE_NONE};
    pass_time(30, DOWN, false);
    pass_time(30, WORKS, false);
    pass_time(60, DOWN, true);
    assert_int_equal(measure_left_s(), 0);
}

static void only_seen_work_counts_and_an_outage_begins_it_again(void **state)
{
    (void)state;
    fail_twice(60);
    pass_time(200, WORKS, true);
    pass_time(2 * WHOLE_S, UNSEEN, true);
    assert_int_equal(measure_left_s(), WHOLE_S - 200);
    pass_time(1, DOWN, true);
    pass_time(WHOLE_S - 1, WORKS, true);
    assert_int_equal(measure_left_s(), 1);
}

static void the_outage_after_ten_minutes_of_work_is_a_first_one(void **state)
{
    (void)state;
    fail_twice(60);
    pass_time(WHOLE_S, WORKS, true);
    assert_int_equal(measure_left_s(), 0);
    pass_time(1, WORKS, false);
    pass_time(60, DOWN, true);
    assert_int_equal(measure_left_s(), 0);
}

static void an_alert_that_ends_early_is_watched_again(void **state)
{
    (void)state;
    fail_twice(60);
    pass_time(30, WORKS, false);
    assert_int_equal(measure_left_s(), 0);
    pass_time(60, DOWN, true);
    assert_int_equal(measure_left_s(), WHOLE_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_page_within_ten_minutes_is_a_relapse),
        cmocka_unit_test(a_second_alert_of_one_outage_is_no_relapse),
        cmocka_unit_test(an_outage_without_a_page_begins_no_watch),
        cmocka_unit_test(only_seen_work_counts_and_an_outage_begins_it_again),
        cmocka_unit_test(the_outage_after_ten_minutes_of_work_is_a_first_one),
        cmocka_unit_test(an_alert_that_ends_early_is_watched_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
