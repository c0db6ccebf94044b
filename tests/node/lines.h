/* Lets a test write a line of a node's output as the node does. */
#ifndef STAGGER_TESTS_NODE_LINES_H
#define STAGGER_TESTS_NODE_LINES_H

#include "node/base/node_line.h"

/* Returns the line that the reader makes of this one. It is valid until the next call. */
static inline const struct node_line *read_line(const char *raw)
{
    static struct node_line line;
    node_line_release(&line);
    line = node_line_read(raw);
    return &line;
}

#endif
