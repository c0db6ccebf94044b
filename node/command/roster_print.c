/* Prints the table of an upgrade's validators (roster_print.h). */
#include "node/command/roster_print.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/command/control.h"
#include "node/upgrade/roster.h"
#include "proto/base/shown.h"

enum column { VALIDATOR, VOTE, RUNNING, PREPARED, CONSENT, READINESS, COLUMN_COUNT };

constexpr uint32_t NAME_COLUMNS = 24; /* of a moniker or a version */
constexpr size_t CELL_BYTES = 4 * NAME_COLUMNS + 100;
/* Rows that differ only in their names are folded above these numbers. */
constexpr int64_t EQUAL_MAX = 12;
constexpr int64_t EQUAL_CALLS_MAX = 100;
constexpr int64_t EQUAL_SHOWN = 5;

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

static struct cells describe_row(const json_t *row, bool has_upgrade)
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
    if (has_upgrade)
        write_name(cells.text[PREPARED], name_version(row, "prepared"), digest);
    write_name(cells.text[CONSENT], in_text(row, "consent"), "");
    (void)text_columns(in_text(row, "readiness"), 2 * NAME_COLUMNS, readiness, CELL_BYTES);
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

/* Returns a new text that is the same for rows which differ only in their names. */
static json_t *identify_look(const json_t *row, bool has_upgrade)
{
    const struct cells cells = describe_row(row, has_upgrade);
    return json_sprintf("%d%d %s|%s|%s|%s|%s|%s", in_bool(row, "me"), in_bool(row, "call"),
                        cells.text[VOTE], cells.text[RUNNING], cells.text[PREPARED],
                        cells.text[CONSENT], cells.text[READINESS], in_text(row, "failure"));
}

/* Returns the first `count` rows as a new array, in which one row replaces most of many equal
 * ones. */
static json_t *fold_equal_rows(const json_t *rows, size_t count, bool has_upgrade)
{
    json_auto_t *totals = json_object();
    json_auto_t *seen = json_object();
    json_auto_t *looks = json_array();
    json_t *kept = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *look = identify_look(json_array_get(rows, i), has_upgrade);
        (void)json_array_append_new(looks, look ? look : json_string(""));
        json_set(totals, in_list(looks, i), json_integer(in_number(totals, in_list(looks, i)) + 1));
    }
    for (size_t i = 0; i < count; i++) {
        json_t *row = json_array_get(rows, i);
        const char *look = in_list(looks, i);
        const int64_t total = in_number(totals, look), before = in_number(seen, look);
        json_set(seen, look, json_integer(before + 1));
        if (before < EQUAL_SHOWN || total <= (in_bool(row, "call") ? EQUAL_CALLS_MAX : EQUAL_MAX)) {
            (void)json_array_append(kept, row);
        } else if (before == EQUAL_SHOWN) {
            json_t *rest = json_copy(row);
            json_set(rest, "moniker", json_sprintf("(%" PRId64 " more like this)", total - before));
            (void)json_array_append_new(kept, rest);
        }
    }
    return kept;
}

/* Prints which versions the rows from `first` on run. */
static void print_folded_versions(FILE *out, const json_t *rows, size_t first)
{
    json_auto_t *counts = json_object();
    const char *version;
    const json_t *count;
    for (size_t i = first; i < json_array_size(rows); i++) {
        version = name_version(json_array_get(rows, i), "running");
        json_set(counts, version, json_integer(in_number(counts, version) + 1));
    }
    json_object_foreach(counts, version, count)
    {
        print_line(out, "      running %s: %" JSON_INTEGER_FORMAT, version,
                   json_integer_value(count));
    }
}

static void measure_columns(const json_t *rows, bool has_upgrade, const struct cells *headings,
                            uint32_t widths[COLUMN_COUNT])
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const struct cells cells = describe_row(json_array_get(rows, i), has_upgrade);
        for (enum column column = 0; column < COLUMN_COUNT; column++) {
            const uint32_t width = measure_cell(cells.text[column]);
            widths[column] = width > widths[column] ? width : widths[column];
        }
    }
    for (enum column column = 0; column < COLUMN_COUNT; column++)
        if (widths[column] > 0 && widths[column] < strlen(headings->text[column]))
            widths[column] = (uint32_t)strlen(headings->text[column]);
}

/* Says what the table is about, where the lines above it do not. */
static void print_subject(FILE *out, const json_t *roster, const char *told)
{
    const json_t *proposal = json_object_get(roster, "proposal");
    const char *upgrade = in_text(roster, "upgrade");
    if (*upgrade && !*told)
        print_line(out, "  upgrade %s has taken effect, and not all are known to have it",
                   name_shorten(upgrade).text);
    if (json_is_object(proposal))
        print_line(out, "  the votes are on proposal %" PRId64 ", upgrade %s",
                   in_number(proposal, "number"), name_shorten(in_text(proposal, "name")).text);
}

void roster_print(FILE *out, const json_t *roster, const char *told)
{
    const bool has_upgrade = !json_is_null(json_object_get(roster, "upgrade"));
    static const struct cells headings = {
        {"VALIDATOR", "VOTE", "RUNNING", "PREPARED", "CONSENT", "READINESS"}};
    const json_t *rows = json_object_get(roster, "rows");
    const int64_t listed = (int64_t)json_array_size(rows), folded = in_number(roster, "folded");
    const size_t shown = folded >= 0 && folded < listed ? (size_t)(listed - folded) : 0;
    uint32_t widths[COLUMN_COUNT] = {};
    if (listed == 0)
        return;
    json_auto_t *kept = fold_equal_rows(rows, shown, has_upgrade);
    measure_columns(kept, has_upgrade, &headings, widths);
    fputc('\n', out);
    print_subject(out, roster, told);
    if (shown > 0)
        print_cells(out, ' ', &headings, widths);
    for (size_t i = 0; i < json_array_size(kept); i++) {
        const json_t *row = json_array_get(kept, i);
        const struct cells cells = describe_row(row, has_upgrade);
        print_cells(out, in_bool(row, "call") ? '!' : ' ', &cells, widths);
        if (*in_text(row, "failure"))
            print_line(out,
                       in_bool(row, "me") ? "      it reports \"%s\"" : "      it reports that %s",
                       in_text(row, "failure"));
    }
    if (folded > 0)
        print_line(out, "    %s%" PRId64 " %s well; --json lists all", shown > 0 ? "and " : "",
                   folded, folded == 1 ? "validator that is" : "validators that are");
    print_folded_versions(out, rows, shown);
    if (in_number(roster, "count") > listed)
        print_line(out, "    and %" PRId64 " more", in_number(roster, "count") - listed);
    if (in_bool(json_array_get(rows, 0), "call"))
        print_line(out, "  ! needs a call");
}
