/* Tells the last turn or upgrade from the agent's log, for `stagger explain`:
 *
 *     asked      a patch to v2, at 01:27:02 UTC
 *     result     it has failed
 *     why        simd ended with status 2
 *     01:33:00   the turn has come
 *     ...
 *     now        in the set and signing
 *
 * The log is written for whoever looks for a bug. The story leaves its numbers and repetitions
 * out. */
#ifndef STAGGER_NODE_COMMAND_EXPLAIN_STORY_H
#define STAGGER_NODE_COMMAND_EXPLAIN_STORY_H

#include <jansson.h>
#include <stdio.h>

/* Prints the story in the agent's answer to `explain`. */
void explain_print_story(FILE *out, const json_t *answer);

#endif
