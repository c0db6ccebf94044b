/* Makes a node refuse transactions, by setting its mempool's size to 0 in HOME/config/config.toml.
 * The node reads that when it starts.
 *
 *     size = 5000                                                               # as the operator has it
 *     size = 0 # stagger: no transactions until block 61, then size = 5000      # as it is while a new chain is on trial
 *
 * The original line stays in the comment, so anyone can restore it without the agent. An edit by
 * the operator wins: a line with a size other than 0 is no longer touched. The rest of the file
 * stays as it is, byte for byte. */
#ifndef STAGGER_NODE_HOME_MEMPOOL_H
#define STAGGER_NODE_HOME_MEMPOOL_H

#include "coord/units.h"
#include "proto/base/fault.h"

/* Returns the height until which mempool_close() has set the mempool's size to 0 in config.toml;
 * HEIGHT_NONE if it has not, even if the operator has set the size to 0. */
struct height mempool_read_closed_until(const char *home);

/* Sets the mempool's size to 0 in config.toml, and notes the height `until` there. Fails if the
 * file has no such line or cannot be changed; the node then takes transactions. */
MUST_CHECK bool mempool_close(const char *home, struct height until, struct fault *fault);

/* Restores the mempool's original size in config.toml. Does nothing unless stagger has closed the
 * mempool. */
MUST_CHECK bool mempool_open(const char *home, struct fault *fault);

/* Returns the operator's own line within one that mempool_close() has written, and else `line`. */
const char *mempool_find_original_line(const char *line);

#endif
