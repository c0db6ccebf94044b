/* Watches a version on trial, and the height of the next upgrade, which ends its way back. The core
 * ends a trial with its turn or at a maintenance; this one lasts until the version has passed or
 * the previous one is back (coord/life.h). An upgrade's version passes with its first signature. */
#include <inttypes.h>

#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/guard/last_words.h"
#include "node/guard/refresh.h"
#include "node/guard/snapshot.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/home/upgrade_info.h"
#include "node/state/pace.h"
#include "proto/base/text.h"

#define SAVE_MS 5000
#define LOOK_MS 10000
#define UNLINKED_MS 180000 /* CometBFT dials a persistent peer every 5 s at first */
#define LAG_MAX 2          /* as the core has it */
#define EARLY_BLOCKS 10    /* by so many the known height can lag, or by EARLY_MS if that is more */
#define EARLY_MS 5000
#define PROOF_BLOCKS 2 /* what a version has made of a block is signed in the one after it */

/* --- facts about the trial --- */

/* Returns the height of a plan that the node has run into while the agent saw no blocks, or 0. That
 * happens if it catches up and exits at once. People also write upgrade-info.json ahead of time, so
 * without the node's log the file counts only if the chain can have come that far, at twice its
 * usual pace. */
static uint64_t find_unseen_upgrade(const struct agent *agent)
{
    uint64_t unseen = agent->guard.trial.unseen, seen = vitals_find_head(&agent->vitals);
    const char *home = place_home(agent->settings);
    if (agent->guard.needed.height > 0)
        return agent->guard.needed.height;
    if (!home || unseen == 0 || seen == 0 || !life_is_changing(&agent->owner.life))
        return 0;
    uint64_t height = upgrade_info_read_plan(home).height;
    return height > seen && height <= seen + 2 * unseen + 1 ? height : 0;
}

bool guard_has_reached_upgrade(const struct agent *agent)
{
    uint64_t height = agent->guard.trial.record.last_height;
    if (agent->guard.needed.height > 0)
        return true;
    return height > 0 && (vitals_find_head(&agent->vitals) + 1 >= height || agent->node.halted ||
                          find_unseen_upgrade(agent) == height);
}

static bool has_other_version(const struct agent *agent)
{
    const struct life_sight sight = guard_gather_versions(agent);
    return life_has_other_version(&agent->owner.life, &sight);
}

bool guard_has_previous_version(const struct agent *agent)
{
    return agent->runtime && guard_is_on_trial(agent) && has_other_version(agent);
}

bool guard_can_roll_back(const struct agent *agent)
{
    return guard_has_previous_version(agent) &&
           (agent->owner.life.subject == LIFE_OF_DATA || !guard_has_reached_upgrade(agent));
}

/* --- the record --- */

/* Discards what the node has shown in the trial so far, so that it is judged from scratch. */
static void reset_evidence(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    trial->evidence = (struct verdict_evidence){.has_signed_last = trial->record.has_signed_last};
    trial->works = (struct node_progress){.sampled_ms = 0};
    trial->verdict = VERDICT_OPEN;
}

void guard_note_exit(struct agent *agent)
{
    if (guard_is_on_trial(agent) && !agent->guard.cause.signer.has_caused_exit)
        reset_evidence(agent);
}

void guard_adopt_trial(struct agent *agent, const struct coord_memory *memory)
{
    struct guard_trial *trial = &agent->guard.trial;
    if (trial->is_loaded || (!memory->trial && memory->step != STEP_RESTORE))
        return;
    trial->record.account =
        (struct verdict_account){.budget = VERDICT_NO_BUDGET, .share_before = VERDICT_ALL};
    trial->record.counts_from = trial->record.counted_at = agent_now();
    agent->owner.life.stage = memory->trial ? LIFE_ON_TRIAL : LIFE_RETURNING;
    guard_save_trial(agent);
}

