/* Puts the state of a node that is not a validator into words. */
#include "node/status/follower.h"

#include "node/guard/guard.h"
#include "node/notify/alerts.h"
#include "node/state/permit.h"
#include "node/state/role.h"
#include "node/status/planned.h"

bool follower_is_in_sync(const struct agent *agent)
{
    return agent->vitals.run.answers && !agent->vitals.run.answer.is_catching_up &&
           !vitals_is_far_behind(&agent->vitals);
}

static const char *describe_offline_state(const struct agent *agent,
                                          struct validator_status *status)
{
    const struct coord_memory *m = &agent->core.memory;
    if (m->step == STEP_STOP && agent->node.lapsed_ms)
        return "the node keeps running until it can be stopped";
    if (!runtime_driver(agent->settings)->starts) {
        status->plain = "in a maintenance";
        return "you can stop the node now; `stagger unpause` ends the maintenance";
    }
    if (m->step == STEP_STOP)
        return "the node is being stopped";
    if (m->errand != ERRAND_MAINTENANCE)
        return "the node is being worked on";
    status->plain = *agent->turn.until_boot ? "the node is stopped until this host has rebooted"
                                            : "the node is stopped for work by hand";
    return *agent->turn.until_boot
               ? "the node is stopped until this host has rebooted, or `stagger unpause`"
               : "the node is stopped for work by hand; `stagger unpause` starts it";
}

const char *follower_describe_state(const struct agent *agent, struct validator_status *status)
{
    enum coord_state state = agent->core.memory.state;
    if (state == COORD_OFFLINE)
        return describe_offline_state(agent, status);
    if (!coord_between_turns(state))
        return "waiting for the node to catch up with the chain";
    if (status->wanted)
        return "waiting for its turn to stop the node";
    if (!agent->vitals.run.answers)
        return "its node does not answer";
    if (!follower_is_in_sync(agent))
        return "its node is behind the chain";
    if (status->still)
        return status_describe_stillness(agent);
    if (vitals_is_evidence_late(&agent->vitals))
        return "its node shows no recent block";
    status->is_working = true;
    if (role_is_node_in_set(agent))
        return "in sync";
    return role_awaits_seat(agent) ? "in sync; not a validator, as its account has no seat yet"
                                   : "in sync; not a validator";
}

struct agent_reason follower_explain_wait(const struct agent *agent)
{
    enum coord_reason against = coord_may_stop(&agent->core, agent_view(agent));
    if (against == REASON_NONE)
        return permit_decide(agent, permit_get_requested_ms(agent)).why;
    struct agent_reason why =
        reason_format(coord_reason_code(against), against != REASON_RECOVERING, "%s",
                      coord_reason_sentence(against));
    if (against == REASON_ALERT)
        (void)!alerts_explain_block(agent->alerts, why.sentence, sizeof why.sentence);
    if (against == REASON_HOLD)
        why.steps[0].command = SHELL_LINE("stagger", "unhold");
    return why;
}

struct status_estimate follower_estimate_return(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    char expected[INPUT_DURATION_MAX];
    if (m->state != COORD_OFFLINE || agent->role.turn_ms == 0)
        return (struct status_estimate){.what = NULL};
    int64_t expected_ms = planned_get_expected_ms(agent, m);
    int64_t left_ms = expected_ms - (zclock_mono() - agent->role.turn_ms);
    struct status_estimate estimate = {.known = left_ms >= 0, .what = "return", .in_ms = left_ms};
    input_duration_text(expected_ms, expected);
    snprintf(estimate.from, sizeof estimate.from, "the work is planned to take %s%s", expected,
             estimate.known ? "" : ", which is over");
    return estimate;
}
