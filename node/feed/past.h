/* Reads the boundaries before the feed's first one from the own node, so that an agent which has
 * just started knows who is lost and who is rested (coord/OPEN.md).
 *
 *     two hours earlier  <--  E - 8q  <--  E - 4q  <--  E, the first boundary  -->  the feed
 *                             for each: headers, V(E + 1), the last commits of a quarter
 *
 * Each header is bound by the one after it, and binds its set and its last commit. No boundary is
 * left out, so wherever the reading ends, the draw knows what an agent would that had started
 * there. One call runs at a time, and no provider is asked. */
#ifndef STAGGER_NODE_FEED_PAST_H
#define STAGGER_NODE_FEED_PAST_H

#include "node/feed/feed.h"

/* Has the past read to its end. Otherwise it is read only until each silent member was last
 * live. */
void feed_want_past(struct feed *feed);

/* The feed calls this after each block that its boundaries have taken. */
void feed_past_take_block(struct feed *feed);
void feed_past_destroy(struct feed *feed);

#endif
