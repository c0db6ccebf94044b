/* Which of a program's lines says best why it ended. That is its last one, unless the program is written in Go:
 *
 *     panic: cannot open the state: no such file       <-- this one
 *
 *     goroutine 1 [running]:                           the stack, of hundreds of lines
 *     ...
 *     exit status 2
 *
 *     Error: unknown flag: --homme                     <-- or this one
 *     Usage:
 *       noded start [flags]                            everything that the command knows
 */
#ifndef STAGGER_NODE_REASON_H
#define STAGGER_NODE_REASON_H

#include <stddef.h>

/* For each line that is not empty, in order; `reason` is "" before. What is kept is harmless (proto/base/shown.h). */
void reason_follow(char *reason, size_t room, const char *line);

/* The same for all lines of a text, which is changed. */
void reason_find(char *reason, size_t room, char *text);

/* --- failures that no restart mends, in the order of how much they explain --- */

enum failure_kind {
    FAILURE_NONE,
    FAILURE_CONSENSUS, /* CometBFT has caught a panic: the node keeps answering, and takes no further block */
    FAILURE_NEEDS_UPGRADE, /* at the height of a plan */
    FAILURE_WRONG_HASH,    /* its state differs from the chain's */
    FAILURE_DISK_FULL,
};

#define FAILURE_TEXT_MAX 200

struct failure_line {
    enum failure_kind kind;
    char text[FAILURE_TEXT_MAX]; /* the part of the line that says so, harmless */
};

/* Takes each line of a node's output in order, and keeps the first one that explains most. `found` is all zero before. */
void failure_follow(struct failure_line *found, const char *line);

#endif
