/* Decides what happens to the node next (owner.h). Each function below is a rule of HOST.md. */
#include "coord/owner.h"

#include <assert.h>

#define BIT(step) (1u << (step))

static const char *const explanations[BECAUSE_COUNT] = {
    [BECAUSE_STEP_IN_PROGRESS] = "a step is in progress",
    [BECAUSE_START_YIELDS] = "the start is no longer wanted",
    [BECAUSE_TURN_HAS_CHANGED] = "the turn asks for a different step",
    [BECAUSE_MAINTENANCE] = "the node is stopped for maintenance",
    [BECAUSE_LADDER] = "the network is going through a halt",
    [BECAUSE_ERA_HAS_ENDED] = "an upgrade has come since the request",
    [BECAUSE_HEIGHT] = "an upgrade's height has come",
    [BECAUSE_RESTART] = "a restart without a turn is asked for",
    [BECAUSE_TURN] = "the turn has come",
    [BECAUSE_SETTING] = "the node has to load a setting",
    [BECAUSE_NODE_IS_STUCK] = "nothing else would restart the node",
    [BECAUSE_START_IS_OWED] = "the agent has stopped the node",
    [BECAUSE_NOTHING_IS_ASKED] = "nothing is asked of the node",
    [BECAUSE_KEY_SIGNS_ELSEWHERE] = "its key has signed elsewhere",
};

const char *owner_explain(enum owner_reason reason)
{
    assert((unsigned)reason < BECAUSE_COUNT);
    return explanations[reason];
}

const char *owner_name_step(enum owner_step step)
{
    static const char *const names[OWNER_STEP_COUNT] = {
        "none", "stop", "put data", "install", "build", "restore", "write setting", "start"};
    assert((unsigned)step < OWNER_STEP_COUNT);
    return names[step];
}

enum owner_goal owner_goal_for_step(enum coord_step_kind step)
{
    static const enum owner_goal goals[] = {[STEP_NONE] = WANT_NOTHING,
                                            [STEP_STOP] = WANT_STOP,
                                            [STEP_REINIT] = WANT_INSTALL,
                                            [STEP_START] = WANT_START,
                                            [STEP_RESTORE] = WANT_RESTORE};
    return goals[step];
}

enum coord_step_kind owner_get_asked_step(enum owner_goal goal)
{
    static const enum coord_step_kind steps[WANT_COUNT] = {[WANT_STOP] = STEP_STOP,
                                                           [WANT_INSTALL] = STEP_REINIT,
                                                           [WANT_START] = STEP_START,
                                                           [WANT_RESTORE] = STEP_RESTORE};
    assert((unsigned)goal < WANT_COUNT);
    return steps[goal];
}

enum coord_step_kind owner_get_driver_step(enum owner_step step)
{
    static const enum coord_step_kind steps[OWNER_STEP_COUNT] = {[OWNER_STOP] = STEP_STOP,
                                                                 [OWNER_INSTALL] = STEP_REINIT,
                                                                 [OWNER_RESTORE] = STEP_RESTORE,
                                                                 [OWNER_START] = STEP_START};
    assert((unsigned)step < OWNER_STEP_COUNT);
    return steps[step];
}

bool owner_is_restarting(const struct owner_record *record)
{
    return record->wanted[CAUSE_RESTART] != WANT_NOTHING ||
           (record->owes_start && record->failed_starts == 0);
}

bool owner_repeats_start(const struct owner_record *record)
{
    return record->owes_start && !owner_is_restarting(record);
}

bool owner_is_upgrade(const struct owner_change *change)
{
    return change->cause == CAUSE_HEIGHT || change->cause == CAUSE_LADDER;
}

bool owner_covers_routine(const struct owner_sight *sight, enum owner_routine routine)
{
    if (routine == ROUTINE_RESTART)
        return sight->is_return_queued;
    return sight->is_in_maintenance && !sight->ends_with_boot && !sight->runs;
}

void owner_ask(struct owner_record *record, enum owner_cause cause, enum owner_goal goal)
{
    assert((unsigned)cause < CAUSE_COUNT && (unsigned)goal < WANT_COUNT);
    /* A turn that starts again, as when blocks can be read again, repeats its question. */
    const struct owner_change *doing = &record->doing;
    bool is_repeated = cause == CAUSE_TURN && doing->cause == CAUSE_TURN && doing->goal == goal &&
                       !doing->is_interrupted;
    record->wanted[cause] = is_repeated ? WANT_NOTHING : goal;
}

