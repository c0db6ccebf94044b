/* Tests that the package manager's lock is detected while it is held (node/base/packages.h). */
#include "node/base/packages.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static void lock_is_reported_only_while_held(void **state)
{
    char path[] = "/tmp/stagger-lock-XXXXXX";
    int fd = mkstemp(path);
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    (void)state;
    assert_true(fd >= 0);
    assert_int_equal(setenv("STAGGER_PACKAGES_LOCK", path, 1), 0);
    assert_null(packages_locked());
    assert_int_equal(fcntl(fd, F_SETLK, &lock), 0);
    assert_string_equal(packages_locked(), path);
    lock.l_type = F_UNLCK;
    assert_int_equal(fcntl(fd, F_SETLK, &lock), 0);
    assert_null(packages_locked());
    assert_int_equal(unlink(path), 0);
    assert_null(packages_locked());
    (void)close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lock_is_reported_only_while_held)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
