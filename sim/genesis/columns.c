/* Chooses a table's column with the voting power, and its decimal mark. Where the table can be read
 * in two ways that give different shares, it is refused with the option that decides. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "sim/genesis/rows.h"

#define SAMPLE_LINES 1000 /* are enough to tell what a column holds */
#define SHARE_SLACK 0.02  /* of the largest value: two columns that differ by less say the same */
#define LIST_MAX 200

/* --- titles --- */

static bool contains_word(const char *plain, const char *const *words)
{
    for (; *words; words++)
        if (strstr(plain, *words))
            return true;
    return false;
}

static bool equals_word(const char *plain, const char *const *words)
{
    for (; *words; words++)
        if (strcmp(plain, *words) == 0)
            return true;
    return false;
}

enum title_rank columns_rank_title(const char *title)
{
    static const char *const powers[] = {"votingpower", "power", "vp", NULL};
    static const char *const others[] = {
        "cumul",     "rank",   "commission", "prior",   "change",  "self",    "unbond",
        "delegator", "reward", "uptime",     "missed",  "minself", "minimum", "staker",
        "holder",    "count",  "number",     "type",    "price",   "status",  "zone",
        "offset",    "height", "jail",       "address", NULL};
    static const char *const short_others[] = {"apr", "apy", "fee", "id", "no", "tz", "utc", NULL};
    static const char *const stakes[] = {"power", "token", "stake", "bonded", NULL};
    static const char *const vague[] = {"delegated", "weight", "share", "amount", NULL};
    char plain[ROWS_TITLE_MAX];
    rows_normalize_name(title, plain);
    if (equals_word(plain, powers))
        return TITLE_POWER;
    if (contains_word(plain, others) || equals_word(plain, short_others) || *title == '#' ||
        strncmp(plain, "min", 3) == 0 || strncmp(plain, "stakingap", 9) == 0)
        return TITLE_OTHER;
    if (contains_word(plain, stakes))
        return TITLE_STAKE;
    return contains_word(plain, vague) || strcmp(title, "%") == 0 ? TITLE_VAGUE : TITLE_UNKNOWN;
}

/* --- what a column holds --- */

static uint32_t count_sample_lines(const struct table *table)
{
    return table->count < SAMPLE_LINES ? table->count : SAMPLE_LINES;
}

/* Parses a cell by itself, which is good enough to compare columns. `decimals` says whether 950.125
 * has those, or thousands. */
static double estimate_cell(const struct table *table, uint32_t line, uint32_t column,
                            bool decimals)
{
    const char *cell = table_get_cell(&table->lines[line], column);
    char mark = numbers_infer_mark(cell);
    if (mark == MARK_OPEN)
        mark = (strchr(cell, '.') != NULL) == decimals ? '.' : ',';
    return numbers_parse(cell, mark == MARK_NONE ? '.' : mark);
}

struct candidate {
    uint32_t column;
    enum title_rank rank;
    bool is_percent;
};

/* Returns whether the column holds numbers, and not words or a numbering of the rows. */
static bool examine_column(const struct table *table, struct candidate *candidate)
{
    uint32_t numbers = 0, words = 0, percents = 0, places = 0;
    const char *title = table_get_cell(table->titles, candidate->column);
    candidate->rank = columns_rank_title(title);
    for (uint32_t i = 0; i < count_sample_lines(table); i++) {
        const char *cell = table_get_cell(&table->lines[i], candidate->column);
        double value = estimate_cell(table, i, candidate->column, false);
        numbers += value >= 0;
        words += value < 0 && *cell && *cell != '-';
        percents += numbers_is_percent(cell);
        places += value >= 0 && ((uint32_t)(value < 1e9 ? value : 0) - i) <= 1;
    }
    candidate->is_percent = strchr(title, '%') || 2 * percents > numbers;
    if (candidate->rank >= TITLE_UNKNOWN && places > 1 && places == numbers)
        return false;
    return numbers > 0 &&
           (numbers > words || (candidate->rank < TITLE_UNKNOWN && numbers >= words));
}

/* Returns whether two columns give the same shares, if marks that can be either are read as decimal
 * marks where `open` says so: bit 0 for the first column, bit 1 for the second. */
