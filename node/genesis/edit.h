/* Streams a copy of a chain state in which a few values are replaced, added or removed. */
#ifndef STAGGER_NODE_GENESIS_EDIT_H
#define STAGGER_NODE_GENESIS_EDIT_H

#include "proto/genesis/state.h"

struct edit {
    const char *place; /* "app_state.upgrade.next_plan"; at most three names */
    const char *text;  /* the new value as JSON; NULL removes the member */
};

/* Writes the state to `sink` with the edits applied. A member that does not exist is added,
 * provided that its parent exists. Returns false with a fault, which can be empty if the sink has
 * failed. */
MUST_CHECK bool edit_write_state(struct state *state, const struct edit *edits, size_t count,
                                 const struct state_sink *sink, struct fault *fault);

#endif
