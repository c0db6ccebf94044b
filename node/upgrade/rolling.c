/* Installs an upgrade for which the chain does not halt. That happens in turns (PROTOCOL.md), as
 * soon as the plan is scheduled.
 *
 *     plan --> SEEN --(upgrade.mode = auto, or `stagger upgrade go`)--> turn requested --> ASKED
 *
 * The turn is requested once for each plan. The core decides how it goes, and a version that was
 * given up is not requested again. */
#include <inttypes.h>
#include <string.h>

#include "node/upgrade/internal.h"

#define AGAIN_MS 60000

static const char *const stages[] = {
    [ROLLING_SEEN] = "seen", [ROLLING_GO] = "go", [ROLLING_ASKED] = "asked", [ROLLING_OFF] = "off"};

/* --- the state in the journal --- */

/* Appends the rolling upgrade's stage, time and name to the journal. */
static void save_rolling_state(struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    char text[JOURNAL_NOTE_MAX] = "";
    if (*rolling->name)
        snprintf(text, sizeof text, "%s %" PRId64 " %s", stages[rolling->stage], rolling->time_s,
                 rolling->name);
    if (agent->journal)
        journal_append_note(agent->journal, agent_now(), NOTE_PLAN, text);
}

void rolling_restore_state(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const char *text = agent->found.notes[NOTE_PLAN];
    char word[8];
    int size = 0;
    if (sscanf(text, "%7s %" SCNd64 " %n", word, &rolling->time_s, &size) != 2 || size == 0 ||
        strlen(text + size) >= sizeof rolling->name)
        return;
    for (enum rolling_stage stage = ROLLING_SEEN; stage <= ROLLING_OFF; stage++)
        if (strcmp(word, stages[stage]) == 0) {
            rolling->stage = stage;
            snprintf(rolling->name, sizeof rolling->name, "%s", text + size);
        }
}

/* --- the plan --- */

/* Returns whether the others have continued on the same data after a halt, while this node has the
 * old binary; it then needs only the new one, and no agreement. Also polls the node, sets
 * rolling->fallen if it keeps exiting, and carries over the operator's confirmation. */
static bool has_missed_halt(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct query_plan *plan = plan_find_latest(agent);
    rolling->fallen = false;
    if (!plan_is_past(agent, plan) || !agent->runtime || agent_is_upgrading(agent) ||
        strcmp(runtime_version(agent->runtime), plan->name) == 0)
        return false;
    const struct journal_upgrade *kept = &agent->upgrade->halt.kept;
    rolling->go |= kept->go && strcmp(kept->name, plan->name) == 0; /* said before the halt */
    sight_request(agent);
    if (node_height_shows_halt(agent, chain_upgrade_time(plan)) &&
        agent->sight.stored + 1 < view_head(agent_view(agent)).n)
        return true;
    rolling->fallen = agent_node_is_between_starts(agent) && node_height_keeps_exiting(agent) &&
                      !era_has_running_version(agent);
    return rolling->fallen;
}

/* Forgets a plan that the node has left behind: one from before the present era, whose version would
 * be a downgrade, or a halt that it only seemed to have missed. */
static void forget_passed_plan(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct query_plan *plan = plan_find_latest(agent);
    bool has_era_ended = *rolling->name && agent->owner.requests.era > (uint64_t)rolling->time_s;
    bool is_halt_passed = plan_is_past(agent, plan) && era_has_node_entered(agent) &&
                          rolling->stage != ROLLING_ASKED && strcmp(rolling->name, plan->name) == 0;
    if (has_era_ended || is_halt_passed) {
        rolling->name[0] = '\0';
        save_rolling_state(agent);
    }
}

void rolling_detect_missed_halt(struct agent *agent)
{
    forget_passed_plan(agent);
    snprintf(agent->node.missed, sizeof agent->node.missed, "%s",
             has_missed_halt(agent) ? plan_find_latest(agent)->name : "");
    upgrade_update_halted(agent);
}

bool rolling_is_overtaken(const struct agent *agent)
{
    return halt_is_active(&agent->upgrade->halt) && !*agent->node.missed;
}

