/* Lays out and prints the diagram of the versions that a network has tried. */
#include "proto/base/versions.h"

#include <string.h>

#define DASHES "---------"
#define ARROW_MIN (int)sizeof(" " DASHES "> ") - 1
#define GAP 2

/* A column of the diagram: the upgrades that were tried while one version ran. */
struct column {
    const char *running;
    const struct version_try *tries;
    size_t count;
    int width;
};

/* Prints "VERSION (PASS)" or "VERSION (FAIL)". Returns the number of characters. */
static int print_try_result(FILE *out, const struct version_try *one)
{
    return fprintf(out, "%s (%s)", one->to, one->passed ? "PASS" : "FAIL");
}

static int try_result_width(const struct version_try *one)
{
    return (int)strlen(one->to) + (int)sizeof " (PASS)" - 1;
}

/* Returns whether the version of this column also heads an earlier column. */
static bool version_ran_before(const struct column *columns, size_t column)
{
    for (size_t i = 0; i < column; i++)
        if (strcmp(columns[i].running, columns[column].running) == 0)
            return true;
    return false;
}

/* Groups the tries by the version that was running. Returns the number of columns. */
static size_t group_into_columns(struct column columns[VERSIONS_MAX + 1], const char *from,
                                 const struct version_try *tries, size_t count)
{
    size_t last = 0;
    columns[0] = (struct column){.running = from, .tries = tries};
    for (size_t i = 0; i < count; i++) {
        columns[last].count++;
        if (tries[i].passed)
            columns[++last] = (struct column){.running = tries[i].to, .tries = tries + i + 1};
    }
    return last + 1;
}

/* Returns the width of column i's version in the first line, with its " (PASS)" if it has one. */
static int heading_width(const struct column *columns, size_t i)
{
    int bare = (int)strlen(columns[i].running);
    return i == 0 || version_ran_before(columns, i) ? bare : bare + (int)sizeof " (PASS)" - 1;
}

static void set_column_widths(struct column *columns, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        columns[i].width = heading_width(columns, i) + ARROW_MIN;
        for (size_t k = 0; columns[i].count > 1 && k < columns[i].count; k++) {
            int width = (int)strlen("-> ") + try_result_width(&columns[i].tries[k]) + GAP;
            columns[i].width = width > columns[i].width ? width : columns[i].width;
        }
    }
}

static void print_arrow(FILE *out, int width)
{
    fputc(' ', out);
    for (int i = 0; i < width - 3; i++)
        fputc('-', out);
    fputs("> ", out);
}

/* Prints the first line of the diagram: the versions that the network ran, joined by arrows. */
static void print_version_path(FILE *out, const struct column *columns, size_t count)
{
    const struct column *last = &columns[count - 1];
    for (size_t i = 0; i < count; i++) {
        bool bare = i == 0 || version_ran_before(columns, i);
        fprintf(out, "%s%s", columns[i].running, bare ? "" : " (PASS)");
        if (i + 1 < count || last->count > 0)
            print_arrow(out, columns[i].width - heading_width(columns, i));
    }
    if (last->count > 0) { /* the last try failed, and the network rolled back */
        (void)print_try_result(out, &last->tries[last->count - 1]);
        print_arrow(out, ARROW_MIN);
        fputs(last->running, out);
    }
    fputc('\n', out);
}

/* Prints one line under the first: try number `row` of each column if `names` is set, otherwise
 * the bars above them. Leaves out trailing spaces. */
static void print_tries_row(FILE *out, int indent, const struct column *columns, size_t count,
                            size_t row, bool names)
{
    int blanks = indent;
    for (size_t i = 0; i < count; i++) {
        int used = 0;
        if (columns[i].count > 1 && row < columns[i].count) {
            fprintf(out, "%*s%s", blanks, "", names ? "-> " : "|");
            used = names ? 3 + print_try_result(out, &columns[i].tries[row]) : 1;
            blanks = 0;
        }
        blanks += columns[i].width - used;
    }
    fputc('\n', out);
}

void versions_draw(FILE *out, const char *name, const char *from, const struct version_try *tries,
                   size_t count)
{
    struct column columns[VERSIONS_MAX + 1];
    size_t rows = 0;
    for (; count > VERSIONS_MAX; count--, tries++)
        from = tries->passed ? tries->to : from;
    size_t columns_count = group_into_columns(columns, from, tries, count);
    set_column_widths(columns, columns_count);
    int indent = *name ? fprintf(out, "%s -> ", name) : 0;
    print_version_path(out, columns, columns_count);
    for (size_t i = 0; i < columns_count; i++)
        if (columns[i].count > 1 && columns[i].count > rows)
            rows = columns[i].count;
    for (size_t row = 0; row < rows; row++) {
        print_tries_row(out, indent, columns, columns_count, row, false);
        print_tries_row(out, indent, columns, columns_count, row, true);
    }
}
