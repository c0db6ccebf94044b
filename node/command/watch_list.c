/* Reads the list of agents for `stagger watch --agent FILE`. */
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

/* Cuts the next field out of the line at *rest. Returns NULL at its end or at a comment. */
static char *cut_next_field(char **rest)
{
    char *field = *rest + strspn(*rest, SEPARATORS);
    if (!*field || *field == '#')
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
    return strncmp(line, "; ", 2) == 0 || strncmp(line, "sep=", 4) == 0 ||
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

/* Adds the agents of one line. A word alone is a host's name. Several words without an address are
 * refused, so that no agent is left out in silence. */
static bool add_line(struct watch_agents *agents, char *line, struct fault *fault)
{
    uint32_t before = watch_agents_count(agents), notes = 0;
    const char *note = NULL;
    for (const char *field; (field = cut_next_field(&line)) != NULL;) {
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
    for (uint32_t number = 1; text; number++) {
        char *line = cut_next_line(&text);
        if (number <= headings || add_line(agents, line, fault))
            continue;
        snprintf(place, sizeof place, "line %u", number);
        return fault_within(fault, place);
    }
    return watch_agents_count(agents) > before ||
           fault_set(fault, "it lists no agent; expected lines such as 10.0.0.5:26680");
}

/* Returns whether the argument is meant as a file: there is one of that name, or it cannot be a
 * host's. */
static bool is_file_name(const char *argument)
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
    if (!is_file_name(argument))
        return watch_agents_add(agents, argument, fault);
    const char *path = strcmp(argument, "-") == 0 ? "/dev/stdin" : argument;
    bool good = input_text(path, FILE_MAX, false, &text, &size, error)
                    ? add_lines(agents, text, size, fault)
                    : fault_set(fault, "%s", error);
    free(text);
    return good || fault_within(fault, text_brief(path).text);
}
