/* Prints an upgrade's checklist (node/upgrade/checklist.h) for a terminal. */
#ifndef STAGGER_NODE_COMMAND_CHECKLIST_PRINT_H
#define STAGGER_NODE_COMMAND_CHECKLIST_PRINT_H

#include <jansson.h>
#include <stdio.h>

#define CHECKLIST_TITLE_MAX 512

/* Writes which upgrade it is and when it comes, such as "v2, a fork, in about 19 min (12:43 UTC)".
 * Returns `text`. */
const char *checklist_format_title(const json_t *checklist, char text[CHECKLIST_TITLE_MAX]);

/* Prints the rows, indented. Reasons wrap at `columns`, unless that is 0; commands never do. */
void checklist_print_rows(FILE *out, const json_t *checklist, int columns);

#endif
