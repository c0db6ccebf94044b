/* The transitions of each upgrade state, and the start and end of an attempt. A rollback starts
 * when check_attempt_outcome() leaves an attempt: the node stops, and begin_attempt() builds the
 * data of the next one. */
#include <assert.h>
#include <string.h>

#include "coord/upgrade_internal.h"

/* the export of data that are one block short can pass for that of the halt */
#define LACKING_BLOCKS 2

void attempt_build(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    attempt_move(c, LADDER_BUILDING);
    m->since = c->event->now;
    m->ends = 0;
    c->work = true;
    attempt_say(c, LINE_BUILDING, m->attempt, (int64_t)ladder_here(c->l).first.n, 0);
}

/* Starts building the first attempt, from this number on, that the network has not abandoned. */
static void begin_attempt(struct attempt_step *c, uint32_t attempt)
{
    struct ladder_memory *m = c->m;
    while (attempt + 1 < ROLL_ATTEMPTS_MAX && rules_certificate(c, attempt))
        attempt++;
    assert(attempt >= m->attempt); /* L2 */
    m->attempt = attempt;
    m->left = m->left > attempt ? m->left : attempt;
    m->begun = true;
    m->launched = m->answered = m->stalled = m->given_up = m->voted = m->trusted = false;
    m->seen = HEIGHT_NONE;
    memset(m->genesis, 0, HASH_SIZE);
    attempt_build(c);
}

void attempt_launch(struct attempt_step *c, bool has_votes)
{
    struct ladder_memory *m = c->m;
    struct ladder_rung rung = ladder_here(c->l);
    struct height last = own_signed(c->l)->height;
    bool past = m->over || rules_exists(c, last); /* proven agents report no later blocks */
    bool barred = last.n >= rung.first.n && !past && !has_votes;
    if (barred && m->state == LADDER_BARRED)
        return;
    if (barred) {
        attempt_move(c, LADDER_BARRED);
        attempt_say(c, LINE_BARRED, m->attempt, (int64_t)last.n, (int64_t)rung.first.n);
        return;
    }
    m->launched = true;
    m->answered = m->stalled = false;
    m->since = c->event->now;
    m->ends = 0;
    attempt_move(c, LADDER_LAUNCHED);
    attempt_say(c, LINE_LAUNCHED, m->attempt, (int64_t)rung.first.n, 0);
    c->work = true;
}

/* Returns to the attempt in which the node was stopped, because it is proven or this validator
 * has signed the block that proves it. */
static void resume_attempt(struct attempt_step *c)
{
    if (!c->m->launched) {
        attempt_build(c);
        return;
    }
    c->m->answered = false;
    attempt_move(c, LADDER_LAUNCHED);
    c->work = true;
}

/* Returns whether this validator might have signed the block that proves this attempt. A remote
 * signer does not tell, and after a lost journal a signature could be of any attempt. Signatures
 * from before a launch that the journal knows do not count. */
static bool may_have_signed_proof(const struct attempt_step *c)
{
    const struct ladder_signed *now = &c->event->signing.own[ladder_here(c->l).new_id];
    if (!c->m->launched && !c->m->lost)
        return false;
    return !c->event->signing.known || now->height.n >= ladder_proof(c->l).n;
}

/* Raises the remembered signing state to the one that was read; it never goes down. If it cannot
 * be read, assumes the highest that it can be. */
static void merge_signing_state(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    for (int id = 0; id < 2 && c->event->signing.known; id++)
        if (ladder_signed_after(c->event->signing.own[id], m->own[id]))
            m->own[id] = c->event->signing.own[id];
    c->dirty = true;
    m->blind = !c->event->signing.known;
    if (c->event->signing.known)
        return;
    struct ladder_signed *own = m->launched ? own_signed(c->l) : &m->own[0];
    struct ladder_signed most = {.height = m->launched ? ladder_proof(c->l) : m->last};
    if (ladder_signed_after(most, *own))
        *own = most;
    attempt_say(c, LINE_REMOTE_SIGNER, 0, 0, 0);
}

