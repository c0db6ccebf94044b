/* What concern_key.c adds to the concerns of others. */
#ifndef STAGGER_NODE_STATUS_CONCERN_KEY_H
#define STAGGER_NODE_STATUS_CONCERN_KEY_H

#include "node/status/concern.h"

/* Explains that a maintenance continues, since its end has got neither evidence nor the operator's
 * word (node/guard/witness.h). */
struct problem status_explain_ended_request(const struct agent *agent);

/* Pages for that, and notes a start that still waits with no evidence in sight. */
void concerns_check_witness(const struct agent *agent, struct concerns *all);

#endif
