/* Counts missed blocks as the chain does: a member of the set has missed a block if the next
 * block's last commit has no vote of it, not even one for nil (recorder.h).
 *
 * A new agent reads only the latest blocks. If that leaves a gap in some work, the commits in it
 * are read from the own node, one at a time. Any other gap is recorded as not seen. */
#include <string.h>

#include "node/agent/recorder_internal.h"
#include "node/feed/turns.h"
#include "node/rpc/reply.h"

#define MISSES_EVENT_MS 3600000 /* the longest time that one event of missed blocks covers */
#define MISSES_QUIET_MS 600000  /* and the shortest, unless some work begins */
#define GAP_BLOCKS_MAX 20000
#define GAP_FAILURES_MAX 3
#define UNREAD_MS                                                                                  \
    15000 /* without a counted block, after which blocks might have been made unseen */
#define UNREAD_WORKS_MAX 16

void recorder_note_unread_work(struct agent *agent, const json_t *result)
{
    struct recorder *recorder = agent->recorder;
    const int64_t now_ms = agent_now().ms;
    if (now_ms - recorder->blocks.time_ms < UNREAD_MS)
        return;
    if (json_array_size(recorder->unread_works) >= UNREAD_WORKS_MAX)
        json_array_remove(recorder->unread_works, 0);
    json_array_append_new(recorder->unread_works,
                          json_pack("{s:I, s:I, s:I}", "work",
                                    (json_int_t)in_number(result, "work"), "since_ms",
                                    (json_int_t)events_read_time_ms(result, "began"), "until_ms",
                                    (json_int_t)now_ms));
}

/* Returns the id of the ended work during which a block of this time was made, or 0. */
static int64_t find_unread_work(const struct recorder *recorder, int64_t time_ms)
{
    for (size_t i = 0; i < json_array_size(recorder->unread_works); i++) {
        const json_t *work = json_array_get(recorder->unread_works, i);
        if (time_ms >= in_number(work, "since_ms") && time_ms < in_number(work, "until_ms"))
            return in_number(work, "work");
    }
    return 0;
}

static void count_miss(struct agent *agent, int64_t time_ms)
{
    struct recorder *recorder = agent->recorder;
    json_t *work = recorder_find_costly_work(recorder);
    const int64_t ended_work = find_unread_work(recorder, time_ms);
    if (time_ms > recorder->blocks.last_miss_ms)
        recorder->blocks.last_miss_ms = time_ms;
    if (ended_work != recorder->blocks.missed_in_work)
        recorder_write_misses(agent, true);
    recorder->blocks.missed_in_work = ended_work;
    if (work && ended_work == 0)
        recorder_add_number(work, "missed", 1);
    else if (recorder->blocks.missed++ == 0)
        recorder->blocks.missed_since_ms = time_ms;
}

void recorder_write_misses(struct agent *agent, bool is_forced)
{
    struct block_count *blocks = &agent->recorder->blocks;
    int64_t due_ms = blocks->is_missed ? MISSES_EVENT_MS : MISSES_QUIET_MS;
    if (blocks->missed == 0 || (!is_forced && blocks->time_ms - blocks->missed_since_ms < due_ms))
        return;
    recorder_write_event(
        agent, "missed",
        json_pack("{s:I, s:o, s:o*}", "missed", (json_int_t)blocks->missed, "since",
                  events_build_time_json(blocks->missed_since_ms), "ended_work",
                  blocks->missed_in_work ? json_integer(blocks->missed_in_work) : NULL));
    blocks->missed = 0;
}

/* --- a gap --- */

static bool is_gap_open(const struct block_gap *gap)
{
    return gap->next < gap->end;
}

bool recorder_is_reading_gap(const struct recorder *recorder)
{
    return is_gap_open(&recorder->blocks.gap);
}

void recorder_give_up_gap(struct agent *agent)
{
    struct block_gap *gap = &agent->recorder->blocks.gap;
    json_t *work = recorder_find_costly_work(agent->recorder);
    if (gap->ticket != 0)
        rpc_cancel(agent->rpc, gap->ticket);
    if (is_gap_open(gap)) {
        json_int_t count = (json_int_t)(gap->end - gap->next);
        if (work && !agent_is_follower(agent))
            recorder_add_number(work, "unseen_blocks", count);
        recorder_write_event(agent, "unseen",
                             json_pack("{s:o, s:o, s:I}", "since",
                                       events_build_time_json(gap->since_ms), "until",
                                       events_build_time_json(gap->until_ms), "blocks", count));
    }
    *gap = (struct block_gap){0};
}

