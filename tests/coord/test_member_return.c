/* Coming back, told as stories: whom the chain, the trustees or somebody's hand put out of the set, and who
 * may end it (coord/README.md, "The states of a turn"). */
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

/* The chain has put us out of the set; our node runs. */
static void thrown_out(struct member_world *w, enum coord_status status)
{
    w->self.status = status;
    world_put(w, US, false);
}

static void inactive_waits_for_its_time(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    w->self.inactive_until = instant_after(w->time, 20 * WORLD_BLOCK_MS);
    thrown_out(w, COORD_INACTIVE);
    world_until(w, COORD_UNPAUSING);
    world_until(w, COORD_DONE);
    world_story(w, "block 6: out of the set without a turn; returning to it\n"
                   "-> UNPAUSING\n"
                   "send activate until 34\n"
                   "block 24: the node is in sync; activating the validator\n"
                   "block 25: in the set again since block 25; waiting for its signature\n"
                   "-> SETTLING\n"
                   "block 30: done, signing again since block 28\n"
                   "-> DONE\n");
}

/* What the operator asks for meanwhile may be what the node needs, and costs nothing before the return. */
static void inactive_is_changed_at_once(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    w->self.inactive_until = instant_after(w->time, 20 * WORLD_BLOCK_MS);
    thrown_out(w, COORD_INACTIVE);
    world_until(w, COORD_UNPAUSING);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(w->reinits, 1);
    assert_false(world_in_set(w, US));
    world_until(w, COORD_DONE);
    assert_true(world_in_set(w, US));
    assert_int_equal(w->reinits, 1);
}

/* The node was down and its agent saw no blocks. Those that it reads now show what the previous version has missed. */
static void inactive_before_the_version_came(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    w->node.up = false;
    w->node.halted = w->silent[US] = true;
    world_tell_node(w);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    w->node.halted = false;
    world_until(w, COORD_SETTLING);
    world_blocks(w, 4);
    thrown_out(w, COORD_INACTIVE);
    world_blocks(w, 3);
    w->silent[US] = false;
    world_until(w, COORD_DONE);
    assert_int_equal(w->reinits, 1);
    assert_int_equal(w->restores, 0);
}

/* The node came back and does not sign: the chain throws us out again before the turn is over, and the new version is no good. */
static void inactive_while_settling(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_SETTLING);
    w->silent[US] = true;
    world_blocks(w, 4);
    thrown_out(w, COORD_INACTIVE);
    world_blocks(w, 3);
    w->silent[US] = false;
    world_until(w, COORD_DONE);
    world_story(w, "BROKEN: the new version is in sync, but the validator signs nothing with it\n"
                   "BROKEN: restoring the previous version\n"
                   "run restore\n"
                   "-> UNPAUSING\n"
                   "step done: restore\n"
                   "send activate until 27\n"
                   "block 17: the node is in sync; activating the validator\n"
                   "block 18: in the set again since block 18; waiting for its signature\n"
                   "-> SETTLING\n"
                   "block 23: done, signing again since block 21\n"
                   "-> DONE\n");
}

/* Its new version has not signed yet, and cannot be started again: the previous one returns. */
static void node_stopped_on_its_way_back(void **state)
{
    (void)state;
    static const enum coord_state when[] = {COORD_UNPAUSING, COORD_SETTLING};
    for (int i = 0; i < 2; i++) {
        struct member_world *w = world_begin_turn(&world, when[i]);
        w->node.up = false;
        w->silent[US] = true;
        world_fail_step(w, STEP_START, 5);
        world_tell_node(w);
        world_answer(w);
        for (uint32_t block = 0; block < 30 && !w->node.up; block++) {
            world_commit(w);
            world_wait(w, WORLD_BLOCK_MS);
        }
        assert_true(w->node.up);
        assert_int_equal(w->restores, 1);
        w->silent[US] = false;
        world_until(w, COORD_DONE);
        assert_true(coord_memory(&w->core)->failed);
        world_close(w);
    }
}

