/* Prints the table of an upgrade's validators (node/upgrade/roster.h) for a terminal. */
#ifndef STAGGER_NODE_COMMAND_ROSTER_PRINT_H
#define STAGGER_NODE_COMMAND_ROSTER_PRINT_H

#include <jansson.h>
#include <stdio.h>

/* Prints the rows, indented, and counts those that are folded. It prints nothing without a row. */
/* `told` is the upgrade that the lines above the table are about, or "". */
void roster_print(FILE *out, const json_t *roster, const char *told);

#endif
