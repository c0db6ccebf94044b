/* Writes the agent's log to standard error, so that a slow reader does not hold up the loop. */
#ifndef STAGGER_NODE_BASE_LOG_WRITER_H
#define STAGGER_NODE_BASE_LOG_WRITER_H

#include <stdbool.h>

/* Returns whether standard error takes a line now. An unread journal or pipe does not. */
bool log_writer_has_room(void);

/* Writes a line of the agent's log without waiting for its reader. If there is no room, it keeps
 * the line for log_writer_flush(), or drops and counts it once too many are kept. */
void log_writer_put(const char *line);

/* Writes the lines that were kept, as far as there is room, or all of them if it `waits`. Returns
 * whether none is left. */
bool log_writer_flush(bool waits);

#endif
