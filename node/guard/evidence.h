/* What shows whether this very node works, where the validator's signatures do not.
 *
 *     planned_halt.c    an idle chain has no next block to sign, so the latest one has to serve
 *     needed_upgrade.c  it has caught up to an upgrade's height, and has exited there
 *     new_chain.c       the node has begun a chain that the agent does not follow
 *     signing_errors.c  other nodes sign for the validator too (runtime.signs_on)
 *     estimate.c        its RPC gives no answer, so the agent might see no blocks */
#ifndef STAGGER_NODE_GUARD_EVIDENCE_H
#define STAGGER_NODE_GUARD_EVIDENCE_H

#include "node/state/state.h"

#define GUARD_SIGNATURE_PROVES_NOTHING                                                             \
    "with runtime.signs_on, the validator's signature does not prove that this node can sign"

/* --- planned_halt.c --- */

/* Asks the node which block it has executed, while a turn or a version on a chain that can idle
 * depends on that. Call it each second. */
void guard_poll_execution(struct agent *agent);
/* Returns whether the chain rests at a block that the node has not executed. This and the next two
 * are false in the halt for a plan or a halt-height. */
bool guard_lacks_latest_block(const struct agent *agent);
/* Returns whether the chain rests, and others have a block that the node has not even stored. */
bool guard_is_behind_resting_chain(const struct agent *agent);
/* Returns whether the node has logged a consensus failure, and others have got beyond it. */
bool guard_has_failed_alone(const struct agent *agent);
/* Returns whether the node keeps exiting, has logged a failure, lacks its signer or lacks the
 * latest block. Signatures from before that can still be the latest ones. */
bool guard_shows_failure(const struct agent *agent);

/* --- needed_upgrade.c --- */

/* Updates needed.height, which is set if the node's latest run has logged that it needs the upgrade
 * in upgrade-info.json, and that is not cancelled, skipped or past. Call it each second. */
void guard_poll_needed_upgrade(struct agent *agent);
/* Discards what the node has logged, as the agent is about to start it again or to change it. */
void guard_forget_needed_upgrade(struct agent *agent);
/* Returns whether there is an upgrade-info.json, so that an exit might be for an upgrade. */
bool guard_might_need_upgrade(const struct agent *agent);

/* These three follow a search of the node's log: its beginning, each line, and its end. The last
 * returns whether the next search has to begin after this one, so that no line counts twice. */
void guard_begin_upgrade_search(struct agent *agent);
void guard_take_upgrade_news(struct agent *agent, const struct node_line *line);
bool guard_end_upgrade_search(struct agent *agent);

/* --- new_chain.c --- */

/* Notes the chain id of the genesis in the node's home. Call it before an installation, so that a
 * version which replaces the genesis by itself is not excused. */
void guard_note_genesis(struct agent *agent);
/* Returns whether the version on trial was installed for a different chain from the agent's. */
bool guard_was_genesis_replaced(const struct agent *agent);
/* Returns whether the node runs on that chain. The agent's blocks say nothing about it then. */
bool guard_is_on_new_chain(const struct agent *agent);

/* --- signing_errors.c --- */

/* Counts the signing errors in the log of a node that shares its signer. Call it each second. */
void guard_poll_signing_errors(struct agent *agent);
/* Returns the latest of them if the node logs one at every block, or else NULL. */
const char *guard_find_signing_error(const struct agent *agent);

/* --- estimate.c --- */

/* Returns whether the agent has just started, or it or its host has just stood still. The time that
 * has passed proves nothing until the sources have been asked, and have had time to answer. */
bool guard_awaits_sources(const struct agent *agent);
/* Returns whether the version on trial was installed during a halt, shows no failure, and no one is
 * seen beyond that halt. The lack of blocks does not count against it then. */
bool guard_trial_awaits_chain(const struct agent *agent);
/* Returns whether, in addition, a node answers that would show the end of that halt. Without one,
 * missed blocks are estimated by the clock, since the chain might have continued. */
bool guard_sees_halt_continue(const struct agent *agent);
/* Returns how many blocks the chain has produced since `since` that the agent has not seen. It is
 * an estimate unless other nodes report their height. */
uint64_t guard_count_unseen_blocks(const struct agent *agent, struct instant since);

/* Passes the node's signing state to the vitals. Call it each second, after that was read. */
void guard_report_signing_state(struct agent *agent);
/* Returns whether it has risen since the node's start, at any pace. A migration is over then. */
bool guard_has_signed_since_start(const struct agent *agent);
/* Returns how many of the trial's unseen blocks count as missed: all but those during which the
 * signing state has kept the chain's pace. */
uint64_t guard_count_unseen_misses(const struct agent *agent);
/* Returns whether the blocks that the agent has read show that the version on trial has used up its
 * budget, and that the validator has missed the latest of them. No estimate counts. */
bool guard_do_blocks_exceed_budget(const struct agent *agent);

#endif
