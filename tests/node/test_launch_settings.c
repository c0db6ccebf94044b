/* Tests adapting a node's settings to a start from a genesis, with everything else left as the
 * operator wrote it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/node_options.h"
#include "node/home/config_edit.h"
#include "node/home/launch_settings.h"

static char home[] = "launch-XXXXXX", folder[100];

/* Asserts that a file with the text `before` has the text `after` once it is adapted. */
static void assert_adapted(const char *name, const char *before, const char *after)
{
    char path[200], changes[FAULT_MAX];
    struct config_file found;
    struct fault fault;
    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(before, file) >= 0 && fclose(file) == 0);
    assert_true(launch_settings_check(home, "kira-2", &fault));
    assert_true(launch_settings_adapt(home, "kira-2", changes, &fault));
    assert_int_equal(*changes != '\0', strcmp(before, after) != 0);
    assert_true(config_file_read(home, name, &found, &fault));
    assert_string_equal(found.text, after);
    free(found.text);
    assert_int_equal(unlink(path), 0);
}

static void state_sync_is_turned_off_in_each_spelling(void **state)
{
    (void)state;
    assert_adapted("config.toml", "[api]\nenable = true\n[statesync]\nenable = true\nx = 1\n",
                   "[api]\nenable = true\n[statesync]\nenable = false\nx = 1\n");
    assert_adapted("config.toml", "\xef\xbb\xbf# a\r\n[ statesync ]\r\n\r\n\tEnable=\"TRUE\"\r\n",
                   "\xef\xbb\xbf# a\r\n[ statesync ]\r\n\r\n\tEnable=false\r\n");
    assert_adapted("config.toml", "statesync.enable = 1# on", "statesync.enable = false# on");
}

static void other_settings_stay(void **state)
{
    static const char *const texts[] = {"", "[statesync]\n# enable = true\nenable = false\n",
                                        "[statesync]\n[instrumentation]\nenable = true\n",
                                        "chain-id = \"\"\n", "chain-id = 'kira-2'\n"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_adapted("config.toml", texts[i], texts[i]);
}

static void a_chain_id_becomes_that_of_the_genesis(void **state)
{
    (void)state;
    assert_adapted("app.toml", "chain-id = 'kira-1' # old\n", "chain-id = \"kira-2\" # old\n");
}

static void a_variable_that_overrules_the_files_is_named(void **state)
{
    struct fault fault;
    (void)state;
    node_options_set_command("sekaid", NULL);
    assert_int_equal(setenv("SEKAID_CHAIN_ID", "kira-1", 1), 0);
    assert_true(launch_settings_check(home, "kira-1", &fault));
    assert_false(launch_settings_check(home, "kira-2", &fault));
    assert_non_null(strstr(fault.text, "chain-id = kira-1"));
    assert_int_equal(unsetenv("SEKAID_CHAIN_ID"), 0);
}

static int create_home(void **state)
{
    (void)state;
    if (!mkdtemp(home))
        return -1;
    snprintf(folder, sizeof folder, "%s/config", home);
    return mkdir(folder, 0700);
}

static int remove_home(void **state)
{
    (void)state;
    return rmdir(folder) || rmdir(home);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(state_sync_is_turned_off_in_each_spelling),
        cmocka_unit_test(other_settings_stay),
        cmocka_unit_test(a_chain_id_becomes_that_of_the_genesis),
        cmocka_unit_test(a_variable_that_overrules_the_files_is_named),
    };
    return cmocka_run_group_tests(tests, create_home, remove_home);
}
