/* Tests the schedule of restarts after a trial: every validator gets a turn, and the chain keeps
 * producing blocks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "coord/reopen.h"

#define MEMBERS_MAX 300
#define PROOF 61

static struct reopen_member members[MEMBERS_MAX];

/* Creates `count` members of equal power that all sign. */
static void create_signing_members(uint32_t count, int64_t power)
{
    memset(members, 0, sizeof members);
    for (uint32_t i = 0; i < count; i++)
        members[i] = (struct reopen_member){
            .address = {(uint8_t)(i >> 8), (uint8_t)i}, .power = power, .signs = true};
}

/* Returns the group that can restart at this height, in a set of the first `count` members. */
static struct reopen_turn turn_at(uint32_t count, uint64_t head)
{
    return reopen_turn(members, count, height_at(PROOF), height_at(head));
}

static int64_t power_of_group(struct reopen_turn turn)
{
    int64_t power = 0;
    for (uint32_t i = turn.first; i < turn.end; i++)
        power += members[i].power;
    return power;
}

/* Asserts that consecutive slots give every member a turn in order, and then start over. Returns
 * the number of slots. */
static uint32_t check_one_round(uint32_t count, int64_t total)
{
    uint32_t slots = 0, next = 0;
    for (; next < count; slots++) {
        struct reopen_turn turn = turn_at(count, PROOF + (uint64_t)REOPEN_SLOT * (slots + 1));
        assert_int_equal(turn.first, next);
        assert_true(turn.end > next);
        assert_true(turn.end == next + 1 || 10 * power_of_group(turn) <= total);
        next = turn.end;
    }
    struct reopen_turn again = turn_at(count, PROOF + (uint64_t)REOPEN_SLOT * (slots + 1));
    assert_int_equal(again.first, 0);
    return slots;
}

static void test_everybody_has_a_turn(void **state)
{
    (void)state;
    static const struct {
        uint32_t count, slots;
    } cases[] = {{1, 1}, {2, 2}, {3, 3}, {4, 4}, {7, 7}, {19, 19}, {20, 10}, {100, 10}, {263, 11}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        create_signing_members(cases[i].count, 7);
        assert_int_equal(check_one_round(cases[i].count, 7 * (int64_t)cases[i].count),
                         cases[i].slots);
    }
    create_signing_members(8, 5);
    members[3].power = 65;
    assert_int_equal(check_one_round(8, 100), 5); /* 5 5, 5, 65, 5 5, 5 5 */
}

/* A group can leave only in the first half of its slot, and none before the first slot. */
static void test_when_in_a_slot(void **state)
{
    (void)state;
    create_signing_members(4, 1);
    for (uint64_t head = 0; head < PROOF + REOPEN_SLOT; head++) {
        assert_int_equal(turn_at(4, head).end, 0);
        assert_int_equal(reopen_slot(height_at(PROOF), height_at(head)).n, 0);
    }
    for (uint64_t n = 0; n < REOPEN_SLOT; n++) {
        assert_int_equal(turn_at(4, PROOF + REOPEN_SLOT + n).end, n < REOPEN_SLOT / 2 ? 1 : 0);
        assert_int_equal(reopen_slot(height_at(PROOF), height_at(PROOF + REOPEN_SLOT + n)).n,
                         PROOF + REOPEN_SLOT);
    }
    assert_int_equal(turn_at(0, PROOF + REOPEN_SLOT).end, 0);
}

/* A group waits unless enough others have signed the latest commit. Its own signatures do not
 * count. */
static void test_who_is_missed(void **state)
{
    (void)state;
    create_signing_members(100, 1);
    for (uint32_t away = 0; away < 40; away++) {
        assert_int_equal(turn_at(100, PROOF + REOPEN_SLOT).end, 90 - away > 70 ? 10 : 0);
        members[99 - away].signs = false;
    }
    create_signing_members(4, 1);
    members[3].signs = false;
    assert_int_equal(turn_at(4, PROOF + REOPEN_SLOT).end, 0); /* two of four */
    members[3].signs = true;
    members[0].signs = false; /* it is this member's own turn */
    assert_int_equal(turn_at(4, PROOF + REOPEN_SLOT).end, 1);
}

/* A validator without which the others never have a quorum does not wait for one. */
static void test_who_cannot_be_spared(void **state)
{
    (void)state;
    assert_false(reopen_spares(1, 1));
    assert_false(reopen_spares(3, 1));
    assert_true(reopen_spares(4, 1));
    assert_true(reopen_spares(100, 29));
    assert_false(reopen_spares(100, 30));
    assert_true(reopen_spares(INT64_C(1) << 60, INT64_C(1) << 58));
    create_signing_members(3, 1);
    members[2].signs = false;
    assert_int_equal(turn_at(3, PROOF + REOPEN_SLOT).end, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_everybody_has_a_turn),
        cmocka_unit_test(test_when_in_a_slot),
        cmocka_unit_test(test_who_is_missed),
        cmocka_unit_test(test_who_cannot_be_spared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
