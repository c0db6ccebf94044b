/* Converts a table, as explorers and spreadsheets save it, to JSON: an array of objects whose keys
 * are the titles of the columns.
 *
 *     Cosmos Hub, 3 March                      lines before the titles are ignored
 *     "Rank";"Validator";"Voting power";"%"    titles: the first line with a name for power
 *     1;"Binance ""Staking""";1.234.567;6,02   separators: tab, semicolon, bar, comma, wide gap
 *
 * A table without titles must have exactly one column of numbers, apart from a numbering from 1.
 */
#define _GNU_SOURCE /* memmem */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/text.h"
#include "sim/base/common.h"
#include "sim/genesis/rows.h"

#define CELLS_MAX 64
#define TITLE_MAX 40
#define ONE_COLUMN '\1' /* as the separator: no text contains it */
#define SAMPLE_LINES 50 /* the lines in which separators are counted */

/* The cells of one line. A quoted cell can contain line breaks. */
struct line {
    char *cells[CELLS_MAX];
    uint32_t count;
};

/* Cuts the next cell off the text in place, and returns it unquoted and trimmed. Sets *end if it is
 * the last of its line. */
static char *split_next_cell(char **text, char separator, bool *end)
{
    char *from = *text + strspn(*text, separator == '\t' ? " " : " \t"), *to = from, *cell = from;
    bool quoted = *from == '"';
    for (from += quoted; *from && (quoted || (*from != separator && *from != '\n')); from++) {
        if (quoted && *from == '"' && from[1] != '"')
            quoted = false;
        else
            *to++ = *(from += quoted && *from == '"');
    }
    *end = *from != separator;
    *text = *from ? from + 1 : from;
    *to = '\0';
    return text_trim(cell);
}

/* Cuts the next line off the text in place, and splits it into cells. Returns false at the end of
 * the text. */
static bool split_next_line(char **text, char separator, struct line *line)
{
    bool end = **text == '\0';
    line->count = 0;
    if (end)
        return false;
    while (!end) {
        char *cell = split_next_cell(text, separator, &end);
        if (line->count < CELLS_MAX)
            line->cells[line->count++] = cell;
    }
    return true;
}

/* Returns the first of the known separators that occurs in most lines, or ONE_COLUMN. If wide gaps
 * separate the columns, as in a terminal, it puts a tab into each gap and returns a tab. */
static char detect_separator(char *text)
{
    static const char *const separators[] = {"\t", ";", "|", ",", "  "};
    for (size_t i = 0; i < sizeof separators / sizeof *separators; i++) {
        const char *s = separators[i];
        uint32_t with = 0, lines = 0;
        for (const char *line = text; *line && lines < SAMPLE_LINES;) {
            size_t length = strcspn(line, "\n");
            lines += length > 0;
            with += memmem(line, length, s, strlen(s)) != NULL;
            line += length + (line[length] == '\n');
        }
        if (2 * with <= lines)
            continue;
        for (char *at = text; s[1] && (at = strstr(at, s)); at += strspn(at, "\t "))
            *at = '\t';
        return s[1] ? '\t' : *s;
    }
    return ONE_COLUMN;
}

/* Returns whether a cell names the voting power and none is a number. The row of a validator that
 * is called "Power" has a number. */
static bool is_title_line(const struct line *line)
{
    bool named = false;
    for (uint32_t i = 0; i < line->count; i++) {
        named |= strlen(line->cells[i]) < TITLE_MAX &&
                 rows_rank_power_column(line->cells[i]) < ROWS_NO_POWER;
        const char *cell = line->cells[i];
        if (isdigit((unsigned char)*cell) && !cell[strspn(cell, "0123456789.,'% ")])
            return false;
    }
    return named;
}

/* Returns the line as a JSON object with the titles as keys. A cell without a title gets the key
 * "column N". */
static json_t *make_row_object(const struct line *titles, const struct line *line)
{
    json_t *row = json_object();
    char name[24];
    for (uint32_t i = 0; i < line->count; i++) {
        snprintf(name, sizeof name, "column %u", i + 1);
        const char *key = i < titles->count && *titles->cells[i] ? titles->cells[i] : name;
        if (!json_object_get(row, key))
            (void)json_object_set_new(row, key, json_string(line->cells[i]));
    }
    return row;
}

