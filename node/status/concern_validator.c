/* Finds the concerns about this validator: its membership in the set, its signatures, and its
 * turn. */
#include <inttypes.h>
#include <string.h>

#include "node/base/name_text.h"
#include "node/base/recent.h"
#include "node/feed/turns.h"
#include "node/driver/remedy.h"
#include "node/guard/evidence.h"
#include "node/runtime/services.h"
#include "node/status/concern.h"
#include "node/status/concern_halt.h"
#include "node/status/concern_misses.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/upgrade/upgrade.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"

#define SILENT_MS 15000 /* the blocks that a restart costs are not reported */
#define MUTE_MS 60000
#define SETTLE_MS 30000 /* nor are those before a new version's first signature */
#define RETURN_MS 60000
#define MINUTE_MS 60000
#define OUTRANKED_NEWS_MS 3600000
#define DAY_CHARS 10 /* "2026-12-22" */

/* Returns whether a turn is in progress. A maintenance by hand counts as a turn. */
static bool is_turn_in_progress(const struct agent *agent)
{
    return agent->turn.started && !coord_between_turns(agent->core.memory.state);
}

/* --- membership in the set --- */

/* Writes "19:33 UTC" for a time of today, and otherwise the full date and time. */
static const char *format_clock_time(int64_t at_ms, char text[TURNS_TIME_MAX])
{
    char at[TURNS_TIME_MAX], now[TURNS_TIME_MAX];
    bool today = strncmp(turns_time((struct instant){at_ms}, at), turns_time(agent_now(), now),
                         DAY_CHARS) == 0;
    snprintf(text, TURNS_TIME_MAX, "%.*s%s", today ? 5 : TURNS_TIME_MAX,
             today ? at + DAY_CHARS + 1 : at, today ? " UTC" : "");
    return text;
}

/* Reports that the validator is in the set and has signed nothing since `since`. */
static struct concern *report_not_signing(const struct agent *agent, enum problem_code code,
                                          struct instant since, struct concerns *all)
{
    const struct feed_validator known = status_get_validator(agent, agent->core.self);
    const struct vitals_outage *outage = &agent->vitals.outage;
    struct problem problem = problem_make(code);
    char time[TURNS_TIME_MAX];
    /* The view has only the latest blocks. */
    if (outage->was_critical && outage->since.ms < since.ms)
        since = outage->since;
    problem_explain(&problem, "it %s %s",
                    feed_has_voted_nil(&known, view_head(agent_view(agent)))
                        ? "votes for nil, and has voted for no block since"
                        : "has signed nothing since",
                    format_clock_time(since.ms, time));
    status_explain_missing_signatures(agent, true, advise_on_no_signature(agent), &problem);
    struct concern *concern = concern_add(agent, all, MESSAGE_CRITICAL, problem);
    concern->since_ms = since.ms;
    return concern;
}

/* Returns whether the validator has paused itself for a turn that is not over yet. A maintenance
 * that has outlasted its chain has no pause on this one. */
static bool is_paused_for_turn(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return agent->turn.started && (m->pause.n > 0 || status_is_maintenance_inherited(agent)) &&
           m->state >= COORD_PAUSED && m->state <= COORD_SETTLING;
}

/* Returns since when the validator has been out of the set, by the chain, or 0 if that is not
 * known. */
static int64_t get_out_since_ms(const struct agent *agent)
{
    if (!agent_is_ready(agent))
        return 0;
    const struct feed_validator seen = status_get_validator(agent, agent->core.self);
    if (status_is_maintenance_inherited(agent))
        return status_get_turn_start(agent).ms;
    return is_paused_for_turn(agent) ? seen.pause_ms.ms : seen.since_ms.ms;
}

/* Returns for how many milliseconds the validator has been out of the set, or 0 if that is not
 * known. */
static int64_t measure_time_out_of_set(const struct agent *agent)
{
    int64_t since_ms = get_out_since_ms(agent), now_ms = agent_clock(agent).ms;
    return since_ms > 0 && since_ms < now_ms ? now_ms - since_ms : 0;
}

/* Returns whether the validator has been paused for its turn for longer than planned. */
static bool is_turn_overdue(const struct agent *agent)
{
    return is_paused_for_turn(agent) && planned_is_overdue(agent);
}

