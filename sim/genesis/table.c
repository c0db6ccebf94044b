/* Reads a table, as explorers and spreadsheets save it. The text is split in place, so a table
 * takes little more memory than its file.
 *
 *     Cosmos Hub, 3 March                      lines before the titles are no validators
 *     "Rank";"Validator";"Voting power";"%"    titles: a line with a name for power
 *     1;"Binance ""Staking""";1.234.567;6,02   separators: tab, semicolon, bar, comma, wide gap
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/base/text.h"
#include "sim/base/common.h"
#include "sim/genesis/rows.h"

#define TITLE_MAX 60
#define ONE_COLUMN '\1' /* as the separator: no text contains it */
#define SAMPLE_LINES 50 /* the lines in which separators and titles are looked for */
#define NO_COLUMN UINT32_MAX

/* --- lines and cells --- */

/* Splits a text into cells, which it writes over what it has read. */
struct splitter {
    char *from, *to;
    char separator;
    uint32_t line;
    bool runs_on; /* a quotation mark is not closed, or by that of a later line */
};

/* Moves the next cell to its place, unquoted and trimmed. Returns whether its line has more. */
static bool split_next_cell(struct splitter *s)
{
    char *from = s->from + strspn(s->from, s->separator == '\t' ? " " : " \t"), *to = s->to;
    uint32_t first_line = s->line;
    bool quoted = *from == '"';
    for (from += quoted; *from && (quoted || (*from != s->separator && *from != '\n')); from++) {
        s->line += *from == '\n';
        if (quoted && *from == '"' && from[1] != '"') {
            const char *next = from + 1 + strspn(from + 1, " ");
            quoted = false;
            s->runs_on |= s->line > first_line && *next && *next != s->separator && *next != '\n';
        } else {
            from += quoted && *from == '"';
            *to++ = *from;
        }
    }
    bool more = *from == s->separator;
    s->runs_on |= quoted;
    s->line += *from == '\n';
    s->from = *from ? from + 1 : from;
    *to = '\0';
    const char *cell = text_trim(s->to);
    size_t size = strlen(cell) + 1;
    memmove(s->to, cell, size);
    s->to += size;
    return more;
}

const char *table_get_cell(const struct table_line *line, uint32_t column)
{
    if (!line || column >= line->count)
        return "";
    const char *cell = line->cells;
    while (column-- > 0)
        cell += strlen(cell) + 1;
    return cell;
}

/* Returns how many cells have more than the dashes and colons of a ruled line. */
static uint32_t count_filled_cells(const struct table_line *line)
{
    uint32_t filled = 0;
    const char *cell = line->cells;
    for (uint32_t i = 0; i < line->count; i++, cell += strlen(cell) + 1)
        filled += cell[strspn(cell, "-:=+ ")] != '\0';
    return filled;
}

/* Returns whether, after any separator between `at` and `end`, a digit comes before a letter. */
static bool precedes_number(const char *at, const char *end, const char *separator)
{
    while ((at = memmem(at, (size_t)(end - at), separator, strlen(separator))) != NULL) {
        while (at < end && !isalnum((unsigned char)*at))
            at++;
        if (at < end && isdigit((unsigned char)*at))
            return true;
    }
    return false;
}

/* What the first lines show about one separator. */
struct separator_use {
    uint32_t lines, with;
    uint32_t before_number; /* lines in which a number follows it */
};

static struct separator_use survey_separator(const char *text, const char *separator)
{
    struct separator_use use = {0, 0, 0};
    for (const char *line = text; *line && use.lines < SAMPLE_LINES;) {
        const char *end = line + strcspn(line, "\n");
        use.lines += line + strspn(line, "-+=") < end;
        use.with += memmem(line, (size_t)(end - line), separator, strlen(separator)) != NULL;
        use.before_number += precedes_number(line, end, separator);
        line = end + (*end == '\n');
    }
    return use;
}

/* Returns the first of the known separators that occurs in most lines, or ONE_COLUMN. One that is
 * never before a number yields to a more frequent one, since it is part of names like "A | B". If
 * wide gaps separate the columns, as in a terminal, it puts a tab into each gap and returns a
 * tab. */
static char detect_separator(char *text)
{
    static const char *const separators[] = {"\t", ";", "|", ",", "  "};
    const char *best = NULL;
    struct separator_use best_use = {0, 0, 0};
    for (size_t i = 0; i < sizeof separators / sizeof *separators; i++) {
        struct separator_use use = survey_separator(text, separators[i]);
        if (2 * use.with > use.lines && use.with > best_use.with && !best_use.before_number &&
            (!best || use.before_number)) {
            best = separators[i];
            best_use = use;
        }
    }
    if (!best)
        return ONE_COLUMN;
    for (char *at = text; best[1] && (at = strstr(at, best)); at += strspn(at, "\t "))
        *at = '\t';
    return best[1] ? '\t' : *best;
}

