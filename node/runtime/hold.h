/* Who works on a node: one at a time, on the whole host; but people who work by hand may do so together.
 *
 *     this agent's turn -- hold_take() --> the node's home, locked --> its steps --> hold_end(): the node is up again
 *     another agent ----------------------------+ --> "another stagger works on this node (pid 4711)": it waits
 *     `stagger backup` -- hold_share() ---------+ --> the same: it refuses. In a maintenance, which the agent shares, it works
 *
 * The lock is one of the home (node/base/lock.h), so it is the same wherever agents have their folders and whatever drives the node, it is seen
 * through a container's mounts, needs no right to write, and ends with who has it. Whoever keeps a node running asks first as well:
 * one that is down may be down for somebody's work. Where no home is known, or it cannot be read, nobody is seen; `stagger run
 * --check-config` says so.
 */
#ifndef STAGGER_NODE_HOLD_H
#define STAGGER_NODE_HOLD_H

#include "node/base/lock.h"

#define HOLD_AGAIN_MS 500 /* between two looks whether another still has it */

struct hold {
    const char *home; /* borrowed; NULL: none is known */
    uid_t agent_user; /* who might not be able to write to the home; 0: not known */
    struct folder_lock lock;
    char text[100]; /* who has it, when that is another */
};

/* Returns one that is not taken yet. Both can be NULL. */
struct hold hold_prepare(const char *home, const char *agent_dir);

/* Also when it is ours already. False: another has it, or shares it. */
bool hold_take(struct hold *hold);
/* For work by hand, beside others who work by hand. False: another has it for itself. */
bool hold_share(struct hold *hold);
void hold_end(struct hold *hold);
bool hold_pass(struct hold *hold);          /* ours ends; false: another has it since */
bool hold_is_free(const struct hold *hold); /* or ours */

#endif
