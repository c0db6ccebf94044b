/* Chooses the steps of a take-over and of its way back, and judges the result (takeover.h). */
#include "coord/takeover.h"

#include <assert.h>

static struct takeover_step make_step(enum takeover_step_kind kind, uint32_t unit)
{
    return (struct takeover_step){kind, unit};
}

/* Returns the step that leaves the unit unable to start and able to stop, or TAKEOVER_FINISH. */
static enum takeover_step_kind choose_step_before_stop(const struct takeover_unit *unit)
{
    if (unit->is_transient)
        return TAKEOVER_FINISH;
    if (unit->bar == TAKEOVER_UNBARRED || (unit->is_active && unit->bar == TAKEOVER_WHOLLY_BARRED))
        return TAKEOVER_BAR_START;
    return unit->is_enabled && !unit->is_static ? TAKEOVER_DISABLE_UNIT : TAKEOVER_FINISH;
}

/* Whatever can be done while the node runs comes before its stop, or after the agent's start. */
static struct takeover_step choose_step_to_agent(const struct takeover_facts *facts)
{
    uint32_t active = 0, open = 0;
    for (uint32_t i = 0; i < facts->unit_count; i++)
        if (choose_step_before_stop(&facts->units[i]) != TAKEOVER_FINISH)
            return make_step(choose_step_before_stop(&facts->units[i]), i);
    while (active < facts->unit_count && !facts->units[active].is_active)
        active++;
    while (open < facts->unit_count &&
           (facts->units[open].bar == TAKEOVER_WHOLLY_BARRED || facts->units[open].is_transient))
        open++;
    bool has_rival = active < facts->unit_count || facts->runs_otherwise;
    if (!facts->is_agent_enabled)
        return make_step(TAKEOVER_ENABLE_AGENT, 0);
    if (facts->needs_reload)
        return make_step(TAKEOVER_RELOAD, 0);
    /* A running agent would start the node once the databases are free, which is before the
     * exit. */
    if (has_rival && facts->is_agent_active && !facts->runs_by_agent)
        return make_step(TAKEOVER_STOP_AGENT, 0);
    if (active < facts->unit_count)
        return make_step(TAKEOVER_STOP_UNIT, active);
    if (facts->runs_otherwise)
        return make_step(TAKEOVER_STOP_OTHER_NODE, 0);
    if (!facts->is_agent_active || facts->is_agent_outdated)
        return make_step(TAKEOVER_START_AGENT, 0);
    return open < facts->unit_count ? make_step(TAKEOVER_BAR_WHOLLY, open)
                                    : make_step(TAKEOVER_FINISH, 0);
}

/* Returns the next step that concerns the unit, once the agent is out of the way. */
static enum takeover_step_kind choose_step_of_unit(const struct takeover_facts *facts)
{
    const struct takeover_unit *unit = &facts->units[0];
    /* One that keeps retrying would start its own version the moment that the node has exited. */
    if (facts->runs_by_agent && unit->is_active && unit->bar == TAKEOVER_WHOLLY_BARRED)
        return TAKEOVER_BAR_START;
    if (facts->runs_by_agent && unit->is_active)
        return facts->needs_reload ? TAKEOVER_RELOAD : TAKEOVER_STOP_UNIT;
    if (facts->runs_by_agent)
        return TAKEOVER_STOP_AGENTS_NODE;
    if (facts->needs_link && !unit->is_active)
        return TAKEOVER_LINK_VERSION;
    if (unit->bar != TAKEOVER_UNBARRED)
        return TAKEOVER_LIFT_BAR;
    if (!unit->is_enabled && !unit->is_static)
        return TAKEOVER_ENABLE_UNIT;
    if (facts->needs_reload)
        return TAKEOVER_RELOAD;
    return unit->is_active ? TAKEOVER_FINISH : TAKEOVER_START_UNIT;
}

/* The refusals are judged before each step, since an agent can begin work until it is stopped. */
static enum takeover_step_kind choose_step_to_unit(const struct takeover_facts *facts)
{
    assert(facts->unit_count <= 1);
    bool starts = facts->unit_count == 1 && (!facts->units[0].is_active || facts->runs_by_agent);
    if (facts->has_work && (starts || facts->is_agent_active || facts->is_agent_enabled))
        return TAKEOVER_REFUSE_FOR_WORK;
    if (starts && (!facts->can_start || facts->runs_otherwise))
        return TAKEOVER_REFUSE_START;
    if (facts->is_agent_active)
        return TAKEOVER_RETIRE_AGENT;
    if (facts->is_agent_enabled)
        return TAKEOVER_DISABLE_AGENT;
    return facts->unit_count == 1 ? choose_step_of_unit(facts) : TAKEOVER_FINISH;
}

struct takeover_step takeover_choose_step(enum takeover_goal goal,
                                          const struct takeover_facts *facts)
{
    assert(facts->unit_count <= TAKEOVER_UNITS_MAX);
    return goal == TAKEOVER_TO_AGENT ? choose_step_to_agent(facts)
                                     : make_step(choose_step_to_unit(facts), 0);
}

static void foresee_bar(struct takeover_facts *facts, uint32_t unit, enum takeover_bar bar)
{
    facts->units[unit].bar = bar;
    facts->needs_reload = true;
}

