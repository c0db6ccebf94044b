/* Lets the operator release a node whose key has signed elsewhere (coord/key.h). The owner ends
 * such a node, and the start gate keeps it down. Only `unpause` releases it. Also tells him of
 * a start at which nothing looks for a spare. */
#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/restart.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/notify/open_alerts.h"
#include "node/notify/queue.h"

#define CODE "signs-elsewhere"

static bool is_key_held(const struct agent *agent)
{
    return guard_awaits_key_release(agent) || guard_suspects_spare(agent);
}

bool agent_is_key_release(const struct agent *agent, const struct agent_request *request)
{
    bool waives_check = agent_request_vouches_for_key(request) && guard_owes_key_check(agent) &&
                        agent_hears_commands(agent);
    return (is_key_held(agent) || waives_check) && request->question == ASK_UNPAUSE &&
           !request->keeps_key;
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
void agent_release_key(struct agent *agent, bool is_forced)
{
    bool is_free = agent->node.step == STEP_NONE || agent->node.step == STEP_START;
    bool can_start = agent->runtime && runtime_traits(agent->runtime)->starts && is_free &&
                     !agent_upgrade_has_node(agent);
    bool runs = agent->vitals.run.answers || guard_is_node_seen_running(agent);
    if (is_key_held(agent))
        guard_release_key(agent);
    if (is_forced)
        guard_end_key_check(agent);
    agent_say(agent, LEVEL_UNUSUAL,
              "the operator has confirmed that the key no longer signs elsewhere");
    if (can_start && agent_node_is_wanted(agent) && !runs)
        restart_node(agent);
}

void agent_report_unchecked_start(struct agent *agent)
{
    struct fault why;
    if (agent->guard.key.check.is_trouble_told || !guard_would_start_unchecked(agent, &why))
        return;
    agent->guard.key.check.is_trouble_told = true;
    struct problem problem = problem_make_because(PROBLEM_SPARE_UNCHECKED, why.text);
    problem_advise(&problem, advice_say("if you have started a spare, stop it now"));
    agent_say(agent, LEVEL_UNUSUAL, "%s", problem_describe(problem).text);
    if (agent->messages)
        message_queue_report_event(agent->messages, agent->open_alerts->origin.moniker,
                                   agent->open_alerts->origin.chain_id, &problem);
}
