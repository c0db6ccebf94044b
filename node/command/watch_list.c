/* Reads the list of agents for `stagger watch --agent FILE`. */
#include "node/command/watch_list.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "node/base/stderr.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define FILE_MAX ((size_t)4 << 20)
#define CELL_BREAK '\f' /* replaces a line break within a quoted cell */
#define BLANKS " \t\f"
#define SEPARATORS BLANKS ",;|\"'"
#define CELL_SEPARATORS ",;|\t"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"
#define COLUMNS_MAX 256
#define LINES_NAMED 8 /* in a note */
#define NAME_BYTES 80 /* of a column */
#define NOTE_MAX 512

/* What a column's title says about its addresses. Of a title's words, the last in this order
 * decides. */
enum title {
    TITLE_ADDRESS, /* those of the agents, unless a column is called Agent */
    TITLE_AGENT,
    TITLE_SPARE, /* those of a row's second agent */
    TITLE_OTHER,
    TITLE_NODE, /* those of nodes, which need no note */
};

/* Why a line gets a note. */
enum doubt {
    DOUBT_NO_AGENT,
    DOUBT_UNREAD,
    DOUBT_SCHEME,
    DOUBT_COMMENT,
    DOUBT_SEVERAL,
    DOUBT_COUNT
};

struct column {
    char name[NAME_BYTES]; /* `column 2 ("Agent")` */
    enum title title;
    bool has_address, is_read;
    struct noted_lines {
        uint32_t count, numbers[LINES_NAMED];
    } doubts[DOUBT_COUNT];
};

struct listing {
    struct watch_agents *agents;
    char separator; /* of a table's cells; 0: it is a plain list */
    struct column columns[COLUMNS_MAX];
    uint32_t column_count;
    uint32_t main; /* the first column of agents */
    uint32_t line; /* the number of the one that is being read */
};

/* --- lines, cells and fields --- */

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

/* Cuts the next field out of the line at *rest. Returns NULL at its end or at a comment, which the
 * number in "sentry #1" is not. */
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

/* Returns whether a line has no fields: it is a comment as in agent.conf, a spreadsheet's choice of
 * separator, or a fence of Markdown. A "#" that is a whole cell is the title of the rows' numbers. */
static bool is_decoration(const char *line)
{
    line += strspn(line, BLANKS);
    return (*line == '#' && line[1] != ',' && line[1] != ';') || strncmp(line, "; ", 2) == 0 ||
           strncmp(line, "sep=", 4) == 0 || strncmp(line, "```", 3) == 0;
}

/* Returns the length of the quotation with which a cell begins, or 0 if it has none or that is not
 * closed. A quotation mark further in, as in `rack 19"`, opens nothing. */
static size_t measure_quotation(const char *cell)
{
    const char *at = cell + strspn(cell, " ");
    if (*at != '"')
        return 0;
    while ((at = strchr(at + 1, '"')) != NULL && at[1] == '"')
        at++;
    return at ? (size_t)(at + 1 - cell) : 0;
}

/* Replaces the line breaks within quoted cells by CELL_BREAK, so that each row is one line. */
static void join_lines_of_cells(char *text)
{
    for (char *cell = text; *cell;) {
        bool is_skipped = (cell == text || cell[-1] == '\n') && is_decoration(cell);
        size_t length = is_skipped ? 0 : measure_quotation(cell);
        if (!strchr(CELL_SEPARATORS "\n", cell[length + strspn(cell + length, " ")]))
            length = 0;
        for (; length > 0; length--, cell++)
            if (*cell == '\n')
                *cell = CELL_BREAK;
        cell += strcspn(cell, is_skipped ? "\n" : CELL_SEPARATORS "\n");
        cell += *cell != '\0';
    }
}

/* Returns the length of the cell at the start of a line, which ends at a separator outside of
 * quotes and tokens. */
static size_t measure_cell(const char *text, char separator)
{
    size_t at = measure_quotation(text);
    while (text[at] && text[at] != separator) {
        size_t field = measure_field(text + at);
        at += field > 0 ? field : 1;
    }
    return at;
}

