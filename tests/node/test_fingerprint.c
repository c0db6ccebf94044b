/* A version is its content: a copy is the same version, and a different library makes a new one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/backup/fingerprint.h"

#define FOLDER "/tmp/stagger-fingerprint-XXXXXX"
#define SOURCE_FILES 100
#define LARGE_BYTES ((off_t)200 << 20)

static const char *const folders[] = {"old", "old/bin", "new", "new/bin"};
static const char *const files[] = {"old/bin/appd", "old/libvm.so", "new/bin/appd",
                                    "new/libvm.so", "new/bin/real", "new/notes"};
static char folder[sizeof FOLDER];

static int create_folders(void **state)
{
    (void)state;
    memcpy(folder, FOLDER, sizeof folder);
    assert_non_null(mkdtemp(folder));
    assert_int_equal(chdir(folder), 0);
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        assert_int_equal(mkdir(folders[i], 0700), 0);
    return 0;
}

static int remove_folders(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        (void)unlink(files[i]);
    for (size_t i = sizeof folders / sizeof *folders; i-- > 0;)
        (void)rmdir(folders[i]);
    return rmdir(folder);
}

static void write_at(const char *path, off_t offset, const char *text, mode_t mode)
{
    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, mode);
    assert_int_equal(pwrite(file, text, strlen(text), offset), strlen(text));
    close(file);
}

static bool are_versions_equal(void)
{
    uint64_t old = fingerprint_read_version("old/bin/appd");
    assert_int_not_equal(old, 0);
    return old == fingerprint_read_version("new/bin/appd");
}

static void libraries_count_and_notes_do_not(void **state)
{
    (void)state;
    write_at("old/bin/appd", 0, "\177ELF", 0700);
    write_at("old/libvm.so", 0, "one", 0600);
    assert_int_equal(fingerprint_read_version("new/bin/appd"), 0);
    write_at("new/bin/appd", 0, "\177ELF", 0700);
    write_at("new/libvm.so", 0, "one", 0600);
    write_at("new/notes", 0, "a copy", 0600);
    assert_true(are_versions_equal());
    write_at("new/libvm.so", 0, "a second one", 0600);
    assert_false(are_versions_equal());
}

static void a_script_counts_with_the_programs_next_to_it(void **state)
{
    (void)state;
    write_at("old/bin/appd", 0, "#!/bin/sh", 0700);
    write_at("new/bin/appd", 0, "#!/bin/sh", 0700);
    assert_true(are_versions_equal());
    write_at("new/bin/real", 0, "\177ELF", 0700);
    assert_false(are_versions_equal());
}

static void a_change_in_a_large_folder_counts_at_once(void **state)
{
    char path[32];
    (void)state;
    write_at("old/bin/appd", 0, "\177ELF", 0700);
    write_at("old/libvm.so", 0, "one", 0600);
    write_at("new/bin/appd", 0, "\177ELF", 0700);
    write_at("new/libvm.so", 0, "one", 0600);
    for (int i = 0; i < SOURCE_FILES; i++) {
        snprintf(path, sizeof path, "new/%d.go", i);
        write_at(path, 0, "package main", 0600);
    }
    assert_true(are_versions_equal());
    assert_true(are_versions_equal());
    write_at("new/libvm.so", 0, "a second one", 0600);
    assert_false(are_versions_equal());
    write_at("old/libvm.so", 0, "a second one", 0600);
    assert_true(are_versions_equal());
    assert_int_equal(unlink("new/libvm.so"), 0);
    assert_false(are_versions_equal());
    for (int i = 0; i < SOURCE_FILES; i++) {
        snprintf(path, sizeof path, "new/%d.go", i);
        assert_int_equal(unlink(path), 0);
    }
}

static void large_files_of_one_size_are_told_apart(void **state)
{
    (void)state;
    write_at("old/bin/appd", LARGE_BYTES, "1", 0700);
    write_at("new/bin/appd", LARGE_BYTES, "2", 0700);
    write_at("new/bin/real", LARGE_BYTES, "1", 0700);
    assert_false(are_versions_equal());
    assert_true(fingerprint_read_file("old/bin/appd") == fingerprint_read_file("new/bin/real"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, create_folders, remove_folders)
    const struct CMUnitTest tests[] = {TEST(libraries_count_and_notes_do_not),
                                       TEST(a_script_counts_with_the_programs_next_to_it),
                                       TEST(a_change_in_a_large_folder_counts_at_once),
                                       TEST(large_files_of_one_size_are_told_apart)};
#undef TEST
    return cmocka_run_group_tests_name("fingerprint", tests, NULL, NULL);
}
