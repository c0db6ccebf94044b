/* Prints the answer to --dry-run, and what a rollback would lose. */
#ifndef STAGGER_NODE_COMMAND_DRY_RUN_H
#define STAGGER_NODE_COMMAND_DRY_RUN_H

#include "node/command/control.h"

#define DRY_RUN_REPLACES "the binary that has this name now is lost: the new file replaces it"
#define DRY_RUN_NOT_STARTED                                                                        \
    "whether the binary runs here: a dry run does not try its command `version`"

/* What the command itself would do before the agent's steps. Each text can be NULL. */
struct dry_run_own {
    const char *old_version, *new_version; /* for when no agent tells them */
    const char *loss;
    const char *place, *test; /* its steps */
    const char *unchecked[2]; /* the checks that it has left out */
};

/* Prints a dry run: what would be lost, the versions, the steps with their room, their time and the
 * way back, and the checks that were left out. `answer` is the agent's, or NULL if none has
 * answered. */
void dry_run_print(const struct dry_run_own *own, const json_t *answer);

/* Prints the agent's answer as JSON, with the command's own loss and checks added. */
void dry_run_print_json(const struct dry_run_own *own, json_t *answer);

void dry_run_print_losses(const json_t *answer);

/* Returns the agent's steps for this upgrade, or NULL if none answers. `height` is 0 unless the
 * validators have agreed on it. */
json_t *dry_run_ask_for_upgrade(const struct command_call *call, const char *name, uint64_t height);

#endif
