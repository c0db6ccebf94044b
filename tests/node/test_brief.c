/* Tests that an alert's command comes within its first words, and that no word is lost for that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "node/notify/brief.h"

#include <cmocka.h>

static void expect_text(const char *given, struct shell_line remedy, int words_max,
                        const char *expected)
{
    char text[MESSAGE_TEXT_MAX] = "";
    snprintf(text, sizeof text, "%s", given);
    brief_move_command_up(text, &remedy, words_max, "`stagger status`");
    assert_string_equal(text, expected);
}

static void test_details_move_and_conditions_stay(void **state)
{
    static const char text[] =
        "it is down: its log has a long line; stop the spare; then `stagger unpause` starts it";
    (void)state;
    expect_text(text, SHELL_LINE("stagger", "unpause"), 13, text);
    expect_text(text, SHELL_LINE("stagger", "unpause"), 12,
                "it is down; stop the spare; then `stagger unpause` starts it. Details: "
                "its log has a long line");
}

static void test_a_long_text_gets_a_command(void **state)
{
    (void)state;
    expect_text("it is down: one two three four", (struct shell_line){.count = 0}, 5,
                "it is down (`stagger status`): one two three four");
    expect_text("one two three four", SHELL_LINE("stagger", "reboot"), 3,
                "`stagger reboot`: one two three four");
}

static void test_a_quotation_stays_in_one_piece(void **state)
{
    static const char *const forms[][2] = {{"its last line: ", ""},
                                           {"it said: ", ""},
                                           {"CONSENSUS FAILURE!!! ", ""},
                                           {"panic: ", ""},
                                           {"\"", "\""}};
    static const char words[] = "failed to load: version 7; it is pruned. See `help: err=\"a; b\"";
    const struct shell_line remedy = SHELL_LINE("stagger", "reboot");
    (void)state;
    for (size_t form = 0; form < sizeof forms / sizeof *forms; form++) {
        for (int words_max = 0; words_max < 30; words_max++) {
            char text[MESSAGE_TEXT_MAX] = "";
            snprintf(text, sizeof text, "it is down: %s%s%s; `stagger reboot` starts it",
                     forms[form][0], words, forms[form][1]);
            brief_move_command_up(text, &remedy, words_max, NULL);
            assert_non_null(strstr(text, words));
            assert_true(brief_count_words(text, (size_t)(strstr(text, "`stagger") - text)) <=
                        words_max);
        }
    }
}

/* Each number is a different way to put joints between eight words. */
static void test_any_joints(void **state)
{
    static const char *const joints[] = {" ", ": ", "; ", ". "};
    const struct shell_line remedy = SHELL_LINE("stagger", "reboot");
    (void)state;
    for (unsigned way = 0; way < 1u << 16; way++) {
        char text[MESSAGE_TEXT_MAX] = "";
        int words_max = (int)(way % 9);
        for (unsigned i = 0; i < 8; i++)
            snprintf(text + strlen(text), 20, "%u%s", i, joints[way >> 2 * i & 3]);
        snprintf(text + strlen(text), 20, "`stagger reboot`");
        brief_move_command_up(text, &remedy, words_max, NULL);
        assert_true(brief_count_words(text, strcspn(text, "`")) <= words_max);
        for (int word = '0'; word < '8'; word++)
            assert_non_null(strchr(text, word));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_details_move_and_conditions_stay),
                                       cmocka_unit_test(test_a_long_text_gets_a_command),
                                       cmocka_unit_test(test_a_quotation_stays_in_one_piece),
                                       cmocka_unit_test(test_any_joints)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