/* After work by hand there is nothing to return to: the start is tried again until it succeeds. */
static void a_start_after_work_by_hand(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    w->node.up = false;
    world_fail_step(w, STEP_START, 5);
    world_command(w, COMMAND_UNPAUSE, 0);
    for (uint32_t block = 0; block < 30 && !w->node.up; block++) {
        world_commit(w);
        world_wait(w, WORLD_BLOCK_MS);
    }
    assert_true(w->node.up);
    assert_int_equal(w->restores, 0);
    world_until(w, COORD_DONE);
}

/* Its unpause is refused, and then its node ends: nothing asks back into the set until one runs again. */
static void nobody_returns_without_a_node(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    world_fate(w, TX_UNPAUSE, FATE_REFUSED, 1);
    world_until(w, COORD_UNPAUSING);
    w->node.up = false;
    world_fail_step(w, STEP_START, 30);
    world_tell_node(w);
    world_answer(w);
    for (uint32_t block = 0; block < 100 && !w->node.up; block++) {
        assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
        world_commit(w);
        world_wait(w, WORLD_BLOCK_MS);
    }
    assert_true(w->node.up);
    world_until(w, COORD_DONE);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 2);
}

/* Activating is asking back into the set as well: not before the node is in step. */
static void inactive_and_not_in_step(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_SETTLING);
    w->silent[US] = true;
    w->node.catching_up = true;
    world_blocks(w, 4);
    thrown_out(w, COORD_INACTIVE);
    world_blocks(w, 20);
    assert_int_equal(world_sent(w, TX_ACTIVATE), 0);
    w->silent[US] = w->node.catching_up = false;
    world_until(w, COORD_DONE);
    assert_int_equal(world_sent(w, TX_ACTIVATE), 1);
}

/* Its node is missed by nobody, so the reboot needs no turn; the way back is barred all the same. */
static void jailed_is_said_and_nothing_sent(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_HOLD, 0);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    thrown_out(w, COORD_JAILED);
    world_to(w, 30);
    world_command(w, COMMAND_UNHOLD, 0);
    world_to(w, 60);
    assert_int_equal(w->send_count, 0);
    world_story(
        w, "the operator's command: hold\n"
           "the operator's command: reboot\n"
           "block 4: not now: turns are on hold; `stagger unhold` allows them again\n"
           "block 6: not now: this validator is not in the set\n"
           "block 6: not now: this validator is jailed; only governance can help\n"
           "the operator's command: unhold\n"
           "block 30: the network does not need this node now: the work starts without a turn\n"
           "run stop\n"
           "-> OFFLINE\n"
           "step done: stop\n"
           "run reinitialise\n"
           "step done: install\n"
           "run start\n"
           "step done: start\n"
           "the node has started and is catching up with the chain\n"
           "-> IDLE\n"
           "block 30: not now: this validator is jailed; only governance can help\n");
}

/* Governance helps while we ask back: the chain then has us as inactive. */
static void jailed_while_away_and_unjailed(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    thrown_out(w, COORD_JAILED);
    world_come_back(w);
    world_blocks(w, 20);
    assert_int_equal(world_state(w), COORD_UNPAUSING);
    assert_int_equal(world_told_times(w, coord_reason_sentence(REASON_JAILED)), 1);
    w->self.status = COORD_INACTIVE;
    world_until(w, COORD_DONE);
}

static struct world_setup dcl(void)
{
    struct world_setup setup = world_usual();
    setup.chain = CHAIN_DCL;
    return setup;
}

static void disabled_by_trustees(void **state)
{
    (void)state;
    struct world_setup setup = dcl();
    struct member_world *w = world_begin(&world, &setup);
    thrown_out(w, COORD_IS_PAUSED);
    w->self.by_trustees = true;
    world_to(w, 40);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_to(w, 60);
    assert_int_equal(w->send_count, 0);
    assert_true(world_told(w, coord_reason_sentence(REASON_TRUSTEES)));
    assert_int_equal(w->reinits, 1); /* nobody misses the node */
    assert_true(world_told_times(w, "\n") <= 16);
}

/* DCL would take our enable-node: it is we who must not send it. */
static void disabled_by_trustees_while_away(void **state)
{
    (void)state;
    struct world_setup setup = dcl();
    struct member_world *w = world_begin(&world, &setup);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(w, COORD_PAUSED);
    w->manual = true;
    world_blocks(w, 2);
    w->self.by_trustees = true;
    world_come_back(w);
    world_blocks(w, 30);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
    assert_true(world_told(w, coord_reason_sentence(REASON_TRUSTEES)));
}

