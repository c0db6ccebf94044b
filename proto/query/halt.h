/* Asks a running node of Cosmos SDK at which height its own settings will halt it. Both queries
 * exist only if the node's gRPC server or its API is enabled.
 *
 *     Config        0.47: no height     0.50.0 to 0.50.2: pruning     from 0.50.3: pruning and height
 *     GetNodeInfo   the version of the SDK, which tells the last two apart when the height is 0 */
#ifndef STAGGER_PROTO_QUERY_HALT_H
#define STAGGER_PROTO_QUERY_HALT_H

#include "proto/query/query.h"

struct query_halt {
    uint64_t height; /* 0: none, or not reported */
    bool is_recent;  /* SDK 0.50 or later: no restart takes the node past its halt height */
};

void query_halt(struct query *query);
MUST_CHECK bool query_halt_read(const uint8_t *bytes, size_t size, struct query_halt *out,
                                struct fault *fault);

/* Returns whether an answer to query_program() names SDK 0.50.0, 0.50.1 or 0.50.2. */
bool query_halt_is_unreported(const uint8_t *bytes, size_t size);

#endif
