/* Tests turns on a chain like DCL, whose blocks come in pairs, and only for transactions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tests/coord/member_world.h"

#define IDLE_MS (10 * MINUTE_MS)
#define SECOND_MS 1000
#define FIRST_HEIGHT 9

static struct member_world world;

static int close_world(void **state)
{
    (void)state;
    world_close(&world);
    return 0;
}

static struct member_world *begin_at_height(uint64_t height)
{
    struct world_setup setup = world_usual();
    setup.members = 4;
    setup.chain = CHAIN_DCL;
    setup.rare_blocks = true;
    setup.policy.sends_fillers = true;
    struct member_world *w = world_begin(&world, &setup);
    w->block_ms = SECOND_MS;
    world_to(w, height);
    return w;
}

/* Lets the time pass. Each transaction brings its own block, and the one after it. */
static void let_chain_idle(struct member_world *w, int64_t ms)
{
    const struct instant end = instant_after(w->now, ms);
    for (uint32_t owed = 0; w->now.ms < end.ms;) {
        owed = w->pool_count > 0 ? 2 : owed;
        if (owed > 0) {
            owed--;
            world_block(w);
        } else {
            world_wait(w, SECOND_MS);
        }
    }
}

static void schedule_upgrade(struct member_world *w, uint64_t blocks_ahead)
{
    world_event(w, (struct coord_event){.kind = EVENT_PLAN,
                                        .plan = {.pending = true,
                                                 .voted_yes = true,
                                                 .upgrade_time = INSTANT_NEVER,
                                                 .height = {w->height + blocks_ahead},
                                                 .idle_ms = IDLE_MS}});
}

static void each_turn_takes_one_join_and_half_a_minute(void **state)
{
    (void)state;
    for (uint64_t height = FIRST_HEIGHT; height < FIRST_HEIGHT + 3; height++) {
        struct member_world *w = begin_at_height(height);
        for (uint32_t turn = 1; turn <= 4; turn++) {
            world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
            let_chain_idle(w, 30 * SECOND_MS);
            assert_int_equal(w->reinits, turn);
            assert_int_equal(world_state(w), COORD_DONE);
            assert_int_equal(world_sent(w, TX_JOIN), turn);
            assert_int_equal(world_sent(w, TX_UNPAUSE), turn);
        }
        assert_in_range(world_sent(w, TX_OTHER), 1, 8);
    }
}

/* A turn either sends nothing, or is over with blocks to spare, from any place in an epoch. */
static void no_turn_runs_into_a_height(void **state)
{
    (void)state;
    for (uint64_t height = FIRST_HEIGHT; height < FIRST_HEIGHT + 3; height++) {
        for (uint64_t ahead = 1; ahead <= 24; ahead++) {
            struct member_world *w = begin_at_height(height);
            schedule_upgrade(w, ahead);
            world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
            let_chain_idle(w, 3 * MINUTE_MS);
            if (ahead <= 16) {
                assert_int_equal(w->send_count, 0);
                assert_true(w->given[REASON_WINDOW]);
            } else {
                assert_int_equal(world_state(w), COORD_DONE);
                assert_true(w->height + 5 < height + ahead);
            }
        }
    }
}

static void empty_blocks_during_long_work_count(void **state)
{
    (void)state;
    struct member_world *w = begin_at_height(FIRST_HEIGHT);
    schedule_upgrade(w, 25);
    world_command(w, COMMAND_PAUSE, 12 * IDLE_MS);
    assert_int_equal(w->send_count, 0);
    world_command(w, COMMAND_PAUSE, 2 * IDLE_MS);
    assert_int_equal(world_sent(w, TX_JOIN), 1);
}

static void a_plan_ends_the_fillers_of_a_member_in_the_queue(void **state)
{
    (void)state;
    struct member_world *w = begin_at_height(FIRST_HEIGHT);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_blocks(w, 2);
    schedule_upgrade(w, 8);
    let_chain_idle(w, 5 * MINUTE_MS);
    assert_int_equal(w->send_count, 1);
    assert_false(coord_makes_blocks(&w->core, w->view));
    world_blocks(w, 9); /* the upgrade is over */
    let_chain_idle(w, MINUTE_MS);
    assert_int_equal(w->reinits, 1);
}

static void a_plan_after_the_pause_gives_the_turn_back(void **state)
{
    (void)state;
    struct member_world *w = begin_at_height(FIRST_HEIGHT);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(w, COORD_PAUSED);
    schedule_upgrade(w, 8);
    let_chain_idle(w, MINUTE_MS);
    assert_int_equal(w->reinits, 0);
    assert_true(world_in_set(w, US));
}

static void force_goes_ahead_before_a_height(void **state)
{
    (void)state;
    for (int restarts = 0; restarts <= 1; restarts++) {
        struct member_world *w = begin_at_height(FIRST_HEIGHT);
        schedule_upgrade(w, 8);
        world_command(w, restarts ? COMMAND_FORCE_REBOOT : COMMAND_FORCE, WORLD_WORK_MS);
        let_chain_idle(w, MINUTE_MS);
        assert_int_equal(world_state(w), restarts ? COORD_DONE : COORD_OFFLINE);
        assert_int_equal(w->reinits, restarts);
    }
}

static void a_node_that_does_not_sign_needs_no_turn_before_a_height(void **state)
{
    (void)state;
    struct member_world *w = begin_at_height(FIRST_HEIGHT);
    schedule_upgrade(w, 3);
    w->node.halted = true;
    world_tell_node(w);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(w->reinits, 1);
    assert_int_equal(w->send_count, 0);
}

static void a_silent_validator_costs_only_a_few_fillers(void **state)
{
    (void)state;
    struct member_world *w = begin_at_height(FIRST_HEIGHT);
    w->silent[1] = true;
    world_blocks(w, 3);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    let_chain_idle(w, 30 * MINUTE_MS);
    assert_int_equal(world_sent(w, TX_JOIN), 1);
    assert_int_equal(world_sent(w, TX_OTHER), 4);
    assert_false(coord_makes_blocks(&w->core, w->view));
}

/* A member of a different charter takes the only place from every draw. */
static void fillers_are_bounded_whatever_others_do(void **state)
{
    (void)state;
    struct member_world *w = begin_at_height(FIRST_HEIGHT);
    world_foreign_join(w, 1);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    for (int minute = 0; minute < 22; minute++) {
        w->silent[2] = !w->silent[2];
        let_chain_idle(w, MINUTE_MS);
    }
    assert_int_equal(w->reinits, 0);
    assert_in_range(world_sent(w, TX_OTHER), 1, COORD_FILLERS_MAX);
    w->core.fillers = COORD_FILLERS_MAX;
    assert_false(coord_makes_blocks(&w->core, w->view));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, close_world)
    const struct CMUnitTest tests[] = {
        TEST(each_turn_takes_one_join_and_half_a_minute),
        TEST(no_turn_runs_into_a_height),
        TEST(empty_blocks_during_long_work_count),
        TEST(a_plan_ends_the_fillers_of_a_member_in_the_queue),
        TEST(a_plan_after_the_pause_gives_the_turn_back),
        TEST(force_goes_ahead_before_a_height),
        TEST(a_node_that_does_not_sign_needs_no_turn_before_a_height),
        TEST(a_silent_validator_costs_only_a_few_fillers),
        TEST(fillers_are_bounded_whatever_others_do),
    };
#undef TEST
    return cmocka_run_group_tests_name("member_idle", tests, NULL, NULL);
}
