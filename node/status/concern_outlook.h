/* Finds the concerns about what an upgrade will do to the whole network. */
#ifndef STAGGER_NODE_STATUS_CONCERN_OUTLOOK_H
#define STAGGER_NODE_STATUS_CONCERN_OUTLOOK_H

#include "node/status/concern.h"
#include "node/upgrade/report.h"

/* Adds to `all` that the network will not, or might not, get through the halt. Call it after the
 * check of this node's own readiness. `until_height_ms` counts only for a plan with a height. */
void concerns_check_outlook(const struct agent *agent, const struct upgrade_report *upgrade,
                            int64_t until_height_ms, struct concerns *all);

/* Adds to `all` that a fork or a return would lose records. */
void concerns_check_loss(const struct agent *agent, struct concerns *all);

#endif
