/* A fact is true, false or not known. A concern is over only if something shows that: one whose
 * evidence has vanished, or is still being collected, leaves the list without an end. Nor is the
 * lack of a concern taken for a node that works. */
#ifndef STAGGER_NODE_STATUS_CONCERN_STANDING_H
#define STAGGER_NODE_STATUS_CONCERN_STANDING_H

#include "node/status/concern.h"

/* Says that the case of this problem cannot be judged now. If it is remembered, no concern of its kind counts as
 * over. Call it after concern_mark_known(). */
void concern_keep_open(const struct agent *agent, struct concerns *all, enum problem_code code,
                       const char *subject);

/* Returns whether the chain has halted, and the node answers and has voted for the missing block.
 * No signature can show then that an outage is over, but this does. */
bool concerns_is_back_in_halt(const struct agent *agent);

/* Warns if a new agent has found no sign that its node works, and no other concern says why. */
void concerns_check_first_evidence(const struct agent *agent, struct concerns *all);

#endif
