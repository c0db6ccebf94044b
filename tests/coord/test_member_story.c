/* A member's turns, told as stories: what it says, sends and does, line by line.
 *
 * Ten members, blocks every 6 s, boundaries at the multiples of 3, rounds of 60 blocks. The work takes 31 s,
 * which makes one whole minute out of the set: CLASS 1.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tests/coord/member_world.h"

static struct member_world world;

static int end(void **state)
{
    (void)state;
    world_close(&world);
    return 0;
}

static void a_whole_turn(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(w, COORD_DONE);
    world_story(w, "the operator's command: reboot\n"
                   "send join until 14, 1 minutes\n"
                   "block 4: joining the queue for a turn of 1 minutes\n"
                   "-> JOINING\n"
                   "-> WAITING\n"
                   "epoch 2: number 1 of 1 in the queue, budget 3 -> permit\n"
                   "send pause until 9\n"
                   "-> PAUSING\n"
                   "block 7: paused in block 7\n"
                   "-> PAUSED\n"
                   "block 8: out of the set; 9 validators are live, the floor is 7\n"
                   "run stop\n"
                   "block 8: stopping the node, for about 31 s\n"
                   "-> OFFLINE\n"
                   "step done: stop\n"
                   "run reinitialise\n"
                   "step done: install\n"
                   "run start\n"
                   "step done: start\n"
                   "the node has started and is catching up with the chain\n"
                   "-> SYNCING\n"
                   "send unpause until 19\n"
                   "block 9: the node is in sync; returning to the set\n"
                   "-> UNPAUSING\n"
                   "block 10: in the set again since block 10; waiting for its signature\n"
                   "-> SETTLING\n"
                   "block 15: done, signing again since block 13\n"
                   "-> DONE\n");
}

static const char effects_of_a_turn[] =
    "operator\n"
    "  persist JOINING\n"
    "  the operator's command: reboot\n"
    "  announce\n"
    "  send join until 14, 1 minutes\n"
    "  block 4: joining the queue for a turn of 1 minutes\n"
    "  -> JOINING\n"
    "included\n"
    "  persist JOINING\n"
    "block\n"
    "  persist WAITING\n"
    "  announce\n"
    "  block 5: joined the queue in block 5\n"
    "  -> WAITING\n"
    "block\n"
    "  persist PAUSING\n"
    "  epoch 2: number 1 of 1 in the queue, budget 3 -> permit\n"
    "  announce\n"
    "  send pause until 9\n"
    "  -> PAUSING\n"
    "included\n"
    "  persist PAUSING\n"
    "block\n"
    "  persist PAUSED\n"
    "  announce\n"
    "  block 7: paused in block 7\n"
    "  -> PAUSED\n"
    "block\n"
    "  persist OFFLINE\n"
    "  announce\n"
    "  block 8: out of the set; 9 validators are live, the floor is 7\n"
    "  announce\n"
    "  run stop\n"
    "  block 8: stopping the node, for about 31 s\n"
    "  -> OFFLINE\n"
    "runtime\n"
    "  persist OFFLINE\n"
    "  step done: stop\n"
    "  run reinitialise\n"
    "runtime\n"
    "  persist OFFLINE\n"
    "  step done: install\n"
    "  run start\n"
    "runtime\n"
    "  persist SYNCING\n"
    "  step done: start\n"
    "  ask node\n"
    "  announce\n"
    "  ask self\n"
    "  the node has started and is catching up with the chain\n"
    "  -> SYNCING\n"
    "node\n"
    "  persist UNPAUSING\n"
    "  announce\n"
    "  send unpause until 19\n"
    "  block 9: the node is in sync; returning to the set\n"
    "  -> UNPAUSING\n"
    "included\n"
    "  persist UNPAUSING\n"
    "block\n"
    "  persist SETTLING\n"
    "  announce\n"
    "  block 10: in the set again since block 10; waiting for its signature\n"
    "  -> SETTLING\n"
    "block\n"
    "  persist DONE\n"
    "  announce\n"
    "  block 15: done, signing again since block 13\n"
    "  -> DONE\n";

/* Our join's block is shown when its result is known, with the next block: a boundary whose draw counts the join, and
 * uses it up. */
