/* What a node's log can say against it. node/base/reason.h finds such lines. */
#ifndef STAGGER_COORD_FAILURE_H
#define STAGGER_COORD_FAILURE_H

#include <stdbool.h>

#define NODE_QUOTE_MAX 320

/* The causes that a phrase proves. One that only hints at a cause decides nothing. */
enum error_cause {
    ERROR_UNKNOWN,
    /* These blame the binary. */
    ERROR_NO_HANDLER,
    ERROR_OLDER_THAN_DATA, /* it lacks the handler of an upgrade that its data have passed */
    ERROR_WRONG_STORES,
    ERROR_CANNOT_LOAD,
    ERROR_TOO_EARLY,
    /* These are about the host. */
    ERROR_HOST_LACKS, /* room, memory, descriptors, a right or a port */
    ERROR_KILLED,     /* only a driver sees that */
    ERROR_FLAG,       /* the binary does not take one of its arguments */
    ERROR_SIGNER_AWAY,
    /* This is about the data. */
    ERROR_WRONG_HASH,
};

/* The failures after which a node takes no block, in the order of how much they explain. The
 * numbers are stored. */
enum failure_kind {
    FAILURE_NONE,
    /* CometBFT has caught a panic: the node keeps answering, and takes no further block */
    FAILURE_CONSENSUS,
    FAILURE_NEEDS_UPGRADE, /* at the height or time of a plan */
    FAILURE_WRONG_HASH,    /* its state differs from the chain's */
    FAILURE_DISK_FULL,
};

struct failure_line {
    enum failure_kind kind;
    char text[NODE_QUOTE_MAX]; /* the line that says so, safe to print */
    enum error_cause cause;
    bool is_measured; /* the text is the agent's own finding, and no line of the node */
};

/* Returns whether such a failure is one of the node's data, which no start changes. */
static inline bool failure_stays_with_data(enum failure_kind kind)
{
    return kind == FAILURE_NEEDS_UPGRADE || kind == FAILURE_WRONG_HASH;
}

#endif
