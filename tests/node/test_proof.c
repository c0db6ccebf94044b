/* Tests when the feed can put off the check of a commit's signatures (node/feed/proof.c). What
 * becomes of false blocks is in tests/agent/test_cost.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/feed/internal.h"

#define MEMBERS 3
#define PROVIDER 1

static struct feed *feed;
static struct slot slot;
static bool is_owner_idle;

static bool ask_owner(void *owner, const struct commit *commit)
{
    (void)owner, (void)commit;
    return is_owner_idle;
}

/* Replaces `*set` with one of three validators. One without power is left out. */
static void replace_set(struct set **set, int64_t first, int64_t second, int64_t third)
{
    const int64_t powers[MEMBERS] = {first, second, third};
    struct set *made = feed_room(NULL, 1, sizeof *made);
    *made = (struct set){.refs = 1,
                         .members = feed_room(NULL, MEMBERS, sizeof *made->members),
                         .index = feed_room(NULL, MEMBERS, sizeof *made->index),
                         .keyed = true};
    for (uint32_t i = 0; i < MEMBERS; i++) {
        made->members[made->count] = (struct member){.power = powers[i]};
        made->index[made->count] = i;
        made->count += powers[i] > 0;
    }
    feed_set_drop(set);
    *set = made;
}

/* Makes a feed that follows its own node for an idle owner, and has just proven its set. */
static int create_feed(void **state)
{
    static int64_t powers[MEMBERS];
    (void)state;
    feed = calloc(1, sizeof *feed);
    if (!feed)
        return -1;
    feed->config.can_defer_proof = ask_owner;
    feed->powers = powers;
    feed->live = is_owner_idle = true;
    replace_set(&feed->before, 900, 100, 0);
    feed->now = feed_set_hold(feed->before);
    feed_note_proof(feed, feed->now);
    slot = (struct slot){.height = 7};
    return 0;
}

static int destroy_feed(void **state)
{
    (void)state;
    feed_forget_proof(feed);
    feed_set_drop(&feed->before);
    feed_set_drop(&feed->now);
    free(feed);
    return 0;
}

static void only_the_latest_commit_is_owed(void **state)
{
    (void)state;
    assert_true(feed_defer_proof(feed, &slot));
    slot.height++;
    assert_true(feed_defer_proof(feed, &slot));
    assert_int_equal(feed->proof.height, slot.height - 1);
    feed_note_proof(feed, feed->now);
    assert_null(feed->proof.signers);
}

static void an_owner_that_decides_gets_its_proof(void **state)
{
    (void)state;
    is_owner_idle = false;
    assert_false(feed_defer_proof(feed, &slot));
    feed->config.can_defer_proof = NULL;
    assert_false(feed_defer_proof(feed, &slot));
}

static void a_provider_is_never_believed(void **state)
{
    (void)state;
    slot.block_from = PROVIDER;
    assert_false(feed_defer_proof(feed, &slot));
    slot.block_from = feed->own;
    feed->leader = PROVIDER;
    assert_false(feed_defer_proof(feed, &slot));
}

static void the_first_range_is_proven(void **state)
{
    (void)state;
    feed->live = false;
    assert_false(feed_defer_proof(feed, &slot));
}

static void a_proof_lasts_for_a_minute(void **state)
{
    (void)state;
    feed->proof.proven_ms -= 60000;
    assert_false(feed_defer_proof(feed, &slot));
    feed_forget_proof(feed);
    assert_false(feed_defer_proof(feed, &slot));
}

static void a_hundredth_of_the_power_can_move(void **state)
{
    (void)state;
    struct set **sets[] = {&feed->before, &feed->now};
    for (size_t i = 0; i < sizeof sets / sizeof *sets; i++) {
        replace_set(sets[i], 894, 105, 0);
        assert_false(feed_defer_proof(feed, &slot));
        replace_set(sets[i], 900, 100, 11);
        assert_false(feed_defer_proof(feed, &slot));
        replace_set(sets[i], 900, 0, 0);
        assert_false(feed_defer_proof(feed, &slot));
        replace_set(sets[i], 895, 100, 5);
        assert_true(feed_defer_proof(feed, &slot));
    }
}

static void small_shifts_add_up(void **state)
{
    (void)state;
    replace_set(&feed->now, 900, 100, 6);
    assert_true(feed_defer_proof(feed, &slot));
    replace_set(&feed->before, 900, 100, 6);
    replace_set(&feed->now, 900, 100, 12);
    assert_false(feed_defer_proof(feed, &slot));
}

/* One such key ends all checks of signatures, however little power it has. */
static void a_key_of_another_kind_needs_proof(void **state)
{
    (void)state;
    replace_set(&feed->now, 900, 100, 1);
    feed->now->keyed = false;
    assert_false(feed_defer_proof(feed, &slot));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, create_feed, destroy_feed)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(only_the_latest_commit_is_owed),
        CASE(an_owner_that_decides_gets_its_proof),
        CASE(a_provider_is_never_believed),
        CASE(the_first_range_is_proven),
        CASE(a_proof_lasts_for_a_minute),
        CASE(a_hundredth_of_the_power_can_move),
        CASE(small_shifts_add_up),
        CASE(a_key_of_another_kind_needs_proof),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