static void a_permit_that_comes_with_the_join(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_commit(w);
    world_commit(w);
    world_show(w);
    assert_int_equal(world_state(w), COORD_PAUSING);
    assert_int_equal(world_sent(w, TX_JOIN), 1);
    world_until(w, COORD_DONE);
}

static void every_effect_of_a_turn(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    w->tale = TALE_WHOLE;
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(w, COORD_DONE);
    world_story(w, effects_of_a_turn);
}

/* Five others ask for longer turns; three places an epoch. A permit that is left unused costs its join. */
static void not_drawn_and_then_drawn(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    w->tale = TALE_WHOLE;
    for (uint32_t v = 1; v <= 5; v++)
        world_join(w, v, 10 + v);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(w, COORD_PAUSING);
    world_story(w, "operator\n"
                   "  persist JOINING\n"
                   "  the operator's command: reboot\n"
                   "  announce\n"
                   "  send join until 14, 1 minutes\n"
                   "  block 4: joining the queue for a turn of 1 minutes\n"
                   "  -> JOINING\n"
                   "included\n"
                   "  persist JOINING\n"
                   "block\n"
                   "  persist WAITING\n"
                   "  announce\n"
                   "  block 5: joined the queue in block 5\n"
                   "  -> WAITING\n"
                   "block\n"
                   "  epoch 2: number 6 of 6 in the queue, budget 3 -> wait\n"
                   "block\n"
                   "  persist PAUSING\n"
                   "  epoch 3: number 3 of 3 in the queue, budget 3 -> permit\n"
                   "  announce\n"
                   "  send pause until 12\n"
                   "  -> PAUSING\n");
}

/* One join, one turn, whether the turn was taken or not. */
static void a_join_is_used_up(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_WAITING);
    world_command(w, COMMAND_HOLD, 0);
    world_to(w, 8);
    world_command(w, COMMAND_UNHOLD, 0);
    world_until(w, COORD_PAUSED);
    world_story(
        w, "the operator's command: hold\n"
           "epoch 2: number 1 of 1 in the queue, budget 3 -> permit\n"
           "epoch 2: this validator has a permit and does not use it: turns are on hold; `stagger "
           "unhold` allows them again\n"
           "block 6: not now: turns are on hold; `stagger unhold` allows them again\n"
           "-> JOINING\n"
           "the operator's command: unhold\n"
           "send join until 18, 1 minutes\n"
           "block 8: joining the queue for a turn of 1 minutes\n"
           "-> WAITING\n"
           "epoch 4: number 1 of 1 in the queue, budget 3 -> permit\n"
           "send pause until 15\n"
           "-> PAUSING\n"
           "block 13: paused in block 13\n"
           "-> PAUSED\n");
}

/* Three are out, so the budget is 0; who still waits when a round begins joins anew. */
static void a_new_round(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    for (uint32_t v = 1; v <= 3; v++)
        world_put(w, v, false);
    world_to(w, 55);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_to(w, 62);
    world_put(w, 1, true);
    world_put(w, 2, true);
    world_until(w, COORD_PAUSED);
    world_story(w, "the operator's command: reboot\n"
                   "send join until 65, 1 minutes\n"
                   "block 55: joining the queue for a turn of 1 minutes\n"
                   "-> JOINING\n"
                   "-> WAITING\n"
                   "send join until 70, 1 minutes\n"
                   "block 60: joining the queue for a turn of 1 minutes\n"
                   "-> JOINING\n"
                   "-> WAITING\n"
                   "epoch 22: number 1 of 1 in the queue, budget 2 -> permit\n"
                   "send pause until 69\n"
                   "-> PAUSING\n"
                   "block 67: paused in block 67\n"
                   "-> PAUSED\n");
}