/* Somebody paused us by hand: so it stays, and it is said once. */
static void paused_by_hand_stays_paused(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_tx(w, US, TX_PAUSE, 0);
    world_to(w, 30);
    world_story(
        w, "block 6: not now: this validator was paused by hand and stays paused until `stagger "
           "unpause`\n");
    assert_int_equal(w->send_count, 0);
}

static void paused_by_hand_with_work_left(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_tx(w, US, TX_PAUSE, 0);
    world_to(w, 10);
    world_forget(w);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_to(w, 40);
    assert_int_equal(w->send_count, 0);
    assert_int_equal(world_told_times(w, coord_reason_sentence(REASON_BY_HAND)), 1);
}

/* In line when somebody's hand pauses us: no join is spent on a turn that cannot be. */
static void paused_by_hand_in_line(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    for (uint32_t v = 1; v <= 3; v++)
        world_put(w, v, false);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_to(w, 9);
    world_tx(w, US, TX_PAUSE, 0);
    world_to(w, 20);
    assert_int_equal(world_sent(w, TX_JOIN), 1);
}

/* And ended by the operator, through the agent; the work that waited is done after it. */
static void paused_by_hand_ended_by_command(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_tx(w, US, TX_PAUSE, 0);
    world_to(w, 10);
    world_forget(w);
    world_command(w, COMMAND_UNPAUSE, 0);
    world_until(w, COORD_DONE);
    world_story(w, "the operator's command: unpause\n"
                   "send unpause until 20\n"
                   "block 10: the node is in sync; returning to the set\n"
                   "-> UNPAUSING\n"
                   "block 11: in the set again since block 11; waiting for its signature\n"
                   "-> SETTLING\n"
                   "block 16: done, signing again since block 14\n"
                   "-> DONE\n");
}

/* A pause that stands in line is off with it: nobody who was just brought back is paused again. */
static void paused_by_hand_with_a_pause_in_line(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    for (uint32_t v = 1; v <= 3; v++)
        world_put(w, v, false);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_to(w, 9);
    world_tx(w, US, TX_PAUSE, 0);
    world_to(w, 20);
    world_command(w, COMMAND_UNPAUSE, 0);
    /* it waited for the maintenance */
    assert_int_equal(coord_memory(&w->core)->errand, ERRAND_REBOOT);
    for (uint32_t v = 1; v <= 3; v++)
        world_put(w, v, true);
    world_until(w, COORD_DONE);
    assert_int_equal(w->reinits, 1);
    assert_int_equal(world_sent(w, TX_PAUSE), 1);
}

/* A pause by hand of long ago, and no journal: it is not the pause of the turn that is taken now. */
static void an_old_pause_is_not_ours(void **state)
{
    (void)state;
    struct member_world *w = &world;
    world_open(w, NULL);
    world_blocks(w, 3);
    world_tx(w, US, TX_PAUSE, 0);
    world_blocks(w, 3);
    world_tx(w, US, TX_UNPAUSE, 0);
    world_to(w, 13);
    world_start(w, JOURNAL_NONE);
    world_block(w);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(w, COORD_DONE);
    assert_int_equal(w->reinits, 1);
    assert_int_equal(world_sent(w, TX_PAUSE), 1);
    assert_true(world_in_set(w, US));
}

/* Without a journal the blocks tell whose pause it was: after a join of our own it is ours to end. */
static void a_lost_journal_and_a_pause_of_ours(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    world_kill(w);
    world_blocks(w, 3);
    world_start(w, JOURNAL_NONE);
    world_until(w, COORD_DONE);
    world_story(w, "KILLED\n"
                   "started without a journal: only the chain shows what was in progress\n"
                   "block 11: out of the set without a turn; returning to it\n"
                   "send unpause until 21\n"
                   "block 11: the node is in sync; returning to the set\n"
                   "-> UNPAUSING\n"
                   "block 12: in the set again since block 12; waiting for its signature\n"
                   "-> SETTLING\n"
                   "block 17: done, signing again since block 15\n"
                   "-> DONE\n");
}

