/* Looks after node.log, to which the driver `process` sends the node's output. The node writes to a
 * file, so that nothing can block or break its output while the agent is away, and so that the
 * agent can read its last lines.
 *
 * The file is looked at once a second, and shortly after each write while the node starts or floods
 * it. That keeps it below 128 MiB while the agent runs, unless the first second of a flood brings
 * more than 48 MiB. If the agent's own output is the journal of systemd, new lines are passed on to
 * it; node.log.sent says how far, for the next agent.
 */
#ifndef STAGGER_NODE_DRIVER_NODE_OUTPUT_H
#define STAGGER_NODE_DRIVER_NODE_OUTPUT_H

#include <czmq.h>

#include "node/base/node_words.h"
#include "proto/base/fault.h"

struct node_output;

/* Starts watching, trimming and forwarding node.log in the agent's folder `dir`. Returns NULL if no
 * timer is available. */
struct node_output *node_output_create(zloop_t *loop, const char *dir);
void node_output_destroy(struct node_output **output);

/* Opens node.log as the output of a node that is about to start, after moving a long one to
 * node.log.1. Records where this start's output begins. If the file cannot be written, it sets the
 * fault and opens /dev/null, since a node without a log is better than none. Returns -1 if that
 * fails too. */
int node_output_open(struct node_output *output, struct fault *fault);

/* Returns the words that say best why the node that was started last has exited. */
struct node_words node_output_find_last_words(struct node_output *output);

/* The following serve a command, which has no `struct node_output`. */

/* Returns the size of node.log in the agent's folder `dir`, or 0. */
int64_t node_output_measure(const char *dir);

/* Returns the words about an exit in what was written since node.log had the size `since`. */
struct node_words node_output_read_last_words(const char *dir, int64_t since);

#endif