/* Returns whether the validator returned to the set less than a minute ago, and its turn waits for
 * its signature. */
static bool has_just_rejoined(const struct agent *agent)
{
    return agent->core.memory.state == COORD_SETTLING && agent_is_ready(agent) &&
           agent_in_set(agent) &&
           agent_clock(agent).ms - status_get_validator(agent, agent->core.self).since_ms.ms <
               RETURN_MS;
}

/* Returns whether a step of the turn has failed and is tried again. A start between turns, after
 * the journal was lost, does not count. */
static bool is_step_being_retried(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    bool plain =
        m->step == STEP_START && (m->state == COORD_IDLE || m->state == COORD_DONE) && !m->trial;
    return m->step != STEP_NONE && m->attempts > 0 && !plain;
}

/* Adds why a turn takes long: what blocks it, why the node is down, the last failure, the runtime's
 * progress, or else the turn's state. */
static void explain_turn_delay(const struct agent *agent, const struct validator_status *status,
                               struct problem *problem)
{
    const char *progress = agent->node.step != STEP_NONE ? agent->node.text : "";
    if (vitals_is_signer_away(&agent->vitals))
        problem_explain(problem, "its remote signer is away");
    else if (status->why.code && !status->why.problem) /* else the node's words come first */
        problem_explain(problem, "%s", reason_get_cause(&status->why));
    else if (*agent->node.trouble)
        last_words_explain(problem, agent->node.trouble, last_words_get(agent));
    else if (*agent->node.failure)
        last_words_explain_failure(agent, problem);
    else if (*progress)
        problem_quote(problem, QUOTE_DRIVER, progress);
    else if (status->why.code)
        problem_explain(problem, "%s", reason_get_cause(&status->why));
    else if (agent->core.memory.step == STEP_REINIT)
        problem_explain(problem, "the installation has not ended");
    else
        problem_explain(problem, "%s", status->sentence);
}

/* Returns whether the installed version can be why a turn is late. One that follows the chain
 * cannot, nor a young one. */
static bool can_version_be_late(const struct agent *agent)
{
    return !status_is_version_young(agent) &&
           (agent->core.memory.state == COORD_OFFLINE || !status_is_version_working(agent));
}

/* Reports a turn or maintenance that has lasted longer than planned. */
static void report_overdue_turn(const struct agent *agent, struct concerns *all)
{
    bool is_by_hand = coord_in_maintenance(&agent->core.memory);
    struct problem problem =
        problem_make(is_by_hand ? PROBLEM_MAINTENANCE_OVERDUE : PROBLEM_TURN_OVERDUE);
    char took[INPUT_DURATION_MAX], meant[INPUT_DURATION_MAX], left[INPUT_DURATION_MAX];
    int64_t away_ms = planned_measure_work_ms(agent), jail_ms = status_get_time_to_jail_ms(agent);
    if (status_measure_spare_silence_ms(agent) < INT64_MAX ||
        (guard_signs_elsewhere(agent) && !is_by_hand))
        return; /* the concerns about the key say whether anyone signs */
    problem_explain(&problem, "it is longer than the planned %s: %s so far",
                    concern_format_duration(agent->alarm.work.expected_ms, meant),
                    concern_format_duration(away_ms, took));
    problem.tells_jail = settings_watches_only(agent->settings) && jail_ms >= 0 &&
                         jail_ms < INT64_MAX && agent->core.own.status != COORD_JAILED;
    if (problem.tells_jail)
        problem_warn(&problem, "the chain jails the validator in %s",
                     concern_format_duration(jail_ms, left));
    if (is_by_hand) {
        problem_quote(&problem, QUOTE_OPERATOR, agent->turn.reason);
        problem_advise(&problem, advice_add_condition("when its node is running again, ",
                                                      advise_on_absence(agent)));
    } else {
        const struct validator_status status = status_compute(agent);
        explain_turn_delay(agent, &status, &problem);
        if (can_version_be_late(agent))
            problem_advise(
                &problem, advice_withhold_if(status_is_version_opening(agent), advise_undo(agent)));
        reason_pass_steps(&status.why, &problem);
        problem_advise(&problem, remedy_advise_log(agent->settings));
    }
    concern_add(agent, all, MESSAGE_CRITICAL, problem)->since_ms = agent_now().ms - away_ms;
}

