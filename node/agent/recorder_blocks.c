/* Counts blocks as the chain does: a member of the set has missed a block if the next block's last
 * commit has no vote of it, not even one for nil (recorder.h).
 *
 * Blocks are counted in their order, so the feed's wait while a gap before them is read
 * (recorder_gap.c). A missed block is booked on the first of these:
 *
 *     the incident during which it was made
 *     the work during which it was made
 *     whichever of those has cost the block before it
 *     a run of missed blocks, until a later block shows where that run belongs
 *
 * An incident takes over the run that leads into it, as after a power cut. A long run that ends
 * outside any incident becomes one. */
#include "node/agent/recorder_internal.h"
#include "node/feed/turns.h"

constexpr int64_t MISSES_EVENT_MS = 3600000; /* the longest time that one event of them covers */
constexpr int64_t MISSES_QUIET_MS = 600000;  /* and the shortest, unless some work begins */
constexpr int64_t SIGNED_EVENT_MS = 6 * MISSES_EVENT_MS;
constexpr uint64_t GAP_BLOCKS_MAX = 20000;
constexpr int64_t GAP_EARLY_BLOCKS = 2; /* by which the time of a gap's block precedes its votes */
constexpr int64_t LONG_RUN_BLOCKS = 5;
/* After so long without a counted block, some might have been made unseen. */
constexpr int64_t UNREAD_MS = 15000;
constexpr size_t UNREAD_WORKS_MAX = 16;

/* --- the events --- */

static json_t *build_id_json(int64_t id)
{
    return id != 0 ? json_integer(id) : nullptr;
}

void recorder_write_misses(struct agent *agent, bool is_forced)
{
    struct block_count *blocks = &agent->recorder->blocks;
    const int64_t due_ms = blocks->is_missed ? MISSES_EVENT_MS : MISSES_QUIET_MS;
    if (blocks->missed == 0 || (!is_forced && blocks->time_ms - blocks->missed_since_ms < due_ms))
        return;
    recorder_write_event(agent, "missed",
                         json_pack("{s:I, s:o, s:o*, s:o*}", "missed", (json_int_t)blocks->missed,
                                   "since", events_build_time_json(blocks->missed_since_ms),
                                   "ended_work", build_id_json(blocks->missed_by.work), "incident",
                                   build_id_json(blocks->missed_by.incident)));
    blocks->missed = 0;
}

/* All counts up to this event are in events, which events_is_count_whole() relies on. */
void recorder_write_signed(struct agent *agent, bool is_forced)
{
    const struct recorder *recorder = agent->recorder;
    struct block_count *blocks = &agent->recorder->blocks;
    const bool is_count_open = recorder->works[WORK_CURRENT].result || recorder->incident.end ||
                               blocks->run.missed > 0 || recorder_has_gap(recorder);
    const bool is_due = is_forced || blocks->time_ms - blocks->due_since_ms >= SIGNED_EVENT_MS;
    if (blocks->due_count == 0 || is_count_open || !is_due)
        return;
    recorder_write_misses(agent, true);
    recorder_write_event(agent, "signed",
                         json_pack("{s:I, s:I, s:o}", "signed", (json_int_t)blocks->signed_count,
                                   "due", (json_int_t)blocks->due_count, "since",
                                   events_build_time_json(blocks->due_since_ms)));
    blocks->signed_count = blocks->due_count = 0;
}

/* Adds missed blocks to the next event of that type, which has only one payer. */
static void add_misses(struct agent *agent, struct payer payer, int64_t count, int64_t since_ms)
{
    struct block_count *blocks = &agent->recorder->blocks;
    if (count == 0)
        return;
    if (payer.incident != blocks->missed_by.incident || payer.work != blocks->missed_by.work)
        recorder_write_misses(agent, true);
    if (blocks->missed == 0)
        blocks->missed_since_ms = since_ms;
    blocks->missed_by = payer;
    blocks->missed += count;
}

