/* Collects and prints the report of a genesis update. */
#include "node/genesis/changes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"

#define LINES_SHOWN 12 /* for each kind of change */

static const char *const titles[CHANGES_KIND_COUNT] = {
    "carried over", "filled in with the new version's defaults",
    "dropped, since the new version does not know it", "changed by a rule"};
static const char *const keys[CHANGES_KIND_COUNT] = {"carried", "filled", "dropped", "changed"};

void changes_add(struct changes *report, enum changes_kind kind, const char *place, uint64_t size,
                 const char *note)
{
    if (report->count == report->room) {
        size_t room = report->room ? report->room * 2 : 64;
        struct changes_line *more = realloc(report->lines, room * sizeof *more);
        if (!more)
            return;
        report->lines = more;
        report->room = room;
    }
    char *cut = note ? strndup(note, CHANGES_NOTE_MAX) : NULL;
    if (cut && strlen(note) > CHANGES_NOTE_MAX)
        memcpy(cut + CHANGES_NOTE_MAX - 3, "...", 3);
    report->lines[report->count++] = (struct changes_line){kind, strdup(place), cut, size};
}

void changes_clear(struct changes *report)
{
    for (size_t i = 0; i < report->count; i++) {
        free(report->lines[i].place);
        free(report->lines[i].note);
    }
    free(report->lines);
    *report = (struct changes){0};
}

/* Prints the title and the lines of one kind, if there are any: LINES_SHOWN at most, unless `all`
 * is set. */
static void print_changes_of_kind(const struct changes *report, enum changes_kind kind, bool all,
                                  FILE *out)
{
    size_t count = 0;
    for (size_t i = 0; i < report->count; i++) {
        const struct changes_line *line = &report->lines[i];
        if (line->kind != kind || !line->place)
            continue;
        if (count++ == 0)
            fprintf(out, "%s\n", titles[kind]);
        if (all || count <= LINES_SHOWN)
            fprintf(out, "  %-46s %8" PRIu64 " bytes%s%s\n", line->place, line->size,
                    line->note ? "  " : "", line->note ? line->note : "");
    }
    if (!all && count > LINES_SHOWN)
        fprintf(out, "  ... and %zu more; --report FILE has them all\n", count - LINES_SHOWN);
}

void changes_print(const struct changes *report, bool all, FILE *out)
{
    for (enum changes_kind kind = 0; kind < CHANGES_KIND_COUNT; kind++)
        print_changes_of_kind(report, kind, all, out);
    fprintf(out, "%s, first height %" PRIu64 ", %" PRIu64 " bytes\n  sha256 0x%s\n",
            report->chain_id, report->initial_height, report->size, report->sha256);
}

void changes_print_json(const struct changes *report, FILE *out)
{
    json_t *object = json_pack("{s:s, s:o, s:o, s:s}", "chain_id", report->chain_id,
                               "initial_height", json_number(report->initial_height), "size",
                               json_number(report->size), "sha256", report->sha256);
    for (enum changes_kind kind = 0; kind < CHANGES_KIND_COUNT; kind++) {
        json_t *list = json_array();
        for (size_t i = 0; i < report->count; i++)
            if (report->lines[i].kind == kind && report->lines[i].place)
                json_array_append_new(
                    list, json_pack("{s:o, s:o, s:o}", "place", json_text(report->lines[i].place),
                                    "size", json_number(report->lines[i].size), "note",
                                    report->lines[i].note ? json_text(report->lines[i].note)
                                                          : json_null()));
        json_object_set_new(object, keys[kind], list);
    }
    json_dumpf(object, out, JSON_COMPACT | JSON_ENSURE_ASCII | JSON_PRESERVE_ORDER);
    fputc('\n', out);
    json_decref(object);
}
