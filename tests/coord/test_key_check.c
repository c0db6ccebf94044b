/* Tests the verdict on the node's own check for a second signer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/key_check.h"

#define LAST 100
#define FAR (LAST + KEY_CHECK_BLOCKS)
#define EXIT_MS 1000000
#define SOON_MS (EXIT_MS + KEY_CHECK_AFTER_MS)
#define LATE_MS (SOON_MS + 1)

#define JUDGE(...) key_judge_check(&(struct key_check_facts){.exited_at = {EXIT_MS}, __VA_ARGS__})
#define EXPECT(verdict, ...)                                                                       \
    assert_int_equal(JUDGE(.is_state_known = true, .last_height = LAST, __VA_ARGS__), verdict)
#define EXPECT_WITHOUT_STATE(verdict, ...)                                                         \
    assert_int_equal(JUDGE(.has_hit = true, .last_height = LAST, __VA_ARGS__), verdict)

static void only_a_hit_above_the_state_bars_the_key(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_FOREIGN, .has_hit = true, .hit_height = LAST + 1);
    EXPECT(KEY_CHECK_FOREIGN, .has_hit = true, .hit_height = LAST + 1, .is_key_quiet = true);
    EXPECT(KEY_CHECK_OWN, .has_hit = true, .hit_height = LAST);
    EXPECT(KEY_CHECK_OWN, .has_hit = true, .hit_height = LAST, .shown.height = FAR);
    EXPECT(KEY_CHECK_PASSED, .has_hit = true, .hit_height = LAST, .has_joined = true);
}

static void only_consensus_or_a_source_ends_a_check_without_a_hit(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_OPEN, .hit_exits = 9);
    EXPECT(KEY_CHECK_OPEN, .hit_exits = 9, .shown.height = LAST, .peers_height = LAST + 1);
    EXPECT(KEY_CHECK_OPEN, .hit_exits = 9, .shown.height = FAR);
    EXPECT(KEY_CHECK_PASSED, .has_joined = true);
    EXPECT(KEY_CHECK_PASSED, .is_key_quiet = true);
}

static void the_nodes_blocks_place_a_hit_that_the_log_does_not(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_OWN, .has_hit = true, .shown.height = LAST);
    EXPECT(KEY_CHECK_OPEN, .has_hit = true, .shown.height = LAST + 1);
    EXPECT(KEY_CHECK_OPEN, .has_hit = true, .shown.height = FAR - 1);
    EXPECT(KEY_CHECK_FOREIGN, .has_hit = true, .shown.height = FAR);
    EXPECT(KEY_CHECK_OWN, .has_hit = true, .shown.height = FAR, .is_searched = true,
           .found.height = LAST);
    EXPECT(KEY_CHECK_FOREIGN, .has_hit = true, .shown.height = LAST + 1, .is_searched = true,
           .found.height = LAST + 1);
}

static void three_hits_without_an_answer_bar_the_key(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_OPEN, .has_hit = true, .hit_exits = KEY_CHECK_EXITS_MAX - 1);
    EXPECT(KEY_CHECK_FOREIGN, .has_hit = true, .hit_exits = KEY_CHECK_EXITS_MAX);
    EXPECT(KEY_CHECK_OWN, .has_hit = true, .hit_exits = KEY_CHECK_EXITS_MAX, .shown.height = LAST);
    EXPECT_WITHOUT_STATE(KEY_CHECK_OPEN, .hit_exits = KEY_CHECK_EXITS_MAX - 1);
    EXPECT_WITHOUT_STATE(KEY_CHECK_FOREIGN, .hit_exits = KEY_CHECK_EXITS_MAX);
}

static void without_the_state_a_hit_is_foreign_if_it_is_far_or_late(void **state)
{
    (void)state;
    EXPECT_WITHOUT_STATE(KEY_CHECK_FOREIGN, .hit_height = LAST + 10);
    EXPECT_WITHOUT_STATE(KEY_CHECK_OWN, .hit_height = LAST + 1);
    EXPECT_WITHOUT_STATE(KEY_CHECK_OPEN, .hit_height = LAST + 9);
    EXPECT_WITHOUT_STATE(KEY_CHECK_OWN, .hit_height = LAST + 9, .shown = {LAST + 9, {SOON_MS}});
    EXPECT_WITHOUT_STATE(KEY_CHECK_FOREIGN, .hit_height = LAST + 2, .shown = {LAST + 2, {LATE_MS}});
}

static void a_later_block_dates_no_hit_as_late(void **state)
{
    (void)state;
    EXPECT_WITHOUT_STATE(KEY_CHECK_OWN, .hit_height = LAST + 2, .shown = {LAST + 5, {SOON_MS}});
    EXPECT_WITHOUT_STATE(KEY_CHECK_OPEN, .hit_height = LAST + 2, .shown = {LAST + 5, {LATE_MS}});
    EXPECT_WITHOUT_STATE(KEY_CHECK_OWN, .hit_height = LAST + 2, .shown = {LAST + 5, {LATE_MS}},
                         .is_searched = true, .found = {LAST + 2, {SOON_MS}});
    EXPECT_WITHOUT_STATE(KEY_CHECK_FOREIGN, .hit_height = LAST + 2, .shown = {LAST + 5, {LATE_MS}},
                         .is_searched = true, .found = {LAST + 2, {LATE_MS}});
}

static void without_the_state_and_the_height_the_latest_block_is_judged(void **state)
{
    (void)state;
    EXPECT_WITHOUT_STATE(KEY_CHECK_OWN, .shown = {LAST + 9, {SOON_MS}});
    EXPECT_WITHOUT_STATE(KEY_CHECK_FOREIGN, .shown = {LAST + 10, {SOON_MS}});
    EXPECT_WITHOUT_STATE(KEY_CHECK_FOREIGN, .shown = {LAST + 2, {LATE_MS}});
}

static void without_a_last_height_only_the_date_tells(void **state)
{
    (void)state;
    assert_int_equal(JUDGE(.has_hit = true, .hit_height = LAST), KEY_CHECK_OPEN);
    assert_int_equal(JUDGE(.has_hit = true, .shown = {LAST, {SOON_MS}}), KEY_CHECK_OWN);
    assert_int_equal(JUDGE(.has_hit = true, .shown = {LAST, {LATE_MS}}), KEY_CHECK_FOREIGN);
}

static void without_a_log_only_a_node_that_is_level_has_found_itself(void **state)
{
    (void)state;
    EXPECT(KEY_CHECK_OWN, .might_hide_hit = true, .shown.height = LAST, .peers_height = LAST + 1);
    EXPECT(KEY_CHECK_OPEN, .might_hide_hit = true, .shown.height = LAST, .hit_exits = 9);
    EXPECT(KEY_CHECK_OPEN, .might_hide_hit = true, .shown.height = LAST, .peers_height = LAST + 2);
    EXPECT(KEY_CHECK_OPEN, .might_hide_hit = true, .shown.height = FAR, .peers_height = FAR + 1);
}

static enum key_listen_verdict judge_listening(bool is_state_known, struct key_listen_facts facts)
{
    const struct key_check_facts check = {.is_state_known = is_state_known, .last_height = 100};
    return key_judge_listening(&check, &facts);
}

static void a_node_listens_until_it_is_level_with_its_peers(void **state)
{
    static const struct {
        struct key_listen_facts facts;
        enum key_listen_verdict verdict;
        bool is_state_known;
    } cases[] = {
        {{100, 101, 0}, KEY_LISTEN_AWAITED, true},
        {{99, 100, 0}, KEY_LISTEN_AWAITED, true},
        {{98, 99, 0}, KEY_LISTEN_AWAITED, true},
        {{97, 98, 0}, KEY_LISTEN_OPEN, true},
        {{0, 0, KEY_LISTEN_STILL_MS}, KEY_LISTEN_OPEN, true},
        {{100, 102, 0}, KEY_LISTEN_OPEN, true},
        {{100, 102, KEY_LISTEN_STILL_MS}, KEY_LISTEN_OPEN, true},
        {{100, 0, KEY_LISTEN_STILL_MS - 1}, KEY_LISTEN_OPEN, true},
        {{100, 0, KEY_LISTEN_STILL_MS}, KEY_LISTEN_AWAITED, true},
        {{101, 102, 0}, KEY_LISTEN_CAUGHT_UP, true},
        {{100, 101, 0}, KEY_LISTEN_CAUGHT_UP, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(judge_listening(cases[i].is_state_known, cases[i].facts),
                         cases[i].verdict);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_listens_until_it_is_level_with_its_peers),
        cmocka_unit_test(only_a_hit_above_the_state_bars_the_key),
        cmocka_unit_test(only_consensus_or_a_source_ends_a_check_without_a_hit),
        cmocka_unit_test(the_nodes_blocks_place_a_hit_that_the_log_does_not),
        cmocka_unit_test(three_hits_without_an_answer_bar_the_key),
        cmocka_unit_test(without_the_state_a_hit_is_foreign_if_it_is_far_or_late),
        cmocka_unit_test(a_later_block_dates_no_hit_as_late),
        cmocka_unit_test(without_the_state_and_the_height_the_latest_block_is_judged),
        cmocka_unit_test(without_a_last_height_only_the_date_tells),
        cmocka_unit_test(without_a_log_only_a_node_that_is_level_has_found_itself),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
