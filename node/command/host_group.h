/* What the groups of a host's nodes (coord/GROUP.md) mean for taking all of them down together. */
#ifndef STAGGER_NODE_COMMAND_HOST_GROUP_H
#define STAGGER_NODE_COMMAND_HOST_GROUP_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct host_group_needs {
    bool keeps_too_few; /* without this host, fewer than `keep` members count for the node */
    int64_t least_ms;   /* the first of the group's nodes here is down so long before the last */
    int64_t most_ms;    /* the group can delay the last one by so much */
};

/* Judges the group of one agent. `statuses` is an array with the status of each agent of the host.
 * All is zero for a node that is in no group, or that need not wait for it. */
struct host_group_needs host_group_judge(const json_t *status, const json_t *statuses);

#endif
