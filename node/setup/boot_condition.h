/* Gives the node's unit the condition by which it heeds the boot bar (node/guard/boot_bar.h). */
#ifndef STAGGER_NODE_SETUP_BOOT_CONDITION_H
#define STAGGER_NODE_SETUP_BOOT_CONDITION_H

#include "node/setup/host.h"

struct boot_condition_plan {
    const struct host *host;
    const char *unit;         /* that the agent stops and starts; NULL: there is none */
    const char *earlier_unit; /* the same by the settings that are replaced */
    const char *agent_dir;
    bool is_dry;             /* nothing is written, and a note names each change */
    json_t *changes, *notes; /* lists that gain lines */
};

/* Adds the condition to the unit's drop-in, takes it from an earlier unit unless the bar is up,
 * and has a running systemd read the change. A caller that is not root gets a note instead. */
MUST_CHECK bool boot_condition_install(const struct boot_condition_plan *plan, struct fault *fault);

/* Returns whether this line of a unit is that condition. */
bool boot_condition_is_line(const char *line);

#endif
