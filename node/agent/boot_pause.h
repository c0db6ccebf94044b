/* Ends a maintenance that is to last until the host has rebooted.
 *
 * After `stagger pause --until-boot --wait && reboot`, no reboot comes unless the command succeeds.
 * So the pause that such a command asks for is provisional until the command has its answer:
 *
 *     the request --> provisional --> the command has its answer --> the boot ends it
 *                          |
 *                          +--> the command or the agent exits --> it is withdrawn, or ends
 *
 *   P1 The journal has the boot's id only for a pause that is not provisional. A provisional one
 *      has a word that is no boot's id, so the next agent ends it as after a boot.
 *   P2 A maintenance that was requested earlier is never provisional. It ends with the boot only
 *      once the command has its answer.
 *   P3 That answer goes only to a command that has read all its news, and not while packages are
 *      being installed. So the command has nothing left to wait for.
 */
#ifndef STAGGER_NODE_AGENT_BOOT_PAUSE_H
#define STAGGER_NODE_AGENT_BOOT_PAUSE_H

#include "node/agent/desk.h"

/* Records how the maintenance ends, for a `pause` or `unpause` that the core is about to obey.
 * `until_boot` is false if an earlier maintenance must outlast the boot. */
void boot_pause_take_request(struct agent *agent, bool until_boot, bool waits);

/* Makes the maintenance last until the boot, and returns true, if this client can have its answer
 * now (P3). */
bool boot_pause_confirm(struct agent *agent, const struct control_client *client);

/* Withdraws or ends a provisional pause for which no command waits any more. Call it when a client
 * has gone, and each second. */
void boot_pause_poll(struct agent *agent);

/* Ends the journal's maintenance if the host has rebooted, or if it was provisional. Call it when
 * the core has started. */
void boot_pause_end_if_over(struct agent *agent);

#endif
