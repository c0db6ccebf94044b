/* Reports: the results row and its summary, the table, the progress line, and the words that they
 * are made of. The page is in test_report_page.c. */
#define _XOPEN_SOURCE 700

#include <fcntl.h>
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>
#include <yajl/yajl_tree.h>

#include "sim/report/answer.h"
#include "sim/report/jail.h"
#include "sim/report/progress.h"
#include "sim/report/words.h"
#include "tests/sim/report_text.h"

/* --- helpers --- */

static struct text json_of(const struct result *row)
{
    struct text text;
    FILE *out = text_open(&text);
    report_json(out, row);
    text_close(out);
    return text;
}

static struct text table_of(const struct result *rows, uint32_t count)
{
    struct text text;
    FILE *out = text_open(&text);
    report_table(out, rows, count);
    text_close(out);
    return text;
}

static struct summary summarise(const struct result *rows, uint32_t count)
{
    struct tally tally = {.room = 0};
    for (uint32_t i = 0; i < count; i++)
        tally_add(&tally, &rows[i]);
    return tally_summarise(&tally, 1800);
}

static void print_summary(FILE *out, const struct summary *summary)
{
    struct answer answer;
    answer_describe_runs(&answer, summary, 1);
    answer_print(out, &answer);
    answer_clear(&answer);
}

/* --- words --- */

