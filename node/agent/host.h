/* Reboots this host in a turn, as `stagger pause --until-boot` does. The validator returns by
 * itself after the reboot.
 *
 *     agent.reboot_required: the file is there --> pause --> out of the set --> agent.reboot_command
 *     FleetLock: POST /v1/pre-reboot -----------> pause --> out of the set --> 200, and the client boots
 *
 *   B1 one version of the file causes one reboot: its time is durable before the turn is requested.
 *      If it still exists after the reboot, or is new within a day, the operator is notified and
 *      nothing starts.
 *   B2 a pause without a reboot ends by itself if the command fails, or its client is silent for 20
 *      minutes. A reboot for the file is then retried, each time after twice as long.
 *   B3 nothing reboots for the file while packages are being installed.
 */
#ifndef STAGGER_NODE_AGENT_HOST_H
#define STAGGER_NODE_AGENT_HOST_H

#include "node/agent/desk.h"

/* Creates the state of host reboots, and loads the stored last request. */
void agent_host_start(struct agent *agent);
/* Frees the state of host reboots. A reboot command that has been started keeps running. */
void agent_host_end(struct agent *agent);
/* Checks the reboot-required file and the FleetLock client's lease. Call it each second. */
void agent_host_beat(struct agent *agent);
/* Adds the two FleetLock routes to the listener, if web.fleet_lock is set. */
void agent_host_add_routes(struct agent *agent);

#endif
