/* Collects the evidence about a version on trial, and judges it; verdict.h has the rules. */
#include "coord/verdict.h"

#include <assert.h>

#include "coord/budget.h"

#define SYNC_SLACK_MS 15000 /* a node that is out of sync for less has stayed in sync */
#define STUCK_MS 20000      /* after a failure, a node that stays behind for so long is stuck */
#define PASSING_SHARE 850   /* of the share before */
#define FAILING_SHARE 600
#define MUTE_BLOCKS 3     /* one to sign, one that carries the signature, and time to read that */
#define FAILING_BLOCKS 24 /* fewer do not show a share */

/* The other half is left for the rollback: the previous version has to be restored, start and
 * catch up, and misses blocks all that time. */
uint64_t verdict_budget(uint64_t forgiven, bool previous_works)
{
    return previous_works && forgiven != VERDICT_NO_BUDGET ? forgiven / 2 : VERDICT_NO_BUDGET;
}

void verdict_count_block(struct verdict_account *account, struct verdict_evidence *evidence,
                         bool is_signed)
{
    account->missed += !is_signed;
    evidence->has_signed_last = is_signed;
    if (evidence->counting.ms == 0)
        return;
    evidence->signatures += is_signed;
    evidence->run = is_signed ? 0 : evidence->run + 1;
    if (evidence->signatures == 0)
        return; /* the blocks of the restart can be read after the node is in sync */
    evidence->misses += !is_signed;
    if (evidence->run > evidence->longest_run)
        evidence->longest_run = evidence->run;
}

static bool is_budget_used_up(const struct verdict_account *account, uint64_t unseen)
{
    return account->budget != VERDICT_NO_BUDGET && account->missed + unseen >= account->budget;
}

/* Unseen blocks count as missed, because a version that keeps the node down also keeps the agent
 * from reading blocks. Waiting to see them would mean waiting until the validator is jailed. A
 * signing state that keeps the chain's pace shows that the node is not missing them now. */
enum verdict verdict_judge_budget(const struct verdict_account *account,
                                  const struct verdict_evidence *evidence,
                                  const struct verdict_sight *sight)
{
    static const enum verdict verdicts[] = {[BUDGET_KEEP] = VERDICT_OPEN,
                                            [BUDGET_PAGE] = VERDICT_IN_DANGER,
                                            [BUDGET_UNDO] = VERDICT_OVER_BUDGET};
    const uint64_t unseen = sight->is_signing_state_rising ? 0 : sight->unseen;
    struct budget_facts facts = {};
    facts.has[BUDGET_IS_LEFT] = !is_budget_used_up(account, unseen);
    facts.has[BUDGET_OUT_OF_SET] = !sight->is_in_set;
    facts.has[BUDGET_CHAIN_HALTED] = sight->chain == VERDICT_CHAIN_HALTED;
    facts.has[BUDGET_SIGNS_AGAIN] = unseen == 0 && evidence->has_signed_last;
    facts.has[BUDGET_HAS_BACKUP] = sight->has_backup;
    return verdicts[budget_decide(&facts).answer];
}

/* --- collecting evidence --- */

/* Returns whether `since` is set and lies at least `least_ms` in the past. */
static bool has_lasted(struct instant since, const struct verdict_sight *sight, int64_t least_ms)
{
    return since.ms != 0 && instant_since(sight->now, since) >= least_ms;
}

/* Records the time if the node shows progress: a first answer, a higher block or signature, work
 * on a migration, or being in sync. */
static void note_progress(struct verdict_evidence *evidence, const struct verdict_sight *sight)
{
    bool opens = sight->answers && !evidence->has_opened;
    bool rises = sight->answers && sight->height > evidence->height;
    bool migrates = !evidence->has_opened && sight->works;
    bool has_no_blocks =
        sight->chain == VERDICT_CHAIN_IDLES || sight->chain == VERDICT_CHAIN_HALTED;
    bool rests = (sight->is_in_sync && has_no_blocks) || (sight->answers && sight->awaits_chain);
    bool awaits_block =
        sight->is_in_sync && sight->chain == VERDICT_CHAIN_MOVES && !sight->has_logged_failure;
    if (evidence->progress.ms == 0 || opens || rises || migrates || rests || awaits_block ||
        sight->is_signing_state_rising || sight->is_signing_state_gaining)
        evidence->progress = sight->now;
    if (rises)
        evidence->height = sight->height;
    evidence->has_opened |= sight->answers;
}

static void restart_signature_count(struct verdict_evidence *evidence, struct instant now)
{
    evidence->counting = now;
    evidence->signatures = evidence->misses = evidence->longest_run = 0;
}

/* Tracks since when the node has stayed in sync, and since when it has not signed. Being in sync
 * counts only on a chain that moves or idles: without blocks a node proves nothing, even if no
 * one is ahead of it. */
static void note_sync(struct verdict_evidence *evidence, const struct verdict_sight *sight)
{
    bool follows = sight->is_in_sync &&
                   (sight->chain == VERDICT_CHAIN_MOVES || sight->chain == VERDICT_CHAIN_IDLES);
    if (has_lasted(evidence->in_sync, sight, SYNC_SLACK_MS))
        evidence->period.ms = 0;
    if (follows)
        evidence->in_sync = sight->now;
    if (follows && evidence->period.ms == 0)
        evidence->period = sight->now;
    if (follows && evidence->counting.ms == 0)
        restart_signature_count(evidence, sight->now);
    bool is_mute = (follows && sight->is_in_set && evidence->run > 0) ||
                   (sight->answers && sight->has_wrong_key);
    if (!is_mute) {
        evidence->mute.ms = 0;
    } else if (evidence->mute.ms == 0) {
        evidence->mute = sight->now;
        evidence->mute_height = sight->height;
    }
}

