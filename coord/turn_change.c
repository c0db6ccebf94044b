/* Runs the version change of a turn (change.h). The installed version is on trial until the
 * validator has signed with it for a while, which can be after the turn. If it exits too often
 * or stalls, it is rolled back with its data. A new request of the operator replaces a version
 * that does not work. */
#include <assert.h>

#include "coord/change.h"
#include "coord/coord_internal.h"

#define MUTE_BLOCKS 4 /* in the set without signing, before the version counts as mute */
/* retry intervals before a started node that does not answer is started again */
#define START_RETRIES 12

/* Returns whether the validator is out of the set with no known time of return. Then a node in
 * sync is all that can be expected of a version. */
static bool is_out_indefinitely(const struct step *s)
{
    const struct coord *c = s->c;
    bool out = view_pulse(s->view, c->head) && !coord_in_set(c, s->view);
    bool by_hand = coord_between_turns(c->memory.state) && c->own.status == COORD_IS_PAUSED;
    return out && (silent_turns(c, s->view) || (c->own.known && (c->own.status == COORD_JAILED ||
                                                                 c->own.by_trustees || by_hand)));
}

/* Returns whether the latest block has a signature that the new version must have made. A block
 * carries the previous block's commit, so the first one after entering does not count. */
static bool has_signed_with_new_version(const struct step *s)
{
    const struct coord *c = s->c;
    return view_pulse(s->view, c->head) && c->head.n > c->memory.entered.n + 1 &&
           view_signed(s->view, c->self, c->head);
}

/* Returns whether the version on trial is known to have followed the chain for long enough. */
static bool has_run_long_enough(const struct coord *c)
{
    return c->node.known && !c->node.young;
}

/* Ends the trial, and keeps the installed version. */
static void end_trial(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    m->trial = false;
    m->attempts = 0;
    s->dirty = true;
}

/* Takes note that the validator has signed. That ends the trial if the version has run long
 * enough. */
void change_sign(struct step *s)
{
    if (!s->c->memory.trial || has_run_long_enough(s->c))
        end_trial(s);
}

/* Ends a trial without a rollback, because the next turn starts or an upgrade has replaced the
 * version. */
void change_leave(struct step *s)
{
    if (s->c->memory.trial)
        end_trial(s);
}

/* Starts the rollback to the previous version and its data. */
void change_back(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    m->trial = false;
    m->attempts = 0;
    step_say(s, SAY_RESTORING, 0, 0);
    step_runtime(s, STEP_RESTORE);
}

static void fail_and_roll_back(struct step *s)
{
    s->c->memory.failed = true;
    change_back(s);
}

/* Resumes a trial that a maintenance or an abandoned turn ended here, if the host still reports
 * the version as unproven. */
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

/* Returns whether an installation or a start on trial has used up the turn's budget of missed
 * blocks, and can still be rolled back. */
static bool is_change_overdue(const struct coord *c)
{
    const struct coord_memory *m = &c->memory;
    bool installs = m->state == COORD_OFFLINE && m->step == STEP_REINIT;
    return c->node.known && c->node.overdue && !c->node.final &&
           (installs || (m->trial && m->step == STEP_START));
}

/* Returns whether a restart waits for a return that cannot end, as the host has reported since the
 * request. */
static bool is_return_hopeless(const struct step *s)
{
    const struct coord *c = s->c;
    const struct coord_memory *m = &c->memory;
    return c->policy->ends_return && m->errand == ERRAND_REBOOT && m->state == COORD_SYNCING &&
           !m->trial && m->step != STEP_RESTORE && !m->held && !c->store_broken &&
           coord_has_halted(c) && change_is_useless(s);
}

/* Checks the version on trial at every event: accepts it, rolls it back, or keeps its node
 * running. During a maintenance the trial waits until the operator hands the node back. */
void change_look(struct step *s)
{
    struct coord *c = s->c;
    const struct coord_memory *m = &c->memory;
    bool in_step = turn_node_in_step(c, s->view);
    bool lasts = has_run_long_enough(c);
    resume_trial(s);
    if (is_return_hopeless(s) && !c->policy->group_withholds)
        change_begin(s);
    if (is_change_overdue(c)) {
        if (m->step == STEP_REINIT)
            c->memory.errand = ERRAND_NONE;
        step_say(s, SAY_OVERDUE, 0, 0);
        fail_and_roll_back(s);
    }
    if (!m->trial || coord_in_maintenance(m) || step_runtime_works(s))
        return;
    if (lasts && ((in_step && is_out_indefinitely(s)) ||
                  (coord_between_turns(m->state) && has_signed_with_new_version(s)))) {
        end_trial(s);
    } else if (c->node.known && c->node.stalled && !c->node.final) {
        bool mute = in_step || (c->node.reachable && !c->node.key_matches);
        step_say(s, mute && !c->policy->is_follower ? SAY_MUTE : SAY_STALLED, 0, 0);
        fail_and_roll_back(s);
    } else if (m->state != COORD_OFFLINE) {
        turn_keep_up(s); /* not every driver restarts it */
    }
}

