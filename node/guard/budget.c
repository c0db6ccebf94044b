/* Counts the blocks that a change costs the validator, against its budget (coord/verdict.h). */
#include "node/feed/turns.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/state/pace.h"

#define SILENT_MS 20000 /* for so long a validator that works can miss every block */

/* --- when the change begins --- */

/* Returns how many blocks the chain lets the validator miss: INT64_MAX for no limit, or -1 if that
 * is not known. On KIRA only blocks that are missed in a row count, and none while the validator is
 * paused. */
static int64_t count_tolerated_misses(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    uint64_t allowed = facts->properties.max_mischance + facts->properties.mischance_confidence;
    if (settings_watches_only(agent->settings) || agent_is_follower(agent))
        return agent_misses_left(agent);
    return facts->properties_at.known && allowed > 0 ? (int64_t)allowed : INT64_MAX;
}

struct signatures {
    uint32_t latest_misses; /* in a row, up to the latest block */
    uint32_t blocks, signs; /* before those */
    uint32_t longest_run;   /* of misses among `blocks` */
};

/* Counts the blocks that the validator has missed in a row up to the latest one and, separately,
 * the view's earlier blocks and how many of them it signed. */
static struct signatures count_signatures(const struct agent *agent)
{
    struct signatures count = {0};
    uint32_t run = 0;
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    struct height at = view ? view_head(view) : HEIGHT_NONE;
    for (uint32_t i = 0; view && i + 2 < VIEW_BLOCKS_KEPT && view_pulse(view, at) &&
                         at.n >= agent->follow.signatures_from.n;
         i++, at.n--) {
        char sign = turns_sign(view, agent->core.self, at);
        bool is_latest_run = count.signs == 0 && sign != '1';
        count.latest_misses += is_latest_run && sign == '0';
        count.blocks += !is_latest_run && sign != '.';
        count.signs += sign == '1';
        run = sign == '1' ? 0 : run + (!is_latest_run && sign == '0');
        if (run > count.longest_run)
            count.longest_run = run;
    }
    return count;
}

/* Returns whether the node signs, is only in sync, or is stuck, or that this is unknown. */
static enum backup_health classify_node_health(const struct agent *agent, struct signatures count)
{
    bool follows = agent->vitals.run.answers && !agent->vitals.run.answer.is_catching_up;
    bool is_stuck = vitals_is_node_stuck(&agent->vitals);
    bool is_mute = follows && count.latest_misses * agent_pace_ms(agent) >= SILENT_MS;
    if (vitals_get_failure_kind(&agent->vitals) == FAILURE_NEEDS_UPGRADE || agent->node.halted)
        return BACKUP_UNKNOWN; /* it has stopped where it should */
    if (is_stuck || vitals_is_crashing(&agent->vitals) ||
        vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE)
        return BACKUP_STUCK;
    if (!follows)
        return BACKUP_UNKNOWN;
    return count.signs > 0 && !is_mute && agent_in_set(agent) ? BACKUP_SIGNING : BACKUP_IN_SYNC;
}

/* Returns how many blocks a version change may cost before it is rolled back: half of what the
 * chain tolerates. It is VERDICT_NO_BUDGET if the chain has no known limit, or the previous version
 * was stuck. */
static uint64_t compute_miss_budget(const struct agent *agent)
{
    int64_t forgiven = count_tolerated_misses(agent);
    bool has_limit = forgiven >= 0 && forgiven != INT64_MAX;
    return verdict_budget(has_limit ? (uint64_t)forgiven : VERDICT_NO_BUDGET,
                          agent->guard.trial.record.health != BACKUP_STUCK);
}

bool guard_has_trial_fixed_node(const struct agent *agent)
{
    const struct trial_record *record = &agent->guard.trial.record;
    enum backup_health health = classify_node_health(agent, count_signatures(agent));
    bool still_signs = health == BACKUP_SIGNING && agent->guard.trial.evidence.signatures > 0;
    return agent->owner.life.stage == LIFE_ON_TRIAL && record->health == BACKUP_STUCK &&
           (record->has_signed_last || still_signs || agent_is_follower(agent)) &&
           (health == BACKUP_SIGNING || health == BACKUP_IN_SYNC);
}

