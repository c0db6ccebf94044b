/* Works out which validators an upgrade waits for, and the message that explains it. */
#include "coord/upgrade_internal.h"

#define BLOCK_MS 40000 /* a working chain makes a block within this time */

struct awaited {
    enum ladder_line line;
    enum roll_ask ask;
};

static const struct awaited by_state[LADDER_STATE_COUNT] = {
    [LADDER_PREPARING] = {LINE_WAIT_AGENTS, ROLL_HEARD},
    [LADDER_READY] = {LINE_WAIT_AGENTS, ROLL_HEARD},
    [LADDER_HALTED] = {LINE_WAIT_LAST, ROLL_LAST},
    [LADDER_AGREEING] = {LINE_WAIT_GENESIS, ROLL_GENESIS},
    [LADDER_FAILED] = {LINE_WAIT_LEFT, ROLL_LEFT},
};

/* Returns the waiting message for the current state, and what the missing validators must
 * report. */
static struct awaited find_what_is_awaited(const struct ladder *l)
{
    const struct ladder_memory *m = &l->memory;
    bool none = is_started(m) && !m->over && instant_since(l->now, m->since) >= BLOCK_MS;
    if (none && !rules_may_stall(l)) /* it is too late to give the attempt up */
        return (struct awaited){LINE_WAIT_BLOCKS, ROLL_SEEN};
    if (m->stalled && m->state != LADDER_STOPPING)
        return (struct awaited){m->given_up ? LINE_WAIT_GIVEN_UP : LINE_WAIT_STALLED, ROLL_STOPPED};
    return none ? (struct awaited){LINE_WAIT_NO_BLOCKS, ROLL_STOPPED} : by_state[m->state];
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
        *wait = (struct ladder_wait){.say = {LINE_WAIT_OURS, {m->attempt, 0, 0}}, .question = q};
        wait->question.ask = ROLL_SEEN;
        return true;
    }
    if (what.line == LINE_NONE)
        return false;
    if (q.ask == ROLL_LAST)
        q.hash = m->last_hash;
    else if (q.ask == ROLL_GENESIS)
        q.hash = m->genesis;
    bool own = self != VALIDATOR_NONE && what.line != LINE_WAIT_NO_BLOCKS; /* counts itself too */
    int64_t power = roll_power(roll, q) + (own ? roll->voices[self].power : 0);
    int64_t needed = 2 * roll->total / 3 + 1 - power;
    /* all are there, yet no block comes */
    bool patch = what.line == LINE_WAIT_BLOCKS && needed <= 0;
    *wait = (struct ladder_wait){
        .say = {patch ? LINE_WAIT_PATCH : what.line, {m->attempt, needed, roll->total}},
        .question = q};
    return needed > 0 || patch;
}
