/* The states of a turn (README.md, "The states of a turn"). Handlers look at what is known, not at what just happened, so
 * that a restart, a repeated event or a missed one lead to the same place. */
#include <assert.h>

#include "coord/coord_internal.h"
#include "coord/stop.h"

#define NODE_LAG_MAX 2

/* Our node shows the chain as it is. Not so while it is down: then the head is old, the view may have forgotten
 * it, and only what needs no head is done. */
static bool is_current(const struct step *s)
{
    return view_pulse(s->view, s->c->head) != NULL;
}

static struct height timeout_soon(const struct step *s)
{
    return is_current(s) ? height_after(s->c->head, JOIN_BLOCKS) : HEIGHT_NEVER;
}

bool turn_may_send(const struct step *s)
{
    const struct coord_flight *flight = &s->c->memory.flight;
    bool rested = s->c->retry.ms == INT64_MAX || s->event->now.ms >= s->c->retry.ms;
    return flight->kind == TX_OTHER || (flight->refused && rested);
}

bool turn_in_flight(const struct step *s)
{
    return s->c->memory.flight.kind != TX_OTHER && !s->c->memory.flight.refused;
}

void turn_forget_flight(struct step *s)
{
    s->c->memory.flight = (struct coord_flight){.kind = TX_OTHER};
    s->c->retry = INSTANT_NEVER;
    s->dirty = true;
}

/* One that may be in a mempool stays in mind until a block or its timeout ends it. */
static void forget_refused(struct step *s)
{
    if (!turn_in_flight(s))
        turn_forget_flight(s);
}

/* Our latest join still asks for a turn: of the round that the next boundary counts, of our charter,
 * neither used up nor followed by a pause. A shared view may be ahead of us: what it knows from above our
 * head has not happened yet. */
static bool join_stands(const struct step *s)
{
    const struct charter *charter = view_charter(s->view);
    const struct view_validator *v = view_validator(s->view, s->c->self);
    uint64_t head = s->c->head.n;
    uint64_t next = charter_boundary(charter, s->c->head).n + charter->epoch_blocks;
    bool paused = v->pause.n <= head && view_paused_since_join(v);
    bool used_up = v->permit.n <= head && v->permit.n > v->join.n;
    return v->join.n > 0 && v->join.n >= charter_round(charter, height_at(next - 1)).n &&
           v->join_charter == charter->id && !paused && !used_up;
}

void turn_send_join(struct step *s)
{
    uint32_t minutes = coord_class(s->c->memory.expected_ms, view_block_ms(s->view, s->c->head));
    step_send(s, TX_JOIN, timeout_soon(s), minutes);
}

/* A blank in the lottery counts once a boundary, however many events ask for it. */
static void count_blanks(struct step *s, enum coord_reason reason)
{
    struct coord *c = s->c;
    struct height boundary = charter_boundary(view_charter(s->view), c->head);
    if (reason != REASON_WOULD_WITHHOLD || !rules_has_own_places(c, s->view))
        c->thinned = 0;
    else if (c->blank.n != boundary.n) {
        c->thinned++;
        c->blank = boundary;
    }
}

static void try_join(struct step *s)
{
    if (!turn_may_send(s) || command_is_withheld(s->c))
        return;
    enum coord_reason reason = coord_may_join(s->c, s->view);
    if (reason != REASON_NONE) {
        count_blanks(s, reason);
        if (reason == REASON_STAND_BACK && s->c->stood.n == 0)
            s->c->stood = s->c->head;
        step_refuse(s, reason);
        return;
    }
    s->c->thinned = 0;
    if (s->c->memory.state != COORD_JOINING)
        step_move(s, COORD_JOINING);
    turn_send_join(s);
    step_say(s, SAY_JOINING,
             coord_class(s->c->memory.expected_ms, view_block_ms(s->view, s->c->head)), 0);
}

/* Back into the set from wherever we are, as at the end of a turn. */
void turn_begin_return(struct step *s)
{
    forget_refused(s);
    s->c->memory.entered = HEIGHT_NONE;
    step_move(s, COORD_SYNCING);
}

