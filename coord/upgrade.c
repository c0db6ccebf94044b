/* Implements ladder_step(): applies one event to the upgrade's state, then makes state
 * transitions until none is left. */
#include "coord/upgrade.h"

#include <assert.h>
#include <string.h>

#include "coord/upgrade_internal.h"

#define MOVES_MAX 16 /* in one step; more would be a cycle */

static const uint16_t allowed_transitions[LADDER_STATE_COUNT] = {
#define TO(state) (1u << LADDER_##state)
    [LADDER_NONE] = TO(PREPARING),
    [LADDER_PREPARING] = TO(NONE) | TO(READY) | TO(HALTED),
    [LADDER_READY] = TO(NONE) | TO(PREPARING) | TO(HALTED),
    [LADDER_HALTED] = TO(READY) | TO(STOPPING),
    [LADDER_STOPPING] = TO(BUILDING) | TO(LAUNCHED) | TO(FAILED),
    [LADDER_BUILDING] = TO(STOPPING) | TO(AGREEING) | TO(BARRED) | TO(LAUNCHED),
    [LADDER_AGREEING] = TO(STOPPING) | TO(BUILDING) | TO(BARRED) | TO(LAUNCHED),
    [LADDER_BARRED] = TO(STOPPING) | TO(LAUNCHED),
    [LADDER_LAUNCHED] = TO(STOPPING) | TO(ENROLLED),
    [LADDER_ENROLLED] = TO(STOPPING) | TO(PROVEN),
    [LADDER_FAILED] = TO(BUILDING) | TO(LAUNCHED),
    [LADDER_PROVEN] = TO(PREPARING),
#undef TO
};

static const char *const state_names[LADDER_STATE_COUNT] = {
    "NONE",     "PREPARING", "READY",    "HALTED",   "STOPPING", "BUILDING",
    "AGREEING", "BARRED",    "LAUNCHED", "ENROLLED", "FAILED",   "PROVEN",
};

bool ladder_moves(enum ladder_state from, enum ladder_state to)
{
    assert((unsigned)from < LADDER_STATE_COUNT && (unsigned)to < LADDER_STATE_COUNT);
    return allowed_transitions[from] >> to & 1;
}

const char *ladder_state_name(enum ladder_state state)
{
    assert((unsigned)state < LADDER_STATE_COUNT);
    return state_names[state];
}

/* --- effects --- */

/* Appends an effect. The first entry of the list is reserved for PERSIST. */
void attempt_effect(struct attempt_step *c, struct ladder_effect effect)
{
    assert(c->effects->count < LADDER_EFFECTS_MAX);
    c->effects->list[c->effects->count++] = effect;
}

void attempt_say(struct attempt_step *c, enum ladder_line line, int64_t a, int64_t b, int64_t third)
{
    attempt_effect(c, (struct ladder_effect){.kind = LADDER_SAY, .say = {line, {a, b, third}}});
}

void attempt_say_once(struct attempt_step *c, enum ladder_line line, int64_t a, int64_t b)
{
    if (c->l->told != line)
        attempt_say(c, line, a, b, 0);
    c->l->told = line;
}

void attempt_move(struct attempt_step *c, enum ladder_state to)
{
    struct ladder_memory *m = c->m;
    assert(ladder_moves(m->state, to));
    assert(to != LADDER_LAUNCHED || (m->begun && m->launched));
    assert(to != LADDER_FAILED || m->left > m->attempt);
    assert(to != LADDER_PROVEN || m->over);
    m->state = to;
    c->l->told = LINE_NONE;
    c->l->again = INSTANT_NEVER;
    c->dirty = c->tell = true;
}

void attempt_again(struct attempt_step *c)
{
    c->l->again = instant_after(c->event->now, c->l->policy->retry_ms);
}

/* Emits the effect that the current state needs: prepare, stop, build or launch. It is emitted
 * again after a crash. */
