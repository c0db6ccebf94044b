/* Says which of the remembered concerns still stand, and whether one of them is an outage. */
#include <string.h>

#include "node/base/json_value.h"
#include "node/guard/witness.h"
#include "node/rollcall/rollcall.h"
#include "node/status/concern_memory.h"
#include "node/status/concern_standing.h"
#include "node/status/status.h"
#include "node/upgrade/situation.h"

#define RETURN_MS 60000 /* a validator that can sign again does so in that time */

bool concern_is_outage(enum problem_code case_of, enum message_level level)
{
    return problem_get_row(case_of)->is_outage && level == MESSAGE_CRITICAL;
}

enum problem_code concern_find_recent(const struct agent *agent, enum message_kind kind)
{
    const struct concern_memory *memory = agent->concerns;
    for (uint32_t i = 0; memory && i < memory->count; i++) {
        const struct known_concern *known = &memory->now[i];
        if (known->kind == kind && known->case_of != PROBLEM_NODE_EXITS &&
            known->case_of != PROBLEM_NOT_CHECKED_YET &&
            (known->returns_ms == 0 || agent_now().ms - known->returns_ms < RETURN_MS))
            return known->case_of;
    }
    return PROBLEM_NONE;
}

void concern_keep_open(const struct agent *agent, struct concerns *all, enum problem_code code,
                       const char *subject)
{
    if (concerns_find_remembered(agent, code, subject))
        all->known &= ~(1u << problem_get_row(code)->kind);
}

/* A node that is cut off from the chain votes for its own next block too, and misses all. */
bool concerns_is_back_in_halt(const struct agent *agent)
{
    return in_bool(rollcall_get(agent->rollcall), "own_vote") && status_node_answers(agent) &&
           (situation_is_chain_halted(agent, HALT_LIKELY) || guard_is_halt_proven(agent)) &&
           !agent_is_in_maintenance(agent) &&
           !settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON);
}

enum message_level concern_get_recovery_level(const struct agent *agent, enum message_kind kind)
{
    const struct concern_memory *memory = agent->concerns;
    for (uint32_t i = 0; memory && i < memory->count; i++)
        if (memory->now[i].kind == kind && memory->now[i].level > MESSAGE_INFO)
            return MESSAGE_WARNING;
    return agent->alarm.is_silent && agent->alarm.answer != ALARM_STARTING ? MESSAGE_WARNING
                                                                           : MESSAGE_INFO;
}

static const struct known_concern *find_listed_outage(const struct concern_memory *memory)
{
    for (uint32_t i = 0; memory && i < memory->count; i++) {
        const struct known_concern *known = &memory->now[i];
        if (known->is_listed && concern_is_outage(known->case_of, known->level))
            return known;
    }
    return NULL;
}

bool concerns_have_outage(const struct agent *agent)
{
    return find_listed_outage(agent->concerns) != NULL;
}

/* Returns the outage in which signatures were missing, as long as the blocks still lack them. */
static const struct known_concern *find_unsigned_outage(const struct agent *agent)
{
    const struct concern_memory *memory = agent->concerns;
    if (!agent_is_ready(agent) || !agent_in_set(agent) ||
        view_live(agent_view(agent), agent->core.self) || concerns_is_back_in_halt(agent))
        return NULL;
    for (uint32_t i = 0; memory && i < memory->count; i++)
        if (memory->now[i].kind == MESSAGE_SIGNING && memory->now[i].level == MESSAGE_CRITICAL)
            return &memory->now[i];
    return NULL;
}

bool concerns_await_signature(const struct agent *agent)
{
    return find_unsigned_outage(agent) != NULL;
}

const struct known_concern *concerns_find_standing_outage(const struct agent *agent,
                                                          const struct concerns *all)
{
    const struct known_concern *known = find_listed_outage(agent->concerns);
    bool is_back = agent->core.memory.state >= COORD_UNPAUSING && status_node_answers(agent) &&
                   !agent->alarm.is_silent;
    if (!known || (all->known >> known->kind & 1) || is_back)
        return find_unsigned_outage(agent);
    return known->is_earlier && !agent->alarm.work.is_repair ? NULL : known;
}
