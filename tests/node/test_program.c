/* Tests what can be found out about a binary without running it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/home/binary_check.h"

#define COBRA "unknown command %q for %q"

/* Returns whether a binary with this content is judged to have no command `pre-upgrade`. */
static bool file_lacks_pre_upgrade(const char *text)
{
    char path[] = "/tmp/test_program.XXXXXX";
    FILE *file = fdopen(mkstemp(path), "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
    bool answer = binary_lacks_command(path, "pre-upgrade");
    assert_int_equal(unlink(path), 0);
    return answer;
}

/* A command only counts as missing in a cobra binary without its name. A wrapper, a packed binary
 * or one without cobra might have any command. */
static void test_a_command_is_lacking_for_certain(void **state)
{
    (void)state;
    assert_true(file_lacks_pre_upgrade("..." COBRA "start version..."));
    assert_false(file_lacks_pre_upgrade("..." COBRA "start pre-upgrade version"));
    assert_false(file_lacks_pre_upgrade("pre-upgrade" COBRA));
    assert_false(file_lacks_pre_upgrade("#!/bin/sh\nexec node \"$@\"\n"));
    assert_false(file_lacks_pre_upgrade(""));
    assert_false(binary_lacks_command("/nowhere/at/all", "pre-upgrade"));
    assert_false(binary_lacks_command("/", "pre-upgrade"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_command_is_lacking_for_certain)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
