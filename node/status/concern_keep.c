/* Lets earlier concerns continue (concern_keep.h). */
#include "node/status/concern_keep.h"

#include <string.h>

#include "node/guard/guard.h"
#include "node/guard/stopped.h"
#include "node/status/concern_memory.h"
#include "node/status/status.h"

void concern_keep_open(const struct agent *agent, struct concerns *all, enum problem_code code,
                       const char *subject)
{
    if (concerns_find_remembered(agent, code, subject))
        all->known &= ~(1u << problem_get_row(code)->kind);
}

/* --- a concern that follows an earlier one --- */

/* Returns the earlier concern whose alert this one continues, or NULL. Two cases say too little
 * about what was wrong for that. */
static const struct known_concern *find_predecessor(const struct agent *agent,
                                                    const struct concern *concern)
{
    const struct concern_memory *memory = agent->concerns;
    for (uint32_t i = 0; memory && i < memory->count; i++) {
        const struct known_concern *known = &memory->now[i];
        if ((concern->sequel.continued_kinds >> known->kind & 1) &&
            known->case_of != PROBLEM_NODE_EXITS && known->case_of != PROBLEM_NOT_CHECKED_YET)
            return known;
    }
    return concerns_find_remembered(agent, concern->case_of, concern->problem.subject);
}

/* Returns whether the concern stays in the list. */
static bool keep_sequel(const struct agent *agent, struct concern *concern)
{
    const struct concern_sequel sequel = concern->sequel;
    const struct known_concern *known = find_predecessor(agent, concern);
    concern->sequel = (struct concern_sequel){};
    if (!known)
        return !sequel.needs_predecessor;
    if (sequel.continued_kinds != 0)
        concern_set_case(concern, known->case_of, known->subject);
    const bool has_lasted = agent_now().ms - known->listed_ms >= sequel.rises_after_ms;
    if (sequel.risen_level > concern->level && (has_lasted || known->level >= sequel.risen_level)) {
        concern->level = sequel.risen_level;
        concern->settle_ms = sequel.risen_settle_ms;
        concern->problem.stage += sequel.risen_stage;
    }
    return true;
}

static bool has_sequel(const struct concern_sequel *sequel)
{
    return sequel->continued_kinds != 0 || sequel->needs_predecessor ||
           sequel->risen_level > MESSAGE_INFO;
}

void concerns_keep_sequels(const struct agent *agent, struct concerns *all)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        if (has_sequel(&all->list[i].sequel) && !keep_sequel(agent, &all->list[i]))
            continue;
        if (kept != i)
            all->list[kept] = all->list[i];
        kept++;
    }
    all->count = kept;
}

/* --- a concern whose end nothing has shown --- */

/* Lists a remembered concern again, with this reason and step, and returns it. */
static struct concern *add_remembered(const struct agent *agent, const struct known_concern *known,
                                      const char *why, struct advice step, struct concerns *all)
{
    struct problem problem =
        problem_make_about(known->code ? known->code : known->case_of, known->subject);
    problem.stage = known->stage;
    problem_explain(&problem, "%s", known->code ? "" : known->gist);
    problem_explain(&problem, "%s", why);
    if (advice_exists(&step) && agent->vitals.run.answers && vitals_is_node_stalled(&agent->vitals))
        problem_advise(&problem, advise_looking_outside(agent, ERROR_UNKNOWN));
    problem_advise(&problem, step);
    struct concern *concern = concern_add(agent, all, known->level, problem);
    concern_set_case(concern, known->case_of, known->subject);
    concern->since_ms = known->since_ms;
    concern->is_remembered = true;
    concern->settle_ms = known->kind == MESSAGE_NODE ? PROBLEM_DOWN_SETTLE_MS : 0;
    return concern_raise(all, concern);
}

