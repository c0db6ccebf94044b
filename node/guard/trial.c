/* Follows a change from its first step to the verdict on its version. The core ends a trial with
 * its turn or at a maintenance; the record here lasts until the version has passed or the
 * previous one is back.
 *
 *            STOP          REINIT              RESTORE             it has succeeded
 *     NONE -------> BEGUN -------> INSTALLED ----------> RETURNING -----------------> NONE
 *                                      +-- the version passes, or an upgrade replaces it --> NONE */
#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/home/upgrade_info.h"
#include "proto/base/text.h"

#define SAVE_MS 5000
#define UNLINKED_MS 180000 /* CometBFT dials a persistent peer every 5 s at first */
#define LAG_MAX 2          /* as the core has it */

/* --- facts about the trial --- */

/* Returns the height of a plan that the node has run into while the agent saw no blocks, or 0. That
 * happens if it catches up and exits at once. People also write upgrade-info.json ahead of time, so
 * the file counts only if the chain can have come that far, at twice its usual pace. */
static uint64_t find_unseen_upgrade(const struct agent *agent)
{
    uint64_t unseen = agent->guard.trial.unseen, seen = guard_chain_height(agent);
    const char *home = place_home(agent->settings);
    if (!home || unseen == 0 || seen == 0 || agent->guard.trial.record.stage == TRIAL_NONE)
        return 0;
    uint64_t height = upgrade_info_read_plan(home).height;
    return height > seen && height <= seen + 2 * unseen + 1 ? height : 0;
}

/* Returns whether the chain has reached the height of an upgrade, after which no version can be
 * rolled back. */
static bool has_reached_upgrade(const struct agent *agent)
{
    uint64_t height = agent->guard.trial.record.last_height;
    return height > 0 && (guard_chain_height(agent) + 1 >= height || agent->node.halted ||
                          find_unseen_upgrade(agent) == height);
}

/* Returns whether the change installs a different version, and is not only a restart. Where the
 * agent cannot see what is installed, as with the operator's own commands, a named version counts
 * as different; so does any change if command.restore is set, except after a switch at a height. */
static bool has_other_version(const struct agent *agent)
{
    const struct runtime *runtime = agent->runtime;
    if (agent->guard.trial.record.has_switched)
        return false;
    if (runtime_leads_back(runtime))
        return true;
    if (runtime_traits(runtime)->runs_commands)
        return *agent->guard.trial.record.version ||
               settings_given(agent->settings, SETTING_COMMAND_RESTORE);
    return !*runtime_installed(runtime) && *agent->guard.trial.record.version;
}

bool guard_has_previous_version(const struct agent *agent)
{
    return agent->runtime && guard_is_on_trial(agent) && has_other_version(agent);
}

bool guard_can_roll_back(const struct agent *agent)
{
    return guard_has_previous_version(agent) && !has_reached_upgrade(agent);
}

bool guard_has_version_failed(const struct agent *agent, const char *version)
{
    const struct trial_record *record = &agent->guard.trial.record;
    for (size_t i = 0; *version && i < GUARD_FAILED_MAX; i++)
        if (strcmp(record->failed[i], version) == 0)
            return true;
    return false;
}

/* --- the record --- */

/* Puts the record's version first in the list of failed versions if it `has_failed`, or else
 * removes it from there. */
static void update_failed_versions(struct trial_record *record, bool has_failed)
{
    char others[GUARD_FAILED_MAX][RUNTIME_TARGET_MAX] = {""};
    size_t count = 0;
    if (has_failed && *record->version)
        memcpy(others[count++], record->version, sizeof record->version);
    for (size_t i = 0; i < GUARD_FAILED_MAX && count < GUARD_FAILED_MAX; i++)
        if (*record->failed[i] && strcmp(record->failed[i], record->version) != 0)
            memcpy(others[count++], record->failed[i], sizeof record->failed[i]);
    memcpy(record->failed, others, sizeof others);
}

