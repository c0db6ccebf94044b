#include "node/home/signer_check.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/node_options.h"
#include "node/home/config_edit.h"
#include "proto/base/node_config.h"

#define KEY "double_sign_check_height"
#define TABLE "consensus"
#define MARK NODE_OPTIONS_AGENTS_CHECK
#define STATE_KEY "priv_validator_state_file"
#define STATE_MARK NODE_OPTIONS_AGENTS_STATE
#define LEAST_BLOCKS 2 /* most releases read one block less than the value says */

static size_t find_line_start(const char *text, const char *at)
{
    while (at > text && at[-1] != '\n')
        at--;
    return (size_t)(at - text);
}

/* The key keeps its spelling, so the line stays valid for whichever fork of CometBFT reads it. */
static bool replace_value(const struct config_file *file, const char *value, const char *mark,
                          struct fault *fault)
{
    size_t line = find_line_start(file->text, value), from = (size_t)(value - file->text);
    size_t end = from + strcspn(value, "\r\n"), room = strlen(mark) + 2 + end - line;
    char *text = malloc(room);
    assert(text);
    (void)snprintf(text, room, "%s %.*s", mark, (int)(end - line), file->text + line);
    bool good = config_file_replace(file, from, end, text, fault);
    free(text);
    return good;
}

/* Adds the line under the table's heading, or as a dotted key if nothing names that table. A table
 * that is defined twice would keep the node from starting. */
static bool add_line(const struct config_file *file, struct fault *fault)
{
    bool is_table_named = false;
    for (const char *line = file->text; *line;) {
        const char *name = line + strspn(line, " \t[\"'"), *end = line + strcspn(line, "\n");
        size_t next = (size_t)(end - file->text) + 1;
        bool is_named = strncmp(name, TABLE, strlen(TABLE)) == 0;
        const char *rest = is_named ? name + strlen(TABLE) : "";
        if (*end && rest[strspn(rest, " \t\"'")] == ']')
            return config_file_replace(file, next, next, KEY " = " MARK "\n", fault);
        is_table_named |= is_named;
        line = *end ? end + 1 : end;
    }
    if (is_table_named)
        return fault_set(fault, "%.200s has no " KEY, file->path);
    return config_file_replace(file, 0, 0, TABLE "." KEY " = " MARK "\n", fault);
}

static bool is_enough(const char *value)
{
    return value && strtoul(value, NULL, 10) >= LEAST_BLOCKS;
}

/* Returns whether a flag or a variable decides in place of config.toml. `obstacle` says how. */
static bool find_override(const char *home, enum signer_check_obstacle *obstacle,
                          struct fault *cause)
{
    char value[NODE_CONFIG_VALUE_MAX];
    if (!node_options_find_override(home, KEY, value))
        return false;
    *obstacle = is_enough(value) ? SIGNER_CHECK_POSSIBLE : SIGNER_CHECK_OVERRULED;
    if (*obstacle == SIGNER_CHECK_OVERRULED)
        (void)fault_set(cause, "a flag or variable of the node sets " KEY " to %.20s", value);
    return true;
}

/* Returns whether the node begins to vote without fetching the latest blocks, so that its check
 * reads only those from before its stop. CometBFT 0.37 has renamed that option. */
