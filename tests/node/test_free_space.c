/* Tests when a disk counts as filling up (node/home/free_space.h). */
#include "node/home/free_space.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Sizes are in MB. */
static bool is_filling(uint64_t size, uint64_t unused, uint64_t available, uint64_t free_inodes)
{
    const struct statvfs disk = {.f_frsize = 1000000,
                                 .f_blocks = size,
                                 .f_bfree = unused,
                                 .f_bavail = available,
                                 .f_files = 1000,
                                 .f_favail = free_inodes};
    struct free_space space;
    assert_true(free_space_judge_disk(&disk, &space));
    return space.limit_percent < 100;
}

static void limit_depends_on_size(void **state)
{
    (void)state;
    assert_false(is_filling(1000, 110, 110, 500));
    assert_true(is_filling(1000, 90, 90, 500));
    assert_false(is_filling(100000, 4100, 4100, 500));
    assert_true(is_filling(100000, 3900, 3900, 500));
    assert_false(is_filling(4000000, 130000, 130000, 500));
    assert_true(is_filling(4000000, 110000, 110000, 500));
    assert_true(is_filling(1000, 50, 0, 500));
}

static void reserved_blocks_do_not_count(void **state)
{
    (void)state;
    assert_false(is_filling(4000000, 3900000, 50000, 500));
}

static void inodes_count_if_there_are_any(void **state)
{
    struct statvfs disk = {.f_frsize = 4096, .f_blocks = 1000, .f_bfree = 500, .f_bavail = 500};
    struct free_space space;
    (void)state;
    assert_true(is_filling(1000, 500, 500, 20));
    assert_true(free_space_judge_disk(&disk, &space));
    assert_false(space.is_of_inodes);
    assert_int_equal(space.used_percent, 50);
    disk.f_blocks = 0;
    assert_false(free_space_judge_disk(&disk, &space));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(limit_depends_on_size),
                                       cmocka_unit_test(reserved_blocks_do_not_count),
                                       cmocka_unit_test(inodes_count_if_there_are_any)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
