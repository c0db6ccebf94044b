/* Tests a member on a chain without a pause: it waits for a permit, stops its node, and is done
 * when it signs again. Whatever happens, no signing node is stopped without a permit, and none
 * stays down. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>

#include "tests/coord/member_world.h"

#define PERMIT_BLOCKS 4
#define BLOCKS_MAX 120
#define SEEDS 300
#define TROUBLE_BLOCKS 60

static struct member_world world;

static int close_world(void **state)
{
    (void)state;
    world_close(&world);
    return 0;
}

/* Starts a member's world on a chain without a pause. */
static struct member_world *begin_open_chain(void)
{
    struct world_setup setup = world_usual();
    setup.chain = CHAIN_OPEN;
    return world_begin(&world, &setup);
}

static void grant_permit(struct member_world *w)
{
    world_event(w, (struct coord_event){.kind = EVENT_PERMIT});
}

/* Produces a block, and grants a permit with every fourth. Asserts that the block alone stops no
 * node. */
static void produce_block_and_permit(struct member_world *w)
{
    bool up = w->node.up;
    uint64_t since = w->height;
    world_block(w);
    assert_true(w->node.up || !up || since < 4);
    if (w->height % PERMIT_BLOCKS == 0)
        grant_permit(w);
}

/* Returns whether the agent and its node run, with no turn, request or step in progress. */
static bool is_at_rest(const struct member_world *w)
{
    const struct coord_memory *m = coord_memory(&w->core);
    return w->alive && (m->state == COORD_DONE || m->state == COORD_IDLE) && w->node.up &&
           m->errand == ERRAND_NONE && m->step == STEP_NONE;
}

/* Produces blocks and permits until the member is at rest. Fails after BLOCKS_MAX. */
static void run_until_rest(struct member_world *w)
{
    for (int i = 0; !is_at_rest(w); i++) {
        if (i == BLOCKS_MAX)
            fail_msg("it does not come to rest; still in %s, node %s\n%s",
                     coord_state_name(world_state(w)), w->node.up ? "up" : "down", w->story);
        produce_block_and_permit(w);
        world_wait(w, w->block_ms);
    }
}

static void a_reboot_waits_for_its_permit(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_blocks(w, 3);
    assert_int_equal(world_state(w), COORD_WAITING);
    grant_permit(w);
    run_until_rest(w);
    assert_int_equal(w->reinits, 1);
    assert_int_equal(w->send_count, 0);
    world_story(w, "the operator's command: reboot\n"
                   "-> WAITING\n"
                   "block 7: it is this validator's turn\n"
                   "run stop\n"
                   "block 7: stopping the node, for about 31 s\n"
                   "-> OFFLINE\n"
                   "step done: stop\n"
                   "run reinitialise\n"
                   "step done: install\n"
                   "run start\n"
                   "step done: start\n"
                   "the node has started and is catching up with the chain\n"
                   "-> SYNCING\n"
                   "-> SETTLING\n"
                   "block 10: done, signing again since block 10\n"
                   "-> DONE\n");
}

/* A member on hold does not use its permit, and takes its turn once the hold ends. */
static void whoever_is_held_leaves_it_unused(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_command(w, COMMAND_HOLD, 0);
    grant_permit(w);
    assert_int_equal(world_state(w), COORD_WAITING);
    assert_true(w->given[REASON_HOLD]);
    world_command(w, COMMAND_UNHOLD, 0);
    grant_permit(w);
    run_until_rest(w);
    assert_int_equal(w->reinits, 1);
}

static void work_by_hand_lasts_until_it_is_ended(void **state)
{
    (void)state;
    for (int by_start = 0; by_start < 2; by_start++) {
        struct member_world *w = begin_open_chain();
        world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
        grant_permit(w);
        assert_false(w->node.up);
        for (int i = 0; i < 20; i++)
            produce_block_and_permit(w);
        assert_int_equal(world_state(w), COORD_OFFLINE);
        assert_false(w->node.up);
        if (by_start) /* the operator starts the node without a command */
            w->node = (struct world_node){.up = true};
        else
            world_command(w, COMMAND_UNPAUSE, 0);
        run_until_rest(w);
        assert_int_equal(w->reinits, 0);
    }
}

static void a_force_needs_no_permit(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_false(w->node.up);
    world_command(w, COMMAND_UNPAUSE, 0);
    run_until_rest(w);
    assert_false(coord_memory(&w->core)->forced);
}

