/* Tests recognizing a node that its own halt-height or halt-time has stopped, whether a file, a
 * flag or a variable sets it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/home/halt_settings.h"

static char home[] = "halted-XXXXXX";

/* Writes the text to the file `name` in the node's home. */
static void write_home_file(const char *name, const char *text)
{
    char path[100];
    snprintf(path, sizeof path, "%s/%s", home, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

static int create_home(void **state)
{
    char path[100];
    (void)state;
    if (!mkdtemp(home))
        return -1;
    snprintf(path, sizeof path, "%s/config", home);
    (void)mkdir(path, 0700);
    snprintf(path, sizeof path, "%s/data", home);
    return mkdir(path, 0700);
}

static int remove_home(void **state)
{
    char command[100];
    (void)state;
    snprintf(command, sizeof command, "rm -r %s", home);
    return system(command); /* NOLINT(cert-env33-c): a folder of our own */
}

static uint64_t shown_height;

/* Returns settings for the driver `process` with the test's home and these arguments for the
 * node. */
static struct settings *create_settings(const char *args)
{
    struct settings *settings = settings_create();
    struct fault fault;
    assert_true(settings_read_flag(settings, SETTING_RUNTIME_DRIVER, "process", &fault));
    assert_true(settings_read_flag(settings, SETTING_PROCESS_HOME, home, &fault));
    assert_true(settings_read_flag(settings, SETTING_PROCESS_NAME, "my-noded", &fault));
    assert_true(settings_read_flag(settings, SETTING_PROCESS_ARGS, args, &fault));
    return settings;
}

/* Returns whether a node counts as halted with this app.toml, last signed height and command line.
 * Asserts that there is a reason exactly if it does. */
static bool is_halted_with(const char *app, const char *height, const char *args)
{
    char signed_last[100];
    struct fault why = {""};
    snprintf(signed_last, sizeof signed_last, "{\"height\":\"%s\",\"round\":0,\"step\":3}", height);
    write_home_file("config/app.toml", app);
    write_home_file("data/priv_validator_state.json", signed_last);
    struct settings *settings = create_settings(args);
    bool is = halt_settings_block_start(settings, shown_height, &why);
    settings_destroy(&settings);
    assert_int_equal(is, *why.text != '\0');
    return is;
}

static void halt_is_detected_at_configured_point(void **state)
{
    (void)state;
    const char *plain = "start", *flagged = "start --halt-height=30",
               *off = "start --halt-height 0";
    assert_false(is_halted_with("", "40", plain));
    assert_false(is_halted_with("halt-height = 0\nhalt-time = 0\n", "40", plain));
    assert_false(is_halted_with("halt-height = 30\n", "29", plain));
    assert_true(is_halted_with("halt-height = 30\n", "30", plain));
    assert_true(is_halted_with("\"halt-height\" = \"30\" # agreed\r\n", "31", plain));
    assert_false(is_halted_with("halt-height = 30\n", "31", off));
    assert_true(is_halted_with("", "30", flagged));
    assert_true(is_halted_with("halt-time = 1700000000\n", "1", plain));
    assert_false(is_halted_with("halt-time = 99999999999\n", "1", plain));
    assert_false(is_halted_with("halt-height = soon\n", "31", plain));
    shown_height = 30; /* as for a validator out of the set, or with a remote signer */
    assert_true(is_halted_with("halt-height = 30\n", "0", plain));
    assert_false(is_halted_with("halt-height = 31\n", "0", plain));
    shown_height = 0;
    assert_int_equal(setenv("MY_NODED_HALT_HEIGHT", "30", 1), 0);
    assert_true(is_halted_with("halt-height = 50\n", "30", plain));
    assert_false(is_halted_with("", "30", off));
    assert_int_equal(unsetenv("MY_NODED_HALT_HEIGHT"), 0);
}

/* Appends the version's name to the buffer `names`. */
static void on_version_listed(void *names, const char *name)
{
    snprintf((char *)names + strlen(names), 20, "%s", name);
}

/* Runs a shell command in cosmovisor's folder, and asserts which versions are then candidates for a
 * halt at height 30. */
static void expect_unused_versions(const char *command, const char *expected)
{
    char line[400], names[100] = "";
    struct settings *settings = create_settings("start");
    snprintf(line, sizeof line, "cd %s && mkdir -p cosmovisor && cd cosmovisor && %s", home,
             command);
    assert_int_equal(system(line), 0); /* NOLINT(cert-env33-c): a folder of our own */
    halt_settings_list_unused_versions(settings, 30, on_version_listed, names);
    assert_string_equal(names, expected);
    settings_destroy(&settings);
}

static void unused_versions_are_listed(void **state)
{
    (void)state;
    expect_unused_versions(
        "mkdir -p genesis/bin upgrades/v1/bin upgrades/v2/bin && ln -s genesis current && touch "
        "genesis/bin/my-noded upgrades/v1/upgrade-info.json upgrades/v1/bin/my-noded",
        "");
    expect_unused_versions("touch upgrades/v2/bin/my-noded", "v2");
    expect_unused_versions("ln -sfn upgrades/v1 current && echo '{\"name\":\"v1\",\"height\":30}' "
                           ">current/upgrade-info.json",
                           "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(halt_is_detected_at_configured_point, create_home, NULL),
        cmocka_unit_test_setup_teardown(unused_versions_are_listed, NULL, remove_home),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
