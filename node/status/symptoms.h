/* What the agent sees of its node and of a spare, whatever explains it. status.h declares the
 * questions that other folders ask too. */
#ifndef STAGGER_NODE_STATUS_SYMPTOMS_H
#define STAGGER_NODE_STATUS_SYMPTOMS_H

#include "node/state/state.h"

/* A node in the set counts as down after this time, so that people hear of it within a minute. */
#define SYMPTOM_GONE_MS 15000

/* Returns whether the node should be running now. It need not during an upgrade's halt, nor while a
 * turn or a maintenance has it down, unless that turn has failed to start it again. */
bool status_is_meant_to_run(const struct agent *agent);

/* Returns how long the validator's signatures have been missing, or the blocks themselves if
 * none come. Returns 0 if neither is. */
int64_t status_measure_unsigned_ms(const struct agent *agent);

bool status_is_known_out_of_set(const struct agent *agent);

/* Returns whether blocks lack the spare's signature, or no blocks can show it any more. */
bool status_is_spare_silent(const struct agent *agent);

/* Returns whether the node says that it is catching up, although its height has long stood still.
 * A state sync shows no height before its end, so it gets much more time. */
bool status_is_sync_stalled(const struct agent *agent);

#endif