static bool has_own_vote(const struct agent *agent, const struct commit *commit)
{
    for (uint32_t i = 0; i < commit->count; i++)
        if (memcmp(commit->sigs[i].address, agent->self.validator, ADDRESS_SIZE) == 0)
            return true;
    return false;
}

static void on_gap_commit(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct block_gap *gap = &agent->recorder->blocks.gap;
    struct reply_commit reply;
    struct fault fault;
    gap->ticket = 0;
    if (!answer->result || !reply_commit(answer->result, &reply, &fault)) {
        gap->failures++;
        return;
    }
    bool is_wanted = (uint64_t)reply.commit.height == gap->next;
    if (is_wanted && !has_own_vote(agent, &reply.commit))
        count_miss(agent, reply.header.time.seconds * 1000);
    reply_commit_destroy(&reply);
    gap->next += is_wanted;
    gap->failures = is_wanted ? 0 : gap->failures + 1;
    recorder_read_gap(agent);
    if (!is_gap_open(gap))
        recorder_poll(agent);
}

void recorder_read_gap(struct agent *agent)
{
    struct block_gap *gap = &agent->recorder->blocks.gap;
    if (gap->failures >= GAP_FAILURES_MAX)
        recorder_give_up_gap(agent);
    if (is_gap_open(gap) && gap->ticket == 0 && agent->vitals.run.answers &&
        vitals_get_height(&agent->vitals) > gap->next)
        gap->ticket = rpc_call(agent->rpc, "commit", params_height((int64_t)gap->next), 0,
                               on_gap_commit, agent);
}

/* Notes that the blocks between the counted ones and `block` were not read. A commit does not show
 * who was absent, so they are read only for a validator that was in the set before and after. */
static void open_gap(struct agent *agent, const struct view_pulse *block, bool is_member)
{
    struct block_count *blocks = &agent->recorder->blocks;
    recorder_give_up_gap(agent);
    blocks->gap = (struct block_gap){.next = blocks->height,
                                     .end = block->height.n - 1,
                                     .since_ms = blocks->time_ms,
                                     .until_ms = block->time.ms};
    if (!recorder_find_costly_work(agent->recorder) || !blocks->is_member || !is_member ||
        blocks->gap.end - blocks->gap.next > GAP_BLOCKS_MAX)
        recorder_give_up_gap(agent);
}

/* --- the feed's blocks --- */

static void count_block(struct agent *agent, const struct view *view,
                        const struct view_pulse *block)
{
    struct block_count *blocks = &agent->recorder->blocks;
    uint32_t self =
        agent_is_follower(agent) ? VALIDATOR_NONE : view_find(view, agent->self.validator);
    char sign = turns_sign(view, self, block->height);
    if (blocks->height > 0 && block->height.n > blocks->height + 1)
        open_gap(agent, block, sign != '.');
    blocks->height = block->height.n;
    blocks->time_ms = block->time.ms;
    blocks->is_member = sign != '.';
    blocks->is_missed = false;
    if (block->time.ms > blocks->watched_ms)
        blocks->watched_ms = block->time.ms;
    if (sign == '0') {
        const struct feed_validator known = feed_validator(agent->feed, self);
        blocks->is_missed = !feed_has_voted_nil(&known, block->height);
    }
    if (blocks->is_missed)
        count_miss(agent, block->time.ms);
}

/* Returns whether the view has the votes in this block, and they are not counted. Times rise even
 * where a new chain begins at a lower height. */
static bool is_block_new(const struct agent *agent, const struct view *view,
                         const struct view_pulse *block)
{
    return block && block->height.n > view_first(view).n &&
           block->height.n >= agent->follow.signatures_from.n &&
           block->time.ms > agent->recorder->blocks.time_ms;
}

void recorder_count_blocks(struct agent *agent)
{
    if (!agent->recorder || !agent->feed)
        return;
    const struct view *view = feed_view(agent->feed);
    bool is_first = agent->recorder->blocks.height == 0;
    if (is_first && !agent->follow.ready)
        return; /* what was before the first start is not this agent's history */
    uint64_t count = 0, most = is_first ? 1 : VIEW_BLOCKS_KEPT - 2;
    while (count < most &&
           is_block_new(agent, view, view_pulse(view, height_before(view_head(view), count))))
        count++;
    while (count-- > 0)
        count_block(agent, view, view_pulse(view, height_before(view_head(view), count)));
}

bool recorder_is_count_complete(const struct agent *agent)
{
    const struct block_count *blocks = &agent->recorder->blocks;
    return agent_is_ready(agent) && !blocks->is_missed && !is_gap_open(&blocks->gap);
}