/* --- who pays for a block --- */

void recorder_note_unread_work(struct agent *agent, const struct piece *work)
{
    struct recorder *recorder = agent->recorder;
    const int64_t now_ms = agent_now().ms;
    if (now_ms - recorder->blocks.time_ms < UNREAD_MS)
        return;
    if (json_array_size(recorder->unread_works) >= UNREAD_WORKS_MAX)
        json_array_remove(recorder->unread_works, 0);
    json_array_append_new(recorder->unread_works,
                          json_pack("{s:I, s:I, s:I}", "work",
                                    (json_int_t)in_number(work->result, "work"), "since_ms",
                                    (json_int_t)recorder_to_unix_ms(recorder, work->began_ms),
                                    "until_ms", (json_int_t)now_ms));
}

/* Returns the id of the work during which the block was made, or 0. The feed's blocks are recent,
 * so the work in progress gets them even if this host's clock is wrong. */
static int64_t find_work(const struct agent *agent, const struct counted_block *block)
{
    const struct recorder *recorder = agent->recorder;
    const struct piece *current = &recorder->works[WORK_CURRENT];
    const int64_t time_ms = block->time_ms + agent->follow.clock_off_ms;
    for (size_t i = 0; i < json_array_size(recorder->unread_works); i++) {
        const json_t *work = json_array_get(recorder->unread_works, i);
        if (time_ms >= in_number(work, "since_ms") && time_ms < in_number(work, "until_ms"))
            return in_number(work, "work");
    }
    const int64_t voted_by_ms = time_ms + (GAP_EARLY_BLOCKS * agent->vitals.facts.pace.usual_ms);
    const bool is_earlier =
        block->is_from_gap && voted_by_ms < recorder_to_unix_ms(recorder, current->began_ms);
    const bool can_cost = current->has_touched_node || block->vote == VOTE_NOT_DUE;
    return can_cost && !is_earlier ? in_number(current->result, "work") : 0;
}

static struct payer find_payer(struct agent *agent, const struct counted_block *block)
{
    if (recorder_is_in_incident(agent, block))
        return (struct payer){.incident = in_number(agent->recorder->incident.end, "incident")};
    const int64_t work = find_work(agent, block);
    const struct block_count *blocks = &agent->recorder->blocks;
    if (work == 0 && blocks->is_missed && block->vote == VOTE_MISSED)
        return blocks->payer;
    return (struct payer){.work = work};
}

/* Books the costs of a run on the incident or the work. One that has ended takes no more time out
 * of the set, since its last event is written. */
static void book_costs(struct agent *agent, struct payer payer, struct silent_run costs)
{
    const struct recorder *recorder = agent->recorder;
    json_t *incident = recorder->incident.end, *work = recorder->works[WORK_CURRENT].result;
    if (work && payer.work == in_number(work, "work")) {
        recorder_add_number(work, "missed", costs.missed);
        recorder_add_number(work, "out_ms", costs.out_ms);
        return;
    }
    if (incident && payer.incident == in_number(incident, "incident")) {
        recorder_add_number(incident, "out_ms", costs.out_ms);
        if (costs.missed > 0) {
            recorder_extend_incident(agent, costs.since_ms);
            recorder_announce_incident(agent);
        }
    }
    add_misses(agent, payer, costs.missed, costs.since_ms);
}

static struct silent_run take_run(struct block_count *blocks)
{
    const struct silent_run run = blocks->run;
    blocks->run = (struct silent_run){};
    return run;
}

/* A validator that is only out of the set, as for lack of stake, has had no incident so far. */
void recorder_adopt_run(struct agent *agent)
{
    struct recorder *recorder = agent->recorder;
    const struct silent_run run = take_run(&recorder->blocks);
    const bool has_penalty = agent->alarm.incident.answer == INCIDENT_PENALTY;
    if (run.missed == 0 && (run.since_ms == 0 || !has_penalty))
        return;
    recorder_extend_incident(agent, run.since_ms);
    book_costs(agent, (struct payer){.incident = in_number(recorder->incident.end, "incident")},
               run);
}

