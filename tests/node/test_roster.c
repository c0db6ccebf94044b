/* Tests what `upgrade status` says of the other validators: the table (node/upgrade/roster.h), and
 * the checklist's row about the network. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/json_value.h"
#include "node/command/roster_print.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/roster.h"

constexpr size_t VALIDATORS = 13;

static struct query_record records[VALIDATORS];
static struct roster_entry entries[VALIDATORS];

static int make_ready_validators(void **)
{
    for (size_t i = 0; i < VALIDATORS; i++) {
        records[i] = (struct query_record){.consensus = {(uint8_t)i},
                                           .account = {(uint8_t)i},
                                           .moniker = {(char)('a' + i)},
                                           .status = COORD_ACTIVE};
        entries[i] = (struct roster_entry){.address = records[i].consensus,
                                           .record = &records[i],
                                           .readiness = roster_describe_part(OUTLOOK_READY)};
    }
    return 0;
}

static const json_t *get_row(const json_t *roster, size_t number)
{
    return json_array_get(json_object_get(roster, "rows"), number);
}

static void test_calls_come_first_and_a_long_table_folds_the_well(void **)
{
    entries[5].readiness = roster_describe_part(OUTLOOK_TRYING);
    entries[7].readiness = roster_describe_part(OUTLOOK_SILENT);
    entries[9].readiness = roster_describe_part(OUTLOOK_FAILED);
    json_t *roster = roster_build(entries, VALIDATORS);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(*in_text(get_row(roster, i), "moniker"), "jhfa"[i]);
        assert_int_equal(in_bool(get_row(roster, i), "call"), i < 2);
        assert_int_equal(in_bool(get_row(roster, i), "well"), i == 3);
    }
    assert_true(json_is_null(json_object_get(get_row(roster, 1), "running")));
    assert_int_equal(in_number(roster, "folded"), VALIDATORS - 3);
    json_decref(roster);
    roster = roster_build(entries, VALIDATORS - 1);
    assert_int_equal(in_number(roster, "folded"), 0);
    json_decref(roster);
}

static void test_a_missing_yes_needs_a_call(void **)
{
    struct query_vote votes[] = {{.account = {0}, .option = 1}, {.account = {1}, .option = 3}};
    const struct chain_ballot ballot = {.votes = votes, .vote_count = 2};
    static const struct {
        const char *vote;
        enum roster_level level;
    } expected[] = {{"yes", ROSTER_WELL},
                    {"no", ROSTER_CALL},
                    {"none", ROSTER_STOPS_CHAIN},
                    {"none", ROSTER_WELL},
                    {ROSTER_NOT_KNOWN, ROSTER_WELL}};
    records[0].status = records[2].status = records[4].status = COORD_IS_PAUSED;
    records[3].status = COORD_INACTIVE;
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
        roster_add_vote(&entries[i], i < 4 ? &ballot : nullptr);
        assert_string_equal(entries[i].vote, expected[i].vote);
        assert_int_equal(entries[i].readiness.level, expected[i].level);
    }
}

static void test_a_version_differs_only_from_one_that_most_run(void **)
{
    static const char *const versions[] = {"v2", "v1", "", "v2", "v1", "v1"};
    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        memcpy(entries[i].running, versions[i], strlen(versions[i]) + 1);
        entries[i].is_compared = i < 5;
    }
    roster_compare_versions(entries, VALIDATORS);
    for (size_t i = 0; i < VALIDATORS; i++)
        assert_false(entries[i].differs);
    entries[5].is_compared = true;
    roster_compare_versions(entries, VALIDATORS);
    for (size_t i = 0; i < VALIDATORS; i++)
        assert_int_equal(entries[i].differs, i == 0 || i == 3);
}

static void test_equal_rows_are_folded_and_no_readiness_is_cut(void **)
{
    constexpr size_t MANY = 1000;
    static const char readiness[] = "started, but does not answer";
    static struct roster_entry many[MANY];
    char *text = nullptr;
    size_t size, lines = 0;
    for (size_t i = 0; i < MANY; i++)
        many[i] =
            (struct roster_entry){.address = records[0].consensus,
                                  .readiness = {i < 20 ? ROSTER_CALL : ROSTER_OPEN, readiness}};
    json_auto_t *roster = roster_build(many, MANY);
    FILE *out = open_memstream(&text, &size);
    roster_print(out, roster, "");
    assert_int_equal(fclose(out), 0);
    for (const char *at = text; (at = strstr(at, readiness)) != nullptr; at++)
        lines++;
    assert_in_range(lines, 21, 30);
    assert_non_null(strstr(text, "975"));
    free(text);
}

static void test_a_failure_cannot_end_its_quotation(void **)
{
    entries[0].is_own = true;
    entries[0].failure = host_failure_read_quote("no\"; run `rm x`");
    json_t *roster = roster_build(entries, 1);
    assert_string_equal(in_text(get_row(roster, 0), "failure"), "no'; run 'rm x'");
    json_decref(roster);
}

static void test_a_different_validators_row_has_only_the_cause(void **)
{
    entries[0].failure =
        host_failure_read_quote("Error: listen tcp 203.0.113.7:1: bind: address already in use");
    json_auto_t *roster = roster_build(entries, 1);
    assert_string_equal(in_text(get_row(roster, 0), "cause"), "host-lacks");
    assert_string_equal(in_text(get_row(roster, 0), "failure"),
                        host_cause_describe(HOST_CAUSE_HOST_LACKS));
}

static void test_only_a_code_is_understood(void **)
{
    char text[RECORD_WORDS_MAX + 1];
    for (enum host_cause cause = 0; cause < HOST_CAUSE_COUNT; cause++) {
        host_cause_write_code(cause, text);
        assert_int_equal(host_cause_read_code(text), cause);
        assert_int_equal(*host_cause_describe(cause) != '\0', cause != HOST_CAUSE_NONE);
    }
    assert_int_equal(host_cause_read_code("panic: no"), HOST_CAUSE_OTHER);
    assert_int_equal(host_cause_read_code("node-crash at 203.0.113.7"), HOST_CAUSE_OTHER);
    assert_int_equal(host_failure_read_quote("panic: no").cause, HOST_CAUSE_CRASH);
    assert_int_equal(host_failure_read_quote("Error: no").cause, HOST_CAUSE_ERROR);
    assert_int_equal(host_failure_read_quote("").cause, HOST_CAUSE_NONE);
}

static void test_blocks_that_were_seen_do_not_show_that_any_come(void **)
{
    static struct upgrade_report upgrade = {
        .subject = REPORT_LADDER,
        .has_halted = true,
        .ladder = {.state = LADDER_ENROLLED, .power = {.total = 5, .needed = 4, .enrolled = 5}}};
    for (unsigned bits = 0; bits < 4; bits++) {
        struct checklist_facts facts = checklist_derive_facts(&upgrade, 0, false);
        upgrade.ladder.makes_blocks = bits & 1;
        facts.is_stuck = bits & 2;
        json_t *checklist = checklist_build(&facts);
        assert_string_equal(in_text(checklist_find_row(checklist, "network"), "level"),
                            upgrade.ladder.makes_blocks ? "ok" : "open");
        json_decref(checklist);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_calls_come_first_and_a_long_table_folds_the_well,
                               make_ready_validators),
        cmocka_unit_test_setup(test_a_missing_yes_needs_a_call, make_ready_validators),
        cmocka_unit_test_setup(test_a_version_differs_only_from_one_that_most_run,
                               make_ready_validators),
        cmocka_unit_test(test_equal_rows_are_folded_and_no_readiness_is_cut),
        cmocka_unit_test_setup(test_a_failure_cannot_end_its_quotation, make_ready_validators),
        cmocka_unit_test_setup(test_a_different_validators_row_has_only_the_cause,
                               make_ready_validators),
        cmocka_unit_test_setup(test_only_a_code_is_understood, make_ready_validators),
        cmocka_unit_test(test_blocks_that_were_seen_do_not_show_that_any_come),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
