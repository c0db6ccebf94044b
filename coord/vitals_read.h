/* The questions that the vitals answer (vitals.h). Each section is one file. */
#ifndef STAGGER_COORD_VITALS_READ_H
#define STAGGER_COORD_VITALS_READ_H

#include "coord/alarm.h"
#include "coord/vitals.h"

/* --- vitals_run.c: what the node has said --- */

/* These return what the present run has said, or else the latest run that has said it. The node's
 * data outlast its runs. */
const struct vitals_answer *vitals_get_answer(const struct vitals *vitals);
const struct vitals_application *vitals_get_application(const struct vitals *vitals);
uint64_t vitals_get_height(const struct vitals *vitals);
/* Returns the latest answer with the node's key, power, port and moniker, or else one of zeros. */
const struct vitals_answer *vitals_get_status(const struct vitals *vitals);

/* Returns whether any run has answered this agent. */
bool vitals_has_any_answer(const struct vitals *vitals);
/* Returns the version that the present run reports, or "". */
const char *vitals_get_version(const struct vitals *vitals);
/* Returns whether the present run has just told its executed and its stored block. */
bool vitals_has_fresh_heights(const struct vitals *vitals);
/* Returns the latest block that the node has executed, or else the one that it has stored. */
uint64_t vitals_find_executed_height(const struct vitals *vitals);

/* Returns why the node takes no block; the kind is FAILURE_NONE if that is not known. An earlier
 * run's failure counts until the present one answers, and one of the data until a new block. */
const struct vitals_failure *vitals_get_failure(const struct vitals *vitals);
enum failure_kind vitals_get_failure_kind(const struct vitals *vitals);
/* Returns the latest word that the signer is away. An earlier run's counts until the present one
 * answers, since a node opens its RPC only once it has its signer. */
const struct vitals_complaint *vitals_get_complaint(const struct vitals *vitals);
/* Returns whether that word is recent. */
bool vitals_is_signer_away(const struct vitals *vitals);
/* Returns whether the node has exited again and again without a new block. */
bool vitals_is_crashing(const struct vitals *vitals);

/* Returns how many peers the node has, or -1 if that is not known. */
int64_t vitals_count_peers(const struct vitals *vitals);
/* Returns for how long the node has had no peers although it needs some, or 0. */
int64_t vitals_measure_alone_ms(const struct vitals *vitals);

/* --- vitals_basis.c: what has changed since the node last worked --- */

/* Returns whether the present run shows now that its version and its settings work. */
bool vitals_does_run_work(const struct vitals *vitals);

/* These compare a part of what has worked with the same part of a different basis. A file that only
 * the latter has is no change, since the node has worked without it. */
enum vitals_change vitals_compare_versions(const struct vitals_basis *worked,
                                           const struct vitals_basis *other);
enum vitals_change vitals_compare_file(const struct vitals_file *worked,
                                       const struct vitals_basis *other);
enum vitals_change vitals_compare_arguments(const struct vitals_basis *worked,
                                            const struct vitals_basis *other);
enum vitals_change vitals_compare_settings(const struct vitals_basis *worked,
                                           const struct vitals_basis *other);

/* These return whether a change can explain why the node does not work. */
enum vitals_change vitals_find_version_change(const struct vitals *vitals);
enum vitals_change vitals_find_settings_change(const struct vitals *vitals);
/* Returns whether a run that began in the present outage has failed too. */
bool vitals_was_restart_tried(const struct vitals *vitals);

/* --- vitals_stage.c: the stages and their limits --- */

enum vitals_limit {
    VITALS_START_LIMIT,
    VITALS_LATE_LIMIT,
    VITALS_STILL_LIMIT,
    VITALS_SYNC_LIMIT,
    VITALS_STATE_SYNC_LIMIT,
    VITALS_BROKEN_LIMIT,
    VITALS_DOWN_LIMIT,
    VITALS_LIMIT_COUNT,
};

/* Returns that limit on this chain. */
int64_t vitals_get_limit_ms(const struct vitals *vitals, enum vitals_limit limit);
/* Returns a stage's code, such as "opening". */
const char *vitals_name_stage(enum vitals_stage stage);

