/* Finds the concerns about an upgrade at an agreed height: the node cannot be armed or disarmed,
 * no turn comes in time for that, or it has run past the height. */
#include "node/status/concern_agreed.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/name_text.h"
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

/* Reports what keeps the agent from setting or removing the halt height. */
static void report_arming_trouble(const struct agent *agent, const struct agreed_summary *summary,
                                  struct concerns *all)
{
    const struct agreed_record *record = summary->record;
    bool is_urgent = record->stage == AGREED_PLANNED || summary->restart_by > 0;
    bool is_lost = record->stage == AGREED_NONE;
    struct problem problem = problem_make_about(
        is_lost ? PROBLEM_ARMING_LOST : PROBLEM_ARMING_BLOCKED, record->plan.name);
    problem.stage = is_urgent;
    if (!is_lost)
        problem_explain(&problem, "it is at height %" PRIu64, record->plan.height);
    problem_explain(&problem, "%s", summary->cause);
    for (uint32_t i = 0; i < PROBLEM_STEPS_MAX; i++)
        problem_advise(&problem, summary->steps[i]);
    if (is_lost) {
        problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "upgrade", "prepare",
                                                           "--name", "NAME", "--height", "HEIGHT"),
                                                "prepare it again"));
        problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "upgrade", "cancel"),
                                                "or drop the plan"));
    }
    concern_add(agent, all, is_urgent ? MESSAGE_CRITICAL : MESSAGE_ERROR, problem);
}

/* Only the operator knows when a snapshot is loaded, so the step after that has no remedy. */
bool advise_after_missed_height(const struct agent *agent, struct problem *problem)
{
    const struct agreed_summary summary = agreed_summarize(agent);
    const struct shell_line cancel = SHELL_LINE("stagger", "upgrade", "cancel");
    const char *name = summary.can_name_it ? summary.record->plan.name : "VERSION";
    bool is_hash_wrong =
        vitals_get_failure_kind(&agent->vitals) == FAILURE_WRONG_HASH ||
        (*agent->node.failure && agent->guard.last_words.of_failure.cause == ERROR_WRONG_HASH);
    if (summary.record->stage != AGREED_MISSED)
        return false;
    if (agent_is_in_maintenance(agent)) {
        problem_advise(problem,
                       advice_say("if its data are spoiled, load a snapshot from after the "
                                  "upgrade, and no backup"));
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "reboot", "--to", name,
                                                          "--end-maintenance"),
                                               "then end the maintenance"));
    } else if (is_hash_wrong && summary.is_installed_late) {
        problem_advise(problem,
                       advise_new_data(agent, "the new version has rejected its data, so "));
    } else if (is_hash_wrong && guard_has_open_failure(agent)) {
        problem_advise(
            problem, advice_offer(SHELL_LINE("stagger", "pause", "--stop", "--reason", "snapshot"),
                                  "stop it for a snapshot, as the new version has rejected its "
                                  "data"));
    } else if (summary.is_installed_late) {
        return false;
    } else if (summary.can_name_it) {
        problem_advise(problem, advice_offer(SHELL_LINE("stagger", "reboot", "--to", name),
                                             "install the new version"));
        problem_advise(problem,
                       advice_mention(cancel, "if the network has not upgraded, drop the plan"));
    } else {
        problem_advise(problem, advice_offer(cancel, "drop the plan"));
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "reboot", "--to", "VERSION"),
                                               "then install the new version"));
    }
    return true;
}

static void report_missed_height(const struct agent *agent, const struct agreed_summary *summary,
                                 struct concerns *all)
{
    const struct height_plan *plan = &summary->record->plan;
    struct problem problem = problem_make_about(PROBLEM_HEIGHT_MISSED, plan->name);
    problem.stage = 1;
    problem_explain(&problem, "it did not halt at height %" PRIu64 "%s", plan->height,
                    summary->is_installed_late ? "" : ", and still runs the old version");
    if (advise_after_missed_height(agent, &problem))
        concern_add(agent, all, MESSAGE_CRITICAL, problem);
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
           agent->vitals.run.answers;
}

/* Judges whether the requested turn begins within `left_ms`, and writes what it waits for to
 * `why`. */
static enum outlook judge_turn(const struct agent *agent, int64_t left_ms, struct agent_reason *why)
{
    const struct validator_status status = status_compute(agent);
    const struct status_estimate estimate = status_estimate_wait(agent, &status);
    char wait[INPUT_DURATION_MAX];
    if (runs_in_maintenance(agent)) {
        snprintf(why->sentence, sizeof why->sentence, "it keeps running in its maintenance");
        return left_ms > 0 ? TURN_IN_DOUBT : TURN_TOO_LATE;
    }
    if (!estimate.what)
        return left_ms > 0 ? TURN_IN_TIME : TURN_TOO_LATE; /* it is about to be requested */
    if (estimate.known) {
        text_fit(why->sentence, sizeof why->sentence, "the next is expected in %s (%s)",
                 concern_format_duration(estimate.in_ms, wait), estimate.from);
        return estimate.in_ms < left_ms ? TURN_IN_TIME : TURN_TOO_LATE;
    }
    bool is_blocked = status.why.code && status.why.lasts;
    snprintf(why->sentence, sizeof why->sentence, "%s",
             is_blocked ? reason_get_cause(&status.why) : estimate.from);
    if (is_blocked)
        memcpy(why->steps, status.why.steps, sizeof why->steps);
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
           agent->owner.doing.cause == CAUSE_SETTING || owner_is_restarting(&agent->owner) ||
           (voted->present && voted->height > 0 && (uint64_t)voted->height < height);
}

