/* Detects whether a node that does not answer is making progress: its processes use the CPU, or its databases change. A node that
 * migrates its stores or replays blocks can need hours, and is left alone. */
#ifndef STAGGER_NODE_RUNTIME_NODE_PROGRESS_H
#define STAGGER_NODE_RUNTIME_NODE_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* All zero in the beginning. */
struct works {
    int64_t looked_ms; /* zclock_mono() */
    uint64_t ticks;    /* of the processor, that its processes have used */
    int64_t written;   /* when its databases last changed, in ns */
    bool works;
};

/* Returns whether the node is making progress. `pid` is its first process, or 0 to find it by the locks of its databases. `home` can be
 * NULL. It samples every few seconds, however often it is called, and assumes progress until it has two samples. */
bool works_look(struct works *works, int pid, const char *home);

/* Returns whether a process has locked one of the databases in this home. */
bool works_holds_databases(const char *home);

#endif
