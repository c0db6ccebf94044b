/* Searches small upgrades exhaustively: every order in which hosts, nodes, gossip, clocks and liars
 * can act.
 *
 * The search is depth first over whole worlds (upgrade_world.h) and remembers a digest of each. Two
 * reductions keep it small:
 *
 *   symmetry       hosts differ in nothing but their number, so of all worlds that a renumbering makes equal one is looked at
 *   partial order  making data and starting a node touch nobody else, so they are done as soon as they are asked for; where
 *                  hosts may crash, they are actions as all others
 *
 * Every world is checked, and one in a few hundred is also played to its end without further
 * faults.
 */
#ifndef STAGGER_TESTS_UPGRADE_SEARCH_H
#define STAGGER_TESTS_UPGRADE_SEARCH_H

#include "tests/coord/upgrade_world.h"

struct small_world {
    const char *name;
    struct world_setup setup;
    uint32_t crashes, lies; /* upper limits */
    uint32_t attempts;      /* no host goes beyond this attempt */
    bool by_time;           /* the plan specifies a time */
    /* Starts where all report STALLED, no one has heard it, and the next block has its
     * signatures. */
    bool brink;
};

/* Returns whether the invariants hold in every world that `depth` actions can reach. */
bool search_world(const struct small_world *small, uint32_t depth);

#endif
