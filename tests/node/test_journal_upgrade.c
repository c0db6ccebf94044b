/* Tests that the journal keeps an upgrade's state across restarts and rotations. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/journal/journal.h"

#define OWNER "fork-1 00"
#define NOW ((struct instant){INT64_C(1700000001000)})

static char folder[] = "journal-upgrade-XXXXXX";

/* Opens the journal in the test's folder, or fails the test. */
static struct journal *open_test_journal(struct journal_found *found)
{
    struct journal *journal;
    struct fault fault = {""};
    if (!journal_open(folder, OWNER, NOW, &journal, found, &fault))
        fail_msg("%s", fault.text);
    return journal;
}

/* Returns an upgrade record whose fields have distinct values. */
static struct journal_upgrade make_sample_upgrade(void)
{
    struct journal_upgrade u = {
        .name = "v0.4.14",
        .chain_id = "fork-2",
        .charter = 7,
        .go = true,
        .placed = 2,
        .program = {.url = "https://host/sekaid", .checksum = "sha256:00", .version = "main"}};
    struct ladder_memory *m = &u.memory;
    m->state = LADDER_ENROLLED;
    m->plan = (struct ladder_plan){.kind = LADDER_FORK_ID, .time = {9000}, .enrolment_ms = 60000};
    memset(m->plan.id, 1, HASH_SIZE);
    m->last = height_at(500);
    memset(m->last_hash, 2, HASH_SIZE);
    memset(m->genesis, 3, HASH_SIZE);
    m->attempt = 1;
    m->left = 1;
    m->agents = 4;
    m->own[0] = (struct ladder_signed){{500}, 1, 3};
    m->own[1] = (struct ladder_signed){{12}, 0, 2};
    m->seen = height_at(510);
    m->since.ms = 12345;
    m->ends = 2;
    m->begun = m->launched = m->answered = m->trusted = true;
    return u;
}

/* Asserts that the journal holds `expected` final statements, with the contents that the test
 * wrote. */
static void assert_final_statements(const struct journal *journal, uint32_t expected)
{
    uint32_t standing, count = 0;
    const uint8_t *bytes;
    size_t size, at = 0;
    while (journal_final(journal, &at, &standing, &bytes, &size)) {
        assert_int_equal(standing, 2 * ++count);
        assert_int_equal(size, 300 + count);
        assert_int_equal(bytes[size - 1], count);
    }
    assert_int_equal(count, expected);
}

/* Asserts that the reopened journal has the sample upgrade, its two voters and so many final
 * statements. */
static void assert_upgrade_recovered(const struct journal *journal,
                                     const struct journal_found *found, uint32_t finals)
{
    const struct journal_upgrade wanted = make_sample_upgrade();
    uint32_t count;
    struct journal_voter *voters = journal_voters(journal, &count);
    assert_true(found->upgraded);
    assert_memory_equal(&found->upgrade, &wanted, sizeof wanted);
    assert_non_null(voters);
    assert_int_equal(count, 2);
    assert_int_equal(voters[1].power, 20);
    assert_int_equal(voters[1].validator[0], 9);
    assert_int_equal(voters[1].account[19], 8);
    free(voters);
    assert_final_statements(journal, finals);
}

static void test_upgrade_survives_reopening_and_rotation(void **state)
{
    const struct journal_voter voters[2] = {{.power = 10},
                                            {.validator = {9}, .account = {[19] = 8}, .power = 20}};
    const struct journal_upgrade upgrade = make_sample_upgrade();
    struct journal_found found;
    struct fault fault;
    uint8_t bytes[400];
    (void)state;
    struct journal *journal = open_test_journal(&found);
    assert_false(found.upgraded);
    journal_append_voters(journal, voters, 2);
    journal_append_upgrade(journal, &upgrade);
    for (uint8_t i = 1; i <= 3; i++) {
        memset(bytes, i, sizeof bytes);
        journal_append_final(journal, 2u * i, bytes, 300u + i);
    }
    assert_true(journal_sync(journal, &fault));
    journal_close(&journal);
    journal = open_test_journal(&found);
    assert_upgrade_recovered(journal, &found, 3);
    assert_true(journal_rotate(journal, NULL, NULL, NOW, &fault));
    journal_close(&journal);
    journal = open_test_journal(&found);
    assert_upgrade_recovered(journal, &found, 3);
    journal_append_voters(journal, voters, 2);
    journal_close(&journal);
    journal = open_test_journal(&found);
    assert_upgrade_recovered(journal, &found, 0);
    journal_close(&journal);
}

/* After an upgrade changes the chain id, the old owner must leave the journal before the new one
 * can open it. */
static void test_new_chain_id_starts_new_journal(void **state)
{
    struct journal_found found;
    struct journal *journal;
    struct fault fault = {""};
    (void)state;
    assert_true(journal_leave(folder, "somebody 00", &fault));
    assert_false(journal_open(folder, "fork-2 00", NOW, &journal, &found, &fault));
    assert_true(journal_leave(folder, OWNER, &fault));
    assert_true(journal_leave(folder, OWNER, &fault));
    assert_true(journal_open(folder, "fork-2 00", NOW, &journal, &found, &fault));
    assert_false(found.upgraded);
    journal_close(&journal);
}

static int make_folder(void **state)
{
    (void)state;
    return mkdtemp(folder) ? 0 : -1;
}

static int remove_folder(void **state)
{
    static const char *const names[] = {"journal", "journal.1", "journal.lock", "journal.new"};
    char name[64];
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        snprintf(name, sizeof name, "%s/%s", folder, names[i]);
        (void)unlink(name);
    }
    return rmdir(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_upgrade_survives_reopening_and_rotation),
        cmocka_unit_test(test_new_chain_id_starts_new_journal)};
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
