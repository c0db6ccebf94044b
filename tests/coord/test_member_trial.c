/* Tests the trial of a version that a turn has installed, which lasts until the validator signs
 * with it. Exits, stalls and missing signatures lead to a rollback, and the operator's commands
 * still take effect. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "coord/change.h"
#include "tests/coord/member_world.h"

static struct member_world world;

static int close_world(void **state)
{
    (void)state;
    world_close(&world);
    return 0;
}

/* Reports that the node has exited. Its driver restarts it. */
static void report_node_exit(struct member_world *w)
{
    world_event(w, (struct coord_event){.kind = EVENT_RUNTIME});
}

/* Asserts one rollback, and that the turn then ends as failed with the validator in the set. */
static void assert_rolled_back(struct member_world *w)
{
    assert_int_equal(w->restores, 1);
    w->silent[US] = w->node.catching_up = w->node.stalled = false;
    world_until(w, COORD_DONE);
    assert_true(coord_memory(&w->core)->failed);
    assert_false(coord_memory(&w->core)->trial);
    assert_true(world_in_set(w, US));
}

/* A version that exits seconds after each successful start is rolled back at the third exit. */
static void it_exits_again_and_again(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    w->node.catching_up = true;
    world_block(w);
    w->node.catching_up = true;
    world_tell_node(w);
    assert_int_equal(world_state(w), COORD_SYNCING);
    world_forget(w);
    report_node_exit(w);
    world_block(w);
    report_node_exit(w);
    assert_int_equal(w->restores, 0);
    world_block(w);
    report_node_exit(w);
    world_story(w, "BROKEN: the new version has exited during its trial (1 of 3 times)\n"
                   "BROKEN: the new version has exited during its trial (2 of 3 times)\n"
                   "BROKEN: the new version has exited during its trial (3 of 3 times)\n"
                   "BROKEN: restoring the previous version\n"
                   "run restore\n"
                   "step done: restore\n");
    assert_rolled_back(w);
}

/* Exits for a remote signer that is away are not counted, and the verdict still ends the trial. */
static void excused_exits_do_not_count(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
    w->node.catching_up = true;
    world_block(w);
    w->node.catching_up = true;
    world_tell_node(w);
    for (int i = 0; i < 5; i++) {
        world_event(w, (struct coord_event){.kind = EVENT_RUNTIME, .runtime = {STEP_NONE, true}});
        world_block(w);
    }
    assert_int_equal(coord_memory(&w->core)->attempts, 0);
    assert_int_equal(w->restores, 0);
    w->node.stalled = true;
    world_tell_node(w);
    assert_rolled_back(w);
}

/* Exits count even if the node was reported down first, and is already being started again. */
static void exits_count_while_it_is_started(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_SETTLING);
    w->manual = w->silent[US] = true;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(w->restores, 0);
        w->node.up = false;
        world_tell_node(w);
        assert_int_equal(coord_memory(&w->core)->step, STEP_START);
        report_node_exit(w);
    }
    assert_int_equal(coord_memory(&w->core)->step, STEP_RESTORE);
}

static void a_signature_during_a_rollback_does_not_end_the_turn_later(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_SETTLING);
    w->manual = true;
    for (int i = 0; i < 3; i++)
        report_node_exit(w);
    assert_int_equal(coord_memory(&w->core)->step, STEP_RESTORE);
    world_blocks(w, 5);
    w->silent[US] = true;
    world_blocks(w, 8);
    world_event(w, (struct coord_event){.kind = EVENT_RUNTIME,
                                        .runtime = {.step = STEP_RESTORE, .ok = true}});
    assert_int_equal(world_state(w), COORD_SETTLING);
    w->manual = false;
    assert_rolled_back(w);
}

/* The count of exits survives a restart of the agent. */
static void exits_survive_the_agent(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_SETTLING);
    w->silent[US] = true;
    report_node_exit(w);
    report_node_exit(w);
    world_kill(w);
    world_start(w, JOURNAL_KEPT);
    world_block(w);
    report_node_exit(w);
    assert_rolled_back(w);
}

