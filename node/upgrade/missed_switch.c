/* Finds the switch at which the node has halted while the others have continued on the same data.
 * The node says which one that is, by its log or by its last block. The chain reports only its
 * latest two plans, so an earlier one comes from the history. */
#include <string.h>

#include "node/base/field.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/vitals/writer.h"

#define HALT_BLOCKS 3 /* that can have the plan's time or a later one */

/* --- a switch that the chain no longer reports --- */

static void describe_switch(struct query_plan *plan, const char *name, int64_t time_s,
                            uint64_t proposal)
{
    *plan = (struct query_plan){
        .present = true, .upgrade_time_s = time_s, .instate = true, .proposal = proposal};
    text_fit(plan->name, sizeof plan->name, "%s", name);
}

/* Reads the history's latest switch that was due by `by_s`, and has this name unless that is NULL.
 * Returns false if there is none. */
static bool read_switch_from_history(const struct agent *agent, const char *name, int64_t by_s,
                                     struct query_plan *plan)
{
    json_t *list = history_read(agent_dir(agent), NULL);
    bool is_found = false;
    for (size_t i = json_array_size(list); i-- > 0 && !is_found;) {
        const json_t *entry = json_array_get(list, i);
        const char *text = in_text(entry, "time");
        struct time_stamp time;
        is_found = strcmp(in_text(entry, "kind"), "switch") == 0 &&
                   strcmp(in_text(entry, "verdict"), "off") != 0 &&
                   (!name || strcmp(in_text(entry, "name"), name) == 0) &&
                   field_parse_time(text, strlen(text), &time) && time.seconds <= by_s;
        if (is_found)
            describe_switch(plan, in_text(entry, "name"), time.seconds,
                            (uint64_t)in_number(entry, "proposal"));
    }
    json_decref(list);
    return is_found;
}

/* Returns whether the chain has carried out a plan on the same data after this time. */
static bool has_later_plan_passed(const struct agent *agent, int64_t time_s)
{
    const struct query_plan *current = &agent_facts(agent)->current;
    return current->present && current->instate && current->upgrade_time_s > time_s;
}

/* --- what the node says --- */

static bool has_name(const struct query_plan *plan, const char *name)
{
    return plan->present &&
           (strcmp(plan->name, name) == 0 || strcmp(plan->unescaped_name, name) == 0);
}

/* Returns the switch that the node's log asks for, if the chain has passed it; or NULL. `room` can
 * receive the plan. Of one that this agent has never seen, only the name is known. */
static const struct query_plan *find_switch_in_log(const struct agent *agent,
                                                   struct query_plan *room)
{
    const struct chain_facts *facts = agent_facts(agent);
    char name[sizeof room->name];
    if (!failure_read_switch_name(&vitals_get_failure(&agent->vitals)->line, name, sizeof name))
        return NULL;
    if (has_name(&facts->current, name) && plan_is_past(agent, &facts->current))
        return &facts->current;
    if (has_name(&facts->next, name))
        return plan_is_past(agent, &facts->next) ? &facts->next : NULL;
    if (read_switch_from_history(agent, name, INT64_MAX, room))
        return has_later_plan_passed(agent, room->upgrade_time_s) ? room : NULL;
    describe_switch(room, name, facts->current.upgrade_time_s - 1, 0);
    return has_later_plan_passed(agent, vitals_get_answer(&agent->vitals)->block.time.ms / 1000)
               ? room
               : NULL;
}

/* Returns whether the installed version has followed the chain since this switch. */
static bool has_version_passed(const struct agent *agent, const struct query_plan *plan)
{
    return agent->owner.requests.era >= (uint64_t)plan->upgrade_time_s &&
           era_has_running_version(agent);
}

static bool is_node_halted_for(const struct agent *agent, const struct query_plan *plan)
{
    return node_height_shows_halt(agent, chain_upgrade_time(plan)) &&
           vitals_get_height(&agent->vitals) + 1 < view_head(agent_view(agent)).n &&
           !has_version_passed(agent, plan);
}

