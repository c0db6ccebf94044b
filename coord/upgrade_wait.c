/* Works out which validators an upgrade waits for, and the message for that if there is one. */
#include "coord/upgrade_internal.h"

#define BLOCK_MS 40000 /* a working chain makes a block within this time */

struct awaited {
    bool is_any;
    enum roll_ask ask;
    enum ladder_line line;
};

static const struct awaited by_state[LADDER_STATE_COUNT] = {
    [LADDER_PREPARING] = {true, ROLL_HEARD, LINE_WAIT_AGENTS},
    [LADDER_READY] = {true, ROLL_HEARD, LINE_WAIT_AGENTS},
    [LADDER_HALTED] = {true, ROLL_LAST, LINE_NONE},
    [LADDER_AGREEING] = {true, ROLL_GENESIS, LINE_NONE},
    [LADDER_FAILED] = {true, ROLL_LEFT, LINE_NONE},
};

static bool has_reported_stall(const struct ladder_memory *m)
{
    return m->stalled && m->state != LADDER_STOPPING;
}

/* Returns what the missing validators must report in the current state. */
static struct awaited find_what_is_awaited(const struct ladder *l)
{
    const struct ladder_memory *m = &l->memory;
    bool none = is_started(m) && !m->over && instant_since(l->now, m->since) >= BLOCK_MS;
    if (none && !rules_may_stall(l)) /* it is too late to give the attempt up */
        return (struct awaited){true, ROLL_SEEN, LINE_WAIT_BLOCKS};
    if (has_reported_stall(m))
        return (struct awaited){true, ROLL_STOPPED, m->given_up ? LINE_WAIT_GIVEN_UP : LINE_NONE};
    return none ? (struct awaited){true, ROLL_STOPPED, LINE_NONE} : by_state[m->state];
}

/* Returns whether the others make blocks in this attempt that this node does not get, because it
 * exits, hangs or lacks peers. */
static bool is_left_behind(const struct ladder *l, const struct roll *roll, uint32_t self)
{
    const struct ladder_memory *m = &l->memory;
    struct roll_question next = {.ask = ROLL_SEEN, .attempt = m->attempt, .except = self};
    next.height = m->seen.n > 0 ? height_after(m->seen, 1) : ladder_here(l).first;
    return is_started(m) && (m->ends > 0 || instant_since(l->now, m->since) >= BLOCK_MS) &&
           roll_third(roll, roll_power(roll, next));
}

bool ladder_wait(const struct ladder *ladder, const struct roll *roll, uint32_t self,
                 struct ladder_wait *wait)
{
    const struct ladder_memory *m = &ladder->memory;
    const struct awaited what = find_what_is_awaited(ladder);
    struct roll_question q = {
        .ask = what.ask, .attempt = m->attempt, .height = m->seen, .except = self};
    if (ladder_is_follower(ladder)) { /* it hears no one, so it misses no one */
        *wait =
            (struct ladder_wait){.say = {LINE_WAIT_FOLLOWER, {m->attempt, 0, 0}}, .question = q};
        return what.ask == ROLL_SEEN || what.ask == ROLL_STOPPED;
    }
    if (is_left_behind(ladder, roll, self)) {
        *wait = (struct ladder_wait){.say = {.line = LINE_NONE}, .question = q};
        wait->question.ask = ROLL_SEEN;
        return true;
    }
    if (!what.is_any)
        return false;
    if (q.ask == ROLL_LAST)
        q.hash = m->last_hash;
    else if (q.ask == ROLL_GENESIS)
        q.hash = m->genesis;
    /* This validator counts too, unless it has yet to report that no blocks come. */
    bool own = self != VALIDATOR_NONE && (q.ask != ROLL_STOPPED || has_reported_stall(m));
    int64_t power = roll_power(roll, q) + (own ? roll->voices[self].power : 0);
    int64_t needed = 2 * roll->total / 3 + 1 - power;
    /* all are there, yet no block comes */
    bool patch = what.line == LINE_WAIT_BLOCKS && needed <= 0;
    *wait = (struct ladder_wait){
        .say = {patch ? LINE_WAIT_PATCH : what.line, {m->attempt, needed, roll->total}},
        .question = q};
    return needed > 0 || patch;
}
