/* Tests that the agent's loop does not wait for /proc/locks, a sync or its log, and never takes a
 * late answer for "free" (node/base/aside.h). Slow calls wait at a gate, so a loop that waited for
 * them would hang. */
#include <czmq.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/aside.h"
#include "node/base/durable.h"
#include "node/base/lock.h"
#include "node/base/log_writer.h"
#include "node/base/packages.h"
#include "node/base/record_file.h"
#include "node/home/databases.h"
#include "node/runtime/node_progress.h"

#define AGAIN_MS 5
#define LOG_LINES 20000
#define FROZEN_MS 120000

static pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;
static atomic_int list_reads;
static atomic_bool hides_locks; /* as if their holders were in a different container */
static _Atomic int64_t later_ms;
static _Thread_local int readings_to_freeze; /* of the clock by this thread; 0: no freeze is due */
static char home[] = "/tmp/stagger-aside-XXXXXX";

static void pass_gate(void)
{
    pthread_mutex_lock(&gate);
    pthread_mutex_unlock(&gate);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
FILE *__real_fopen(const char *path, const char *mode);
FILE *__wrap_fopen(const char *path, const char *mode);
int __wrap_syncfs(int file);
int __wrap_fsync(int file);
int64_t __real_zclock_mono(void);
int64_t __wrap_zclock_mono(void);

FILE *__wrap_fopen(const char *path, const char *mode)
{
    if (strcmp(path, "/proc/locks") != 0)
        return __real_fopen(path, mode);
    list_reads++;
    pass_gate();
    return __real_fopen(hides_locks ? "/dev/null" : path, mode);
}

int __wrap_syncfs(int file)
{
    (void)file;
    pass_gate();
    return 0;
}

/* The loop's own syncs pass, since it holds the gate. */
int __wrap_fsync(int file)
{
    (void)file;
    if (!aside_is_in_loop())
        pass_gate();
    return 0;
}

int64_t __wrap_zclock_mono(void)
{
    if (readings_to_freeze > 0 && --readings_to_freeze == 0)
        later_ms += FROZEN_MS;
    return __real_zclock_mono() + later_ms;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* Opens a file or folder, and locks it unless `kind` is 0. */
static int open_locked(const char *path, int kind)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0 && (kind == 0 || flock(fd, kind) == 0));
    return fd;
}

/* Makes a home with a database, and returns the path of its lock. */
static const char *make_database(const char *name)
{
    static char path[100];
    assert_int_equal(zsys_dir_create("%s/data/state.db", name), 0);
    snprintf(path, sizeof path, "%s/data/state.db/LOCK", name);
    assert_int_equal(close(creat(path, 0600)), 0);
    return path;
}

static void a_holder_that_is_not_known_yet_is_not_free(void **state)
{
    const char *lock = make_database("one");
    (void)state;
    pthread_mutex_lock(&gate);
    assert_int_equal(databases_look_for_holder("one"), 0); /* it has tried the lock */
    int node = open_locked(lock, LOCK_EX);
    assert_int_equal(databases_look_for_holder("one"), DATABASES_HOLDER_NOT_KNOWN);
    assert_true(node_progress_has_locked_databases("one"));
    assert_true(databases_are_locked("one"));
    assert_false(node_progress_has_locked_databases(NULL));
    pthread_mutex_unlock(&gate);
    while (databases_find_holder("one") != getpid())
        zclock_sleep(AGAIN_MS);

    pthread_mutex_lock(&gate);
    assert_int_equal(databases_look_for_holder("one"), getpid());
    close(node);
    assert_int_equal(databases_look_for_holder("one"), 0);
    pthread_mutex_unlock(&gate);
}

static void a_list_without_the_holder_counts_only_while_it_is_recent(void **state)
{
    int node = open_locked(make_database("two"), LOCK_EX);
    (void)state;
    hides_locks = true;
    while (databases_look_for_holder("two") != 0)
        zclock_sleep(AGAIN_MS);
    int before = list_reads;
    pthread_mutex_lock(&gate);
    while (list_reads == before) /* until no list can end any more */
        (void)databases_find_holder("two");
    later_ms += 2000;
    assert_int_equal(databases_look_for_holder("two"), DATABASES_HOLDER_NOT_KNOWN);
    later_ms += 2000;
    assert_int_equal(databases_look_for_holder("two"), DATABASES_HOLDER_NOT_KNOWN);
    hides_locks = false;
    pthread_mutex_unlock(&gate);
    close(node);
}

/* A process that cannot make the lock file locks only the folder itself. */
static void a_folder_is_not_taken_from_a_holder_that_is_not_known_yet(void **state)
{
    struct folder_lock lock = FOLDER_LOCK_NONE;
    pid_t holder;
    int earlier = open_locked(".", LOCK_EX);
    (void)state;
    pthread_mutex_lock(&gate);
    assert_false(lock_take_folder(&lock, ".", LOCK_EX, 0, &holder));
    close(earlier);
    assert_true(lock_take_folder(&lock, ".", LOCK_EX, 0, &holder));
    pthread_mutex_unlock(&gate);
    lock_release_folder(&lock);
}