static void a_maintenance_continues_only_in_place_of_a_start([[maybe_unused]] void **state)
{
    struct member_world *w = begin_open_chain();
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    world_fail_step(w, STEP_START, 1);
    world_command(w, COMMAND_UNPAUSE, 0);
    world_command(w, COMMAND_STAY_DOWN, WORLD_WORK_MS);
    world_blocks(w, TROUBLE_BLOCKS);
    assert_true(coord_in_maintenance(coord_memory(&w->core)));
    assert_false(w->node.up);
    world_command(w, COMMAND_UNPAUSE, 0);
    run_until_rest(w);
    world_command(w, COMMAND_STAY_DOWN, WORLD_WORK_MS);
    assert_true(is_at_rest(w));
}

static void a_forced_reboot_needs_no_permit_and_no_unpause(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    world_command(w, COMMAND_FORCE_REBOOT, WORLD_WORK_MS);
    assert_true(coord_memory(&w->core)->forced);
    run_until_rest(w);
    assert_true(w->node.up);
    assert_false(coord_memory(&w->core)->forced);
}

/* A forced pause is refused if it would stop the chain. A validator that is down stays in the
 * set, so four of five must sign. */
static void a_force_stops_no_chain(void **state)
{
    (void)state;
    struct world_setup setup = world_usual();
    setup.chain = CHAIN_OPEN;
    setup.members = 5;
    struct member_world *w = world_begin(&world, &setup);
    w->silent[3] = true;
    world_blocks(w, 4);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_true(w->node.up);
    assert_true(world_told(w, coord_reason_sentence(REASON_LAST_MEMBER)));
    w->silent[3] = false;
    world_blocks(w, 1);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_false(w->node.up);
}

static void a_stop_that_fails_needs_another_permit(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    world_fail_step(w, STEP_STOP, 1);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    grant_permit(w);
    assert_true(w->node.up);
    run_until_rest(w);
    assert_int_equal(w->reinits, 1);
    assert_false(coord_memory(&w->core)->failed);
    world_fail_step(w, STEP_STOP, 100);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    run_until_rest(w);
    assert_true(coord_memory(&w->core)->failed);
    assert_int_equal(w->reinits, 1);
}

/* A version that cannot be started is rolled back. */
static void what_does_not_run_is_undone(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    world_fail_step(w, STEP_START, 100);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    grant_permit(w);
    run_until_rest(w);
    assert_int_equal(w->restores, 1);
}

/* Restores the node before the next block, and lets that block have the signature that it made
 * before its stop. */
static struct member_world *restore_within_a_block(bool needs_new_signature)
{
    struct member_world *w = begin_open_chain();
    w->setup.policy.needs_new_signature = needs_new_signature;
    w->setup.policy.attempts_max = 1;
    world_start(w, JOURNAL_KEPT);
    world_blocks(w, 1);
    world_fail_step(w, STEP_START, 1);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    grant_permit(w);
    world_wait(w, w->setup.policy.retry_ms);
    world_show(w);
    world_tell_node(w);
    assert_int_equal(w->restores, 1);
    assert_int_equal(world_state(w), COORD_SETTLING);
    assert_int_equal(coord_memory(&w->core)->pause.n, w->height);
    world_blocks(w, 1);
    assert_true(view_signed(w->view, US, height_at(w->height)));
    return w;
}

static void a_signature_from_before_the_stop_ends_no_restore(void **state)
{
    (void)state;
    struct member_world *w = restore_within_a_block(true);
    assert_int_equal(world_state(w), COORD_SETTLING);
    world_blocks(w, 1);
    assert_int_equal(world_state(w), COORD_DONE);
}

static void a_signature_from_before_the_stop_ends_no_cancelled_turn(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    world_blocks(w, 1);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    grant_permit(w);
    world_command(w, COMMAND_CANCEL, 0);
    world_show(w);
    world_tell_node(w);
    assert_int_equal(w->restores, 1);
    assert_int_equal(coord_memory(&w->core)->pause.n, w->height);
    world_blocks(w, 1);
    assert_true(view_signed(w->view, US, height_at(w->height)));
    assert_int_equal(world_state(w), COORD_SETTLING);
    world_blocks(w, 1);
    assert_int_equal(world_state(w), COORD_DONE);
}

