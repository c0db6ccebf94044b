/* Decides what planned work explains (planned.h). */
#include "node/status/planned.h"

#include "node/alarm/excuses.h"
#include "node/feed/turns.h"
#include "node/group/group.h"
#include "node/guard/guard.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/status/incident.h"
#include "node/status/status.h"
#include "node/state/pace.h"

#define AROUND_BLOCKS 12 /* that a turn takes in addition to its work */
#define AROUND_MS 5000
#define BUSY_PACE_MS 6000 /* of the blocks that transactions cause on a chain that idles */

/* --- its time --- */

/* Returns whether the work lacks nothing but blocks: for a node that is back, for a spare that has
 * been put into the set, or to show that the spare is quiet. */
static bool awaits_only_blocks(const struct agent *agent)
{
    const struct work *work = &agent->alarm.work;
    if (work_returns_from_spare(work))
        return guard_signs_elsewhere(agent) ||
               vitals_measure_unanswered_ms(&agent->vitals) < WORK_START_MS;
    if (work->task == WORK_MAINTENANCE)
        return coord_was_unpaused(&agent->core.memory);
    return work->task == WORK_RETURN && agent->vitals.run.answers;
}

bool planned_return_needs_block(const struct agent *agent)
{
    enum coord_state state = agent->core.memory.state;
    return (state == COORD_UNPAUSING || state == COORD_SETTLING) && agent_is_ready(agent) &&
           !settings_watches_only(agent->settings) && !agent_in_set(agent) &&
           agent->vitals.run.answers && pace_is_uneven(pace_measure(agent)) &&
           rpc_endpoint_count(agent->rpc) == 1;
}

/* Returns the time that leaving and returning take. On a chain that idles, that is long only while
 * the work waits for empty blocks. */
static int64_t compute_around_ms(const struct agent *agent)
{
    const struct pace pace = pace_measure(agent);
    int64_t pace_ms = awaits_only_blocks(agent) ? pace.usual_ms : agent_pace_ms(agent);
    if (agent_is_follower(agent))
        return WORK_START_MS;
    /* A node that is back needs one empty block, and its transactions cause the others. */
    bool is_back = awaits_only_blocks(agent) && agent->alarm.work.task == WORK_RETURN &&
                   !work_returns_from_spare(&agent->alarm.work);
    if (planned_return_needs_block(agent) || (is_back && pace_ms >= PACE_REST_MS))
        return pace.idle_ms + AROUND_BLOCKS * pace.busy_ms + AROUND_MS;
    if (pace_ms > BUSY_PACE_MS && !awaits_only_blocks(agent) && agent_may_idle(agent))
        pace_ms = BUSY_PACE_MS;
    return AROUND_BLOCKS * pace_ms + AROUND_MS;
}

int64_t planned_subtract_wait_ms(const struct agent *agent, int64_t announced_ms)
{
    int64_t wait_ms = group_get_paused_wait_ms(agent);
    return announced_ms > wait_ms ? announced_ms - wait_ms : announced_ms;
}

int64_t planned_measure_work_ms(const struct agent *agent)
{
    return zclock_mono() - agent->alarm.work.began_ms;
}

bool planned_extend_maintenance(struct agent *agent, int64_t expected_ms)
{
    return work_extend(&agent->alarm.work, expected_ms, zclock_mono(), compute_around_ms(agent));
}

int64_t planned_get_expected_ms(const struct agent *agent, const struct coord_memory *memory)
{
    const struct work *work = &agent->alarm.work;
    bool is_extended = work->is_extended && work->task != WORK_NONE;
    int64_t extended_ms = work->expected_ms + group_get_paused_wait_ms(agent);
    return is_extended && extended_ms > memory->expected_ms ? extended_ms : memory->expected_ms;
}

bool planned_is_on_time(const struct agent *agent)
{
    return work_is_on_time(&agent->alarm.work, zclock_mono(), compute_around_ms(agent));
}

bool planned_is_overdue(const struct agent *agent)
{
    return work_is_overdue(&agent->alarm.work, zclock_mono(), compute_around_ms(agent));
}

bool planned_returns_from_spare(const struct agent *agent)
{
    return work_returns_from_spare(&agent->alarm.work) && planned_is_on_time(agent);
}

