/* Keeps the evidence that the node works, and the outage that only such evidence ends (rule 4). */
#include "coord/vitals_internal.h"

constexpr uint64_t SYNC_BLOCKS = 10;  /* by which a node can lag, and count as in sync */
constexpr uint64_t LAST_VOTES = 2;    /* that a node can cast beyond the latest known block */
constexpr uint64_t PAST_BLOCKS = 2;   /* nodes can have stored so many beyond an upgrade's height */
constexpr uint64_t SIGNED_BLOCKS = 3; /* one of so many has to have the signature */
constexpr uint64_t LATE_MISSES = 2;   /* fast chains omit healthy validators from single commits */
constexpr int64_t UNHEARD_BLOCKS = 2;
constexpr int64_t LATE_BLOCKS = 3;
constexpr int64_t AROUND_MS = 3000; /* by which a block can be made or seen late */
constexpr int64_t UNMEASURED_PACE_MS = 6000;

bool vitals_is_follower(const struct vitals *vitals)
{
    return vitals->facts.role == VITALS_FOLLOWER;
}

static bool is_in_set(const struct vitals *vitals)
{
    return vitals->facts.role == VITALS_VALIDATOR || vitals->facts.role == VITALS_SHARES_SIGNER;
}

/* --- evidence --- */

/* Returns the chain's latest block, or 0 if the agent can still be reading those of a stall. */
static uint64_t find_current_height(const struct vitals *vitals)
{
    return vitals_is_within(vitals, vitals->stall_ms, VITALS_STILL_LIMIT)
               ? 0
               : vitals->course.head.height;
}

static void end_outage(struct vitals *vitals)
{
    vitals->outage = (struct vitals_outage){};
    vitals->worked_ms = vitals->now_ms;
}

/* Returns whether the latest signature was made after the outage began, and after each end of a run
 * in it. The next blocks after an exit still carry the node's last votes. A fork's heights are lower,
 * and clocks can differ, so either the height or the time is enough. */
static bool is_signature_after_outage(const struct vitals *vitals)
{
    const struct vitals_outage *outage = &vitals->outage;
    const struct vitals_signatures *signatures = &vitals->signatures;
    const struct instant failed = outage->ended.ms != 0 ? outage->ended : outage->since;
    return (outage->height > 0 && signatures->evidence.height > outage->height + LAST_VOTES) ||
           signatures->voted_after.ms > failed.ms;
}

void vitals_take_signatures(struct vitals *vitals, struct dated_block block,
                            struct instant previous_time, bool has_vote)
{
    struct vitals_signatures *signatures = &vitals->signatures;
    signatures->checked_height = block.height;
    if (!has_vote || !vitals_keep_later_block(&signatures->evidence, block))
        return;
    signatures->voted_after = previous_time.ms != 0 ? previous_time : block.time;
    const bool is_own_evidence =
        vitals->facts.role == VITALS_VALIDATOR || vitals->facts.role == VITALS_OUT_OF_SET;
    if (vitals->outage.since_ms != 0 && is_own_evidence && is_signature_after_outage(vitals)) {
        signatures->proven_run = vitals->run.number;
        end_outage(vitals);
    }
}

void vitals_take_sync(struct vitals *vitals, bool has_risen)
{
    const struct vitals_answer *answer = &vitals->run.answer;
    if (answer->is_catching_up || vitals_find_head(vitals) > answer->block.height + SYNC_BLOCKS)
        return;
    if (vitals_is_follower(vitals))
        (void)vitals_keep_later_block(&vitals->signatures.evidence, answer->block);
    const bool is_taken_by_run = has_risen && answer->block.height > vitals->run.first_height;
    if (is_taken_by_run && vitals->facts.role != VITALS_VALIDATOR)
        end_outage(vitals);
    if (is_taken_by_run && vitals->outage.since_ms != 0 && vitals->outage.height == 0)
        vitals->outage.height = find_current_height(vitals);
}

int64_t vitals_measure_evidence_ms(const struct vitals *vitals)
{
    const struct dated_block *evidence = &vitals->signatures.evidence;
    return evidence->height == 0 ? VITALS_NEVER : vitals->now_ms - evidence->made_ms;
}

