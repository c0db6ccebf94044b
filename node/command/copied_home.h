/* Detects a node's home that was copied to this host with its key while the original node keeps
 * signing. If it were started here too, it would sign each height a second time, and the validator
 * would lose its stake. */
#ifndef STAGGER_NODE_COMMAND_COPIED_HOME_H
#define STAGGER_NODE_COMMAND_COPIED_HOME_H

#include "node/settings/settings.h"
#include "proto/base/fault.h"

/* Returns false if the other nodes (chain.others) show blocks that this key has signed on a
 * different host. The refusal stays until the operator removes its marker file, because the other
 * signer might only be restarting. Returns true if there is no way to tell. The check is made only
 * until HOME/stagger.pid shows that an agent of this host has run the node. */
MUST_CHECK bool copied_home_allows_start(const struct settings *settings, struct fault *fault);

#endif