/* --- its facts --- */

static enum work_task classify_task(const struct coord_memory *memory)
{
    if (coord_between_turns(memory->state))
        return WORK_NONE;
    if (memory->state < COORD_OFFLINE)
        return WORK_LEAVING;
    if (coord_in_maintenance(memory))
        return WORK_MAINTENANCE;
    if (memory->step == STEP_RESTORE)
        return WORK_ROLLBACK;
    return memory->state == COORD_OFFLINE && memory->errand == ERRAND_REBOOT ? WORK_PATCH
                                                                             : WORK_RETURN;
}

/* Returns the task of the turn, or else that of a restart in which the node loads a setting. */
static enum work_task find_task(const struct agent *agent, const struct coord_memory *memory)
{
    enum work_task task = classify_task(memory);
    if (task != WORK_NONE || !agent->node.restart.is_for_setting)
        return task;
    return agent->owner.doing.cause == CAUSE_SETTING ? WORK_PATCH : WORK_RETURN;
}

/* Returns whether the node's silence is its own. That of a turn says nothing about the node. */
static bool is_silent_without_excuse(const struct agent *agent)
{
    enum alarm_answer answer = agent->alarm.answer;
    return vitals_is_node_silent(&agent->vitals) &&
           (!alarm_is_excuse(answer) || answer == ALARM_TURN);
}

/* Returns whether blocks still lack the signature that would end a critical outage. */
static bool awaits_signature(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    return vitals->outage.was_critical && vitals->facts.role == VITALS_VALIDATOR &&
           vitals->facts.feed.is_following && !vitals->facts.feed.is_live;
}

/* Returns whether a spare signs. After an `unpause`, only a later signature shows that. */
static bool does_spare_sign(const struct agent *agent)
{
    if (work_returns_from_spare(&agent->alarm.work))
        return status_measure_spare_silence_ms(agent) < planned_measure_work_ms(agent);
    return status_does_spare_sign(agent);
}

static struct work_facts gather_facts(const struct agent *agent, const struct coord_memory *memory)
{
    const struct agent_alarm *alarm = &agent->alarm;
    const struct dated_block *evidence = &agent->vitals.signatures.evidence;
    bool is_up = health_is_running(guard_judge_health(agent)) && !group_sees_node_closed(agent);
    bool has_evidence = evidence->height > 0 && evidence->made_ms > alarm->work.began_ms;
    bool is_stopping = memory->step == STEP_STOP || agent->owner.doing.cause == CAUSE_SETTING;
    struct instant since;
    return (struct work_facts){
        .now_ms = zclock_mono(),
        .task = find_task(agent, memory),
        .expected_ms = memory->expected_ms > 0 && !agent->node.restart.is_for_setting
                           ? planned_subtract_wait_ms(agent, memory->expected_ms)
                           : settings_ms(agent->settings, SETTING_AGENT_EXPECTED),
        .around_ms = compute_around_ms(agent),
        .does_node_work = is_up && !is_silent_without_excuse(agent) && !awaits_signature(agent),
        .is_in_sync = is_up && !memory->failed && !agent->vitals.run.answer.is_catching_up &&
                      !status_signs_nothing(agent, 0, &since),
        .has_outage = status_has_outage(agent),
        .is_stop_ahead = is_stopping && is_up && (has_evidence || group_delays_stop(agent)),
        .has_returned = is_up && has_evidence && evidence->made_ms > agent->vitals.run.began_ms &&
                        !vitals_is_node_silent(&agent->vitals),
        .is_restarting = owner_is_restarting(&agent->owner),
        .does_spare_sign = does_spare_sign(agent)};
}

/* Continues the previous agent's work. If that has left no record of its turn, as an earlier
 * release does, only a standing outage shows that the turn is a repair. */
static void resume_work(struct agent *agent, const struct coord_memory *memory)
{
    struct work *work = &agent->alarm.work;
    alarm_load_file(agent);
    const struct work_facts facts = gather_facts(agent, memory);
    if (work->task <= WORK_LEAVING && facts.task > work->task)
        *work = (struct work){.task = facts.task,
                              .is_repair = work->is_repair || facts.has_outage,
                              .began_ms = facts.now_ms - excuses_measure_turn_ms(agent),
                              .expected_ms = facts.expected_ms};
}