bool vitals_can_see_signatures(const struct vitals *vitals)
{
    const struct vitals_facts *facts = &vitals->facts;
    return facts->feed.is_following && is_in_set(vitals) &&
           vitals_is_recent(vitals, facts->feed.seen_ms,
                            (UNHEARD_BLOCKS * facts->pace.usual_ms) + AROUND_MS);
}

/* Returns whether the latest signature can be the present run's. */
static bool is_signature_of_run(const struct vitals *vitals)
{
    const int64_t start_ms = vitals_measure_start_ms(vitals);
    return start_ms == VITALS_NEVER ||
           instant_since(vitals->now, vitals->signatures.voted_after) <= start_ms;
}

bool vitals_has_just_signed(const struct vitals *vitals)
{
    const struct dated_block *evidence = &vitals->signatures.evidence;
    if (!vitals_can_see_signatures(vitals) || vitals->facts.role != VITALS_VALIDATOR ||
        vitals->process.state == VITALS_PROCESS_DOWN)
        return false;
    return evidence->height > 0 && evidence->height + SIGNED_BLOCKS > vitals->facts.feed.read &&
           is_signature_of_run(vitals);
}

int64_t vitals_measure_unsigned_ms(const struct vitals *vitals)
{
    const struct vitals_feed *feed = &vitals->facts.feed;
    if (!feed->is_following)
        return 0;
    if (feed->still_ms > 0 || !is_in_set(vitals) || feed->is_live)
        return feed->still_ms;
    const int64_t unsigned_ms = instant_since(vitals->now, feed->unsigned_since);
    return feed->unsigned_since.ms > 0 && unsigned_ms > 0
               ? unsigned_ms
               : vitals_get_limit_ms(vitals, VITALS_DOWN_LIMIT);
}

/* On a chain that rests, even a new block can bring a signature from long before the node fell
 * silent. Its header has the time of those votes. */
bool vitals_signs_without_rpc(const struct vitals *vitals)
{
    const int64_t unanswered_ms = vitals_measure_unanswered_ms(vitals);
    const int64_t vote_age_ms = instant_since(vitals->now, vitals->signatures.evidence.time);
    if (vitals->facts.pace.may_rest && vote_age_ms > unanswered_ms)
        return false;
    return unanswered_ms >= vitals_get_limit_ms(vitals, VITALS_DOWN_LIMIT) &&
           vitals_can_see_signatures(vitals) && vitals_measure_unsigned_ms(vitals) == 0;
}

bool vitals_is_node_up(const struct vitals *vitals)
{
    const bool has_signed_since = vitals->facts.role == VITALS_VALIDATOR &&
                                  vitals->unanswered_ms != 0 &&
                                  vitals->signatures.evidence.made_ms > vitals->unanswered_ms;
    return vitals->run.answers ||
           (has_signed_since && vitals->outage.since_ms == 0 && !vitals_has_run_ended(vitals));
}

bool vitals_has_voted_in_halt(const struct vitals *vitals)
{
    return vitals->run.vote.is_in_halt && vitals->facts.role == VITALS_VALIDATOR;
}

/* --- its age --- */

static int64_t choose_pace_ms(const struct vitals *vitals)
{
    const int64_t measured_ms = vitals->facts.pace.measured_ms;
    return measured_ms > 0 ? measured_ms : UNMEASURED_PACE_MS;
}

/* Returns whether a run that the agent has seen begin has yet to sign. Its clock can be wrong, so a
 * signature that was seen a few blocks after its first answer is enough. */
static bool awaits_first_signature(const struct vitals *vitals)
{
    return !vitals_is_follower(vitals) && !is_signature_of_run(vitals) &&
           vitals->signatures.proven_run != vitals->run.number &&
           vitals->signatures.evidence.height <= vitals->run.first_height + LAST_VOTES;
}

