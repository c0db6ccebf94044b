/* Tests that text is read the same however editors and shells save it, or refused with a message
 * that says what it is. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "proto/base/text.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "proto/base/utc.h"

#define ROOM 256

/* "a", CRLF, "b", U+00FC and U+1F600 in UTF-16. */
static const char LITTLE[] = "\xff\xfe"
                             "a\0\r\0\n\0b\0\xfc\0\x3d\xd8\x00\xde";
static const char BIG[] = "\xfe\xff"
                          "\0a\0\r\0\n\0b\0\xfc\xd8\x3d\xde\x00";

/* Asserts that text_clean() accepts the text and yields `expected`. */
static void assert_cleans_to(const char *text, size_t size, const char *expected)
{
    char out[ROOM];
    size_t out_size = 0;
    const char *wrong = text_clean(text, size, out, &out_size);
    if (wrong)
        fail_msg("%s is refused: %s", expected, wrong);
    assert_string_equal(out, expected);
    assert_int_equal(out_size, strlen(expected));
}

/* Byte-order marks, UTF-16 and all line ends are converted to UTF-8 with LF. */
static void spellings_of_one_text(void **state)
{
    (void)state;
    assert_cleans_to("a\nb", 3, "a\nb");
    assert_cleans_to("\xef\xbb\xbf"
                     "a\nb\n",
                     7, "a\nb\n");
    assert_cleans_to("a\r\nb\r\n", 6, "a\nb\n");
    assert_cleans_to("a\rb\r", 4, "a\nb\n");
    assert_cleans_to("a\r\n\rb", 5, "a\n\nb");
    assert_cleans_to("", 0, "");
    assert_cleans_to(LITTLE, sizeof LITTLE - 1, "a\nb\xc3\xbc\xf0\x9f\x98\x80");
    assert_cleans_to(BIG, sizeof BIG - 1, "a\nb\xc3\xbc\xf0\x9f\x98\x80");
    /* an unpaired surrogate */
    assert_cleans_to("\xff\xfe\x3d\xd8"
                     "a\0",
                     6,
                     "\xef\xbf\xbd"
                     "a");
    assert_cleans_to("gew\xe4hlt", 7, "gew\xe4hlt");
}

/* An unsupported encoding or file type is refused with its name. */
static void what_it_is_instead(void **state)
{
    static const struct {
        const char *text;
        size_t size;
        const char *named;
    } cases[] = {
        {"a\0b\0", 4, "UTF-16 without"},
        {"\0a\0b", 4, "UTF-16 without"},
        {"\xff\xfe\0\0a\0\0\0", 8, "UTF-32"},
        {"\xff\xfe"
         "a",
         3, "ends within a character"},
        {"\x1f\x8b\x08\0", 4, "gzip"},
        {"PK\x03\x04", 4, "ZIP"},
        {"{\\rtf1\\ansi", 11, "RTF"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char out[ROOM];
        size_t size;
        const char *wrong = text_clean(cases[i].text, cases[i].size, out, &size);
        if (!wrong || !strstr(wrong, cases[i].named))
            fail_msg("%s: %s", cases[i].named, wrong ? wrong : "accepted");
    }
}

/* UTF-16 converts the same wherever it is split into two chunks. */
static void utf16_in_parts(void **state)
{
    char all[ROOM], parts[ROOM], rest[8];
    size_t left, size = sizeof LITTLE - 3;
    size_t whole = text_from_utf16(TEXT_UTF16_LITTLE, LITTLE + 2, size, all, &left);
    (void)state;
    assert_int_equal(left, 0);
    for (size_t cut = 0; cut <= size; cut++) {
        size_t used = text_from_utf16(TEXT_UTF16_LITTLE, LITTLE + 2, cut, parts, &left);
        assert_in_range(left, 0, 3);
        char second[ROOM];
        memcpy(rest, LITTLE + 2 + cut - left, left);
        memcpy(second, rest, left);
        memcpy(second + left, LITTLE + 2 + cut, size - cut);
        used += text_from_utf16(TEXT_UTF16_LITTLE, second, size - cut + left, parts + used, &left);
        assert_int_equal(used, whole);
        assert_memory_equal(parts, all, whole);
    }
}

/* An unpaired surrogate becomes U+FFFD, and takes no character with it. */
static void replace_unpaired_surrogates(void **state)
{
    static const char text[] = "\xd8\x3d\0a\xde\x00\0b";
    static const char expected[] = "\xef\xbf\xbd"
                                   "a\xef\xbf\xbd"
                                   "b";
    char out[ROOM];
    size_t left;
    (void)state;
    assert_int_equal(text_from_utf16(TEXT_UTF16_BIG, text, sizeof text - 1, out, &left), 8);
    assert_memory_equal(out, expected, 8);
    assert_int_equal(left, 0);
}

/* A name takes the columns that a terminal gives it, so that tables stay aligned. */
static void measure_columns(void **state)
{
    static const struct {
        const char *text;
        uint32_t columns;
    } cases[] = {
        {"node", 4}, {"節点", 4}, {"⚡✅⭐", 6}, {"🪐🟢", 4}, {"e\xcc\x81", 1}, {"ที่", 1},
    };
    char out[ROOM];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(text_columns(cases[i].text, 80, out, sizeof out), cases[i].columns);
        assert_string_equal(out, cases[i].text);
    }
    /* an escape, a line separator, a filler, a selector, a private character and a tag */
    assert_int_equal(text_columns("\x1b\u2028\u3164\ufe0f\ue000\U000e0041", 80, out, sizeof out),
                     6);
    assert_string_equal(out, "??????");
}

