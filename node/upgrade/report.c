/* Computes the status of the present upgrade, of whichever kind. Other modules only display it. */
#include <string.h>

#include "node/base/exit_status.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/feed/turns.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/hindrance.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/readiness.h"
#include "node/binary/plan_info.h"
#include "node/binary/unchanged.h"

json_t *report_refuse_turn(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool held = agent->instance.suspended, together = upgrade->halt.begun;
    bool over = together && upgrade->halt.core.memory.state == LADDER_PROVEN;
    bool ours =
        agent->follow.halted && !agent->node.halted && (together || upgrade->at_height.manages);
    char text[UPGRADE_TEXT_MAX] = "an upgrade is using this node";
    if (!held && !ours)
        return NULL;
    if (!held && together && halt_is_ready(&upgrade->halt))
        snprintf(text, sizeof text, "upgrade %s needs your confirmation: `stagger upgrade go`",
                 name_shorten(upgrade->halt.kept.name).text);
    else if (halt_is_active(&upgrade->halt))
        halt_describe(&upgrade->halt, text, sizeof text);
    else if (agent_is_in_maintenance(agent))
        snprintf(text, sizeof text,
                 "an upgrade waits for the maintenance: `stagger unpause` ends that");
    else
        (void)!at_height_describe(agent, text, sizeof text);
    const char *advice = "";
    if (!over && !strchr(text, '`'))
        advice = held ? "; `stagger upgrade retry` starts the node again"
                      : "; `stagger upgrade status` shows who is missing";
    return json_refusal(held ? COMMAND_NO_NETWORK : COMMAND_REFUSED, held ? "not-ready" : "halted",
                        "no turn starts before this is over: %.600s%s", text, advice);
}

/* --- as JSON --- */

/* Describes the pending rolling upgrade as JSON: its time, its binary, and what it still needs. */
static json_t *build_rolling_json(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    char text[UPGRADE_TEXT_MAX], when[TURNS_TIME_MAX];
    const char *needs;
    bool ready = rolling_is_ready(agent, &needs), asks = !rolling_is_allowed(agent);
    const char *state = "not ready: ";

    if (ready)
        state =
            asks ? "ready, and needs your confirmation: `stagger upgrade go`" : "turn requested";
    const char *due = "is installed in this node's next turn, and takes effect at";
    if (*agent->node.missed) /* the time of a plan that the agent has never seen is not known */
        due = agent->upgrade->missed.proposal ? "halted the chain at" : "halted the chain before";
    turns_time((struct instant){rolling->time_s * 1000}, when);
    snprintf(text, sizeof text, "upgrade %s %s %s%s: %s%s", name_shorten(rolling->name).text, due,
             when, *agent->node.missed ? ", and the others have continued without this node" : "",
             state, needs);
    const char *turn = ready && !asks ? "requested" : "waits";
    if (*agent->node.missed)
        turn = "missed";
    enum ready_state binary = READY_NOTHING;
    if (services_are_pulling_images(agent->node.services))
        binary = READY_FETCHING;
    else if (rolling_needs_binary(agent))
        binary = ready_get_state(agent->upgrade->program.ready);
    return report_merge_json(
        report_build_common_json(rolling->name, json_null(), binary, false, text),
        json_pack("{s:s, s:s, s:s, s:I, s:b, s:o}", "kind", "rolling", "turn", turn, "time", when,
                  "left_ms", (json_int_t)(rolling->time_s * 1000 - agent_now().ms), "asks", asks,
                  "needs", json_some(needs)));
}

struct turn_state {
    const char *code, *phrase;
};

/* Returns whether the rolling upgrade's turn is pending, has failed or is done. */
static struct turn_state find_turn_state(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    const struct request *request = next_binary_find_request(agent);
    if (m->errand == ERRAND_REBOOT || m->state == COORD_OFFLINE)
        return (struct turn_state){"requested", "its turn is requested, or in progress"};
    if (request ? request->stage == REQUEST_FAILED : m->failed)
        return (struct turn_state){"failed", "its turn failed: `stagger explain` shows why, "
                                             "and `stagger reboot --to` requests the next one"};
    return (struct turn_state){"done", "it was installed here in its turn"};
}

