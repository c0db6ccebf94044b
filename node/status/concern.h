/* Computes the concerns: one list of the problems (node/problem/problem.h) that an operator should
 * know of now, worst first. The outputs that show it add nothing.
 *
 *     a node that should be down   concern_stopped.c   --+
 *     this node and its agent      concern_node.c      --+
 *     the signing state            concern_key.c       --+
 *     a node that is no validator  concern_follower.c  --+                         +--> `status`,
 *     this validator and its host  concern_validator.c --+                         |    --check,
 *     the next upgrade             concern_upgrade.c   --+--> concerns_collect() --+    metrics, page
 *     an agreed height             concern_agreed.c    --+                         |
 *     what the node has not loaded concern_loaded.c    --+                         |
 *     the chain, the others        concern_network.c   --+                         +--> notifications
 *     this node's group            concern_group.c     --+
 *     a draw that gives no turn    draw_wait.c         --+
 *     an outage, the last alarm    concern_outage.c    --+
 *     proposals in their vote      concern_proposal.c  --+
 *
 *   C1 one cause is reported once: a node that is down is not also one that misses blocks.
 *   C2 what goes as planned is MESSAGE_INFO at most.
 *   C3 a concern that kept the validator from signing ends when it signs again, and it has a minute
 *      for that.
 *   C4 the remedy is a list of words, apart from the sentence, and the agent would accept it.
 *   C5 while the last alarm rings (alarm.h), a concern is critical.
 *   C6 no command and no restart of the agent lowers the level of an outage. Only evidence does.
 *   C7 an outage is notified once, however it is repaired. A node that is on its way back is not
 *      notified for a minute, unless the last alarm rings. Each change for the worse is
 *      notified.
 *   C8 a validator that misses most blocks or comes close to jail is notified, whatever else is in
 *      the list (concern_misses.h). So is one that has used half of its time to jail
 *      (coord/jail_clock.h).
 *   C9 each outage pages, whichever alert is open about an earlier one or about missed blocks. */
#ifndef STAGGER_NODE_STATUS_CONCERN_H
#define STAGGER_NODE_STATUS_CONCERN_H

#include <jansson.h>

#include "node/state/state.h"
#include "node/notify/message.h"
#include "proto/base/input.h"

#define CONCERNS_PAST 6
#define CONCERN_BEHIND_BLOCKS 10 /* a node that lags by fewer is only slow */

/* The kinds that an outage of this node or validator can have, for concern->same_outage_as. */
#define CONCERN_OUTAGE_KINDS                                                                       \
    (1u << MESSAGE_NODE | 1u << MESSAGE_AWAY | 1u << MESSAGE_SIGNING | 1u << MESSAGE_FAILED)

/* Returns an empty list, which the caller frees. */
struct concerns *concerns_create(void);
/* Returns all present concerns, worst first; at equal urgency the validator's come before the
 * upgrade's, and those before the network's. The caller frees the list. */
struct concerns *concerns_collect(const struct agent *agent);
/* Does the same without concerns_show_standing_outage(), which must open no alert. */
struct concerns *concerns_collect_for_alerts(const struct agent *agent);

/* Loads the memory of when each concern began and how it ended, which survives restarts
 * (concern_memory.c). A file that cannot be read counts as empty. */
void concerns_load_memory(struct agent *agent);
/* Stores the present concerns in the memory, and saves it if it has changed. One that is no longer
 * listed counts as ended only if its kind could be checked (concern_mark_known()). */
void concerns_remember(struct agent *agent, const struct concerns *all);
/* Frees the memory of concerns. */
void concerns_destroy(struct agent *agent);
/* Describes how the concern ended, and `with_status` the validator's status now. Returns `text`,
 * which is "" if it did not end recently. */
const char *concerns_describe_end(void *agent, enum message_kind kind, const char *about,
                                  bool with_status, char text[MESSAGE_TEXT_MAX]);