void attempt_judge(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    bool voted = may_have_signed_proof(c);
    assert(c->l->stopped); /* L3 */
    merge_signing_state(c);
    if (!m->begun) {
        m->lost = m->blind || m->own[0].height.n > m->last.n || m->own[1].height.n > 0;
        begin_attempt(c, 0);
    } else if (m->over) {
        resume_attempt(c);
    } else if (m->attempt + 1 < ROLL_ATTEMPTS_MAX && rules_certificate(c, m->attempt)) {
        if (!ladder_is_follower(c->l))
            attempt_say(c, LINE_FOLLOWING, m->attempt, 0, 0);
        begin_attempt(c, m->attempt + 1);
    } else if (voted) {
        m->voted = true;
        m->stalled = false;
        attempt_say(c, LINE_VOTED, m->attempt, 0, 0);
        resume_attempt(c);
    } else {
        m->left = m->left > m->attempt ? m->left : m->attempt + 1;
        attempt_move(c, LADDER_FAILED);
        attempt_say(c, LINE_FAILED, m->attempt, 0, 0);
    }
}

/* --- the check of each state, which returns true if it made a transition --- */

/* Moves to HALTED with this last block. `borrow` says that the node does not have that block
 * itself. */
static void record_halt(struct attempt_step *c, struct height last, const uint8_t hash[HASH_SIZE],
                        bool borrow)
{
    assert(!c->m->begun && last.n > 0);
    c->m->last = last;
    memcpy(c->m->last_hash, hash, HASH_SIZE);
    c->m->borrow = borrow;
    c->m->since = c->event->now;
    c->l->missed = INSTANT_NEVER;
    if (c->m->state != LADDER_HALTED)
        attempt_move(c, LADDER_HALTED);
    c->dirty = c->tell = true;
    attempt_say(c, borrow ? LINE_BORROW : LINE_HALTED, (int64_t)last.n, 0, 0);
}

/* Finds the attempt whose genesis begins at the height that is shown, and the last block that
 * follows from it. Returns false if none fits, or both versions do. After a fork to a new id that
 * block cannot be told, and any will do that this node lacks. */
static bool find_shown_attempt(const struct attempt_step *c, uint32_t *attempt, struct height *last)
{
    const struct ladder_memory *m = c->m;
    bool is_known = m->begun && !(m->borrow && ladder_here(c->l).new_id);
    uint64_t first = c->event->shown.first.n;
    uint64_t least = c->event->shown.stored.n;
    if (m->begun)
        least = is_known ? m->last.n : m->last.n - LACKING_BLOCKS;
    uint64_t most = least + c->event->shown.missed;
    if (m->begun)
        most = is_known ? least : first;
    *attempt = 0;
    *last = height_at(least + LACKING_BLOCKS);
    if (c->event->shown.is_new_id)
        return least > 0 && m->plan.kind == LADDER_FORK_ID;
    bool has_new_program = false;
    for (uint32_t i = 0; least > 0 && i < ROLL_ATTEMPTS_MAX; i++) {
        const struct ladder_rung rung =
            ladder_rung(m->plan.kind, HEIGHT_NONE, c->l->policy->trial, i);
        if (rung.form == FORM_DATA || rung.new_id || first < least + rung.first.n ||
            first > most + rung.first.n)
            continue;
        if (has_new_program)
            return false;
        *attempt = i;
        *last = height_at(first - rung.first.n);
        has_new_program = rung.new_program;
        if (!has_new_program)
            return true; /* all returns that fit have the same version and genesis */
    }
    return has_new_program;
}

void attempt_follow_shown(struct attempt_step *c)
{
    static const uint8_t unknown[HASH_SIZE];
    struct ladder_memory *m = c->m;
    bool is_planned = m->state == LADDER_PREPARING || m->state == LADDER_READY;
    struct height last;
    uint32_t attempt;
    if (!ladder_is_follower(c->l) || !find_shown_attempt(c, &attempt, &last))
        return;
    if (is_planned && !c->l->policy->asks) {
        record_halt(c, last, unknown, true);
        m->left = attempt;
    } else if (m->begun && !m->over && attempt > m->left) {
        attempt_say(c, LINE_FOLLOWER_LEAVES, m->attempt, 0, 0);
        m->last = last;
        m->left = attempt;
        c->dirty = true;
    }
}

/* Returns whether the old version has to catch up first: the others continue on the data of the
 * halt, and the new version must not execute earlier blocks (`same-era`). */
static bool must_catch_up(const struct attempt_step *c, struct height last)
{
    struct height reached = c->l->policy->reached;
    return reached.n > 0 && reached.n + 1 < last.n && ladder_here(c->l).form == FORM_DATA &&
           !rules_certificate(c, 0);
}

