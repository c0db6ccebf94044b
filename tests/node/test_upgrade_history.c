/* Tests the history of upgrades: each has one entry however often it is written, and nothing in the
 * file is lost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/upgrade/history.h"

struct history_paths {
    char dir[40], file[80], aside[100];
};

static int create_folder(void **state)
{
    struct history_paths *paths = calloc(1, sizeof *paths);
    snprintf(paths->dir, sizeof paths->dir, "/tmp/stagger-history-XXXXXX");
    assert_non_null(mkdtemp(paths->dir));
    snprintf(paths->file, sizeof paths->file, "%s/" HISTORY_NAME, paths->dir);
    snprintf(paths->aside, sizeof paths->aside, "%s.damaged", paths->file);
    *state = paths;
    return 0;
}

static int remove_folder(void **state)
{
    struct history_paths *paths = *state;
    (void)unlink(paths->file);
    (void)unlink(paths->aside);
    assert_int_equal(rmdir(paths->dir), 0);
    free(paths);
    return 0;
}

/* Writes an upgrade's entry to the history. `time` and `verdict` can be NULL. */
static void record_upgrade(const struct history_paths *paths, const char *name, const char *time,
                           int height, const char *verdict)
{
    struct fault fault;
    json_t *entry = json_pack("{s:s, s:s?, s:i, s:s?}", "name", name, "time", time, "height",
                              height, "verdict", verdict);
    assert_non_null(entry);
    assert_true(history_put(paths->dir, entry, &fault));
}

/* Returns the history's entries as a JSON array, which the caller releases. */
static json_t *read_history(const struct history_paths *paths)
{
    struct fault fault;
    json_t *list = history_read(paths->dir, &fault);
    assert_non_null(list);
    return list;
}

static void write_history_file(const struct history_paths *paths, const char *text)
{
    FILE *file = fopen(paths->file, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
    assert_int_equal(chmod(paths->file, 0600), 0);
}

/* Returns the verdict of entry i, or NULL if it has none. */
static const char *get_verdict(const json_t *list, size_t i)
{
    return json_string_value(json_object_get(json_array_get(list, i), "verdict"));
}

static void test_verdict_updates_entry_of_same_plan(void **state)
{
    record_upgrade(*state, "v2", "2026-12-24T18:00:00Z", 0, NULL);
    record_upgrade(*state, "v2", "2026-12-31T18:00:00Z", 0, NULL); /* the name is used again */
    record_upgrade(*state, "v3", NULL, 51, NULL);
    record_upgrade(*state, "v3", NULL, 60, NULL);
    record_upgrade(*state, "v2", "2026-12-24T18:00:00Z", 500, "fail");
    for (int i = 0; i < 2; i++) /* as after a crash */
        record_upgrade(*state, "v3", NULL, 51, "pass");
    json_t *list = read_history(*state);
    assert_int_equal(json_array_size(list), 4);
    assert_string_equal(get_verdict(list, 0), "fail");
    assert_null(get_verdict(list, 1));
    assert_string_equal(get_verdict(list, 2), "pass");
    assert_null(get_verdict(list, 3));
    json_decref(list);
}

static void test_cancellation_applies_to_name_and_height(void **state)
{
    const struct history_paths *paths = *state;
    assert_false(history_was_cancelled(paths->dir, "v3", 51));
    record_upgrade(paths, "v3", NULL, 51, NULL);
    assert_false(history_was_cancelled(paths->dir, "v3", 51));
    record_upgrade(paths, "v3", NULL, 51, "off");
    record_upgrade(paths, "v3", NULL, 60, NULL); /* postponed */
    assert_true(history_was_cancelled(paths->dir, "v3", 51));
    assert_false(history_was_cancelled(paths->dir, "v3", 60));
    assert_false(history_was_cancelled(paths->dir, "v4", 51));
    record_upgrade(paths, "v3", NULL, 51, NULL); /* and scheduled again */
    assert_false(history_was_cancelled(paths->dir, "v3", 51));
}

/* Writes an entry for a successful upgrade of this kind, from the version `from` to `name`. */
static void record_passed_upgrade(const struct history_paths *paths, const char *name, int height,
                                  const char *from, const char *kind)
{
    struct fault fault;
    assert_true(
        history_put(paths->dir,
                    json_pack("{s:s, s:n, s:i, s:s, s:s, s:s}", "name", name, "time", "height",
                              height, "from", from, "kind", kind, "verdict", "pass"),
                    &fault));
}

static void test_versions_replaced_at_a_height_are_past(void **state)
{
    const struct history_paths *paths = *state;
    struct height_plan since;
    record_passed_upgrade(paths, "v2", 51, "v1", "height");
    record_passed_upgrade(paths, "v3", 70, "v2", "height");
    record_passed_upgrade(paths, "v3.1", 80, "v3", "rolling");
    assert_true(history_is_version_obsolete(paths->dir, "v1", &since));
    assert_string_equal(since.name, "v2");
    assert_true(history_is_version_obsolete(paths->dir, "v2", &since));
    assert_string_equal(since.name, "v3");
    assert_false(history_is_version_obsolete(paths->dir, "v3", &since));
    assert_false(history_is_version_obsolete(paths->dir, "v2.0.1", &since));
    record_passed_upgrade(paths, "v1", 90, "v3", "height"); /* and back by a plan */
    assert_false(history_is_version_obsolete(paths->dir, "v1", &since));
}

static void test_reported_version_is_compared_with_the_plan(void **state)
{
    static const struct {
        const char *name, *version, *reported;
        enum history_match match;
    } rows[] = {
        {"v0.4.14", "", "0.4.14", HISTORY_SAME_VERSION},
        {"upgrade-2", "0.4.14", "v0.4.14", HISTORY_SAME_VERSION},
        {"v0.4.13", "", "v0.4.14", HISTORY_OTHER_VERSION},
        {"upgrade-2", "v0.4.13", "v0.4.14", HISTORY_OTHER_VERSION},
        {"upgrade-2", "1a2b3c", "v0.4.14", HISTORY_NO_VERSION},
        {"v0.4.14", "", "", HISTORY_NO_VERSION},
    };
    static struct query_plan plan = {.resource_count = 1};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        snprintf(plan.name, sizeof plan.name, "%s", rows[i].name);
        snprintf(plan.resources[0].version, sizeof plan.resources[0].version, "%s",
                 rows[i].version);
        assert_int_equal(history_match_version(&plan, rows[i].reported), rows[i].match);
    }
}

