/* The old version of an upgrade with a halt exports the state of the halt, and runs again after a
 * return. It is the version that ran before the first attempt. The chain stays halted if its export
 * crashes or differs from the others', or if it makes no blocks in a return. So the operator can
 * then put a fixed build in its place. */
#ifndef STAGGER_NODE_UPGRADE_OLD_VERSION_H
#define STAGGER_NODE_UPGRADE_OLD_VERSION_H

#include "node/base/shell.h"
#include "node/state/state.h"

/* Writes the name by which the driver knows the old version. */
void old_version_get(const struct agent *agent, char before[RUNTIME_TARGET_MAX]);

/* Returns whether the old version fails in one of those ways, so that `version` can take its place. */
bool old_version_can_be_replaced(const struct agent *agent, const char *version);

/* Saves that `version` is the old version of this upgrade, and has the attempt repeated. */
MUST_CHECK bool old_version_replace(struct agent *agent, const char *version, struct fault *fault);

/* Returns whether the fixed build has come after a vote in the present return. The genesis then
 * keeps the release that it names, and sekaid refuses that of a different one. */
bool old_version_has_come_late(const struct agent *agent);

/* Returns the command that brings a fixed build, with a placeholder for that. */
struct shell_line old_version_make_command(const struct agent *agent);

#endif
