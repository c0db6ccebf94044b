/* Tests that two threads or processes which ask whether a file is locked do not take each other for
 * its holder (node/base/lock.h). */
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/lock.h"

#define PROBES 100000
#define PROCESS_PROBES 20000

static atomic_int times_held;

/* Probes the file with this descriptor many times, and counts how often it seems to be locked. */
static void *probe_repeatedly(void *descriptor)
{
    for (int i = 0; i < PROBES && times_held == 0; i++)
        times_held += lock_is_held(*(const int *)descriptor);
    return NULL;
}

static void a_probe_is_no_holder(void **state)
{
    char path[] = "/tmp/stagger-lock-XXXXXX";
    pthread_t thread;
    int one = mkstemp(path);
    int other = open(path, O_RDONLY | O_CLOEXEC);
    (void)state;
    assert_int_equal(unlink(path), 0);
    assert_int_equal(pthread_create(&thread, NULL, probe_repeatedly, &other), 0);
    probe_repeatedly(&one);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(times_held, 0);
    assert_int_equal(flock(other, LOCK_EX), 0);
    assert_true(lock_is_held(one));
    assert_int_equal(close(one) | close(other), 0);
}

/* Probes the file through a descriptor of its own, and returns whether it has always been free. */
static bool stays_free(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC), held = 0;
    for (int i = 0; i < PROCESS_PROBES; i++)
        held += lock_is_held(fd);
    return close(fd) == 0 && held == 0;
}

static void the_probe_of_another_process_is_no_holder(void **state)
{
    char path[] = "/tmp/stagger-lock-XXXXXX";
    int status = 0;
    (void)state;
    assert_int_equal(close(mkstemp(path)), 0);
    pid_t child = fork();
    if (child == 0)
        _exit(!stays_free(path));
    bool is_free = stays_free(path);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(unlink(path), 0);
    assert_true(is_free);
    assert_int_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_probe_is_no_holder),
                                       cmocka_unit_test(the_probe_of_another_process_is_no_holder)};
    return cmocka_run_group_tests_name("lock", tests, NULL, NULL);
}