static void test_unknown_fields_are_kept(void **state)
{
    write_history_file(
        *state,
        "{\"version\":1,\"more\":1,\"upgrades\":[{\"name\":\"v2\",\"time\":\"t\",\"new\":7}]}");
    record_upgrade(*state, "v2", "t", 5, "pass");
    json_t *list = read_history(*state);
    assert_int_equal(json_integer_value(json_object_get(json_array_get(list, 0), "new")), 7);
    assert_string_equal(get_verdict(list, 0), "pass");
    json_decref(list);
}

static void test_damaged_file_is_moved_aside(void **state)
{
    static const char *const texts[] = {"", "{", "[]", "{\"version\":1}",
                                        "{\"version\":1,\"upgrades\":[7]}"};
    const struct history_paths *paths = *state;
    struct fault fault;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        write_history_file(paths, texts[i]);
        assert_null(history_read(paths->dir, &fault));
        assert_non_null(strstr(fault.text, HISTORY_NAME));
        record_upgrade(paths, "v2", "t", 5, NULL);
        json_t *list = read_history(paths);
        assert_int_equal(json_array_size(list), 1);
        assert_int_equal(access(paths->aside, F_OK), 0);
        json_decref(list);
    }
}

static void test_folder_open_to_others_is_refused(void **state)
{
    const struct history_paths *paths = *state;
    struct fault fault;
    record_upgrade(paths, "v2", "t", 5, NULL);
    assert_int_equal(chmod(paths->dir, 0755), 0);
    assert_null(history_read(paths->dir, &fault));
    const char *named = strstr(fault.text, paths->dir);
    assert_ptr_equal(named, fault.text);
    const char *command = strstr(fault.text, "`chmod 700 ");
    assert_non_null(command);
    const char *named_again = strstr(named + 1, paths->dir);
    assert_true(!named_again || named_again > command); /* only where it is typed */
}

static void test_file_of_newer_version_is_not_overwritten(void **state)
{
    const struct history_paths *paths = *state;
    struct fault fault;
    write_history_file(paths, "{\"version\":2,\"upgrades\":{}}");
    assert_false(history_put(paths->dir, json_pack("{s:s}", "name", "v2"), &fault));
    assert_non_null(strstr(fault.text, "newer"));
    assert_int_not_equal(access(paths->aside, F_OK), 0);
}

static void test_oldest_entry_is_dropped_at_limit(void **state)
{
    json_t *file = json_pack("{s:i, s:[]}", "version", 1, "upgrades");
    for (int i = 0; i < HISTORY_MAX; i++)
        (void)json_array_append_new(json_object_get(file, "upgrades"),
                                    json_pack("{s:s, s:i}", "name", "v", "height", i));
    char *text = json_dumps(file, 0);
    write_history_file(*state, text);
    record_upgrade(*state, "v", NULL, HISTORY_MAX, "pass");
    json_t *list = read_history(*state);
    assert_int_equal(json_array_size(list), HISTORY_MAX);
    assert_int_equal(json_integer_value(json_object_get(json_array_get(list, 0), "height")), 1);
    json_decref(list);
    json_decref(file);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_verdict_updates_entry_of_same_plan, create_folder,
                                        remove_folder),
        cmocka_unit_test_setup_teardown(test_cancellation_applies_to_name_and_height, create_folder,
                                        remove_folder),
        cmocka_unit_test_setup_teardown(test_versions_replaced_at_a_height_are_past, create_folder,
                                        remove_folder),
        cmocka_unit_test(test_reported_version_is_compared_with_the_plan),
        cmocka_unit_test_setup_teardown(test_unknown_fields_are_kept, create_folder, remove_folder),
        cmocka_unit_test_setup_teardown(test_damaged_file_is_moved_aside, create_folder,
                                        remove_folder),
        cmocka_unit_test_setup_teardown(test_folder_open_to_others_is_refused, create_folder,
                                        remove_folder),
        cmocka_unit_test_setup_teardown(test_file_of_newer_version_is_not_overwritten,
                                        create_folder, remove_folder),
        cmocka_unit_test_setup_teardown(test_oldest_entry_is_dropped_at_limit, create_folder,
                                        remove_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
