/* Tests that a node which does not answer counts as working while its databases change
 * (node/runtime/node_progress.h). */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/runtime/node_progress.h"

static int64_t now_ms = 1000;

int64_t __wrap_zclock_mono(void);
int64_t __wrap_zclock_mono(void)
{
    return now_ms;
}

/* Sets the modification time of a file or folder, so that the test does not depend on the
 * resolution of the disk's clock. */
static void set_modification_time(const char *path, time_t second)
{
    const struct timespec times[2] = {{second, 0}, {second, 0}};
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void create_empty_file(const char *path)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fclose(file), 0);
}

/* Advances the clock past the interval between checks, and returns whether the node counts as
 * working. */
static bool is_working_after_interval(struct node_progress *works)
{
    now_ms += 6000;
    return node_progress_is_active(works, 0, ".");
}

static void only_database_changes_count_as_work(void **state)
{
    (void)state;
    struct node_progress works = {0};
    assert_true(node_progress_is_active(&works, 0, "."));
    assert_false(is_working_after_interval(&works));
    set_modification_time("data/application.db/000001.log", 2000); /* it writes to its log */
    assert_true(is_working_after_interval(&works));
    assert_false(is_working_after_interval(&works));
    set_modification_time("data/blockstore.db", 3000); /* it makes a file */
    assert_true(is_working_after_interval(&works));
    set_modification_time("data/application.db/LOCK", 4000);
    set_modification_time("data/cs.wal", 4000); /* consensus writes there even if it hangs */
    assert_false(is_working_after_interval(&works));
    now_ms += 100; /* between two checks the answer stays */
    set_modification_time("data/blockstore.db", 5000);
    assert_false(node_progress_is_active(&works, 0, "."));
}

static int lock_file(const char *path)
{
    int file = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(flock(file, LOCK_EX), 0);
    return file;
}

static void databases_in_db_dir_count_too(void **state)
{
    (void)state;
    struct node_progress works = {0};
    FILE *config = fopen("config/config.toml", "w");
    assert_non_null(config);
    assert_true(fputs("db_dir = \"disk\"\n", config) >= 0);
    assert_int_equal(fclose(config), 0);
    assert_true(node_progress_is_active(&works, 0, "."));
    assert_false(is_working_after_interval(&works));
    set_modification_time("disk/state.db", 9000);
    assert_true(is_working_after_interval(&works));
    int foreign = lock_file("disk/indexer/LOCK");
    assert_int_equal(node_progress_find_lock_holder("."), 0);
    int own = lock_file("disk/state.db/LOCK");
    assert_int_equal(node_progress_find_lock_holder("."), getpid());
    assert_int_equal(close(own) | close(foreign), 0);
}

static void node_without_home_shows_no_work(void **state)
{
    (void)state;
    struct node_progress works = {0};
    assert_true(node_progress_is_active(&works, 0, NULL));
    now_ms += 6000;
    assert_false(node_progress_is_active(&works, 0, NULL));
}

/* Creates a node's home with databases that were last changed long ago, and makes it the working
 * directory. */
static int make_home(void **state)
{
    static char folder[] = "/tmp/stagger-works-XXXXXX";
    static const char *const folders[] = {
        "data", "data/application.db", "data/blockstore.db", "data/cs.wal", "config",
        "disk", "disk/state.db",       "disk/indexer"};
    *state = mkdtemp(folder);
    if (!*state || chdir(folder) != 0)
        return -1;
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        assert_int_equal(mkdir(folders[i], 0700), 0);
    create_empty_file("data/application.db/000001.log");
    create_empty_file("data/application.db/LOCK");
    create_empty_file("disk/state.db/LOCK");
    create_empty_file("disk/indexer/LOCK");
    create_empty_file("config/config.toml");
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        set_modification_time(folders[i], 1000);
    set_modification_time("data/application.db/000001.log", 1000);
    return 0;
}

static int remove_home(void **state)
{
    static const char *const all[] = {"data/application.db/000001.log",
                                      "data/application.db/LOCK",
                                      "data/application.db",
                                      "data/blockstore.db",
                                      "data/cs.wal",
                                      "data",
                                      "disk/state.db/LOCK",
                                      "disk/state.db",
                                      "disk/indexer/LOCK",
                                      "disk/indexer",
                                      "disk",
                                      "config/config.toml",
                                      "config"};
    int failed = 0;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        failed |= remove(all[i]);
    return failed | chdir("/") | rmdir(*state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_database_changes_count_as_work),
        cmocka_unit_test(databases_in_db_dir_count_too),
        cmocka_unit_test(node_without_home_shows_no_work),
    };
    return cmocka_run_group_tests_name("works", tests, make_home, remove_home);
}
