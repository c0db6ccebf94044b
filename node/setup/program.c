/* Recognizes a node's binary and arguments in a command line or a shell script. */
#include "node/setup/program.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/base/launch.h"
#include "node/setup/unit.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"
#include "proto/base/word.h"

#define COSMOVISOR "cosmovisor"
#define DEPTH_MAX 4 /* scripts that start or read scripts */

static bool is_stagger(const char *name)
{
    static const char *const names[] = {"stagger", "stagger[-_.]*", NULL};
    return words_match_pattern(name, names);
}

/* Returns whether the program is a tool such as docker or systemctl, whose `start` starts no node
 * that could be found here. */
static bool is_non_node_program(const char *name)
{
    static const char *const others[] = {"docker",  "podman",         "systemctl", "service", "lxc",
                                         "kubectl", "docker-compose", "scaller",   NULL};
    return word_is_one_of(name, others) || is_stagger(name);
}

static bool is_cosmovisor(const char *word)
{
    return strncmp(launch_base_name(word), COSMOVISOR, strlen(COSMOVISOR)) == 0;
}

/* Returns the index of the node's subcommand, or 0: `start`, CometBFT's `node`, Story's and Omni's
 * `run`, or whatever follows `cosmovisor run`. */
static size_t find_start_subcommand(const json_t *words)
{
    size_t run = 0;
    for (size_t i = 1; i < json_array_size(words); i++) {
        const char *before = launch_base_name(in_list(words, i - 1)), *word = in_list(words, i);
        bool comet = strcmp(before, "cometbft") == 0 || strcmp(before, "tendermint") == 0;
        if (is_cosmovisor(before) && strcmp(word, "run") == 0)
            return i + 1 < json_array_size(words) ? i + 1 : 0;
        if (strcmp(word, comet ? "node" : "start") == 0)
            return i;
        if (!run && strcmp(word, "run") == 0)
            run = i;
    }
    return run;
}

/* Returns the index of the binary: the first word, or after a wrapper such as `env` the one before
 * the subcommand. */
static size_t find_binary_index(const json_t *words, size_t start)
{
    static const char *const wrappers[] = {
        "env",     "nice",    "ionice", "taskset",   "chrt", "numactl", "sudo",
        "setpriv", "runuser", "gosu",   "su-exec",   "tini", "nohup",   "stdbuf",
        "exec",    "chpst",   "setsid", "dumb-init", "time", "screen",  NULL};
    size_t before = start - 1;
    if (before > 0 && is_cosmovisor(in_list(words, before - 1)))
        before--; /* in front of its own `run` */
    return launch_is_one_of(in_list(words, 0), wrappers) ? before : 0;
}

/* --- cosmovisor's settings in a file --- */

/* Adds a line such as "daemon_name = 'gaiad'" to the environment as DAEMON_NAME=gaiad, unless that
 * is set. */
static void parse_cosmovisor_setting(char *line, json_t *environment)
{
    static const char *const times[] = {"_GRACE", "_DELAY", "_INTERVAL"};
    char *equals = strchr(line, '='), *name = line + strspn(line, " \t"), word[HOST_PATH_MAX];
    size_t length = strcspn(name, " \t=");
    if (!equals || *name == '[')
        return;
    for (char *letter = name; letter < name + length; letter++)
        *letter = (char)toupper((unsigned char)*letter);
    json_t *value = words_split(equals + 1);
    const char *text = in_list(value, 0), *unit = "";
    for (size_t i = 0; i < sizeof times / sizeof *times; i++)
        if (length > strlen(times[i]) &&
            strncmp(name + length - strlen(times[i]), times[i], strlen(times[i])) == 0)
            unit = text[strspn(text, "0123456789")] ? "" : "ns"; /* as Go writes a time */
    name[length] = '\0';
    if (*text && !*in_text(environment, name)) {
        snprintf(word, sizeof word, "%s=%s%s", name, text, unit);
        (void)words_assign(environment, word);
    }
    json_decref(value);
}

static void read_cosmovisor_config(const struct host *host, const char *path, json_t *environment)
{
    char *text = *path == '/' ? host_read_text(host, path) : NULL, *line = NULL;
    const char *rest = text;
    if (text)
        line = malloc(strlen(text) + 1);
    while (line && words_read_line(&rest, line))
        parse_cosmovisor_setting(line, environment);
    free(line);
    free(text);
}

/* Removes `--cosmovisor-config FILE` (in any case, also with one dash) from the arguments, and
 * reads that file into the environment. */
static void extract_cosmovisor_config(const struct host *host, json_t *args, json_t *environment)
{
    static const char option[] = "cosmovisor-config";
    for (size_t i = 0; i < json_array_size(args);) {
        const char *word = in_list(args, i), *name = word + strspn(word, "-");
        const char *value = name + strlen(option) * (strlen(name) >= strlen(option));
        if (*word != '-' || strncasecmp(name, option, strlen(option)) != 0 ||
            (*value && *value != '=')) {
            i++;
            continue;
        }
        bool apart = !*value;
        read_cosmovisor_config(host, apart ? in_list(args, i + 1) : value + 1, environment);
        (void)json_array_remove(args, i);
        if (apart)
            (void)json_array_remove(args, i);
    }
}