/* Returns the history's switch that was due just before the last block of a node that is stuck, or
 * NULL. `room` receives the plan. */
static const struct query_plan *find_switch_at_last_block(struct agent *agent,
                                                          struct query_plan *room)
{
    int64_t last_ms = vitals_get_answer(&agent->vitals)->block.time.ms;
    int64_t near_ms = HALT_BLOCKS * (agent_pace_ms(agent) + agent_get_idle_gap_ms(agent));
    if (!vitals_is_node_stuck(&agent->vitals))
        return NULL;
    writer_ask_heights(agent);
    bool is_due = has_later_plan_passed(agent, last_ms / 1000) &&
                  read_switch_from_history(agent, NULL, last_ms / 1000, room) &&
                  last_ms - chain_upgrade_time(room).ms < near_ms + HALTED_MS;
    return is_due && is_node_halted_for(agent, room) ? room : NULL;
}

/* Returns whether the node exits at each start, with a version that has not followed the chain in
 * this era. If a further plan is scheduled, the version must be known to be from an earlier one. */
static bool keeps_exiting(const struct agent *agent)
{
    if (!agent_node_is_between_starts(agent))
        return false;
    if (plan_find_latest(agent) != plan_find_passed_switch(agent))
        return vitals_is_crashing(&agent->vitals) && !guard_is_on_trial(agent) &&
               era_is_running_version_earlier(agent);
    return node_height_keeps_exiting(agent) && !era_has_running_version(agent);
}

static bool is_installed(const struct agent *agent, const struct query_plan *plan)
{
    return strcmp(runtime_version(agent->runtime), plan->name) == 0;
}

/* Returns the switch that the node has missed, or NULL. Sets *is_guess if the node only keeps
 * exiting. */
static const struct query_plan *find_missed_switch(struct agent *agent, struct query_plan *room,
                                                   bool *is_guess)
{
    const struct query_plan *passed = plan_find_passed_switch(agent);
    const struct query_plan *due = find_switch_in_log(agent, room);
    if (!due)
        due = find_switch_at_last_block(agent, room);
    if (due)
        return is_installed(agent, due) ? NULL : due;
    if (!passed || is_installed(agent, passed))
        return NULL;
    writer_ask_heights(agent);
    if (is_node_halted_for(agent, passed))
        return passed;
    *is_guess = keeps_exiting(agent);
    return *is_guess ? passed : NULL;
}

bool missed_switch_poll(struct agent *agent, bool *is_guess)
{
    static struct query_plan room;
    struct query_plan *missed = &agent->upgrade->missed;
    struct requests *requests = &agent->owner.requests;
    *is_guess = false;
    if (!agent->runtime || !agent_is_ready(agent) || agent_node_is_upgrading(agent))
        return false;
    const struct query_plan *due = find_missed_switch(agent, &room, is_guess);
    if (!due) {
        missed->present = missed->present && !era_has_node_entered(agent);
        return false;
    }
    if (due == &room && plan_compute_fingerprint(due) != plan_compute_fingerprint(missed))
        verdict_record_missed_switch(agent, due);
    *missed = *due;
    if (requests->era < (uint64_t)missed->upgrade_time_s)
        requests_enter_era(requests, (uint64_t)missed->upgrade_time_s);
    return true;
}

bool missed_switch_precedes(const struct agent *agent, const struct query_plan *plan)
{
    return *agent->node.missed && plan->present && strcmp(plan->name, agent->node.missed) != 0;
}

void missed_switch_note_install(struct agent *agent)
{
    const struct query_plan *missed = &agent->upgrade->missed;
    if (missed->present && agent->owner.requests.era > (uint64_t)missed->upgrade_time_s)
        (void)guard_note_upgrade(agent, LIFE_LAUNCH, &(struct life_upgrade){.named = NULL}, NULL);
}
