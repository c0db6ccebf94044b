/* Finds the jobs of cron and of systemd's timers that reboot the host, or stop or start the node.
 * It reads the shell scripts that they run, and runs nothing. */
#ifndef STAGGER_NODE_SETUP_JOBS_H
#define STAGGER_NODE_SETUP_JOBS_H

#include "node/setup/host.h"

/* Adds a sentence for each such job to `notes`, with the command that turns it off. `node` can be
 * NULL. */
void jobs_note_restarts(const struct host *host, const struct host_node *node, json_t *notes);

/* Does the same for each job that stops or starts this unit, even within a turn. The sentence says
 * what the job would do once the unit is barred (handover.h). */
void jobs_note_users_of_unit(const struct host *host, const char *unit, json_t *notes);

#endif
