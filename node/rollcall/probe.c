/* Takes one look at one node: its status, then its votes, then the validators of their height. */
#include <stdlib.h>
#include <string.h>

#include "node/rollcall/internal.h"
#include "node/rpc/spare.h"

static void request_next_page(struct probe *probe);

static void forget_set(struct probe *probe)
{
    free(probe->set.members);
    probe->set = (struct reply_set){0};
    probe->set_height = 0;
}

/* --- the end of a look --- */

/* Copies the node's latest block into the look. A block that was seen to arrive is new, whatever
 * its header says: the first one after a halt carries a time from before. */
static void record_latest_block(struct look *look, const struct reply_status *status)
{
    int64_t now_ms = zclock_mono(), age_ms = zclock_time() - status->latest_time_ms;
    bool is_first = look->block_seen_ms == 0;
    if (!is_first && status->latest_height == look->last_block &&
        strcmp(status->chain_id, look->chain_id) == 0)
        return;
    bool has_risen = !is_first && status->latest_height > look->last_block;
    snprintf(look->chain_id, sizeof look->chain_id, "%s", status->chain_id);
    look->last_block = status->latest_height;
    look->block_time.ms = status->latest_time_ms;
    look->block_seen_ms = now_ms;
    look->block_born_ms = has_risen || age_ms < 0 ? now_ms : now_ms - age_ms;
}

/* Copies where the node's consensus is into the look, and notes when that has changed. */
static void record_step(struct look *look, const struct reply_consensus *votes)
{
    if (votes->height != look->height || votes->round != look->round || votes->step != look->step)
        look->step_ms = zclock_mono();
    look->height = votes->height;
    look->round = votes->round;
    look->step = votes->step;
}

/* Replaces the look, all at once, and tells the owner. Takes ownership of the tally. */
static void finish_with_tally(struct probe *probe, enum look_kind kind, struct tally tally)
{
    struct look *look = &probe->look;
    if (kind != LOOK_NO_ANSWER)
        record_latest_block(look, &probe->status);
    record_step(look, &probe->votes);
    tally_destroy(&look->tally);
    look->tally = tally;
    look->kind = kind;
    look->looked_ms = zclock_mono();
    reply_consensus_destroy(&probe->votes);
    probe->done(probe->owner, probe);
}

static void finish_look(struct probe *probe, enum look_kind kind)
{
    finish_with_tally(probe, kind, (struct tally){0});
}

static void fail_look(struct probe *probe, enum look_kind kind, const struct fault *fault)
{
    probe->look.fault = *fault;
    forget_set(probe);
    finish_look(probe, kind);
}

/* Notes that the call has ended, and checks that it has a result. */
static bool take_answer(struct probe *probe, const struct rpc_answer *answer, struct fault *fault)
{
    probe->ticket = 0;
    return answer->outcome == RPC_OK || fault_set(fault, "%s", answer->text);
}

/* --- the validators --- */

/* Counts the votes, now that the whole set is there, and ends the look. */
static void count_votes(struct probe *probe)
{
    struct tally tally;
    struct fault fault;
    if (tally_count_votes(&probe->votes, probe->set.members, probe->set.total, &tally, &fault))
        finish_with_tally(probe, LOOK_COUNTED, tally);
    else
        fail_look(probe, LOOK_UNREADABLE, &fault);
}

static uint32_t get_next_page(const struct probe *probe)
{
    return probe->set.here / REPLY_PAGE + 1;
}

static void on_page_answered(void *owner, const struct rpc_answer *answer)
{
    struct probe *probe = owner;
    struct reply_validators page = {0};
    struct fault fault;
    bool good = take_answer(probe, answer, &fault) &&
                reply_validators(answer->result, &page, &fault) &&
                reply_set_take(&probe->set, probe->set_height, get_next_page(probe), &page, &fault);
    reply_validators_destroy(&page);
    if (!good)
        fail_look(probe, LOOK_UNREADABLE, &fault);
    else if (probe->set.here < probe->set.total)
        request_next_page(probe);
    else
        count_votes(probe);
}