/* Returns the state of turns, which is idle if there is none yet. */
static const struct coord_memory *get_turn_memory(const struct agent *agent)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    return memory ? memory : &agent->core.memory;
}

void planned_follow_turn(struct agent *agent)
{
    if (!agent->alarm.file.is_loaded)
        resume_work(agent, get_turn_memory(agent));
    const struct work_facts facts = gather_facts(agent, get_turn_memory(agent));
    work_advance(&agent->alarm.work, &facts);
    bool is_back = facts.task == WORK_RETURN && !facts.is_restarting &&
                   (facts.has_returned || agent->alarm.answer == ALARM_IDLE_CHAIN);
    if (is_back || !coord_between_turns(get_turn_memory(agent)->state) || planned_is_overdue(agent))
        agent->node.restart.is_for_setting = false;
}

void planned_take_command(struct agent *agent, bool releases_key)
{
    planned_follow_turn(agent);
    const struct work_facts facts = gather_facts(agent, get_turn_memory(agent));
    if (releases_key)
        work_begin_return_from_spare(&agent->alarm.work, &facts);
    else
        work_take_command(&agent->alarm.work, &facts);
}

/* --- an absent node --- */

/* Returns whether this work has started the present run. An exit before that is the operator's stop,
 * or that of a version which is being replaced. */
static bool has_work_started_node(const struct agent *agent)
{
    return agent->vitals.run.began_ms != 0 &&
           agent->vitals.run.began_ms >= agent->alarm.work.began_ms;
}

/* Returns whether a step has failed, or the node has exited since this work has started it. */
static bool has_work_failed(const struct agent *agent, const struct coord_memory *memory)
{
    const bool was_started = agent->node.step == STEP_NONE && has_work_started_node(agent);
    return memory->attempts > 0 ||
           (was_started && (*agent->node.trouble || vitals_is_crashing(&agent->vitals)));
}

bool planned_has_return_failed(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool is_judged_elsewhere =
        life_is_changing(&agent->owner.life) || agent_node_or_chain_is_upgrading(agent);
    if (agent->alarm.work.task != WORK_RETURN || is_judged_elsewhere)
        return false;
    return has_work_started_node(agent) &&
           (vitals_is_crashing(vitals) || vitals->run.failure.line.kind != FAILURE_NONE);
}

/* Returns whether the chain might jail the validator unseen. Only a turn by force can be planned
 * for longer than the chain forgives. */
static bool might_be_jailed_unseen(const struct agent *agent, const struct coord_memory *memory)
{
    return memory->forced && settings_watches_only(agent->settings) && !agent_is_follower(agent) &&
           status_get_time_to_jail_ms(agent) < 0;
}

/* Returns whether a sentry's previous version is being restored or started after a failed trial,
 * which can be after its turn. The failure has its own alert, and the last alarm limits the
 * time. */
static bool is_sentry_returning(const struct agent *agent, const struct coord_memory *memory)
{
    const bool lacks_evidence =
        agent->vitals.run.began_ms != 0 &&
        agent->vitals.signatures.evidence.made_ms < agent->vitals.run.began_ms;
    return agent_is_follower(agent) && memory->failed &&
           !agent->guard.trial.record.is_failure_past && coord_between_turns(memory->state) &&
           !agent->alarm.work.is_repair && agent->alarm.answer != ALARM_RINGS &&
           (memory->step == STEP_RESTORE || lacks_evidence);
}

bool planned_explains_absence(const struct agent *agent)
{
    const struct coord_memory *memory = agent_find_turn_memory(agent);
    if (!memory || has_work_failed(agent, memory) || might_be_jailed_unseen(agent, memory))
        return false;
    const bool is_on_time =
        planned_is_on_time(agent) && !incident_is_open(status_judge_incident(agent));
    bool is_absent = memory->state == COORD_OFFLINE || memory->state == COORD_SYNCING ||
                     work_returns_from_spare(&agent->alarm.work) ||
                     agent->node.restart.is_for_setting;
    return (is_absent && is_on_time) || is_sentry_returning(agent, memory);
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