bool vitals_is_evidence_late(const struct vitals *vitals)
{
    const struct vitals_signatures *signatures = &vitals->signatures;
    const int64_t pace_ms = choose_pace_ms(vitals), age_ms = vitals_measure_evidence_ms(vitals);
    if (vitals->facts.pace.rest_ms > 0 || vitals->facts.role == VITALS_OUT_OF_SET)
        return false;
    const bool is_question_late = vitals->run.awaited_ms != 0 &&
                                  vitals->now_ms - vitals->run.awaited_ms >= pace_ms + AROUND_MS;
    const bool has_missed = !vitals_is_follower(vitals) &&
                            signatures->checked_height >= signatures->evidence.height + LATE_MISSES;
    return age_ms >= (LATE_BLOCKS * pace_ms) + AROUND_MS || has_missed ||
           (is_question_late && age_ms >= pace_ms + AROUND_MS) || awaits_first_signature(vitals);
}

struct alarm_facts vitals_describe_for_alarm(const struct vitals *vitals)
{
    const struct vitals_signatures *signatures = &vitals->signatures;
    const struct dated_block *head = &vitals->course.head;
    const uint64_t signed_to = signatures->evidence.height, due_from = signatures->due_from;
    return (struct alarm_facts){
        .evidence_ms = vitals_measure_evidence_ms(vitals),
        .watched_ms = vitals->now_ms - vitals->opened_ms,
        .excused_ms = ALARM_NEVER,
        .block_ms = head->height == 0 ? ALARM_NEVER : vitals->now_ms - head->made_ms,
        .is_dated_by_header = head->is_dated_by_header,
        .blocks_since =
            height_before(height_at(head->height), signed_to > due_from ? signed_to : due_from).n,
        .pace_ms = choose_pace_ms(vitals),
        .idle_ms = vitals->facts.pace.rest_ms,
        .has_unseen_blocks = vitals_find_head(vitals) > head->height + PAST_BLOCKS,
        .is_halt_proven = vitals_is_halt_proven(vitals),
        .is_sentry = vitals_is_follower(vitals),
        .is_out_of_set = vitals->facts.role == VITALS_OUT_OF_SET,
        .rose_ms = vitals_measure_age_ms(vitals, vitals->course.rose_ms),
        .state_sync_ms = ALARM_NEVER,
        .turn_ms = ALARM_NEVER,
        .step_ms = ALARM_NEVER,
        .alone_ms = vitals_measure_alone_ms(vitals)};
}

bool vitals_is_node_silent(const struct vitals *vitals)
{
    const struct alarm_facts facts = vitals_describe_for_alarm(vitals);
    return alarm_is_node_silent(&facts);
}

/* --- a chain that rests ---
 *
 * The blocks alone would show a validator that has ceased to sign only after three empty ones,
 * which is half an hour on DCL.
 *
 *     commit for block      head - 1                  head
 *     comes from            the latest block, final   the node, which saves it at two thirds
 *
 * Absence from the second proves nothing by itself. Absence from both ends "is signing". */

void vitals_take_latest_commit(struct vitals *vitals, uint64_t height, bool has_vote)
{
    struct vitals_signatures *signatures = &vitals->signatures;
    signatures->commit_height = height;
    if (has_vote)
        signatures->absent_ms = 0;
    else if (signatures->absent_ms == 0)
        signatures->absent_ms = vitals->now_ms;
}

int64_t vitals_measure_absence_ms(const struct vitals *vitals)
{
    const int64_t since_ms = vitals->signatures.absent_ms;
    return since_ms != 0 ? vitals->now_ms - since_ms : -1;
}

bool vitals_is_node_mute(const struct vitals *vitals)
{
    return vitals_measure_absence_ms(vitals) >= 0 &&
           vitals->facts.signed_height + 1 < vitals->signatures.commit_height;
}

bool vitals_is_absence_proven(const struct vitals *vitals)
{
    return vitals_is_node_mute(vitals) &&
           (vitals->facts.signed_height > 0 || vitals_is_signer_away(vitals));
}

/* --- the outage --- */

void vitals_begin_outage(struct vitals *vitals, int64_t since_ms)
{
    if (vitals->outage.since_ms != 0)
        return;
    if (vitals->worked_ms != 0 && since_ms < vitals->worked_ms)
        since_ms = vitals->worked_ms;
    vitals->outage = (struct vitals_outage){.since_ms = since_ms,
                                            .since = {vitals->now.ms - (vitals->now_ms - since_ms)},
                                            .height = find_current_height(vitals)};
}

