/* Keeps the node's old unit from starting once the agent runs the node.
 *
 * `systemctl disable` does not do that, and `systemctl mask` fails for a unit whose file is in
 * /etc/systemd/system. So the unit gets a drop-in, its "bar". With that, a typed start is refused,
 * and a start by a timer or as a dependency is skipped, so that what depends on it still starts.
 * The whole bar refuses a typed stop too: that would succeed and stop nothing, and recipes for
 * snapshots wipe the data after it. A bar takes effect when systemd reloads. */
#ifndef STAGGER_NODE_SETUP_HANDOVER_H
#define STAGGER_NODE_SETUP_HANDOVER_H

#include "coord/takeover.h"
#include "node/setup/host.h"

#define HANDOVER_LINE_MAX 1000

/* Writes the path of the unit's bar, and returns it. */
const char *handover_name_bar(const char *unit, char path[HOST_PATH_MAX]);

enum takeover_bar handover_read_bar(const struct host *host, const char *unit);

/* Returns whether a line of a unit is one of a bar's. The agent's service must get none. */
bool handover_is_bar_line(const char *line);

/* Returns whether the file of the unit's bar has lines that are no part of a bar. */
bool handover_has_operators_lines(const struct host *host, const char *unit);

/* Gives the unit this bar in one step, or removes its bar. Other lines of that file stay. */
MUST_CHECK bool handover_write_bar(const struct host *host, const char *unit, enum takeover_bar bar,
                                   struct fault *fault);

/* Writes the shell command that does the same, and returns it. */
const char *handover_format_bar(const struct host *host, const char *unit, enum takeover_bar bar,
                                char line[HANDOVER_LINE_MAX]);

/* Returns a new list of the units that would start the node which an agent with these settings runs
 * itself. It is empty with the other drivers, and never has a service that runs an agent. */
json_t *handover_list_old_units(const struct host *host, const struct settings *settings);

/* Does the same for a running agent. The list is empty if systemd does not run on its host. */
json_t *handover_list_for_agent(const struct settings *settings);

#endif