/* --- judging --- */

/* Returns whether signatures / blocks is at least `part` of `share`. */
static bool reaches_share(uint32_t share, uint64_t signatures, uint64_t blocks, uint32_t part)
{
    assert(part <= VERDICT_ALL);
    return signatures * VERDICT_ALL * VERDICT_ALL >= blocks * share * part;
}

static uint64_t count_steady_blocks(const struct verdict_evidence *evidence)
{
    assert(evidence->longest_run <= evidence->misses);
    return evidence->signatures + evidence->misses - evidence->longest_run;
}

/* Returns whether the validator has signed a far smaller share of the blocks than before. The
 * longest outage is left out on both sides, since the host or its network might have caused it. */
static bool is_share_far_lower(const struct verdict_account *account,
                               const struct verdict_evidence *evidence)
{
    uint32_t share = account->steady_share > account->share_before ? account->steady_share
                                                                   : account->share_before;
    return !reaches_share(share, evidence->signatures, count_steady_blocks(evidence),
                          FAILING_SHARE);
}

/* Returns how long a version that is in sync can fail to sign before that counts against it. */
static int64_t patience_ms(const struct verdict_sight *sight)
{
    return sight->limit_ms < TRIAL_MUTE_MS ? sight->limit_ms : TRIAL_MUTE_MS;
}

/* Returns whether the version has had the time and the blocks to sign, and has not. On a chain with
 * few blocks, the latest ones can all be from before its start. */
static bool signs_nothing(const struct verdict_evidence *evidence,
                          const struct verdict_sight *sight)
{
    return has_lasted(evidence->mute, sight, patience_ms(sight)) &&
           (sight->has_wrong_key || sight->height >= evidence->mute_height + MUTE_BLOCKS);
}

/* Returns whether the share is far lower than before, after enough time and blocks to tell. */
static bool signs_too_little(const struct verdict_account *account,
                             const struct verdict_evidence *evidence,
                             const struct verdict_sight *sight)
{
    return count_steady_blocks(evidence) >= FAILING_BLOCKS &&
           has_lasted(evidence->counting, sight, patience_ms(sight)) &&
           is_share_far_lower(account, evidence);
}

/* Returns the first reason in the table of verdict.h for which the version fails, or
 * VERDICT_IN_DANGER or VERDICT_OPEN. */
static enum verdict find_failure(const struct verdict_account *account,
                                 const struct verdict_evidence *evidence,
                                 const struct verdict_sight *sight)
{
    if (sight->has_wrong_hash && sight->chain != VERDICT_CHAIN_HALTED)
        return VERDICT_WRONG_HASH;
    if (sight->has_failed_alone && sight->chain != VERDICT_CHAIN_HALTED &&
        has_lasted(evidence->progress, sight, STUCK_MS))
        return VERDICT_CONSENSUS_FAILURE;
    if (signs_nothing(evidence, sight))
        return VERDICT_SIGNS_NOTHING;
    if (signs_too_little(account, evidence, sight))
        return VERDICT_SIGNS_TOO_LITTLE;
    if (has_lasted(evidence->progress, sight, sight->limit_ms))
        return VERDICT_NO_PROGRESS;
    return verdict_judge_budget(account, evidence, sight);
}

/* Returns whether the validator's signatures are enough for the version to pass. Those of other
 * nodes never count for a version, only its own staying in sync does, but their absence counts
 * against it. */
static bool has_signed_enough(const struct verdict_account *account,
                              const struct verdict_evidence *evidence,
                              const struct verdict_sight *sight)
{
    assert(evidence->counting.ms != 0);
    if (!sight->is_in_set)
        return true;
    if (!evidence->has_signed_last || (evidence->signatures == 0 && !sight->others_sign))
        return false;
    if (sight->chain == VERDICT_CHAIN_IDLES)
        return true;
    return !is_share_far_lower(account, evidence) &&
           reaches_share(account->share_before, evidence->signatures,
                         evidence->signatures + evidence->misses, PASSING_SHARE);
}

/* A pass ends the automatic rollback, so time alone never brings it about: the node has to be in
 * sync at this very look, and for the whole period before. A share of signatures between
 * FAILING_SHARE and PASSING_SHARE proves neither outcome, and is counted afresh. The validator
 * stays protected meanwhile, since the budget is not counted afresh. */
enum verdict verdict_judge(const struct verdict_account *account, struct verdict_evidence *evidence,
                           const struct verdict_sight *sight)
{
    note_progress(evidence, sight);
    note_sync(evidence, sight);
    enum verdict failure = find_failure(account, evidence, sight);
    if (failure != VERDICT_OPEN)
        return failure;
    if (evidence->in_sync.ms != sight->now.ms || sight->has_logged_failure || sight->is_untried ||
        !has_lasted(evidence->period, sight, VERDICT_PERIOD_MS) ||
        !has_lasted(evidence->counting, sight, VERDICT_PERIOD_MS))
        return VERDICT_OPEN;
    if (has_signed_enough(account, evidence, sight))
        return VERDICT_PASSED;
    if (evidence->has_signed_last && evidence->signatures + evidence->misses >= FAILING_BLOCKS)
        /* the next period might show a better share */
        restart_signature_count(evidence, sight->now);
    return VERDICT_OPEN;
}
