/* Builds the plan that returns a network from a final version to the previous one. It is voted on
 * like any other plan. Its name and files are those of the previous version's plan, from the
 * agent's history. */
#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/command/tx.h"
#include "node/upgrade/history.h"

/* Returns the history's entry for the upgrade that installed the running version, or NULL if the
 * agent has seen none. */
static const json_t *find_last_passed_upgrade(const json_t *list)
{
    for (size_t i = json_array_size(list); i-- > 0;)
        if (strcmp(in_text(json_array_get(list, i), "verdict"), "pass") == 0)
            return json_array_get(list, i);
    return NULL;
}

/* Builds the plan for --back, which returns the network to the version before its last upgrade, as
 * new JSON in the format of a plan file. Returns NULL with a fault if the agent's history has no
 * upgrade, or if neither it nor the options give the earlier version. */
json_t *tx_plan_back(const struct tx_wish *wish, const struct settings *settings,
                     struct fault *fault)
{
    json_t *list = history_read(settings_text(settings, SETTING_AGENT_DIR), fault), *plan = NULL;
    const json_t *from = find_last_passed_upgrade(list);
    json_t *before = json_object_get(from, "before");
    const char *kind = in_text(from, "kind"), *name = in_text(from, "name");
    char title[96];
    if (!list)
        return NULL;
    snprintf(title, sizeof title, "Rollback from %.60s", name);
    if (!from)
        fault_set(
            fault,
            "--back: this host's agent knows of no upgrade that has taken place; `stagger upgrade "
            "history` lists them");
    else if (!json_is_object(before) && !(wish->plan.name && wish->resource_count > 0))
        fault_set(fault,
                  "--back: no plan shows which version ran before %.60s; pass it with --name, and "
                  "its binary with --resource",
                  name);
    else
        plan = json_pack("{s:b, s:b, s:o}", "instate", strcmp(kind, "fork") != 0, "skip_handler",
                         strcmp(kind, "rolling") == 0, "title", json_text(title));
    if (plan && json_is_object(before))
        (void)json_object_update(plan, before);
    json_decref(list);
    return plan;
}
