/* Reads the list of agents for `stagger watch --agent FILE`, as people and spreadsheets save it.
 *
 *     a plain list                          a table
 *     # Frankfurt                           Name;Agent;Spare;Maintainer
 *     http://x:TOKEN@10.0.0.5:26680         paris;10.0.0.5:26680;10.0.0.6:26680;https://t.me/anna
 *     sentry-1 10.0.0.6:26680
 *
 * In a table only the titles decide which columns are read (WEB.md), and never how an address
 * looks. Where they do not decide, the file is refused. Whatever is left out gets a note.
 */
#ifndef STAGGER_NODE_COMMAND_WATCH_LIST_H
#define STAGGER_NODE_COMMAND_WATCH_LIST_H

#include "node/command/watch_agents.h"

/* The notes about all lists, one on each line, for a screen that hides standard error. */
struct watch_notes {
    char text[4096];
};

/* Adds the agent at this address, or those that this file lists; "-" is standard input. A fault
 * names the line, and never shows a token. The rows and addresses of a table that are left out get
 * a note on standard error, which is also appended to `notes`. */
MUST_CHECK bool watch_list_add_argument(struct watch_agents *agents, const char *argument,
                                        struct watch_notes *notes, struct fault *fault);

/* Returns whether the argument is meant as a file: there is one of that name, or it cannot be a
 * host's. */
bool watch_list_is_file_name(const char *argument);

#endif
