/* Runs the operator's script and the new binary's `pre-upgrade` before a planned upgrade, as
 * cosmovisor does:
 *
 *     backup --> HOME/cosmovisor/$COSMOVISOR_CUSTOM_PREUPGRADE NAME HEIGHT      in HOME, when it is set
 *            --> NEW_PROGRAM pre-upgrade                                        --> `current` leads to the new program
 *
 * Any status of the script other than 0 fails the upgrade. For `pre-upgrade`, 30 fails it, and 31
 * asks for a retry, up to $DAEMON_PREUPGRADE_MAX_RETRIES times; 1 means that there is no such
 * command. 126 and 127 mean that the binary could not be loaded, which fails the upgrade too. Any
 * other status is success.
 *
 * A binary that starts a node whatever its arguments are would never exit here. So if `pre-upgrade`
 * is slow, the binary is also run with `version`. If that fails, it has no commands: it is stopped,
 * and the upgrade continues. If the agent dies first, the binary ends with it, and the next agent
 * starts the node itself.
 *
 * DCL's script notes in HOME/cosmovisor/upgrade.info that an upgrade is running, and refuses the
 * next one while that note exists. DCL's wrapper around cosmovisor clears the note after the
 * upgrade, and undoes the upgrade if it finds the note at its own start. The agent replaces that
 * wrapper and undoes nothing. So it clears the note as soon as the script has ended, and when it
 * takes over a home: neither the next upgrade nor a later cosmovisor can then act on it.
 *
 * cosmovisor changes `current` before `pre-upgrade`. Here that is the last step, so that after a
 * crash in between both run again instead of neither. The binary gets its own libraries by
 * node/base/version_env.h. Only if it still cannot be loaded is it lent `current` for a second run.
 * A script that a dead agent has left running is waited for first, as with hooks. */
#ifndef STAGGER_NODE_DRIVER_PREUPGRADE_H
#define STAGGER_NODE_DRIVER_PREUPGRADE_H

#include <czmq.h>

#include "node/home/cosmovisor.h"

struct preupgrade_config {
    zloop_t *loop; /* borrowed, as are settings and tree */
    const struct settings *settings;
    const struct cosmovisor *tree;
    const char *version;
    bool plain;      /* it is known to have no command `pre-upgrade` */
    const char *dir; /* the agent's, for what they print */
    /* how long `pre-upgrade` can take before the binary is probed with `version` */
    int64_t doubt_ms;
    void *owner;
    void (*line)(void *owner, const char *text);
    /* Is called after the run has been freed. `text` says what went wrong. */
    void (*done)(void *owner, bool ok, const char *text);
};

/* Returns whether anything has to run before `version` is installed: data/upgrade-info.json
 * specifies it, it is not current yet, and there is an operator's script or `plain` is false.
 * `plain` means that the binary is known to lack `pre-upgrade`. */
bool preupgrade_is_due(const struct cosmovisor *tree, const char *version, bool plain);

/* Checks that $COSMOVISOR_CUSTOM_PREUPGRADE, if set, can be run, and that
 * $DAEMON_PREUPGRADE_MAX_RETRIES is a whole number. With a script, it also checks that DCL's
 * UPGRADE_IS_RUNNING=1 can be cleared, since the script would refuse this upgrade otherwise. */
MUST_CHECK bool preupgrade_check(const struct cosmovisor *tree, struct fault *fault);

/* Clears UPGRADE_IS_RUNNING=1 in HOME/cosmovisor/upgrade.info, which DCL's script sets. */
void preupgrade_clear_running_flag(const struct cosmovisor *tree);

struct preupgrade;
/* Starts the operator's script, if any, and after it `NEW_BINARY pre-upgrade`. Returns NULL with a
 * fault. done() is never called from within this call. */
struct preupgrade *preupgrade_run(const struct preupgrade_config *config, struct fault *fault);

/* Cancels the script or `pre-upgrade`, clears DCL's UPGRADE_IS_RUNNING=1, and frees `run`. done()
 * is not called. */
void preupgrade_stop(struct preupgrade **run);

#endif