/* Moves the trial to `stage`, discards the verdict on its version, and saves owner.json. */
static void set_trial_stage(struct agent *agent, enum trial_stage stage)
{
    struct guard_trial *trial = &agent->guard.trial;
    bool is_postponed = trial->record.stage == TRIAL_BEGUN && stage == TRIAL_NONE;
    trial->record.stage = stage;
    trial->record.wants_return &= stage == TRIAL_INSTALLED || is_postponed;
    trial->verdict = VERDICT_OPEN;
    trial->is_proven = trial->was_paused = false;
    trial->signs_since.ms = 0;
    guard_save_trial(agent);
}

/* Discards what the node has shown in the trial so far, so that it is judged from scratch. */
static void reset_evidence(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    trial->evidence = (struct verdict_evidence){.has_signed_last = trial->record.has_signed_last};
    trial->works = (struct node_progress){.sampled_ms = 0};
    trial->verdict = VERDICT_OPEN;
}

void guard_drop_trial(struct agent *agent)
{
    if (agent->guard.trial.record.stage != TRIAL_NONE)
        set_trial_stage(agent, TRIAL_NONE);
}

void guard_note_switch(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    uint64_t version = text_hash(runtime_target(agent->runtime));
    if (record->has_switched && record->switched_to == version && record->stage == TRIAL_NONE)
        return;
    record->has_switched = true;
    record->switched_to = version;
    record->way_back = (struct way_back){.stage = WAY_BACK_CLOSED};
    set_trial_stage(agent, TRIAL_NONE);
}

void guard_adopt_trial(struct agent *agent, const struct coord_memory *memory)
{
    struct guard_trial *trial = &agent->guard.trial;
    if (trial->is_loaded || (!memory->trial && memory->step != STEP_RESTORE))
        return;
    trial->record.account =
        (struct verdict_account){.budget = VERDICT_NO_BUDGET, .share_before = VERDICT_ALL};
    trial->record.counts_from = trial->record.counted_at = agent_now();
    set_trial_stage(agent, memory->trial ? TRIAL_INSTALLED : TRIAL_RETURNING);
}

/* --- steps --- */

/* Returns whether the turn is to install the version that ran before the one on trial. */
static bool is_target_previous_version(const struct agent *agent)
{
    const char *target = runtime_target(agent->runtime);
    return *target && strcmp(target, runtime_previous(agent->runtime)) == 0;
}

/* Returns whether `target` is neither the version on trial nor the previous one. */
static bool is_third_version(const struct agent *agent, const char *target)
{
    const struct trial_record *record = &agent->guard.trial.record;
    return *target && !record->wants_return &&
           strcmp(target, runtime_previous(agent->runtime)) != 0 &&
           strcmp(target, record->version) != 0;
}

static bool does_version_work(const struct agent *agent)
{
    return agent_is_follower(agent) ? agent->guard.trial.evidence.period.ms != 0
                                    : agent->guard.trial.record.has_signed_last;
}

/* Returns whether the version that runs becomes the previous one, although its trial has not ended. A
 * rollback beyond it would not help if it was only restarted, has fixed a stuck node, or works and is
 * what the chain's plan asks for. */
static bool is_trial_superseded(const struct agent *agent, const char *target)
{
    const struct request *request =
        requests_find_latest(&agent->owner.requests, agent->guard.trial.record.version);
    bool is_planned = request && request->owner == REQUEST_OF_PLAN && does_version_work(agent);
    return is_third_version(agent, target) && guard_is_on_trial(agent) &&
           (!has_other_version(agent) || guard_has_trial_fixed_node(agent) || is_planned);
}

bool guard_keeps_backup(const struct agent *agent, const char *target)
{
    return guard_is_on_trial(agent) && runtime_has_backup(agent->runtime) &&
           !is_trial_superseded(agent, target);
}

/* Returns the last block if the chain has halted, or might have: the node is stuck or has failed,
 * and no one is seen to continue. Returns 0 otherwise. */
static uint64_t find_halt_height(const struct agent *agent)
{
    enum verdict_chain chain = guard_judge_chain(agent);
    bool is_stuck = (agent->guard.progress.answers && guard_is_node_stalled(agent)) ||
                    agent->guard.cause.line.kind != FAILURE_NONE || guard_is_crashing(agent);
    bool has_halted = chain == VERDICT_CHAIN_HALTED || (chain == VERDICT_CHAIN_UNKNOWN && is_stuck);
    return has_halted ? guard_chain_height(agent) : 0;
}

