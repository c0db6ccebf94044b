/* What the files of the member share: member.c (events), turn.c (states), change.c (a version on trial), alone.c (without a turn, without blocks),
 * silent.c (chains without pauses), follower.c (nodes that are not validators), command.c, wake.c, rules.c (refusals), say.c. */
#ifndef STAGGER_COORD_COORD_INTERNAL_H
#define STAGGER_COORD_COORD_INTERNAL_H

#include "coord/coord.h"
#include "coord/say.h"

#define EXPECTED_MS_MAX (INT64_C(365) * 86400 * 1000) /* of work that somebody waits for */

#define LEAVE_BLOCKS 3 /* from a pause to the set without it, and one more */
#define JOIN_BLOCKS 10 /* a join or unpause that stands in no block by then is sent again */

/* One step under way. */
struct step {
    struct coord *c;
    const struct coord_event *event;
    const struct view *view;
    struct coord_effects *effects;
    bool dirty; /* the memory has changed: a PERSIST comes first */
};

void step_move(struct step *s, enum coord_state to);
void step_effect(struct step *s, struct coord_effect effect);
/* A sentence with its numbers $1 and $2. */
void step_say(struct step *s, enum coord_line line, int64_t first, int64_t second);
/* Tells of the step's EVENT_REFUSED. Its code is 0 if no node has judged the transaction. */
void step_say_refusal(struct step *s);
/* One with a reason or more numbers, without its level and its number 0, the head. */
void step_tell(struct step *s, struct coord_say what);
void step_send(struct step *s, enum tx_kind tx, struct height timeout, uint32_t class_minutes);
void step_runtime(struct step *s, enum coord_step_kind step);
/* A step that has failed is not tried again: the node is in step, and may be in the set by the next time. */
void step_runtime_over(struct step *s);
bool step_runtime_works(
    const struct step *s); /* it is at the node, and does not wait for another try */
void step_ask_self(struct step *s);

/* Says a refusal, once in a row for the same reason. */
void step_refuse(struct step *s, enum coord_reason reason);

/* Lets the state's handler act on what is known until nothing moves any more. */
void turn_advance(struct step *s);

/* Whether a transaction of ours may be in a mempool. */
bool turn_in_flight(const struct step *s);

/* Returns false while a transaction waits for its retry, its block or its timeout. */
bool turn_may_send(const struct step *s);
void turn_send_join(struct step *s);

/* No transaction of ours matters any more. */
void turn_forget_flight(struct step *s);

/* The block shows us as a member that signs, after the pause of this turn: whatever we remember, nobody may stop us. */
bool turn_signs_again(const struct step *s, struct height head);
/* Returns whether the latest block shows that, and its signature cannot be from before the stop. */
bool turn_is_seen_signing(const struct step *s);

/* Back into the set from wherever we are, as at the end of a turn. */
void turn_begin_return(struct step *s);

/* After a lost journal we stay in the set longer than a forgotten pause could take: none was on its way, and a
 * pause from now on is somebody else's. */
void turn_note_nothing_lost(struct step *s);

/* Into PAUSING; a pause of an earlier turn, which a lost journal no longer tells apart, is not waited for. */
void turn_begin_pause(struct step *s, bool forced);

/* Whether our node follows the chain, so that we may ask back into the set. */
bool turn_node_in_step(const struct coord *c, const struct view *view);

/* The handlers of OFFLINE, SYNCING and UNPAUSING, for who sees no blocks. */
void turn_work(struct step *s);
/* Returns whether a maintenance keeps the node down, although the validator has to be unpaused for an upgrade. */
bool turn_stays_down(const struct coord *c);
/* Returns whether that unpause is still needed. */
bool turn_owes_unpause(const struct coord *c, const struct view *view);
/* Returns the chain's time after which the one that was sent counts as lost. */
struct instant turn_find_unpause_deadline(const struct coord *c, const struct view *view);
void turn_sync(struct step *s);
void turn_ask_back(struct step *s);
void settle_act(struct step *s); /* and of SETTLING */

/* Whoever stopped our node: it has to run before we can return, and until the turn is over. */
void turn_keep_up(struct step *s);

/* A turn's change of the node: turn_change.c, by change.h. To be asked with every event, before the state acts. */
void change_look(struct step *s);
void change_on_runtime(struct step *s); /* EVENT_RUNTIME */
void change_sign(struct step *s);       /* the validator has signed with it, */
void change_disprove(
    struct step *s); /* or was put out of the set since it follows the blocks and signs none */
void change_leave(struct step *s); /* the next turn begins, or an upgrade has replaced it */
void change_back(struct step *s);  /* the previous version returns, with its data */

/* Its node follows the chain, the validator is in the set, and the blocks lack its signature. */
bool change_is_mute(const struct step *s);
/* Drops or puts off a failed rollback whose node seems repaired. Returns whether it has. */
bool change_yields_to_repair(struct step *s);
/* The node neither signs nor is about to: what the operator asks for begins at once. */
bool change_is_useless(const struct step *s);
void change_begin(struct step *s);
/* The turn is cancelled after its node was taken down. */
void change_cancel(struct step *s);
void change_on_withdrawn(struct step *s); /* EVENT_WITHDRAWN */
void change_on_upgraded(struct step *s);  /* EVENT_UPGRADED */

