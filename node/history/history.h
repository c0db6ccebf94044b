/* Reads a range of past blocks (proto/block/history.h) from a node or from saved RPC
 * answers.
 *
 *     http://..., https://..., tcp://..., HOST:PORT    download.c  commits, a set where one is needed, names from staking
 *     a file, a folder                                 saved.c     the same answers, as curl or stagger has saved them
 *                                                        |
 *                                            parse.c  <---+  parses one answer, recognized by its keys
 *
 * A node gets at most CALLS_MAX calls at once, at the pace that it asks for (rpc/pace.h). SIGINT
 * and SIGTERM stop the download, and what has been read is kept. */
#ifndef STAGGER_NODE_HISTORY_HISTORY_H
#define STAGGER_NODE_HISTORY_HISTORY_H

#include "proto/block/history.h"

/* Reads the requested blocks from request->source, a URL or a path; it is a history_reader.
 * *history must be zeroed before, and needs history_destroy() even after a failure. */
MUST_CHECK bool history_read_blocks(const struct history_request *request,
                                    struct block_history *history, struct fault *fault);

#endif