static void packages_count_as_locked_without_a_recent_answer(void **state)
{
    (void)state;
    assert_int_equal(setenv("STAGGER_PACKAGES_LOCK", make_database("dpkg"), 1), 0);
    pthread_mutex_lock(&gate);
    assert_non_null(packages_locked());
    assert_true(packages_locked_by(getpgrp()));
    pthread_mutex_unlock(&gate);
    while (packages_locked())
        zclock_sleep(AGAIN_MS);
    pthread_mutex_lock(&gate);
    do /* a list that has passed the gate can still end */
        later_ms += 2000;
    while (!packages_locked());
    pthread_mutex_unlock(&gate);
}

static void a_sync_covers_only_what_was_written_before_its_ticket(void **state)
{
    struct fault fault;
    (void)state;
    for (int step = 0; step < 2; step++) {
        uint64_t ticket = durable_take_ticket();
        pthread_mutex_lock(&gate);
        assert_false(durable_sync_home(".", true, ticket, &fault));
        assert_false(durable_sync_home(".", true, ticket, &fault));
        pthread_mutex_unlock(&gate);
        while (!durable_sync_home(".", true, ticket, &fault))
            zclock_sleep(AGAIN_MS);
        assert_string_equal(fault.text, "");
    }
}

static void assert_saved_part(enum record_part part, const char *expected)
{
    char text[20];
    record_load_text(home, part, text, sizeof text);
    assert_string_equal(text, expected);
}

static void a_late_save_is_whole_and_undoes_no_newer_one(void **state)
{
    (void)state;
    assert_true(record_save_part(home, RECORD_TRIAL, json_string("first"), NULL));
    pthread_mutex_lock(&gate);
    assert_false(record_save_part_aside(home, RECORD_TRIAL, json_string("late")));
    assert_false(record_save_part_aside(home, RECORD_TRIAL, json_string("later")));
    assert_saved_part(RECORD_TRIAL, "first");
    assert_true(record_save_part(home, RECORD_BACKUP, json_string("newer"), NULL));
    pthread_mutex_unlock(&gate);
    while (!record_save_part_aside(home, RECORD_TRIAL, json_string("last")))
        zclock_sleep(AGAIN_MS);
    assert_saved_part(RECORD_TRIAL, "last");
    assert_saved_part(RECORD_BACKUP, "newer");
}

static void a_log_that_is_not_read_keeps_its_order_and_counts_its_losses(void **state)
{
    static char text[LOG_LINES * 64];
    char line[64];
    int ends[2], kept = dup(STDERR_FILENO), lines = 0;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(fcntl(ends[0], F_SETFL, O_NONBLOCK), 0);
    assert_int_equal(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
    for (int i = 0; i < LOG_LINES; i++) {
        snprintf(line, sizeof line, "%050d", i);
        log_writer_put(line);
    }
    size_t size = 0;
    for (bool is_flushed = false; !is_flushed;) {
        is_flushed = log_writer_flush(false);
        for (ssize_t got; (got = read(ends[0], text + size, sizeof text - 1 - size)) > 0;)
            size += (size_t)got;
    }
    assert_int_equal(dup2(kept, STDERR_FILENO), STDERR_FILENO);
    const char *at = text;
    for (; *at == '0'; at = strchr(at, '\n') + 1)
        assert_int_equal(strtol(at, NULL, 10), lines++);
    assert_non_null(strstr(at, " lines of this log are lost"));
    assert_int_equal(lines + strtol(at, NULL, 10), LOG_LINES);
}

/* Repeats the question. The process is frozen just after the answer has got its date. */
static void answer_before_freeze(const void *question, void *answer)
{
    *(int64_t *)answer = *(const int64_t *)question;
    readings_to_freeze = 2;
}

static void an_answer_outlasts_a_stall_of_the_loop_that_waits_for_it(void **state)
{
    const int64_t question = 42;
    int64_t answer = 0;
    const struct aside_job job = {answer_before_freeze, &question, sizeof question, &answer,
                                  sizeof answer,        false};
    (void)state;
    while (!aside_ask(job).is_known)
        zclock_sleep(AGAIN_MS);
    assert_int_equal(answer, question);
}

static int enter_home(void **state)
{
    (void)state;
    aside_mark_loop(true);
    return !mkdtemp(home) || chdir(home) != 0;
}

static int remove_home(void **state)
{
    zdir_t *folder = zdir_new(home, NULL);
    (void)state;
    zdir_remove(folder, true);
    zdir_destroy(&folder);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_holder_that_is_not_known_yet_is_not_free),
        cmocka_unit_test(a_list_without_the_holder_counts_only_while_it_is_recent),
        cmocka_unit_test(a_folder_is_not_taken_from_a_holder_that_is_not_known_yet),
        cmocka_unit_test(packages_count_as_locked_without_a_recent_answer),
        cmocka_unit_test(a_sync_covers_only_what_was_written_before_its_ticket),
        cmocka_unit_test(a_late_save_is_whole_and_undoes_no_newer_one),
        cmocka_unit_test(a_log_that_is_not_read_keeps_its_order_and_counts_its_losses),
        cmocka_unit_test(an_answer_outlasts_a_stall_of_the_loop_that_waits_for_it),
    };
    return cmocka_run_group_tests(tests, enter_home, remove_home);
}
