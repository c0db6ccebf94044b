#include "node/base/launch.h"

#include <string.h>

#define BLANKS " \t"

/* Returns where the second word of a blank-separated line begins. */
static const char *next_word(const char *line)
{
    line += strcspn(line, BLANKS);
    return line + strspn(line, BLANKS);
}

static bool starts_with_word(const char *line, const char *word)
{
    size_t length = strlen(word);
    return strcspn(line, BLANKS) == length && strncmp(line, word, length) == 0;
}

const char *launch_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

bool launch_is_one_of(const char *line, const char *const names[])
{
    size_t length = strcspn(line, BLANKS), at = length;
    while (at > 0 && line[at - 1] != '/')
        at--;
    while (*names && !starts_with_word(line + at, *names))
        names++;
    return *names != NULL;
}

bool launch_is_shell(const char *line)
{
    static const char *const shells[] = {"sh", "bash", "dash", "ash", "zsh", "ksh", NULL};
    return launch_is_one_of(line, shells);
}

/* Returns whether `word` is the subcommand with which the line's program starts a node. Story and
 * Omni use `run`. */
static bool is_start_command(const char *line, const char *word)
{
    static const char *const comet[] = {"cometbft", "tendermint", NULL};
    return launch_is_one_of(line, comet)
               ? starts_with_word(word, "node")
               : starts_with_word(word, "start") || starts_with_word(word, "run");
}

/* The subcommand is the first word that is not an option. Shells, `env` and similar wrappers do not
 * count, since their node is a separate process. */
bool launch_starts_node(const char *line)
{
    line += strspn(line, BLANKS);
    const char *rest = next_word(line);
    while (strncmp(rest, "--", 2) == 0) { /* "--home=/x", "--trace", "--home /x" */
        bool whole = memchr(rest, '=', strcspn(rest, BLANKS)) != NULL;
        rest = next_word(rest);
        if (!whole && strncmp(rest, "--", 2) != 0 && !is_start_command(line, rest))
            rest = next_word(rest);
    }
    return is_start_command(line, rest);
}

/* Some programs with a `start` subcommand only start a node as a different process. Those that
 * change the user look like one if a flag comes before the command, and that user's options would
 * be believed because root runs them. */
bool launch_is_node(const char *line)
{
    static const char *const starters[] = {"scaller",   "cosmovisor", "docker",  "podman",
                                           "systemctl", "service",    "setpriv", "runuser",
                                           "su",        "sudo",       "doas",    "systemd-run",
                                           "nsenter",   "unshare",    "chroot",  NULL};
    return launch_starts_node(line) && !launch_is_one_of(line + strspn(line, BLANKS), starters);
}
