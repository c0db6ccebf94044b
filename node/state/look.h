/* The fresh look that follows each stall of the agent (node/base/stall.h). What the agent knew
 * before the stall proves nothing now, so it asks its node again, and reads the blocks that have
 * come, before it judges anything. agent/look.c does that.
 *
 *     stall --> pending: the node is asked --> it has answered or failed, and the blocks are read
 *                  ^         |                 or chain.timeout has passed without stalls
 *                  +- stall -+
 *
 * While the look is pending, the core and the ladder hear nothing of time, blocks or the node, and
 * no turn stops the node. The kill for a second signer does not wait for it. */
#ifndef STAGGER_NODE_STATE_LOOK_H
#define STAGGER_NODE_STATE_LOOK_H

#include "node/base/stall.h"

#define LOOK_POLL_MS 250 /* after so long, whatever waits for the look asks again */

/* Times are from zclock_mono(), and 0 means never. */
struct look {
    int64_t done_ms;  /* when the latest look has ended */
    int64_t asked_ms; /* of the pending look: when its questions were last asked, */
    /* and when its time is up, with and without stalls. The second is of stall_read_awake_ms(). */
    int64_t due_ms, awake_due_ms;
    uint64_t ticket; /* of its comparison of endpoints */
};

/* Returns whether the agent has stalled, and has not looked at its node since. */
bool look_is_pending(const struct look *look);

/* Returns whether alerts and commands wait for that look. They do so for one timeout, however often
 * the agent stalls, since a lack of evidence has to ring too. */
bool look_is_awaited(const struct look *look);

#endif