/* Records that the node is being stopped for a change, with its limit of missed blocks and its
 * halt-height. A trial in progress keeps its count, unless it is superseded. */
static void begin_change(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    const char *target = runtime_target(agent->runtime);
    uint64_t halt_height = halt_settings_read_height(agent->settings);
    if (!guard_trial_awaits_chain(agent))
        agent->witnesses.patched_at = find_halt_height(agent);
    if (record->stage == TRIAL_NONE || is_trial_superseded(agent, target)) {
        guard_note_patch_kept(agent);
        guard_begin_budget(agent);
        guard_note_running_binary(agent, true);
        record->stage = TRIAL_BEGUN;
    } else if (record->stage == TRIAL_INSTALLED && is_third_version(agent, target) &&
               agent->core.memory.attempts == 0) {
        if (!runtime_has_backup(agent->runtime)) /* as after a plain restart: one is made now */
            guard_note_health(agent);
        guard_reinstate_budget(agent);
        guard_note_running_binary(agent, true);
    } else if (record->stage == TRIAL_BEGUN && !record->is_waived &&
               agent->core.memory.attempts == 0) {
        guard_reinstate_budget(agent); /* the request can have replaced one that waived it */
    }
    if (record->is_waived)
        record->account.budget = VERDICT_NO_BUDGET;
    if (halt_height > 0 && halt_height >= agent->guard.progress.height && record->last_height == 0)
        record->last_height = halt_height;
    guard_save_trial(agent);
}

/* Marks the version on trial as failed, unless its signer is away, and records that its rollback has begun. */
static void begin_rollback(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    if (record->stage == TRIAL_RETURNING)
        return;
    guard_note_patch_undone(agent);
    if (record->stage == TRIAL_INSTALLED &&
        !runtime_is_installed(agent->runtime, runtime_previous(agent->runtime)))
        snprintf(record->version, sizeof record->version, "%s", runtime_installed(agent->runtime));
    bool has_failed = record->stage == TRIAL_INSTALLED && has_other_version(agent);
    if (has_failed)
        record->given_up_at = record->counted;
    update_failed_versions(record, has_failed && !guard_is_signer_away(agent));
    set_trial_stage(agent, TRIAL_RETURNING);
}

bool guard_is_new_version_silent(const struct agent *agent)
{
    const char *previous = runtime_previous(agent->runtime);
    return guard_is_on_trial(agent) && !does_version_work(agent) && *previous &&
           strcmp(previous, runtime_installed(agent->runtime)) != 0;
}

/* Returns whether the turn replaces a version on trial that does not sign, and only the operator's
 * commands know the names of versions. The target can then be the previous version, which must get
 * its own data. In a halted chain no one signs, and an older WAL would do harm. */
static bool is_replacing_silent_version(const struct agent *agent, const char *target)
{
    return is_third_version(agent, target) && !*runtime_previous(agent->runtime) &&
           !does_version_work(agent) && runtime_has_backup(agent->runtime) &&
           !has_reached_upgrade(agent) && guard_judge_chain(agent) != VERDICT_CHAIN_HALTED;
}

bool guard_restores_before(const struct agent *agent, const char *target)
{
    return agent->guard.trial.record.stage == TRIAL_RETURNING ||
           (guard_keeps_backup(agent, target) && is_replacing_silent_version(agent, target));
}

/* Records that a version is being installed, as the start of its trial or as a rollback. Returns
 * the step to carry out: STEP_REINIT, or STEP_RESTORE for a rollback that names no version. */
static enum coord_step_kind begin_install(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    const char *target = runtime_target(agent->runtime);
    if (record->stage == TRIAL_NONE)
        begin_change(agent);
    /* A driver that sees versions keeps the upgrade's as the previous one. */
    if (*runtime_installed(agent->runtime))
        record->has_switched = false;
    guard_reopen_trial(agent);
    bool returns = record->wants_return && (!*target || is_target_previous_version(agent));
    if (record->stage == TRIAL_INSTALLED && (returns || is_replacing_silent_version(agent, target)))
        begin_rollback(agent);
    if (record->stage == TRIAL_RETURNING)
        return guard_choose_return_step(target);
    if (*target && strcmp(target, record->version) != 0) /* that was a different version */
        record->has_signed_last = false;
    if (*target || record->stage == TRIAL_BEGUN)
        snprintf(record->version, sizeof record->version, "%s", target);
    set_trial_stage(agent, TRIAL_INSTALLED);
    return STEP_REINIT;
}

