/* coord_step(): takes an event into what is known, then lets the state act on it (turn.c). */
#include <assert.h>
#include <stddef.h>

#include "coord/coord_internal.h"

#define TOO_LATE_STEPS 1000000 /* attempts beyond which a memory is no memory of ours */
#define DOUBT_BLOCKS 3         /* block times in which a node that runs shows a new block */

static const uint16_t moves[COORD_STATE_COUNT] = {
#define TO(state) (1u << COORD_##state)
    [COORD_IDLE] = TO(JOINING) | TO(WAITING) | TO(PAUSING) | TO(OFFLINE) | TO(SYNCING),
    [COORD_JOINING] = TO(IDLE) | TO(WAITING) | TO(PAUSING) | TO(SYNCING),
    [COORD_WAITING] = TO(IDLE) | TO(JOINING) | TO(PAUSING) | TO(SYNCING),
    [COORD_PAUSING] = TO(JOINING) | TO(PAUSED),
    [COORD_PAUSED] = TO(LEFT) | TO(UNPAUSING) | TO(SETTLING),
    [COORD_LEFT] = TO(OFFLINE) | TO(UNPAUSING),
    [COORD_OFFLINE] = TO(IDLE) | TO(SYNCING) | TO(UNPAUSING) | TO(SETTLING),
    [COORD_SYNCING] = TO(OFFLINE) | TO(UNPAUSING) | TO(SETTLING),
    [COORD_UNPAUSING] = TO(OFFLINE) | TO(SETTLING),
    [COORD_SETTLING] = TO(JOINING) | TO(OFFLINE) | TO(DONE) | TO(IDLE) | TO(UNPAUSING),
    [COORD_DONE] = TO(IDLE) | TO(JOINING) | TO(PAUSING) | TO(SYNCING),
#undef TO
};

static const char *const names[COORD_STATE_COUNT] = {
    "IDLE",    "JOINING", "WAITING",   "PAUSING",  "PAUSED", "LEFT",
    "OFFLINE", "SYNCING", "UNPAUSING", "SETTLING", "DONE",
};

bool coord_moves(enum coord_state from, enum coord_state to)
{
    assert((unsigned)from < COORD_STATE_COUNT && (unsigned)to < COORD_STATE_COUNT);
    return moves[from] >> to & 1;
}

const char *coord_state_name(enum coord_state state)
{
    assert((unsigned)state < COORD_STATE_COUNT);
    return names[state];
}

/* What must hold on entering a state, whatever brought us there. */
static void check_entry(const struct step *s, enum coord_state to)
{
    const struct coord_memory *m = &s->c->memory;
    assert(to != COORD_PAUSED || m->pause.n > 0);
    assert(to != COORD_LEFT || (s->c->head.n > m->pause.n && !coord_in_set(s->c, s->view)));
    assert(to != COORD_OFFLINE || m->errand != ERRAND_NONE);
    assert(to != COORD_OFFLINE || m->state >= COORD_LEFT || m->pause.n == 0);
    assert(to != COORD_WAITING || m->flight.kind == TX_OTHER);
}

void step_move(struct step *s, enum coord_state to)
{
    assert(coord_moves(s->c->memory.state, to));
    check_entry(s, to);
    s->c->memory.state = to;
    s->c->told = REASON_NONE;
    s->dirty = true;
    step_effect(s, (struct coord_effect){.kind = EFFECT_ANNOUNCE});
}

/* The list's first place is kept for PERSIST. */
void step_effect(struct step *s, struct coord_effect effect)
{
    assert(s->effects->count < COORD_EFFECTS_MAX);
    s->effects->list[s->effects->count++] = effect;
}

/* M2, M3, M5 to M7, whatever has decided on the transaction. */
static void check_send(const struct step *s, enum tx_kind tx, struct height timeout)
{
    const struct coord *c = s->c;
    const struct coord_memory *m = &c->memory;
    const struct charter *charter = view_charter(s->view);
    assert(!silent_turns(c, s->view));
    assert(m->flight.kind == TX_OTHER || m->flight.refused);
    assert(tx != TX_OTHER || c->fillers <= COORD_FILLERS_MAX);
    assert(tx <= TX_JOIN || c->head.n > m->membership.n || !view_pulse(s->view, c->head));
    assert(tx != TX_JOIN || rules_joins(c, s->view) < charter->joins_max);
    assert(tx < TX_UNPAUSE || coord_may_return(c, &c->node, s->view, s->event->now));
    if (tx != TX_PAUSE || m->flight.kind == TX_PAUSE) /* the same once more */
        return;
    struct height boundary = charter_boundary(charter, height_after(c->head, m->forced));
    assert(timeout.n == boundary.n + charter->epoch_blocks);
    assert(m->forced ||
           view_reason(s->view, view_draw(s->view, boundary), c->self, NULL) == VIEW_PERMIT);
}

