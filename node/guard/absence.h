/* Finds out whether a validator on an idle chain has ceased to sign. The blocks alone would show
 * that only after three empty ones, which is half an hour on DCL.
 *
 *     commit for block      head - 1                  head
 *     comes from            the latest block, final   the node, which saves it at two thirds
 *
 * Absence from the second proves nothing by itself. Absence from both ends "is signing". */
#ifndef STAGGER_NODE_GUARD_ABSENCE_H
#define STAGGER_NODE_GUARD_ABSENCE_H

#include "node/state/state.h"

/* Asks the node for its latest commit if the final one before it lacks the validator. Call it each
 * second. */
void absence_poll(struct agent *agent);

/* Returns for how long the validator has been known to be absent from the two latest commits, or
 * -1 if it is not. */
int64_t absence_measure_ms(const struct agent *agent);

/* Returns whether it is absent, and its signing state is below both heights. Otherwise its votes
 * might only have come too late. */
bool absence_is_node_mute(const struct agent *agent);

/* Returns whether that is certain enough for a stop without a turn. A signing state that cannot be
 * read, such as a remote signer's, rules out no late votes. Then the log has to show that the
 * signer is away. */
bool absence_is_proven(const struct agent *agent);

#endif