/* Replaces full-width digits, points and percent signs, and the lines of a drawn frame, with their
 * counterparts in ASCII. */
static void simplify_characters(char *text)
{
    char *to = text;
    for (const char *from = text; *from; from++) {
        const unsigned char *c = (const unsigned char *)from;
        bool is_wide = c[0] == 0xEF && c[1] == 0xBC &&
                       (c[2] == 0x85 || c[2] == 0x8E || (c[2] >= 0x90 && c[2] <= 0x99));
        bool is_frame = c[0] == 0xE2 && (c[1] == 0x94 || c[1] == 0x95) && c[2];
        char plain = *from;
        if (is_wide)
            plain = (char)(c[2] - 0x60);
        else if (is_frame && c[1] == 0x94)
            plain = c[2] == 0x82 || c[2] == 0x83 ? '|' : '-';
        else if (is_frame)
            plain = c[2] == 0x91 ? '|' : '-';
        from += is_wide || is_frame ? 2 : 0;
        *to++ = plain;
    }
    *to = '\0';
}

bool table_split_lines(char *text, struct table_line **lines, uint32_t *count,
                       char error[INPUT_ERROR_MAX])
{
    struct splitter s = {.from = text, .to = text, .separator = detect_separator(text), .line = 1};
    uint32_t room = 0;
    while (*s.from) {
        struct table_line line = {.cells = s.to, .number = s.line};
        for (bool more = true; more; line.count += line.count < TABLE_COLUMNS_MAX)
            more = split_next_cell(&s);
        if (s.runs_on)
            return input_fail(error,
                              "line %u: a quotation mark is not closed, so the lines after it "
                              "would be lost; close or remove it",
                              line.number);
        if (count_filled_cells(&line) == 0)
            continue;
        if (*count > VIEW_VALIDATORS_MAX + SAMPLE_LINES)
            return rows_refuse_count(error);
        *lines = list_room(*lines, *count, &room, sizeof line);
        (*lines)[(*count)++] = line;
    }
    return true;
}

/* --- the titles --- */

static bool has_plain_number(const struct table_line *line)
{
    for (uint32_t i = 0; i < line->count; i++) {
        const char *cell = table_get_cell(line, i);
        if (isdigit((unsigned char)*cell) && !cell[strspn(cell, "0123456789.,'% ")])
            return true;
    }
    return false;
}

static bool has_any_number(const struct table_line *line)
{
    for (uint32_t i = 0; i < line->count; i++)
        if (numbers_parse(table_get_cell(line, i), '.') >= 0)
            return true;
    return false;
}

/* Returns whether a cell names the voting power and none is a number. The row of a validator that
 * is called "Power" has a number. */
static bool is_title_line(const struct table_line *line, const struct table_hints *hints)
{
    bool named = false;
    for (uint32_t i = 0; i < line->count; i++) {
        const char *cell = table_get_cell(line, i);
        named |= strlen(cell) < TITLE_MAX && columns_rank_title(cell) < TITLE_UNKNOWN;
        named |= *cell && hints->power_column && strcasecmp(cell, hints->power_column) == 0;
    }
    return named && !has_plain_number(line);
}

/* Returns the line with the titles, or NULL. A heading such as "Voting power in March" has fewer
 * cells than they have. If no title is a known one, it is the fullest line before the numbers. */
static const struct table_line *find_titles(const struct table_line *lines, uint32_t count,
                                            const struct table_hints *hints)
{
    const struct table_line *known = NULL, *unknown = NULL;
    bool above_numbers = true;
    for (const struct table_line *l = lines; l < lines + count && l < lines + SAMPLE_LINES; l++) {
        if (known && has_plain_number(l))
            break;
        if (is_title_line(l, hints) &&
            (!known || count_filled_cells(l) > count_filled_cells(known)))
            known = l;
        above_numbers &= !has_plain_number(l) && (count_filled_cells(l) < 2 || !has_any_number(l));
        if (above_numbers && (!unknown || count_filled_cells(l) > count_filled_cells(unknown)))
            unknown = l;
    }
    if (known && unknown > known && count_filled_cells(known) == 1 &&
        count_filled_cells(unknown) > 1)
        return unknown;
    return known ? known : unknown;
}

/* Returns the column that has the first of these titles, or NO_COLUMN. */
static uint32_t find_column(const struct table *table, const char *const *names)
{
    char plain[ROWS_TITLE_MAX];
    for (; table->titles && *names; names++)
        for (uint32_t c = 0; c < table->titles->count; c++) {
            rows_normalize_name(table_get_cell(table->titles, c), plain);
            if (strcmp(plain, *names) == 0)
                return c;
        }
    return NO_COLUMN;
}

