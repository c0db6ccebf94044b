/* Summarizes the turns as one JSON object, using only what a node's blocks show. The live page
 * shows it, with or without an agent.
 *
 *     feed (feed.h) --> onlooker_json() --> {"head":{...},"names":{...},"states":"LLPL...","out":{...},"line":{...}}
 *
 * Validators are given by their index in the view, which is stable while the feed lives. Hundreds
 * of them take a few hundred bytes per block: what changes often is one character each, and the
 * rest has separate keys (web/page_state.h).
 *
 *     missed    of the latest 46 blocks, how many each has not signed; more if it is silent for longer
 *     states    L live, S silent, G going (its pause stands in the latest block), P paused by a pause of its own, O out for
 *               another reason, "." never seen in a set
 *     open      only where nobody can be paused: turns_open_page() has what belongs there and into "line"
 */
#ifndef STAGGER_NODE_FEED_OBSERVER_H
#define STAGGER_NODE_FEED_OBSERVER_H

#include <jansson.h>

#include "node/feed/feed.h"

#define ONLOOKER_LINE_MAX 20 /* waiting validators that are listed */

/* Returns the summary as a new JSON object, or NULL before the first block. */
json_t *onlooker_json(const struct feed *feed);

/* Returns the draw of permits for the current epoch. Returns NULL before the first boundary, and on
 * a chain without a pause. */
const struct draw *onlooker_draw(const struct view *view);
/* Returns how many validators are live at the latest block, or their voting power if the view
 * counts by power. Returns 0 before the first block. */
int64_t onlooker_live(const struct view *view);
/* Returns the size of the validator set in the same measure. */
int64_t onlooker_members(const struct view *view);

#endif
