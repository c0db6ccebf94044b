/* Before an upgrade (PROTOCOL.md, "When an agent withholds"): who may still take a turn, who gives it back, and who must return
 * whatever happens, since a validator that is paused at upgrade_time without a YES vote stops the chain. */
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

static bool told(const struct member_world *w, enum coord_reason reason)
{
    return world_told(w, coord_reason_sentence(reason));
}

static void without_a_yes_vote_nobody_joins(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_plan(w, 120 * MINUTE_MS, false);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_to(w, 20);
    world_story(
        w, "the operator's command: reboot\n"
           "block 4: not now: an upgrade is pending and this validator has not voted YES; vote "
           "first\n");
    world_plan(w, 120 * MINUTE_MS, true);
    world_until(w, COORD_DONE);
}

/* Proposed while we stand in line. */
static void without_a_yes_vote_a_permit_is_left_unused(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_WAITING);
    world_plan(w, 120 * MINUTE_MS, false);
    world_to(w, 12);
    world_story(
        w,
        "epoch 2: number 1 of 1 in the queue, budget 3 -> permit\n"
        "epoch 2: this validator has a permit and does not use it: an upgrade is pending and this "
        "validator has not voted YES; vote first\n"
        "block 6: not now: an upgrade is pending and this validator has not voted YES; vote first\n"
        "-> JOINING\n");
}

/* The upgrade is off: the plan is no longer pending. */
static void a_plan_that_is_gone_stands_against_nothing(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_plan(w, MINUTE_MS, false);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_to(w, 9);
    assert_int_equal(w->send_count, 0);
    world_event(w, (struct coord_event){.kind = EVENT_PLAN});
    world_until(w, COORD_DONE);
}

/* The turn, what surrounds it and the margin must fit before upgrade_time: 31 s + 65 s + 120 s. */
static void a_turn_that_does_not_fit_is_not_begun(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_plan(w, 216 * 1000 - 1, true);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_to(w, 20);
    assert_true(told(w, REASON_WINDOW));
    assert_int_equal(w->send_count, 0);
    world_begin(w, NULL);
    world_plan(w, 216 * 1000, true);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(world_sent(w, TX_JOIN), 1);
}

/* It fitted when we joined, and no longer does when the permit comes. */
static void the_window_closes_while_in_line(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_WAITING);
    world_plan(w, 216 * 1000, true);
    world_to(w, 12);
    assert_true(told(w, REASON_WINDOW));
    assert_int_equal(world_sent(w, TX_PAUSE), 0);
}

static void the_window_closes_when_paused(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    world_plan(w, 200 * 1000, true);
    world_until(w, COORD_SETTLING);
    world_story(
        w, "block 8: giving up this turn: a turn would not be finished before the upgrade; turns "
           "start again after it\n"
           "send unpause until 18\n"
           "block 8: the node is in sync; returning to the set\n"
           "-> UNPAUSING\n"
           "block 9: in the set again since block 9; waiting for its signature\n"
           "-> SETTLING\n");
    assert_true(w->node.up);
}

/* Who has voted YES may be late: the chain goes on without it. */
static void with_a_yes_vote_nobody_is_forced_back(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    world_plan(w, 3 * MINUTE_MS, true);
    world_wait(w, 10 * MINUTE_MS);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
}

/* The moment is upgrade_time less the margin, by header time; the agent's clock is ten days wrong. */
static void the_forced_return_goes_by_header_time(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    w->now.ms += INT64_C(864000000);
    w->manual = true;
    world_block(w);
    world_plan(w, 3 * MINUTE_MS, false);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    world_wait(w, MINUTE_MS);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
    world_wait(w, 1);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
    assert_true(told(w, REASON_NO_YES_VOTE));
}

/* The upgrade comes `upgrade_in` after the node has stopped, and the node stays down: `blocks` are made
 * meanwhile. The unpause must be one that the chain can take at its height. */
static void return_with_the_node_down(int64_t upgrade_in_ms, uint32_t blocks)
{
    struct member_world *w = world_begin_offline(&world);
    world_plan(w, upgrade_in_ms, false);
    for (uint32_t i = 0; i < blocks; i++)
        world_commit(w);
    world_wait(w, upgrade_in_ms - 2 * MINUTE_MS + 1 - blocks * WORLD_BLOCK_MS);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
    uint64_t timeout = world_last_send(w, TX_UNPAUSE)->timeout.n;
    assert_true(timeout == 0 || timeout > w->height);
    world_commit(w);
    assert_int_equal(w->self.status, COORD_ACTIVE);
}

