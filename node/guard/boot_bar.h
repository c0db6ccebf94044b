/* The boot bar keeps systemd and Docker from starting a node that has to stay down. Their starts do
 * not pass the start gate, and they also come when no agent runs. coord/HOST.md has the rules.
 *
 *     a maintenance that stops the node --+                    +--> systemd: a condition of the unit
 *     the key signs elsewhere ------------+--> `stays-down` ---+
 *     an announced halt ------------------+                    +--> Docker: the restart policy is off
 *
 * This file is also the only one that changes the restart policy of the node's container, apart
 * from the steps. An announced height needs that policy off from its arming on (upgrade/agreed.h).
 *
 * Every poll compares what is with what should be, so it does not matter where an agent was
 * killed. */
#ifndef STAGGER_NODE_GUARD_BOOT_BAR_H
#define STAGGER_NODE_GUARD_BOOT_BAR_H

#include "node/driver/keeper.h"
#include "node/state/state.h"

void boot_bar_open(struct agent *agent);
void boot_bar_close(struct agent *agent);

/* Raises or lifts the bar, and begins any change of the restart policy that is due. Returns false
 * while the bar is up, and Docker has neither switched the policy off nor failed to. */
bool boot_bar_update(struct agent *agent);
/* Lifts the bar for a start that has passed the gate. */
void boot_bar_lift(struct agent *agent);

/* Returns whether a maintenance would stop a running node, while the chain has not halted.
 * `has_stop` is the option --stop. */
bool boot_bar_can_pause_wait(const struct agent *agent, bool has_stop);
/* Returns whether such a maintenance has to wait for `setup`, since a boot would start the node. */
bool boot_bar_forbids_pause(const struct agent *agent, bool has_stop);
/* Returns whether the node has a unit that would start although the bar is up. */
bool boot_bar_is_unheeded(const struct agent *agent);
bool boot_bar_is_up(const struct agent *agent);
/* Returns whether a boot would leave the node down: the bar is up, and the unit heeds it, or the
 * container was seen with its restart policy off. */
bool boot_bar_holds(const struct agent *agent);
/* Returns what keeps the agent from changing the bar or the restart policy, or "". */
const char *boot_bar_get_trouble(const struct agent *agent);

/* Returns what looks at the node's supervisor. The bar owns it. */
struct keeper *boot_bar_get_keeper(const struct agent *agent);
/* Returns whether the agent has switched off a restart policy that it has to put back. */
bool boot_bar_owes_policy(const struct agent *agent);
/* Stores the policy to put back. Returns false if that cannot be saved. */
MUST_CHECK bool boot_bar_save_policy(struct agent *agent, const char *policy);

#endif
