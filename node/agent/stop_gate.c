/* Says which stop a request or a turn is, and finds the obstacles of a request (stop_gate.h). */
#include "node/agent/stop_gate.h"

#include <string.h>

#include "node/agent/internal.h"
#include "node/agent/precheck.h"
#include "node/agent/restart.h"
#include "node/agent/snapshot.h"
#include "node/base/json_value.h"
#include "node/group/group.h"
#include "node/guard/boot_bar.h"
#include "node/guard/guard.h"
#include "node/guard/snapshot.h"
#include "node/guard/witness.h"
#include "node/runtime/start_obstacle.h"
#include "node/state/need.h"
#include "node/state/permit.h"
#include "node/status/concern_stopped.h"
#include "node/upgrade/target.h"
#include "node/upgrade/upgrade.h"

/* --- who wants the stop --- */

/* Returns whether the request would roll a version back at once, within its turn. */
static bool undoes_turn(const struct agent *agent, const struct agent_request *request)
{
    const struct coord_memory *m = &agent->core.memory;
    if (!m->trial || m->state <= COORD_OFFLINE || m->state == COORD_DONE || !agent->runtime)
        return false;
    if (request->question == ASK_CANCEL)
        return m->errand == ERRAND_NONE && m->later_ms == 0;
    return request->question == ASK_REBOOT && agent_undoes_own_turn(agent, request);
}

bool stop_gate_is_for_request(const struct agent *agent, const struct agent_request *request)
{
    return request->question == ASK_REBOOT || request->question == ASK_PAUSE ||
           undoes_turn(agent, request);
}

static enum stop_cause classify_reboot(const struct agent *agent,
                                       const struct agent_request *request)
{
    if (undoes_turn(agent, request))
        return STOP_FOR_ROLLBACK_NOW;
    if (request->restore || request->takes_way_back ||
        (agent->runtime && agent_names_previous_version(agent, request)))
        return request->now ? STOP_FOR_ROLLBACK_NOW : STOP_FOR_ROLLBACK;
    if (*request->snapshot)
        return request->now ? STOP_FOR_SNAPSHOT_NOW : STOP_FOR_SNAPSHOT;
    if (!request->now)
        return STOP_FOR_TURN;
    return *request->target ? STOP_FOR_PATCH_NOW : STOP_FOR_RESTART_NOW;
}

struct stop_wish stop_gate_classify_request(const struct agent *agent,
                                            const struct agent_request *request)
{
    if (request->question == ASK_PAUSE)
        return (struct stop_wish){.cause = request->force ? STOP_FOR_MAINTENANCE_NOW
                                                          : STOP_FOR_MAINTENANCE};
    return (struct stop_wish){classify_reboot(agent, request), request->force};
}

/* A request whose turn begins at once is not in the record yet. */
static bool is_turn_forced(const struct agent *agent)
{
    const struct requests *requests = &agent->owner.requests;
    bool is_forced = agent->desk && agent->desk->is_taking_reboot && agent->desk->reboot.force;
    for (uint32_t i = 0; i < requests->count; i++)
        is_forced |= requests->list[i].stage == REQUEST_WAITING && requests->list[i].is_forced;
    return is_forced;
}

struct stop_wish stop_gate_classify_turn(const struct agent *agent)
{
    const struct coord_memory *turn = &agent->core.memory;
    if (turn->errand == ERRAND_MAINTENANCE)
        return (struct stop_wish){.cause = turn->forced ? STOP_FOR_MAINTENANCE_NOW
                                                        : STOP_FOR_MAINTENANCE};
    const bool is_forced = turn->errand == ERRAND_REBOOT && is_turn_forced(agent);
    if (agent->owner.life.wants_return || guard_is_way_back_queued(agent))
        return (struct stop_wish){turn->forced ? STOP_FOR_ROLLBACK_NOW : STOP_FOR_ROLLBACK,
                                  is_forced};
    if (guard_wants_snapshot(agent))
        return (struct stop_wish){turn->forced ? STOP_FOR_SNAPSHOT_NOW : STOP_FOR_SNAPSHOT,
                                  is_forced};
    return (struct stop_wish){turn->forced ? STOP_FOR_PATCH_NOW : STOP_FOR_TURN, is_forced};
}

/* --- the chain --- */