/* Returns for how long the validator has been in the set again without a signature, or -1. A turn
 * needs more than one. */
static int64_t measure_unsigned_return_ms(const struct agent *agent)
{
    if (!agent_is_ready(agent) || !agent_in_set(agent))
        return -1;
    const struct feed_validator known = status_get_validator(agent, agent->core.self);
    int64_t back_ms = instant_since(agent_now(), known.since_ms);
    bool has_signed = agent->vitals.signatures.evidence.height > known.since.n &&
                      agent->core.memory.state != COORD_SETTLING;
    if (known.since.n == 0 || has_signed)
        return -1;
    return back_ms > 0 ? back_ms : 0;
}

bool concerns_report_awaited_signature(const struct agent *agent, struct concerns *all)
{
    const struct vitals *vitals = &agent->vitals;
    int64_t rejoined_ms = measure_unsigned_return_ms(agent);
    bool is_node_back = vitals->outage.was_down && is_recent(vitals->run.back_ms, RETURN_MS);
    if (!is_node_back && (rejoined_ms < 0 || rejoined_ms >= RETURN_MS))
        return false;
    bool is_missed = vitals->outage.was_critical ||
                     (vitals_is_node_silent(vitals) && agent->alarm.answer != ALARM_STARTING);
    struct concern *concern = concern_add(
        agent, all, is_missed ? MESSAGE_WARNING : MESSAGE_INFO,
        problem_make_because(PROBLEM_SIGNATURE_AWAITED, "waiting for its first signature"));
    concern->settle_ms = PROBLEM_NEVER_SENT;
    concern->sequel.continued_kinds = 1u << MESSAGE_NODE | 1u << MESSAGE_AWAY;
    return concern->is_recovering = true;
}

/* Reports missing signatures in a turn although runtime.signs_on says that other nodes sign. */
static void check_turn_downtime(const struct agent *agent, struct concerns *all)
{
    if (is_paused_for_turn(agent) && !guard_signs_elsewhere(agent) &&
        settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) && agent_is_ready(agent) &&
        !view_live(agent_view(agent), agent->core.self)) {
        struct problem problem = problem_make(PROBLEM_SIGNS_ON_WRONG);
        problem_advise(&problem,
                       advice_say("correct it, so that the next restart waits for its turn"));
        concern_add(agent, all, MESSAGE_ERROR, problem);
    }
}

bool concerns_lack_funds_for_return(const struct agent *agent, struct problem *problem)
{
    bool out = agent_is_ready(agent) ? !agent_in_set(agent) : is_paused_for_turn(agent);
    return agent->turn.started && out && status_explain_funds_for_return(agent, problem);
}

/* Reports a validator that misses blocks because its maintenance began while the chain had halted.
 * No pause transaction was possible then, so it is still in the set when blocks come again. So is
 * one that had to be unpaused for an upgrade, or that could get no turn as its node signed nothing
 * or failed to start. */
static void check_maintenance_without_pause(const struct agent *agent, struct concerns *all)
{
    const struct coord_memory *m = &agent->core.memory;
    struct instant since;
    bool is_back_unsigned = coord_was_unpaused(m) && status_signs_nothing(agent, 0, &since);
    if (coord_in_maintenance(m) && (m->pause.n == 0 || is_back_unsigned) && agent_is_ready(agent) &&
        agent_in_set(agent) && agent_silent_ms(agent, HALTED_MS) == 0 &&
        !view_live(agent_view(agent), agent->core.self) && !guard_signs_elsewhere(agent)) {
        struct problem problem = problem_make(PROBLEM_MAINTENANCE_IN_SET);
        problem_advise(&problem,
                       advice_add_condition("start its node, then ", advise_on_absence(agent)));
        concern_add(agent, all, MESSAGE_CRITICAL, problem);
    }
}

/* Reports that a version without a backup has used up its budget (coord/budget.h). The stage makes
 * that a page of its own if the turn was overdue before. */
