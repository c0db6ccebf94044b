/* Whose change of the remote signer's line it was: the operator's, or that of a version as it
 * started. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/backup/config_copy.h"
#include "node/runtime/signer_watch.h"

#define SIGNER "tcp://10.0.0.9:1234"

static char home[] = "/tmp/stagger-signer-XXXXXX";

static void write_signer(const char *signer)
{
    FILE *file = fopen("config/config.toml", "w");
    assert_non_null(file);
    fprintf(file, "moniker = \"anna\"\npriv_validator_laddr = \"%s\"\n", signer);
    assert_int_equal(fclose(file), 0);
}

/* Returns whether an emptied line counts as the operator's, if it happens between the last two of
 * these sights. */
static bool is_operators(struct signer_sight first, struct signer_sight before,
                         struct signer_sight after)
{
    struct signer_watch watch = {.has_started = false};
    write_signer(SIGNER);
    assert_false(signer_watch_sees_change(&watch, home, first));
    assert_false(signer_watch_sees_change(&watch, home, before));
    write_signer("");
    bool is_seen = signer_watch_sees_change(&watch, home, after);
    after.height++;
    assert_false(signer_watch_sees_change(&watch, home, after));
    return is_seen;
}

static void test_only_a_change_next_to_a_working_node_is_the_operators(void **state)
{
    const struct signer_sight begun = {true, 70, 0, 10}, works = {true, 70, 0, 11};
    (void)state;
    assert_true(is_operators(begun, works, works));
    assert_false(is_operators(begun, begun, works));
    assert_false(is_operators((struct signer_sight){true, 70, 0, 0}, begun, works));
    assert_false(is_operators(begun, works, (struct signer_sight){true, 71, 0, 11}));
    assert_false(is_operators(begun, works, (struct signer_sight){true, 70, 1, 11}));
    assert_false(is_operators(begun, works, (struct signer_sight){false, 70, 0, 11}));
}

static void test_a_saved_signer_is_changed_alone(void **state)
{
    struct fault fault;
    (void)state;
    write_signer(SIGNER);
    assert_true(config_set_saved_signer("config", "", &fault));
    char *text = config_read("config", "config.toml");
    assert_string_equal(text, "moniker = \"anna\"\npriv_validator_laddr = \"\"\n");
    free(text);
}

static int make_home(void **state)
{
    (void)state;
    return mkdtemp(home) && chdir(home) == 0 ? mkdir("config", 0700) : -1;
}

static int remove_home(void **state)
{
    (void)state;
    return unlink("config/config.toml") || rmdir("config") || rmdir(home);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_change_next_to_a_working_node_is_the_operators),
        cmocka_unit_test(test_a_saved_signer_is_changed_alone),
    };
    return cmocka_run_group_tests(tests, make_home, remove_home);
}
