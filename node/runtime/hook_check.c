#include "node/runtime/hook_check.h"

#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/spawn.h"
#include "node/runtime/hook_sudo.h"
#include "node/runtime/runtime.h"
#include "proto/base/input.h"
#include "node/base/rights.h"

bool hook_check_syntax(const struct settings *settings, struct fault *fault)
{
    enum setting i = SETTING_HOOKS_PRE_STOP;
    while (i <= SETTING_HOOKS_POST_START && runtime_run_check(settings, i, fault))
        i++;
    return i > SETTING_HOOKS_POST_START;
}

static bool is_executable(const char *name)
{
    char path[PATH_MAX];
    struct stat about;
    return spawn_find(name, path) && stat(path, &about) == 0 && S_ISREG(about.st_mode) &&
           access(path, X_OK) == 0;
}

/* Returns how the command uses sudo or its like, if that cannot work in this process. */
static struct sudo_finding find_futile_sudo(char *const *words)
{
    bool has_no_new_privs = geteuid() != 0 && prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
    return words && has_no_new_privs ? hook_sudo_find(words)
                                     : (struct sudo_finding){SUDO_NONE, NULL};
}

/* Returns the words of a setting's command, to be freed; NULL if it is unset or cannot be split. */
static char **split_command(const struct settings *settings, enum setting setting)
{
    return settings_given(settings, setting)
               ? settings_words(settings_text(settings, setting), NULL)
               : NULL;
}

/* Checks a command. With `can_come_later` its program need not exist yet. */
static bool check_command(const struct settings *settings, enum setting setting,
                          bool can_come_later, struct fault *fault)
{
    RIGHTS_AS(0);
    char quoted[INPUT_QUOTE_MAX], **words = split_command(settings, setting);
    const struct sudo_finding sudo = find_futile_sudo(words);
    bool good = true;
    if (sudo.use == SUDO_CERTAIN)
        good = settings_refuse(settings, setting, fault,
                               "%s cannot work here, as the agent's service cannot gain "
                               "privileges: let a unit of root do it (RUNTIME.md, Hooks), or run "
                               "the agent as root (`stagger setup --user root`) and leave out %s",
                               sudo.program, sudo.program);
    else if (words && !can_come_later && !is_executable(words[0]))
        good = settings_refuse(settings, setting, fault, "\"%s\" is not an executable file%s%s",
                               input_quote(words[0], quoted),
                               strchr(words[0], '/') ? "" : ", nor is one of that name in PATH",
                               !words[1] && strchr(words[0], ' ')
                                   ? "; if it has arguments, remove the quotation marks around it"
                                   : "");
    free(words);
    return good;
}

bool hook_check_command(const struct settings *settings, enum setting setting, struct fault *fault)
{
    return check_command(settings, setting, false, fault);
}

bool hook_check_has_doubt(const struct settings *settings, enum setting setting,
                          struct fault *doubt)
{
    RIGHTS_AS(0);
    const struct setting_row *row = setting_row(setting);
    char **words = split_command(settings, setting);
    const struct sudo_finding sudo = find_futile_sudo(words);
    free(words);
    if (sudo.use == SUDO_POSSIBLE)
        (void)fault_set(doubt,
                        "%s.%s: it might run %s, which would fail, as the agent's service cannot "
                        "gain privileges (RUNTIME.md, Hooks)",
                        row->section, row->key, sudo.program);
    return sudo.use == SUDO_POSSIBLE;
}

/* Returns whether the setting is a hook, or a command of the driver that the settings choose. */
static bool is_in_use(const struct settings *settings, enum setting setting)
{
    const enum setting *own = runtime_driver(settings)->commands;
    return settings_given(settings, setting) &&
           ((setting >= SETTING_HOOKS_PRE_STOP && setting <= SETTING_HOOKS_POST_START) ||
            (own[0] && setting >= own[0] && setting <= own[1]));
}

bool hook_check_all_commands(const struct settings *settings, struct fault *fault)
{
    /* In the order of a turn. The agent itself installs a version in the tree before
     * post_reinit. */
    static const struct {
        enum setting setting;
        bool can_install, follows_switch;
    } order[] = {
        {SETTING_HOOKS_PRE_STOP, true, false},   {SETTING_COMMAND_STOP, false, false},
        {SETTING_HOOKS_POST_STOP, true, false},  {SETTING_HOOKS_PRE_REINIT, true, false},
        {SETTING_COMMAND_REINIT, true, false},   {SETTING_SYSTEMD_REINIT, true, false},
        {SETTING_HOOKS_POST_REINIT, true, true}, {SETTING_HOOKS_PRE_START, true, true},
        {SETTING_COMMAND_START, false, true},    {SETTING_COMMAND_HEALTH, false, true},
        {SETTING_HOOKS_POST_START, false, true}, {SETTING_COMMAND_RESTORE, false, true},
    };
    bool follows_installer = false;
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        enum setting setting = order[i].setting;
        if (!is_in_use(settings, setting))
            continue;
        bool comes_with_version =
            order[i].follows_switch && strstr(settings_text(settings, setting), "/current/");
        if (!check_command(settings, setting, follows_installer || comes_with_version, fault))
            return false;
        follows_installer = follows_installer || order[i].can_install;
    }
    return true;
}
