/* Raises the last alarm (alarm.h) if no other concern explains why the evidence is overdue, and
 * adds the distance to jail to the one that does. */
#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/status/concern_standing.h"
#include "node/status/status.h"
#include "node/upgrade/report.h"

#define JAIL_TEXT_MAX 100
#define FIRST_LOOK_MS 3000 /* in which a node that works shows a new agent a signature */

/* Returns whether the concern says that this node or validator does not work, or why. */
static bool explains_silence(const struct agent *agent, const struct concern *concern)
{
    switch (concern->kind) {
    case MESSAGE_NODE:
        return strcmp(concern->about, "journal") != 0;
    case MESSAGE_AWAY:
    case MESSAGE_SIGNING:
    case MESSAGE_FAILED:
    case MESSAGE_HALTED:
    case MESSAGE_DIGEST:
        return true;
    case MESSAGE_UNREADY:
    case MESSAGE_FEW_READY:
        return agent_node_or_chain_is_upgrading(agent);
    default:
        return false;
    }
}

static struct concern *find_critical_cause(const struct agent *agent, struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].level == MESSAGE_CRITICAL && explains_silence(agent, &all->list[i]))
            return &all->list[i];
    return NULL;
}

/* Writes the clause about jail with its separator, or "" if there is no such risk. */
static const char *describe_jail(const struct agent *agent, char text[JAIL_TEXT_MAX])
{
    int64_t left_ms = agent->alarm.jail_answer == JAIL_HALF_USED
                          ? jail_clock_measure_left_ms(&agent->alarm.jail_clock)
                          : status_get_time_to_jail_ms(agent);
    const char *deed = settings_watches_only(agent->settings) ? "jails" : "deactivates";
    char left[INPUT_DURATION_MAX];
    *text = '\0';
    if (left_ms == 0)
        snprintf(text, JAIL_TEXT_MAX, "; a chain that continues %s the validator by now", deed);
    else if (left_ms > 0 && left_ms < INT64_MAX)
        snprintf(text, JAIL_TEXT_MAX, "; a chain that continues %s the validator in about %s", deed,
                 concern_format_duration(left_ms, left));
    return text;
}

/* Returns the latest block that others have. In KIRA's upgrade the chain can have begun again, and
 * its heights are not compared with those of the old one. */
static uint64_t find_others_height(const struct agent *agent)
{
    struct upgrade_report upgrade;
    if (!agent->instance.suspended)
        return guard_chain_height(agent);
    report_collect(agent, &upgrade);
    uint64_t height = upgrade.others_height;
    report_release(&upgrade);
    return height;
}

/* Describes the node as the alarm's own requests show it, and what to do about it. */
static struct advice advise_on_silent_node(const struct agent *agent)
{
    const struct alarm_sight *sight = &agent->alarm.sight;
    const struct advice log = remedy_advise_log(agent->settings);
    uint64_t own = sight->block.height, head = find_others_height(agent);
    bool is_busy =
        agent_upgrade_has_node(agent) || agent->alarm.is_loading ||
        status_is_node_starting(agent) ||
        (sight->answers && own + CONCERN_BEHIND_BLOCKS < head && guard_is_node_rising(agent));
    const struct advice cause =
        is_busy ? (struct advice){.text = ""} : advise_on_no_signature(agent);
    struct advice advice = {.remedy = shell_has_command(&cause.remedy) ? cause.remedy : log.remedy};
    char state[160], peers[STATUS_PEERS_MAX];
    if (!sight->answers)
        snprintf(state, sizeof state, "does not answer%s",
                 agent->alarm.is_loading ? ", and is busy, as in a migration" : "");
    else if (head > own + 1)
        snprintf(state, sizeof state, "is at block %" PRIu64 ", and others are at %" PRIu64, own,
                 head);
    else if (guard_is_node_stalled(agent))
        snprintf(state, sizeof state,
                 "stays at block %" PRIu64
                 ", and the agent cannot tell whether it is stuck or the chain has halted",
                 own);
    else
        snprintf(state, sizeof state, "is at block %" PRIu64, own);
    text_fit(advice.text, sizeof advice.text, "its node %s%s; %s%s%s", state,
             status_describe_peers(agent, peers), cause.text, *cause.text ? "; " : "", log.text);
    return advice;
}

