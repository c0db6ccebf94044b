/* Tests what the web page receives: patches add up to the state, and the last day's history keeps
 * its worst moments however long it gets. Also tests the formats of the metrics. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/web/page_state.h"
#include "node/web/day_chart.h"
#include "node/web/metrics.h"

/* --- the board --- */

static json_t *parse_json_state(const char *text)
{
    json_t *state = json_loads(text, 0, NULL);
    assert_non_null(state);
    return state;
}

/* Applies a JSON merge patch (RFC 7396), as the page does. */
static void apply_merge_patch(json_t *into, json_t *patch)
{
    const char *key;
    json_t *value;
    json_object_foreach(patch, key, value)
    {
        json_t *old = json_object_get(into, key);
        if (json_is_null(value)) {
            json_object_del(into, key);
        } else if (json_is_object(value) && json_is_object(old)) {
            apply_merge_patch(old, value);
        } else {
            json_object_set_new(into, key, json_deep_copy(value));
        }
    }
}

/* Takes the next server-sent event after *mark and applies it to a client's copy of the state.
 * Returns false if there is none. */
static bool receive_board_event(struct page_state *board, uint64_t *mark, json_t **page)
{
    char *event = page_state_next_event(board, mark);
    if (!event)
        return false;
    json_t *data =
        json_loads(strstr(event, "data: ") + strlen("data: "), JSON_DISABLE_EOF_CHECK, NULL);
    assert_non_null(data);
    assert_string_equal(event + strlen(event) - 2, "\n\n");
    if (strncmp(event, "event: whole\n", strlen("event: whole\n")) == 0) {
        json_decref(*page);
        *page = json_incref(data);
    } else {
        apply_merge_patch(*page, data);
    }
    json_decref(data);
    free(event);
    return true;
}

static void test_patches_add_up(void **unused)
{
    static const char *const states[] = {
        "{\"head\":{\"height\":1,\"live\":4},\"out\":{},\"names\":{\"0\":[\"a\"]}}",
        "{\"head\":{\"height\":2,\"live\":4},\"out\":{},\"names\":{\"0\":[\"a\"]}}",
        "{\"head\":{\"height\":3},\"out\":{\"0\":{\"since\":3}},\"names\":{\"0\":[\"b\",\"c\"]}}",
        "{\"head\":{\"height\":3},\"out\":{\"0\":{}},\"plan\":{\"name\":\"<b>\\\"'\"}}",
        "{\"head\":7,\"out\":{\"1\":{\"since\":4}}}",
        "{\"head\":{\"height\":9},\"out\":{}}",
    };
    struct page_state *board = page_state_create();
    json_t *quick = NULL, *slow = NULL;
    uint64_t quick_mark = 0, slow_mark = 0;
    (void)unused;
    for (int round = 0; round < 3 * PAGE_STATE_PATCHES_KEPT; round++) {
        json_t *state = parse_json_state(states[(size_t)round % (sizeof states / sizeof *states)]);
        assert_true(page_state_publish(board, json_incref(state), NULL));
        assert_false(page_state_publish(board, json_deep_copy(state), NULL));
        while (receive_board_event(board, &quick_mark, &quick))
            ;
        assert_true(json_equal(quick, state));
        if (round % 7 == 0 || round == 2 * PAGE_STATE_PATCHES_KEPT + 3) {
            while (receive_board_event(board, &slow_mark, &slow))
                ;
            assert_true(json_equal(slow, state));
        }
        json_decref(state);
    }
    json_decref(quick);
    json_decref(slow);
    page_state_destroy(&board);
}

/* --- the last day --- */

/* The history of 10,000 blocks is thinned out, but keeps the lowest number of live validators and
 * the time without blocks. */
static void test_day_keeps_the_worst(void **unused)
{
    struct day_chart day;
    int64_t least = INT64_MAX, still = 0;
    (void)unused;
    day_chart_init(&day);
    for (uint64_t h = 1; h <= 10000; h++) {
        struct day_chart_block block = {.time = {(int64_t)h * 6000 + (h > 5000 ? 600000 : 0)},
                                        .height = {h},
                                        .live = h == 7777 ? 3 : 90 + (int64_t)(h % 7),
                                        .floor = 67,
                                        .members = 100};
        day_chart_add_block(&day, &block, 5000);
        day_chart_add_block(&day, &block, 5000); /* read again */
    }
    assert_in_range(day.count, DAY_CHART_POINTS_MAX / 4, DAY_CHART_POINTS_MAX);
    for (uint32_t i = 0; i < day.count; i++) {
        least = day.points[i].worst.live < least ? day.points[i].worst.live : least;
        still += day.points[i].stalled_ms;
        assert_true(i == 0 || day.points[i - 1].worst.time.ms < day.points[i].worst.time.ms);
    }
    assert_int_equal(least, 3);
    assert_int_equal(still, 606000);
}

