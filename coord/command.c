/* What an operator may tell a member, and what it answers. */
#include <assert.h>

#include "coord/coord_internal.h"
#include "coord/stop.h"

#define FORCES_MAX 5 /* pauses by force, each for an epoch */

static bool is_maintenance_held(const struct coord *c)
{
    return c->policy->node_migrates &&
           stop_heeds((struct stop_wish){.cause = STOP_FOR_MAINTENANCE}, STOP_NO_BACKUP);
}

bool command_is_withheld(const struct coord *c)
{
    return c->policy->group_withholds ||
           (c->memory.errand == ERRAND_MAINTENANCE && is_maintenance_held(c));
}

/* While a step is carried out at the node nothing else begins. What is asked for on the way back waits for a turn of its own, unless
 * the node does not work: then it begins at once. */
static enum coord_reason take_errand(struct step *s, enum coord_errand errand, int64_t expected_ms)
{
    struct coord_memory *m = &s->c->memory;
    bool waits = s->event->operator.command == COMMAND_PAUSE && is_maintenance_held(s->c);
    bool replaces = change_is_useless(s) && !waits, out = m->state == COORD_OFFLINE;
    if (out && !replaces)
        return REASON_BUSY;
    bool is_left_running =
        coord_stops_node(s->c) && !silent_turns(s->c, s->view) && s->c->node.reachable;
    if (out && errand == ERRAND_MAINTENANCE && m->errand == errand && !is_left_running)
        return REASON_NONE; /* it is paused already */
    if (errand == ERRAND_MAINTENANCE && m->errand != errand && m->state > COORD_OFFLINE &&
        s->c->policy->ends_return)
        m->forced = false; /* that was said of the turn that is ending */
    if (errand == ERRAND_MAINTENANCE && m->errand == ERRAND_REBOOT)
        m->later_ms = m->expected_ms + 1; /* the reboot comes after it */
    m->errand = errand;
    expected_ms = expected_ms > 0 ? expected_ms : 0;
    m->expected_ms = expected_ms < EXPECTED_MS_MAX ? expected_ms : EXPECTED_MS_MAX;
    s->c->told = REASON_NONE;
    s->c->fillers = 0;
    s->dirty = true;
    if (replaces)
        change_begin(s);
    return REASON_NONE;
}

void command_take_later(struct coord_memory *m)
{
    if (m->errand != ERRAND_NONE || m->later_ms == 0)
        return;
    m->errand = ERRAND_REBOOT;
    m->expected_ms = m->later_ms - 1;
    m->later_ms = 0;
}

/* A reboot that waited for it is next. */
static void call_off(struct coord_memory *m)
{
    m->errand = ERRAND_NONE;
    command_take_later(m);
}

static void send_force(struct step *s)
{
    const struct charter *charter = view_charter(s->view);
    /* of the epoch of the next block: this one's last block alone would mostly come too soon */
    struct height boundary = charter_boundary(charter, height_after(s->c->head, 1));
    struct coord_memory *m = &s->c->memory;
    m->attempts++;
    step_send(s, TX_PAUSE, height_after(boundary, charter->epoch_blocks), 0);
    m->flight.twice = m->attempts > 1; /* the one before may yet fail in a block: not this one */
    step_say(s, SAY_FORCED, 0, 0);
}

static void stop_by_force(struct step *s)
{
    s->c->memory.forced = true;
    step_say(s, SAY_FORCED, 0, 0);
    silent_begin(s);
}

/* Returns whether the validator is out of the set, and nothing is on its way that would bring it back. */
static bool stays_out_of_set(const struct step *s)
{
    const struct coord *c = s->c;
    bool is_entering = !silent_turns(c, s->view) && (c->memory.state == COORD_SETTLING ||
                                                     c->memory.entered.n > 0 || turn_in_flight(s));
    return view_pulse(s->view, c->head) && !coord_in_set(c, s->view) && !is_entering;
}

/* Returns why no force can take the node down now, or REASON_NONE. Out of the set, that costs nothing. */
static enum coord_reason find_obstacle_in_turn(const struct step *s)
{
    const struct coord *c = s->c;
    if (stays_out_of_set(s))
        return REASON_NONE;
    if (!view_pulse(s->view, c->head) && !c->policy->is_follower)
        return REASON_CATCHING_UP;
    if (!silent_turns(c, s->view) &&
        (c->memory.state != COORD_SETTLING || turn_in_flight(s) || !coord_in_set(c, s->view)))
        return REASON_SPACING;
    return rules_fatal(c, s->view, rules_chain_now(c, s->event->now));
}

