/* Tests watching a folder for a file that is written. The kernel has its events ready when a call
 * returns, so a few rounds of the event loop deliver all of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/watch.h"

#define ROUNDS 3

struct fixture {
    char path[64];
    zloop_t *loop;
    struct watch *watch;
    int notifications;
};

static void on_written(void *owner)
{
    ((struct fixture *)owner)->notifications++;
}

/* Ends the event loop after ROUNDS timer calls. */
static int on_loop_round(zloop_t *loop, int timer, void *rounds)
{
    (void)loop, (void)timer;
    return ++*(int *)rounds < ROUNDS ? 0 : -1;
}

/* Runs the event loop briefly, and returns how many notifications it has delivered. */
static int count_new_notifications(struct fixture *fixture)
{
    int rounds = 0, before = fixture->notifications;
    int timer = zloop_timer(fixture->loop, 1, 0, on_loop_round, &rounds);
    (void)zloop_start(fixture->loop);
    (void)zloop_timer_end(fixture->loop, timer);
    return fixture->notifications - before;
}

/* Writes a small file at this path in the fixture's folder. */
static void write_file(const struct fixture *fixture, const char *name)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", fixture->path, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs("{}", file) >= 0);
    assert_int_equal(fclose(file), 0);
}

/* Renames a file or folder within the fixture's folder. */
static void rename_file(const struct fixture *fixture, const char *from, const char *to)
{
    char paths[2][128];
    snprintf(paths[0], sizeof paths[0], "%s/%s", fixture->path, from);
    snprintf(paths[1], sizeof paths[1], "%s/%s", fixture->path, to);
    assert_int_equal(rename(paths[0], paths[1]), 0);
}

/* Points the watch at the folder that is called data/ now. */
static void watch_data_folder(const struct fixture *fixture)
{
    char path[128];
    snprintf(path, sizeof path, "%s/data", fixture->path);
    watch_renew(fixture->watch, path);
}

/* Creates a temporary folder with data/, an event loop, and a watch for the file "asked". */
static int create_fixture(void **state)
{
    static struct fixture fixture;
    char path[128];
    fixture = (struct fixture){.path = "/tmp/test_watch.XXXXXX"};
    assert_non_null(mkdtemp(fixture.path));
    snprintf(path, sizeof path, "%s/data", fixture.path);
    assert_int_equal(mkdir(path, 0700), 0);
    fixture.loop = zloop_new();
    fixture.watch = watch_create(fixture.loop, "asked", on_written, &fixture);
    *state = &fixture;
    return 0;
}

static int remove_fixture(void **state)
{
    struct fixture *fixture = *state;
    char command[128];
    watch_destroy(&fixture->watch);
    assert_null(fixture->watch);
    zloop_destroy(&fixture->loop);
    snprintf(command, sizeof command, "rm -r '%s'", fixture->path);
    return system(command);
}

static void test_write_or_rename_to_name_notifies(void **state)
{
    struct fixture *fixture = *state;
    watch_data_folder(fixture);
    write_file(fixture, "data/asked");
    assert_int_equal(count_new_notifications(fixture), 1);
    assert_int_equal(count_new_notifications(fixture), 0);
    write_file(fixture, "data/draft");
    write_file(fixture, "data/asked.old");
    assert_int_equal(count_new_notifications(fixture), 0);
    rename_file(fixture, "data/draft", "data/asked");
    assert_int_equal(count_new_notifications(fixture), 1);
}

static void test_file_is_noticed_among_many_others(void **state)
{
    struct fixture *fixture = *state;
    char name[300];
    watch_data_folder(fixture);
    for (int i = 0; i < 100; i++) { /* more than fits one read, with names of every length */
        snprintf(name, sizeof name, "data/%0*d", 1 + i, i % 10);
        write_file(fixture, name);
    }
    write_file(fixture, "data/asked");
    assert_int_equal(count_new_notifications(fixture), 1);
}

/* The watched folder is replaced by a new one, as when a backup is restored. */
static void test_watch_follows_replaced_folder(void **state)
{
    struct fixture *fixture = *state;
    char path[128];
    watch_data_folder(fixture);
    watch_data_folder(fixture);
    rename_file(fixture, "data", "before");
    watch_data_folder(fixture);
    write_file(fixture, "before/asked");
    assert_int_equal(count_new_notifications(fixture), 0);
    snprintf(path, sizeof path, "%s/data", fixture->path);
    assert_int_equal(mkdir(path, 0700), 0);
    watch_data_folder(fixture);
    write_file(fixture, "data/asked");
    assert_int_equal(count_new_notifications(fixture), 1);
    write_file(fixture, "before/asked");
    assert_int_equal(count_new_notifications(fixture), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_write_or_rename_to_name_notifies, create_fixture,
                                        remove_fixture),
        cmocka_unit_test_setup_teardown(test_file_is_noticed_among_many_others, create_fixture,
                                        remove_fixture),
        cmocka_unit_test_setup_teardown(test_watch_follows_replaced_folder, create_fixture,
                                        remove_fixture),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