static void request_state_work(struct attempt_step *c)
{
    static const uint8_t jobs[LADDER_STATE_COUNT] = {
        [LADDER_PREPARING] = LADDER_PREPARE, [LADDER_STOPPING] = LADDER_STOP,
        [LADDER_BUILDING] = LADDER_BUILD,    [LADDER_LAUNCHED] = LADDER_LAUNCH,
        [LADDER_ENROLLED] = LADDER_LAUNCH,   [LADDER_PROVEN] = LADDER_LAUNCH,
    };
    struct ladder_effect job = {.kind = (enum ladder_effect_kind)jobs[c->m->state],
                                .node = {ladder_here(c->l), *own_signed(c->l), c->m->borrow}};
    assert(job.kind != LADDER_LAUNCH || c->m->launched); /* L4 */
    c->l->stopped &= job.kind != LADDER_STOP;
    if (job.kind != LADDER_PERSIST) /* the table's zero: this state has no work */
        attempt_effect(c, job);
}

void attempt_stop(struct attempt_step *c)
{
    attempt_move(c, LADDER_STOPPING);
    attempt_say(c, LINE_STOPPING, 0, 0, 0);
    c->work = true;
}

/* --- events --- */

/* Restores the upgrade's state from the journal, if there is one. */
static void on_start(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    if (!c->event->start.kept) {
        attempt_say(c, LINE_NO_JOURNAL, 0, 0, 0);
        return;
    }
    assert(ladder_memory_valid(&c->event->start.memory));
    *m = c->event->start.memory;
    attempt_say(c, LINE_STARTED, m->state, m->attempt, 0);
    c->work = c->tell = true;
}

/* Starts preparing for a new upgrade plan, or forgets a cancelled one. Ignored between the halt
 * and the end of an upgrade. */
static void on_plan(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    const struct ladder_plan *plan = &c->event->plan.plan;
    bool planned = m->state == LADDER_PREPARING || m->state == LADDER_READY;
    bool same = memcmp(m->plan.id, plan->id, HASH_SIZE) == 0;
    if (!c->event->plan.pending && planned) {
        attempt_say(c, LINE_PLAN_GONE, 0, 0, 0);
        attempt_move(c, LADDER_NONE);
        *m = (struct ladder_memory){.state = LADDER_NONE};
        return;
    }
    if (!c->event->plan.pending ||
        !(planned || m->state == LADDER_NONE || m->state == LADDER_PROVEN) ||
        (same && m->state != LADDER_NONE))
        return;
    if (m->state != LADDER_PREPARING)
        attempt_move(c, LADDER_PREPARING);
    *m = (struct ladder_memory){.state = LADDER_PREPARING, .plan = *plan};
    c->l->still = c->l->missed = INSTANT_NEVER;
    c->l->behind = c->l->passed = HEIGHT_NONE;
    c->l->has_last = false;
    c->l->beyond = 0;
    c->dirty = c->tell = c->work = true;
    attempt_say(c, LINE_PLAN, 0, 0, 0);
}

/* Moves to READY if the preparation succeeded, and otherwise schedules a retry. A launch that
 * lacks its binary is repeated too, and is not counted as an exit of the version. */
static void on_prepared(struct attempt_step *c)
{
    if (is_started(c->m) && !c->event->ok) {
        attempt_again(c);
        attempt_say_once(c, LINE_UNPREPARED, 0, 0);
    }
    if (c->m->state != LADDER_PREPARING)
        return;
    if (c->event->ok)
        attempt_move(c, LADDER_READY);
    else
        attempt_again(c);
    attempt_say(c, c->event->ok ? LINE_READY : LINE_UNPREPARED, 0, 0, 0);
}

bool ladder_stands(const struct ladder_plan *plan, struct height stored, struct height applied,
                   struct instant time)
{
    if (stored.n != applied.n + 1)
        return false;
    return plan->height.n ? stored.n == plan->height.n : time.ms >= plan->time.ms;
}

/* Records since when the node has been halted at the plan, or notices that it has continued past
 * the halt. */
