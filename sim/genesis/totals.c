/* Finds the rows of a table that are no validators, but add up others: totals, subtotals and
 * statistics. A validator can have a name like theirs, so the numbers have to agree too. */
#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "sim/base/common.h"
#include "sim/genesis/rows.h"

#define SURE_ROWS 5     /* with fewer, a real validator might hold exactly half */
#define ROUNDING 0.005  /* by which a total can differ from the sum of rounded numbers */
#define PERCENT_SLACK 5 /* points by which rounded shares can miss 100 % */
#define TOTAL "a total"
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* --- names --- */

/* Returns whether the whole name is a word for a total or a statistic. */
static bool is_called_total(const char *name)
{
    char plain[ROWS_TITLE_MAX];
    rows_normalize_name(name, plain);
    return rows_is_one_of(plain, WORDS("total", "totals", "grandtotal", "subtotal", "sum", "summe",
                                       "gesamt", "average", "avg", "mean", "median", "count",
                                       "mittelwert", "durchschnitt"));
}

/* Returns whether one of the name's words means a total: "EU Total", but not "TotalStake". */
static bool has_word_for_total(const char *name)
{
    static const char *const words[] = {"total",
                                        "totals",
                                        "subtotal",
                                        "sum",
                                        "summe",
                                        "zwischensumme",
                                        "gesamtsumme",
                                        "gesamt",
                                        "insgesamt",
                                        "ergebnis",
                                        "gesamtergebnis",
                                        "somme",
                                        "totale",
                                        "totaal",
                                        "toplam",
                                        "razem",
                                        "Итого",
                                        "ИТОГО",
                                        "итого",
                                        "Всего",
                                        "合计",
                                        "总计",
                                        "小计",
                                        "合計",
                                        "總計",
                                        "総計",
                                        "小計",
                                        "합계",
                                        "총계",
                                        "Σ",
                                        "∑"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        const char *at = strcasestr(name, words[i]);
        if (at && (at == name || !isalpha((unsigned char)at[-1])) &&
            !isalpha((unsigned char)at[strlen(words[i])]))
            return true;
    }
    return false;
}

/* Returns whether the name begins like a word for a total, as "Suma" and "Allnodes" do. */
static bool begins_like_total(const char *name)
{
    char plain[ROWS_TITLE_MAX];
    rows_normalize_name(name, plain);
    for (const char *const *word = WORDS("total", "sum", "gesamt", "all", "overall"); *word; word++)
        if (strncmp(plain, *word, strlen(*word)) == 0)
            return true;
    return false;
}

/* Returns whether the name is that of a figure below a table, which a validator can have too. */
static bool is_called_figure(const char *name)
{
    char plain[ROWS_TITLE_MAX];
    rows_normalize_name(name, plain);
    return rows_is_one_of(
        plain, WORDS("min", "max", "minimum", "maximum", "height", "blockheight", "validators"));
}

/* Returns whether the name stands for several validators, as "Others (94)" does. */
static bool is_called_rest(const char *name)
{
    char plain[ROWS_TITLE_MAX];
    rows_normalize_name(name, plain);
    return rows_is_one_of(plain, WORDS("other", "others", "allothers", "othervalidators", "rest",
                                       "remaining", "sonstige", "andere", "autres", "otros"));
}

/* --- sums --- */

struct power_sums totals_sum_powers(const struct validator_rows *rows)
{
    struct power_sums sums = {.count = 0};
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct validator_row *row = &rows->list[i];
        if (row->power > 0 && (!row->left_out || strcmp(row->left_out, TOTAL) != 0))
            sums.all += row->power;
        if (row->left_out)
            continue;
        sums.active += row->power;
        sums.count++;
        sums.last = i;
    }
    return sums;
}

/* Returns whether the power is that of all other rows together, to this share. */
static bool equals_all_others(double power, const struct power_sums *sums, double slack)
{
    return fabs(sums->active - 2 * power) < slack * power ||
           fabs(sums->all - 2 * power) < slack * power;
}

/* The rows between two that are named like totals. */
struct row_group {
    struct power_sums sums;
    struct validator_row *end; /* the row after them that is named so; NULL: the table ends */
};

/* Returns whether the power is that of a group of at least `least` rows. */
static bool adds_up_group(double power, const struct power_sums *group, uint32_t least)
{
    return group->count >= least && (fabs(group->active - power) < ROUNDING * power ||
                                     fabs(group->all - power) < ROUNDING * power);
}

/* Leaves out each row with a word for a total in its name that adds up the rows above or below it,
 * up to the next such row, or that has at least as much as all validators. */