/* Fails with advice if the line has more filled cells than there are titles. An unquoted "1,234" is
 * two cells, and would silently give a wrong power. */
static bool check_cell_count(const struct line *titles, const struct line *line,
                             char error[INPUT_ERROR_MAX])
{
    for (uint32_t i = titles->count; titles->count && i < line->count; i++)
        if (*line->cells[i])
            return input_fail(error,
                              "the row of '%.60s' has %u cells below %u titles; put names and "
                              "numbers that contain the separator between quotes, or leave out "
                              "the separators of thousands",
                              line->cells[0], line->count, titles->count);
    return true;
}

enum column { COLUMN_OTHER, COLUMN_SHARES, COLUMN_POWERS };

/* Returns whether the column `key` holds powers, percentages or something else, in the rows from
 * `first`. A numbering of the rows is something else. */
static enum column classify_column(json_t *rows, size_t first, const char *key)
{
    size_t places = 0, count = json_array_size(rows);
    bool shares = false;
    for (size_t i = first; i < count; i++) {
        const char *cell = json_string_value(json_object_get(json_array_get(rows, i), key));
        if (!cell || !isdigit((unsigned char)*cell) ||
            strlen(cell) != strspn(cell, "0123456789., '%"))
            return COLUMN_OTHER;
        places += strtoul(cell, NULL, 10) == i - first + 1;
        shares |= strchr(cell, '%') != NULL;
    }
    if (places == count - first && places > 1)
        return COLUMN_OTHER;
    return shares ? COLUMN_SHARES : COLUMN_POWERS;
}

static bool row_has_digits(json_t *row)
{
    const char *key;
    json_t *cell;
    json_object_foreach(row, key,
                        cell) if (strpbrk(json_string_value(cell), "0123456789")) return true;
    return false;
}

/* Names the columns of a table whose titles are missing or in a different language: the only
 * numeric column becomes "power", and the first with words becomes "name". Fails unless exactly one
 * column can be the power. */
static bool guess_column_titles(json_t *rows, char error[INPUT_ERROR_MAX])
{
    char power[24] = "", name[24] = "";
    const char *key;
    json_t *cell, *row;
    size_t i, counts[COLUMN_POWERS + 1] = {0},
                                     first = json_array_size(rows) > 1 &&
                                             !row_has_digits(json_array_get(rows, 0));
    json_object_foreach(json_array_get(rows, first), key, cell)
    {
        enum column column = classify_column(rows, first, key);
        counts[column]++;
        if (column == COLUMN_POWERS || (column == COLUMN_SHARES && !counts[COLUMN_POWERS]))
            snprintf(power, sizeof power, "%s", key);
        else if (isalpha((unsigned char)*json_string_value(cell)) && !*name)
            snprintf(name, sizeof name, "%s", key);
    }
    size_t found = counts[COLUMN_POWERS] ? counts[COLUMN_POWERS] : counts[COLUMN_SHARES];
    if (found != 1)
        return input_fail(error,
                          "no column is named as a voting power, and %zu could be one; put commas "
                          "between the columns, and a line with titles above them, such as "
                          "'name,power'",
                          found);
    json_array_foreach(rows, i, row)
    {
        (void)json_object_set(row, "power", json_object_get(row, power));
        if (json_object_get(row, name))
            (void)json_object_set(row, "name", json_object_get(row, name));
    }
    return true;
}

json_t *rows_parse_table(char *text, char error[INPUT_ERROR_MAX])
{
    char separator = detect_separator(text), *rest = text;
    struct line *titles = array_new(2, sizeof *titles), *line = titles + 1;
    json_t *rows = json_array();
    bool good = true;
    while (good && split_next_line(&rest, separator, line)) {
        if (!titles->count && is_title_line(line)) {
            *titles = *line;
            (void)json_array_clear(rows);
        } else if (line->count > 1 || separator == ONE_COLUMN) {
            good = check_cell_count(titles, line, error);
            (void)json_array_append_new(rows, make_row_object(titles, line));
        }
    }
    good = good && (titles->count || guess_column_titles(rows, error));
    free(titles);
    if (!good)
        json_decref(rows);
    return good ? rows : NULL;
}
