/* Tests the boundaries of the open draw: when the first one comes, what a gap in the blocks
 * resets, and who gets the next permit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "coord/boundary.h"

#define MEMBERS 10
#define BLOCK_MS 6000

static struct {
    struct view *view;
    struct boundaries *boundaries;
    uint64_t height;
    uint32_t silent;
    int64_t block_ms, time_ms;
} chain;

static void make_member_address(uint32_t member, uint8_t address[ADDRESS_SIZE])
{
    memset(address, (int)member + 1, ADDRESS_SIZE);
}

/* Creates a chain of ten equal validators whose view starts after this height. */
static void create_chain(uint64_t height, bool reserve)
{
    struct view_change set[MEMBERS];
    struct view_config config = {.charter = charter_default("story-1", 1, BLOCK_MS),
                                 .chain = CHAIN_OPEN,
                                 .empty_blocks = true,
                                 .capacity = MEMBERS};
    uint8_t address[ADDRESS_SIZE];
    chain.view = view_create(&config);
    chain.boundaries = boundaries_create("story-1", reserve);
    assert_true(chain.view && chain.boundaries);
    for (uint32_t v = 0; v < MEMBERS; v++) {
        make_member_address(v, address);
        assert_int_equal(view_enrol(chain.view, address), v);
        set[v] = (struct view_change){v, 10};
    }
    view_begin(chain.view, height_at(1), height_at(height + 1), set, MEMBERS);
    chain.height = height;
    chain.silent = VALIDATOR_NONE;
    chain.block_ms = BLOCK_MS;
    chain.time_ms = INT64_C(1790000000000);
}

static int destroy_chain(void **state)
{
    (void)state;
    view_destroy(&chain.view);
    boundaries_destroy(&chain.boundaries);
    return 0;
}

/* Feeds `count` blocks to the view and the boundaries. All members sign, except chain.silent. */
static void produce_blocks(uint32_t count, bool with_commit)
{
    const uint8_t hash[HASH_SIZE] = {0};
    for (; count > 0; count--) {
        chain.time_ms += chain.block_ms;
        struct view_block block = {
            .height = height_at(++chain.height), .time = {chain.time_ms}, .hash = hash};
        block.missing = &chain.silent;
        block.missing_count = chain.silent != VALIDATOR_NONE;
        (void)view_block(chain.view, &block);
        view_results(chain.view, NULL, 0);
        boundaries_take(chain.boundaries, chain.view, &block, with_commit);
    }
}

static void a_new_chain_has_its_first_draw_behind_two_eras(void **state)
{
    (void)state;
    struct boundary latest;
    create_chain(0, true);
    produce_blocks(1, true);
    assert_int_equal(boundaries_first(chain.boundaries).n, 2 * OPEN_ERA);
    produce_blocks(2 * OPEN_ERA - 2, true);
    assert_false(boundaries_latest(chain.boundaries, &latest));
    produce_blocks(1, true);
    assert_true(boundaries_latest(chain.boundaries, &latest));
    assert_int_equal(latest.at->height.n, 2 * OPEN_ERA);
    assert_int_equal(latest.draw->permits, 0); /* the pace is new */
    produce_blocks(4, true);
    assert_true(boundaries_latest(chain.boundaries, &latest));
    assert_int_equal(latest.at->height.n, 2 * OPEN_ERA + 4);
    assert_int_equal(latest.draw->permits, 1);
    assert_int_equal(latest.draw->given, 10);
}

static void headers_alone_tell_the_pace_but_nobody_who_signs(void **state)
{
    (void)state;
    struct boundary latest;
    create_chain(OPEN_ERA - 1, true);
    produce_blocks(OPEN_ERA + 3, false);
    assert_false(boundaries_latest(chain.boundaries, &latest));
    produce_blocks(2, true);
    assert_true(boundaries_latest(chain.boundaries, &latest));
    assert_int_equal(latest.at->height.n, 2 * OPEN_ERA + 4);
}

static void behind_a_gap_it_begins_anew(void **state)
{
    (void)state;
    struct boundary latest;
    create_chain(0, true);
    produce_blocks(2 * OPEN_ERA + 8, true);
    assert_true(boundaries_latest(chain.boundaries, &latest));
    destroy_chain(NULL);
    create_chain(3 * OPEN_ERA, true);
    produce_blocks(1, true);
    assert_int_equal(boundaries_first(chain.boundaries).n, 5 * OPEN_ERA);
}

static void who_is_silent_is_away_and_gets_no_permit(void **state)
{
    (void)state;
    struct boundary latest;
    uint8_t address[ADDRESS_SIZE];
    create_chain(0, true);
    produce_blocks(2 * OPEN_ERA, true);
    chain.silent = 3;
    produce_blocks(4, true);
    assert_true(boundaries_latest(chain.boundaries, &latest));
    assert_int_equal(latest.draw->away, 10);
    assert_int_equal(latest.draw->permits, 0);
    make_member_address(3, address);
    assert_int_equal(boundary_member(&latest, address), 3);
    assert_int_equal(open_answer(latest.draw, latest.at, 3, true).reason, OPEN_SILENT);
    memset(address, 0xff, sizeof address);
    assert_int_equal(boundary_member(&latest, address), VALIDATOR_NONE);
}

/* The predicted boundary of a member's permit is right, if nothing changes. */
static void the_next_permit_comes_when_it_was_told(void **state)
{
    (void)state;
    struct boundary latest;
    create_chain(0, true);
    produce_blocks(2 * OPEN_ERA + 4, true);
    for (uint32_t v = 0; v < MEMBERS; v++) {
        struct height next = boundaries_next(chain.boundaries, v, true);
        assert_true(next.n > chain.height && next.n % 4 == 0);
        while (chain.height < next.n) {
            assert_true(boundaries_latest(chain.boundaries, &latest));
            produce_blocks(4, true);
        }
        assert_true(boundaries_latest(chain.boundaries, &latest));
        assert_int_equal(open_answer(latest.draw, latest.at, v, true).reason, OPEN_PERMIT);
    }
}

static void blocks_that_are_too_rare_have_no_draw(void **state)
{
    (void)state;
    struct boundary latest;
    create_chain(0, true);
    chain.block_ms = 61000;
    produce_blocks(2 * OPEN_ERA + 4, true);
    assert_false(boundaries_latest(chain.boundaries, &latest));
    assert_int_equal(boundaries_first(chain.boundaries).n, HEIGHT_NEVER.n);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, destroy_chain)
    const struct CMUnitTest tests[] = {
        TEST(a_new_chain_has_its_first_draw_behind_two_eras),
        TEST(headers_alone_tell_the_pace_but_nobody_who_signs),
        TEST(behind_a_gap_it_begins_anew),
        TEST(who_is_silent_is_away_and_gets_no_permit),
        TEST(the_next_permit_comes_when_it_was_told),
        TEST(blocks_that_are_too_rare_have_no_draw),
    };
#undef TEST
    return cmocka_run_group_tests_name("boundary", tests, NULL, NULL);
}