static void a_pause_times_out(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_WAITING);
    world_fate(w, TX_PAUSE, FATE_LOST, 1);
    world_until(w, COORD_PAUSED);
    world_story(w, "epoch 2: number 1 of 1 in the queue, budget 3 -> permit\n"
                   "send pause until 9\n"
                   "-> PAUSING\n"
                   "block 9: the pause was in no block up to 9 and has expired\n"
                   "send join until 19, 1 minutes\n"
                   "block 9: joining the queue for a turn of 1 minutes\n"
                   "-> JOINING\n"
                   "-> WAITING\n"
                   "epoch 4: number 1 of 1 in the queue, budget 3 -> permit\n"
                   "send pause until 15\n"
                   "-> PAUSING\n"
                   "block 13: paused in block 13\n"
                   "-> PAUSED\n");
}

static void a_pause_is_refused_in_its_block(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_WAITING);
    world_fate(w, TX_PAUSE, FATE_FAILED, 1);
    world_until(w, COORD_PAUSED);
    world_story(w, "epoch 2: number 1 of 1 in the queue, budget 3 -> permit\n"
                   "send pause until 9\n"
                   "-> PAUSING\n"
                   "the pause was refused in block 7 with code 9\n"
                   "send join until 16, 1 minutes\n"
                   "block 6: joining the queue for a turn of 1 minutes\n"
                   "-> JOINING\n"
                   "-> WAITING\n"
                   "epoch 3: number 1 of 1 in the queue, budget 3 -> permit\n"
                   "send pause until 12\n"
                   "-> PAUSING\n"
                   "block 10: paused in block 10\n"
                   "-> PAUSED\n");
}

/* The same again while the permit lasts, not before the retry is due. */
static void a_pause_is_refused_before_any_block(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_WAITING);
    world_fate(w, TX_PAUSE, FATE_REFUSED, 1);
    world_until(w, COORD_PAUSING);
    world_wait(w, 4999);
    assert_int_equal(world_sent(w, TX_PAUSE), 1);
    world_wait(w, 1);
    assert_int_equal(world_sent(w, TX_PAUSE), 2);
    world_until(w, COORD_PAUSED);
    world_story(w, "epoch 2: number 1 of 1 in the queue, budget 3 -> permit\n"
                   "send pause until 9\n"
                   "-> PAUSING\n"
                   "nodes refused the pause with code 4; sending it again\n"
                   "send pause until 9\n"
                   "block 7: paused in block 7\n"
                   "-> PAUSED\n");
}

/* Others dropped out since the draw: do not go offline, come back, try again when they are back. */
static void the_floor_breaks_before_the_node_stops(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSING);
    for (uint32_t v = 1; v <= 3; v++)
        world_put(w, v, false);
    world_until(w, COORD_SETTLING);
    assert_true(w->node.up);
    world_story(w,
                "block 7: paused in block 7\n"
                "-> PAUSED\n"
                "block 8: out of the set; 6 validators are live, the floor is 7\n"
                "block 8: the node keeps running: only 6 validators are live, and the floor is 7\n"
                "send unpause until 18\n"
                "block 8: the node is in sync; returning to the set\n"
                "-> UNPAUSING\n"
                "block 9: in the set again since block 9; waiting for its signature\n"
                "-> SETTLING\n");
    for (uint32_t v = 1; v <= 3; v++)
        world_put(w, v, true);
    world_until(w, COORD_SYNCING);
    world_story(w, "send join until 24, 1 minutes\n"
                   "block 14: joining the queue for a turn of 1 minutes\n"
                   "-> JOINING\n"
                   "-> WAITING\n"
                   "epoch 6: number 1 of 1 in the queue, budget 3 -> permit\n"
                   "send pause until 21\n"
                   "-> PAUSING\n"
                   "block 19: paused in block 19\n"
                   "-> PAUSED\n"
                   "block 20: out of the set; 9 validators are live, the floor is 7\n"
                   "run stop\n"
                   "block 20: stopping the node, for about 31 s\n"
                   "-> OFFLINE\n"
                   "step done: stop\n"
                   "run reinitialise\n"
                   "step done: install\n"
                   "run start\n"
                   "step done: start\n"
                   "the node has started and is catching up with the chain\n"
                   "-> SYNCING\n");
}

