/* Prints the answer to --dry-run, and what a rollback would lose. */
#ifndef STAGGER_NODE_COMMAND_DRY_RUN_H
#define STAGGER_NODE_COMMAND_DRY_RUN_H

#include "node/command/control.h"

void dry_run_print_heading(void);

/* Prints a step that the command itself would take. */
__attribute__((format(printf, 2, 3))) void dry_run_print_step(const char *action,
                                                              const char *format, ...);

/* Prints the agent's steps, with their room, their time and the way back. */
void dry_run_print_answer(const json_t *answer);

void dry_run_print_losses(const json_t *answer);

/* Prints what the agent would do for this upgrade, or that none answers. `height` is 0 unless the
 * validators have agreed on it. */
void dry_run_print_upgrade(const struct command_call *call, const char *name, uint64_t height);

#endif
