/* Prints the lines of `stagger status` that show its verdict and its problems.
 *
 *     verdict    CRITICAL: this node is down
 *     why        the driver reports "simd has exited"
 *     to do      start it
 *     to type    systemctl restart simd
 *
 * Each line is one field of the agent's JSON. */
#ifndef STAGGER_NODE_COMMAND_STATUS_PROBLEMS_H
#define STAGGER_NODE_COMMAND_STATUS_PROBLEMS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "node/problem/table.h"

#define MOMENT_MAX 32

struct status_printer {
    FILE *out;
    const json_t *status;
    json_t *commands; /* those that were printed, as its keys; each with its sentence */
};

/* Prints a line with a label in its first column. */
__attribute__((format(printf, 3, 4))) void status_print_line(FILE *out, const char *label,
                                                             const char *format, ...);

/* Notes that the command is printed now. Returns false if it is empty, or was printed before. */
bool status_take_command(struct status_printer *printer, const char *command);

/* Writes the time of day of a timestamp, after its date unless that is the day of the status. */
const char *status_format_moment(const json_t *status_json, const char *time,
                                 char text[MOMENT_MAX]);

/* Prints the verdict with the problem that it names, and then the other problems. */
void status_print_problems(struct status_printer *printer);

/* Prints the expected events, which need no one. */
void status_print_notes(struct status_printer *printer);

/* Prints what is over. Without details that is one line: a turn that has failed, or else the
 * problem that has ended last. */
void status_print_past(FILE *out, const json_t *status_json, bool wants_details);

/* Returns whether the status lists a problem with this code, which can be "". */
bool status_has_code(const json_t *status_json, const char *code);

static inline bool status_has_problem(const json_t *status_json, enum problem_code code)
{
    return status_has_code(status_json, problem_get_row(code)->code);
}

#endif