/* Returns the keys verdict, headline, concerns, past and situation, as JSON.md describes them. */
json_t *concerns_json(const struct agent *agent, const struct concerns *all);

/* Returns the next upgrade with its time and whether this node is ready for it, as /concerns has
 * it, or JSON null if there is none. */
json_t *concerns_summarize_upgrade(const struct agent *agent);

/* --- for the files that find and remember concerns --- */

/* Adds to `all` what is wrong with the node or the agent: down, stuck, lagging, a wrong key, a full
 * disk. */
void concerns_check_node(const struct agent *agent, struct concerns *all);
/* Adds to `all` that the node's key signs elsewhere. It needs guard_signs_elsewhere(). */
void concerns_report_key_elsewhere(const struct agent *agent, struct concerns *all);
/* Adds to `all` a signing state that stands still while the key signs, or that cannot be this
 * chain's. */
void concerns_check_signing_file(const struct agent *agent, struct concerns *all);
/* Adds to `all` what is wrong with this validator: out of the set, missed blocks, a failed or
 * overdue turn, the risk of jail. */
void concerns_check_validator(const struct agent *agent, struct concerns *all);
/* If a concern that kept the validator from signing has just been fixed, reports that its
 * signature is awaited, and returns true. */
bool concerns_report_awaited_signature(const struct agent *agent, struct concerns *all);
/* Returns whether the validator is out of the set and cannot pay the fee for its return. Only then
 * is `problem` set. */
bool concerns_lack_funds_for_return(const struct agent *agent, struct problem *problem);
/* Adds to `all` what is not urgent; concerns_check_validator() calls it. */
void concerns_check_care(const struct agent *agent, struct concerns *all);
/* Adds to `all` the concerns about the next upgrade: its vote, readiness, halt and outcome. */
void concerns_check_upgrade(const struct agent *agent, struct concerns *all);
/* Adds to `all` what stands against an upgrade at an agreed height: the node cannot be armed, no
 * turn comes in time, or the height was missed. */
void concerns_check_agreed(const struct agent *agent, struct concerns *all);
/* Adds to `all` settings or a binary that have changed since the node's start, and a halt that is
 * only in its settings, only in the node, or in both without a version to follow it. */
void concerns_check_loaded(const struct agent *agent, struct concerns *all);
/* Adds to `all` what is wrong with the network: no blocks, too few live validators, gossip. */
void concerns_check_network(const struct agent *agent, struct concerns *all);
/* Adds to `all` a note for each upgrade that a Cosmos SDK chain is voting on, and a warning if a
 * plan that was written by hand cannot be read. Call it last, so that strangers cannot fill the
 * list. */
void concerns_check_proposals(const struct agent *agent, struct concerns *all);
/* Adds to `all` a request that has long waited for a member of the node's group, or its
 * settings. */
void concerns_check_group(const struct agent *agent, struct concerns *all);

/* Adds to `all` that the evidence of a working node is overdue, unless a critical concern says why.
 * That one gets the distance to jail. Call it after the checks that know causes. */
void concerns_check_alarm(const struct agent *agent, struct concerns *all);

/* Gives the steps and the error of a node that does not work to the concern that hides it, such as a
 * jail. Call it when the list is complete. */
void concerns_pass_on_nodes_steps(const struct agent *agent, struct concerns *all);
/* Completes the list for the receivers of alerts: only one page of an outage goes out, so each gets
 * the node's error. */
void concerns_add_nodes_error(const struct agent *agent, struct concerns *all);

/* Adds to `all` that a new agent has seen no evidence yet of a node that works. */
void concerns_check_first_evidence(const struct agent *agent, struct concerns *all);

/* Completes the list for the receivers of alerts. Once half of the time to jail is used, those of
 * the kind `signing` are paged, even if notify.rules sends them nothing about the cause. */
void concerns_add_page_before_jail(const struct agent *agent, struct concerns *all);
/* Adds a copy of a concern in the case of the problem `other`, for the receivers that do not get the
 * original's kind. It has at least the first stage, and gets worse with the original. */
