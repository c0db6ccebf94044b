/* Runs a turn of a node that is not a validator (a follower), on any chain. It goes through the
 * states of silent.c, with two differences: every turn needs the caller's permit, because only the
 * caller knows who depends on this node; and a turn ends when the node is in sync. */
#include "coord/coord_internal.h"

/* Starts the turn if there is a permit, and nothing else forbids it. */
void follower_begin_if_permitted(struct step *s)
{
    if (s->event->kind != EVENT_PERMIT || command_is_withheld(s->c))
        return;
    enum coord_reason reason = coord_may_stop(s->c, s->view);
    if (reason != REASON_NONE)
        step_refuse(s, reason);
    else
        silent_begin(s);
}

/* In SETTLING: ends the turn once the node is in sync. A version on trial stays on trial. */
void follower_end_turn(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    turn_keep_up(s);
    if (step_runtime_works(s) || !turn_node_in_step(s->c, s->view))
        return;
    step_runtime_over(s);
    m->lost = m->forced = false;
    if (!m->trial)
        m->attempts = 0;
    command_take_later(m);
    step_move(s, COORD_DONE);
    step_say(s, SAY_DONE_IN_SYNC, 0, 0);
}