static void in_an_older_journal_that_signature_ends_it(void **state)
{
    (void)state;
    assert_int_equal(world_state(restore_within_a_block(false)), COORD_DONE);
}

/* Kills the agent in the stop of a patch, before the node has had its signal. */
static struct member_world *interrupt_stop(enum coord_command command)
{
    struct member_world *w = begin_open_chain();
    world_blocks(w, 4);
    w->manual = true;
    world_command(w, command, WORLD_WORK_MS);
    grant_permit(w);
    assert_int_equal(coord_memory(&w->core)->step, STEP_STOP);
    world_kill(w);
    w->ended = STEP_NONE;
    w->manual = false;
    w->node = (struct world_node){.up = true};
    return w;
}

/* Starts the next agent, and lets it see the block with the node's latest signature. */
static void start_next_agent(struct member_world *w)
{
    world_start(w, JOURNAL_KEPT);
    world_event(w, (struct coord_event){.kind = EVENT_BLOCK, .block = height_at(w->height)});
    assert_true(view_signed(w->view, US, height_at(w->height)));
}

static void a_signature_from_before_the_stop_drops_no_patch(void **state)
{
    (void)state;
    static const enum coord_command commands[] = {COMMAND_REBOOT, COMMAND_FORCE_REBOOT};
    for (int story = 0; story < 4; story++) {
        struct member_world *w = interrupt_stop(commands[story / 2]);
        bool still_answers = story % 2;
        w->node = (struct world_node){.up = still_answers, .stuck = true};
        start_next_agent(w);
        assert_int_equal(world_state(w), COORD_OFFLINE);
        world_wait(w, still_answers ? 4 * w->block_ms : w->setup.policy.retry_ms);
        assert_int_equal(w->reinits, 1);
    }
}

static void a_signature_from_before_the_stop_drops_no_failed_installation(void **state)
{
    (void)state;
    struct member_world *w = interrupt_stop(COMMAND_FORCE_REBOOT);
    w->node.up = false;
    w->journal.step = STEP_REINIT;
    w->journal.pause = height_at(w->height - 4); /* the previous agent's view has lagged */
    world_fail_step(w, STEP_REINIT, 1);
    start_next_agent(w);
    world_wait(w, 2 * w->setup.policy.retry_ms);
    assert_int_equal(w->reinits, 1);
}

static void a_node_that_signs_after_an_interrupted_stop_needs_another_permit(void **state)
{
    (void)state;
    struct member_world *w = interrupt_stop(COMMAND_REBOOT);
    start_next_agent(w);
    world_wait(w, w->block_ms); /* longer than the pause before a retry */
    world_blocks(w, 4);
    assert_true(w->node.up);
    assert_int_equal(w->reinits, 0);
    assert_int_equal(world_state(w), COORD_WAITING);
}

static void an_urgent_patch_is_resumed_unless_the_chain_needs_the_node(void **state)
{
    (void)state;
    for (int is_needed = 0; is_needed <= 1; is_needed++) {
        struct member_world *w = interrupt_stop(COMMAND_FORCE_REBOOT);
        for (uint32_t v = 1; v <= 3; v++)
            w->silent[v] = is_needed;
        for (int i = 0; i < 4; i++)
            world_commit(w);
        start_next_agent(w);
        world_blocks(w, 4);
        assert_int_equal(w->reinits, !is_needed);
    }
}

static void in_an_older_journal_that_signature_drops_the_patch(void **state)
{
    (void)state;
    struct member_world *w = interrupt_stop(COMMAND_FORCE_REBOOT);
    w->setup.policy.doubts_signature = w->node.up = false;
    start_next_agent(w);
    assert_int_not_equal(world_state(w), COORD_OFFLINE);
    assert_int_equal(w->reinits, 0);
}

/* Returns a member whose node signs nothing and migrates without a backup, in a turn or between turns. */
static struct member_world *begin_migration(bool is_in_turn)
{
    struct member_world *w = begin_open_chain();
    w->silent[US] = true;
    world_blocks(w, 8);
    if (is_in_turn)
        world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    w->silent[US] = w->setup.policy.node_migrates = true;
    w->node.catching_up = true;
    world_blocks(w, 8);
    return w;
}