static void no_yes_vote_and_the_node_down(void **state)
{
    (void)state;
    return_with_the_node_down(2 * MINUTE_MS + 5 * WORLD_BLOCK_MS, 5);
}

/* Longer than a transaction's timeout, counted from the last block that our node has shown. */
static void no_yes_vote_and_the_node_down_for_minutes(void **state)
{
    (void)state;
    return_with_the_node_down(4 * MINUTE_MS, 20);
}

/* Longer than the view remembers. */
static void no_yes_vote_and_the_node_down_for_long(void **state)
{
    (void)state;
    return_with_the_node_down(2 * MINUTE_MS + 100 * WORLD_BLOCK_MS, 100);
}

/* The agent was started anew meanwhile, and has seen no block since. */
static void no_yes_vote_and_all_of_us_down(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    world_kill(w);
    world_commit(w);
    w->failing = STEP_STOP;
    w->failing_left = UINT32_MAX;
    world_start(w, JOURNAL_KEPT);
    w->node.up = false;
    world_plan(w, 3 * MINUTE_MS, false);
    for (uint32_t i = 0; i < 9; i++) {
        world_wait(w, WORLD_BLOCK_MS - 1);
        world_commit(w);
    }
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
    world_wait(w, 2 * WORLD_BLOCK_MS);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
    uint64_t timeout = world_last_send(w, TX_UNPAUSE)->timeout.n;
    assert_true(timeout == 0 || timeout > w->height);
}

static struct member_world *stop_node_for_maintenance(void)
{
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    w->node.up = false;
    world_tell_node(w);
    world_plan(w, 3 * MINUTE_MS, false);
    return w;
}

static void show_blocks_of_others(struct member_world *w, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        world_commit(w);
        for (uint32_t news = 0; news < w->news_count; news++)
            world_event(w, w->news[news]);
        w->news_count = 0;
        world_event(w, (struct coord_event){.kind = EVENT_BLOCK, .block = height_at(w->height)});
    }
}

/* A restart of the agent changes nothing. When the chain has paused the validator at the upgrade, no unpause follows. */
static void no_yes_vote_starts_no_node_in_maintenance(void **state)
{
    (void)state;
    struct member_world *w = stop_node_for_maintenance();
    show_blocks_of_others(w, 9);
    world_kill(w);
    world_blocks(w, 3);
    world_start(w, JOURNAL_KEPT);
    world_plan(w, 18 * WORLD_BLOCK_MS, false);
    show_blocks_of_others(w, 18);
    assert_true(world_in_set(w, US));
    world_put(w, US, false);
    w->self.status = COORD_IS_PAUSED;
    show_blocks_of_others(w, 5);
    world_wait(w, 10 * MINUTE_MS);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
    assert_true(coord_in_maintenance(&w->core.memory));
    assert_false(world_told(w, "run start"));
    world_event(w, (struct coord_event){.kind = EVENT_PLAN});
    world_command(w, COMMAND_UNPAUSE, 0);
    world_until(w, COORD_DONE);
    assert_true(world_in_set(w, US));
}

static void no_yes_vote_starts_no_node_for_a_plan_that_comes_late(void **state)
{
    (void)state;
    struct member_world *w = stop_node_for_maintenance();
    world_plan(w, 8 * WORLD_BLOCK_MS, false);
    show_blocks_of_others(w, 6);
    assert_true(world_in_set(w, US));
    assert_true(coord_in_maintenance(&w->core.memory));
}

/* The operator was told that he can stop the node, and does so just after the unpause was sent. */
static void no_yes_vote_starts_no_node_that_is_being_stopped(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    world_tell_node(w);
    world_plan(w, 8 * WORLD_BLOCK_MS, false);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
    w->node.up = false;
    world_tell_node(w);
    show_blocks_of_others(w, 6);
    assert_true(world_in_set(w, US));
    assert_true(coord_in_maintenance(&w->core.memory));
    assert_false(world_told(w, "run start"));
}

static void no_yes_vote_ends_a_maintenance_whose_node_signs_again(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    world_tell_node(w);
    world_plan(w, 20 * WORLD_BLOCK_MS, false);
    world_until(w, COORD_DONE);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
    assert_false(world_told(w, "although this agent did not request it"));
}

static void no_yes_vote_ends_a_second_pause_in_the_same_maintenance(void **state)
{
    (void)state;
    struct member_world *w = stop_node_for_maintenance();
    show_blocks_of_others(w, 14);
    world_put(w, US, false);
    w->self.status = COORD_IS_PAUSED;
    show_blocks_of_others(w, 10);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 2);
    assert_true(world_in_set(w, US));
}