static bool skips_catching_up(const char *home, struct fault *cause)
{
    static const char *const keys[] = {"block_sync", "fast_sync"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (node_options_is_off(home, keys[i])) {
            (void)fault_set(
                cause, "%s = false keeps the node from fetching the latest blocks first", keys[i]);
            return true;
        }
    return false;
}

enum signer_check_obstacle signer_check_find_obstacle(const char *home, struct fault *cause)
{
    enum signer_check_obstacle obstacle;
    struct config_file file;
    if (skips_catching_up(home, cause))
        return SIGNER_CHECK_TOO_EARLY;
    if (find_override(home, &obstacle, cause))
        return obstacle;
    bool good = config_file_read(home, "config.toml", &file, cause) &&
                (is_enough(node_config_find(file.text, TABLE "." KEY)) ||
                 config_file_check_writable(&file, cause));
    free(file.text);
    return good ? SIGNER_CHECK_POSSIBLE : SIGNER_CHECK_UNWRITABLE;
}

bool signer_check_set(const char *home, struct fault *fault)
{
    enum signer_check_obstacle obstacle;
    struct config_file file;
    if (find_override(home, &obstacle, fault))
        return obstacle == SIGNER_CHECK_POSSIBLE;
    bool good = config_file_read(home, "config.toml", &file, fault);
    const char *value = good ? node_config_find(file.text, TABLE "." KEY) : NULL;
    if (good && !value)
        good = add_line(&file, fault);
    else if (good && !is_enough(value))
        good = replace_value(&file, value, MARK, fault);
    free(file.text);
    return good;
}

static bool is_marked(const char *value, const char *mark)
{
    return value && strncmp(value, mark, strlen(mark)) == 0;
}

/* Puts the operator's line back, if the value of this key is the agent's. */
static bool restore_line(const char *home, const char *key, const char *mark, struct fault *fault)
{
    struct config_file file;
    bool good = true, is_read = config_file_read(home, "config.toml", &file, NULL);
    const char *value = is_read ? node_config_find(file.text, key) : NULL;
    if (is_marked(value, mark)) {
        const char *rest = value + strlen(mark); /* a blank, or the end of an added line */
        size_t to = (size_t)(rest - file.text) + (*rest != '\0');
        good = config_file_replace(&file, find_line_start(file.text, value), to, "", fault);
    }
    free(file.text);
    return good;
}

bool signer_check_remove(const char *home, struct fault *fault)
{
    return restore_line(home, TABLE "." KEY, MARK, fault);
}

/* --- a node that only listens --- */

static const char *find_listening_state(const char *home, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/" NODE_OPTIONS_LISTENING_FILE, home);
    return path;
}

/* CometBFT signs nothing below the height in its state, and writes that file only when it signs.
 * But its `unsafe-reset-all` sets that height to 0. */
static bool write_listening_state(const char *home, const struct config_file *config,
                                  struct fault *fault)
{
    static const char state[] =
        "{\"height\": \"9000000000000000000\", \"round\": 0, \"step\": 0}\n";
    char path[PATH_MAX];
    char *present = node_config_read_text(find_listening_state(home, path));
    const bool is_intact = present && strcmp(present, state) == 0;
    free(present);
    return is_intact || config_file_write_like(config, path, state, fault);
}

bool signer_check_is_of_sei(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    return node_options_find_value(home, "priv-validator.state-file", value);
}

bool signer_check_can_listen(const char *home, struct fault *cause)
{
    char value[NODE_CONFIG_VALUE_MAX];
    return !node_options_find_override(home, STATE_KEY, value) ||
           fault_set(cause,
                     "it has a third of the voting power, and a flag or variable of the node "
                     "sets " STATE_KEY);
}

bool signer_check_is_listening(const char *home)
{
    struct config_file file;
    const bool is_set = config_file_read(home, "config.toml", &file, NULL) &&
                        is_marked(node_config_find(file.text, STATE_KEY), STATE_MARK);
    free(file.text);
    return is_set;
}

bool signer_check_set_listening(const char *home, struct fault *fault)
{
    struct config_file file;
    bool good = config_file_read(home, "config.toml", &file, fault) &&
                signer_check_can_listen(home, fault) && write_listening_state(home, &file, fault);
    const char *value = good ? node_config_find(file.text, STATE_KEY) : NULL;
    if (good && !value)
        good = config_file_replace(&file, 0, 0, STATE_KEY " = " STATE_MARK "\n", fault);
    else if (good && !is_marked(value, STATE_MARK))
        good = replace_value(&file, value, STATE_MARK, fault);
    free(file.text);
    return good;
}

bool signer_check_remove_listening(const char *home, struct fault *fault)
{
    return restore_line(home, STATE_KEY, STATE_MARK, fault);
}

void signer_check_delete_listening_state(const char *home)
{
    char path[PATH_MAX];
    (void)unlink(find_listening_state(home, path));
}

const char *signer_check_find_original_line(const char *line)
{
    const char *mark = strstr(line, NODE_OPTIONS_MARK);
    return mark ? mark + strlen(NODE_OPTIONS_MARK) : line;
}
