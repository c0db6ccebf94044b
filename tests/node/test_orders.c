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

#include "node/runtime/hook_sudo.h"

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
    /* this user might be allowed to */
    assert_true(are_commands_runnable("[hooks]\npre_stop = sh -c 'sudo true'\n", text));
    /* not this driver's setting */
    assert_true(are_commands_runnable("[command]\nstop = /no/such\n", text));
    assert_false(are_commands_runnable("[hooks]\npre_stop = /no/such\n", text));
    assert_non_null(strstr(text, "hooks.pre_stop: \"/no/such\" is not an executable"));
    assert_false(
        are_commands_runnable("[runtime]\ndriver = command\n[command]\nreinit = /no/such\n", text));
    assert_non_null(strstr(text, "command.reinit"));
}

/* A program that is missing now can come with the version, or from an earlier step. */
static void programs_of_later_steps_can_be_installed(void **state)
{
    static const char *const accepted[] = {
        "[runtime]\ndriver = command\n[command]\nreinit = true\nstart = /no/such\n",
        "[runtime]\ndriver = systemd\n[systemd]\nreinit = true\n[hooks]\npre_start = /no/such\n",
        "[hooks]\npre_reinit = true\npost_start = /no/such\n",
        "[hooks]\npost_start = /no/cosmovisor/current/bin/announce\n",
        "[hooks]\npre_export = /no/such\n"};
    char text[FAULT_MAX];
    (void)state;
    for (size_t i = 0; i < sizeof accepted / sizeof *accepted; i++)
        assert_true(are_commands_runnable(accepted[i], text));
    assert_false(are_commands_runnable("[hooks]\npre_stop = /no/such\npre_reinit = true\n", text));
    assert_false(are_commands_runnable("[hooks]\npost_start = /no/such\n", text));
}

/* Shell text is certain to fail only if nothing can lead around its sudo. */
static void sudo_is_certain_only_on_every_path(void **state)
{
    static const struct {
        char *text;
        enum sudo_use use;
    } cases[] = {
        {"cd /srv; /no/where/sudo true", SUDO_CERTAIN},
        {"set -eu\n/no/where/doas true\necho done", SUDO_CERTAIN},
        {"/no/where/sudo true\necho done", SUDO_POSSIBLE},
        {"/no/where/sudo true || true", SUDO_POSSIBLE},
        {"set -e\n[ -e x ] && /no/where/sudo true\necho done", SUDO_POSSIBLE},
        {"[ -e x ] && exit 0\n/no/where/sudo true", SUDO_POSSIBLE},
        {"if false; then /no/where/sudo true; fi", SUDO_POSSIBLE},
        {"ssh lb <<END\n/no/where/sudo true\nEND", SUDO_POSSIBLE},
        {"ssh lb /no/where/sudo true", SUDO_NONE},
        {"ssh lb \\\n /no/where/sudo true", SUDO_NONE},
        {"ssh lb 'true; /no/where/sudo true'", SUDO_NONE},
        {"true # it's (/no/where/sudo true)", SUDO_NONE},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (hook_sudo_find((char *[]){"sh", "-c", cases[i].text, NULL}).use != cases[i].use)
            fail_msg("%s", cases[i].text);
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
    static const char *const taken[] = {"echo sudoers", "echo lb sudo true",
                                        "sh -c 'true /etc/sudo.conf'",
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
                                       cmocka_unit_test(programs_of_later_steps_can_be_installed),
                                       cmocka_unit_test(sudo_is_certain_only_on_every_path),
                                       cmocka_unit_test(sudo_is_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
