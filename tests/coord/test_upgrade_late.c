/* Tells stories of nodes that are behind or ahead when the chain halts (coord/UPGRADE.md). The halt
 * is at block 100. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/upgrade.h"

#define VALIDATORS 4
#define LAST 100
#define RETURN_FIRST (LAST + LADDER_TRIAL + 2) /* after one attempt under the old id */
#define MINUTE_MS 60000

static struct roll_voice voices[VALIDATORS];
static struct roll roll;
static struct ladder_policy policy;
static struct ladder ladder;

static void tell_ladder(struct ladder_event event)
{
    struct ladder_effects effects;
    event.now = instant_after(ladder.now, MINUTE_MS);
    event.roll = &roll;
    event.self = policy.is_follower ? VALIDATOR_NONE : 0;
    ladder_step(&ladder, &event, &effects);
}

static void schedule_upgrade(enum ladder_kind kind, bool is_follower)
{
    for (uint32_t i = 0; i < VALIDATORS; i++)
        voices[i] = (struct roll_voice){.power = 1};
    assert_true(roll_init(&roll, voices, VALIDATORS));
    policy = ladder_policy_default();
    policy.is_follower = is_follower;
    ladder_init(&ladder, &policy);
    tell_ladder(
        (struct ladder_event){.kind = LADDER_PLAN, .plan = {true, {.kind = kind, .id = {1}}}});
    tell_ladder((struct ladder_event){.kind = LADDER_PREPARED, .ok = true});
}

/* Shows a node at block `stored` a chain that begins at `first`, and stops it if it asks for
 * that. */
static void show_chain(uint64_t first, uint64_t stored)
{
    tell_ladder((struct ladder_event){
        .kind = LADDER_SHOWN,
        .shown = {height_at(first), first == 1, height_at(stored), 2 * (LAST - stored)}});
    tell_ladder((struct ladder_event){.kind = LADDER_TIME});
    tell_ladder((struct ladder_event){.kind = LADDER_STOPPED, .ok = true});
    tell_ladder((struct ladder_event){.kind = LADDER_SIGNED, .signing.known = true});
}

static void expect_build(uint64_t first, bool is_new_version)
{
    const struct ladder_memory *m = &ladder.memory;
    const struct ladder_rung rung = ladder_rung(m->plan.kind, m->last, policy.trial, m->attempt);
    assert_int_equal(m->state, LADDER_BUILDING);
    assert_int_equal(rung.first.n, first);
    assert_int_equal(rung.new_program, is_new_version);
}

static void sentry_follows_a_new_id_and_its_rollback(void **state)
{
    (void)state;
    schedule_upgrade(LADDER_FORK_ID, true);
    show_chain(1, 20);
    expect_build(1, true);
    show_chain(LAST + 1, 20);
    expect_build(LAST + 1, false);
}

static void sentry_tells_a_fork_from_its_rollback(void **state)
{
    (void)state;
    schedule_upgrade(LADDER_FORK, true);
    show_chain(LAST + 1, 95);
    expect_build(LAST + 1, true);
    schedule_upgrade(LADDER_FORK, true);
    show_chain(RETURN_FIRST, 95);
    expect_build(RETURN_FIRST, false);
}

static void sentry_waits_if_both_versions_fit(void **state)
{
    (void)state;
    schedule_upgrade(LADDER_FORK, true);
    show_chain(LAST + 1, 20);
    assert_int_equal(ladder.memory.state, LADDER_READY);
}

static void validator_takes_no_nodes_word(void **state)
{
    (void)state;
    schedule_upgrade(LADDER_FORK_ID, false);
    show_chain(1, 95);
    assert_int_equal(ladder.memory.state, LADDER_READY);
}

static void validator_catches_up_before_a_switch(void **state)
{
    (void)state;
    const struct roll_record launched = {.word = ROLL_LAUNCHED, .last = {LAST}, .last_hash = {1}};
    schedule_upgrade(LADDER_SWITCH, false);
    for (uint32_t i = 1; i < VALIDATORS; i++)
        roll_hear(&roll, i, &launched);
    for (policy.reached = height_at(LAST - 5); policy.reached.n <= LAST; policy.reached.n++) {
        assert_int_equal(ladder.memory.state, LADDER_READY);
        tell_ladder((struct ladder_event){.kind = LADDER_HEARD});
    }
    assert_int_equal(ladder.memory.state, LADDER_STOPPING);
}

/* Shows the ladder a node that has stored the last block, and has executed up to `applied`. */
static void show_node(uint64_t applied, bool is_committed)
{
    tell_ladder((struct ladder_event){
        .kind = LADDER_NODE,
        .node = {.stored = {LAST}, .applied = {applied}, .hash = {1}, .is_last = is_committed}});
}