static void on_node_progress(struct attempt_step *c)
{
    struct ladder *l = c->l;
    struct height stored = c->event->node.stored, applied = c->event->node.applied;
    bool stands = ladder_stands(&c->m->plan, stored, applied, c->event->node.time);
    l->has_last = c->event->node.is_last;
    bool has_passed = l->has_last && applied.n == stored.n && c->m->plan.kind == LADDER_SWITCH;
    l->passed = has_passed ? stored : HEIGHT_NONE;
    if (has_passed)
        memcpy(l->node_hash, c->event->node.hash, HASH_SIZE);
    if (c->m->state == LADDER_HALTED && !c->m->borrow && applied.n >= c->m->last.n &&
        !rules_joins_halt(c)) {
        attempt_say(c, LINE_MOVED_ON, (int64_t)c->m->last.n, 0, 0);
        attempt_move(c, LADDER_READY);
    }
    if (!stands) {
        l->behind = HEIGHT_NONE;
        l->still = INSTANT_NEVER;
    } else if (l->behind.n != stored.n) {
        l->behind = stored;
        l->still = c->event->now;
        memcpy(l->node_hash, c->event->node.hash, HASH_SIZE);
    }
}

/* Requests the signing state once the node has stopped, or retries a failed stop. */
static void on_node_stopped(struct attempt_step *c)
{
    if (c->m->state != LADDER_STOPPING)
        return;
    if (!c->event->ok) {
        attempt_say(c, LINE_NOT_STOPPED, 0, 0, 0);
        attempt_again(c);
        return;
    }
    if (!c->l->stopped)
        attempt_effect(c, (struct ladder_effect){.kind = LADDER_READ});
    c->l->stopped = true;
}

static void on_signing_state_read(struct attempt_step *c)
{
    if (c->m->state == LADDER_STOPPING && c->l->stopped)
        attempt_judge(c);
}

/* Retries a failed build of the attempt's data. After a good one, launches the node, or first
 * waits for agreement on the genesis. */
static void on_build_ended(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    if (m->state != LADDER_BUILDING || c->event->built.attempt != m->attempt)
        return;
    c->dirty = true;
    if (!c->event->built.ok) {
        m->ends++;
        attempt_again(c);
        attempt_say(c, LINE_BUILD_FAILED, m->attempt, m->ends, 0);
        return;
    }
    if (ladder_here(c->l).form == FORM_DATA) {
        attempt_launch(c, m->attempt == 0 && c->event->built.has_votes);
        return;
    }
    memcpy(m->genesis, c->event->built.genesis, HASH_SIZE);
    m->trusted = c->event->built.trusted;
    m->since = c->event->now;
    attempt_move(c, LADDER_AGREEING);
    attempt_say(c, LINE_NAMED, m->attempt, 0, 0);
}

/* Records the first RPC answer of the launched node, which restarts the wait for a block. */
static void on_node_answered(struct attempt_step *c)
{
    if (!is_started(c->m) || c->m->answered)
        return;
    c->m->answered = c->dirty = true;
    bool is_restart_in_wait = c->m->ends > 0 && ladder_awaits_fix(c->l);
    if (!c->m->stalled && !is_restart_in_wait)
        c->m->since = c->event->now;
}

/* Counts an exit of the launched node, and schedules another launch. */
static void on_node_exited(struct attempt_step *c)
{
    if (!is_started(c->m))
        return;
    c->m->ends++;
    c->dirty = true;
    attempt_say(c, LINE_ENDED, c->m->ends, 0, 0);
    attempt_again(c);
}

/* Records a new block of the current attempt. That withdraws STALLED, unless the operator has
 * given up. */
static void on_block(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    struct height height = c->event->block.height;
    if (!m->begun) { /* a node that gets blocks has not missed the halt */
        c->l->beyond = c->event->block.attempt + 1;
        c->l->missed = INSTANT_NEVER;
    }
    if (!m->launched || m->state == LADDER_PROVEN || c->event->block.attempt != m->attempt ||
        height.n <= m->seen.n)
        return;
    m->seen = height;
    m->since = c->event->now;
    m->ends = 0;
    m->answered = is_started(m);
    m->stalled = m->stalled && m->given_up;
    c->dirty = c->tell = true;
}

/* Clears the failures of the current attempt and requests its work again. A genesis that is not
 * agreed yet is built again. */
static void retry_attempt(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    m->given_up = m->stalled = m->answered = false;
    m->ends = 0;
    m->since = c->event->now;
    c->dirty = c->tell = c->work = true;
    if (m->state == LADDER_AGREEING)
        attempt_build(c);
}

