/* Tells stories of versions and upgrades (coord/era.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/era.h"

enum { UNKNOWN, FIRST, PATCH, UPGRADED, NEVER_RUN };

static struct era_versions run_first_and_patch(void)
{
    struct era_versions versions = {0};
    assert_true(era_note_version(&versions, FIRST, 0));
    assert_true(era_note_version(&versions, PATCH, 0));
    assert_false(era_note_version(&versions, PATCH, 0));
    assert_false(era_has_ended_for(&versions, FIRST));
    return versions;
}

static void upgrade_ends_all_versions_before_it(void **state)
{
    (void)state;
    struct era_versions versions = run_first_and_patch();
    era_note_version(&versions, UPGRADED, 500);
    assert_true(era_has_ended_for(&versions, FIRST) && era_has_ended_for(&versions, PATCH));
    assert_false(era_has_ended_for(&versions, UPGRADED) || era_has_ended_for(&versions, NEVER_RUN));
    assert_false(era_has_ended_for(&versions, UNKNOWN));
}

static void skipped_upgrade_continues_the_era(void **state)
{
    (void)state;
    struct era_versions versions = run_first_and_patch();
    era_note_version(&versions, PATCH, 500);
    assert_false(era_has_ended_for(&versions, FIRST));
    assert_true(era_has_version(&versions, FIRST, 500));
}

static void full_list_forgets_its_oldest_version(void **state)
{
    (void)state;
    struct era_versions versions = run_first_and_patch();
    for (uint64_t i = 1; i < ERA_VERSIONS_MAX; i++)
        era_note_version(&versions, 100 + i, 500);
    assert_false(era_has_ended_for(&versions, FIRST));
    assert_true(era_has_ended_for(&versions, PATCH));
}

static void only_a_new_halt_repeats_an_upgrade(void **state)
{
    (void)state;
    int64_t past_ns = 1;
    const struct era_sight restored = {.is_past = true, .written_ns = 2},
                           exited = {.says_needed = true, .written_ns = 2},
                           halted = {.says_needed = true, .written_ns = 3};
    assert_false(era_is_upgrade_repeated(&past_ns, &restored));
    assert_false(era_is_upgrade_repeated(&past_ns, &exited));
    assert_true(era_is_upgrade_repeated(&past_ns, &halted));
}

static void version_that_contains_the_next_one_moves_on_alone(void **state)
{
    (void)state;
    struct era_versions versions = run_first_and_patch();
    versions.watch = (struct era_watch){.since = 100, .height = 499, .app_version = 8};
    assert_int_equal(era_take_header(&versions.watch, 0, 500, 9), 500);
    era_note_version(&versions, PATCH, 500);
    assert_true(era_has_ended_for(&versions, FIRST) && era_has_version(&versions, PATCH, 500));
}

static void renamed_version_keeps_its_era(void **state)
{
    (void)state;
    struct era_versions versions = run_first_and_patch();
    era_note_version(&versions, UPGRADED, 500);
    assert_true(era_rename_version(&versions, FIRST, NEVER_RUN));
    assert_true(era_has_ended_for(&versions, NEVER_RUN) && !era_knows_version(&versions, FIRST));
}

static void upgrade_before_the_first_look_begins_no_era(void **state)
{
    (void)state;
    struct era_watch watch = {0};
    assert_int_equal(era_take_header(&watch, 0, 499, 8), 0);
    assert_int_equal(era_take_header(&watch, 0, 500, 9), 0);
    assert_int_equal(era_take_signs(&watch, 0, &(struct era_signs){.asked = 500}), 0);
    assert_int_equal(era_take_signs(&watch, 0, &(struct era_signs){.head = 600, .asked = 500}), 0);
    assert_int_equal(era_take_signs(&watch, 0, &(struct era_signs){.head = 900, .asked = 700}),
                     700);
}

static void file_ahead_of_time_counts_only_with_its_version(void **state)
{
    (void)state;
    struct era_watch watch = {0};
    struct era_signs signs = {.head = 400, .asked = 500, .early_blocks = 10};
    assert_int_equal(era_take_signs(&watch, 0, &signs), 0);
    signs.head = 510;
    assert_int_equal(era_take_signs(&watch, 0, &signs), 0);
    signs.is_asked_installed = true;
    assert_int_equal(era_take_signs(&watch, 0, &signs), 500);
}

static void one_upgrade_begins_one_era(void **state)
{
    (void)state;
    const struct era_watch before = {.since = 100, .height = 499, .app_version = 8};
    const struct era_signs all = {.head = 510, .switching = 500, .signalled = 501, .asked = 500};
    struct era_watch watch = before;
    assert_int_equal(era_take_signs(&watch, 0, &all), 500);
    assert_int_equal(era_take_signs(&watch, 500, &all), 0);
    assert_int_equal(era_take_header(&watch, 500, 501, 9), 0);
    watch = before;
    assert_int_equal(era_take_header(&watch, 500, 9000, 9), 0); /* no agent has run in between */
    assert_int_equal(watch.executed, 500);
    assert_int_equal(era_take_header(&watch, 500, 20000, 10), 20000);
    assert_int_equal(
        era_take_signs(&watch, 20000, &(struct era_signs){.head = 20000, .asked = 15000}), 0);
    assert_int_equal(era_take_header(&watch, 20000, 499, 8), 0); /* older blocks are read again */
    assert_int_equal(era_take_header(&watch, 20000, 501, 9), 0);
    assert_int_equal(watch.executed, 20000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(upgrade_ends_all_versions_before_it),
        cmocka_unit_test(skipped_upgrade_continues_the_era),
        cmocka_unit_test(full_list_forgets_its_oldest_version),
        cmocka_unit_test(only_a_new_halt_repeats_an_upgrade),
        cmocka_unit_test(version_that_contains_the_next_one_moves_on_alone),
        cmocka_unit_test(renamed_version_keeps_its_era),
        cmocka_unit_test(upgrade_before_the_first_look_begins_no_era),
        cmocka_unit_test(file_ahead_of_time_counts_only_with_its_version),
        cmocka_unit_test(one_upgrade_begins_one_era)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
