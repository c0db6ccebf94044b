/* Prints an upgrade's checklist (node/upgrade/checklist.h) for a terminal. */
#ifndef STAGGER_NODE_COMMAND_CHECKLIST_PRINT_H
#define STAGGER_NODE_COMMAND_CHECKLIST_PRINT_H

#include <jansson.h>
#include <stdio.h>

#include "node/command/once.h"

#define CHECKLIST_TITLE_MAX 512

/* Writes which upgrade it is and when it comes, such as "v2, a fork, in about 19 min (12:43 UTC)".
 * Returns `text`. */
const char *checklist_format_title(const json_t *checklist, char text[CHECKLIST_TITLE_MAX]);

/* Prints the rows, indented. Reasons wrap at `columns`, unless that is 0; commands never do.
 * `roll_call` is the one that the caller prints next, or NULL; the rows do not repeat it. */
void checklist_print_rows(FILE *out, const json_t *checklist, const json_t *roll_call, int columns);

/* Writes the text with words that point to the line below in place of `command`, which can be "".
 * Returns `line`, or `text` if that does not name the command. */
const char *checklist_point_to_command(const char *text, const char *command,
                                       char line[ONCE_LINE_MAX]);

#endif
