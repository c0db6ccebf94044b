/* Detects whether a node that does not answer is making progress: its processes use the CPU, or its
 * databases change. A node that migrates its stores or replays blocks can need hours, and is left
 * alone. */
#ifndef STAGGER_NODE_RUNTIME_NODE_PROGRESS_H
#define STAGGER_NODE_RUNTIME_NODE_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* The latest sample of a node's activity. It starts as all zeros. */
struct node_progress {
    int64_t sampled_ms; /* zclock_mono() */
    uint64_t ticks;     /* of the processor, that its processes have used */
    int64_t written_ns; /* when its databases last changed, in ns */
    bool is_active;
};

/* Returns whether the node is making progress. `pid` is its first process, or 0 to find it by the
 * locks of its databases. `home` can be NULL. It samples every few seconds, however often it is
 * called, and assumes progress until it has two samples. */
bool node_progress_is_active(struct node_progress *progress, int pid, const char *home);

/* Returns when any database in HOME/data or db_dir last changed, in Unix time; 0 if that is
 * unknown. */
int64_t node_progress_find_last_write_ns(const char *home);

/* Finds the node by the lock of one of its databases, which /proc/locks shows to every user.
 * Returns its pid, or 0 if none is held. */
int node_progress_find_lock_holder(const char *home);

/* Returns whether a process has locked one of the databases in this home. */
bool node_progress_has_locked_databases(const char *home);

#endif
