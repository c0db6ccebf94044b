/* Tells the last turn or upgrade from the events (node/events/events.h), for `stagger explain`:
 *
 *     asked      a patch to v2
 *     by         anna (sudo, uid 0)
 *     when       2027-01-31 01:27:02 UTC
 *     result     the patch has failed: down for 41s, 7 missed blocks
 *     why        simd ended with status 2
 *     01:33:00   stopping the node
 *     ...                                                                                        */
#ifndef STAGGER_NODE_COMMAND_EXPLAIN_STORY_H
#define STAGGER_NODE_COMMAND_EXPLAIN_STORY_H

#include <jansson.h>
#include <stdio.h>

#include "proto/base/fault.h"

/* Returns a new array of the events from the request of the latest work up to its result, and of
 * the requests after that. Work that has ended before it began counts only if there is no other.
 * `unwritten` are the events that only the agent has, or NULL. If the files in `dir` cannot be read,
 * the fault says why; otherwise it is empty. */
json_t *explain_find_story(const char *dir, const json_t *unwritten, struct fault *fault);

void explain_print_story(FILE *out, const json_t *story);

#endif
