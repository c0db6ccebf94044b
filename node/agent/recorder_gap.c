/* Reads the commits that were made while no agent saw blocks, one at a time (recorder.h).
 *
 *     commit --> has the vote, or no one is absent ------------------> counted
 *                   +--> validators, unless that set is known -------> counted
 *
 * A commit does not say who was absent, so the set shows whether the validator's vote was due. The
 * own node is asked first. The nodes of chain.others are asked if it lacks the height, or is down.
 * What none of them has is recorded as not seen. */
#include <string.h>

#include "node/agent/recorder_internal.h"
#include "node/rpc/reply.h"

constexpr uint32_t OWN_NODE = 0;
constexpr uint32_t FAILURES_MAX = 3; /* of one node that gives no answer */

static struct block_gap *get_gap(const struct agent *agent)
{
    return &agent->recorder->blocks.gap;
}

/* Returns the height of the commit that is to be counted next. */
static int64_t get_next_height(const struct agent *agent)
{
    return (int64_t)agent->recorder->blocks.height;
}

bool recorder_has_gap(const struct recorder *recorder)
{
    return recorder->blocks.height < recorder->blocks.gap.end;
}

bool recorder_is_reading_gap(const struct recorder *recorder)
{
    return recorder->blocks.gap.ticket != 0;
}

void recorder_forget_gap(struct agent *agent)
{
    struct block_gap *gap = get_gap(agent);
    if (gap->ticket != 0)
        rpc_cancel(agent->rpc, gap->ticket);
    *gap = (struct block_gap){};
}

/* Asks for the next height, or lets the feed's blocks follow if the gap is closed. */
static void continue_reading(struct agent *agent)
{
    struct block_gap *gap = get_gap(agent);
    gap->failures = 0;
    gap->has_own_node_failed = false;
    if (!recorder_has_gap(agent->recorder))
        recorder_count_blocks(agent);
    recorder_read_gap(agent);
    if (!recorder_has_gap(agent->recorder)) {
        agent->recorder->has_changed = true;
        recorder_poll(agent);
    }
}

/* Notes that the node which was asked has not helped. One that gave no answer at all is asked
 * again with the next beats. */
static void note_failure(struct agent *agent, const struct rpc_answer *answer)
{
    struct block_gap *gap = get_gap(agent);
    if (answer->outcome == RPC_FAILED && ++gap->failures < FAILURES_MAX)
        return;
    gap->failures = 0;
    if (gap->endpoint == OWN_NODE)
        gap->has_own_node_failed = true;
    else
        gap->failed_others++;
    recorder_read_gap(agent);
}

/* --- the set --- */

/* Counts the commit, whose set is now known to have the validator or to lack it. */
static void count_commit(struct agent *agent, bool is_member, bool has_vote)
{
    struct block_gap *gap = get_gap(agent);
    gap->known_set = gap->set;
    gap->is_in_known_set = is_member;
    gap->block.vote = is_member ? VOTE_MISSED : VOTE_NOT_DUE;
    if (has_vote)
        gap->block.vote = VOTE_GIVEN;
    recorder_count_block(agent, &gap->block);
    continue_reading(agent);
}

static void ask_for_page(struct agent *agent, uint32_t page);

static void on_page(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct block_gap *gap = get_gap(agent);
    struct reply_validators reply = {};
    struct fault unused;
    bool is_member = false;
    gap->ticket = 0;
    const bool is_valid = answer->result && reply_validators(answer->result, &reply, &unused) &&
                          reply.height == get_next_height(agent);
    const bool is_last = gap->page * REPLY_PAGE >= reply.total;
    for (uint32_t i = 0; i < reply.count; i++)
        is_member |= memcmp(reply.members[i].address, agent->self.validator, ADDRESS_SIZE) == 0;
    reply_validators_destroy(&reply);
    if (!is_valid)
        note_failure(agent, answer);
    else if (is_member || is_last)
        count_commit(agent, is_member, false);
    else
        ask_for_page(agent, gap->page + 1);
}

