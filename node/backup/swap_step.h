/* Carries out the single steps of a change of the node's files, for swap.c. Each can be repeated
 * after a kill. */
#ifndef STAGGER_NODE_BACKUP_SWAP_STEP_H
#define STAGGER_NODE_BACKUP_SWAP_STEP_H

#include <time.h>

#include "node/backup/swap.h"

/* Returns whether the step changes a file that the node uses. */
bool swap_step_is_live(const struct swap_step *step);

/* Returns whether the step's files show that it was done. Steps that copy or discard never do: they
 * are repeated as a whole. */
bool swap_step_is_done(const struct swap_step *step);

/* Returns whether anything but this restore has written to the node's file or folder that the step
 * replaces, after that moment. */
bool swap_step_is_touched(const struct swap_step *step, struct timespec moment);

/* Returns whether `next` does the same as `step` for a different entry of the same folders. */
bool swap_step_is_like(const struct swap_step *step, const struct swap_step *next);

/* Does `count` steps of the kind SWAP_COPY that are like each other. They are made durable
 * together, which is much faster. */
MUST_CHECK bool swap_steps_copy(const struct swap *swap, const struct swap_step *steps,
                                size_t count, struct fault *fault);

/* Carries out a step, or the rest of it after an interruption. A step that is done succeeds at
 * once. */
MUST_CHECK bool swap_step_do(const struct swap *swap, const struct swap_step *step,
                             struct fault *fault);

/* Reverses a step that only renames or links an entry (SWAP_OPEN to SWAP_IN), if it was done. For
 * any other step it does nothing and succeeds. */
MUST_CHECK bool swap_step_undo(const struct swap_step *step, struct fault *fault);

/* Calls fsync() on the parent folders of the step's two paths. Clean-up steps are skipped. */
MUST_CHECK bool swap_step_sync(const struct swap_step *step, struct fault *fault);

#endif