/* Ends the run before a block of this time. A short one is booked on `payer`. */
static void end_run(struct agent *agent, struct payer payer, int64_t time_ms)
{
    struct silent_run run = take_run(&agent->recorder->blocks);
    if (run.missed >= LONG_RUN_BLOCKS && !agent->recorder->is_first_start)
        payer = (struct payer){.incident = recorder_write_past_incident(agent, &run, time_ms)};
    run.out_ms = 0;
    book_costs(agent, payer, run);
    if (payer.incident != 0)
        recorder_write_misses(agent, true);
}

static void extend_run(struct silent_run *run, struct silent_run costs)
{
    if (run->since_ms == 0 || (run->missed == 0 && costs.missed > 0))
        *run = (struct silent_run){.since_ms = costs.since_ms};
    run->missed += costs.missed;
    run->out_ms += costs.out_ms;
}

static void book_block(struct agent *agent, const struct counted_block *block)
{
    struct block_count *blocks = &agent->recorder->blocks;
    const bool is_out = block->vote == VOTE_NOT_DUE && blocks->height > 0;
    const int64_t lasted_ms = block->time_ms - blocks->time_ms;
    const struct silent_run costs = {.missed = block->vote == VOTE_MISSED,
                                     .out_ms = is_out && lasted_ms > 0 ? lasted_ms : 0,
                                     .since_ms = block->time_ms};
    if (recorder_is_in_incident(agent, block))
        recorder_adopt_run(agent);
    blocks->payer = block->vote == VOTE_GIVEN ? (struct payer){} : find_payer(agent, block);
    if (block->vote != VOTE_GIVEN && blocks->payer.incident == 0 && blocks->payer.work == 0) {
        extend_run(&blocks->run, costs);
        return;
    }
    end_run(agent, (struct payer){.work = blocks->payer.work}, block->time_ms);
    book_costs(agent, blocks->payer, costs);
}

/* --- counting --- */

void recorder_count_block(struct agent *agent, const struct counted_block *block)
{
    struct recorder *recorder = agent->recorder;
    struct block_count *blocks = &recorder->blocks;
    const int64_t made_ms = recorder_from_unix_ms(recorder, block->time_ms);
    if (!agent_is_follower(agent))
        book_block(agent, block);
    recorder->has_changed |= blocks->height == 0; /* the next agent continues from here */
    blocks->height = block->height;
    blocks->time_ms = block->time_ms;
    blocks->is_member = block->vote != VOTE_NOT_DUE;
    blocks->is_missed = block->vote == VOTE_MISSED;
    if (blocks->is_missed)
        blocks->last_miss_ms = block->time_ms;
    if (blocks->is_member && blocks->due_count++ == 0)
        blocks->due_since_ms = block->time_ms;
    blocks->signed_count += block->vote == VOTE_GIVEN;
    if (made_ms > blocks->watched_ms && made_ms <= recorder_now_ms(recorder))
        blocks->watched_ms = made_ms;
}

static void write_unseen(struct agent *agent, int64_t until_ms, uint64_t count, const char *why)
{
    recorder_write_event(agent, "unseen",
                         json_pack("{s:o, s:o, s:I, s:s*}", "since",
                                   events_build_time_json(agent->recorder->blocks.time_ms), "until",
                                   events_build_time_json(until_ms), "blocks", (json_int_t)count,
                                   "why", why));
}

