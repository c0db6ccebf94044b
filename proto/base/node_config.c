/* Looks up single keys in the node's TOML files, line by line. */
#include "proto/base/node_config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/base/input.h"

#define PATH_ROOM 4096
#define BLANKS " \t"

/* Compares `length` characters of two key names. Ignores case, and treats '-' like '_'. */
static bool key_names_equal(const char *one, const char *other, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        char a = one[i] == '-' ? '_' : one[i], b = other[i] == '-' ? '_' : other[i];
        if (!a || !b || strncasecmp(&a, &b, 1) != 0)
            return false;
    }
    return true;
}

/* Returns the text after `key =`, `"key" =` or `table.key =`, or NULL if the line does not set
 * this key. */
static const char *find_value_in_line(const char *line, const char *key)
{
    const char *equals = line + strcspn(line, "=#[\n"), *end = equals;
    if (*equals != '=')
        return NULL;
    while (end > line && strchr(BLANKS "\"'", end[-1]))
        end--;
    const char *name = end;
    while (name > line && !strchr(BLANKS "\"'.", name[-1]))
        name--;
    size_t length = strlen(key);
    bool found = (size_t)(end - name) == length && key_names_equal(name, key, length);
    return found ? equals + 1 + strspn(equals + 1, BLANKS) : NULL;
}

/* Copies the TOML value at `from` without its quotes, escapes and trailing comment. */
static void copy_toml_value(const char *from, char value[NODE_CONFIG_VALUE_MAX])
{
    char quote = *from == '"' || *from == '\'' ? *from++ : '\0';
    size_t used = 0;
    for (; *from && *from != '\n' && used + 1 < NODE_CONFIG_VALUE_MAX; from++) {
        if (quote ? *from == quote : strchr(BLANKS "#", *from) != NULL)
            break;
        if (quote == '"' && *from == '\\' && (from[1] == '"' || from[1] == '\\'))
            from++;
        if (quote || *from != '_') /* numbers can be written as 10_000 */
            value[used++] = *from;
    }
    value[used] = '\0';
}

/* Returns whether the line starts with the table `name` of `length` bytes, either as "[ rpc ]"
 * or as "rpc.laddr = ...". */
static bool line_starts_with_table(const char *line, const char *name, size_t length)
{
    line += strspn(line, BLANKS "[\"'");
    return key_names_equal(line, name, length) && line[length] &&
           strchr(BLANKS "].\"'", line[length]);
}

const char *node_config_find(const char *text, const char *key)
{
    const char *dot = strchr(key, '.'), *name = dot ? dot + 1 : key, *found = NULL;
    size_t table = dot ? (size_t)(dot - key) : 0;
    bool inside = !dot;
    for (const char *line = text; line && !found; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (dot && line[strspn(line, BLANKS)] == '[')
            inside = line_starts_with_table(line, key, table);
        else if (inside || line_starts_with_table(line, key, table))
            found = find_value_in_line(line, name);
    }
    return found;
}

char *node_config_read_text(const char *path)
{
    char error[INPUT_ERROR_MAX], *text;
    size_t size;
    return input_text(path, NODE_CONFIG_BYTES_MAX, true, &text, &size, error) ? text : NULL;
}

bool node_config_copy_value(const char *text, const char *key, char value[NODE_CONFIG_VALUE_MAX])
{
    const char *found = node_config_find(text, key);
    if (found)
        copy_toml_value(found, value);
    return found && *value;
}

/* Reads a key from HOME/config/`file`. Returns false if it is missing or empty. */
static bool read_config_value(const char *home, const char *file, const char *key,
                              char value[NODE_CONFIG_VALUE_MAX])
{
    char path[PATH_ROOM];
    snprintf(path, sizeof path, "%s/config/%s", home, file);
    char *text = node_config_read_text(path);
    bool is_found = node_config_copy_value(text, key, value);
    free(text);
    return is_found;
}

bool node_config_value(const char *home, const char *key, char value[NODE_CONFIG_VALUE_MAX])
{
    return read_config_value(home, "config.toml", key, value);
}

bool node_config_app_value(const char *home, const char *key, char value[NODE_CONFIG_VALUE_MAX])
{
    return read_config_value(home, "app.toml", key, value);
}