/* Returns what forbids an arming without a turn, or -1. */
static int get_obstacle(const struct agent *agent)
{
    const struct stop_verdict *verdict = &agent->node.arming.verdict;
    return verdict->answer == STOP_REFUSE ? (int)verdict->obstacle : -1;
}

/* Returns whether the agent is going to restart the node without a turn if none comes. */
static bool will_agent_arm(const struct agent *agent)
{
    const bool has_failed =
        agent->node.step_ms > agent->node.arming.since_ms && *agent->node.restart.failure != '\0';
    return get_obstacle(agent) < 0 && agent->node.arming.moment != ARMING_LAST_MOMENT &&
           !has_failed;
}

/* Advises how to restart the node without a turn. */
static struct advice advise_restart_by_force(const struct agent *agent)
{
    bool stops_node = settings_watches_only(agent->settings) || agent_is_follower(agent);
    if (agent->node.findings.holds_turn || get_obstacle(agent) >= STOP_NO_START_COMMAND)
        return advice_offer(
            SHELL_LINE("stagger", "check"),
            "mend what keeps the node from starting again, and its restart follows");
    if (agent_is_in_maintenance(agent))
        return stops_node ? advice_offer(SHELL_LINE("stagger", "unpause"),
                                         "end that, so that a turn can come")
                          : advice_offer(SHELL_LINE("stagger", "reboot", "--end-maintenance"),
                                         "restart the node, and end that");
    return advice_offer(SHELL_LINE("stagger", "reboot", "--now"),
                        "at your own risk, restart the node without a turn");
}

/* Warns if the agent's own restart is going to overrule the operator, or to halt the chain. He can
 * choose a better moment. */
static void report_costly_arming(const struct agent *agent, const struct agreed_record *record,
                                 int64_t left_ms, struct concerns *all)
{
    const struct stop_verdict *verdict = &agent->node.arming.verdict;
    const bool halts_chain = verdict->obstacle == STOP_ALWAYS_NEEDED;
    if (!halts_chain && !agent->core.memory.held)
        return;
    struct problem problem = problem_make_about(PROBLEM_ARMING_IN_DOUBT, record->plan.name);
    problem_explain(&problem, "the agent restarts the node without one %s height %" PRIu64 ", %s",
                    halts_chain ? "shortly before" : "in the last hour before", record->plan.height,
                    halts_chain ? "and the chain halts until it is back" : "despite your hold");
    problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "reboot", "--now"),
                                            "to choose the moment yourself, restart it earlier"));
    concern_add(agent, all, MESSAGE_WARNING, problem)->due_ms = agent_now().ms + left_ms;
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
    struct agent_reason why = {.sentence = "the height is about to come"};
    char left[INPUT_DURATION_MAX];
    if (!agent_is_ready(agent) || is_restart_coming(agent, height))
        return;
    if (height == agreed_find_wanted_height(record) && will_agent_arm(agent)) {
        report_costly_arming(agent, record, left_ms, all);
        return;
    }
    enum outlook outlook = *summary->refusal ? TURN_TOO_LATE : judge_turn(agent, left_ms, &why);
    if (outlook == TURN_IN_TIME)
        return;
    bool is_urgent = outlook == TURN_TOO_LATE || left_ms < PASSING_MS;
    struct problem problem =
        problem_make_about(outlook == TURN_TOO_LATE ? PROBLEM_ARMING_LATE : PROBLEM_ARMING_IN_DOUBT,
                           record->plan.name);
    problem.stage = is_urgent;
    problem_explain(&problem,
                    "without one its node %s at height %" PRIu64 ": %" PRId64
                    " blocks are left, about %s; %s",
                    height == agreed_find_wanted_height(record) ? "does not halt" : "still halts",
                    height, blocks, concern_format_duration(left_ms > 0 ? left_ms : 0, left),
                    *summary->refusal ? summary->refusal : why.sentence);
    why.steps[PROBLEM_STEPS_MAX - 1] = ADVICE_NONE; /* the last place is for the next one */
    reason_pass_steps(&why, &problem);
    problem_advise(&problem, advise_restart_by_force(agent));
    struct concern *concern =
        concern_add(agent, all, is_urgent ? MESSAGE_CRITICAL : MESSAGE_WARNING, problem);
    concern->due_ms = agent_now().ms + left_ms;
    if (left_ms < SOON_MS) /* a doubt that lasts is no passing state */
        concern->sequel = (struct concern_sequel){.risen_level = MESSAGE_CRITICAL,
                                                  .risen_stage = 1,
                                                  .rises_after_ms = PASSING_MS,
                                                  .risen_settle_ms = concern->settle_ms};
}

void concerns_check_agreed(const struct agent *agent, struct concerns *all)
{
    const struct agreed_summary summary = agreed_summarize(agent);
    if (summary.record->stage == AGREED_MISSED)
        report_missed_height(agent, &summary, all);
    else if (*summary.trouble)
        report_arming_trouble(agent, &summary, all);
    else if (summary.restart_by > 0)
        check_arming_turn(agent, &summary, all);
}