/* A version that stalls while syncing or settling is rolled back. */
static void it_stalls(void **state)
{
    (void)state;
    static const enum coord_state when[] = {COORD_SYNCING, COORD_SETTLING};
    for (size_t i = 0; i < sizeof when / sizeof *when; i++) {
        struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
        w->node.catching_up = when[i] == COORD_SYNCING;
        w->silent[US] = true;
        for (int block = 0; block < 20 && world_state(w) != when[i]; block++) {
            world_block(w);
            w->node.catching_up = when[i] == COORD_SYNCING;
        }
        assert_int_equal(world_state(w), when[i]);
        assert_int_equal(w->restores, 0);
        w->node.stalled = true;
        world_tell_node(w);
        assert_rolled_back(w);
        world_close(w);
    }
}

/* Runs a turn to its end with a version that has signed only briefly, and so is still on trial. */
static struct member_world *finish_turn_with_trial_open(struct member_world *w)
{
    world_begin_turn(w, COORD_SETTLING);
    w->node.young = true;
    world_tell_node(w);
    world_until(w, COORD_DONE);
    assert_true(coord_memory(&w->core)->trial);
    return w;
}

/* A version that syncs and signs, but exits some seconds after each start, is rolled back. This
 * is the most common failure. */
static void it_signs_and_exits(void **state)
{
    (void)state;
    struct member_world *w = finish_turn_with_trial_open(&world);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(w->restores, 0);
        report_node_exit(w);
        world_kill(w);
        world_start(w, JOURNAL_KEPT);
        world_block(w);
    }
    w->node.young = false;
    assert_rolled_back(w);
}

/* After the turn, the agent restarts a version on trial if the driver does not, and counts its
 * exits. */
static void it_is_started_again(void **state)
{
    (void)state;
    struct member_world *w = finish_turn_with_trial_open(&world);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(w->restores, 0);
        w->node.up = false;
        report_node_exit(w);
        world_wait(w, MINUTE_MS);
        assert_true(w->node.up);
    }
    w->node.young = false;
    assert_rolled_back(w);
}

/* The trial ends once the version has signed for long enough, despite an earlier exit. */
static void it_lasts(void **state)
{
    (void)state;
    struct member_world *w = finish_turn_with_trial_open(&world);
    report_node_exit(w);
    w->node.young = false;
    world_tell_node(w);
    world_block(w);
    assert_false(coord_memory(&w->core)->trial);
    assert_int_equal(coord_memory(&w->core)->attempts, 0);
}

/* Installs a version on a node that was paused and stopped by hand, and leaves it on trial. */
static struct member_world *install_version_while_paused(struct member_world *w)
{
    world_begin(w, NULL);
    world_tx(w, US, TX_PAUSE, 0);
    world_blocks(w, 5);
    w->node.up = false;
    world_tell_node(w);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    w->node.young = true;
    world_blocks(w, 2);
    assert_int_equal(w->reinits, 1);
    assert_true(coord_memory(&w->core)->trial);
    assert_false(world_in_set(w, US));
    return w;
}

/* If the validator stays paused, the trial ends once the node has followed the chain for long
 * enough. */
static void it_stays_paused(void **state)
{
    (void)state;
    struct member_world *w = install_version_while_paused(&world);
    report_node_exit(w);
    w->node.young = false;
    world_tell_node(w);
    world_block(w);
    assert_false(world_in_set(w, US));
    assert_false(coord_memory(&w->core)->trial);
    assert_int_equal(coord_memory(&w->core)->attempts, 0);
}

/* If the validator is unpaused by hand, its signature ends the trial although no turn is in
 * progress. */
