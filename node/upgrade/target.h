/* Whether a turn may install a version: the chain's plans keep some for later, and leave others behind. */
#ifndef STAGGER_NODE_UPGRADE_TARGET_H
#define STAGGER_NODE_UPGRADE_TARGET_H

#include "node/state/state.h"

/* Returns whether it is too early to install `target` in a turn, because an upgrade of the chain
 * comes first. Writes the reason to `text`. */
MUST_CHECK bool target_is_early(const struct agent *agent, const char *target, char *text,
                                size_t size);

/* Whether the chain has left this version behind in an upgrade, and what to type instead. */
MUST_CHECK bool target_is_past(const struct agent *agent, const char *target, char *text,
                               size_t size);

/* Installs `target` at once, as at the height of a plan, if the node's own settings have halted
 * it for an agreed release. That needs no turn and has no rollback. Returns false if it does not
 * apply. */
MUST_CHECK bool target_install(struct agent *agent, const char *target);

#endif
