/* Writes results as CSV for spreadsheets and notebooks. The columns are the keys of the JSON
 * row. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "sim/report/report.h"

/* Writes the text as a CSV cell, in quotes if it needs them. */
static void write_cell(FILE *out, const char *text)
{
    if (!strpbrk(text, ",\"\n\r")) {
        fputs(text, out);
        return;
    }
    fputc('"', out);
    for (; *text; text++) {
        if (*text == '"')
            fputc('"', out);
        fputc(*text, out);
    }
    fputc('"', out);
}

/* Writes a JSON value as a CSV cell: a string as it is, null as nothing, and all else as JSON. */
static void write_json_as_cell(FILE *out, json_t *value)
{
    if (json_is_string(value) || json_is_null(value)) {
        write_cell(out, json_is_string(value) ? json_string_value(value) : "");
        return;
    }
    char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(15));
    write_cell(out, text ? text : "");
    free(text);
}

void report_csv(FILE *out, const struct result *row, bool first)
{
    char *text = NULL;
    size_t size = 0, column = 0;
    const char *key;
    json_t *value;
    FILE *line = open_memstream(&text, &size);
    if (!line)
        return;
    report_json(line, row);
    (void)fclose(line);
    /* a seed can be too large for jansson's integers */
    char *seed = strstr(text, "\"seed\":") + strlen("\"seed\":");
    memset(seed + 1, ' ', strspn(seed + 1, "0123456789"));
    json_t *json = json_loadb(text, size, 0, NULL);
    json_object_foreach(json, key, value) if (first) fprintf(out, "%s%s", column++ ? "," : "", key);
    if (first)
        fputc('\n', out);
    column = 0;
    json_object_foreach(json, key, value)
    {
        if (column++)
            fputc(',', out);
        if (strcmp(key, "seed") == 0)
            fprintf(out, "%" PRIu64, row->seed);
        else
            write_json_as_cell(out, value);
    }
    fputc('\n', out);
    json_decref(json);
    free(text);
}
