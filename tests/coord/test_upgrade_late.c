/* Tells stories of nodes that are behind when the chain halts (coord/UPGRADE.md). The halt is at
 * block 100. */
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(sentry_follows_a_new_id_and_its_rollback),
                                       cmocka_unit_test(sentry_tells_a_fork_from_its_rollback),
                                       cmocka_unit_test(sentry_waits_if_both_versions_fit),
                                       cmocka_unit_test(validator_takes_no_nodes_word),
                                       cmocka_unit_test(validator_catches_up_before_a_switch)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
