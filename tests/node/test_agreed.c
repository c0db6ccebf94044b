/* Tests the rules of an upgrade at an agreed height, its record, and the edit of app.toml. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/file.h"
#include "node/home/halt_settings.h"
#include "node/upgrade/agreed_record.h"
#include "proto/base/input.h"
#include "proto/query/halt.h"

#define H 100
#define PID 7

static const struct height_plan plan = {"v2", H};
static char home[] = "/tmp/stagger-agreed-XXXXXX", config[64], settings[80];

/* Returns the record of a plan whose height has been written, and that the node has not read. */
static struct agreed_record make_written(enum agreed_sdk sdk)
{
    struct agreed_record record = {.sdk = sdk};
    agreed_set_plan(&record, &plan, false);
    agreed_note_edit(&record, H, PID);
    return record;
}

static struct agreed_record make_armed(enum agreed_sdk sdk)
{
    struct agreed_record record = make_written(sdk);
    agreed_note_start(&record);
    agreed_note_no_report(&record);
    return record;
}

static enum agreed_stage judge_stage(struct agreed_record record, struct agreed_sight sight)
{
    agreed_judge_node(&record, &sight);
    return record.stage;
}

static struct agreed_sight see_answer(uint64_t stored, uint64_t applied, int64_t rests_ms)
{
    return (struct agreed_sight){
        .answers = true, .stored = stored, .applied = applied, .rests_ms = rests_ms};
}

static void test_a_run_that_anyone_can_have_started_counts_as_armed(void **)
{
    struct agreed_sight down = {.is_down = true, .is_run_unknown = true, .signed_to = H};
    struct agreed_record record = make_written(SDK_EXITS);
    assert_int_equal(judge_stage(record, down), AGREED_HALTED);
    down.signed_to = H + 1;
    assert_int_equal(judge_stage(record, down), AGREED_MISSED);

    down.signed_to = 0;
    down.is_run_unknown = false;
    agreed_judge_node(&record, &down);
    assert_int_equal(record.loaded, 0);
    down.is_run_unknown = true;
    agreed_judge_node(&record, &down);
    assert_int_equal(record.loaded, H); /* so its start needs evidence */
    assert_int_equal(record.stage, AGREED_PLANNED);
    assert_false(agreed_is_armed(&record));
    assert_true(agreed_owes_restart(&record, PID + 1));
}

static void test_armed_only_with_proof(void **state)
{
    struct agreed_record record = make_written(SDK_EXITS);
    (void)state;
    agreed_note_no_report(&record);
    assert_false(agreed_is_armed(&record));
    assert_true(agreed_owes_restart(&record, PID));
    agreed_note_start(&record);
    assert_false(agreed_is_armed(&record)); /* it might not come up */
    agreed_note_no_report(&record);
    assert_true(agreed_is_armed(&record));
    assert_false(agreed_owes_restart(&record, PID + 1));

    record = make_written(SDK_STAYS);
    agreed_note_report(&record, 0, PID);
    assert_int_equal(record.setting, SETTING_IS_EDITED);
    agreed_note_start(&record);
    agreed_note_report(&record, 0, PID + 1);
    assert_int_equal(record.setting, SETTING_IS_OVERRULED);
    assert_false(agreed_is_armed(&record));
    agreed_note_report(&record, H, PID + 2);
    assert_true(agreed_is_armed(&record) && record.setting == SETTING_IS_READ);
}

static void test_cancelling_owes_a_restart_unless_the_process_is_the_same(void **state)
{
    struct agreed_record record = make_written(SDK_EXITS);
    (void)state;
    agreed_cancel_plan(&record);
    agreed_note_edit(&record, agreed_find_wanted_height(&record), PID + 1);
    assert_false(agreed_owes_restart(&record, PID));
    assert_true(agreed_owes_restart(&record, PID + 1));
    assert_true(agreed_owes_restart(&record, 0));

    record = make_armed(SDK_EXITS);
    agreed_cancel_plan(&record);
    agreed_note_edit(&record, 0, PID);
    assert_true(agreed_is_armed(&record) && agreed_owes_restart(&record, PID));
    agreed_judge_node(&record, &(struct agreed_sight){.is_down = true, .signed_to = H});
    assert_int_equal(record.run, RUN_STUCK);
}