/* Ends the return of a node that works, and begins the pause in its place. A rollback is not interrupted. */
static enum coord_reason force_during_return(struct step *s, enum coord_errand errand,
                                             int64_t expected_ms)
{
    struct coord *c = s->c;
    enum coord_reason reason =
        c->memory.step == STEP_RESTORE ? REASON_BUSY : find_obstacle_in_turn(s);
    if (reason != REASON_NONE)
        return reason;
    take_errand(s, errand, expected_ms);
    if (silent_turns(c, s->view)) {
        c->memory.attempts = 0;
        stop_by_force(s);
    } else if (stays_out_of_set(s)) {
        change_begin(s);
    } else {
        c->own.status = COORD_ACTIVE; /* the set shows it as well as a query would */
        turn_forget_flight(s);
        step_move(s, COORD_IDLE);
        turn_begin_pause(s, true);
        send_force(s);
    }
    return REASON_NONE;
}

/* A node that is down or does not work needs no pause. Its stop must not wait for a permit either. */
static enum coord_reason force_during_turn(struct step *s, enum coord_errand errand,
                                           int64_t expected_ms)
{
    struct coord_memory *m = &s->c->memory;
    bool ends_return = s->c->policy->ends_return;
    if (ends_return && m->state != COORD_OFFLINE && !change_is_useless(s))
        return force_during_return(s, errand, expected_ms);
    enum coord_reason reason = take_errand(s, errand, expected_ms);
    if (ends_return && reason == REASON_NONE && m->step == STEP_STOP)
        m->forced = s->dirty = true;
    return reason;
}

static enum coord_reason begin_by_force(struct step *s, enum coord_errand errand,
                                        int64_t expected_ms)
{
    struct coord *c = s->c;
    if (c->memory.state >= COORD_OFFLINE && c->memory.state <= COORD_SETTLING)
        return force_during_turn(s, errand, expected_ms);
    if (!coord_between_turns(c->memory.state) || turn_in_flight(s))
        return REASON_BUSY;
    if (c->head.n == 0 && !c->policy->is_follower)
        return REASON_RECOVERING;
    enum coord_reason reason = rules_fatal(c, s->view, rules_chain_now(c, s->event->now));
    if (reason != REASON_NONE)
        return reason;
    take_errand(s, errand, expected_ms);
    if (silent_turns(c, s->view)) {
        stop_by_force(s);
        return REASON_NONE;
    }
    turn_forget_flight(s);
    turn_begin_pause(s, true);
    send_force(s);
    return REASON_NONE;
}

/* The operator has asked for a pause now and not for a turn: what missed its blocks is sent again, and in the end he is
 * told. */
void command_force_again(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    enum coord_reason reason = rules_fatal(c, s->view, rules_chain_now(c, s->event->now));
    if (reason == REASON_NONE && m->attempts >= FORCES_MAX)
        reason = REASON_IN_NO_BLOCK;
    if (reason == REASON_NONE && m->errand != ERRAND_NONE) {
        send_force(s);
        return;
    }
    m->forced = false;
    m->attempts = 0;
    step_move(s, COORD_JOINING);
    if (m->errand == ERRAND_NONE)
        return;
    call_off(m);
    step_move(s, COORD_IDLE);
    command_tell_force_given_up(s, reason);
}

void command_tell_force_given_up(struct step *s, enum coord_reason reason)
{
    s->c->told = reason;
    step_tell(s, (struct coord_say){.line = SAY_FORCE_GIVEN_UP, .reason = reason});
}

bool command_owes_force(const struct coord *c)
{
    return c->policy->ends_return && c->memory.forced && c->memory.errand == ERRAND_MAINTENANCE;
}

bool command_may_resume_forced_stop(const struct step *s)
{
    const struct coord_memory *m = &s->c->memory;
    bool is_urgent = m->forced && m->errand == ERRAND_REBOOT && m->step == STEP_STOP;
    return s->c->policy->doubts_signature && is_urgent && find_obstacle_in_turn(s) == REASON_NONE;
}

void command_repeat_forced_stop(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    enum coord_reason reason = find_obstacle_in_turn(s);
    if (reason == REASON_NONE) {
        stop_by_force(s);
        return;
    }
    m->forced = false;
    m->attempts = 0;
    call_off(m);
    step_move(s, COORD_IDLE);
    command_tell_force_given_up(s, reason);
}

