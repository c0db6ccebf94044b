/* The first line of `stagger status`, which tells someone in a hurry whether to act. */
#ifndef STAGGER_NODE_COMMAND_STATUS_VERDICT_H
#define STAGGER_NODE_COMMAND_STATUS_VERDICT_H

#include <jansson.h>
#include <stddef.h>

/* Writes "CRITICAL: ..." or "WARNING: ..." where `status --check` does, with the worst problem.
 * Otherwise it writes "OK: ..." if the node is seen to work or planned work explains why it does
 * not, and "NO ALARM: ..." with the state for all that is neither. */
void status_verdict_write(const json_t *status, char *text, size_t size);

#endif