void turn_note_nothing_lost(struct step *s)
{
    struct coord *c = s->c;
    uint64_t longest = (uint64_t)view_charter(s->view)->epoch_blocks + LEAVE_BLOCKS;
    if (!c->memory.lost || c->recovering || c->head.n < c->woke.n + longest)
        return;
    c->memory.lost = false;
    s->dirty = true;
}

/* What keeps us out of the set may have ended since we asked. */
static void ask_again(struct step *s)
{
    if (charter_is_boundary(view_charter(s->view), s->c->head) && s->c->asked.n < s->c->head.n)
        step_ask_self(s);
}

static bool must_return(const struct step *s)
{
    return rules_must_return(s->c, s->view, rules_chain_now(s->c, s->event->now));
}

/* Paused, and not by a turn of ours that a lost journal no longer knows of: it stays so until the operator ends it, unless
 * an upgrade would find us paused without a YES vote, or has paused us and is installed. */
static bool stays_paused(const struct step *s)
{
    const struct coord *c = s->c;
    bool ours = (c->memory.lost && view_validator(s->view, c->self)->paused_after_join) ||
                (c->own.upgraded && alone_by_upgrade(s) && turn_node_in_step(c, s->view));
    return c->own.status == COORD_IS_PAUSED && !c->own.by_trustees && !ours && !must_return(s);
}

static void say_forced(struct step *s)
{
    step_tell(s, (struct coord_say){.line = SAY_FORCED_UNPAUSE, .reason = REASON_NO_YES_VOTE});
}

static void return_without_turn(struct step *s)
{
    if (must_return(s))
        say_forced(s);
    else
        step_say(s, SAY_OUT_OF_SET, s->c->own.status, 0);
    turn_begin_return(s);
}

/* Out of the set without a turn of our own under way: ask the chain why, and come back if it is ours to do.
 * Returns whether we are out. */
static bool rescue(struct step *s)
{
    struct coord *c = s->c;
    if (coord_in_set(c, s->view)) {
        turn_note_nothing_lost(s);
        return false;
    }
    if (!c->own.known) {
        if (c->asked.n != c->head.n)
            step_ask_self(s);
        return true;
    }
    if (stays_paused(s)) {
        step_refuse(s, alone_by_upgrade(s) ? REASON_BY_UPGRADE : REASON_BY_HAND);
        if (c->memory.state != COORD_IDLE && alone_may_begin(s))
            step_move(s, COORD_IDLE); /* no turn is needed any more */
    } else if (c->own.status == COORD_JAILED) {
        step_refuse(s, REASON_JAILED);
    } else if (c->own.by_trustees) {
        step_refuse(s, REASON_TRUSTEES);
    } else if (c->own.status != COORD_ACTIVE && c->own.status != COORD_UNKNOWN) {
        return_without_turn(s);
        return true;
    } else if (c->memory.errand != ERRAND_NONE) {
        step_refuse(s, REASON_NOT_MEMBER);
    }
    ask_again(s);
    return true;
}

static void idle(struct step *s)
{
    alone_begin(s);
    if (s->c->memory.state != COORD_IDLE || rescue(s) || s->c->memory.errand == ERRAND_NONE)
        return;
    if (join_stands(s)) /* sent before a journal was lost, or for an errand that was called off */
        step_move(s, COORD_JOINING);
    else
        try_join(s);
}

/* A permit is the right to one pause. Who crashed, came back and joined again within one long epoch has had it. */
static bool permit_is_spent(const struct step *s, const struct draw *d)
{
    struct height pause = view_validator(s->view, s->c->self)->pause;
    return pause.n > d->boundary.n && pause.n <= s->c->head.n;
}

/* Our join was counted by the very draw that used it up, and both are seen at once: its block waited for its result. */
static bool permit_is_new(const struct step *s)
{
    const struct draw *d = coord_latest_draw(s->c, s->view);
    return d && s->c->decided.n < d->boundary.n && !turn_in_flight(s) && !permit_is_spent(s, d) &&
           view_reason(s->view, d, s->c->self, NULL) == VIEW_PERMIT;
}

