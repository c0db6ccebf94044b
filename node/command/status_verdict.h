/* The first line of `stagger status`, which tells someone in a hurry whether to act. */
#ifndef STAGGER_NODE_COMMAND_STATUS_VERDICT_H
#define STAGGER_NODE_COMMAND_STATUS_VERDICT_H

#include <jansson.h>
#include <stddef.h>

/* Writes "CRITICAL: ...", "ERROR: ..." or "WARNING: ..." with the worst problem, if there is one.
 * Otherwise it writes "OK: ..." if the node is seen to work or planned work explains why it does
 * not, and "NO ALARM: ..." with the state for all that is neither. */
void status_verdict_write(const json_t *status, char *text, size_t size);

#endif