static void report_used_budget(const struct agent *agent, struct concerns *all)
{
    struct problem problem = problem_make_because(
        guard_is_node_migrating(agent) ? PROBLEM_MIGRATION_SLOW : PROBLEM_BUDGET_USED_UP,
        "the validator has missed half of the blocks that the chain forgives; the version might "
        "have converted the data, so it is left alone");
    problem.stage = 1;
    advise_on_used_budget(agent, &problem);
    problem_advise(&problem, remedy_advise_log(agent->settings));
    concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* Returns whether the missed blocks can still be those of the turn's own downtime. A node that is
 * the only source shows them when it is back, and the core sees them once all are read. */
static bool is_first_signature_awaited(const struct agent *agent)
{
    const struct coord *core = &agent->core;
    bool is_reading = core->head.n < view_head(agent_view(agent)).n;
    bool has_just_synced = core->mute.ms != INSTANT_NEVER.ms &&
                           instant_since(agent_clock(agent), core->mute) < SETTLE_MS;
    return (is_reading || has_just_synced) && !planned_is_overdue(agent) &&
           !agent->vitals.outage.was_critical;
}

/* Reports a turn that takes too long, or after which the validator does not sign. */
static void check_turn_progress(const struct agent *agent, struct concerns *all)
{
    bool turn = is_paused_for_turn(agent);
    struct instant since;
    if (guard_is_on_trial(agent) && agent->guard.trial.verdict == VERDICT_IN_DANGER) {
        report_used_budget(agent, all);
        return;
    }
    check_maintenance_without_pause(agent, all);
    if (settings_watches_only(agent->settings) && agent->chain)
        check_turn_downtime(agent, all);
    if (agent->core.memory.state == COORD_SETTLING &&
        status_signs_nothing(agent, SETTLE_MS, &since) && !is_first_signature_awaited(agent))
        report_not_signing(agent, PROBLEM_NOT_SIGNING_AFTER_TURN, since, all);
    else if (turn && is_turn_overdue(agent) && has_just_rejoined(agent))
        (void)concerns_report_awaited_signature(agent, all);
    else if (turn && is_turn_overdue(agent) && !is_step_being_retried(agent))
        report_overdue_turn(agent, all);
}

/* Explains why the validator is out of the set. A node that has halted for an upgrade cannot
 * return before that is installed, whatever the chain says. */
static struct problem explain_out_of_set(const struct agent *agent)
{
    const struct validator_status status = status_compute(agent);
    const char *missed = agent->node.missed;
    bool asks = settings_choice(agent->settings, SETTING_UPGRADE_MODE) == UPGRADE_ASK;
    struct problem problem = problem_make(PROBLEM_OUT_OF_SET);
    if (*missed && asks && !status_is_node_worked_on(agent)) {
        problem_explain(&problem,
                        "its node has halted for upgrade %s, and the others continue without it",
                        name_shorten(missed).text);
        problem_advise(&problem, advise_on_passed_upgrade(agent));
    } else if (agent->core.own.by_trustees) {
        problem = status_explain_trustees(agent);
    } else if (agent->core.own.status == COORD_JAILED) { /* whatever else holds the turn up */
        problem = status_explain_jail(agent);
    } else if (agent->core.own.status == COORD_INACTIVE && agent_is_in_maintenance(agent)) {
        problem_explain(&problem, "it has missed too many blocks");
        problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "unpause"),
                                              "end the maintenance, which activates it"));
    } else if (status.why.problem == PROBLEM_OUT_OF_SET) {
        problem = status_explain_outside_set(agent);
    } else if (status.why.code) {
        problem_explain(&problem, "%s", reason_get_cause(&status.why));
        reason_pass_steps(&status.why, &problem);
    } else {
        problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "explain"), "see why"));
    }
    return problem;
}

/* Returns whether the chain's word on jail is from before the validator left the set. */
static bool is_reason_outdated(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    struct height left = status_get_validator(agent, agent->core.self).since;
    return settings_watches_only(agent->settings) && facts->self_at.known &&
           facts->self_at.height > 0 && (uint64_t)facts->self_at.height + 2 < left.n;
}

/* Returns whether the validator is proven to sign. Only a block that this agent has seen arrive
 * shows that. An idle chain might make none for long, so there a node that rests is enough. */
