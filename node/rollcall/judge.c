/* Decides whether a look at a node shows a halted chain.
 *
 * The age of the latest block is weak evidence: chains idle, proposers are absent, and clocks
 * differ. A node that stays in one step of the vote is strong evidence, since such a step takes a
 * moment as long as enough validators are there. */
#include "node/rollcall/internal.h"

#define STEP_STUCK_MS 2000
#define MANY_ROUNDS 3
#define MANY_ROUNDS_MS 30000
#define STALL_MS 60000
#define IDLE_STALL_MS 660000 /* a chain without empty blocks makes one every ten minutes */

/* Returns the age of the node's latest block at the time of the look. */
static int64_t measure_block_age_ms(const struct look *look, const struct rollcall_hints *hints)
{
    bool has_seen_it = hints->block_seen_ms != 0 && hints->block_seen_ms > look->block_born_ms;
    return look->looked_ms - (has_seen_it ? hints->block_seen_ms : look->block_born_ms);
}

/* Returns the age up to which an idle chain's latest block is normal. If it was not seen to arrive,
 * only its header dates it, and an empty block has the time of the one before it. */
static int64_t choose_idle_limit_ms(const struct look *look, const struct rollcall_hints *hints)
{
    bool is_dated_by_header =
        hints->block_seen_ms == 0 && look->block_born_ms < look->block_seen_ms;
    return is_dated_by_header ? 2 * IDLE_STALL_MS : IDLE_STALL_MS;
}

static enum judgement judge_by_duration(int64_t lasted_ms)
{
    return lasted_ms >= STEP_STUCK_MS ? JUDGED_HALTED : JUDGED_UNSURE;
}

/* Returns whether the votes show that a chain which can idle wants a block. A few nodes that are
 * set to make empty blocks can vote alone while the others idle, so it takes a third of the power,
 * or the node's own wish for a block and some vote. */
static bool is_block_wanted(const struct look *look, const struct rollcall_hints *hints)
{
    if (look->tally.back > look->tally.total / 3)
        return true;
    return !hints->raises_alarm && look->tally.back > 0 && look->step >= CONSENSUS_PREVOTE;
}

/* Judges a node that has votes to count, and whose latest block is late. */
static enum judgement judge_votes(const struct look *look, const struct rollcall_hints *hints,
                                  int64_t age_ms)
{
    if (hints->may_idle && age_ms < choose_idle_limit_ms(look, hints) &&
        !is_block_wanted(look, hints))
        return JUDGED_RUNNING;
    if (look->round >= MANY_ROUNDS && age_ms >= MANY_ROUNDS_MS)
        return JUDGED_HALTED;
    bool is_voting = look->step >= CONSENSUS_PREVOTE;
    return is_voting ? judge_by_duration(look->looked_ms - look->step_ms) : JUDGED_UNSURE;
}

enum judgement judge_look(const struct look *look, const struct rollcall_hints *hints,
                          bool was_halted)
{
    int64_t age_ms = measure_block_age_ms(look, hints);
    bool is_stalled = age_ms >= (hints->may_idle ? choose_idle_limit_ms(look, hints) : STALL_MS);
    bool is_expected = hints->halt_block > 0 && look->last_block == hints->halt_block;
    if (look->kind == LOOK_NONE || look->kind == LOOK_RUNNING)
        return JUDGED_RUNNING;
    if (look->kind == LOOK_NO_ANSWER)
        return was_halted || hints->has_halted ? JUDGED_HALTED : JUDGED_RUNNING;
    if (is_expected || (was_halted && look->kind != LOOK_IDLE))
        return JUDGED_HALTED;
    if (age_ms < JUDGE_LATE_MS)
        return JUDGED_RUNNING;
    switch (look->kind) {
    case LOOK_COUNTED:
        return judge_votes(look, hints, age_ms);
    case LOOK_NOT_EXECUTED:
        return judge_by_duration(look->looked_ms - look->step_ms);
    case LOOK_CATCHING_UP:
        return is_stalled ? judge_by_duration(look->looked_ms - look->block_seen_ms)
                          : JUDGED_RUNNING;
    case LOOK_WAITING:
        return is_stalled && !hints->may_idle ? JUDGED_HALTED : JUDGED_RUNNING;
    case LOOK_UNREADABLE:
        return is_stalled ? JUDGED_HALTED : JUDGED_RUNNING;
    default:
        return JUDGED_RUNNING;
    }
}
