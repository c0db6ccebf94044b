/* Takes what the node answers and logs into its present run. */
#include <stdio.h>
#include <string.h>

#include "coord/vitals_internal.h"

constexpr int64_t LOST_MS = 30000;           /* a longer silence is more than a lost answer */
constexpr int64_t ALONE_MS = 30000;          /* in which a node that has started finds its peers */
constexpr int64_t SYNC_PRESUMED_MS = 120000; /* since its status; the clock can be wrong instead */

uint64_t vitals_mark_question(const struct vitals *vitals)
{
    return 2 * vitals->run.number + vitals_has_run_ended(vitals);
}

/* --- its status --- */

/* Returns whether the node, which answers again, has only lost an answer while no one got ahead.
 * That is no progress, so its time at its height continues. */
static bool has_only_lost_answer(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    return vitals_is_recent(vitals, run->answered_ms, LOST_MS) && !run->was_closed &&
           !vitals_is_anyone_ahead(vitals);
}

/* A block ends all that was known against the node. */
static void take_new_height(struct vitals *vitals, bool has_risen)
{
    struct vitals_run *run = &vitals->run;
    vitals_forget_failures(vitals);
    run->vote = (struct vitals_vote){};
    if (!has_risen)
        return;
    run->rose_ms = vitals->course.rose_ms = vitals->now_ms;
    if (run->peer_count == 0 && run->peers_counted_ms - run->alone_ms < ALONE_MS)
        run->peers_counted_ms = 0;
}

static void pair_with_application(struct vitals *vitals)
{
    struct vitals_run *run = &vitals->run;
    if (!run->awaits_store || run->asked_ms < run->application_ms)
        return;
    run->awaits_store = false;
    run->paired_ms = vitals->now_ms;
    run->application.stored = run->answer.block.height;
    run->application.stored_time = run->answer.block.time;
}

static void note_return(struct vitals *vitals, bool has_risen)
{
    struct vitals_run *run = &vitals->run;
    const struct vitals_outage *outage = &vitals->outage;
    if (outage->was_down && (run->back_ms == 0 || run->back_ms < outage->since_ms))
        run->back_ms = vitals->now_ms;
    if (vitals->unanswered_ms == 0 || (outage->since_ms != 0 && !has_risen))
        return;
    vitals->silence_ms = vitals->now_ms - vitals->unanswered_ms;
    vitals->unanswered_ms = 0;
}

static void take_answer(struct vitals *vitals, const struct vitals_answer *answer)
{
    struct vitals_run *run = &vitals->run;
    const struct dated_block before = vitals_get_answer(vitals)->block;
    const uint64_t height = answer->block.height;
    const uint64_t known =
        vitals_has_any_answer(vitals) ? before.height : vitals_get_failure(vitals)->height;
    const bool has_risen = before.height > 0 && height > before.height;
    const bool is_new = has_risen && run->answers && !answer->is_catching_up;
    if (height != before.height || (!run->answers && !has_only_lost_answer(vitals)))
        run->height_ms = vitals->now_ms;
    if (!run->answers || run->first_height == 0)
        run->first_height = height;
    run->answer = *answer;
    run->answer.block =
        height == before.height ? before : vitals_date_block(vitals, answer->block, is_new);
    run->answers = true;
    run->answered_ms = vitals->now_ms;
    run->silence = VITALS_SILENCE_NONE;
    run->was_closed = false;
    run->why_silent[0] = run->foreign_chain[0] = '\0';
    vitals->exits.without_answer = 0;
    if (height > known)
        take_new_height(vitals, has_risen);
    (void)vitals_keep_later_block(&vitals->course.head, run->answer.block);
    pair_with_application(vitals);
    if (has_risen && (answer->is_catching_up || vitals_is_far_behind(vitals)))
        run->gained_ms = vitals->now_ms;
    vitals_take_sync(vitals, has_risen);
    note_return(vitals, has_risen);
}

/* A block adds to a status that the same run has just given, and does not replace it. */
static void take_latest_block(struct vitals *vitals, const struct vitals_answer *block)
{
    struct vitals_answer answer = vitals->run.answer;
    answer.block = block->block;
    memcpy(answer.hash, block->hash, sizeof answer.hash);
    take_answer(vitals, &answer);
}

static void take_whole_status(struct vitals *vitals, const struct vitals_answer *status)
{
    vitals->run.status = *status;
    vitals->run.status_ms = vitals->now_ms;
    take_answer(vitals, status);
}

/* Returns whether a node that shows only this block has to be taken for one that catches up. A run
 * begins with that, until its status, a recent block or its peers show otherwise. */
static bool might_catch_up(const struct vitals *vitals, struct dated_block block)
{
    const struct vitals_run *run = &vitals->run;
    const bool was_in_sync = run->answered_ms != 0 && !run->answer.is_catching_up;
    const bool is_recent =
        instant_since(vitals->now, block.time) < vitals_get_limit_ms(vitals, VITALS_STILL_LIMIT);
    const bool is_level =
        block.height == run->answer.block.height && vitals_are_peers_level(vitals);
    if (was_in_sync || is_recent || is_level)
        return false;
    return vitals_is_recent(vitals, run->status_ms, SYNC_PRESUMED_MS);
}

static void take_block_for_status(struct vitals *vitals, const struct vitals_answer *block)
{
    struct vitals_answer answer = *block;
    if (vitals->run.status_ms == 0)
        vitals->run.status_ms = vitals->now_ms;
    answer.is_catching_up |= might_catch_up(vitals, block->block);
    take_answer(vitals, &answer);
}

