/* Puts the step of a turn or a restart into words (wait_step.h). */
#include "node/agent/wait_step.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/base/packages.h"
#include "node/group/group.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/status/planned.h"

#define STEP_TEXT_MAX (RUNTIME_TARGET_MAX + 20)
#define RETURN_MS 60000 /* from a node's start until it is in sync */
#define STARTING "starting the node"
#define RESTORING "restoring the previous version"
#define CATCHING_UP "waiting for the node to catch up with the chain"
#define SIGNING "waiting for the validator's signature"

/* Describes what the driver does to the node. Returns "" for an installation that names no version,
 * and for the stop of a node that is down already. */
static const char *describe_driver_step(const struct agent *agent, enum coord_step_kind step,
                                        char text[STEP_TEXT_MAX])
{
    const char *target = runtime_target(agent->runtime);
    if (step == STEP_STOP)
        return agent->vitals.process.state == VITALS_PROCESS_DOWN ? "" : "stopping the node";
    const bool is_of_data = agent->owner.life.subject == LIFE_OF_DATA;
    const bool returns = step == STEP_RESTORE || agent->owner.life.stage == LIFE_RETURNING;
    if (is_of_data && step != STEP_START)
        return returns ? "restoring the previous data" : "putting the snapshot in place";
    if (returns)
        return guard_is_plain_restart(agent) ? STARTING : RESTORING;
    if (step == STEP_START)
        return STARTING;
    text_fit(text, STEP_TEXT_MAX, "%s%s", *target ? "installing " : "", target);
    return text;
}

/* Describes a node that has not been seen in sync since it was stopped. */
static const char *describe_return(const struct agent *agent, bool is_driven)
{
    if (agent->vitals.run.answers)
        return CATCHING_UP;
    return is_driven ? STARTING : "waiting for you to start the node";
}

static const char *describe_step(const struct agent *agent, const struct agent_waiter *waiter,
                                 const struct validator_status *status, char text[STEP_TEXT_MAX])
{
    const struct coord_memory *memory = &agent->core.memory;
    bool is_driven = agent->runtime && runtime_traits(agent->runtime)->starts;
    enum coord_step_kind step = agent->node.step != STEP_NONE ? agent->node.step : memory->step;
    if (waiter->releases_since.ms != 0)
        return WAIT_FOR_QUIET_KEY;
    if (waiter->until_boot && agent_is_away(agent) && packages_locked())
        return "waiting, since packages are being installed";
    if (guard_signs_elsewhere(agent) || group_delays_stop(agent) || agent->node.lapsed_ms > 0)
        return status->sentence;
    if (guard_awaits_witness(agent) && guard_explain_missing_evidence(agent))
        return "waiting for a witness";
    if (is_driven && step != STEP_NONE)
        return describe_driver_step(agent, step, text);
    if (waiter->awaits_restart)
        return agent->vitals.run.answers && !agent_is_follower(agent)
                   ? SIGNING
                   : describe_return(agent, is_driven);
    if (!agent->turn.started || agent->instance.suspended)
        return status->sentence;
    switch (memory->state) {
    case COORD_PAUSING:
    case COORD_PAUSED:
    case COORD_LEFT:
        return "leaving the validator set";
    case COORD_OFFLINE:
        return status->sentence;
    case COORD_SYNCING:
        return describe_return(agent, is_driven);
    case COORD_UNPAUSING:
        return "returning to the validator set";
    case COORD_SETTLING:
        return agent_is_follower(agent) ? CATCHING_UP : SIGNING;
    default:
        if (status->wanted)
            return "waiting for a turn";
        if (waiter->request.kind == REQUEST_LOAD)
            return guard_is_on_trial(agent) ? "waiting for the end of the snapshot's trial"
                                            : "deleting the data that are no longer needed";
        return waiter->goal == GOAL_BACK && agent_is_follower(agent)
                   ? describe_return(agent, is_driven)
                   : status->sentence;
    }
}

/* Returns whether a reason only says that the node, or the agent's view of it, is not back yet. */
static bool is_about_absence(const struct agent *agent, const char *code)
{
    if (strcmp(code, "still") == 0)
        return !vitals_is_halt_proven(&agent->vitals);
    if (strcmp(code, "agent") == 0)
        return !agent->follow.ready;
    return strcmp(code, "node") == 0 || strcmp(code, "self") == 0;
}

/* Returns whether the turn is on time, or else its node has had no time to come back yet, as after
 * a maintenance that was overdue. */
static bool is_absence_ordinary(const struct agent *agent)
{
    int64_t started_ms = agent->vitals.run.began_ms;
    bool is_early = started_ms == 0 || started_ms < agent->excuses.turn.since_ms ||
                    zclock_mono() - started_ms < RETURN_MS;
    return planned_is_on_time(agent) || (agent->core.memory.state == COORD_SYNCING && is_early);
}

/* Returns whether the status has a reason for waiting that is no ordinary part of the step. A place
 * in the queue is ordinary as long as it gives an estimate. */
static bool is_step_hindered(const struct agent *agent, const struct agent_waiter *waiter,
                             const struct validator_status *status)
{
    const struct agent_reason *why = &status->why;
    if (!why->code || waiter->releases_since.ms != 0)
        return false;
    if (waiter->awaits_restart || is_absence_ordinary(agent))
        return !is_about_absence(agent, why->code);
    return why->lasts || !status_estimate_wait(agent, status).known;
}

void wait_step_add_json(const struct agent *agent, const struct agent_waiter *waiter,
                        const struct validator_status *status, json_t *news)
{
    char text[STEP_TEXT_MAX];
    json_set(news, "step", json_text(describe_step(agent, waiter, status, text)));
    json_set(news, "hindered", json_boolean(is_step_hindered(agent, waiter, status)));
}
