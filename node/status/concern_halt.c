/* Reports the diagnosis of an upgrade's halt (coord/DIAGNOSIS.md) as one concern, whose level and
 * problem are those of the report, and a validator's return to the set after it. */
#include "node/status/concern_halt.h"

#include <string.h>

#include "node/driver/remedy.h"
#include "node/status/concern_keep.h"
#include "node/status/concern_outlook.h"
#include "node/status/status.h"
#include "node/upgrade/halt.h"

#define RETRY_MS 30000 /* in which a step that has failed once is tried again */
#define ASK_WHY_MS                                                                                 \
    45000 /* in which the agent reads the plan, its votes and the validator's state */
#define OWN_RETURN_MS 60000 /* in which the agents abandon a version that exits on their hosts */
#define RETURN_MS 600000 /* the others open their mempools in groups, before its unpause gets in */

static bool is_same_command(const struct shell_line *one, const struct shell_line *other)
{
    return one->size == other->size && memcmp(one->bytes, other->bytes, one->size) == 0;
}

/* Gives the halt's problem the command to type of a symptom, after its own steps and before the one
 * that only shows the log. Returns false if it has no room for that. */
static bool take_over_command(const struct agent *agent, const struct problem *symptom,
                              struct upgrade_report *upgrade)
{
    struct problem *halt = &upgrade->problem;
    const struct advice log = remedy_advise_log(agent->settings), *step = symptom->steps;
    struct problem joined = *halt;
    while (step < symptom->steps + symptom->step_count && !advice_offers_command(step))
        step++;
    if (step == symptom->steps + symptom->step_count ||
        is_same_command(&step->command, &log.command))
        return true;
    joined.step_count = 0;
    for (const struct advice *own = halt->steps; own < halt->steps + halt->step_count; own++) {
        if (is_same_command(&own->command, &step->command))
            return true;
        if (!is_same_command(&own->command, &log.command))
            joined.steps[joined.step_count++] = *own;
    }
    if (joined.step_count == PROBLEM_STEPS_MAX)
        return false;
    bool shows_log = joined.step_count < halt->step_count;
    bool has_remedy = problem_get_remedy(&joined).count > 0;
    /* A skip needs its own steps first, and a first block can be a migration. */
    bool must_wait = upgrade->diagnosis.situation == SITUATION_SKIPPED ||
                     (upgrade->facts.activity == ACTIVITY_UNSEEN && !upgrade->facts.is_frozen);
    const char *condition = must_wait ? "if it still takes no blocks after that, " : "";
    problem_advise(&joined, advice_add_condition(has_remedy ? "or else " : condition,
                                                 advice_withhold_if(must_wait, *step)));
    problem_advise(&joined, shows_log ? log : ADVICE_NONE);
    *halt = joined;
    return true;
}

/* Removes the symptoms that the halt's problem explains (C1), which keeps their commands and the
 * node's words. Missed blocks are still paged (C8). */
static void absorb_symptoms(const struct agent *agent, struct upgrade_report *upgrade,
                            struct concerns *all)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct problem *symptom = &all->list[i].problem;
        if (!concern_get_case(&all->list[i])->is_told_by_halt || symptom->stage > 0 ||
            !take_over_command(agent, symptom, upgrade))
            all->list[kept++] = all->list[i];
        else if (upgrade->problem.quoted == QUOTE_NONE)
            problem_quote(&upgrade->problem, symptom->quoted, symptom->quote);
    }
    all->count = kept;
}

/* Returns whether the node's own concern has the same cause, and its remedy. */
static bool is_told_by_node(const struct diagnosis *diagnosis, const struct concerns *all)
{
    return concern_has_node_error(all) &&
           (diagnosis->advice == ADVISE_MAKE_ROOM || diagnosis->advice == ADVISE_START_SIGNER ||
            diagnosis->advice == ADVISE_CHOOSE_SIGNING_STATE);
}

/* Returns whether the new version fails here, and enough agents can lead the network back without
 * their operators if it does on their hosts too. */
