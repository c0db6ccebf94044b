/* Builds the units through which an agent that is not root reads its node's journal, and no other
 * log of the host. Journal files have no rights for single units, so a group would open them all.
 *
 *     stagger.service.d/journal.conf    starts the socket with the agent
 *     stagger-journal.socket            only the agent's user can connect (node/base/node_journal.h)
 *     stagger-journal@.service          answers one connection with `journalctl --unit=NODE`
 *
 * For stagger@NAME, the two units are called stagger-journal-NAME. */
#ifndef STAGGER_NODE_SETUP_JOURNAL_SOCKET_H
#define STAGGER_NODE_SETUP_JOURNAL_SOCKET_H

#include "node/setup/service.h"

/* Sets the paths of these three files, and their texts if the agent needs them. */
void journal_socket_build_files(const struct service_plan *plan,
                                struct service_file files[SERVICE_FILES]);

#endif
