/* The guard keeps a version, a command or a crash from costing the validator its place. It gathers the facts for the two pure functions
 * that decide, and keeps what has to outlast the agent.
 *
 *     progress.c   does the chain move, and the node with it?     --+
 *     cause.c      why is the node stuck?                         --+--> trial.c     verdict_judge()   coord/verdict.h
 *     budget.c     which blocks has the change cost?              --+
 *     signing.c    what has the validator signed last?            -----> start.c     start_decide()    coord/start.h
 *
 * Its state is agent->guard (node/state/guard_state.h), and its files in agent.dir are trial.json, signing-state.json and failure.json.
 */
#ifndef STAGGER_NODE_GUARD_GUARD_H
#define STAGGER_NODE_GUARD_GUARD_H

#include "node/state/state.h"

/* --- guard.c --- */

/* Reads the files. Call this before the runtime is created. */
void guard_open(struct agent *agent);
void guard_close(struct agent *agent);
void guard_look(struct agent *agent); /* each second */

/* --- progress.c --- */

void guard_look_at_progress(struct agent *agent);
enum verdict_chain guard_judge_chain(const struct agent *agent);

/* Returns the best height that is known of the chain. It can rest on the unsigned word of the node's peers. */
uint64_t guard_chain_height(const struct agent *agent);

/* Returns whether the chain is known to continue while the node stays at its height. */
bool guard_is_left_behind(const struct agent *agent);

/* Returns whether the node's height has risen within the time of a few blocks. */
bool guard_is_node_rising(const struct agent *agent);

/* Returns whether the node has shown no new block for longer than a slow round takes. */
bool guard_is_node_still(const struct agent *agent);

/* Returns how many blocks the chain has made since `since` that the agent has not seen; an estimate unless the peers tell. */
uint64_t guard_count_unseen(const struct agent *agent, struct instant since);

/* --- cause.c --- */

void guard_open_cause(struct agent *agent);
void guard_look_for_cause(struct agent *agent);
void guard_forget_cause(struct agent *agent);

/* Returns whether the node has exited again and again without a new block. */
bool guard_is_crashing(const struct agent *agent);

/* --- signing.c --- */

void guard_open_signing(struct agent *agent);
void guard_close_signing(struct agent *agent);

/* Reads the node's signing state if it is time to, or if `at_once`. */
void guard_look_at_signing(struct agent *agent, bool at_once);
struct signing_facts guard_gather_signing(struct agent *agent);

/* Replaces the node's lower signing state by the agent's copy. */
MUST_CHECK bool guard_put_back_signing(struct agent *agent, struct fault *fault);

/* Drops the copy. If the node has the copy in place of its operator's file, it gets that file again. */
MUST_CHECK bool guard_reset_signing(struct agent *agent, struct fault *fault);
void guard_drop_signing(struct agent *agent);

/* Notes that the node may sign from now on. */
void guard_release_signing(struct agent *agent);

/* --- start.c: the agent's part of each start, for struct runtime_config --- */

void guard_add_start_facts(void *agent, struct start_facts *facts);
enum start_answer guard_take_start_answer(void *agent, enum start_answer answer, struct fault *why);

/* Returns whether the node stays down until its operator has chosen a signing state. */
bool guard_awaits_choice(const struct agent *agent);

/* Returns double_sign_check_height of the node's configuration; 0 if none is known. */
uint32_t guard_unsigned_blocks(const struct agent *agent);

/* Returns for how many blocks that keeps the node from starting, and how long they should take. */
uint64_t guard_count_early_blocks(const struct agent *agent, int64_t *ms);

/* --- trial_file.c --- */

void guard_load_trial(struct agent *agent);
void guard_save_trial(struct agent *agent);

/* Gives up the room that was set aside for the journal during a trial. Returns false if there is none. */
bool guard_free_reserve(const struct agent *agent);

/* --- budget.c --- */

/* Fixes the budget and the share of signatures, for a change that begins now. */
void guard_open_account(struct agent *agent);

/* Gives a further version the budget that was waived for the turn of the one on trial. */
void guard_end_waiver(struct agent *agent);

/* Returns whether the validator signs with the version on trial, which has replaced one that was stuck. */
bool guard_has_mended_node(const struct agent *agent);
void guard_count_block(struct agent *agent, const struct view *view, struct height height);

/* Keeps maintenances, halts and jail out of the account. */
void guard_look_at_account(struct agent *agent);

/* --- trial.c --- */

/* Notes a step of a turn before it begins, and returns the one that the runtime is to carry out. */
enum coord_step_kind guard_begin_step(struct agent *agent, enum coord_step_kind step);
void guard_end_step(struct agent *agent, enum coord_step_kind step, bool ok);

/* Continues a trial that the journal of an earlier release has. */
void guard_adopt_trial(struct agent *agent, const struct coord_memory *memory);

/* Ends the trial without a verdict, since an upgrade replaces its version. */
void guard_drop_trial(struct agent *agent);
void guard_look_at_trial(struct agent *agent);

/* Judges the version on trial by what the node has shown, and adds the verdict to that. */
void guard_judge_trial(struct agent *agent, struct coord_node *node);

static inline bool guard_is_on_trial(const struct agent *agent)
{
    return agent->guard.trial.record.stage == TRIAL_INSTALLED;
}

/* Returns whether the version on trial differs from the previous one; and whether that one could also follow the chain. */
bool guard_has_previous(const struct agent *agent);
bool guard_can_return(const struct agent *agent);

/* Returns whether this version was given up on this node, and has not passed a trial since. */
bool guard_has_failed(const struct agent *agent, const char *version);

/* An upgrade has the node, or halts the chain: an exit then says nothing of a version on trial. */
static inline bool guard_is_at_upgrade(const struct agent *agent)
{
    return agent->node.holder != HELD_BY_TURN ||
           (agent->follow.halted && settings_chain(agent->settings)->plans_have_time);
}

#endif
