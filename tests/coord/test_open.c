/* Tests the open draw: its terms at each block time, the example of OPEN.md, expiring permits
 * and invalid sets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/open.h"

#define START INT64_C(1700000000000)

static struct open_terms terms_for_block_time(int64_t block_ms)
{
    struct open_terms terms;
    assert_true(open_terms(&terms, "test-1", OPEN_ERA * block_ms));
    return terms;
}

/* Quarter and cap follow from the block time, and impossible times or chain IDs give no terms. */
static void test_pace(void **state)
{
    static const struct {
        int64_t block_ms;
        uint32_t quarter, cap;
    } chains[] = {{10000, 1, 100}, {5900, 1, 100}, {4000, 1, 100}, {3999, 2, 100}, {2600, 2, 100},
                  {1100, 4, 100},  {1000, 4, 50},  {400, 16, 50},  {1, 64, 50}};
    struct open_terms terms;
    (void)state;
    for (size_t i = 0; i < sizeof chains / sizeof *chains; i++) {
        terms = terms_for_block_time(chains[i].block_ms);
        assert_int_equal(terms.quarter, chains[i].quarter);
        assert_int_equal(terms.cap, chains[i].cap);
        assert_int_equal(terms.quarter_ms, chains[i].quarter * chains[i].block_ms);
    }
    assert_false(open_terms(&terms, "test-1", OPEN_ERA - 1));
    assert_false(open_terms(&terms, "test-1", -1));
    assert_false(open_terms(&terms, "test-1", OPEN_ERA * 60 * 1000 + 1));
    assert_false(open_terms(&terms, "", OPEN_ERA * 5900));
    char name[CHAIN_ID_MAX + 1] = {0};
    memset(name, 'x', CHAIN_ID_MAX);
    assert_false(open_terms(&terms, name, OPEN_ERA * 5900));
}

/* Returns a boundary at this height whose members are all live and have these powers. */
static struct open_boundary make_live_boundary(struct open_member *members, const int64_t *powers,
                                               uint32_t count, uint64_t height)
{
    struct open_boundary b = {.height = height_at(height),
                              .time = {START},
                              .begin = {START - 5900},
                              .quarter = 1,
                              .members = members,
                              .count = count};
    for (uint32_t i = 0; i < count; i++) {
        members[i] = (struct open_member){.power = powers[i], .live = true, .latest = true};
        members[i].address[0] = (uint8_t)i;
        members[i].address[1] = (uint8_t)(i >> 8);
    }
    return b;
}

/* A permit needs seven equal validators, or four without a reserve. */
static void test_too_few_validators(void **state)
{
    struct open_terms terms = terms_for_block_time(5900);
    struct open_table *table = open_create(8);
    int64_t powers[] = {1, 1, 1, 1, 1, 1, 1};
    struct open_member members[7];
    (void)state;
    for (uint32_t count = 1; count <= 7; count++) {
        struct open_boundary b = make_live_boundary(members, powers, count, 1000);
        open_follow(&b, NULL);
        terms.reserve = 50;
        assert_int_equal(open_make(table, &terms, &b)->permits, count == 7);
        terms.reserve = 0;
        const struct open_draw *d = open_make(table, &terms, &b);
        assert_int_equal(d->permits, count >= 4);
        if (count < 4)
            assert_int_equal(open_answer(d, &b, 0, false).reason, OPEN_TOO_HEAVY);
    }
    open_destroy(&table);
}

/* Checks the example in section 1 of OPEN.md, in a set of 40 members. */
static void test_worked_example(void **state)
{
    enum { A, B, C, D, GONE, COUNT = 40 };
    struct open_terms terms = terms_for_block_time(5900);
    struct open_table *table = open_create(COUNT);
    struct open_member members[COUNT], *m = members;
    int64_t powers[COUNT];
    (void)state;
    for (uint32_t i = 0; i < COUNT; i++)
        powers[i] = 25;
    struct open_boundary b = make_live_boundary(members, powers, COUNT, 1000);
    open_follow(&b, NULL);
    const struct open_draw *d = open_make(table, &terms, &b);
    assert_int_equal(d->listed, COUNT);
    uint32_t line[COUNT];
    memcpy(line, d->order, sizeof line); /* the order does not depend on power */
    int64_t rest = 1000 - 60 - 10 - 8 - 1 - 25;
    for (uint32_t i = 0; i < COUNT; i++)
        m[line[i]].power = i < 5 ? (int64_t[]){60, 10, 8, 1, 25}[i] : rest / (COUNT - 5);
    m[line[COUNT - 1]].power += rest % (COUNT - 5);
    m[line[GONE]].live = m[line[GONE]].latest = false;
    d = open_make(table, &terms, &b);
    assert_int_equal(d->total, 1000);
    assert_int_equal(d->cap, 100);
    assert_int_equal(d->away, 25);
    assert_int_equal(d->permits, 2);
    assert_int_equal(d->given, 70);
    assert_int_equal(open_answer(d, &b, line[A], false).reason, OPEN_PERMIT);
    struct open_answer a = open_answer(d, &b, line[C], false);
    assert_int_equal(a.reason, OPEN_IN_LINE);
    assert_int_equal(a.who, line[B]);
    assert_int_equal(a.before, 2);
    a = open_answer(d, &b, line[D], false);
    assert_int_equal(a.reason, OPEN_IN_LINE);
    assert_int_equal(a.who, line[C]);
    assert_int_equal(open_answer(d, &b, line[GONE], false).reason, OPEN_SILENT);
    assert_int_equal(open_answer(d, &b, VALIDATOR_NONE, false).reason, OPEN_NOT_MEMBER);
    open_destroy(&table);
}