void takeover_foresee_step(struct takeover_facts *facts, struct takeover_step step)
{
    struct takeover_unit *unit = &facts->units[step.unit];
    assert(!takeover_is_end(step) && step.unit < TAKEOVER_UNITS_MAX);
    switch (step.kind) {
    case TAKEOVER_BAR_START:
        foresee_bar(facts, step.unit, TAKEOVER_START_BARRED);
        break;
    case TAKEOVER_BAR_WHOLLY:
        foresee_bar(facts, step.unit, TAKEOVER_WHOLLY_BARRED);
        break;
    case TAKEOVER_LIFT_BAR:
        foresee_bar(facts, step.unit, TAKEOVER_UNBARRED);
        break;
    case TAKEOVER_ENABLE_UNIT:
    case TAKEOVER_DISABLE_UNIT:
        unit->is_enabled = step.kind == TAKEOVER_ENABLE_UNIT;
        break;
    case TAKEOVER_START_UNIT:
    case TAKEOVER_STOP_UNIT:
        unit->is_active = step.kind == TAKEOVER_START_UNIT;
        facts->runs_otherwise = unit->is_active;
        break;
    case TAKEOVER_ENABLE_AGENT:
    case TAKEOVER_DISABLE_AGENT:
        facts->is_agent_enabled = step.kind == TAKEOVER_ENABLE_AGENT;
        break;
    case TAKEOVER_START_AGENT:
    case TAKEOVER_STOP_AGENT:
    case TAKEOVER_RETIRE_AGENT:
        facts->is_agent_active = step.kind == TAKEOVER_START_AGENT;
        facts->is_agent_enabled &= step.kind != TAKEOVER_RETIRE_AGENT;
        facts->is_agent_outdated = false;
        break;
    case TAKEOVER_STOP_AGENTS_NODE:
        facts->runs_by_agent = false;
        break;
    case TAKEOVER_STOP_OTHER_NODE:
        facts->runs_otherwise = false;
        break;
    case TAKEOVER_LINK_VERSION:
        facts->needs_link = false;
        break;
    default:
        break;
    }
    /* `systemctl enable` reloads too. */
    facts->needs_reload &= step.kind != TAKEOVER_RELOAD && step.kind != TAKEOVER_ENABLE_UNIT &&
                           step.kind != TAKEOVER_ENABLE_AGENT;
}

bool takeover_begins_stop(enum takeover_goal goal, const struct takeover_facts *facts)
{
    if (goal == TAKEOVER_TO_UNIT)
        return facts->runs_by_agent && facts->unit_count == 1 &&
               !takeover_is_end(takeover_choose_step(goal, facts));
    /* An active unit is stopped even if no process of it was recognised as the node. */
    bool stops_node = facts->runs_otherwise;
    for (uint32_t i = 0; i < facts->unit_count; i++) {
        if (facts->units[i].is_active && facts->units[i].bar != TAKEOVER_UNBARRED)
            return false;
        stops_node |= facts->units[i].is_active && !facts->runs_by_agent;
    }
    return stops_node;
}

static enum takeover_outcome judge_node(const struct takeover_past *past,
                                        const struct takeover_progress *progress)
{
    if (progress->is_held_down)
        return TAKEOVER_HELD_DOWN;
    if (progress->node_exits >= TAKEOVER_EXITS_MAX)
        return TAKEOVER_NODE_EXITS;
    if (progress->down_ms >= TAKEOVER_DOWN_MS)
        return TAKEOVER_NODE_STAYS_DOWN;
    if (progress->is_in_sync && progress->has_taken_block &&
        (progress->has_signed || !past->has_signed))
        return TAKEOVER_WORKS;
    if (progress->is_in_sync && !past->had_steady_blocks &&
        progress->still_ms >= TAKEOVER_RESTING_MS)
        return TAKEOVER_RESTS;
    /* A node that loads its data gets more time, unless it was silent before too. */
    bool was_silent = past->has_run && !past->has_answered;
    if (progress->silent_ms >= (was_silent ? TAKEOVER_STUCK_MS : TAKEOVER_SILENT_MS) ||
        progress->still_ms >= TAKEOVER_STUCK_MS || progress->in_sync_ms >= TAKEOVER_STUCK_MS)
        return TAKEOVER_STUCK;
    return TAKEOVER_WAITS;
}

enum takeover_outcome takeover_judge_progress(const struct takeover_past *past,
                                              const struct takeover_progress *progress)
{
    if (progress->has_service_failed || progress->service_exits >= TAKEOVER_EXITS_MAX)
        return TAKEOVER_SERVICE_FAILS;
    enum takeover_outcome outcome =
        progress->awaits_node ? judge_node(past, progress) : TAKEOVER_WORKS;
    bool is_agent_due = progress->awaits_agent && progress->agent_answering_ms < TAKEOVER_READY_MS;
    bool is_good = outcome == TAKEOVER_WORKS || outcome == TAKEOVER_RESTS;
    if (!is_good || !is_agent_due)
        return outcome;
    return progress->agent_silent_ms < TAKEOVER_STUCK_MS ? TAKEOVER_WAITS : TAKEOVER_STUCK;
}

bool takeover_is_undone(const struct takeover_past *past, enum takeover_outcome outcome)
{
    return outcome >= TAKEOVER_SERVICE_FAILS && past->has_answered;
}
