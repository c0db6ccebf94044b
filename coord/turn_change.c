/* The version that a turn has installed is on trial until the validator has signed with it for a while (change.h), which may be after the
 * turn. If it exits too often or stalls, the previous version returns with its data. What the operator asks for in the meantime replaces
 * what does not work. */
#include <assert.h>

#include "coord/change.h"
#include "coord/coord_internal.h"

#define MUTE_BLOCKS 4 /* in the set and without a signature */
#define START_RETRIES                                                                              \
    12 /* so long may a node that was started be silent, before it is started again */

/* Nobody knows when the validator may return, and nothing but a node in step can be expected of a version. */
static bool is_barred(const struct step *s)
{
    const struct coord *c = s->c;
    bool out = view_pulse(s->view, c->head) && !coord_in_set(c, s->view);
    bool by_hand = coord_between_turns(c->memory.state) && c->own.status == COORD_IS_PAUSED;
    return out && (silent_chain(s->view) || (c->own.known && (c->own.status == COORD_JAILED ||
                                                              c->own.by_trustees || by_hand)));
}

/* The commit in a block is of the block before it, and the node may have been replaced between the two. */
static bool has_signed(const struct step *s)
{
    const struct coord *c = s->c;
    return view_pulse(s->view, c->head) && c->head.n > c->memory.entered.n + 1 &&
           view_signed(s->view, c->self, c->head);
}

/* Until the node has been asked, nobody knows for how long it has run. */
static bool has_lasted(const struct coord *c)
{
    return c->node.known && !c->node.young;
}

static void prove(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    m->trial = false;
    m->attempts = 0;
    s->dirty = true;
}

void change_sign(struct step *s)
{
    if (!s->c->memory.trial || has_lasted(s->c))
        prove(s);
}

void change_leave(struct step *s)
{
    if (s->c->memory.trial)
        prove(s);
}

void change_back(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    m->trial = false;
    m->attempts = 0;
    step_say(s, SAY_RESTORING, 0, 0);
    step_runtime(s, STEP_RESTORE);
}

static void fail(struct step *s)
{
    s->c->memory.failed = true;
    change_back(s);
}

/* A maintenance, or a turn that was given back, has ended the trial here, and the host still has the previous version. */
static void resume_trial(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool returns = m->state >= COORD_SYNCING || m->state == COORD_IDLE;
    if (m->trial || !s->c->node.known || !s->c->node.unproven || !returns ||
        m->step == STEP_RESTORE)
        return;
    m->trial = true;
    s->dirty = true;
}

static bool is_overdue(const struct coord *c)
{
    const struct coord_memory *m = &c->memory;
    bool installs = m->state == COORD_OFFLINE && m->step == STEP_REINIT;
    return c->node.known && c->node.overdue && !c->node.final &&
           (installs || (m->trial && m->step == STEP_START));
}

/* In a maintenance a trial waits, until the operator gives the node back. */
void change_look(struct step *s)
{
    struct coord *c = s->c;
    const struct coord_memory *m = &c->memory;
    bool in_step = turn_node_in_step(c, s->view);
    bool lasts = has_lasted(c);
    resume_trial(s);
    if (is_overdue(c)) {
        if (m->step == STEP_REINIT)
            c->memory.errand = ERRAND_NONE;
        step_say(s, SAY_OVERDUE, 0, 0);
        fail(s);
    }
    if (!m->trial || coord_in_maintenance(m) || step_runtime_works(s))
        return;
    if (lasts && ((in_step && is_barred(s)) || (coord_between_turns(m->state) && has_signed(s)))) {
        prove(s);
    } else if (c->node.known && c->node.stalled && !c->node.final) {
        bool mute = in_step || (c->node.reachable && !c->node.key_matches);
        step_say(s, mute ? SAY_MUTE : SAY_STALLED, 0, 0);
        fail(s);
    } else if (m->state != COORD_OFFLINE) {
        turn_keep_up(s); /* not every driver starts it again */
    }
}

void change_disprove(struct step *s)
{
    if (!s->c->memory.trial || s->c->node.final || !turn_node_in_step(s->c, s->view))
        return;
    step_say(s, SAY_MUTE, 0, 0);
    fail(s);
}

/* --- what becomes of the steps --- */

static struct change change_of(const struct coord_memory *m)
{
    return (struct change){.step = m->step, .attempts = m->attempts, .trial = m->trial};
}

static void exited(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    struct change change = change_of(m);
    c->node.known = false; /* what it said was before */
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
    bool starts = m->step == STEP_START; /* that it is down may be heard first */
    if (!m->trial || c->node.final || coord_in_maintenance(m) || (m->step != STEP_NONE && !starts))
        return;
    enum change_next next = change_exited(&change, c->policy->attempts_max);
    m->attempts = change.attempts;
    s->dirty = true;
    step_say(s, SAY_EXITED, m->attempts, c->policy->attempts_max);
    if (next == CHANGE_RETURNS)
        fail(s);
    else if (!starts) /* most drivers start it again by themselves, and sooner: change_look() */
        c->again = instant_after(s->event->now, c->policy->retry_ms);
}

