/* Keeps the validator's state in words from contradicting its concerns. */
#ifndef STAGGER_NODE_STATUS_STANDING_H
#define STAGGER_NODE_STATUS_STANDING_H

#include "node/status/status.h"

/* Returns the status that is shown next to these concerns. It does not call the validator signing
 * while one of them says that its node does not work: the latest blocks can be older than that. */
struct validator_status status_compute_with_concerns(const struct agent *agent,
                                                     const struct concerns *all);

#endif
