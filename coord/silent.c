/* Runs a turn on a chain that cannot pause a validator (OPEN.md). With a permit the node is
 * stopped, and the turn ends when it signs again. No transaction is sent. The caller runs the draw,
 * reports a permit while it is valid, and checks it once more right before the stop.
 *
 *     IDLE --> WAITING -- EVENT_PERMIT --> OFFLINE --> SYNCING --> SETTLING --> DONE
 *                 ^                           |                       |
 *                 +---------------------------+-- it was not stopped, or there is more to do
 */
#include <assert.h>

#include "coord/coord_internal.h"

#define SILENT_MS 20000 /* fast chains omit healthy validators from single commits */
#define COMMITS_MAX 64

/* Returns whether this is a chain without a pause. */
bool silent_chain(const struct view *view)
{
    return view_chain(view) == CHAIN_OPEN;
}

/* Returns whether a turn stops the node without any transaction. */
bool silent_turns(const struct coord *c, const struct view *view)
{
    return silent_chain(view) || c->policy->is_follower;
}

static bool view_has_latest_block(const struct step *s)
{
    return view_pulse(s->view, s->c->head) != NULL;
}

static bool is_known_out_of_set(const struct step *s)
{
    return view_has_latest_block(s) && !coord_in_set(s->c, s->view);
}

/* Returns whether the view has the commits of about the last SILENT_MS, and the validator is in
 * none of them or is out of the set. */
static bool has_no_recent_signature(const struct coord *c, const struct view *view)
{
    int64_t block_ms = view_block_ms(view, c->head);
    uint32_t commits =
        block_ms <= SILENT_MS / COMMITS_MAX ? COMMITS_MAX : (uint32_t)(SILENT_MS / block_ms) + 3;
    commits = commits < COMMITS_MAX ? commits : COMMITS_MAX;
    return view_pulse(view, c->head) && c->head.n > view_first(view).n + commits &&
           !(coord_in_set(c, view) && view_signed_lately(view, c->self, commits));
}

/* Tracks since when the validator has not signed although it is in the set and its node is in
 * sync. */
void silent_watch(struct step *s)
{
    struct coord *c = s->c;
    bool mute = view_pulse(s->view, c->head) && coord_in_set(c, s->view) &&
                !view_signed(s->view, c->self, c->head) && turn_node_in_step(c, s->view);
    if (!mute)
        c->mute = INSTANT_NEVER;
    else if (c->mute.ms == INSTANT_NEVER.ms)
        c->mute = s->event->now;
}

/* Returns whether the validator has entered the set too lately for any commit to have its
 * signature. On a chain with few blocks that lasts for minutes. */
static bool has_just_entered_set(const struct coord *c, const struct view *view)
{
    return c->policy->heeds_node && view_pulse(view, height_before(c->head, 2)) &&
           !view_in_set(view, c->self, height_before(c->head, 1));
}

/* Returns whether stopping the node would cost the chain a signature. Missed blocks alone do not
 * rule that out: a host that was cut off for a minute gets them all at once, and signs the next
 * one. */
bool coord_is_missed(const struct coord *c, const struct view *view)
{
    if (c->node.is_need_unknown || !has_no_recent_signature(c, view))
        return true;
    return c->policy->trial && coord_in_set(c, view) && turn_node_in_step(c, view) &&
           (c->mute.ms == INSTANT_NEVER.ms || instant_since(c->head_seen, c->mute) < SILENT_MS ||
            has_just_entered_set(c, view));
}

/* Starts the turn: moves to OFFLINE, and requests that the node is stopped. */
void silent_begin(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    change_leave(s);
    m->pause = m->entered = HEIGHT_NONE;
    if (m->state != COORD_IDLE && coord_between_turns(m->state))
        step_move(s, COORD_IDLE);
    step_move(s, COORD_OFFLINE);
    step_runtime(s, STEP_STOP);
    step_say(s, m->errand == ERRAND_REBOOT ? SAY_OFFLINE : SAY_STOPPED_FOR_WORK,
             m->expected_ms / 1000, 0);
}

/* Starts the turn if there is a permit or the node needs none, and nothing else forbids it. */
static void begin_turn_if_allowed(struct step *s)
{
    const struct coord_memory *m = &s->c->memory;
    bool missed = coord_is_missed(s->c, s->view) && !coord_has_halted(s->c);
    if (missed && s->event->kind != EVENT_PERMIT)
        return;
    missed &= !alone_is_blind(s->view); /* a permit without blocks is for a node that is down */
    if (command_is_withheld(s->c))
        return;
    enum coord_reason reason = REASON_NONE;
    if (missed)
        reason = coord_may_stop(s->c, s->view);
    else if (m->held)
        reason = REASON_HOLD;
    else if (s->c->store_broken)
        reason = REASON_STORE;
    if (reason != REASON_NONE) {
        step_refuse(s, reason);
        return;
    }
    step_say(s, missed ? SAY_OUR_TURN : SAY_ALONE, 0, 0);
    silent_begin(s);
}

/* In IDLE, WAITING and DONE: waits for a permit if there is a request, and otherwise reports a
 * jailed validator. */
