/* From what stands on the host, what stood in the configuration before, and what the operator says, to the new configuration.
 *
 *     found  <  the configuration that is there  <  STAGGER_SECTION_KEY  <  --flag
 *
 * What the old one says of the node counts as long as it speaks of the same one: a unit, container or home that is gone, or
 * another node that was chosen, is no answer. The chain's id and kind are those that the node's RPC tells.
 */
#ifndef STAGGER_NODE_SETUP_ANSWERS_H
#define STAGGER_NODE_SETUP_ANSWERS_H

#include "node/runtime/runtime.h"
#include "node/setup/host.h"
#include "node/setup/network.h"

struct answers {
    const struct host_node *node;  /* NULL: none; the operator names an RPC alone */
    const struct network *network; /* as it was asked */
    const struct settings *before; /* NULL: there is no configuration */
    const struct settings *given;  /* environment and flags */
    /* where the agent has its files unless somebody says otherwise; dir may be NULL */
    const char *dir, *keys_dir, *passphrase_file;
    const char *key; /* its name in the store */
};

/* Returns whether the old configuration is for this node. */
bool answers_are_of(const struct settings *before, const struct host_node *node);

/* Returns the driver that is to stop and start the node. */
const struct runtime_driver *answers_runtime(const struct answers *answers);

/* Returns the node's RPC URL, or "". Sets `named` if the operator has specified it. */
const char *answers_url(const struct answers *answers, bool *named);

/* Returns the new settings, or NULL with a fault. */
struct settings *answers_settings(const struct answers *answers, struct fault *fault);

#endif
