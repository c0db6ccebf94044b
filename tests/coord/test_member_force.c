/* Tests that a pause by force never waits for a turn: in whichever state it is typed, and whatever
 * happens to it, the node is taken down within a few blocks or the operator is told why not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tests/coord/member_world.h"

#define FEW_BLOCKS 4

static struct member_world world;

static int close_world(void **state)
{
    (void)state;
    world_close(&world);
    return 0;
}

static struct member_world *begin_on_chain(enum chain_kind chain, bool ends_return)
{
    struct world_setup setup = world_usual();
    setup.chain = chain;
    setup.policy.ends_return = ends_return;
    return world_begin(&world, &setup);
}

/* Plays one block of a turn. It grants a permit, and ends a maintenance that has begun. */
static void advance_turn(struct member_world *w)
{
    if (coord_in_maintenance(coord_memory(&w->core)))
        world_command(w, COMMAND_UNPAUSE, 0);
    else if (w->setup.chain == CHAIN_OPEN && world_state(w) == COORD_WAITING)
        world_event(w, (struct coord_event){.kind = EVENT_PERMIT});
    else
        world_block(w);
}

static bool reaches_maintenance(struct member_world *w)
{
    for (int i = 0; i < FEW_BLOCKS && !coord_in_maintenance(coord_memory(&w->core)); i++)
        world_block(w);
    return coord_in_maintenance(coord_memory(&w->core));
}

/* Plays a maintenance up to the return of its node. */
static struct member_world *begin_return(enum chain_kind chain, enum coord_command first,
                                         bool ends_return)
{
    struct member_world *w = begin_on_chain(chain, ends_return);
    world_command(w, first, WORLD_WORK_MS);
    while (world_state(w) != COORD_SETTLING)
        advance_turn(w);
    return w;
}

static void force_is_obeyed_or_refused_in_every_state(void **state)
{
    (void)state;
    static const enum chain_kind chains[] = {CHAIN_KIRA, CHAIN_OPEN};
    static const enum coord_command firsts[] = {COMMAND_REBOOT, COMMAND_PAUSE, COMMAND_FORCE};
    for (int story = 0; story < 6; story++) {
        bool was_obeyed_in_return = false;
        for (int moves = 0; moves < 20; moves++) {
            struct member_world *w = begin_on_chain(chains[story % 2], true);
            world_command(w, firsts[story / 2], WORLD_WORK_MS);
            for (int i = 0; i < moves; i++)
                advance_turn(w);
            const struct coord_memory before = *coord_memory(&w->core);
            world_forget(w);
            world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
            if (world_told(w, "not now")) {
                assert_int_equal(coord_memory(&w->core)->errand, before.errand);
                continue;
            }
            assert_true(reaches_maintenance(w));
            was_obeyed_in_return |= before.state == COORD_SETTLING;
        }
        assert_true(was_obeyed_in_return);
    }
}

static void force_in_a_return_stops_no_chain(void **state)
{
    (void)state;
    struct member_world *w = begin_return(CHAIN_OPEN, COMMAND_PAUSE, true);
    for (uint32_t v = 1; v <= 4; v++)
        w->silent[v] = true;
    w->silent[US] = true;
    world_blocks(w, 3);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_true(world_told(w, coord_reason_sentence(REASON_LAST_MEMBER)));
    assert_true(w->node.up);
}

/* The node is the only source of blocks, so the last one still has the validator's signature. */
static void a_restart_ends_a_return_that_cannot_end(void **state)
{
    (void)state;
    for (int ends_return = 0; ends_return <= 1; ends_return++) {
        struct member_world *w = begin_on_chain(CHAIN_OPEN, ends_return);
        world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
        advance_turn(w);
        w->node.catching_up = true;
        world_command(w, COMMAND_UNPAUSE, 0);
        world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
        assert_int_equal(world_state(w), COORD_SYNCING);
        assert_int_equal(coord_memory(&w->core)->errand, ERRAND_REBOOT);
        world_event(w, (struct coord_event){.kind = EVENT_NODE, .node = {.halted = true}});
        assert_int_equal(coord_memory(&w->core)->errand, ends_return ? ERRAND_NONE : ERRAND_REBOOT);
    }
}