/* Returns whether a rollback must be left out, since it could lead back over an upgrade's height.
 * Short of a switch there, one that has begun or that the operator has asked for is carried out, and
 * so is one that only undoes a failed installation, in favour of a version that the agent can name. */
static bool is_rollback_barred(const struct agent *agent)
{
    const struct trial_record *record = &agent->guard.trial.record;
    bool is_automatic = agent->core.memory.failed && !record->wants_return;
    bool may_cross = record->has_started || !*runtime_previous(agent->runtime);
    return record->has_switched || (guard_is_on_trial(agent) && is_automatic && may_cross &&
                                    (record->was_upgrade_due || has_reached_upgrade(agent)));
}

/* Returns whether a person has installed a further version since the rollback began. That
 * might be of a later era, of which the agent has seen nothing. */
static bool was_replaced_by_hand(const struct agent *agent)
{
    const struct runtime *runtime = agent->runtime;
    const struct trial_record *record = &agent->guard.trial.record;
    const char *installed = runtime_installed(runtime), *target = runtime_target(runtime);
    size_t length = strlen(target);
    bool is_requested = strncmp(installed, target, length) == 0 &&
                        (installed[length] == '\0' || installed[length] == '@'); /* an image's id */
    return record->stage == TRIAL_RETURNING && record->has_started && *installed && !is_requested &&
           !runtime_is_installed(runtime, record->version) &&
           !runtime_is_installed(runtime, runtime_previous(runtime));
}

/* Records that the node is started with the version on trial. */
static void note_start(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    if (record->has_started || !guard_is_on_trial(agent))
        return;
    record->has_started = true;
    guard_save_trial(agent);
}

enum coord_step_kind guard_begin_step(struct agent *agent, enum coord_step_kind step)
{
    enum coord_step_kind actual = step;
    if (step == STEP_RESTORE && was_replaced_by_hand(agent))
        guard_note_switch(agent);
    if (step == STEP_STOP && agent->core.memory.errand == ERRAND_REBOOT)
        begin_change(agent);
    else if (step == STEP_REINIT)
        actual = begin_install(agent);
    else if (step == STEP_RESTORE && is_rollback_barred(agent))
        actual = STEP_START;
    else if (step == STEP_RESTORE)
        begin_rollback(agent);
    else if (step == STEP_START && agent->guard.trial.record.stage == TRIAL_RETURNING)
        actual = STEP_RESTORE;
    else if (step == STEP_START)
        note_start(agent);
    if (actual == STEP_REINIT || actual == STEP_RESTORE)
        guard_forget_failure_cause(agent);
    agent->node.facts.at_height = has_reached_upgrade(agent);
    return actual;
}

void guard_end_step(struct agent *agent, enum coord_step_kind step, bool ok)
{
    struct trial_record *record = &agent->guard.trial.record;
    bool returns = record->stage == TRIAL_RETURNING;
    agent->sight.is_version_current = false;
    if (step != STEP_START) /* that is asked for again and again while a node is silent */
        reset_evidence(agent);
    if (ok && step == STEP_REINIT && record->has_switched && *record->version &&
        text_hash(record->version) != record->switched_to && guard_is_on_trial(agent)) {
        record->has_switched = false; /* only now do the operator's commands lead back to it */
        guard_save_trial(agent);
    }
    if (!ok && returns && step == STEP_RESTORE) {
        /* A version that the operator installs next must not be given up for one that has failed to return. */
        record->account.budget = VERDICT_NO_BUDGET;
        guard_save_trial(agent);
    } else if (ok && returns &&
               (step == STEP_RESTORE ||
                (step == STEP_REINIT && is_target_previous_version(agent)))) {
        record->is_unrestored = runtime_is_unrestored(agent->runtime);
        if (record->way_back.stage == WAY_BACK_RESTORING)
            record->way_back.stage = WAY_BACK_USED;
        set_trial_stage(agent, TRIAL_NONE);
    } else if (ok && returns && step == STEP_REINIT) {
        snprintf(record->version, sizeof record->version, "%s", runtime_target(agent->runtime));
        set_trial_stage(agent, TRIAL_INSTALLED);
    }
}

