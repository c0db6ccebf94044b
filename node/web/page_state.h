/* Holds the state that the live page shows, one JSON object, and gives each client only what has
 * changed.
 *
 *     board_show(state) --> version 17 and its patch (RFC 7396, JSON Merge Patch)
 *                                |
 *     a page that has 16 --------+--> data: {"head":{"height":8123,"live":262}}
 *     one that is new, or has missed many --> event: whole   data: {...}
 *
 * The owner calls board_show() whenever the state might have changed, which costs one comparison.
 * Clients pull their updates through board_source() when they can (web.h), so a slow one delays no
 * other.
 *
 * A state must not contain null, which means "removed" in a patch. Objects are compared key by key,
 * and everything else as a whole. */
#ifndef STAGGER_NODE_WEB_PAGE_STATE_H
#define STAGGER_NODE_WEB_PAGE_STATE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define BOARD_PATCHES_KEPT 16

struct board;

struct board *board_create(void);
void board_destroy(struct board **board);

/* Publishes a new state, and takes ownership of both objects. `once` is sent only with a client's
 * full state, and the page then maintains it itself; NULL keeps the previous one. Returns true if
 * the state has changed. */
bool board_show(struct board *board, json_t *state, json_t *once);

/* Returns the next server-sent event for a client that has version *mark, and advances *mark. That
 * is a patch, or the full state if *mark is 0 or too old. Returns NULL if there is nothing new. The
 * caller frees it. */
char *board_source(const struct board *board, uint64_t *mark);

#endif
