/* Recognises commands that do nothing but start a node (start_command.h). */
#include "node/docker/start_command.h"

#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/launch.h"

#define BLANKS " \t"
#define LINE_ROOM 4096
#define NAME_ROOM 200

static const char *skip_word(const char *line)
{
    line += strcspn(line, BLANKS);
    return line + strspn(line, BLANKS);
}

bool start_command_is_scaller(const char *line)
{
    static const char *const scaller[] = {"scaller", NULL};
    return launch_is_one_of(line, scaller);
}

/* Returns where the real command begins, after variables and programs that only pass it on. */
static const char *skip_wrappers(const char *line)
{
    static const char *const wrappers[] = {"env",    "exec", "nohup",     "nice", "ionice",
                                           "setsid", "tini", "dumb-init", NULL};
    static const char *const with_user[] = {"gosu", "su-exec", NULL};
    line += strspn(line, BLANKS);
    for (;;) {
        bool is_variable = memchr(line, '=', strcspn(line, BLANKS)) != NULL;
        bool is_number = *line != '\0' && strspn(line, "0123456789") == strcspn(line, BLANKS);
        bool is_option = *line == '-' || is_number;
        if (launch_is_one_of(line, with_user))
            line = skip_word(skip_word(line));
        else if (is_variable || is_option || launch_is_one_of(line, wrappers))
            line = skip_word(line);
        else
            return line;
    }
}

/* Returns whether cosmovisor is to start the node. Its `run` passes on any command, even one that
 * erases the data. */
static bool is_cosmovisor_start(const char *line)
{
    static const char *const run[] = {"run", NULL};
    const char *word = line;
    while (*word != '\0' && !launch_is_one_of(word, run))
        word = skip_word(word);
    return *word == '\0' || launch_starts_node(word);
}

/* Returns whether the line runs `start` of the node's own binary, or of a program that is known to
 * do no more than that. While the node's binary is not known, a script is told by its suffix. */
static bool is_plain_start(const char *line, const char *node)
{
    static const char *const cosmovisor[] = {"cosmovisor", NULL};
    char binary[NAME_ROOM], program[NAME_ROOM];
    line = skip_wrappers(line);
    (void)snprintf(binary, sizeof binary, "%.*s", (int)strcspn(node, BLANKS), node);
    (void)snprintf(program, sizeof program, "%.*s", (int)strcspn(line, BLANKS), line);
    if (!launch_starts_node(line))
        return false;
    if (start_command_is_scaller(line))
        return true;
    if (launch_is_one_of(line, cosmovisor))
        return is_cosmovisor_start(line);
    if (!launch_is_node(line))
        return false;
    return *binary ? strcmp(launch_base_name(program), launch_base_name(binary)) == 0
                   : strchr(launch_base_name(program), '.') == NULL;
}

/* Returns the length of a script's first command. The "&" of a redirection does not end it. */
static size_t measure_command(const char *script)
{
    size_t at = 0;
    for (; script[at] != '\0'; at++) {
        bool redirects =
            script[at] == '&' && (script[at + 1] == '>' || (at > 0 && script[at - 1] == '>'));
        if (strchr(";&|\n", script[at]) != NULL && !redirects)
            break;
    }
    return at;
}

/* Returns whether a shell's script has one plain start, and otherwise only commands that set up the
 * shell or keep the node's output. Outside a pipe, `tee` would empty its file. */
static bool is_plain_script(const char *script, const char *node)
{
    static const char *const harmless[] = {"cd", "export", "ulimit", "umask", "set", NULL};
    static const char *const recorders[] = {"tee", "logger", NULL};
    char command[LINE_ROOM];
    int starts = 0;
    bool gets_output = false;
    if (strpbrk(script, "`()") != NULL)
        return false;
    while (*(script += strspn(script, ";&|\n" BLANKS)) != '\0') {
        size_t length = measure_command(script);
        (void)snprintf(command, sizeof command, "%.*s", (int)length, script);
        if (is_plain_start(command, node))
            starts++;
        else if (!launch_is_one_of(command, gets_output ? recorders : harmless))
            return false;
        script += length;
        gets_output = starts > 0 && script[0] == '|' && script[1] != '|';
    }
    return starts == 1;
}

/* Returns whether the words are a shell, an option such as -c or -lc, and a script. */
static bool is_shell_with_script(const json_t *words)
{
    const char *option = in_list(words, 1);
    return json_array_size(words) == 3 && launch_is_shell(in_list(words, 0)) && option[0] == '-' &&
           option[1] != '-' && strchr(option, 'c') != NULL;
}

static void join_words(const json_t *words, char line[LINE_ROOM])
{
    size_t used = 0;
    *line = '\0';
    for (size_t i = 0; i < json_array_size(words) && used < LINE_ROOM; i++)
        used += (size_t)snprintf(line + used, LINE_ROOM - used, "%s ", in_list(words, i));
}

const char *start_command_find_program(const json_t *words)
{
    char line[LINE_ROOM];
    join_words(words, line);
    const char *command = skip_wrappers(line);
    const size_t length = strcspn(command, BLANKS);
    for (size_t i = 1; *command == '/' && i < json_array_size(words); i++)
        if (strlen(in_list(words, i)) == length && strncmp(in_list(words, i), command, length) == 0)
            return in_list(words, i);
    return in_list(words, 0);
}

bool start_command_lacks_start(const json_t *words, const char *node)
{
    const char *const binary[] = {launch_base_name(node), NULL};
    char line[LINE_ROOM];
    join_words(words, line);
    const char *command = skip_wrappers(line);
    bool is_known =
        start_command_is_scaller(command) || (*node && launch_is_one_of(command, binary));
    return is_known && !launch_starts_node(command);
}

json_t *start_command_choose(const json_t *words, const char *node)
{
    char line[LINE_ROOM];
    if (start_command_is_scaller(in_list(words, 0)) && strcmp(in_list(words, 1), "join") == 0)
        return json_pack("[s, s]", in_list(words, 0), "start");
    join_words(words, line);
    bool is_plain = is_shell_with_script(words) ? is_plain_script(in_list(words, 2), node)
                                                : is_plain_start(line, node);
    return is_plain ? json_deep_copy(words) : NULL;
}