void step_send(struct step *s, enum tx_kind tx, struct height timeout, uint32_t class_minutes)
{
    struct coord_memory *m = &s->c->memory;
    bool twice = m->flight.refused && m->flight.kind == tx;
    check_send(s, tx, timeout);
    m->flight = (struct coord_flight){.kind = tx, .twice = twice, .timeout = timeout};
    s->c->retry = INSTANT_NEVER;
    s->dirty = true;
    if (timeout.n == UINT64_MAX)
        timeout = HEIGHT_NONE; /* on the wire, 0 stands for none */
    step_effect(s, (struct coord_effect){
                       .kind = EFFECT_SEND,
                       .send = {tx, timeout, class_minutes, view_charter(s->view)->id},
                   });
}

void step_runtime(struct step *s, enum coord_step_kind step)
{
    s->c->memory.step = step;
    s->c->again = INSTANT_NEVER;
    s->dirty = true;
    s->c->node.known = false; /* what it said before it was touched is stale */
    step_effect(s, (struct coord_effect){.kind = EFFECT_RUNTIME, .step = step});
}

void step_runtime_over(struct step *s)
{
    s->c->memory.step = STEP_NONE;
    s->c->again = INSTANT_NEVER;
    s->dirty = true;
}

bool step_runtime_works(const struct step *s)
{
    return s->c->memory.step != STEP_NONE && s->c->again.ms == INSTANT_NEVER.ms;
}

void step_ask_self(struct step *s)
{
    s->c->asked = s->c->head;
    s->c->own.known = false;
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_SELF});
}

void step_refuse(struct step *s, enum coord_reason reason)
{
    if (s->c->told == reason)
        return;
    s->c->told = reason;
    step_tell(s, (struct coord_say){.line = SAY_REFUSED, .reason = reason});
}

/* --- events --- */

/* What was asked for and perhaps not done, because we died or the journal could not be written. A step cut short is done again:
 * every driver's steps are idempotent. Not on a node that somebody brought back into the set meanwhile: there the blocks
 * decide. */
static void ask_anew(struct step *s)
{
    struct coord *c = s->c;
    struct coord_flight *flight = &c->memory.flight;
    /* A return that no block ends may never have been sent. At worst there are two, and the second one is refused. */
    if (turn_in_flight(s) && flight->timeout.n == HEIGHT_NEVER.n)
        flight->refused = s->dirty = true;
    step_ask_self(s);
    step_effect(s, (struct coord_effect){.kind = EFFECT_ASK_NODE});
    if (c->memory.step == STEP_NONE || !step_runtime_works(s))
        return;
    if (turn_signs_again(s, view_head(s->view)))
        c->again = instant_after(s->event->now, c->policy->retry_ms);
    else
        step_runtime(s, c->memory.step);
}

static void on_start(struct step *s)
{
    struct coord *c = s->c;
    bool kept = s->event->start.journal == JOURNAL_KEPT;
    if (kept) {
        assert(coord_memory_valid(&s->event->start.memory));
        c->memory = s->event->start.memory;
    }
    c->memory.lost |= !kept;
    c->recovering = true;
    step_say(s,
             kept                                         ? SAY_STARTED
             : s->event->start.journal == JOURNAL_DAMAGED ? SAY_JOURNAL_DAMAGED
                                                          : SAY_JOURNAL_LOST,
             c->memory.state, 0);
    ask_anew(s);
}

static void keep_freeze(struct step *s)
{
    const struct draw *d = coord_latest_draw(s->c, s->view);
    bool was = s->c->memory.frozen;
    if (!d || s->c->policy->is_follower || !rules_update_freeze(s->c, s->view, d))
        return;
    s->dirty = true;
    if (was != s->c->memory.frozen)
        step_say(s, was ? SAY_THAWED : SAY_FROZEN, d->overdue, 0);
}

static void on_block(struct step *s)
{
    struct coord *c = s->c;
    const struct coord_flight *flight = &c->memory.flight;
    const struct view_pulse *pulse = view_pulse(s->view, s->event->block);
    if (s->event->block.n <= c->head.n || !pulse) /* no block that the view can tell about */
        return;
    if (c->head.n == 0)
        c->woke = s->event->block;
    c->head = s->event->block;
    c->head_time = pulse->time;
    c->head_seen = s->event->now;
    if (flight->kind != TX_OTHER && c->head.n >= flight->timeout.n) {
        step_say(s, SAY_TIMED_OUT, flight->kind, (int64_t)flight->timeout.n);
        c->memory.flight = (struct coord_flight){.kind = TX_OTHER};
        s->dirty = true;
    }
    keep_freeze(s);
}

