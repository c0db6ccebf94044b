/* The data that a result page gets. What its script makes of them is looked at by tests/scenarios/test_sim_page.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "sim/report/answer.h"
#include "tests/sim/report_text.h"

#define COUNT 5

struct page_world { /* a run of some validators that go one after another */
    struct genesis_record records[COUNT];
    struct report_point points[COUNT];
    struct report_bar bars[COUNT];
    struct result rows[2];
    struct report report;
};

static struct page_world world_make(void)
{
    static const char *const names[COUNT] = {"</script><script>alert(1)</script>", "<!-- <script>",
                                             "\xFF\" \\", "\xE4\xB8\x96", ""};
    struct page_world w = {.rows = {report_good_row(), report_good_row()}};
    for (uint32_t i = 0; i < COUNT; i++) {
        snprintf(w.records[i].moniker, GENESIS_MONIKER_MAX, "%s", names[i]);
        w.records[i].power = i + 1;
        w.records[i].status = i == 3 ? STATUS_JAILED : STATUS_ACTIVE;
        w.points[i] = (struct report_point){900 + i, 1000000 + 6000 * i, 90, i ? 67 : 0, 90};
        w.bars[i] =
            (struct report_bar){i, BAR_DOWN, 1000000 + 6000 * i, i < 4 ? 1360000 : INT64_MAX};
    }
    w.report = (struct report){.chain_id = "<chain>",
                               .command = "stagger sim '<x>'",
                               .record_count = COUNT,
                               .row_count = 1,
                               .history = {.point_count = COUNT, .bar_count = COUNT}};
    return w;
}

static struct text page_of(struct page_world *w)
{
    struct text text;
    FILE *out = text_open(&text);
    w->report.records = w->records;
    w->report.history.points = w->points;
    w->report.history.bars = w->bars;
    w->report.rows = w->rows;
    report_html(out, &w->report);
    text_close(out);
    return text;
}

static void test_names_stay_in_their_place(void **state)
{
    (void)state;
    struct page_world w = world_make();
    struct text text = page_of(&w);
    text_has(&text,
             "\"names\":[\"\\u003c/script>\\u003cscript>alert(1)\\u003c/script>\",\"\\u003c!-- "
             "\\u003cscript>\",\"\xEF\xBF\xBD\\\" \\\\\",\"\xE4\xB8\x96\",\"\"]");
    text_has(&text, "\"chain_id\":\"\\u003cchain>\"");
    text_has(&text, "stagger sim '\\u003cx>'");
    assert_int_equal(text_count(&text, "<script"), 2); /* the data, and what draws them */
    assert_int_equal(text_count(&text, "</script>"), 2);
    free(text.bytes);
}

static void test_numbers(void **state)
{
    (void)state;
    struct page_world w = world_make();
    w.rows[0].seed = UINT64_MAX; /* more than a script can count */
    struct text text = page_of(&w);
    text_has(&text, "\"powers\":[1,2,3,0,5]"); /* the jailed one has none */
    text_has(&text, "\"begin_ms\":1000000,\"points\":[[900,0,90,0,90],[1,6000,90,67,90],");
    text_has(&text, "\"bars\":[[0,1,0,360000],");
    text_has(&text, "[4,1,24000,null]]");
    text_has(&text, "\"seed\":\"18446744073709551615\"");
    text_has(&text, "\"verdicts\":[\"floor held\"]");
    text_has(&text, "\"summaries\":[]}");
    text_lacks(&text, "0.0123"); /* wall_s differs from run to run */
    struct text again = page_of(&w);
    assert_string_equal(text.bytes, again.bytes);
    free(again.bytes);
    free(text.bytes);
}

static void test_one_run_after_another(void **state)
{
    (void)state;
    struct page_world w = world_make(), second = world_make();
    const struct summary summary = {.runs = 3,
                                    .spreads = {[SPREAD_WALL] = {.min = 1, .median = 2, .max = 3}}};
    second.report.source = "the second";
    free(page_of(&second).bytes); /* its parts are in place now */
    w.report.then = &second.report;
    w.report.answer = &(struct answer){.summaries = &summary, .count = 1};
    struct text text = page_of(&w);
    text_has(&text, "\"source\":\"the second\"");
    text_has(&text, "\"summaries\":[{\"summary\":true,\"runs\":3,");
    text_has(&text, "\"wall_s\":{\"min\":null,\"median\":null,\"max\":null}");
    assert_int_equal(text_count(&text, "\"begin_ms\""), 2);
    free(text.bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names_stay_in_their_place),
        cmocka_unit_test(test_numbers),
        cmocka_unit_test(test_one_run_after_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