static void only_a_forced_maintenance_interrupts_a_migration(void **state)
{
    (void)state;
    for (int is_in_turn = 0; is_in_turn < 2; is_in_turn++) {
        struct member_world *w = begin_migration(is_in_turn);
        world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
        world_blocks(w, 8);
        assert_int_not_equal(world_state(w), COORD_OFFLINE);
        world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
        assert_int_equal(world_state(w), COORD_OFFLINE);
    }
}

/* A node that does not sign is restarted without a permit. */
static void nobody_misses_who_signs_nothing(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    w->silent[US] = true;
    world_blocks(w, 8);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(w->reinits, 1);
    w->silent[US] = false;
    run_until_rest(w);
}

/* A node that only missed blocks while it was cut off still needs a permit. */
static void who_was_cut_off_is_missed(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    w->silent[US] = true;
    for (int i = 0; i < 12; i++)
        world_commit(w);
    w->silent[US] = false;
    world_show(w);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    world_blocks(w, 3);
    assert_int_equal(w->reinits, 0);
    grant_permit(w);
    run_until_rest(w);
    assert_int_equal(w->reinits, 1);
}

/* A jailed validator is reported as such, and its node is restarted all the same. */
static void who_is_jailed_is_told(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    w->self.status = COORD_JAILED;
    world_put(w, US, false);
    world_blocks(w, 4);
    world_tell_self(w);
    assert_true(w->given[REASON_JAILED]);
    world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
    run_until_rest(w);
    assert_int_equal(w->reinits, 1);
    world_put(w, US, true); /* its operator unjails it */
    w->self.status = COORD_ACTIVE;
    world_blocks(w, 8);
    assert_true(is_at_rest(w));
}

/* The agent is killed after each effect of a turn and restarted, with and without its journal.
 * It always comes to rest. */
static void killed_at_any_moment_it_is_done_in_the_end(void **state)
{
    (void)state;
    for (int journal = JOURNAL_NONE; journal <= JOURNAL_KEPT; journal++)
        for (int64_t after = 0; after < 40; after++) {
            struct member_world *w = begin_open_chain();
            w->crash_after = after;
            world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
            for (int i = 0; w->alive && i < 20; i++)
                produce_block_and_permit(w);
            if (w->alive)
                break;
            world_commit(w);
            world_start(w, (enum coord_journal)journal);
            run_until_rest(w);
            assert_int_equal(w->send_count, 0);
        }
}

/* A node that is stopped by hand stays down. Only one that is down when the agent starts without
 * a journal can be from a forgotten turn. */
static void a_node_that_people_stop_stays_down(void **state)
{
    (void)state;
    for (int runs = 0; runs < 2; runs++) {
        struct member_world *w = begin_open_chain();
        w->node.up = runs;
        world_start(w, JOURNAL_NONE);
        run_until_rest(w);
        world_blocks(w, 12);
        assert_false(coord_memory(&w->core)->lost);
        w->node.up = false;
        world_blocks(w, 12);
        assert_false(w->node.up);
    }
}

/* Under an older agent's policy `lost` is never cleared, so that its journals replay as they
 * were recorded. */
static void a_journal_of_an_older_agent_stays_as_it_was(void **state)
{
    (void)state;
    struct member_world *w = begin_open_chain();
    w->setup.policy.trial = false;
    world_start(w, JOURNAL_NONE);
    run_until_rest(w);
    world_blocks(w, 12);
    assert_true(coord_memory(&w->core)->lost);
}

/* The member comes to rest from any state in a journal of a different kind of chain, as after a
 * change of chain.kind. */
static void a_state_of_other_chains_is_left(void **state)
{
    (void)state;
    for (int from = 0; from < COORD_STATE_COUNT; from++) {
        struct member_world *w = begin_open_chain();
        w->journal = (struct coord_memory){.state = (enum coord_state)from};
        w->journal.pause = height_at(2);
        if (!coord_memory_valid(&w->journal))
            continue;
        world_start(w, JOURNAL_KEPT);
        run_until_rest(w);
    }
}

static uint32_t random_below(uint64_t *chance, uint32_t sides)
{
    *chance = *chance * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(*chance >> 33) % sides;
}

