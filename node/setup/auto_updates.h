/* Detects automatic maintenance that takes a node down without waiting for its turn, and so on all
 * hosts of a network in the same night. */
#ifndef STAGGER_NODE_SETUP_AUTO_UPDATES_H
#define STAGGER_NODE_SETUP_AUTO_UPDATES_H

#include "node/setup/host.h"

struct upkeep {
    const char *who; /* and what it does; NULL ends the list */
    bool (*works)(const struct host *host);
    bool containers;     /* matters to those alone */
    const char *against; /* what is to be typed */
    const char *instead; /* and how it is done in a turn */
};

extern const struct upkeep upkeep_list[];

/* Returns whether needrestart restarts this unit after updates. `stem` gets the name for a rule
 * against that. */
bool upkeep_restarts(const struct host *host, const char *unit, char stem[HOST_WORD_MAX]);

/* Returns the number of the first line of a crontab or cron script that reboots the host or
 * restarts the node, and writes its file; 0 if there is none. `node` can be NULL. */
uint32_t upkeep_cron(const struct host *host, const struct host_node *node,
                     char file[HOST_PATH_MAX]);

/* Returns whether an enabled systemd timer reboots the host or restarts the node, and writes its
 * name. */
bool upkeep_timer(const struct host *host, const struct host_node *node, char timer[HOST_WORD_MAX]);

/* Returns whether RuntimeMaxSec= stops the unit, and writes that time to `after`. */
bool upkeep_ends(const struct host *host, const char *name, char after[HOST_WORD_MAX]);

#endif