static enum coord_reason end_errand(struct step *s)
{
    struct coord *c = s->c;
    enum coord_state state = c->memory.state;
    bool known = view_pulse(s->view, c->head) != NULL;
    bool stops = c->memory.step == STEP_STOP && c->memory.errand == ERRAND_MAINTENANCE;
    bool returns = state == COORD_SYNCING || state == COORD_UNPAUSING || state == COORD_SETTLING;
    bool is_queued =
        c->memory.errand == ERRAND_MAINTENANCE && (coord_between_turns(state) || returns);
    if (c->memory.step != STEP_NONE && is_queued && c->policy->heeds_node) {
        c->memory.errand = ERRAND_NONE; /* the step is of an earlier change, and continues */
        if (!returns)
            command_take_later(&c->memory);
        s->dirty = true;
        return REASON_NONE;
    }
    if (c->memory.step != STEP_NONE && !stops)
        return REASON_BUSY;
    if (coord_between_turns(state) && known && !coord_in_set(c, s->view) &&
        !silent_turns(c, s->view)) {
        if (c->memory.errand == ERRAND_MAINTENANCE)
            call_off(&c->memory);
        turn_begin_return(s); /* paused by hand, and now unpaused by hand through us */
        return REASON_NONE;
    }
    bool reboot = c->memory.errand == ERRAND_REBOOT;
    if (alone_is_blind(s->view) && coord_between_turns(state) && c->own.status == COORD_IS_PAUSED) {
        turn_begin_return(s);
        return REASON_NONE;
    }
    if (c->memory.errand == ERRAND_NONE && returns)
        return REASON_NONE; /* said twice: it comes back already */
    if (c->memory.errand == ERRAND_NONE || (reboot && coord_between_turns(state)))
        return REASON_NOT_PAUSED; /* said once too often, it must not call an upgrade off */
    if (reboot && returns)
        return REASON_BUSY;
    if (coord_between_turns(state))
        call_off(&c->memory);
    else
        c->memory.errand = ERRAND_NONE;
    if (state == COORD_OFFLINE && c->memory.pause.n == 0)
        turn_begin_return(
            s); /* out before this maintenance already, which the operator ends as well */
    s->dirty = true;
    return REASON_NONE;
}

/* What waits for its turn, the reboot first; then the turn itself. A node that was taken down returns as it was before. */
static enum coord_reason cancel(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool reboot = m->errand == ERRAND_REBOOT, out = m->state == COORD_OFFLINE;
    s->dirty = true;
    if (m->state == COORD_PAUSING || m->state == COORD_PAUSED)
        return end_errand(s);
    if (out && reboot)
        change_cancel(s);
    else if (m->later_ms > 0)
        m->later_ms = 0;
    else if (m->errand != ERRAND_NONE && !out)
        m->errand = ERRAND_NONE;
    else if (m->trial && !coord_between_turns(m->state))
        change_cancel(s);
    else
        return m->errand == ERRAND_MAINTENANCE ? REASON_AT_WORK : REASON_NOTHING;
    return REASON_NONE;
}

/* Continues a maintenance in place of the start that was to end it. Nothing is stopped, so that needs
 * no turn. An installation is finished first, and a transaction awaited. */
static enum coord_reason continue_maintenance(struct step *s, int64_t expected_ms)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    const bool is_leaving = m->state >= COORD_PAUSING && m->state <= COORD_LEFT;
    const bool is_changing = m->step == STEP_STOP || m->step == STEP_REINIT;
    const bool answers = c->node.known && c->node.reachable;
    if (is_leaving || is_changing || turn_in_flight(s) || answers)
        return REASON_BUSY;
    if (m->errand == ERRAND_REBOOT)
        m->later_ms = m->expected_ms + 1;
    m->errand = ERRAND_MAINTENANCE;
    m->expected_ms = expected_ms < 0 || expected_ms > EXPECTED_MS_MAX ? 0 : expected_ms;
    m->attempts = 0;
    turn_forget_flight(s);
    step_runtime_over(s);
    if (coord_between_turns(m->state)) {
        m->pause = m->entered = HEIGHT_NONE; /* they were those of an earlier turn */
        if (m->state != COORD_IDLE)
            step_move(s, COORD_IDLE);
    }
    if (m->state != COORD_OFFLINE)
        step_move(s, COORD_OFFLINE);
    return REASON_NONE;
}

enum coord_reason command_take(struct step *s, enum coord_command command, int64_t expected_ms)
{
    struct coord_memory *m = &s->c->memory;
    switch (command) {
    case COMMAND_REBOOT:
        return take_errand(s, ERRAND_REBOOT, expected_ms);
    case COMMAND_PAUSE:
        return take_errand(s, ERRAND_MAINTENANCE, expected_ms);
    case COMMAND_FORCE:
        return begin_by_force(s, ERRAND_MAINTENANCE, expected_ms);
    case COMMAND_FORCE_REBOOT:
        return begin_by_force(s, ERRAND_REBOOT, expected_ms);
    case COMMAND_UNPAUSE:
        return end_errand(s);
    case COMMAND_HOLD:
    case COMMAND_UNHOLD:
        m->held = command == COMMAND_HOLD;
        s->dirty = true;
        return REASON_NONE;
    case COMMAND_UNFREEZE:
        m->frozen = false;
        m->pardoned = UINT32_MAX; /* the next draw lowers it to who is overdue now */
        s->dirty = true;
        return REASON_NONE;
    case COMMAND_CANCEL:
        return cancel(s);
    case COMMAND_STAY_DOWN:
        return continue_maintenance(s, expected_ms);
    case COMMAND_COUNT:
        break;
    }
    assert(!(bool)"a command that coord.h does not name");
    return REASON_NONE;
}
