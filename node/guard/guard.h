/* The guard keeps a version, a command or a crash from costing the validator its place. It
 * gathers the facts for the pure functions that decide, and keeps what has to outlast the
 * agent.
 *
 *     the vitals  do the chain and the node move?    --+
 *     cause.c     why is the node stuck?             --+--> trial.c  verdict_judge()  coord/verdict.h
 *     remote_signer.c  is its signer away?           --+
 *     budget.c    which blocks has the change cost?  --+
 *     life.c      which versions are there?          -----> the owner's table         coord/life.h
 *     signing.c   what was signed last?              --+--> start.c  start_decide()   coord/start.h
 *     key.c       does the key sign elsewhere?       --+    (key_internal.h lists its files)
 *
 * Its state is agent->guard (node/state/guard_state.h), and its files in agent.dir are
 * owner.json, signing-state.json, key.json and failure.json. */
#ifndef STAGGER_NODE_GUARD_GUARD_H
#define STAGGER_NODE_GUARD_GUARD_H

#include "coord/vitals_judge.h"
#include "node/state/state.h"

/* --- guard.c --- */

/* Loads the guard's state from its files. Call this before the runtime is created. */
MUST_CHECK bool guard_open(struct agent *agent, struct fault *fault);
/* Saves what is unsaved of the guard's state, and frees it. */
void guard_close(struct agent *agent);
/* Runs all of the guard's periodic checks. Call it each second. */
void guard_poll(struct agent *agent);

/* --- planned_halt.c --- */

/* Returns whether the node works. Readiness, the status and the check before a stop all take that
 * from here. */
struct node_health guard_judge_health(const struct agent *agent);

/* --- migration.c --- */

/* Looks whether a node that has not opened its RPC works on its data. Call it each second. */
void guard_poll_migration(struct agent *agent);
/* Returns whether it does. */
bool guard_is_node_loading(const struct agent *agent);
/* Returns whether it does so with a new version. */
bool guard_is_node_migrating(const struct agent *agent);
/* Returns whether it migrates, or might do so unseen. */
bool guard_might_migrate(const struct agent *agent);
/* Returns whether it migrates, and no backup could bring the data back. */
bool guard_migrates_without_backup(const struct agent *agent);
/* Returns whether a new version has not opened its RPC, and its work cannot be watched. */
bool guard_might_migrate_unseen(const struct agent *agent);

/* --- key_process.c --- */

/* Returns whether the node has ended, and its databases are free. One that only does not answer
 * might still sign. */
bool guard_is_node_proven_down(const struct agent *agent);
/* Returns whether the driver, the RPC or a lock shows that the node runs. */
bool guard_is_node_seen_running(const struct agent *agent);

/* --- cause.c --- */

/* Loads the stored cause of the node's failure, and prepares to read the node's log from its
 * present end. */
void guard_load_failure_cause(struct agent *agent);
/* If the node exits or is stuck, searches its log and compares its app hash to find out why.
 * During a trial it searches the log on an idle chain too. */
void guard_find_failure_cause(struct agent *agent);
/* Discards the known cause of the node's failure, and skips what its log holds so far. */
void guard_forget_failure_cause(struct agent *agent);

/* Finds out whether a version on trial has exited, or failed to start, for want of its remote
 * signer or of an upgrade. Returns false while the node's log is still being read: call it again
 * then. The answers are in cause.signer.has_caused_exit and guard_is_at_upgrade(). */
bool guard_explain_exit(struct agent *agent);

/* --- remote_signer.c --- */

/* Returns whether the node has a remote signer, or nothing shows that it has none. */
bool guard_might_sign_remotely(const struct agent *agent);
/* Notes that a search of the node's log begins. */
void guard_begin_signer_search(struct agent *agent);
/* Notes what a line of the node's log says about its remote signer. */
void guard_take_signer_news(struct agent *agent, const struct node_line *line);
/* Decides whether the signer has caused the latest exit, once the log has been read up to that. */
void guard_judge_exit(struct agent *agent);
/* Removes the Unix socket of priv_validator_laddr if no process listens on it. A node leaves it
 * behind at each exit, and does not start while it is there. */
void guard_remove_stale_socket(struct agent *agent);

/* --- signing_copy.c --- */

/* Loads the agent's copy of the validator's signing state from its file. */
void guard_load_signing_copy(struct agent *agent);
/* Writes the copy to its file. If that fails, it removes the old file if that would mislead: the
 * copy was dropped, or is marked as read after the node's last exit ("final") and no longer is. */
