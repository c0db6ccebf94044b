/* Finds what keeps a host from being ready for an upgrade although it has a binary that runs. That
 * changes what is shown and sent. The switch still happens, and the ladder's state is unchanged. */
#ifndef STAGGER_NODE_UPGRADE_HINDRANCE_H
#define STAGGER_NODE_UPGRADE_HINDRANCE_H

#include <stdbool.h>

#define HINDRANCE_OWN_SIGNATURE                                                                    \
    "double_sign_check_height would make the new version exit: set it to 0 in the node's "         \
    "config.toml, which needs no restart, and set it again after the upgrade"

struct agent;
struct upgrade_report;

/* Adds each hindrance to `text` of an upgrade that is still to come, and to `needs`; or to
 * `warning` if it proves nothing. */
void hindrance_add_to_report(const struct agent *agent, struct upgrade_report *upgrade);

/* Returns whether one of those that go to `needs` applies to KIRA's scheduled halt. It reads the
 * node's settings. */
bool hindrance_applies_to_halt(const struct agent *agent);

#endif
