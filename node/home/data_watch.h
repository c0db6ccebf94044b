/* Notices when a node's data are removed or replaced while it runs. The node keeps its open files,
 * so it signs and answers until it needs one more.
 *
 * While the node answers, the watch remembers its process and which folders hold its data. They
 * have vanished if that process still runs, and one of those paths leads to nothing, or to a
 * different folder. */
#ifndef STAGGER_NODE_HOME_DATA_WATCH_H
#define STAGGER_NODE_HOME_DATA_WATCH_H

#include <limits.h>

#include "node/base/identity.h"

#define DATA_WATCH_PATHS 7

/* All zero: no node has been seen yet. */
struct data_watch {
    bool have_vanished;
    struct identity process; /* pid 0: none is watched */
    bool is_lock_holder;     /* it is the node itself, and cannot be a supervisor */
    bool was_seen_late;      /* its data were gone before the watch began */
    int64_t searched_s;      /* when a process was last looked for */
    char databases[PATH_MAX];
    uint64_t marks[DATA_WATCH_PATHS]; /* 0: that path did not exist */
};

/* Updates `have_vanished`. `first_pid` is the process that the driver has started, or 0. */
void data_watch_poll(struct data_watch *watch, const char *home, int first_pid, bool answers);

#endif
