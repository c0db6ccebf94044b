/* Summarizes the turns as one JSON object, using only what a node's blocks show. The live page
 * shows it, with or without an agent.
 *
 *     feed (feed.h) --> observer_make_summary() --> {"head":{...},"names":{...},"states":"LLPL...","out":{...},"line":{...}}
 *
 * Validators are given by their index in the view, which is stable while the feed lives. Hundreds
 * of them take a few hundred bytes per block: what changes often is one character each, and the
 * rest has separate keys (web/page_state.h).
 *
 *     missed    how many of the latest 46 blocks each has not signed; more after a longer outage
 *     states    L live, S not signing, G leaving (its pause is in the latest block), P paused by
 *               itself, O out for a different reason, "." never seen in a set
 *     open      only on chains without a pause: turns_open_page() fills it and "line"
 */
#ifndef STAGGER_NODE_FEED_OBSERVER_H
#define STAGGER_NODE_FEED_OBSERVER_H

#include <jansson.h>

#include "node/feed/feed.h"

#define OBSERVER_QUEUE_MAX 20 /* waiting validators that are listed */

/* Returns the live page's summary of the chain and its validators as a new JSON object, or NULL
 * before the first block. */
json_t *observer_make_summary(const struct feed *feed);

/* Returns the current epoch's draw, which selects the validators that can go down. Returns NULL
 * before the first epoch, and on an ordinary Cosmos SDK chain, which has no transaction to pause a
 * validator. */
const struct draw *observer_get_current_draw(const struct view *view);
/* Returns how many validators are live at the latest block, or their voting power if the view
 * counts by power. Returns 0 before the first block. */
int64_t observer_count_live(const struct view *view);
/* Returns the size of the validator set, or its voting power if the view counts by power. Returns 0
 * before the first block. */
int64_t observer_count_members(const struct view *view);

#endif
