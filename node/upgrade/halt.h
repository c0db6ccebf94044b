/* An upgrade with a halt, as those see it who show it or speak for it: status/concern_upgrade.c, agent/page.c and agent/peers.c. Everybody
 * else asks the agent (state/state.h): does the chain make blocks (follow.halted), is the node ours to change (node.holder), is there
 * anything left to do (life.suspended). */
#ifndef STAGGER_NODE_UPGRADE_HALT_H
#define STAGGER_NODE_UPGRADE_HALT_H

#include "node/state/state.h"
#include "proto/gossip/statement.h"

/* A summary of the upgrade. Its pointers are valid until the event loop continues. */
struct halt_told {
    /* NULL: there is none, or our node has just started and asks where the chain stands. */
    const struct ladder *ladder;
    const char *name;
    struct ladder_rung attempt;
    bool stops;               /* it makes no blocks, or no more */
    struct shell_line remedy; /* for what it waits for */
    const struct roll *roll;
    const struct journal_voter *voters; /* the validators that `roll` counts */
    uint32_t self;                      /* this validator's index in `voters` */
    struct statement statement;         /* for our record */
};

/* Returns the summary of the upgrade with a halt; its `ladder` is NULL if there is none. */
struct halt_told halt_told(const struct agent *agent);

#endif