/* The others refuse the unpause or swallow it, and show further blocks or none. */
static void no_yes_vote_ends_a_maintenance_if_no_other_node_helps(void **state)
{
    (void)state;
    for (enum world_fate fate = FATE_LOST; fate <= FATE_REFUSED; fate++)
        for (uint32_t blocks = 11; blocks <= 22; blocks += 11) {
            struct member_world *w = stop_node_for_maintenance();
            world_fate(w, TX_UNPAUSE, fate, 9);
            show_blocks_of_others(w, blocks);
            world_wait(w, (int64_t)(22 - blocks) * WORLD_BLOCK_MS);
            world_tell_node(w);
            assert_true(world_told(w, "run start"));
        }
}

/* It was started, and hangs. */
static void no_yes_vote_and_the_node_hangs(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    w->manual = false;
    world_answer(w);
    w->node.stuck = w->node.catching_up = true;
    world_answer(w);
    world_plan(w, 3 * MINUTE_MS, false);
    assert_int_equal(world_state(w), COORD_SYNCING);
    for (uint32_t i = 0; i < 10; i++)
        world_commit(w);
    world_wait(w, 1);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
}

/* The step that failed is tried again, also after the unpause was sent and refused meanwhile. */
static void a_forced_return_does_not_forget_the_node(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    w->setup.policy.retry_ms = 50000;
    world_fail_step(w, STEP_REINIT, 1);
    world_block(w);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    world_plan(w, 2 * MINUTE_MS + 20000, false);
    world_wait(w, 20001);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
    world_wait(w, 60000);
    assert_int_equal(w->reinits, 1);
    assert_true(w->node.up);
}

/* Nor is a step under way begun again because a transaction is. */
static void a_refused_unpause_does_not_repeat_a_step(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    w->manual = false;
    world_fate(w, TX_UNPAUSE, FATE_REFUSED, 1);
    w->ended = STEP_NONE; /* the runtime is long at it */
    world_plan(w, 2 * MINUTE_MS + 20000, false);
    world_forget(w);
    world_wait(w, 60000);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 2);
    assert_false(world_told(w, "run stop"));
}

/* Nor may somebody's hand leave us paused: the agent that has no turn under way comes back as well. */
static void no_yes_vote_and_paused_by_hand(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_plan(w, 5 * MINUTE_MS, false);
    world_tx(w, US, TX_PAUSE, 0);
    world_to(w, 33); /* 126 s before the upgrade */
    assert_true(told(w, REASON_BY_HAND));
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
    world_forget(w);
    world_to(w, 36);
    world_story(
        w, "BROKEN: block 35: unpausing at once: an upgrade is pending and this validator has not "
           "voted YES; vote first\n"
           "send unpause until 45\n"
           "block 35: the node is in sync; returning to the set\n"
           "-> UNPAUSING\n"
           "block 36: in the set again since block 36; waiting for its signature\n"
           "-> SETTLING\n");
    world_to(w, 50);
    assert_true(world_in_set(w, US));
}

/* The chain pauses whoever has not voted, by no transaction. */
static struct member_world *pause_by_upgrade(struct member_world *w, uint32_t others)
{
    world_plan(w, MINUTE_MS, false);
    world_to(w, 14);
    for (uint32_t i = 0; i <= others; i++)
        world_put(w, US + i, false);
    w->self.status = COORD_IS_PAUSED;
    world_block(w);
    world_to(w, 30); /* the plan is asked for twice a minute: we still take it for pending */
    world_event(w, (struct coord_event){.kind = EVENT_PLAN});
    return w;
}

/* KIP_65: "After reinitialization validator node should automatically unpause itself." */
static void comes_back_by_itself_once_installed(void **state)
{
    (void)state;
    struct member_world *w = pause_by_upgrade(world_begin(&world, NULL), 0);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
    w->self.upgraded = true;
    world_tell_self(w);
    world_to(w, 40);
    assert_true(world_in_set(w, US));
}

/* A new chain has no block that tells of the pause: the votes do. Without them it counts as one by hand, and stays. */
static void comes_back_on_a_new_chain(void **state)
{
    (void)state;
    struct member_world *w = &world;
    world_open(w, NULL);
    w->next[US] = w->want[US] = w->will[US] = false;
    world_begin_late(w, 1);
    world_start(w, JOURNAL_NONE);
    w->self.status = COORD_IS_PAUSED;
    w->self.upgraded = true;
    world_to(w, 50);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
    assert_true(told(w, REASON_BY_HAND));
    w->self.by_upgrade = true;
    world_tell_self(w);
    world_to(w, 60);
    assert_true(world_in_set(w, US));
}