/* --- from a goal to its steps --- */

/* Returns the steps that are left for an attempt. Its data are touched only after this agent has
 * stopped the node. The previous version returns before its genesis is built, as it builds that. */
static uint32_t list_attempt_steps(const struct owner_record *record,
                                   const struct owner_sight *sight, enum owner_goal goal)
{
    assert(goal == WANT_BUILD || goal == WANT_LAUNCH);
    uint32_t stop = record->is_stopped ? 0 : BIT(OWNER_STOP);
    uint32_t install = sight->has_attempts_version ? 0 : BIT(OWNER_INSTALL);
    if (goal == WANT_BUILD)
        return stop | (sight->is_return ? install : 0) | BIT(OWNER_BUILD);
    return (install ? stop : 0) | BIT(OWNER_PUT_DATA) | install | BIT(OWNER_START);
}

/* A restart and a setting end with the node down. Rule 8 starts it, unless an earlier rule does. */
static uint32_t list_steps(const struct owner_record *record, const struct owner_sight *sight,
                           enum owner_goal goal)
{
    static const uint32_t steps[WANT_COUNT] = {
        [WANT_STOP] = BIT(OWNER_STOP),
        [WANT_INSTALL] = BIT(OWNER_INSTALL),
        [WANT_RESTORE] = BIT(OWNER_RESTORE),
        [WANT_START] = BIT(OWNER_START),
        [WANT_RESTART] = BIT(OWNER_STOP) | BIT(OWNER_START),
        [WANT_SWITCH] = BIT(OWNER_STOP) | BIT(OWNER_INSTALL) | BIT(OWNER_START),
        [WANT_RELOAD] = BIT(OWNER_STOP) | BIT(OWNER_WRITE_SETTING),
    };
    return goal == WANT_BUILD || goal == WANT_LAUNCH ? list_attempt_steps(record, sight, goal)
                                                     : steps[goal];
}

/* Returns what the present step of an upgrade means for the life of the version. */
static enum life_event find_upgrade_event(const struct owner_change *doing)
{
    assert(owner_is_upgrade(doing));
    if (doing->step == OWNER_INSTALL)
        return doing->cause == CAUSE_HEIGHT ? LIFE_SWITCH : LIFE_LAUNCH;
    bool is_switch = doing->step == OWNER_STOP && doing->cause == CAUSE_HEIGHT;
    return is_switch ? LIFE_STOP_FOR_UPGRADE : LIFE_NO_EVENT;
}

static struct owner_action begin_next_step(struct owner_record *record, enum owner_reason reason)
{
    struct owner_change *doing = &record->doing;
    assert(doing->cause != CAUSE_NONE && doing->step == OWNER_NO_STEP);
    assert(doing->steps_left != 0);
    doing->step = OWNER_STOP;
    while (!(doing->steps_left & BIT(doing->step)))
        doing->step++;
    doing->steps_left &= ~BIT(doing->step);
    doing->is_interrupted = false;
    if (owner_is_upgrade(doing))
        doing->event = find_upgrade_event(doing);
    return (struct owner_action){OWNER_BEGIN, reason};
}

static enum owner_reason get_reason(enum owner_cause cause)
{
    static const enum owner_reason reasons[CAUSE_COUNT] = {[CAUSE_LADDER] = BECAUSE_LADDER,
                                                           [CAUSE_HEIGHT] = BECAUSE_HEIGHT,
                                                           [CAUSE_RESTART] = BECAUSE_RESTART,
                                                           [CAUSE_TURN] = BECAUSE_TURN,
                                                           [CAUSE_SETTING] = BECAUSE_SETTING};
    return reasons[cause];
}

/* Begins the change that this part has asked for. A turn gets the step that the life of its version
 * has for that. */
static struct owner_action begin_change(struct owner_record *record,
                                        const struct owner_sight *sight, enum owner_cause cause)
{
    assert(record->doing.cause == CAUSE_NONE);
    assert(record->wanted[cause] != WANT_NOTHING);
    enum owner_goal goal = record->wanted[cause];
    record->wanted[cause] = WANT_NOTHING;
    record->doing = (struct owner_change){.cause = cause, .goal = goal};
    if (cause == CAUSE_TURN) {
        record->doing.event = life_judge_request(&record->life, &sight->versions, sight->turn_step);
        goal = owner_goal_for_step(life_find_row(record->life.stage, record->doing.event).step);
    }
    record->doing.steps_left = list_steps(record, sight, goal);
    return begin_next_step(record, get_reason(cause));
}