static bool is_known_to_sign(const struct agent *agent)
{
    enum verdict_chain chain = vitals_judge_chain(&agent->vitals);
    if (!agent_is_ready(agent) || !agent_in_set(agent) ||
        !view_live(agent_view(agent), agent->core.self) ||
        vitals_measure_absence_ms(&agent->vitals) >= 0)
        return false;
    if (vitals_is_node_silent(&agent->vitals) ||
        vitals_find_head(&agent->vitals) > view_head(agent_view(agent)).n + CONCERN_BEHIND_BLOCKS)
        return false;
    if (chain == VERDICT_CHAIN_IDLES)
        return agent->vitals.run.answers && vitals_is_node_resting(&agent->vitals);
    return agent->follow.block_seen_ms > 0 && chain == VERDICT_CHAIN_MOVES &&
           !(agent->vitals.run.answer.is_catching_up &&
             vitals_get_height(&agent->vitals) >= view_head(agent_view(agent)).n);
}

/* Returns how urgent it is that the validator is out of the set. A chain such as the Cosmos Hub
 * bonds more validators than take part in its consensus. For those that is news for a while, and no
 * fault. */
static enum message_level rate_absence_from_set(const struct agent *agent)
{
    const struct chain_patience *patience = &agent_facts(agent)->patience;
    int64_t out_ms = measure_time_out_of_set(agent);
    if (!patience->who.is_bonded || patience->who.jailed || patience->own.for_good)
        return MESSAGE_CRITICAL;
    return out_ms > 0 && out_ms < OUTRANKED_NEWS_MS ? MESSAGE_WARNING : MESSAGE_INFO;
}

/* Reports that the validator is out of the set, under its penalty if it has one. Just after an
 * unjail it has none, and the penalty's alert still stands. */
static struct concern *report_out_of_set(const struct agent *agent, struct problem problem,
                                         struct concerns *all)
{
    problem.code = status_find_penalty(agent);
    struct concern *concern = concern_add(agent, all, rate_absence_from_set(agent), problem);
    if (problem.code == PROBLEM_OUT_OF_SET)
        concern->sequel.continued_kinds = 1u << MESSAGE_AWAY;
    return concern;
}

/* Reports a validator that is out of the set and cannot pay for its return, or is kept out by the
 * chain (jailed, inactive, too little stake), or is out without a turn. It also checks the progress
 * of a turn, unless the chain keeps the validator out. */
static void check_set_membership(const struct agent *agent, struct concerns *all)
{
    bool turn = is_paused_for_turn(agent), ready = agent_is_ready(agent);
    bool outside = status_is_outside_at_start(agent) && *agent->log.waiting_for;
    struct problem funds;
    concern_mark_known(all, MESSAGE_AWAY, is_known_to_sign(agent));
    if (concerns_lack_funds_for_return(agent, &funds)) {
        concern_add(agent, all, MESSAGE_CRITICAL, funds)->since_ms = get_out_since_ms(agent);
        return;
    }
    if (outside) {
        (void)report_out_of_set(
            agent,
            agent_facts(agent)->patience.who.found
                ? status_explain_outside_set(agent)
                : problem_make_because(PROBLEM_OUT_OF_SET, agent->log.waiting_for),
            all);
        return;
    }
    /* in a turn as well: whatever the node was to become, the chain has had enough */
    bool inactive = ready && !agent_in_set(agent) && agent->core.own.known &&
                    (agent->core.own.status == COORD_INACTIVE ||
                     agent->core.own.status == COORD_JAILED || agent->core.own.by_trustees);
    bool is_excluded =
        inactive || (ready && settings_watches_only(agent->settings) && !agent_in_set(agent));
    if (!is_excluded)
        check_turn_progress(agent, all);
    if (!is_excluded &&
        (turn || !ready || agent_in_set(agent) || agent->core.memory.state == COORD_SETTLING))
        return;
    if (!inactive && concerns_report_return_after_upgrade(agent, all))
        return;
    struct concern *concern =
        is_reason_outdated(agent)
            ? concern_add(
                  agent, all, MESSAGE_CRITICAL,
                  problem_make_because(PROBLEM_LEFT_SET, "the agent is asking the chain why"))
            : report_out_of_set(agent, explain_out_of_set(agent), all);
    concern->since_ms = get_out_since_ms(agent);
}

/* --- its signatures --- */