/* Describes a rolling upgrade with nothing left to request: its turn is requested or over, or
 * the operator installs all of it. Returns NULL if there is none. */
static json_t *build_settled_json(const struct agent *agent)
{
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_ROLLING);
    char text[UPGRADE_TEXT_MAX], when[TURNS_TIME_MAX];
    if (!plan || upgrade_mode(agent) == UPGRADE_OFF)
        return NULL;
    turns_time(chain_upgrade_time(plan), when);
    bool has_no_turn = agent->upgrade->program.unneeded && !upgrade_services_have_work(agent, plan);
    if (has_no_turn)
        snprintf(text, sizeof text,
                 "upgrade %s has only %.200s, for %s: the node does not change, and you install "
                 "the rest; or set upgrade.resources, so that the agent does it",
                 name_shorten(plan->name).text, agent->upgrade->program.services, when);
    else if (strcmp(agent->upgrade->rolling.name, plan->name) == 0)
        snprintf(text, sizeof text, "upgrade %s of %s: %s", name_shorten(plan->name).text, when,
                 find_turn_state(agent).phrase);
    else
        return NULL;
    return report_merge_json(
        report_build_common_json(plan->name, json_null(),
                                 ready_get_state(agent->upgrade->program.ready), false, text),
        json_pack("{s:s, s:s, s:s, s:n, s:o}", "kind", "rolling", "turn",
                  has_no_turn ? "none" : find_turn_state(agent).code, "time", when, "needs",
                  "services", json_some(agent->upgrade->program.services)));
}

/* Describes a plan that is being voted on, while a better one can still be proposed. Returns
 * NULL if there is none. */
static json_t *build_proposed_json(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct query_plan *plan = NULL;
    struct resource program;
    struct fault fault = {""};
    char text[UPGRADE_TEXT_MAX], when[TURNS_TIME_MAX];
    for (uint32_t i = 0; i < facts->ballot_count && !plan; i++)
        if (!facts->ballots[i].scheduled && facts->ballots[i].plan.upgrade_time_s > 0)
            plan = &facts->ballots[i].plan;
    if (!plan || !runtime_driver(agent->settings)->starts)
        return NULL;
    const struct next_binary *next = &agent->upgrade->program;
    bool is_there = next->has_tree && ready_is_binary_installed(&next->tree, plan->name);
    bool has_source = resource_find_binary(plan, agent->settings, &program, &fault);
    char binary[UPGRADE_TEXT_MAX] = "its binary is in place";
    if (!is_there)
        text_fit(binary, sizeof binary, "%s%.400s",
                 has_source ? "its binary will be downloaded from " : "",
                 has_source ? plan_info_redact_url(program.url).text : fault.text);
    bool asks = plan->vote_over && upgrade_mode(agent) == UPGRADE_ASK &&
                !plan_leaves_node_unchanged(agent, plan) &&
                !confirmed_has_proposal(&agent->upgrade->notes, plan);
    json_t *beside = upgrade_services_json(agent, plan);
    turns_time(chain_upgrade_time(plan), when);
    snprintf(text, sizeof text, "upgrade %s %s, for %s: %.440s", name_shorten(plan->name).text,
             plan->vote_over ? "has passed its vote" : "is being voted on", when, binary);
    return report_merge_json(
        report_build_common_json(plan->name, json_null(), READY_NOTHING, false, text),
        json_pack("{s:s, s:b, s:s, s:o, s:o}", "kind", "proposed", "asks", asks, "time", when,
                  "needs", is_there || has_source ? json_null() : json_text(fault.text), "beside",
                  beside));
}

/* Describes as JSON the first of these that exists: an upgrade with a halt, a rolling one, a
 * proposed one, a mempool that is still closed after one, or an upgrade at a height. Otherwise
 * returns JSON null. */
