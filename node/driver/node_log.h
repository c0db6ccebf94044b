/* Finds out from the node's own output why it does not work, wherever that output goes:
 *
 *     driver process      node.log in agent.dir
 *     process.log         that file, with any other driver
 *     systemd, docker     what `journalctl` or the Engine has
 *
 * The journal comes from the socket of node_journal.h, if `setup` has arranged one for the unit.
 *
 * Only lines since the node last made progress count. A healthy node logs a wrong app hash too,
 * when someone else proposes a bad block.
 */
#ifndef STAGGER_NODE_DRIVER_NODE_LOG_H
#define STAGGER_NODE_DRIVER_NODE_LOG_H

#include <czmq.h>

#include "node/base/reason.h"
#include "node/settings/settings.h"

/* A place in the output. */
struct log_position {
    int64_t offset;  /* in a file */
    int64_t unix_ms; /* elsewhere */
};

struct node_log {
    /* the caller's */
    zloop_t *loop;
    const struct settings *settings;
    const char *dir; /* the agent's */
    void *owner;
    void (*done)(void *owner, const struct failure_line *found);
    node_line_taker *line;      /* gets each line that is read; can be NULL */
    const char *journal_output; /* a file of its own in `dir`, to search next to others; or NULL */
    bool seeks_crash; /* it reads back to the cause of a long stack; not together with `line` */
    /* while it reads */
    struct errand *errand;
    struct docker *docker;
    struct exit_reason *container;
    int64_t since_ms;
    bool is_far_back;
    struct failure_line found;
    struct node_words words; /* those that would explain an exit */
};

/* Returns whether the agent knows where the node's output goes. */
bool node_log_is_available(const struct node_log *log);

/* Returns the present end of the node's output, from which node_log_read() can search later. */
struct log_position node_log_find_end(const struct node_log *log);

/* Searches the node's output after `since` for a known failure. Calls done() at most once, possibly
 * before it returns. Does nothing while a search is in progress. */
void node_log_read(struct node_log *log, struct log_position since);

/* Returns whether a search has begun, and has not ended yet. */
bool node_log_is_reading(const struct node_log *log);

/* Stops reading; done() is not called. */
void node_log_close(struct node_log *log);

#endif
