/* Remembers which plan `stagger upgrade go` has confirmed. Governance can replace a plan by one
 * with the same name and time and a different binary, which all agents take for the same
 * upgrade. The operator has not accepted that binary, so the confirmation ends. */
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/base/record_file.h"
#include "node/upgrade/internal.h"
#include "proto/base/encoding.h"

#define DIGITS (2 * HASH_SIZE)
#define TEXT_MAX (DIGITS + sizeof((struct query_plan *)NULL)->name)

/* Writes the SHA-256 of the plan's resources in hex, followed by the plan's name. */
static void format_confirmed_plan(const struct query_plan *plan, char text[TEXT_MAX])
{
    uint8_t hash[HASH_SIZE];
    plan_hash_resources(plan, hash);
    hex_encode(hash, HASH_SIZE, text);
    snprintf(text + DIGITS, TEXT_MAX - DIGITS, "%s", plan->name);
}

/* Returns the scheduled plan, or else the current one. Returns NULL if there is none, or the chain
 * has not reported its plans. */
static const struct query_plan *find_latest_plan(const struct agent *agent)
{
    const struct query_plan *plan = plan_find_latest(agent);
    return agent_facts(agent)->plan_at.known && plan->present ? plan : NULL;
}

bool confirmed_save_plan(const struct agent *agent, struct fault *fault)
{
    const struct query_plan *plan = find_latest_plan(agent);
    char text[TEXT_MAX];
    if (!plan || upgrade_mode(agent) != UPGRADE_ASK)
        return true;
    format_confirmed_plan(plan, text);
    return record_save_part(agent_dir(agent), RECORD_CONFIRMED, json_text(text), fault);
}

/* Returns whether the confirmed plan has the same name as `plan`, but different resources. */
static bool is_plan_replaced(const struct agent *agent, const struct query_plan *plan)
{
    char now[TEXT_MAX], then[TEXT_MAX] = "";
    record_load_text(agent_dir(agent), RECORD_CONFIRMED, then, sizeof then);
    if (strcmp(then + DIGITS, plan->name) != 0)
        return false;
    format_confirmed_plan(plan, now);
    return strcmp(now, then) != 0;
}

void confirmed_check_plan(struct agent *agent)
{
    /* The record stays, so this is repeated if the agent dies before its journal has the change. */
    struct upgrade *upgrade = agent->upgrade;
    struct halt *halt = &upgrade->halt;
    const struct query_plan *plan = find_latest_plan(agent);
    bool halts = halt->kept.go && halt->kept.memory.state <= LADDER_HALTED;
    bool rolls = *upgrade->rolling.name && upgrade->rolling.stage == ROLLING_GO;
    if (!(halts || rolls) || !plan || upgrade_mode(agent) != UPGRADE_ASK ||
        !is_plan_replaced(agent, plan))
        return;
    if (halts) {
        halt->kept.go = false;
        halt->asks = halt->policy.asks = true;
        journal_append_upgrade(agent->journal, &halt->kept);
    }
    rolling_withdraw_confirmation(agent);
    agent_say(agent, LEVEL_UNUSUAL,
              "upgrade %s was replaced by a plan with other resources, and needs your "
              "confirmation again: `stagger upgrade go`",
              name_shorten(plan->name).text);
}
