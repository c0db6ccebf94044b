#include "node/runtime/hook_check.h"

#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/spawn.h"
#include "node/runtime/runtime.h"
#include "proto/base/input.h"
#include "node/base/rights.h"

#define SCRIPT_MAX 65536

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

static const char *const sudos[] = {"sudo", "doas", "pkexec"};
#define SUDOS (sizeof sudos / sizeof *sudos)

/* Returns whether a shell would take the word at `at` as a command: it starts a line or follows an operator. */
static bool is_command_position(const char *text, const char *at)
{
    while (at > text && strchr(" \t", at[-1]))
        at--;
    return at == text || strchr("\n;&|(`{!", at[-1]) != NULL;
}

/* Returns "sudo", "doas" or "pkexec" if the shell text runs it; otherwise NULL. */
static const char *find_sudo_in_script(const char *text)
{
    for (size_t i = 0; i < SUDOS; i++)
        for (const char *at = text; (at = strstr(at, sudos[i])) != NULL; at++)
            if (is_command_position(text, at) && strchr(" \t", at[strlen(sudos[i])]))
                return sudos[i];
    return NULL;
}

/* Returns the sudo-like command that the program `name` runs, if it is a script; otherwise NULL. */
static const char *find_sudo_in_file(const char *name)
{
    static char text[SCRIPT_MAX + 1];
    char path[PATH_MAX];
    return spawn_find(name, path) && disk_text(path, text, sizeof text) &&
                   strncmp(text, "#!", 2) == 0
               ? find_sudo_in_script(text)
               : NULL;
}

/* Returns the sudo-like command that a command line uses, directly or in a script; otherwise NULL. */
static const char *find_sudo_in_command(char **words)
{
    const char *found = find_sudo_in_file(words[0]);
    for (; *words && !found; words++) {
        found = strpbrk(*words, " \t") ? find_sudo_in_script(*words) : NULL; /* sh -c '...' */
        for (size_t i = 0; i < SUDOS && !found; i++)
            found = strcmp(*words, sudos[i]) == 0 ? sudos[i] : NULL;
    }
    return found;
}

bool hook_check_command(const struct settings *settings, enum setting setting, struct fault *fault)
{
    RIGHTS_AS(0);
    char quoted[INPUT_QUOTE_MAX];
    char **words = settings_given(settings, setting)
                       ? settings_words(settings_text(settings, setting), fault)
                       : NULL;
    bool has_no_new_privs = geteuid() != 0 && prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1,
         good = true;
    const char *sudo = words && has_no_new_privs ? find_sudo_in_command(words) : NULL;
    if (words && !is_executable(words[0]))
        good = settings_refuse(settings, setting, fault, "\"%s\" is not an executable file%s",
                               input_quote(words[0], quoted),
                               strchr(words[0], '/') ? "" : ", nor is one of that name in PATH");
    else if (sudo)
        good = settings_refuse(settings, setting, fault,
                               "%s cannot work here, as the agent's service cannot gain "
                               "privileges: let a unit of root do it (RUNTIME.md, Hooks), or run "
                               "the agent as root (`stagger setup --user root`) and leave out %s",
                               sudo, sudo);
    free(words);
    return good;
}

/* Checks with hook_check_command() that the commands in the settings from `first` to `last` can be started. */
static bool check_command_range(const struct settings *settings, enum setting first,
                                enum setting last, struct fault *fault)
{
    while (first <= last && hook_check_command(settings, first, fault))
        first++;
    return first > last;
}

bool hook_check_all_commands(const struct settings *settings, struct fault *fault)
{
    const enum setting *own = runtime_driver(settings)->commands;
    return check_command_range(settings, SETTING_HOOKS_PRE_STOP, SETTING_HOOKS_POST_START, fault) &&
           (!own[0] || check_command_range(settings, own[0], own[1], fault));
}