/* While the node is away the validator is unpaused by somebody else: nothing is left to send. */
static void unpaused_by_somebody_else(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    world_blocks(w, 3);
    world_tx(w, US, TX_UNPAUSE, 0);
    world_blocks(w, 2);
    world_come_back(w);
    world_until(w, COORD_DONE);
    world_story(w, "step done: stop\n"
                   "run reinitialise\n"
                   "step done: install\n"
                   "run start\n"
                   "step done: start\n"
                   "the node has started and is catching up with the chain\n"
                   "-> SYNCING\n"
                   "-> SETTLING\n"
                   "block 18: done, signing again since block 16\n"
                   "-> DONE\n");
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
}

/* In the set again before the node was even stopped: the chain wins, and the turn is still wanted. */
static void unpaused_before_it_left(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    world_commit(w);
    world_tx(w, US, TX_UNPAUSE, 0);
    world_commit(w);
    world_commit(w);
    world_block(w);
    world_until(w, COORD_JOINING);
    world_story(w, "block 11: in the set again, although this agent did not request it\n"
                   "-> SETTLING\n"
                   "send join until 24, 1 minutes\n"
                   "block 14: joining the queue for a turn of 1 minutes\n"
                   "-> JOINING\n");
}

/* An unpause is refused because the chain has another state for us: ask, then do what fits. */
static void unpausing_from_the_wrong_state(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    w->self.status = COORD_INACTIVE;
    w->self.inactive_until = instant_after(w->time, 5 * WORLD_BLOCK_MS);
    world_come_back(w);
    world_until(w, COORD_DONE);
    world_story(w, "step done: stop\n"
                   "run reinitialise\n"
                   "step done: install\n"
                   "run start\n"
                   "step done: start\n"
                   "the node has started and is catching up with the chain\n"
                   "-> SYNCING\n"
                   "-> UNPAUSING\n"
                   "send activate until 23\n"
                   "block 13: the node is in sync; activating the validator\n"
                   "block 14: in the set again since block 14; waiting for its signature\n"
                   "-> SETTLING\n"
                   "block 19: done, signing again since block 17\n"
                   "-> DONE\n");
}

static void an_unpause_fails_and_is_sent_again(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    world_fate(w, TX_UNPAUSE, FATE_FAILED, 1);
    world_come_back(w);
    world_until(w, COORD_SETTLING);
    world_story(w, "step done: stop\n"
                   "run reinitialise\n"
                   "step done: install\n"
                   "run start\n"
                   "step done: start\n"
                   "the node has started and is catching up with the chain\n"
                   "-> SYNCING\n"
                   "send unpause until 19\n"
                   "block 9: the node is in sync; returning to the set\n"
                   "-> UNPAUSING\n"
                   "the unpause was refused in block 10 with code 9\n"
                   "send unpause until 19\n"
                   "block 9: the node is in sync; returning to the set\n"
                   "block 11: in the set again since block 11; waiting for its signature\n"
                   "-> SETTLING\n");
}

static void an_unpause_is_lost_and_sent_again(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    world_fate(w, TX_UNPAUSE, FATE_LOST, 1);
    world_come_back(w);
    world_until(w, COORD_SETTLING);
    world_story(w, "step done: stop\n"
                   "run reinitialise\n"
                   "step done: install\n"
                   "run start\n"
                   "step done: start\n"
                   "the node has started and is catching up with the chain\n"
                   "-> SYNCING\n"
                   "send unpause until 19\n"
                   "block 9: the node is in sync; returning to the set\n"
                   "-> UNPAUSING\n"
                   "block 19: the unpause was in no block up to 19 and has expired\n"
                   "send unpause until 29\n"
                   "block 19: the node is in sync; returning to the set\n"
                   "block 20: in the set again since block 20; waiting for its signature\n"
                   "-> SETTLING\n");
}

/* "Not catching up" is not enough: the right key, the head in reach and a block since the start. */
static void not_in_step_no_unpause(void **state)
{
    (void)state;
    static const struct world_node nodes[] = {{.up = true, .catching_up = true},
                                              {.up = true, .foreign_key = true},
                                              {.up = true, .lag = 3}};
    for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
        struct member_world *w = world_begin_offline(&world);
        world_come_back(w);
        w->node = nodes[i];
        world_blocks(w, 5);
        assert_int_equal(world_state(w), COORD_SYNCING);
        assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
        w->node = (struct world_node){.up = true, .lag = 2};
        world_block(w);
        assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
    }
}