/* Returns the column of time zones, whose title can have more words: "Operator timezone (UTC)". */
static uint32_t find_zone_column(const struct table *table)
{
    char plain[ROWS_TITLE_MAX];
    uint32_t column =
        find_column(table, (const char *const[]){"timezone", "tz", "utcoffset", "utc", "zone",
                                                 "gmt", "offset", "operatortz", "tzutc", NULL});
    for (uint32_t c = 0; column == NO_COLUMN && table->titles && c < table->titles->count; c++) {
        rows_normalize_name(table_get_cell(table->titles, c), plain);
        bool names_base = strstr(plain, "utc") || strstr(plain, "gmt") || strstr(plain, "tz");
        if (strstr(plain, "timezone") || strstr(plain, "zeitzone") ||
            (names_base && (strstr(plain, "offset") || strstr(plain, "zone"))))
            column = c;
    }
    return column;
}

/* Returns whether most of the first cells in the column are words. */
static bool holds_words(const struct table *table, uint32_t column)
{
    uint32_t words = 0, lines = table->count < SAMPLE_LINES ? table->count : SAMPLE_LINES;
    for (uint32_t i = 0; i < lines; i++) {
        const char *cell = table_get_cell(&table->lines[i], column);
        words += *cell && numbers_parse(cell, '.') < 0;
    }
    return 2 * words >= lines;
}

/* Returns the column with the validators' names: by its title, or else the first with words that is
 * none of the `count` columns in `taken`. */
static uint32_t find_name_column(const struct table *table, const uint32_t *taken, size_t count)
{
    uint32_t column = find_column(table, (const char *const[]){"moniker", "name", "validator",
                                                               "validatorname", "operator", NULL});
    for (uint32_t c = 0; column == NO_COLUMN && c < table->lines[0].count; c++) {
        bool is_taken = false;
        for (size_t i = 0; i < count; i++)
            is_taken |= taken[i] == c;
        column = !is_taken && holds_words(table, c) ? c : NO_COLUMN;
    }
    return column;
}

/* --- the rows --- */

/* Fails with advice if the line has more filled cells than there are titles. An unquoted "1,234" is
 * two cells, and would silently give a wrong power. */
static bool check_cell_count(const struct table *table, const struct table_line *line,
                             char error[INPUT_ERROR_MAX])
{
    char quoted[INPUT_QUOTE_MAX];
    const struct table_line *titles = table->titles;
    for (uint32_t i = titles ? titles->count : line->count; i < line->count; i++)
        if (*table_get_cell(line, i))
            return input_fail(error,
                              "line %u: the row of '%s' has %u cells below %u titles; put names "
                              "and numbers that contain the separator between quotes, or leave "
                              "out the separators of thousands",
                              line->number, input_quote(line->cells, quoted), line->count,
                              titles->count);
    return true;
}

static bool has_several_dates(const struct table *table, uint32_t name)
{
    uint32_t date = find_column(table, (const char *const[]){"date", "day", "timestamp", "snapshot",
                                                             "snapshotdate", "asof", "height",
                                                             "blockheight", NULL});
    for (uint32_t i = 1; date != name && i < table->count; i++)
        if (strcmp(table_get_cell(&table->lines[i], date), table_get_cell(table->lines, date)) != 0)
            return true;
    return false;
}

/* Adds a row for each line below the titles. */
static void add_rows(const struct table *table, uint32_t power, char mark,
                     struct validator_rows *rows, struct network_reading *reading)
{
    uint32_t status =
        find_column(table, (const char *const[]){"status", "state", "validatorstatus", "bondstatus",
                                                 "bondingstatus", "stakingstatus", NULL});
    uint32_t jailed =
        find_column(table, (const char *const[]){"jailed", "isjailed", "jail", "injail",
                                                 "jailstatus", "jailedstatus", NULL});
    uint32_t active =
        find_column(table, (const char *const[]){"active", "isactive", "activeset", "inset",
                                                 "bonded", "isbonded", NULL});
    uint32_t address =
        find_column(table, (const char *const[]){"address", "consensusaddress", NULL});
    uint32_t zone = find_zone_column(table);
    uint32_t owner = find_column(table, (const char *const[]){"operatoraddress", "validatoraddress",
                                                              "valoper", "valoperaddress", NULL});
    const uint32_t taken[] = {power, status, jailed, active, zone};
    uint32_t name = find_name_column(table, taken, sizeof taken / sizeof *taken);
    const char *title = table_get_cell(table->titles, power);
    for (const struct table_line *line = table->lines; line < table->lines + table->count; line++) {
        struct validator_row *row = rows_append(rows);
        row->line = line->number;
        row->name = table_get_cell(line, name);
        row->address = table_get_cell(line, address);
        row->status = table_get_cell(line, status);
        row->jailed = table_get_cell(line, jailed);
        row->active = table_get_cell(line, active == power ? NO_COLUMN : active);
        row->zone = table_get_cell(line, zone);
        row->owner = table_get_cell(line, owner);
        row->power_text = table_get_cell(line, power);
        row->power = numbers_parse(row->power_text, mark);
        for (row->label = line->cells; !*row->label;) /* no line is blank */
            row->label++;
        if (strncmp(line->cells, "# ", 2) == 0 && !isdigit((unsigned char)line->cells[2]))
            row->left_out = "a comment";
        if (*title && strcmp(row->power_text, title) == 0)
            row->left_out = "the titles again";
        if (!*row->name && row->power < 0)
            row->name = line->cells;
    }
    reading->has_zone_column = zone != NO_COLUMN;
    reading->has_status_column = status != NO_COLUMN;
    reading->has_several_dates = has_several_dates(table, name);
    rows->is_staked = strcmp(title, "tokens") == 0;
    rows->is_percent = strchr(title, '%') != NULL;
}

