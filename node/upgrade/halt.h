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
    bool stops;               /* it makes no blocks, or no more */
    bool is_past_return;      /* that has happened too late to abandon the attempt */
    bool lacks_settings;      /* the new version runs, and a return could not restore them */
    struct shell_line remedy; /* for what it waits for */
    const struct roll *roll;
    const struct journal_voter *voters; /* the validators that `roll` counts */
    uint32_t self;                      /* this validator's index in `voters` */
    struct statement statement;         /* for this agent's gossip record */
};

/* Returns the summary of the upgrade with a halt; its `ladder` is NULL if there is none. */
struct halt_summary halt_summarize(const struct agent *agent);

/* Writes why the attempt has last failed on this host: the error of its build, or that of its node.
 * Writes "" if it has not failed since its latest block. Returns `text`. */
const char *halt_describe_failure(const struct agent *agent, char text[HALT_FAILURE_MAX]);

/* Returns whether the attempt's genesis cannot be built, so that `version` can replace the old
 * version, from whose export it is made. */
bool halt_takes_old_version(const struct agent *agent, const char *version);
/* Saves that `version` exports the state of this halt, and runs after a return. Has the attempt
 * built again. */
MUST_CHECK bool halt_replace_old_version(struct agent *agent, const char *version,
                                         struct fault *fault);
/* Writes the advice on how to bring such a version, in a clause that begins with "; ", or "" if
 * none would be taken. Returns `text`. */
const char *halt_advise_old_version(const struct agent *agent, char text[FAULT_MAX]);

#endif