static void test_a_node_that_answers_has_halted_only_where_it_cannot_continue(void **state)
{
    const struct agreed_record stays = make_armed(SDK_STAYS), exits = make_armed(SDK_EXITS);
    struct agreed_sight logged = see_answer(H, H - 1, 0);
    (void)state;
    logged.logged = H;
    assert_int_equal(judge_stage(stays, see_answer(H - 1, H - 1, 600000)), AGREED_PLANNED);
    assert_int_equal(judge_stage(stays, see_answer(H, H - 1, 1000)), AGREED_PLANNED);
    assert_int_equal(judge_stage(stays, logged), AGREED_HALTED);
    assert_int_equal(judge_stage(stays, see_answer(H, H - 1, 10000)), AGREED_HALTED);
    assert_int_equal(judge_stage(exits, see_answer(H, H - 1, 10000)), AGREED_PLANNED);
    assert_int_equal(judge_stage(stays, see_answer(H, H, 0)), AGREED_PLANNED);
    assert_int_equal(judge_stage(stays, see_answer(H + 1, H, 0)), AGREED_HALTED);
    assert_int_equal(judge_stage(stays, see_answer(H + 1, H + 1, 0)), AGREED_MISSED);
    assert_int_equal(judge_stage(make_written(SDK_STAYS), see_answer(H + 1, H, 0)), AGREED_PLANNED);
    assert_int_equal(judge_stage(make_written(SDK_STAYS), see_answer(H, H, 10000)), AGREED_MISSED);
}

static void test_a_node_that_is_down_has_halted_only_at_the_height(void **state)
{
    const struct agreed_record stays = make_armed(SDK_STAYS), exits = make_armed(SDK_EXITS);
    const struct agreed_sight killed = {
        .is_down = true, .has_just_exited = true, .stored = H - 1, .signed_to = H - 1};
    const struct agreed_sight has_signed = {.is_down = true, .signed_to = H};
    struct agreed_sight sentry = {.is_down = true, .stored = H - 1};
    (void)state;
    assert_int_equal(judge_stage(exits, killed), AGREED_PLANNED);
    assert_int_equal(judge_stage(exits, has_signed), AGREED_HALTED);
    assert_int_equal(judge_stage(stays, has_signed), AGREED_PLANNED); /* a start does no harm */
    assert_int_equal(judge_stage(make_written(SDK_EXITS), has_signed), AGREED_MISSED);
    assert_int_equal(judge_stage(exits, sentry), AGREED_PLANNED);
    sentry.has_just_exited = true;
    assert_int_equal(judge_stage(exits, sentry), AGREED_HALTED);
    assert_int_equal(judge_stage(exits, (struct agreed_sight){.is_down = true, .logged = H}),
                     AGREED_HALTED);
    assert_int_equal(judge_stage(exits, (struct agreed_sight){.is_down = true, .logged = H - 5}),
                     AGREED_PLANNED);
}

static void test_the_record_is_read_as_it_was_saved(void **state)
{
    struct agreed_record record = make_armed(SDK_EXITS), read;
    struct fault fault;
    (void)state;
    strcpy(record.policy, "on-failure:3");
    record.run = RUN_CLEARED;
    record.cleared_ns = INT64_C(1) << 61;
    record.last = (struct announced_block){H - 50, INT64_C(1) << 41, 6000};
    assert_true(agreed_record_save(home, &record, &fault));
    assert_true(agreed_record_load(home, &read, &fault));
    assert_true(agreed_record_equals(&record, &read));
    assert_true(read.run == RUN_CLEARED && read.last.busy_ms == 6000);
    assert_true(file_save(home, "agreed.json", "{", 1, &fault));
    assert_false(agreed_record_load(home, &read, &fault));
    assert_true(agreed_record_save(home, &read, &fault));
    assert_true(agreed_record_load(home, &read, &fault) && read.stage == AGREED_NONE);
}

/* Reads a record of 0.9.0 with these further keys. */
static struct agreed_record load_flags(const char *keys)
{
    struct agreed_record record;
    struct fault fault;
    char text[300];
    snprintf(text, sizeof text,
             "{\"version\":1,\"name\":\"v2\",\"height\":100,\"stage\":\"planned\",%s}", keys);
    assert_true(file_save(home, "agreed.json", text, strlen(text), &fault));
    assert_true(agreed_record_load(home, &record, &fault));
    assert_true(file_remove(home, "agreed.json"));
    return record;
}

static void test_the_flags_of_earlier_releases_become_stages(void **)
{
    assert_int_equal(load_flags("\"is_stale\":false").setting, SETTING_IS_READ);
    assert_int_equal(load_flags("\"is_stale\":true").setting, SETTING_IS_EDITED);
    assert_int_equal(load_flags("\"has_restarted\":true").setting, SETTING_IS_LOADING);
    assert_int_equal(load_flags("\"is_stale\":true,\"is_overruled\":true").setting,
                     SETTING_IS_OVERRULED);
    assert_int_equal(load_flags("\"has_exited\":true,\"loaded\":100").run, RUN_OPEN);
    assert_int_equal(load_flags("\"is_stuck\":true,\"loaded\":90").run, RUN_STUCK);
    assert_int_equal(load_flags("\"is_stuck\":true,\"loaded\":100").run, RUN_HELD);
}

