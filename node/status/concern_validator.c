/* Finds the concerns about this validator: its membership in the set, its signatures, and its
 * turn. */
#include <inttypes.h>
#include <string.h>

#include "node/base/name_text.h"
#include "node/feed/turns.h"
#include "node/driver/remedy.h"
#include "node/guard/evidence.h"
#include "node/runtime/services.h"
#include "node/status/concern.h"
#include "node/status/concern_misses.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/upgrade/upgrade.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "node/guard/absence.h"
#include "node/guard/guard.h"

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
static void report_not_signing(const struct agent *agent, enum message_kind kind,
                               struct instant since, struct concerns *all)
{
    const struct advice why =
        advise_on_missing_signatures(agent, true, advise_on_no_signature(agent));
    char time[TURNS_TIME_MAX];
    struct concern *concern = concern_add(all, kind, MESSAGE_CRITICAL, "", since.ms, "%s", "");
    if (!concern)
        return;
    concern_restore_start_time(agent, concern);
    concern_set_remedy(agent, concern, why.remedy);
    const struct feed_validator known = status_get_validator(agent, agent->core.self);
    bool votes_nil = feed_has_voted_nil(&known, view_head(agent_view(agent)));
    text_fit(concern->text, sizeof concern->text, "%s %s %s: %s",
             *agent->self.moniker ? agent->self.moniker : "this validator",
             votes_nil ? "votes for nil, and has voted for no block since"
                       : "has signed nothing since",
             format_clock_time(concern->since_ms, time), why.text);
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

/* Returns the best sentence on why a turn takes long: what blocks it, why the node is down, the
 * last failure, the runtime's progress, or else the turn's state. */
static const char *explain_turn_delay(const struct agent *agent,
                                      const struct validator_status *status)
{
    const char *progress = agent->node.step != STEP_NONE ? agent->node.text : "";
    if (guard_is_signer_away(agent))
        return "its remote signer is away";
    const char *const texts[] = {status->why.code ? status->why.sentence : "", agent->node.trouble,
                                 agent->node.failure, progress};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (*texts[i])
            return texts[i];
    return status->sentence;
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
    const struct coord_memory *m = &agent->core.memory;
    const struct validator_status status = status_compute(agent);
    const struct advice undo =
        can_version_be_late(agent) ? advise_undo(agent) : (struct advice){.text = ""};
    const struct advice log = remedy_advise_log(agent->settings);
    char took[INPUT_DURATION_MAX], meant[INPUT_DURATION_MAX], left[INPUT_DURATION_MAX];
    char jail[100] = "";
    int64_t away_ms = planned_measure_work_ms(agent), since_ms = agent_now().ms - away_ms;
    int64_t jail_ms = status_get_time_to_jail_ms(agent);
    if (status_measure_spare_silence_ms(agent) < INT64_MAX ||
        (guard_signs_elsewhere(agent) && !coord_in_maintenance(m)))
        return; /* the concerns about the key say whether anyone signs */
    concern_format_duration(away_ms, took);
    concern_format_duration(agent->alarm.work.expected_ms, meant);
    if (settings_watches_only(agent->settings) && jail_ms >= 0 && jail_ms < INT64_MAX &&
        agent->core.own.status != COORD_JAILED)
        snprintf(jail, sizeof jail, ", and the chain jails the validator in %s",
                 concern_format_duration(jail_ms, left));
    if (coord_in_maintenance(m)) {
        concern_set_remedy(
            agent,
            concern_add(
                all, MESSAGE_AWAY, MESSAGE_CRITICAL, "", since_ms,
                "it has been paused by hand for longer than the planned %s: %s so far%s%s%s; "
                "when its node is running again, run `stagger unpause`",
                meant, took, *agent->turn.reason ? ", because of " : "", agent->turn.reason, jail),
            SHELL_LINE("stagger", "unpause"));
        return;
    }
    struct concern *concern = concern_add(
        all, MESSAGE_AWAY, MESSAGE_CRITICAL, "", since_ms,
        "its turn is taking longer than the planned %s: %s so far%s; %s%s%.300s; %s", meant, took,
        jail, undo.text, *undo.text ? "; " : "", explain_turn_delay(agent, &status), log.text);
    if (!status_is_version_opening(agent))
        concern_set_remedy(agent, concern, undo.remedy);
    concern_set_remedy(agent, concern, status.why.remedy);
    concern_set_remedy(agent, concern, log.remedy);
}

bool concerns_report_awaited_signature(const struct agent *agent, struct concerns *all)
{
    static const enum message_kind kinds[] = {MESSAGE_NODE, MESSAGE_AWAY};
    if (concern_find_recent(agent, MESSAGE_SIGNING) && agent->alarm.work.is_repair)
        return false; /* this node has answered before, too */
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        const char *about = concern_find_recent(agent, kinds[i]);
        struct concern *concern =
            about ? concern_add(all, kinds[i], concern_get_recovery_level(agent, kinds[i]), about,
                                0, "it should sign now; waiting for its first signature")
                  : NULL;
        if (concern)
            return concern->is_recovering = true;
    }
    return false;
}

