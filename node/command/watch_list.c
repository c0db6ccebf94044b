/* Reads the list of agents for `stagger watch --agent FILE`. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* strcasestr */
#endif
#include "node/command/watch_list.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "proto/base/input.h"
#include "proto/base/shown.h"

#define FILE_MAX ((size_t)4 << 20)
#define BLANKS " \t"
#define SEPARATORS BLANKS ",;|\"'"

#define CELL_SEPARATORS ",;|\t"
#define COLUMNS_MAX 32

struct column {
    char separator; /* 0: the list is not a table */
    uint32_t number;
};

/* Replaces the no-break spaces and typographic quotation marks of word processors by blanks, and
 * also the zero bytes of exports, which would end the list early. */
static void blank_out_typography(char *text, size_t size)
{
    static const char *const marks[] = {"\u00a0", "\u200b", "\u2018", "\u2019", "\u201c", "\u201d"};
    for (size_t i = 0; i < size; i++)
        if (text[i] == '\0')
            text[i] = ' ';
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        for (char *at = text; (at = strstr(at, marks[i])) != NULL;)
            memset(at, ' ', strlen(marks[i]));
}

/* Returns the length of the field at the start of `text`. Within the "x:TOKEN@" of a URL only a
 * blank ends it, since a token can have any other character. */
static size_t measure_field(const char *text)
{
    size_t length = strcspn(text, SEPARATORS);
    const char *scheme = strstr(text, "://");
    if (!scheme || scheme >= text + length)
        return length;
    const char *user = scheme + strlen("://"), *sign = user + strcspn(user, BLANKS "/@");
    return *sign == '@' ? (size_t)(sign - text) + strcspn(sign, SEPARATORS) : length;
}

/* Cuts the next field out of the line at *rest. Returns NULL at its end or at a comment, which the number in "sentry #1" is not. */
static char *cut_next_field(char **rest)
{
    char *field = *rest + strspn(*rest, SEPARATORS);
    size_t digits = *field == '#' ? strspn(field + 1, "0123456789") : 0;
    if (!*field || (*field == '#' && (digits == 0 || !strchr(SEPARATORS, field[digits + 1]))))
        return NULL;
    char *end = field + measure_field(field);
    *rest = *end ? end + 1 : end;
    *end = '\0';
    return field;
}

/* Returns whether a word is one that stands above a column of addresses, such as "URL" or
 * "agents:". */
static bool is_heading_word(const char *word)
{
    static const char *const words[] = {"address", "addresses", "agent", "agents", "endpoint",
                                        "host",    "hosts",     "url",   "urls"};
    size_t length = strcspn(word, ":");
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (length == strlen(words[i]) && strncasecmp(word, words[i], length) == 0)
            return true;
    return false;
}

/* Returns whether a field has a scheme, a token or a port. A colon at its end only ends a note, and
 * one after nothing but digits is in a time of day. */
static bool is_address(const char *field)
{
    const char *colon = strchr(field, ':');
    return colon && colon[1] != '\0' && field + strspn(field, "0123456789-T") != colon;
}

/* Returns whether a line has no fields: it is a comment as in agent.conf, a spreadsheet's choice of
 * separator, or a fence of Markdown. */
static bool is_decoration(const char *line)
{
    line += strspn(line, BLANKS);
    return *line == '#' || strncmp(line, "; ", 2) == 0 || strncmp(line, "sep=", 4) == 0 ||
           strncmp(line, "```", 3) == 0;
}

/* Cuts the next line out of the text at *rest, which becomes NULL after the last one. Decoration is
 * returned as an empty line. */
static char *cut_next_line(char **rest)
{
    char *line = *rest;
    *rest = strchr(line, '\n');
    if (*rest)
        *(*rest)++ = '\0';
    if (is_decoration(line))
        *line = '\0';
    return line;
}

/* Returns how many lines are a title and headings: those up to the last heading above the first
 * address. */
static uint32_t count_heading_lines(const char *text)
{
    char *copy = strdup(text), *next = copy;
    uint32_t count = 0;
    bool has_address = false;
    assert(copy);
    for (uint32_t number = 1; next && !has_address; number++) {
        char *line = cut_next_line(&next);
        bool is_heading = false;
        for (const char *field; !has_address && (field = cut_next_field(&line)) != NULL;) {
            has_address = is_address(field);
            is_heading = is_heading || is_heading_word(field);
        }
        if (is_heading && !has_address)
            count = number;
    }
    free(copy);
    return count;
}

/* Returns the length of the cell at the start of `text`, which ends at a separator outside of quotes and tokens. */
static size_t measure_cell(const char *text, char separator)
{
    bool is_quoted = false;
    size_t at = 0;
    while (text[at] && text[at] != '\n' && (is_quoted || text[at] != separator)) {
        size_t field = measure_field(text + at), line = strcspn(text + at, "\n");
        is_quoted ^= text[at] == '"';
        at += field > 0 && field <= line ? field : 1;
    }
    return at;
}

