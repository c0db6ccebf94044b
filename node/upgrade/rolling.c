/* A plan for which no chain stops: what it names is installed in turns, as PROTOCOL.md has them, from when it is scheduled on.
 *
 *     plan --> SEEN --(upgrade.mode = auto, or `stagger upgrade go`)--> a turn is asked for --> ASKED
 *
 * Once for each plan: what becomes of the turn is the core's matter, and a version that was given up is not asked for again. */
#include <inttypes.h>
#include <string.h>

#include "node/upgrade/internal.h"

#define AGAIN_MS 60000

static const char *const stages[] = {
    [ROLLING_SEEN] = "seen", [ROLLING_GO] = "go", [ROLLING_ASKED] = "asked", [ROLLING_OFF] = "off"};

/* --- what is known again after a crash --- */

static void keep(struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    char text[JOURNAL_NOTE_MAX] = "";
    if (*rolling->name)
        snprintf(text, sizeof text, "%s %" PRId64 " %s", stages[rolling->stage], rolling->time_s,
                 rolling->name);
    if (agent->journal)
        journal_append_note(agent->journal, agent_now(), NOTE_PLAN, text);
}

void rolling_found(struct agent *agent)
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

static const struct query_plan *plan_latest(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    return facts->next.present ? &facts->next : &facts->current;
}

/* A plan that halts the chain, on the same data: the others have changed their programs and gone on, and our node has slept. It
 * needs its program and nobody's word. */
static bool is_missed(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct query_plan *plan = plan_latest(agent);
    rolling->fallen = false;
    if (!plan_is_past(agent, plan) || !agent->runtime || agent->node.holder != HELD_BY_TURN ||
        strcmp(runtime_version(agent->runtime), plan->name) == 0)
        return false;
    const struct journal_upgrade *kept = &agent->upgrade->halt.kept;
    rolling->go |= kept->go && strcmp(kept->name, plan->name) == 0; /* said before the halt */
    node_ask(agent);
    if (node_stands(agent, chain_upgrade_time(plan)) &&
        agent->upgrade->node.stored + 1 < view_head(agent_view(agent)).n)
        return true;
    rolling->fallen = runtime_health(agent->runtime) == RUNTIME_STARTING && node_is_fallen(agent);
    return rolling->fallen;
}

void rolling_wake(struct agent *agent)
{
    snprintf(agent->node.missed, sizeof agent->node.missed, "%s",
             is_missed(agent) ? plan_latest(agent)->name : "");
    upgrade_tell_halt(agent);
}

/* One that is no longer scheduled has come, or was called off before its time. */
static void look_plan(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct chain_facts *facts = chain_facts(agent->chain);
    const struct query_plan *plan = plan_next(agent, WAY_TURNS);
    if (!facts->plan_at.known)
        return;
    if (!plan && agent->core.told == REASON_BY_UPGRADE && plan_way(&facts->current) == WAY_TURNS)
        plan = &facts->current; /* it came while we were away, and keeps us out */
    if (!plan && *agent->node.missed)
        plan = plan_latest(agent);
    bool same =
        plan && strcmp(rolling->name, plan->name) == 0 && rolling->time_s == plan->upgrade_time_s;
    if (plan)
        next_read(agent, plan);
    if (plan && agent->upgrade->program.unneeded && !beside_has_work(agent, plan))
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
        keep(agent);
    } else if (rolling_open(agent) && !facts->next.present &&
               agent_chain_time(agent).ms < rolling->time_s * 1000) {
        agent_say(agent, LEVEL_INFO, "upgrade %.60s was cancelled", rolling->name);
        rolling->name[0] = '\0';
        keep(agent);
    }
}

/* --- what is to be installed --- */

/* An image out of its sources has the name that an upgrade gives it. */
static bool is_built(const struct agent *agent)
{
    return runtime_traits(agent->runtime)->takes_image &&
           (*agent->node.missed || agent->upgrade->program.source.form == RESOURCE_SOURCES);
}

bool rolling_looks(const struct agent *agent)
{
    return rolling_open(agent) && agent->runtime && !agent->upgrade->program.unneeded &&
           (runtime_traits(agent->runtime)->keeps_tree || is_built(agent));
}