static void it_signs_without_a_turn(void **state)
{
    (void)state;
    struct member_world *w = install_version_while_paused(&world);
    world_tx(w, US, TX_UNPAUSE, 0);
    world_blocks(w, 5);
    assert_true(world_in_set(w, US));
    assert_true(coord_memory(&w->core)->trial);
    w->node.young = false;
    world_tell_node(w);
    world_block(w);
    assert_false(coord_memory(&w->core)->trial);
}

/* On a chain without a pause a validator might never return to the set, so a node that follows
 * the chain ends the trial. */
static void it_is_never_elected(void **state)
{
    (void)state;
    struct world_setup setup = world_usual();
    setup.chain = CHAIN_OPEN;
    struct member_world *w = world_begin(&world, &setup);
    world_put(w, US, false);
    world_blocks(w, 4);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    w->node.young = true;
    world_tell_node(w);
    world_until(w, COORD_DONE);
    assert_true(coord_memory(&w->core)->trial);
    w->node.young = false;
    world_tell_node(w);
    world_block(w);
    assert_false(coord_memory(&w->core)->trial);
}

/* A failing rollback is no longer retried once the operator starts a maintenance. */
static void nothing_is_restored_under_his_hands(void **state)
{
    (void)state;
    struct member_world *w = finish_turn_with_trial_open(&world);
    world_fail_step(w, STEP_RESTORE, 100);
    for (int i = 0; i < 3; i++)
        report_node_exit(w);
    assert_int_equal(coord_memory(&w->core)->step, STEP_RESTORE);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    world_forget(w);
    world_wait(w, 10 * MINUTE_MS);
    world_story(w, "");
}

/* After its turn, a failing rollback is repeated only until the node is in step again. */
static void a_repaired_node_is_not_restored(void **state)
{
    (void)state;
    struct member_world *w = finish_turn_with_trial_open(&world);
    world_fail_step(w, STEP_RESTORE, 100);
    w->node.up = false;
    for (int i = 0; i < 3; i++)
        report_node_exit(w);
    world_wait(w, 2 * MINUTE_MS);
    assert_int_equal(coord_memory(&w->core)->step, STEP_RESTORE);
    const uint32_t tries = coord_memory(&w->core)->attempts;
    assert_true(tries > 1);
    w->node.up = w->node.catching_up = w->node.might_be_repaired = true;
    world_tell_node(w);
    world_wait(w, 2 * MINUTE_MS);
    assert_true(coord_memory(&w->core)->attempts > tries);
    w->node.catching_up = false;
    world_block(w);
    world_tell_node(w);
    world_forget(w);
    world_wait(w, 10 * MINUTE_MS);
    world_story(w, "");
    assert_int_equal(coord_memory(&w->core)->step, STEP_NONE);
    assert_true(coord_memory(&w->core)->failed);
}

/* Lets a rollback after the turn fail while the node keeps following the chain. */
static struct member_world *fail_rollback_of_running_node(bool signs)
{
    struct member_world *w = finish_turn_with_trial_open(&world);
    world_fail_step(w, STEP_RESTORE, 1);
    w->silent[US] = !signs;
    world_blocks(w, 2);
    w->node.stalled = true;
    world_tell_node(w);
    world_answer(w);
    assert_int_equal(coord_memory(&w->core)->attempts, 1);
    w->node.stalled = false;
    world_forget(w);
    return w;
}

/* A mute version is in step too. Its rollback waits for the blocks that prove that, and no longer. */
static void a_failed_rollback_of_a_mute_version_is_repeated(void **state)
{
    (void)state;
    struct member_world *w = fail_rollback_of_running_node(false);
    w->node.might_be_repaired = true;
    world_tell_node(w);
    world_wait(w, WORLD_BLOCK_MS);
    assert_false(world_told(w, "run restore"));
    assert_int_equal(coord_memory(&w->core)->step, STEP_RESTORE);
    world_blocks(w, 5);
    world_wait(w, WORLD_BLOCK_MS);
    assert_true(world_told(w, "step done: restore"));
}