/* A transaction with a code changed nothing. It does not end the flight of a pause that was sent again: the refusal
 * before may have been none, and then its twin may happen until the timeout that they share. */
static void on_included(struct step *s)
{
    struct coord_memory *m = &s->c->memory;
    enum tx_kind tx = s->event->included.tx;
    struct height h = s->event->included.height;
    bool happened = s->event->included.happened;
    if (m->flight.kind == tx && (happened || tx != TX_PAUSE || !m->flight.twice)) {
        m->flight = (struct coord_flight){.kind = TX_OTHER};
        s->c->retry = INSTANT_NEVER;
        s->dirty = true;
    }
    if (tx != TX_JOIN && happened && h.n > m->membership.n) {
        m->membership = h;
        s->dirty = true;
    }
    if (!happened) {
        uint32_t code = s->event->included.code;
        enum coord_line line = code == VIEW_CODE_UNKNOWN ? SAY_TX_UNPROVED : SAY_TX_FAILED;
        step_tell(s, (struct coord_say){.line = line, .number = {0, tx, code, (int64_t)h.n}});
        if (tx != TX_JOIN)
            step_ask_self(s);
    } else if (tx == TX_PAUSE && m->state == COORD_PAUSING) {
        m->pause = h;
        s->dirty = true;
    } else if (tx == TX_UNPAUSE || tx == TX_ACTIVATE) {
        m->entered = h;
        s->dirty = true;
    }
}

static void on_refused(struct step *s)
{
    struct coord_flight *flight = &s->c->memory.flight;
    if (s->event->refused.tx == TX_OTHER && s->c->policy->sends_fillers) {
        filler_on_refused(s);
        return;
    }
    if (flight->kind != s->event->refused.tx)
        return;
    flight->refused = true;
    s->dirty = true;
    s->c->retry = instant_after(s->event->now, s->c->policy->retry_ms);
    step_say_refusal(s);
}

void step_say_refusal(struct step *s)
{
    step_say(s, s->event->refused.code ? SAY_TX_REFUSED : SAY_TX_UNSENT, s->event->refused.tx,
             s->event->refused.code);
}

/* Returns until when an interrupted stop waits for a node that still answers. Only its next block
 * shows whether it keeps signing or is about to exit. */
static struct instant find_end_of_doubt(const struct step *s)
{
    const struct coord *c = s->c;
    bool is_interrupted = c->memory.step == STEP_STOP && !step_runtime_works(s);
    bool has_just_started = c->head.n <= c->woke.n + 1;
    bool might_sign = c->node.known && c->node.reachable && turn_signs_again(s, c->head);
    if (!c->policy->doubts_signature || !is_interrupted || !has_just_started || !might_sign)
        return (struct instant){0};
    return instant_after(c->head_seen, DOUBT_BLOCKS * view_block_ms(s->view, c->head));
}

static void on_time(struct step *s)
{
    struct coord *c = s->c;
    const struct instant end_of_doubt = find_end_of_doubt(s);
    if (s->event->now.ms >= c->retry.ms)
        c->retry = INSTANT_NEVER;
    if (c->again.ms < end_of_doubt.ms)
        c->again = end_of_doubt;
    if (s->event->now.ms < c->again.ms)
        return;
    c->again = INSTANT_NEVER;
    if (c->memory.step != STEP_NONE && !change_yields_to_repair(s))
        step_runtime(s, c->memory.step);
}

static void on_operator(struct step *s)
{
    enum coord_command command = s->event->operator.command;
    if (command != COMMAND_STAY_DOWN) /* that one is the agent's own */
        step_say(s, SAY_COMMAND, command, 0);
    enum coord_reason reason = command_take(s, command, s->event->operator.expected_ms);
    if (reason != REASON_NONE)
        step_tell(s, (struct coord_say){.line = SAY_REFUSED, .reason = reason});
}

static void on_store(struct step *s)
{
    bool broken = !s->event->store_works;
    if (broken && s->c->store_broken)
        return;
    s->c->store_broken = broken;
    step_say(s, broken ? SAY_STORE_BROKEN : SAY_STORE_WORKS, 0, 0);
    s->dirty = true; /* what could not be stored is tried again */
    if (broken)
        return;
    ask_anew(s);
    step_effect(s, (struct coord_effect){.kind = EFFECT_ANNOUNCE});
}