static void act_between_turns(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    if (c->policy->trial && turn_node_in_step(c, s->view))
        turn_note_nothing_lost(s); /* any later stop is the operator's */
    if (m->errand != ERRAND_NONE) {
        if (m->state == COORD_DONE)
            step_move(s, COORD_IDLE);
        if (m->state == COORD_IDLE)
            step_move(s, COORD_WAITING);
        if (c->policy->is_follower)
            follower_begin_if_permitted(s);
        else
            begin_turn_if_allowed(s);
        return;
    }
    if (m->state == COORD_WAITING) {
        m->attempts = 0;
        step_move(s, COORD_IDLE);
    }
    if (is_known_out_of_set(s) && c->own.known && c->own.status == COORD_JAILED)
        step_refuse(s, REASON_JAILED);
}

/* Starts the return after the work, and queries validator and node again, since what was known
 * before the stop is stale. */
static void begin_return(struct step *s)
{
    turn_begin_return(s);
    step_ask_self(s);
    s->c->node.known = false;
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
}

/* Records the height at which the node has stopped. For a maintenance, that was the last step. */
void silent_stopped(struct step *s)
{
    if (s->c->memory.pause.n == 0) /* otherwise it has been down since that height */
        s->c->memory.pause = s->c->head;
    if (s->c->memory.errand == ERRAND_REBOOT)
        return;
    step_runtime_over(s);
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
}

/* In OFFLINE: starts the return once the steps are over or the node signs again. A permit is for
 * one stop, so a stop that failed, or was interrupted with the node still signing, needs another
 * turn, unless it is an urgent patch's. A maintenance lasts until the operator ends it or has the
 * node sign again. */
static void act_while_offline(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool works = step_runtime_works(s), rests = m->step == STEP_NONE;
    bool over = rests && (m->errand == ERRAND_NONE || m->attempts > 0);
    bool in_step = turn_node_in_step(s->c, s->view);
    bool given_up = !works && m->step == STEP_RESTORE && in_step;
    bool signs = !works && (!rests || in_step) && turn_is_seen_signing(s);
    if (!over && !given_up && !signs)
        return;
    if (signs && command_may_resume_forced_stop(s)) {
        step_runtime(s, STEP_STOP);
        return;
    }
    if (signs && rests)
        m->errand = ERRAND_NONE;
    if (!rests)
        step_runtime_over(s);
    step_say(s, SAY_SYNCING, 0, 0);
    begin_return(s);
}

/* In SYNCING: keeps the node running, and moves to SETTLING once it is in sync. */
static void act_while_syncing(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool works = step_runtime_works(s) && m->step != STEP_START;
    if (works || !turn_node_in_step(s->c, s->view)) {
        turn_keep_up(s);
        return;
    }
    step_runtime_over(s);
    m->entered = s->c->head;
    step_move(s, COORD_SETTLING);
}

/* In SETTLING: ends the turn at the validator's first signature. Out of the set there is none,
 * so it queries whether the validator is jailed and then ends the turn. */
static void act_while_settling(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    bool out = is_known_out_of_set(s);
    turn_keep_up(s);
    if (!view_has_latest_block(s) || c->head.n <= m->entered.n + m->trial || step_runtime_works(s))
        return;
    if (m->trial && m->errand != ERRAND_NONE && change_is_mute(s)) {
        change_begin(s);
        return;
    }
    if (out && (c->asked.n <= m->entered.n || !c->own.known)) {
        if (c->asked.n < c->head.n)
            step_ask_self(s);
        return;
    }
    /* The block after the stop has a signature from before it, which says nothing of the node that
     * runs now. */
    bool is_from_before = c->policy->needs_new_signature && c->head.n <= m->pause.n + 1;
    if (!out && (is_from_before || !view_signed(s->view, c->self, c->head)))
        return;
    m->step = STEP_NONE;
    if (m->trial)
        change_sign(s);
    m->lost = m->forced = false;
    command_take_later(m);
    if (m->errand != ERRAND_NONE) {
        step_move(s, COORD_IDLE);
        return;
    }
    if (!m->trial)
        m->attempts = 0;
    step_move(s, COORD_DONE);
    if (!out)
        step_say(s, SAY_DONE, (int64_t)c->head.n, 0);
}

/* Leaves a state that only chains with a pause have, since what it waits for will never come. A
 * journal can hold one after a change of chain.kind. */
static void leave_state_of_other_chain(struct step *s)
{
    enum coord_state state = s->c->memory.state;
    turn_forget_flight(s);
    if (state == COORD_JOINING)
        step_move(s, COORD_WAITING);
    else if (state == COORD_PAUSING)
        step_move(s, COORD_JOINING);
    else
        step_move(s, COORD_SETTLING);
}

/* Runs the handler of the current state until the state no longer changes. */
void silent_advance(struct step *s)
{
    static void (*const states[COORD_STATE_COUNT])(struct step *) = {
        [COORD_IDLE] = act_between_turns,    [COORD_WAITING] = act_between_turns,
        [COORD_DONE] = act_between_turns,    [COORD_OFFLINE] = act_while_offline,
        [COORD_SYNCING] = act_while_syncing, [COORD_SETTLING] = act_while_settling,
    };
    enum coord_state before;
    if (s->c->memory.flight.kind != TX_OTHER) /* left from a different kind of chain */
        turn_forget_flight(s);
    do {
        before = s->c->memory.state;
        if (before == COORD_SETTLING && command_owes_force(s->c))
            command_repeat_forced_stop(s);
        else if (before == COORD_SETTLING && s->c->policy->is_follower)
            follower_end_turn(s);
        else
            (states[before] ? states[before] : leave_state_of_other_chain)(s);
    } while (s->c->memory.state != before);
}
