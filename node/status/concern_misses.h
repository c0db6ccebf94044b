/* Finds the concerns about missed blocks and the approach of jail (invariant `misses-page`).
 *
 * Status shows one cause once, so it leaves these out next to a node that is down. The receivers of
 * alerts get them all the same: notify.rules might send that cause to no one, or its symptoms
 * might never last long enough to be sent. The queue sends one outage to each receiver once, and
 * several runs of missed blocks are an alert apart from it. */
#ifndef STAGGER_NODE_STATUS_CONCERN_MISSES_H
#define STAGGER_NODE_STATUS_CONCERN_MISSES_H

#include "node/driver/remedy.h"
#include "node/status/concern.h"

/* Adds to the problem where to look if the validator misses blocks, or signs none `at_all`. `cure`
 * is what might help, and can be empty if it signs some. */
void status_explain_missing_signatures(const struct agent *agent, bool at_all, struct advice cure,
                                       struct problem *problem);

/* Adds to `all` that the validator misses blocks repeatedly or is bound for jail. A single outage
 * that is over is not reported, nor are the blocks that a turn has cost. */
void concerns_check_missed_blocks(const struct agent *agent, struct concerns *all);

/* Adds to `all` that the validator is close to jail, whoever signs and during any work, unless the
 * list has an outage. */
void concerns_check_jail_distance(const struct agent *agent, struct concerns *all);

/* Adds to `all` that the validator misses most blocks (coord/misses.h), unless it misses them in a
 * row and the list says why. Call it after the checks that know causes. */
void concerns_check_most_missed(const struct agent *agent, struct concerns *all);

/* Completes the sorted and remembered list for the receivers of alerts. It adds the concerns about
 * missed blocks that status leaves out, and ends their delays. The warning about a few missed
 * blocks stays in status alone. */
void concerns_add_pages_for_misses(const struct agent *agent, struct concerns *all);

#endif
