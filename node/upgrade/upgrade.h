/* Whatever a plan wants of this validator's node. Three ways, and one state:
 *
 *     the plan names                        the chain             who acts                    file
 *     a height (DCL, Cosmos SDK)            stands at it          each node, as cosmovisor    at_height.c
 *     a time, instate and skip_handler      goes on               a turn for each             rolling.c
 *     a time                                stands behind it      all together, and back      halt.c
 *
 *     chain, view, node --> upgrade_look(), upgrade_heard() --+               +--> agent->callbacks: steps of the node, a turn, our record
 *     the operator's word --> upgrade_command() --------------+--> one state -+--> the journal, the history
 *     steps that ended -----> upgrade_ended() ----------------+               +--> upgrade_json(): status, page, metrics, messages
 *
 * What they share is here once: which plan it is and who acts (plan.c), its program found, fetched and tried (next_binary.c), whether
 * the chain stands for it (ladder_stands()), what people are told (report.c), what became of it (verdict.c).
 *
 * The node is the upgrade's while node.holder says so. All that must be known again after a crash stands in the journal, or in the
 * node's own tree and data.
 */
#ifndef STAGGER_NODE_UPGRADE_H
#define STAGGER_NODE_UPGRADE_H

#include <jansson.h>

#include "node/state/state.h"

enum upgrade_mode { UPGRADE_ASK, UPGRADE_AUTO, UPGRADE_OFF }; /* upgrade.mode */

/* Starts nothing. False with a fault: a setting is wrong. */
MUST_CHECK bool upgrade_create(struct agent *agent, struct fault *fault);
void upgrade_destroy(struct agent *agent);

/* Restores what an earlier run has left. The journal must be open. */
void upgrade_found(struct agent *agent);

/* Does the periodic work of all kinds of upgrade. Call it each second, and when the chain has
 * reported its plan. */
void upgrade_look(struct agent *agent);

/* Handles new records from the other agents. `first` means that gossip has just begun. */
void upgrade_heard(struct agent *agent, bool first);

/* Handles the end of a step of the node; STEP_NONE means that the node has exited by itself.
 * With `late`, the step ended because the journal cannot be written, and is requested again. */
void upgrade_ended(struct agent *agent, enum coord_step_kind step, bool ok, bool late,
                   const char *text);

/* Runs the operator's command "go", "retry", "trust" or "give-up", and returns the answer. */
json_t *upgrade_command(struct agent *agent, const char *word);
/* Returns the refusal for such a command, or NULL if it is allowed. "turn" stands for any
 * command that needs a turn, which only a halt prevents. */
json_t *upgrade_refusal(const struct agent *agent, const char *word);

/* Returns whether the chain has reported that no upgrade comes, and none is in progress. */
bool upgrade_is_idle(const struct agent *agent);
/* Sets in `own` whether the validator was paused by an upgrade, and whether its node runs that
 * upgrade. */
void upgrade_explain(const struct agent *agent, struct coord_self *own);
/* Returns the upgrade as `status` shows it, or JSON null if there is none. */
json_t *upgrade_json(const struct agent *agent);

#endif