/* --- each second --- */

/* Sets record.last_height, and notes whether its upgrade has become due. `planned` is the height of
 * the plan that stands now. */
static void set_upgrade_height(struct agent *agent, uint64_t height, uint64_t planned)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct trial_record *record = &trial->record;
    bool is_same = height == record->last_height;
    record->last_height = height;
    bool is_due = has_reached_upgrade(agent) &&
                  (agent->node.halted || planned == height || (is_same && record->was_upgrade_due));
    trial->is_unsaved |= !is_same || is_due != record->was_upgrade_due;
    record->was_upgrade_due = is_due;
}

/* Updates record.last_height, the height of the next upgrade, from which no rollback is possible.
 * It comes from a plan, voted or agreed, or the node's halt-height, and stays until the node is beyond it
 * with nothing on trial that could lead back. */
static void track_upgrade_height(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    const struct chain_facts *facts = agent_facts(agent);
    uint64_t own = agent->guard.progress.height, height = record->last_height;
    if (own == 0 && record->was_upgrade_due)
        return; /* the node has not answered since the agent's start */
    uint64_t planned =
        facts->next.present && facts->next.height > 0 ? (uint64_t)facts->next.height : 0;
    uint64_t agreed = agent->node.agreed.height;
    if (agreed > 0 && (planned == 0 || agreed < planned))
        planned = agreed;
    uint64_t unseen = find_unseen_upgrade(agent);
    if (unseen > 0)
        planned = unseen;
    bool is_only_restart = record->stage == TRIAL_INSTALLED && agent->node.step == STEP_NONE &&
                           !record->has_switched && agent->runtime && !has_other_version(agent) &&
                           !runtime_has_backup(agent->runtime);
    if ((record->stage == TRIAL_NONE || is_only_restart) && own > height + 1)
        height = 0;
    if (agent->node.halted && (height == 0 || height > own + 1))
        height = own > 0 ? own : 1;
    else if (planned >= own && planned > 0 && !has_reached_upgrade(agent))
        height = planned;
    else if (height > 0 && facts->plan_at.known && !has_reached_upgrade(agent) && planned == 0)
        height = halt_settings_read_height(agent->settings);
    set_upgrade_height(agent, height, planned);
}

/* Updates the trial's stage while no step runs. It ends if the version has passed, if nothing was
 * installed, or if the operator has restored the previous version in a maintenance. If the core has
 * dropped a rollback and the node runs, the version is on trial again. */
static void update_trial_from_turn(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    const struct coord_memory *m = &agent->core.memory;
    enum trial_stage stage = trial->record.stage;
    const char *previous = runtime_previous(agent->runtime);
    bool rests = agent_is_in_maintenance(agent),
         is_idle = m->step == STEP_NONE && agent->node.step == STEP_NONE;
    if (m->errand != ERRAND_REBOOT && m->later_ms == 0 &&
        (trial->record.wants_return || trial->record.is_waived)) {
        trial->record.wants_return = trial->record.is_waived = false;
        trial->is_unsaved = true;
    }
    trial->was_paused |= rests && stage == TRIAL_INSTALLED;
    if (!is_idle)
        return;
    if (stage == TRIAL_BEGUN && (m->state != COORD_OFFLINE || rests))
        set_trial_stage(agent, TRIAL_NONE);
    if (stage == TRIAL_RETURNING && rests && *previous && !runtime_leads_back(agent->runtime))
        set_trial_stage(agent, TRIAL_NONE);
    else if (stage == TRIAL_RETURNING && !rests && agent->guard.progress.answers &&
             runtime_health(agent->runtime) != RUNTIME_DOWN)
        set_trial_stage(agent, TRIAL_INSTALLED);
    if (stage == TRIAL_INSTALLED && trial->verdict == VERDICT_PASSED && !m->trial &&
        !trial->record.wants_return) {
        if (has_other_version(agent))
            agent_say(agent, LEVEL_INFO, "the new version has passed its trial, and stays");
        guard_note_patch_kept(agent);
        update_failed_versions(&trial->record, false);
        set_trial_stage(agent, TRIAL_NONE);
    }
}