/* Lets `count` of the other validators report the last block, and the rest that they are ready. */
static void hear_of_halt(uint32_t count, enum roll_word word)
{
    const struct roll_record halted = {.word = word, .last = {LAST}, .last_hash = {1}};
    const struct roll_record ready = {.word = ROLL_READY};
    for (uint32_t i = 1; i < VALIDATORS; i++)
        roll_hear(&roll, i, i <= count ? &halted : &ready);
    tell_ladder((struct ladder_event){.kind = LADDER_HEARD});
}

/* Stops a node that has voted for the block after the halt, and builds its data. */
static void build_after_vote(bool has_votes)
{
    tell_ladder((struct ladder_event){.kind = LADDER_STOPPED, .ok = true});
    tell_ladder((struct ladder_event){.kind = LADDER_SIGNED,
                                      .signing = {.known = true, .own = {{.height = {LAST + 1}}}}});
    tell_ladder(
        (struct ladder_event){.kind = LADDER_BUILT, .built = {.ok = true, .has_votes = has_votes}});
}

static void early_node_joins_a_halt_that_holds_the_chain(void **state)
{
    (void)state;
    for (int has_votes = 0; has_votes < 2; has_votes++) {
        schedule_upgrade(LADDER_SWITCH, false);
        policy.has_version = true;
        show_node(LAST, true);
        hear_of_halt(1, ROLL_HALTED);
        assert_int_equal(ladder.memory.state, LADDER_READY);
        hear_of_halt(2, ROLL_HALTED);
        assert_int_equal(ladder.memory.state, LADDER_STOPPING);
        build_after_vote(has_votes);
        assert_int_equal(ladder.memory.state, has_votes ? LADDER_LAUNCHED : LADDER_BARRED);
    }
}

static void early_node_keeps_running_if_it_could_not_be_started(void **state)
{
    (void)state;
    for (int asks = 0; asks < 2; asks++) {
        schedule_upgrade(LADDER_SWITCH, false);
        policy.has_version = policy.asks = asks;
        show_node(LAST, true);
        for (int minutes = 0; minutes < 3; minutes++)
            hear_of_halt(2, ROLL_BUILDING);
        assert_int_equal(ladder.memory.state, LADDER_READY);
    }
}

/* Returns the state after minutes in which half of the agents have not reported the halt. */
static enum ladder_state wait_for_silent_half(enum ladder_kind kind, bool is_committed)
{
    schedule_upgrade(kind, false);
    hear_of_halt(1, ROLL_HALTED);
    show_node(LAST - 1, is_committed);
    tell_ladder((struct ladder_event){.kind = LADDER_TIME});
    assert_int_equal(ladder.memory.state, LADDER_HALTED);
    tell_ladder((struct ladder_event){.kind = LADDER_TIME});
    return ladder.memory.state;
}

static void only_a_switch_at_a_committed_block_ends_its_wait(void **state)
{
    (void)state;
    assert_int_equal(wait_for_silent_half(LADDER_SWITCH, true), LADDER_STOPPING);
    assert_int_equal(wait_for_silent_half(LADDER_SWITCH, false), LADDER_HALTED);
    assert_int_equal(wait_for_silent_half(LADDER_FORK, true), LADDER_HALTED);
}

/* Restarts an agent whose node runs in this attempt, and lets that node exit for five minutes. */
static void let_attempt_fail(uint32_t attempt)
{
    schedule_upgrade(LADDER_FORK, false);
    struct ladder_memory memory = ladder.memory;
    memory.state = LADDER_LAUNCHED;
    memory.begun = memory.launched = true;
    memory.attempt = memory.left = attempt;
    memory.since = ladder.now;
    tell_ladder((struct ladder_event){.kind = LADDER_START, .start = {true, memory}});
    for (int i = 0; i < 5; i++)
        tell_ladder((struct ladder_event){.kind = LADDER_ENDED});
}

static bool stalls_within_an_hour(void)
{
    for (int i = 0; i < 60; i++)
        tell_ladder((struct ladder_event){.kind = LADDER_TIME});
    return ladder.memory.stalled;
}

static void failed_return_waits_for_a_fix(void **state)
{
    (void)state;
    let_attempt_fail(0);
    assert_true(ladder.memory.stalled);
    let_attempt_fail(1);
    assert_false(ladder.memory.stalled);
    assert_true(stalls_within_an_hour());
    let_attempt_fail(ROLL_ATTEMPTS_MAX - 1);
    assert_false(stalls_within_an_hour());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sentry_follows_a_new_id_and_its_rollback),
        cmocka_unit_test(sentry_tells_a_fork_from_its_rollback),
        cmocka_unit_test(sentry_waits_if_both_versions_fit),
        cmocka_unit_test(failed_return_waits_for_a_fix),
        cmocka_unit_test(validator_takes_no_nodes_word),
        cmocka_unit_test(validator_catches_up_before_a_switch),
        cmocka_unit_test(early_node_joins_a_halt_that_holds_the_chain),
        cmocka_unit_test(early_node_keeps_running_if_it_could_not_be_started),
        cmocka_unit_test(only_a_switch_at_a_committed_block_ends_its_wait)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