/* Returns whether the run has exited or was stopped. Only a driver that sees runs proves that. */
bool vitals_has_run_ended(const struct vitals *vitals);
/* Returns whether the driver sees no node, and none answers. */
bool vitals_is_node_down(const struct vitals *vitals);
/* Returns whether the node is opening or waits at the gate for its first start, and has not used up
 * the time of a start. One that keeps exiting, or signs without its RPC, is not starting. */
bool vitals_is_starting(const struct vitals *vitals);
/* Returns how long ago the run began, or VITALS_NEVER if that was before the agent's start. */
int64_t vitals_measure_start_ms(const struct vitals *vitals);
/* Returns how long the run has had to show that it works: since it has begun to answer in the present
 * outage and has caught up, or else since its start. So neither takes anything from that time. */
int64_t vitals_measure_chance_ms(const struct vitals *vitals);
/* Returns for how long the run has been opening, even if it began before the agent's start; or
 * VITALS_NEVER. */
int64_t vitals_measure_opening_ms(const struct vitals *vitals);
/* Returns how long the run has lasted, as far as this agent has seen it. */
int64_t vitals_measure_watched_run_ms(const struct vitals *vitals);
/* Returns how long the node has not answered although it should run, or 0. A node that answers
 * between two crashes, and does no work, does not count as back. */
int64_t vitals_measure_unanswered_ms(const struct vitals *vitals);

/* Returns whether the run's height has risen within the time of a few blocks. */
bool vitals_is_node_rising(const struct vitals *vitals);
/* Returns whether the node answers, is not catching up, and has had a new block lately. */
bool vitals_is_node_in_sync(const struct vitals *vitals);
/* Returns whether the run has shown no new block for longer than a slow round takes. */
bool vitals_is_node_stalled(const struct vitals *vitals);
/* Returns whether the stage is VITALS_STUCK. */
bool vitals_is_node_stuck(const struct vitals *vitals);
/* Returns whether the node tells its status, and has long left the question about its consensus
 * open. It does so while it executes a block. */
bool vitals_is_node_executing(const struct vitals *vitals);
/* Returns whether the node says that it is catching up, although its height has long stood still.
 * A state sync shows no height before its end, so it gets much more time. */
bool vitals_is_sync_stalled(const struct vitals *vitals);

/* --- vitals_course.c: the chain, and where the node is in it --- */

/* Returns whether the chain moves, rests or is confirmed to have halted, or that none is known. */
enum verdict_chain vitals_judge_chain(const struct vitals *vitals);
/* Returns the codes of the course, such as "halted", and of who has shown it, or NULL. */
const char *vitals_name_course(enum verdict_chain kind);
const char *vitals_name_source(enum vitals_source source);
/* Returns whether strangers confirm now that no block comes, even on a chain that can rest. */
bool vitals_is_halt_proven(const struct vitals *vitals);
/* Returns whether the chain has halted, and no new block was seen since. */
bool vitals_does_halt_stand(const struct vitals *vitals);

bool vitals_is_report_fresh(const struct vitals *vitals, enum vitals_source source);
/* Returns whether the report is fresh, and its height has risen lately. */
bool vitals_is_report_rising(const struct vitals *vitals, enum vitals_source source);

/* Returns the best known height of the chain. It can rest on unsigned reports of peers. */
uint64_t vitals_find_head(const struct vitals *vitals);
uint64_t vitals_find_head_without_group(const struct vitals *vitals);

/* Returns whether the chain is known to continue while the node stays at its height. */
bool vitals_is_left_behind(const struct vitals *vitals);
/* Returns whether the node is more than a few blocks behind, even if its height rises. */
bool vitals_is_far_behind(const struct vitals *vitals);
/* Returns whether it is, and neither rises nor says that it is catching up. */
bool vitals_stands_far_behind(const struct vitals *vitals);
/* Returns whether others have any block that the node has not stored. */
bool vitals_is_anyone_beyond(const struct vitals *vitals);
/* Returns whether the node has a wrong hash that can count against its version. A chain that has
 * halted with the node seems to move for a moment longer, so a running node has to be left behind. */
