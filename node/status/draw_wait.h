/* Finds why the open draw (coord/OPEN.md) holds a request up, and warns of that.
 *
 * One draw says little, since most end with "others are ahead". So each adds to the weight of what
 * would have kept the node from stopping even at the head of the queue, and older draws fade. */
#ifndef STAGGER_NODE_STATUS_DRAW_WAIT_H
#define STAGGER_NODE_STATUS_DRAW_WAIT_H

#include "node/status/concern.h"

/* Returns whether a validator's request is in the queue of the open draw. */
bool draw_wait_is_queued(const struct agent *agent);

/* Weighs the latest draw if it is new. Call it when the chain's latest block has just arrived. */
void draw_wait_take_block(struct agent *agent);

/* Adds to `all` a request that the draw has held up for half an hour, or that this host's clock
 * would hold up for ever. */
void concerns_check_draw(const struct agent *agent, struct concerns *all);

#endif