/* Returns whether a stop would cost the chain signatures of a validator that stays in the set. */
static bool would_stop_cost_signatures(const struct agent *agent)
{
    const bool has_stopped = agent->core.node.halted || agent->node.halted ||
                             vitals_is_node_silent(&agent->vitals) ||
                             owner_repeats_start(&agent->owner);
    return !has_stopped && !agent_is_follower(agent) &&
           !settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) && agent_is_ready(agent) &&
           view_live(agent_view(agent), agent->core.self) && agent_in_set(agent);
}

/* Counts no other validator as live. Old blocks still show the node's own share of the power. */
static struct stop_facts weigh_without_present_blocks(const struct agent *agent)
{
    if (!agent_is_ready(agent) || !agent_in_set(agent))
        return (struct stop_facts){.has[STOP_NEEDED_NOW] = true};
    const struct view *view = agent_view(agent);
    return stop_weigh_powers(
        (struct stop_powers){.own = view_validator(view, agent->core.self)->power,
                             .total = view_pulse(view, view_head(view))->members_weight});
}

struct stop_facts stop_gate_weigh_validator(const struct agent *agent)
{
    if (agent_is_need_unknown(agent))
        return weigh_without_present_blocks(agent);
    if (!would_stop_cost_signatures(agent))
        return (struct stop_facts){};
    const struct view *view = agent_view(agent);
    const struct view_pulse *pulse = view_pulse(view, view_head(view));
    const int64_t own = view_validator(view, agent->core.self)->power;
    return stop_weigh_powers(
        (struct stop_powers){own, pulse->live_weight - own, pulse->members_weight});
}

/* --- the obstacles of a request: each returns its refusal if it is there, or NULL --- */

static json_t *refuse_for_reason(const struct agent_reason *why)
{
    return why->code ? json_refusal(COMMAND_REFUSED, why->code, "%s", why->sentence) : nullptr;
}

static json_t *find_key_in_doubt(const struct agent *agent, const struct agent_request *request)
{
    struct agent_request restart = *request;
    if (request->question == ASK_CANCEL && guard_suspects_spare(agent))
        restart.question = ASK_REBOOT;
    return agent_refuse_while_key_is_held(agent, &restart);
}

static json_t *find_migration(const struct agent *agent, const struct agent_request *request)
{
    if (!agent_request_only_restarts(request) || !guard_is_node_migrating(agent))
        return nullptr;
    return json_refusal(COMMAND_REFUSED, "migrating",
                        "the new version has not opened its RPC, so it might be "
                        "migrating the data: wait, or interrupt it with %s",
                        guard_migrates_without_backup(agent) ? "`stagger reboot --now --force`"
                                                             : "`stagger reboot --now`");
}

/* Returns whether the request brings the version that the upgrade waits for, which makes its stop
 * the upgrade's own. */
static bool serves_upgrade(const struct agent *agent, const struct agent_request *request)
{
    return request->question == ASK_REBOOT && *request->target &&
           target_is_for_upgrade(agent, request->target, false);
}

static json_t *find_lack_of_backup(const struct agent *agent, const struct agent_request *request)
{
    if (!guard_migrates_without_backup(agent))
        return nullptr;
    /* The operator's switch at a halt is held only by a migration that is seen. */
    if (!request->now && serves_upgrade(agent, request) && !guard_is_node_migrating(agent))
        return nullptr;
    return json_refusal(COMMAND_REFUSED, "migrating",
                        "the new version might be migrating the data, and no backup could bring "
                        "them back: wait, or interrupt it with --force");
}

/* Returns the refusal for any upgrade that has the node, whether it has failed here or not. */
static json_t *find_upgrade(const struct agent *agent, const struct agent_request *request)
{
    if (request->question == ASK_CANCEL || serves_upgrade(agent, request))
        return nullptr;
    if (restart_takes_request(agent, request))
        return upgrade_refusal(agent, "restart");
    return upgrade_refusal(agent, *request->target ? "patch" : "turn");
}

/* Returns whether the request would take the node from an upgrade that has failed here. */
static bool leaves_failed_upgrade(const struct agent *agent, const struct agent_request *request)
{
    return request->question == ASK_PAUSE ? target_has_upgrade_failed(agent)
                                          : target_overrules(agent, request->target, true);
}