/* Saves a new plan that this node installs in a turn: a rolling one, or one whose halt it has
 * missed. Forgets a pending plan that the chain has dropped before its time; one that disappears
 * later has taken effect, and stays. */
static void follow_rolling_plan(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct chain_facts *facts = chain_facts(agent->chain);
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_ROLLING);
    if (!facts->plan_at.known)
        return;
    if (!plan && agent->core.told == REASON_BY_UPGRADE &&
        plan_get_method(&facts->current) == METHOD_ROLLING)
        plan =
            &facts
                 ->current; /* it came while this validator was down, and keeps it out of the set */
    if (!plan && *agent->node.missed)
        plan = plan_find_latest(agent);
    bool same =
        plan && strcmp(rolling->name, plan->name) == 0 && rolling->time_s == plan->upgrade_time_s;
    if (plan && !rolling_is_overtaken(agent))
        next_binary_read_plan(agent, plan);
    if (plan && agent->upgrade->program.unneeded && !upgrade_services_have_work(agent, plan))
        return; /* it is all the operator's to change */
    if (plan && !same && runtime_target_is_valid(plan->name) &&
        chain_upgrade_time(plan).ms != INSTANT_NEVER.ms) {
        snprintf(rolling->name, sizeof rolling->name, "%s", plan->name);
        rolling->time_s = plan->upgrade_time_s;
        rolling->stage = *agent->node.missed && rolling->go ? ROLLING_GO : ROLLING_SEEN;
        rolling->go = false; /* it was said for this plan alone */
        agent_say(agent, *agent->node.missed ? LEVEL_UNUSUAL : LEVEL_INFO,
                  *agent->node.missed
                      ? "the others continued after the halt for upgrade %.60s without this node"
                      : "upgrade %.60s is planned, and the chain does not halt for it",
                  plan->name);
        save_rolling_state(agent);
    } else if (rolling_is_pending(agent) && !facts->next.present &&
               agent_chain_time(agent).ms < rolling->time_s * 1000) {
        agent_say(agent, LEVEL_INFO, "upgrade %.60s was cancelled", rolling->name);
        rolling->name[0] = '\0';
        save_rolling_state(agent);
    }
}

/* --- what is to be installed --- */

bool rolling_needs_binary(const struct agent *agent)
{
    return rolling_is_pending(agent) && agent->runtime && !agent->upgrade->program.unneeded &&
           (runtime_traits(agent->runtime)->keeps_tree || next_binary_is_image_built_here(agent));
}

/* Returns whether the node's unit is seen to start a different version, and no turn could change that. */
static bool lacks_installer(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    const char *version = runtime_version(agent->runtime);
    return driver->keeper == KEEPER_UNIT && !settings_given(agent->settings, driver->reinit) &&
           *version && strcmp(version, agent->upgrade->rolling.name) != 0;
}

bool rolling_is_ready(const struct agent *agent, const char **needs)
{
    const struct next_binary *program = &agent->upgrade->program;
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    const char *beside = services_find_obstacle(agent->node.services),
               *room = agent->upgrade->room.text;
    bool fetched = driver->takes_image && !program->unneeded && !rolling_needs_binary(agent);
    bool there =
        !rolling_needs_binary(agent) || ready_get_state(agent->upgrade->program.ready) == READY_OK;
    bool installs = fetched ? !*program->trouble && *program->source.url : driver->starts;
    if (driver->takes_image && rolling_is_overtaken(agent)) {
        *needs = "a later upgrade is planned: install this one's image with `stagger reboot --to`";
        return false;
    }
    if (!program->unneeded && lacks_installer(agent)) {
        *needs = "nothing installs it in a turn: set systemd.reinit, or install it by hand and "
                 "point cosmovisor/current to it";
        return false;
    }
    if (*beside)
        *needs = beside;
    else if (!there)
        *needs = ready_get_text(agent->upgrade->program.ready);
    else if (*room)
        *needs = room;
    else if (installs)
        *needs = "";
    else if (*program->trouble)
        *needs = program->trouble;
    else
        *needs = "runtime.driver is none: install it by hand, after `stagger pause`";
    return !*beside && there && !*room && installs;
}

