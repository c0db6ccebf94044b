/* Finds the concerns about what an upgrade will do to the whole network (concern_outlook.h). */
#include "node/status/concern_outlook.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/status/concern_keep.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/prospect.h"

#define REPORTS_MS 45000 /* in which all agents have read a new plan, and have reported on it */

/* Returns whether this host is the only one that lacks something, so that its own concern says it
 * all. That is not enough if it is less urgent than the network's. A download in progress
 * raises no concern of its own, and must not hold back the page. */
static bool is_only_own_concern(const struct prospect *prospect, enum message_level level,
                                const struct concerns *all)
{
    const uint32_t *count = prospect->tally.count;
    bool is_own = prospect->own >= OUTLOOK_UNCONFIRMED && prospect->own <= OUTLOOK_FAILED;
    if (!is_own || prospect->outlook.is_fatal || prospect->is_needed_back ||
        count[OUTLOOK_OTHER_RELEASE] > 0 ||
        count[OUTLOOK_UNCONFIRMED] + count[OUTLOOK_UNPREPARED] + count[OUTLOOK_FAILED] > 1)
        return false;
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_UNREADY)
            return all->list[i].level >= level;
    return level < MESSAGE_CRITICAL;
}

/* Its case has no validator's name, so a change of names sends nothing. It is sent again when the
 * warning becomes a page, the stop one for good, or this validator is needed. */
static void report_outlook(const struct agent *agent, const struct prospect *prospect,
                           enum message_level level, struct concerns *all)
{
    struct problem problem = prospect_make_problem(prospect);
    problem.stage = (level == MESSAGE_CRITICAL ? 2u : 0u) +
                    (prospect->outlook.is_fatal || prospect->is_needed_back ? 1u : 0u);
    struct concern *concern = concern_add(agent, all, level, problem);
    if (prospect->has_time)
        concern->due_ms = agent_now().ms + prospect->timing.left_ms;
    if (prospect->outlook.answer == OUTLOOK_NOT_KNOWN)
        concern->settle_ms = REPORTS_MS;
}

/* Asks for the confirmation between the end of the vote and the plan's enactment. It is the same
 * case as that of the scheduled plan, so it is sent once. */
static void check_passed_proposal(const struct agent *agent, const struct upgrade_report *upgrade,
                                  struct concerns *all)
{
    if (!upgrade->is_proposed || !upgrade->asks)
        return;
    struct problem problem = problem_make_about(PROBLEM_UPGRADE_UNCONFIRMED, upgrade->name);
    problem_explain(&problem, "it has passed its vote");
    problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "upgrade", "go"), "confirm it"));
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

/* Warns if this host has no fallback. Where the same failure keeps it from being ready, that
 * concern says it all. */
static void check_fallback(const struct agent *agent, const struct upgrade_report *upgrade,
                           struct concerns *all)
{
    const struct rehearsal rehearsal = report_get_rehearsal(upgrade);
    if (rehearsal_get_fallback(&rehearsal)->state != REHEARSAL_FAILED ||
        rehearsal_find_blocker(&rehearsal) == REHEARSAL_EXPORT)
        return;
    struct problem problem = problem_make_about(PROBLEM_NO_FALLBACK, upgrade->name);
    problem_explain(&problem, "%s", rehearsal_qualify_fallback(&rehearsal).text);
    problem_advise(&problem, advice_say("a fixed build of the running version provides one"));
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

/* Returns whether nothing shows yet that enough are ready. The answer vanishes when the chain has
 * reached the height, and that is over only with the block after it. */
static bool is_outlook_open(const struct agent *agent, const struct upgrade_report *upgrade,
                            const struct prospect *prospect)
{
    if (prospect->name)
        return prospect->outlook.ready < prospect->outlook.needed || prospect->outlook.is_fatal ||
               prospect->tally.awaits_rehearsal;
    return report_is_at_height(upgrade) && agent_is_ready(agent) &&
           view_head(agent_view(agent)).n <= upgrade->height;
}

/* Returns whether the agent is still finding out if this host is ready. */
static bool is_own_readiness_open(const struct upgrade_report *upgrade)
{
    const struct rehearsal rehearsal = report_get_rehearsal(upgrade);
    return report_awaits_binary(upgrade) || rehearsal_is_running(&rehearsal);
}

void concerns_check_outlook(const struct agent *agent, const struct upgrade_report *upgrade,
                            int64_t until_height_ms, struct concerns *all)
{
    struct prospect prospect = prospect_collect(agent, upgrade);
    if (!prospect.has_time)
        prospect.timing.left_ms = until_height_ms;
    enum outlook_alert alert = outlook_choose_alert(&prospect.outlook, &prospect.timing);
    enum message_level level = alert == OUTLOOK_PAGE ? MESSAGE_CRITICAL : MESSAGE_WARNING;
    concern_mark_known(all, MESSAGE_FEW_READY,
                       agent_is_ready(agent) && !prospect_is_overtaken(agent));
    if (is_own_readiness_open(upgrade))
        concern_keep_open(agent, all, PROBLEM_UPGRADE_UNREADY, upgrade->name);
    check_passed_proposal(agent, upgrade, all);
    check_fallback(agent, upgrade, all);
    if (prospect.name && (alert != OUTLOOK_QUIET || prospect.is_needed_back) &&
        !is_only_own_concern(&prospect, level, all))
        report_outlook(agent, &prospect, level, all);
    else if (is_outlook_open(agent, upgrade, &prospect))
        concern_keep_open(agent, all, PROBLEM_NETWORK_NOT_KNOWN,
                          prospect.name ? prospect.name : upgrade->name);
    prospect_free(&prospect);
}

void concerns_check_loss(const struct agent *agent, struct concerns *all)
{
    if (!agent->upgrade || !loss_is_halt_ahead(agent) || loss_find_at_stake(agent) == 0 ||
        loss_awaits_export(agent))
        return;
    json_t *loss = loss_describe_stake(agent);
    struct problem problem = problem_make_about(PROBLEM_LOSS_AHEAD, in_text(loss, "name"));
    problem_explain(&problem, "%s", in_text(loss, "text"));
    problem_advise(&problem, loss_advise(agent));
    concern_add(agent, all, MESSAGE_WARNING, problem);
    json_decref(loss);
}
