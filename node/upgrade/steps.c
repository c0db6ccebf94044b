/* Passes each step of the node's owner to the kind of upgrade that has asked for it (steps.h). */
#include "node/upgrade/steps.h"

#include "node/upgrade/internal.h"
#include "node/upgrade/agreed_internal.h"

static bool is_for_attempt(const struct agent *agent)
{
    return agent->owner.doing.cause == CAUSE_LADDER;
}

void upgrade_add_sight(const struct agent *agent, struct owner_sight *sight)
{
    sight->is_stuck = agreed_needs_restart(agent) || agent->upgrade->at_height.is_stuck;
    if (agent->upgrade->halt.on)
        halt_steps_add_sight(&agent->upgrade->halt, sight);
}

bool upgrade_prepare_step(struct agent *agent, struct node_step *step, struct fault *fault)
{
    return is_for_attempt(agent) ? halt_steps_prepare(&agent->upgrade->halt, step, fault)
                                 : at_height_prepare_step(agent, step, fault);
}

void upgrade_begin_work(struct agent *agent)
{
    if (is_for_attempt(agent))
        halt_steps_begin_data(&agent->upgrade->halt);
    else
        reopen_write_setting(&agent->upgrade->halt);
}

void upgrade_interrupt_work(struct agent *agent)
{
    if (agent->upgrade->halt.work.errand)
        errand_end(agent->upgrade->halt.work.errand);
}

bool upgrade_note_step(struct agent *agent)
{
    if (is_for_attempt(agent))
        return halt_steps_note(&agent->upgrade->halt, agent->owner.doing.step);
    return true;
}

void upgrade_end_change(struct agent *agent, const struct owner_change *change, bool ok,
                        bool is_late, const char *text)
{
    if (change->cause == CAUSE_HEIGHT)
        at_height_end_change(agent, ok, text);
    else if (is_late)
        agent->upgrade->halt.broken = true;
    else
        halt_steps_end_change(&agent->upgrade->halt, change->goal, ok);
}

void upgrade_note_restart_stop(struct agent *agent)
{
    at_height_install_hotfix(agent);
}

void upgrade_note_restart(struct agent *agent)
{
    at_height_note_start(agent);
    if (!agent->instance.suspended)
        reopen_restore_state(&agent->upgrade->halt);
}

void upgrade_note_exit(struct agent *agent)
{
    if (agent->upgrade->at_height.is_supervised)
        wake_set(agent->upgrade->at_height.soon, 0);
    else if (agent->upgrade->halt.on)
        node_height_record_exit(agent);
}
