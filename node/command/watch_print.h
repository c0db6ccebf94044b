/* Prints the rows of `stagger watch --agent` (watch_row.h) for people. */
#ifndef STAGGER_NODE_COMMAND_WATCH_PRINT_H
#define STAGGER_NODE_COMMAND_WATCH_PRINT_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

/* Prints a whole line for each row, and its remedy below it, for a pipe or a file. */
void watch_print_lines(const json_t *rows, FILE *out);

/* Prints a summary and a table of as many rows as fit a terminal of this size. */
void watch_print_screen(const json_t *rows, uint32_t columns, uint32_t lines, FILE *out);

/* Gives each row what the terminal shows of it, so that the page decides none of that: `word`,
 * `readiness`, `has_upgrade_task`, `leads_with_difference`, and `command` or
 * `has_command_on_host`. */
void watch_print_add_words(json_t *rows);

/* Returns the exit status of `status --check` for the worst row. */
int watch_print_get_status(const json_t *rows);

#endif