static void a_return_that_cannot_end_does_not_overrule_the_group(void **state)
{
    (void)state;
    struct member_world *w = begin_on_chain(CHAIN_OPEN, true);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    advance_turn(w);
    w->node.catching_up = true;
    world_command(w, COMMAND_UNPAUSE, 0);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    w->node.halted = w->setup.policy.group_withholds = true;
    world_tell_node(w);
    assert_int_equal(world_state(w), COORD_SYNCING);
    w->setup.policy.group_withholds = false;
    world_event(w, (struct coord_event){.kind = EVENT_TIME});
    assert_int_equal(coord_memory(&w->core)->errand, ERRAND_NONE);
}

/* The caller checks the permit again just before the stop, unless the memory says that it is
 * forced. */
static void force_on_a_node_that_catches_up_needs_no_permit(void **state)
{
    (void)state;
    struct member_world *w = begin_on_chain(CHAIN_OPEN, true);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    advance_turn(w);
    world_blocks(w, 2);
    w->node.catching_up = w->silent[US] = true;
    world_command(w, COMMAND_UNPAUSE, 0);
    assert_int_equal(world_state(w), COORD_SYNCING);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    assert_true(coord_memory(&w->core)->forced);
}

static void a_forced_stop_that_fails_is_repeated(void **state)
{
    (void)state;
    struct member_world *w = begin_on_chain(CHAIN_OPEN, true);
    world_fail_step(w, STEP_STOP, 1);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_true(reaches_maintenance(w));
    assert_false(w->node.up);
    w = begin_on_chain(CHAIN_OPEN, true);
    world_fail_step(w, STEP_STOP, 100);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    world_blocks(w, 3 * FEW_BLOCKS);
    assert_true(coord_memory(&w->core)->failed);
    assert_int_equal(coord_memory(&w->core)->errand, ERRAND_NONE);
}

static void a_plain_pause_inherits_no_force(void **state)
{
    (void)state;
    struct member_world *w = begin_return(CHAIN_OPEN, COMMAND_FORCE, true);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    assert_false(reaches_maintenance(w));
    assert_int_equal(world_state(w), COORD_WAITING);
}

static void only_a_missing_vote_ends_a_force_before_an_upgrade(void **state)
{
    (void)state;
    for (int has_voted = 0; has_voted < 2; has_voted++) {
        struct member_world *w = begin_on_chain(CHAIN_KIRA, true);
        world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
        world_plan(w, 3 * MINUTE_MS, has_voted);
        assert_int_equal(reaches_maintenance(w), has_voted);
        assert_int_equal(world_told(w, "not pausing by force"), !has_voted);
        assert_int_equal(coord_memory(&w->core)->errand == ERRAND_NONE, !has_voted);
    }
}

static void in_an_older_journal_the_pause_waits_for_a_turn(void **state)
{
    (void)state;
    struct member_world *w = begin_return(CHAIN_OPEN, COMMAND_PAUSE, false);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_false(reaches_maintenance(w));
    assert_int_equal(world_state(w), COORD_WAITING);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, close_world)
    const struct CMUnitTest tests[] = {
        TEST(force_is_obeyed_or_refused_in_every_state),
        TEST(force_in_a_return_stops_no_chain),
        TEST(a_restart_ends_a_return_that_cannot_end),
        TEST(a_return_that_cannot_end_does_not_overrule_the_group),
        TEST(force_on_a_node_that_catches_up_needs_no_permit),
        TEST(a_forced_stop_that_fails_is_repeated),
        TEST(a_plain_pause_inherits_no_force),
        TEST(only_a_missing_vote_ends_a_force_before_an_upgrade),
        TEST(in_an_older_journal_the_pause_waits_for_a_turn),
    };
#undef TEST
    return cmocka_run_group_tests_name("member_force", tests, NULL, NULL);
}
