/* Decides whether the node may stop on a chain without a pause. That depends on the open draw
 * (coord/open.h), and on how many missed blocks the chain tolerates. A node that is not a
 * validator asks here on every chain, before each stop that is neither forced nor an upgrade's. */
#ifndef STAGGER_NODE_STATE_PERMIT_H
#define STAGGER_NODE_STATE_PERMIT_H

#include "node/state/reason.h"
#include "node/state/state.h"

/* The code of the refusal for a follower whose node has become a validator. */
#define PERMIT_IS_VALIDATOR "validator"

struct agent_permit {
    struct agent_reason why; /* why it must not stop; code NULL if it may now */
    bool fits;               /* it could stop if it were first in the queue */
    uint32_t place;          /* in the queue at the latest boundary, from 1; 0: not in it */
};

/* Decides whether the node may stop now on an ordinary Cosmos SDK chain, for work that takes
 * `expected_ms`. With runtime.signs_on it always may. It never may before the agent is ready, nor
 * on other chains. It also decides for a node that is not a validator, on every chain. */
struct agent_permit permit_decide(const struct agent *agent, int64_t expected_ms);
/* Checks the permit again just before the node is stopped, which can be some time after it was
 * given. Returns 0 if the node may stop, or else the milliseconds until the next check. */
int64_t permit_recheck_before_stop(const struct agent *agent);
/* Returns the expected duration of the requested work, or agent.expected if none is requested. */
int64_t permit_get_requested_ms(const struct agent *agent);
/* Returns expected_ms, shortened on an ordinary Cosmos SDK chain if a turn that long would be
 * refused: to a quarter of the time left before jail, and to OPEN_TURN_MS. It is for a rollback,
 * which cannot wait until the chain has forgotten the missed blocks. */
int64_t permit_limit_duration_ms(const struct agent *agent, int64_t expected_ms);
/* Returns why work that takes `expected_ms` must not begin now: it risks jail, is longer than a
 * turn, or reaches into an upgrade. The code is NULL if it may begin. */
struct agent_reason permit_check_duration(const struct agent *agent, int64_t expected_ms);
/* Returns whether the validator has missed at most one block in the chain's slashing window, and
 * that window is longer than any turn may take. */
bool permit_has_no_recent_misses(const struct agent *agent);

/* Returns `why`, a reason for which the draw has no room. If the network cannot spare a further
 * validator, the sentence says instead how many are live and how many it needs. */
struct agent_reason permit_name_shortage(const struct agent *agent, const struct draw *draw,
                                         struct agent_reason why);

#endif
