/* Finds the validator's signatures: in the feed's blocks, and in commits that only the node has. If
 * the feed, the journal or the core fails, the evidence thus still comes. */
#include <string.h>

#include "node/base/recent.h"
#include "node/vitals/internal.h"

constexpr int64_t FRESH_MS = 10000; /* while the evidence is younger, the node is not asked */
constexpr int64_t ASK_MS = 5000;
constexpr int64_t ASK_WITHOUT_FEED_MS = 1900;
constexpr int64_t REST_MS = 2000; /* without a new block, before the latest commit is asked for */

void writer_take_block(struct agent *agent, const struct view *view, bool is_new)
{
    const struct height head = view_head(view), before = height_before(head, 1);
    const struct view_pulse *previous = view_pulse(view, before);
    const uint32_t self = view_find(view, agent->self.validator);
    const bool has_vote = self != VALIDATOR_NONE && head.n > 1 && view_in_set(view, self, before) &&
                          view_signed(view, self, head);
    writer_take_event(
        agent, (struct vitals_event){
                   .kind = VITALS_BLOCK,
                   .block = {.dated = {.height = head.n, .time = view_pulse(view, head)->time},
                             .previous_time = previous ? previous->time : (struct instant){},
                             .is_new = is_new,
                             .has_vote = has_vote}});
}

/* A commit's height, and whether it has the validator's vote, even one for nil. */
struct commit_vote {
    uint64_t height; /* 0: the answer has no commit */
    bool has_vote;
};

static struct commit_vote read_vote(const struct agent *agent, const struct rpc_answer *answer)
{
    const uint8_t *address =
        agent->self.known ? agent->self.validator : vitals_get_status(&agent->vitals)->address;
    struct reply_commit reply;
    struct fault ignored;
    if (answer->outcome != RPC_OK || !reply_commit(answer->result, &reply, &ignored))
        return (struct commit_vote){};
    struct commit_vote vote = {.height = (uint64_t)reply.commit.height};
    for (uint32_t i = 0; i < reply.commit.count; i++)
        vote.has_vote |= reply.commit.sigs[i].flag != COMMIT_ABSENT &&
                         memcmp(reply.commit.sigs[i].address, address, ADDRESS_SIZE) == 0;
    reply_commit_destroy(&reply);
    return vote;
}

/* --- the commit in the node's latest block --- */

static void on_signatures_told(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct writer_commits *commits = &agent->writer.commits;
    const struct commit_vote vote = read_vote(agent, answer);
    commits->ticket = 0;
    if (vote.height == 0) {
        commits->block.height = 0;
        return;
    }
    const bool has_vote = vote.has_vote && vote.height + 1 == commits->block.height;
    writer_take_event(
        agent, (struct vitals_event){.kind = VITALS_SIGNATURES,
                                     .block = {.dated = commits->block, .has_vote = has_vote}});
}

void writer_check_signatures(struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const struct dated_block *block = &vitals->run.answer.block;
    struct writer_commits *commits = &agent->writer.commits;
    const bool is_fed = agent->follow.ready;
    if (!vitals->run.answers || vitals->run.answer.is_catching_up || vitals_is_follower(vitals) ||
        (is_fed && vitals_measure_evidence_ms(vitals) < FRESH_MS))
        return;
    if (commits->ticket != 0 || block->height <= 1 || block->height == commits->block.height ||
        is_recent(commits->asked_ms, is_fed ? ASK_MS : ASK_WITHOUT_FEED_MS))
        return;
    commits->block = *block;
    commits->asked_ms = zclock_mono();
    commits->ticket = rpc_call(agent->rpc, "commit", params_height((int64_t)block->height - 1), 0,
                               on_signatures_told, agent);
}

/* --- the commit for that block, on a chain that rests --- */

bool writer_lacks_final_vote(const struct agent *agent)
{
    if (!agent_is_ready(agent) || !agent->feed || agent_is_follower(agent) ||
        !agent_may_idle(agent) || !agent_in_set(agent))
        return false;
    const struct view *view = agent_view(agent);
    const uint32_t self = agent->core.self;
    const struct height head = view_head(view), before = height_before(head, 1);
    const struct feed_validator known = feed_validator(agent->feed, self);
    const bool was_due = view_pulse(view, before) && view_in_set(view, self, before) &&
                         view_in_set(view, self, head);
    return was_due && !view_signed(view, self, head) && !feed_has_voted_nil(&known, head);
}

static void on_latest_commit_told(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    const struct commit_vote vote = read_vote(agent, answer);
    agent->writer.commits.latest_ticket = 0;
    if (vote.height > 0)
        writer_take_event(agent, (struct vitals_event){.kind = VITALS_LATEST_COMMIT,
                                                       .block = {.dated.height = vote.height,
                                                                 .has_vote = vote.has_vote}});
}

void writer_poll_latest_commit(struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const struct vitals_feed *feed = &vitals->facts.feed;
    struct writer_commits *commits = &agent->writer.commits;
    if (!feed->lacks_final_vote || !vitals->run.answers ||
        vitals->signatures.commit_height == feed->read)
        return;
    if (commits->latest_ticket != 0 || is_recent(feed->seen_ms, REST_MS) ||
        is_recent(commits->latest_asked_ms, ASK_MS))
        return;
    commits->latest_asked_ms = zclock_mono();
    commits->latest_ticket = rpc_call(agent->rpc, "commit", params_height((int64_t)feed->read), 0,
                                      on_latest_commit_told, agent);
}