void guard_end_step(struct agent *agent, enum coord_step_kind step, bool ok)
{
    agent->guard.has_no_kept_wal = false; /* the step can have been a rollback */
    /* A turn asks for its start again and again while a node is silent. */
    if (step != STEP_START || agent->owner.life.stage == LIFE_FINAL)
        reset_evidence(agent);
    if (ok) {
        const struct life_sight sight = guard_gather_versions(agent);
        guard_take_event(agent, &sight, life_judge_success(&agent->owner.life, &sight, step));
    } else if (step == STEP_RESTORE && agent->owner.life.stage == LIFE_RETURNING) {
        /* A version that the operator installs next must not be given up for one that has failed to
         * return. */
        agent->guard.trial.record.account.budget = VERDICT_NO_BUDGET;
        guard_save_trial(agent);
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
    bool is_due = guard_has_reached_upgrade(agent) &&
                  (agent->node.halted || planned == height || (is_same && record->was_upgrade_due));
    trial->is_unsaved |= !is_same || is_due != record->was_upgrade_due;
    record->was_upgrade_due = is_due;
}

/* Updates record.last_height, the height of the next upgrade, from which no rollback is possible.
 * It comes from a plan, voted or agreed, or the node's halt-height, and stays until the node is
 * beyond it with nothing on trial that could lead back. */
static void track_upgrade_height(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    const struct chain_facts *facts = agent_facts(agent);
    uint64_t own = vitals_get_height(&agent->vitals), height = record->last_height;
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
    if (guard_is_behind_replaced_data(agent, planned))
        planned = 0;
    bool is_only_restart = agent->owner.life.stage == LIFE_ON_TRIAL &&
                           agent->node.step == STEP_NONE && !agent->owner.life.has_switched &&
                           agent->runtime && !has_other_version(agent) &&
                           !runtime_has_backup(agent->runtime);
    if ((!life_is_changing(&agent->owner.life) || is_only_restart) && own > height + 1)
        height = 0;
    if (agent->node.halted && (height == 0 || height > own + 1))
        height = own > 0 ? own : 1;
    else if (planned >= own && planned > 0 && !guard_has_reached_upgrade(agent))
        height = planned;
    else if (height > 0 && facts->plan_at.known && !guard_has_reached_upgrade(agent) &&
             planned == 0)
        height = halt_settings_read_height(agent->settings);
    set_upgrade_height(agent, height, planned);
}

/* Drops the wishes of a request that has ended, and notes what has happened to the version if no
 * step runs. */
static void update_trial_from_turn(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct life *life = &agent->owner.life;
    const struct coord_memory *m = &agent->core.memory;
    if (m->errand != ERRAND_REBOOT && m->later_ms == 0 &&
        (life->wants_return || trial->record.is_waived)) {
        life->wants_return = trial->record.is_waived = false;
        trial->is_unsaved = true;
    }
    trial->was_paused |= agent_is_in_maintenance(agent) && guard_is_on_trial(agent);
    if (m->step != STEP_NONE || agent->node.step != STEP_NONE || !life_is_changing(life))
        return;
    const struct life_sight sight = guard_gather_life_sight(agent);
    guard_take_event(agent, &sight, life_judge_rest(life, &sight));
}

/* Begins a new era once the chain has reached an upgrade's height, even if it is installed by
 * hand. */
static void enter_era_if_reached(struct agent *agent)
{
    uint64_t height = agent->guard.trial.record.last_height;
    if (guard_has_reached_upgrade(agent) && !settings_chain(agent->settings)->plans_have_time &&
        !era_is_begun_by(agent->owner.requests.era, height))
        requests_enter_era(&agent->owner.requests, height);
}

/* Begins the era of an upgrade that no plan has announced, and bars rollbacks across it. A height
 * of 0 is ignored. */
static void enter_found_era(struct agent *agent, uint64_t height)
{
    if (height == 0)
        return;
    set_upgrade_height(agent, height, height);
    requests_enter_era(&agent->owner.requests, height);
    guard_save_trial(agent);
}

/* Looks for an upgrade in the node's data, its switch and the validators' signal. A plan can come
 * and go between two queries, or while no agent runs. */
static void look_for_upgrade(struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    const char *home = place_home(agent->settings);
    struct era_watch *watch = &agent->owner.versions.watch;
    struct cosmovisor tree;
    if (settings_chain(agent->settings)->plans_have_time)
        return;
    const struct height_plan asked =
        home ? upgrade_info_read_plan(home) : (struct height_plan){.height = 0};
    uint64_t lag = (uint64_t)(EARLY_MS / agent_pace_ms(agent));
    const struct era_signs signs = {
        .head = vitals_find_head(&agent->vitals),
        .switching = life->stage == LIFE_FINAL ? life->upgrade.height : 0,
        .signalled = agent_find_signalled_height(agent),
        .asked = guard_is_behind_replaced_data(agent, asked.height) ? 0 : asked.height,
        .early_blocks = lag > EARLY_BLOCKS ? lag : EARLY_BLOCKS,
        .is_asked_installed = asked.height > agent->owner.requests.era &&
                              cosmovisor_find(&tree, agent->settings, NULL) &&
                              cosmovisor_is_current(&tree, asked.name)};
    enter_found_era(agent, era_take_signs(watch, agent->owner.requests.era, &signs));
}

void guard_take_header(struct agent *agent, struct height height, uint64_t app_version)
{
    struct era_watch *watch = &agent->owner.versions.watch;
    if (!agent->runtime || settings_chain(agent->settings)->plans_have_time)
        return;
    if (app_version > watch->app_version) /* a plan names the era, if the agent knows one */
        enter_era_if_reached(agent);
    enter_found_era(agent,
                    era_take_header(watch, agent->owner.requests.era, height.n, app_version));
}

void guard_poll_trial(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    uint64_t needed = agent->guard.needed.height;
    if (needed != trial->record.last_height || !trial->record.was_upgrade_due)
        enter_found_era(agent, needed);
    enter_era_if_reached(agent); /* a node that is beyond that height makes the record forget it */
    track_upgrade_height(agent);
    enter_era_if_reached(agent);
    look_for_upgrade(agent);
    guard_poll_execution(agent);
    if (agent->turn.started)
        update_trial_from_turn(agent);
    /* The exits of a binary that was copied in by hand must not count against the patch. */
    bool is_urgent = guard_is_on_trial(agent) && runtime_traits(agent->runtime)->is_parent;
    if (is_urgent || zclock_mono() - trial->seen_ms >= LOOK_MS) {
        trial->seen_ms = zclock_mono();
        guard_look_at_version(agent);
    }
    if (trial->is_unsaved && zclock_mono() - trial->saved_ms >= SAVE_MS)
        guard_refresh_saved_trial(agent);
}

/* --- the verdict --- */

/* Returns whether the node has executed no block since its start, on a chain that makes an empty
 * one now and then. Where no signature is expected, that block is the only test of its version. */
static bool is_version_untried(const struct agent *agent)
{
    return agent_is_ready(agent) && !view_empty_blocks(agent_view(agent)) &&
           has_other_version(agent) &&
           vitals_find_executed_height(&agent->vitals) <= agent->vitals.run.first_height;
}

/* Collects what is observed of the node and the chain now, for the verdict on the version. */
static struct verdict_sight gather_verdict_facts(struct agent *agent, const struct coord_node *node)
{
    struct guard_trial *trial = &agent->guard.trial;
    bool answers = node->reachable && agent->vitals.run.answers;
    bool is_paused = guard_is_validator_paused(agent);
    bool is_follower = agent_is_follower(agent);
    bool has_failed_alone = answers && guard_has_failed_alone(agent);
    bool is_behind = vitals_is_left_behind(&agent->vitals) ||
                     (is_follower && vitals_is_far_behind(&agent->vitals)) || has_failed_alone ||
                     guard_is_behind_resting_chain(agent);
    return (struct verdict_sight){
        .now = {stall_read_awake_ms()},
        .limit_ms = settings_ms(agent->settings, SETTING_LIMITS_TRIAL),
        .chain = vitals_judge_chain(&agent->vitals),
        .unseen = guard_awaits_sources(agent) ? 0 : guard_count_unseen_misses(agent),
        .is_signing_state_rising = vitals_is_signing_state_rising(&agent->vitals),
        .is_signing_state_gaining = vitals_is_signing_state_gaining(&agent->vitals),
        .answers = answers,
        .is_in_sync = answers && !node->catching_up && node->lag <= LAG_MAX && !is_behind,
        .height = vitals_get_height(&agent->vitals),
        .works = !trial->evidence.has_opened && !guard_has_signed_since_start(agent) &&
                 !vitals_is_signer_away(&agent->vitals) &&
                 node_progress_is_active(&trial->works, runtime_pid(agent->runtime),
                                         place_home(agent->settings)),
        .has_wrong_hash = vitals_has_own_wrong_hash(&agent->vitals),
        .has_logged_failure = vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE,
        .has_wrong_key = answers && !node->key_matches && !node->catching_up,
        .is_in_set = !is_follower && !is_paused && (!agent_is_ready(agent) || agent_in_set(agent)),
        .others_sign = settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON),
        .has_backup = runtime_has_backup(agent->runtime),
        .awaits_chain = guard_trial_awaits_chain(agent),
        .has_failed_alone = has_failed_alone,
        .is_untried = is_version_untried(agent)};
}

