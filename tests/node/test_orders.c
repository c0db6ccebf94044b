/* Tests that hooks and commands that cannot run are found before a turn begins
 * (node/runtime/hook_check.h). */
#include "node/runtime/hook_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* Returns whether the hooks and commands of this configuration pass the check, and copies the error
 * to `text`. */
static bool are_commands_runnable(const char *conf, char text[FAULT_MAX])
{
    struct settings *settings = settings_create();
    struct fault fault = {""};
    assert_true(settings_read_text(settings, "a.conf", conf, strlen(conf), &fault));
    bool good = hook_check_all_commands(settings, &fault);
    snprintf(text, FAULT_MAX, "%s", fault.text);
    settings_destroy(&settings);
    return good;
}

static void missing_programs_are_refused(void **state)
{
    char text[FAULT_MAX];
    (void)state;
    assert_true(are_commands_runnable("[hooks]\npre_stop = sh -c 'sudo true'\n",
                                      text)); /* this user might be allowed to */
    assert_true(are_commands_runnable("[command]\nstop = /no/such\n",
                                      text)); /* not this driver's setting */
    assert_false(are_commands_runnable("[hooks]\npre_stop = /no/such\n", text));
    assert_non_null(strstr(text, "hooks.pre_stop: \"/no/such\" is not an executable"));
    assert_false(
        are_commands_runnable("[runtime]\ndriver = command\n[command]\nreinit = /no/such\n", text));
    assert_non_null(strstr(text, "command.reinit"));
}

/* Writes the text to an executable file. */
static void write_script(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fchmod(fileno(file), 0755), 0);
    assert_int_equal(fclose(file), 0);
}

/* Commands that need sudo or doas are refused for a user who cannot gain privileges, as in a
 * service. */
static void sudo_is_refused(void **state)
{
    char script[] = "/tmp/stagger-hook-XXXXXX";
    const char *const refused[] = {"env sudo true", "sh -c 'true && sudo true'",
                                   "sh -c 'doas true'", script};
    static const char *const taken[] = {"echo sudoers", "sh -c 'true /etc/sudo.conf'",
                                        "sh -c 'echo use sudo here'"};
    char conf[200], text[FAULT_MAX];
    int status;
    (void)state;
    assert_int_equal(close(mkstemp(script)), 0);
    write_script(script, "#!/bin/sh\n# as root\nset -e\n  sudo true\n");
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        bool good =
            (geteuid() != 0 || setuid(65534) == 0) && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
        for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
            snprintf(conf, sizeof conf, "[hooks]\npost_start = %s\n", refused[i]);
            good = good && !are_commands_runnable(conf, text) && strstr(text, "cannot work here");
        }
        for (size_t i = 0; i < sizeof taken / sizeof *taken; i++) {
            snprintf(conf, sizeof conf, "[hooks]\npost_start = %s\n", taken[i]);
            good = good && are_commands_runnable(conf, text);
        }
        _exit(good ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    (void)unlink(script);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(missing_programs_are_refused),
                                       cmocka_unit_test(sudo_is_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