void guard_note_health(struct agent *agent)
{
    agent->guard.trial.record.health = classify_node_health(agent, count_signatures(agent));
}

static uint32_t compute_share(uint32_t signs, uint32_t blocks)
{
    return blocks > 0 ? signs * VERDICT_ALL / blocks : VERDICT_ALL;
}

/* Returns the account of a change that begins now. While the view has blocks of a version that was
 * given up, the shares from before that version stand, or it would lower the bar for the next. */
static struct verdict_account open_account(const struct agent *agent, struct signatures count)
{
    const struct trial_record *record = &agent->guard.trial.record;
    struct verdict_account account = {
        .budget = compute_miss_budget(agent),
        .share_before = compute_share(count.signs, count.blocks),
        .steady_share = compute_share(count.signs, count.blocks - count.longest_run)};
    if (agent_is_ready(agent) && view_pulse(agent_view(agent), record->given_up_at)) {
        account.share_before = record->account.share_before;
        account.steady_share = record->account.steady_share;
    }
    return account;
}

void guard_begin_budget(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    const struct signatures count = count_signatures(agent);
    record->health = classify_node_health(agent, count);
    record->account = open_account(agent, count);
    record->jailed_until.ms = agent_facts(agent)->patience.own.jailed_until_ms;
    record->counted = agent_is_ready(agent) ? view_head(agent_view(agent)) : HEIGHT_NONE;
    record->counted_at = agent_now();
    record->block_ms = pace_measure_mean_ms(agent);
    record->counts_from =
        agent_is_ready(agent) && agent->vitals.run.answers && record->health != BACKUP_STUCK
            ? (struct instant){0}
            : agent_now();
    record->rests_since.ms = 0;
    record->has_signed_last = record->is_unrestored = false;
}

void guard_reinstate_budget(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct trial_record *record = &trial->record;
    if (record->account.budget != VERDICT_NO_BUDGET)
        return;
    record->account.budget = compute_miss_budget(agent);
    record->account.missed = 0; /* the chain's count has them */
    /* After so many unseen blocks the chain has put the validator out, and no rollback helps. */
    int64_t tolerated = count_tolerated_misses(agent);
    if (tolerated >= 0 && guard_count_unseen_misses(agent) > (uint64_t)tolerated) {
        record->counts_from = record->counted_at = agent_now();
        trial->unseen = 0;
    }
}

/* --- during the change --- */

/* Tracks the run of signed blocks while the agent reads blocks from a time when it did not run. A
 * run of VERDICT_PERIOD_MS lets the version pass its trial, unless other nodes sign for the
 * validator too. */
static void track_past_signatures(struct agent *agent, struct instant time, bool is_signed)
{
    struct guard_trial *trial = &agent->guard.trial;
    if (!is_signed || trial->signs_since.ms == 0)
        trial->signs_since.ms = is_signed ? time.ms : 0;
    if (is_signed && instant_since(time, trial->signs_since) >= VERDICT_PERIOD_MS &&
        agent->owner.life.stage == LIFE_ON_TRIAL &&
        !settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON))
        trial->is_proven = true;
}

/* Returns whether the validator has voted for nil in this block's commit. That shows no working
 * version, but costs nothing of the budget. It is known only of blocks that the agent follows. */
static bool has_voted_nil(const struct agent *agent, const struct view *view, struct height height)
{
    uint32_t self = view_find(view, agent->self.validator);
    if (!agent->feed || !agent->follow.ready || self == VALIDATOR_NONE)
        return false;
    const struct feed_validator known = feed_validator(agent->feed, self);
    return feed_has_voted_nil(&known, height);
}