/* A chain that stops before each block fills the chart with points that cannot be merged. */
static void test_day_of_stalls_has_room(void **unused)
{
    struct day_chart day;
    (void)unused;
    day_chart_init(&day);
    day.pace_ms = 1000;
    for (uint64_t h = 1; h <= 1000; h++)
        day_chart_add_block(
            &day, &(struct day_chart_block){.time = {(int64_t)h * 60000}, .height = {h}}, 5000);
    assert_in_range(day.count, DAY_CHART_POINTS_MAX / 2, DAY_CHART_POINTS_MAX);
    assert_in_range(day.width_ms, 1000, DAY_MS / 24);
    assert_int_equal(day.points[day.count - 1].stalled_ms, 60000);
}

/* Blocks that came without being read are no stop of the chain, and no flat line either. */
static void test_day_marks_what_was_not_read(void **unused)
{
    static const struct day_chart_block blocks[] = {{.time = {1000}, .height = {1}},
                                                    {.time = {2000}, .height = {2}},
                                                    {.time = {4000}, .height = {4}},
                                                    {.time = {900000}, .height = {900}}};
    struct day_chart day;
    (void)unused;
    day_chart_init(&day);
    for (size_t i = 0; i < sizeof blocks / sizeof *blocks; i++)
        day_chart_add_block(&day, &blocks[i], 5000);
    assert_int_equal(day.points[2].unseen_ms, 0);
    assert_int_equal(day.points[3].unseen_ms, 896000);
    assert_int_equal(day.points[3].stalled_ms, 0);
}

/* --- metrics --- */

/* Asserts that this Accept header gets metrics whose content type starts with `type`. */
static void assert_content_type(const char *accept, const char *type)
{
    struct metrics *metrics = metrics_begin(accept);
    assert_non_null(metrics);
    assert_memory_equal(metrics_get_content_type(metrics), type, strlen(type));
    free(metrics_end(&metrics));
}

static void test_metrics_format_and_escaping(void **unused)
{
    (void)unused;
    assert_content_type(NULL, "text/plain");
    assert_content_type("*/*", "text/plain");
    assert_content_type("Application/OpenMetrics-Text; version=1.0.0, text/plain;q=0.5",
                        "application/open");
    assert_content_type("text/plain, application/openmetrics-text;q=0.2", "text/plain");
    assert_content_type("application/openmetrics-text;q=0", "text/plain");
    struct metrics *metrics = metrics_begin(NULL);
    metrics_begin_family(metrics, "a", METRIC_INFO, "b");
    metrics_write_sample(metrics, "c", "\"\\\n\xff", 1);
    char *text = metrics_end(&metrics);
    assert_string_equal(
        text, "# HELP a_info b\n# TYPE a_info gauge\na_info{c=\"\\\"\\\\\\n\xef\xbf\xbd\"} 1\n");
    free(text);
}

/* Parts of the state come from `status --json`, which has null for what is not known. */
static void test_null_is_left_out(void **state)
{
    struct page_state *board = page_state_create();
    json_t *page = NULL, *expected = parse_json_state("{\"upgrade\":{\"rollback\":{\"b\":1}}}");
    uint64_t mark = 0;
    (void)state;
    (void)page_state_publish(
        board, parse_json_state("{\"upgrade\":{\"rollback\":{\"a\":2,\"b\":null}},\"trial\":null}"),
        NULL);
    assert_true(receive_board_event(board, &mark, &page));
    (void)page_state_publish(
        board, parse_json_state("{\"upgrade\":{\"rollback\":{\"a\":null,\"b\":1}}}"), NULL);
    assert_true(receive_board_event(board, &mark, &page));
    assert_true(json_equal(page, expected));
    json_decref(expected);
    json_decref(page);
    page_state_destroy(&board);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_patches_add_up),
        cmocka_unit_test(test_null_is_left_out),
        cmocka_unit_test(test_day_keeps_the_worst),
        cmocka_unit_test(test_day_of_stalls_has_room),
        cmocka_unit_test(test_day_marks_what_was_not_read),
        cmocka_unit_test(test_metrics_format_and_escaping),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
