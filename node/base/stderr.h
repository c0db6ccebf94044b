/* Prints the commands' messages to standard error, and finds out where that goes. Under systemd it
 * is the journal, which also gets what our children print. */
#ifndef STAGGER_NODE_STDERR_H
#define STAGGER_NODE_STDERR_H

#include <stdbool.h>

#define STDERR_UNIT_MAX 256

/* Prints "stagger COMMAND: ..." as one line of printable characters. */
__attribute__((format(printf, 2, 3))) void stderr_say(const char *command, const char *format, ...);

/* Returns whether standard error goes to systemd's journal. $JOURNAL_STREAM holds the device and
 * inode of the descriptor that systemd gave us; a shell might have replaced it. */
bool stderr_is_journal(void);

/* Writes the name of the systemd service under which the journal has our output; "stagger" if it is
 * unknown. */
void stderr_find_unit(char name[STDERR_UNIT_MAX]);

#endif
