/* What shows whether this very node works, where the validator's signatures do not.
 *
 *     execution.c       an idle chain has no next block to sign, so the latest one has to serve
 *     needed_upgrade.c  it has caught up to an upgrade's height, and has exited there
 *     new_chain.c       the node has begun a chain that the agent does not follow
 *     signing_errors.c  other nodes sign for the validator too (runtime.signs_on)
 *     silence.c         its RPC gives no answer, so the agent might see no blocks */
#ifndef STAGGER_NODE_GUARD_EVIDENCE_H
#define STAGGER_NODE_GUARD_EVIDENCE_H

#include "node/state/state.h"

#define GUARD_SIGNATURE_PROVES_NOTHING                                                             \
    "with runtime.signs_on, the validator's signature does not prove that this node can sign"

/* --- execution.c --- */

/* Asks the node which block it has executed, while a turn or a version on a chain that can idle
 * depends on that. Call it each second. */
void guard_poll_execution(struct agent *agent);
/* Returns the latest block that the node has executed. Its /status also shows one that it has only
 * stored, and serves if the node does not tell more. */
uint64_t guard_find_executed_height(const struct agent *agent);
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

/* --- silence.c --- */

/* Notes which process the node is. Call it when the node begins to answer. */
void guard_note_answering_process(struct agent *agent);
/* Returns whether a node that has answered has exited since, for a driver that does not see exits
 * by itself. If the node's process was seen, that alone decides. Otherwise its port has to be
 * closed, and a timeout is no exit. */
bool guard_shows_exit(const struct agent *agent);

/* Follows the height of the node's signing state. Call it each second, after that was read. */
void guard_follow_signing_state(struct agent *agent);
/* Returns whether that state keeps the chain's pace (coord/signing_pace.h). One that rises more
 * slowly excuses nothing. */
bool guard_is_signing_state_rising(const struct agent *agent);
/* Returns whether that state is behind, and has just come closer to the chain. */
bool guard_is_signing_state_gaining(const struct agent *agent);
/* Returns whether it has risen since the node's start, at any pace. A migration is over then. */
bool guard_has_signed_since_start(const struct agent *agent);
/* Returns how many of the trial's unseen blocks count as missed: all but those during which the
 * signing state has kept the chain's pace. */
uint64_t guard_count_unseen_misses(const struct agent *agent);
/* Returns whether the blocks that the agent has read show that the version on trial has used up its
 * budget, and that the validator has missed the latest of them. No estimate counts. */
bool guard_do_blocks_exceed_budget(const struct agent *agent);

#endif