static void joining(struct step *s)
{
    const struct coord_flight *flight = &s->c->memory.flight;
    const struct view_validator *v = view_validator(s->view, s->c->self);
    if (rescue(s))
        return;
    if (s->c->memory.errand == ERRAND_NONE) {
        forget_refused(s);
        step_move(s, COORD_IDLE);
    } else if (v->join.n > s->c->head.n || (turn_in_flight(s) && flight->kind != TX_JOIN)) {
        return; /* it stands in a block that our node has not shown yet, or an unpause is on its way */
    } else if (join_stands(s) || permit_is_new(s)) {
        turn_forget_flight(s);
        step_move(s, COORD_WAITING);
        step_say(s, SAY_JOINED, (int64_t)v->join.n, 0);
    } else {
        try_join(s);
    }
}

/* One sentence for every draw we wait in: our place and what there was to have. */
static void tell_draw(struct step *s, const struct draw *d, enum view_reason reason, uint32_t rank)
{
    enum coord_line line = reason == VIEW_PERMIT ? SAY_PERMIT : SAY_WAITING;
    struct coord_say place = {
        .line = line, .number = {0, (int64_t)d->epoch.n, rank + 1, d->budget, d->candidates}};
    if (reason == VIEW_PERMIT || reason == VIEW_BEYOND_BUDGET)
        step_tell(s, place);
    else
        step_say(s, SAY_NO_PLACE, (int64_t)d->epoch.n, reason);
}

/* The blocks may hold a pause of an earlier turn that no journal remembers: it is not the one to wait for. */
void turn_begin_pause(struct step *s, bool forced)
{
    struct coord_memory *m = &s->c->memory;
    struct height last = view_validator(s->view, s->c->self)->pause;
    if (last.n > m->membership.n && last.n <= s->c->head.n)
        m->membership = last;
    assert(m->flight.kind == TX_OTHER);
    change_leave(s);
    m->pause = HEIGHT_NONE;
    s->c->fillers = 0;
    m->forced = forced;
    m->attempts = 0;
    step_move(s, COORD_PAUSING);
}

static void pause_by_permit(struct step *s, const struct draw *d, uint32_t rank)
{
    struct coord *c = s->c;
    enum coord_reason reason = coord_may_pause(c, s->view, d, rank);
    if (reason != REASON_NONE) {
        step_tell(s, (struct coord_say){.line = SAY_PERMIT_UNUSED,
                                        .reason = reason,
                                        .number = {0, (int64_t)d->epoch.n}});
        return;
    }
    if (command_is_withheld(c)) {
        step_say(s, SAY_PERMIT_WITHHELD, (int64_t)d->epoch.n, 0);
        return;
    }
    turn_begin_pause(s, false);
    step_send(s, TX_PAUSE, height_after(d->boundary, view_charter(s->view)->epoch_blocks), 0);
}

/* Looks at the draw of the epoch that the head lies in, once; with rare blocks a permit waits for E + 1. */
static void look_at_draw(struct step *s)
{
    struct coord *c = s->c;
    const struct draw *d = coord_latest_draw(c, s->view);
    uint32_t rank;
    if (!d || c->decided.n >= d->boundary.n)
        return;
    enum view_reason reason = view_reason(s->view, d, c->self, &rank);
    if (reason == VIEW_PERMIT && permit_is_spent(s, d))
        reason = VIEW_PAUSED_SINCE;
    bool wait = reason == VIEW_PERMIT && !view_empty_blocks(s->view) && c->head.n == d->boundary.n;
    if (wait && c->permit.n == d->boundary.n)
        return;
    if (c->permit.n != d->boundary.n)
        tell_draw(s, d, reason, rank);
    c->permit = reason == VIEW_PERMIT ? d->boundary : HEIGHT_NONE;
    if (wait)
        return;
    c->decided = d->boundary;
    if (reason != VIEW_PERMIT)
        return;
    turn_forget_flight(s);
    pause_by_permit(s, d, rank);
}