bool vitals_has_own_wrong_hash(const struct vitals *vitals);
/* Returns whether the node's peers were asked for their heights, and none is far ahead. A node that
 * is known to lack peers is level with no one. */
bool vitals_are_peers_level(const struct vitals *vitals);
/* Returns whether the chain rests at the node's block. A stuck node looks the same, so the others
 * must have been asked since it has shown that block. */
bool vitals_is_node_resting(const struct vitals *vitals);
/* Returns whether a chain that can rest has just made no block, and has not halted. */
bool vitals_does_chain_pause(const struct vitals *vitals);

/* --- vitals_signing.c: the signing state of a node whose blocks are not seen --- */

/* Returns whether that state keeps the chain's pace (signing_pace.h). */
bool vitals_is_signing_state_rising(const struct vitals *vitals);
/* Returns whether it is behind, and has just come closer to the chain. */
bool vitals_is_signing_state_gaining(const struct vitals *vitals);
/* Returns whether it has risen since the run began, at any pace. A migration is over then. */
bool vitals_has_signing_state_risen(const struct vitals *vitals);
/* Returns whether it keeps the pace, and the node's port is not closed. A timeout is no reason to
 * stop such a node without a turn (`turn-or-proof`). */
bool vitals_is_node_voting(const struct vitals *vitals);
/* Returns whether the node votes, and no block shows what has become of those votes. */
bool vitals_is_signing_unseen(const struct vitals *vitals);

/* --- vitals_evidence.c: signatures, and the outage that only evidence ends --- */

/* Returns whether the evidence is that of being in sync, and not a signature. */
bool vitals_is_follower(const struct vitals *vitals);
/* Returns how old the latest evidence is, or VITALS_NEVER. */
int64_t vitals_measure_evidence_ms(const struct vitals *vitals);
/* Returns whether the validator is in the set, and the agent has just seen a new block. */
bool vitals_can_see_signatures(const struct vitals *vitals);
/* Returns whether one of the latest blocks has a signature from after the run's beginning, and the
 * node is not down. With a shared signer, no signature shows that. */
bool vitals_has_just_signed(const struct vitals *vitals);
/* Returns how long the validator's signatures have been missing, or the blocks themselves if none
 * come. Returns 0 if neither is. */
int64_t vitals_measure_unsigned_ms(const struct vitals *vitals);
/* Returns whether the validator signs although its node's RPC has long given no answer. */
bool vitals_signs_without_rpc(const struct vitals *vitals);
/* Returns whether the node answers, or evidence has ended the outage that its silence began. That
 * evidence is not taken for a run that has ended, since a spare can give it. */
bool vitals_is_node_up(const struct vitals *vitals);
/* Returns whether the evidence is too old to call the node working. That is so a few seconds after
 * a failure, and long before anything is sent or done. */
bool vitals_is_evidence_late(const struct vitals *vitals);
/* Returns whether the node has given no evidence for several blocks although it should have, so
 * that a restart costs no signature. */
bool vitals_is_node_silent(const struct vitals *vitals);
/* Returns whether the chain has halted, and the node has voted for the missing block. */
bool vitals_has_voted_in_halt(const struct vitals *vitals);
/* Returns what the last alarm needs to know of the node and the chain, without any excuse. */
struct alarm_facts vitals_describe_for_alarm(const struct vitals *vitals);

/* Returns for how long the two latest commits of a chain that rests are known to lack the
 * validator, or -1 if they do not. */
int64_t vitals_measure_absence_ms(const struct vitals *vitals);
/* Returns whether they do, and its signing state is below both. Otherwise its votes might only have
 * come too late. */
bool vitals_is_node_mute(const struct vitals *vitals);
/* Returns whether that is certain enough for a stop without a turn. If the signing state cannot be
 * read, the log has to show that the signer is away. */
bool vitals_is_absence_proven(const struct vitals *vitals);

#endif
