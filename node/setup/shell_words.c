/* Splits, joins, quotes and expands command lines and variables as systemd and shells do. */
#include "node/setup/shell_words.h"

#include <assert.h>
#include <ctype.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "proto/base/shown.h"

#define BLANKS " \t"

bool words_read_line(const char **text, char *line)
{
    size_t used = 0;
    bool more = true;
    while (more && **text) {
        const char *begin = *text, *first = begin + strspn(begin, BLANKS);
        size_t length = strcspn(begin, "\n");
        *text += length + (begin[length] == '\n');
        if (*first == '#' || *first == ';')
            continue;
        more = length > 0 && begin[length - 1] == '\\';
        memcpy(line + used, begin, length);
        used += length;
        line[used] = '\0';
        if (more)
            line[used - 1] = ' ';
        else if (strspn(line, BLANKS) == used) {
            more = true; /* a blank line */
            used = 0;
        }
    }
    line[used] = '\0';
    return used > 0;
}

/* Decodes the escape sequence after a backslash into `out`, as systemd does. Returns its length, or
 * 0 if it is not valid. */
static size_t decode_escape(const char *text, char *out)
{
    static const char names[] = "abfnrtvs\\\"'", values[] = "\a\b\f\n\r\t\v \\\"'";
    const char *found = *text ? strchr(names, *text) : NULL;
    uint8_t byte;
    if (found) {
        *out = values[found - names];
        return 1;
    }
    if (*text != 'x' || !text[1] || !text[2] || !hex_decode(text + 1, 2, &byte, 1) || !byte)
        return 0;
    *out = (char)byte;
    return 3;
}

json_t *words_split(const char *text)
{
    json_t *words = json_array();
    char *word = malloc(strlen(text) + 1);
    assert(words && word);
    for (text += strspn(text, BLANKS); *text; text += strspn(text, BLANKS)) {
        size_t used = 0;
        char quote = '\0';
        for (; *text && (quote || !strchr(BLANKS, *text)); text++) {
            size_t escaped = *text == '\\' ? decode_escape(text + 1, &word[used]) : 0;
            if (escaped) {
                text += escaped;
                used++;
            } else if (*text == quote) {
                quote = '\0';
            } else if (!quote && (*text == '"' || *text == '\'')) {
                quote = *text;
            } else {
                word[used++] = *text;
            }
        }
        word[used] = '\0';
        words_add(words, word);
    }
    free(word);
    return words;
}

void words_add(json_t *words, const char *word)
{
    words_add_part(words, word, strlen(word));
}

void words_add_part(json_t *words, const char *word, size_t length)
{
    int failed = json_array_append_new(words, json_stringn_nocheck(word, length));
    assert(!failed);
}

void words_add_once(json_t *words, const char *format, ...)
{
    char *line = NULL;
    size_t size = 0;
    va_list arguments;
    FILE *out = open_memstream(&line, &size);
    assert(out);
    va_start(arguments, format);
    vfprintf(out, format, arguments);
    va_end(arguments);
    (void)fclose(out);
    if (words_find_word(words, line) == json_array_size(words))
        words_add(words, line);
    free(line);
}

size_t words_find_word(const json_t *words, const char *word)
{
    size_t at = 0;
    while (at < json_array_size(words) && strcmp(in_list(words, at), word) != 0)
        at++;
    return at;
}

const char *words_find_key(const json_t *lines, const char *line)
{
    for (size_t i = json_array_size(lines); i-- > 0;)
        if (strncmp(in_list(lines, i), line, strcspn(line, "=") + 1) == 0)
            return in_list(lines, i);
    return NULL;
}

char *words_join_lines(const json_t *lines)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    for (size_t i = 0; i < json_array_size(lines); i++)
        fprintf(out, "%s\n", in_list(lines, i));
    (void)fclose(out);
    return text;
}

bool words_have_same_lines(const char *one, const char *other)
{
    while (*one && *one == *other) {
        one++;
        other++;
    }
    return !one[strspn(one, "\n")] && !other[strspn(other, "\n")];
}

bool words_match_pattern(const char *text, const char *const patterns[])
{
    while (*patterns && fnmatch(*patterns, text, 0) != 0)
        patterns++;
    return *patterns != NULL;
}

bool words_can_show(const char *text)
{
    size_t room = strlen(text) + 8;
    char *plain = strdup(text), *shown = malloc(room);
    assert(plain && shown);
    for (char *tab = plain; (tab = strchr(tab, '\t')) != NULL;)
        *tab = ' ';
    /* text_shown() would also hide a URL's password */
    (void)text_columns(plain, UINT32_MAX / 2, shown, room);
    bool is_same = strcmp(shown, plain) == 0;
    free(plain);
    free(shown);
    return is_same;
}

bool words_is_name(const char *text, const char *more)
{
    if (!*text || *text == '-' || *text == '.')
        return false;
    while (*text && (isalnum((unsigned char)*text) || strchr(more, *text)))
        text++;
    return !*text;
}