/* Begins a new era once the chain has reached an upgrade's height, even if it is installed by hand. */
static void enter_era_if_reached(struct agent *agent)
{
    if (has_reached_upgrade(agent) && !settings_chain(agent->settings)->plans_have_time)
        requests_enter_era(&agent->owner.requests, agent->guard.trial.record.last_height);
}

void guard_poll_trial(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    enter_era_if_reached(agent); /* a node that is beyond that height makes the record forget it */
    track_upgrade_height(agent);
    enter_era_if_reached(agent);
    if (agent->turn.started)
        update_trial_from_turn(agent);
    if (trial->is_unsaved && zclock_mono() - trial->saved_ms >= SAVE_MS)
        guard_save_trial(agent);
}

/* --- the verdict --- */

/* Collects what is observed of the node and the chain now, for the verdict on the version. */
static struct verdict_sight gather_verdict_facts(struct agent *agent, const struct coord_node *node)
{
    struct guard_trial *trial = &agent->guard.trial;
    const struct guard_progress *progress = &agent->guard.progress;
    bool answers = node->reachable && progress->answers;
    bool is_paused = guard_is_validator_paused(agent);
    bool is_follower = agent_is_follower(agent);
    bool is_behind = guard_is_left_behind(agent) || (is_follower && guard_is_far_behind(agent));
    return (struct verdict_sight){
        .now = {zclock_mono()},
        .limit_ms = settings_ms(agent->settings, SETTING_LIMITS_TRIAL),
        .chain = guard_judge_chain(agent),
        .unseen = trial->unseen,
        .answers = answers,
        .is_in_sync = answers && !node->catching_up && node->lag <= LAG_MAX && !is_behind,
        .height = progress->height,
        .works = !trial->evidence.has_opened && !guard_is_signer_away(agent) &&
                 node_progress_is_active(&trial->works, runtime_pid(agent->runtime),
                                         place_home(agent->settings)),
        .has_wrong_hash = agent->guard.cause.line.kind == FAILURE_WRONG_HASH,
        .has_logged_failure = agent->guard.cause.line.kind != FAILURE_NONE,
        .has_wrong_key = answers && !node->key_matches && !node->catching_up,
        .is_in_set = !is_follower && !is_paused && (!agent_is_ready(agent) || agent_in_set(agent)),
        .others_sign = settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON),
        .has_backup = runtime_has_backup(agent->runtime),
        .awaits_chain = guard_trial_awaits_chain(agent)};
}

/* Writes into node.failure the sentence that explains why the version has failed its trial. */
static void record_failure_reason(struct agent *agent, enum verdict verdict)
{
    const struct guard_trial *trial = &agent->guard.trial;
    const struct failure_line *cause = &agent->guard.cause.line;
    char *text = agent->node.failure;
    size_t room = sizeof agent->node.failure;
    if (verdict != VERDICT_WRONG_HASH && guard_is_signer_away(agent))
        text_fit(text, room, "its remote signer was away %s, so the version could not be tried: %s",
                 verdict == VERDICT_OVER_BUDGET ? "until the budget of missed blocks was used up"
                                                : "for too long",
                 agent->guard.cause.signer.line);
    else if (verdict == VERDICT_WRONG_HASH)
        text_fit(text, room, "its state differed from the chain's: %s", cause->text);
    else if (verdict == VERDICT_SIGNS_TOO_LITTLE)
        text_fit(text, room, "the validator signed only %" PRIu32 " of %" PRIu32 " blocks with it",
                 trial->evidence.signatures, trial->evidence.signatures + trial->evidence.misses);
    else if (verdict == VERDICT_OVER_BUDGET)
        text_fit(text, room,
                 "the validator missed about %" PRIu64 " blocks, and its budget was %" PRIu64
                 "%s%s",
                 trial->record.account.missed + trial->unseen, trial->record.account.budget,
                 *cause->text ? ": " : "", cause->text);
    else
        text_fit(text, room, "it was running, but %s with it%s%s",
                 agent_is_follower(agent) ? "the node took no blocks"
                                          : "the validator signed nothing",
                 *cause->text ? ": " : "", cause->text);
}