static json_t *find_halt(const struct agent *agent, const struct agent_request *request)
{
    return leaves_failed_upgrade(agent, request) ? nullptr : find_upgrade(agent, request);
}

static json_t *find_failed_halt(const struct agent *agent, const struct agent_request *request)
{
    return leaves_failed_upgrade(agent, request) ? find_upgrade(agent, request) : nullptr;
}

/* Returns whether the request's stop depends on the chain's draw, or skips that. The restart of a
 * node that gives the chain nothing does neither, and nor does a rollback within the turn. */
static bool is_left_to_draw(const struct agent *agent, const struct agent_request *request)
{
    return request->question != ASK_CANCEL && !restart_takes_request(agent, request) &&
           !serves_upgrade(agent, request);
}

/* Returns why the open draw has no turn for this work however long it waits, as with too much
 * voting power or a risk of jail. The code is NULL if one can come. */
static struct agent_reason explain_lack_of_turn(const struct agent *agent,
                                                const struct agent_request *request)
{
    const struct agent_reason nothing = {.code = nullptr};
    if (!is_left_to_draw(agent, request) || !settings_watches_only(agent->settings) ||
        !would_stop_cost_signatures(agent))
        return nothing;
    const int64_t expected_ms = agent_expected_ms(agent, request);
    const bool accepts_jail = request->no_budget && expected_ms <= OPEN_TURN_MS;
    const struct agent_reason why = permit_decide(agent, accepts_jail ? 0 : expected_ms).why;
    return why.code && why.lasts && strcmp(why.code, "window") != 0 ? why : nothing;
}

static json_t *refuse_heavy_validator(const struct agent_request *request, const char *code)
{
    struct shell_line command = SHELL_LINE("stagger", "reboot", "--now");
    char line[SHELL_TEXT_MAX];
    if (*request->snapshot)
        return json_refusal(COMMAND_REFUSED, code,
                            "this validator has a third of the voting power or more, so the chain "
                            "would halt, and might need the votes that a snapshot lacks");
    if (request->question == ASK_PAUSE)
        command = SHELL_LINE("stagger", "pause", "--force", "--reason", request->reason);
    else if (*request->target)
        command = SHELL_LINE("stagger", "reboot", "--now", "--to", request->target, "--force");
    return json_refusal(
        COMMAND_REFUSED, code,
        "this validator has a third of the voting power or more, so the chain halts whenever its "
        "node is down; `%s`%s accepts that",
        shell_write_line(&command, line), request->brings_file ? ", with your --file," : "");
}

/* On KIRA and DCL such a validator would leave the set for good, which the core refuses. */
static json_t *find_lasting_need(const struct agent *agent, const struct agent_request *request)
{
    if (!is_left_to_draw(agent, request))
        return nullptr;
    if (agent_is_follower(agent)) { /* its node can have become a validator */
        const struct agent_reason why = permit_decide(agent, 0).why;
        return refuse_for_reason(&why);
    }
    if (!settings_watches_only(agent->settings) || undoes_turn(agent, request) ||
        !stop_gate_weigh_validator(agent).has[STOP_ALWAYS_NEEDED])
        return nullptr;
    const char *code = agent_request_skips_turn(request)
                           ? coord_reason_code(REASON_LAST_MEMBER)
                           : explain_lack_of_turn(agent, request).code;
    return code ? refuse_heavy_validator(request, code) : nullptr;
}

static json_t *find_lack_of_turn(const struct agent *agent, const struct agent_request *request)
{
    const struct agent_reason why = explain_lack_of_turn(agent, request);
    return refuse_for_reason(&why);
}

static json_t *find_need_of_group(const struct agent *agent, const struct agent_request *request)
{
    enum group_demand demand = GROUP_DEMAND_RESTART;
    if (undoes_turn(agent, request))
        demand = GROUP_DEMAND_UNDO;
    else if (request->question == ASK_PAUSE)
        demand = GROUP_DEMAND_PAUSE;
    const struct agent_reason why = group_explain_need(agent, demand);
    return why.code ? json_refusal(COMMAND_REFUSED, why.code, "its group needs this node: %s",
                                   why.sentence)
                    : nullptr;
}