/* Only days of the calendar are read. */
static void read_dates(void **state)
{
    int64_t seconds;
    (void)state;
    assert_true(utc_seconds("2000-02-29T00:00:01Z", &seconds));
    assert_int_equal(seconds, 951782401);
    assert_true(utc_seconds("0001-01-01T00:00:00Z", &seconds));
    assert_true(seconds == INT64_C(-62135596800));
    assert_false(utc_seconds("2100-02-29T00:00:00Z", &seconds));
    assert_false(utc_seconds("2027-04-31T00:00:00Z", &seconds));
}

/* text_odd_line() finds the first line that is not UTF-8. */
static void odd_lines(void **state)
{
    (void)state;
    assert_int_equal(text_odd_line("a\nb\xc3\xbc\n", 6), 0);
    assert_int_equal(text_odd_line("a\nb\xfc\nc", 6), 2);
    assert_int_equal(text_odd_line("\xed\xa0\x80", 3), 1);
    assert_int_equal(text_odd_line("", 0), 0);
}

/* input_unquote() removes matching quotes, and refuses unmatched ones. */
static void quotation_marks(void **state)
{
    static const char *const pairs[][2] = {
        {"\"a b\"", "a b"}, {"'a'", "a"}, {"a\"b\"", "a\"b\""}, {"\"\"", ""}, {"o'neil", "o'neil"}};
    static const char *const open[] = {"\"a", "\"a\" b", "'", "\"a\"\""};
    char text[16];
    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        snprintf(text, sizeof text, "%s", pairs[i][0]);
        assert_true(input_unquote(text));
        assert_string_equal(text, pairs[i][1]);
    }
    for (size_t i = 0; i < sizeof open / sizeof open[0]; i++) {
        snprintf(text, sizeof text, "%s", open[i]);
        assert_false(input_unquote(text));
        assert_string_equal(text, open[i]);
    }
}

/* text_written() undoes what an editor changes when it saves a generated file again. */
static void what_a_program_wrote(void **state)
{
    static const char *const saved[] = {"a\nb c\n", "a\r\nb c\r\n",
                                        ("\xef\xbb\xbf"
                                         "a \nb c\t\n\n"),
                                        "a\nb c"};
    char out[ROOM];
    size_t size;
    (void)state;
    for (size_t i = 0; i < sizeof saved / sizeof *saved; i++) {
        assert_true(text_written(saved[i], strlen(saved[i]), out, &size));
        assert_string_equal(out, "a\nb c\n");
        assert_int_equal(size, 6);
    }
}

/* input_read() waits for a slow writer of a pipe, and times out if none writes. */
static void pipes_that_wait(void **state)
{
    char text[8] = "";
    int ends[2];
    (void)state;
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        (void)poll(NULL, 0, 50);
        _exit(write(ends[1], "late", 4) != 4);
    }
    assert_int_equal(input_read(ends[0], text, sizeof text, 60000), 4);
    assert_string_equal(text, "late");
    assert_int_equal(waitpid(child, NULL, 0), child);
    assert_false(input_was_late());
    int terminal = open("/dev/tty", O_RDONLY | O_NOCTTY);
    if (terminal >= 0) {
        close(terminal); /* with a terminal it would wait for a person */
    } else {
        assert_int_equal(input_read(ends[0], text, sizeof text, 10), -1);
        assert_true(input_was_late());
    }
    close(ends[1]);
    assert_int_equal(input_read(ends[0], text, sizeof text, 60000), 0);
    close(ends[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spellings_of_one_text), cmocka_unit_test(what_it_is_instead),
        cmocka_unit_test(utf16_in_parts),        cmocka_unit_test(odd_lines),
        cmocka_unit_test(quotation_marks),       cmocka_unit_test(pipes_that_wait),
        cmocka_unit_test(what_a_program_wrote),  cmocka_unit_test(replace_unpaired_surrogates),
        cmocka_unit_test(measure_columns),       cmocka_unit_test(read_dates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
