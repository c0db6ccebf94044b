/* Checks that the hooks and commands in the settings can be started, before a validator leaves the set to run them. */
#ifndef STAGGER_NODE_RUNTIME_HOOK_CHECK_H
#define STAGGER_NODE_RUNTIME_HOOK_CHECK_H

#include "node/settings/settings.h"
#include "proto/base/fault.h"

/* Checks that a setting's command exists, and does not use `sudo` in a service that cannot gain privileges. The fault names the setting.
 * A setting that is unset or cannot be split into words passes. */
MUST_CHECK bool order_good(const struct settings *settings, enum setting setting,
                           struct fault *fault);

/* Checks that each hook can be split into words. */
MUST_CHECK bool hooks_readable(const struct settings *settings, struct fault *fault);

/* Applies order_good() to all that a turn runs: the hooks and the driver's commands. */
MUST_CHECK bool orders_good(const struct settings *settings, struct fault *fault);

#endif
