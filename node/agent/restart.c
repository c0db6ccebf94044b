/* Restarts the present version without a turn (restart.h). */
#include "node/agent/restart.h"

#include <inttypes.h>

#include "node/agent/internal.h"
#include "node/agent/stop_gate.h"
#include "node/agent/warnings.h"
#include "node/base/json_value.h"
#include "node/group/group.h"
#include "node/guard/guard.h"
#include "node/state/need.h"
#include "node/state/permit.h"
#include "node/status/incident.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/steps.h"
#include "node/upgrade/upgrade.h"

#define RETURN_MS 60000    /* after its start, the node has so long to give evidence */
#define RETRY_STEP_MS 5000 /* by which the pause after a failed start grows, up to limits.retry */

/* --- the request --- */

/* Returns whether the core cannot begin a restart, however little the network needs the node.
 * Without blocks it knows that only of a sentry, and of a node that is down on a chain with a
 * pause. */
static bool is_core_unable(const struct agent *agent)
{
    const struct coord *core = &agent->core;
    if (!agent_hears_commands(agent) || core->store_broken)
        return true;
    return agent->follow.blind && coord_between_turns(core->memory.state) &&
           !agent_is_follower(agent) &&
           (settings_watches_only(agent->settings) || core->node.reachable);
}

static bool is_typed_with_now(const struct agent *agent, const struct agent_request *request)
{
    return stop_gate_classify_request(agent, request).cause == STOP_FOR_RESTART_NOW;
}

/* Returns whether the node is down for want of evidence that it is below an announced height. The
 * page then offers a plain `reboot`, as the operator's word. */
static bool awaits_word_about_height(const struct agent *agent)
{
    return agent->node.agreed.is_start_unsafe && !agent_is_in_maintenance(agent);
}

bool restart_takes_request(const struct agent *agent, const struct agent_request *request)
{
    if (!agent_request_only_restarts(request) || request->end_maintenance ||
        request->owner != REQUEST_OF_OPERATOR)
        return false;
    if (is_typed_with_now(agent, request) || owner_is_restarting(&agent->owner) ||
        awaits_word_about_height(agent))
        return true;
    bool is_in_halt = agent->follow.halted && !agent->instance.suspended && !agent->node.halted;
    bool is_down = agent->vitals.process.state == VITALS_PROCESS_DOWN;
    bool is_silent = vitals_is_node_silent(&agent->vitals) && !agent_is_need_unknown(agent);
    bool is_useless = is_silent || is_down || agent->guard.signing.needs_restart;
    bool is_down_at_height = is_down && agent->node.awaits_upgrade && !agent->node.halted &&
                             !agent_upgrade_has_node(agent) && !agent_is_in_maintenance(agent);
    return (is_in_halt || is_down_at_height || (is_useless && is_core_unable(agent))) &&
           !group_explain_no_stop(agent).code;
}

json_t *restart_find_refusal(const struct agent *agent, const struct agent_request *request)
{
    bool is_starting = runtime_is_starting(agent->runtime);
    bool is_changing = agent->node.step != STEP_NONE || agent->core.memory.step == STEP_REINIT ||
                       agent->owner.life.stage == LIFE_RETURNING;
    bool can_interrupt = owner_repeats_start(&agent->owner) || awaits_word_about_height(agent) ||
                         !stop_heeds(stop_gate_classify_request(agent, request), STOP_MIGRATES);
    if (is_starting && can_interrupt)
        return NULL;
    if (owner_is_restarting(&agent->owner))
        return json_refusal(COMMAND_REFUSED, "busy", "the node is being restarted already");
    if (is_starting)
        return json_refusal(COMMAND_REFUSED, "busy",
                            "the node is being started: `stagger reboot --now` interrupts that");
    if (is_changing)
        return json_refusal(COMMAND_REFUSED, "busy",
                            "the agent is stopping or changing the node, and starts it after that");
    return NULL;
}

json_t *restart_list_costs(const struct agent *agent)
{
    json_t *costs = json_array();
    const struct agent_reason group = group_explain_no_stop(agent);
    bool is_member = !agent_is_follower(agent) && (!agent_is_ready(agent) || agent_in_set(agent));
    const struct stop_facts need = stop_gate_weigh_validator(agent);
    int64_t left = agent_misses_left(agent);
    json_array_append_new(
        costs, json_string(is_member ? "without a turn, the validator misses the blocks until its "
                                       "node is back, and others might be down at the same time"
                                     : "without a turn, whatever depends on this node is cut off "
                                       "until it is back"));
    if (is_member && left >= 0 && left < INT64_MAX)
        json_array_append_new(
            costs, json_sprintf("the chain jails it after %" PRId64 " more missed blocks", left));
    if (need.has[STOP_NEEDED_NOW] && agent_is_need_unknown(agent))
        json_array_append_new(costs, json_string("the chain might halt until this node is back, "
                                                 "since no present blocks show who else signs"));
    else if (need.has[STOP_ALWAYS_NEEDED] || need.has[STOP_NEEDED_NOW])
        json_array_append_new(costs, json_string(WARNING_CHAIN_HALTS));
    if (group.code)
        json_array_append_new(costs, json_sprintf("its group is overruled: %s", group.sentence));
    if (guard_might_migrate(agent))
        json_array_append_new(
            costs, json_string("the node might be busy, and a migration of its data "
                               "would have to begin again, or might leave them damaged"));
    return costs;
}

/* --- the steps --- */

void restart_node(struct agent *agent)
{
    agent->node.restart.failure[0] = '\0';
    agent->node.restart.is_for_setting = false;
    status_take_restart(agent);
    agent->callbacks.ask(agent, CAUSE_RESTART, WANT_STOP);
}

