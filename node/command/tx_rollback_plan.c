/* Builds the plan that returns a network from a final version to the previous one. It is voted on
 * like any other plan. Its name and files are those of the previous version's plan, from the
 * agent's history.
 *
 * It is installed in turns if the chain has not halted since that version, and is a fork otherwise.
 * A switch cannot lead back: the running version has the handlers of earlier plans, so it would not
 * halt, and the previous one could not read its data. */
#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/binary/resource.h"
#include "node/chain/session.h"
#include "node/command/tx.h"
#include "node/upgrade/history.h"
#include "proto/base/utc.h"

static bool has_text(const json_t *entry, const char *key, const char *text)
{
    return strcmp(in_text(entry, key), text) == 0;
}

/* --- the upgrade to undo --- */

/* Returns the chain's current plan as a new entry of the history, or NULL if it has none or does
 * not answer. */
static json_t *ask_current_plan(const char *command, const struct settings *settings)
{
    struct fault ignored; /* the transaction asks again, and reports it */
    char time[UTC_TEXT_MAX];
    struct session *session = session_open_any(command, settings, &ignored);
    bool answers = session && session_ask(session, CHAIN_STATUS | CHAIN_PLAN, NULL, &ignored);
    const struct query_plan *plan = answers ? &session_facts(session)->current : NULL;
    json_t *entry = NULL;
    if (plan && plan->present)
        entry = json_pack("{s:o, s:s, s:s}", "name", json_text(plan->name), "time",
                          utc_text_whole(plan->upgrade_time_s * 1000, time), "kind",
                          chain_upgrade_kind(plan));
    session_close(&session);
    return entry;
}

static bool is_same_plan(const json_t *entry, const json_t *plan)
{
    return plan && has_text(entry, "name", in_text(plan, "name")) &&
           has_text(entry, "time", in_text(plan, "time"));
}

/* Removes all entries after the upgrade that has installed the running version, and all if there is
 * none. The chain's `current` plan is that upgrade even if this agent has missed it, unless it has
 * failed, or is a rolling one that this node has not installed. */
static void cut_after_running_version(json_t *list, json_t *current)
{
    bool is_known = !current;
    for (size_t i = json_array_size(list); i-- > 0; (void)json_array_remove(list, i)) {
        const json_t *entry = json_array_get(list, i);
        bool is_current = is_same_plan(entry, current);
        bool has_halted = is_current && !has_text(entry, "kind", "rolling");
        is_known |= is_current || (history_is_agreed(entry) && has_text(entry, "verdict", "pass"));
        if (has_text(entry, "verdict", "pass") ||
            (has_halted && !has_text(entry, "verdict", "fail")))
            break;
    }
    if (!is_known && json_array_size(list) > 0)
        (void)json_array_append(list, current);
}

/* --- the previous version --- */

/* Returns whether the plan's resources are only other services, and not the node's binary. */
static bool lists_only_services(const json_t *plan, const struct settings *settings)
{
    const json_t *resources = json_object_get(plan, "resources"), *resource;
    size_t i;
    json_array_foreach(resources, i, resource)
    {
        enum resource_use use = resource_use(settings, in_text(resource, "id"));
        if (use == RESOURCE_PROGRAM || use == RESOURCE_UNKNOWN)
            return false;
    }
    return json_array_size(resources) > 0;
}

struct previous_version {
    json_t *plan;        /* its name and resources; not an object if no plan has installed it */
    const json_t *entry; /* of that plan, or NULL */
};

/* Finds the version that the list's last upgrade has replaced. An entry has the plan by which the
 * chain ran before it, so this passes over plans that have installed no binary here. */
