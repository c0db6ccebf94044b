/* Tests the wakes that come with the loop's beat. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/wake.h"

#define BEAT_MS 20
#define HOUR_MS 3600000

/* The beat, two wakes that follow it, and a later one that ends the loop. */
enum { BEAT, FIRST, SECOND, LAST, WAKE_COUNT };

static zloop_t *loop;
static struct wake *wakes[WAKE_COUNT];
static char order[2 * WAKE_COUNT];
static void (*act_in_beat)(void);

static void on_due(void *owner)
{
    const ptrdiff_t number = (struct wake **)owner - wakes;
    order[strlen(order)] = (char)('0' + number);
    if (number == BEAT && act_in_beat)
        act_in_beat();
    if (number == LAST)
        (void)zloop_timer(loop, 0, 1, loop_end, NULL);
}

/* Returns the numbers of the wakes in the order of their calls. */
static const char *play_beat(void (*act)(void))
{
    loop = zloop_new();
    act_in_beat = act;
    memset(order, 0, sizeof order);
    for (size_t i = 0; i < WAKE_COUNT; i++)
        wakes[i] = wake_create(loop, on_due, &wakes[i]);
    /* A slow machine can let the beat pass before the others have joined it. */
    for (int64_t began_ms = 0, beat_ms = BEAT_MS / 2; zclock_mono() - began_ms >= beat_ms / 2;) {
        beat_ms *= 2;
        began_ms = zclock_mono();
        wake_set_as_beat(wakes[BEAT], beat_ms);
        wake_set_with_beat(wakes[FIRST], HOUR_MS);
        wake_set_with_beat(wakes[SECOND], HOUR_MS);
        wake_set(wakes[LAST], beat_ms + 1);
    }
    (void)zloop_start(loop);
    for (size_t i = 0; i < WAKE_COUNT; i++)
        wake_destroy(&wakes[i]);
    zloop_destroy(&loop);
    return order;
}

static void set_next_beat(void)
{
    wake_set_as_beat(wakes[BEAT], HOUR_MS);
}

static void followers_come_right_after_the_beat(void **state)
{
    (void)state;
    assert_string_equal(play_beat(NULL), "0123");
    assert_string_equal(play_beat(set_next_beat), "0123");
}

/* The beat would come after the wake that ends the loop. */
static void advance_next_beat(void)
{
    act_in_beat = NULL;
    wake_stop(wakes[SECOND]);
    wake_set_as_beat(wakes[BEAT], HOUR_MS);
    wake_set_with_beat(wakes[FIRST], 2 * HOUR_MS);
    wake_advance_beat(wakes[FIRST], HOUR_MS);
    wake_advance_beat(wakes[SECOND], -HOUR_MS); /* it no longer follows, so nothing moves */
    wake_set(wakes[LAST], 1);
}

static void a_follower_can_advance_the_beat(void **state)
{
    (void)state;
    assert_string_equal(play_beat(advance_next_beat), "0013");
}

static void stop_followers(void)
{
    wake_stop(wakes[FIRST]);
    wake_destroy(&wakes[SECOND]);
}

static void a_stopped_follower_does_not_hold_up_a_later_wake(void **state)
{
    (void)state;
    assert_string_equal(play_beat(stop_followers), "03");
}

static void destroy_all(void)
{
    for (size_t i = 0; i < WAKE_COUNT; i++)
        wake_destroy(&wakes[i]);
    (void)zloop_timer(loop, 0, 1, loop_end, NULL);
}

static void the_beat_can_destroy_all_wakes(void **state)
{
    (void)state;
    assert_string_equal(play_beat(destroy_all), "0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(followers_come_right_after_the_beat),
        cmocka_unit_test(a_follower_can_advance_the_beat),
        cmocka_unit_test(a_stopped_follower_does_not_hold_up_a_later_wake),
        cmocka_unit_test(the_beat_can_destroy_all_wakes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
