/* Whatever a plan wants of this validator's node. Three ways, and one state:
 *
 *     the plan names                        the chain             who acts                    file
 *     a height (DCL, Cosmos SDK)            stands at it          each node, as cosmovisor    alone.c
 *     a time, instate and skip_handler      goes on               a turn for each             rolling.c
 *     a time                                stands behind it      all together, and back      halt.c
 *
 *     chain, view, node --> upgrade_look(), upgrade_heard() --+               +--> agent->ways: steps of the node, a turn, our record
 *     the operator's word --> upgrade_command() --------------+--> one state -+--> the journal, the history
 *     steps that ended -----> upgrade_ended() ----------------+               +--> upgrade_json(): status, page, metrics, messages
 *
 * What they share is here once: which plan it is and who acts (plan.c), its program found, fetched and tried (next.c), whether
 * the chain stands for it (ladder_stands()), what people are told (told.c), what became of it (verdict.c).
 *
 * The node is the upgrade's while node.holder says so. All that must be known again after a crash stands in the journal, or in the
 * node's own tree and data.
 */
#ifndef STAGGER_NODE_UPGRADE_H
#define STAGGER_NODE_UPGRADE_H

#include <jansson.h>

#include "node/parts/parts.h"

enum upgrade_mode { UPGRADE_ASK, UPGRADE_AUTO, UPGRADE_OFF }; /* upgrade.mode */

/* Starts nothing. False with a fault: a setting is wrong. */
MUST_CHECK bool upgrade_create(struct agent *agent, struct fault *fault);
void upgrade_destroy(struct agent *agent);

/* The journal is open: what an earlier run left. */
void upgrade_found(struct agent *agent);

/* Each second, and when the chain has told its plan. */
void upgrade_look(struct agent *agent);

/* The other agents have said something. first: gossip has just begun. */
void upgrade_heard(struct agent *agent, bool first);

/* A step of our node has ended (late: for want of a journal that can be written, and it is asked for again); STEP_NONE: the node has
 * ended by itself. */
void upgrade_ended(struct agent *agent, enum coord_step_kind step, bool ok, bool late,
                   const char *text);

/* "go", "retry", "trust", "give-up"; the answer to the operator. */
json_t *upgrade_command(struct agent *agent, const char *word);
/* What stands against such a word, or NULL. "turn" is any command for a turn: NULL unless a halt leaves it none. */
json_t *upgrade_refusal(const struct agent *agent, const char *word);

/* The chain has told that none comes, and none is in progress. */
bool upgrade_is_idle(const struct agent *agent);
/* To what the chain says of a paused validator: whether it was paused at an upgrade, and whether its node runs that one. */
void upgrade_explain(const struct agent *agent, struct coord_self *own);
/* As `status` has it; null without one. */
json_t *upgrade_json(const struct agent *agent);

#endif