/* Cuts the cell with this number out of a line; "" if it has fewer. */
static char *cut_cell(char *line, char separator, uint32_t number)
{
    for (; number > 0 && *line; number--) {
        line += measure_cell(line, separator);
        line += *line != '\0';
    }
    line[measure_cell(line, separator)] = '\0';
    return line;
}

static bool has_address_in_column(const char *rows, struct column column)
{
    char *copy = strdup(rows);
    bool has_address = false;
    assert(copy);
    for (char *next = copy; next && !has_address;) {
        char *cell = cut_cell(cut_next_line(&next), column.separator, column.number);
        for (const char *field; (field = cut_next_field(&cell)) != NULL;)
            has_address = has_address || is_address(field);
    }
    free(copy);
    return has_address;
}

/* Rates how well a title fits the column of the agents' addresses; 0 if it does not. */
static int rate_title(const char *title)
{
    if (strcasestr(title, "agent") || strcasestr(title, "stagger"))
        return 3;
    if (strcasestr(title, "rpc") || strcasestr(title, "p2p"))
        return 0;
    return strcasestr(title, "address") || strcasestr(title, "url") ? 2 : 1;
}

/* Finds the one column with addresses whose title fits best. If there is none, whole lines count. */
static struct column find_agents_column(char *heading, const char *rows)
{
    struct column column = {.separator = heading[strcspn(heading, CELL_SEPARATORS)]}, best = {0};
    int best_rating = 0;
    for (; column.separator && *heading && column.number < COLUMNS_MAX; column.number++) {
        char *title = heading;
        heading += measure_cell(heading, column.separator);
        if (*heading)
            *heading++ = '\0';
        int rating = rate_title(title);
        if (rating < best_rating || !has_address_in_column(rows, column))
            continue;
        best = rating > best_rating ? column : (struct column){0};
        best_rating = rating;
    }
    return best;
}

/* Returns the part of a row that names its agent: nothing if that cell is empty or says "none yet". */
static char *cut_agents_part(char *line, struct column column)
{
    if (!column.separator || (!strchr(line, column.separator) && strchr(line, ':')))
        return line;
    char *cell = cut_cell(line, column.separator, column.number);
    return strpbrk(cell, ".:") ? cell : cell + strlen(cell);
}

/* Adds the agents of one line. A word alone is a host's name. Several words without an address are
 * refused, so that no agent is left out in silence. */
static bool add_line(struct watch_agents *agents, char *line, struct fault *fault)
{
    uint32_t before = watch_agents_count(agents), notes = 0;
    const char *note = NULL;
    for (const char *field; (field = cut_next_field(&line)) != NULL;) {
        if (*field == '#' && watch_agents_count(agents) > before)
            break;
        if (!is_address(field)) {
            note = field;
            notes++;
        } else if (!watch_agents_add(agents, field, fault)) {
            return false;
        }
    }
    if (watch_agents_count(agents) > before || notes == 0)
        return true;
    if (notes == 1)
        return watch_agents_add(agents, note, fault);
    return fault_set(fault, "expected an address such as 10.0.0.5:26680, in one column; a comment "
                            "begins with #");
}

static bool add_lines(struct watch_agents *agents, char *text, size_t size, struct fault *fault)
{
    uint32_t before = watch_agents_count(agents);
    char place[32];
    blank_out_typography(text, size);
    uint32_t headings = count_heading_lines(text);
    struct column column = {0};
    for (uint32_t number = 1; text; number++) {
        char *line = cut_next_line(&text);
        if (number == headings && text)
            column = find_agents_column(line, text);
        if (number <= headings || add_line(agents, cut_agents_part(line, column), fault))
            continue;
        snprintf(place, sizeof place, "line %u", number);
        return fault_within(fault, place);
    }
    return watch_agents_count(agents) > before ||
           fault_set(fault, "it lists no agent; expected lines such as 10.0.0.5:26680");
}

bool watch_list_is_file_name(const char *argument)
{
    static const char *const endings[] = {".conf", ".csv", ".list", ".tsv", ".txt"};
    const char *ending = strrchr(argument, '.');
    struct stat about;
    if (*argument == '/' || *argument == '.' || strcmp(argument, "-") == 0)
        return true;
    if (stat(argument, &about) == 0 && !S_ISDIR(about.st_mode))
        return true;
    for (size_t i = 0; ending && i < sizeof endings / sizeof *endings; i++)
        if (strcasecmp(ending, endings[i]) == 0)
            return !is_address(argument);
    return false;
}

bool watch_list_add_argument(struct watch_agents *agents, const char *argument, struct fault *fault)
{
    char error[INPUT_ERROR_MAX], *text = NULL;
    size_t size;
    if (!watch_list_is_file_name(argument))
        return watch_agents_add(agents, argument, fault);
    const char *path = strcmp(argument, "-") == 0 ? "/dev/stdin" : argument;
    bool good = input_text(path, FILE_MAX, false, &text, &size, error)
                    ? add_lines(agents, text, size, fault)
                    : fault_set(fault, "%s", error);
    free(text);
    return good || fault_within(fault, text_brief(path).text);
}