static struct previous_version find_previous_version(const json_t *list,
                                                     const struct settings *settings)
{
    size_t i = json_array_size(list) - 1;
    json_t *plan = json_object_get(json_array_get(list, i), "before");
    while (json_is_object(plan) && i-- > 0) {
        const json_t *entry = json_array_get(list, i);
        bool has_passed = has_text(entry, "verdict", "pass");
        if (history_is_agreed(entry) && has_passed)
            return (struct previous_version){NULL, NULL};
        if (!has_text(entry, "name", in_text(plan, "name")))
            continue;
        if (has_text(entry, "kind", "rolling") ? has_passed && !lists_only_services(plan, settings)
                                               : !has_text(entry, "verdict", "fail"))
            return (struct previous_version){plan, entry};
        plan = json_object_get(entry, "before");
    }
    return (struct previous_version){plan, NULL};
}

/* --- the plan --- */

/* Returns whether the list's last upgrade has itself returned to an earlier version. */
static bool ends_with_rollback(const json_t *list)
{
    size_t last = json_array_size(list) - 1;
    for (size_t i = 0; i < last; i++)
        if (has_text(json_array_get(list, i), "verdict", "pass") &&
            has_text(json_array_get(list, i), "name", in_text(json_array_get(list, last), "name")))
            return true;
    return false;
}

/* Prints what the operator might not expect of the previous version. */
static void note_surprises(const struct tx_wish *wish, const json_t *list,
                           const struct previous_version *previous)
{
    const char *name = in_text(previous->plan, "name"), *fix = in_text(previous->entry, "fix");
    if (!wish->plan.name && ends_with_rollback(list))
        stderr_say(wish->command,
                   "note: the latest upgrade was a rollback, so this returns to %s; for an "
                   "earlier version, pass --name and --resource",
                   name_shorten(name).text);
    if (wish->resource_count == 0 && *fix)
        stderr_say(wish->command,
                   "note: the plan of %s names a binary that had to be replaced by %.60s; pass "
                   "that one with --resource, for the hosts that no longer have it",
                   name_shorten(name).text, fix);
}

/* Builds the plan that undoes the list's last upgrade. Returns NULL with a fault if it cannot
 * work. */
static json_t *build_plan(const struct tx_wish *wish, const struct settings *settings,
                          const json_t *list, struct fault *fault)
{
    const json_t *undone = json_array_get(list, json_array_size(list) - 1);
    const struct previous_version previous = find_previous_version(list, settings);
    const char *name = in_text(undone, "name");
    struct height_plan since;
    char title[96];
    bool rolls =
        has_text(undone, "kind", "rolling") &&
        !(wish->plan.name && history_is_version_obsolete(settings_text(settings, SETTING_AGENT_DIR),
                                                         wish->plan.name, &since));
    if (!json_is_object(previous.plan) && !(wish->plan.name && wish->resource_count > 0)) {
        fault_set(fault,
                  "--back: no plan shows which version ran before %s; pass it with --name, and "
                  "its binary with --resource",
                  name_shorten(name).text);
        return NULL;
    }
    if (!rolls && wish->plan.instate) {
        fault_set(fault, "--back: the previous version cannot continue on the data from after a "
                         "halt; leave out --instate, to propose a fork");
        return NULL;
    }
    note_surprises(wish, list, &previous);
    snprintf(title, sizeof title, "Rollback from %s", name_shorten(name).text);
    json_t *plan = json_pack("{s:b, s:b, s:o}", "instate", rolls, "skip_handler", rolls, "title",
                             json_text(title));
    (void)json_object_update(plan, previous.plan);
    return plan;
}

json_t *tx_plan_back(const struct tx_wish *wish, const struct settings *settings,
                     struct fault *fault)
{
    json_t *list = history_read(settings_text(settings, SETTING_AGENT_DIR), fault), *plan = NULL;
    if (!list)
        return NULL;
    json_t *current = ask_current_plan(wish->command, settings);
    cut_after_running_version(list, current);
    if (json_array_size(list) > 0)
        plan = build_plan(wish, settings, list, fault);
    else
        fault_set(
            fault,
            "--back: this host's agent knows of no upgrade that has taken place; `stagger upgrade "
            "history` lists them");
    json_decref(current);
    json_decref(list);
    return plan;
}