static void waiting(struct step *s)
{
    struct coord *c = s->c;
    if (rescue(s))
        return;
    if (c->memory.errand == ERRAND_NONE) {
        forget_refused(s);
        step_move(s, COORD_IDLE);
        return;
    }
    if (turn_in_flight(s)) /* a join that moves the chain on: its block decides */
        return;
    look_at_draw(s);
    if (c->memory.state != COORD_WAITING)
        return;
    bool has_permit = c->permit.n > c->decided.n; /* it waits for block E + 1 */
    if (has_permit || join_stands(s)) {
        filler_send_if_due(s);
        return;
    }
    step_say(s, SAY_REJOIN, 0, 0);
    step_move(s, COORD_JOINING);
}

/* The blocks tell as well as the answer to our transaction does, and survive a crash of ours. */
static bool pause_happened(const struct step *s)
{
    const struct coord_memory *m = &s->c->memory;
    const struct view_validator *v = view_validator(s->view, s->c->self);
    return m->pause.n > 0 || (v->pause.n > m->membership.n && v->pause.n <= s->c->head.n);
}

static void pausing(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    if (pause_happened(s)) {
        if (!m->pause.n)
            m->pause = view_validator(s->view, s->c->self)->pause;
        if (m->pause.n > m->membership.n)
            m->membership = m->pause;
        forget_refused(s); /* it may have been a pause by hand, with ours yet to come */
        m->entered = HEIGHT_NONE;
        m->attempts = 0;
        step_move(s, COORD_PAUSED);
        step_say(s, SAY_PAUSED, (int64_t)m->pause.n, 0);
    } else if (m->flight.kind == TX_OTHER && m->forced) {
        command_force_again(s);
    } else if (m->flight.kind == TX_OTHER) {
        step_move(s, COORD_JOINING);
    } else if (m->flight.refused && !m->forced && coord_is_height_too_close(s->c, s->view)) {
        step_refuse(s, REASON_WINDOW); /* the pause is left to expire */
    } else if (m->flight.refused && turn_may_send(s) && s->c->head.n > m->membership.n) {
        step_send(s, TX_PAUSE, m->flight.timeout, 0); /* same bytes, same timeout */
    }
}

static void give_back(struct step *s, enum coord_reason reason)
{
    step_tell(s, (struct coord_say){.line = SAY_GIVEN_BACK, .reason = reason});
    step_move(s, COORD_UNPAUSING);
}

static bool forced_return(struct step *s)
{
    if (!must_return(s))
        return false;
    say_forced(s);
    step_move(s, COORD_UNPAUSING);
    return true;
}

/* Gives the turn back if an upgrade is too close, and returns whether it is. With a YES vote, force overrules that. Without one,
 * a pause by force ends here, since it must not wait for the next turn. */
static bool give_back_before_upgrade(struct step *s)
{
    struct coord *c = s->c;
    bool is_forced = command_owes_force(c) || (c->memory.forced && c->plan.height.n > 0);
    if (!must_return(s) && (!rules_window_closed(c, s->view, rules_chain_now(c, s->event->now)) ||
                            (is_forced && c->plan.voted_yes)))
        return false;
    give_back(s, REASON_WINDOW);
    if (is_forced) {
        c->memory.errand = ERRAND_NONE;
        command_tell_force_given_up(s, REASON_NO_YES_VOTE);
    }
    return true;
}

static void paused(struct step *s)
{
    struct coord *c = s->c;
    if (!is_current(s) || c->head.n <= c->memory.pause.n) {
        forced_return(s);
        return;
    }
    if (!coord_in_set(c, s->view)) {
        if (c->memory.errand == ERRAND_NONE)
            give_back(s, REASON_NONE);
        else if (!give_back_before_upgrade(s) && !c->store_broken)
            step_move(s, COORD_LEFT);
    } else if (c->head.n > c->memory.pause.n + 1) {
        step_say(s, SAY_UNPAUSED_BY_OTHERS, 0, 0);
        c->memory.entered = c->head;
        step_move(s, COORD_SETTLING);
    } else {
        forced_return(s);
    }
}

