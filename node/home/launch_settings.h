/* Adapts the node's settings to a start from a genesis, as in a fork and in a return.
 *
 * Two settings do no harm while the node has the data of its chain, so they are often left in
 * place. On the empty data of a new genesis, each makes the node exit:
 *
 *     [statesync] enable = true     the node looks for a snapshot of the old chain
 *     chain-id = "OLD"              the application refuses a genesis with a different id
 *
 * All other settings stay the operator's. */
#ifndef STAGGER_NODE_HOME_LAUNCH_SETTINGS_H
#define STAGGER_NODE_HOME_LAUNCH_SETTINGS_H

#include "proto/base/fault.h"

/* Changes these settings in the node's files, for a genesis with this chain id. Writes what it has
 * changed to `changes`, or "". */
MUST_CHECK bool launch_settings_adapt(const char *home, const char *chain_id,
                                      char changes[FAULT_MAX], struct fault *fault);

/* Checks that launch_settings_adapt() would be enough: it can write the files that it has to
 * change, and no flag or variable overrules them. The fault has the remedy. */
MUST_CHECK bool launch_settings_check(const char *home, const char *chain_id, struct fault *fault);

#endif