/* Cuts the next cell out of the row at *rest, which becomes NULL after the last one. */
static char *cut_next_cell(char **rest, char separator)
{
    char *cell = *rest, *end = cell + measure_cell(cell, separator);
    *rest = *end ? end + 1 : NULL;
    *end = '\0';
    return cell;
}

/* Returns whether a text has more than separators and the dashes of a ruled line. */
static bool has_words(const char *text)
{
    return text[strspn(text, SEPARATORS "-:=+")] != '\0';
}

/* --- addresses --- */

/* Returns whether a field has a scheme, a token or a port. A colon at its end only ends a note, and
 * one after nothing but digits is in a time of day. */
static bool is_address(const char *field)
{
    const char *colon = strchr(field, ':');
    return colon && colon[1] != '\0' && field + strspn(field, "0123456789-T") != colon;
}

/* Returns whether an address has a scheme other than http or https, as "s3://bucket" and
 * "mailto:anna@example.org" do, also in brackets. Those of the form "host:26680" and "x:TOKEN@host"
 * have none. */
static bool has_other_scheme(const char *address)
{
    address += strspn(address, "<(");
    if (strncasecmp(address, "http:", 5) == 0 || strncasecmp(address, "https:", 6) == 0)
        return false;
    if (text_starts_with(address + strspn(address, LETTERS DIGITS "+-."), "://"))
        return isalpha((unsigned char)*address);
    size_t length = strspn(address, LETTERS DIGITS "+-");
    if (length < 2 || address[length] != ':')
        return false;
    return address[length + 1] == '/' || !isdigit((unsigned char)strrchr(address, ':')[1]);
}

/* Returns whether a text has an address that can be an agent's. */
static bool contains_address(const char *text)
{
    char *copy = strdup(text), *rest = copy;
    bool has_address = false;
    assert(copy);
    for (const char *field; !has_address && (field = cut_next_field(&rest)) != NULL;)
        has_address = is_address(field) && !has_other_scheme(field);
    free(copy);
    return has_address;
}

/* Returns whether a field can be a host without a port, such as 10.0.0.5 or node.example.org. */
static bool has_inner_point(const char *field)
{
    const char *point = strchr(field, '.');
    return point && point > field && isalnum((unsigned char)point[1]);
}

/* --- the heading --- */