static void leave_out_subtotals(struct validator_rows *rows)
{
    struct row_group *groups = array_new((size_t)rows->count + 1, sizeof *groups), *group = groups;
    double all = 0;
    for (struct validator_row *row = rows->list; row < rows->list + rows->count; row++) {
        if (has_word_for_total(row->name) || is_called_total(row->name)) {
            group++->end = row;
        } else if (row->power > 0 && !(row->left_out && strcmp(row->left_out, TOTAL) == 0)) {
            group->sums.count++;
            group->sums.all += row->power;
            group->sums.active += row->left_out ? 0 : row->power;
            all += row->left_out ? 0 : row->power;
        }
    }
    uint32_t others = rows->count - (uint32_t)(group - groups);
    uint32_t least = group - groups > 2 ? 1 : 2; /* a subtotal of one row is never alone */
    for (group = groups; others > 1 && group->end; group++) {
        double power = group->end->power;
        if (!group->end->left_out &&
            (power > (1 - ROUNDING) * all || adds_up_group(power, &group[0].sums, least) ||
             adds_up_group(power, &group[1].sums, least)))
            group->end->left_out = TOTAL;
    }
    free(groups);
}

/* Leaves out the row whose power is that of all others together, if its name or its place suggests
 * a total too. */
static void leave_out_sum_of_others(struct validator_rows *rows)
{
    struct power_sums sums = totals_sum_powers(rows);
    bool has_names = *rows->list[0].name || *rows->list[sums.last].name;
    for (uint32_t i = 0; i < rows->count; i++) {
        struct validator_row *row = &rows->list[i];
        bool suspect =
            begins_like_total(row->name) || (!*row->name && (has_names || i == sums.last));
        bool is_total = suspect ? sums.count > 2 && equals_all_others(row->power, &sums, ROUNDING)
                                : i == sums.last && sums.count > SURE_ROWS &&
                                      equals_all_others(row->power, &sums, 1e-9);
        if (!row->left_out && is_total) {
            row->left_out = TOTAL;
            return;
        }
    }
}

void totals_leave_out(struct validator_rows *rows)
{
    bool below_total = false;
    for (struct validator_row *row = rows->list; row < rows->list + rows->count; row++) {
        if (row->left_out || !row->line || rows->count == 1)
            continue;
        bool is_labelled = is_called_total(row->label) && !strpbrk(row->label, "0123456789");
        if (is_labelled)
            row->name = row->label;
        below_total = is_called_total(row->name) || (below_total && is_called_figure(row->name));
        row->left_out = below_total ? TOTAL : NULL;
    }
    if (rows->list[0].line)
        leave_out_subtotals(rows);
    leave_out_sum_of_others(rows);
}

/* --- doubts --- */

/* Adds a doubt if the powers are percentages, or their fractions, that are not the whole. */
static void doubt_sum_of_shares(const struct validator_rows *rows, const struct power_sums *sums,
                                struct network_reading *reading)
{
    if (!rows->is_percent && !numbers_is_percent(rows->list[sums->last].power_text))
        return;
    if (fabs(sums->active - 100) > PERCENT_SLACK && fabs(sums->all - 100) > PERCENT_SLACK &&
        fabs(100 * sums->all - 100) > PERCENT_SLACK)
        reading_add_doubt(reading,
                          "the shares add up to %.1f %%, and are scaled to 100 %%; check that the "
                          "table has every validator, and that the column is the right one",
                          sums->active);
}

void totals_add_doubts(const struct validator_rows *rows, struct network_reading *reading)
{
    char name[INPUT_QUOTE_MAX];
    struct power_sums sums = totals_sum_powers(rows);
    if (!rows->list[0].line)
        return;
    doubt_sum_of_shares(rows, &sums, reading);
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct validator_row *row = &rows->list[i];
        if (row->left_out)
            continue;
        if ((sums.count > SURE_ROWS || (sums.count > 2 && i == sums.last)) &&
            equals_all_others(row->power, &sums, ROUNDING))
            reading_add_doubt(reading,
                              "line %u has as much power as all others together, and counts as a "
                              "validator; if it is a total, name it Total",
                              row->line);
        else if (has_word_for_total(row->name) || is_called_rest(row->name) ||
                 is_called_figure(row->name))
            reading_add_doubt(reading,
                              "'%s' in line %u counts as one validator; if it is not, remove it, "
                              "and if it is several, give each its row",
                              input_quote(row->name, name), row->line);
    }
}