/* Reinitialising fails as often as the policy allows: the version before is restored, and back it goes. */
static void a_straggler_is_restored(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    world_fail_step(w, STEP_REINIT, 3);
    world_block(w);
    world_wait(w, 4999);
    world_story(w, "block 8: out of the set; 9 validators are live, the floor is 7\n"
                   "run stop\n"
                   "block 8: stopping the node, for about 31 s\n"
                   "-> OFFLINE\n"
                   "step done: stop\n"
                   "run reinitialise\n"
                   "BROKEN: step failed: install, attempt 1\n");
    world_wait(w, 5001);
    assert_int_equal(w->restores, 1);
    world_until(w, COORD_DONE);
    world_story(w, "run reinitialise\n"
                   "BROKEN: step failed: install, attempt 2\n"
                   "run reinitialise\n"
                   "BROKEN: step failed: install, attempt 3\n"
                   "BROKEN: restoring the previous version\n"
                   "run restore\n"
                   "step done: restore\n"
                   "the node has started and is catching up with the chain\n"
                   "-> SYNCING\n"
                   "send unpause until 19\n"
                   "block 9: the node is in sync; returning to the set\n"
                   "-> UNPAUSING\n"
                   "block 10: in the set again since block 10; waiting for its signature\n"
                   "-> SETTLING\n"
                   "block 15: done, signing again since block 13\n"
                   "-> DONE\n");
    assert_int_equal(w->reinits, 0);
    assert_true(coord_memory(&w->core)->failed);
}

/* `failed` speaks of the last reinitialisation: a later one that goes well ends it. */
static void success_ends_the_failure(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    world_fail_step(w, STEP_REINIT, 3);
    world_block(w);
    world_wait(w, 10000);
    world_until(w, COORD_DONE);
    assert_true(coord_memory(&w->core)->failed);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(w, COORD_SETTLING);
    assert_int_equal(w->reinits, 1);
    assert_false(coord_memory(&w->core)->failed);
}

/* Two failures of a step are no failure; each step has its own attempts. */
static void attempts_are_counted_by_step(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    world_fail_step(w, STEP_REINIT, 2);
    world_block(w);
    world_wait(w, 5000);
    world_fail_step(w, STEP_REINIT, 0);
    world_fail_step(w, STEP_START, 2);
    world_wait(w, 15000);
    assert_int_equal(w->reinits, 1);
    assert_int_equal(w->restores, 0);
    world_until(w, COORD_DONE);
    assert_false(coord_memory(&w->core)->failed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_whole_turn, end),
        cmocka_unit_test_teardown(every_effect_of_a_turn, end),
        cmocka_unit_test_teardown(a_permit_that_comes_with_the_join, end),
        cmocka_unit_test_teardown(not_drawn_and_then_drawn, end),
        cmocka_unit_test_teardown(a_join_is_used_up, end),
        cmocka_unit_test_teardown(a_new_round, end),
        cmocka_unit_test_teardown(a_pause_times_out, end),
        cmocka_unit_test_teardown(a_pause_is_refused_in_its_block, end),
        cmocka_unit_test_teardown(a_pause_is_refused_before_any_block, end),
        cmocka_unit_test_teardown(the_floor_breaks_before_the_node_stops, end),
        cmocka_unit_test_teardown(unpaused_by_somebody_else, end),
        cmocka_unit_test_teardown(unpaused_before_it_left, end),
        cmocka_unit_test_teardown(unpausing_from_the_wrong_state, end),
        cmocka_unit_test_teardown(an_unpause_fails_and_is_sent_again, end),
        cmocka_unit_test_teardown(an_unpause_is_lost_and_sent_again, end),
        cmocka_unit_test_teardown(not_in_step_no_unpause, end),
        cmocka_unit_test_teardown(a_straggler_is_restored, end),
        cmocka_unit_test_teardown(success_ends_the_failure, end),
        cmocka_unit_test_teardown(attempts_are_counted_by_step, end),
    };
    return cmocka_run_group_tests_name("member_story", tests, NULL, NULL);
}
