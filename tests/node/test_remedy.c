/* Tests that the commands which operators are advised to type fit this host
 * (node/driver/remedy.h). */
#include "node/driver/remedy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/identity.h"
#include "node/runtime/runtime.h"

typedef struct advice remedy(const struct settings *settings);

/* Asserts the command that the function gives for this configuration. */
static void assert_advice(remedy *advise, const char *conf, const char *expected)
{
    struct settings *settings = settings_create();
    struct fault fault;
    assert_true(settings_read_text(settings, "a.conf", conf, strlen(conf), &fault));
    const struct advice advice = advise(settings);
    char line[SHELL_TEXT_MAX];
    assert_string_equal(shell_write_line(&advice.command, line), expected);
    settings_destroy(&settings);
}

/* The advice depends on the driver. Under systemd the output of the driver `process` is in the
 * journal. */
static void advice_names_the_right_log(void **state)
{
    const char *conf = "[agent]\ndir = /a\n[runtime]\ndriver = process\n";
    struct stat about;
    char stream[64];
    (void)state;
    unsetenv("JOURNAL_STREAM");
    assert_advice(remedy_advise_log, conf, "tail /a/node.log");
    assert_int_equal(fstat(STDERR_FILENO, &about), 0);
    snprintf(stream, sizeof stream, "%ju:%ju", (uintmax_t)about.st_dev, (uintmax_t)about.st_ino);
    assert_int_equal(setenv("JOURNAL_STREAM", stream, 1), 0);
    assert_advice(remedy_advise_log, conf, "journalctl -n 50 -u stagger");
    assert_advice(remedy_advise_start, conf, "journalctl -n 50 -u stagger");
    assert_advice(remedy_advise_log, "[runtime]\ndriver = systemd\n[systemd]\nunit = gaiad\n",
                  "journalctl -n 50 -u gaiad");
    assert_advice(remedy_advise_log,
                  "[runtime]\ndriver = systemd\n[process]\nlog = /var/log/gaiad.log\n",
                  "tail -n 50 /var/log/gaiad.log");
    unsetenv("JOURNAL_STREAM");
}

static void advice_names_node_left_running(void **state)
{
    char home[] = "/tmp/stagger-home-XXXXXX", path[64], conf[200], expected[200];
    struct identity identity;
    (void)state;
    assert_non_null(mkdtemp(home));
    snprintf(path, sizeof path, "%s/stagger.pid", home);
    snprintf(conf, sizeof conf, "[runtime]\ndriver = process\n[process]\nhome = %s\n", home);
    assert_advice(remedy_warn_node_outlives_agent, conf, "");
    FILE *file = fopen(path, "w+e");
    assert_non_null(file);
    assert_true(identity_of(getpid(), &identity) && identity_write(&identity, fileno(file)));
    snprintf(expected, sizeof expected, "kill %d", (int)getpid());
    assert_advice(remedy_warn_node_outlives_agent, conf, expected);
    identity.start++; /* the process id has been reused */
    assert_true(identity_write(&identity, fileno(file)));
    assert_advice(remedy_warn_node_outlives_agent, conf, "");
    (void)fclose(file);
    (void)unlink(path);
    (void)rmdir(home);
    assert_advice(remedy_warn_node_outlives_agent, "[runtime]\ndriver = none\n", "");
    assert_advice(remedy_warn_node_outlives_agent,
                  "[runtime]\ndriver = systemd\n[systemd]\nunit = gaiad\n",
                  "systemctl disable --now gaiad");
}

static void advice_repeats_no_command_with_a_secret(void **state)
{
    static const char *const commands[] = {
        "curl https://example.org/start", "start --token=abc", "start 3f9a0c71b2d84e55",
        "sshpass -p abc ssh host start", "curl -u anna:abc example.org"};
    const char *head = "[runtime]\ndriver = command\n[command]\nstart = ";
    char conf[200];
    (void)state;
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        snprintf(conf, sizeof conf, "%s%s\n", head, commands[i]);
        assert_advice(remedy_advise_start, conf, "");
    }
    snprintf(conf, sizeof conf, "%ssupervisorctl start chain:node\n", head);
    assert_advice(remedy_advise_start, conf, "supervisorctl start chain:node");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(advice_names_the_right_log),
                                       cmocka_unit_test(advice_names_node_left_running),
                                       cmocka_unit_test(advice_repeats_no_command_with_a_secret)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
