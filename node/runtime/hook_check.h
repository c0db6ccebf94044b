/* Checks that the hooks and commands in the settings can be started, before a validator leaves the
 * set to run them. */
#ifndef STAGGER_NODE_RUNTIME_HOOK_CHECK_H
#define STAGGER_NODE_RUNTIME_HOOK_CHECK_H

#include "node/settings/settings.h"
#include "proto/base/fault.h"

/* Checks that a setting's command exists, and is not certain to need `sudo` in a service that
 * cannot gain privileges. The fault names the setting. A setting that is unset or cannot be split
 * into words passes. */
MUST_CHECK bool hook_check_command(const struct settings *settings, enum setting setting,
                                   struct fault *fault);

/* Returns whether the command might use `sudo` in such a service, and then writes a note about
 * it. */
bool hook_check_has_doubt(const struct settings *settings, enum setting setting,
                          struct fault *doubt);

/* Checks that each hook can be split into words. */
MUST_CHECK bool hook_check_syntax(const struct settings *settings, struct fault *fault);

/* Checks the hooks and the driver's commands that a turn runs, as hook_check_command() does. A
 * program need not exist yet if the turn can install it first: by an earlier hook or reinit
 * command, or as part of the version that becomes `current`. */
MUST_CHECK bool hook_check_all_commands(const struct settings *settings, struct fault *fault);

#endif