/* The repair of a failed upgrade cannot wait for `setup`. */
static json_t *find_unnoticed_start(const struct agent *agent, const struct agent_request *request)
{
    const char *lack = guard_explain_missing_witness(agent);
    if (request->until_boot || target_has_upgrade_failed(agent))
        return nullptr;
    if (boot_bar_forbids_pause(agent, request->stop))
        return json_refusal(COMMAND_REFUSED, "boot-starts-node",
                            "a boot would start the node during the maintenance: %s",
                            advice_describe(status_advise_on_boot_bar(agent)).text);
    const bool might_work = precheck_would_stop_working_node(agent) || agent_is_need_unknown(agent);
    if (lack && boot_bar_can_pause_wait(agent, request->stop) && might_work)
        return json_refusal(COMMAND_REFUSED, "spare-unnoticed", "%s", lack);
    return nullptr;
}

static json_t *find_maintenance(const struct agent *agent, const struct agent_request *request)
{
    if (!agent_is_in_maintenance(agent) || request->end_maintenance)
        return nullptr;
    const bool can_end = stop_gate_classify_request(agent, request).cause != STOP_FOR_RESTART_NOW;
    return json_refusal(
        COMMAND_REFUSED, coord_reason_code(REASON_BUSY),
        "the node is %s maintenance, and a restart would end that: `stagger unpause` ends it%s",
        status_deny_stop(agent) || agent->vitals.run.answers ? "in" : "stopped for",
        can_end ? ", or pass --end-maintenance" : "");
}

static json_t *refuse_failing_start(const char *finding)
{
    return *finding ? json_refusal(COMMAND_REFUSED, "cannot-start",
                                   "the node keeps running, since it could not start again: %s; "
                                   "--force stops it all the same",
                                   finding)
                    : nullptr;
}

/* For a turn, the driver's own check of the target reports this. */
static json_t *find_missing_start_command(const struct agent *agent,
                                          const struct agent_request *request)
{
    return agent->runtime && restart_takes_request(agent, request)
               ? refuse_failing_start(runtime_get_start_obstacle(agent->runtime))
               : nullptr;
}

static json_t *find_failing_start(const struct agent *agent, const struct agent_request *request)
{
    return refuse_failing_start(precheck_get_proof(agent, request));
}

static json_t *find_loss_of_data(const struct agent *agent, const struct agent_request *request)
{
    struct fault why;
    return precheck_protects_data(agent, request) && !runtime_check_keeps_data(agent->runtime, &why)
               ? json_refusal(COMMAND_REFUSED, "cannot-start", "%s", why.text)
               : nullptr;
}

json_t *stop_gate_refuse(const struct agent *agent, const struct agent_request *request,
                         enum stop_obstacle first, enum stop_obstacle last)
{
    /* The core finds the other obstacles in its blocks, and asks the same table. */
    static json_t *(*const finders[STOP_OBSTACLE_COUNT])(const struct agent *,
                                                         const struct agent_request *) = {
        [STOP_KEY_IN_DOUBT] = find_key_in_doubt,
        [STOP_MIGRATES] = find_migration,
        [STOP_NO_BACKUP] = find_lack_of_backup,
        [STOP_IN_HALT] = find_halt,
        [STOP_IN_FAILED_HALT] = find_failed_halt,
        [STOP_CHAIN_HALTED] = snapshot_find_halt,
        [STOP_OTHER_CHANGE] = snapshot_find_other_change,
        [STOP_CHAIN_UNSEEN] = snapshot_find_unseen_chain,
        [STOP_ALWAYS_NEEDED] = find_lasting_need,
        [STOP_GETS_NO_TURN] = find_lack_of_turn,
        [STOP_GROUP_NEEDS] = find_need_of_group,
        [STOP_UNNOTICED] = find_unnoticed_start,
        [STOP_IN_MAINTENANCE] = find_maintenance,
        [STOP_NO_START_COMMAND] = find_missing_start_command,
        [STOP_CANNOT_START] = find_failing_start,
        [STOP_LOSES_DATA] = find_loss_of_data};
    const struct stop_wish wish = stop_gate_classify_request(agent, request);
    json_t *refusal = nullptr;
    for (enum stop_obstacle obstacle = first; !refusal && obstacle <= last; obstacle++)
        if (finders[obstacle] && stop_judge_obstacle(wish, obstacle) == STOP_REFUSE)
            refusal = finders[obstacle](agent, request);
    return refusal;
}
