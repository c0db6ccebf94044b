/* A turn on a chain that can pause nobody (OPEN.md): with a permit the node is stopped, and when it signs again the turn is
 * over. Nothing is sent. The draw is made outside, a permit told at the moment in which it is good, and looked at once more right
 * before the stop.
 *
 *     IDLE --> WAITING -- EVENT_PERMIT --> OFFLINE --> SYNCING --> SETTLING --> DONE
 *                 ^                           |                       |
 *                 +---------------------------+-- it was not stopped, or there is more to do
 */
#include <assert.h>

#include "coord/coord_internal.h"

#define SILENT_MS 20000 /* fast chains leave out single commits of validators that are well */
#define COMMITS_MAX 64

bool silent_chain(const struct view *view)
{
    return view_chain(view) == CHAIN_OPEN;
}

static bool is_current(const struct step *s)
{
    return view_pulse(s->view, s->c->head) != NULL;
}

static bool is_out(const struct step *s)
{
    return is_current(s) && !coord_in_set(s->c, s->view);
}

static bool signs_nothing(const struct coord *c, const struct view *view)
{
    int64_t block_ms = view_block_ms(view, c->head);
    uint32_t commits =
        block_ms <= SILENT_MS / COMMITS_MAX ? COMMITS_MAX : (uint32_t)(SILENT_MS / block_ms) + 3;
    commits = commits < COMMITS_MAX ? commits : COMMITS_MAX;
    return view_pulse(view, c->head) && c->head.n > view_first(view).n + commits &&
           !(coord_in_set(c, view) && view_signed_lately(view, c->self, commits));
}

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

/* A host that was cut off for a minute is shown all blocks of that time at once. Its node signs the next one. */
bool coord_is_missed(const struct coord *c, const struct view *view)
{
    if (!signs_nothing(c, view))
        return true;
    return c->policy->trial && coord_in_set(c, view) && turn_node_in_step(c, view) &&
           (c->mute.ms == INSTANT_NEVER.ms || instant_since(c->head_seen, c->mute) < SILENT_MS);
}

void silent_begin(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    change_leave(s);
    m->pause = m->entered = HEIGHT_NONE;
    if (m->state != COORD_IDLE)
        step_move(s, COORD_IDLE);
    step_move(s, COORD_OFFLINE);
    step_runtime(s, STEP_STOP);
    step_say(s, m->errand == ERRAND_REBOOT ? SAY_OFFLINE : SAY_STOPPED_FOR_WORK,
             m->expected_ms / 1000, 0);
}

static void begin_if_allowed(struct step *s)
{
    const struct coord_memory *m = &s->c->memory;
    bool missed = coord_is_missed(s->c, s->view) && !coord_has_halted(s->c);
    if (missed && s->event->kind != EVENT_PERMIT)
        return;
    enum coord_reason reason = missed               ? coord_may_stop(s->c, s->view)
                               : m->held            ? REASON_HOLD
                               : s->c->store_broken ? REASON_STORE
                                                    : REASON_NONE;
    if (reason != REASON_NONE) {
        step_refuse(s, reason);
        return;
    }
    step_say(s, missed ? SAY_OUR_TURN : SAY_ALONE, 0, 0);
    silent_begin(s);
}

static void between_turns(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    if (c->policy->trial && turn_node_in_step(c, s->view))
        turn_note_nothing_lost(s); /* from now on it is people who stop it */
    if (m->errand != ERRAND_NONE) {
        if (m->state == COORD_DONE)
            step_move(s, COORD_IDLE);
        if (m->state == COORD_IDLE)
            step_move(s, COORD_WAITING);
        begin_if_allowed(s);
        return;
    }
    if (m->state == COORD_WAITING) {
        m->attempts = 0;
        step_move(s, COORD_IDLE);
    }
    if (is_out(s) && c->own.known && c->own.status == COORD_JAILED)
        step_refuse(s, REASON_JAILED);
}

/* What was heard before the node stopped is stale. */
static void come_back(struct step *s)
{
    turn_begin_return(s);
    step_ask_self(s);
    s->c->node.known = false;
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
}

void silent_stopped(struct step *s)
{
    if (s->c->memory.pause.n == 0) /* else it has been away since then */
        s->c->memory.pause = s->c->head;
    if (s->c->memory.errand == ERRAND_REBOOT)
        return;
    step_runtime_over(s);
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
}

/* A permit is for one stop: one that failed, or was cut short and the node signs, needs another turn. Work by hand lasts until the
 * operator ends it, or has the node sign again. */
static void offline(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool works = step_runtime_works(s), rests = m->step == STEP_NONE;
    bool over = rests && (m->errand == ERRAND_NONE || m->attempts > 0);
    bool in_step = turn_node_in_step(s->c, s->view);
    bool given_up = !works && m->step == STEP_RESTORE && in_step;
    bool signs = !works && (!rests || in_step) && turn_signs_again(s, s->c->head);
    if (!over && !given_up && !signs)
        return;
    if (signs && rests)
        m->errand = ERRAND_NONE;
    if (!rests)
        step_runtime_over(s);
    step_say(s, SAY_SYNCING, 0, 0);
    come_back(s);
}

static void sync(struct step *s)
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

/* Out of the set nobody sees it sign; whether the chain has jailed it is asked anew. */
static void settle(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    bool out = is_out(s);
    turn_keep_up(s);
    if (!is_current(s) || c->head.n <= m->entered.n + m->trial || step_runtime_works(s))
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
    /* The block after the stop has a signature from before it, which says nothing of a restored node. */
    bool is_from_before = m->failed && c->head.n <= m->pause.n + 1;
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

/* A journal of when chain.kind was another: nothing that it waits for will come. */
static void leave_other_chain(struct step *s)
{
    enum coord_state state = s->c->memory.state;
    turn_forget_flight(s);
    step_move(s, state == COORD_JOINING   ? COORD_WAITING
                 : state == COORD_PAUSING ? COORD_JOINING
                                          : COORD_SETTLING);
}

void silent_advance(struct step *s)
{
    static void (*const states[COORD_STATE_COUNT])(struct step *) = {
        [COORD_IDLE] = between_turns, [COORD_WAITING] = between_turns, [COORD_DONE] = between_turns,
        [COORD_OFFLINE] = offline,    [COORD_SYNCING] = sync,          [COORD_SETTLING] = settle,
    };
    enum coord_state before;
    if (s->c->memory.flight.kind != TX_OTHER) /* likewise of another kind of chain */
        turn_forget_flight(s);
    do {
        before = s->c->memory.state;
        (states[before] ? states[before] : leave_other_chain)(s);
    } while (s->c->memory.state != before);
}
