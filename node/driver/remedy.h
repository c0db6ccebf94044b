/* Builds the commands that the operator is advised to type when no driver can bring the node
 * back. */
#ifndef STAGGER_NODE_DRIVER_REMEDY_H
#define STAGGER_NODE_DRIVER_REMEDY_H

#include "node/problem/advice.h"
#include "node/settings/settings.h"

/* Returns the command with which an operator reboots the host safely: `stagger pause --until-boot
 * ... --wait`, followed by && and agent.reboot_command. */
struct shell_line remedy_make_reboot_command(const struct settings *settings);

/* Returns `stagger setup` with this option, and with --config unless that is the installed file. */
struct shell_line remedy_make_setup_command(const char *config, const char *option);

/* Returns the configuration of these settings if a service reads it, and writes that service's
 * name. Returns NULL for an agent that is started by hand. */
const char *remedy_find_service(const struct settings *settings,
                                char service[SETTINGS_SERVICE_MAX]);

/* Returns advice on how to start the node, or to see why it does not start. */
struct advice remedy_advise_start(const struct settings *settings);

/* Returns the command that shows the node's own log, which is empty if none is known. */
struct shell_line remedy_make_log_command(const struct settings *settings);
/* Returns advice on how to see the node's own log. */
struct advice remedy_advise_log(const struct settings *settings);

/* Returns a warning that the node outlives its agent, with the command that stops it: anyone who
 * moves a validator to a different host must know. It is empty if no node is known to be
 * left. While the boot bar is in force, it has the command that lifts that instead. */
struct advice remedy_warn_node_outlives_agent(const struct settings *settings);

#endif
