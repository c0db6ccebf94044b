/* Reads the list of agents for `stagger watch --agent FILE`. */
#include "node/command/watch_list.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "proto/base/input.h"
#include "proto/base/shown.h"

#define FILE_MAX ((size_t)4 << 20)
#define BLANKS " \t"
#define SEPARATORS BLANKS ",;|\"'"

/* Replaces the no-break spaces and typographic quotation marks of word processors by blanks. */
static void blank_out_typography(char *text)
{
    static const char *const marks[] = {"\u00a0", "\u200b", "\u2018", "\u2019", "\u201c", "\u201d"};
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

/* Returns whether a field has a scheme, a token or a port. A colon at its end only ends a note. */
static bool is_address(const char *field)
{
    const char *colon = strchr(field, ':');
    return colon && colon[1] != '\0';
}

/* Adds the agents of one line. A word alone is a host's name. Several words without an address are
 * refused unless they are a heading, so that no agent is left out in silence. */
static bool add_line(struct watch_agents *agents, char *line, struct fault *fault)
{
    uint32_t before = watch_agents_count(agents), notes = 0;
    const char *note = NULL;
    bool is_heading = false;
    if (strncmp(line + strspn(line, BLANKS), "; ", 2) == 0)
        return true; /* a comment as in agent.conf; without the blank it is an empty column */
    for (const char *field; (field = cut_next_field(&line)) != NULL;) {
        if (!is_address(field)) {
            is_heading = is_heading || is_heading_word(field);
            note = field;
            notes++;
        } else if (!watch_agents_add(agents, field, fault)) {
            return false;
        }
    }
    if (watch_agents_count(agents) > before || notes == 0 || (is_heading && before == 0))
        return true;
    if (notes == 1)
        return watch_agents_add(agents, note, fault);
    return fault_set(fault, "expected an address such as http://x:TOKEN@HOST:26680, in one "
                            "column; a comment begins with #");
}

static bool add_lines(struct watch_agents *agents, char *text, struct fault *fault)
{
    uint32_t before = watch_agents_count(agents), number = 1;
    char place[32];
    blank_out_typography(text);
    for (char *line = text, *next; line; line = next, number++) {
        next = strchr(line, '\n');
        if (next)
            *next++ = '\0';
        if (add_line(agents, line, fault))
            continue;
        snprintf(place, sizeof place, "line %u", number);
        return fault_within(fault, place);
    }
    return watch_agents_count(agents) > before ||
           fault_set(fault, "it lists no agent; expected lines such as http://x:TOKEN@HOST:26680");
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
                    ? add_lines(agents, text, fault)
                    : fault_set(fault, "%s", error);
    free(text);
    return good || fault_within(fault, text_brief(path).text);
}