/* The events in a journal of 0.7.0 lead to the steps that its agent has taken. */
static void an_older_agent_has_repeated_each_rollback(void **state)
{
    (void)state;
    struct member_world *w = fail_rollback_of_running_node(true);
    world_wait(w, WORLD_BLOCK_MS);
    assert_true(world_told(w, "step done: restore"));
}

static void unpause_cancels_a_queued_pause_during_a_rollback(void **state)
{
    (void)state;
    struct member_world *w = finish_turn_with_trial_open(&world);
    w->manual = true;
    for (int i = 0; i < 3; i++)
        report_node_exit(w);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    assert_int_equal(coord_memory(&w->core)->errand, ERRAND_MAINTENANCE);
    world_command(w, COMMAND_UNPAUSE, 0);
    assert_int_equal(coord_memory(&w->core)->errand, ERRAND_NONE);
    assert_int_equal(coord_memory(&w->core)->step, STEP_RESTORE);
}

/* An upgrade that installs a different version ends the trial, because the turn's backup no
 * longer fits. */
static void an_upgrade_ends_it(void **state)
{
    (void)state;
    struct member_world *w = finish_turn_with_trial_open(&world);
    report_node_exit(w);
    world_event(w, (struct coord_event){.kind = EVENT_RUNTIME, .runtime = {STEP_REINIT, true}});
    assert_false(coord_memory(&w->core)->trial);
    assert_int_equal(coord_memory(&w->core)->attempts, 0);
    for (int i = 0; i < 5; i++)
        report_node_exit(w);
    assert_int_equal(w->restores, 0);
}

/* The next turn ends the trial, so that what happens to the node then causes no rollback. */
static void the_next_turn_ends_it(void **state)
{
    (void)state;
    struct member_world *w = finish_turn_with_trial_open(&world);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    world_until(w, COORD_OFFLINE);
    assert_false(coord_memory(&w->core)->trial);
    w->node.stalled = true;
    world_tell_node(w);
    assert_int_equal(w->restores, 0);
}

/* A maintenance only suspends the trial: a version that still hangs afterwards is rolled back. */
static void work_by_hand_does_not_end_it(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_SYNCING);
    w->node.stuck = w->node.stalled = true;
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    world_tell_node(w);
    report_node_exit(w);
    assert_int_equal(w->restores, 0);
    assert_true(coord_memory(&w->core)->trial);
    world_command(w, COMMAND_UNPAUSE, 0);
    world_tell_node(w);
    assert_int_equal(w->restores, 1);
}

/* Once the trial is over, exits and stalls cause no rollback. */
static void what_has_signed_stays(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_SETTLING);
    assert_true(coord_memory(&w->core)->trial);
    world_until(w, COORD_DONE);
    assert_false(coord_memory(&w->core)->trial);
    for (int i = 0; i < 5; i++)
        report_node_exit(w);
    w->node.stalled = true;
    world_tell_node(w);
    assert_int_equal(w->restores, 0);
    assert_false(coord_memory(&w->core)->failed);
}

/* --- the operator's commands during a trial --- */

/* A new reboot request replaces a version that does not sign at once, within the same turn. */
static void a_newer_request_replaces_it(void **state)
{
    (void)state;
    static const enum coord_state when[] = {COORD_SYNCING, COORD_SETTLING};
    for (size_t i = 0; i < sizeof when / sizeof *when; i++) {
        struct member_world *w = world_begin_turn(&world, COORD_PAUSED);
        w->silent[US] = true;
        for (int block = 0; block < 12; block++) {
            w->node.catching_up = when[i] == COORD_SYNCING;
            world_block(w);
        }
        assert_int_equal(world_state(w), when[i]);
        assert_int_equal(w->reinits, 1);
        world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
        assert_int_equal(w->reinits, 2);
        w->silent[US] = w->node.catching_up = false;
        world_until(w, COORD_DONE);
        assert_int_equal(w->restores, 0);
        assert_int_equal(world_sent(w, TX_PAUSE), 1);
        world_close(w);
    }
}