/* Returns whether the step in progress has cost more missed blocks than the change may, and must be
 * cut short. That applies only to a version that can be rolled back, and not to a data migration
 * without a backup. */
static bool is_step_overdue(struct agent *agent, const struct verdict_sight *sight)
{
    struct guard_trial *trial = &agent->guard.trial;
    enum coord_step_kind step = agent->core.memory.step;
    bool can_return =
        step == STEP_REINIT ? *trial->record.version != '\0' : guard_can_roll_back(agent);
    bool migrates = step == STEP_START && !sight->has_backup && sight->works;
    return can_return && !migrates && !start_is_delayed(agent->guard.answer) &&
           verdict_is_over_budget(&trial->record.account, &trial->evidence, sight);
}

/* Returns whether the version on trial might be converting data that no backup could bring back:
 * it is busy, and has not opened its RPC yet. */
static bool may_migrate_without_backup(const struct agent *agent, const struct verdict_sight *sight)
{
    return sight->works && !sight->answers && !sight->has_backup && has_other_version(agent) &&
           runtime_health(agent->runtime) != RUNTIME_DOWN && !guard_is_crashing(agent) &&
           place_home(agent->settings);
}

/* Returns the verdict on the version on trial. The evidence starts again whenever the node has
 * exited, but not for want of its signer: limits.trial has to end such a trial. */
static enum verdict judge_version(struct agent *agent, const struct verdict_sight *sight)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct verdict_account account = trial->record.account;
    if (!has_other_version(agent)) /* a plain restart has no budget and no share to keep */
        account = (struct verdict_account){.budget = VERDICT_NO_BUDGET, .share_before = 0};
    if (trial->falls != agent->node.falls && !agent->guard.cause.signer.has_caused_exit)
        reset_evidence(agent);
    trial->falls = agent->node.falls;
    return trial->is_proven ? VERDICT_PASSED : verdict_judge(&account, &trial->evidence, sight);
}

/* Returns a sentence if the new version is of no use however well it follows the chain, or NULL. */
static const char *find_defect(struct agent *agent, int64_t limit_ms)
{
    int64_t cut_ms = agent->node.unlinked_ms;
    if (cut_ms != 0 && zclock_mono() - cut_ms >= (limit_ms < UNLINKED_MS ? limit_ms : UNLINKED_MS))
        return "with it, this sentry had no connection to its validator";
    return guard_find_ignored_install(agent, agent->guard.trial.record.version);
}

void guard_judge_trial(struct agent *agent, struct coord_node *node)
{
    struct guard_trial *trial = &agent->guard.trial;
    agent->node.facts.is_migrating = false;
    if (!agent->runtime || !guard_is_on_trial(agent))
        return;
    node->final = has_reached_upgrade(agent) || trial->record.has_switched;
    node->young = node->unproven = true;
    if (agent_is_in_maintenance(agent) || guard_is_at_upgrade(agent) ||
        guard_awaits_signing_choice(agent) || guard_awaits_key_release(agent)) {
        reset_evidence(agent);
        return;
    }
    const struct verdict_sight sight = gather_verdict_facts(agent, node);
    agent->node.facts.is_migrating = sight.works && !sight.answers;
    trial->may_migrate_without_backup = may_migrate_without_backup(agent, &sight);
    if (agent->node.step != STEP_NONE) {
        node->overdue = is_step_overdue(agent, &sight);
        if (node->overdue)
            record_failure_reason(agent, VERDICT_OVER_BUDGET);
        return;
    }
    const char *defect = has_other_version(agent) ? find_defect(agent, sight.limit_ms) : NULL;
    if (defect) {
        node->stalled = node->overdue = true;
        text_fit(agent->node.failure, sizeof agent->node.failure, "%s", defect);
        return;
    }
    trial->verdict = judge_version(agent, &sight);
    node->young = node->unproven = trial->verdict != VERDICT_PASSED;
    node->stalled = verdict_has_failed(trial->verdict);
    node->overdue = trial->verdict == VERDICT_OVER_BUDGET;
    if (node->stalled)
        record_failure_reason(agent, trial->verdict);
}
