/* A sheet is a table of texts that are ready to be shown. The terminal and the page get the same
 * sheet, so they cannot round or word a figure differently. A list is a sheet of one column. */
#ifndef STAGGER_SIM_REPORT_SHEET_H
#define STAGGER_SIM_REPORT_SHEET_H

#include <stdint.h>
#include <stdio.h>

struct sheet {    /* starts as zeros, and owns its cells */
    char **cells; /* row after row */
    char **plain; /* for each cell, what a page shows in its place; NULL: the cell itself */
    uint32_t count, room, plain_room;
    uint32_t columns; /* the first so many cells are titles; 0: it has none */
};

/* Appends a cell. Characters that are not safe to show are replaced. */
__attribute__((format(printf, 2, 3))) void sheet_add(struct sheet *sheet, const char *format, ...);

/* Appends a sentence that names an option. The reader of a page types none, so a page shows `plain`
 * in its place, or nothing if that is "". */
__attribute__((format(printf, 3, 4))) void sheet_add_with_option(struct sheet *sheet,
                                                                 const char *plain,
                                                                 const char *format, ...);

/* Appends a column, before any cell. On a terminal, `upper` is the line above `lower`. */
void sheet_add_column(struct sheet *sheet, const char *upper, const char *lower);

/* Appends copies of all cells of a sheet without titles. */
void sheet_append(struct sheet *sheet, const struct sheet *more);

/* Appends a copy of cell number i of `more`. */
void sheet_append_cell(struct sheet *sheet, const struct sheet *more, uint32_t i);

/* Appends the sentences of `more` as a page shows them. */
void sheet_append_for_page(struct sheet *sheet, const struct sheet *more);

/* Prints the sheet in aligned columns: the first `labels` to the left, the others to the right. */
void sheet_print(FILE *out, const struct sheet *sheet, uint32_t labels);

/* Prints each cell as a paragraph. */
void sheet_print_lines(FILE *out, const struct sheet *sheet);

/* Writes a JSON array: of rows with the titles first, or of texts if the sheet has no titles. */
void sheet_write_json(FILE *out, const struct sheet *sheet);

void sheet_clear(struct sheet *sheet);

#endif
