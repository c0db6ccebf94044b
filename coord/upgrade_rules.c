/* The quorum rules of an upgrade (UPGRADE.md, "What an agent does" and "The verdict"). This
 * validator's own part is taken from its memory, because the roll might not have heard it yet. */
#include "coord/upgrade_internal.h"

#include <assert.h>

struct ladder_rung ladder_rung(enum ladder_kind kind, struct height last, uint32_t trial,
                               uint32_t attempt)
{
    bool first = attempt == 0, new_id = first && kind == LADDER_FORK_ID;
    bool skip = attempt == 1 && kind == LADDER_SWITCH_SKIP;
    /* The number of earlier trials that might have used heights under the old chain ID. */
    uint64_t used = attempt - (!first && (kind == LADDER_SWITCH_SKIP || kind == LADDER_FORK_ID));
    enum ladder_form form = FORM_DATA;
    if (!first && !skip)
        form = FORM_RETURNED;
    else if (kind == LADDER_FORK || new_id)
        form = FORM_UPDATED;
    return (struct ladder_rung){
        .attempt = attempt,
        .new_program = first,
        .new_id = new_id,
        .skip = skip,
        .form = form,
        .first = new_id ? height_at(1) : height_after(last, 1 + used * ((uint64_t)trial + 1)),
    };
}

struct ladder_rung ladder_here(const struct ladder *l)
{
    const struct ladder_memory *m = &l->memory;
    return ladder_rung(m->plan.kind, m->last, l->policy->trial, m->attempt);
}

struct height ladder_proof(const struct ladder *l)
{
    return height_after(ladder_here(l).first, l->policy->trial);
}

/* Returns this validator's voting power, or 0 if it is not in the roll. */
static int64_t own_power(const struct attempt_step *c)
{
    uint32_t self = c->event->self;
    return self == VALIDATOR_NONE ? 0 : c->roll->voices[self].power;
}

/* Builds a question about the current attempt that leaves this validator out. */
static struct roll_question question_to_others(const struct attempt_step *c, enum roll_ask ask)
{
    return (struct roll_question){.ask = ask, .attempt = c->m->attempt, .except = c->event->self};
}

/* Returns the power of the other validators for which `ask` holds in the current attempt. */
static int64_t power_of_others(const struct attempt_step *c, enum roll_ask ask)
{
    return roll_power(c->roll, question_to_others(c, ask));
}

bool ladder_is_follower(const struct ladder *l)
{
    const struct ladder_memory *m = &l->memory;
    return l->policy->is_follower && !m->blind && m->own[0].height.n <= m->last.n &&
           m->own[1].height.n == 0;
}

/* A certificate lets every node give up the attempt, so it must never exist next to the block
 * that proves the attempt. Each needs more than two thirds of the power, so more than a third
 * would have to take part in both. But an honest validator whose statement is in the first
 * certificate has stopped its node without signing that block. So both can exist only if more
 * than a third lie, which consensus itself does not survive (UPGRADE.md, "Why never both"). */
bool rules_certificate(const struct attempt_step *c, uint32_t attempt)
{
    if (ladder_is_follower(c->l))
        return c->m->left > attempt;
    struct roll_question question = question_to_others(c, ROLL_LEFT);
    question.attempt = attempt;
    int64_t power = roll_power(c->roll, question) + (c->m->left > attempt ? own_power(c) : 0);
    return roll_two_thirds(c->roll, power);
}

bool rules_called(struct attempt_step *c)
{
    const struct ladder_memory *m = c->m;
    if (m->voted)
        return false;
    if (m->stalled && roll_two_thirds(c->roll, power_of_others(c, ROLL_STOPPED) + own_power(c))) {
        c->keep = true;
        return true;
    }
    struct roll_question against = question_to_others(c, ROLL_AGAINST);
    against.except = VALIDATOR_NONE;
    return roll_two_thirds(c->roll, roll_power(c->roll, against));
}

/* Returns whether other validators with more than a third of the power have seen this block of
 * the attempt. They must report this genesis, unless it is NULL.
 *
 * Liars hold less than a third, so at least one honest validator is among them, and the block
 * exists. */
static bool is_seen_by_third(const struct attempt_step *c, uint32_t attempt, struct height height,
                             const uint8_t *genesis)
{
    struct roll_question seen = {ROLL_SEEN, attempt, height, genesis, c->event->self};
    return roll_third(c->roll, roll_power(c->roll, seen));
}

bool rules_exists(const struct attempt_step *c, struct height height)
{
    return is_seen_by_third(c, c->m->attempt, height, NULL);
}

bool rules_over(const struct attempt_step *c, uint32_t attempt, struct height last)
{
    uint32_t trial = c->l->policy->trial;
    struct ladder_rung rung = ladder_rung(c->m->plan.kind, last, trial, attempt);
    return is_seen_by_third(c, attempt, height_after(rung.first, trial), NULL);
}

