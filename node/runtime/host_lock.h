/* Provides the lock that lets only one stagger on a host work on a node at a time. Commands that
 * people run by hand can share it.
 *
 *     this agent's turn   host_lock_take(), then its steps, then host_lock_release() when the
 *                         node is up again
 *     another agent       waits: "another stagger is working on this node"
 *     `stagger backup`    host_lock_share() fails likewise, so it refuses. In a maintenance the
 *                         agent shares the lock, and it works
 *
 * The lock is on the home (node/base/lock.h). So it does not depend on the agent's folder or
 * driver, is visible through a container's mounts, needs no write access, and ends with its holder.
 * An agent also checks it before it restarts a node, which might be down for someone's work. If the
 * home is unknown or unreadable, no holder is seen; `stagger run --check-config` reports that. */
#ifndef STAGGER_NODE_RUNTIME_HOST_LOCK_H
#define STAGGER_NODE_RUNTIME_HOST_LOCK_H

#include "node/base/lock.h"

#define HOST_LOCK_RETRY_MS 500 /* between two checks whether it is still held */

struct host_lock {
    const char *home; /* borrowed; NULL: none is known */
    uid_t agent_user; /* who might not be able to write to the home; 0: not known */
    struct folder_lock lock;
    char text[100]; /* describes its holder, if that is a different process */
};

/* Returns a lock on the node's home that is not taken yet. The owner of `agent_dir` is trusted as a
 * holder. Both arguments can be NULL. */
struct host_lock host_lock_prepare(const char *home, const char *agent_dir);

/* Takes the lock exclusively; it can be ours already. Returns false if another process holds or
 * shares it. */
bool host_lock_take(struct host_lock *host_lock);
/* Takes the lock shared, for maintenance and for commands that an operator runs. Returns false if
 * another process holds it exclusively. */
bool host_lock_share(struct host_lock *host_lock);
/* Releases the lock. */
void host_lock_release(struct host_lock *host_lock);
/* Releases the lock, and returns false if another process has it now. */
bool host_lock_yield(struct host_lock *host_lock);
/* Returns whether the lock is free or ours. */
bool host_lock_is_free(const struct host_lock *host_lock);

#endif