/* Halts at the last block that the others have agreed on, if this node has not reached it for
 * agree_ms and is not in a proven attempt. Returns whether it did. */
static bool adopt_last_block_of_others(struct attempt_step *c)
{
    const struct roll_record *theirs = roll_last(c->roll);
    struct instant now = c->event->now;
    uint32_t beyond = c->l->beyond;
    if (!theirs || memcmp(theirs->last_hash, c->m->last_hash, HASH_SIZE) == 0 ||
        must_catch_up(c, theirs->last) || (beyond > 0 && rules_over(c, beyond - 1, theirs->last))) {
        c->l->missed = INSTANT_NEVER;
        return false;
    }
    if (c->l->missed.ms == INSTANT_NEVER.ms)
        c->l->missed = now;
    if (instant_since(now, c->l->missed) < c->l->policy->agree_ms)
        return false;
    record_halt(c, theirs->last, theirs->last_hash, true);
    return true;
}

/* In PREPARING and READY: moves to HALTED once the node has been halted for still_ms, or has
 * missed the halt. A node that has passed it keeps running, unless it joins the others in their
 * halt, or they have abandoned its version. */
static bool check_for_halt(struct attempt_step *c)
{
    if (c->l->policy->asks)
        return false;
    if (rules_joins_halt(c)) {
        record_halt(c, c->l->passed, c->l->node_hash, false);
        return true;
    }
    if (c->l->passed.n > 0 && !rules_certificate(c, 0))
        return false;
    if (c->l->still.ms == INSTANT_NEVER.ms ||
        instant_since(c->event->now, c->l->still) < c->l->policy->still_ms)
        return adopt_last_block_of_others(c);
    record_halt(c, c->l->behind, c->l->node_hash, false);
    return true;
}

/* In HALTED: stops the node once enough validators report the same last block. */
static bool check_last_block_agreed(struct attempt_step *c)
{
    enum rules_accord accord = rules_accord(c, ROLL_LAST);
    if (accord == ACCORD_WAIT)
        return false;
    if (accord != ACCORD_OURS) {
        attempt_say_once(c, LINE_OTHER_LAST, (int64_t)c->m->last.n, 0);
        return adopt_last_block_of_others(c);
    }
    if (!roll_two_thirds(c->roll, c->m->agents) && !ladder_is_follower(c->l))
        attempt_say(c, LINE_FEW_AGENTS, c->m->agents, c->roll->total, 0);
    attempt_stop(c);
    return true;
}

/* In AGREEING: launches the node once enough validators report the same genesis. */
static bool check_genesis_agreed(struct attempt_step *c)
{
    enum rules_accord accord = rules_accord(c, ROLL_GENESIS);
    if (accord == ACCORD_OURS)
        attempt_launch(c, false);
    else if (accord != ACCORD_WAIT)
        attempt_say_once(c, accord == ACCORD_TIE ? LINE_TIE : LINE_OTHER_GENESIS, 0, 0);
    return accord == ACCORD_OURS;
}

/* In BARRED: launches the node once the chain has reached the height that this validator signed
 * last. */
static bool check_bar_lifted(struct attempt_step *c)
{
    attempt_launch(c, false);
    return c->m->state != LADDER_BARRED;
}

/* In LAUNCHED: moves to ENROLLED at the first block of the attempt. */
static bool check_first_block_seen(struct attempt_step *c)
{
    if (c->m->seen.n < ladder_here(c->l).first.n)
        return false;
    attempt_move(c, LADDER_ENROLLED);
    attempt_say(c, LINE_ENROLLED, c->m->attempt, (int64_t)ladder_proof(c->l).n, 0);
    return true;
}

/* In ENROLLED: completes the upgrade once this node itself has the proving block. */
static bool check_proof_reached(struct attempt_step *c)
{
    struct height proof = ladder_proof(c->l);
    if (!c->m->over || !c->m->answered || c->m->seen.n < proof.n)
        return false;
    attempt_move(c, LADDER_PROVEN);
    attempt_say(c, LINE_PROVEN, c->m->attempt, (int64_t)proof.n, 0);
    return true;
}

/* In FAILED: begins the next attempt once two thirds have left this one, or resumes this one if
 * it is proven after all. */