/* Writes into node.failure the sentence that explains why the version has failed its trial. */
static void record_failure_reason(struct agent *agent, enum verdict verdict)
{
    const struct guard_trial *trial = &agent->guard.trial;
    const struct failure_line *cause = &vitals_get_failure(&agent->vitals)->line;
    char text[RUNTIME_TEXT_MAX];
    size_t room = sizeof text;
    struct node_words words = {.cause = cause->cause};
    bool lacks_signer = verdict != VERDICT_WRONG_HASH && vitals_is_signer_away(&agent->vitals);
    if (lacks_signer)
        text_fit(text, room, "its remote signer was away %s, so the version could not be tried",
                 verdict == VERDICT_OVER_BUDGET ? "until the budget of missed blocks was used up"
                                                : "for too long");
    else if (verdict == VERDICT_WRONG_HASH)
        text_fit(text, room, "its state differed from the chain's%s%s",
                 cause->is_measured ? ": " : "", cause->is_measured ? cause->text : "");
    else if (verdict == VERDICT_CONSENSUS_FAILURE)
        text_fit(text, room, "the node stopped taking blocks, and the others continued");
    else if (verdict == VERDICT_SIGNS_NOTHING && trial->has_voted_nil)
        text_fit(text, room, "the validator voted for nil with it, and for no block");
    else if (verdict == VERDICT_SIGNS_TOO_LITTLE && trial->has_voted_nil)
        text_fit(text, room,
                 "the validator voted for nil with it, and for only %" PRIu32 " of %" PRIu32
                 " blocks",
                 trial->evidence.signatures, trial->evidence.signatures + trial->evidence.misses);
    else if (verdict == VERDICT_SIGNS_TOO_LITTLE)
        text_fit(text, room, "the validator signed only %" PRIu32 " of %" PRIu32 " blocks with it",
                 trial->evidence.signatures, trial->evidence.signatures + trial->evidence.misses);
    else if (verdict == VERDICT_OVER_BUDGET)
        text_fit(text, room,
                 "the validator missed about %" PRIu64 " blocks, and its budget was %" PRIu64,
                 trial->record.account.missed + guard_count_unseen_misses(agent),
                 trial->record.account.budget);
    else
        text_fit(text, room, "it was running, but %s with it",
                 agent_is_follower(agent) ? "the node took no blocks"
                                          : "the validator signed nothing");
    if (lacks_signer)
        words = node_words_quote(vitals_get_complaint(&agent->vitals)->line);
    else if (!cause->is_measured)
        memcpy(words.quote, cause->text, sizeof words.quote);
    last_words_set_failure(agent, text, &words);
}

