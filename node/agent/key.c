/* Lets the operator release a node whose key has signed elsewhere (coord/key.h). The owner ends
 * such a node, and the start gate keeps it down. Only `unpause` releases it. */
#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/restart.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"

#define CODE "signs-elsewhere"

bool agent_is_key_release(const struct agent *agent, const struct agent_request *request)
{
    return (guard_awaits_key_release(agent) || guard_suspects_spare(agent)) &&
           request->question == ASK_UNPAUSE && !request->keeps_key;
}

json_t *agent_refuse_while_key_is_held(const struct agent *agent,
                                       const struct agent_request *request)
{
    bool would_start = request->question == ASK_REBOOT || request->keeps_key;
    if (request->question == ASK_REBOOT && request->owner == REQUEST_OF_OPERATOR &&
        guard_suspects_spare(agent))
        return json_refusal(COMMAND_REFUSED, CODE,
                            "a restart could make the node a second signer: %s. Once no other "
                            "host signs with this key, `stagger unpause` allows restarts again",
                            problem_describe(status_explain_present_key(agent)).text);
    if (!would_start || request->owner != REQUEST_OF_OPERATOR || !guard_awaits_key_release(agent))
        return NULL;
    return json_refusal(COMMAND_REFUSED, CODE, "this does not start the node: %s",
                        problem_describe(status_explain_present_key(agent)).text);
}

static enum key_release judge_release(const struct agent *agent, bool is_forced)
{
    const struct key_sight sight = guard_get_key_sight(agent);
    return guard_signs_elsewhere(agent) ? key_judge_release(&sight, is_forced) : KEY_RELEASED;
}

static json_t *refuse_release(const struct agent *agent, enum key_release release)
{
    return json_refusal(COMMAND_REFUSED, CODE, "the node is not started: %s",
                        problem_describe(status_explain_key(agent, release)).text);
}

json_t *agent_refuse_key_release(const struct agent *agent, const struct agent_request *request)
{
    enum key_release release = judge_release(agent, agent_request_vouches_for_key(request));
    return release == KEY_RELEASED ? NULL : refuse_release(agent, release);
}

static bool has_signed_elsewhere_since(const struct agent *agent, struct instant since)
{
    return guard_signs_elsewhere(agent) && agent->guard.key.evidence.signature.time.ms > since.ms;
}

bool agent_waits_for_quiet_key(const struct agent *agent, bool is_forced, struct instant since)
{
    return judge_release(agent, is_forced) == KEY_NOT_QUIET &&
           !has_signed_elsewhere_since(agent, since);
}

bool agent_is_release_enough(const struct agent *agent)
{
    return agent->instance.suspended || !agent_hears_commands(agent) ||
           agent_rehearse(agent, COMMAND_UNPAUSE) != REASON_NONE;
}

/* A start that waits at the gate, as after a boot, becomes the operator's restart too, so that his
 * command can wait for its outcome. */
void agent_release_key(struct agent *agent)
{
    bool is_free = agent->node.step == STEP_NONE || agent->node.step == STEP_START;
    bool can_start = agent->runtime && runtime_traits(agent->runtime)->starts && is_free &&
                     !agent_upgrade_has_node(agent);
    bool runs = agent->guard.progress.answers || guard_is_node_seen_running(agent);
    guard_release_key(agent);
    agent_say(agent, LEVEL_UNUSUAL,
              "the operator has confirmed that the key no longer signs elsewhere");
    if (can_start && agent_node_is_wanted(agent) && !runs)
        restart_node(agent);
}