static void take_silence(struct vitals *vitals, const struct vitals_event *event)
{
    struct vitals_run *run = &vitals->run;
    run->answers = run->has_told_version = run->vote.is_in_halt = false;
    run->peers_counted_ms = 0;
    run->silence = event->silence.kind;
    run->was_closed |= run->silence == VITALS_SILENCE_CLOSED;
    (void)snprintf(run->why_silent, sizeof run->why_silent, "%s", event->silence.why);
    (void)snprintf(run->foreign_chain, sizeof run->foreign_chain, "%s",
                   event->silence.chain_id ? event->silence.chain_id : "");
    if (vitals->unanswered_ms == 0)
        vitals->unanswered_ms = vitals->now_ms;
}

/* Takes the end of a question for the status, unless a later question has ended already. */
static void take_status(struct vitals *vitals, const struct vitals_event *event)
{
    struct vitals_run *run = &vitals->run;
    if (event->question.asked_ms < run->asked_ms ||
        (event->kind == VITALS_LATEST_BLOCK && !run->answers))
        return;
    if (event->kind != VITALS_SILENCE && vitals_has_run_ended(vitals))
        vitals_infer_run(vitals);
    run->asked_ms = event->question.asked_ms;
    run->heard_ms = vitals->now_ms;
    run->awaited_ms = 0;
    if (event->kind == VITALS_ANSWER)
        take_whole_status(vitals, event->answer);
    else if (event->kind == VITALS_BLOCK_FOR_STATUS)
        take_block_for_status(vitals, event->answer);
    else if (event->kind == VITALS_LATEST_BLOCK)
        take_latest_block(vitals, event->answer);
    else
        take_silence(vitals, event);
}

/* --- its other answers --- */

static void take_application(struct vitals *vitals, const struct vitals_event *event)
{
    struct vitals_run *run = &vitals->run;
    run->application = *vitals_get_application(vitals);
    run->application_ms = vitals->now_ms;
    run->is_application_silent = false;
    run->has_told_version = true;
    (void)snprintf(run->application.version, sizeof run->application.version, "%s",
                   event->application.version);
    if (event->application.applied == 0)
        return;
    run->application.applied = event->application.applied;
    run->application.app_version = event->application.app_version;
    run->awaits_store = true;
}

static void take_peer_count(struct vitals *vitals, uint32_t count)
{
    struct vitals_run *run = &vitals->run;
    if (count > 0)
        run->alone_ms = 0;
    else if (run->alone_ms == 0 || (run->peers_counted_ms == 0 && run->rose_ms < run->alone_ms))
        run->alone_ms = vitals->now_ms;
    run->peer_count = count;
    run->peers_counted_ms = vitals->now_ms;
}

/* A new vote ends a complaint, since a node logs the return of its signer only at the level info. */
static void take_vote(struct vitals *vitals, struct vitals_vote vote)
{
    struct vitals_vote *known = &vitals->run.vote;
    const bool is_new =
        vote.height > known->height || (vote.height == known->height && vote.round > known->round);
    if (is_new) {
        *known = (struct vitals_vote){
            .height = vote.height, .round = vote.round, .first_ms = vitals->now_ms};
        vitals->run.complaint = (struct vitals_complaint){};
    }
    known->is_in_halt = vote.height > 0 && vote.is_in_halt;
}

/* A complaint that can be older than the latest vote says nothing. One that is true is repeated. */
void vitals_take_complaint(struct vitals *vitals, const char *line, int64_t after_ms)
{
    struct vitals_run *run = &vitals->run;
    if (*line == '\0') {
        run->complaint = vitals->previous.complaint = (struct vitals_complaint){};
    } else if (run->vote.first_ms == 0 || run->vote.first_ms < after_ms) {
        (void)snprintf(run->complaint.line, sizeof run->complaint.line, "%s", line);
        run->complaint.read_ms = vitals->now_ms;
    }
}

/* Takes what only a node that runs can tell. */
static void take_news_of_running_node(struct vitals *vitals, const struct vitals_event *event)
{
    struct vitals_run *run = &vitals->run;
    if (event->kind == VITALS_ASKED && run->awaited_ms == 0)
        run->awaited_ms = vitals->now_ms;
    else if (event->kind == VITALS_APPLICATION)
        take_application(vitals, event);
    else if (event->kind == VITALS_CONSENSUS_ASKED && run->consensus_asked_ms < run->height_ms)
        run->consensus_asked_ms = vitals->now_ms;
    else if (event->kind == VITALS_CONSENSUS_TOLD)
        run->consensus_asked_ms = 0;
    else if (event->kind == VITALS_PEER_COUNT && run->answers)
        take_peer_count(vitals, event->peer_count);
    else if (event->kind == VITALS_VOTE && run->answers)
        take_vote(vitals, event->vote);
}

void vitals_take_news_of_run(struct vitals *vitals, const struct vitals_event *event)
{
    if (event->question.mark != vitals_mark_question(vitals))
        return;
    if (event->kind == VITALS_ANSWER || event->kind == VITALS_LATEST_BLOCK ||
        event->kind == VITALS_BLOCK_FOR_STATUS || event->kind == VITALS_SILENCE)
        take_status(vitals, event);
    else if (event->kind == VITALS_APPLICATION_SILENCE)
        vitals->run.is_application_silent = true;
    else if (!vitals_has_run_ended(vitals))
        take_news_of_running_node(vitals, event);
}
