/* node/runtime/remedy.h: what people are told to type exists on this host. */
#include "node/runtime/remedy.h"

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

static void tells(remedy *of, const char *conf, const char *expected)
{
    struct settings *settings = settings_create();
    struct fault fault;
    assert_true(settings_read_text(settings, "a.conf", conf, strlen(conf), &fault));
    const struct advice advice = of(settings);
    assert_string_equal(advice.text, expected);
    settings_destroy(&settings);
}

/* Under systemd the output of the driver `process` is in the journal. */
static void the_log_is_where_it_says(void **state)
{
    const char *conf = "[agent]\ndir = /a\n[runtime]\ndriver = process\n";
    struct stat about;
    char stream[64];
    (void)state;
    unsetenv("JOURNAL_STREAM");
    tells(remedy_log, conf, "`tail /a/node.log`");
    assert_int_equal(fstat(STDERR_FILENO, &about), 0);
    snprintf(stream, sizeof stream, "%ju:%ju", (uintmax_t)about.st_dev, (uintmax_t)about.st_ino);
    assert_int_equal(setenv("JOURNAL_STREAM", stream, 1), 0);
    tells(remedy_log, conf, "`journalctl -n 50 -u stagger`");
    tells(remedy_start, conf,
          "`journalctl -n 50 -u stagger` shows why, and the agent starts it again");
    tells(remedy_log, "[runtime]\ndriver = systemd\n[systemd]\nunit = gaiad\n",
          "`journalctl -n 50 -u gaiad`");
    tells(remedy_log, "[runtime]\ndriver = systemd\n[process]\nlog = /var/log/gaiad.log\n",
          "`tail -n 50 /var/log/gaiad.log`");
    unsetenv("JOURNAL_STREAM");
}

static void what_an_agent_leaves_is_named(void **state)
{
    char home[] = "/tmp/stagger-home-XXXXXX", path[64], conf[200], expected[200];
    struct identity identity;
    (void)state;
    assert_non_null(mkdtemp(home));
    snprintf(path, sizeof path, "%s/stagger.pid", home);
    snprintf(conf, sizeof conf, "[runtime]\ndriver = process\n[process]\nhome = %s\n", home);
    tells(remedy_left, conf, "");
    FILE *file = fopen(path, "w+e");
    assert_non_null(file);
    assert_true(identity_of(getpid(), &identity) && identity_write(&identity, fileno(file)));
    snprintf(
        expected, sizeof expected,
        "the node still runs, and signs: before its key is used on a different host, `kill %d`",
        (int)getpid());
    tells(remedy_left, conf, expected);
    identity.start++; /* the number is somebody else's by now */
    assert_true(identity_write(&identity, fileno(file)));
    tells(remedy_left, conf, "");
    (void)fclose(file);
    (void)unlink(path);
    (void)rmdir(home);
    tells(remedy_left, "[runtime]\ndriver = none\n", "");
    tells(remedy_left, "[runtime]\ndriver = systemd\n[systemd]\nunit = gaiad\n",
          "the node does not stop with its agent: before its key is used on a different host, "
          "`systemctl disable --now gaiad`");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_log_is_where_it_says),
                                       cmocka_unit_test(what_an_agent_leaves_is_named)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
