/* Fetches the snapshot of `stagger reboot --snapshot`, in the child of patch.h. */
#ifndef STAGGER_NODE_COMMAND_SNAPSHOT_H
#define STAGGER_NODE_COMMAND_SNAPSHOT_H

#include "node/command/commands.h"

struct snapshot_order {
    const char *address;  /* a URL, a file, or "-" */
    const char *checksum; /* NULL: not given */
    bool json;
};

/* Checks what can be known of the address without fetching it. It opens nothing, since the command
 * can still be root. */
MUST_CHECK bool snapshot_check_order(const struct snapshot_order *order, struct fault *fault);

/* Becomes the home's owner for good, fetches the snapshot, and holds its lock until the command
 * knows whether the agent has taken the request. It removes the snapshot unless the agent has, or
 * might have. Returns the exit status. */
int snapshot_stage_order(struct command_call *call, const struct snapshot_order *order);

#endif
