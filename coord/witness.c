/* Decides whether the node can start after a maintenance; witness.h has the terms. */
#include "coord/witness.h"

#include <assert.h>
#include <string.h>

#include "coord/source.h"

constexpr int64_t STILL_BLOCKS = 3;
constexpr int64_t STILL_LEAST_MS = 5000;

bool witness_refuses_pause(struct witness_pause pause)
{
    return pause.stops_validator && !pause.has_standing_word && pause.unheard_ms > WITNESS_HEARD_MS;
}

/* --- the evidence --- */

int64_t witness_get_still_ms(int64_t busy_ms)
{
    const int64_t ms = STILL_BLOCKS * busy_ms;
    if (ms < STILL_LEAST_MS)
        return STILL_LEAST_MS;
    return ms < WITNESS_WAIT_MS / 2 ? ms : WITNESS_WAIT_MS / 2;
}

/* Returns whether the witness has a whole commit from after both the stop and the request. A block
 * bears the time of the commit before it. A witness that lags has none until it has passed the
 * blocks that a spare has signed before the request. */
static bool shows_new_commit(const struct witness_sight *sight, const struct witness_report *one)
{
    if (!one->is_fresh || !one->has_risen)
        return false;
    return one->head_time.ms > sight->asked.ms && one->head > sight->own.height + 1 &&
           source_is_block_recent(one->head_time, sight->now, sight->pace_ms);
}

/* A witness that is stuck stands still just as a chain does, so others have to confirm it. */
static enum witness_finding weigh_still_witness(const struct witness_sight *sight,
                                                const struct witness_report *one)
{
    if (one->is_overtaken || one->head + 1 < sight->own.height)
        return WITNESS_BEHIND;
    if (!one->was_asked_for_votes)
        return WITNESS_AWAITED;
    if (!one->has_shown_votes)
        return WITNESS_HIDES_VOTES;
    if (one->level_nodes < WITNESS_LEVEL_NODES)
        return WITNESS_STANDS_ALONE;
    return one->is_fresh ? WITNESS_SEES_HALT : WITNESS_AWAITED;
}

static enum witness_finding weigh_witness(const struct witness_sight *sight,
                                          const struct witness_report *one)
{
    if (!one->answers)
        return WITNESS_SILENT;
    if (sight->signed_at > sight->own.height && one->head <= sight->signed_at + KEY_QUIET_BLOCKS)
        return WITNESS_SEES_KEY;
    if (shows_new_commit(sight, one))
        return WITNESS_SEES_BLOCKS;
    if (one->still_ms >= witness_get_still_ms(sight->busy_ms))
        return weigh_still_witness(sight, one);
    const bool lags =
        one->has_risen && !source_is_block_recent(one->head_time, sight->now, sight->pace_ms);
    return lags ? WITNESS_BEHIND : WITNESS_AWAITED;
}

enum witness_finding witness_weigh(const struct witness_sight *sight)
{
    enum witness_finding best = WITNESS_NOT_SET;
    if (signing_is_lower(sight->own, sight->voted))
        return WITNESS_SEES_VOTE;
    if (sight->has_twin)
        return WITNESS_HAS_KEY;
    for (size_t i = 0; i < sight->count; i++) {
        const enum witness_finding finding = weigh_witness(sight, &sight->reports[i]);
        if (finding > best)
            best = finding;
    }
    return best;
}

/* --- the end of a maintenance --- */

/* A cell has the first letter of the next stage, or a dot if the stage stays.
 *
 *                          the node is back
 *                          | a maintenance has it down
 *                          | | any other pause
 *                          | | | it runs otherwise
 *                          | | | | it has no key
 *                          | | | | | KIRA's upgrade is due
 *                          | | | | | | the key signs elsewhere
 *                          | | | | | | | chain.others = none
 *                          | | | | | | | | the key has voted
 *                          | | | | | | | | | two minutes are over
 *                          | | | | | | | | | | the node is wanted     on: unpause
 *                          | | | | | | | | | | |                          | his word
 *                          | | | | | | | | | | |                          | | pause
 *                          | | | | | | | | | | |                          | | | a start
 *                          | | | | | | | | | | |                          | | | | with a different key */