/* Begins a change that ends with the node down, and so owes it a start. */
static struct owner_action begin_restart(struct owner_record *record,
                                         const struct owner_sight *sight, enum owner_cause cause)
{
    assert(cause == CAUSE_RESTART || cause == CAUSE_SETTING);
    record->owes_start = true;
    record->failed_starts = 0;
    return begin_change(record, sight, cause);
}

/* --- rule 0: a second signer --- */

/* The kill waits for no step. A restart follows it, so that the node's supervisor leaves it down
 * and a start in progress yields. That restart's own start waits at the gate until the key is
 * released. */
static struct owner_action kill_second_signer(struct owner_record *record)
{
    if (record->doing.step != OWNER_STOP)
        record->wanted[CAUSE_RESTART] = WANT_STOP;
    return (struct owner_action){OWNER_KILL, BECAUSE_KEY_SIGNS_ELSEWHERE};
}

/* --- rule 1: a step in progress --- */

static bool is_held_down(const struct owner_record *record, const struct owner_sight *sight)
{
    return sight->is_in_maintenance && !record->is_lent;
}

/* Returns why the step in progress has to end, or BECAUSE_STEP_IN_PROGRESS if it need not. */
static enum owner_reason find_interruption(const struct owner_record *record,
                                           const struct owner_sight *sight)
{
    const struct owner_change *doing = &record->doing;
    enum owner_goal turn = record->wanted[CAUSE_TURN];
    bool is_start = doing->step == OWNER_START;
    bool is_ladders_stop = doing->cause == CAUSE_LADDER && doing->step == OWNER_STOP;
    if (record->wanted[CAUSE_LADDER] == WANT_STOP && !is_ladders_stop)
        return BECAUSE_LADDER;
    if (turn != WANT_NOTHING && doing->cause == CAUSE_TURN)
        return BECAUSE_TURN_HAS_CHANGED;
    if (sight->waits_at_gate && is_held_down(record, sight) && sight->is_starting)
        return BECAUSE_MAINTENANCE;
    if (record->wanted[CAUSE_RESTART] != WANT_NOTHING && sight->is_starting)
        return BECAUSE_START_YIELDS;
    if (is_start && doing->cause == CAUSE_RESTART && turn != WANT_NOTHING && turn != WANT_START)
        return BECAUSE_START_YIELDS;
    if (is_start && doing->cause == CAUSE_HEIGHT && record->wanted[CAUSE_HEIGHT] == WANT_SWITCH)
        return BECAUSE_START_YIELDS;
    return BECAUSE_STEP_IN_PROGRESS;
}

/* A step is interrupted once, since a second time would kill the hook that cleans up after it. One
 * that has come to the gate since then runs nothing, and would wait for ever. */
static struct owner_action decide_during_step(struct owner_record *record,
                                              const struct owner_sight *sight)
{
    enum owner_reason reason = find_interruption(record, sight);
    if (reason == BECAUSE_STEP_IN_PROGRESS ||
        (record->doing.is_interrupted && !sight->waits_at_gate))
        return (struct owner_action){OWNER_WAIT, BECAUSE_STEP_IN_PROGRESS};
    record->doing.is_interrupted = true;
    return (struct owner_action){OWNER_INTERRUPT, reason};
}

/* --- rules 2 and 3: a maintenance, and the ladder --- */

/* The ladder takes a node in maintenance only while that runs, or if the operator has lent it. */
static struct owner_action decide_for_ladder(struct owner_record *record,
                                             const struct owner_sight *sight)
{
    bool is_launched = sight->ladder == OWNER_LADDER_LAUNCHED;
    if (is_held_down(record, sight) && !sight->runs) {
        record->wanted[CAUSE_RESTART] = WANT_NOTHING;
        record->owes_start = record->is_stopped = false;
        return (struct owner_action){OWNER_LEAVE_ALONE, BECAUSE_MAINTENANCE};
    }
    if (!is_launched) {
        record->wanted[CAUSE_RESTART] = WANT_NOTHING;
        record->owes_start = false;
    }
    if (record->wanted[CAUSE_RESTART] != WANT_NOTHING)
        return begin_restart(record, sight, CAUSE_RESTART);
    if (record->owes_start && record->wanted[CAUSE_LADDER] == WANT_NOTHING)
        record->wanted[CAUSE_LADDER] = WANT_LAUNCH;
    if (record->wanted[CAUSE_LADDER] == WANT_NOTHING)
        return (struct owner_action){sight->is_in_maintenance ? OWNER_LEAVE_ALONE : OWNER_WAIT,
                                     BECAUSE_LADDER};
    const struct owner_action action = begin_change(record, sight, CAUSE_LADDER);
    record->is_lent |= sight->is_in_maintenance && record->doing.step == OWNER_STOP;
    return action;
}