void concerns_repeat_for_kind(struct concerns *all, struct concern original,
                              enum problem_code other, const char *subject);

/* Adds to `all` an outage that a repair or a restart of the agent would hide, the last alarm, and a
 * node that keeps dying. Call it after the checks that know causes. */
void concerns_check_outage(const struct agent *agent, struct concerns *all);
/* Keeps the shown list critical until evidence ends an outage that has been critical (C6). It changes
 * no alert, and the list has to be sorted again. */
void concerns_show_standing_outage(const struct agent *agent, struct concerns *all);
/* Returns a bit for each kind of outage whose end the vitals and the complete list show. */
uint32_t concerns_list_proven_kinds(const struct agent *agent, const struct concerns *all);
/* Returns whether the complete list shows a node that works. One that is rightly stopped has no
 * problem either, and counts only if a spare signs. */
bool concerns_show_working_node(const struct agent *agent, const struct concerns *all);
/* Marks the concerns of the complete list that belong to one outage, and when they are notified. */
void concerns_join_outage(const struct agent *agent, struct concerns *all);
/* Returns the first concern in the list that is an outage, or NULL. */
struct concern *concerns_find_outage(struct concerns *all);
/* Returns the first concern in the case of this problem, whatever its subject is, or NULL. */
struct concern *concerns_find_case(struct concerns *all, enum problem_code code);
/* Removes the concerns in the case of this problem, or else the last one if the list is full. */
void concerns_make_room_for_case(struct concerns *all, enum problem_code code, const char *subject);
/* Returns whether such a concern says that the node or the validator does not do its job. A
 * penalty and a second signer are no symptoms of that, but cases of their own. */
bool concern_is_outage(enum problem_code case_of, enum message_level level);
/* Lets the concern that was just added replace a less urgent one of the same
 * case. Returns where it is now. */
struct concern *concern_raise(struct concerns *all, struct concern *added);

/* Appends a concern, in which no command that the agent would refuse is the one to type. The caller
 * can refine the result until the next one is added, even if a full list has left it out. Without
 * since_ms, it counts from when it was first listed. */
struct concern *concern_add(const struct agent *agent, struct concerns *all,
                            enum message_level level, struct problem problem);
/* Puts a concern into the case of this problem and subject. */
void concern_set_case(struct concern *concern, enum problem_code code, const char *subject);
/* Formats a duration as roughly as people say it, such as "14m" or "3d". */
const char *concern_format_duration(int64_t ms, char text[INPUT_DURATION_MAX]);
/* If `known`, records that concerns of this kind could be checked, so that one that is not in the
 * list counts as over. Otherwise it changes nothing. */
void concern_mark_known(struct concerns *all, enum message_kind kind, bool known);
/* Returns whether the list has a concern of this kind that is an error or worse. */
bool concern_has_error(const struct concerns *all, enum message_kind kind);
/* Returns whether the list has an error or worse about the node itself. */
bool concern_has_node_error(const struct concerns *all);
/* Returns whether the node has logged a wrong hash at the height at which the chain has halted.
 * Correct nodes log that too, about the proposals of the others. */
bool status_is_hash_disputed(const struct agent *agent);
/* Returns whether a turn or a step is already working on the node, so that the operator need not
 * run a command. */
bool status_is_node_worked_on(const struct agent *agent);
/* Moves concern->since_ms back to the remembered start of the same concern, or sets it to now if
 * neither is known. Sets listed_ms to how long it has been in the list. */
void concern_restore_start_time(const struct agent *agent, struct concern *concern);
/* Describes this validator's status in one phrase, whatever is wrong elsewhere. */
void concerns_describe_status(const struct agent *agent, char *text, size_t size);
/* Returns the concerns that have ended recently, as a JSON array. */
json_t *concerns_past_json(const struct agent *agent);

#endif
