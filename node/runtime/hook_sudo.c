/* Looks for sudo and its like in commands and shell scripts (hook_sudo.h). */
#include "node/runtime/hook_sudo.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/disk.h"
#include "node/base/launch.h"
#include "node/base/spawn.h"
#include "proto/base/word.h"

#define SCRIPT_MAX 65536
#define BLANKS " \t\n"
#define OPERATORS ";&|(`{!\n"

static const struct sudo_finding nothing = {SUDO_NONE, NULL};

/* Returns the name if this word is sudo or its like. A stand-in of that name, as in some
 * containers, gains no privileges and is not counted. */
static const char *recognise_sudo(const char *word)
{
    static const char *const names[] = {"sudo", "doas", "pkexec"};
    char path[PATH_MAX];
    struct stat about;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(launch_base_name(word), names[i]) == 0)
            return spawn_find(word, path) && stat(path, &about) == 0 && !(about.st_mode & S_ISUID)
                       ? NULL
                       : names[i];
    return NULL;
}

/* --- shell text --- */

/* Overwrites comments with blanks, and what is quoted or escaped with '_', so that every operator
 * that is left is one. */
static void blank_out_inert_text(char *text)
{
    char quote = '\0';
    for (char *at = text; *at; at++) {
        if (*at == '\\' && at[1] && quote != '\'') {
            at[0] = at[1] = at[1] == '\n' ? ' ' : '_';
        } else if (quote || *at == '"' || *at == '\'') {
            if (!quote)
                quote = *at;
            else if (*at == quote)
                quote = '\0';
            *at = '_';
        } else if (*at == '#' && (at == text || isspace((unsigned char)at[-1]))) {
            memset(at, ' ', strcspn(at, "\n"));
        }
    }
}

/* Judges shell text, which is overwritten. A use is certain only in a plain list of commands: as
 * the last one, whose status is the script's, or on its own after `set -e`. */
static struct sudo_finding judge_shell_text(char *text)
{
    static const char *const branches[] = {"if",   "case",   "while", "until", "for",   "function",
                                           "exit", "return", "exec",  "trap",  "alias", NULL};
    static const char *const prefixes[] = {"if", "then", "else", "elif", "do", "exec", NULL};
    const char *program = NULL;
    bool stops_on_error = false, is_fatal = false, is_last = false;
    blank_out_inert_text(text);
    bool is_plain = !strpbrk(text, "|(`!") && !strstr(text, "<<");
    for (char *at = text; *at;) {
        size_t length = strcspn(at, OPERATORS);
        bool is_alone = at[length] != '&' && (at == text || at[-1] != '&');
        char command[PATH_MAX], *rest = NULL;
        snprintf(command, sizeof command, "%.*s", (int)length, at);
        at += length + (at[length] != '\0');
        const char *word = strtok_r(command, BLANKS, &rest);
        if (!word)
            continue;
        is_plain = is_plain && !word_is_one_of(word, branches);
        if (word_is_one_of(word, prefixes))
            word = strtok_r(NULL, BLANKS, &rest);
        const char *found = word ? recognise_sudo(word) : NULL;
        const char *option =
            word && strcmp(word, "set") == 0 ? strtok_r(NULL, BLANKS, &rest) : NULL;
        if (option && strchr(option, 'e'))
            stops_on_error = *option == '-';
        program = found ? found : program;
        is_last = found && (*at == '\0' || at[-1] != '&');
        is_fatal = is_fatal || (found && stops_on_error && is_alone);
    }
    if (!program)
        return nothing;
    return (struct sudo_finding){is_plain && (is_fatal || is_last) ? SUDO_CERTAIN : SUDO_POSSIBLE,
                                 program};
}

/* Judges a file if it is a shell script: one that says so, or any that a shell is told to run. */
static struct sudo_finding judge_script(const char *name, bool is_given_to_shell)
{
    char path[PATH_MAX], first[PATH_MAX], *text = malloc(SCRIPT_MAX + 1);
    struct sudo_finding finding = nothing;
    assert(text);
    if (spawn_find(name, path) && disk_text(path, text, SCRIPT_MAX + 1)) {
        snprintf(first, sizeof first, "%.*s", (int)strcspn(text, "\n"), text);
        bool is_cut = strlen(text) >= SCRIPT_MAX;
        if (is_given_to_shell || (strncmp(first, "#!", 2) == 0 && strstr(first, "sh")))
            finding = judge_shell_text(text);
        if (is_cut && finding.use == SUDO_CERTAIN)
            finding.use = SUDO_POSSIBLE;
    }
    free(text);
    return finding;
}

/* --- a command line --- */

struct sudo_finding hook_sudo_find(char *const *words)
{
    static const char *const wrappers[] = {"env", "nice", "nohup", "timeout", NULL};
    while (words[1] && word_is_one_of(launch_base_name(*words), wrappers)) {
        words++;
        while (words[1] && (strchr(*words, '=') || isdigit((unsigned char)**words)))
            words++;
    }
    const char *program = recognise_sudo(*words);
    if (program)
        return (struct sudo_finding){SUDO_CERTAIN, program};
    if (!launch_is_shell(*words) || !words[1])
        return judge_script(*words, false);
    if (*words[1] != '-')
        return judge_script(words[1], true);
    if (!strchr(words[1], 'c') || !words[2])
        return nothing;
    char *text = strdup(words[2]);
    assert(text);
    const struct sudo_finding finding = judge_shell_text(text);
    free(text);
    return finding;
}