/* The last look before the node stops: others may have dropped out since the draw. */
static void left(struct step *s)
{
    struct rules_level now = rules_level(s->c, s->view);
    step_say(s, SAY_LEFT, now.live, now.floor);
    const struct stop_wish wish = {.cause = s->c->memory.forced ? STOP_FOR_MAINTENANCE_NOW : STOP_FOR_TURN};
    if (now.live < now.floor && stop_heeds(wish, STOP_NOT_ITS_TURN)) {
        step_say(s, SAY_FLOOR_ABORT, now.live, now.floor);
        step_move(s, COORD_UNPAUSING);
        return;
    }
    step_move(s, COORD_OFFLINE);
    s->c->memory.attempts = 0;
    step_runtime_over(s); /* nothing is restored while people work on it */
    enum coord_line line = SAY_MAINTENANCE;
    if (coord_stops_node(s->c)) {
        step_runtime(s, STEP_STOP);
        line = s->c->memory.errand == ERRAND_REBOOT ? SAY_OFFLINE : SAY_STOPPED_FOR_WORK;
    }
    step_say(s, line, s->c->memory.expected_ms / 1000, 0);
}

/* Without a pause of ours the chain tells what keeps us out, and whether that is ours to end. It is when the chain has paused us for an
 * upgrade, and our operator has had that installed. */
static bool is_out_by_itself(const struct step *s)
{
    return s->c->memory.pause.n == 0 && !(is_current(s) && coord_in_set(s->c, s->view)) &&
           (s->c->memory.failed || !alone_by_upgrade(s));
}

/* What it signed before a pause, or before work without one, proves nothing. */
bool turn_signs_again(const struct step *s, struct height head)
{
    const struct coord_memory *m = &s->c->memory;
    uint64_t since = m->pause.n > m->entered.n ? m->pause.n : m->entered.n;
    uint32_t self = s->c->self;
    return view_pulse(s->view, head) && head.n > since + LEAVE_BLOCKS &&
           view_in_set(s->view, self, height_after(head, 1)) && view_signed(s->view, self, head);
}

/* Only a pause on the chain dates a stop. Without one, the height at which the node has stopped is
 * not known yet, or is that of a view that lagged. */
bool turn_is_seen_signing(const struct step *s)
{
    const struct coord *c = s->c;
    bool is_stop_dated = c->memory.pause.n > 0 && !silent_turns(c, s->view);
    return turn_signs_again(s, c->head) &&
           (is_stop_dated || !c->policy->doubts_signature || turn_node_in_step(c, s->view));
}

/* The reboot that the step belongs to needs another turn. */
static void back_by_others(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    bool was_forced = turn_stays_down(s->c) && rules_unvoted(s->c);
    m->errand = m->errand == ERRAND_MAINTENANCE ? ERRAND_NONE : m->errand;
    step_runtime_over(s);
    if (was_forced && m->entered.n > 0)
        step_say(s, SAY_SETTLING, (int64_t)m->entered.n, 0);
    else
        step_say(s, SAY_UNPAUSED_BY_OTHERS, 0, 0);
    m->entered = s->c->head;
    step_move(s, COORD_SETTLING);
}

/* The work is given up, and so is undoing it while the node is in step: whoever cannot reach what runs it must not stay out. */
static bool is_work_over(const struct step *s)
{
    const struct coord_memory *m = &s->c->memory;
    return m->errand == ERRAND_NONE &&
           (m->step == STEP_NONE || (m->step == STEP_RESTORE && !step_runtime_works(s) &&
                                     turn_node_in_step(s->c, s->view)));
}

/* Returns the height from which a transaction's timeout counts. While the node is down, it comes from
 * other nodes and from the time that has passed, since the chain refuses a timeout in the past. */
static struct height height_by_now(const struct step *s)
{
    struct height known = view_head(s->view);
    const struct view_pulse *p = view_pulse(s->view, known);
    int64_t block_ms = view_block_ms(s->view, known);
    if (!must_return(s) || !p || block_ms <= 0)
        return s->c->head;
    int64_t since_ms = instant_since(rules_chain_now(s->c, s->event->now), p->time);
    return height_after(known, since_ms > 0 ? (uint64_t)(since_ms / block_ms) : 0);
}

