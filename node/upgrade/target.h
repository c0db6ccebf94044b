/* Decides whether a turn may install a version. The chain's plans reserve some versions for
 * later, and make others obsolete. */
#ifndef STAGGER_NODE_UPGRADE_TARGET_H
#define STAGGER_NODE_UPGRADE_TARGET_H

#include "node/state/state.h"

/* Returns whether it is too early to install `target` in a turn, because an upgrade of the chain
 * comes first. One that is still in its vote can be overruled. Writes the reason to `text`. */
MUST_CHECK bool target_is_early(const struct agent *agent, const char *target, bool is_forced,
                                char *text, size_t size);

/* Returns the name of an upgrade at a height that is being voted on, if the node runs its version
 * already; otherwise NULL. */
const char *target_find_vote_on_running_version(const struct agent *agent);

/* Returns whether an upgrade of the chain has replaced `target` for good. Writes the reason, and
 * what to run instead, to `text`. */
MUST_CHECK bool target_is_obsolete(const struct agent *agent, const char *target, char *text,
                                   size_t size);

/* Checks that the target that the driver has just accepted is of the node's era, and can take it
 * past an agreed height if it has halted there. */
MUST_CHECK bool target_check_fits(const struct agent *agent, const char *target,
                                  struct fault *fault);

/* Returns whether an upgrade at a height waits for a version that `stagger reboot --to` can name.
 * That needs no turn. */
bool target_is_awaited(const struct agent *agent);

/* Returns whether an upgrade at a height counts as failed for a request with --force: a step has
 * failed, or its version exits or does not answer, even if it might be migrating. */
bool target_has_upgrade_failed(const struct agent *agent);
/* Returns whether the request then puts an earlier version in the upgrade's place (`can-overrule`),
 * or takes that back. */
bool target_overrules(const struct agent *agent, const char *target, bool is_forced);
/* Returns whether either holds: the request names the version of an upgrade that awaits one, or
 * overrules it. */
bool target_is_for_upgrade(const struct agent *agent, const char *target, bool is_forced);

/* Returns whether `target` is the version of a plan that the nodes install in turns. */
bool target_is_rolling(const struct agent *agent, const char *target);

/* Returns whether a failed upgrade must be finished before a version whose file is yet to be put in
 * place, and writes the reason to `text`. */
bool target_is_file_blocked(const struct agent *agent, const char *target, char *text, size_t size);

/* Returns whether an upgrade awaits a version or is overruled, or halt-height or halt-time has
 * stopped the node for an agreed release. */
bool target_needs_no_turn(const struct agent *agent, const char *target, bool is_forced);
/* Has such a target installed at once, as an upgrade at the node's height. It has no rollback. */
MUST_CHECK bool target_install(struct agent *agent, const char *target, bool is_forced,
                               struct fault *fault);

#endif