static json_t *build_upgrade_json(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    const struct height_plan *plan = &upgrade->at_height.plan;
    char text[UPGRADE_TEXT_MAX];
    const char *program;
    json_t *halt = halt_json(&upgrade->halt);
    if (halt)
        return halt;
    if (rolling_is_pending(agent) && agent->runtime)
        return build_rolling_json(agent);
    json_t *proposed = build_settled_json(agent);
    if (!proposed)
        proposed = build_proposed_json(agent);
    if (proposed)
        return proposed;
    if (reopen_describe_mempool(&agent->upgrade->halt, text, sizeof text))
        return report_build_common_json(runtime_version(agent->runtime), json_null(), READY_OK,
                                        false, text);
    if (!at_height_describe(agent, text, sizeof text))
        return json_null();
    enum ready_state state = at_height_get_readiness(agent, &program);
    json_t *object = report_build_common_json(plan->name, json_number(plan->height), state,
                                              at_height_has_halted(agent), text);
    if (state == READY_NOTHING && versions_are_unseen(agent))
        json_set(object, "needs", json_null()); /* as far as the agent can tell */
    if (agent->upgrade->at_height.early)
        json_set(object, "needs", json_text(text));
    json_set(object, "risks_jail", json_boolean(at_height_risks_jail(agent)));
    return object;
}

/* Returns whether the upgrade's binary is missing or unfit, or has failed its trial. */
static bool lacks_binary(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    enum ready_state state = ready_get_state(upgrade->program.ready);
    if (upgrade->at_height.plan.height > 0)
        return at_height_lacks_version(agent);
    return state == READY_ABSENT || state == READY_UNFIT ||
           (halt_is_planned(&upgrade->halt) && !agent->follow.halted &&
            rehearse_find_blocker(&upgrade->halt) == REHEARSAL_NEW_VERSION);
}

/* Returns whether the binary that is in place is a download that has matched its checksum. */
static bool is_binary_checked(const struct agent *agent, const json_t *object)
{
    const struct next_binary *program = &agent->upgrade->program;
    return in_bool(object, "verified") && ready_get_digest(program->ready) &&
           !fetch_is_from_operator(&program->tree, in_text(object, "name")) &&
           ready_get_change(program->ready) == FETCH_AS_PREPARED;
}

/* Adds a warning to the description of an upgrade that is still to come, if its version is the one
 * that runs. */
static void warn_if_unchanged(const struct agent *agent, json_t *object)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool is_ahead = !in_bool(object, "stands") && !life_awaits_upgrade(&agent->owner.life);
    if (!is_ahead || upgrade->program.unneeded ||
        !unchanged_has_match(upgrade->program.unchanged) ||
        strcmp(in_text(object, "program"), "ready") != 0)
        return;
    json_set(object, "warning", json_string(UNCHANGED_WARNING));
    json_set(object, "text", json_sprintf("%s; but " UNCHANGED_WARNING, in_text(object, "text")));
}

json_t *upgrade_json(const struct agent *agent)
{
    char doubt[CHAIN_DOUBT_MAX] = "";
    json_t *object = agreed_report_json(agent, build_upgrade_json(agent));
    if (json_is_object(object) && agent->chain)
        (void)json_object_set_new(object, "doubt", json_some(chain_doubt(agent->chain, doubt)));
    if (json_is_object(object))
        json_set(object, "lacks_binary", json_boolean(lacks_binary(agent)));
    if (json_is_object(object) && !json_object_get(object, "beside"))
        (void)json_object_set_new(object, "beside", upgrade_services_json(agent, NULL));
    if (json_object_get(object, "verified"))
        json_set(object, "checked", json_boolean(is_binary_checked(agent, object)));
    warn_if_unchanged(agent, object);
    name_check_add_to_report(agent, object);
    hindrance_add_to_report(agent, object);
    readiness_add_sums(agent, object);
    return object;
}
