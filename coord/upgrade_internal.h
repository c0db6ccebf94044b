/* Declarations shared by upgrade.c (events), upgrade_attempt.c (states), upgrade_rules.c
 * (quorums), upgrade_memory.c and upgrade_wait.c. */
#ifndef STAGGER_COORD_UPGRADE_INTERNAL_H
#define STAGGER_COORD_UPGRADE_INTERNAL_H

#include "coord/upgrade.h"
#include "coord/upgrade_say.h"

#define STARTS_MAX 3 /* exits in a row after which a binary counts as broken */

/* The context of one call of ladder_step(). */
struct attempt_step {
    struct ladder *l;
    struct ladder_memory *m;
    const struct ladder_event *event;
    const struct roll *roll;
    struct ladder_effects *effects;
    bool dirty; /* the memory has changed: PERSIST comes first */
    bool keep;  /* PERSIST also makes the counted STALLED claims final */
    bool work;  /* the state's work must be requested */
    bool tell;  /* this agent's record has changed */
};

struct ladder_rung ladder_here(const struct ladder *l); /* returns the current attempt */
struct height ladder_proof(const struct ladder *l);     /* returns its proving block, h0 + T */

/* Returns whether the attempt's node has been launched and should be running. */
static inline bool is_started(const struct ladder_memory *m)
{
    return m->state == LADDER_LAUNCHED || m->state == LADDER_ENROLLED;
}

/* Returns what this validator has signed last under the chain ID of the current attempt. */
static inline struct ladder_signed *own_signed(struct ladder *l)
{
    return &l->memory.own[ladder_here(l).new_id];
}

/* --- upgrade.c --- */

void attempt_effect(struct attempt_step *c, struct ladder_effect effect);
/* Emits a log message with up to three numbers. */
void attempt_say(struct attempt_step *c, enum ladder_line line, int64_t a, int64_t b,
                 int64_t third);
/* Emits a log message unless it repeats the previous one, for conditions that hold at every
 * check. */
void attempt_say_once(struct attempt_step *c, enum ladder_line line, int64_t a, int64_t b);
/* Makes a state transition, asserts that it is allowed, and has it persisted and announced. */
void attempt_move(struct attempt_step *c, enum ladder_state to);
/* Moves to STOPPING, and requests that the node is stopped. */
void attempt_stop(struct attempt_step *c);
/* Schedules a retry of the state's work. */
void attempt_again(struct attempt_step *c);

/* --- upgrade_attempt.c --- */

/* Runs the checks of the current state. Returns true if they made a transition. */
bool attempt_look(struct attempt_step *c);
/* Moves to BUILDING, and requests the data of the current attempt. */
void attempt_build(struct attempt_step *c);
/* Moves to LAUNCHED, or to BARRED if this validator has signed at the attempt's heights before.
 * `has_votes` says that it has done so on the data that are launched, which bars nothing. */
void attempt_launch(struct attempt_step *c, bool has_votes);
/* Decides from the stopped node's signing state whether to begin an attempt, resume this one or
 * leave it. */
void attempt_judge(struct attempt_step *c);
/* Lets a follower join the attempt that another node shows, even if it has missed the halt. */
void attempt_follow_shown(struct attempt_step *c);

/* --- upgrade_rules.c --- */

/* Returns whether more than two thirds have left this attempt. This validator counts by its
 * memory. */
bool rules_certificate(const struct attempt_step *c, uint32_t attempt);
/* Returns whether this validator must leave the attempt: two thirds have stalled or left, itself
 * included, or final statements of two thirds say so. */
bool rules_called(struct attempt_step *c);
/* Returns whether more than a third have seen this block of the current attempt, so that it
 * exists. */
bool rules_exists(const struct attempt_step *c, struct height height);
/* Returns whether more than a third have the proving block of this attempt, after a halt at
 * `last`. */
bool rules_over(const struct attempt_step *c, uint32_t attempt, struct height last);
/* Returns whether more than a third are barred from the current attempt, so that it can never
 * start. */
bool rules_hindered(const struct attempt_step *c);
/* Returns whether a node that has passed the halt of a switch takes part in the ladder: this host
 * can start it again, and the chain cannot continue without those that have halted at its block. */
bool rules_joins_halt(const struct attempt_step *c);
/* Returns whether STALLED can be reported: only in the first half of the trial, only by a
 * validator that could leave, and not in the last attempt, which has to stay open for a fix. */
bool rules_may_stall(const struct ladder *l);
/* Returns when STALLED is due if no block comes until then. */
struct instant rules_patience(const struct ladder *l);

enum rules_accord { ACCORD_WAIT, ACCORD_OURS, ACCORD_OTHERS, ACCORD_TIE };

/* Compares this node's last block (ROLL_LAST) or genesis (ROLL_GENESIS) with what the others
 * report. */
enum rules_accord rules_accord(const struct attempt_step *c, enum roll_ask ask);
/* Remembers the greatest power of agents heard so far, so that a restart does not make them seem
 * few. */
void rules_count_agents(struct attempt_step *c);

#endif
