/* Finds the fullest of the disks that the node and the agent write to, for `stagger check` and for
 * the agent's warning.
 *
 * A disk is filling up if less than 3 % of it are free, or less than 10 % and less than 4 GB; or
 * less than 3 % of its inodes. The shares are those of `df`: what is reserved for root counts
 * neither as used nor as free. */
#ifndef STAGGER_NODE_HOME_FREE_SPACE_H
#define STAGGER_NODE_HOME_FREE_SPACE_H

#include <sys/statvfs.h>

#include "node/base/shell.h"
#include "node/home/places.h"

/* A warning lasts until so much is free, in percent of its limit. Databases grow and shrink all the
 * time. */
#define FREE_SPACE_RELIEF_PERCENT 125

struct free_space {
    char folder[PLACE_MAX]; /* one on that disk */
    dev_t device;
    uint64_t free_bytes;
    uint32_t used_percent;
    bool is_of_inodes;      /* they are scarcer than bytes, and the percentages are theirs */
    uint64_t limit_percent; /* what is free, in percent of the limit: below 100 it is filling up */
};

/* Returns whether less than a hundredth of the limit is left, so that writes are about to fail. */
static inline bool free_space_is_used_up(const struct free_space *space)
{
    return space->limit_percent == 0;
}

/* Fills in the figures of a disk. Returns false if it reports no size. */
bool free_space_judge_disk(const struct statvfs *disk, struct free_space *space);

/* Finds the disk that is closest to its limit. Returns false if none can be measured. `has_node`
 * tells whether the node's data are among those that were. */
bool free_space_find_least(const struct settings *settings, struct free_space *least,
                           bool *has_node);

/* Writes a sentence such as "the disk of /srv is 98 % full, with 900 MB free", and returns it. */
const char *free_space_describe(const struct free_space *space, char text[FAULT_MAX]);

/* Returns the command that shows this disk's figures. */
struct shell_line free_space_make_command(const struct free_space *space);

#endif