static bool give_same_shares(const struct table *table, uint32_t a, uint32_t b, int open)
{
    double most[2] = {0, 0};
    for (int pass = 0; pass < 2; pass++)
        for (uint32_t i = 0; i < count_sample_lines(table); i++) {
            double x = estimate_cell(table, i, a, open & 1);
            double y = estimate_cell(table, i, b, open & 2);
            if (x <= 0 || y < 0)
                continue;
            most[0] = x > most[0] ? x : most[0];
            most[1] = y > most[1] ? y : most[1];
            if (pass == 0)
                continue;
            double off = x / most[0] - (y > 0 ? y / most[1] : 0);
            if (off > SHARE_SLACK || off < -SHARE_SLACK)
                return false;
        }
    return true;
}

static bool can_give_same_shares(const struct table *table, uint32_t a, uint32_t b)
{
    for (int open = 0; open < 4; open++)
        if (give_same_shares(table, a, b, open))
            return true;
    return false;
}

/* --- the column with the power --- */

static uint32_t count_columns(const struct table *table)
{
    uint32_t count = table->titles ? table->titles->count : 0;
    for (uint32_t i = 0; i < count_sample_lines(table); i++)
        count = table->lines[i].count > count ? table->lines[i].count : count;
    return count;
}

/* Appends a column to a list for a message: "2 ('Stake')". */
static void list_column(const struct table *table, uint32_t column, char list[LIST_MAX])
{
    char quoted[INPUT_QUOTE_MAX];
    const char *title = table_get_cell(table->titles, column);
    size_t used = strlen(list);
    used += (size_t)snprintf(list + used, LIST_MAX - used, "%s%u", used ? ", " : "", column + 1);
    if (*title && used < LIST_MAX)
        (void)snprintf(list + used, LIST_MAX - used, " ('%s')", input_quote(title, quoted));
}

/* Finds the column that --power-column names, by its title or its number. */
static bool find_named_column(const struct table *table, const char *name, uint32_t *column,
                              char error[INPUT_ERROR_MAX])
{
    char list[LIST_MAX] = "", quoted[INPUT_QUOTE_MAX];
    uint32_t count = count_columns(table), found = 0;
    uint64_t number;
    for (uint32_t c = 0; c < count; c++) {
        list_column(table, c, list);
        if (strcasecmp(table_get_cell(table->titles, c), name) == 0 && found++ == 0)
            *column = c;
    }
    if (found == 0 && input_whole(name, &number) && number >= 1 && number <= count) {
        *column = (uint32_t)number - 1;
        found = 1;
    }
    if (found != 1)
        return input_fail(error, "--power-column: %s '%s'; pass one of the numbers %s",
                          found ? "several columns are called" : "there is no column",
                          input_quote(name, quoted), list);
    for (uint32_t i = 0; i < count_sample_lines(table); i++)
        if (estimate_cell(table, i, *column, false) >= 0)
            return true;
    return input_fail(error, "--power-column: '%s' has no numbers; pass a different one of %s",
                      input_quote(name, quoted), list);
}

/* Orders by the title, and then amounts before percentages, which are rounded. */
static int order_candidate(const struct candidate *candidate)
{
    return 2 * (int)candidate->rank + candidate->is_percent;
}

/* Lists the columns that are the surest to hold the power, and returns how many there are. */
static uint32_t list_candidates(const struct table *table, struct candidate *best)
{
    uint32_t count = 0;
    bool named = false;
    for (uint32_t c = 0; c < count_columns(table); c++) {
        struct candidate one = {.column = c};
        bool numeric = examine_column(table, &one);
        named |= one.rank <= TITLE_STAKE;
        if (!numeric || one.rank == TITLE_OTHER)
            continue;
        if (count && order_candidate(&one) < order_candidate(&best[0]))
            count = 0;
        if (count == 0 || order_candidate(&one) == order_candidate(&best[0]))
            best[count++] = one;
    }
    /* if the column that is named for the power is broken, an unknown one is no substitute */
    return count && named && best[0].rank == TITLE_UNKNOWN ? 0 : count;
}

