/* Lets earlier concerns continue. A check reads the vitals, and never the concerns of an earlier
 * list; these functions apply that list to what the checks have found.
 *
 * A fact is true, false or not known. A concern is over only if something shows that: one whose
 * evidence has vanished, or is still being collected, leaves the list without an end. Nor is the
 * lack of a concern taken for a node that works. */
#ifndef STAGGER_NODE_STATUS_CONCERN_KEEP_H
#define STAGGER_NODE_STATUS_CONCERN_KEEP_H

#include "node/status/concern.h"

/* Says that the case of this problem cannot be judged now. If it is remembered, no concern of its
 * kind counts as over. Call it after concern_mark_known(). */
void concern_keep_open(const struct agent *agent, struct concerns *all, enum problem_code code,
                       const char *subject);

/* Carries out the `sequel` of each concern, once. */
void concerns_keep_sequels(const struct agent *agent, struct concerns *all);

/* Lists an outage again whose symptom a repair or a restart has removed, and whose end nothing has
 * shown. */
void concerns_keep_outage(const struct agent *agent, struct concerns *all);

/* Lists the critical concerns of the previous agent again, until something is known about them. */
void concerns_keep_from_before_restart(const struct agent *agent, struct concerns *all);

#endif
