/* Tests the verdict on the node's own check for a second signer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/key_check.h"

#define SIGNED 100
#define FAR (SIGNED + KEY_CHECK_BLOCKS)
#define EXPECT(verdict, ...)                                                                       \
    assert_int_equal(                                                                              \
        key_judge_check(&(struct key_check_facts){.signed_height = SIGNED, __VA_ARGS__}), verdict)

static void only_a_hit_above_the_state_bars_the_key(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_FOREIGN, .has_hit = true, .hit_height = SIGNED + 1);
    EXPECT(KEY_CHECK_DROPPED, .has_hit = true, .hit_height = SIGNED);
    EXPECT(KEY_CHECK_DROPPED, .has_hit = true, .hit_height = SIGNED, .shown_height = FAR);
    EXPECT(KEY_CHECK_PASSED, .has_hit = true, .hit_height = SIGNED, .has_passed = true);
}

static void the_check_lasts_until_the_node_votes(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_OPEN, .exits = 0);
    EXPECT(KEY_CHECK_OPEN, .shown_height = FAR, .exits = 9, .has_shown_on_retry = true);
    EXPECT(KEY_CHECK_OPEN, .has_other_failure = true, .exits = 9, .has_shown_on_retry = true);
    EXPECT(KEY_CHECK_PASSED, .has_passed = true, .shown_height = FAR);
}

static void shown_heights_place_a_hit_that_the_log_does_not(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_FOREIGN, .has_hit = true, .shown_height = FAR);
    EXPECT(KEY_CHECK_OPEN, .has_hit = true, .shown_height = FAR - 1, .exits = 1);
    EXPECT(KEY_CHECK_DROPPED, .has_hit = true, .shown_height = FAR - 1, .exits = 1,
           .has_shown_on_retry = true);
}

static void exits_that_nothing_explains_have_a_limit(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_OPEN, .exits = KEY_CHECK_EXITS_MAX - 1);
    EXPECT(KEY_CHECK_DROPPED, .exits = KEY_CHECK_EXITS_MAX);
    EXPECT(KEY_CHECK_FOREIGN, .exits = KEY_CHECK_EXITS_MAX, .has_hit = true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_hit_above_the_state_bars_the_key),
        cmocka_unit_test(the_check_lasts_until_the_node_votes),
        cmocka_unit_test(shown_heights_place_a_hit_that_the_log_does_not),
        cmocka_unit_test(exits_that_nothing_explains_have_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
