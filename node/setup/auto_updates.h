/* Detects automatic maintenance that takes a node down without waiting for its turn, and so on all
 * hosts of a network in the same night. */
#ifndef STAGGER_NODE_SETUP_AUTO_UPDATES_H
#define STAGGER_NODE_SETUP_AUTO_UPDATES_H

#include "node/setup/host.h"

/* A tool that updates the host automatically, and reboots it or restarts containers. */
struct auto_updater {
    const char *description; /* its name and what it does; NULL ends the list */
    bool (*is_enabled)(const struct host *host);
    bool affects_only_containers;
    const char *disable_command; /* for the operator to type */
    const char *alternative;     /* how the same is done in a turn */
};

extern const struct auto_updater auto_updaters[];

/* Returns whether needrestart restarts this unit after updates. Writes the unit's name without
 * instance and suffix to `stem`, for a rule that exempts it. */
bool auto_updates_needrestart_applies(const struct host *host, const char *unit,
                                      char stem[HOST_WORD_MAX]);

/* Returns whether RuntimeMaxSec= stops the unit, and writes that time to `after`. */
bool auto_updates_find_runtime_limit(const struct host *host, const char *name,
                                     char after[HOST_WORD_MAX]);

#endif