static bool might_return_by_itself(const struct upgrade_report *upgrade)
{
    const struct report_power *power = &upgrade->ladder.power;
    const enum halt_way_back way_back = upgrade->facts.way_back;
    if (upgrade->subject != REPORT_LADDER || upgrade->facts.is_return ||
        upgrade->diagnosis.situation != SITUATION_VERSION_FAILS)
        return false;
    return (way_back == RETURN_UNCALLED || way_back == RETURN_CALLED) &&
           !upgrade->ladder.awaits_consent && power->returning >= power->needed;
}

static void report_situation(const struct agent *agent, const struct upgrade_report *upgrade,
                             struct concerns *all)
{
    static const enum message_level levels[] = {[DIAGNOSIS_INFO] = MESSAGE_INFO,
                                                [DIAGNOSIS_WARNING] = MESSAGE_WARNING,
                                                [DIAGNOSIS_ERROR] = MESSAGE_ERROR,
                                                [DIAGNOSIS_CRITICAL] = MESSAGE_CRITICAL};
    const struct diagnosis *diagnosis = &upgrade->diagnosis;
    struct concern *concern = concern_add(agent, all, levels[diagnosis->level], upgrade->problem);
    if (upgrade->problem.code == PROBLEM_UPGRADE_UNREADY) { /* the page from before the halt */
        concern->level = MESSAGE_CRITICAL;
        return;
    }
    if (concern->kind == MESSAGE_HALTED)
        concern->since_ms = agent_now().ms - upgrade->facts.halted_ms;
    if (diagnosis->advice == ADVISE_MEND_STEP && upgrade->subject == REPORT_LADDER)
        concern->settle_ms = RETRY_MS;
    if (might_return_by_itself(upgrade))
        concern->settle_ms = OWN_RETURN_MS;
    bool has_failed_before =
        upgrade->facts.known >= SITUATION_LACKING && upgrade->facts.known <= SITUATION_CANNOT_VOTE;
    if (has_failed_before && diagnosis->level == DIAGNOSIS_INFO)
        concern->settle_ms = RETRY_MS; /* each new try begins well */
    if (concern->kind == MESSAGE_UNREADY && diagnosis->level == DIAGNOSIS_INFO)
        concern->settle_ms = PROBLEM_NEVER_SENT; /* it only finishes later than the others */
}

void concerns_check_halt(const struct agent *agent, struct concerns *all)
{
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    const struct diagnosis *diagnosis = &upgrade.diagnosis;
    bool has_blocks = upgrade.facts.course != COURSE_UNSEEN ||
                      (diagnosis->situation == SITUATION_NONE && agent->instance.suspended &&
                       upgrade.subject == REPORT_LADDER &&
                       vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_MOVES);
    bool names_cause = diagnosis->level == DIAGNOSIS_CRITICAL &&
                       diagnosis->situation != SITUATION_UNMANAGED &&
                       diagnosis->situation < SITUATION_WORKING;
    /* The upgrade's verdict tells of a return, unless that is overdue. */
    bool is_return = diagnosis->situation == SITUATION_RETURNING && !names_cause;
    if ((upgrade.tells_halt || agent->instance.suspended) && !has_blocks)
        all->known &= ~(1u << MESSAGE_HALTED);
    concern_mark_known(all, MESSAGE_HALTED, has_blocks);
    concern_mark_known(all, MESSAGE_FEW_READY, has_blocks);
    if (agent->instance.suspended) { /* the feed, which shows these, rests */
        concern_keep_open(agent, all, PROBLEM_UNKNOWN_KEY, "");
        concern_keep_open(agent, all, PROBLEM_NODE_ON_FORK, "");
    }
    if (upgrade.tells_halt && !is_return && !is_told_by_node(diagnosis, all)) {
        if (names_cause)
            absorb_symptoms(agent, &upgrade, all);
        report_situation(agent, &upgrade, all);
    }
    report_release(&upgrade);
}

