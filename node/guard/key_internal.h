/* What the files that watch the key call in one another.
 *
 *     key_start.c    what a start has to wait for
 *     witness.c      the wait for evidence after a maintenance
 *     key_leftover.c what an earlier release has left of its look for a spare
 *     key.c          which key is watched, when the node is read and the sources are asked, and the verdict
 *     key_reading.c  one look at the signing state and the node
 *     key_scan.h     the key's signatures in the sources' blocks
 *     key_record.c   the evidence, which has to outlast the agent
 *     key_note.c     where the signing state stood in an outage, for the next agent */
#ifndef STAGGER_NODE_GUARD_KEY_INTERNAL_H
#define STAGGER_NODE_GUARD_KEY_INTERNAL_H

#include "node/guard/guard.h"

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
/* Adds the reading to the history in place of one in progress, and acts on the verdict. */
void key_end_reading(struct agent *agent, const struct key_reading *reading);

/* --- key_start.c --- */

/* Has the sources asked each second for a moment, and lets no shared answer stand in for theirs. */
void key_hasten(struct agent *agent);

/* --- witness.c --- */

void key_load_wait(struct agent *agent);
/* Enters this stage, and stores it. If that fails, key_poll_wait() tries again. */
void key_enter_stage(struct agent *agent, enum witness_stage stage);
/* Does what guard_follow_maintenance() does, and returns whether the wait lets the node start. */
bool key_follow_wait(struct agent *agent);
/* Does the same, and asks the witnesses that are due. */
void key_poll_wait(struct agent *agent);
void key_note_witnessed_start(struct agent *agent);

/* --- key_leftover.c --- */

/* What key.json says of a look for a spare that an earlier release has owed. */
enum key_old_debt { KEY_DEBT_NONE, KEY_DEBT_STORED, KEY_DEBT_NOT_KNOWN };

/* Enters the stage WITNESS_INHERITED if that look is owed, or a node might listen. */
void key_inherit_look(struct agent *agent, enum key_old_debt debt);
/* Takes the next step out of that stage. Call it at each poll. */
void key_clear_leftovers(struct agent *agent);
/* Puts the operator's lines back in any other stage, since restored settings can have the agent's. */
void key_restore_left_lines(const struct agent *agent);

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

enum key_old_debt key_load_record(struct agent *agent);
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
