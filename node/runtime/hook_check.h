/* Checks that the hooks and commands in the settings can be started, before a validator leaves the set to run them. */
#ifndef STAGGER_NODE_RUNTIME_HOOK_CHECK_H
#define STAGGER_NODE_RUNTIME_HOOK_CHECK_H

#include "node/settings/settings.h"
#include "proto/base/fault.h"

/* Checks that a setting's command exists, and does not use `sudo` in a service that cannot gain privileges. The fault names the setting.
 * A setting that is unset or cannot be split into words passes. */
MUST_CHECK bool hook_check_command(const struct settings *settings, enum setting setting,
                                   struct fault *fault);

/* Checks that each hook can be split into words. */
MUST_CHECK bool hook_check_syntax(const struct settings *settings, struct fault *fault);

/* Checks that all hooks and all commands of the driver can be started, with
 * hook_check_command(). */
MUST_CHECK bool hook_check_all_commands(const struct settings *settings, struct fault *fault);

#endif
