/* Runs work in a temporary folder, and makes sure that none of its processes or files remain
 * afterwards.
 *
 *     called process ----- waits, then kills the worker's remaining processes and removes the folder
 *          |
 *          +-- worker ---- does the work; its programs are its children
 *
 * If a signal ends one of the two processes, the other cleans up. The folder remains only if both
 * are killed at once. */
#ifndef STAGGER_NODE_GENESIS_SCRATCH_H
#define STAGGER_NODE_GENESIS_SCRATCH_H

#include "proto/base/fault.h"

#define SCRATCH_MAX 256

/* Runs `work` in a child process with a new folder in $TMPDIR or /tmp, and stores its result in
 * *status. If a signal ends the work, this process cleans up and dies of the same signal. Returns
 * false with a fault if the work could not be started. */
MUST_CHECK bool scratch_run_worker(int (*work)(void *owner, const char *folder), void *owner,
                                   int *status, struct fault *fault);

#endif
