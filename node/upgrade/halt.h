/* Summarizes an upgrade with a halt for the files that show or announce it:
 * status/concern_upgrade.c, agent/page.c and agent/peers.c. All others ask the agent's state
 * (state/state.h) whether the chain has halted (follow.halted), and whether the agent is suspended
 * (instance.suspended). */
#ifndef STAGGER_NODE_UPGRADE_HALT_H
#define STAGGER_NODE_UPGRADE_HALT_H

#include "node/state/state.h"
#include "proto/gossip/statement.h"

#define HALT_FAILURE_MAX 400

/* A summary of the upgrade. Its pointers are valid until the event loop continues. */
struct halt_summary {
    /* NULL: there is none, or the agent has just started and asks where the chain is. */
    const struct ladder *ladder;
    const char *name;
    struct ladder_rung attempt;
    bool is_past_return;            /* it makes no blocks, and it is too late to abandon it */
    bool lacks_settings;            /* the new version runs, and a return could not restore them */
    struct ladder_say wait;         /* what it waits for */
    char failure[HALT_FAILURE_MAX]; /* the latest error of this host's build or node, or "" */
    const struct roll *roll;
    const struct journal_voter *voters; /* the validators that `roll` counts */
    uint32_t self;                      /* this validator's index in `voters` */
    struct statement statement;         /* for this agent's gossip record */
};

/* Returns the summary of the upgrade with a halt; its `ladder` is NULL if there is none. */
struct halt_summary halt_summarize(const struct agent *agent);

struct halt;

/* Tells the state machine that the attempt's node has exited, or could not be started. A missing
 * binary is no exit of the version. */
void halt_steps_report_exit(struct halt *halt);

#endif