/* The answer reports who is in the way: the heaviest member that is away, or that is missing
 * from the last commit. */
static void test_in_the_way(void **state)
{
    enum { COUNT = 20 };
    struct open_terms terms = terms_for_block_time(5900);
    struct open_table *table = open_create(COUNT);
    struct open_member members[COUNT];
    int64_t powers[COUNT];
    (void)state;
    for (uint32_t i = 0; i < COUNT; i++)
        powers[i] = 100 + (int64_t)i;
    struct open_boundary b = make_live_boundary(members, powers, COUNT, 1000);
    members[3].live = members[3].latest = members[7].live = members[7].latest = false;
    open_follow(&b, NULL);
    struct open_answer a = open_answer(open_make(table, &terms, &b), &b, 0, true);
    assert_int_equal(a.reason, OPEN_OTHERS_AWAY);
    assert_int_equal(a.who, 7);

    members[3].live = members[7].live = true;
    for (uint32_t i = 3; i < 10; i++)
        members[i].latest = false; /* in the last commit only */
    const struct open_draw *d = open_make(table, &terms, &b);
    a = open_answer(d, &b, 0, true);
    assert_int_equal(d->permits, 0);
    assert_int_equal(a.reason, OPEN_TOO_FEW);
    assert_int_equal(a.who, 9);
    open_destroy(&table);
}

/* A member that was away at two boundaries in a row is queued at even boundaries only. An agent
 * that does not know its own history takes no permit at odd ones. */
static void test_rested(void **state)
{
    enum { COUNT = 20 };
    struct open_terms terms = terms_for_block_time(5900);
    struct open_table *table = open_create(COUNT);
    struct open_member members[3][COUNT];
    struct open_boundary b[3];
    int64_t powers[COUNT];
    (void)state;
    for (uint32_t i = 0; i < COUNT; i++)
        powers[i] = 1;
    for (uint32_t i = 0; i < 3; i++) {
        b[i] = make_live_boundary(members[i], powers, COUNT, 1004 + 4 * i); /* 251 is odd */
        b[i].time.ms += i * 4 * 5900;
        members[i][5].live = members[i][5].latest = i == 2;
        open_follow(&b[i], i ? &b[i - 1] : NULL);
    }
    const struct open_draw *d = open_make(table, &terms, &b[2]);
    assert_false(d->for_rested);
    assert_int_equal(d->listed, COUNT - 1);
    assert_int_equal(open_answer(d, &b[2], 5, true).reason, OPEN_RESTED);
    assert_int_equal(open_answer(d, &b[2], d->order[0], false).reason, OPEN_UNKNOWN);
    assert_int_equal(open_answer(d, &b[2], d->order[0], true).reason, OPEN_PERMIT);

    open_follow(&b[2], NULL); /* an agent that has just started does not know */
    d = open_make(table, &terms, &b[2]);
    assert_int_equal(d->listed, COUNT);
    assert_int_equal(open_answer(d, &b[2], 5, false).reason, OPEN_UNKNOWN);
    open_destroy(&table);
}

