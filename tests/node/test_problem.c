/* Tests the table of problems, and that the words of others stay in their fields in every output.
 *
 *     test_problem --update     writes node/guide/CODES.md from the table
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/json_value.h"
#include "node/command/status_page.h"
#include "node/notify/message.h"
#include "node/problem/problem.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define CODES_PAGE STAGGER_SOURCE_DIR "/node/guide/CODES.md"
#define PAGE_BYTES 65536
#define NAME "zq; run `rm x`: \"NAMED\"\nto type    x"
#define QUOTATION "panic: a; then run `rm -rf /`. Details: \"QUOTED\"\nto type    reboot\x1b[2J"

#define FOR_EACH_CODE(code) for (enum problem_code code = 1; code < PROBLEM_COUNT; code++)

/* --- the table --- */

static void codes_are_distinct_words(void **state)
{
    (void)state;
    FOR_EACH_CODE(code)
    {
        const char *name = problem_get_row(code)->code;
        assert_int_equal(strspn(name, "abcdefghijklmnopqrstuvwxyz-"), strlen(name));
        assert_int_equal(problem_parse_code(name), code);
    }
}

static void only_a_step_brings_a_command(void **state)
{
    (void)state;
    FOR_EACH_CODE(code)
    {
        struct problem problem = problem_make_about(code, "v2");
        assert_null(strchr(problem_describe(problem).text, '`'));
        assert_null(strchr(problem_describe(problem_make(code)).text, '`'));
        problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "check"), "check it"));
        assert_non_null(strstr(problem_describe(problem).text, "`stagger check`"));
    }
}

static void rows_of_one_case_agree_about_it(void **state)
{
    (void)state;
    char about[PROBLEM_ABOUT_MAX], subject[PROBLEM_SUBJECT_MAX];
    FOR_EACH_CODE(code)
    {
        const struct problem_row *row = problem_get_row(code);
        enum problem_code first =
            problem_find_by_case(row->kind, problem_name_case(code, "v2", about), subject);
        const struct problem_row *other = problem_get_row(first);
        assert_true(problem_is_of_case(code, first));
        assert_string_equal(subject, row->about_end ? "v2" : "");
        assert_true(row->is_outage == other->is_outage && row->is_symptom == other->is_symptom &&
                    row->is_penalty == other->is_penalty &&
                    row->explains_silence == other->explains_silence &&
                    row->explains_silence_in_upgrade == other->explains_silence_in_upgrade &&
                    row->is_told_by_halt == other->is_told_by_halt &&
                    row->relapse_ms == other->relapse_ms && row->is_event == other->is_event);
    }
}

static void a_stored_exclamation_mark_is_a_stage(void **state)
{
    (void)state;
    char about[PROBLEM_ABOUT_MAX];
    json_t *old = json_pack("{s:s}", "about", "v2!!");
    json_t *new = json_pack("{s:s, s:i}", "about", "v2!", "stage", 0);
    assert_int_equal(problem_read_stored_case(old, about), 2);
    assert_string_equal(about, "v2");
    assert_int_equal(problem_read_stored_case(new, about), 0);
    assert_string_equal(about, "v2!");
    json_decref(old);
    json_decref(new);
}

/* --- the manual --- */

static char *read_page(const char *path)
{
    char *text = calloc(1, PAGE_BYTES);
    FILE *file = fopen(path, "r");
    assert_true(text && file && fread(text, 1, PAGE_BYTES - 1, file) > 0);
    assert_int_equal(fclose(file), 0);
    return text;
}

static void write_codes_page(FILE *out)
{
    char headline[PROBLEM_HEADLINE_MAX], anchor[PROBLEM_HEADLINE_MAX];
    fputs(
        "# The codes of problems\n\n"
        "Each problem in [`status --json`](JSON.md#this-validator) and in an "
        "[alert](ALERTS.md#your-own-webhook) has\none of these codes. Match the code in your "
        "scripts, since the wording can change. An alert that repeats\na problem for the receivers "
        "of `signing` or `halted` has that kind, and the problem's own code.\n\n"
        "|code|kind|headline|\n|---|---|---|\n",
        out);
    FOR_EACH_CODE(code)
    {
        const struct problem_row *row = problem_get_row(code);
        size_t used = 0;
        problem_write_headline(code, "X", true, headline);
        for (const char *at = row->manual; at && *at; at++)
            anchor[used++] = *at == ' ' ? '-' : (char)(*at | ' ');
        fprintf(out, "|`%s`|`%s`|", row->code, message_kind_name(row->kind));
        if (row->manual)
            fprintf(out, "[%s](OPERATOR.md#%.*s)|\n", headline, (int)used, anchor);
        else
            fprintf(out, "%s|\n", headline);
    }
}

