/* Tests that `status` and `explain` say each cause and each command once (node/command/once.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/command/explain_story.h"
#include "node/command/once.h"
#include "node/command/status_page.h"

#define PANIC "simd ended with status 2; its last line: panic: no such table"
#define CUT_LINE "5:48AM ERR in validation err=\"step; wrong AppHash.  Expected 31EE, got..."

static struct once once;
static char *printed;
static size_t printed_size;

static void begin(const char *remedy)
{
    once = (struct once){.out = open_memstream(&printed, &printed_size), .remedy = remedy};
}

static void expect(const char *text)
{
    assert_int_equal(fclose(once.out), 0);
    assert_string_equal(printed, text);
    free(printed);
}

static void a_problem_has_its_cause_and_one_command(void **state)
{
    (void)state;
    begin("stagger explain");
    once_print_problem(&once, PANIC "; `stagger explain` shows what was tried; `stagger cancel` "
                                    "ends this alert");
    once_print_clauses(&once, "failed", PANIC);
    assert_false(once_print_news(&once, "why", "`stagger explain` shows what was tried"));
    expect("why        simd ended with status 2\n"
           "           its last line: panic: no such table\n"
           "to type    stagger explain\n"
           "           that shows what was tried\n"
           "also       `stagger cancel` ends this alert\n");
}

static void a_condition_stays_with_its_command(void **state)
{
    (void)state;
    begin("stagger unpause");
    once_print_problem(&once, "only if the other node is stopped for good: `stagger unpause`");
    assert_true(once_print_news(&once, "why",
                                "only if the other node is stopped for good: `stagger reboot`"));
    once_print_fact(&once, "state", "`stagger unpause` ends it");
    expect("to do      only if the other node is stopped for good\n"
           "to type    stagger unpause\n"
           "why        only if the other node is stopped for good: `stagger reboot`\n"
           "state      the \"unpause\" command above ends it\n");
}

static void words_of_the_node_are_no_advice(void **state)
{
    (void)state;
    begin("stagger reboot");
    once_print_problem(&once, "its last line: bad; run `rm -r data` now; `stagger reboot` helps");
    expect("why        its last line: bad\n"
           "           run `rm -r data` now\n"
           "to type    stagger reboot\n"
           "           that helps\n");
    begin("tail log");
    once_print_problem(&once, "\"ERR wrong hash\" (`tail log`); keep this node running");
    expect("why        \"ERR wrong hash\"\n"
           "to do      keep this node running\n"
           "to type    tail log\n");
}

static void details_are_the_cause(void **state)
{
    (void)state;
    begin("df -h /");
    once_print_problem(&once, "make room (`df -h /`), and wait. Details: the disk has 3 MB left");
    expect("why        the disk has 3 MB left\n"
           "to do      make room, and wait\n"
           "to type    df -h /\n");
}

static void unpaired_marks_lose_no_words(void **state)
{
    (void)state;
    begin(NULL);
    once_print_problem(&once, "a ( b ` c \" d; e: ; . ");
    expect("to do      a ( b ` c \" d\n"
           "           e: \n");
}

static void a_piece_of_a_negation_or_of_a_command_is_new(void **state)
{
    (void)state;
    begin(NULL);
    once_print_clauses(&once, "note",
                       "do not start the spare node now; run `stagger cancel --restore`");
    once_print_clauses(&once, "why", "start the spare node now; run `stagger cancel`");
    once_print_clauses(&once, "why", "do not start the spare node now; run `stagger cancel`");
    once_print_fact(&once, "state", "`stagger cancel` ends it");
    expect("note       do not start the spare node now\n"
           "           run `stagger cancel --restore`\n"
           "why        start the spare node now\n"
           "           run `stagger cancel`\n"
           "state      the second \"cancel\" command above ends it\n");
}

static void a_condition_in_its_own_clause_stays(void **state)
{
    (void)state;
    begin(NULL);
    once_print_news(&once, "one", "stop the spare node; then `a b`; never use an older file");
    once_print_news(&once, "two", "stop the spare node; then `c d`; never use an older file");
    assert_false(
        once_print_news(&once, "", "stop the spare node; then `c d`; never use an older file"));
    expect("one        stop the spare node; then `a b`; never use an older file\n"
           "two        stop the spare node; then `c d`; never use an older file\n");
}

static void a_command_alone_gets_no_second_line(void **state)
{
    (void)state;
    begin("stagger upgrade go");
    once_print_fact(&once, "verdict", "it waits for a word");
    once_print_problem(&once,
                       "`stagger upgrade go`. Details: it waits for a word: `stagger upgrade go`");
    once_print_clauses(&once, "note", "it waits for a word: `stagger upgrade go`");
    expect("verdict    it waits for a word\n"
           "to type    stagger upgrade go\n");
}

static void events_keep_their_subject_and_the_nodes_whole_line(void **state)
{
    (void)state;
    begin(NULL);
    once.tells_events = true;
    once_print_news(&once, NULL,
                    "simd has exited; its last line: 3:04PM ERR: no such table; try 1");
    once_print_news(&once, NULL,
                    "simd has exited; its last line: 3:05PM ERR: no such table; try 2");
    once_print_news(&once, NULL, "simd has exited; its last line: 3:05PM FATAL: no such table");
    expect("simd has exited; its last line: 3:04PM ERR: no such table; try 1\n"
           "simd has exited; try 2\n"
           "simd has exited; its last line: 3:05PM FATAL: no such table\n");
}

static void a_new_name_points_to_its_known_cause(void **state)
{
    (void)state;
    begin(NULL);
    once_print_clauses(&once, "why", "the disk has no room");
    once_print_named_cause(&once, "to do", "host not ready", "the disk has no room; free 2 GB");
    once_print_named_cause(&once, "to do", "binary missing", "the plan has no download");
    once_print_named_cause(&once, "to do", "binary missing", "the plan has no download");
    expect("why        the disk has no room\n"
           "to do      host not ready, as said above\n"
           "           free 2 GB\n"
           "to do      binary missing: the plan has no download\n");
}

static void a_persons_words_are_neither_changed_nor_remembered(void **state)
{
    (void)state;
    begin(NULL);
    once_print_quote(&once, "reason", "the disk is full; run `stagger unpause`");
    once_print_news(&once, "why", "the disk is full; run `stagger unpause`");
    expect("reason     the disk is full; run `stagger unpause`\n"
           "why        the disk is full; run `stagger unpause`\n");
}

/* Expects that the page of this status, whose JSON has ' for ", has `wanted` and not `unwanted`. */
static void expect_page(const char *status, const char *wanted, const char *unwanted)
{
    char *text = strdup(status);
    for (char *at = text; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    json_t *parsed = json_loads(text, 0, NULL);
    assert_non_null(parsed);
    begin(NULL);
    status_page(once.out, parsed);
    assert_int_equal(fclose(once.out), 0);
    if (!strstr(printed, wanted) || strstr(printed, unwanted))
        fail_msg("%s", printed);
    json_decref(parsed);
    free(printed);
    free(text);
}

static void the_checklist_replaces_no_condition(void **state)
{
    (void)state;
    expect_page("{'concerns': [{'level': 'critical', 'kind': 'unready', 'remedy': 'a b', 'text': "
                "'it did not halt: `a b` installs it; if no one has upgraded, run `c d`'}], "
                "'checklist': {'rows': [{'name': 'arming', 'state': 'missed', 'level': 'task', "
                "'reason': 'the node has passed the height', 'command': 'a b'}]}}",
                "if no one has upgraded, run `c d`", "passed the height");
}

static void the_checklist_hides_no_further_lack(void **state)
{
    (void)state;
    expect_page("{'concerns': [{'level': 'warning', 'kind': 'unready', 'remedy': 'a b', 'text': "
                "'it is not ready: a setting stops the version; it has had no peers; "
                "its binary was replaced: bring the right one with `a b`'}], "
                "'checklist': {'rows': [{'name': 'binary', 'state': 'unfit', 'level': 'task', "
                "'reason': 'it was replaced', 'command': 'a b'}, {'name': 'host', 'state': "
                "'not ready', 'level': 'task', 'reason': 'a setting stops the version', "
                "'details': ['it has had no peers']}]}}",
                "it has had no peers", "binary unfit");
    expect_page("{'concerns': [{'level': 'warning', 'kind': 'unready', 'remedy': 'a b', 'text': "
                "'it is not ready: there is no such file; put it there: `a b`'}], "
                "'checklist': {'rows': [{'name': 'binary', 'state': 'missing', 'level': 'task', "
                "'reason': 'the plan has no download', 'command': 'a b'}, {'name': 'vote', "
                "'state': 'missing', 'level': 'task', 'reason': 'it has not voted'}]}}",
                "binary missing: the plan has no download", "no such file");
}

#define NO_BINARY_ROW                                                                              \
    "{'name': 'binary', 'state': 'missing', 'level': 'task', 'reason': 'the plan has no "          \
    "download', 'command': 'a b'}"
#define NO_ROOM_ROW                                                                                \
    "{'name': 'host', 'state': 'not ready', 'level': 'task', 'reason': 'the disk is nearly "       \
    "full: make room'}"

static void two_lacks_stand_once_each(void **state)
{
    (void)state;
    expect_page("{'concerns': [{'level': 'critical', 'kind': 'unready', 'remedy': 'a b', 'text': "
                "'it is not ready: the disk is nearly full: make room'}], "
                "'checklist': {'rows': [" NO_BINARY_ROW ", " NO_ROOM_ROW "]}}",
                "why        binary missing: the plan has no download\n"
                "to type    a b\n"
                "also       the disk is nearly full: make room\n",
                "not ready: the disk");
    expect_page("{'concerns': [{'level': 'critical', 'kind': 'unready', 'remedy': 'a b', 'text': "
                "'it is not ready: there is no such file; put it there: `a b`'}], "
                "'checklist': {'rows': [" NO_BINARY_ROW ", " NO_ROOM_ROW "]}}",
                "not ready: the disk is nearly full: make room", "no such file");
}

static void each_task_stands_once(void **state)
{
    (void)state;
    expect_page("{'concerns': [{'level': 'critical', 'text': 'it is down'}, {'level': 'warning', "
                "'kind': 'unready', 'remedy': 'a b', 'text': 'it is not ready: there is no such "
                "file; put it there: `a b`; the disk is nearly full: make room'}], "
                "'checklist': {'name': 'v2', 'rows': [" NO_BINARY_ROW ", " NO_ROOM_ROW
                ", {'name': 'confirmation', 'state': 'missing', 'level': 'task', 'reason': "
                "'it does not start without it', 'command': 'c d'}]}}",
                "           binary missing: the plan has no download\n"
                "           `a b`\n"
                "           the disk is nearly full: make room\n"
                "state      \n"
                "upgrade    v2\n"
                "to do      confirmation missing: it does not start without it\n"
                "           `c d`\n",
                "no such file");
    expect_page("{'concerns': [{'level': 'warning', 'kind': 'few-ready', 'text': 'the network will "
                "not continue after v2'}], 'checklist': {'rows': [{'name': 'network', 'state': "
                "'not ready', 'level': 'task', 'reason': 'the network will not continue'}]}}",
                "will not continue after v2", "not ready");
}

static void an_unfit_binary_keeps_its_causes_and_its_command(void **state)
{
    (void)state;
    expect_page("{'concerns': [{'level': 'warning', 'kind': 'unready', 'remedy': 'a b', 'text': "
                "'it is not ready: a library is missing; it was replaced: bring it with `a b`'}], "
                "'checklist': {'rows': [{'name': 'binary', 'state': 'unfit', 'level': 'task', "
                "'reason': 'it was replaced', 'command': 'a b'}]}}",
                "a library is missing", "binary unfit");
    expect_page("{'concerns': [{'level': 'critical', 'text': 'it is down'}, {'level': 'warning', "
                "'kind': 'unready', 'remedy': 'a b', 'text': 'it is not ready: a library is "
                "missing'}], 'checklist': {'rows': [{'name': 'binary', 'state': 'unfit', 'level': "
                "'task', 'reason': 'a library is missing', 'command': 'a b'}]}}",
                "a library is missing\n           `a b`\nstate", "binary unfit");
    expect_page("{'concerns': [{'level': 'warning', 'kind': 'unready', 'remedy': 'a b', 'text': "
                "'it is not ready: a library is missing; the disk is nearly full: make room'}], "
                "'checklist': {'rows': [{'name': 'binary', 'state': 'unfit', 'level': 'task', "
                "'reason': 'a library is missing', 'command': 'a b'}, " NO_ROOM_ROW "]}}",
                "a library is missing\nto type    a b\nalso       the disk", "binary unfit");
}

static void no_row_contradicts_a_different_one(void **state)
{
    (void)state;
    expect_page("{'checklist': {'ready': true, 'rows': [{'name': 'install', 'state': 'failed', "
                "'level': 'task', 'reason': 'its turn failed'}]}}",
                "install failed", "ready for it");
    expect_page("{'concerns': [{'level': 'critical', 'text': 'it could sign twice'}], "
                "'runtime': {'health': 'starting'}, "
                "'why': {'sentence': 'it cannot be reached; start it, or correct its address'}}",
                "it could sign twice", "start it");
}

static void what_is_over_is_named(void **state)
{
    (void)state;
    expect_page("{'past': [{'kind': 'care', 'ended': '2027-01-01T01:33:00.000Z', "
                "'headline': 'that is over', 'text': 'after 5m of a full disk'}]}",
                "after 5m of a full disk", "that is over");
}

static void add_line(json_t *said, const char *level, const char *text)
{
    json_array_append_new(said, json_pack("{s:s, s:s, s:s}", "time", "2027-01-01T01:33:00.000Z",
                                          "level", level, "text", text));
}

static void explain_tells_the_last_request(void **state)
{
    json_t *said = json_array();
    (void)state;
    add_line(said, "debug", "requested: a restart");
    add_line(said, "info", "block 3: done, signing again since block 2");
    add_line(said, "debug", "requested: a rollback to v1");
    add_line(said, "info", "the operator's command: reboot");
    add_line(said, "debug", "epoch 3: number 3 of 4 in the queue, budget 2 -> wait");
    add_line(said, "info", "epoch 4: number 1 of 4 in the queue, budget 2 -> permit");
    add_line(said, "unusual", PANIC "; it is started again in 1s");
    add_line(said, "broken", "the new version has exited during its trial (1 of 3 times)");
    add_line(said, "broken", "the new version has exited during its trial (2 of 3 times)");
    add_line(said, "broken", "restoring the previous version");
    json_t *answer =
        json_pack("{s:o, s:s, s:s}", "said", said, "failure", PANIC, "state_sentence", "signing");
    begin(NULL);
    explain_print_story(once.out, answer);
    json_decref(answer);
    expect("asked      a rollback to v1\n"
           "when       2027-01-01 01:33:00 UTC\n"
           "result     the turn has failed\n"
           "why        simd ended with status 2\n"
           "           its last line: panic: no such table\n"
           "01:33:00   the turn has come\n"
           "01:33:00   the new version has exited during its trial (1 of 3 times) (and 1 more like "
           "it)\n"
           "01:33:00   restoring the previous version\n"
           "now        signing\n");
}

static void explain_adds_nothing_to_a_maintenance(void **state)
{
    json_t *said = json_array();
    (void)state;
    add_line(said, "debug", "requested: a maintenance");
    add_line(said, "broken", "the journal cannot be written");
    add_line(said, "unusual", "http://a: status: the host cannot be reached");
    add_line(said, "unusual", "http://a has refused the pause");
    add_line(said, "unusual", "simd ended; its last line: dial attempt 3 failed");
    json_object_set_new(json_array_get(said, 4), "time", json_string("2027-01-05T00:10:00.000Z"));
    json_t *answer =
        json_pack("{s:o, s:s, s:s}", "said", said, "failure", PANIC, "state_sentence", "down");
    begin(NULL);
    explain_print_story(once.out, answer);
    json_decref(answer);
    expect("asked      a maintenance\n"
           "when       2027-01-01 01:33:00 UTC\n"
           "01:33:00   the journal cannot be written\n"
           "01:33:00   http://a has refused the pause\n"
           "on         2027-01-05\n"
           "00:10:00   simd ended\n"
           "           its last line: dial attempt 3 failed\n"
           "now        down\n");
}

static void an_installation_in_a_halt_is_not_the_turn_before_it(void **state)
{
    json_t *said = json_array();
    (void)state;
    add_line(said, "debug", "requested: a restart");
    add_line(said, "info", "upgrade v2: stopping the node, to install v2.1 for it");
    json_t *answer = json_pack("{s:o, s:s}", "said", said, "state_sentence", "down");
    begin(NULL);
    explain_print_story(once.out, answer);
    json_decref(answer);
    expect("asked      upgrade v2\n"
           "when       2027-01-01 01:33:00 UTC\n"
           "01:33:00   stopping the node, to install v2.1 for it\n"
           "now        down\n");
}

static void a_cut_line_of_the_node_ends_with_its_cut(void **state)
{
    (void)state;
    begin("a b");
    once_print_problem(&once, CUT_LINE "; bring the binary: `a b`; then restore (\"Ruined\" in X)");
    expect("why        " CUT_LINE "\n"
           "to do      bring the binary\n"
           "to type    a b\n"
           "also       then restore (\"Ruined\" in X)\n");
    begin(NULL);
    once_print_clauses(&once, "cut", "it differs: \"" CUT_LINE "\"; see \"Ruined\"; go on");
    once_print_clauses(&once, "whole", "it logged \"ERR err=\"x; y\" z=\"\"\"; it goes on");
    once_print_clauses(&once, "bracket", "panic: (a; b...; read more (in X)");
    expect("cut        it differs: \"" CUT_LINE "\"\n"
           "           see \"Ruined\"\n"
           "           go on\n"
           "whole      it logged \"ERR err=\"x; y\" z=\"\"\"\n"
           "           it goes on\n"
           "bracket    panic: (a; b...\n"
           "           read more (in X)\n");
}

static void a_clause_begins_in_lower_case_unless_it_is_a_name_or_the_nodes(void **state)
{
    (void)state;
    begin(NULL);
    once_print_problem(&once, "it runs. Docker has it. Check that file. Until then, wait");
    once_print_clauses(&once, "note", "its last line: bad. The end");
    expect("why        it runs\n"
           "           Docker has it\n"
           "to do      check that file\n"
           "           until then, wait\n"
           "note       its last line: bad\n"
           "           The end\n");
}

static void a_halt_has_its_cause_once(void **state)
{
    (void)state;
    expect_page("{'concerns': [{'level': 'critical', 'kind': 'unready', 'remedy': 'a b', 'text': "
                "'it is stuck: there is no such file; put it there: `a b`'}], "
                "'upgrade': {'stands': true}, "
                "'checklist': {'rows': [{'name': 'binary', 'state': 'missing', 'level': 'task', "
                "'reason': 'the plan has no download', 'command': 'a b'}]}}",
                "there is no such file", "binary missing");
    expect_page("{'concerns': [{'level': 'warning', 'text': 'it waits: 55 % of the voting power is "
                "back, and 12 % is lacking; missing: a, b, c, d, e and 1 more; call them'}], "
                "'roll_call': {'state': 'counted', 'text': 'sums', 'back': 55, 'lacking': 12, "
                "'total': 100, 'members': 9, 'missing_count': 6, 'missing': [{'moniker': 'a'}, "
                "{'moniker': 'b'}, {'moniker': 'c'}, {'moniker': 'd'}, {'moniker': 'e'}, "
                "{'moniker': 'f', 'power': 2}]}}",
                "\nmissing       2 %  f (", "roll call");
}

/* Expects the story of these lines, whose list ends with NULL. */
static void expect_story(const char *const *lines, const char *story)
{
    json_t *said = json_array();
    for (; *lines; lines++)
        add_line(said, strstr(*lines, "requested: ") ? "debug" : "info", *lines);
    json_t *answer = json_pack("{s:o, s:s}", "said", said, "state_sentence", "up");
    begin(NULL);
    explain_print_story(once.out, answer);
    json_decref(answer);
    expect(story);
}

static void an_upgrade_is_told_without_its_first_line(void **state)
{
    (void)state;
    expect_story((const char *[]){"requested: a maintenance", "block 3: done, signing again",
                                  "its node is stuck in upgrade v2: there is no such file", NULL},
                 "asked      upgrade v2\n"
                 "when       2027-01-01 01:33:00 UTC\n"
                 "01:33:00   its node is stuck in upgrade v2: there is no such file\n"
                 "now        up\n");
    expect_story((const char *[]){"upgrade v3: it runs here: v3-rc", "upgrade v3: it runs here: v3",
                                  "upgrade v3 has succeeded", NULL},
                 "asked      upgrade v3\n"
                 "result     the upgrade has succeeded\n"
                 "on         2027-01-01\n"
                 "01:33:00   it runs here: v3-rc\n"
                 "01:33:00   it runs here: v3\n"
                 "01:33:00   upgrade v3 has succeeded\n"
                 "now        up\n");
}

static void a_rollback_has_a_result_and_outlasts_a_preparation(void **state)
{
    (void)state;
    expect_story((const char *[]){"requested: a rollback to v1", "restoring the previous version",
                                  "block 3: done, signing again", "upgrade v2: it is ready", NULL},
                 "asked      a rollback to v1\n"
                 "when       2027-01-01 01:33:00 UTC\n"
                 "result     the rollback is done\n"
                 "01:33:00   restoring the previous version\n"
                 "01:33:00   done, signing again\n"
                 "01:33:00   it is ready\n"
                 "now        up\n");
}

static void a_rollback_and_a_nameless_validator_are_called_what_they_are(void **state)
{
    (void)state;
    expect_page("{'errand': 'reboot', 'state': 'WAITING', "
                "'state_sentence': 'a rollback is waiting for its turn'}",
                "OK: a rollback is waiting for its turn", "restart");
    expect_page("{'address': '4EBDD53F00', 'chain_id': 'c'}", "validator  4EBDD53F on c", "(4EB");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_problem_has_its_cause_and_one_command),
        cmocka_unit_test(a_condition_stays_with_its_command),
        cmocka_unit_test(words_of_the_node_are_no_advice),
        cmocka_unit_test(details_are_the_cause),
        cmocka_unit_test(unpaired_marks_lose_no_words),
        cmocka_unit_test(a_piece_of_a_negation_or_of_a_command_is_new),
        cmocka_unit_test(a_condition_in_its_own_clause_stays),
        cmocka_unit_test(a_command_alone_gets_no_second_line),
        cmocka_unit_test(events_keep_their_subject_and_the_nodes_whole_line),
        cmocka_unit_test(a_new_name_points_to_its_known_cause),
        cmocka_unit_test(a_persons_words_are_neither_changed_nor_remembered),
        cmocka_unit_test(the_checklist_replaces_no_condition),
        cmocka_unit_test(the_checklist_hides_no_further_lack),
        cmocka_unit_test(two_lacks_stand_once_each),
        cmocka_unit_test(each_task_stands_once),
        cmocka_unit_test(an_unfit_binary_keeps_its_causes_and_its_command),
        cmocka_unit_test(no_row_contradicts_a_different_one),
        cmocka_unit_test(what_is_over_is_named),
        cmocka_unit_test(explain_tells_the_last_request),
        cmocka_unit_test(explain_adds_nothing_to_a_maintenance),
        cmocka_unit_test(an_installation_in_a_halt_is_not_the_turn_before_it),
        cmocka_unit_test(a_cut_line_of_the_node_ends_with_its_cut),
        cmocka_unit_test(a_clause_begins_in_lower_case_unless_it_is_a_name_or_the_nodes),
        cmocka_unit_test(a_halt_has_its_cause_once),
        cmocka_unit_test(an_upgrade_is_told_without_its_first_line),
        cmocka_unit_test(a_rollback_has_a_result_and_outlasts_a_preparation),
        cmocka_unit_test(a_rollback_and_a_nameless_validator_are_called_what_they_are)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
