/* A node that its own settings have stopped: by file or flag, and only where its key has signed so far. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/runtime/halted.h"

static char home[] = "halted-XXXXXX";

static void file_put(const char *name, const char *text)
{
    char path[100];
    snprintf(path, sizeof path, "%s/%s", home, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

static int begin(void **state)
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

static int end(void **state)
{
    char command[100];
    (void)state;
    snprintf(command, sizeof command, "rm -r %s", home);
    return system(command); /* NOLINT(cert-env33-c): a folder of our own */
}

static uint64_t shown;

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

static bool halted(const char *app, const char *height, const char *args)
{
    char signed_last[100];
    struct fault why = {""};
    snprintf(signed_last, sizeof signed_last, "{\"height\":\"%s\",\"round\":0,\"step\":3}", height);
    file_put("config/app.toml", app);
    file_put("data/priv_validator_state.json", signed_last);
    struct settings *settings = create_settings(args);
    bool is = halted_at_start(settings, shown, &why);
    settings_destroy(&settings);
    assert_int_equal(is, *why.text != '\0');
    return is;
}

static void where_it_was_told_to(void **state)
{
    (void)state;
    const char *plain = "start", *flagged = "start --halt-height=30",
               *off = "start --halt-height 0";
    assert_false(halted("", "40", plain));
    assert_false(halted("halt-height = 0\nhalt-time = 0\n", "40", plain));
    assert_false(halted("halt-height = 30\n", "29", plain));
    assert_true(halted("halt-height = 30\n", "30", plain));
    assert_true(halted("\"halt-height\" = \"30\" # agreed\r\n", "31", plain));
    assert_false(halted("halt-height = 30\n", "31", off));
    assert_true(halted("", "30", flagged));
    assert_true(halted("halt-time = 1700000000\n", "1", plain));
    assert_false(halted("halt-time = 99999999999\n", "1", plain));
    assert_false(halted("halt-height = soon\n", "31", plain));
    shown = 30; /* out of the set, or where another program signs */
    assert_true(halted("halt-height = 30\n", "0", plain));
    assert_false(halted("halt-height = 31\n", "0", plain));
    shown = 0;
    assert_int_equal(setenv("MY_NODED_HALT_HEIGHT", "30", 1), 0);
    assert_true(halted("halt-height = 50\n", "30", plain));
    assert_false(halted("", "30", off));
    assert_int_equal(unsetenv("MY_NODED_HALT_HEIGHT"), 0);
}

static void add_name(void *names, const char *name)
{
    snprintf((char *)names + strlen(names), 20, "%s", name);
}

static void expect_unused(const char *command, const char *expected)
{
    char line[400], names[100] = "";
    struct settings *settings = create_settings("start");
    snprintf(line, sizeof line, "cd %s && mkdir -p cosmovisor && cd cosmovisor && %s", home,
             command);
    assert_int_equal(system(line), 0); /* NOLINT(cert-env33-c): a folder of our own */
    halted_list_unused(settings, 30, add_name, names);
    assert_string_equal(names, expected);
    settings_destroy(&settings);
}

static void its_new_program(void **state)
{
    (void)state;
    expect_unused(
        "mkdir -p genesis/bin upgrades/v1/bin upgrades/v2/bin && ln -s genesis current && touch "
        "genesis/bin/my-noded upgrades/v1/upgrade-info.json upgrades/v1/bin/my-noded",
        "");
    expect_unused("touch upgrades/v2/bin/my-noded", "v2");
    expect_unused(
        "ln -sfn upgrades/v1 current && echo '{\"name\":\"v1\",\"height\":30}' >current/upgrade-info.json",
        "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(where_it_was_told_to, begin, NULL),
        cmocka_unit_test_setup_teardown(its_new_program, NULL, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
