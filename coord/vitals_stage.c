/* Moves a run through its stages, and says how long each has lasted. test_vitals compares both
 * tables with VITALS.md. */
#include "coord/vitals_internal.h"
#include "coord/work.h"

#define FROM(stage) (1u << (stage))

constexpr unsigned FROM_ENDED = FROM(VITALS_EXITED) | FROM(VITALS_STOPPED);
constexpr unsigned FROM_ANY = FROM(VITALS_STAGE_COUNT) - 1;
constexpr unsigned FROM_RUNNING = FROM_ANY & ~FROM_ENDED;
constexpr int64_t IN_SYNC_MS = 30000; /* since its latest block, a node counts as in sync */
constexpr int64_t EXECUTING_MS =
    5000; /* for which a node that is not busy leaves no question open */

/* From any other stage, a sign changes nothing. */
static const struct {
    unsigned from;
    enum vitals_stage to;
} transitions[VITALS_SIGN_COUNT] = {
    [VITALS_SIGN_START] = {FROM_ANY, VITALS_OPENING},
    [VITALS_SIGN_EXIT] = {FROM_ANY, VITALS_EXITED},
    [VITALS_SIGN_STOP] = {FROM_ANY, VITALS_STOPPED},
    [VITALS_SIGN_STALL] = {FROM_RUNNING, VITALS_UNSEEN},
    [VITALS_SIGN_NOT_OPEN] = {FROM_RUNNING, VITALS_OPENING},
    [VITALS_SIGN_NO_ANSWER] = {FROM_RUNNING, VITALS_UNANSWERED},
    [VITALS_SIGN_CATCHES_UP] = {FROM_RUNNING, VITALS_SYNCING},
    [VITALS_SIGN_KEEPS_UP] = {FROM_RUNNING, VITALS_FOLLOWING},
    [VITALS_SIGN_LEFT_BEHIND] = {FROM_RUNNING, VITALS_STUCK},
};

/* A limit is the time of so many blocks of a busy chain, but at least `least_ms`. */
static const struct {
    int64_t blocks, least_ms;
} limits[VITALS_LIMIT_COUNT] = {
    [VITALS_START_LIMIT] = {0, WORK_START_MS},
    [VITALS_LATE_LIMIT] = {3, 2000},
    [VITALS_STILL_LIMIT] = {5, 10000},
    [VITALS_SYNC_LIMIT] = {0, 45000}, /* in which a block sync replaces a peer that sends nothing */
    [VITALS_STATE_SYNC_LIMIT] = {0, ALARM_STATE_SYNC_MS},
    [VITALS_BROKEN_LIMIT] = {0, 10000},
    [VITALS_DOWN_LIMIT] = {0, 15000}, /* so that people hear of it within a minute */
};

int64_t vitals_get_limit_ms(const struct vitals *vitals, enum vitals_limit limit)
{
    const int64_t ms = limits[limit].blocks * vitals->facts.pace.busy_ms;
    return ms > limits[limit].least_ms ? ms : limits[limit].least_ms;
}

const char *vitals_name_stage(enum vitals_stage stage)
{
    static const char *const names[VITALS_STAGE_COUNT] = {
        [VITALS_UNSEEN] = "unseen",   [VITALS_OPENING] = "opening",
        [VITALS_SYNCING] = "syncing", [VITALS_FOLLOWING] = "following",
        [VITALS_STUCK] = "stuck",     [VITALS_UNANSWERED] = "unanswered",
        [VITALS_EXITED] = "exited",   [VITALS_STOPPED] = "stopped"};
    return names[stage];
}

/* --- changes --- */

enum vitals_stage vitals_find_next_stage(enum vitals_stage stage, enum vitals_sign sign)
{
    return transitions[sign].from & FROM(stage) ? transitions[sign].to : stage;
}

void vitals_take_sign(struct vitals *vitals, enum vitals_sign sign)
{
    const enum vitals_stage next = vitals_find_next_stage(vitals->run.stage, sign);
    if (next == vitals->run.stage)
        return;
    vitals->run.stage = next;
    vitals->run.stage_ms = vitals->now_ms;
}

/* Returns when the run began, even if that was before the agent's start, or 0 if that is not known. */
static int64_t find_beginning_ms(const struct vitals_run *run)
{
    return run->began_ms != 0 ? run->began_ms : run->process_ms;
}

/* Returns whether a process that the agent has found can be opening. At a boot, systemd or Docker
 * starts the node together with the agent. An old process is opening only while its port is closed. */
static bool might_found_process_open(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const bool is_old =
        run->process_ms != 0 && !vitals_is_within(vitals, run->process_ms, VITALS_START_LIMIT);
    return vitals->process.state >= VITALS_PROCESS_STARTING &&
           (!is_old || run->silence == VITALS_SILENCE_CLOSED);
}

/* Returns the sign of a node that gives no answer. */
static enum vitals_sign read_silence(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const bool is_started = run->origin != VITALS_FROM_BEFORE || might_found_process_open(vitals);
    const bool is_open = run->answered_ms != 0 || run->silence == VITALS_SILENCE_FOREIGN;
    return is_started && !is_open ? VITALS_SIGN_NOT_OPEN : VITALS_SIGN_NO_ANSWER;
}