/* Returns whether the turn's installation or start can be given up for the previous version. */
static bool can_step_be_undone(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    return agent->core.memory.step == STEP_REINIT && life->subject == LIFE_OF_VERSION
               ? *life->version != '\0'
               : guard_can_roll_back(agent);
}

/* Returns the budget's verdict on the step in progress, if a rollback could take its place. */
static enum verdict judge_step(const struct agent *agent, const struct verdict_sight *sight)
{
    const struct guard_trial *trial = &agent->guard.trial;
    if (!can_step_be_undone(agent) || start_is_delayed(agent->guard.answer))
        return VERDICT_OPEN;
    return verdict_judge_budget(&trial->record.account, &trial->evidence, sight);
}

/* Returns whether the patch's installation or start waits for room on the agent's disk, and a
 * rollback could take its place. Only that has room reserved for it. */
static bool does_step_wait_for_room(const struct agent *agent)
{
    enum coord_step_kind step = agent->core.memory.step;
    bool is_held_at_gate =
        runtime_waits_at_gate(agent->runtime) && agent->guard.answer == START_NOT_ON_FULL_DISK;
    bool waits = agent->node.step == STEP_NONE ? agent->core.store_broken : is_held_at_gate;
    return (step == STEP_REINIT || step == STEP_START) && waits && can_step_be_undone(agent);
}

