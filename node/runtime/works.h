/* Whether a node that answers nobody makes progress: one that migrates its stores or replays blocks may need hours, and is left alone.
 * It does when its processes compute, or when the files of its databases change. */
#ifndef STAGGER_NODE_WORKS_H
#define STAGGER_NODE_WORKS_H

#include <stdbool.h>
#include <stdint.h>

/* All zero in the beginning. */
struct works {
    int64_t looked_ms; /* zclock_mono() */
    uint64_t ticks;    /* of the processor, that its processes have used */
    int64_t written;   /* when its databases last changed, in ns */
    bool works;
};

/* pid: of the node's first process, 0 if it is not known: it is then found by the locks of its databases; home: of the node, NULL likewise. Looks every few seconds, however often it is
 * called, and believes in progress until it has looked twice. */
bool works_look(struct works *works, int pid, const char *home);

/* Returns whether a process has locked one of the databases in this home. */
bool works_holds_databases(const char *home);

#endif