static bool check_others_have_left(struct attempt_step *c)
{
    if (c->m->over) {
        resume_attempt(c);
        return true;
    }
    if (!rules_certificate(c, c->m->attempt))
        return false;
    if (c->m->attempt + 1 == ROLL_ATTEMPTS_MAX) {
        attempt_say_once(c, LINE_LAST_ATTEMPT, c->m->attempt, 0);
        return false;
    }
    attempt_say(c, LINE_FOLLOWING, c->m->attempt, 0, 0);
    begin_attempt(c, c->m->attempt + 1);
    return true;
}

static bool (*const state_checks[LADDER_STATE_COUNT])(struct attempt_step *) = {
    [LADDER_PREPARING] = check_for_halt,       [LADDER_READY] = check_for_halt,
    [LADDER_HALTED] = check_last_block_agreed, [LADDER_AGREEING] = check_genesis_agreed,
    [LADDER_BARRED] = check_bar_lifted,        [LADDER_LAUNCHED] = check_first_block_seen,
    [LADDER_ENROLLED] = check_proof_reached,   [LADDER_FAILED] = check_others_have_left,
};

/* Returns whether the node's exits are a reason to report STALLED. Those of a return are not: the
 * next attempt would give the same version the same state, unless a fix has come too late for this
 * one. */
static bool has_version_failed(const struct ladder *l)
{
    return is_started(&l->memory) && l->memory.ends >= STARTS_MAX &&
           (ladder_here(l).form != FORM_RETURNED || l->policy->has_late_fix) &&
           !ladder_awaits_fix(l);
}

/* Starts or stops reporting STALLED for the current attempt. */
static void update_stalled_claim(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    bool may = rules_may_stall(c->l) && m->state != LADDER_STOPPING && m->state != LADDER_FAILED;
    bool has_failed = rules_hindered(c) || has_version_failed(c->l) ||
                      c->event->now.ms >= rules_patience(c->l).ms;
    bool due =
        m->given_up || m->state == LADDER_BARRED || (has_failed && !ladder_awaits_consent(c->l));
    if (may && has_failed && !due && !m->stalled)
        attempt_say_once(c, LINE_GUARDS_FUNDS, m->attempt, 0);
    if (!m->stalled && may && due) {
        m->stalled = c->dirty = c->tell = true;
        attempt_say(c, LINE_STALLED, m->attempt, (int64_t)m->seen.n, 0);
    } else if (m->stalled && !rules_may_stall(c->l)) {
        m->stalled = false;
        c->dirty = c->tell = true;
    }
}

/* Checks, in any state, whether the attempt is proven or must be abandoned. Returns true if it
 * starts to stop the node in order to leave. */
static bool check_attempt_outcome(struct attempt_step *c)
{
    struct ladder_memory *m = c->m;
    struct height proof = ladder_proof(c->l);
    if (!m->over && (m->seen.n >= proof.n || rules_exists(c, proof))) {
        m->over = c->dirty = c->tell = true;
        attempt_say(c, LINE_OVER, m->attempt, (int64_t)proof.n, 0);
    }
    update_stalled_claim(c);
    if (m->over || m->state == LADDER_STOPPING || m->state == LADDER_FAILED ||
        m->state == LADDER_PROVEN)
        return false;
    bool certificate = m->attempt + 1 < ROLL_ATTEMPTS_MAX && rules_certificate(c, m->attempt);
    if (!certificate && m->left <= m->attempt && !rules_called(c))
        return false;
    if (!ladder_is_follower(c->l))
        attempt_say(c, LINE_LEAVING, m->attempt, 0, 0);
    attempt_stop(c);
    return true;
}

/* Restores from the roll which attempts this validator has left. That stays final even if the
 * journal is lost, because the others pass it on. */
static void recover_own_statement(struct attempt_step *c)
{
    uint32_t self = c->event->self;
    uint32_t left = self == VALIDATOR_NONE ? 0 : c->roll->voices[self].left;
    if (left <= c->m->left || left > ROLL_ATTEMPTS_MAX)
        return;
    c->m->left = left;
    c->dirty = true;
}

bool attempt_look(struct attempt_step *c)
{
    if (c->m->state != LADDER_NONE && c->m->state != LADDER_PROVEN) {
        recover_own_statement(c);
        rules_count_agents(c);
    }
    if (c->m->begun && check_attempt_outcome(c))
        return true;
    return state_checks[c->m->state] && state_checks[c->m->state](c);
}