/* Returns whether the node shows no sign that it runs, and so needs the step. */
static bool does_node_need_step(const struct agent *agent, const struct verdict_sight *sight)
{
    return !sight->answers && !sight->works && agent->vitals.process.state != VITALS_PROCESS_UP;
}

static enum verdict judge_version(struct agent *agent, const struct verdict_sight *sight)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct verdict_account account = trial->record.account;
    if (!has_other_version(agent)) /* a plain restart has no budget and no share to keep */
        account = (struct verdict_account){.budget = VERDICT_NO_BUDGET, .share_before = 0};
    if (trial->is_proven)
        return VERDICT_PASSED;
    /* A patch whose work cannot be watched might be converting the only copy of the data. */
    struct verdict_sight assumed = *sight;
    assumed.works |= guard_has_previous_version(agent) && guard_migrates_without_backup(agent);
    return verdict_judge(&account, &trial->evidence, &assumed);
}

/* Returns a sentence if the new version is of no use however well it follows the chain, or NULL. */
static const char *find_defect(struct agent *agent, int64_t limit_ms, char text[FAULT_MAX])
{
    int64_t cut_ms = agent->node.unlinked_ms;
    int64_t patience_ms = limit_ms < UNLINKED_MS ? limit_ms : UNLINKED_MS;
    if (cut_ms != 0 && stall_measure_awake_ms(cut_ms) >= patience_ms)
        return "with it, this sentry had no connection to its validator";
    return agent->owner.life.subject == LIFE_OF_DATA
               ? guard_find_snapshot_defect(agent, text)
               : guard_find_ignored_install(agent, agent->owner.life.version);
}

/* Adds to the node's state how its version's trial stands. */
static void add_trial_state(struct agent *agent, struct coord_node *node)
{
    struct guard_trial *trial = &agent->guard.trial;
    agent->node.facts.is_migrating = false;
    const struct life *life = &agent->owner.life;
    /* The core's trial can outlast one that a person's own version has ended. */
    node->final =
        life->stage == LIFE_FINAL || (life->stage == LIFE_PROVEN && agent->core.memory.trial &&
                                      life_runs_own_version(life, agent->owner.requests.era));
    if (!agent->runtime || !guard_is_on_trial(agent))
        return;
    node->final = life->subject == LIFE_OF_VERSION &&
                  (guard_has_reached_upgrade(agent) || life->has_switched);
    node->young = node->unproven = true;
    if (agent_is_in_maintenance(agent) || guard_is_at_upgrade(agent) ||
        guard_awaits_signing_choice(agent) || guard_awaits_key_release(agent) ||
        guard_awaits_witness(agent) || guard_is_on_new_chain(agent)) {
        reset_evidence(agent);
        return;
    }
    const struct verdict_sight sight = gather_verdict_facts(agent, node);
    agent->node.facts.is_migrating = sight.works && !sight.answers;
    bool waits_for_room = does_step_wait_for_room(agent);
    if (waits_for_room && does_node_need_step(agent, &sight)) {
        node->stalled = node->overdue = true;
        last_words_set_failure(agent, "the node was down with it, and the disk was full", NULL);
        return;
    }
    if (agent->node.step != STEP_NONE) {
        trial->verdict = judge_step(agent, &sight);
        node->overdue = trial->verdict == VERDICT_OVER_BUDGET;
        if (node->overdue)
            record_failure_reason(agent, VERDICT_OVER_BUDGET);
        return;
    }
    char text[FAULT_MAX];
    const char *defect = has_other_version(agent) ? find_defect(agent, sight.limit_ms, text) : NULL;
    if (defect) {
        node->stalled = node->overdue = true;
        last_words_set_failure(agent, defect, NULL);
        return;
    }
    trial->verdict = judge_version(agent, &sight);
    node->young = node->unproven = trial->verdict != VERDICT_PASSED;
    node->stalled = verdict_has_failed(trial->verdict);
    node->overdue = trial->verdict == VERDICT_OVER_BUDGET || (node->stalled && waits_for_room);
    if (node->stalled)
        record_failure_reason(agent, trial->verdict);
}

