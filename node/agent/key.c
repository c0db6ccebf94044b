/* Lets the operator release a node whose key has signed elsewhere (coord/key.h). The owner ends
 * such a node, and the start gate keeps it down. Only `unpause` releases it. Also carries out
 * what the wait for a witness needs of the core (node/guard/witness.h). */
#include "node/agent/boot_pause.h"
#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/restart.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"

#define CODE "signs-elsewhere"

static bool is_key_held(const struct agent *agent)
{
    return guard_awaits_key_release(agent) || guard_suspects_spare(agent);
}

bool agent_is_key_release(const struct agent *agent, const struct agent_request *request)
{
    return (is_key_held(agent) || guard_awaits_witness(agent)) &&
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
    bool runs = agent->vitals.run.answers || guard_is_node_seen_running(agent);
    if (!is_key_held(agent))
        return;
    guard_release_key(agent);
    agent_say(agent, LEVEL_UNUSUAL,
              "the operator has confirmed that the key no longer signs elsewhere");
    if (can_start && agent_node_is_wanted(agent) && !runs)
        restart_node(agent);
}

void agent_tell_witness_wait(struct agent *agent, const struct agent_request *request)
{
    if (agent_request_vouches_for_key(request))
        guard_take_witness_event(agent, WITNESS_ON_WORD);
    else if (request->question == ASK_UNPAUSE)
        guard_take_witness_event(agent, WITNESS_ON_UNPAUSE);
    else if (request->question == ASK_PAUSE && !request->until_boot)
        guard_take_witness_event(agent, WITNESS_ON_PAUSE);
    if (request->question == ASK_UNPAUSE && agent->runtime)
        runtime_ask_gate_again(agent->runtime);
}

/* A rollback that changes the node's files is finished first, up to its start. */
void agent_continue_maintenance(struct agent *agent)
{
    if (guard_get_witness_stage(agent) != WITNESS_ENDED || !agent_hears_commands(agent))
        return;
    const bool is_at_work = agent->node.step != STEP_NONE && !runtime_waits_at_gate(agent->runtime);
    if (is_at_work || agent_rehearse(agent, COMMAND_STAY_DOWN) != REASON_NONE)
        return;
    struct coord_event event = {.kind = EVENT_OPERATOR};
    event.operator.command = COMMAND_STAY_DOWN;
    event.operator.expected_ms = agent->core.memory.expected_ms;
    agent_say(agent, LEVEL_UNUSUAL, "the node is not started, and its maintenance continues: %s",
              guard_explain_ended_request(agent));
    boot_pause_take_request(agent, false, false);
    agent_event(agent, &event);
}
