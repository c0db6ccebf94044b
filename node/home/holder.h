/* Names the process that works in a node's home, for an operator who has to find it. */
#ifndef STAGGER_NODE_HOME_HOLDER_H
#define STAGGER_NODE_HOME_HOLDER_H

#include <limits.h>
#include <stdbool.h>

#define HOLDER_UNIT_MAX 256
#define HOLDER_TEXT_MAX 400

struct holder {
    int pid;                    /* 0: no process is seen */
    bool is_node;               /* its command line is a node's, and not a tool's */
    char unit[HOLDER_UNIT_MAX]; /* the service of systemd in which it runs, or "" */
    char text[HOLDER_TEXT_MAX]; /* "gaiad (pid 812, unit gaiad.service)", or "" */
};

/* Describes this process. With pid 0, the result is empty. */
struct holder holder_describe(int pid);

/* Returns the pid of a node whose command line has this home, or 0. It reads all of /proc, so it is
 * for a node whose locks cannot be seen. */
int holder_find_by_command(const char *home);

/* Writes the folder with the data of the node that is process `pid` or descends from it, as under
 * cosmovisor or a script. Returns false if none is seen, or those are the data of `home`. */
bool holder_find_moved_data(int pid, const char *home, char data[PATH_MAX]);

#endif