/* Reports missing signatures in a turn although runtime.signs_on says that other nodes sign. */
static void check_turn_downtime(const struct agent *agent, struct concerns *all)
{
    if (is_paused_for_turn(agent) && !guard_signs_elsewhere(agent) &&
        settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) && agent_is_ready(agent) &&
        !view_live(agent_view(agent), agent->core.self))
        concern_add(all, MESSAGE_SIGNING, MESSAGE_ERROR, "", 0,
                    "runtime.signs_on says that others sign while this node is down, but blocks "
                    "lack the signature: correct it, so that the next restart waits for its turn");
}

bool concerns_lack_funds_for_return(const struct agent *agent, struct advice *advice)
{
    bool out = agent_is_ready(agent) ? !agent_in_set(agent) : is_paused_for_turn(agent);
    return agent->turn.started && out && advise_funds_for_return(agent, advice);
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
        !view_live(agent_view(agent), agent->core.self) && !guard_signs_elsewhere(agent))
        concern_set_remedy(
            agent,
            concern_add(all, MESSAGE_AWAY, MESSAGE_CRITICAL, "", 0,
                        "this validator misses blocks, since it is in the set during its "
                        "maintenance: start its node, then run `stagger unpause`"),
            SHELL_LINE("stagger", "unpause"));
}

/* Reports that the new version is still migrating the data while the validator comes closer to
 * jail. */
static void report_slow_migration(const struct agent *agent, struct concerns *all)
{
    const struct advice log = remedy_advise_log(agent->settings);
    concern_set_remedy(
        agent,
        concern_add(
            all, MESSAGE_AWAY, MESSAGE_CRITICAL, "", 0,
            "its new version is still migrating the data, and the validator has missed half "
            "of the blocks that the chain forgives: there is no backup to return to, so it "
            "is left alone; %s",
            log.text),
        log.remedy);
}

/* Returns whether the missed blocks can still be those of the turn's own downtime. A node that is
 * the only source shows them when it is back, and the core sees them once all are read. */
static bool is_first_signature_awaited(const struct agent *agent)
{
    const struct coord *core = &agent->core;
    bool is_reading = core->head.n < view_head(agent_view(agent)).n;
    bool has_just_synced = core->mute.ms != INSTANT_NEVER.ms &&
                           instant_since(agent_clock(agent), core->mute) < SETTLE_MS;
    return (is_reading || has_just_synced) && !concern_find_recent(agent, MESSAGE_AWAY);
}

/* Reports a turn that takes too long, or after which the validator does not sign. */
static void check_turn_progress(const struct agent *agent, struct concerns *all)
{
    bool turn = is_paused_for_turn(agent);
    struct instant since;
    if (guard_is_on_trial(agent) && agent->guard.trial.verdict == VERDICT_IN_DANGER) {
        report_slow_migration(agent, all);
        return;
    }
    check_maintenance_without_pause(agent, all);
    if (settings_watches_only(agent->settings) && agent->chain)
        check_turn_downtime(agent, all);
    if (agent->core.memory.state == COORD_SETTLING &&
        status_signs_nothing(agent, SETTLE_MS, &since) && !is_first_signature_awaited(agent))
        report_not_signing(agent, MESSAGE_AWAY, since, all);
    else if (turn && is_turn_overdue(agent) && has_just_rejoined(agent))
        (void)concerns_report_awaited_signature(agent, all);
    else if (turn && is_turn_overdue(agent) && !is_step_being_retried(agent))
        report_overdue_turn(agent, all);
}

/* Explains why the validator is out of the set. A node that has halted for an upgrade cannot
 * return before that is installed, whatever the chain says. */
