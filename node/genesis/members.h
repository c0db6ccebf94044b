/* Streams the members of a JSON object of any size as "name":value, as state_records() does for the
 * records of a list. */
#ifndef STAGGER_NODE_GENESIS_MEMBERS_H
#define STAGGER_NODE_GENESIS_MEMBERS_H

#include "proto/genesis/state.h"

/* A longer member is cut here, and a hash replaces the rest. */
#define MEMBER_MAX ((size_t)4 << 20)

/* Passes each member of the object `part` to records->take(). Returns false with a fault, which is
 * empty if the callback stopped the read. */
MUST_CHECK bool members_read(struct state *state, const struct state_part *part,
                             const struct state_records *records, struct fault *fault);

#endif
