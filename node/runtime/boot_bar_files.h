/* Knows the files of the boot bar (node/guard/boot_bar.h), for the agent and for commands that work
 * without one.
 *
 *     AGENT_DIR/stays-down                             exists while the bar is up
 *     AGENT_DIR/restart-policy                         what the container's policy was, while it is off
 *     /etc/systemd/system/UNIT.d/stagger-boot.conf     makes the unit heed the first file */
#ifndef STAGGER_NODE_RUNTIME_BOOT_BAR_FILES_H
#define STAGGER_NODE_RUNTIME_BOOT_BAR_FILES_H

#include <limits.h>

#include "node/base/shell.h"
#include "node/settings/settings.h"

#define BOOT_BAR_FILE "stays-down"
#define BOOT_BAR_POLICY_FILE "restart-policy"
#define BOOT_BAR_POLICY_MAX 40
#define BOOT_BAR_CONDITION "ConditionPathExists=!"

/* Writes the absolute path of the bar's file in this folder of an agent, and returns `path`. */
const char *boot_bar_name_file(const char *dir, char path[PATH_MAX]);
/* Writes the path of the drop-in for a unit, whose name can lack its suffix, and returns `path`. */
const char *boot_bar_name_dropin(const char *unit, char path[PATH_MAX]);
/* Returns whether `path` is where the agent with this folder puts the bar's file. */
bool boot_bar_is_file_of(const char *path, const char *dir);

bool boot_bar_has_file(const char *dir);
/* Writes the restart policy that the agent has switched off, or "". */
void boot_bar_load_policy(const char *dir, char policy[BOOT_BAR_POLICY_MAX]);
/* Returns whether `setup` has given the unit of these settings the condition for this agent. */
bool boot_bar_has_dropin(const struct settings *settings);

/* Returns the command that lifts the bar without an agent, and starts the node. */
struct shell_line boot_bar_make_lift_command(const struct settings *settings);

#endif
