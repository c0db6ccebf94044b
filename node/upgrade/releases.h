/* Finds the release that counts for KIRA's fork. The genesis names the release of the binary that
 * has built it, so hosts with different ones never make blocks together. Different builds of one
 * release do. This only informs: the ladder compares the geneses themselves. */
#ifndef STAGGER_NODE_UPGRADE_RELEASES_H
#define STAGGER_NODE_UPGRADE_RELEASES_H

#include "coord/diagnosis.h"
#include "node/state/state.h"
#include "proto/gossip/host_note.h"

/* Compares the releases that the hosts report. Call it each second. */
void releases_poll(struct agent *agent);

/* Returns the release that counts, or "" if no two differ. */
const char *releases_get_leading(const struct agent *agent);
/* Returns whether the plan names this release, as its own name or as its binary's version. */
bool releases_is_of_plan(const struct agent *agent, const char *release);

/* Writes why this host's binary does not count, and returns whether that is so. */
bool releases_explain_own(const struct agent *agent, char text[FAULT_MAX]);

/* Compares this host's release with the others' in a halt: the plan's leads, or else that with most
 * power. If this host does not know its release, as in a switch, each binary counts as one. */
enum halt_release releases_compare_own(const struct agent *agent);

#endif