/* A chain that can pause nobody has a way of its own through the states. */
bool silent_chain(const struct view *view);
bool silent_turns(const struct coord *c, const struct view *view); /* or a follower's */
void silent_watch(struct step *s);                                 /* since when it signs nothing */
void silent_advance(struct step *s);
void silent_begin(struct step *s);   /* the node is to be stopped */
void silent_stopped(struct step *s); /* it is */

/* Where the turn of a node that is not a validator differs from those (follower.c). */
void follower_begin_if_permitted(struct step *s);
void follower_end_turn(struct step *s);

/* The view has no blocks at all: they cannot be read. */
bool alone_is_blind(const struct view *view);

/* The chain itself has paused us, at an upgrade for which we had not voted YES. */
bool alone_by_upgrade(const struct step *s);
/* The errand costs nobody a place, so it needs no turn: it begins from IDLE. */
bool alone_may_begin(const struct step *s);
void alone_begin(struct step *s); /* if it may */

/* The state's handler without blocks. */
void alone_step(struct step *s);

/* Returns the member's moment for making a block, counted from its latest one. */
struct instant filler_find_moment(const struct coord *c, const struct view *view);
void filler_send_if_due(struct step *s);
void filler_on_refused(struct step *s);

/* Returns the time without a block after which none comes by itself. */
int64_t wake_measure_quiet_ms(const struct coord *c, const struct view *view);

/* When a chain without empty blocks is taken to rest: nothing more came behind our return. */
struct instant wake_resting(const struct coord *c, const struct view *view);

/* The operator's command; the refusal's reason, or REASON_NONE. */
enum coord_reason command_take(struct step *s, enum coord_command command, int64_t expected_ms);

/* A pause by force has missed its blocks, or failed in one. */
void command_force_again(struct step *s);
/* Returns whether the maintenance that is asked for was forced, so that it must not wait for a turn. */
bool command_owes_force(const struct coord *c);
/* Returns whether the host lets no turn begin for the request, not even one without a permit. */
bool command_is_withheld(const struct coord *c);
/* In SETTLING, where no one pauses: repeats a forced stop that has failed or was interrupted, or gives it up. */
void command_repeat_forced_stop(struct step *s);
/* Returns whether the interrupted stop of an urgent patch can be repeated although the node signs. */
bool command_may_resume_forced_stop(const struct step *s);
/* Says why a pause by force has ended without its maintenance. Call it after the last move. */
void command_tell_force_given_up(struct step *s, enum coord_reason reason);

/* The reboot that has waited for a maintenance, when that is over or called off. */
void command_take_later(struct coord_memory *m);

/* Header time of the chain now, by the latest header and how long ago it came: our own clock may be wrong. */
struct instant rules_chain_now(const struct coord *c, struct instant now);

/* An upgrade comes before a turn begun now would be over, or it is so close that everybody must be back. */
bool rules_window_closed(const struct coord *c, const struct view *view, struct instant chain_now);

/* Returns what prevents a turn whatever the draw says, or REASON_NONE. */
enum coord_reason rules_find_obstacle(const struct coord *c, const struct view *view);

/* An upgrade is to come without our YES. Once a header has reached its time it is over: who is out then was put out. */
bool rules_unvoted(const struct coord *c);

/* A validator that is out without a YES vote would stop the chain at upgrade_time (PROTOCOL.md, "Before an upgrade"). */
bool rules_must_return(const struct coord *c, const struct view *view, struct instant chain_now);
/* So long before: the operator's margin, or what it takes at least to stand in a block. */
int64_t rules_return_ms(const struct coord *c, const struct view *view);

/* Keeps the freeze (PROTOCOL.md) by the draw; returns whether it changed. */
bool rules_update_freeze(struct coord *c, const struct view *view, const struct draw *draw);

/* How many joins of ours the round has, as the next block, the earliest that can hold another, will count them. Soon after a start
 * there may be one more on its way, which a lost journal knew of. */
uint32_t rules_joins(const struct coord *c, const struct view *view);

/* Whether the operator's own floor or cap leaves room for another join. */
bool rules_has_own_places(const struct coord *c, const struct view *view);

/* Who signs at the head, and what the latest draw says must; weights like the draw's. No draw, no floor. */
struct rules_level {
    int64_t live, floor;
};
struct rules_level rules_level(const struct coord *c, const struct view *view);

/* What no force may do: it would stop the chain for good. */
enum coord_reason rules_fatal(const struct coord *c, const struct view *view,
                              struct instant chain_now);

/* Returns whether the validator is in the set after the member's block. A host can ask while the
 * member has slept for more blocks than the view keeps, and then the latest set answers. */
static inline bool coord_in_set(const struct coord *c, const struct view *view)
{
    const struct height next = height_after(c->head, 1);
    return view_in_set(view, c->self,
                       view_has_set(view, next) ? next : height_after(view_head(view), 1));
}

/* Returns whether the requested work begins with the step STOP. For a maintenance on a chain with a
 * pause, the operator stops the node, unless a group has to know when that happens. */
static inline bool coord_stops_node(const struct coord *c)
{
    return c->memory.errand == ERRAND_REBOOT || c->policy->in_group;
}

/* The chain makes no blocks: nobody loses a signature while this node is away. */
static inline bool coord_has_halted(const struct coord *c)
{
    return c->node.known && c->node.halted;
}

/* The latest draw that a reader at this head may know; NULL before the first. */
static inline const struct draw *coord_latest_draw(const struct coord *c, const struct view *view)
{
    return view_draw(view, charter_boundary(view_charter(view), c->head));
}

#endif