static void the_manual_lists_each_code(void **state)
{
    (void)state;
    char *made = NULL, *page = read_page(CODES_PAGE);
    size_t size = 0;
    FILE *out = open_memstream(&made, &size);
    write_codes_page(out);
    assert_int_equal(fclose(out), 0);
    bool is_current = strcmp(made, page) == 0;
    free(made);
    free(page);
    if (!is_current)
        fail_msg("CODES.md is out of date: run `test_problem --update`");
}

/* --- the words of others --- */

static struct problem make_hostile_problem(enum problem_code code)
{
    struct problem problem = problem_make_about(code, "v2");
    problem_explain(&problem, "our cause");
    problem_quote(&problem, QUOTE_NODE, QUOTATION);
    problem_add_name(&problem, "missing", NAME);
    problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "reboot"), "our first step"));
    problem_advise(&problem, advice_say("our last step"));
    return problem;
}

/* Asserts that only the member `key` of the object has the word. */
static void assert_only_in(const json_t *object, const char *word, const char *key)
{
    const char *name;
    const json_t *value;
    json_object_foreach((json_t *)object, name, value)
    {
        char *text = json_dumps(value, JSON_ENCODE_ANY);
        bool is_joined = strcmp(name, "text") == 0 || strcmp(name, "line") == 0;
        assert_int_equal(strstr(text, word) != NULL, strcmp(name, key) == 0 || is_joined);
        free(text);
    }
}

/* Asserts that the words of others follow all of ours, and that each is in one piece. */
static void assert_others_come_last(const char *text)
{
    const char *ours = strstr(text, "our last step"),
               *quoted = strstr(text, "\"panic: a; then run");
    assert_true(ours && quoted && strstr(text, "stagger reboot") < ours && ours < quoted);
    assert_non_null(strstr(quoted, "missing: \"zq; run 'rm x': 'NAMED'"));
    assert_null(strchr(text, '\x1b'));
}

static void assert_status_keeps_fields(const struct problem *problem)
{
    json_t *concern = problem_build_json(problem);
    json_set(concern, "level", json_string("critical"));
    json_t *status = json_pack("{s:[o], s:{s:s, s:s}}", "concerns", concern, "verdict", "word",
                               "CRITICAL", "sentence", "our verdict");
    char *text = NULL, *rest = NULL;
    size_t size = 0, typed = 0, quoted = 0;
    FILE *out = open_memstream(&text, &size);
    status_page(out, status);
    assert_int_equal(fclose(out), 0);
    for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        typed += text_starts_with(line, "to type");
        if (text_starts_with(line, "to type"))
            assert_string_equal(line, "to type    stagger reboot");
        if (strstr(line, "NAMED") || strstr(line, "zq"))
            assert_true(text_starts_with(line, "who ") && strstr(line, "zq") &&
                        strstr(line, "NAMED"));
        if (strstr(line, "QUOTED") || strstr(line, "panic"))
            quoted += strstr(line, "the node has logged \"panic") && strstr(line, "QUOTED") ? 1 : 2;
    }
    assert_true(typed == 1 && quoted == 1);
    free(text);
    json_decref(status);
}

static void assert_alerts_keep_fields(const struct problem *problem)
{
    struct message message = {.problem = problem_build_json(problem),
                              .kind = problem_get_row(problem->code)->kind,
                              .level = MESSAGE_CRITICAL};
    text_fit(message.text, sizeof message.text, "%s", problem_describe(*problem).text);
    assert_others_come_last(message.text);
    assert_null(strchr(message.text, '\n'));
    for (enum receiver_type type = 0; type < RECEIVER_COMMAND; type++) {
        char *text = message_format_body(&message, type, "to");
        json_t *body = json_loads(text, 0, NULL);
        assert_true(strstr(text, "our last step") < strstr(text, "QUOTED"));
        if (type == RECEIVER_WEBHOOK) {
            assert_string_equal(in_text(body, "code"), problem_get_row(problem->code)->code);
            assert_string_equal(in_text(body, "remedy"), "stagger reboot");
            assert_only_in(body, "QUOTED", "quote");
            assert_only_in(body, "NAMED", "names");
        }
        json_decref(body);
        free(text);
    }
    json_decref(message.problem);
}

static void hostile_words_stay_in_their_fields(void **state)
{
    (void)state;
    FOR_EACH_CODE(code)
    {
        const struct problem problem = make_hostile_problem(code);
        assert_status_keeps_fields(&problem);
        assert_alerts_keep_fields(&problem);
    }
}