static void assert_edit(const char *before, uint64_t found, const char *after)
{
    char error[INPUT_ERROR_MAX], *text;
    struct fault fault;
    uint64_t height;
    size_t size;
    FILE *file = fopen(settings, "w");
    assert_true(file && fputs(before, file) >= 0 && fclose(file) == 0);
    assert_true(halt_settings_read_file(home, &height, &fault));
    assert_int_equal(height, found);
    assert_true(halt_settings_write_file(home, H, &fault));
    assert_true(input_file(settings, 1000, true, &text, &size, error));
    assert_string_equal(text, after);
    free(text);
}

static void test_only_the_value_in_app_toml_changes(void **state)
{
    (void)state;
    assert_edit("a = 1\nhalt-height = 0 # x\n[api]\n", 0, "a = 1\nhalt-height = 100 # x\n[api]\n");
    assert_edit("\"halt-height\"=\"1_000\"\r\nb = 2\r\n", 1000, "\"halt-height\"=100\r\nb = 2\r\n");
    assert_edit("# halt-height = 5\r\n", 0, "halt-height = 100\r\n# halt-height = 5\r\n");
    assert_edit("[wasm]\nhalt-height = 5", 0, "halt-height = 100\n[wasm]\nhalt-height = 5");
    assert_edit("\xef\xbb\xbf# x\n", 0, "\xef\xbb\xbfhalt-height = 100\n# x\n");
    assert_edit("\xef\xbb\xbfhalt-height = 3\n", 3, "\xef\xbb\xbfhalt-height = 100\n");
    assert_edit("halt_height = 5\n", 0, "halt-height = 100\nhalt_height = 5\n");
    assert_edit("", 0, "halt-height = 100\n");
}

static void test_the_line_of_a_halt_is_read_in_each_format(void **state)
{
    static const char *const lines[] = {
        "7:00AM INF halting node per configuration height=100 module=server time=0",
        "\x1b[32mINF\x1b[0m halting node per configuration \x1b[36mheight=\x1b[0m100 ",
        "{\"level\":\"info\",\"height\":100,\"message\":\"halting node per configuration\"}",
        ("ERR CONSENSUS FAILURE!!! err=\"failed to apply block; "
         "error halt per configuration height 100 time 0\"")};
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
        assert_int_equal(halt_settings_parse_log_line(lines[i]), H);
    assert_int_equal(halt_settings_parse_log_line("INF committed state height=100"), 0);
}

static void test_answers_of_each_sdk_are_told_apart(void **state)
{
    static const uint8_t old[] = {0x0a, 1, '0'}, recent[] = {0x12, 1, '0', 0x20, H};
    static const uint8_t early[] = "\x12\x09\x42\x07v0.50.2", late[] = "\x12\x0a\x42\x08v0.50.10";
    struct query_halt halt;
    (void)state;
    assert_true(query_halt_read(old, sizeof old, &halt, NULL) && !halt.is_recent);
    assert_true(query_halt_read(recent, sizeof recent, &halt, NULL) && halt.height == H);
    assert_true(query_halt_is_unreported(early, sizeof early - 1));
    assert_false(query_halt_is_unreported(late, sizeof late - 1));
}

static int create_home(void **state)
{
    (void)state;
    if (!mkdtemp(home))
        return -1;
    snprintf(config, sizeof config, "%s/config", home);
    snprintf(settings, sizeof settings, "%s/app.toml", config);
    return mkdir(config, 0700);
}

static int remove_home(void **state)
{
    (void)state;
    return unlink(settings) | rmdir(config) | rmdir(home);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_armed_only_with_proof),
        cmocka_unit_test(test_a_run_that_anyone_can_have_started_counts_as_armed),
        cmocka_unit_test(test_cancelling_owes_a_restart_unless_the_process_is_the_same),
        cmocka_unit_test(test_a_node_that_answers_has_halted_only_where_it_cannot_continue),
        cmocka_unit_test(test_a_node_that_is_down_has_halted_only_at_the_height),
        cmocka_unit_test(test_the_record_is_read_as_it_was_saved),
        cmocka_unit_test(test_the_flags_of_earlier_releases_become_stages),
        cmocka_unit_test(test_only_the_value_in_app_toml_changes),
        cmocka_unit_test(test_the_line_of_a_halt_is_read_in_each_format),
        cmocka_unit_test(test_answers_of_each_sdk_are_told_apart)};
    return cmocka_run_group_tests(tests, create_home, remove_home);
}