/* Rolls back a version on trial whose node is in sync, after the chain has put the validator out
 * for not signing. */
void change_disprove(struct step *s)
{
    if (!s->c->memory.trial || s->c->node.final || !turn_node_in_step(s->c, s->view))
        return;
    step_say(s, SAY_MUTE, 0, 0);
    fail_and_roll_back(s);
}

/* --- results of steps, and exits of the node --- */

static struct change change_from_memory(const struct coord_memory *m)
{
    return (struct change){.step = m->step, .attempts = m->attempts, .trial = m->trial};
}

/* Counts an exit against the version on trial, and rolls back after too many. */
static void on_node_exited(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    struct change change = change_from_memory(m);
    c->node.known = false; /* its last answer is stale */
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
    bool starts = m->step == STEP_START; /* the exit can be reported before the start */
    if (!m->trial || c->node.final || coord_in_maintenance(m) || (m->step != STEP_NONE && !starts))
        return;
    enum change_next next = change_exited(&change, c->policy->attempts_max);
    m->attempts = change.attempts;
    s->dirty = true;
    step_say(s, SAY_EXITED, m->attempts, c->policy->attempts_max);
    if (next == CHANGE_RETURNS)
        fail_and_roll_back(s);
    else if (!starts) /* most drivers restart it sooner; otherwise change_look() does */
        c->again = instant_after(s->event->now, c->policy->retry_ms);
}

/* Has the node started again after an exit or a failed start that its version has not caused, as
 * when its remote signer is away. It is not counted. No step is running when the host reports
 * it. */
static void on_exit_excused(struct step *s)
{
    struct coord *c = s->c;
    const struct coord_memory *m = &c->memory;
    struct instant retry = instant_after(s->event->now, c->policy->retry_ms);
    bool keeps_up = m->step == STEP_NONE && m->trial && !coord_in_maintenance(m);
    c->node.known = false;
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
    if ((keeps_up || m->step == STEP_START) &&
        (c->again.ms == INSTANT_NEVER.ms || retry.ms < c->again.ms))
        c->again = retry;
}

/* Returns whether a step that keeps failing leads to a rollback. A start after work by hand, or
 * of a version that has signed, has nothing to roll back to. */
static bool can_roll_back(const struct coord *c)
{
    const struct coord_memory *m = &c->memory;
    if (c->node.final && m->step == STEP_START)
        return false;
    return c->policy->trial ? m->state == COORD_OFFLINE || m->trial : m->state < COORD_UNPAUSING;
}

/* Retries the failed step later, or after too many failures rolls back or gives the turn up. */
static void on_step_failed(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    struct change change = change_from_memory(m);
    enum change_next next = change_ended(
        &change, false, can_roll_back(c) ? c->policy->attempts_max : CHANGE_NO_WAY_BACK);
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
    } else if (m->step == STEP_STOP && silent_turns(c, s->view)) {
        step_runtime_over(s); /* the permit might have expired */
    } else { /* the step is retried at the deadline; the node might be running anyway */
        c->again = instant_after(s->event->now, c->policy->retry_ms);
        step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
    }
}

