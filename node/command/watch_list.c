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

#define FILE_MAX ((size_t)4 << 20)
#define CELL_BREAK '\f' /* replaces a line break within a quoted cell */
#define BLANKS " \t\f"
#define SEPARATORS BLANKS ",;|\"'"

#define CELL_SEPARATORS ",;|\t"
#define COLUMNS_MAX 256
#define LINES_NAMED 8 /* in a note */
#define NOTE_MAX 512

struct column {
    char separator; /* 0: the list is not a table */
    uint32_t number;
};

struct table {
    struct column agents;
    uint32_t column_count;
    uint32_t path_parts;                 /* the most that an address in the agents' column has */
    bool is_for_nodes[COLUMNS_MAX];      /* its title says that its addresses are not of agents */
    bool is_for_spares[COLUMNS_MAX];     /* its title names a further host of the same row */
    bool is_for_validators[COLUMNS_MAX]; /* it can have their agents, or an explorer's pages */
};

/* The lines that one note is about. */
struct noted_lines {
    uint32_t count, numbers[LINES_NAMED];
};

/* What is read of a file, and what is left out of it. */
struct listing {
    struct watch_agents *agents;
    struct watch_notes *notes;
    struct table table;
    uint32_t line; /* the number of the one that is being read */
    struct noted_lines without_agent, with_more, shifted, commented;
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

/* Returns whether a line begins with a number such as "#1", and has further cells and an
 * address. */
static bool is_numbered_row(const char *line)
{
    size_t digits = strspn(line + 1, "0123456789"), length = strcspn(line, "\n");
    return digits > 0 && strchr(SEPARATORS, line[digits + 1]) &&
           strcspn(line, CELL_SEPARATORS) < length && strcspn(line, ":") < length;
}

/* Returns whether a line has no fields: it is a comment as in agent.conf, a spreadsheet's choice of
 * separator, or a fence of Markdown. */
static bool is_decoration(const char *line)
{
    line += strspn(line, BLANKS);
    return (*line == '#' && !is_numbered_row(line)) || strncmp(line, "; ", 2) == 0 ||
           strncmp(line, "sep=", 4) == 0 || strncmp(line, "```", 3) == 0;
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

/* Returns whether a field can be a host without a port, such as 10.0.0.5 or node.example.org. */
static bool has_inner_point(const char *field)
{
    const char *point = strchr(field, '.');
    return point && point > field && isalnum((unsigned char)point[1]);
}

/* Returns how many lines are a title and headings: those up to the last heading above the first
 * address. Below a heading, a line with a host is a row, whatever its other words are. */
static uint32_t count_heading_lines(const char *text)
{
    char *copy = strdup(text), *next = copy;
    uint32_t count = 0;
    bool has_address = false;
    assert(copy);
    for (uint32_t number = 1; next && !has_address; number++) {
        char *line = cut_next_line(&next);
        bool is_heading = false, has_host = false;
        for (const char *field; !has_address && (field = cut_next_field(&line)) != NULL;) {
            has_address = is_address(field);
            is_heading = is_heading || is_heading_word(field);
            has_host = has_host || has_inner_point(field);
        }
        if (is_heading && !has_address && !(has_host && count > 0))
            count = number;
    }
    free(copy);
    return count;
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

/* Returns whether the first `length` characters of the text contain an address. */
static bool contains_address(const char *text, size_t length)
{
    char *copy = strndup(text, length), *rest = copy;
    bool has_address = false;
    assert(copy);
    for (const char *field; !has_address && (field = cut_next_field(&rest)) != NULL;)
        has_address = is_address(field);
    free(copy);
    return has_address;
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

static uint32_t count_addresses(const char *cell)
{
    return contains_address(cell, strlen(cell));
}

/* Returns how many parts the path of an address has: 2 for "http://host/validators/1". */
static uint32_t count_path_parts(const char *address)
{
    const char *scheme_end = strstr(address, "://");
    uint32_t count = 0;
    for (const char *at = scheme_end ? scheme_end + strlen("://") : address; *at; at++)
        count += *at == '/' && isalnum((unsigned char)at[1]);
    return count;
}

/* Returns the highest number that `count` gives for a cell of the column. */
static uint32_t find_most_in_column(const char *rows, struct column column,
                                    uint32_t count(const char *cell))
{
    char *copy = strdup(rows);
    uint32_t most = 0;
    assert(copy);
    for (char *next = copy; next;) {
        uint32_t found = count(cut_cell(cut_next_line(&next), column.separator, column.number));
        most = found > most ? found : most;
    }
    free(copy);
    return most;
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

static bool has_word_beginning(const char *title, const char *beginning)
{
    const char *found = strcasestr(title, beginning);
    return found && (found == title || !isalpha((unsigned char)found[-1]));
}

static bool is_title_of_further_host(const char *title)
{
    static const char *const words[] = {"backup",  "failover", "fallback", "main",  "primary",
                                        "reserve", "second",   "sentr",    "spare", "standby"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (has_word_beginning(title, words[i]))
            return true;
    return false;
}

/* Reads the titles, and finds the one column with addresses whose title fits best. If no column
 * fits, addresses are taken from whole lines. */
static void read_titles(char *heading, const char *rows, struct table *table)
{
    struct column column = {.separator = heading[strcspn(heading, CELL_SEPARATORS)]};
    int best_rating = 0;
    for (; column.separator && *heading && column.number < COLUMNS_MAX; column.number++) {
        char *title = heading;
        heading += measure_cell(heading, column.separator);
        if (*heading)
            *heading++ = '\0';
        int rating = rate_title(title);
        table->is_for_nodes[column.number] = rating == 0;
        table->is_for_spares[column.number] = rating > 0 && is_title_of_further_host(title);
        table->is_for_validators[column.number] =
            rating > 0 && has_word_beginning(title, "validator");
        if (rating < best_rating || find_most_in_column(rows, column, count_addresses) == 0)
            continue;
        table->agents = rating > best_rating ? column : (struct column){0};
        best_rating = rating;
    }
    table->column_count = column.number;
    if (table->agents.separator)
        table->path_parts = find_most_in_column(rows, table->agents, count_path_parts);
}

static void note_line(struct noted_lines *lines, uint32_t number)
{
    if (lines->count < LINES_NAMED)
        lines->numbers[lines->count] = number;
    lines->count++;
}

/* Returns how many more cells than titles a row has, apart from empty ones at its end. */
static uint32_t count_extra_cells(const char *row, const struct table *table)
{
    uint32_t filled = 0;
    for (uint32_t number = 1; *row; number++) {
        size_t length = measure_cell(row, table->agents.separator);
        if (strspn(row, " \"") < length)
            filled = number;
        row += length + (row[length] != '\0');
    }
    return filled > table->column_count ? filled - table->column_count : 0;
}

/* Returns whether a link leads to stored data: it has a scheme that no agent has, as a bucket does,
 * or names an archive. */
static bool is_link_to_data(const char *link)
{
    static const char *const endings[] = {".gz", ".lz4", ".tar", ".tgz", ".xz", ".zip", ".zst"};
    const char *name = strrchr(link, '/');
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
        if (count_path_parts(link) > 0 && strcasestr(name, endings[i]))
            return true;
    return strstr(link, "://") && !strcasestr(link, "http://") && !strcasestr(link, "https://") &&
           !strcasestr(link, "tcp://");
}

/* Returns whether a link looks like an explorer's page, such as /validators/ADDRESS. An agent
 * behind a proxy has a token, or a path at most one part longer than those of the others. */
static bool is_link_to_page(const struct table *table, const char *link)
{
    return count_path_parts(link) > table->path_parts + 1 && !strchr(link, '@') &&
           !strcasestr(link, "stagger") && !strcasestr(link, "agent");
}

/* Returns whether a cell outside of the agents' column names an agent too. Its title says so, and
 * it has an address that is not that of a node's RPC or peers. A doubtful one is watched, since a
 * row too many is noticed, and a missing one is not. */
static bool is_further_agent(const struct table *table, uint32_t number, const char *cell,
                             size_t length)
{
    if (number >= COLUMNS_MAX || !contains_address(cell, length))
        return false;
    char *link = strndup(cell, length);
    assert(link);
    bool fits_title = table->is_for_spares[number] ||
                      (table->is_for_validators[number] && !is_link_to_page(table, link));
    bool is_agent = fits_title && !strstr(link, ":2665") && !is_link_to_data(link);
    free(link);
    return is_agent;
}

/* Cuts the part out of a row that names its agent: the cell in the agents' column, and `extra`
 * more, since unquoted separators can have moved it that far. Notes an address in any other
 * cell. */
static char *cut_agents_part(struct listing *listing, char *row, uint32_t extra)
{
    const struct table *table = &listing->table;
    char *part = row + strlen(row), *end = part;
    bool has_more = false;
    for (uint32_t number = 0; *row; number++) {
        size_t length = measure_cell(row, table->agents.separator);
        if (number == table->agents.number)
            part = row;
        if (number == table->agents.number + extra)
            end = row + length;
        if (number < table->agents.number || number > table->agents.number + extra)
            has_more |= !(number < COLUMNS_MAX && table->is_for_nodes[number]) &&
                        (extra > 0 || !is_further_agent(table, number, row, length)) &&
                        contains_address(row, length);
        row += length + (row[length] != '\0');
    }
    if (has_more)
        note_line(&listing->with_more, listing->line);
    *end = '\0';
    return part;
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

/* Adds the agents that a row has outside of the agents' column. */
static bool add_further_agents(struct listing *listing, char *row, struct fault *fault)
{
    const struct table *table = &listing->table;
    for (uint32_t number = 0; *row; number++) {
        char *cell = row;
        size_t length = measure_cell(cell, table->agents.separator);
        row += length + (cell[length] != '\0');
        cell[length] = '\0';
        if (number != table->agents.number && is_further_agent(table, number, cell, length) &&
            !add_line(listing->agents, cell, fault))
            return false;
    }
    return true;
}

/* Returns whether a row has more than separators and the dashes of a ruled line. */
static bool has_words(const char *row)
{
    return row[strspn(row, SEPARATORS "-:=+")] != '\0';
}

/* Adds the agents of a line below the headings. A row of a table whose cell is empty or says "none
 * yet" is noted instead. */
static bool add_row(struct listing *listing, char *row, struct fault *fault)
{
    char separator = listing->table.agents.separator;
    if (!has_words(row))
        return true;
    if (!separator || (!strchr(row, separator) && strchr(row, ':')))
        return add_line(listing->agents, row, fault);
    uint32_t before = watch_agents_count(listing->agents);
    uint32_t extra = count_extra_cells(row, &listing->table);
    char *whole = strdup(row);
    assert(whole);
    char *part = cut_agents_part(listing, row, extra);
    bool good =
        (!strpbrk(part, extra > 0 ? ":" : ".:") || add_line(listing->agents, part, fault)) &&
        (extra > 0 || add_further_agents(listing, whole, fault));
    free(whole);
    if (!good)
        return false;
    uint32_t added = watch_agents_count(listing->agents) - before;
    if (added == 0)
        note_line(&listing->without_agent, listing->line);
    else if (added > 1 && extra > 0)
        note_line(&listing->shifted, listing->line);
    return true;
}

/* Returns whether the line at the start of `text` is a comment that can also be a row: its first
 * cell is a name such as "#paris" or is empty before a ";", and it has an address in the agents'
 * column. */
static bool is_doubtful_comment(const char *text, struct column agents)
{
    bool is_name = *text == '#' && agents.number > 0 && !isspace((unsigned char)text[1]);
    if (!agents.separator || !is_decoration(text) || !(is_name || *text == agents.separator))
        return false;
    char *copy = strndup(text, strcspn(text, "\n"));
    assert(copy);
    const char *cell = cut_cell(copy, agents.separator, agents.number);
    bool has_address = contains_address(cell, strlen(cell));
    free(copy);
    return has_address;
}

static uint32_t count_cell_breaks(const char *line)
{
    uint32_t count = 0;
    for (; *line; line++)
        count += *line == CELL_BREAK;
    return count;
}

/* Returns whether a line such as "#2,b,ADDRESS" is a row that was commented out. It is if other
 * rows begin with a bare number or with their address; otherwise "#2" is the row's name. */
static bool are_numbered_rows_comments(const char *text)
{
    char *copy = strdup(text);
    bool are_comments = false;
    assert(copy);
    for (char *next = copy; next && !are_comments;) {
        char *line = cut_next_line(&next);
        const char *first = contains_address(line, strlen(line)) ? cut_next_field(&line) : NULL;
        are_comments = first && (is_address(first) || !first[strspn(first, "0123456789")]);
    }
    free(copy);
    return are_comments;
}

/* Overwrites the first digit of each such line, so that it is read as any other comment. */
static void comment_out_numbered_rows(char *text)
{
    for (char *line = text; *line; line += strcspn(line, "\n")) {
        line += strspn(line, BLANKS "\n");
        if (*line == '#' && is_numbered_row(line))
            line[1] = '#';
    }
}

static bool add_lines(struct listing *listing, char *text, size_t size, struct fault *fault)
{
    uint32_t before = watch_agents_count(listing->agents);
    char place[32];
    blank_out_typography(text, size);
    if (are_numbered_rows_comments(text))
        comment_out_numbered_rows(text);
    join_lines_of_cells(text);
    uint32_t headings = count_heading_lines(text);
    for (uint32_t row = 1; text; row++) {
        if (is_doubtful_comment(text, listing->table.agents))
            note_line(&listing->commented, listing->line + 1);
        char *line = cut_next_line(&text);
        uint32_t breaks = count_cell_breaks(line);
        listing->line++;
        if (row == headings && text)
            read_titles(line, text, &listing->table);
        if (row > headings && !add_row(listing, line, fault)) {
            (void)snprintf(place, sizeof place, "line %u", listing->line);
            return fault_within(fault, place);
        }
        listing->line += breaks;
    }
    return watch_agents_count(listing->agents) > before ||
           fault_set(fault, "it lists no agent; expected lines such as 10.0.0.5:26680");
}

/* Prints and keeps a note that names the lines, if there are any. It quotes nothing, since rows
 * have tokens. */
static void print_note(const char *path, const struct noted_lines *lines, const char *what,
                       const struct listing *listing)
{
    char list[LINES_NAMED * 20 + 32] = "", note[NOTE_MAX], shown[NOTE_MAX];
    size_t used = 0, kept = strlen(listing->notes->text);
    if (lines->count == 0)
        return;
    for (uint32_t i = 0; i < lines->count && i < LINES_NAMED; i++)
        used += (size_t)snprintf(list + used, sizeof list - used, "%sline %u", i ? ", " : "",
                                 lines->numbers[i]);
    if (lines->count > LINES_NAMED)
        (void)snprintf(list + used, sizeof list - used, " and %u more", lines->count - LINES_NAMED);
    text_fit(note, sizeof note, "note: %s: %s: %s column %u", text_brief(path).text, list, what,
             listing->table.agents.number + 1);
    stderr_say("watch", "%s", note);
    (void)snprintf(listing->notes->text + kept, sizeof listing->notes->text - kept, "%s\n",
                   text_shown(note, shown, sizeof shown));
}

static void print_notes(const char *path, const struct listing *listing)
{
    print_note(path, &listing->without_agent, "left out, since there is no address in", listing);
    print_note(path, &listing->with_more, "an address is left out, since agents are read only from",
               listing);
    print_note(path, &listing->commented, "left out as a comment, although there is an address in",
               listing);
    print_note(path, &listing->shifted,
               "there are more cells than headings, so several addresses are taken for", listing);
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

bool watch_list_add_argument(struct watch_agents *agents, const char *argument,
                             struct watch_notes *notes, struct fault *fault)
{
    char error[INPUT_ERROR_MAX], *text = NULL;
    size_t size;
    struct listing listing = {.agents = agents, .notes = notes};
    if (!watch_list_is_file_name(argument))
        return watch_agents_add(agents, argument, fault);
    const char *path = strcmp(argument, "-") == 0 ? "/dev/stdin" : argument;
    bool good = input_text(path, FILE_MAX, false, &text, &size, error)
                    ? add_lines(&listing, text, size, fault)
                    : fault_set(fault, "%s", error);
    free(text);
    if (good)
        print_notes(path, &listing);
    return good || fault_within(fault, text_brief(path).text);
}