/* Returns whether the transaction that returns to the set can be sent. An earlier pause must be known
 * to have expired, since after an unpause it would stop the chain for good. */
static bool may_send_return(const struct step *s)
{
    const struct coord_flight *flight = &s->c->memory.flight;
    bool dead = view_head(s->view).n >= flight->timeout.n ||
                (flight->kind != TX_PAUSE && height_by_now(s).n > flight->timeout.n);
    return turn_may_send(s) || (must_return(s) && dead);
}

static struct height timeout_of_return(const struct step *s)
{
    return must_return(s) && !alone_is_blind(s->view) ? height_after(height_by_now(s), JOIN_BLOCKS)
                                                      : timeout_soon(s);
}

/* Unpauses the validator before an upgrade, and leaves its node to the operator, who might be stopping
 * it just now. After five blocks the chain comes first: the maintenance ends, so that the node can send it. */
static void unpause_in_maintenance(struct step *s)
{
    if (!must_return(s))
        return;
    if (coord_was_unpaused(&s->c->memory) && s->c->memory.pause.n > 0) {
        s->c->memory.pause = HEIGHT_NONE; /* a later one is the chain's */
        s->dirty = true;
    }
    if (!turn_owes_unpause(s->c, s->view))
        return;
    if (!turn_in_flight(s)) {
        if (s->c->head.n <= s->c->memory.membership.n && view_pulse(s->view, s->c->head))
            return; /* M6: a block must follow the pause */
        say_forced(s);
        step_send(s, TX_UNPAUSE, timeout_of_return(s), 0);
    } else if (rules_chain_now(s->c, s->event->now).ms >
               turn_find_unpause_deadline(s->c, s->view).ms) {
        forced_return(s);
    }
}

void turn_work(struct step *s)
{
    bool is_held_down = s->c->policy->heeds_node && coord_in_maintenance(&s->c->memory) &&
                        s->c->node.known && !s->c->node.reachable;
    if (!step_runtime_works(s) && turn_is_seen_signing(s) && !is_held_down)
        back_by_others(s);
    else if (is_work_over(s)) {
        if (s->c->memory.step != STEP_NONE)
            step_runtime_over(s);
        if (s->c->memory.pause.n == 0)
            s->c->memory.entered = HEIGHT_NONE;
        step_move(s, is_out_by_itself(s) ? COORD_IDLE : COORD_SYNCING);
        step_ask_self(s); /* what was heard before we left is stale */
        if (s->c->node.known) {
            s->c->node.known = false; /* and what the node said before it was worked on by hand */
            step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
        }
        step_say(s, SAY_SYNCING, 0, 0);
    } else if (turn_stays_down(s->c)) {
        unpause_in_maintenance(s);
    } else {
        forced_return(s);
    }
}

/* A chain without empty blocks shows a new one only when somebody has sent something: perhaps we have to. */
bool turn_node_in_step(const struct coord *c, const struct view *view)
{
    const struct coord_node *n = &c->node;
    return n->known && n->reachable && !n->catching_up && n->key_matches &&
           n->lag <= NODE_LAG_MAX && (n->new_blocks >= 1 || !view_empty_blocks(view));
}

bool coord_may_return(const struct coord *core, const struct coord_node *node,
                      const struct view *view, struct instant now)
{
    struct coord c = *core;
    c.node = *node;
    return turn_node_in_step(&c, view) || rules_must_return(&c, view, rules_chain_now(&c, now));
}

void turn_keep_up(struct step *s)
{
    const struct coord *c = s->c;
    if (c->node.known && !c->node.reachable && c->memory.step == STEP_NONE &&
        c->again.ms == INSTANT_NEVER.ms)
        step_runtime(s, STEP_START);
}

