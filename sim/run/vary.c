/* Parses the values of --vary, and prints the grids of results. */
#include "sim/run/vary.h"

#include <string.h>

#include "proto/base/input.h"

bool vary_read(const struct config_vary *vary, struct vary_axis *axis, char error[CONFIG_ERROR_MAX])
{
    const char *between = strchr(vary->values, ';') ? ";" : ",";
    *axis = (struct vary_axis){.key = vary->key, .values = {""}, .count = 1};
    if (!vary->key[0])
        return true;
    memcpy(axis->text, vary->values, sizeof axis->text);
    char *at = axis->text;
    for (axis->count = 0; at; axis->count++) {
        char *end = strpbrk(at, between);
        if (axis->count == VARY_MAX || !*at || end == at)
            return input_fail(error, "--vary: %s: 1 to %d values between commas expected",
                              vary->key, VARY_MAX);
        axis->values[axis->count] = at;
        if (end)
            *end++ = '\0';
        at = end;
    }
    return true;
}

enum figure { FIGURE_HALTS, FIGURE_MAKESPAN, FIGURE_STANDSTILL, FIGURE_HALTED, FIGURES };

/* Formats one figure of a summary for a grid cell: the share of runs that halt, or the duration
 * that 95 of 100 runs stay within. */
static const char *format_figure(char text[WORDS_MAX], enum figure figure, const struct summary *s)
{
    char share[WORDS_MAX];
    if (s->runs == 0) { /* interrupted before this cell */
        snprintf(text, WORDS_MAX, "-");
        return text;
    }
    const double seconds[] = {0, s->spreads[SPREAD_MAKESPAN].most,
                              s->spreads[SPREAD_STANDSTILL].most, s->spreads[SPREAD_HALTED].most};
    if (figure == FIGURE_MAKESPAN && 100 * s->spreads[SPREAD_MAKESPAN].count < 95 * s->runs) {
        snprintf(text, WORDS_MAX, "never");
        return text;
    }
    if (figure != FIGURE_HALTS)
        return words_duration(text, seconds[figure] < 0 ? -1 : words_ms(seconds[figure]));
    words_fixed(share, 100 * (double)s->halts / (double)s->runs, 1);
    snprintf(text, WORDS_MAX, "%.20s %%", share);
    return text;
}

/* Returns the larger of a column's width and a text's length. */
static int widen_column(int width, size_t length)
{
    return width > (int)length ? width : (int)length;
}

/* Prints one figure for all cells, with the values of `a` as rows and those of `b` as columns. */
static void print_grid(FILE *out, const struct vary_axis *a, const struct vary_axis *b,
                       const struct summary *cells, enum figure figure)
{
    char text[WORDS_MAX];
    int first = (int)strlen(a->key);
    for (uint32_t i = 0; i < a->count; i++)
        first = widen_column(first, strlen(a->values[i]));
    fprintf(out, "%-*s", first, b->key[0] ? "" : a->key);
    for (uint32_t j = 0; b->key[0] && j < b->count; j++)
        fprintf(out, "  %*s", widen_column(10, strlen(b->values[j])), b->values[j]);
    fputc('\n', out);
    for (uint32_t i = 0; i < a->count; i++) {
        fprintf(out, "%-*s", first, a->values[i]);
        for (uint32_t j = 0; j < b->count; j++)
            fprintf(out, "  %*s", widen_column(10, strlen(b->values[j])),
                    format_figure(text, figure, &cells[i * b->count + j]));
        fputc('\n', out);
    }
}

void vary_tell(FILE *out, const struct vary_axis *a, const struct vary_axis *b,
               const struct summary *cells)
{
    bool upgrade = cells[0].spreads[SPREAD_STANDSTILL].count > 0;
    bool one = cells[0].runs == 1;
    const char *const titles[] = {upgrade ? "The new version does not come up" : "The chain halts",
                                  one ? "All are back after"
                                      : "All are back, in 95 of 100 runs after",
                                  one ? "No block for" : "No block, in 95 of 100 runs for",
                                  one ? "No block for" : "No block, in 95 of 100 runs for"};
    for (int f = 0; f < FIGURES; f++) {
        if (f == (upgrade ? FIGURE_HALTED : FIGURE_STANDSTILL))
            continue;
        fprintf(out, "%s%s", f ? "\n" : "", titles[f]);
        if (b->key[0])
            fprintf(out, " (%s downwards, %s to the right)", a->key, b->key);
        fputs(":\n", out);
        print_grid(out, a, b, cells, (enum figure)f);
    }
}