/* --- rules 4 to 9: while the chain runs --- */

/* Returns whether a queued install has to end before the turn can carry it out. One that has begun
 * is finished or rolled back like any other. */
static bool has_outdated_request(const struct owner_record *record, const struct owner_sight *sight)
{
    return requests_have_outdated(&record->requests) && !sight->is_installing;
}

/* Returns whether the turn's step could lead to such an install. A start cannot, nor can a
 * rollback. */
static bool is_turn_outdated(const struct owner_record *record, const struct owner_sight *sight)
{
    return has_outdated_request(record, sight) &&
           (sight->turn_step == STEP_STOP || sight->turn_step == STEP_REINIT);
}

/* Restarts a stuck node as it is, so that a version on trial keeps its way back. */
static struct owner_action restart_stuck_node(struct owner_record *record,
                                              const struct owner_sight *sight)
{
    assert(!sight->is_in_maintenance && !sight->is_turn_away);
    enum owner_goal goal = sight->runs ? WANT_STOP : WANT_START;
    record->owes_start = true;
    record->doing =
        (struct owner_change){.goal = goal, .steps_left = list_steps(record, sight, goal)};
    record->doing.cause = CAUSE_RESTART;
    return begin_next_step(record, BECAUSE_NODE_IS_STUCK);
}

/* Starts a node that a restart has stopped, unless the turn or the operator has taken it since.
 * After a failure that is repeated until the node is back. A turn that waits for a step repeats its
 * own. */
static struct owner_action decide_without_goal(struct owner_record *record,
                                               const struct owner_sight *sight)
{
    assert(record->doing.cause == CAUSE_NONE);
    bool is_taken =
        sight->is_in_maintenance || (sight->is_turn_away && sight->turn_step != STEP_START);
    bool has_failed = record->failed_starts > 0;
    record->owes_start &= !is_taken && !(has_failed && sight->is_back);
    if (record->owes_start &&
        (!has_failed || (sight->is_retry_due && sight->turn_step == STEP_NONE))) {
        record->doing = (struct owner_change){
            .cause = CAUSE_RESTART, .goal = WANT_START, .steps_left = BIT(OWNER_START)};
        return begin_next_step(record, BECAUSE_START_IS_OWED);
    }
    if (sight->is_in_maintenance)
        return (struct owner_action){OWNER_LEAVE_ALONE, BECAUSE_MAINTENANCE};
    if (sight->is_stuck && !sight->is_turn_away && !record->owes_start)
        return restart_stuck_node(record, sight);
    return sight->is_turn_away ? (struct owner_action){OWNER_LEAVE_ALONE, BECAUSE_TURN}
                               : (struct owner_action){OWNER_KEEP_UP, BECAUSE_NOTHING_IS_ASKED};
}

/* Chooses among the goals while no attempt has the node.
 *
 * Requests of an earlier era end first, or a patch for the old version could be installed over
 * an upgrade. The height comes next, since the node cannot follow the chain without that
 * version, and a restart or a turn would only bring the old one up again. */
static struct owner_action decide_on_running_chain(struct owner_record *record,
                                                   const struct owner_sight *sight)
{
    assert(sight->ladder == OWNER_LADDER_AWAY);
    const enum owner_goal *wanted = record->wanted;
    if (has_outdated_request(record, sight) && sight->is_turn_running)
        return (struct owner_action){OWNER_END_REQUESTS, BECAUSE_ERA_HAS_ENDED};
    if (wanted[CAUSE_HEIGHT] != WANT_NOTHING && !sight->is_in_maintenance)
        return begin_change(record, sight, CAUSE_HEIGHT);
    if (wanted[CAUSE_RESTART] != WANT_NOTHING)
        return begin_restart(record, sight, CAUSE_RESTART);
    if (wanted[CAUSE_TURN] != WANT_NOTHING && !is_turn_outdated(record, sight))
        return begin_change(record, sight, CAUSE_TURN);
    if (wanted[CAUSE_SETTING] != WANT_NOTHING && !sight->is_in_maintenance && !sight->is_turn_away)
        return begin_restart(record, sight, CAUSE_SETTING);
    return decide_without_goal(record, sight);
}

