/* An upgrade with a halt, as those see it who show it or speak for it: stand/concern_upgrade.c, agent/page.c and agent/peers.c. Everybody
 * else asks the agent (parts/parts.h): does the chain make blocks (follow.halted), is the node ours to change (node.holder), is there
 * anything left to do (life.rests). */
#ifndef STAGGER_NODE_UPGRADE_HALT_H
#define STAGGER_NODE_UPGRADE_HALT_H

#include "node/parts/parts.h"
#include "proto/gossip/statement.h"

/* Pointers hold until the loop goes on. */
struct halt_told {
    /* NULL: there is none, or our node has just started and asks where the chain stands. */
    const struct ladder *ladder;
    const char *name;
    struct ladder_rung attempt;
    bool stops;               /* it makes no blocks, or no more */
    struct shell_line remedy; /* for what it waits for */
    const struct roll *roll;
    const struct journal_voter *voters; /* whose voices they are */
    uint32_t self;                      /* among them */
    struct statement statement;         /* for our record */
};

struct halt_told halt_told(const struct agent *agent);

#endif