/* Returns when the chain has made a block that the node has just taken, by this host's clock, which
 * the estimates use too. A node that lags takes it late, and signs it too late. So a block without
 * the signature is no further from the previous one than the chain's times say. */
static struct instant date_new_block(const struct trial_record *record, const struct view *view,
                                     struct height height, bool is_missed)
{
    const struct view_pulse *before = view_pulse(view, record->counted);
    if (!is_missed || !before)
        return agent_now();
    const struct instant at = instant_after(
        record->counted_at, instant_since(view_pulse(view, height)->time, before->time));
    return at.ms < agent_now().ms ? at : agent_now();
}

void guard_count_block(struct agent *agent, const struct view *view, struct height height)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct trial_record *record = &trial->record;
    const struct view_pulse *pulse = view_pulse(view, height);
    if (!life_is_changing(&agent->owner.life) || height.n <= record->counted.n || !pulse)
        return;
    char sign = turns_sign(view, view_find(view, agent->self.validator), height);
    bool is_new = agent->follow.ready && feed_is_level(agent->feed) &&
                  !(agent->vitals.run.answers && agent->vitals.run.answer.is_catching_up);
    bool counts = record->rests_since.ms == 0 && pulse->time.ms >= record->counts_from.ms;
    uint64_t missed = record->account.missed;
    if (counts && sign == '0' && record->counted.n > 0 && record->counts_from.ms == 0)
        record->account.missed += height.n - record->counted.n - 1;
    if (counts && sign != '.')
        verdict_count_block(&record->account, &trial->evidence, sign == '1');
    if (sign == '0')
        trial->has_voted_nil = has_voted_nil(agent, view, height);
    if (counts && sign == '0' && trial->has_voted_nil)
        record->account.missed = missed;
    if (!agent->follow.ready)
        track_past_signatures(agent, pulse->time, sign == '1');
    struct instant at = is_new ? date_new_block(record, view, height, sign == '0') : pulse->time;
    record->counted = height;
    record->counted_at = at.ms > record->counted_at.ms ? at : record->counted_at;
    /* The previous version's last signature can arrive after the install. */
    bool can_be_its_own =
        record->has_signed_last || agent->vitals.run.answers || !agent->follow.ready;
    bool has_signed =
        sign == '.' ? record->has_signed_last : trial->evidence.has_signed_last && can_be_its_own;
    trial->is_unsaved |= record->account.missed != missed || record->has_signed_last != has_signed;
    record->has_signed_last = has_signed;
}

/* Resumes counting missed blocks after a maintenance. What the chain tolerates has shrunk by the
 * blocks of the maintenance, so the budget shrinks by half of them. */
static void resume_budget_after_maintenance(struct agent *agent)
{
    struct trial_record *record = &agent->guard.trial.record;
    int64_t ms = instant_since(agent_now(), record->rests_since);
    uint64_t half = ms > 0 ? (uint64_t)(ms / agent_pace_ms(agent)) / 2 : 0;
    if (settings_watches_only(agent->settings) && record->account.budget != VERDICT_NO_BUDGET)
        record->account.budget -= half < record->account.budget ? half : record->account.budget;
    record->rests_since.ms = 0;
    record->counts_from = record->counted_at = agent_now();
    guard_save_trial(agent);
}

static bool was_validator_jailed(const struct trial_record *record)
{
    return record->counts_from.ms == INSTANT_NEVER.ms;
}

/* No validator leaves jail by itself, so the record holds until the chain shows the return. An
 * agent that restarts without blocks would otherwise interrupt a migration to save a validator that
 * has nothing to lose. */
static bool is_validator_jailed(const struct agent *agent)
{
    const struct chain_patience *patience = &agent_facts(agent)->patience;
    if (agent_is_ready(agent) && agent_in_set(agent))
        return false;
    if (agent_is_ready(agent) && patience->known)
        return patience->who.jailed;
    return was_validator_jailed(&agent->guard.trial.record);
}

/* Restarts the count of missed blocks if the validator is jailed. The chain then forgets its missed
 * blocks, and counts none until it is back. Otherwise the first block that is missed after the
 * return would roll back a good version. */
