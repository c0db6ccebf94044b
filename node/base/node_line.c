/* Turns a line of a node's output into its level and its text (node_line.h). */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* open_memstream, strsep */
#endif
#include "node/base/node_line.h"

#include <assert.h>
#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "node/base/phrase.h"

#define TIME_WORDS_MAX 2 /* a date, and the time of day */

/* Returns the level that a logger calls by these `length` bytes, or LINE_UNLOGGED. */
static enum line_level parse_level(const char *word, size_t length, bool is_json)
{
    static const struct {
        const char *name;
        enum line_level level;
    } names[] = {{"TRC", LINE_INFO},     {"TRACE", LINE_INFO},  {"DBG", LINE_INFO},
                 {"DBUG", LINE_INFO},    {"DEBU", LINE_INFO},   {"DEBUG", LINE_INFO},
                 {"INF", LINE_INFO},     {"INFO", LINE_INFO},   {"WRN", LINE_WARNING},
                 {"WARN", LINE_WARNING}, {"ERR", LINE_ERROR},   {"ERRO", LINE_ERROR},
                 {"ERRR", LINE_ERROR},   {"ERROR", LINE_ERROR}, {"FTL", LINE_ERROR},
                 {"FATAL", LINE_ERROR},  {"PNC", LINE_ERROR},   {"PANIC", LINE_ERROR}};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *name = names[i].name;
        if (strlen(name) == length && (is_json ? strncasecmp : strncmp)(word, name, length) == 0)
            return names[i].level;
    }
    return LINE_UNLOGGED;
}

static void remove_bytes(char *from, const char *to)
{
    memmove(from, to, strlen(to) + 1);
}

/* --- plain text --- */

/* Removes ANSI colour codes, also those whose ESC an earlier filter has replaced by '?'. */
static void remove_colours(char *text)
{
    char *out = text;
    while (*text) {
        bool begins_code = (*text == '\033' || *text == '?') && text[1] == '[';
        size_t numbers = begins_code ? strspn(text + 2, "0123456789;") : 0;
        if (begins_code && (text[2 + numbers] == 'm' || text[2 + numbers] == 'K'))
            text += numbers + 3;
        else
            *out++ = *text++;
    }
    *out = '\0';
}

/* Removes the time and the level with which a logger begins a line, and returns that level.
 * CometBFT's own logger writes them as "E[2024-01-01|15:04:05.000] ". */
static enum line_level remove_prefix(char *text)
{
    const char *word = text, *end = strstr(text, "] ");
    if (end && strchr("DIE", *text) && text[1] == '[' && isdigit((unsigned char)text[2])) {
        enum line_level level = *text == 'E' ? LINE_ERROR : LINE_INFO;
        remove_bytes(text, end + 2);
        return level;
    }
    for (int i = 0; i < TIME_WORDS_MAX && isdigit((unsigned char)*word); i++) {
        word += strcspn(word, " ");
        word += strspn(word, " ");
    }
    size_t length = strcspn(word, " ");
    enum line_level level = parse_level(word, length, false);
    if (level != LINE_UNLOGGED)
        remove_bytes(text, word + length + strspn(word + length, " "));
    return level;
}

/* Undoes a logger's escapes of these characters, where n is a line break and t a tab. */
static void remove_escapes(char *text, const char *escaped)
{
    char *out = text;
    for (; *text; text++) {
        bool is_escape = *text == '\\' && text[1] && strchr(escaped, text[1]);
        text += is_escape;
        if (is_escape && (*text == 'n' || *text == 't'))
            *out++ = *text == 'n' ? '\n' : ' ';
        else
            *out++ = *text;
    }
    *out = '\0';
}

/* Removes the field with the stack. Other fields can follow it. */
static void remove_stack_field(char *text)
{
    const char *field = phrase_find(text, PHRASE_STACK_FIELD);
    const char *end = phrase_find_end(text, PHRASE_STACK_FIELD);
    if (!field)
        return;
    if (*end != '"') {
        text[field - text] = '\0';
        return;
    }
    for (end++; *end && *end != '"'; end++)
        end += *end == '\\' && end[1];
    remove_bytes(text + (field - text), end + (*end == '"'));
}

static enum line_level read_plain(char *text)
{
    enum line_level level = remove_prefix(text);
    remove_stack_field(text);
    /* A line without a known prefix can still be a logger's, as after the prefix of syslog. */
    remove_escapes(text, level == LINE_UNLOGGED ? "\"" : "\\\"nt");
    return level;
}

/* --- JSON --- */

/* The fields of a line, in the order in which they are written. */
enum field_part { PART_MESSAGE, PART_ERROR, PART_OTHER, PART_NONE };