static void on_self(struct step *s)
{
    s->c->own = s->event->own;
    s->c->own.known = true;
}

/* Without a journal nobody else remembers that we stopped the node; and without it we see no chain. */
static void on_node(struct step *s)
{
    const struct coord_memory *m = &s->c->memory;
    s->c->node = s->event->node;
    s->c->node.known = true;
    if (s->c->node.is_upgrading) /* so no turn starts it, and the validator does not return yet */
        s->c->node.reachable = s->c->node.key_matches = s->c->node.catching_up = true;
    if (s->c->node.reachable && m->step == STEP_NONE)
        s->c->again = INSTANT_NEVER;
    /* a turn that nobody remembers may have left it down; one that does not come up is not started at every look */
    bool rested =
        s->c->again.ms == INSTANT_NEVER.ms || instant_since(s->event->now, s->c->again) >= 0;
    if (m->lost && m->state == COORD_IDLE && m->step == STEP_NONE && !s->c->node.reachable &&
        rested)
        step_runtime(s, STEP_START);
}

static void on_plan(struct step *s)
{
    s->c->plan = s->event->plan;
}

static void on_peers(struct step *s)
{
    s->c->peers = s->event->peers;
    s->c->peers.known = true;
}

/* A permit is there for the moment, and nothing of it is kept: silent.c. */
static void (*const handlers[EVENT_KIND_COUNT])(struct step *) = {
    [EVENT_START] = on_start,
    [EVENT_BLOCK] = on_block,
    [EVENT_INCLUDED] = on_included,
    [EVENT_REFUSED] = on_refused,
    [EVENT_SELF] = on_self,
    [EVENT_NODE] = on_node,
    [EVENT_RUNTIME] = change_on_runtime,
    [EVENT_OPERATOR] = on_operator,
    [EVENT_PLAN] = on_plan,
    [EVENT_PEERS] = on_peers,
    [EVENT_STORE] = on_store,
    [EVENT_TIME] = on_time,
    [EVENT_WITHDRAWN] = change_on_withdrawn,
    [EVENT_UPGRADED] = change_on_upgraded,
};

static bool anything_between(uint64_t value, uint64_t count)
{
    return value < count;
}

bool coord_memory_valid(const struct coord_memory *m)
{
    return anything_between(m->state, COORD_STATE_COUNT) && m->state != COORD_LEFT &&
           anything_between(m->errand, ERRAND_MAINTENANCE + 1) &&
           anything_between(m->step, STEP_RESTORE + 1) &&
           anything_between(m->flight.kind, TX_ACTIVATE + 1) && m->expected_ms >= 0 &&
           m->expected_ms <= EXPECTED_MS_MAX && m->later_ms >= 0 &&
           m->later_ms <= EXPECTED_MS_MAX + 1 && m->attempts < TOO_LATE_STEPS &&
           (m->state != COORD_PAUSED || m->pause.n > 0) &&
           (m->state != COORD_PAUSING || m->flight.kind == TX_OTHER ||
            m->flight.kind == TX_PAUSE) &&
           (m->state != COORD_WAITING || m->flight.kind <= TX_JOIN);
}

void coord_init(struct coord *core, const struct coord_policy *policy, uint32_t self)
{
    *core = (struct coord){.policy = policy,
                           .self = self,
                           .mute = INSTANT_NEVER,
                           .retry = INSTANT_NEVER,
                           .again = INSTANT_NEVER,
                           .recovering = true};
}

void coord_step(struct coord *core, const struct coord_event *event, struct coord_effects *effects)
{
    struct step s = {.c = core, .event = event, .view = event->view, .effects = effects};
    assert((unsigned)event->kind < EVENT_KIND_COUNT && event->view);
    effects->count = 1;
    if (handlers[event->kind])
        handlers[event->kind](&s);
    bool knows_self = core->own.known || core->policy->is_follower;
    if (core->recovering && knows_self && core->node.known && core->head.n > 0)
        core->recovering = false;
    silent_watch(&s);
    change_look(&s);
    if (silent_turns(core, s.view))
        silent_advance(&s);
    else if (event->kind != EVENT_INCLUDED)
        turn_advance(&s);
    effects->list[0] = (struct coord_effect){.kind = EFFECT_PERSIST};
    assert(coord_memory_valid(&core->memory));
    if (s.dirty)
        return;
    effects->count--;
    for (uint32_t i = 0; i < effects->count; i++)
        effects->list[i] = effects->list[i + 1];
}

const struct coord_memory *coord_memory(const struct coord *core)
{
    return &core->memory;
}