/* Reports that the evidence is overdue. Until the alarm rings, that is a warning which is not sent,
 * and it advises nothing: the node might only be slow to answer. */
static void report_overdue_evidence(const struct agent *agent, struct concerns *all)
{
    bool is_sentry = alarm_watches_sentry(agent), rings = alarm_pages(&agent->alarm);
    enum message_kind kind = is_sentry && rings ? MESSAGE_NODE : MESSAGE_SIGNING;
    const char *about = CONCERN_UNPROVEN;
    struct advice why = {.text = "the agent has just started, and is checking its node"};
    int64_t silent_ms = alarm_measure_evidence_ms(agent);
    char took[INPUT_DURATION_MAX], jail[JAIL_TEXT_MAX] = "";
    if (rings) {
        about = is_sentry ? "down!" : "!";
        why = advise_on_silent_node(agent);
        describe_jail(agent, jail);
    }
    if (silent_ms == ALARM_NEVER)
        silent_ms = zclock_mono() - agent->alarm.started_ms;
    concerns_make_room_for_case(all, kind, about);
    struct concern *concern = concern_add(
        all, kind, rings ? MESSAGE_CRITICAL : MESSAGE_WARNING, about, agent_now().ms - silent_ms,
        "nothing has shown for %s that %s: %s%s", concern_format_duration(silent_ms, took),
        is_sentry ? "this node is in sync" : "this validator signs", why.text, jail);
    if (concern_set_remedy(agent, concern, why.remedy) && !rings)
        concern->settle_ms = CONCERN_NEVER_SENT;
}

void concerns_check_first_evidence(const struct agent *agent, struct concerns *all)
{
    const struct agent_alarm *alarm = &agent->alarm;
    if (alarm->answer != ALARM_STARTING || alarm->started_ms == 0 || agent_is_away(agent) ||
        agent_node_or_chain_is_upgrading(agent) || concerns_is_back_in_halt(agent) ||
        (!alarm->is_silent && zclock_mono() - alarm->started_ms < FIRST_LOOK_MS))
        return;
    for (uint32_t i = 0; i < all->count; i++)
        if (explains_silence(agent, &all->list[i]))
            return;
    report_overdue_evidence(agent, all);
}

/* Reports a validator's node that is back after an outage, while the agent reads no blocks yet. No
 * other check would say that its signature is still missing. */
static void check_unproven_return(const struct agent *agent, struct concerns *all)
{
    if (agent->alarm.answer != ALARM_RETURNING || !agent->alarm.had_outage ||
        agent_is_ready(agent) || agent->instance.suspended || alarm_watches_sentry(agent) ||
        !status_node_answers(agent) || concerns_is_back_in_halt(agent))
        return;
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_NODE || all->list[i].kind == MESSAGE_AWAY)
            return;
    (void)concerns_report_awaited_signature(agent, all);
}

void concerns_check_alarm(const struct agent *agent, struct concerns *all)
{
    const struct agent_alarm *alarm = &agent->alarm;
    struct concern *cause = find_critical_cause(agent, all);
    bool rings = alarm_pages(alarm);
    char jail[JAIL_TEXT_MAX];
    if (alarm->answer == ALARM_RECENT && !alarm->is_silent && !agent_is_ready(agent))
        concern_mark_known(all, MESSAGE_SIGNING, true); /* no other check can end it then */
    if (!cause && rings)
        report_overdue_evidence(agent, all);
    else if (!cause)
        check_unproven_return(agent, all);
    if (!cause || !alarm->is_silent || (!rings && alarm_is_excuse(alarm->answer)))
        return;
    size_t used = strlen(cause->text);
    if (!strstr(cause->text, "jail"))
        snprintf(cause->text + used, sizeof cause->text - used, "%s", describe_jail(agent, jail));
    if (rings)
        cause->settle_ms = 0;
}

void concerns_add_page_before_jail(const struct agent *agent, struct concerns *all)
{
    const struct concern *found = find_critical_cause(agent, all);
    if (agent->alarm.jail_answer != JAIL_HALF_USED || !found)
        return;
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_SIGNING && all->list[i].level == MESSAGE_CRITICAL)
            return;
    concerns_repeat_for_kind(all, *found, MESSAGE_SIGNING, "!");
}