/* Fills in the node's binary and arguments from a plain command line whose subcommand has the index
 * `start`. Returns false if it starts no node. */
static bool parse_node_command(const struct host *host, const json_t *words, size_t start,
                               json_t *environment, struct host_node *node)
{
    if (!start)
        return false;
    size_t at = find_binary_index(words, start);
    const char *name = launch_base_name(in_list(words, at));
    for (size_t i = 0; i < at; i++)
        (void)words_assign(environment, in_list(words, i));
    node->is_agent |= is_stagger(name) && strcmp(in_list(words, start), "run") == 0;
    if (!*name || is_non_node_program(name))
        return false;
    node->cosmovisor = is_cosmovisor(name);
    json_decref(node->args);
    node->args = json_array();
    for (size_t i = at + 1; i < json_array_size(words); i++) {
        const char *word = in_list(words, i);
        if (!(node->cosmovisor && i == at + 1 && strcmp(word, "run") == 0))
            words_add(node->args, word);
    }
    if (node->cosmovisor) {
        extract_cosmovisor_config(host, node->args, environment);
        name = in_text(environment, "DAEMON_NAME");
    } else {
        snprintf(node->program, sizeof node->program, "%s", in_list(words, at));
    }
    snprintf(node->name, sizeof node->name, "%s", name);
    return true;
}

/* --- shells --- */

/* Returns a new array with the node's command alone, without operators and redirections: `dcld
 * start >> log 2>&1 &`. */
static json_t *strip_shell_syntax(const json_t *words)
{
    static const char *const ends[] = {"&&", "||", "|", ";", "&", "then", "do", "{", NULL};
    static const char *const left_out[] = {"exec", "@", "*", NULL};
    json_t *command = json_array();
    size_t start = find_start_subcommand(words);
    assert(command);
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *word = in_list(words, i);
        bool ends_here = word_is_one_of(word, ends) || strpbrk(word, "<>");
        if (ends_here && i > start)
            break;
        if (ends_here)
            (void)json_array_clear(command);
        else if (!word_is_one_of(word, left_out))
            words_add(command, word);
    }
    return command;
}

static bool find_node_in_script(const struct host *host, const char *text, json_t *environment,
                                struct host_node *node, int depth);

/* Looks for the node's start command in a command line, and in the shell commands and scripts that
 * it runs, up to DEPTH_MAX deep. Fills in `node`, and returns whether it has found one. */
static bool find_node_in_command(const struct host *host, const json_t *words, json_t *environment,
                                 struct host_node *node, int depth)
{
    const char *first = in_list(words, 0);
    size_t script = 0;
    if (launch_is_shell(first)) {
        for (script = 1; *in_list(words, script) == '-'; script++)
            if (strchr(in_list(words, script), 'c'))
                return depth < DEPTH_MAX && find_node_in_script(host, in_list(words, script + 1),
                                                                environment, node, depth + 1);
    } else if (parse_node_command(host, words, find_start_subcommand(words), environment, node)) {
        return true;
    }
    /* "tmux new -d 'dcld start'", "su -c 'dcld start' dcl" */
    for (size_t i = 1; !script && depth < DEPTH_MAX && i < json_array_size(words); i++)
        if (strchr(in_list(words, i), ' ') &&
            find_node_in_script(host, in_list(words, i), environment, node, depth + 1))
            return true;
    char *text =
        *in_list(words, script) == '/' ? host_read_text(host, in_list(words, script)) : NULL;
    struct host named = *host; /* who can write the script names the files in it */
    if (text && named.reader.uid == 0)
        named.reader = access_find_controller(host, in_list(words, script));
    bool good = text && strncmp(text, "#!", 2) == 0 && depth < DEPTH_MAX &&
                find_node_in_script(&named, text, environment, node, depth + 1);
    free(text);
    return good;
}

/* Returns whether the node's arguments have --unsafe-skip-upgrades. A script uses that after a
 * failed upgrade, so it is not the usual command. */
static bool skips_upgrades(const struct host_node *node)
{
    static const char option[] = "--unsafe-skip-upgrades";
    size_t at = 0;
    while (at < json_array_size(node->args) &&
           strncmp(in_list(node->args, at), option, strlen(option)) != 0)
        at++;
    return at < json_array_size(node->args);
}

/* Returns the words up to the next ';' or "&&" as a new array, and advances `at`. */
static json_t *take_next_command(const json_t *line, size_t *at)
{
    json_t *words = json_array();
    bool ends = false;
    assert(words);
    while (!ends && *at < json_array_size(line)) {
        const char *word = in_list(line, (*at)++);
        size_t length = strlen(word);
        if (strcmp(word, "&&") == 0)
            break;
        ends = length && word[length - 1] == ';';
        if (length != 1 || !ends)
            words_add_part(words, word, length - ends);
    }
    return words;
}

