/* Prints an upgrade's checklist for a terminal. */
#include "node/command/checklist_print.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "node/base/field.h"
#include "node/base/json_value.h"
#include "node/command/control.h"
#include "node/command/status_page.h"
#include "node/rollcall/rollcall.h"
#include "proto/base/shown.h"

#define NAME_COLUMNS 12
#define STATE_COLUMNS 9
#define LINE_BYTES 4096
#define WHEN_MAX 128
#define SAME_DAY_MS (INT64_C(12) * 3600 * 1000) /* a time that is further away has its date */
#define REASON_COLUMNS_MIN 24

static const char *describe_kind(const char *kind)
{
    static const char *const kinds[][2] = {
        {"fork", ", a fork"}, {"switch", ", a switch"}, {"rolling", ", without a halt"}};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strcmp(kind, kinds[i][0]) == 0)
            return kinds[i][1];
    return "";
}

/* Writes how soon the plan's time comes, or nothing if it has none. */
static void format_due_time(const char *time, char text[WHEN_MAX])
{
    struct time_stamp stamp;
    char left[ABOUT_MAX];
    *text = '\0';
    if (!field_parse_time(time, strlen(time), &stamp))
        return;
    int64_t left_ms = stamp.seconds * 1000 - zclock_time();
    bool has_date = left_ms > SAME_DAY_MS || left_ms < -SAME_DAY_MS;
    if (left_ms > 0)
        snprintf(text, WHEN_MAX, ", in %s (%.*s%s%.5s UTC)", about_ms(left_ms, left),
                 has_date ? 10 : 0, time, has_date ? " " : "", time + 11);
    else
        snprintf(text, WHEN_MAX, ", due since %.*s%s%.5s UTC", has_date ? 10 : 0, time,
                 has_date ? " " : "", time + 11);
}

const char *checklist_format_title(const json_t *checklist, char text[CHECKLIST_TITLE_MAX])
{
    const char *phase = in_text(checklist, "phase"), *kind = in_text(checklist, "kind");
    int64_t blocks = in_number(checklist, "blocks_left");
    char height[64] = "", when[WHEN_MAX] = "";
    if (in_number(checklist, "height") > 0)
        snprintf(height, sizeof height, ", at %sheight %" PRId64,
                 strcmp(kind, "agreed") == 0 ? "the agreed " : "", in_number(checklist, "height"));
    if (strcmp(phase, "running") == 0)
        snprintf(when, sizeof when, ", in progress");
    else if (strcmp(phase, "over") == 0)
        *when = '\0';
    else if (blocks > 0)
        snprintf(when, sizeof when, ", in %" PRId64 " block%s", blocks, blocks == 1 ? "" : "s");
    else
        format_due_time(in_text(checklist, "time"), when);
    return text_fit(text, CHECKLIST_TITLE_MAX, "%s%s%s%s%s", in_text(checklist, "name"),
                    describe_kind(kind), height, when,
                    strcmp(phase, "proposed") == 0 ? ", if its proposal takes effect" : "");
}

struct table {
    FILE *out;
    int state_columns, columns;
};

static void print_cells(const struct table *table, const char *name, const char *state,
                        const char *text)
{
    int indent = 2 + NAME_COLUMNS + 2 + table->state_columns + 2;
    char line[LINE_BYTES];
    text_fit(line, sizeof line, "  %-*s  %-*s  %s", NAME_COLUMNS, name, table->state_columns, state,
             text);
    text_shown(line, line, sizeof line);
    status_page_print_wrapped(table->out, line, indent,
                              table->columns >= indent + REASON_COLUMNS_MIN ? table->columns
                                                                            : INT_MAX);
}

void checklist_print_rows(FILE *out, const json_t *checklist, int columns)
{
    const json_t *rows = json_object_get(checklist, "rows");
    struct table table = {out, STATE_COLUMNS, columns};
    for (size_t i = 0; i < json_array_size(rows); i++) {
        int length = (int)strnlen(in_text(json_array_get(rows, i), "state"), 2 * STATE_COLUMNS);
        table.state_columns = length > table.state_columns ? length : table.state_columns;
    }
    const struct table unwrapped = {out, table.state_columns, 0};
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i), *details = json_object_get(row, "details");
        print_cells(&table, in_text(row, "name"), in_text(row, "state"), in_text(row, "reason"));
        for (size_t at = 0; at < json_array_size(details); at++)
            print_cells(&table, "", "", in_list(details, at));
        if (*in_text(row, "command"))
            print_cells(&unwrapped, "", "to type", in_text(row, "command"));
    }
}