static void a_lost_journal_and_a_pause_by_hand(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_tx(w, US, TX_PAUSE, 0);
    world_kill(w);
    world_blocks(w, 3);
    world_start(w, JOURNAL_NONE);
    world_blocks(w, 20);
    world_story(
        w, "KILLED\n"
           "started without a journal: only the chain shows what was in progress\n"
           "block 8: not now: this validator was paused by hand and stays paused until `stagger "
           "unpause`\n");
    assert_int_equal(world_state(w), COORD_IDLE);
}

/* Who was thrown out while it had nothing to do finds out within the blocks it asks for, whatever W is. */
static void a_member_at_rest_keeps_watch(void **state)
{
    (void)state;
    struct world_setup setup = world_usual();
    setup.epoch_blocks = 7;
    struct member_world *w = world_begin(&world, &setup);
    world_to(w, 8);
    thrown_out(w, COORD_INACTIVE);
    while (world_state(w) == COORD_IDLE && w->height < 400) {
        world_commit(w);
        if (w->height >= coord_deadline(&w->core, w->view).block.n)
            world_show(w);
    }
    assert_true(w->height <= 8 + 60 + 2 * 7);
}

/* A pause that looks refused and is under way all the same. */
static struct member_world *begin_doubt(enum world_fate fate)
{
    struct member_world *w = world_begin_turn(&world, COORD_WAITING);
    struct coord_event refused = {.kind = EVENT_REFUSED};
    refused.refused.tx = TX_PAUSE;
    refused.refused.code = 32;
    world_fate(w, TX_PAUSE, fate, 1);
    world_until(w, COORD_PAUSING);
    world_event(w, refused);
    w->forgetful = true; /* it takes for dead what is not */
    return w;
}

/* The first fails in its block, the second happens. Whoever takes the first for the end of it takes the second
 * for somebody else's, and stays out. */
static void a_pause_fails_and_its_twin_happens(void **state)
{
    (void)state;
    struct member_world *w = begin_doubt(FATE_FAILED);
    world_fate(w, TX_PAUSE, FATE_LOST, 1);
    world_wait(w, 5000);
    assert_int_equal(world_sent(w, TX_PAUSE), 2);
    world_block(w);
    assert_int_equal(world_state(w), COORD_PAUSING);
    world_tx(w, US, TX_PAUSE, 0);
    world_block(w);
    assert_int_equal(world_state(w), COORD_PAUSED);
    world_until(w, COORD_DONE);
}

/* The first happens; the agent dies before it has seen that, and hears only that the second failed. */
static void a_pause_happens_and_its_twin_fails(void **state)
{
    (void)state;
    struct member_world *w = begin_doubt(FATE_TAKEN);
    world_commit(w);
    world_wait(w, 5000);
    assert_int_equal(world_sent(w, TX_PAUSE), 2);
    world_kill(w);
    world_start(w, JOURNAL_KEPT);
    world_block(w);
    assert_true(world_told(w, "the pause was refused in block 8 with code 7"));
    assert_true(world_told(w, "paused in block 7"));
    world_until(w, COORD_DONE);
}

/* --- brought back by somebody else while the agent was dead --- */

/* The operator starts the node and sends the unpause with other means. */
static void brought_back_by_hand(struct member_world *w)
{
    world_kill(w);
    world_blocks(w, 3);
    w->node.up = true;
    world_tx(w, US, TX_UNPAUSE, 0);
    world_blocks(w, 5);
    assert_true(world_in_set(w, US));
    world_start(w, JOURNAL_KEPT);
    w->manual = false;
}

static void a_maintenance_ended_by_others(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    brought_back_by_hand(w);
    world_block(w);
    assert_int_equal(world_state(w), COORD_SETTLING);
    assert_true(world_told(w, "in the set again, although this agent did not"));
    world_until(w, COORD_DONE);
    assert_int_equal(coord_memory(&w->core)->errand, ERRAND_NONE);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
}

/* Without a death it is the same. */
static void a_maintenance_ended_before_our_eyes(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    world_blocks(w, 3);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    world_tx(w, US, TX_UNPAUSE, 0);
    world_until(w, COORD_DONE);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 0);
}