bool columns_find_power(const struct table *table, const struct table_hints *hints,
                        uint32_t *column, char error[INPUT_ERROR_MAX])
{
    struct candidate best[TABLE_COLUMNS_MAX];
    char list[LIST_MAX] = "";
    bool same = true;
    if (hints->power_column && *hints->power_column)
        return find_named_column(table, hints->power_column, column, error);
    uint32_t count = list_candidates(table, best);
    if (count == 0 && count_columns(table) == 1)
        return input_fail(error,
                          "no validator with a voting power is in it, since it has one column, and "
                          "no numbers there; put a comma, a semicolon or a tab before each power");
    if (count > 2 && best[0].rank == TITLE_UNKNOWN &&
        columns_rank_title(table->lines[0].cells) <= TITLE_STAKE && table->count == 1)
        return input_fail(error, "it has a column for each validator; transpose it, so that each "
                                 "has a row");
    if (count == 0)
        return input_fail(error,
                          "no validator with a voting power is in it, since no column has numbers "
                          "that can be one; give the column the title 'power', or pass "
                          "--power-column with its number");
    for (uint32_t i = 0; i < count; i++) {
        list_column(table, best[i].column, list);
        same = same && (i == 0 || can_give_same_shares(table, best[0].column, best[i].column));
    }
    *column = best[0].column;
    return same || input_fail(error,
                              "the columns %s could each be the voting power, and they differ; "
                              "pass --power-column with the number of the right one",
                              list);
}

/* --- the decimal mark --- */

/* The first line of each way in which a column's numbers are written; NULL: there is none. */
struct number_forms {
    const struct table_line *point, *comma;           /* only that can be the decimal mark */
    const struct table_line *open_point, *open_comma; /* 950.125 and 950,125 */
    const struct table_line *plain; /* the largest without a mark, unless that is 0 */
};

static struct number_forms survey_numbers(const struct table *table, uint32_t column)
{
    struct number_forms forms = {.point = NULL};
    for (const struct table_line *line = table->lines + table->count; line-- > table->lines;) {
        const char *cell = table_get_cell(line, column);
        char mark = numbers_infer_mark(cell);
        if (mark == '.')
            forms.point = line;
        else if (mark == ',')
            forms.comma = line;
        else if (mark == MARK_OPEN && cell[strcspn(cell, ".,")] == '.')
            forms.open_point = line;
        else if (mark == MARK_OPEN)
            forms.open_comma = line;
        else if (numbers_parse(cell, '.') >
                 (forms.plain ? numbers_parse(table_get_cell(forms.plain, column), '.') : 0))
            forms.plain = line;
    }
    return forms;
}

bool columns_find_decimal_mark(const struct table *table, uint32_t column, char *mark, bool *open,
                               char error[INPUT_ERROR_MAX])
{
    char a[INPUT_QUOTE_MAX], b[INPUT_QUOTE_MAX];
    struct number_forms forms = survey_numbers(table, column);
    const struct table_line *either = forms.open_point ? forms.open_point : forms.open_comma;
    *mark = forms.comma ? ',' : '.';
    *open = either && !forms.point && !forms.comma;
    if (forms.point && forms.comma)
        return input_fail(error,
                          "'%s' in line %u has a point for decimals, and '%s' in line %u a comma; "
                          "write all numbers alike",
                          input_quote(table_get_cell(forms.point, column), a), forms.point->number,
                          input_quote(table_get_cell(forms.comma, column), b), forms.comma->number);
    /* Explorers write 12,500 next to 950, but not next to 1200. */
    if (*open && !forms.open_point && forms.plain &&
        numbers_parse(table_get_cell(forms.plain, column), '.') < 1000)
        return true;
    if (!*open || !(forms.plain || (forms.open_point && forms.open_comma)))
        return true;
    return input_fail(error,
                      "'%s' in line %u can be read in two ways: pass --decimal-mark %s if it has "
                      "three decimals, or --decimal-mark %s if it has thousands",
                      input_quote(table_get_cell(either, column), a), either->number,
                      forms.open_point ? "point" : "comma", forms.open_point ? "comma" : "point");
}
