/* Tests what work on a node explains (coord/work.h), by facts and expected answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/work.h"

#define MINUTE_MS INT64_C(60000)
#define EXPECTED_MS (5 * MINUTE_MS)
#define AROUND_MS MINUTE_MS
#define SEARCH_DEPTH 6

static struct work work;
static struct work_facts facts;

static int begin_test(void **state)
{
    (void)state;
    work = (struct work){.task = WORK_NONE};
    facts = (struct work_facts){
        .expected_ms = EXPECTED_MS, .around_ms = AROUND_MS, .does_node_work = true};
    return 0;
}

/* Begins a task so many minutes after the test's start. The node is down afterwards. */
static void begin_task_at(int64_t minutes, enum work_task task)
{
    facts.now_ms = minutes * MINUTE_MS;
    facts.task = task;
    work_advance(&work, &facts);
    facts.does_node_work = facts.is_in_sync = false;
}

static void assert_explains_until(int64_t minutes)
{
    assert_true(work_is_on_time(&work, minutes * MINUTE_MS, AROUND_MS));
    assert_true(work_is_overdue(&work, minutes * MINUTE_MS + 1, AROUND_MS));
}

static void the_time_counts_from_the_stop(void **state)
{
    (void)state;
    begin_task_at(0, WORK_LEAVING);
    facts.does_node_work = true;
    begin_task_at(2, WORK_PATCH);
    assert_explains_until(8);
    facts.is_stop_ahead = true;
    begin_task_at(3, WORK_PATCH);
    assert_explains_until(9);
}

static void a_node_that_dies_while_leaving_gets_a_repair(void **state)
{
    (void)state;
    begin_task_at(0, WORK_LEAVING);
    begin_task_at(1, WORK_PATCH);
    assert_true(work.is_repair);
}

static bool extend_at(int64_t minutes, int64_t expected_minutes)
{
    return work_extend(&work, expected_minutes * MINUTE_MS, minutes * MINUTE_MS, AROUND_MS);
}

static void a_maintenance_on_time_takes_a_longer_time_from_its_stop(void **state)
{
    (void)state;
    begin_task_at(0, WORK_MAINTENANCE);
    assert_false(extend_at(1, 4));
    assert_true(extend_at(6, 10));
    assert_explains_until(11);
    assert_true(extend_at(11, 20));
    assert_false(extend_at(22, 60));
    assert_explains_until(21);
}

static void a_longer_time_excuses_no_repair_and_no_patch(void **state)
{
    facts.does_node_work = false;
    begin_task_at(0, WORK_MAINTENANCE);
    assert_true(extend_at(1, 10));
    assert_false(work_is_on_time(&work, MINUTE_MS, AROUND_MS));
    begin_test(state);
    begin_task_at(0, WORK_PATCH);
    assert_false(extend_at(1, 10));
    assert_explains_until(6);
}

static void a_repeated_request_gains_no_time(void **state)
{
    (void)state;
    begin_task_at(0, WORK_PATCH);
    begin_task_at(1, WORK_RETURN);
    facts.expected_ms = 100 * EXPECTED_MS;
    begin_task_at(4, WORK_PATCH);
    begin_task_at(5, WORK_MAINTENANCE);
    assert_explains_until(6);
}

static void a_patch_that_ends_a_maintenance_on_time_gets_its_time_once(void **state)
{
    (void)state;
    begin_task_at(0, WORK_MAINTENANCE);
    begin_task_at(4, WORK_PATCH);
    assert_explains_until(10);
    begin_task_at(5, WORK_MAINTENANCE);
    begin_task_at(6, WORK_PATCH);
    assert_explains_until(10);
}

static void a_patch_that_ends_a_late_maintenance_gets_none(void **state)
{
    (void)state;
    begin_task_at(0, WORK_MAINTENANCE);
    begin_task_at(7, WORK_PATCH);
    assert_explains_until(6);
}

static void only_the_rollback_of_a_working_version_gets_its_time(void **state)
{
    (void)state;
    begin_task_at(0, WORK_PATCH);
    begin_task_at(1, WORK_ROLLBACK);
    assert_explains_until(6);
    begin_task_at(2, WORK_RETURN);
    facts.is_in_sync = true;
    begin_task_at(3, WORK_ROLLBACK);
    assert_explains_until(9);
}

static void a_command_in_an_outage_begins_a_repair_until_the_node_works(void **state)
{
    (void)state;
    begin_task_at(0, WORK_PATCH);
    facts.has_outage = true;
    work_take_command(&work, &facts);
    facts.has_outage = false;
    begin_task_at(1, WORK_NONE);
    assert_true(work.is_repair);
    facts.does_node_work = true;
    begin_task_at(2, WORK_NONE);
    assert_false(work.is_repair);
}

static void the_return_from_a_spare_gets_one_start_until_the_spare_signs_again(void **state)
{
    (void)state;
    begin_task_at(0, WORK_MAINTENANCE);
    for (int64_t minutes = 60; minutes <= 61; minutes++) {
        begin_task_at(minutes, WORK_MAINTENANCE);
        work_begin_return_from_spare(&work, &facts);
        assert_explains_until(62);
    }
    facts.does_spare_sign = true;
    begin_task_at(70, WORK_MAINTENANCE);
    assert_false(work_returns_from_spare(&work));
    facts.has_outage = true;
    work_begin_return_from_spare(&work, &facts);
    assert_false(work_returns_from_spare(&work));
}

/* Plays the tasks that are the digits of `number`, one each `step` minutes. */
static void play_tasks(uint32_t number, int64_t step)
{
    for (int64_t i = 0; i < SEARCH_DEPTH; i++, number /= WORK_TASK_COUNT)
        begin_task_at(i * step, (enum work_task)(number % WORK_TASK_COUNT));
}

static void no_sequence_of_tasks_hides_a_node_that_stays_down(void **state)
{
    uint32_t count = 1;
    for (int i = 0; i < SEARCH_DEPTH; i++)
        count *= WORK_TASK_COUNT;
    for (uint32_t number = 0; number < count; number++) {
        begin_test(state);
        facts.does_node_work = false;
        play_tasks(number, 0);
        assert_false(work_is_on_time(&work, 0, AROUND_MS));
        begin_test(state);
        play_tasks(number, 3);
        assert_false(work_is_on_time(&work, 3 * (EXPECTED_MS + AROUND_MS) + 1, AROUND_MS));
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, begin_test)
    const struct CMUnitTest tests[] = {
        TEST(the_time_counts_from_the_stop),
        TEST(a_node_that_dies_while_leaving_gets_a_repair),
        TEST(a_maintenance_on_time_takes_a_longer_time_from_its_stop),
        TEST(a_longer_time_excuses_no_repair_and_no_patch),
        TEST(a_repeated_request_gains_no_time),
        TEST(a_patch_that_ends_a_maintenance_on_time_gets_its_time_once),
        TEST(a_patch_that_ends_a_late_maintenance_gets_none),
        TEST(only_the_rollback_of_a_working_version_gets_its_time),
        TEST(a_command_in_an_outage_begins_a_repair_until_the_node_works),
        TEST(the_return_from_a_spare_gets_one_start_until_the_spare_signs_again),
        TEST(no_sequence_of_tasks_hides_a_node_that_stays_down),
    };
#undef TEST
    return cmocka_run_group_tests(tests, NULL, NULL);
}