/* The journal says "stop the node": not while it signs. The reboot is still wanted, and takes another turn. */
static void a_step_cut_short_and_a_node_that_signs(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    assert_int_equal(coord_memory(&w->core)->step, STEP_STOP);
    brought_back_by_hand(w);
    assert_true(w->node.up);
    world_block(w);
    assert_int_equal(world_state(w), COORD_SETTLING);
    assert_true(w->node.up);
    assert_int_equal(w->reinits, 0);
    world_until(w, COORD_PAUSED);
    world_until(w, COORD_DONE);
    assert_int_equal(w->reinits, 1);
    assert_int_equal(world_sent(w, TX_PAUSE), 2);
}

/* Nothing was touched, and nothing is restored. */
static void a_node_that_cannot_be_stopped(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_fail_step(w, STEP_STOP, UINT32_MAX);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    world_wait(w, MINUTE_MS);
    world_until(w, COORD_DONE);
    assert_true(coord_memory(&w->core)->failed);
    assert_int_equal(w->reinits + w->restores, 0);
    assert_int_equal(world_sent(w, TX_UNPAUSE), 1);
}

/* Whoever runs it refuses to undo the work, and it is in step all the same. It is not touched again once it is back. */
static void a_node_that_cannot_be_restored_and_runs(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    world_kill(w);
    w->journal.step = STEP_RESTORE;
    w->journal.errand = ERRAND_NONE;
    world_fail_step(w, STEP_RESTORE, UINT32_MAX);
    world_start(w, JOURNAL_KEPT);
    w->manual = false;
    world_answer(w);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    w->node = (struct world_node){.up = true, .new_blocks = 1};
    world_until(w, COORD_DONE);
    world_fail_step(w, STEP_NONE, 0);
    world_wait(w, 10 * MINUTE_MS);
    assert_int_equal(w->restores, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(inactive_waits_for_its_time, end),
        cmocka_unit_test_teardown(inactive_is_changed_at_once, end),
        cmocka_unit_test_teardown(inactive_while_settling, end),
        cmocka_unit_test_teardown(inactive_before_the_version_came, end),
        cmocka_unit_test_teardown(nobody_returns_without_a_node, end),
        cmocka_unit_test_teardown(inactive_and_not_in_step, end),
        cmocka_unit_test_teardown(node_stopped_on_its_way_back, end),
        cmocka_unit_test_teardown(a_start_after_work_by_hand, end),
        cmocka_unit_test_teardown(jailed_is_said_and_nothing_sent, end),
        cmocka_unit_test_teardown(jailed_while_away_and_unjailed, end),
        cmocka_unit_test_teardown(disabled_by_trustees, end),
        cmocka_unit_test_teardown(disabled_by_trustees_while_away, end),
        cmocka_unit_test_teardown(paused_by_hand_stays_paused, end),
        cmocka_unit_test_teardown(paused_by_hand_with_work_left, end),
        cmocka_unit_test_teardown(paused_by_hand_in_line, end),
        cmocka_unit_test_teardown(paused_by_hand_ended_by_command, end),
        cmocka_unit_test_teardown(paused_by_hand_with_a_pause_in_line, end),
        cmocka_unit_test_teardown(an_old_pause_is_not_ours, end),
        cmocka_unit_test_teardown(a_lost_journal_and_a_pause_of_ours, end),
        cmocka_unit_test_teardown(a_lost_journal_and_a_pause_by_hand, end),
        cmocka_unit_test_teardown(a_member_at_rest_keeps_watch, end),
        cmocka_unit_test_teardown(a_pause_fails_and_its_twin_happens, end),
        cmocka_unit_test_teardown(a_pause_happens_and_its_twin_fails, end),
        cmocka_unit_test_teardown(a_maintenance_ended_by_others, end),
        cmocka_unit_test_teardown(a_maintenance_ended_before_our_eyes, end),
        cmocka_unit_test_teardown(a_step_cut_short_and_a_node_that_signs, end),
        cmocka_unit_test_teardown(a_node_that_cannot_be_stopped, end),
        cmocka_unit_test_teardown(a_node_that_cannot_be_restored_and_runs, end),
    };
    return cmocka_run_group_tests_name("member_return", tests, NULL, NULL);
}
