/* Takes the operator's commands about an upgrade at an agreed height, and finds what stands against
 * such a plan. */
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/base/node_options.h"
#include "node/guard/boot_bar.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/target.h"
#include "node/upgrade/versions.h"

/* --- the plan --- */

/* Returns whether the node is down, and this is the last block that it has signed or shown. */
static bool is_down_at(const struct agent *agent, uint64_t height)
{
    const char *home = place_home(agent->settings);
    uint64_t signed_to = home ? place_signed_height(home) : 0, shown = agent->node.facts.shown;
    return agent->runtime && agent->vitals.process.state != VITALS_PROCESS_UP &&
           !agent->vitals.run.answers && (signed_to > shown ? signed_to : shown) == height;
}

/* Returns whether the node has stopped at this height already, by the operator's own setting. A
 * node of SDK 0.47 ends itself with a signal there, which its driver can take for the operator's
 * stop. */
static bool has_halted_by_hand(const struct agent *agent, uint64_t height)
{
    bool has_stopped =
        agent->node.halted || (!agreed_owns_setting(agent) && is_down_at(agent, height));
    return has_stopped && halt_settings_read_height(agent->settings) == height;
}

/* Returns the refusal for a height that the chain or the node has reached, or NULL. */
static json_t *refuse_if_passed(const struct agent *agent, const struct height_plan *plan)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    uint64_t head = agent->feed ? feed_head(agent->feed).n : 0;
    if (vitals_get_height(&agent->vitals) > head)
        head = vitals_get_height(&agent->vitals);
    if (head == 0)
        head = place_signed_height(place_home(agent->settings));
    bool stands_there = (record->stage == AGREED_HALTED && record->plan.height == plan->height) ||
                        has_halted_by_hand(agent, plan->height);
    if (head < plan->height || stands_there)
        return NULL;
    return json_refusal(COMMAND_REFUSED, "past",
                        "height %" PRIu64 " has passed: the chain is at block %" PRIu64
                        "; to install a version now, leave out --height, and then run `stagger "
                        "reboot --to` with its name",
                        plan->height, head);
}

/* Returns whether the node has halted for the plan, and its switch has begun. */
static bool is_switching(const struct agent *agent)
{
    return agent->upgrade->agreed->record.stage == AGREED_HALTED &&
           (at_height_is_switching(agent) || life_owes_install(&agent->owner.life));
}

/* Returns the refusal for a plan that collides with the chain's, or with what is installed or set,
 * or NULL. */
static json_t *refuse_if_colliding(const struct agent *agent, const struct height_plan *plan)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    const struct query_plan *voted = plan_find_scheduled(agent, METHOD_AT_HEIGHT);
    char text[FAULT_MAX];
    uint64_t found = 0;
    if (voted &&
        ((uint64_t)voted->height == plan->height || strcasecmp(voted->name, plan->name) == 0))
        return json_refusal(COMMAND_REFUSED, "scheduled",
                            "the chain has scheduled upgrade %s for height %" PRId64
                            ", and halts the node for it by itself: leave out --height, or give "
                            "your upgrade a different name and height",
                            name_shorten(voted->name).text, voted->height);
    if (record->stage == AGREED_INSTALLED || (is_switching(agent) && !agreed_is_plan(record, plan)))
        return json_refusal(COMMAND_REFUSED, "busy",
                            "upgrade %s is not complete yet: see `stagger upgrade status`",
                            name_shorten(record->plan.name).text);
    if (versions_is_current(agent, plan))
        return json_refusal(COMMAND_REFUSED, "target",
                            "%s is the version that runs now: give the new one a different name",
                            name_shorten(plan->name).text);
    if (target_is_obsolete(agent, plan->name, text, sizeof text))
        return json_refusal(COMMAND_REFUSED, "past", "%s", text);
    (void)!halt_settings_read_file(place_home(agent->settings), &found, NULL);
    if (record->stage == AGREED_NONE && found != plan->height &&
        found > node_height_estimate_head(agent))
        return json_refusal(COMMAND_REFUSED, "halt-height",
                            "the node's app.toml has halt-height = %" PRIu64
                            " already: set that to 0 if it is no longer wanted",
                            found);
    return NULL;
}

/* Begins a fresh look at the node and its supervisor, unless one is in progress. Returns whether it
 * has ended. */