/* Returns whether the node of an idle chain has been mute for a minute. A restart that was asked
 * for explains the blocks before its start, unless an alert was open already. */
static bool is_mute_for_long(const struct agent *agent)
{
    bool is_planned = agent->vitals.run.began_ms > agent->follow.block_seen_ms &&
                      agent->turn.asked_ms > agent->vitals.signatures.evidence.made_ms &&
                      !agent->vitals.outage.was_critical;
    return vitals_measure_absence_ms(&agent->vitals) >= MUTE_MS &&
           vitals_is_node_mute(&agent->vitals) && !is_planned;
}

/* Reports a validator in the set that signs nothing or misses blocks, unless another concern
 * explains that. */
static void check_signatures(const struct agent *agent, struct concerns *all)
{
    bool excused = is_turn_in_progress(agent) || agent->follow.halted || *agent->node.missed ||
                   planned_returns_from_spare(agent);
    if (!agent_is_ready(agent) || excused || !agent_in_set(agent) || concern_has_node_error(all) ||
        agent_silent_ms(agent, HALTED_MS) > 0)
        return;
    bool live = view_live(agent_view(agent), agent->core.self);
    bool answers = !agent->feed || agent->vitals.run.answers;
    struct instant since;
    if (measure_unsigned_return_ms(agent) >= 0 && status_signs_nothing(agent, SETTLE_MS, &since)) {
        report_not_signing(agent, PROBLEM_NOT_SIGNING_AFTER_TURN, since,
                           all); /* which is not over before it signs */
        return;
    }
    if (!live && answers && concerns_report_awaited_signature(agent, all))
        return;
    concern_mark_known(all, MESSAGE_SIGNING, is_known_to_sign(agent));
    if (answers && is_mute_for_long(agent)) { /* which has had its minute */
        since = view_pulse(agent_view(agent), view_head(agent_view(agent)))->time;
        report_not_signing(agent, PROBLEM_NOT_SIGNING, since, all)->settle_ms = 0;
        return;
    }
    if (answers && status_signs_nothing(agent, SILENT_MS, &since))
        report_not_signing(agent, PROBLEM_NOT_SIGNING, since, all);
    else
        concerns_check_missed_blocks(agent, all);
}

/* --- its turn --- */

/* Adds what can be done if the previous version does not return. */
static void advise_on_return(const struct agent *agent, struct problem *problem)
{
    const char *previous = agent->runtime ? runtime_previous(agent->runtime) : "";
    problem_advise(problem, advice_offer(SHELL_LINE("stagger", "explain"), "see what was tried"));
    if (*previous && runtime_traits(agent->runtime)->keeps_tree)
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "reboot", "--to", previous,
                                                          "--file", "FILE"),
                                               "if that binary is damaged, replace it"));
}

/* Reports that a step of the turn has failed and is retried; it is critical if the turn is overdue.
 * It has the same kind as the concern about a failed turn, which can follow it. */
static void report_retried_step(const struct agent *agent, struct concerns *all)
{
    const struct coord_memory *m = &agent->core.memory;
    bool overrun = is_turn_overdue(agent), back = m->step == STEP_RESTORE;
    bool can_return = !back && (m->state == COORD_OFFLINE || m->trial);
    const struct shell_line undo = SHELL_LINE("stagger", "rollback");
    struct problem problem = {.code = PROBLEM_STEP_FAILED, .stage = overrun};
    char of[32] = "", wait[INPUT_DURATION_MAX];
    if (can_return)
        snprintf(of, sizeof of, " of %" PRIu32, agent->turn.policy.attempts_max);
    problem_explain(&problem, "try %" PRIu32 "%s of %s has failed", m->attempts, of,
                    back && !guard_is_plain_restart(agent) ? "the return to its previous version"
                                                           : "its turn");
    last_words_explain_failure(agent, &problem);
    int64_t wait_ms = agent->core.again.ms - agent_clock(agent).ms;
    if (agent->core.again.ms != INSTANT_NEVER.ms && wait_ms >= 1000)
        problem_explain(&problem, "the next try comes in %s",
                        concern_format_duration(wait_ms, wait));
    if (back)
        advise_on_return(agent, &problem);
    else if (can_return)
        problem_explain(&problem, "after the last try the node returns to its previous state");
    else if (life_runs_own_version(&agent->owner.life, agent->owner.requests.era) &&
             advice_is_safe(agent, &undo))
        problem_advise(&problem, advice_offer(undo, "bring back the version from before yours"));
    else
        problem_explain(&problem, "the agent keeps trying");
    concern_add(agent, all, overrun ? MESSAGE_CRITICAL : MESSAGE_WARNING, problem);
}

