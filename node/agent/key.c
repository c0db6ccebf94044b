/* Keeps the node down while its key signs elsewhere, and lets the operator release it (coord/key.h). The start gate covers the agent's own
 * starts. This file stops a node that runs all the same: systemd or Docker has started it, or the evidence has come late. */
#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/restart.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"

#define STOP_AGAIN_MS 5000 /* if a stop has had no effect */

/* A driver that only runs commands does not learn that someone else has started the node. */
static bool does_node_run(const struct agent *agent)
{
    return agent->guard.progress.answers || guard_is_node_seen_running(agent);
}

static bool can_restart_node(const struct agent *agent)
{
    return agent->runtime && runtime_traits(agent->runtime)->starts &&
           agent->node.step == STEP_NONE && !agent_upgrade_has_node(agent);
}

void agent_stop_second_signer(struct agent *agent)
{
    int64_t *stopped_ms = &agent->guard.key.stopped_ms;
    bool is_start_waiting = agent->node.step == STEP_START && !agent_upgrade_has_node(agent) &&
                            agent->guard.answer == START_NOT_AS_SECOND_SIGNER;
    if (!(can_restart_node(agent) || is_start_waiting) || !does_node_run(agent) ||
        (*stopped_ms != 0 && zclock_mono() - *stopped_ms < STOP_AGAIN_MS))
        return;
    *stopped_ms = zclock_mono();
    agent_say(agent, LEVEL_UNUSUAL,
              "the node is stopped at once, so that its key does not sign twice");
    restart_node(agent);
}

/* --- the operator's word --- */

bool agent_is_key_release(const struct agent *agent, const struct agent_request *request)
{
    return guard_signs_elsewhere(agent) &&
           (request->question == ASK_UNPAUSE || request->question == ASK_REBOOT);
}

json_t *agent_refuse_key_release(const struct agent *agent, const struct agent_request *request)
{
    const struct key_sight sight = guard_get_key_sight(agent);
    /* Next to a version, --force is meant for that, and must not let a second host sign. */
    enum key_release release = key_judge_release(&sight, request->force && !*request->target);
    if (release == KEY_RELEASED)
        return NULL;
    return json_refusal(COMMAND_REFUSED, "signs-elsewhere", "the node is not started: %s",
                        status_explain_key(agent, release).text);
}

bool agent_is_release_enough(const struct agent *agent, const struct agent_request *request)
{
    if (request->question == ASK_REBOOT)
        return !*request->target && !agent_is_in_maintenance(agent);
    return agent->life.suspended || !agent_hears_commands(agent) ||
           agent_rehearse(agent, COMMAND_UNPAUSE) != REASON_NONE;
}

void agent_release_key(struct agent *agent)
{
    guard_release_key(agent);
    agent_say(agent, LEVEL_UNUSUAL,
              "the operator has confirmed that the key no longer signs elsewhere");
    if (can_restart_node(agent) && agent_node_is_wanted(agent) && !does_node_run(agent))
        restart_node(agent);
}