/* Returns the sign of a node that answers. The wait for an answer does not make it stuck, since it
 * can sign in that time. */
static enum vitals_sign read_answer(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    if (vitals_is_left_behind(vitals) &&
        run->answered_ms - run->height_ms >= vitals_get_limit_ms(vitals, VITALS_STILL_LIMIT))
        return VITALS_SIGN_LEFT_BEHIND;
    return run->answer.is_catching_up ? VITALS_SIGN_CATCHES_UP : VITALS_SIGN_KEEPS_UP;
}

void vitals_judge_stage(struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    if (run->heard_ms != 0 && run->heard_ms >= vitals->stall_ms)
        vitals_take_sign(vitals, run->answers ? read_answer(vitals) : read_silence(vitals));
}

/* --- a node that does not answer --- */

bool vitals_has_run_ended(const struct vitals *vitals)
{
    return (FROM(vitals->run.stage) & FROM_ENDED) != 0;
}

bool vitals_is_node_down(const struct vitals *vitals)
{
    return vitals->process.state == VITALS_PROCESS_DOWN && !vitals->run.answers;
}

int64_t vitals_measure_start_ms(const struct vitals *vitals)
{
    return vitals_measure_age_ms(vitals, vitals->run.began_ms);
}

int64_t vitals_measure_chance_ms(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const int64_t ready_ms = run->gained_ms > run->back_ms ? run->gained_ms : run->back_ms;
    return vitals_measure_age_ms(vitals, run->answers && ready_ms != 0 ? ready_ms : run->began_ms);
}

int64_t vitals_measure_opening_ms(const struct vitals *vitals)
{
    return vitals->run.stage == VITALS_OPENING
               ? vitals_measure_age_ms(vitals, find_beginning_ms(&vitals->run))
               : VITALS_NEVER;
}

int64_t vitals_measure_watched_run_ms(const struct vitals *vitals)
{
    return vitals->now_ms - (vitals->run.began_ms != 0 ? vitals->run.began_ms : vitals->opened_ms);
}

/* Returns whether the gate delays the first start that this agent sees, as at a boot. */
static bool is_first_start_delayed(const struct vitals *vitals)
{
    const bool has_run = vitals->run.began_ms != 0 || vitals->exits.count > 0;
    return vitals->facts.is_start_delayed && !has_run && !vitals->run.answers;
}

bool vitals_is_starting(const struct vitals *vitals)
{
    if (vitals_is_crashing(vitals) || vitals_signs_without_rpc(vitals))
        return false;
    if (is_first_start_delayed(vitals))
        return vitals_is_within(vitals, vitals->opened_ms, VITALS_START_LIMIT);
    const int64_t began_ms = find_beginning_ms(&vitals->run);
    return vitals->run.stage == VITALS_OPENING &&
           vitals_is_within(vitals, began_ms != 0 ? began_ms : vitals->opened_ms,
                            VITALS_START_LIMIT);
}

int64_t vitals_measure_unanswered_ms(const struct vitals *vitals)
{
    if (vitals->run.answers || vitals->unanswered_ms == 0 || vitals->wanted_ms == 0)
        return 0;
    return vitals->now_ms -
           (vitals->unanswered_ms > vitals->wanted_ms ? vitals->unanswered_ms : vitals->wanted_ms);
}

/* --- a node that does --- */

bool vitals_is_node_rising(const struct vitals *vitals)
{
    return vitals_is_within(vitals, vitals->run.rose_ms, VITALS_LATE_LIMIT);
}

/* A chain that waits for transactions for ever has to show a block within a minute. */
bool vitals_is_node_in_sync(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const int64_t empty_ms = vitals->facts.pace.empty_ms;
    return run->answers && !run->answer.is_catching_up &&
           vitals_is_recent(vitals, run->rose_ms,
                            IN_SYNC_MS + (empty_ms < INT64_MAX ? empty_ms : IN_SYNC_MS));
}

bool vitals_is_node_stalled(const struct vitals *vitals)
{
    const int64_t height_ms = vitals->run.height_ms;
    return height_ms != 0 && !vitals_is_within(vitals, height_ms, VITALS_STILL_LIMIT);
}

bool vitals_is_node_stuck(const struct vitals *vitals)
{
    return vitals->run.stage == VITALS_STUCK;
}

bool vitals_is_node_executing(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    return run->answers && run->consensus_asked_ms >= run->height_ms &&
           !vitals_is_recent(vitals, run->consensus_asked_ms, EXECUTING_MS);
}

bool vitals_is_sync_stalled(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const enum vitals_limit limit =
        run->answer.block.height > 0 ? VITALS_SYNC_LIMIT : VITALS_STATE_SYNC_LIMIT;
    if (!run->answers || !run->answer.is_catching_up || vitals_is_node_executing(vitals))
        return false;
    return vitals_is_node_stalled(vitals) &&
           run->answered_ms - run->height_ms >= vitals_get_limit_ms(vitals, limit);
}
