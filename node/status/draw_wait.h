/* Finds why the draw holds a request up, and warns of that.
 *
 * The draw of KIRA and DCL gives its own reason. The open one (coord/OPEN.md) has to be weighed.
 * One draw says little, since most end with "others are ahead". So each adds to the weight of what
 * would have kept the node from stopping even at the head of the queue, and older draws fade. */
#ifndef STAGGER_NODE_STATUS_DRAW_WAIT_H
#define STAGGER_NODE_STATUS_DRAW_WAIT_H

#include "node/status/concern.h"

/* Returns whether a validator's request is in the queue of the open draw. */
bool draw_wait_is_queued(const struct agent *agent);

/* Weighs the latest draw if it is new. Call it when the chain's latest block has just arrived. */
void draw_wait_take_block(struct agent *agent);

/* Counts the time for which the draw of KIRA or DCL holds a request up, and forgets the wait of a
 * request that has ended. Call it with each beat, since DCL's blocks are minutes apart. */
void draw_wait_poll(struct agent *agent);

/* Adds to `all` a request that the draw has held up for half an hour, or that this host's clock
 * would hold up for ever. */
void concerns_check_draw(const struct agent *agent, struct concerns *all);

#endif
