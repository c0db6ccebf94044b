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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(upgrade_ends_all_versions_before_it),
                                       cmocka_unit_test(skipped_upgrade_continues_the_era),
                                       cmocka_unit_test(full_list_forgets_its_oldest_version),
                                       cmocka_unit_test(only_a_new_halt_repeats_an_upgrade)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
