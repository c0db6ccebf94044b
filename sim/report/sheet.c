/* Collects texts as the cells of a table, and writes them for a terminal or as JSON. */
#include "sim/report/sheet.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/shown.h"
#include "sim/base/common.h"
#include "sim/report/report.h"

#define CELL_COLUMNS_MAX 60 /* of a terminal; a longer cell is cut */
#define SPARE_BYTES 16      /* hiding a password can lengthen a text */

/* Appends a cell of `length` characters, and returns it to be filled. */
static char *append_empty_cell(struct sheet *sheet, size_t length)
{
    sheet->cells = list_room(sheet->cells, sheet->count, &sheet->room, sizeof *sheet->cells);
    sheet->plain = list_room(sheet->plain, sheet->count, &sheet->plain_room, sizeof *sheet->plain);
    sheet->plain[sheet->count] = nullptr;
    return sheet->cells[sheet->count++] = array_new(length, 1);
}

/* Appends a cell. `plain` can be NULL. */
__attribute__((format(printf, 3, 0))) static void append_formatted_cell(struct sheet *sheet,
                                                                        const char *plain,
                                                                        const char *format,
                                                                        va_list arguments)
{
    va_list copy;
    va_copy(copy, arguments);
    int length = vsnprintf(NULL, 0, format, copy);
    va_end(copy);
    assert(length >= 0);
    size_t size = (size_t)length + SPARE_BYTES;
    char *cell = append_empty_cell(sheet, size);
    (void)vsnprintf(cell, size, format, arguments);
    (void)text_shown(cell, cell, size);
    if (plain) {
        size = strlen(plain) + SPARE_BYTES;
        char *shown = sheet->plain[sheet->count - 1] = array_new(size, 1);
        (void)text_shown(plain, shown, size);
    }
}

void sheet_add(struct sheet *sheet, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    append_formatted_cell(sheet, nullptr, format, arguments);
    va_end(arguments);
}

void sheet_add_with_option(struct sheet *sheet, const char *plain, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    append_formatted_cell(sheet, plain, format, arguments);
    va_end(arguments);
}

void sheet_add_column(struct sheet *sheet, const char *upper, const char *lower)
{
    size_t length = strlen(upper) + 1 + strlen(lower);
    assert(sheet->count == sheet->columns);
    (void)snprintf(append_empty_cell(sheet, length), length + 1, "%s\n%s", upper, lower);
    sheet->columns++;
}

void sheet_append(struct sheet *sheet, const struct sheet *more)
{
    for (uint32_t i = 0; i < more->count; i++)
        sheet_append_cell(sheet, more, i);
}

void sheet_append_cell(struct sheet *sheet, const struct sheet *more, uint32_t i)
{
    sheet_add_with_option(sheet, more->plain[i], "%s", more->cells[i]);
}

void sheet_append_for_page(struct sheet *sheet, const struct sheet *more)
{
    for (uint32_t i = 0; i < more->count; i++) {
        const char *text = more->plain[i] ? more->plain[i] : more->cells[i];
        if (*text)
            sheet_add(sheet, "%s", text);
    }
}

/* Copies what a line of the terminal shows in a column, and returns its width. Lines 0 and 1 have
 * the titles. */
static int copy_shown_cell(const struct sheet *sheet, uint32_t line, uint32_t column, char *out,
                           size_t size)
{
    const char *cell = sheet->cells[(line ? line - 1 : 0) * sheet->columns + column];
    size_t upper = strcspn(cell, "\n");
    if (line == 0)
        return snprintf(out, size, "%.*s", (int)upper, cell);
    return (int)text_columns(line == 1 ? cell + upper + 1 : cell, CELL_COLUMNS_MAX, out, size);
}

void sheet_print(FILE *out, const struct sheet *sheet, uint32_t labels)
{
    char cell[4 * CELL_COLUMNS_MAX + 1];
    uint32_t lines = sheet->count / sheet->columns + 1;
    int *widths = array_new(sheet->columns, sizeof *widths);
    for (uint32_t line = 0; line < lines; line++)
        for (uint32_t c = 0; c < sheet->columns; c++) {
            int width = copy_shown_cell(sheet, line, c, cell, sizeof cell);
            widths[c] = width > widths[c] ? width : widths[c];
        }
    for (uint32_t line = 0; line < lines; line++) {
        int blanks = 0; /* they are printed with the next text, so no line ends in any */
        bool printed = false;
        for (uint32_t c = 0; c < sheet->columns; c++) {
            int spare = widths[c] - copy_shown_cell(sheet, line, c, cell, sizeof cell);
            blanks += c < labels ? 0 : spare;
            if (*cell) {
                fprintf(out, "%*s%s", blanks, "", cell);
                blanks = 0;
                printed = true;
            }
            blanks += 2 + (c < labels ? spare : 0);
        }
        if (printed)
            fputc('\n', out);
    }
    free(widths);
}

void sheet_print_lines(FILE *out, const struct sheet *sheet)
{
    for (uint32_t i = 0; i < sheet->count; i++)
        words_wrap(out, sheet->cells[i], 0, 2);
}

void sheet_write_json(FILE *out, const struct sheet *sheet)
{
    fputc('[', out);
    for (uint32_t i = 0; i < sheet->count; i++) {
        fputs(i ? "," : "", out);
        if (sheet->columns && i % sheet->columns == 0)
            fputc('[', out);
        report_json_string(out, sheet->cells[i]);
        if (sheet->columns && (i + 1) % sheet->columns == 0)
            fputc(']', out);
    }
    fputc(']', out);
}

void sheet_clear(struct sheet *sheet)
{
    for (uint32_t i = 0; i < sheet->count; i++) {
        free(sheet->cells[i]);
        free(sheet->plain[i]);
    }
    free(sheet->cells);
    free(sheet->plain);
    *sheet = (struct sheet){.count = 0};
}