/* Returns whether the latest known block is recent, or the node has just shown none beyond it.
 * Otherwise the node can have signed any number of blocks that the agent has yet to read. */
static bool is_head_current(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    return vitals_is_within(vitals, vitals->course.head.made_ms, VITALS_STILL_LIMIT) ||
           (vitals_is_within(vitals, run->answered_ms, VITALS_STILL_LIMIT) &&
            !run->answer.is_catching_up);
}

void vitals_note_end_in_outage(struct vitals *vitals)
{
    vitals->outage.ended = vitals->now;
    vitals->outage.height = is_head_current(vitals) ? find_current_height(vitals) : 0;
}

/* Notes the blocks for which no signature was due, because the node was not meant to give one. */
static void follow_due_blocks(struct vitals *vitals)
{
    struct vitals_signatures *signatures = &vitals->signatures;
    const struct vitals_facts *facts = &vitals->facts;
    if (!facts->is_wanted)
        signatures->is_returning = true;
    if (signatures->is_returning || facts->role == VITALS_OUT_OF_SET || signatures->due_from == 0)
        signatures->due_from = vitals->course.head.height;
    if (facts->is_wanted && vitals->run.answers)
        signatures->is_returning = false;
    if (!facts->feed.lacks_final_vote)
        signatures->absent_ms = 0;
}

static bool has_logged_trouble(const struct vitals *vitals)
{
    return vitals_get_failure_kind(vitals) != FAILURE_NONE || vitals_is_signer_away(vitals);
}

/* Returns whether the node works although no block can show that: it has voted in a halt, or is
 * seen to follow, level with its peers, while the chain rests. One that has no vote to give is
 * level in a halt too. */
static bool does_node_work_without_blocks(const struct vitals *vitals)
{
    if (vitals_has_voted_in_halt(vitals))
        return true;
    const bool can_be_level =
        vitals->facts.role != VITALS_VALIDATOR && vitals->course.kind == VERDICT_CHAIN_HALTED;
    const bool rests = vitals->course.kind == VERDICT_CHAIN_IDLES &&
                       vitals->run.stage == VITALS_FOLLOWING && !vitals_is_node_silent(vitals) &&
                       vitals_measure_absence_ms(vitals) < 0;
    const bool can_sign = !vitals->facts.cannot_sign && !has_logged_trouble(vitals);
    return (can_be_level || rests) && can_sign && vitals_are_peers_level(vitals);
}

/* Returns since when a node that runs has not worked, or 0 if nothing shows that. While a signature
 * is fresh, a node that does not answer might only be slow, or a spare does its work. */
static int64_t find_beginning_of_outage(const struct vitals *vitals)
{
    const struct dated_block *evidence = &vitals->signatures.evidence;
    const bool has_signatures = vitals->facts.role == VITALS_VALIDATOR &&
                                vitals_can_see_signatures(vitals) && vitals->facts.feed.is_live;
    if (!vitals->run.answers && vitals->unanswered_ms != 0 && !has_signatures)
        return evidence->made_ms > vitals->unanswered_ms ? evidence->made_ms
                                                         : vitals->unanswered_ms;
    if (vitals_is_node_silent(vitals))
        return evidence->height > 0 && evidence->made_ms != 0 ? evidence->made_ms
                                                              : vitals->opened_ms;
    const bool has_stopped = vitals_is_node_stuck(vitals) || has_logged_trouble(vitals) ||
                             vitals->facts.cannot_sign || vitals_is_node_mute(vitals);
    return has_stopped && !has_signatures ? vitals->now_ms : 0;
}

void vitals_judge_outage(struct vitals *vitals)
{
    follow_due_blocks(vitals);
    if (does_node_work_without_blocks(vitals)) {
        end_outage(vitals);
        return;
    }
    const int64_t since_ms = vitals->outage.since_ms == 0 ? find_beginning_of_outage(vitals) : 0;
    if (since_ms != 0)
        vitals_begin_outage(vitals, since_ms);
    if (vitals->outage.since_ms != 0 && vitals->unanswered_ms != 0 && !vitals->run.answers)
        vitals->outage.was_down = true;
}