/* A node that signs is not restarted without a turn, even if it lags for a moment or has not
 * been queried yet. */
static void one_that_signs_is_not_replaced(void **state)
{
    (void)state;
    for (int asked = 0; asked < 2; asked++) {
        struct member_world *w = world_begin_turn(&world, COORD_SETTLING);
        while (!view_signed(w->view, US, height_at(w->height)))
            world_block(w);
        assert_int_equal(world_state(w), COORD_SETTLING);
        w->node.lag = 5;
        w->manual = !asked;
        if (asked)
            world_tell_node(w);
        else
            report_node_exit(w); /* makes the node's status unknown */
        world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
        assert_int_equal(world_state(w), COORD_SETTLING);
        assert_int_equal(w->reinits, 1);
        world_close(w);
    }
}

/* The unpause that a lost journal has forgotten can be in the next block. */
static void one_with_a_lost_journal_is_queried_first(void **state)
{
    (void)state;
    struct member_world *w = world_begin_turn(&world, COORD_UNPAUSING);
    w->manual = true;
    world_start(w, JOURNAL_NONE);
    world_show(w);
    world_tell_self(w);
    assert_int_equal(world_state(w), COORD_SYNCING);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(world_state(w), COORD_SYNCING);
    assert_true(w->node.up);
    world_close(w);
}

/* A cancel before the installation changes nothing, and one after it rolls back. */
static void cancelled_in_the_middle(void **state)
{
    (void)state;
    struct member_world *w = world_begin_offline(&world);
    world_command(w, COMMAND_CANCEL, 0); /* while it stops: nothing has been changed */
    world_come_back(w);
    world_until(w, COORD_DONE);
    assert_int_equal(w->reinits + w->restores, 0);
    world_close(w);

    w = world_begin_turn(&world, COORD_SETTLING);
    world_command(w, COMMAND_CANCEL, 0);
    assert_int_equal(w->restores, 1);
    world_until(w, COORD_DONE);
    assert_false(coord_memory(&w->core)->failed);
}

/* Returns the sentence with which the member has refused a command, or NULL. */
static const char *find_refusal(const struct member_world *w)
{
    static const enum coord_reason reasons[] = {REASON_BUSY, REASON_AT_WORK, REASON_NOT_PAUSED,
                                                REASON_NOTHING};
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++)
        if (world_told(w, coord_reason_sentence(reasons[i])))
            return coord_reason_sentence(reasons[i]);
    return NULL;
}

/* Starts a turn with this command and runs it up to `state`. `works` says whether the validator
 * signs. */
static struct member_world *begin_turn_in_state(enum coord_command errand, enum coord_state state,
                                                bool works)
{
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, errand, WORLD_WORK_MS);
    world_fate(w, TX_UNPAUSE, FATE_LOST, state == COORD_UNPAUSING);
    world_until(w, state < COORD_PAUSED ? state : COORD_PAUSED);
    w->silent[US] = !works;
    w->manual = state == COORD_OFFLINE && errand == COMMAND_REBOOT;
    for (int block = 0; block < 30 && world_state(w) != state; block++) {
        w->node.catching_up = state == COORD_SYNCING;
        world_block(w);
        if (errand == COMMAND_PAUSE && state > COORD_OFFLINE && world_state(w) == COORD_OFFLINE)
            world_command(w, COMMAND_UNPAUSE, 0);
    }
    assert_int_equal(world_state(w), state);
    return w;
}

/* Returns whether the validator is in the set, with no turn or request left. */
static bool is_back_in_set(const struct member_world *w)
{
    const struct coord_memory *m = coord_memory(&w->core);
    return (m->state == COORD_DONE || m->state == COORD_IDLE) && m->errand == ERRAND_NONE &&
           world_in_set(w, US);
}