/* Adds a doubt about the first line whose power might be a different cell: it lacks a cell, which
 * could be one before the power, or two stray quotation marks have made one name of several
 * rows. */
static void doubt_shifted_cells(const struct table *table, uint32_t power,
                                const struct validator_rows *rows, struct network_reading *reading)
{
    char quoted[INPUT_QUOTE_MAX];
    uint32_t full = 0, cells = table->titles ? table->titles->count : table->lines[0].count;
    for (uint32_t i = 0; i < table->count; i++)
        full += table->lines[i].count >= cells;
    for (uint32_t i = 0; i < table->count; i++) {
        const struct validator_row *row = &rows->list[i];
        const char *wrap = strchr(row->name, '\n');
        bool is_short = table->lines[i].count < cells && 2 * full > table->count && power > 1;
        bool is_joined = wrap && wrap > row->name && isdigit((unsigned char)wrap[-1]);
        if (row->power <= 0 || !(is_short || is_joined))
            continue;
        reading_add_doubt(reading, "line %u has %s; check that its power is '%s'", row->line,
                          is_joined
                              ? "quotation marks around several lines, which count as one validator"
                              : "fewer cells than the others",
                          input_quote(row->power_text, quoted));
        return;
    }
}

/* Notes which column has the power, and the lines above the titles. */
static void describe_table(const struct table *table, const struct table_line *first,
                           uint32_t column, struct network_reading *reading)
{
    const char *title = table_get_cell(table->titles, column);
    reading->is_table = true;
    reading->column = column + 1;
    (void)snprintf(reading->title, sizeof reading->title, "%s", title);
    for (const struct table_line *line = first; table->titles && line < table->titles; line++)
        reading_leave_out(reading, line->number, line->cells, "above the titles");
    if (table->titles && !*title)
        reading_leave_out(reading, table->titles->number, table->titles->cells, "taken for titles");
}

static bool read_lines(const struct table_line *lines, uint32_t count,
                       const struct table_hints *hints, struct validator_rows *rows,
                       struct network_reading *reading, char error[INPUT_ERROR_MAX])
{
    struct table table = {.titles = find_titles(lines, count, hints)};
    uint32_t column = 0;
    char mark = hints->decimal_mark;
    table.lines = table.titles ? table.titles + 1 : lines;
    table.count = count - (uint32_t)(table.lines - lines);
    for (uint32_t i = 0; i < table.count; i++)
        if (!check_cell_count(&table, &table.lines[i], error))
            return false;
    if (!columns_find_power(&table, hints, &column, error) ||
        (!mark && !columns_find_decimal_mark(&table, column, &mark, &reading->mark_is_open, error)))
        return false;
    for (uint32_t i = 0; i < table.count && !reading->decimal_mark; i++)
        if (numbers_infer_mark(table_get_cell(&table.lines[i], column)) != MARK_NONE)
            reading->decimal_mark = mark;
    describe_table(&table, lines, column, reading);
    add_rows(&table, column, mark, rows, reading);
    doubt_shifted_cells(&table, column, rows, reading);
    return true;
}

bool rows_read_table(char *text, const struct table_hints *hints, struct validator_rows *rows,
                     struct network_reading *reading, char error[INPUT_ERROR_MAX])
{
    struct table_line *lines = NULL;
    uint32_t count = 0;
    simplify_characters(text);
    bool good = table_split_lines(text, &lines, &count, error) &&
                (count == 0 || read_lines(lines, count, hints, rows, reading, error));
    free(lines);
    return good;
}