/* A start after work by hand, or of a version that has signed, has nothing to return to. */
static bool leads_back(const struct coord *c)
{
    const struct coord_memory *m = &c->memory;
    if (c->node.final && m->step == STEP_START)
        return false;
    return c->policy->trial ? m->state == COORD_OFFLINE || m->trial : m->state < COORD_UNPAUSING;
}

static void step_failed(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    struct change change = change_of(m);
    enum change_next next =
        change_ended(&change, false, leads_back(c) ? c->policy->attempts_max : CHANGE_NO_WAY_BACK);
    m->attempts = change.attempts;
    s->dirty = true;
    step_say(s, SAY_STEP_FAILED, m->step, m->attempts);
    if (next != CHANGE_REPEATS) { /* the turn has failed */
        m->errand = ERRAND_NONE;
        m->failed = true;
    }
    if (next == CHANGE_RETURNS) {
        change_back(s);
    } else if (next == CHANGE_LEAVES) {
        m->attempts = 0;
        step_runtime_over(s);
    } else if (m->step == STEP_STOP && silent_chain(s->view)) {
        step_runtime_over(s); /* the permit may have lapsed */
    } else { /* the deadline does the step again; meanwhile the node may run all the same */
        c->again = instant_after(s->event->now, c->policy->retry_ms);
        step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
    }
}

static void step_done(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    struct change change = change_of(m);
    enum change_next next = change_ended(&change, true, CHANGE_NO_WAY_BACK);
    step_say(s, SAY_STEP, m->step, 0);
    m->attempts = change.attempts;
    if (m->step == STEP_REINIT) {
        m->errand = ERRAND_NONE; /* what the turn was for is through, once the validator signs */
        m->trial = c->policy->trial;
        m->failed = false;
    }
    if (m->step == STEP_STOP && silent_chain(s->view))
        silent_stopped(s);
    if (m->step == STEP_NONE)
        return; /* the rest is done by hand */
    if (next == CHANGE_STEPS) {
        step_runtime(s, change.step);
        return;
    }
    m->step = STEP_NONE;
    c->again = instant_after(s->event->now, START_RETRIES * c->policy->retry_ms);
    s->dirty = true;
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
}

void change_on_runtime(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    enum coord_step_kind step = s->event->runtime.step;
    bool ok = s->event->runtime.ok;
    if (step == STEP_NONE && !ok)
        exited(s);
    if (m->step == STEP_NONE && (m->failed || m->trial) && step == STEP_REINIT && ok) {
        m->failed = false; /* a different version runs now than the one that a turn has left */
        s->dirty = true;
        change_leave(s);
    }
    if (m->step != STEP_NONE && step == m->step)
        (ok ? step_done : step_failed)(s);
}

/* --- what the operator asks for instead --- */

bool change_is_mute(const struct step *s)
{
    const struct coord *c = s->c;
    const struct coord_memory *m = &c->memory;
    return m->state == COORD_SETTLING && turn_node_in_step(c, s->view) &&
           view_pulse(s->view, c->head) && c->signing.n <= m->entered.n &&
           c->head.n > m->entered.n + MUTE_BLOCKS;
}

/* It may be slow for a moment, or not have been asked since its start, and sign all the same. */
static bool is_out_of_step(const struct step *s)
{
    const struct coord *c = s->c;
    bool signs = view_pulse(s->view, c->head) && coord_in_set(c, s->view) &&
                 view_signed(s->view, c->self, c->head) && !coord_has_halted(c);
    return !signs && !turn_node_in_step(c, s->view);
}

/* It cannot return yet, whatever its node does: work on it costs nothing now, and may be what it needs. */
static bool is_kept_out(const struct step *s)
{
    const struct coord_self *own = &s->c->own;
    bool waits = own->status == COORD_INACTIVE &&
                 rules_chain_now(s->c, s->event->now).ms < own->inactive_until.ms;
    return own->known && (waits || own->by_trustees || own->status == COORD_JAILED);
}

bool change_is_useless(const struct step *s)
{
    switch (s->c->memory.state) {
    case COORD_OFFLINE:
        return !step_runtime_works(s);
    case COORD_SYNCING:
        return is_out_of_step(s);
    case COORD_UNPAUSING:
        return (is_out_of_step(s) || is_kept_out(s)) && !turn_in_flight(s);
    case COORD_SETTLING:
        return is_out_of_step(s) || change_is_mute(s);
    default:
        return false;
    }
}

void change_begin(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool reboot = m->errand == ERRAND_REBOOT;
    assert(m->errand != ERRAND_NONE);
    if (!turn_in_flight(s))
        turn_forget_flight(s);
    if (m->state != COORD_OFFLINE)
        step_move(s, COORD_OFFLINE);
    step_runtime_over(s);
    m->attempts = 0;
    step_say(s, SAY_REPLACED, 0, 0);
    if (reboot || silent_chain(s->view))
        step_runtime(s, STEP_STOP);
    else
        step_say(s, SAY_MAINTENANCE, 0, 0);
}

void change_cancel(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    m->errand = ERRAND_NONE;
    if (m->step == STEP_STOP) /* nothing has been changed yet */
        step_runtime(s, STEP_START);
    else if (m->step != STEP_RESTORE)
        change_back(s);
}