void recorder_skip_blocks(struct agent *agent, uint64_t height, int64_t until_ms)
{
    struct recorder *recorder = agent->recorder;
    struct block_count *blocks = &recorder->blocks;
    json_t *payer =
        recorder->incident.end ? recorder->incident.end : recorder_find_costly_work(recorder);
    if (payer && !agent_is_follower(agent))
        recorder_add_number(payer, "unseen_blocks", (int64_t)(height - blocks->height));
    write_unseen(agent, until_ms, height - blocks->height, nullptr);
    blocks->height = height;
    if (until_ms > blocks->time_ms)
        blocks->time_ms = until_ms - 1; /* so that a block of that time is still new */
}

void recorder_begin_chain(struct agent *agent, uint64_t first)
{
    struct recorder *recorder = agent->recorder;
    recorder_forget_gap(agent);
    if (recorder->blocks.height > 0)
        recorder->blocks.height = first;
    recorder->incident.since_height = 0;
}

/* --- the feed's blocks --- */

static struct counted_block read_vote(const struct agent *agent, const struct view *view,
                                      const struct view_pulse *pulse)
{
    const uint32_t self =
        agent_is_follower(agent) ? VALIDATOR_NONE : view_find(view, agent->self.validator);
    const char sign = turns_sign(view, self, pulse->height);
    struct counted_block block = {.height = pulse->height.n,
                                  .time_ms = pulse->time.ms,
                                  .vote = sign == '.' ? VOTE_NOT_DUE : VOTE_GIVEN};
    if (sign == '0') {
        const struct feed_validator known = feed_validator(agent->feed, self);
        block.vote = feed_has_voted_nil(&known, pulse->height) ? VOTE_GIVEN : VOTE_MISSED;
    }
    return block;
}

/* Returns whether the view has the votes in this block, and they are not counted. Times rise even
 * where a new chain begins at a lower height. */
static bool is_block_new(const struct agent *agent, const struct view *view,
                         const struct view_pulse *block)
{
    const struct block_count *blocks = &agent->recorder->blocks;
    const bool has_votes = block && block->height.n > view_first(view).n &&
                           block->height.n >= agent->follow.signatures_from.n;
    return has_votes && block->height.n != blocks->height && block->time.ms > blocks->time_ms;
}

/* Returns whether `first` can be counted next. If not, the blocks before it are being read. */
static bool close_gap_before(struct agent *agent, const struct view_pulse *first)
{
    struct block_count *blocks = &agent->recorder->blocks;
    const uint64_t end = first->height.n - 1;
    if (blocks->height == 0 && blocks->time_ms != 0)
        write_unseen(agent, first->time.ms, 0, "lost");
    if (blocks->height > 0 && end > blocks->height) {
        if (!agent_is_follower(agent) && end - blocks->height <= GAP_BLOCKS_MAX) {
            blocks->gap.end = end;
            blocks->gap.until_ms = first->time.ms;
            return false;
        }
        recorder_skip_blocks(agent, end, first->time.ms);
    }
    recorder_forget_gap(agent);
    return true;
}

void recorder_count_blocks(struct agent *agent)
{
    if (!agent->recorder || !agent->feed)
        return;
    const struct view *view = feed_view(agent->feed);
    const bool is_first = agent->recorder->blocks.height == 0;
    if (is_first && !agent->follow.ready)
        return; /* what was before the first start is not this agent's history */
    const uint64_t most = is_first ? 1 : VIEW_BLOCKS_KEPT - 2;
    uint64_t count = 0;
    while (count < most &&
           is_block_new(agent, view, view_pulse(view, height_before(view_head(view), count))))
        count++;
    if (count == 0 ||
        !close_gap_before(agent, view_pulse(view, height_before(view_head(view), count - 1))))
        return;
    while (count-- > 0) {
        const struct counted_block block =
            read_vote(agent, view, view_pulse(view, height_before(view_head(view), count)));
        recorder_count_block(agent, &block);
    }
}

bool recorder_is_count_complete(const struct agent *agent)
{
    return agent_is_ready(agent) && !agent->recorder->blocks.is_missed &&
           !recorder_has_gap(agent->recorder);
}