/* Commands of the operator's are told the plan's name, and do what they do. A node that stays as it is is started again. */
const char *rolling_target(const struct agent *agent)
{
    const struct upgrade_program *program = &agent->upgrade->program;
    return program->unneeded                             ? ""
           : is_built(agent)                             ? program->image
           : runtime_traits(agent->runtime)->takes_image ? program->source.url
                                                         : agent->upgrade->rolling.name;
}

bool rolling_ready(const struct agent *agent, const char **needs)
{
    const struct upgrade_program *program = &agent->upgrade->program;
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    const char *beside = services_trouble(agent->node.services), *room = agent->upgrade->room.text;
    bool fetched = driver->takes_image && !program->unneeded && !rolling_looks(agent);
    bool there = !rolling_looks(agent) || ready_state(agent->upgrade->program.ready) == READY_THERE;
    bool installs = fetched ? !*program->trouble && *program->source.url : driver->starts;
    *needs = *beside    ? beside
             : !there   ? ready_text(agent->upgrade->program.ready)
             : *room    ? room
             : installs ? ""
             : *program->trouble
                 ? program->trouble
                 : "runtime.driver is none: install it by hand, after `stagger pause`";
    return !*beside && there && !*room && installs;
}

/* --- the turn --- */

/* The turn is wanted no more, and has neither installed the version nor failed. Not every driver can tell. */
static bool was_called_off(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    const char *version = agent->runtime ? runtime_version(agent->runtime) : "";
    bool rests = m->state == COORD_IDLE || m->state == COORD_DONE;
    return agent->turn.started && agent->upgrade->rolling.stage == ROLLING_ASKED && rests &&
           m->errand == ERRAND_NONE && m->later_ms == 0 && !m->failed && *version &&
           !runtime_traits(agent->runtime)->takes_image && !agent->upgrade->program.unneeded &&
           strcmp(version, agent->upgrade->rolling.name) != 0;
}

bool rolling_open(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    return *rolling->name && (rolling->stage != ROLLING_ASKED || was_called_off(agent));
}

bool rolling_allowed(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    bool asks = rolling->stage == ROLLING_OFF || rolling->fallen;
    return (upgrade_mode(agent) == UPGRADE_AUTO && !asks) || rolling->stage == ROLLING_GO;
}

/* What the operator has asked for comes first. What stands against it is said by whoever refuses; it is asked for again then. */
static void ask_turn(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    struct fault fault;
    rolling->again_ms = zclock_mono() + AGAIN_MS;
    if (!agent->ways.turn(agent, rolling_target(agent), &fault))
        agent_say(agent, LEVEL_UNUSUAL, "upgrade %.60s: no turn is requested, trying again: %.250s",
                  rolling->name, fault.text);
}

static bool is_asked(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return (m->errand == ERRAND_REBOOT || m->later_ms > 0) &&
           strcmp(runtime_target(agent->runtime), rolling_target(agent)) == 0;
}

static bool sees(const struct agent *agent)
{
    return agent->turn.started && !agent->follow.blind && agent->runtime;
}

void rolling_prepare(struct agent *agent)
{
    if (!sees(agent))
        return;
    look_plan(agent);
    if (rolling_open(agent) && !agent->upgrade->program.unneeded)
        room_look(&agent->upgrade->room, agent->loop, agent->settings);
}

void rolling_look(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const char *needs;
    if (sees(agent) && *rolling->name && was_called_off(agent)) {
        rolling->stage = ROLLING_OFF;
        keep(agent);
    }
    if (!sees(agent) || !rolling_open(agent))
        return;
    if (is_asked(agent)) {
        rolling->stage = ROLLING_ASKED;
        keep(agent);
    } else if (agent->core.memory.errand != ERRAND_NONE) {
        rolling->again_ms = 0; /* ours follows at once, even if this one fails */
    } else if (rolling_allowed(agent) && rolling_ready(agent, &needs) &&
               zclock_mono() >= rolling->again_ms)
        ask_turn(agent);
}

bool rolling_go(struct agent *agent, struct fault *fault)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const enum rolling_stage before = rolling->stage;
    rolling->stage = ROLLING_GO;
    keep(agent);
    if (journal_sync(agent->journal, fault))
        return true;
    rolling->stage = before; /* nor is it to begin once the disk has room */
    keep(agent);
    return false;
}

void rolling_withdraw_go(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    rolling->go = false;
    if (rolling->stage != ROLLING_GO)
        return;
    rolling->stage = ROLLING_SEEN;
    keep(agent);
}