void guard_save_signing_copy(struct agent *agent);
/* Sets the copy aside, and takes up that of this key and chain, if there is one. The node's file
 * has `file_height`, and counts as the previous owner's until it rises. */
void guard_exchange_signing_copy(struct agent *agent, const struct signing_owner *owner,
                                 uint64_t file_height);
/* Discards the copy, and leaves the node's file as it is. The key's signatures up to now no longer
 * count as foreign. */
void guard_drop_signing_copy(struct agent *agent);
/* Clears the note that the copy was written over the node's signing state, and frees the saved
 * content of the file that it replaced. */
void guard_forget_restoration(struct guard_signing *signing);

/* --- signing.c --- */

/* Reads the node's signing state a last time, saves the agent's copy if that has changed, and frees
 * it. */
void guard_close_signing(struct agent *agent);

/* Reads the node's signing state if that is due, or if `at_once`, and saves the highest one as the
 * agent's copy. It discards the copy if signed blocks or the genesis prove that the network has
 * restarted. */
void guard_poll_signing_state(struct agent *agent, bool at_once);
/* Compares the node's signing state with the agent's copy now, and returns the facts that
 * start_decide() needs. */
struct signing_facts guard_gather_signing_facts(struct agent *agent);

/* Replaces the node's lower signing state by the agent's copy. */
MUST_CHECK bool guard_restore_signing_state(struct agent *agent, struct fault *fault);

/* Gives a blank signing state to a node without one, if it has a remote signer, or is no validator
 * and has never signed. It would exit at its start otherwise. */
void guard_create_blank_signing_state(struct agent *agent);

/* Discards the agent's copy of the signing state. If the node's file is still that copy, the file
 * that it replaced is put back, and a running node then needs a restart. A missing file is created
 * blank. */
MUST_CHECK bool guard_reset_signing_state(struct agent *agent, struct fault *fault);

/* Records that the node is about to start. It can then sign beyond the agent's copy of the signing
 * state, so the copy no longer counts as read after the node's last exit ("final"). */
void guard_note_start(void *agent);

/* --- key.c --- */

MUST_CHECK bool guard_open_key(struct agent *agent, struct fault *fault);
void guard_close_key(struct agent *agent);
/* Reads the node and asks the sources for the key's signatures, unless the node shows the chain's
 * latest blocks. */
void guard_poll_key(struct agent *agent);
/* Returns whether this commit could become evidence about a second signer. */
bool guard_questions_commit(const struct agent *agent, const struct commit *commit);
/* Judges the key's signature in a commit that the feed has read. */
void guard_take_commit(struct agent *agent, const struct feed_commit *shown);

/* Returns whether the node's present key has signed on a different host, and the operator has not
 * released the node since. */
bool guard_signs_elsewhere(const struct agent *agent);
/* Returns whether that is so, or might be, so that the node does not start before `unpause`. */
bool guard_awaits_key_release(const struct agent *agent);
/* Returns whether the node can keep running, but could not be started again before `unpause`. A
 * restart has to wait then. */
bool guard_bars_restart(const struct agent *agent);
/* Returns whether the running node signs nothing by its signing state, while its key does. A spare
 * might sign, and a restart that cures the node would add a second signer. `unpause` ends that. */
bool guard_suspects_spare(const struct agent *agent);
/* Returns whether the key signs elsewhere, and anything shows that the node runs. */
bool guard_does_second_signer_run(const struct agent *agent);
/* Returns what the other nodes show of the key now. */
struct key_sight guard_get_key_sight(const struct agent *agent);

/* --- key_start.c --- */

/* Adds to the facts of a start whether the key signs elsewhere, or other nodes are being asked. */
void guard_add_key_facts(struct agent *agent, struct start_facts *facts);
/* Records the signing state with which the node is about to start. */
void guard_note_key_start(struct agent *agent);
/* Returns the time after which a node that is down cannot have signed. */
struct instant guard_get_down_since(const struct agent *agent);

/* --- key_record.c --- */

/* Records that the key's signatures up to this time are accounted for. */
void guard_settle_signatures(struct agent *agent, struct instant until);
/* Forgets that the key has signed elsewhere, on the operator's word. */
void guard_release_key(struct agent *agent);

/* --- maintenance.c --- */

/* Continues the maintenance and the hold of owner.json if the journal that was just opened is
 * damaged or new after a fork: it changes agent->found, and writes that journal. */
void guard_recover_maintenance(struct agent *agent);

/* --- start.c: the agent's part of each start, for struct runtime_config --- */

/* Adds what the agent knows to the facts that decide whether the node can start: maintenance, an
 * unfinished rollback, the signing state, the key, and whether it is too early. */
