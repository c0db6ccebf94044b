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

#define PANIC "simd ended with status 2; its last line: panic: no such table"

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
           "now        signing\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_problem_has_its_cause_and_one_command),
                                       cmocka_unit_test(a_condition_stays_with_its_command),
                                       cmocka_unit_test(words_of_the_node_are_no_advice),
                                       cmocka_unit_test(details_are_the_cause),
                                       cmocka_unit_test(unpaired_marks_lose_no_words),
                                       cmocka_unit_test(explain_tells_the_last_request)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
