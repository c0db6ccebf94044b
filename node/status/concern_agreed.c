/* Finds the concerns about an upgrade at an agreed height: the node cannot be armed or disarmed,
 * no turn comes in time for that, or it has run past the height. */
#include "node/status/concern_agreed.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/name_text.h"
#include "node/base/phrase.h"
#include "node/guard/guard.h"
#include "node/state/pace.h"
#include "node/status/concern.h"
#include "node/status/status.h"
#include "node/upgrade/agreed.h"

#define SOON_MS 3600000  /* a turn that has no time then cannot wait for the morning */
#define PASSING_MS 30000 /* another validator's restart keeps a turn back for about as long */
#define STOP_BLOCKS 2    /* from a permit until the node is down */
#define MINUTE_MS 60000
#define DAY_MINUTES 1440

/* Writes the key of the concern: it is a different one from that about the plan's binary. */
static const char *name_case(const struct agreed_record *record, bool is_urgent,
                             char about[MESSAGE_ABOUT_MAX])
{
    snprintf(about, MESSAGE_ABOUT_MAX, "%.100s, halt-height%s", record->plan.name,
             is_urgent ? "!" : "");
    return about;
}

/* Reports what keeps the agent from setting or removing the halt height. */
static void report_arming_trouble(const struct agreed_summary *summary, struct concerns *all)
{
    const struct agreed_record *record = summary->record;
    bool is_urgent = record->stage == AGREED_PLANNED || summary->restart_by > 0;
    char about[MESSAGE_ABOUT_MAX], subject[200] = "an upgrade at an agreed height is lost";
    if (record->stage != AGREED_NONE)
        snprintf(subject, sizeof subject, "upgrade %s at height %" PRIu64 " needs you",
                 name_shorten(record->plan.name).text, record->plan.height);
    concern_add(
        all, MESSAGE_UNREADY, is_urgent ? MESSAGE_CRITICAL : MESSAGE_ERROR,
        name_case(record, is_urgent, about), 0, "%s: %s%s", subject, summary->trouble,
        record->stage == AGREED_NONE
            ? "; repeat `stagger upgrade prepare` with --height, or run `stagger upgrade cancel`"
            : "");
}

/* Only the operator knows when a snapshot is loaded, so the step after that has no remedy. */
struct advice advise_after_missed_height(const struct agent *agent)
{
    const struct agreed_summary summary = agreed_summarize(agent);
    const char *name = summary.record->plan.name, *failure = agent->node.failure;
    bool is_hash_wrong = agent->guard.cause.line.kind == FAILURE_WRONG_HASH ||
                         phrase_is_in(failure, PHRASE_APP_HASH);
    struct advice advice = {.text = ""};
    char word[SHELL_TEXT_MAX];
    if (summary.record->stage != AGREED_MISSED)
        return advice;
    if (agent_is_in_maintenance(agent)) {
        text_fit(advice.text, sizeof advice.text,
                 "if its data are spoiled, load a snapshot from after the upgrade, and no backup; "
                 "end the maintenance with `stagger reboot --to %s --end-maintenance`",
                 summary.can_name_it ? shell_quote_word(name, word) : "VERSION");
        return advice;
    }
    if (is_hash_wrong && (guard_has_open_failure(agent) || summary.is_installed_late))
        return remedy_advise(SHELL_LINE("stagger", "pause", "--stop", "--reason", "snapshot"),
                             " stops it for a snapshot, as the new version has rejected its data");
    if (summary.is_installed_late)
        return advice;
    if (summary.can_name_it)
        return remedy_advise(SHELL_LINE("stagger", "reboot", "--to", name),
                             " installs the new version; if the network has not upgraded, run "
                             "`stagger upgrade cancel`");
    return remedy_advise(
        SHELL_LINE("stagger", "upgrade", "cancel"),
        " drops the plan; then install the new version with `stagger reboot --to`, "
        "and if its app hash differs, load a snapshot from after the upgrade");
}