static bool look_at_host(struct agent *agent)
{
    struct agreed *agreed = agent->upgrade->agreed;
    if (agreed->wanted_ms == 0) {
        agreed->wanted_ms = zclock_mono();
        node_options_forget();
        keeper_forget(boot_bar_get_keeper(agent));
    }
    agreed_node_look(agent);
    return keeper_get_facts(boot_bar_get_keeper(agent))->is_known &&
           (agreed->watch.heard_ms >= agreed->wanted_ms || agent->node.step != STEP_NONE);
}

/* Saves the operator's change, acts on it, and returns the answer. */
static json_t *apply_change(struct agent *agent, const struct agreed_record *next)
{
    struct agreed *agreed = agent->upgrade->agreed;
    char text[UPGRADE_TEXT_MAX];
    struct fault fault;
    if (!agreed_record_save(agent_dir(agent), next, &fault))
        return json_refusal(COMMAND_FAILED, "store", "%s", fault.text);
    agreed->damage.text[0] = '\0';
    agreed->turn_ms = 0;
    (void)agreed_commit(agent, next);
    wake_set(agent->upgrade->at_height.soon, 0);
    agreed_poll(agent, agent_node_is_free(agent));
    agreed_report_describe(agent, text, sizeof text);
    return json_pack("{s:b, s:o}", "ok", 1, "text", json_text(text));
}

json_t *agreed_take_plan(struct agent *agent, const char *name, uint64_t height, bool stays_down,
                         bool only_checks)
{
    struct agreed *agreed = agent->upgrade->agreed;
    struct height_plan plan = {.height = height};
    snprintf(plan.name, sizeof plan.name, "%s", name);
    if (!look_at_host(agent))
        return json_refusal(COMMAND_NO_NETWORK, "asking",
                            "the agent is waiting for answers of the node and its supervisor");
    agreed->wanted_ms = 0;
    struct agreed_record next = agreed->record;
    bool is_known = agreed_is_plan(&next, &plan);
    agreed_set_plan(&next, &plan, stays_down);
    bool takes_over = agreed->record.stage == AGREED_NONE && has_halted_by_hand(agent, height);
    if (takes_over) {
        next.written = next.loaded = height;
        agreed_take_event(&next, AGREED_NODE_HALTS);
    }
    const struct agent_reason trouble = agreed_find_host_trouble(agent, &next);
    if ((takes_over || next.stage == AGREED_PLANNED) && trouble.code)
        return json_refusal(COMMAND_REFUSED, "cannot-arm", "%s", trouble.sentence);
    json_t *refusal =
        !is_known || next.stage == AGREED_MISSED ? refuse_if_passed(agent, &plan) : NULL;
    if (!refusal && !is_known)
        refusal = refuse_if_colliding(agent, &plan);
    if (refusal || only_checks)
        return refusal ? refusal : json_pack("{s:b}", "ok", 1);
    return apply_change(agent, &next);
}

json_t *agreed_confirm_halt(struct agent *agent)
{
    struct agreed_record next = agent->upgrade->agreed->record;
    agreed_take_event(&next, AGREED_NODE_HALTS);
    return apply_change(agent, &next);
}

/* --- cancelling --- */

json_t *agreed_refuse_cancel(const struct agent *agent)
{
    const struct agreed *agreed = agent->upgrade->agreed;
    if (agreed->record.stage == AGREED_NONE && !*agreed->damage.text)
        return json_refusal(COMMAND_REFUSED, "no-upgrade",
                            "this host has no plan from `stagger upgrade prepare --height`; one of "
                            "the chain is cancelled by a vote");
    if (agreed->record.stage == AGREED_INSTALLED || is_switching(agent))
        return json_refusal(COMMAND_REFUSED, "too-late",
                            "upgrade %s %s installed, and nothing returns to the old version "
                            "after its height%s",
                            name_shorten(agreed->record.plan.name).text,
                            is_switching(agent) ? "is being" : "is",
                            agent->runtime && runtime_makes_backups(agent->runtime)
                                ? "; `stagger backup list` shows the data from before"
                                : "");
    return NULL;
}

json_t *agreed_cancel(struct agent *agent)
{
    struct agreed_record next = agent->upgrade->agreed->record;
    json_t *refusal = agreed_refuse_cancel(agent);
    if (refusal)
        return refusal;
    if (next.stage != AGREED_NONE)
        agreed_cancel_plan(&next);
    return apply_change(agent, &next);
}