/* Returns whether a turn is queued that would only restart the node. A command can install
 * something without a target, and an agreed height withdraws its turn by itself. */
static bool is_plain_reboot_queued(const struct agent *agent)
{
    const struct coord_memory *memory = &agent->core.memory;
    bool does_more = *runtime_target(agent->runtime) || agent->owner.life.wants_return ||
                     requests_has_waiting_load(&agent->owner.requests) ||
                     settings_given(agent->settings, SETTING_COMMAND_REINIT) ||
                     settings_bool(agent->settings, SETTING_COMMAND_REBOOTS_HOST);
    return agent_hears_commands(agent) && memory->errand == ERRAND_REBOOT &&
           coord_between_turns(memory->state) && memory->later_ms == 0 && !does_more &&
           agent->node.agreed.restart_by == 0;
}

/* Cancels the queued reboot. A command that waits for it gets the outcome of this restart, unless
 * it has asked for a version. */
static void replace_queued_reboot(struct agent *agent)
{
    struct coord_event cancel = {.kind = EVENT_OPERATOR};
    cancel.operator.command = COMMAND_CANCEL;
    for (int i = 0; agent->desk && i < CONTROL_CLIENTS_MAX; i++) {
        struct agent_waiter *waiter = &agent->desk->waiters[i];
        waiter->awaits_restart |=
            waiter->commanded && waiter->own == COMMAND_REBOOT && !*waiter->request.version;
    }
    agent_say(agent, LEVEL_INFO, "this restart replaces the one that waits for its turn");
    agent_event(agent, &cancel);
}

json_t *restart_begin(struct agent *agent, const struct agent_request *request)
{
    bool is_now = is_typed_with_now(agent, request);
    json_t *costs = is_now ? restart_list_costs(agent) : NULL;
    agent_say(agent, LEVEL_INFO, "the operator's command: reboot%s; the node is restarted at once",
              is_now ? " --now" : "");
    if (agent->desk) {
        agent->desk->restart.stage = RESTART_TYPED;
        agent->desk->restart.request = *request;
    }
    if (awaits_word_about_height(agent))
        agreed_deny_halt(agent);
    restart_node(agent);
    if (is_plain_reboot_queued(agent))
        replace_queued_reboot(agent);
    return json_pack("{s:b, s:s, s:o*}", "ok", 1, "text",
                     "the node is being restarted, without a turn", "risks", costs);
}

const struct agent_request *restart_get_typed_request(const struct agent *agent)
{
    const struct agent_desk *desk = agent->desk;
    return desk && desk->restart.stage == RESTART_TYPED ? &desk->restart.request : NULL;
}

int64_t restart_check_stop(struct agent *agent)
{
    if (look_is_pending(&agent->look))
        return LOOK_POLL_MS;
    bool has_new_evidence =
        vitals_measure_evidence_ms(&agent->vitals) < HALTED_MS && agent->vitals.run.answers;
    if (agent->look.done_ms <= agent->node.step_ms ||
        (!has_new_evidence && !agent_is_need_unknown(agent)))
        return 0;
    agent_say(agent, LEVEL_UNUSUAL, "the node works again, so it is not stopped without a turn");
    if (restart_get_typed_request(agent))
        agent->desk->restart.stage = RESTART_NEEDS_TURN;
    return GROUP_STOP_WITHDRAWN;
}

void restart_note_start(struct agent *agent)
{
    agent->node.restart.height = agent->vitals.course.head.height;
    guard_forget_failure_cause(agent);
}

void restart_note_step_end(struct agent *agent, bool ok, uint32_t failed_starts, const char *text)
{
    struct node_restart *restart = &agent->node.restart;
    bool has_start_failed = agent->owner.failed_starts > failed_starts;
    bool needs_turn = agent->desk && agent->desk->restart.stage == RESTART_NEEDS_TURN;
    if (!ok && !needs_turn)
        text_fit(restart->failure, sizeof restart->failure, "%s", text);
    if (has_start_failed) {
        restart->failed_ms = zclock_mono();
        restart->up_ms = 0;
    }
    bool is_only_start_left = agent->owner.owes_start && agent->owner.doing.cause == CAUSE_NONE &&
                              agent->owner.wanted[CAUSE_RESTART] == WANT_NOTHING;
    if (ok && is_only_start_left)
        upgrade_note_restart_stop(agent);
    if (agent->owner.owes_start && !(has_start_failed && failed_starts == 0))
        return;
    upgrade_note_restart(agent);
    if (!agent->desk)
        return;
    agent->desk->restart.stage = RESTART_NOT_TYPED;
    if (needs_turn)
        agent->desk->restart.ask_for_turn(agent);
}

/* A node that runs without answering is not started again, but its start stays owed for a while: a
 * supervisor might only be restarting it between two exits. */
void restart_add_sight(struct agent *agent, struct owner_sight *sight)
{
    struct node_restart *restart = &agent->node.restart;
    if (!owner_repeats_start(&agent->owner))
        return;
    int64_t now_ms = zclock_mono(), retry_ms = settings_ms(agent->settings, SETTING_LIMITS_RETRY);
    int64_t pause_ms = (int64_t)agent->owner.failed_starts * RETRY_STEP_MS;
    bool is_up = runtime_sees_node(agent->runtime);
    if (!is_up)
        restart->up_ms = 0;
    else if (restart->up_ms == 0)
        restart->up_ms = now_ms;
    sight->is_back =
        (agent->vitals.run.answers && agent->vitals.run.answered_ms > restart->failed_ms) ||
        (is_up && now_ms - restart->up_ms >= RETURN_MS);
    sight->is_retry_due =
        !is_up && !runtime_traits(agent->runtime)->is_parent &&
        now_ms - restart->failed_ms >= (pause_ms < retry_ms ? pause_ms : retry_ms);
}