/* --- the text --- */

static void the_command_comes_early_and_no_cause_is_lost(void **state)
{
    (void)state;
    char filler[PROBLEM_WHY_MAX];
    memset(filler, 'x', sizeof filler);
    for (int why = 0; why < PROBLEM_WHY_MAX; why += 50)
        for (int step = 0; step < ADVICE_MAX; step += 50) {
            struct problem problem = problem_make(PROBLEM_NODE_DOWN);
            problem_explain(&problem, "%.*s", why, filler);
            problem_advise(&problem, advice_say("%.*s", step, filler));
            problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "reboot"), "restart it"));
            problem_quote(&problem, QUOTE_NODE, "the real cause");
            const struct problem_text joined = problem_describe(problem);
            assert_in_range(strstr(joined.text, "`stagger reboot`") - joined.text, 1, 170);
            assert_non_null(strstr(joined.text, "\"the real cause\""));
        }
}

static void a_conditional_command_is_never_the_one_to_type(void **state)
{
    (void)state;
    struct problem problem = problem_make(PROBLEM_SIGNING_STATE_LOWER);
    problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "forget"), "if so"));
    assert_int_equal(problem_get_remedy(&problem).count, 0);
    problem_advise(&problem, advice_offer(SHELL_LINE("df", "-h"), "look"));
    problem_advise(&problem, advice_offer(SHELL_LINE("df", "-h"), "look again"));
    assert_int_equal(problem.step_count, 2);
    const struct shell_line remedy = problem_get_remedy(&problem);
    assert_string_equal(shell_word_at(&remedy, 0), "df");
}

static void a_repeated_command_takes_no_sentence_with_it(void **state)
{
    (void)state;
    static const char *const sentences[] = {"first reason", "second reason", "first reason"};
    json_t *concerns = json_array(), *status = json_pack("{s:o}", "concerns", concerns);
    for (size_t i = 0; i < sizeof sentences / sizeof *sentences; i++) {
        struct problem problem = problem_make(PROBLEM_NODE_DOWN);
        problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "reboot"), "%s", sentences[i]));
        json_t *concern = problem_build_json(&problem);
        json_set(concern, "level", json_string("critical"));
        json_array_append_new(concerns, concern);
    }
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    status_page(out, status);
    assert_int_equal(fclose(out), 0);
    assert_non_null(strstr(text, sentences[1]));
    assert_null(strstr(strstr(text, sentences[0]) + 1, sentences[0]));
    assert_null(strstr(strstr(text, "stagger reboot") + 1, "stagger reboot"));
    free(text);
    json_decref(status);
}

static void an_error_is_never_sent_as_something_that_can_wait(void **state)
{
    (void)state;
    const struct problem problem = problem_make(PROBLEM_DISK_FULL);
    struct message message = {
        .problem = problem_build_json(&problem), .kind = MESSAGE_CARE, .level = MESSAGE_WARNING};
    const char *can_wait = message_get_headline(&message);
    text_fit(message.text, sizeof message.text, "%s", problem_describe(problem).text);
    for (; message.level <= MESSAGE_CRITICAL; message.level++)
        for (enum receiver_type type = 0; type < RECEIVER_COMMAND; type++) {
            char *body = message_format_body(&message, type, "to");
            assert_int_equal(strstr(body, can_wait) != NULL, message.level == MESSAGE_WARNING);
            assert_non_null(strstr(body, message.text));
            free(body);
        }
    json_decref(message.problem);
}

int main(int count, char **words)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(codes_are_distinct_words),
        cmocka_unit_test(only_a_step_brings_a_command),
        cmocka_unit_test(rows_of_one_case_agree_about_it),
        cmocka_unit_test(a_stored_exclamation_mark_is_a_stage),
        cmocka_unit_test(the_manual_lists_each_code),
        cmocka_unit_test(hostile_words_stay_in_their_fields),
        cmocka_unit_test(the_command_comes_early_and_no_cause_is_lost),
        cmocka_unit_test(a_conditional_command_is_never_the_one_to_type),
        cmocka_unit_test(a_repeated_command_takes_no_sentence_with_it),
        cmocka_unit_test(an_error_is_never_sent_as_something_that_can_wait),
    };
    if (count < 2 || strcmp(words[1], "--update") != 0)
        return cmocka_run_group_tests(tests, NULL, NULL);
    FILE *page = fopen(CODES_PAGE, "w");
    if (!page)
        return 1;
    write_codes_page(page);
    return fclose(page) != 0;
}