/* Before its version runs here it is the operator's matter. */
static void paused_by_the_upgrade(void **state)
{
    (void)state;
    struct member_world *w = pause_by_upgrade(world_begin(&world, NULL), 0);
    world_to(w, 100);
    assert_true(told(w, REASON_BY_UPGRADE));
    assert_false(told(w, REASON_BY_HAND));
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
    world_command(w, COMMAND_UNPAUSE, 0);
    world_to(w, 110);
    assert_true(world_in_set(w, US));
}

/* He has the version installed: that needs no turn, whoever else is missing, and ends as a turn does. */
static void installs_what_it_was_paused_for(void **state)
{
    (void)state;
    for (uint32_t others = 0; others <= 4; others += 4) {
        struct member_world *w = pause_by_upgrade(world_begin(&world, NULL), others);
        world_command(w, COMMAND_REBOOT, MINUTE_MS);
        world_to(w, 50);
        assert_int_equal(w->reinits, 1);
        assert_int_equal(world_sent(w, TX_PAUSE), 0);
        assert_true(world_in_set(w, US));
    }
}

/* It waited for a turn already. */
static void paused_by_the_upgrade_in_line(void **state)
{
    (void)state;
    struct member_world *w = pause_by_upgrade(world_begin_turn(&world, COORD_WAITING), 0);
    world_to(w, 50);
    assert_int_equal(w->reinits, 1);
    assert_true(world_in_set(w, US));
}

/* Its node runs the old version again, which the network has left. */
static void fails_to_install_what_it_was_paused_for(void **state)
{
    (void)state;
    struct member_world *w = pause_by_upgrade(world_begin(&world, NULL), 0);
    world_fail_step(w, STEP_REINIT, 9);
    world_command(w, COMMAND_REBOOT, MINUTE_MS);
    world_block(w);
    world_wait(w, 10 * MINUTE_MS);
    world_to(w, 200);
    assert_int_equal(w->restores, 1);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(without_a_yes_vote_nobody_joins, end),
        cmocka_unit_test_teardown(without_a_yes_vote_a_permit_is_left_unused, end),
        cmocka_unit_test_teardown(a_plan_that_is_gone_stands_against_nothing, end),
        cmocka_unit_test_teardown(a_turn_that_does_not_fit_is_not_begun, end),
        cmocka_unit_test_teardown(installs_what_it_was_paused_for, end),
        cmocka_unit_test_teardown(paused_by_the_upgrade_in_line, end),
        cmocka_unit_test_teardown(fails_to_install_what_it_was_paused_for, end),
        cmocka_unit_test_teardown(the_window_closes_while_in_line, end),
        cmocka_unit_test_teardown(the_window_closes_when_paused, end),
        cmocka_unit_test_teardown(with_a_yes_vote_nobody_is_forced_back, end),
        cmocka_unit_test_teardown(the_forced_return_goes_by_header_time, end),
        cmocka_unit_test_teardown(no_yes_vote_and_paused_by_hand, end),
        cmocka_unit_test_teardown(paused_by_the_upgrade, end),
        cmocka_unit_test_teardown(comes_back_by_itself_once_installed, end),
        cmocka_unit_test_teardown(comes_back_on_a_new_chain, end),
        cmocka_unit_test_teardown(no_yes_vote_and_the_node_down, end),
        cmocka_unit_test_teardown(no_yes_vote_and_the_node_down_for_minutes, end),
        cmocka_unit_test_teardown(no_yes_vote_and_the_node_down_for_long, end),
        cmocka_unit_test_teardown(no_yes_vote_and_all_of_us_down, end),
        cmocka_unit_test_teardown(no_yes_vote_starts_no_node_in_maintenance, end),
        cmocka_unit_test_teardown(no_yes_vote_starts_no_node_that_is_being_stopped, end),
        cmocka_unit_test_teardown(no_yes_vote_ends_a_maintenance_whose_node_signs_again, end),
        cmocka_unit_test_teardown(no_yes_vote_ends_a_maintenance_if_no_other_node_helps, end),
        cmocka_unit_test_teardown(no_yes_vote_ends_a_second_pause_in_the_same_maintenance, end),
        cmocka_unit_test_teardown(no_yes_vote_starts_no_node_for_a_plan_that_comes_late, end),
        cmocka_unit_test_teardown(no_yes_vote_and_the_node_hangs, end),
        cmocka_unit_test_teardown(a_forced_return_does_not_forget_the_node, end),
        cmocka_unit_test_teardown(a_refused_unpause_does_not_repeat_a_step, end),
    };
    return cmocka_run_group_tests_name("member_window", tests, NULL, NULL);
}
