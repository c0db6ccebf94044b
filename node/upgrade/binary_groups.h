/* Groups validators by the binary that they have prepared for an upgrade. Different builds can
 * diverge long after a good start. */
#ifndef STAGGER_NODE_UPGRADE_BINARY_GROUPS_H
#define STAGGER_NODE_UPGRADE_BINARY_GROUPS_H

#include <jansson.h>

#include "proto/gossip/statement.h"

#define BINARY_GROUPS_MAX 16 /* further distinct binaries are not reported */

/* Starts as zeros. */
struct binary_groups {
    uint32_t count;
    struct binary_group {
        uint8_t digest[STATEMENT_PROGRAM_SIZE];
        int64_t power, count;
        json_t *validators;
    } list[BINARY_GROUPS_MAX];
};

/* Adds a validator to the group of its binary, and takes ownership of `validator`. A digest of
 * zeros means that it has none. */
void binary_groups_add(struct binary_groups *groups, const uint8_t digest[STATEMENT_PROGRAM_SIZE],
                       int64_t power, json_t *validator);

/* Turns the groups into a JSON array, the one with the most voting power first. `ours` is the
 * digest of this node's binary, or NULL. */
json_t *binary_groups_finish(struct binary_groups *groups, const uint8_t *ours);

#endif