void guard_add_start_facts(void *agent, struct start_facts *facts);
/* Carries out and records the answer of start_decide(): restores or discards the agent's copy of
 * the signing state. Returns the answer, or a refusal if the copy
 * cannot be restored. */
enum start_answer guard_apply_start_answer(void *agent, enum start_answer answer,
                                           struct fault *why);

/* Returns whether the node stays down until its operator has chosen a signing state. */
bool guard_awaits_signing_choice(const struct agent *agent);

/* Returns double_sign_check_height of the node's configuration; 0 if none is known. */
uint32_t guard_read_double_sign_check(const struct agent *agent);

/* Returns for how many more blocks double_sign_check_height keeps the node from starting. `ms`
 * receives how long they should take. */
uint64_t guard_count_early_blocks(const struct agent *agent, int64_t *ms);

/* --- version_name.c --- */

/* Returns what the binary of this version prints for `version`: NULL while it is being asked, and
 * "" if it cannot be. It is asked once, until the answer is forgotten. */
const char *guard_ask_version_name(struct agent *agent, const char *version);
void guard_forget_version_name(struct agent *agent);
/* These two do the same for the binary that is installed, through the driver's setting
 * `program`. */
const char *guard_ask_installed_name(struct agent *agent);
void guard_forget_installed_name(struct agent *agent);

/* --- running.c --- */

/* Notes which executable runs, now and then between two changes, or `at_once` as one begins. */
void guard_note_running_binary(struct agent *agent, bool at_once);
/* Returns a sentence if the node still runs that executable, although `version` is a different one
 * and was installed since. Returns NULL if it does not, or if that cannot be seen. */
const char *guard_find_ignored_install(struct agent *agent, const char *version);
/* Returns whether a new image would leave the node's binary as it is, at a time when no trial would
 * notice that. */
bool guard_cannot_judge_image(const struct agent *agent);

/* --- trial_file.c --- */

#define GUARD_CANNOT_NOTE_UPGRADE                                                                  \
    "the upgrade's progress cannot be noted, as owner.json cannot be written: "                    \
    "make room in agent.dir"

/* Loads the record of the version's trial from owner.json. */
void guard_load_trial(struct agent *agent);
/* Writes the record of the version's trial to owner.json. */
void guard_save_trial(struct agent *agent);
/* Checks, for a dry run, that a full disk would not keep an upgrade's event from being saved. */
MUST_CHECK bool guard_check_room_for_upgrade(const struct agent *agent, struct fault *fault);

/* Records whether the operator has moved on from the last failed turn, by `cancel` or a
 * maintenance. */
void guard_set_failure_past(struct agent *agent, bool is_past);
/* Returns whether the last turn has failed, and the operator has not moved on since. */
static inline bool guard_has_open_failure(const struct agent *agent)
{
    const struct trial_record *record = &agent->guard.trial.record;
    return (agent->core.memory.failed || record->is_unrestored) && !record->is_failure_past;
}

/* Allocates a file in agent.dir until the trial ends, which can be removed to let the journal
 * record a rollback on a full disk. */
void guard_reserve_disk_space(const struct agent *agent);
/* Frees the disk space that was reserved for the journal during a trial. Returns false if there is
 * none. */
bool guard_free_reserve(const struct agent *agent);

/* --- budget.c --- */

/* Records whether the node signs, is only in sync or is stuck, for the backup that comes next. */
void guard_note_health(struct agent *agent);

/* Fixes how many blocks the validator may miss for a change that begins now, and records its health
 * and share of signatures before the change. */
void guard_begin_budget(struct agent *agent);

/* Sets a limit of missed blocks again, and restarts their count, if the present trial has none.
 * Call it when a further request follows one for which the operator had waived the limit. */
void guard_reinstate_budget(struct agent *agent);

/* Returns whether the validator signs with the version on trial, which has replaced one that was
 * stuck. */
bool guard_has_trial_fixed_node(const struct agent *agent);
/* Counts a block as signed or missed for the version change in progress, if there is one. If it is
 * missed, the blocks that were skipped since the last counted one count as missed too. */
void guard_count_block(struct agent *agent, const struct view *view, struct height height);

/* Stops or resumes the count of missed blocks when a maintenance begins or ends, and restarts it
 * after jail. It also estimates the blocks that the agent has not seen, leaving out halts of the
 * chain. */
void guard_poll_budget(struct agent *agent);
/* Returns whether its turn has taken the validator out of the set, where it misses no blocks. */
bool guard_is_validator_paused(const struct agent *agent);

/* --- life.c --- */

