/* The subcommands of `stagger upgrade`, and what they share. */
#ifndef STAGGER_NODE_COMMAND_UPGRADE_H
#define STAGGER_NODE_COMMAND_UPGRADE_H

#include <jansson.h>

#include "node/command/commands.h"

extern const struct command upgrade_give_up, upgrade_go, upgrade_history, upgrade_prepare,
    upgrade_rehearse, upgrade_retry, upgrade_run, upgrade_status, upgrade_step, upgrade_trust;

/* --- upgrade_observer.c: an upgrade's status without an agent --- */

/* Queries all the nodes at once, and then the one with the latest block for the upgrade's status.
 * The settings give the kind of chain and the timeout. Returns a new object in the format of the
 * agent's status, as far as nodes know it; its `ok` is false if no node answers. Returns NULL with
 * a fault if a URL is not valid. */
json_t *upgrade_query_nodes(const struct settings *settings, const char *const *urls,
                            uint32_t count, struct fault *fault);

#endif