/* clang-format off */
static const struct {
    char by_reason[2 * WITNESS_REASON_COUNT], by_event[2 * WITNESS_EVENT_COUNT];
} table[WITNESS_STAGE_COUNT] = {
    [WITNESS_FREE] =      {". H . . . . . . . . .",                       ". . . . ."},
    [WITNESS_HELD] =      {"F . . . . C E C W W W",                       ". C . F ."},
    [WITNESS_WAITING] =   {"F H H H H C E C E E .",                       ". C . F H"},
    [WITNESS_CLEARED] =   {"F H H . . . E . . . .",                       ". . . F H"},
    [WITNESS_ENDED] =     {"F P P H H C . . . . .",                       "H C . F H"},
    [WITNESS_PAGED] =     {"F . . H H C E C W W W",                       "H C H F H"},
    [WITNESS_INHERITED] = {". . . . . . . . . . .",                       ". . . . ."},
};
/* clang-format on */

static enum witness_stage read_cell(enum witness_stage stage, char cell)
{
    static const char letters[WITNESS_STAGE_COUNT + 1] = "FHWCEPI";
    return cell == '.' ? stage : (enum witness_stage)(strchr(letters, cell) - letters);
}

static enum witness_reason find_reason(const struct witness_facts *facts)
{
    if (facts->node == WITNESS_NODE_BACK)
        return WITNESS_FOR_NODE_BACK;
    if (facts->is_in_maintenance)
        return facts->ends_with_boot || facts->node == WITNESS_NODE_OTHER_KEY
                   ? WITNESS_FOR_OTHER_PAUSE
                   : WITNESS_FOR_MAINTENANCE;
    if (facts->node != WITNESS_NODE_DOWN)
        return WITNESS_FOR_OTHER_NODE;
    if (!facts->has_key)
        return WITNESS_FOR_NO_KEY;
    if (facts->is_upgrade_due)
        return WITNESS_FOR_UPGRADE;
    if (facts->signs_elsewhere)
        return WITNESS_FOR_SIGNATURE;
    if (facts->has_standing_word)
        return WITNESS_FOR_WORD;
    if (facts->finding == WITNESS_SEES_VOTE)
        return WITNESS_FOR_VOTE;
    /* After a clock was set back, nothing tells how long the request has waited. */
    const bool is_over = facts->waited_ms >= WITNESS_WAIT_MS || facts->waited_ms < -WITNESS_WAIT_MS;
    return is_over ? WITNESS_FOR_TIME : WITNESS_FOR_REQUEST;
}

struct witness_verdict witness_decide(enum witness_stage stage, const struct witness_facts *facts)
{
    assert((unsigned)stage < WITNESS_STAGE_COUNT);
    struct witness_verdict verdict = {.reason = find_reason(facts)};
    verdict.stage = read_cell(stage, table[stage].by_reason[2 * (size_t)verdict.reason]);
    const bool is_shown =
        facts->finding == WITNESS_SEES_BLOCKS || facts->finding == WITNESS_SEES_HALT;
    /* What was found before the wait has begun is no answer to this request. */
    verdict.has_evidence = is_shown && stage == WITNESS_WAITING && verdict.stage == stage;
    const bool is_exempt = !facts->has_key || facts->is_upgrade_due;
    const bool is_cleared = verdict.stage == WITNESS_FREE || verdict.stage == WITNESS_CLEARED;
    verdict.lets_start = verdict.has_evidence || is_exempt || is_cleared;
    return verdict;
}

enum witness_stage witness_take_event(enum witness_stage stage, enum witness_event event)
{
    assert((unsigned)stage < WITNESS_STAGE_COUNT && (unsigned)event < WITNESS_EVENT_COUNT);
    return read_cell(stage, table[stage].by_event[2 * (size_t)event]);
}