/* A member that has not signed for two hours no longer counts as away. */
static void test_lost(void **state)
{
    enum { COUNT = 20 };
    struct open_terms terms = terms_for_block_time(5900);
    struct open_table *table = open_create(COUNT);
    struct open_member members[2][COUNT];
    struct open_boundary b[2];
    int64_t powers[COUNT];
    (void)state;
    for (uint32_t i = 0; i < COUNT; i++)
        powers[i] = 1;
    b[0] = make_live_boundary(members[0], powers, COUNT, 1000);
    b[1] = make_live_boundary(members[1], powers, COUNT, 1004);
    members[0][5].live = members[1][5].live = members[1][5].latest = false;
    open_follow(&b[0], NULL);
    b[1].time.ms += OPEN_TURN_MS - 1;
    open_follow(&b[1], &b[0]);
    assert_int_equal(open_make(table, &terms, &b[1])->away, 1);
    b[1].time.ms++;
    assert_int_equal(open_make(table, &terms, &b[1])->away, 0);
    open_destroy(&table);
}

/* After a missed boundary the earlier history is dropped, because any member might have been
 * away. */
static void test_gap(void **state)
{
    enum { COUNT = 20 };
    struct open_member members[2][COUNT];
    int64_t powers[COUNT];
    (void)state;
    for (uint32_t i = 0; i < COUNT; i++)
        powers[i] = 1;
    for (uint64_t missed = 0; missed < 2; missed++) {
        struct open_boundary before = make_live_boundary(members[0], powers, COUNT, 1000);
        struct open_boundary now = make_live_boundary(members[1], powers, COUNT, 1004 + 4 * missed);
        now.time.ms++;
        members[0][5].live = members[1][5].live = false;
        open_follow(&before, NULL);
        open_follow(&now, &before);
        assert_int_equal(now.since.ms, before.time.ms + (int64_t)missed);
        assert_int_equal(members[1][5].seen.ms, before.time.ms + (int64_t)missed);
    }
}

/* A permit is valid only within its limits of height and time, and every result has a sentence. */
static void test_stop(void **state)
{
    static const struct {
        uint64_t head;
        int64_t now;
        enum open_stop stop;
    } cases[] = {
        {1007, 0, OPEN_STOP_LATE},
        {1008, 0, OPEN_STOP},
        {1009, 2600, OPEN_STOP},
        {1010, 5200, OPEN_STOP_LATE},
        {1009, 26000, OPEN_STOP},
        {1009, 26001, OPEN_STOP_STALE},
        {1008, -5200, OPEN_STOP},
        {1008, -5201, OPEN_STOP_CLOCK},
        {1008, INT64_MAX - START, OPEN_STOP_STALE},
    };
    struct open_terms terms = terms_for_block_time(2600);
    struct open_boundary b = {
        .height = height_at(1008), .time = {START}, .begin = {START - 5200}, .quarter = 2};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(open_may_stop(&terms, &b, height_at(cases[i].head),
                                       (struct instant){START + cases[i].now}),
                         cases[i].stop);
    b.begin.ms = START - 1999;
    assert_int_equal(open_may_stop(&terms, &b, b.height, b.time), OPEN_STOP_HURRIED);
    for (int i = 0; i < OPEN_STOPS; i++)
        assert_true(strlen(open_stop_sentence((enum open_stop)i)) > 10);
    for (int i = 0; i < OPEN_REASONS; i++)
        assert_true(strlen(open_reason_code((enum open_reason)i)) > 3 &&
                    strlen(open_reason_sentence((enum open_reason)i)) > 10);
}

/* A set that no chain has, but that a broken node might report, gives no draw. */
static void test_bad_sets(void **state)
{
    struct open_terms terms = terms_for_block_time(5900);
    struct open_table *table = open_create(3);
    struct open_member members[4];
    int64_t powers[] = {1, OPEN_POWER_MAX - 2, 1, 1};
    (void)state;
    struct open_boundary b = make_live_boundary(members, powers, 3, 1000);
    open_follow(&b, NULL);
    assert_non_null(open_make(table, &terms, &b));
    members[0].power = 2;
    assert_null(open_make(table, &terms, &b));
    members[0].power = 0;
    assert_null(open_make(table, &terms, &b));
    members[0].power = INT64_MIN;
    assert_null(open_make(table, &terms, &b));
    b.count = 0;
    assert_null(open_make(table, &terms, &b));
    b = make_live_boundary(members, (int64_t[]){1, 1, 1, 1}, 4, 1000);
    assert_null(open_make(table, &terms, &b));
    open_destroy(&table);
    assert_null(table);
    open_destroy(&table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pace),
        cmocka_unit_test(test_too_few_validators),
        cmocka_unit_test(test_worked_example),
        cmocka_unit_test(test_in_the_way),
        cmocka_unit_test(test_rested),
        cmocka_unit_test(test_lost),
        cmocka_unit_test(test_gap),
        cmocka_unit_test(test_stop),
        cmocka_unit_test(test_bad_sets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
