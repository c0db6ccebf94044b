/* What the files that watch the key call in one another.
 *
 *     key_start.c    what a start has to wait for
 *     key_check.c    the node's own look for a spare after a maintenance
 *     key_listen.c   how a node with a third of the power catches up before that
 *     key_blind.c    whether that look is possible, and what replaces it
 *     key.c          which key is watched, when the node is read and the sources are asked, and the verdict
 *     key_reading.c  one look at the signing state and the node
 *     key_scan.h     the key's signatures in the sources' blocks
 *     key_record.c   the evidence, which has to outlast the agent
 *     key_note.c     where the signing state stood in an outage, for the next agent */
#ifndef STAGGER_NODE_GUARD_KEY_INTERNAL_H
#define STAGGER_NODE_GUARD_KEY_INTERNAL_H

#include "node/guard/guard.h"
#include "node/guard/key_listen.h"

/* --- key.c --- */

/* Reads the node's key, chain and genesis again. If key or chain have changed, the history begins
 * again, and it returns true. */
bool key_identify(struct agent *agent);
/* Returns whether the node has shown the chain's latest block a moment ago. No source can know more
 * then. */
bool key_is_node_current(const struct agent *agent);
/* Begins the rounds with the sources that are due. */
void key_ask_sources(struct agent *agent);
/* Bars the node's starts until the operator releases the key. A node that runs is left alone. */
void key_bar_starts(struct agent *agent);
/* Records this signature as one of a different host, and has the node ended. Its height is 0 if
 * that is not known. */
void key_take_foreign_signature(struct agent *agent, struct key_signature foreign);
/* Adds the reading to the history in place of one in progress, and acts on the verdict. */
void key_end_reading(struct agent *agent, const struct key_reading *reading);

/* --- key_check.c --- */

/* Follows maintenances, judges the node's check, and sets or removes it in config.toml. */
void key_poll_check(struct agent *agent);
/* Sets the check in config.toml for the start that follows if it is due, and else removes it. */
void key_prepare_check(struct agent *agent);
/* Sets the check if it is due and the node can be started, and removes one that is not needed. */
void key_keep_check_setting(struct agent *agent);
/* Returns whether the check is owed, and ten blocks have passed by the clock or any source. */
bool key_is_check_due(const struct agent *agent);
/* Returns whether the node has exited with the check, and its log has yet to be judged. */
bool key_awaits_check_verdict(const struct agent *agent);
/* Forgets what the check has found, since the node has a different key. It stays owed unless
 * it has barred the previous one: a node can catch up with a temporary key. */
void key_restart_check(struct agent *agent);
/* Returns whether the verdict waits for the node, which answers only until its next check. */
bool key_check_needs_answers(const struct agent *agent);
/* Takes a reading for which the node was asked after `at_ms`. */
void key_take_check_answer(struct agent *agent, const struct key_reading *reading);
/* Looks whether the node has joined consensus. */
void key_follow_joining(struct agent *agent);

/* --- key_listen.c --- */

/* Stores whether the node would make its check without catching up. An agent that starts while the
 * node is down cannot see the validator's power. */
void key_follow_power(struct agent *agent);
/* Takes what key.json says of a process that listens. */
void key_load_listening(struct agent *agent, bool might_listen);
/* Adds or removes the setting with which the node listens. Returns whether that is wanted and in
 * place. */
bool key_keep_listening_setting(struct agent *agent, bool is_wanted, bool is_start);
/* Returns whether a restart could begin now, and would let the node vote. */
bool key_can_restart_listener(const struct agent *agent);
/* Judges a node that listens. The facts of the check have to be current. */
enum key_listen_verdict key_judge_listening_node(struct agent *agent);

/* --- key_blind.c --- */

/* Returns whether the agent knows the node's home, and sees its exits. Otherwise it could not take
 * the check out after a hit on the node's own signature. */
bool key_can_judge_check(const struct agent *agent);

/* --- key_reading.c --- */

void key_locate_state_file(struct agent *agent);
/* Returns a reading with the time and the signing state. What it says of the node is left to the
 * caller. */
struct key_reading key_begin_reading(const struct agent *agent);
/* Returns what a node is if it does not answer. */
enum key_node key_judge_unheard_node(const struct agent *agent);
/* Returns whether what answers at chain.node cannot be the node of this home, because the agent
 * runs that itself, it is down, and the signing state has not risen. So it is on a host that was
 * copied, with an address that still leads to the original. */
bool key_is_answer_foreign(const struct agent *agent);
/* Adds the node's answer to `status`, which can be NULL. Without one, the node is down only if it
 * was when the reading began. */
void key_complete_reading(const struct agent *agent, struct key_reading *reading,
                          const struct rpc_answer *answer);

/* --- key_record.c --- */

void key_load_record(struct agent *agent);
/* Writes key.json. If that fails, guard_poll_key() tries again. */
void key_save_record(struct agent *agent);
/* Writes the file `signs-elsewhere` if there is evidence and the file is missing. */
void key_keep_mark(struct agent *agent);

/* --- key_note.c --- */

/* Call it once, when the key is identified and nothing has been read yet. */
void key_load_note(struct agent *agent);
/* Writes or removes key-note.json if that is due. On an idle chain the state stands still all the
 * time, so only the last chance writes it. */
void key_keep_note(struct agent *agent, bool is_last_chance);

#endif
