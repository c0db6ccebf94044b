/* Keeps the node's old unit from starting once the agent runs the node.
 *
 * `systemctl disable` does not do that, and `systemctl mask` fails for a unit whose file is in
 * /etc/systemd/system. So the unit gets a drop-in, its "bar". With that, a typed start is refused,
 * and a start by a timer or as a dependency is skipped, so that what depends on it still starts.
 * It takes effect when systemd reloads, which `systemctl enable` and `disable` make it do. */
#ifndef STAGGER_NODE_SETUP_HANDOVER_H
#define STAGGER_NODE_SETUP_HANDOVER_H

#include "node/setup/host.h"

#define HANDOVER_LINE_MAX 1000

/* These write the shell command that bars the unit, or that removes its bar, and return it. */
const char *handover_format_bar(const char *unit, char line[HANDOVER_LINE_MAX]);
const char *handover_format_unbar(const char *unit, char line[HANDOVER_LINE_MAX]);

bool handover_is_barred(const struct host *host, const char *unit);

/* Returns a new list of the units that would start the node which an agent with these settings runs
 * itself. It is empty with the other drivers. */
json_t *handover_list_old_units(const struct host *host, const struct settings *settings);

/* Does the same for a running agent. The list is empty if systemd does not run on its host. */
json_t *handover_list_for_agent(const struct settings *settings);

#endif