/* Records that the current step succeeded, and starts the next one if there is one. */
static void on_step_done(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    struct change change = change_from_memory(m);
    enum change_next next = change_ended(&change, true, CHANGE_NO_WAY_BACK);
    step_say(s, SAY_STEP, m->step, 0);
    m->attempts = change.attempts;
    if (m->step == STEP_REINIT) {
        m->errand = ERRAND_NONE; /* the request is fulfilled once the validator signs */
        m->trial = c->policy->trial;
        m->failed = false;
    }
    if (m->step == STEP_STOP && silent_turns(c, s->view))
        silent_stopped(s);
    else if (m->step == STEP_STOP && c->policy->in_group && m->errand != ERRAND_REBOOT)
        step_runtime_over(s);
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

/* Forgets the trial and the failure of a version that an upgrade replaces. */
void change_on_upgraded(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    if (m->step != STEP_NONE || !(m->failed || m->trial))
        return;
    m->failed = false;
    s->dirty = true;
    change_leave(s);
}

/* Handles EVENT_RUNTIME: the result of a step or, with STEP_NONE, an exit of the node. For an exit,
 * `ok` means that the version is not to blame. */
void change_on_runtime(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    enum coord_step_kind step = s->event->runtime.step;
    bool ok = s->event->runtime.ok;
    if (step == STEP_NONE)
        (ok ? on_exit_excused : on_node_exited)(s);
    if (step == STEP_REINIT && ok) /* as the journals of earlier releases say it */
        change_on_upgraded(s);
    if (m->step != STEP_NONE && step == m->step)
        (ok ? on_step_done : on_step_failed)(s);
}

/* Gives the turn back and keeps the request. The step START follows even if the node still runs,
 * so that its hooks undo what the hook before the stop has done. */
void change_on_withdrawn(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    if (m->step != STEP_STOP)
        return;
    m->forced = false;
    m->attempts = 0;
    step_say(s, SAY_WITHDRAWN, 0, 0);
    step_runtime(s, STEP_START);
    if (m->state != COORD_OFFLINE)
        return;
    if (!silent_turns(s->c, s->view) && m->pause.n == 0) {
        step_move(s, COORD_IDLE); /* it has not paused, so it must not unpause */
        return;
    }
    turn_begin_return(s);
    step_ask_self(s);
}

/* --- new requests of the operator during a change --- */

/* Returns whether the node has been in sync for long enough that a block would show its
 * signature. */
static bool has_had_time_to_sign(const struct step *s)
{
    const struct coord *c = s->c;
    return c->mute.ms != INSTANT_NEVER.ms &&
           instant_since(c->head_seen, c->mute) >=
               (MUTE_BLOCKS - 1) * view_block_ms(s->view, c->head);
}

/* Returns whether the node is in sync and the validator is in the set, but has not signed for
 * more than MUTE_BLOCKS. */
bool change_is_mute(const struct step *s)
{
    const struct coord *c = s->c;
    const struct coord_memory *m = &c->memory;
    return m->state == COORD_SETTLING && turn_node_in_step(c, s->view) &&
           view_pulse(s->view, c->head) && c->signing.n <= m->entered.n &&
           c->head.n > m->entered.n + MUTE_BLOCKS &&
           (!c->policy->heeds_node || has_had_time_to_sign(s));
}

/* Between turns, repeating a rollback would stop a repaired node without a turn. Being in step is
 * no repair yet: a mute version is in step too if the rollback has failed to stop it. */
bool change_yields_to_repair(struct step *s)
{
    struct coord *c = s->c;
    if (c->memory.step != STEP_RESTORE || !coord_between_turns(c->memory.state) ||
        !c->node.might_be_repaired || !turn_node_in_step(c, s->view) || has_had_time_to_sign(s))
        return false;
    if (c->mute.ms != INSTANT_NEVER.ms) { /* the next blocks tell */
        c->again = instant_after(s->event->now, c->policy->retry_ms);
        return true;
    }
    c->memory.attempts = 0;
    step_runtime_over(s);
    return true;
}

/* Returns whether the node is not in sync and does not sign. Both are checked because a node
 * that is slow for a moment, or has not been queried yet, can still sign. After a lost journal only
 * the node's own answer counts, since a forgotten unpause can have put it back into the set. */
static bool is_neither_signing_nor_synced(const struct step *s)
{
    const struct coord *c = s->c;
    if (c->node.is_need_unknown)
        return false;
    bool signs = view_pulse(s->view, c->head) && coord_in_set(c, s->view) &&
                 view_signed(s->view, c->self, c->head) && !coord_has_halted(c);
    return !signs && (c->node.known || !c->memory.lost) && !turn_node_in_step(c, s->view);
}

/* Returns whether the chain does not let the validator return yet, whatever its node does. Work
 * on the node then costs nothing, and might be what it needs. */
static bool is_kept_out_by_chain(const struct step *s)
{
    const struct coord_self *own = &s->c->own;
    bool waits = own->status == COORD_INACTIVE &&
                 rules_chain_now(s->c, s->event->now).ms < own->inactive_until.ms;
    return own->known && (waits || own->by_trustees || own->status == COORD_JAILED);
}

/* Returns whether the node neither signs nor is about to, so that a new request can start at
 * once. */
bool change_is_useless(const struct step *s)
{
    switch (s->c->memory.state) {
    case COORD_OFFLINE:
        return !step_runtime_works(s);
    case COORD_SYNCING:
        return is_neither_signing_nor_synced(s);
    case COORD_UNPAUSING:
        return (is_neither_signing_nor_synced(s) || is_kept_out_by_chain(s)) && !turn_in_flight(s);
    case COORD_SETTLING:
        return is_neither_signing_nor_synced(s) || change_is_mute(s);
    default:
        return false;
    }
}

/* Starts the operator's new request at once, in place of the change in progress. */
void change_begin(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    assert(m->errand != ERRAND_NONE);
    if (!turn_in_flight(s))
        turn_forget_flight(s);
    if (m->state != COORD_OFFLINE)
        step_move(s, COORD_OFFLINE);
    step_runtime_over(s);
    m->attempts = 0;
    step_say(s, s->c->policy->is_follower ? SAY_REPLACED_BEHIND : SAY_REPLACED, 0, 0);
    if (coord_stops_node(s->c) || silent_turns(s->c, s->view))
        step_runtime(s, STEP_STOP);
    else
        step_say(s, SAY_MAINTENANCE, 0, 0);
}

/* Cancels a turn whose node is already down: starts the node again, or rolls back. */
void change_cancel(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    m->errand = ERRAND_NONE;
    if (m->step == STEP_STOP) /* nothing has been changed yet */
        step_runtime(s, STEP_START);
    else if (m->step != STEP_RESTORE)
        change_back(s);
}
