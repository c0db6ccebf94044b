/* Ends the requests of a plan that the chain has cancelled or changed (`plan-owns-request`).
 * coord/request.h has the rule. This file finds the plans that stand, and gives the turn back. */
#include <string.h>

#include "node/upgrade/internal.h"

#define LAG_BLOCKS 10 /* by which a healthy node can be behind the journal's latest block */

/* --- the plans that stand --- */

bool plan_requests_is_answer_stale(const struct agent *agent)
{
    int64_t height = agent_facts(agent)->plan_at.height, known = agent->upgrade->standing.height;
    int64_t journaled = (int64_t)agent->found.head.n - LAG_BLOCKS;
    if (known < journaled)
        known = journaled;
    if (agent_is_ready(agent) && known > (int64_t)view_head(agent_view(agent)).n)
        known = (int64_t)view_head(agent_view(agent)).n;
    return height > 0 && height < known;
}

static void update_standing_plans(struct agent *agent)
{
    struct standing_plans *standing = &agent->upgrade->standing;
    const struct chain_facts *facts = agent_facts(agent);
    standing->plans.missed = plan_compute_fingerprint(&agent->upgrade->missed);
    if (!facts->plan_at.known || plan_requests_is_answer_stale(agent))
        return;
    standing->is_known = true;
    standing->height = facts->plan_at.height;
    standing->plans.scheduled = plan_compute_fingerprint(&facts->next);
    standing->plans.current = plan_compute_fingerprint(&facts->current);
}

/* --- ending a request --- */

/* Returns whether the turn's requests can end now. An installation that has begun is finished or
 * rolled back like any other. While a maintenance pauses, `cancel` would end that in their
 * place. */
static bool can_end_requests(const struct coord_memory *m)
{
    bool is_pausing = m->state == COORD_PAUSING || m->state == COORD_PAUSED;
    return m->step != STEP_REINIT && !(is_pausing && m->errand != ERRAND_REBOOT);
}

/* Cancels the queued restart, or starts a node that the turn is stopping for it. */
static void cancel_turn(struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    struct coord_event cancel = {.kind = EVENT_OPERATOR};
    bool is_queued = m->errand == ERRAND_REBOOT ? m->state != COORD_OFFLINE || m->step == STEP_STOP
                                                : m->later_ms > 0;
    cancel.operator.command = COMMAND_CANCEL;
    if (is_queued)
        agent_event(agent, &cancel);
}

/* Ends the requests whose plan does not stand. The turn loses its version first, so that it only
 * restarts the node if the agent dies before it is cancelled. */
static void end_withdrawn_requests(struct agent *agent)
{
    const struct standing_plans *standing = &agent->upgrade->standing;
    struct requests *requests = &agent->owner.requests;
    const struct request *withdrawn = requests_find_withdrawn(requests, &standing->plans);
    if (!withdrawn || !can_end_requests(&agent->core.memory))
        return;
    if (!requests_keep_version(requests, &standing->plans) &&
        !runtime_aim(agent->runtime, "", NULL))
        return;
    if (withdrawn->owner == REQUEST_OF_SERVICES)
        services_forget_turn_request(agent->node.services);
    else
        rolling_repeat_request(agent, withdrawn->plan);
    agent_say(agent, LEVEL_UNUSUAL, "the plan's request to install %.80s has ended: %s",
              *withdrawn->version ? withdrawn->version : "its other parts",
              standing->is_known ? "the chain has cancelled or changed that plan"
                                 : "no node reports whether that plan still stands");
    if (requests_end_withdrawn(requests, &standing->plans))
        cancel_turn(agent);
    agent_save_record(agent);
}

void plan_requests_put_off(struct agent *agent)
{
    struct requests *requests = &agent->owner.requests;
    const uint64_t plan = rolling_compute_fingerprint(&agent->upgrade->rolling);
    struct request_plans others = agent->upgrade->standing.plans;
    others.scheduled = others.scheduled == plan ? 0 : others.scheduled;
    others.current = others.current == plan ? 0 : others.current;
    const struct request *own = requests_find_withdrawn(requests, &others);
    if (!own || own->plan != plan || !can_end_requests(&agent->core.memory) ||
        (!requests_keep_version(requests, &others) && !runtime_aim(agent->runtime, "", NULL)))
        return;
    rolling_repeat_request(agent, plan);
    if (requests_end_withdrawn(requests, &others))
        cancel_turn(agent);
    agent_save_record(agent);
}

/* Makes the turn a plain restart if the operator has asked for the rolling upgrade's version, and
 * its folder still has the download for a plan that was withdrawn. */
static void keep_out_withdrawn_binary(struct agent *agent)
{
    const char *target = runtime_target(agent->runtime);
    struct fault fault;
    if (agent->core.memory.errand != ERRAND_REBOOT || !rolling_has_withdrawn_binary(agent) ||
        strcmp(target, agent->upgrade->rolling.name) != 0 ||
        requests_is_forced(&agent->owner.requests, target))
        return;
    agent_say(agent, LEVEL_UNUSUAL,
              "%.80s is not installed: its binary was downloaded for a different plan of this name",
              target);
    if (!runtime_aim(agent->runtime, "", &fault))
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
}

void plan_requests_poll(struct agent *agent)
{
    update_standing_plans(agent);
    if (!agent->turn.started || !agent->runtime || !agent->upgrade->standing.is_known)
        return;
    rolling_check_plan(agent);
    end_withdrawn_requests(agent);
}

void plan_requests_check_before_install(struct agent *agent)
{
    plan_requests_poll(agent);
    end_withdrawn_requests(agent);
    keep_out_withdrawn_binary(agent);
}
