/* Reads hand-written JSON files, and tolerates the usual slips of editing and pasting. */
#include "proto/base/json_file.h"

#include <stdlib.h>
#include <string.h>

#include "proto/base/text.h"

/* Returns whether line `number` (from 1) starts like a comment of the shell or of C. */
static bool line_is_comment(const char *text, int number)
{
    for (; number > 1 && text; number--) {
        text = strchr(text, '\n');
        text += text ? 1 : 0;
    }
    text += text ? strspn(text, " \t") : 0;
    return text && (*text == '#' || strncmp(text, "//", 2) == 0 || strncmp(text, "/*", 2) == 0);
}

/* Replaces each comma before a closing bracket or brace with a space, which keeps the positions
 * in error messages right. */
static void blank_trailing_commas(char *text, size_t size)
{
    char *comma = NULL;
    bool quoted = false;
    for (char *c = text; c < text + size; c++) {
        if (quoted && *c == '\\' && c + 1 < text + size)
            c++;
        else if (*c == '"')
            quoted = !quoted;
        if (quoted || strchr(" \t\n", *c))
            continue;
        if (comma && (*c == '}' || *c == ']'))
            *comma = ' ';
        comma = *c == ',' ? c : NULL;
    }
}

/* --- normalizing values --- */

/* Removes invisible characters and surrounding whitespace from a JSON string, in place. */
static void trim_json_string(json_t *text)
{
    char *copy = strdup(json_string_value(text));
    bool whole = copy && strlen(copy) == json_string_length(text);
    if (whole) { /* a string with a zero byte is refused later */
        text_plain(copy);
        json_string_set(text, text_trim(copy));
    }
    free(copy);
}

/* Trims all strings and deletes all object members that are null, recursively. */
static void normalize_json(json_t *value)
{
    const char *key;
    json_t *inner;
    void *next;
    size_t i;
    if (json_is_string(value))
        trim_json_string(value);
    json_object_foreach_safe(value, next, key, inner)
    {
        if (json_is_null(inner))
            json_object_del(value, key);
        else
            normalize_json(inner);
    }
    json_array_foreach(value, i, inner) normalize_json(inner);
}

/* --- parsing the file --- */

/* Parses the text, which it modifies. Returns NULL with a message that gives the line. */
static json_t *parse_json_text(char *text, size_t size, char error[INPUT_ERROR_MAX])
{
    json_error_t parse_error;
    uint32_t non_utf8_line = text_odd_line(text, size);
    if (strlen(text) == size) { /* a text with a zero byte is refused below */
        text_plain(text);       /* web pages indent with spaces that JSON does not allow */
        size = strlen(text);
    }
    blank_trailing_commas(text, size);
    json_t *json =
        non_utf8_line ? NULL : json_loadb(text, size, JSON_REJECT_DUPLICATES, &parse_error);
    if (non_utf8_line)
        input_fail(error, "line %u: " TEXT_NOT_UTF8, non_utf8_line);
    else if (!json && line_is_comment(text, parse_error.line))
        input_fail(error, "line %d is a comment, which JSON does not allow; remove it",
                   parse_error.line);
    else if (!json)
        input_fail(error, "it is not valid JSON in line %d, column %d: %.120s", parse_error.line,
                   parse_error.column, parse_error.text);
    return json;
}

json_t *json_file_read(const char *path, size_t max, char error[INPUT_ERROR_MAX])
{
    char *text;
    size_t size;
    if (!input_text(path, max, false, &text, &size, error))
        return NULL;
    json_t *json = parse_json_text(text, size, error);
    free(text);
    if (json)
        normalize_json(json);
    return json;
}