/* Says how far the return to the previous version has come after a failed turn. Whether the node
 * works after that is left to its own concerns, since a later failure is not the turn's. */
static const char *describe_return(const struct agent *agent, const char *failed)
{
    if (agent->owner.life.subject == LIFE_OF_DATA)
        return "the previous data are being restored";
    if (agent->core.memory.step == STEP_RESTORE || life_keeps_previous(&agent->owner.life))
        return guard_is_plain_restart(agent) ? "the node is being started again"
                                             : "the previous version is being restored";
    if (agent->guard.trial.record.is_unrestored)
        return "so did the restore command (check which version runs)";
    /* What the operator's commands have installed is not known. */
    bool is_replaced = *failed && agent->runtime &&
                       !runtime_traits(agent->runtime)->runs_commands &&
                       strcmp(runtime_installed(agent->runtime), failed) != 0;
    return is_replaced ? "the node was put back in its previous state"
                       : "the agent has given that change up";
}

/* Returns the version that the failed turn was to install, or "" if it had none. */
static const char *find_failed_version(const struct agent *agent)
{
    const struct requests *requests = &agent->owner.requests;
    for (uint32_t i = requests->count; i-- > 0;) {
        const struct request *request = &requests->list[i];
        if (request->stage == REQUEST_WAITING || request->stage == REQUEST_REPLACED)
            continue;
        bool is_failure = request->stage == REQUEST_CARRIED_OUT || request->stage == REQUEST_FAILED;
        return is_failure && request->kind == REQUEST_INSTALL ? request->version : "";
    }
    return "";
}

/* Reports that the last turn failed, until the operator moves on. It does not advise a version
 * that has failed its trial. */
static void report_failed_turn(const struct agent *agent, struct concerns *all)
{
    const char *target = agent->runtime ? runtime_target(agent->runtime) : "";
    /* a plain restart of a version on trial has led back from it, and another one would not
     * install it */
    bool rolled = !*target && agent->runtime && *runtime_previous(agent->runtime);
    const struct shell_line again =
        *target ? SHELL_LINE("stagger", "reboot", "--to", target) : SHELL_LINE("stagger", "reboot");
    bool is_over = agent->core.memory.step == STEP_NONE && !guard_has_previous_version(agent);
    struct problem problem = problem_make_about(PROBLEM_TURN_FAILED, find_failed_version(agent));
    problem_explain(&problem, "%s", describe_return(agent, problem.subject));
    problem.stage = 2; /* it follows a step that has failed, even an overdue one */
    last_words_explain_failure(agent, &problem);
    problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "explain"), "see what was tried"));
    if (!rolled && !agent->guard.trial.record.is_unrestored && advice_is_safe(agent, &again))
        problem_advise(&problem, advice_mention(again, "fix the cause, then try again"));
    if (is_over)
        problem_advise(&problem,
                       advice_mention(SHELL_LINE("stagger", "cancel"), "or end this alert"));
    concern_add(agent, all, MESSAGE_ERROR, problem);
}

/* Reports a step that is being retried, or a last turn that has failed. */
static void check_turn_failure(const struct agent *agent, struct concerns *all)
{
    const struct coord_memory *m = &agent->core.memory;
    concern_mark_known(all, MESSAGE_FAILED, agent->turn.started);
    if (agent->turn.started && is_step_being_retried(agent))
        report_retried_step(agent, all);
    else if (agent->turn.started && guard_has_open_failure(agent) && m->errand == ERRAND_NONE)
        report_failed_turn(agent, all);
}

void concerns_check_validator(const struct agent *agent, struct concerns *all)
{
    if (!agent_is_follower(agent))
        check_set_membership(agent, all);
    check_signatures(agent, all);
    check_turn_failure(agent, all);
    concerns_check_jail_distance(agent, all);
    concerns_check_care(agent, all);
}
