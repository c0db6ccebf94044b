/* Decides what planned work explains (planned.h). */
#include "node/status/planned.h"

#include "node/feed/turns.h"
#include "node/guard/guard.h"

#define AROUND_BLOCKS 12 /* that a turn takes in addition to its work */
#define AROUND_MS 5000

/* --- its time --- */

int64_t planned_get_turn_ms(const struct agent *agent)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    int64_t expected_ms = memory ? memory->expected_ms : 0;
    if (expected_ms <= 0)
        expected_ms = settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
    return expected_ms + AROUND_BLOCKS * agent_pace_ms(agent) + AROUND_MS;
}

int64_t planned_measure_work_ms(const struct agent *agent, int64_t turn_ms)
{
    /* A request that only waits for the next turn, or repeats a pause, gains no time. */
    const struct coord_memory *memory = &agent->core.memory;
    int64_t began_ms = agent->alarm.turn.since_ms, asked_ms = agent->turn.obeyed_ms;
    bool has_begun = memory->errand == ERRAND_NONE ||
                     (memory->errand == ERRAND_REBOOT && memory->state == COORD_OFFLINE);
    if (began_ms == 0 || asked_ms == 0 || asked_ms <= began_ms || !has_begun)
        return turn_ms;
    int64_t work_ms = zclock_mono() - asked_ms;
    return work_ms < turn_ms ? work_ms : turn_ms;
}

bool planned_is_on_time(const struct agent *agent)
{
    /* The last alarm notes a turn's start, and keeps it over restarts of the agent. */
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    int64_t began_ms = agent->alarm.turn.since_ms;
    if (!memory || coord_between_turns(memory->state) || agent->alarm.started_ms == 0)
        return false;
    int64_t turn_ms = began_ms == 0 ? 0 : zclock_mono() - began_ms;
    return planned_measure_work_ms(agent, turn_ms) <= planned_get_turn_ms(agent);
}

/* --- an absent node --- */

/* Returns whether a step has failed, or the node has exited since this work has started it. An exit
 * before that is the operator's stop, or that of a version which is being replaced. */
static bool has_work_failed(const struct agent *agent, const struct coord_memory *memory)
{
    bool was_started = agent->node.step == STEP_NONE && agent->queries.node_started_ms != 0 &&
                       agent->queries.node_started_ms >= agent->alarm.turn.since_ms;
    return memory->attempts > 0 ||
           (was_started && (*agent->node.trouble || guard_is_crashing(agent)));
}

/* Returns whether the chain might jail the validator unseen. Only a turn by force can be planned for
 * longer than the chain forgives. */
static bool might_be_jailed_unseen(const struct agent *agent, const struct coord_memory *memory)
{
    return memory->forced && settings_watches_only(agent->settings) && !agent_is_follower(agent) &&
           (!agent_is_ready(agent) || agent_misses_left(agent) < 0);
}

/* Returns whether a sentry's previous version is being restored or started after a failed trial,
 * which can be after its turn. The failure has its own alert, and the last alarm limits the time. */
static bool is_sentry_returning(const struct agent *agent, const struct coord_memory *memory)
{
    bool is_starting = agent->queries.node_started_ms != 0 &&
                       agent->alarm.evidence.made_ms < agent->queries.node_started_ms;
    return agent_is_follower(agent) && memory->failed && coord_between_turns(memory->state) &&
           agent->alarm.answer != ALARM_RINGS && (memory->step == STEP_RESTORE || is_starting);
}

bool planned_explains_absence(const struct agent *agent)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    if (!memory || has_work_failed(agent, memory) || might_be_jailed_unseen(agent, memory))
        return false;
    bool is_absent = memory->state == COORD_OFFLINE || memory->state == COORD_SYNCING;
    return (is_absent && planned_is_on_time(agent)) || is_sentry_returning(agent, memory);
}

/* --- its missed blocks --- */

struct height planned_find_last_block(const struct agent *agent)
{
    const struct coord_memory *memory = &agent->core.memory;
    const struct view *view = agent_view(agent);
    struct height last = memory->entered, head = view_head(view);
    if (last.n == 0 || last.n > head.n || head.n - last.n + 2 > VIEW_BLOCKS_KEPT)
        return HEIGHT_NONE;
    if (last.n <= memory->pause.n) /* the block after the stop has a signature from before it */
        last = height_after(memory->pause, 1);
    while (last.n < head.n && view_pulse(view, height_after(last, 1)) &&
           turns_sign(view, agent->core.self, height_after(last, 1)) != '1')
        last.n++;
    return last;
}
