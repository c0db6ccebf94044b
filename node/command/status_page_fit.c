/* Fits the text of a status to a terminal (status_page.h). */
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "node/command/status_page.h"
#include "proto/base/utf8.h"

#define LABEL_COLUMNS 11
#define ROWS_MAX 3    /* terminal rows that a line can take */
#define ROWS_FIRST 10 /* the same for the first lines, which must be whole */
#define LINES_FIRST 7

/* Returns where a text of more than `room` bytes is broken: at a blank in the second half of what
 * follows its label of `skipped` bytes, or else between two characters. */
static int find_line_end(const char *text, int room, int skipped)
{
    int end = room;
    while (end > (room + skipped) / 2 && text[end] != ' ')
        end--;
    if (text[end] != ' ')
        end = room;
    while (end > 1 && utf8_is_continuation(text[end]))
        end--;
    return end;
}

/* Prints `length` bytes of text, wrapped between words at `columns` and cut after `rows` rows.
 * Further rows are indented by `hanging`. Returns the number of rows. With `out` NULL it only
 * counts them. */
static int print_wrapped_line(FILE *out, const char *text, int length, int hanging, int columns,
                              int rows)
{
    int shown = 0, row = 0;
    for (; row < rows && (row == 0 || shown < length); row++) {
        int indent = row ? hanging : 0, room = columns - indent, part = length - shown;
        bool cut = part > room && row + 1 == rows;
        if (cut)
            room -= 4;
        if (part > room)
            part = find_line_end(text + shown, room, row ? 0 : hanging);
        if (out)
            fprintf(out, "%*s%.*s%s\n", indent, "", part, text + shown, cut ? " ..." : "");
        shown += part;
        while (shown < length && text[shown] == ' ')
            shown++;
    }
    return row;
}

void status_page_print_wrapped(FILE *out, const char *text, int hanging, int columns)
{
    (void)print_wrapped_line(out, text, (int)strlen(text), hanging, columns, INT_MAX);
}

/* Returns how many rows the text takes if no line is cut. */
static int count_rows(const char *text, int columns)
{
    int rows = 0;
    while (*text) {
        int length = (int)strcspn(text, "\n");
        rows += print_wrapped_line(NULL, text, length, LABEL_COLUMNS, columns, INT_MAX);
        text += length + (text[length] == '\n');
    }
    return rows;
}

bool status_page_fit_terminal(FILE *out, const char *text, int columns, int rows)
{
    bool fits = count_rows(text, columns) <= rows;
    for (int count = 0; *text && rows > 0; count++) {
        int length = (int)strcspn(text, "\n"), most = count < LINES_FIRST ? ROWS_FIRST : ROWS_MAX;
        rows -= print_wrapped_line(out, text, length, LABEL_COLUMNS, columns,
                                   fits || rows < most ? rows : most);
        text += length + (text[length] == '\n');
    }
    return fits;
}

struct winsize status_page_measure_terminal(void)
{
    struct winsize size = {0};
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;
    return is_known && size.ws_col >= 20 && size.ws_row >= 5
               ? size
               : (struct winsize){.ws_col = 80, .ws_row = 24};
}