static struct advice explain_out_of_set(const struct agent *agent)
{
    const struct validator_status status = status_compute(agent);
    const char *missed = agent->node.missed;
    bool asks = settings_choice(agent->settings, SETTING_UPGRADE_MODE) == UPGRADE_ASK;
    struct advice why = {.remedy = status.why.remedy};
    if (*missed && asks && !status_is_node_worked_on(agent)) {
        why.remedy = SHELL_LINE("stagger", "upgrade", "go");
        snprintf(why.text, sizeof why.text,
                 "its node has halted for upgrade %s, and the others continue without it: `stagger "
                 "upgrade go` installs it",
                 name_shorten(missed).text);
    } else if (agent->core.own.by_trustees && agent->core.told != REASON_TRUSTEES) {
        why = advise_on_core_reason(agent, REASON_TRUSTEES);
    } else if (agent->core.own.status == COORD_JAILED) { /* whatever else holds the turn up */
        why = advise_on_jail(agent);
    } else if (agent->core.own.status == COORD_INACTIVE && agent_is_in_maintenance(agent)) {
        why = (struct advice){.text = "the chain has made it inactive for its missed blocks: "
                                      "`stagger unpause` ends the maintenance, and activates it",
                              .remedy = SHELL_LINE("stagger", "unpause")};
    } else if (status.why.code) {
        snprintf(why.text, sizeof why.text, "%s", status.why.sentence);
    } else {
        why = remedy_advise(SHELL_LINE("stagger", "explain"), " shows why");
    }
    return why;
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
    enum verdict_chain chain = guard_judge_chain(agent);
    if (!agent_is_ready(agent) || !agent_in_set(agent) ||
        !view_live(agent_view(agent), agent->core.self) || absence_measure_ms(agent) >= 0)
        return false;
    if (agent->alarm.is_silent ||
        guard_chain_height(agent) > view_head(agent_view(agent)).n + CONCERN_BEHIND_BLOCKS)
        return false;
    if (chain == VERDICT_CHAIN_IDLES)
        return status_node_answers(agent) && guard_is_node_resting(agent);
    return agent->follow.block_seen_ms > 0 && chain == VERDICT_CHAIN_MOVES &&
           !(agent_get_own_node(agent)->catching_up &&
             agent_get_own_node(agent)->latest.n >= view_head(agent_view(agent)).n);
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

/* Reports a validator that is out of the set and cannot pay for its return, or is kept out by the
 * chain (jailed, inactive, too little stake), or is out without a turn. It also checks the progress
 * of a turn, unless the chain keeps the validator out. */
static void check_set_membership(const struct agent *agent, struct concerns *all)
{
    bool turn = is_paused_for_turn(agent), ready = agent_is_ready(agent);
    bool outside = status_is_outside_at_start(agent) && *agent->log.waiting_for;
    struct advice why;
    concern_mark_known(all, MESSAGE_AWAY, is_known_to_sign(agent));
    if (concerns_lack_funds_for_return(agent, &why)) {
        concern_set_remedy(
            agent,
            concern_add(all, MESSAGE_AWAY, MESSAGE_CRITICAL, "", get_out_since_ms(agent),
                        "it is out of the set and cannot pay for its return: %s", why.text),
            why.remedy);
        return;
    }
    if (outside) {
        concern_set_remedy(agent,
                           concern_add(all, MESSAGE_AWAY, rate_absence_from_set(agent),
                                       status_name_penalty(agent), 0, "%s", agent->log.waiting_for),
                           advise_outside_set(agent).remedy);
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
    if (is_reason_outdated(agent)) {
        struct concern *concern =
            concern_add(all, MESSAGE_AWAY, MESSAGE_CRITICAL, "", get_out_since_ms(agent),
                        "it has left the set: the agent is asking the chain why");
        if (concern)
            concern->settle_ms = SILENT_MS;
        return;
    }
    why = explain_out_of_set(agent);
    concern_set_remedy(agent,
                       concern_add(all, MESSAGE_AWAY, rate_absence_from_set(agent),
                                   status_name_penalty(agent), get_out_since_ms(agent),
                                   "it is not in the set: %s", why.text),
                       why.remedy);
}

/* --- its signatures --- */

/* Returns whether the node of an idle chain has been mute for a minute. A restart that was asked
 * for explains the blocks before its start, unless an alert was open already. */
static bool is_mute_for_long(const struct agent *agent)
{
    bool is_planned = agent->queries.node_started_ms > agent->follow.block_seen_ms &&
                      agent->turn.asked_ms > agent->alarm.evidence.made_ms &&
                      !concern_find_recent(agent, MESSAGE_SIGNING);
    return absence_measure_ms(agent) >= MUTE_MS && absence_is_node_mute(agent) && !is_planned;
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
    bool answers = !agent->feed || feed_own(agent->feed)->answers;
    struct instant since;
    if (concern_find_recent(agent, MESSAGE_AWAY) &&
        status_signs_nothing(agent, SETTLE_MS, &since)) {
        report_not_signing(agent, MESSAGE_AWAY, since, all); /* which is not over before it signs */
        return;
    }
    if (!live && answers && concerns_report_awaited_signature(agent, all))
        return;
    concern_mark_known(all, MESSAGE_SIGNING, is_known_to_sign(agent));
    if (answers && is_mute_for_long(agent)) { /* which has had its minute */
        since = view_pulse(agent_view(agent), view_head(agent_view(agent)))->time;
        report_not_signing(agent, MESSAGE_SIGNING, since, all);
        return;
    }
    if (answers && status_signs_nothing(agent, SILENT_MS, &since))
        report_not_signing(agent, MESSAGE_SIGNING, since, all);
    else
        concerns_check_missed_blocks(agent, all);
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_SIGNING)
            all->list[i].settle_ms = SILENT_MS;
}

/* --- its turn --- */

/* Writes what can be done if the previous version does not return. Returns `text`. */
static const char *advise_on_return(const struct agent *agent, char *text, size_t size)
{
    const char *previous = agent->runtime ? runtime_previous(agent->runtime) : "";
    const struct shell_line repair =
        SHELL_LINE("stagger", "reboot", "--to", previous, "--file", "FILE");
    char line[SHELL_TEXT_MAX];
    if (!*previous || !runtime_traits(agent->runtime)->keeps_tree)
        return text_fit(text, size, "`stagger explain` shows what was tried");
    return text_fit(text, size,
                    "`stagger explain` shows what was tried, and `%s` replaces that binary",
                    shell_write_line(&repair, line));
}

/* Reports that a step of the turn has failed and is retried; it is critical if the turn is overdue.
 * It has the same kind as the concern about a failed turn, which can follow it. */
static void report_retried_step(const struct agent *agent, struct concerns *all)
{
    const struct coord_memory *m = &agent->core.memory;
    const char *why = agent->node.failure;
    bool overrun = is_turn_overdue(agent), back = m->step == STEP_RESTORE;
    bool can_return = m->state == COORD_OFFLINE || m->trial;
    const struct shell_line undo = SHELL_LINE("stagger", "rollback");
    struct shell_line remedy = {.count = 0};
    const char *next = can_return ? "after the last try the node returns to its previous state"
                                  : "the agent keeps trying";
    char of[32] = "", after_return[2 * SHELL_TEXT_MAX];
    if (back) {
        remedy = SHELL_LINE("stagger", "explain");
        next = advise_on_return(agent, after_return, sizeof after_return);
    } else if (can_return) {
        snprintf(of, sizeof of, " of %" PRIu32, agent->turn.policy.attempts_max);
    } else if (life_runs_own_version(&agent->owner.life, agent->owner.requests.era) &&
               advice_is_safe(agent, &undo)) {
        remedy = undo;
        next = "`stagger rollback` brings back the version from before yours";
    }
    concern_set_remedy(agent,
                       concern_add(all, MESSAGE_FAILED,
                                   overrun ? MESSAGE_CRITICAL : MESSAGE_WARNING, overrun ? "!" : "",
                                   0, "try %" PRIu32 "%s of %s has failed%s%s; %s", m->attempts, of,
                                   back && !guard_is_plain_restart(agent)
                                       ? "the return to its previous version"
                                       : "its turn",
                                   *why ? ": " : "", why, next),
                       remedy);
}

/* Says how far the return to the previous version has come after a failed turn. */
static const char *describe_return(const struct agent *agent)
{
    const struct trial_record *record = &agent->guard.trial.record;
    if (agent->core.memory.step == STEP_RESTORE || life_keeps_previous(&agent->owner.life))
        return guard_is_plain_restart(agent) ? "the node is being started again"
                                             : "the previous version is being restored";
    if (record->is_unrestored)
        return "so did the restore command (check which version runs)";
    return status_is_version_working(agent) && !guard_shows_failure(agent)
               ? "the node is back in its previous state"
               : "the node does not work yet";
}

/* Reports that the last turn failed, until the operator moves on. It does not advise a version
 * that has failed its trial. */
static void report_failed_turn(const struct agent *agent, struct concerns *all)
{
    const char *why = agent->node.failure;
    const char *target = agent->runtime ? runtime_target(agent->runtime) : "";
    /* a plain restart of a version on trial has led back from it, and another one would not
     * install it */
    bool rolled = !*target && agent->runtime && *runtime_previous(agent->runtime);
    const struct shell_line again =
        *target ? SHELL_LINE("stagger", "reboot", "--to", target) : SHELL_LINE("stagger", "reboot");
    bool is_over = agent->core.memory.step == STEP_NONE && !guard_has_previous_version(agent);
    char line[SHELL_TEXT_MAX], retry[SHELL_TEXT_MAX + 50] = "";
    if (!rolled && !agent->guard.trial.record.is_unrestored && advice_is_safe(agent, &again))
        snprintf(retry, sizeof retry, "; fix the cause, then run `%s` again",
                 shell_write_line(&again, line));
    concern_set_remedy(
        agent,
        concern_add(all, MESSAGE_FAILED, MESSAGE_ERROR, "!!", 0,
                    "its last turn failed, and %s%s%s; `stagger explain` shows what was tried%s%s",
                    describe_return(agent), *why ? ": " : "", why, retry,
                    is_over ? "; `stagger cancel` ends this alert" : ""),
        SHELL_LINE("stagger", "explain"));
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
