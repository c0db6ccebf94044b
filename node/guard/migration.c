/* Watches whether a node that does not answer works on its data. With a new version, that counts as
 * a migration. */
#include "node/base/recent.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/vitals/writer.h"

constexpr int64_t PAUSE_MS = 30000; /* a migration can rest for so long */
constexpr int64_t RERUN_MS = 3000;  /* after an exit, work shows within this time */

/* Returns whether the node fails in a way that rules out a migration. After an exit, one can have
 * begun again. A version that keeps exiting has to stay up for longer before that is believed. */
static bool is_node_failing(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    if (vitals->exits.without_block == 0)
        return agent->node.fails;
    return is_recent(vitals->exits.times_ms[0],
                     vitals_is_crashing(vitals) ? vitals_get_limit_ms(vitals, VITALS_START_LIMIT)
                                                : RERUN_MS);
}

/* Returns whether the version is new to the node's data, and so might convert them. */
static bool is_version_new(const struct agent *agent)
{
    return agent->follow.halted || agent->owner.life.stage == LIFE_FINAL ||
           (guard_has_previous_version(agent) && !agent->guard.trial.evidence.has_opened &&
            !guard_has_signed_since_start(agent));
}

/* Returns whether the node might be loading or converting its data. Where only a closed port shows
 * an exit, a supervisor can have started the next version unseen. */
static bool might_load(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool is_started = agent->node.step == STEP_NONE || agent->node.step == STEP_START;
    if (!agent->runtime || vitals->run.answers || vitals->process.state == VITALS_PROCESS_DOWN)
        return false;
    const bool is_opening =
        vitals->run.began_ms != 0 && vitals->run.answered_ms == 0 && !vitals_has_run_ended(vitals);
    return is_started && !agent_is_in_maintenance(agent) && !is_node_failing(agent) &&
           (is_opening || is_version_new(agent));
}

/* Returns whether the agent can see the node's processes or its data. */
static bool can_watch_work(const struct agent *agent)
{
    return runtime_pid(agent->runtime) > 0 || place_home(agent->settings);
}

void guard_poll_migration(struct agent *agent)
{
    if (!might_load(agent) || !can_watch_work(agent))
        agent->guard.works = (struct node_progress){};
    else if (node_progress_is_active(&agent->guard.works, runtime_pid(agent->runtime),
                                     place_home(agent->settings)))
        writer_take_event(agent, (struct vitals_event){.kind = VITALS_BUSY});
}

bool guard_is_node_loading(const struct agent *agent)
{
    const int64_t busy_ms = agent->vitals.run.busy_ms;
    return busy_ms != 0 && stall_measure_awake_ms(busy_ms) < PAUSE_MS && might_load(agent);
}

bool guard_is_node_migrating(const struct agent *agent)
{
    return guard_is_node_loading(agent) && is_version_new(agent);
}

bool guard_might_migrate(const struct agent *agent)
{
    return guard_is_node_migrating(agent) || guard_might_migrate_unseen(agent);
}

/* An attempt after KIRA's halt keeps the data of that halt. */
bool guard_migrates_without_backup(const struct agent *agent)
{
    return guard_might_migrate(agent) && !runtime_has_backup(agent->runtime) &&
           !agent->instance.suspended;
}

bool guard_might_migrate_unseen(const struct agent *agent)
{
    const bool fails = agent->node.fails || vitals_is_crashing(&agent->vitals);
    return !fails && might_load(agent) && !can_watch_work(agent) && is_version_new(agent);
}