bool rules_hindered(const struct attempt_step *c)
{
    const struct ladder_memory *m = c->m;
    int64_t own = m->state == LADDER_BARRED ? own_power(c) : 0;
    return m->seen.n == 0 && roll_third(c->roll, power_of_others(c, ROLL_HINDERED) + own);
}

bool rules_joins_halt(const struct attempt_step *c)
{
    struct roll_question same = question_to_others(c, ROLL_LAST);
    same.hash = c->l->node_hash;
    return c->l->passed.n > 0 && c->l->policy->has_version &&
           !roll_two_thirds(c->roll, c->roll->total - roll_power(c->roll, same));
}

/* Returns whether this attempt has the data of the halt, and the next one only a genesis. */
static bool is_last_with_data(const struct ladder *l)
{
    const struct ladder_memory *m = &l->memory;
    return ladder_here(l).form == FORM_DATA &&
           ladder_rung(m->plan.kind, m->last, l->policy->trial, m->attempt + 1).form != FORM_DATA;
}

bool ladder_awaits_fix(const struct ladder *l)
{
    return l->policy->has_unexported_records && is_started(&l->memory) && is_last_with_data(l);
}

bool ladder_awaits_consent(const struct ladder *l)
{
    const struct ladder_memory *m = &l->memory;
    bool can_call = !m->begun || (rules_may_stall(l) && !m->stalled);
    return l->policy->guards_funds && !l->policy->is_follower && can_call && is_last_with_data(l);
}

bool rules_may_stall(const struct ladder *l)
{
    const struct ladder_memory *m = &l->memory;
    if (!m->begun || m->over || m->voted || m->blind || m->attempt + 1 == ROLL_ATTEMPTS_MAX)
        return false;
    return m->seen.n < ladder_here(l).first.n + l->policy->trial / 2;
}

/* Returns how long to wait for a block: the plan's time or else the policy's, and at least the
 * minimum. */
static int64_t block_timeout_ms(const struct ladder *l)
{
    int64_t ms = l->memory.plan.enrolment_ms;
    ms = ms > 0 ? ms : l->policy->enrolment_ms;
    return ms > LADDER_ENROLMENT_MIN_MS ? ms : LADDER_ENROLMENT_MIN_MS;
}

struct instant rules_patience(const struct ladder *l)
{
    const struct ladder_memory *m = &l->memory;
    if (m->state == LADDER_BUILDING) /* a large state takes time, through no fault of the version */
        return instant_after(m->since, m->ends ? block_timeout_ms(l) : l->policy->build_ms);
    return is_started(m) || m->state == LADDER_AGREEING
               ? instant_after(m->since, block_timeout_ms(l))
               : INSTANT_NEVER;
}

void rules_count_agents(struct attempt_step *c)
{
    int64_t power = power_of_others(c, ROLL_HEARD) + own_power(c);
    if (power <= c->m->agents)
        return;
    c->m->agents = power;
    c->dirty = true;
}

/* Returns whether the wait for others to report the last block of a switch is over. The missing
 * ones might run the new version already, and then wait for this node's vote. A block that is
 * committed needs no agreement, and the new version serves it as well as the old one. */
static bool is_switch_overdue(const struct attempt_step *c)
{
    return c->m->state == LADDER_HALTED && c->m->plan.kind == LADDER_SWITCH && c->l->has_last &&
           instant_since(c->event->now, c->m->since) >= c->l->policy->agree_ms;
}

enum rules_accord rules_accord(const struct attempt_step *c, enum roll_ask ask)
{
    assert(ask == ROLL_LAST || ask == ROLL_GENESIS);
    const struct ladder_memory *m = c->m;
    struct roll_question same = question_to_others(c, ask);
    same.hash = ask == ROLL_LAST ? m->last_hash : m->genesis;
    int64_t own = own_power(c), with = roll_power(c->roll, same) + own;
    int64_t all = power_of_others(c, ask) + own;
    if (m->trusted || roll_two_thirds(c->roll, with) ||
        (m->over && is_seen_by_third(c, m->attempt, ladder_proof(c->l), m->genesis)))
        return ACCORD_OURS;
    /* The wait lasts while ours can still reach two thirds. */
    if (roll_two_thirds(c->roll, m->agents) && !is_switch_overdue(c))
        return 3 * (all - with) >= c->roll->total ? ACCORD_OTHERS : ACCORD_WAIT;
    if (c->l->policy->vouches && ask == ROLL_GENESIS)
        return ACCORD_WAIT;
    if (all < m->agents && instant_since(c->event->now, m->since) < c->l->policy->agree_ms)
        return ACCORD_WAIT;
    if (all == 0) /* not in U, as after a pause for lack of a YES, and no one is heard */
        return instant_since(c->event->now, m->since) < c->l->policy->agree_ms ? ACCORD_WAIT
                                                                               : ACCORD_OURS;
    int64_t rival = roll_rival(c->roll, same);
    if (with == rival)
        return ACCORD_TIE;
    return with >= rival ? ACCORD_OURS : ACCORD_OTHERS;
}