void concerns_add_page_for_halt(const struct agent *agent, struct concerns *all)
{
    const struct concern *page = NULL;
    for (const struct concern *one = all->list; one < all->list + all->count; one++) {
        if (one->level == MESSAGE_CRITICAL && one->kind == MESSAGE_HALTED)
            return;
        if (one->level == MESSAGE_CRITICAL && concern_get_row(one)->whose == PROBLEM_OF_UPGRADE &&
            !page)
            page = one;
    }
    if (!page)
        return;
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    if (upgrade.tells_halt && upgrade.facts.course == COURSE_UNSEEN &&
        upgrade.diagnosis.level == DIAGNOSIS_CRITICAL)
        concerns_repeat_for_kind(all, *page, PROBLEM_UPGRADE_WORKING, upgrade.name);
    report_release(&upgrade);
}

void concerns_put_halt_first(const struct agent *agent, struct concerns *all)
{
    uint32_t at = 0;
    while (at < all->count && all->list[at].kind == MESSAGE_SIGNING)
        at++;
    if (at == all->count || concern_get_row(&all->list[at])->whose != PROBLEM_OF_UPGRADE ||
        all->list[at].level != MESSAGE_CRITICAL || !agent_node_or_chain_is_upgrading(agent))
        return;
    const struct concern diagnosis = all->list[at];
    memmove(&all->list[1], &all->list[0], at * sizeof diagnosis);
    all->list[0] = diagnosis;
}

json_t *concerns_name_situation(const struct agent *agent)
{
    struct upgrade_report upgrade;
    report_collect_any_plan(agent, &upgrade);
    const char *name = diagnosis_name_situation(upgrade.diagnosis.situation);
    report_release(&upgrade);
    return name ? json_string(name) : json_null();
}

/* --- a validator that the upgrade has paused for its missing YES --- */

/* Returns whether no pause of its own has taken the validator out, and no penalty is known. */
static bool might_be_paused_by_upgrade(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    const struct chain_facts *facts = agent_facts(agent);
    const struct coord_self *own = &agent->core.own;
    uint32_t self = agent->core.self;
    bool has_plan = !facts->plan_at.known || facts->current.present || facts->next.present;
    bool has_penalty = own->known && (own->status == COORD_JAILED || own->status == COORD_INACTIVE);
    return settings_chain(agent->settings)->plans_have_time && has_plan && !has_penalty &&
           !agent_is_in_maintenance(agent) &&
           (view_back_since_pause(view, self) ||
            (view_is_whole(view) && view_validator(view, self)->pause.n == 0));
}

/* Returns whether the node has the upgrade's version or is getting it, so that no one is needed. */
static bool is_return_under_way(const struct agent *agent)
{
    const struct coord_memory *memory = &agent->core.memory;
    return agent->core.own.upgraded || memory->errand == ERRAND_REBOOT ||
           !coord_between_turns(memory->state);
}

/* Returns for how long this agent has seen the validator out of the set. */
static int64_t measure_known_absence_ms(const struct agent *agent)
{
    int64_t left_ms = status_get_validator(agent, agent->core.self).since_ms.ms;
    int64_t out_ms = agent_now().ms - left_ms, watched_ms = zclock_mono() - agent->follow.ready_ms;
    return left_ms > 0 && out_ms < watched_ms ? out_ms : watched_ms;
}

/* A page about its absence stays one: a penalty is not known while the agent asks again. */
bool concerns_report_return_after_upgrade(const struct agent *agent, struct concerns *all)
{
    if (!agent_is_ready(agent) || !might_be_paused_by_upgrade(agent) || *agent->node.missed)
        return false;
    bool returns = is_return_under_way(agent);
    if (measure_known_absence_ms(agent) >=
        (returns ? RETURN_MS + agent->core.memory.expected_ms : ASK_WHY_MS))
        return false;
    const char *why = returns ? "the chain has paused it at an upgrade, and the agent returns it"
                              : "the agent is asking the chain why";
    struct concern *concern =
        concern_add(agent, all, MESSAGE_INFO, problem_make_because(PROBLEM_OUT_OF_SET, why));
    concern->settle_ms = PROBLEM_NEVER_SENT;
    concern->sequel = (struct concern_sequel){.continued_kinds = 1u << MESSAGE_AWAY,
                                              .risen_level = MESSAGE_CRITICAL,
                                              .rises_after_ms = INT64_MAX};
    return true;
}