void guard_judge_trial(struct agent *agent, struct coord_node *node)
{
    enum coord_state state = agent->core.memory.state;
    add_trial_state(agent, node);
    /* The core allows a small lag, and on a chain that rests it waits for no further block. */
    if (state >= COORD_SYNCING && state <= COORD_SETTLING && node->reachable &&
        guard_lacks_latest_block(agent))
        node->catching_up = true;
}

/* --- an upgrade's version --- */

uint64_t guard_find_proof_height(const struct agent *agent)
{
    uint64_t signed_to = place_signed_height(place_home(agent->settings)),
             height = agent->owner.life.upgrade.height;
    return (signed_to > height ? signed_to : height) + PROOF_BLOCKS;
}

/* Returns whether the node has executed a block after the upgrade's, and the chain rests there.
 * That block has the others' hash of the upgrade's result, and the next one can be ten minutes
 * away. */
static bool rests_after_upgrade(const struct agent *agent)
{
    uint64_t executed = vitals_get_application(&agent->vitals)->applied;
    return agent->vitals.run.answers && !agent->vitals.run.answer.is_catching_up &&
           executed > agent->owner.life.upgrade.height &&
           executed >= vitals_find_head(&agent->vitals) &&
           vitals_get_failure_kind(&agent->vitals) == FAILURE_NONE &&
           vitals_is_node_resting(&agent->vitals) &&
           agent->vitals.course.reports[VITALS_PEERS].height <= executed + 1 &&
           pace_measure(agent).idle_ms >= PACE_REST_MS;
}

/* Returns whether the validator signs with that version. Out of the set, being in sync is
 * enough. */
static bool has_upgrade_passed(const struct agent *agent)
{
    uint64_t proof_height = agent->guard.trial.proof_height;
    const struct view *view = agent_view(agent);
    if (place_signed_height(place_home(agent->settings)) >= proof_height ||
        rests_after_upgrade(agent))
        return true;
    if (!agent_is_ready(agent) || !agent->vitals.run.answers ||
        agent->vitals.run.answer.is_catching_up || vitals_get_height(&agent->vitals) < proof_height)
        return false;
    return agent_in_set(agent) ? view_signed(view, agent->core.self, view_head(view))
                               : vitals_get_height(&agent->vitals) + LAG_MAX >= view_head(view).n;
}

/* It has no budget, as nothing can return, and can migrate until it has taken a block after the
 * upgrade. */
enum verdict guard_judge_upgrade(struct agent *agent, bool runs)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct verdict_account account = {.budget = VERDICT_NO_BUDGET};
    if (has_upgrade_passed(agent))
        return VERDICT_PASSED;
    if (!runs)
        return VERDICT_OPEN;
    bool has_migrated = agent->vitals.run.answers &&
                        vitals_get_height(&agent->vitals) > agent->owner.life.upgrade.height;
    bool is_behind = vitals_is_left_behind(&agent->vitals);
    const struct verdict_sight sight = {
        .now = {stall_read_awake_ms()},
        .limit_ms = settings_ms(agent->settings, SETTING_LIMITS_TRIAL),
        .chain = agent_silent_ms(agent, HALTED_MS) == 0 || is_behind ? VERDICT_CHAIN_MOVES
                                                                     : VERDICT_CHAIN_HALTED,
        .answers = has_migrated,
        .is_in_sync = agent->vitals.run.answers && !agent->vitals.run.answer.is_catching_up &&
                      !is_behind &&
                      vitals_get_height(&agent->vitals) + LAG_MAX >= agent->vitals.facts.feed.head,
        .height = vitals_get_height(&agent->vitals),
        .works =
            !has_migrated && node_progress_is_active(&trial->works, runtime_pid(agent->runtime),
                                                     place_home(agent->settings)),
        .is_in_set = agent_is_ready(agent) && agent_in_set(agent)};
    /* a signature would have passed it */
    if (sight.is_in_set && vitals_get_height(&agent->vitals) > trial->evidence.height)
        verdict_count_block(&account, &trial->evidence, false);
    enum verdict verdict = verdict_judge(&account, &trial->evidence, &sight);
    trial->verdict = verdict_has_failed(verdict) ? verdict : VERDICT_OPEN;
    return trial->verdict;
}
