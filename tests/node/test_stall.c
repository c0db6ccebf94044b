/* Tests how stalls are noticed, and what they do to timers and to the fresh look. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/stall.h"
#include "node/base/wake.h"
#include "node/state/look.h"

#define LONG_STALL_MS 60000
#define TIMEOUT_MS 10000
#define LOOP_MS 20

static int64_t mono_ms = 1000, wall_ms = 5000;

int64_t __wrap_zclock_mono(void);
int64_t __wrap_zclock_mono(void)
{
    return mono_ms;
}

int64_t __wrap_zclock_time(void);
int64_t __wrap_zclock_time(void)
{
    return wall_ms;
}

static void pass_time(int64_t ms)
{
    mono_ms += ms;
    wall_ms += ms;
}

static int begin_test(void **state)
{
    (void)state;
    stall_end_watch();
    pass_time(1);
    stall_watch();
    return 0;
}

static void a_late_beat_is_no_stall(void **state)
{
    (void)state;
    int64_t asked_ms = mono_ms, awake_ms = stall_read_awake_ms();
    pass_time(STALL_MS - 1);
    assert_false(stall_has_come_since(asked_ms));
    assert_int_equal(stall_read_awake_ms() - awake_ms, STALL_MS - 1);
}

static void a_stall_outdates_only_earlier_questions(void **state)
{
    (void)state;
    int64_t asked_ms = mono_ms, awake_ms = stall_read_awake_ms();
    pass_time(LONG_STALL_MS);
    assert_true(stall_has_come_since(asked_ms));
    assert_false(stall_has_come_since(mono_ms));
    assert_int_equal(stall_read_awake_ms() - awake_ms, STALL_BEAT_MS);
    int64_t between_ms = mono_ms;
    pass_time(LONG_STALL_MS);
    assert_int_equal(stall_measure_awake_ms(asked_ms), 2 * STALL_BEAT_MS);
    assert_int_equal(stall_measure_awake_ms(between_ms), STALL_BEAT_MS);
}

static void a_suspended_host_has_stalled(void **state)
{
    (void)state;
    int64_t asked_ms = mono_ms, awake_ms = stall_read_awake_ms();
    pass_time(1);
    wall_ms += LONG_STALL_MS;
    assert_true(stall_has_come_since(asked_ms));
    assert_int_equal(stall_read_awake_ms() - awake_ms, 1);
}

static void only_the_process_that_watches_has_stalls(void **state)
{
    (void)state;
    int status;
    int64_t asked_ms = mono_ms;
    pass_time(LONG_STALL_MS);
    pid_t child = fork();
    if (child == 0)
        _exit(stall_has_come_since(asked_ms));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    stall_end_watch();
    assert_false(stall_has_come_since(asked_ms));
}

static void alerts_wait_for_one_timeout_however_often_it_stalls(void **state)
{
    (void)state;
    struct look look = {.done_ms = mono_ms};
    assert_false(look_is_pending(&look));
    pass_time(LONG_STALL_MS);
    assert_true(look_is_awaited(&look));
    look.due_ms = mono_ms + TIMEOUT_MS;
    pass_time(TIMEOUT_MS);
    assert_true(look_is_pending(&look));
    assert_false(look_is_awaited(&look));
}

static void count_call(void *owner)
{
    ++*(int *)owner;
}

/* Runs the loop for longer than a wake of one millisecond takes. */
static void run_loop(zloop_t *loop)
{
    zloop_timer(loop, LOOP_MS, 1, loop_end, NULL);
    zloop_start(loop);
}

/* The descriptor's time passes while the awake clock stands still, as in a stall. */
static void a_timeout_counts_only_the_time_awake(void **state)
{
    (void)state;
    int calls = 0;
    zloop_t *loop = zloop_new();
    struct wake *wake = wake_create(loop, count_call, &calls);
    wake_set_without_stalls(wake, 1);
    run_loop(loop);
    assert_int_equal(calls, 0);
    pass_time(1);
    while (calls == 0)
        run_loop(loop);
    wake_destroy(&wake);
    zloop_destroy(&loop);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, begin_test)
    const struct CMUnitTest tests[] = {
        TEST(a_late_beat_is_no_stall),
        TEST(a_stall_outdates_only_earlier_questions),
        TEST(a_suspended_host_has_stalled),
        TEST(only_the_process_that_watches_has_stalls),
        TEST(alerts_wait_for_one_timeout_however_often_it_stalls),
        TEST(a_timeout_counts_only_the_time_awake),
    };
#undef TEST
    return cmocka_run_group_tests(tests, NULL, NULL);
}
