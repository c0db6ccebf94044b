/* When a provider is left alone, and what is kept for the key's watch. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/rpc/rest.h"

#define BEGIN_MS 1000000

static const struct rest_call feed = {.kind = 1}, query = {.kind = 2},
                              watch = {.kind = 1, .is_for_key = true};

/* Offers the call ten times a second to a provider that fails, and returns how often it was
 * sent. */
static uint32_t count_tries(struct rest *rest, struct rest_call call, enum rest_failure failure,
                            int64_t from_ms, int64_t span_ms)
{
    uint32_t tries = 0;
    for (call.sent_ms = from_ms; call.sent_ms < from_ms + span_ms; call.sent_ms += 100) {
        if (rest_bars_call(rest, call, call.sent_ms))
            continue;
        rest_record_failure(rest, call, failure, call.sent_ms);
        tries++;
    }
    return tries;
}

static void the_watch_tries_every_ten_seconds(void **state)
{
    struct rest rest = {0};
    (void)state;
    assert_int_equal(count_tries(&rest, feed, REST_ERROR, BEGIN_MS, 60000), 5);
    assert_false(rest_bars_call(&rest, watch, BEGIN_MS + 60000));
    assert_int_equal(count_tries(&rest, watch, REST_ERROR, BEGIN_MS + 60000, 60000), 6);
    assert_true(rest_bars_call(&rest, feed, BEGIN_MS + 120000));
    rest_record_answer(&rest, watch, BEGIN_MS + 120000);
    assert_false(rest_bars_call(&rest, feed, BEGIN_MS + 120000));
}

static void calls_that_fail_together_count_once(void **state)
{
    struct rest rest = {0};
    (void)state;
    for (int i = 1; i < 9; i++)
        rest_record_failure(&rest, (struct rest_call){1, false, BEGIN_MS}, REST_ERROR,
                            BEGIN_MS + i);
    assert_false(rest_bars_call(&rest, feed, BEGIN_MS + 9));
}

static void a_kind_that_is_not_served_rests_alone(void **state)
{
    struct rest rest = {0};
    uint32_t tries = 0;
    (void)state;
    for (int64_t now_ms = BEGIN_MS; now_ms < BEGIN_MS + 60000; now_ms += 100) {
        tries += count_tries(&rest, query, REST_ERROR, now_ms, 1);
        assert_false(rest_bars_call(&rest, feed, now_ms));
        rest_record_answer(&rest, feed, now_ms);
    }
    assert_int_equal(tries, 5);
}

/* Lets the provider answer 240 calls, and refuse those that follow for so long. */
static void meet_limit(struct rest *rest, int64_t at_ms, int64_t refused_ms)
{
    for (int i = 0; i < 240; i++)
        rest_record_answer(rest, feed, at_ms);
    (void)count_tries(rest, feed, REST_LATER, at_ms, refused_ms);
}

/* Returns how many of 100 calls the feed can send at once. */
static uint32_t count_burst(const struct rest *rest, int64_t at_ms)
{
    uint32_t calls = 0;
    while (calls < 100 && !rest_is_kept_for_watch(rest, calls, at_ms))
        calls++;
    return calls;
}

static void a_quarter_of_a_limit_is_for_the_watch(void **state)
{
    struct rest rest = {0}, glitch = {0};
    (void)state;
    meet_limit(&rest, BEGIN_MS, 40000);
    assert_int_equal(count_burst(&rest, BEGIN_MS + 61000), 30);
    for (int i = 0; i < 25; i++)
        rest_record_answer(&rest, watch, BEGIN_MS + 61000);
    assert_int_equal(count_burst(&rest, BEGIN_MS + 61000), 5);
    meet_limit(&glitch, BEGIN_MS, 10000);
    assert_int_equal(count_burst(&glitch, BEGIN_MS + 61000), 100);
}

static void the_share_grows_until_the_limit_is_met_again(void **state)
{
    struct rest rest = {0};
    (void)state;
    meet_limit(&rest, BEGIN_MS, 40000);
    assert_int_equal(count_burst(&rest, BEGIN_MS + 220000), 45);
    assert_int_equal(count_burst(&rest, BEGIN_MS + 700000), 100);
    meet_limit(&rest, BEGIN_MS + 230000, 10000);
    assert_int_equal(count_burst(&rest, BEGIN_MS + 700000), 30);
}

static void others_wait_after_the_watch_was_put_off(void **state)
{
    struct rest rest = {0};
    (void)state;
    (void)count_tries(&rest, watch, REST_LATER, BEGIN_MS, 1);
    assert_int_equal(count_burst(&rest, BEGIN_MS + 4000), 0);
    assert_int_equal(count_burst(&rest, BEGIN_MS + 5000), 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_watch_tries_every_ten_seconds),
        cmocka_unit_test(calls_that_fail_together_count_once),
        cmocka_unit_test(a_kind_that_is_not_served_rests_alone),
        cmocka_unit_test(a_quarter_of_a_limit_is_for_the_watch),
        cmocka_unit_test(the_share_grows_until_the_limit_is_met_again),
        cmocka_unit_test(others_wait_after_the_watch_was_put_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