/* Updates PWD in the environment for each "cd DIR". */
static void track_cd_command(const json_t *words, json_t *environment)
{
    char path[HOST_PATH_MAX];
    for (size_t i = 0; i + 1 < json_array_size(words); i++) {
        const char *folder = in_list(words, i + 1), *before = in_text(environment, "PWD");
        if (strcmp(in_list(words, i), "cd") != 0 || *folder == '-')
            continue;
        snprintf(path, sizeof path, "%.2000s%s%.2000s", *folder == '/' ? "" : before,
                 *folder == '/' ? "" : "/", folder);
        (void)json_object_set_new_nocheck(environment, "PWD", json_string_nocheck(path));
    }
}

/* Reads the file of `. FILE` or `source FILE` as a part of the script, with the rights of the user
 * who can write it. Returns whether it starts a node. */
static bool follow_sourced_file(const struct host *host, const char *file, json_t *environment,
                                struct host_node *node, int depth)
{
    char path[HOST_PATH_MAX];
    bool is_in_home = strncmp(file, "~/", 2) == 0;
    const char *folder = *file == '/' ? "" : in_text(environment, is_in_home ? "HOME" : "PWD");
    snprintf(path, sizeof path, "%.2000s%s%.2000s", folder, *folder ? "/" : "",
             file + (is_in_home ? 2 : 0));
    char *text = *path == '/' && depth < DEPTH_MAX ? host_read_text(host, path) : NULL;
    struct host named = *host;
    if (text && named.reader.uid == 0)
        named.reader = access_find_controller(host, path);
    bool found = text && find_node_in_script(&named, text, environment, node, depth + 1);
    free(text);
    return found;
}

/* Applies one shell command's assignments, sourced file and `cd` to `environment`, without running
 * anything. Returns whether it starts a node, and then fills in `node`. Takes ownership of
 * `command`. */
static bool interpret_script_command(const struct host *host, json_t *command, json_t *environment,
                                     struct host_node *node, int depth)
{
    static const char *const sources[] = {".", "source", NULL};
    json_t *words = words_expand(command, environment, false);
    size_t first = strcmp(in_list(words, 0), "export") == 0;
    size_t verb = strcmp(in_list(words, 0), "then") == 0;
    bool found = false;
    if (word_is_one_of(in_list(words, verb), sources)) {
        found = follow_sourced_file(host, in_list(words, verb + 1), environment, node, depth);
    } else if (words_assign(environment, in_list(words, first)) && !find_start_subcommand(words)) {
        for (size_t i = first + 1; i < json_array_size(words); i++)
            (void)words_assign(environment, in_list(words, i));
    } else {
        track_cd_command(words, environment);
        json_t *cut = strip_shell_syntax(words);
        found = find_node_in_command(host, cut, environment, node, depth);
        json_decref(cut);
    }
    json_decref(words);
    json_decref(command);
    return found;
}

/* Reads a shell script's commands until one starts a node, and fills in `node`. A later start is
 * preferred to one with --unsafe-skip-upgrades. Returns whether it has found one. */
static bool find_node_in_script(const struct host *host, const char *text, json_t *environment,
                                struct host_node *node, int depth)
{
    char *line = malloc(strlen(text) + 1);
    bool found = false;
    assert(line);
    while ((!found || skips_upgrades(node)) && words_read_line(&text, line)) {
        json_t *split = words_split(line);
        for (size_t at = 0; at < json_array_size(split) && (!found || skips_upgrades(node));)
            found = interpret_script_command(host, take_next_command(split, &at), environment, node,
                                             depth) ||
                    found;
        json_decref(split);
    }
    free(line);
    return found;
}

bool program_find_node(const struct host *host, const json_t *words, json_t *environment,
                       struct host_node *node)
{
    if (find_node_in_command(host, words, environment, node, 0))
        return true;
    /* cosmovisor behind a script that cannot be followed: its variables say enough */
    if (node->is_agent || !*in_text(environment, "DAEMON_NAME") ||
        !*in_text(environment, "DAEMON_HOME") || unit_is_default_variable(host, "DAEMON_NAME"))
        return false;
    node->cosmovisor = node->is_known_by_variables = true;
    snprintf(node->name, sizeof node->name, "%s", in_text(environment, "DAEMON_NAME"));
    return true;
}

bool program_guess_node(const struct host *host, const json_t *words, json_t *environment,
                        struct host_node *node)
{
    static const char *const subcommands[] = {"node", "serve", "server", "daemon", NULL};
    size_t start = 1;
    while (start < json_array_size(words) && !word_is_one_of(in_list(words, start), subcommands))
        start++;
    return start < json_array_size(words) && !launch_is_shell(in_list(words, 0)) &&
           parse_node_command(host, words, start, environment, node);
}
