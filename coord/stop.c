/* Decides whether the node can stop; stop.h has the terms. */
#include "coord/stop.h"

#include <assert.h>

enum cell : char {
    GO = '.',
    WAIT = 'w',
    WAIT_UNLESS_FORCED = 'u',
    REFUSE = 'R',
    REFUSE_UNLESS_FORCED = 'F',
};

/* Each row has a cell for each obstacle, with a blank between two. "The limits of force" in
 * node/guide/FORCE.md says the same in words, and test_stop compares the two.
 *
 *                                key in doubt
 *                                | migrates
 *                                | | migrates without a backup
 *                                | | | in a halt
 *                                | | | | in a failed halt
 *                                | | | | | the chain has halted
 *                                | | | | | | a different change
 *                                | | | | | | | the chain is unseen
 *                                | | | | | | | | always needed
 *                                | | | | | | | | | gets no turn
 *                                | | | | | | | | | | its group needs it
 *                                | | | | | | | | | | | unnoticed
 *                                | | | | | | | | | | | | in maintenance
 *                                | | | | | | | | | | | | | needed now
 *                                | | | | | | | | | | | | | | not its turn
 *                                | | | | | | | | | | | | | | | height near
 *                                | | | | | | | | | | | | | | | | no start command
 *                                | | | | | | | | | | | | | | | | | cannot start
 *                                | | | | | | | | | | | | | | | | | | loses data */
/* clang-format off */
static const char table[STOP_CAUSE_COUNT][2 * STOP_OBSTACLE_COUNT] = {
    [STOP_FOR_TURN] =            "R R F R F . . . F F w . R w w u F F F",
    [STOP_FOR_RESTART_NOW] =     "R . F R R . . . . . . . R . . . F F F",
    [STOP_FOR_PATCH_NOW] =       "R . F R F . . . F . R . R R . . F F F",
    [STOP_FOR_SNAPSHOT] =        "R . F R R R R F R F w . R w w u F F R",
    [STOP_FOR_SNAPSHOT_NOW] =    "R . F R R R R F R . R . R w . . F F R",
    [STOP_FOR_MAINTENANCE] =     ". . w R R . . . R R w R . w w w . . .",
    [STOP_FOR_MAINTENANCE_NOW] = ". . . R . . . . . . R R . R . . . . .",
    [STOP_FOR_ROLLBACK] =        "R . . R F . . . F F w . R w w u F . .",
    [STOP_FOR_ROLLBACK_NOW] =    "R . . R F . . . F . R . R R . . F . .",
    [STOP_FOR_SETUP] =           ". . . . . . . . F . . . . F . . . . .",
    [STOP_FOR_ARMING] =          "R R . R R . . . u . u . R u . . R R R",
    [STOP_FOR_SWITCH] =          ". . . . . . . . . . . . w . . . R . R",
    [STOP_FOR_REPAIR] =          ". . . . . . . . . . . . . . w . . . .",
    [STOP_FOR_KEY] =             ". . . . . . . . . . . . . . . . . . .",
};
/* clang-format on */

enum stop_answer stop_judge_obstacle(struct stop_wish wish, enum stop_obstacle obstacle)
{
    assert((unsigned)obstacle < STOP_OBSTACLE_COUNT);
    struct stop_facts facts = {};
    facts.has[obstacle] = true;
    return stop_decide(wish, &facts).answer;
}

static enum stop_answer read_cell(struct stop_wish wish, enum stop_obstacle obstacle)
{
    const enum cell cell = (enum cell)table[wish.cause][2 * obstacle];
    if (cell == GO)
        return STOP_GO;
    if (wish.is_forced && (cell == WAIT_UNLESS_FORCED || cell == REFUSE_UNLESS_FORCED))
        return STOP_GO;
    return cell == WAIT || cell == WAIT_UNLESS_FORCED ? STOP_WAIT : STOP_REFUSE;
}

struct stop_verdict stop_decide(struct stop_wish wish, const struct stop_facts *facts)
{
    assert((unsigned)wish.cause < STOP_CAUSE_COUNT);
    struct stop_verdict verdict = {STOP_GO, STOP_OBSTACLE_COUNT};
    for (enum stop_obstacle obstacle = 0; obstacle < STOP_OBSTACLE_COUNT; obstacle++)
        if (facts->has[obstacle] && read_cell(wish, obstacle) > verdict.answer)
            verdict = (struct stop_verdict){read_cell(wish, obstacle), obstacle};
    return verdict;
}

struct stop_facts stop_weigh_powers(struct stop_powers powers)
{
    struct stop_facts facts = {};
    if (powers.own <= 0)
        return facts;
    if (3 * (powers.total - powers.own) <= 2 * powers.total)
        facts.has[STOP_ALWAYS_NEEDED] = true;
    else if (3 * powers.live_others <= 2 * powers.total)
        facts.has[STOP_NEEDED_NOW] = true;
    return facts;
}
