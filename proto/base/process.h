/* Reads the status of a process from /proc/PID/stat; see proc(5). */
#ifndef STAGGER_PROTO_BASE_PROCESS_H
#define STAGGER_PROTO_BASE_PROCESS_H

#include <stdbool.h>
#include <stdint.h>

struct process_stat {
    char name[65]; /* of the executable, as truncated by the kernel */
    char state;    /* 'R' runs, 'S' sleeps, 'T' is stopped, 'D' waits for a disk ... */
    long parent, session;
    uint64_t ticks; /* processor time, user plus system */
    uint64_t start; /* start time, in clock ticks since boot */
};

/* Reads the stat file at `path`. Returns false if the process does not exist. Missing fields are
 * 0. */
bool process_stat(const char *path, struct process_stat *out);

#endif
