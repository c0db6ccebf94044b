/* Prints the table of an upgrade's validators (roster_print.h). */
#include "node/command/roster_print.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/command/control.h"
#include "node/upgrade/roster.h"
#include "proto/base/shown.h"

enum column { VALIDATOR, VOTE, RUNNING, PREPARED, CONSENT, READINESS, COLUMN_COUNT };

constexpr uint32_t NAME_COLUMNS = 24; /* of a moniker or a version */
constexpr size_t CELL_BYTES = 4 * NAME_COLUMNS + 100;

struct cells {
    char text[COLUMN_COUNT][CELL_BYTES];
};

/* Writes a stranger's name, cut to NAME_COLUMNS, and then `suffix`. */
static void write_name(char cell[CELL_BYTES], const char *name, const char *suffix)
{
    char whole[CELL_BYTES], cut[CELL_BYTES];
    const bool is_long = text_columns(name, NAME_COLUMNS + 1, whole, sizeof whole) > NAME_COLUMNS;
    (void)text_columns(name, is_long ? NAME_COLUMNS - 3 : NAME_COLUMNS, cut, sizeof cut);
    text_fit(cell, CELL_BYTES, "%s%s%s", cut, is_long ? "..." : "", suffix);
}

static const char *name_version(const json_t *row, const char *key)
{
    const char *version = json_string_value(json_object_get(row, key));
    if (!version)
        return ROSTER_NOT_KNOWN;
    return *version ? version : "none";
}

static struct cells describe_row(const json_t *row)
{
    const json_t *unchecked = json_object_get(row, "unchecked");
    struct cells cells = {};
    char digest[24] = "", *readiness = cells.text[READINESS];
    if (*in_text(row, "sha256"))
        text_fit(digest, sizeof digest, " (%s)", in_text(row, "sha256"));
    write_name(cells.text[VALIDATOR],
               in_text(row, *in_text(row, "moniker") ? "moniker" : "address"),
               in_bool(row, "me") ? " (you)" : "");
    write_name(cells.text[VOTE], in_text(row, "vote"), "");
    write_name(cells.text[RUNNING], name_version(row, "running"), "");
    write_name(cells.text[PREPARED], name_version(row, "prepared"), digest);
    write_name(cells.text[CONSENT], in_text(row, "consent"), "");
    write_name(readiness, in_text(row, "readiness"), "");
    for (size_t i = 0; i < json_array_size(unchecked); i++)
        text_fit(readiness + strlen(readiness), CELL_BYTES - strlen(readiness), "%s%.16s",
                 i == 0 ? "; not checked: " : ", ", in_list(unchecked, i));
    return cells;
}

static uint32_t measure_cell(const char *cell)
{
    char unused[CELL_BYTES];
    return text_columns(cell, CELL_BYTES, unused, sizeof unused);
}

/* A column without a width is left out. */
static void print_cells(FILE *out, char mark, const struct cells *cells,
                        const uint32_t widths[COLUMN_COUNT])
{
    fprintf(out, "  %c ", mark);
    for (enum column column = 0; column < READINESS; column++)
        if (widths[column] > 0)
            fprintf(out, "%s%*s", cells->text[column],
                    (int)(widths[column] + 2 - measure_cell(cells->text[column])), "");
    fprintf(out, "%s\n", cells->text[READINESS]);
}

static void measure_columns(const json_t *rows, size_t count, const struct cells *headings,
                            uint32_t widths[COLUMN_COUNT])
{
    for (size_t i = 0; i < count; i++) {
        const struct cells cells = describe_row(json_array_get(rows, i));
        for (enum column column = 0; column < COLUMN_COUNT; column++) {
            const uint32_t width = measure_cell(cells.text[column]);
            widths[column] = width > widths[column] ? width : widths[column];
        }
    }
    for (enum column column = 0; column < COLUMN_COUNT; column++)
        if (widths[column] > 0 && widths[column] < strlen(headings->text[column]))
            widths[column] = (uint32_t)strlen(headings->text[column]);
}

void roster_print(FILE *out, const json_t *roster)
{
    static const struct cells headings = {
        {"VALIDATOR", "VOTE", "RUNNING", "PREPARED", "CONSENT", "READINESS"}};
    const json_t *rows = json_object_get(roster, "rows");
    const int64_t listed = (int64_t)json_array_size(rows), folded = in_number(roster, "folded");
    const size_t shown = folded >= 0 && folded < listed ? (size_t)(listed - folded) : 0;
    uint32_t widths[COLUMN_COUNT] = {};
    if (listed == 0)
        return;
    measure_columns(rows, shown, &headings, widths);
    fputc('\n', out);
    if (shown > 0)
        print_cells(out, ' ', &headings, widths);
    for (size_t i = 0; i < shown; i++) {
        const json_t *row = json_array_get(rows, i);
        const struct cells cells = describe_row(row);
        print_cells(out, in_bool(row, "call") ? '!' : ' ', &cells, widths);
        if (*in_text(row, "failure"))
            print_line(out,
                       in_bool(row, "me") ? "      it reports \"%s\"" : "      it reports that %s",
                       in_text(row, "failure"));
    }
    if (folded > 0)
        print_line(out, "    %s%" PRId64 " %s well; --json lists all", shown > 0 ? "and " : "",
                   folded, folded == 1 ? "validator that is" : "validators that are");
    if (in_number(roster, "count") > listed)
        print_line(out, "    and %" PRId64 " more", in_number(roster, "count") - listed);
    if (in_bool(json_array_get(rows, 0), "call"))
        print_line(out, "  ! needs a call");
}