static void reset_budget_if_jailed(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct trial_record *record = &trial->record;
    const struct chain_patience *patience = &agent_facts(agent)->patience;
    bool is_new = patience->known && patience->own.jailed_until_ms > record->jailed_until.ms;
    bool was_jailed = was_validator_jailed(record), is_jailed = is_validator_jailed(agent);
    if (!is_new && !is_jailed && !was_jailed)
        return;
    uint64_t budget = record->account.budget;
    if (patience->known && budget != VERDICT_NO_BUDGET)
        budget = compute_miss_budget(agent);
    trial->is_unsaved |= is_new || is_jailed != was_jailed || record->account.missed > 0 ||
                         record->account.budget != budget;
    record->account.budget = budget;
    record->account.missed = 0;
    if (patience->known)
        record->jailed_until.ms = patience->own.jailed_until_ms;
    record->counted_at = agent_now();
    record->counts_from = is_jailed ? INSTANT_NEVER : record->counted_at;
}

bool guard_is_validator_paused(const struct agent *agent)
{
    return !settings_watches_only(agent->settings) && agent->core.memory.pause.n > 0 &&
           agent->core.memory.entered.n == 0;
}

/* Returns whether the chain is seen to make no blocks, so that no later estimate covers this
 * time. */
static bool is_chain_seen_still(const struct agent *agent)
{
    enum verdict_chain chain = vitals_judge_chain(&agent->vitals);
    bool follows = agent->vitals.run.answers && !agent->vitals.run.answer.is_catching_up &&
                   !guard_lacks_latest_block(agent);
    return chain == VERDICT_CHAIN_HALTED || (chain == VERDICT_CHAIN_IDLES && follows) ||
           guard_is_at_upgrade(agent) || guard_sees_halt_continue(agent);
}

/* Drops the count of the old chain's blocks. It begins again when the agent follows the new one. */
static void reset_count_for_new_chain(struct guard_trial *trial)
{
    struct trial_record *record = &trial->record;
    record->account.missed = 0;
    record->counted = HEIGHT_NONE;
    record->counts_from = record->counted_at = agent_now();
    trial->is_unsaved = true;
}

void guard_poll_budget(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    struct trial_record *record = &trial->record;
    bool rests = agent_is_in_maintenance(agent) || guard_awaits_witness(agent);
    if (!life_is_changing(&agent->owner.life))
        return;
    if (agent_is_ready(agent))
        record->block_ms = pace_measure_mean_ms(agent);
    if (trial->lacks_budget && agent_is_ready(agent) && count_tolerated_misses(agent) >= 0) {
        trial->lacks_budget = false;
        guard_reinstate_budget(agent);
        guard_save_trial(agent);
    }
    if (rests && record->rests_since.ms == 0) {
        if (!guard_is_validator_paused(agent) && !guard_awaits_sources(agent))
            record->account.missed += guard_count_unseen_misses(agent);
        record->rests_since = agent_now();
        guard_save_trial(agent);
    } else if (!rests && record->rests_since.ms != 0) {
        resume_budget_after_maintenance(agent);
    }
    reset_budget_if_jailed(agent);
    if (guard_is_on_new_chain(agent))
        reset_count_for_new_chain(trial);
    if (is_chain_seen_still(agent))
        record->counted_at = agent_now();
    trial->unseen = rests ? 0 : guard_count_unseen_blocks(agent, record->counted_at);
}

bool guard_do_blocks_exceed_budget(const struct agent *agent)
{
    const struct guard_trial *trial = &agent->guard.trial;
    const struct verdict_sight sight = {.chain = VERDICT_CHAIN_MOVES,
                                        .is_in_set = agent_is_ready(agent) && agent_in_set(agent)};
    return guard_is_on_trial(agent) &&
           verdict_judge_budget(&trial->record.account, &trial->evidence, &sight) != VERDICT_OPEN;
}
