/* Serves the live page: one file (page.html) with its style and script, and the event stream that
 * updates it.
 *
 *     GET /         the file, from memory. Its Content-Security-Policy allows this one script and this one style, by their
 *                   hashes, and connections to this listener only
 *     GET /events   the page's state (page_state.h) as server-sent events
 *
 * The page is the same for an agent and for `stagger watch`. node/agent/page.c describes the
 * state. */
#ifndef STAGGER_NODE_WEB_PAGE_H
#define STAGGER_NODE_WEB_PAGE_H

#include "node/web/web.h"

struct page;

/* Is called for each client before it gets its first state, so that the owner can publish a current
 * one. */
typedef void page_opened(void *owner);

/* Creates the page and adds its two routes to the listener. Destroy it after the listener. */
struct page *page_create(struct web *web, page_opened *opened, void *owner);
void page_destroy(struct page **page);

/* Publishes a new state as page_state_publish() does, and wakes the open streams if it has
 * changed. */
void page_publish_state(struct page *page, json_t *state, json_t *once);

#endif
