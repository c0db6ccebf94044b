#include "node/guard/guard.h"

void guard_open(struct agent *agent)
{
    guard_load_trial(agent);
    guard_open_cause(agent);
    guard_open_signing(agent);
}

void guard_close(struct agent *agent)
{
    if (agent->guard.trial.is_unsaved)
        guard_save_trial(agent);
    guard_close_signing(agent);
    node_log_close(&agent->guard.cause.log);
}

/* During an upgrade with a halt, coord/UPGRADE.md alone decides what becomes of the node. */
void guard_look(struct agent *agent)
{
    if (agent->life.rests || !agent->runtime)
        return;
    guard_look_at_progress(agent);
    guard_look_for_cause(agent);
    guard_look_at_signing(agent, false);
    guard_look_at_account(agent);
    guard_look_at_trial(agent);
}
