/* Tests when a start that waits without the signing state is barred (K4). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/key.h"

constexpr int64_t SINCE_MS = 1000000;
constexpr struct instant SINCE = {1800000000000};

static struct key_sight make_sight(int64_t signed_after_ms, bool is_signing_now)
{
    return (struct key_sight){.signed_ms = SINCE_MS + signed_after_ms,
                              .is_signing_now = is_signing_now};
}

static void a_whole_wait_bars_only_after_twice_the_first(void **)
{
    const struct key_sight within = make_sight(2 * KEY_FIRST_WAIT_MS, true);
    const struct key_sight beyond = make_sight(2 * KEY_FIRST_WAIT_MS + 1, true);
    const struct key_sight ended = make_sight(2 * KEY_FIRST_WAIT_MS + 1, false);
    assert_false(key_keeps_signing(&within, SINCE_MS));
    assert_true(key_keeps_signing(&beyond, SINCE_MS));
    assert_false(key_keeps_signing(&ended, SINCE_MS));
}

/* That vote can be read long after it was made, once the stall is over. */
static void a_stall_does_not_bar_for_the_nodes_own_last_vote(void **)
{
    const struct key_sight never = {};
    struct key_sight late = make_sight(5 * KEY_FIRST_WAIT_MS, true);
    late.signed_time.ms = SINCE.ms + KEY_FIRST_WAIT_MS;
    assert_false(key_has_signed_through_stall(&never, SINCE));
    assert_false(key_has_signed_through_stall(&late, SINCE));
}

/* The chain can have halted during the stall, so that no signature was ever seen in a new block. */
static void a_stall_bars_for_a_signature_after_the_first_wait(void **)
{
    const struct key_sight old = {.signed_time = {SINCE.ms + KEY_FIRST_WAIT_MS + 1}};
    assert_true(key_has_signed_through_stall(&old, SINCE));
}

static void answers_from_before_a_stall_delay_for_the_first_wait(void **)
{
    const struct key_sight outdated = {.is_from_before_stall = true}, fresh = {};
    assert_true(key_awaits_answer_after_stall(&outdated, KEY_FIRST_WAIT_MS - 1));
    assert_false(key_awaits_answer_after_stall(&outdated, KEY_FIRST_WAIT_MS));
    assert_false(key_awaits_answer_after_stall(&fresh, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_whole_wait_bars_only_after_twice_the_first),
        cmocka_unit_test(a_stall_does_not_bar_for_the_nodes_own_last_vote),
        cmocka_unit_test(a_stall_bars_for_a_signature_after_the_first_wait),
        cmocka_unit_test(answers_from_before_a_stall_delay_for_the_first_wait),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