static enum title read_title_word(const char *word, size_t length)
{
    static const struct {
        const char *word;
        enum title title;
    } words[] = {
        {"address", TITLE_ADDRESS}, {"addresses", TITLE_ADDRESS}, {"endpoint", TITLE_ADDRESS},
        {"host", TITLE_ADDRESS},    {"hosts", TITLE_ADDRESS},     {"url", TITLE_ADDRESS},
        {"urls", TITLE_ADDRESS},    {"agent", TITLE_AGENT},       {"agents", TITLE_AGENT},
        {"stagger", TITLE_AGENT},   {"spare", TITLE_SPARE},       {"sentry", TITLE_SPARE},
        {"sentries", TITLE_SPARE},  {"backup", TITLE_SPARE},      {"rpc", TITLE_NODE}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (length == strlen(words[i].word) && strncasecmp(word, words[i].word, length) == 0)
            return words[i].title;
    return strncasecmp(word, "p2p", 3) == 0 ? TITLE_NODE : TITLE_OTHER;
}

/* Returns what a title says. One with any unknown word, such as "Agent's manual", says nothing. */
static enum title read_title(const char *text)
{
    const char *word = strpbrk(text, LETTERS);
    enum title title = word ? TITLE_ADDRESS : TITLE_OTHER;
    for (size_t length; word; word = strpbrk(word + length, LETTERS)) {
        length = strspn(word, LETTERS);
        enum title said = read_title_word(word, length);
        title = said > title ? said : title;
    }
    return title;
}

/* Returns the separator of a line's cells, or 0 if it has only one. */
static char find_separator(const char *line)
{
    line += measure_quotation(line);
    return line[strcspn(line, CELL_SEPARATORS)];
}

/* Returns the number of the heading's line, or 0 if there is none. It is the last line above the
 * first address with a word such as Agent or URL, or else the first with cells like those below. A
 * line with a host is a row if a heading is above it. */
static uint32_t find_heading(const char *text)
{
    char *copy = strdup(text), *next = copy;
    uint32_t heading = 0;
    assert(copy);
    for (uint32_t number = 1; next; number++) {
        char *line = strsep(&next, "\n"), separator = find_separator(line);
        if (is_decoration(line) || !has_words(line))
            continue;
        if (contains_address(line))
            break;
        bool has_host = false, is_titled = false;
        line += strspn(line, "#");
        for (const char *field; (field = cut_next_field(&line)) != NULL;) {
            has_host |= has_inner_point(field);
            /* Alone on its line, "agent1" is a host. */
            is_titled |= read_title(field) <= TITLE_AGENT && !has_inner_point(field) &&
                         (separator || !strpbrk(field, DIGITS));
        }
        bool has_cells = separator && next && strchr(next, separator);
        if (heading == 0 ? is_titled || (has_cells && !has_host) : is_titled && !has_host)
            heading = number;
    }
    free(copy);
    return heading;
}

/* Notes which columns of these rows have an address. */
static void find_addresses(struct listing *listing, const char *rows)
{
    char *copy = strdup(rows);
    assert(copy);
    for (char *next = copy; next;) {
        char *row = strsep(&next, "\n");
        if (is_decoration(row) || !strchr(row, listing->separator))
            continue;
        for (uint32_t i = 0; row && i < listing->column_count; i++)
            listing->columns[i].has_address |=
                contains_address(cut_next_cell(&row, listing->separator));
    }
    free(copy);
}

/* Returns the first column from `from` on that has this title and an address, or NULL. */
static const struct column *find_column(const struct listing *listing, const struct column *from,
                                        enum title title)
{
    for (; from < listing->columns + listing->column_count; from++)
        if (from->title == title && from->has_address)
            return from;
    return NULL;
}

/* Marks the columns that are read. Returns false if their titles do not say which have agents. */
static bool choose_columns(struct listing *listing, struct fault *fault)
{
    const struct column *first = listing->columns;
    const struct column *main = find_column(listing, first, TITLE_AGENT), *rival = NULL;
    if (!main && (main = find_column(listing, first, TITLE_ADDRESS)) != NULL)
        rival = find_column(listing, main + 1, TITLE_ADDRESS);
    if (rival)
        return fault_set(fault,
                         "it is ambiguous whether %s or %s has the agents: call theirs Agent",
                         main->name, rival->name);
    if (!main && (rival = find_column(listing, first, TITLE_OTHER)) != NULL)
        return fault_set(fault, "it is ambiguous whether %s has the agents: call theirs Agent",
                         rival->name);
    if (!main && (main = find_column(listing, first, TITLE_SPARE)) == NULL)
        return fault_set(fault, "expected a column Agent with addresses such as 10.0.0.5:26680");
    listing->main = (uint32_t)(main - first);
    for (struct column *one = listing->columns; one < first + listing->column_count; one++)
        one->is_read = one == main || one->title == TITLE_AGENT || one->title == TITLE_SPARE;
    return true;
}

/* Reads the titles of a table with these rows. A heading of one cell stands above a plain list. */
static bool read_heading(struct listing *listing, char *heading, const char *rows,
                         struct fault *fault)
{
    char separator = find_separator(heading);
    if (!separator || !strchr(rows, separator))
        return true;
    listing->separator = separator;
    while (heading && listing->column_count < COLUMNS_MAX) {
        struct column *column = &listing->columns[listing->column_count++];
        char *title = cut_next_cell(&heading, listing->separator);
        title += strspn(title, " \"");
        size_t length = strcspn(title, "\"\f"), used = strlen(column->name);
        column->title = read_title(title);
        while (length > 0 && title[length - 1] == ' ')
            length--;
        if (length > 0)
            text_fit(column->name + used, NAME_BYTES - used, " (\"%.*s\")", (int)length, title);
    }
    find_addresses(listing, rows);
    return choose_columns(listing, fault);
}

/* --- rows --- */

static void note_doubt(struct listing *listing, uint32_t column, enum doubt doubt)
{
    struct noted_lines *lines = &listing->columns[column < COLUMNS_MAX ? column : 0].doubts[doubt];
    if (lines->count < LINES_NAMED)
        lines->numbers[lines->count] = listing->line;
    lines->count++;
}

/* Returns the column in which the character at `offset` of a line without titles stands. */
static uint32_t count_cells_before(const char *line, size_t offset)
{
    char separator = find_separator(line);
    uint32_t count = 0;
    for (size_t at = 0; (at += measure_cell(line + at, separator ? separator : ' ')) < offset; at++)
        count += separator || line[at + 1] != ' ';
    return count;
}

/* Adds the agents of a plain list's line, or of a table's cell in this column. Words next to an
 * address are notes, and a word alone is a host's name. Several words without an address are
 * refused, so that no agent is left out in silence. */
static bool add_fields(struct listing *listing, const char *text, uint32_t column,
                       struct fault *fault)
{
    char *copy = strdup(text), *rest = copy;
    uint32_t added = 0, skipped = 0, words = 0;
    const char *word = NULL;
    bool good = true;
    assert(copy);
    for (const char *field; good && (field = cut_next_field(&rest)) != NULL;) {
        if (*field == '#' && added > 0)
            break;
        if (!is_address(field)) {
            word = field;
            words++;
            continue;
        }
        if (!listing->separator)
            column = count_cells_before(text, (size_t)(field - copy));
        if (has_other_scheme(field)) {
            note_doubt(listing, column, DOUBT_SCHEME);
            skipped++;
            continue;
        }
        if (++added == 2 && !listing->separator)
            note_doubt(listing, column, DOUBT_SEVERAL);
        good = watch_agents_add(listing->agents, field, fault);
    }
    if (added + skipped == 0 && words == 1)
        good = watch_agents_add(listing->agents, word, fault);
    else if (added + skipped == 0 && words > 1)
        good = fault_set(fault, "expected an address such as 10.0.0.5:26680, or a heading with a "
                                "column Agent; a comment begins with #");
    free(copy);
    return good;
}

/* Adds the agents of a table's cell. Only in the first column of agents can a host lack its port,
 * since others have notes such as "v1.2". */
static bool add_cell(struct listing *listing, const char *cell, uint32_t number,
                     struct fault *fault)
{
    const struct column *column = &listing->columns[number];
    if (!column->is_read) {
        if (column->title != TITLE_NODE && contains_address(cell))
            note_doubt(listing, number, DOUBT_UNREAD);
        return true;
    }
    bool is_meant = contains_address(cell) || strstr(cell, "://") ||
                    (number == listing->main && has_inner_point(cell));
    return !is_meant || add_fields(listing, cell, number, fault) ||
           fault_within(fault, column->name);
}

/* Adds the agents of a table's row. One without any, as with "none yet", gets a note. */
static bool add_row(struct listing *listing, char *row, struct fault *fault)
{
    uint32_t before = watch_agents_count(listing->agents);
    for (uint32_t number = 0; row && number < listing->column_count; number++)
        if (!add_cell(listing, cut_next_cell(&row, listing->separator), number, fault))
            return false;
    if (row && has_words(row))
        return fault_set(fault,
                         "it has more cells than the heading, so it is ambiguous which is in %s: "
                         "put quotes around a cell that has a '%c'",
                         listing->columns[listing->main].name, listing->separator);
    if (watch_agents_count(listing->agents) == before)
        note_doubt(listing, listing->main, DOUBT_NO_AGENT);
    return true;
}

/* Returns whether a comment can also be a row with an agent, whose first cell is "#1" or is empty
 * before a ";". */
static bool is_doubtful_comment(const struct listing *listing, const char *line)
{
    bool is_name = *line == '#' && !isspace((unsigned char)line[1]);
    const char *cells = strpbrk(line, CELL_SEPARATORS);
    return cells && (is_name || *line == listing->separator) && contains_address(cells);
}

/* Adds the agents of a line below the heading. */
static bool add_line(struct listing *listing, char *line, struct fault *fault)
{
    if (is_doubtful_comment(listing, line) && is_decoration(line))
        note_doubt(listing, 0, DOUBT_COMMENT);
    if (is_decoration(line) || !has_words(line))
        return true;
    if (!listing->separator || (!strchr(line, listing->separator) && contains_address(line)))
        return add_fields(listing, line, listing->main, fault);
    return add_row(listing, line, fault);
}

static uint32_t count_cell_breaks(const char *line)
{
    uint32_t count = 0;
    for (; *line; line++)
        count += *line == CELL_BREAK;
    return count;
}

static bool add_lines(struct listing *listing, char *text, size_t size, struct fault *fault)
{
    uint32_t before = watch_agents_count(listing->agents);
    char place[32];
    for (uint32_t i = 0; i < COLUMNS_MAX; i++)
        text_fit(listing->columns[i].name, NAME_BYTES, "column %u", i + 1);
    blank_out_typography(text, size);
    join_lines_of_cells(text);
    uint32_t heading = find_heading(text);
    for (uint32_t row = 1; text; row++) {
        char *line = strsep(&text, "\n");
        uint32_t breaks = count_cell_breaks(line);
        listing->line++;
        if ((row == heading && text && !read_heading(listing, line, text, fault)) ||
            (row > heading && !add_line(listing, line, fault)))
            return fault_within(fault, text_fit(place, sizeof place, "line %u", listing->line));
        listing->line += breaks;
    }
    return watch_agents_count(listing->agents) > before ||
           fault_set(fault, "it lists no agent; expected lines such as 10.0.0.5:26680");
}

/* --- notes --- */

/* Prints and keeps a note that names the column and the lines with this doubt, if there are any. It
 * quotes no row, since rows have tokens. */
static void print_note(const char *path, const struct column *column, enum doubt doubt,
                       struct watch_notes *notes)
{
    static const char *const sentences[DOUBT_COUNT] = {
        [DOUBT_NO_AGENT] = "left out, since there is no address in",
        [DOUBT_UNREAD] = "an address is left out, since Agent is not the title of",
        [DOUBT_SCHEME] = "an address is left out, since it is not http or https, in",
        [DOUBT_COMMENT] = "left out as a comment, although an address follows",
        [DOUBT_SEVERAL] = "this is no table with titles, so each address is watched, also that in"};
    const struct noted_lines *lines = &column->doubts[doubt];
    char list[LINES_NAMED * 20 + 32] = "", note[NOTE_MAX], shown[NOTE_MAX];
    size_t used = 0, kept = strlen(notes->text);
    if (lines->count == 0)
        return;
    for (uint32_t i = 0; i < lines->count && i < LINES_NAMED; i++)
        used += (size_t)snprintf(list + used, sizeof list - used, "%sline %u", i ? ", " : "",
                                 lines->numbers[i]);
    if (lines->count > LINES_NAMED)
        (void)snprintf(list + used, sizeof list - used, " and %u more", lines->count - LINES_NAMED);
    text_fit(note, sizeof note, "note: %s: %s: %s %s", text_brief(path).text, list,
             sentences[doubt], column->name);
    stderr_say("watch", "%s", note);
    (void)snprintf(notes->text + kept, sizeof notes->text - kept, "%s\n",
                   text_shown(note, shown, sizeof shown));
}

/* --- the argument --- */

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

bool watch_list_add_argument(struct watch_agents *agents, const char *argument,
                             struct watch_notes *notes, struct fault *fault)
{
    char error[INPUT_ERROR_MAX], *text = NULL;
    size_t size;
    struct listing listing = {.agents = agents};
    if (!watch_list_is_file_name(argument))
        return watch_agents_add(agents, argument, fault);
    const char *path = strcmp(argument, "-") == 0 ? "/dev/stdin" : argument;
    bool good = input_text(path, FILE_MAX, false, &text, &size, error)
                    ? add_lines(&listing, text, size, fault)
                    : fault_set(fault, "%s", error);
    free(text);
    for (uint32_t i = 0; i < COLUMNS_MAX; i++)
        for (enum doubt doubt = 0; doubt < DOUBT_COUNT; doubt++)
            print_note(path, &listing.columns[i], doubt, notes);
    return good || fault_within(fault, text_brief(path).text);
}