/* Returns the part of the sight that says which versions there are. */
struct life_sight guard_gather_versions(const struct agent *agent);
/* Returns the whole sight, with the turn, the trial and the chain. */
struct life_sight guard_gather_life_sight(const struct agent *agent);

/* Passes an event to the life of the version, keeps the budget in line, and saves the record. */
void guard_take_event(struct agent *agent, const struct life_sight *sight, enum life_event event);
/* Does the same for an event of an upgrade. With a `fault`, nothing changes unless the record can
 * be saved. */
bool guard_note_upgrade(struct agent *agent, enum life_event event,
                        const struct life_upgrade *upgrade, struct fault *fault);

/* Returns the fingerprint that this version of cosmovisor's folders would be seen with, or 0 if the
 * driver keeps none. */
uint64_t guard_fingerprint_folder(const struct agent *agent, const char *version);
/* Notes with which version the node was last started, if no change is in progress. A different one
 * is a person's. */
void guard_look_at_version(struct agent *agent);

/* Gives the runtime the previous version and the backup that a queued `stagger rollback --restore`
 * needs. If that fails, it says so, and the rollback keeps the present data. */
void guard_recall_way_back(struct agent *agent);
/* Reads what a backup has recorded of the node. Returns false if there is no such backup. */
bool guard_read_backup(const struct agent *agent, const char *name, struct backup_node *node);
bool guard_is_patch_on_trial(const struct agent *agent);
/* Returns whether the change in progress only restarts the node, and has no version to undo. */
bool guard_is_plain_restart(const struct agent *agent);
bool guard_is_way_back_queued(const struct agent *agent);
/* Returns whether a patch is on trial, and its node does not answer. */
bool guard_is_patch_unreachable(const struct agent *agent);
/* Returns whether a version is on trial that has not worked yet, in place of one that the agent can
 * name. */
bool guard_is_new_version_silent(const struct agent *agent);
/* Returns whether this version was given up on this node, and has not passed a trial since. */
bool guard_has_version_failed(const struct agent *agent, const char *version);

/* --- trial.c --- */

/* Returns whether the chain has reached the height of an upgrade, after which no version can be
 * rolled back. */
bool guard_has_reached_upgrade(const struct agent *agent);

/* Records in the trial that a driver's step has ended. A rollback that has succeeded ends the
 * trial. */
void guard_end_step(struct agent *agent, enum coord_step_kind step, bool ok);

/* Judges a version on trial from scratch, since its node has exited. That is not so for want of its
 * signer: limits.trial has to end such a trial. */
void guard_note_exit(struct agent *agent);

/* Creates the trial's record, without a limit of missed blocks, if it is missing and the journal's
 * `memory` shows a trial or a rollback in progress. Earlier releases of stagger recorded those only
 * in the journal. */
void guard_adopt_trial(struct agent *agent, const struct coord_memory *memory);

/* Keeps the trial's record in line with the turn and the next upgrade's height, ends a trial that
 * has passed, and saves changes. */
void guard_poll_trial(struct agent *agent);

/* Begins an era if the app version has risen with this block. */
void guard_take_header(struct agent *agent, struct height height, uint64_t app_version);

/* Judges a newly installed version by what the node has shown, and sets the flags of the verdict in
 * `node` for the core. A failure's reason goes to agent->node.failure. It does nothing if no
 * version is on trial. */
void guard_judge_trial(struct agent *agent, struct coord_node *node);

/* Returns the block whose signature will prove the upgrade's version that has just been
 * installed. */
uint64_t guard_find_proof_height(const struct agent *agent);
/* Judges that version, and keeps the verdict. Only a node that `runs` can fail. */
enum verdict guard_judge_upgrade(struct agent *agent, bool runs);

/* Returns whether a newly installed version is on trial. */
static inline bool guard_is_on_trial(const struct agent *agent)
{
    return agent->owner.life.stage == LIFE_ON_TRIAL;
}

/* Returns whether a version is on trial that differs from the previous one. */
bool guard_has_previous_version(const struct agent *agent);
/* Returns whether the version on trial can be rolled back: there is a previous one, and it could
 * still follow the chain. */
bool guard_can_roll_back(const struct agent *agent);

/* Returns whether an upgrade controls the node, or has halted it or the chain. An exit of the node
 * then says nothing about a version on trial. */
static inline bool guard_is_at_upgrade(const struct agent *agent)
{
    return agent_node_is_upgrading(agent) || agent->guard.needed.height > 0 ||
           (agent->follow.halted && settings_chain(agent->settings)->plans_have_time);
}

#endif
