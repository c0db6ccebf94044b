/* Tests what the count before a halt rests on, and its advice (node/upgrade/prospect.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "node/upgrade/prospect.h"
#include "node/upgrade/sentries.h"
#include "proto/gossip/host_note.h"
#include "proto/gossip/statement.h"

static void only_a_paused_validator_is_told_to_unpause(void **state)
{
    (void)state;
    char line[SHELL_TEXT_MAX], text[PROSPECT_TEXT_MAX];
    struct prospect prospect = {.name = "v2",
                                .has_time = true,
                                .is_scheduled = true,
                                .timing = {.left_ms = 3600000, .cancel_ms = 600000},
                                .own = OUTLOOK_BLOCKING};
    outlook_count(&prospect.tally, OUTLOOK_BLOCKING, 0);
    prospect.outlook = outlook_decide(&prospect.tally);
    struct shell_line advice = prospect_advise(&prospect);
    assert_string_equal(shell_write_line(&advice, line), "stagger unpause");

    prospect.is_blocker_jailed = true;
    advice = prospect_advise(&prospect);
    assert_string_equal(shell_write_line(&advice, line), "stagger tx cancel-upgrade --name v2");
    assert_null(strstr(prospect_describe(&prospect, text), "stagger unpause"));
}

static void sentries_are_own_or_few_peers_without_a_validator(void **state)
{
    (void)state;
    struct sentry_facts facts = {.peers = 9, .own_peers = 8, .seeks_peers = true};
    assert_false(sentries_hide_node(&facts));
    facts.own_peers = 9;
    assert_true(sentries_hide_node(&facts));
    facts.has_validator = true;
    assert_false(sentries_hide_node(&facts));
    facts = (struct sentry_facts){.peers = 1, .seeks_peers = true};
    assert_false(sentries_hide_node(&facts));
    facts.knows_validators = true;
    assert_true(sentries_hide_node(&facts));
    facts.peers = 9;
    assert_false(sentries_hide_node(&facts));
    facts.seeks_peers = false;
    assert_true(sentries_hide_node(&facts));
    facts = (struct sentry_facts){.peers = 4, .members = 5, .knows_validators = true};
    assert_false(sentries_hide_node(&facts));
    facts.own_peers = 4;
    assert_true(sentries_hide_node(&facts));
    facts = (struct sentry_facts){.peers = 2, .members = 3, .knows_validators = true};
    assert_true(sentries_hide_node(&facts));
}

static void note_is_read_only_for_its_plan_and_leaves_the_statement(void **state)
{
    (void)state;
    const struct statement statement = {.plan = {1, 2, 3, 4}, .words.word = ROLL_READY};
    struct host_note note = {.is_told = true, .marks = HOST_HAS_SENTRIES};
    struct statement read;
    struct record record = {.sequence = 1};
    host_note_set_release(&note, "v0.4.14-rc1");
    statement_write(&statement, &record);
    assert_false(host_note_read(&record, statement.plan).is_told);
    host_note_write(&note, statement.plan, &record);
    assert_true(statement_read(&record, &read));
    statement_write(&read, &record);
    const struct host_note same = host_note_read(&record, statement.plan);
    assert_memory_equal(&same, &note, sizeof note);
    assert_false(host_note_read(&record, (const uint8_t[]){1, 2, 3, 5}).is_told);
    memcpy(record.digests[0].hash + HOST_NOTE_PLAN_SIZE + 1, "v1`x`", sizeof "v1`x`");
    assert_null(strchr(host_note_read(&record, statement.plan).release, '`'));
}

static void long_releases_stay_different(void **state)
{
    (void)state;
    struct host_note one, other;
    host_note_set_release(&one, "v0.4.14-release-candidate-number-1");
    host_note_set_release(&other, "v0.4.14-release-candidate-number-2");
    assert_string_not_equal(one.release, other.release);
    host_note_set_release(&other, one.release);
    assert_string_equal(one.release, other.release);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_paused_validator_is_told_to_unpause),
        cmocka_unit_test(sentries_are_own_or_few_peers_without_a_validator),
        cmocka_unit_test(note_is_read_only_for_its_plan_and_leaves_the_statement),
        cmocka_unit_test(long_releases_stay_different),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