static void report_missed_height(const struct agent *agent, const struct agreed_summary *summary,
                                 struct concerns *all)
{
    const struct height_plan *plan = &summary->record->plan;
    const struct advice next = advise_after_missed_height(agent);
    char about[MESSAGE_ABOUT_MAX];
    if (!*next.text)
        return;
    concern_set_remedy(
        agent,
        concern_add(all, MESSAGE_UNREADY, MESSAGE_CRITICAL, name_case(summary->record, true, about),
                    0, "its node did not halt at height %" PRIu64 " for upgrade %s%s: %s",
                    plan->height, name_shorten(plan->name).text,
                    summary->is_installed_late ? "" : ", and still runs the old version",
                    next.text),
        next.remedy);
}

/* --- the turn --- */

enum outlook { TURN_IN_TIME, TURN_IN_DOUBT, TURN_TOO_LATE };

/* Returns the time until limits.hours allows turns again. */
static int64_t measure_closed_hours_ms(const struct agent *agent)
{
    int64_t minute = agent_chain_time(agent).ms / MINUTE_MS % DAY_MINUTES;
    return (agent->turn.policy.hours_from_min - minute + DAY_MINUTES) % DAY_MINUTES * MINUTE_MS;
}

static bool is_reason(const struct agent_reason *why, enum coord_reason reason)
{
    return why->code && strcmp(why->code, coord_reason_code(reason)) == 0;
}

/* Returns whether a maintenance has left the node running, so that its end restarts nothing. */
static bool runs_in_maintenance(const struct agent *agent)
{
    return agent_is_in_maintenance(agent) && agent->node.step == STEP_NONE &&
           agent_get_own_node(agent)->answers;
}

/* Judges whether the requested turn begins within `left_ms`, and writes what it waits for to
 * `why`. */
static enum outlook judge_turn(const struct agent *agent, int64_t left_ms, struct advice *why)
{
    const struct validator_status status = status_compute(agent);
    const struct status_estimate estimate = status_estimate_wait(agent, &status);
    char wait[INPUT_DURATION_MAX];
    if (runs_in_maintenance(agent)) {
        snprintf(why->text, sizeof why->text, "it keeps running in its maintenance");
        return left_ms > 0 ? TURN_IN_DOUBT : TURN_TOO_LATE;
    }
    if (!estimate.what)
        return left_ms > 0 ? TURN_IN_TIME : TURN_TOO_LATE; /* it is about to be requested */
    if (estimate.known) {
        snprintf(why->text, sizeof why->text, "the next is expected in %s (%s)",
                 concern_format_duration(estimate.in_ms, wait), estimate.from);
        return estimate.in_ms < left_ms ? TURN_IN_TIME : TURN_TOO_LATE;
    }
    bool is_blocked = status.why.code && status.why.lasts;
    snprintf(why->text, sizeof why->text, "%s", is_blocked ? status.why.sentence : estimate.from);
    if (is_blocked)
        why->remedy = status.why.remedy;
    if (is_reason(&status.why, REASON_HOURS))
        return measure_closed_hours_ms(agent) < left_ms ? TURN_IN_TIME : TURN_TOO_LATE;
    bool needs_operator =
        is_reason(&status.why, REASON_HOLD) || is_reason(&status.why, REASON_FROZEN);
    return needs_operator ? TURN_TOO_LATE : TURN_IN_DOUBT;
}

/* Returns whether the node is restarted in time without a turn of the agent's: it is down for a
 * turn or a maintenance, or the chain's own plan comes first. */
static bool is_restart_coming(const struct agent *agent, uint64_t height)
{
    const struct query_plan *voted = &agent_facts(agent)->next;
    enum coord_state state = agent->core.memory.state;
    bool is_in_turn = state >= COORD_PAUSING && state <= COORD_OFFLINE;
    return (is_in_turn && !runs_in_maintenance(agent)) || agent->follow.halted ||
           (voted->present && voted->height > 0 && (uint64_t)voted->height < height);
}