static void request_next_page(struct probe *probe)
{
    probe->ticket =
        rpc_call(probe->rpc, "validators", params_page(probe->set_height, get_next_page(probe)),
                 probe->endpoint, on_page_answered, probe);
}

/* --- the votes --- */

/* Returns whether the node is in its first round, before its own vote, and has seen no other. */
static bool is_before_first_vote(const struct reply_consensus *votes)
{
    for (uint32_t i = 0; i < votes->count; i++)
        if (votes->current.prevotes[i].is_seen || votes->current.precommits[i].is_seen)
            return false;
    return votes->round == 0 && votes->step < CONSENSUS_PREVOTE;
}

/* Returns what the votes show about a node whose latest stored block is `last_block`. Before a
 * chain's first block that is 0, whichever height it starts at. */
static enum look_kind classify_votes(const struct reply_consensus *votes, int64_t last_block)
{
    if (last_block > 0 && votes->height - 1 > last_block)
        return LOOK_RUNNING;
    if (votes->height <= last_block || votes->step == CONSENSUS_COMMIT)
        return LOOK_NOT_EXECUTED;
    if (!is_before_first_vote(votes))
        return LOOK_COUNTED;
    return votes->step == CONSENSUS_NEW_ROUND ? LOOK_IDLE : LOOK_WAITING;
}

static void on_votes_answered(void *owner, const struct rpc_answer *answer)
{
    struct probe *probe = owner;
    struct fault fault;
    if (!take_answer(probe, answer, &fault) ||
        !reply_consensus(answer->result, &probe->votes, &fault)) {
        fail_look(probe, LOOK_UNREADABLE, &fault);
        return;
    }
    enum look_kind kind = classify_votes(&probe->votes, probe->status.latest_height);
    if (kind != LOOK_COUNTED) {
        finish_look(probe, kind);
    } else if (probe->set_height == probe->votes.height) {
        count_votes(probe);
    } else {
        forget_set(probe);
        probe->set_height = probe->votes.height;
        request_next_page(probe);
    }
}

/* --- the status --- */

/* Returns whether the block in the node's status is too new for a halt. */
static bool has_new_block(const struct probe *probe)
{
    struct look next = probe->look;
    record_latest_block(&next, &probe->status);
    return zclock_mono() - next.block_born_ms < JUDGE_LATE_MS &&
           (next.last_block != probe->halt_block || probe->halt_block == 0);
}

static void on_status_answered(void *owner, const struct rpc_answer *answer)
{
    struct probe *probe = owner;
    struct fault fault;
    if (!take_answer(probe, answer, &fault) ||
        !reply_status(answer->result, &probe->status, &fault)) {
        fail_look(probe, LOOK_NO_ANSWER, &fault);
        return;
    }
    if (strcmp(probe->status.chain_id, probe->look.chain_id) != 0)
        forget_set(probe);
    if (has_new_block(probe))
        finish_look(probe, LOOK_RUNNING);
    else if (probe->status.catching_up && !probe->status.head_only)
        finish_look(probe, LOOK_CATCHING_UP);
    else
        probe->ticket = rpc_call(probe->rpc, "consensus_state", NULL, probe->endpoint,
                                 on_votes_answered, probe);
}

void probe_start_look(struct probe *probe, int64_t halt_block, int64_t status_age_ms)
{
    const struct rpc_needs needs = {.head_age_ms = status_age_ms};
    probe->halt_block = halt_block;
    probe->began_ms = zclock_mono();
    probe->ticket = rpc_call_with(probe->rpc, "status", NULL, probe->endpoint, needs,
                                  on_status_answered, probe);
}

void probe_reset(struct probe *probe)
{
    if (probe->ticket != 0)
        rpc_cancel(probe->rpc, probe->ticket);
    probe->ticket = 0;
    forget_set(probe);
    reply_consensus_destroy(&probe->votes);
    tally_destroy(&probe->look.tally);
    probe->look = (struct look){.kind = LOOK_NONE};
}
