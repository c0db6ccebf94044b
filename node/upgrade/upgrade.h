/* Carries out what an upgrade plan requires of this validator's node. There are three methods,
 * and one state:
 *
 *     the plan specifies                 the chain    who acts                     file
 *     a height (DCL, Cosmos SDK)         halts there  each node, as cosmovisor     at_height.c
 *     a time, instate and skip_handler   continues    each node in its turn        rolling.c
 *     a time                             halts after  all together, with rollback  halt.c
 *
 *     chain, view, node --> upgrade_poll() -----------+             +--> agent->callbacks: steps of
 *     other agents -------> upgrade_on_gossip() ------+--> state ---+    the node, a turn, gossip
 *     the operator -------> upgrade_command() --------+             +--> the journal, the history
 *     steps that ended ---> upgrade_end_change() -----+             +--> report_collect(): all outputs
 *
 * What the methods share exists once: classifying the plan (plan.c), finding, downloading and
 * testing its binary (next_binary.c), detecting the halt (ladder_stands()), the status
 * (report.c), and the outcome (verdict.c).
 *
 * They ask the owner of the node for what they need (steps.h). All that must be known again after a
 * crash is in the journal, or in the node's own tree and data. */
#ifndef STAGGER_NODE_UPGRADE_H
#define STAGGER_NODE_UPGRADE_H

#include <jansson.h>

#include "node/state/state.h"

enum upgrade_mode { UPGRADE_ASK, UPGRADE_AUTO, UPGRADE_OFF }; /* upgrade.mode */

/* Creates the agent's state for upgrades, and starts none. Fails with a fault if a setting is
 * wrong. */
MUST_CHECK bool upgrade_create(struct agent *agent, struct fault *fault);
void upgrade_destroy(struct agent *agent);

/* Restores the upgrades that were in progress before the agent restarted, from the journal and the
 * history. The journal must be open. */
void upgrade_restore_state(struct agent *agent);

/* Does the periodic work of all kinds of upgrade. Call it each second, and when the chain has
 * reported its plan. */
void upgrade_poll(struct agent *agent);
/* Looks for the next upgrade's image now, if that is missing. Returns whether it is being looked for. */
bool upgrade_look_for_image(struct agent *agent);

/* Takes note that a step of a turn has succeeded, before the core begins the next one. After a
 * stop, this can cancel the turn: a plan's version is installed only while that plan is known to
 * stand. */
void upgrade_note_turn_step(struct agent *agent, enum coord_step_kind step);

/* Handles new records from the other agents. `first` means that gossip has just begun. */
void upgrade_on_gossip(struct agent *agent, bool first);

/* Writes how far this host is with the latest rolling plan into this agent's record. */
void upgrade_write_record(const struct agent *agent, struct record *record);

/* Runs the operator's command "go", "retry", "trust" or "give-up", or the request
 * "repeat-rehearsal" of `stagger upgrade rehearse`, and returns the answer. "repeat-test" has the
 * next poll test an image again that was missing or unfit. */
json_t *upgrade_command(struct agent *agent, const char *word);
/* Returns the JSON refusal for the command `word` ("go", "retry", "trust" or "give-up"), or NULL if
 * it is allowed. "turn" stands for any command that needs a turn, which only a halt prevents,
 * "patch" for such a command with a version,
 * and "restart" for a restart without one, which is refused until the new version is in place. */
json_t *upgrade_refusal(const struct agent *agent, const char *word);

/* Returns whether the chain has reported that no upgrade comes, and none is in progress. */
bool upgrade_is_idle(const struct agent *agent);
/* Returns whether the node is still to be started once more after an upgrade that is final, so that
 * it accepts transactions again. */
bool upgrade_is_reopening(const struct agent *agent);
/* Sets own->by_upgrade if the chain has paused this validator for not voting yes on the latest
 * upgrade. Sets own->upgraded if it is paused and needs no new version: that upgrade is a rolling
 * one, its node runs it, or the network has rolled it back. */
void upgrade_explain_pause(const struct agent *agent, struct coord_self *own);

struct upgrade_report;

/* Adds the keys `sha256` and `image_id` of the version that is ready for the report's upgrade to
 * `object`, unless that is JSON's null. */
void upgrade_add_checksums(const struct agent *agent, const struct upgrade_report *report,
                           json_t *object);

#endif
