/* The SETTLING state: the validator is back in the set, and the turn ends when it signs. */
#include "coord/coord_internal.h"

#define ENTER_BLOCKS 4 /* allowed from an unpause to the set, before the status is queried */

/* Returns whether the node is in sync on an idle chain without empty blocks. That is enough to
 * end the turn, because the next block might be a long time away. */
static bool is_synced_on_idle_chain(const struct step *s)
{
    return !view_empty_blocks(s->view) && turn_node_in_step(s->c, s->view) &&
           s->event->now.ms >= wake_resting(s->c, s->view).ms;
}

/* Records the first block with this validator's signature. Returns whether `settle_blocks` have
 * passed since, or the chain is idle. */
static bool check_turn_settled(const struct step *s)
{
    struct coord *c = s->c;
    /* A block carries the previous block's commit, which the old version might have signed. */
    uint64_t first = c->memory.entered.n + c->memory.trial;
    if (c->signing.n <= c->memory.entered.n && c->head.n > first &&
        view_signed(s->view, c->self, c->head))
        c->signing = c->head;
    uint64_t m = view_charter(s->view)->settle_blocks;
    /* That signature proves nothing once the validator is silent again: a version on trial can have
     * got stuck since, and a spare can have made it while the node waited for its start. */
    bool is_in_doubt = c->node.unproven || step_runtime_works(s);
    if (c->policy->heeds_node && is_in_doubt && c->head.n >= c->signing.n + m &&
        !view_live(s->view, c->self))
        c->signing = HEIGHT_NONE;
    if (is_synced_on_idle_chain(s))
        return true;
    return c->signing.n > c->memory.entered.n && c->head.n + 1 >= c->signing.n + m;
}

/* Ends the turn, and joins the queue again if another request is waiting. */
static void finish_turn(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool signing = s->c->signing.n > m->entered.n;
    m->step = STEP_NONE; /* a failed step no longer matters, as the node signs */
    if (signing)
        change_sign(s);
    m->lost = false;
    m->forced = false;
    s->c->own.status = COORD_ACTIVE; /* a signature shows it as well as a query would */
    command_take_later(m);
    if (m->errand != ERRAND_NONE) {
        step_move(s, COORD_JOINING);
        return;
    }
    step_move(s, COORD_DONE);
    step_say(s, signing ? SAY_DONE : SAY_DONE_RESTING,
             (int64_t)(signing ? s->c->signing.n : m->entered.n), 0);
}

/* Returns whether the turn's own pause still stands. Without blocks, the return was taken from a
 * node's word, which coord_weigh_self() cannot doubt if its height or the pause's is not known. */
static bool is_own_pause_standing(const struct step *s)
{
    const struct coord_memory *m = &s->c->memory;
    struct height latest = view_validator(s->view, s->c->self)->pause;
    return m->entered.n == m->pause.n && latest.n > 0 && latest.n <= m->pause.n;
}

/* Handles the SETTLING state: ends the turn once the validator signs, or finds out why it has
 * not entered the set. */
void settle_act(struct step *s)
{
    struct coord *c = s->c;
    if (coord_in_set(c, s->view)) {
        if (check_turn_settled(s) && !step_runtime_works(s))
            finish_turn(s);
        else if (c->memory.trial && c->memory.errand != ERRAND_NONE && change_is_mute(s))
            change_begin(s);
        return;
    }
    if (c->head.n < c->memory.entered.n + ENTER_BLOCKS)
        return;
    if (c->asked.n < c->memory.entered.n + ENTER_BLOCKS) {
        step_ask_self(s); /* the known status is stale */
    } else if (c->own.known && c->own.status == COORD_INACTIVE) {
        /* Without a return of its own, it can have become inactive before the version was
         * installed. */
        if (!c->policy->needs_new_signature || c->memory.membership.n == c->memory.entered.n)
            change_disprove(s);
        c->memory.entered = HEIGHT_NONE;
        step_move(s, COORD_UNPAUSING);
    } else if (c->own.known && c->own.status == COORD_IS_PAUSED && is_own_pause_standing(s)) {
        c->memory.entered = HEIGHT_NONE;
        step_move(s, COORD_UNPAUSING);
    } else if (c->own.known && c->own.status == COORD_IS_PAUSED) {
        step_move(s, COORD_IDLE);
    } else if (c->asked.n < c->head.n) {
        step_ask_self(s);
    }
}