/* Does one random thing to the member: a command, a failing step, a crash, a restart or a wait. */
static void inject_random_trouble(struct member_world *w, uint64_t *chance)
{
    uint32_t what = random_below(chance, 12);
    if (what <= COMMAND_CANCEL && w->alive)
        world_command(w, (enum coord_command)what, WORLD_WORK_MS);
    else if (what == COMMAND_CANCEL + 1)
        world_fail_step(w, (enum coord_step_kind)(1 + random_below(chance, STEP_RESTORE)),
                        random_below(chance, 4));
    else if (what == COMMAND_CANCEL + 2 && w->alive)
        w->crash_after = random_below(chance, 10);
    else if (!w->alive)
        world_start(w, random_below(chance, 3) ? JOURNAL_KEPT : JOURNAL_NONE);
    else
        world_wait(w, random_below(chance, 20) * 1000);
}

/* After any sequence of commands, failures and crashes, the member comes to rest with its node
 * running. */
static void behind_any_trouble_the_node_runs(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct member_world *w = begin_open_chain();
        uint64_t chance = seed;
        w->tale = TALE_NONE;
        for (int i = 0; i < TROUBLE_BLOCKS; i++) {
            inject_random_trouble(w, &chance);
            world_block(w);
            if (w->height % PERMIT_BLOCKS == 0)
                grant_permit(w);
        }
        w->crash_after = -1;
        w->failing_left = 0;
        if (!w->alive)
            world_start(w, JOURNAL_KEPT);
        world_command(w, COMMAND_UNHOLD, 0);
        /* one round for each request that can be waiting */
        for (int i = 0; i < 3 && !is_at_rest(w); i++) {
            if (coord_memory(&w->core)->errand == ERRAND_MAINTENANCE)
                world_command(w, COMMAND_UNPAUSE, 0);
            for (int b = 0; !is_at_rest(w) && b < 40; b++) {
                produce_block_and_permit(w);
                world_wait(w, w->block_ms);
            }
        }
        if (!is_at_rest(w))
            fail_msg("seed %d: %s, errand %d, node %s", (int)seed, coord_state_name(world_state(w)),
                     (int)coord_memory(&w->core)->errand, w->node.up ? "up" : "down");
        assert_int_equal(w->send_count, 0);
    }
}

/* The power of a validator that signs nothing is missing already. */
static void a_dead_validator_can_be_stopped_by_force(void **state)
{
    (void)state;
    struct world_setup setup = world_usual();
    setup.chain = CHAIN_OPEN;
    setup.members = 4;
    struct member_world *w = world_begin(&world, &setup);
    w->silent[US] = true;
    world_blocks(w, 4);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_false(w->node.up);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, close_world)
    const struct CMUnitTest tests[] = {
        TEST(a_reboot_waits_for_its_permit),
        TEST(whoever_is_held_leaves_it_unused),
        TEST(work_by_hand_lasts_until_it_is_ended),
        TEST(a_force_needs_no_permit),
        TEST(a_maintenance_continues_only_in_place_of_a_start),
        TEST(a_forced_reboot_needs_no_permit_and_no_unpause),
        TEST(a_force_stops_no_chain),
        TEST(a_dead_validator_can_be_stopped_by_force),
        TEST(a_stop_that_fails_needs_another_permit),
        TEST(what_does_not_run_is_undone),
        TEST(a_signature_from_before_the_stop_ends_no_restore),
        TEST(a_signature_from_before_the_stop_ends_no_cancelled_turn),
        TEST(in_an_older_journal_that_signature_ends_it),
        TEST(a_signature_from_before_the_stop_drops_no_patch),
        TEST(a_signature_from_before_the_stop_drops_no_failed_installation),
        TEST(a_node_that_signs_after_an_interrupted_stop_needs_another_permit),
        TEST(an_urgent_patch_is_resumed_unless_the_chain_needs_the_node),
        TEST(in_an_older_journal_that_signature_drops_the_patch),
        TEST(only_a_forced_maintenance_interrupts_a_migration),
        TEST(nobody_misses_who_signs_nothing),
        TEST(who_was_cut_off_is_missed),
        TEST(who_is_jailed_is_told),
        TEST(killed_at_any_moment_it_is_done_in_the_end),
        TEST(a_node_that_people_stop_stays_down),
        TEST(a_journal_of_an_older_agent_stays_as_it_was),
        TEST(a_state_of_other_chains_is_left),
        TEST(behind_any_trouble_the_node_runs),
    };
#undef TEST
    return cmocka_run_group_tests_name("member_silent", tests, NULL, NULL);
}