static void test_duration(void **state)
{
    (void)state;
    static const struct {
        int64_t ms;
        const char *text;
    } cases[] = {
        {-1, "-"},
        {0, "0s"},
        {1, "0.0s"},
        {4249, "4.2s"},
        {9949, "9.9s"},
        {9950, "10s"},
        {48000, "48s"},
        {59499, "59s"},
        {59500, "1m00s"},
        {1368000, "22m48s"},
        {3599500, "1h00m00s"},
        {3730000, "1h02m10s"},
        {359999000, "99h59m59s"},
        {432300000, "120h05m"},
        {359999500, "100h00m"},
        {431999000, "120h00m"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[WORDS_MAX];
        assert_string_equal(words_duration(text, cases[i].ms), cases[i].text);
    }
}

static void test_clock_and_number(void **state)
{
    (void)state;
    char text[WORDS_MAX];
    assert_string_equal(words_number(text, 0), "0");
    assert_string_equal(words_number(text, 999), "999");
    assert_string_equal(words_number(text, 10000), "10,000");
    assert_string_equal(words_number(text, 1234567), "1,234,567");
    assert_string_equal(words_number(text, UINT64_MAX), "18,446,744,073,709,551,615");
}

static void test_fixed(void **state)
{
    (void)state;
    char text[WORDS_MAX];
    assert_string_equal(words_fixed(text, 0, 6), "0.000000");
    assert_string_equal(words_fixed(text, 0.0123456, 6), "0.012346");
    assert_string_equal(words_fixed(text, 1.999, 2), "2.00");
    assert_string_equal(words_fixed(text, 2.5, 0), "3");
    assert_string_equal(words_fixed(text, -1.25, 1), "-1.3");
    assert_string_equal(words_fixed(text, -0.001, 2), "0.00");
    assert_string_equal(words_fixed(text, 9e12, 3), "9000000000000.000");
    assert_null(words_fixed(text, 1e13, 2));
    assert_null(words_fixed(text, (double)NAN, 2));
    assert_null(words_fixed(text, (double)INFINITY, 2));
    assert_int_equal(words_ms(1.0004), 1000);
    assert_int_equal(words_ms(-1.0006), -1001);
    assert_int_equal(words_ms((double)NAN), 0);
    assert_int_equal(words_ms(1e300), INT64_C(9000000000000000));
}

/* --- the results row --- */

static void test_json_row(void **state)
{
    (void)state;
    struct result row = report_good_row();
    struct text text = json_of(&row);
    assert_string_equal(
        text.bytes,
        "{\"strategy\":\"draw\",\"seed\":7,\"validators\":400,\"members\":263,\"agents\":260,"
        "\"floor\":200,\"min_live\":204,\"blocks\":229,\"blocks_below_floor\":0,"
        "\"halted_s\":0.000,\"chain_stopped_for_good\":false,\"done\":260,\"failed\":0,"
        "\"left_paused\":0,\"missed_blocks_in_set\":0,\"joins\":270,\"permits\":265,"
        "\"permits_unused\":5,\"pauses\":260,\"makespan_s\":1368.000,"
        "\"lower_bound_s\":1270.500,\"messages\":1000,\"bytes\":250000,\"steps\":5000,"
        "\"events\":9000,\"wall_s\":0.012346,\"trace_sha256\":null,\"violations\":[],"
        "\"violation_count\":0,\"stopped_why\":null,\"undone\":false,\"undone_why\":null,"
        "\"upgrade\":null,\"attempt\":null,\"attempts\":null,\"ready\":null,\"came\":null,\"needed\":null,"
        "\"signed_twice\":null,\"standstill_s\":null,\"refused_s\":null,\"too_late\":null,\"reboots\":null,"
        "\"rebooted\":null,\"reboots_s\":null,\"missing\":null,\"chain\":null,\"by_power\":false,\"wait_s\":null,"
        "\"vary_1\":null,\"vary_2\":null,\"cut_short\":false,\"jailed\":null,\"jailed_power\":null,"
        "\"jailed_by_chance\":null,\"jailed_named\":null,\"finished\":true,\"unfinished_why\":null,"
        "\"real_halts\":null,\"command\":null,\"network\":null,\"assumptions\":null,\"unattended_power\":null,\"unattended_needed\":null}\n");
    free(text.bytes);
}

static yajl_val json_parse(const struct text *text)
{
    char error[256];
    yajl_val tree = yajl_tree_parse(text->bytes, error, sizeof error);
    if (tree == NULL) {
        fail_msg("no JSON: %s\n%s", error, text->bytes);
    }
    return tree;
}

static yajl_val json_at(yajl_val tree, const char *key)
{
    return yajl_tree_get(tree, (const char *[]){key, NULL}, yajl_t_any);
}

static void test_json_worst_row(void **state)
{
    (void)state;
    struct result row = report_good_row();
    row.makespan_s = -1;
    row.wall_s = (double)NAN;
    row.seed = UINT64_MAX;
    row.chain_stopped_for_good = row.undone = true;
    strcpy(row.stopped_why, "the \"last\"\tmember\n\xFF\x1B");
    memset(row.trace_sha256, 'a', 64);
    report_violate(&row, 23);
    struct text text = json_of(&row);
    yajl_val tree = json_parse(&text);
    assert_true(YAJL_IS_NULL(json_at(tree, "makespan_s")));
    assert_true(YAJL_IS_NULL(json_at(tree, "wall_s")));
    assert_true(YAJL_IS_TRUE(json_at(tree, "chain_stopped_for_good")));
    assert_true(YAJL_IS_TRUE(json_at(tree, "undone")));
    assert_string_equal(YAJL_GET_NUMBER(json_at(tree, "seed")), "18446744073709551615");
    assert_string_equal(YAJL_GET_STRING(json_at(tree, "stopped_why")),
                        "the \"last\"\tmember\n\xEF\xBF\xBD\x1B");
    assert_string_equal(YAJL_GET_STRING(json_at(tree, "trace_sha256")), row.trace_sha256);
    assert_int_equal(YAJL_GET_INTEGER(json_at(tree, "violation_count")), 23);
    yajl_val violations = json_at(tree, "violations");
    assert_int_equal(YAJL_GET_ARRAY(violations)->len, VIOLATIONS_KEPT);
    yajl_val first = YAJL_GET_ARRAY(violations)->values[0],
             second = YAJL_GET_ARRAY(violations)->values[1];
    assert_string_equal(YAJL_GET_STRING(json_at(first, "invariant")), "I1");
    assert_int_equal(YAJL_GET_INTEGER(json_at(first, "height")), 100);
    assert_int_equal(YAJL_GET_INTEGER(json_at(first, "validator")), 0);
    assert_true(YAJL_IS_NULL(json_at(second, "validator")));
    assert_string_equal(YAJL_GET_STRING(json_at(second, "text")), "live 1 < floor");
    yajl_tree_free(tree);
    free(text.bytes);
}

static void test_json_string(void **state)
{
    (void)state;
    struct text text;
    FILE *out = text_open(&text);
    report_json_string(out, "a\"b\\c\n\t\x01\x7F/\xC3\xA9\xC3");
    text_close(out);
    assert_string_equal(text.bytes, "\"a\\\"b\\\\c\\n\\t\\u0001\\u007f/\xC3\xA9\xEF\xBF\xBD\"");
    free(text.bytes);
}

static void test_summary(void **state)
{
    (void)state;
    struct result rows[5];
    static const double makespans[5] = {1400, -1, 1200, 1300, 1500};
    for (uint32_t i = 0; i < 5; i++) {
        rows[i] = report_good_row();
        rows[i].makespan_s = makespans[i];
        rows[i].min_live = 200 + i;
        rows[i].wall_s = 0.5;
        report_violate(&rows[i], i == 3 ? 25 : 0);
    }
    struct summary s = summarise(rows, 5);
    struct text text;
    FILE *out = text_open(&text);
    report_json_summary(out, &s);
    print_summary(out, &s);
    text_close(out);
    text_has(&text, "{\"summary\":true,\"runs\":5,\"violations\":25,"
                    "\"makespan_s\":{\"min\":1200.000,\"median\":1400.000,\"max\":null},"
                    "\"min_live\":{\"min\":200,\"median\":202,\"max\":204},"
                    "\"wall_s\":{\"min\":0.500000,\"median\":0.500000,\"max\":0.500000},"
                    "\"finished\":4,");
    text_has(&text, "do not finish in 1 of 5 runs (20.0 %; 95 % interval 3.6 to 62.4 %).\n");
    text_has(&text, "25 violations of invariants");
    text_has(&text, "total time  20m00s  23m20s  never\n");
    summary_clear(&s);
    free(text.bytes);
}

static void test_summary_of_nothing(void **state)
{
    (void)state;
    struct result row = report_good_row();
    row.makespan_s = -1;
    struct summary s = summarise(&row, 1);
    assert_int_equal(s.finished, 0);
    struct text text;
    FILE *out = text_open(&text);
    report_json_summary(out, &s);
    print_summary(out, &s);
    text_close(out);
    text_has(&text, "\"makespan_s\":{\"min\":null,\"median\":null,\"max\":null}");
    text_has(&text, "\"min_live\":{\"min\":204,\"median\":204,\"max\":204}");
    text_has(&text, "do not finish in 1 of 1 run, since ");
    summary_clear(&s);
    free(text.bytes);
    s = summarise(NULL, 0);
    assert_int_equal(s.runs, 0);
    assert_true(s.spreads[SPREAD_LIVE].median < 0);
}

/* Returns whether a validator is jailed that misses the blocks marked with x, where 7 of 10 must be
 * signed. The watch is told of at most `step` blocks at once. */
static bool is_jailed_in_steps(const char *blocks, uint64_t step)
{
    struct jail_watch *watch = jail_create(10, 7, 1);
    struct report_jail jail;
    for (uint64_t block = 0, count; blocks[block]; block += count > 0 ? count : 1) {
        count = strspn(blocks + block, "x");
        count = count < step ? count : step;
        jail_note_misses(watch, 0, block, count);
    }
    jail_fill_result(watch, &(struct genesis_record){.power = 1}, &(bool){true}, &jail);
    jail_destroy(&watch);
    return jail.count == 1;
}

static bool is_jailed_after(const char *blocks)
{
    bool is_jailed = is_jailed_in_steps(blocks, 1);
    assert_int_equal(is_jailed_in_steps(blocks, UINT64_MAX), is_jailed);
    return is_jailed;
}

static void test_jail_window(void **state)
{
    (void)state;
    assert_false(is_jailed_after("xxx"));
    assert_true(is_jailed_after("xxxx"));
    assert_true(is_jailed_after("xxx......x"));
    assert_true(is_jailed_after("..xxxxxxxxxxxxxxx"));
    assert_true(is_jailed_after("xx......xx"));
    assert_false(is_jailed_after("xx.......xxx"));
    assert_false(is_jailed_after("xxx.......xxx.......xxx"));
    assert_true(is_jailed_after("x.........x..x..x..x"));
    assert_false(is_jailed_after("x.........x..x..x...x"));
}

/* --- the table --- */

static void test_verdict(void **state)
{
    (void)state;
    char text[REPORT_VERDICT_MAX];
    struct result row = report_good_row();
    assert_string_equal(report_verdict(&row, text), "floor held");
    assert_null(report_obstacle(&row));
    struct result none = {.strategy = "draw", .agents = 12, .members = 12};
    assert_string_equal(
        report_verdict(&none, text),
        "floor held; 12 of 12 not done, since no block included a request for a turn");
    none.floor = 12;
    assert_non_null(strstr(report_obstacle(&none), "the floor allows no validator"));
    none.floor = 0;
    none.joins = 12;
    assert_non_null(strstr(report_obstacle(&none), "the floor allows no validator"));
    none.permits = 12;
    assert_non_null(strstr(report_obstacle(&none), "every pause was refused"));
    none.done = 1;
    assert_null(report_obstacle(&none));
    row.blocks_below_floor = 1;
    assert_string_equal(report_verdict(&row, text), "broke the floor in 1 block");
    row.halted_s = 288;
    assert_string_equal(report_verdict(&row, text),
                        "broke the floor in 1 block; no block for 4m48s");
    row.blocks_below_floor = 0;
    assert_string_equal(report_verdict(&row, text), "no block for 4m48s");
    row.halted_s = 0;
    row.blocks_below_floor = 31;
    row.done = 200;
    row.failed = 2;
    row.left_paused = 58;
    row.violation_count = 1;
    assert_string_equal(report_verdict(&row, text),
                        "broke the floor in 31 blocks; 2 lost for good; 58 of 260 not done; "
                        "58 left paused; 1 violation of invariants");
    row = report_good_row();
    row.done--;
    strcpy(row.undone_why, "it has no funds");
    assert_string_equal(report_verdict(&row, text),
                        "floor held; 1 of 260 not done: it has no funds");
    row = report_good_row();
    row.chain_stopped_for_good = true;
    assert_string_equal(report_verdict(&row, text), "chain stopped for good: no reason given");
    memset(row.stopped_why, 'x', sizeof row.stopped_why - 1);
    row.blocks_below_floor = UINT64_MAX;
    assert_true(strlen(report_verdict(&row, text)) < REPORT_VERDICT_MAX);
    assert_non_null(strstr(text, "; broke the floor in 18,446"));
}

static size_t longest_line(const struct text *text)
{
    size_t longest = 0, length = 0;
    for (const char *at = text->bytes; *at != '\0'; at++) {
        length = *at == '\n' ? 0 : length + ((uint8_t)*at >> 6 != 2);
        longest = length > longest ? length : longest;
    }
    return longest;
}

static void test_table(void **state)
{
    (void)state;
    struct result rows[3] = {report_good_row(), report_good_row(), report_good_row()};
    rows[1].strategy = "all-at-once";
    rows[1].chain_stopped_for_good = true;
    strcpy(rows[1].stopped_why,
           "validator 12 was still paused at upgrade_time and had not voted YES, so the "
           "upgrade module stopped every node of the network \x1B[31m");
    rows[1].makespan_s = -1;
    rows[1].halted_s = 412;
    rows[1].done = 0;
    rows[2].strategy = "random-delay";
    rows[2].blocks_below_floor = 31;
    rows[2].makespan_s = 684;
    struct text text = table_of(rows, 3);
    text_has(&text, "strategy       agents  floor   live   below    halted    time  ratio\n");
    text_has(&text, "stagger       260/260    200    204       0         -  22m48s   1.00\n");
    text_has(&text, "all-at-once     0/260    200    204       0  for good       -      -\n");
    text_has(&text, "random-delay  260/260    200    204      31         -  11m24s   0.50\n");
    text_has(&text, "\nstagger       floor held\n");
    text_has(&text, "\nall-at-once   chain stopped for good: validator 12 was still paused");
    text_has(&text, "\nrandom-delay  broke the floor in 31 blocks\n");
    text_lacks(&text, "\x1B");
    text_lacks(&text, "seed");
    assert_true(longest_line(&text) <= 100);
    free(text.bytes);
}

static void test_table_of_seeds(void **state)
{
    (void)state;
    struct result rows[2] = {report_good_row(), report_good_row()};
    rows[0].agents = rows[0].done = 10000;
    rows[0].makespan_s = 4.2e5;
    rows[1].seed = 100000;
    rows[1].makespan_s = 0;
    struct text text = table_of(rows, 2);
    text_has(&text, "seed");
    text_has(&text, "\nstagger        7  floor held\n");
    text_has(&text, "\nstagger   100000  floor held\n");
    assert_true(longest_line(&text) <= 100);
    free(text.bytes);
    text = table_of(rows, 0);
    assert_string_equal(text.bytes, "");
    free(text.bytes);
}

static void test_table_violations(void **state)
{
    (void)state;
    struct result row = report_good_row();
    report_violate(&row, 23);
    struct text text = table_of(&row, 1);
    text_has(&text, "\nstagger: 23 violations of invariants\n");
    text_has(&text, "\n  I1 at height 100, validator 0: live 0 < floor\n");
    text_has(&text, "\n  I1 at height 101: live 1 < floor\n");
    text_has(&text, "\n  and 3 more\n");
    assert_int_equal(text_count(&text, "\n  I1 at"), VIOLATIONS_KEPT);
    free(text.bytes);
    report_violate(&row, 1);
    text = table_of(&row, 1);
    text_has(&text, "\nstagger: 1 violation of invariants\n");
    text_lacks(&text, "more");
    free(text.bytes);
}

/* --- the progress line --- */

static void test_progress_line(void **state)
{
    (void)state;
    char line[PROGRESS_LINE_MAX];
    struct progress_state s = {"replay", "block 77", 50, 200, 12345, 100};
    progress_line(line, &s);
    assert_string_equal(
        line, "replay [#######-----------------------]  25%  12s, about 37s left  block 77");
    s.columns = 20;
    assert_int_equal(progress_line(line, &s), 19);
    assert_string_equal(line, "replay [#######----");
    s = (struct progress_state){"x", "a\n\x1B\xC3\xA9", 900, 200, 0, 80};
    progress_line(line, &s);
    assert_string_equal(line, "x [##############################] 100%  0s  a????");
    s = (struct progress_state){"reading", NULL, 7, 0, 61000, 80};
    progress_line(line, &s);
    assert_string_equal(line, "reading  1m01s");
    char text[1000];
    memset(text, 'y', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    s = (struct progress_state){text, text, UINT64_MAX / 2, UINT64_MAX, INT64_MAX / 2, 10000};
    assert_int_equal(progress_line(line, &s), PROGRESS_LINE_MAX - 1);
}

/* Lets standard error be another file; returns what it was. */
static int stderr_to(int file)
{
    fflush(stderr);
    int before = dup(STDERR_FILENO);
    assert_true(before >= 0 && file >= 0);
    assert_true(dup2(file, STDERR_FILENO) >= 0);
    return before;
}

static void stderr_back(int before)
{
    fflush(stderr);
    assert_true(dup2(before, STDERR_FILENO) >= 0);
    close(before);
}

static void test_progress_unseen(void **state)
{
    (void)state;
    int null = open("/dev/null", O_WRONLY);
    int before = stderr_to(null);
    struct progress *progress = progress_create("x", 10);
    stderr_back(before);
    close(null);
    assert_null(progress);
    progress_step(progress, 5, "nothing");
    progress_end(&progress);
    assert_null(progress);
}

static void test_progress_on_terminal(void **state)
{
    (void)state;
    int master = posix_openpt(O_RDWR | O_NOCTTY);
    if (master < 0 || grantpt(master) != 0 || unlockpt(master) != 0) {
        skip();
    }
    int terminal = open(ptsname(master), O_RDWR | O_NOCTTY);
    int before = stderr_to(terminal);
    struct progress *progress = progress_create("replay", 1000);
    bool made = progress != NULL;
    for (uint64_t i = 0; i < 1000; i++) {
        progress_step(progress, i, "work");
    }
    progress_end(&progress);
    stderr_back(before);
    assert_true(made);
    assert_null(progress);
    close(terminal); /* so that reading ends */
    char shown[4096];
    size_t size = 0;
    for (ssize_t got; (got = read(master, shown + size, sizeof shown - 1 - size)) > 0;) {
        size += (size_t)got;
    }
    assert_true(size > 4);
    shown[size] = '\0';
    struct text text = {shown, size};
    text_has(&text, "\r\033[Kreplay [---");
    assert_true(text_count(&text, "replay") <= 3); /* a thousand steps take far less than 0.3 s */
    assert_string_equal(shown + size - 4, "\r\033[K");
    close(master);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_duration),
        cmocka_unit_test(test_clock_and_number),
        cmocka_unit_test(test_fixed),
        cmocka_unit_test(test_json_row),
        cmocka_unit_test(test_json_worst_row),
        cmocka_unit_test(test_json_string),
        cmocka_unit_test(test_summary),
        cmocka_unit_test(test_summary_of_nothing),
        cmocka_unit_test(test_jail_window),
        cmocka_unit_test(test_verdict),
        cmocka_unit_test(test_table),
        cmocka_unit_test(test_table_of_seeds),
        cmocka_unit_test(test_table_violations),
        cmocka_unit_test(test_progress_line),
        cmocka_unit_test(test_progress_unseen),
        cmocka_unit_test(test_progress_on_terminal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
