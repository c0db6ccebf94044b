/* Holds the state that the live page shows, one JSON object, and gives each client only what has
 * changed.
 *
 *     page_state_publish(state) --> version 17 and its patch (RFC 7396, JSON Merge Patch)
 *                                |
 *     a page that has 16 --------+--> data: {"head":{"height":8123,"live":262}}
 *     one that is new, or has missed many --> event: whole   data: {...}
 *
 * The owner calls page_state_publish() whenever the state might have changed, which costs one
 * comparison. Clients pull their updates through page_state_next_event() when they can (web.h), so
 * a slow one delays no other.
 *
 * Members that are null are left out of a state, since null means "removed" in a patch. Objects are
 * compared key by key, and everything else as a whole. */
#ifndef STAGGER_NODE_WEB_PAGE_STATE_H
#define STAGGER_NODE_WEB_PAGE_STATE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define PAGE_STATE_PATCHES_KEPT 16

struct page_state;

struct page_state *page_state_create(void);
void page_state_destroy(struct page_state **page_state);

/* Publishes a new state, and takes ownership of both objects. `once` is sent only with a client's
 * full state, and the page then maintains it itself; NULL keeps the previous one. Returns true if
 * the state has changed. */
bool page_state_publish(struct page_state *page_state, json_t *state, json_t *once);

/* Returns the next server-sent event for a client that has version *seen_version, and advances
 * *seen_version. That is a patch, or the full state if *seen_version is 0 or too old. Returns NULL
 * if there is nothing new. The caller frees it. */
char *page_state_next_event(const struct page_state *page_state, uint64_t *seen_version);

#endif
