/* Tests that an upgrade that is waiting reports which validators are missing and what operators
 * can do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/upgrade_say.h"
#include "tests/coord/upgrade_world.h"

#define HOUR_MS INT64_C(3600000)

static struct world w;
static struct ladder_wait awaited;

/* Returns the validators that agent 3 waits for, one bit each, and fills `awaited`. */
static uint32_t missing_validators(void)
{
    struct roll roll = {w.hosts[3].voices, w.setup->count, w.setup->count, NULL};
    uint32_t who = 0;
    if (!ladder_wait(&w.hosts[3].ladder, &roll, 3, &awaited))
        return 0;
    for (uint32_t i = 0; i < w.setup->count; i++)
        who |= (uint32_t)(i != 3 && !roll_says(&roll, i, &awaited.question)) << i;
    return who;
}

static void expect_wait(enum roll_ask ask, enum ladder_line line, int64_t needed)
{
    assert_int_equal(awaited.question.ask, ask);
    assert_int_equal(awaited.say.line, line);
    assert_int_equal(awaited.say.number[1], needed);
}

/* Advances the clock, and sends LADDER_TIME to every agent. */
static void advance_time(int64_t ms)
{
    w.now.ms += ms;
    for (uint32_t i = w.setup->without_agent; i < w.setup->count; i++)
        world_step(&w, i, (struct ladder_event){.kind = LADDER_TIME});
}

/* Two of four hosts have no agent, and the new binary makes no blocks: the message asks for more
 * agents. */
static void test_too_few_agents(void **state)
{
    (void)state;
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .without_agent = 2};
    world_plan(&w, &setup);
    world_gossip(&w);
    assert_int_equal(missing_validators(), 3);
    expect_wait(ROLL_HEARD, LINE_WAIT_AGENTS, 1);
    world_begin(&w, &setup);
    advance_time(HOUR_MS);
    world_gossip(&w);
    assert_int_equal(w.hosts[3].ladder.memory.state, LADDER_LAUNCHED); /* no node is left stopped */
    assert_true(w.hosts[3].up);
    assert_int_equal(missing_validators(), 3);
    expect_wait(ROLL_STOPPED, LINE_NONE, 1);
}

/* In a good upgrade, each phase reports whom it waits for, and in the end no one is missing. */
static void test_each_step(void **state)
{
    (void)state;
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .works = ~UINT64_C(0)};
    world_plan(&w, &setup);
    world_gossip(&w);
    assert_int_equal(missing_validators(), 0);
    advance_time(HOUR_MS);
    assert_int_equal(missing_validators(), 7);
    expect_wait(ROLL_LAST, LINE_NONE, 2);
    world_gossip(&w);
    while (world_work(&w, 3))
        ;
    assert_int_equal(missing_validators(), 7);
    expect_wait(ROLL_GENESIS, LINE_NONE, 2);
    world_begin(&w, &setup);
    assert_true(world_drain(&w));
    assert_int_equal(missing_validators(), 0);
}

/* The wait for a return begins after 45 seconds without blocks, and not only after half
 * an hour. */
static void test_no_blocks(void **state)
{
    (void)state;
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    world_begin(&w, &setup);
    world_gossip(&w);
    assert_int_equal(missing_validators(), 0);
    advance_time(45000);
    world_gossip(&w);
    assert_int_equal(missing_validators(), 7);
    expect_wait(ROLL_STOPPED, LINE_NONE, 3);
}

/* If blocks stop after the middle of the trial, the attempt cannot be abandoned, and the message
 * says so. */
static void test_too_late(void **state)
{
    (void)state;
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .works = ~UINT64_C(0)};
    world_begin(&w, &setup);
    for (int block = 0; block < 6; block++)
        world_blocks(&w);
    advance_time(HOUR_MS);
    assert_false(w.hosts[3].ladder.memory.stalled);
    assert_int_equal(missing_validators(), 7);
    expect_wait(ROLL_SEEN, LINE_WAIT_BLOCKS, 2);
    world_gossip(&w);
    assert_int_equal(missing_validators(), 0); /* all are there */
    expect_wait(ROLL_SEEN, LINE_WAIT_PATCH, -1);
}

/* A retry stays due if a different event arrives at the moment of its deadline. */
static void test_overtaken(void **state)
{
    (void)state;
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    struct host *h = &w.hosts[3];
    world_plan(&w, &setup);
    advance_time(HOUR_MS);
    world_gossip(&w);
    while (!h->build)
        assert_true(world_work(&w, 3));
    h->build = false;
    world_step(&w, 3, (struct ladder_event){.kind = LADDER_BUILT, .built = {.ok = false}});
    assert_int_equal(ladder_deadline(&h->ladder).ms, w.now.ms + w.policy.retry_ms);
    w.now.ms += w.policy.retry_ms;
    world_step(&w, 3, (struct ladder_event){.kind = LADDER_HEARD});
    assert_int_equal(ladder_deadline(&h->ladder).ms, w.now.ms);
    world_step(&w, 3, (struct ladder_event){.kind = LADDER_TIME});
    assert_true(h->build);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_too_few_agents), cmocka_unit_test(test_each_step),
        cmocka_unit_test(test_no_blocks),      cmocka_unit_test(test_too_late),
        cmocka_unit_test(test_overtaken),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
