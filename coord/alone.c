/* Handles the two cases in which a member acts without the draw: work on a node that the network
 * does not need now, and the return from a turn while no blocks can be read. Without blocks no
 * turn starts, and one in progress is finished from the validator's status as any node reports
 * it. */
#include <assert.h>

#include "coord/coord_internal.h"

bool alone_is_blind(const struct view *view)
{
    return view_head(view).n == 0;
}

/* Returns whether the chain itself paused this validator, at an upgrade that it had not voted
 * for. */
bool alone_by_upgrade(const struct step *s)
{
    const struct coord *c = s->c;
    bool voted_out = c->own.by_upgrade && view_is_whole(s->view) &&
                     view_validator(s->view, c->self)->pause.n == 0;
    return c->own.known && c->own.status == COORD_IS_PAUSED && !c->own.by_trustees &&
           (voted_out || view_back_since_pause(s->view, c->self));
}

/* Returns whether stopping the node could cost the network a signature, so that it needs a turn.
 * It cannot if the validator is out of the set and not returning, or already signs nothing. The
 * draw gives no permit to a validator that does not sign, so its restart would wait forever. */
static bool would_node_be_missed(const struct step *s)
{
    const struct coord *c = s->c;
    bool down = c->node.known && !c->node.reachable;
    if (c->node.is_need_unknown)
        return true;
    if (alone_is_blind(s->view))
        return !down;
    if (!view_pulse(s->view, c->head))
        return true;
    if (coord_in_set(c, s->view) && coord_has_halted(c))
        return false;
    if (coord_in_set(c, s->view))
        return c->memory.errand != ERRAND_REBOOT ||
               (down ? view_live(s->view, c->self)
                     : !turn_node_in_step(c, s->view) || coord_is_missed(c, s->view));
    if (!c->own.known || c->own.status == COORD_ACTIVE || c->own.status == COORD_UNKNOWN)
        return true;
    /* Someone paused it by hand, and might be working on it. */
    return c->own.status == COORD_IS_PAUSED && !c->own.by_trustees && !down &&
           c->memory.errand == ERRAND_REBOOT && !alone_by_upgrade(s);
}

/* Returns whether fewer validators are live than the floor, so that a running node must return
 * to the set and not be stopped for work. This does not apply after an upgrade, which can pause
 * many validators that only the work brings back. */
static bool is_needed_for_floor(const struct step *s)
{
    const struct coord *c = s->c;
    if (!view_pulse(s->view, c->head) || (c->node.known && !c->node.reachable) ||
        coord_has_halted(c) || alone_by_upgrade(s))
        return false;
    struct rules_level level = rules_level(c, s->view);
    return level.live < level.floor;
}

/* Returns whether the requested restart or maintenance can start now, without a turn. */
bool alone_may_begin(const struct step *s)
{
    const struct coord_memory *m = &s->c->memory;
    /* A halted chain will never include a pending join. */
    bool stuck = coord_has_halted(s->c) && m->flight.kind == TX_JOIN;
    if (command_is_withheld(s->c))
        return false;
    return m->errand != ERRAND_NONE && !m->held && !s->c->store_broken &&
           (stuck || !turn_in_flight(s)) && !would_node_be_missed(s) && !is_needed_for_floor(s) &&
           !rules_must_return(s->c, s->view, rules_chain_now(s->c, s->event->now));
}

/* Starts the requested restart or maintenance without a turn, if alone_may_begin() allows it. */
void alone_begin(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool reboot = m->errand == ERRAND_REBOOT;
    assert(m->state == COORD_IDLE);
    if (!alone_may_begin(s))
        return;
    turn_forget_flight(s);
    if (!reboot) /* work by hand is the operator's responsibility */
        change_leave(s);
    m->pause = HEIGHT_NONE; /* it was that of the previous turn */
    m->entered =
        view_pulse(s->view, s->c->head) && coord_in_set(s->c, s->view) ? s->c->head : HEIGHT_NONE;
    m->attempts = 0;
    step_move(s, COORD_OFFLINE);
    step_runtime_over(s);
    step_say(s, SAY_ALONE, 0, 0);
    if (coord_stops_node(s->c))
        step_runtime(s, STEP_STOP);
    else
        step_say(s, SAY_MAINTENANCE, 0, 0);
}

/* --- finishing a turn while no blocks can be read --- */

struct coord_self coord_weigh_self(const struct coord_memory *memory, struct coord_self said,
                                   struct height height)
{
    /* The height of a pause that no block has shown is a guess, and `membership` never has that. */
    bool is_pause_latest = memory->state >= COORD_PAUSED && memory->state <= COORD_UNPAUSING &&
                           memory->membership.n == memory->pause.n;
    if (!is_pause_latest || height.n == 0 || height.n >= memory->pause.n)
        return said;
    return (struct coord_self){.known = true, .status = COORD_IS_PAUSED, .funded = true};
}

/* Moves to PAUSED once a node reports the validator as paused. The pause is assumed to be in the
 * last block before its transaction would have expired. */
static void confirm_pause_without_blocks(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    if (!s->c->own.known || s->c->own.status != COORD_IS_PAUSED)
        return;
    if (m->pause.n == 0)
        m->pause = m->flight.timeout.n > 0 ? m->flight.timeout : height_at(1);
    m->entered = HEIGHT_NONE;
    m->attempts = 0;
    turn_forget_flight(s);
    step_move(s, COORD_PAUSED);
}

/* Gives the turn up and unpauses, because the floor cannot be checked before the node stops. */
static void give_up_turn_without_blocks(struct step *s)
{
    step_tell(s, (struct coord_say){.line = SAY_GIVEN_BACK, .reason = REASON_HISTORY});
    step_move(s, COORD_UNPAUSING);
}

/* Waits for the node to sync, unpauses, and moves to SETTLING once the validator is active. */
static void return_to_set_without_blocks(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    if (s->c->own.known && s->c->own.status == COORD_ACTIVE) {
        turn_forget_flight(s);
        m->entered = m->pause.n > 0 ? m->pause : height_at(1);
        step_move(s, COORD_SETTLING);
    } else if (m->state == COORD_SYNCING)
        turn_sync(s);
    else
        turn_ask_back(s);
}

/* Runs the current state's handler for the case that no blocks can be read. */
void alone_step(struct step *s)
{
    static void (*const states[COORD_STATE_COUNT])(struct step *) = {
        [COORD_IDLE] = alone_begin,
        [COORD_PAUSING] = confirm_pause_without_blocks,
        [COORD_PAUSED] = give_up_turn_without_blocks,
        [COORD_OFFLINE] = turn_work,
        [COORD_SYNCING] = return_to_set_without_blocks,
        [COORD_UNPAUSING] = return_to_set_without_blocks,
    };
    if (states[s->c->memory.state])
        states[s->c->memory.state](s);
}