void turn_sync(struct step *s)
{
    struct coord *c = s->c;
    bool current = is_current(s), blind = alone_is_blind(s->view);
    if (current && c->head.n <= c->memory.pause.n) {
        forced_return(s); /* our node shows a chain from before our pause */
        return;
    }
    if (current && coord_in_set(c, s->view)) {
        c->memory.entered = c->head;
        step_move(s, COORD_SETTLING);
    } else if ((current || blind) && turn_node_in_step(s->c, s->view) &&
               (c->memory.step != STEP_RESTORE || !step_runtime_works(s))) {
        step_runtime_over(s);
        step_move(s, COORD_UNPAUSING);
    } else if (!forced_return(s)) {
        turn_keep_up(s);
    }
}

static void send_return(struct step *s)
{
    struct coord *c = s->c;
    bool inactive = c->own.known && c->own.status == COORD_INACTIVE;
    if (inactive && (!turn_node_in_step(s->c, s->view) ||
                     rules_chain_now(c, s->event->now).ms < c->own.inactive_until.ms))
        return;
    turn_forget_flight(s);
    step_send(s, inactive ? TX_ACTIVATE : TX_UNPAUSE, timeout_of_return(s), 0);
    step_say(s, inactive ? SAY_ACTIVATING : SAY_UNPAUSING, 0, 0);
}

/* Out by the decision of others: asking back would be wrong or in vain. */
static bool barred(const struct coord *c)
{
    return c->own.known && (c->own.status == COORD_JAILED || c->own.by_trustees);
}

void turn_ask_back(struct step *s)
{
    struct coord *c = s->c;
    struct coord_memory *m = &c->memory;
    bool spaced = c->head.n > m->membership.n;
    bool ready =
        is_current(s) ? spaced && !c->recovering : alone_is_blind(s->view) || must_return(s);
    bool back = is_current(s) && spaced && c->head.n > m->pause.n + 1 && coord_in_set(c, s->view);
    if (is_current(s) && (m->entered.n > 0 || back)) {
        m->entered = m->entered.n > 0 ? m->entered : c->head;
        forget_refused(s);
        step_move(s, COORD_SETTLING);
        step_say(s, SAY_SETTLING, (int64_t)m->entered.n, 0);
        return;
    }
    if (barred(c)) {
        step_refuse(s, c->own.by_trustees ? REASON_TRUSTEES : REASON_JAILED);
        ask_again(s);
    } else if (!c->own.known && !must_return(s)) {
        if (c->asked.n != c->head.n)
            step_ask_self(s);
    } else if (ready && coord_may_return(c, &c->node, s->view, s->event->now) &&
               may_send_return(s)) {
        send_return(s); /* the node may have ended since we made up our mind */
    }
}

static void done(struct step *s)
{
    if (!rescue(s) && s->c->memory.errand != ERRAND_NONE)
        step_move(s, COORD_JOINING);
}

static void (*const states[COORD_STATE_COUNT])(struct step *) = {
    [COORD_IDLE] = idle,           [COORD_JOINING] = joining,   [COORD_WAITING] = waiting,
    [COORD_PAUSING] = pausing,     [COORD_PAUSED] = paused,     [COORD_LEFT] = left,
    [COORD_OFFLINE] = turn_work,   [COORD_SYNCING] = turn_sync, [COORD_UNPAUSING] = turn_ask_back,
    [COORD_SETTLING] = settle_act, [COORD_DONE] = done,
};

void turn_advance(struct step *s)
{
    const uint32_t headless =
        1u << COORD_PAUSED | 1u << COORD_OFFLINE | 1u << COORD_SYNCING | 1u << COORD_UNPAUSING;
    const uint32_t in_line = 1u << COORD_JOINING | 1u << COORD_WAITING | 1u << COORD_DONE;
    enum coord_state before;
    if (s->c->memory.state == COORD_UNPAUSING || s->c->memory.state == COORD_SETTLING)
        turn_keep_up(s);
    do {
        before = s->c->memory.state;
        if ((in_line >> before & 1) && alone_may_begin(s))
            step_move(s, COORD_IDLE);
        else if (alone_is_blind(s->view))
            alone_step(s);
        else if (is_current(s) || (headless >> before & 1))
            states[before](s);
    } while (s->c->memory.state != before);
}