/* Returns whether a turn without a time has been so for too long to be a passing state. */
static bool is_doubt_urgent(const struct agent *agent, const struct agreed_record *record,
                            int64_t left_ms)
{
    struct concern listed = {.kind = MESSAGE_UNREADY};
    name_case(record, false, listed.about);
    concern_restore_start_time(agent, &listed);
    return left_ms < PASSING_MS || (left_ms < SOON_MS && listed.listed_ms >= PASSING_MS);
}

/* Advises how to restart the node without a turn. */
static struct advice advise_restart_by_force(const struct agent *agent)
{
    bool stops_node = settings_watches_only(agent->settings) || agent_is_follower(agent);
    if (agent->node.findings.holds_turn)
        return (struct advice){.text = "its turn comes after that repair"};
    if (agent_is_in_maintenance(agent))
        return stops_node ? remedy_advise(SHELL_LINE("stagger", "unpause"),
                                          " ends that, so that a turn can come")
                          : remedy_advise(SHELL_LINE("stagger", "reboot", "--end-maintenance"),
                                          " restarts the node, and ends that");
    return remedy_advise(SHELL_LINE("stagger", "reboot", "--now"),
                         " restarts the node without a turn, at your own risk");
}

/* Reports that the restart which arms or disarms the node might not come before the height. */
static void check_arming_turn(const struct agent *agent, const struct agreed_summary *summary,
                              struct concerns *all)
{
    const struct agreed_record *record = summary->record;
    uint64_t height = summary->restart_by;
    int64_t blocks = height > summary->head ? (int64_t)(height - summary->head) : 0;
    int64_t left_ms = (blocks < INT32_MAX ? blocks - STOP_BLOCKS : INT32_MAX) *
                      pace_expect_block_ms(pace_measure(agent), blocks);
    struct advice why = {.text = "the height is about to come"};
    char about[MESSAGE_ABOUT_MAX], left[INPUT_DURATION_MAX];
    if (!agent_is_ready(agent) || is_restart_coming(agent, height))
        return;
    enum outlook outlook = *summary->refusal ? TURN_TOO_LATE : judge_turn(agent, left_ms, &why);
    if (outlook == TURN_IN_TIME)
        return;
    bool is_urgent = outlook == TURN_TOO_LATE || is_doubt_urgent(agent, record, left_ms);
    const struct advice by_force = advise_restart_by_force(agent);
    struct concern *concern = concern_add(
        all, MESSAGE_UNREADY, is_urgent ? MESSAGE_CRITICAL : MESSAGE_WARNING,
        name_case(record, is_urgent, about), 0,
        "no turn %s before height %" PRIu64 ", and without one its node %s there for upgrade %s: "
        "%" PRId64 " blocks are left, about %s; %s; %s",
        outlook == TURN_TOO_LATE ? "can come" : "is in sight", height,
        height == agreed_find_wanted_height(record) ? "does not halt" : "still halts",
        name_shorten(record->plan.name).text, blocks,
        concern_format_duration(left_ms > 0 ? left_ms : 0, left),
        *summary->refusal ? summary->refusal : why.text, by_force.text);
    concern_set_remedy(agent, concern, why.remedy);
    concern_set_remedy(agent, concern, by_force.remedy);
    if (concern)
        concern->due_ms = agent_now().ms + left_ms;
}

void concerns_check_agreed(const struct agent *agent, struct concerns *all)
{
    const struct agreed_summary summary = agreed_summarize(agent);
    if (summary.record->stage == AGREED_MISSED)
        report_missed_height(agent, &summary, all);
    else if (*summary.trouble)
        report_arming_trouble(&summary, all);
    else if (summary.restart_by > 0)
        check_arming_turn(agent, &summary, all);
}