/* In every state of a turn, each command takes effect, or its refusal suggests one that does. */
static void every_command_leads_on(void **state)
{
    (void)state;
    static const enum coord_command errands[] = {COMMAND_REBOOT, COMMAND_PAUSE};
    static const enum coord_command commands[] = {COMMAND_REBOOT, COMMAND_PAUSE, COMMAND_FORCE,
                                                  COMMAND_UNPAUSE, COMMAND_CANCEL};
    for (size_t e = 0; e < 2; e++)
        for (enum coord_state at = COORD_WAITING; at <= COORD_SETTLING; at++)
            for (size_t c = 0; at != COORD_LEFT && c < sizeof commands / sizeof *commands; c++) {
                struct member_world *w = begin_turn_in_state(errands[e], at, c % 2 == 0);
                world_forget(w);
                world_command(w, commands[c], WORLD_WORK_MS);
                const char *why = find_refusal(w);
                const char *line = why ? strchr(why, '`') : NULL;
                if (line) {
                    world_forget(w);
                    world_command(w,
                                  strncmp(line, "`stagger cancel`", 16) == 0 ? COMMAND_CANCEL
                                                                             : COMMAND_UNPAUSE,
                                  0);
                    assert_null(find_refusal(w));
                }
                w->manual = w->node.catching_up = w->silent[US] = false;
                world_answer(w);
                if (coord_memory(&w->core)->errand == ERRAND_MAINTENANCE) {
                    world_until(w, COORD_OFFLINE);
                    world_command(w, COMMAND_UNPAUSE, 0);
                }
                for (int block = 0; block < 60 && !is_back_in_set(w); block++)
                    world_block(w);
                assert_true(is_back_in_set(w));
                world_close(w);
            }
}

/* --- a chain that has halted --- */

/* On a halted chain a patched version is installed at once: no block could give a turn, and no
 * signature is lost. */
static void a_halted_chain_needs_no_turn(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    w->node.halted = true;
    world_tell_node(w);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(w->reinits, 1);
    assert_int_equal(w->send_count, 0);
    world_until(w, COORD_DONE);
    assert_true(world_in_set(w, US));
}

/* A node that is down while no blocks come from anywhere is restarted at once. */
static void a_silent_node_without_blocks_needs_no_turn(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    w->node.up = false;
    w->node.halted = true;
    world_tell_node(w);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(w->reinits, 1);
}

/* If the chain halts before the join is included, the requested restart starts without a turn. */
static void halted_while_it_waits(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(world_sent(w, TX_JOIN), 1);
    assert_int_equal(w->reinits, 0);
    w->node.halted = true;
    world_tell_node(w);
    world_answer(w);
    assert_int_equal(w->reinits, 1);
    world_until(w, COORD_DONE);
}

/* A maintenance on a halted chain is not ended by old signatures, which are in the last block
 * before the halt and the first one after it. */
static void work_by_hand_on_a_halted_chain_lasts(void **state)
{
    (void)state;
    struct member_world *w = world_begin(&world, NULL);
    w->node.halted = true;
    world_tell_node(w);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    world_tell_node(w);
    w->node.halted = w->node.up = false;
    world_blocks(w, 1);
    w->silent[US] = true;
    world_blocks(w, 10);
    assert_int_equal(world_state(w), COORD_OFFLINE);
    assert_int_equal(w->core.memory.errand, ERRAND_MAINTENANCE);
    w->node.up = true;
    w->silent[US] = false;
    world_command(w, COMMAND_UNPAUSE, 0);
    world_until(w, COORD_DONE);
}

/* --- the steps of any change --- */

