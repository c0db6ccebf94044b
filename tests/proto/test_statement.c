/* Tests the upgrade statement of a gossip record: its encoding, invalid forms, and its standing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/encoding.h"
#include "proto/gossip/statement.h"

/* Written by hand from the table in GOSSIP.md: STALLED in attempt 2, blocks 562 and 500. */
static const char vector[] = "0102030405060708"
                             "08020208"
                             "0000000000000232"
                             "00000000000001f4"
                             "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
                             "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
                             "cccccccccccccccccccccccccccccccc";

/* Returns the statement that `vector` encodes. */
static struct statement sample_statement(void)
{
    struct statement s = {.plan = {1, 2, 3, 4, 5, 6, 7, 8},
                          .words = {ROLL_STALLED, 2, {562}, {500}, {0}, {0}},
                          .left = 2,
                          .missing = STATEMENT_UNVERIFIED};
    memset(s.words.last_hash, 0xaa, HASH_SIZE);
    memset(s.words.genesis, 0xbb, HASH_SIZE);
    memset(s.program, 0xcc, sizeof s.program);
    return s;
}

/* A statement encodes to the documented bytes, and decodes to itself. */
static void test_bytes(void **state)
{
    (void)state;
    struct statement s = sample_statement(), again;
    struct record r = {.verdict_size = 0};
    uint8_t expected[RECORD_VERDICT_MAX];
    statement_write(&s, &r);
    assert_int_equal(r.verdict_size, (sizeof vector - 1) / 2);
    assert_true(hex_decode(vector, sizeof vector - 1, expected, r.verdict_size));
    assert_memory_equal(r.verdict, expected, r.verdict_size);
    assert_true(statement_read(&r, &again));
    assert_memory_equal(again.plan, s.plan, sizeof s.plan);
    assert_int_equal(again.words.word, ROLL_STALLED);
    assert_int_equal(again.words.attempt, 2);
    assert_int_equal(again.words.seen.n, 562);
    assert_int_equal(again.words.last.n, 500);
    assert_memory_equal(again.words.last_hash, s.words.last_hash, HASH_SIZE);
    assert_memory_equal(again.words.genesis, s.words.genesis, HASH_SIZE);
    assert_int_equal(again.left, 2);
    assert_int_equal(again.missing, STATEMENT_UNVERIFIED);
    assert_memory_equal(again.program, s.program, sizeof s.program);
    s.words.word = ROLL_SILENT;
    statement_write(&s, &r);
    assert_int_equal(r.verdict_size, 0);
}

/* Bytes of the wrong size or with invalid fields are read as no statement, since they can be
 * from a different version. */
static void test_what_is_none(void **state)
{
    (void)state;
    static const struct {
        size_t at;
        uint8_t value;
    } changes[] = {
        {8, ROLL_SILENT},
        {8, ROLL_WORD_COUNT},
        {9, ROLL_ATTEMPTS_MAX},
        {10, ROLL_ATTEMPTS_MAX + 1},
        {10, 1 /* below attempt 2 */},
        {8, ROLL_GIVEN_UP},
    };
    struct statement s = sample_statement(), none = {.left = 0}, read;
    struct record good = {.verdict_size = 0};
    statement_write(&s, &good);
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct record r = good;
        r.verdict[changes[i].at] = changes[i].value;
        assert_false(statement_read(&r, &read));
        assert_memory_equal(&read, &none, sizeof none);
    }
    for (uint32_t size = 0; size <= RECORD_VERDICT_MAX; size++) {
        struct record r = good;
        r.verdict_size = size;
        assert_int_equal(statement_read(&r, &read), size == good.verdict_size);
    }
}

/* The standing follows from `left` and STALLED, and never goes down in a roll. */
static void test_standing(void **state)
{
    (void)state;
    struct statement s = sample_statement();
    struct roll_voice voice = {.power = 1};
    struct roll roll;
    assert_int_equal(statement_left(&s), 4);
    assert_int_equal(statement_most(&s), 5);
    s.words.word = ROLL_ENROLLED;
    assert_int_equal(statement_most(&s), 4);
    assert_true(roll_init(&roll, &voice, 1));
    statement_claim(&roll, 0, 4);
    assert_true(voice.left == 2 && voice.against == 0);
    statement_claim(&roll, 0, 5);
    assert_true(voice.left == 2 && voice.against == 3);
    statement_claim(&roll, 0, 0);
    assert_true(voice.left == 2 && voice.against == 3);
}

/* statement_of() reflects the upgrade's state. */
static void test_what_a_ladder_says(void **state)
{
    (void)state;
    struct ladder_policy policy = ladder_policy_default();
    struct ladder ladder;
    ladder_init(&ladder, &policy);
    struct statement s = statement_of(&ladder);
    assert_int_equal(s.words.word, ROLL_SILENT);
    ladder.memory = (struct ladder_memory){
        .state = LADDER_FAILED, .plan = {.id = {9, 8, 7}}, .last = {500}, .left = 1, .begun = true};
    s = statement_of(&ladder);
    assert_int_equal(s.words.word, ROLL_GIVEN_UP);
    assert_int_equal(statement_left(&s), 2);
    assert_memory_equal(s.plan, ladder.memory.plan.id, sizeof s.plan);
}

static void test_a_genesis_of_the_same_state_counts_as_ours(void **state)
{
    struct statement own = sample_statement(), other = own, read;
    struct record record = {.verdict_size = 0};
    (void)state;
    other.words.genesis[0] = 1;
    assert_int_equal(statement_count_words(&other, &own).genesis[0], 1);
    own.state[31] = other.state[31] = 7;
    statement_write(&other, &record);
    statement_write(&other, &record);
    assert_int_equal(record.digest_count, 1);
    assert_true(statement_read(&record, &read));
    assert_int_equal(statement_count_words(&read, &own).genesis[0], 0xbb);
    read.words.attempt--;
    assert_int_equal(statement_count_words(&read, &own).genesis[0], 1);
    other.state[31]++;
    assert_int_equal(statement_count_words(&other, &own).genesis[0], 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytes),
        cmocka_unit_test(test_what_is_none),
        cmocka_unit_test(test_standing),
        cmocka_unit_test(test_a_genesis_of_the_same_state_counts_as_ours),
        cmocka_unit_test(test_what_a_ladder_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