/* --- all rules, in their order --- */

/* Returns the action of the first rule that applies.
 *
 * Only the kill comes before a step in progress, since any further vote can be a double
 * signature. All else waits for the step to end, so two steps never work on the node's files at
 * once. A change that has begun then gets its next step before a new one can begin, so that
 * nothing starts the node between its stop and its installation. The ladder alone can cut in
 * there: the chain that the change was meant for has halted. */
static struct owner_action apply_rules(struct owner_record *record, const struct owner_sight *sight)
{
    enum owner_cause cause = record->doing.cause;
    bool ladder_asks = record->wanted[CAUSE_LADDER] != WANT_NOTHING;
    if (sight->is_second_signer)
        return kill_second_signer(record);
    if (record->doing.step != OWNER_NO_STEP)
        return decide_during_step(record, sight);
    if (cause != CAUSE_NONE && !ladder_asks)
        return begin_next_step(record, get_reason(cause));
    record->doing = (struct owner_change){.cause = CAUSE_NONE};
    if (sight->signs_elsewhere && record->wanted[CAUSE_RESTART] != WANT_NOTHING)
        return begin_restart(record, sight, CAUSE_RESTART);
    if (sight->ladder != OWNER_LADDER_AWAY)
        return decide_for_ladder(record, sight);
    bool must_wait = is_held_down(record, sight) && !sight->runs;
    return ladder_asks && !must_wait ? decide_for_ladder(record, sight)
                                     : decide_on_running_chain(record, sight);
}

struct owner_action owner_decide(struct owner_record *record, const struct owner_sight *sight)
{
    if (record->wanted[CAUSE_TURN] != owner_goal_for_step(sight->turn_step))
        record->wanted[CAUSE_TURN] = WANT_NOTHING; /* the turn has dropped that step since */
    record->is_lent &= sight->is_in_maintenance;
    const struct owner_action action = apply_rules(record, sight);
    assert(action.verb != OWNER_KEEP_UP || !sight->is_in_maintenance);
    if (!record->owes_start)
        record->failed_starts = 0;
    if (action.verb != OWNER_END_REQUESTS && action.verb != OWNER_KILL)
        record->wanted[CAUSE_HEIGHT] = record->wanted[CAUSE_SETTING] = WANT_NOTHING;
    return action;
}

/* --- the end of a step --- */

/* Returns whether a start that has not succeeded is now someone else's to repeat: an upgrade does
 * that at its own pace, and so does a turn or a maintenance that has interrupted it. */
static bool is_start_handed_over(const struct owner_record *record)
{
    const struct owner_change *doing = &record->doing;
    return owner_is_upgrade(doing) ||
           (doing->is_interrupted && record->wanted[CAUSE_RESTART] == WANT_NOTHING);
}

/* Notes what the step has done to the node. */
static void note_node(struct owner_record *record, bool ok)
{
    const struct owner_change *doing = &record->doing;
    bool is_start = doing->step == OWNER_START || doing->step == OWNER_RESTORE;
    if (doing->step == OWNER_STOP || doing->step == OWNER_INSTALL || is_start)
        record->is_stopped = ok && !is_start && doing->cause == CAUSE_LADDER;
    if ((is_start && (ok || is_start_handed_over(record))) || (!ok && doing->cause == CAUSE_LADDER))
        record->owes_start = false;
    if (!record->owes_start)
        record->failed_starts = 0;
    else if (is_start && !doing->is_interrupted)
        record->failed_starts++;
    if (is_start && ok)
        record->is_lent = false;
}

bool owner_end_step(struct owner_record *record, bool ok)
{
    const struct owner_change done = record->doing;
    enum owner_goal *wanted = &record->wanted[done.cause];
    assert(done.step != OWNER_NO_STEP);
    note_node(record, ok);
    record->doing.step = OWNER_NO_STEP;
    bool is_tried_again = done.is_interrupted && record->wanted[CAUSE_RESTART] != WANT_NOTHING;
    if (is_tried_again && done.cause == CAUSE_TURN && *wanted == WANT_NOTHING)
        *wanted = done.goal;
    bool is_replaced = is_tried_again || *wanted != WANT_NOTHING;
    if (ok && done.steps_left != 0 && !is_replaced)
        return false;
    record->doing = (struct owner_change){.cause = CAUSE_NONE};
    return !is_replaced;
}