static void a_change_leads_back_or_is_repeated(void **state)
{
    (void)state;
    struct change change = {.step = STEP_STOP};
    assert_int_equal(change_ended(&change, false, 2), CHANGE_REPEATS);
    assert_int_equal(change_ended(&change, false, 2), CHANGE_LEAVES);
    change = (struct change){.step = STEP_STOP};
    assert_int_equal(change_ended(&change, true, 2), CHANGE_STEPS);
    assert_int_equal(change_ended(&change, false, 2), CHANGE_REPEATS);
    assert_int_equal(change.step, STEP_REINIT);
    assert_int_equal(change_ended(&change, true, 2), CHANGE_STEPS);
    assert_int_equal(change_exited(&change, 2), CHANGE_REPEATS);
    assert_int_equal(change_ended(&change, true, 2), CHANGE_RESTS);
    assert_int_equal(change_exited(&change, 2), CHANGE_RETURNS);
    change.step = STEP_START; /* as at an upgrade's height */
    for (int i = 0; i < 100; i++)
        assert_int_equal(change_ended(&change, false, CHANGE_NO_WAY_BACK), CHANGE_REPEATS);
}

/* --- detecting a stalled version --- */

#define SECOND INT64_C(1000)

/* Returns whether, with these facts, a version first counts as stalled after exactly this many
 * seconds. */
static bool stalls_after(struct trial_facts facts, int64_t seconds)
{
    struct trial trial = {{0}};
    facts.now.ms = SECOND;
    for (int64_t s = 0; s <= seconds; s++, facts.now.ms += SECOND)
        if (trial_is_stalled(&trial, &facts))
            return s == seconds;
    return false;
}

/* Checks each row of the table in coord/change.h. */
static void when_a_version_stalls(void **state)
{
    (void)state;
    struct trial_facts hangs = {.limit_ms = 600 * SECOND, .patience_ms = INT64_MAX};
    assert_true(stalls_after(hangs, 600));
    struct trial_facts near = hangs;
    near.patience_ms = 50 * SECOND;
    assert_true(stalls_after(near, 25));
    struct trial_facts migrates = near;
    migrates.progresses = true;
    assert_false(stalls_after(migrates, 7200));
    struct trial_facts mute = {.in_step = true,
                               .expected = true,
                               .progresses = true,
                               .limit_ms = 600 * SECOND,
                               .patience_ms = INT64_MAX};
    assert_true(stalls_after(mute, 60));
    mute.signs = true;
    assert_false(stalls_after(mute, 7200));
    mute.signs = mute.expected = false;
    assert_false(stalls_after(mute, 7200));
}

#define TEST(name) cmocka_unit_test_teardown(name, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(it_exits_again_and_again),
        TEST(excused_exits_do_not_count),
        TEST(a_signature_during_a_rollback_does_not_end_the_turn_later),
        TEST(exits_count_while_it_is_started),
        TEST(exits_survive_the_agent),
        TEST(it_stalls),
        TEST(it_signs_and_exits),
        TEST(it_is_started_again),
        TEST(it_lasts),
        TEST(it_stays_paused),
        TEST(it_signs_without_a_turn),
        TEST(it_is_never_elected),
        TEST(nothing_is_restored_under_his_hands),
        TEST(a_repaired_node_is_not_restored),
        TEST(a_failed_rollback_of_a_mute_version_is_repeated),
        TEST(an_older_agent_has_repeated_each_rollback),
        TEST(unpause_cancels_a_queued_pause_during_a_rollback),
        TEST(an_upgrade_ends_it),
        TEST(the_next_turn_ends_it),
        TEST(work_by_hand_does_not_end_it),
        TEST(what_has_signed_stays),
        TEST(a_newer_request_replaces_it),
        TEST(one_that_signs_is_not_replaced),
        TEST(one_with_a_lost_journal_is_queried_first),
        TEST(cancelled_in_the_middle),
        TEST(every_command_leads_on),
        TEST(a_halted_chain_needs_no_turn),
        TEST(a_silent_node_without_blocks_needs_no_turn),
        TEST(halted_while_it_waits),
        TEST(work_by_hand_on_a_halted_chain_lasts),
        TEST(a_change_leads_back_or_is_repeated),
        TEST(when_a_version_stalls),
    };
    return cmocka_run_group_tests_name("member_trial", tests, NULL, NULL);
}