char *words_escape_for_unit(const char *text, const char *marked)
{
    char *escaped = malloc(2 * strlen(text) + 1), *to = escaped;
    assert(escaped);
    for (; *text; text++) {
        if (*text == '%' || strchr(marked, *text))
            *to++ = *text == '%' ? '%' : '\\';
        *to++ = *text;
    }
    *to = '\0';
    return escaped;
}

char *words_unescape_from_unit(const char *line)
{
    char *plain = malloc(strlen(line) + 1), *to = plain;
    assert(plain);
    for (; *line; line++) {
        if ((*line == '%' && *++line != '%') || (*line == '\\' && !line[1])) {
            free(plain);
            return NULL;
        }
        *to++ = *line;
    }
    *to = '\0';
    return plain;
}

/* Prints the word, quoted if needed; one with both kinds of quotes is joined from parts. */
static void print_quoted_word(const char *word, FILE *out)
{
    if (text_is_word(word)) {
        fputs(word, out);
        return;
    }
    do {
        char mark = *word == '\'' ? '"' : '\'';
        size_t length = strcspn(word, (char[]){mark, '\0'});
        fprintf(out, "%c%.*s%c", mark, (int)length, word, mark);
        word += length;
    } while (*word);
}

bool words_join(const json_t *words, char *out, size_t room)
{
    char *text = NULL;
    size_t size = 0;
    FILE *stream = open_memstream(&text, &size);
    assert(stream);
    for (size_t i = 0; i < json_array_size(words); i++) {
        fputs(i ? " " : "", stream);
        print_quoted_word(in_list(words, i), stream);
    }
    bool good = fclose(stream) == 0 && size < room;
    snprintf(out, room, "%s", good ? text : "");
    free(text);
    return good;
}

static int compare_strings(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

json_t *words_list_sorted_keys(const json_t *object)
{
    size_t count = json_object_size(object), i = 0;
    const char **names = calloc(count + 1, sizeof *names), *name;
    json_t *sorted = json_array(), *unused;
    assert(names && sorted);
    json_object_foreach((json_t *)object, name, unused) names[i++] = name;
    qsort(names, count, sizeof *names, compare_strings);
    for (i = 0; i < count; i++)
        words_add(sorted, names[i]);
    free(names);
    return sorted;
}

/* --- variables --- */

/* Returns the length of the shell variable name at the start of the text, or 0. */
static size_t measure_variable_name(const char *text)
{
    size_t length = 0;
    while (isalnum((unsigned char)text[length]) || text[length] == '_')
        length++;
    return isdigit((unsigned char)*text) ? 0 : length;
}

bool words_assign(json_t *environment, const char *word)
{
    char name[256];
    size_t length = measure_variable_name(word);
    if (!length || length >= sizeof name || word[length] != '=')
        return false;
    memcpy(name, word, length);
    name[length] = '\0';
    return json_object_set_new_nocheck(environment, name, json_string_nocheck(word + length + 1)) ==
           0;
}

void words_assign_all(json_t *environment, const json_t *words)
{
    for (size_t i = 0; i < json_array_size(words); i++)
        (void)words_assign(environment, in_list(words, i));
}

/* Returns the value of the variable after a '$' and advances `text`; NULL if no name follows. */
static const char *read_variable_reference(const char **text, const json_t *environment)
{
    char name[256];
    bool braces = **text == '{';
    const char *at = *text + braces;
    size_t length = measure_variable_name(at);
    if (!length || length >= sizeof name || (braces && !strchr(at, '}')))
        return NULL;
    memcpy(name, at, length);
    name[length] = '\0';
    *text = braces ? strchr(at, '}') + 1 : at + length; /* ${NAME:-default}: the default is left */
    return in_text(environment, name);
}

/* Returns a copy of the word with variables expanded, which the caller frees. With `braces` only
 * ${NAME} is: systemd leaves "$NAME" inside a word to the shell. */
static char *expand_word_variables(const char *word, const json_t *environment, bool braces)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    while (*word) {
        bool is_variable = *word == '$' && (!braces || word[1] == '{' || word[1] == '$');
        const char *value =
            is_variable ? (word++, read_variable_reference(&word, environment)) : NULL;
        if (value)
            fputs(value, out);
        else if (*word)
            fputc(*word++, out); /* "$$" is one */
    }
    (void)fclose(out);
    return text;
}

json_t *words_expand(const json_t *words, const json_t *environment, bool split)
{
    json_t *expanded = json_array();
    assert(expanded);
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *text = in_list(words, i);
        bool whole = *text == '$' && measure_variable_name(text + 1) == strlen(text + 1) && text[1];
        char *value = expand_word_variables(text, environment, split && !whole);
        assert(value);
        if (split && whole) {
            json_t *parts = words_split(value);
            (void)json_array_extend(expanded, parts);
            json_decref(parts);
        } else {
            words_add(expanded, value);
        }
        free(value);
    }
    return expanded;
}
