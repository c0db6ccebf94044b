/* Follows the other services that a scheduled plan lists (runtime/services.h). They are
 * installed with the node or, before a halt, in a separate turn, so that no two hosts are down
 * for them at once. If that turn does not come in time, the halt installs them, and nothing
 * waits. */
#include "node/base/json_value.h"
#include "node/upgrade/internal.h"

#define AGAIN_MS 60000

/* --- a turn before the halt --- */

/* Returns whether a turn that began now would not end before the halt. */
static bool is_too_late_for_turn(const struct agent *agent, const struct query_plan *plan)
{
    int64_t left_ms = chain_upgrade_time(plan).ms - upgrade_now(agent).ms;
    return left_ms < settings_ms(agent->settings, SETTING_AGENT_EXPECTED) +
                         settings_ms(agent->settings, SETTING_LIMITS_WINDOW_MARGIN);
}

static void request_turn(struct agent *agent, const struct query_plan *plan)
{
    struct fault fault;
    if (!agent->callbacks.turn(agent, REQUEST_OF_SERVICES, plan_compute_fingerprint(plan), "",
                               &fault))
        agent_say(agent, LEVEL_UNUSUAL,
                  "no turn is requested for the other parts of the plan: %.250s", fault.text);
}

/* Requests a turn for the services that are due, and cancels it if the halt is too near. */
static void schedule_services_turn(struct agent *agent, const struct query_plan *plan)
{
    struct upgrade_services *beside = &agent->upgrade->services;
    struct services *services = agent->node.services;
    const struct coord_memory *m = &agent->core.memory;
    bool wanted = m->errand == ERRAND_REBOOT && !*runtime_target(agent->runtime);
    if (is_too_late_for_turn(agent, plan))
        agent->callbacks.withdraw(agent, REQUEST_OF_SERVICES);
    if (!services_need_turn(services) || is_too_late_for_turn(agent, plan))
        return;
    if (wanted) {
        services_mark_turn_requested(services);
    } else if (m->errand == ERRAND_NONE && !*services_find_obstacle(services) &&
               zclock_mono() >= beside->again_ms) {
        beside->again_ms = zclock_mono() + AGAIN_MS;
        request_turn(agent, plan);
    }
}

/* --- the plan --- */

/* Returns whether the agent must reboot the host for the plan. It need not if the operator's own
 * command does. */
static bool needs_host_reboot(const struct agent *agent, const struct query_plan *plan)
{
    return plan->reboot_required && !(runtime_traits(agent->runtime)->runs_commands &&
                                      settings_bool(agent->settings, SETTING_COMMAND_REBOOTS_HOST));
}

bool upgrade_services_have_work(const struct agent *agent, const struct query_plan *plan)
{
    struct services_plan found;
    resource_list_managed_services(plan, &chain_facts(agent->chain)->current, agent->settings,
                                   &found);
    return found.count > 0 ||
           (needs_host_reboot(agent, plan) && services_may_reboot_host(agent->settings));
}

void upgrade_services_poll(struct agent *agent)
{
    const struct query_plan *turns = plan_find_scheduled(agent, METHOD_ROLLING);
    const struct query_plan *halt = plan_find_scheduled(agent, METHOD_HALT),
                            *plan = turns ? turns : halt;
    struct services *services = agent->node.services;
    struct services_plan found = {.name = ""};
    if (!agent->turn.started || agent->follow.blind || !agent->runtime ||
        !chain_facts(agent->chain)->plan_at.known || !runtime_traits(agent->runtime)->starts ||
        agent->instance.suspended || plan_requests_is_answer_stale(agent))
        return;
    if (plan && missed_switch_precedes(agent, plan))
        plan = halt = NULL;
    if (plan) {
        resource_list_managed_services(plan, &chain_facts(agent->chain)->current, agent->settings,
                                       &found);
        found.name = plan->name;
        if (turns)
            found.target = next_binary_get_target(agent);
        else
            found.target = agent->upgrade->halt.asks ? NULL : "";
        if (turns && !*found.target && !agent->upgrade->program.unneeded)
            found.target = NULL; /* nobody knows yet what the node is to become */
        found.boots = needs_host_reboot(agent, plan);
        found.trial = agent->core.memory.trial;
    }
    services_plan(services, plan ? &found : NULL);
    if (plan)
        services_check_installable(services);
    if (halt && found.target)
        schedule_services_turn(agent, halt);
}

/* --- status --- */

/* Returns a JSON array of the other services that a proposed plan would install. */
static json_t *list_proposed_services(const struct agent *agent, const struct query_plan *plan)
{
    struct services_plan found;
    json_t *list = json_array();
    resource_list_managed_services(plan, &chain_facts(agent->chain)->current, agent->settings,
                                   &found);
    for (uint32_t i = 0; i < found.count; i++) {
        const struct service *service = &found.list[i];
        struct fault fault = {""};
        (void)!services_check_install_method(service->way, &fault);
        json_array_append_new(list, json_pack("{s:o, s:o, s:o, s:s, s:o}", "id",
                                              json_text(service->wanted->id), "version",
                                              json_text(service->wanted->version), "way",
                                              json_text(service->way), "state", "waits", "text",
                                              json_some(fault.text)));
    }
    return list;
}

json_t *upgrade_services_json(const struct agent *agent, const struct query_plan *plan)
{
    if (plan)
        return list_proposed_services(agent, plan);
    return agent->node.services && agent->upgrade->timed ? services_json(agent->node.services)
                                                         : json_array();
}