static enum field_part classify_field(const char *key)
{
    static const struct {
        const char *key;
        enum field_part part;
    } keys[] = {{"message", PART_MESSAGE}, {"_msg", PART_MESSAGE}, {"msg", PART_MESSAGE},
                {"err", PART_ERROR},       {"error", PART_ERROR},  {"level", PART_NONE},
                {"time", PART_NONE},       {"ts", PART_NONE},      {"stack", PART_NONE}};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (strcmp(key, keys[i].key) == 0)
            return keys[i].part;
    return PART_OTHER;
}

/* Writes a field as the plain logger does. */
static void write_field(FILE *out, const char *key, const json_t *value)
{
    const char *string = json_string_value(value);
    if (ftell(out) > 0)
        fputc(' ', out);
    if (classify_field(key) != PART_MESSAGE)
        fprintf(out, "%s=", key);
    if (string && classify_field(key) != PART_MESSAGE && strchr(string, ' '))
        fprintf(out, "\"%s\"", string);
    else if (string)
        fputs(string, out);
    else if (json_is_number(value))
        fprintf(out, "%.16g", json_number_value(value));
    else
        (void)json_dumpf(value, out, JSON_COMPACT | JSON_ENCODE_ANY);
}

static struct node_line read_json(json_t *object)
{
    const char *level = json_string_value(json_object_get(object, "level")), *key;
    struct node_line line = {.level =
                                 level ? parse_level(level, strlen(level), true) : LINE_UNLOGGED};
    size_t size = 0;
    json_t *value;
    FILE *out = open_memstream(&line.text, &size);
    assert(out);
    for (enum field_part part = PART_MESSAGE; part < PART_NONE; part++)
        json_object_foreach(object, key, value)
        {
            if (classify_field(key) == part)
                write_field(out, key, value);
        }
    fclose(out);
    return line;
}

/* --- any line --- */

/* Ends the text before a plan's `info`, as in `UPGRADE "v2" NEEDED at height: 70: INFO`. */
static void remove_plan_info(char *text, enum phrase before_height)
{
    const char *height = phrase_find_end(text, before_height);
    const char *info = height ? strchr(height + strspn(height, ": "), ':') : NULL;
    if (info)
        text[info - text] = '\0';
}

/* Makes one line of an error that has several, without a stack that it ends in. */
static void join_lines(char *text)
{
    const char *stack = phrase_find(text, PHRASE_STACK_LINE);
    size_t length = stack ? (size_t)(stack - text) : strlen(text);
    while (length > 0 && isspace((unsigned char)text[length - 1]))
        length--;
    text[length] = '\0';
    for (char *at = text; (at = strchr(at, '\n')) != NULL;)
        *at = ' ';
}

struct node_line node_line_read(const char *raw)
{
    struct node_line line = {.text = strdup(raw)};
    assert(line.text);
    remove_colours(line.text);
    json_t *object = *line.text == '{'
                         ? json_loads(line.text, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL)
                         : NULL;
    if (object) {
        node_line_release(&line);
        line = read_json(object);
        json_decref(object);
    } else {
        line.level = read_plain(line.text);
    }
    remove_plan_info(line.text, PHRASE_UPGRADE_NEEDED_AT_HEIGHT);
    remove_plan_info(line.text, PHRASE_UPGRADE_SKIPPED_AT);
    join_lines(line.text);
    return line;
}

void node_line_release(struct node_line *line)
{
    free(line->text);
    line->text = NULL;
}

void node_line_pass(const char *raw, node_line_taker *take, void *owner)
{
    struct node_line line = node_line_read(raw);
    if (*line.text)
        take(owner, &line);
    node_line_release(&line);
}

void node_line_pass_text(const char *text, node_line_taker *take, void *owner)
{
    char *copy = strdup(text), *rest = copy;
    assert(copy);
    for (const char *raw; (raw = strsep(&rest, "\r\n")) != NULL;)
        node_line_pass(raw, take, owner);
    free(copy);
}

bool node_line_pass_file(int file, int64_t from, int64_t tail_bytes, node_line_taker *take,
                         void *owner)
{
    int64_t end = file < 0 ? -1 : lseek(file, 0, SEEK_END);
    from = from <= end ? from : 0;
    bool is_cut = end - from > tail_bytes;
    from = is_cut ? end - tail_bytes : from;
    if (end <= from)
        return false;
    char *text = calloc(1, (size_t)(end - from) + 1);
    assert(text);
    ssize_t size = pread(file, text, (size_t)(end - from), from);
    for (ssize_t i = 0; i < size; i++)
        if (text[i] == '\0') /* a crash of the host can leave zeros */
            text[i] = '\n';
    node_line_pass_text(is_cut ? text + strcspn(text, "\n") : text, take, owner);
    free(text);
    return true;
}