/* Returns the outage in which signatures were missing, as long as the blocks still lack them. */
static const struct known_concern *find_unsigned_outage(const struct agent *agent)
{
    const struct concern_memory *memory = agent->concerns;
    if (!agent_is_ready(agent) || !agent_in_set(agent) ||
        view_live(agent_view(agent), agent->core.self) || status_is_back_in_halt(agent))
        return nullptr;
    for (uint32_t i = 0; memory && i < memory->count; i++)
        if (memory->now[i].kind == MESSAGE_SIGNING && memory->now[i].level == MESSAGE_CRITICAL)
            return &memory->now[i];
    return nullptr;
}

/* Returns an outage whose end nothing has shown, or NULL. Outside of a repair, one of the previous
 * agent is left to concerns_keep_from_before_restart(). */
static const struct known_concern *find_standing_outage(const struct agent *agent,
                                                        const struct concerns *all)
{
    const struct known_concern *known = concerns_find_listed_outage(agent->concerns);
    const bool is_back = agent->core.memory.state >= COORD_UNPAUSING && agent->vitals.run.answers &&
                         !vitals_is_node_silent(&agent->vitals);
    if (!known || (all->known >> known->kind & 1) || is_back)
        return find_unsigned_outage(agent);
    return known->is_earlier && !agent->alarm.work.is_repair ? nullptr : known;
}

/* Returns whether a node that is meant to run gives no sign of life. A further start is none, nor is
 * an answer from far behind the chain. */
static bool is_node_still_away(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool is_silent = !vitals->run.answers && !vitals_signs_without_rpc(vitals);
    return (is_silent || vitals_stands_far_behind(vitals)) && !agent_is_in_maintenance(agent);
}

/* An upgrade's step and its migration are watched by the last alarm, which takes their progress as
 * evidence. */
void concerns_keep_outage(const struct agent *agent, struct concerns *all)
{
    const struct agent_alarm *alarm = &agent->alarm;
    if (agent->instance.suspended || guard_signs_elsewhere(agent) || concerns_find_outage(all))
        return;
    const bool is_upgrading =
        alarm->answer == ALARM_MIGRATION || alarm->answer == ALARM_UPGRADE_STEP;
    const bool might_stand = !is_upgrading && (alarm->work.is_repair || is_node_still_away(agent));
    const struct known_concern *known =
        might_stand || find_unsigned_outage(agent) ? find_standing_outage(agent, all) : nullptr;
    if (known)
        (void)add_remembered(agent, known, "nothing shows yet that this is over",
                             advise_on_absence(agent), all);
}

/* Evidence of a second signer is stored, so without it the operator has ended that concern. Whether
 * a stopped node runs is looked up, which takes a moment if it still answers. */
static bool is_state_known(const struct agent *agent, const struct known_concern *known,
                           const struct concerns *all)
{
    return (all->known >> known->kind & 1) ||
           problem_is_of_case(known->case_of, PROBLEM_KEY_ELSEWHERE) ||
           (known->case_of == PROBLEM_NODE_RUNS && stopped_get_verdict(agent) != STOPPED_EXITING);
}

void concerns_keep_from_before_restart(const struct agent *agent, struct concerns *all)
{
    const struct concern_memory *memory = agent->concerns;
    for (uint32_t i = 0; i < all->count; i++)
        if (concern_get_row(&all->list[i])->whose != PROBLEM_OF_NETWORK &&
            all->list[i].level >= MESSAGE_CRITICAL)
            return;
    for (uint32_t i = 0; memory && i < memory->count && !agent->instance.suspended; i++) {
        const struct known_concern *known = &memory->now[i];
        const bool is_ours = known->kind == MESSAGE_NODE || known->kind == MESSAGE_AWAY ||
                             known->kind == MESSAGE_SIGNING;
        const bool was_critical = known->is_earlier && is_ours && known->level == MESSAGE_CRITICAL;
        if (!was_critical || is_state_known(agent, known, all) ||
            concern_has_error(all, known->kind))
            continue;
        add_remembered(agent, known,
                       "that was before the agent restarted, and it has seen no sign yet that this "
                       "is over",
                       ADVICE_NONE, all)
            ->is_earlier = true;
    }
}
