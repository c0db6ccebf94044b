/* Finds the concern about an upgrade's halt. */
#ifndef STAGGER_NODE_STATUS_CONCERN_HALT_H
#define STAGGER_NODE_STATUS_CONCERN_HALT_H

#include "node/status/concern.h"

/* Adds the halt's diagnosis to `all`. If that names a cause, it takes in the symptoms in the list,
 * so call it after the checks of the node, the validator and the network. */
void concerns_check_halt(const struct agent *agent, struct concerns *all);

/* Completes the list for the receivers of alerts. While the chain is not seen to continue, a
 * critical diagnosis also goes to those of the kind `halted`, whatever its own kind is. */
void concerns_add_page_for_halt(const struct agent *agent, struct concerns *all);

/* Moves a critical diagnosis in the sorted list before the missed blocks that it explains. */
void concerns_put_halt_first(const struct agent *agent, struct concerns *all);

/* If the chain has taken the validator out of the set at an upgrade, and the agent is returning it
 * in good time, adds that as a note and returns true. */
bool concerns_report_return_after_upgrade(const struct agent *agent, struct concerns *all);

/* Returns the key `situation` of the status (JSON.md) as a new value. */
json_t *concerns_name_situation(const struct agent *agent);

#endif
