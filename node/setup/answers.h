/* Builds the new configuration from what is found on the host, the old configuration, and the
 * operator's options.
 *
 *     found  <  the configuration that is there  <  STAGGER_SECTION_KEY  <  --flag
 *
 * The old one's node settings count only for the same node: not if its unit, container or home is
 * missing, or a different node was chosen. The chain's id and kind are those that the node's RPC
 * tells.
 */
#ifndef STAGGER_NODE_SETUP_ANSWERS_H
#define STAGGER_NODE_SETUP_ANSWERS_H

#include "node/runtime/runtime.h"
#include "node/setup/host.h"
#include "node/setup/network.h"

struct answers {
    const struct host *host;       /* only answers_build_settings() needs it */
    const struct host_node *node;  /* NULL: none; the operator names an RPC alone */
    const struct network *network; /* as it was asked */
    const struct settings *before; /* NULL: there is no configuration */
    const struct settings *given;  /* environment and flags */
    /* where the agent has its files by default; dir may be NULL */
    const char *dir, *keys_dir, *passphrase_file;
    const char *key;     /* its name in the store */
    bool expects_no_key; /* the node is not a validator */
};

/* Returns whether the old configuration, which can be NULL, is for this node: it has the same unit,
 * container or home. One whose runtime.driver identifies no node always matches; one without a
 * driver does so only if it has an RPC and there is no node. */
bool answers_match_node(const struct settings *before, const struct host_node *node);

/* Returns the runtime driver that is to stop and start the node: the one on the command line, else
 * that of the old configuration for this node, else the one that fits how the node is run. */
const struct runtime_driver *answers_choose_driver(const struct answers *answers);

/* Returns the node's RPC URL from the command line, the old configuration or the discovered node,
 * or "". Sets *named in the first two cases. */
const char *answers_choose_rpc_url(const struct answers *answers, bool *named);

/* Returns new settings that merge the discovered node, the old configuration and the operator's
 * options; NULL with a fault. */
struct settings *answers_build_settings(const struct answers *answers, struct fault *fault);

#endif
