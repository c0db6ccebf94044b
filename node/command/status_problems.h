/* Prints the lines of `stagger status` that depend on its verdict: what is wrong, expected or
 * over. Each function takes the agent's JSON status. */
#ifndef STAGGER_NODE_COMMAND_STATUS_PROBLEMS_H
#define STAGGER_NODE_COMMAND_STATUS_PROBLEMS_H

#include <jansson.h>

#include "node/command/once.h"
#include "node/notify/message.h"

#define MOMENT_MAX 32

/* Writes the time of day of a timestamp, after its date unless that is the day of the status. */
const char *status_format_moment(const json_t *status_json, const char *time,
                                 char text[MOMENT_MAX]);

/* Prints the verdict, and right below it the rest of the sentence that it begins. Then it prints
 * the other problems. */
void status_print_problems(struct once *out, const json_t *status_json, bool wants_details);

/* Prints the expected events, which need no one. */
void status_print_notes(struct once *out, const json_t *status_json);

/* Prints what is over. Without details that is one line: a turn that has failed, or else the
 * problem that has ended last. */
void status_print_past(struct once *out, const json_t *status_json, bool wants_details);

/* Prints the state, unless a verdict without a problem ends with it. */
void status_print_state(struct once *out, const json_t *status_json, const char *purpose);

/* Returns whether status_print_problems() prints a problem of this kind that names the checklist's
 * upgrade. */
bool status_has_upgrade_problem(const json_t *status_json, enum message_kind kind);

#endif
