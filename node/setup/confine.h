/* Chooses the systemd restrictions for a new installation's service, beyond stagger.service. The
 * lines are part of the drop-in and not of the installed unit, so that an update takes nothing from
 * a host that works.
 *
 * They hold for hooks too, and with the driver `process` for the node. So they leave alone what
 * those commonly need: files anywhere that their user can reach, /tmp, the processes of other
 * users, and memory that is writable and executable (wasm).
 */
#ifndef STAGGER_NODE_SETUP_CONFINE_H
#define STAGGER_NODE_SETUP_CONFINE_H

#include "node/settings/settings.h"
#include "node/setup/host.h"

/* Returns whether the settings have hooks or other commands of the operator that run during planned
 * downtime. These might install software, so they need a weaker sandbox. */
bool confine_runs_commands(const struct settings *settings);

/* Returns whether the agent builds binaries, which it does in namespaces of its own. */
bool confine_needs_namespaces(const struct settings *settings);

/* Appends the systemd sandboxing lines for an agent that is not root to `lines`. It leaves out keys
 * that the list of lines `others` sets. */
void confine_add_lines(const struct settings *settings, const json_t *others, json_t *lines);

#endif