/* --- the turn --- */

/* Returns whether the turn that was requested for the rolling upgrade is no longer pending,
 * although it has neither installed the version nor failed. The version that is installed shows
 * that if the driver knows it by the plan's name, and otherwise the request's outcome does. */
static bool was_turn_cancelled(const struct agent *agent)
{
    if (!agent->turn.started || !agent->runtime || agent->upgrade->rolling.stage != ROLLING_ASKED ||
        !agent_is_idle(agent) || agent->upgrade->program.unneeded)
        return false;
    const char *version = runtime_version(agent->runtime);
    if (*version && !runtime_traits(agent->runtime)->takes_image)
        return !agent->core.memory.failed && strcmp(version, agent->upgrade->rolling.name) != 0;
    const struct request *request = next_binary_find_request(agent);
    return request && request_can_be_repeated(request);
}

bool rolling_is_pending(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    return *rolling->name && (rolling->stage != ROLLING_ASKED || was_turn_cancelled(agent));
}

bool rolling_is_allowed(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    bool asks = rolling->stage == ROLLING_OFF || rolling->fallen;
    return (upgrade_mode(agent) == UPGRADE_AUTO && !asks) || rolling->stage == ROLLING_GO;
}

/* Requests the turn that installs the rolling upgrade's version. A refusal is logged, and the
 * request is repeated after AGAIN_MS. Call it only if the operator has requested nothing, which
 * comes first. */
static void request_upgrade_turn(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    struct fault fault;
    rolling->again_ms = zclock_mono() + AGAIN_MS;
    if (!agent->callbacks.turn(agent, REQUEST_OF_PLAN, next_binary_get_target(agent), &fault))
        agent_say(agent, LEVEL_UNUSUAL, "upgrade %.60s: no turn is requested, trying again: %.250s",
                  rolling->name, fault.text);
}

/* Returns whether a turn that installs the rolling upgrade's version is requested. */
static bool is_upgrade_turn_requested(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return (m->errand == ERRAND_REBOOT || m->later_ms > 0) &&
           strcmp(runtime_target(agent->runtime), next_binary_get_target(agent)) == 0;
}

/* Returns whether the core runs, blocks can be read, and there is a runtime for the node. */
static bool knows_chain_and_node(const struct agent *agent)
{
    return agent->turn.started && !agent->follow.blind && agent->runtime;
}

void rolling_prepare(struct agent *agent)
{
    if (!knows_chain_and_node(agent))
        return;
    follow_rolling_plan(agent);
    if (rolling_is_pending(agent) && !agent->upgrade->program.unneeded)
        space_check_poll(&agent->upgrade->room, agent->loop, agent->settings);
}

void rolling_request_if_due(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const char *needs;
    if (knows_chain_and_node(agent) && *rolling->name && was_turn_cancelled(agent)) {
        rolling->stage = ROLLING_OFF;
        save_rolling_state(agent);
    }
    if (!knows_chain_and_node(agent) || !rolling_is_pending(agent))
        return;
    if (is_upgrade_turn_requested(agent)) {
        rolling->stage = ROLLING_ASKED;
        save_rolling_state(agent);
    } else if (agent->core.memory.errand != ERRAND_NONE) {
        rolling->again_ms = 0; /* ours follows at once, even if this one fails */
    } else if (rolling_is_allowed(agent) && rolling_is_ready(agent, &needs) &&
               zclock_mono() >= rolling->again_ms)
        request_upgrade_turn(agent);
}

bool rolling_confirm(struct agent *agent, struct fault *fault)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const enum rolling_stage before = rolling->stage;
    rolling->stage = ROLLING_GO;
    save_rolling_state(agent);
    if (journal_sync(agent->journal, fault))
        return true;
    rolling->stage = before; /* nor is it to begin once the disk has room */
    save_rolling_state(agent);
    return false;
}

void rolling_withdraw_confirmation(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    rolling->go = false;
    if (rolling->stage != ROLLING_GO)
        return;
    rolling->stage = ROLLING_SEEN;
    save_rolling_state(agent);
}