/* Applies give-up, retry or trust, or reports that the current state does not allow it. */
static void on_operator_command(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    bool inside = m->begun && m->state != LADDER_STOPPING && m->state != LADDER_FAILED &&
                  m->state != LADDER_PROVEN;
    enum ladder_command command = c->event->command;
    if (command == LADDER_GIVE_UP && inside && ladder_is_follower(c->l) && !m->over &&
        m->attempt + 1 < ROLL_ATTEMPTS_MAX) {
        m->left = m->attempt + 1;
        c->dirty = true;
        attempt_say(c, LINE_FOLLOWER_LEAVES, m->attempt, 0, 0);
    } else if (command == LADDER_GIVE_UP && inside && rules_may_stall(c->l)) {
        m->given_up = c->dirty = true;
        attempt_say(c, LINE_GIVE_UP, m->attempt, 0, 0);
    } else if (command == LADDER_RETRY && inside) {
        attempt_say(c, LINE_RETRY, m->attempt, 0, 0);
        retry_attempt(c);
    } else if (command == LADDER_TRUST &&
               (m->state == LADDER_AGREEING || m->state == LADDER_HALTED)) {
        m->trusted = c->dirty = true;
        attempt_say(c, LINE_TRUST, m->attempt, 0, 0);
    } else {
        attempt_say(c, LINE_TOO_LATE, m->attempt, 0, 0);
    }
}

/* Requests the state's work again if a retry is due. */
static void on_deadline(struct attempt_step *c)
{
    if (c->event->now.ms < c->l->again.ms)
        return;
    c->l->again = INSTANT_NEVER;
    c->work = true;
}

/* LADDER_HEARD needs no handler, because its news is in the roll. */
static void (*const handlers[LADDER_EVENT_COUNT])(struct attempt_step *) = {
    [LADDER_START] = on_start,
    [LADDER_PLAN] = on_plan,
    [LADDER_PREPARED] = on_prepared,
    [LADDER_NODE] = on_node_progress,
    [LADDER_STOPPED] = on_node_stopped,
    [LADDER_SIGNED] = on_signing_state_read,
    [LADDER_BUILT] = on_build_ended,
    [LADDER_ANSWERED] = on_node_answered,
    [LADDER_ENDED] = on_node_exited,
    [LADDER_BLOCK] = on_block,
    [LADDER_OPERATOR] = on_operator_command,
    [LADDER_TIME] = on_deadline,
    [LADDER_SHOWN] = attempt_follow_shown,
};

/* --- the step --- */

/* Moves *since back to `now` if it is later, so that a clock that was set back does not prolong
 * a wait. */
static void clamp_instant(struct instant *since, struct instant now)
{
    if (since->ms != INSTANT_NEVER.ms && since->ms > now.ms)
        *since = now;
}

/* Stores the event's time, and clamps the timers in case the clock was set back. */
static void update_clock(struct attempt_step *c)
{
    struct ladder *l = c->l;
    struct instant now = c->event->now;
    l->now = now;
    clamp_instant(&c->m->since, now);
    clamp_instant(&l->still, now);
    clamp_instant(&l->missed, now);
    if (l->again.ms != INSTANT_NEVER.ms)
        clamp_instant(&l->again, instant_after(now, l->policy->retry_ms));
}

void ladder_step(struct ladder *ladder, const struct ladder_event *event,
                 struct ladder_effects *effects)
{
    struct attempt_step c = {
        .l = ladder, .m = &ladder->memory, .event = event, .roll = event->roll, .effects = effects};
    assert((unsigned)event->kind < LADDER_EVENT_COUNT && event->roll);
    assert(event->self == VALIDATOR_NONE || event->self < event->roll->count);
    effects->count = 1;
    if (handlers[event->kind])
        handlers[event->kind](&c);
    update_clock(&c);
    for (int i = 0; attempt_look(&c); i++)
        assert(i < MOVES_MAX);
    assert(ladder_memory_valid(c.m));
    if (c.work)
        request_state_work(&c);
    if (c.tell)
        attempt_effect(&c, (struct ladder_effect){.kind = LADDER_ANNOUNCE});
    effects->list[0] = (struct ladder_effect){.kind = LADDER_PERSIST, .keep = c.keep};
    if (c.dirty)
        return;
    effects->count--;
    memmove(effects->list, effects->list + 1, effects->count * sizeof *effects->list);
}