static void ask_for_page(struct agent *agent, uint32_t page)
{
    struct block_gap *gap = get_gap(agent);
    gap->page = page;
    gap->ticket = rpc_call(agent->rpc, "validators", params_page(get_next_height(agent), page),
                           gap->endpoint, on_page, agent);
}

/* --- the commit --- */

static bool is_wanted_commit(const struct agent *agent, const struct reply_commit *reply)
{
    return reply->canonical && reply->commit.height == get_next_height(agent) &&
           strcmp(reply->header.chain_id, agent->self.chain_id) == 0;
}

static void take_commit(struct agent *agent, const struct reply_commit *reply)
{
    struct block_gap *gap = get_gap(agent);
    const struct time_stamp time = reply->header.time;
    bool has_vote = false, has_absence = false;
    for (uint32_t i = 0; i < reply->commit.count; i++) {
        const struct commit_sig *vote = &reply->commit.sigs[i];
        has_vote |= memcmp(vote->address, agent->self.validator, ADDRESS_SIZE) == 0;
        has_absence |= vote->flag == COMMIT_ABSENT;
    }
    /* The next block has this commit. Its own time is not known, so it gets that of this one. */
    gap->block = (struct counted_block){.height = (uint64_t)reply->commit.height + 1,
                                        .time_ms = (time.seconds * 1000) + (time.nanos / 1000000),
                                        .is_from_gap = true};
    gap->set = reply->header.validators_hash;
    if (has_vote || !has_absence)
        count_commit(agent, has_vote, has_vote);
    else if (memcmp(gap->set.bytes, gap->known_set.bytes, HASH_SIZE) == 0)
        count_commit(agent, gap->is_in_known_set, false);
    else
        ask_for_page(agent, 1);
}

static void on_commit(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct reply_commit reply = {};
    struct fault unused;
    get_gap(agent)->ticket = 0;
    if (answer->result && reply_commit(answer->result, &reply, &unused) &&
        is_wanted_commit(agent, &reply))
        take_commit(agent, &reply);
    else
        note_failure(agent, answer);
    reply_commit_destroy(&reply);
}

/* --- what no node has --- */

/* Skips to the own node's earliest block if that is in the gap, and otherwise to the gap's end. */
static void on_status(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct block_gap *gap = get_gap(agent);
    struct reply_status status = {};
    struct fault unused;
    gap->ticket = 0;
    if (!answer->result || !reply_status(answer->result, &status, &unused)) {
        gap->has_own_node_failed = false; /* it might only be down again */
        return;
    }
    const bool has_rest = status.earliest_height > get_next_height(agent) &&
                          (uint64_t)status.earliest_height < gap->end &&
                          status.earliest_time_ms > 0;
    if (has_rest)
        recorder_skip_blocks(agent, (uint64_t)status.earliest_height, status.earliest_time_ms);
    else
        recorder_skip_blocks(agent, gap->end, gap->until_ms);
    continue_reading(agent);
}

void recorder_read_gap(struct agent *agent)
{
    struct block_gap *gap = get_gap(agent);
    const struct vitals *vitals = &agent->vitals;
    if (!recorder_has_gap(agent->recorder) || gap->ticket != 0)
        return;
    const int64_t height = get_next_height(agent);
    const bool has_own_node_passed =
        vitals->run.answers && vitals_get_height(vitals) > (uint64_t)height;
    const bool is_own_node_coming =
        !has_own_node_passed && (vitals_is_starting(vitals) || vitals_is_node_rising(vitals));
    const bool has_others = gap->failed_others + 1 < rpc_endpoint_count(agent->rpc);
    if (has_own_node_passed && !gap->has_own_node_failed) {
        gap->endpoint = OWN_NODE;
    } else if (has_others && !is_own_node_coming) {
        gap->endpoint = gap->failed_others + 1;
    } else {
        if (has_own_node_passed)
            gap->ticket = rpc_call(agent->rpc, "status", nullptr, OWN_NODE, on_status, agent);
        return;
    }
    gap->ticket =
        rpc_call(agent->rpc, "commit", params_height(height), gap->endpoint, on_commit, agent);
}
