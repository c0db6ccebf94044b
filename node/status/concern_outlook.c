/* Finds the concerns about what an upgrade will do to the whole network (concern_outlook.h). */
#include "node/status/concern_outlook.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/status/concern_standing.h"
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

/* The key has no validator's name, so a change of names sends nothing. It gets longer, and is sent
 * again, when the warning becomes a page, the stop one for good, or this validator is needed. */
static void report_outlook(const struct agent *agent, const struct prospect *prospect,
                           enum message_level level, struct concerns *all)
{
    char about[MESSAGE_ABOUT_MAX], text[PROSPECT_TEXT_MAX];
    snprintf(about, sizeof about, "%.100s%s%s", prospect->name,
             level == MESSAGE_CRITICAL ? "!!" : "",
             prospect->outlook.is_fatal || prospect->is_needed_back ? "!" : "");
    prospect_describe(prospect, "; `stagger upgrade status` shows which operators to call", text);
    struct concern *concern = concern_add(all, MESSAGE_FEW_READY, level, about, 0, "%s", text);
    if (!concern)
        return;
    concern_set_remedy(agent, concern, prospect_advise(prospect));
    concern_set_remedy(agent, concern, SHELL_LINE("stagger", "upgrade", "status"));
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
    const char *name = upgrade->name;
    if (upgrade->is_proposed && upgrade->asks)
        concern_set_remedy(agent,
                           concern_add(all, MESSAGE_UNREADY, MESSAGE_WARNING, name, 0,
                                       "upgrade %s has passed its vote, and needs your "
                                       "confirmation: `stagger upgrade go`",
                                       name_shorten(name).text),
                           SHELL_LINE("stagger", "upgrade", "go"));
}

/* Warns if this host has no fallback. Where the same failure keeps it from being ready, that
 * concern says it all. */
static void check_fallback(const struct upgrade_report *upgrade, struct concerns *all)
{
    const struct rehearsal rehearsal = report_get_rehearsal(upgrade);
    char about[MESSAGE_ABOUT_MAX];
    if (rehearsal_get_fallback(&rehearsal)->state != REHEARSAL_FAILED ||
        rehearsal_find_blocker(&rehearsal) == REHEARSAL_EXPORT)
        return;
    snprintf(about, sizeof about, "fallback of %.100s", upgrade->name);
    struct concern *concern =
        concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, about, 0,
                    "upgrade %s has no fallback if it fails: %s; a fixed build of the running "
                    "version provides one",
                    name_shorten(upgrade->name).text, rehearsal_qualify_fallback(&rehearsal).text);
    if (concern) {
        concern->whose = CONCERN_UPGRADE;
        concern->once = true;
    }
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
        concern_keep_open(agent, all, MESSAGE_UNREADY, upgrade->name);
    check_passed_proposal(agent, upgrade, all);
    check_fallback(upgrade, all);
    if (prospect.name && (alert != OUTLOOK_QUIET || prospect.is_needed_back) &&
        !is_only_own_concern(&prospect, level, all))
        report_outlook(agent, &prospect, level, all);
    else if (is_outlook_open(agent, upgrade, &prospect))
        concern_keep_open(agent, all, MESSAGE_FEW_READY,
                          prospect.name ? prospect.name : upgrade->name);
    prospect_free(&prospect);
}

void concerns_check_loss(const struct agent *agent, struct concerns *all)
{
    char about[MESSAGE_ABOUT_MAX];
    if (!agent->upgrade || !loss_is_halt_ahead(agent) || loss_find_at_stake(agent) == 0 ||
        loss_awaits_export(agent))
        return;
    json_t *loss = loss_describe_coming(agent);
    snprintf(about, sizeof about, "loss in %.100s", in_text(loss, "name"));
    struct concern *concern =
        concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, about, 0, "upgrade %s can lose state: %s",
                    name_shorten(in_text(loss, "name")).text, in_text(loss, "text"));
    if (concern) {
        concern->whose = CONCERN_UPGRADE;
        concern->once = true;
    }
    json_decref(loss);
}
