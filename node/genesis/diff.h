/* Compares two chain states (genesis files or exports) module by module and field by field. Records
 * of a list are matched by identity, not by position. A record's identity is its key fields (id,
 * address, val_key, denom ...), or its whole text if it has none. */
#ifndef STAGGER_NODE_GENESIS_DIFF_H
#define STAGGER_NODE_GENESIS_DIFF_H

#include <stdio.h>

#include "proto/genesis/state.h"

struct diff {
    FILE *out;
    uint64_t lines_max; /* further differences are counted but not printed */
    uint64_t differences;
};

/* Prints the differences between `a` and `b` to diff->out and counts them. Returns false with a
 * fault if a state cannot be read. */
MUST_CHECK bool diff_states(struct diff *diff, struct state *a, struct state *b,
                            struct fault *fault);

#endif
