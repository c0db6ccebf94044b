/* One height after the other: what a block says of the one before, and what the one behind says of it. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/feed/internal.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"

static void fail_at(struct feed *feed, enum call_kind kind, uint64_t height, uint32_t endpoint,
                    struct fault *fault)
{
    feed_blame(feed, kind, height, endpoint, fault);
    feed_stop(feed, FEED_FAILED, fault);
}

/* While following, a block behind one that the view does not have yet: either may be the wrong one. */
static void reject_both(struct feed *feed, const struct slot *slot, struct fault *fault)
{
    feed_blame(feed, CALL_BLOCK, slot->height, slot->block_from, fault);
    rpc_suspect(feed->config.rpc, slot->block_from, fault->text);
    rpc_suspect(feed->config.rpc, feed->leader, fault->text);
    if (feed->endpoint_count == 1)
        feed_stop(feed, FEED_FAILED, fault);
    else
        feed_stand_back(feed, fault->text, true);
}

/* A block that stands by itself but not on the block before: taken from another node. One's own is believed where the
 * range is read once. */
static void replace_block(struct feed *feed, struct slot *slot, struct fault *fault)
{
    uint64_t height = slot->height;
    uint32_t tried = slot->block_tried, from = slot->block_from;
    bool full = slot->full;
    if (!feed->config.follow && from == feed->own) {
        fail_at(feed, CALL_BLOCK, height, from, fault);
        return;
    }
    if (feed->config.follow && height != feed->first.n && height != feed->base.slot.height + 1) {
        reject_both(feed, slot, fault);
        return;
    }
    enum call_kind kind = feed_block_call(feed, full);
    if (!feed_contradicted(feed, kind, height, from, &tried, fault))
        return;
    feed_slot_reset(slot);
    slot->height = height;
    slot->full = full;
    slot->block_tried = tried;
    feed_ask(feed, kind, height, 1, tried);
}

/* Returns whether the block is the first one of the own node's chain, which has then begun with a fork. */
static bool begins_own_chain(const struct feed *feed, const struct slot *slot)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    return slot->block_from == feed->own && own->earliest == slot->height &&
           slot->header.last_block_id.hash.none;
}

/* Reads all blocks again if the earlier of two that do not fit is of the chain from before a fork under the same id. The endpoint that has
 * stayed there is left out. Returns false if nothing shows such a fork. */
static bool drop_old_chain(struct feed *feed, const struct slot *before, const struct slot *slot)
{
    uint32_t from = before->block_from;
    bool is_first = begins_own_chain(feed, slot);
    struct fault line;
    if (!feed->config.follow)
        return false;
    if (feed->base.slot.height != 0 || feed->config.kept) {
        fault_set(&line, "the chain of %s has begun again with block %llu: it is read from there",
                  feed_url(feed, feed->own), (unsigned long long)slot->height);
        if (is_first)
            feed_stop(feed, FEED_GAP, &line);
        return is_first;
    }
    if (!is_first && (!feed_is_behind(feed, from) || feed_is_behind(feed, slot->block_from)))
        return false;
    feed->endpoints[from].is_astray = true;
    feed->endpoints[from].usable = false;
    fault_set(&line, "%s has stayed on an earlier chain, at block %llu: it is not used",
              feed_url(feed, from), (unsigned long long)feed->endpoints[from].latest);
    feed_stand_back(feed, line.text, true);
    return true;
}

/* Header h on header h-1. Both hash to their own ids, so a difference is one between two stories; only the parts of
 * the earlier id are bound by nothing but the later header. */
static bool links(struct feed *feed, const struct slot *before, struct slot *slot)
{
    struct fault fault;
    if (!header_check_next_header(&before->header, &slot->header, &fault)) {
        if (!drop_old_chain(feed, before, slot))
            replace_block(feed, slot, &fault);
        return false;
    }
    if (feed->config.follow || block_id_equal(&before->id, &slot->header.last_block_id))
        return true; /* parts are nothing to the view, and to a seal only those of the top */
    char said[HEX_TEXT(HASH_SIZE)], bound[HEX_TEXT(HASH_SIZE)];
    hex_encode_upper(before->id.parts_hash.bytes, HASH_SIZE, said);
    hex_encode_upper(slot->header.last_block_id.parts_hash.bytes, HASH_SIZE, bound);
    fault_set(
        &fault,
        "block_id.parts: total %u, hash %s; last_block_id of header %llu says total %u, hash %s",
        before->id.parts_total, said, (unsigned long long)slot->height,
        slot->header.last_block_id.parts_total, bound);
    fail_at(feed, CALL_BLOCK, before->height, before->block_from, &fault);
    return false;
}

static bool results_bound(const struct slot *before, const struct slot *slot, struct fault *fault)
{
    const struct reply_results *r = &before->results;
    if (r->height < 0 || (uint64_t)r->height != before->height)
        return fault_set(fault, "height: %lld, asked for %llu", (long long)r->height,
                         (unsigned long long)before->height);
    if (r->count != before->block.tx_count)
        return fault_set(fault, "txs_results: %u of %u transactions", r->count,
                         before->block.tx_count);
    return header_check_results_hash(&slot->header, &before->results_hash, fault);
}

/* Results of h-1 by header h. A block without transactions has an empty list of results, which is bound as well. */
static bool results_fit(struct feed *feed, struct slot *before, const struct slot *slot)
{
    struct fault fault;
    if (!before->results_here || results_bound(before, slot, &fault))
        return true;
    uint32_t tried = before->results_tried | UINT32_C(1) << before->results_from;
    if (feed->config.follow && feed_pick(feed, CALL_RESULTS, before->height, 1, tried) == RPC_ANY) {
        feed_blame(feed, CALL_RESULTS, before->height, before->results_from, &fault);
        reply_results_destroy(&before->results);
        before->results_here = before->results_later = false;
        feed_without_results(feed, before->height, fault.text);
        return true;
    }
    tried = before->results_tried;
    if (feed_contradicted(feed, CALL_RESULTS, before->height, before->results_from, &tried,
                          &fault)) {
        reply_results_destroy(&before->results);
        before->results_here = false;
        feed_want_results(feed, before, tried);
    }
    return false;
}

/* The head is what the status of one's own node says, with its hash. While following, head.c compares. */
static bool is_head(struct feed *feed, const struct slot *slot)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    if (feed->config.follow || own->latest != slot->height ||
        memcmp(slot->id.hash.bytes, own->latest_hash, HASH_SIZE) == 0)
        return true;
    struct fault fault;
    char hash[HEX_TEXT(HASH_SIZE)];
    hex_encode_upper(own->latest_hash, HASH_SIZE, hash);
    fault_set(&fault, "latest_block_hash is %s, which is not the hash of that block", hash);
    fail_at(feed, CALL_STATUS, slot->height, feed->own, &fault);
    return false;
}

/* Thorough without being asked: as long as that takes seconds. */
static bool few_signatures(const struct feed *feed)
{
    uint64_t blocks = feed->top.n - feed->first.n + 1;
    return feed->thorough && feed->before && blocks * feed->before->count <= FEED_SIGNATURES;
}

/* Where a round goes on from a block that is believed: a set that replaces another counts when that one has signed the
 * header which promises it, and the newest of one's own node counts on its word, but not what is below. The block after
 * a kept head proves the kept blocks, since the owner gets those even if the rest of the range fails. */
static bool must_be_signed(const struct feed *feed, const struct slot *slot)
{
    const struct slot *before = &feed->slots[(slot->height - 1) % FEED_WINDOW];
    bool goes_on = feed->live || feed->config.kept;
    bool follows_kept = feed->config.kept && slot->height == feed->first.n + 1;
    bool changed = !hash_equal(&before->header.validators_hash, &slot->header.validators_hash);
    bool newest = slot->height == feed->top.n && feed->leader == feed->own && feed->live;
    return follows_kept || (goes_on && (changed || newest));
}

/* The last commit of block h by V(h-1), signature by signature. */
static bool signed_by(struct feed *feed, struct slot *slot)
{
    struct fault fault;
    bool is_thorough = feed->config.thorough || few_signatures(feed);
    if (!slot->full || !feed->before ||
        (!is_thorough && (!must_be_signed(feed, slot) || feed_defer_proof(feed, slot))))
        return true;
    if (feed_has_set_signed(feed, feed->before, &slot->block.last_commit,
                            &slot->header.last_block_id, slot->height - 1, &fault)) {
        feed_note_proof(feed, feed->now);
        return true;
    }
    fault_within(&fault, "last_commit");
    if (feed_check_owed_commit(feed)) /* or else the blocks below are false too */
        replace_block(feed, slot, &fault);
    return false;
}

static bool is_ready(struct feed *feed, struct slot *slot)
{
    const struct slot *before = feed_slot(feed, slot->height - 1);
    bool first = slot->height == feed->first.n;
    if (slot->height != feed->next || !slot->here || (first && !feed->first_set.set) ||
        feed_awaits_set(feed, slot))
        return false;
    if (first)
        return true;
    return !before->results_wanted || before->results_here || before->results_gone;
}

static const struct set *set_behind(const struct slot *slot, const struct set *now)
{
    return slot->next.set ? slot->next.set : now;
}

/* The head of a kept view. What one's own node says is the chain; of others the next one is heard. */
static bool is_kept(struct feed *feed, struct slot *slot)
{
    struct fault fault;
    if (!feed_kept_hash(feed, slot, &fault)) {
        if (slot->block_from == feed->own)
            feed_stop(feed, FEED_FORK, &fault);
        else
            replace_block(feed, slot, &fault);
        return false;
    }
    const struct set *now = feed->first_set.set;
    if (feed_kept_sets(feed, now, set_behind(slot, now), &fault))
        return true;
    feed_stop(feed, FEED_FORK, &fault);
    return false;
}

static bool stands(struct feed *feed, struct slot *slot)
{
    struct slot *before = feed_slot(feed, slot->height - 1);
    if (slot->height == feed->first.n)
        return feed->config.kept ? is_kept(feed, slot) : is_head(feed, slot);
    return links(feed, before, slot) && results_fit(feed, before, slot) && is_head(feed, slot) &&
           signed_by(feed, slot);
}

static void begin(struct feed *feed, const struct slot *slot)
{
    feed->now = feed_set_hold(feed->first_set.set);
    feed->chain_begins = slot->header.last_block_id.hash.none;
    feed->begin_count = feed->now->count;
    feed->begin_set = feed_room(NULL, feed->begin_count, sizeof *feed->begin_set);
    for (uint32_t i = 0; i < feed->begin_count; i++)
        feed->begin_set[i] = (struct view_change){feed->now->index[i], feed->now->members[i].power};
}

static void tell_commit(const struct feed *feed, const struct slot *slot)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    if (!feed->config.commit || !slot->full || !feed->before)
        return;
    bool is_own = slot->block_from == feed->own;
    const struct feed_commit commit = {.header = &slot->header,
                                       .commit = &slot->block.last_commit,
                                       .signers = feed->before->members,
                                       .is_own = is_own,
                                       .is_own_latest = is_own && own->usable && feed->live &&
                                                        own->latest == slot->height &&
                                                        !own->catching_up,
                                       .is_without_status = feed->is_head_by_block};
    feed->config.commit(feed->config.owner, &commit);
}

/* Everything that can be said of this height before the one behind it holds. */
static bool take(struct feed *feed, struct slot *slot)
{
    struct slot *before = feed_slot(feed, slot->height - 1);
    struct fault fault;
    if (slot->height == feed->first.n)
        begin(feed, slot);
    else if (before->results_here)
        feed_facts_results(&feed->facts[feed->fact_count - 1], &before->results);
    else
        feed->facts[feed->fact_count - 1].unproved = before->results_gone;
    struct set *after = slot->next.set ? slot->next.set : feed->now;
    if (!feed_facts_add(feed, slot, after, &fault)) {
        if (feed->config.follow)
            replace_block(feed, slot, &fault);
        else
            fail_at(feed, CALL_BLOCK, slot->height, slot->block_from, &fault);
        return false;
    }
    if (slot->full && feed_slot_has_txs(slot))
        feed->txs_ms = zclock_mono();
    tell_commit(feed, slot);
    if (feed->config.kept && slot->height == feed->first.n)
        feed_kept_taken(feed);
    feed_set_drop(&feed->older);
    feed->older = feed->before;
    feed->before = feed->now;
    feed->now = feed_set_hold(after);
    if (before->height == slot->height - 1)
        feed_slot_reset(before);
    feed->next++;
    return true;
}

static void tell_progress(const struct feed *feed)
{
    const struct feed_progress progress = {feed->first, height_at(feed->next - 1), feed->top,
                                           feed->requests};
    if (feed->config.progress)
        feed->config.progress(feed->config.owner, &progress);
}

void feed_advance(struct feed *feed)
{
    while (feed->next <= feed->top.n) {
        struct slot *slot = feed_slot(feed, feed->next);
        if (feed->phase != FEED_RANGE || !is_ready(feed, slot) || !stands(feed, slot) ||
            !take(feed, slot))
            return;
        tell_progress(feed);
        feed_schedule(feed);
    }
}

/* --- the seal: the commit of the top block --- */

static bool commit_fits(const struct feed *feed, const struct slot *top,
                        const struct reply_commit *reply, struct fault *fault)
{
    if (!header_check_id(&reply->header, &top->id, fault))
        return fault_set(fault, "signed_header.header is not that of the block");
    return feed_has_set_signed(feed, feed->before, &reply->commit, &top->id, top->height, fault);
}

/* Whether the set of the top's height has signed the header that came with the commit. */
static bool is_signed(const struct feed *feed, const struct reply_commit *reply)
{
    const struct block_id *id = &reply->commit.block_id;
    struct fault fault;
    return header_check_id(&reply->header, id, &fault) &&
           feed_has_set_signed(feed, feed->before, &reply->commit, id, feed->top.n, &fault);
}

/* Of one who leads in the place of one's own node nothing is believed without a commit: all that was read with this one
 * is read anew. A commit of another header that is right proves the block wrong, not who sent it. */
static void refuse_round(struct feed *feed, struct fault *fault)
{
    const struct seal *seal = &feed->seal;
    const struct slot *top = feed_slot(feed, feed->top.n);
    feed_blame(feed, CALL_COMMIT, feed->top.n, seal->endpoint, fault);
    rpc_suspect(feed->config.rpc, top->block_from, fault->text);
    if (!is_signed(feed, &seal->commit))
        rpc_suspect(feed->config.rpc, seal->endpoint, fault->text);
    feed_stand_back(feed, fault->text, true);
}

static bool judge_commit(struct feed *feed)
{
    struct seal *seal = &feed->seal;
    struct fault fault;
    if (commit_fits(feed, feed_slot(feed, feed->top.n), &seal->commit, &fault))
        return true;
    if (feed->config.follow && feed->leader != feed->own) {
        refuse_round(feed, &fault);
        return false;
    }
    reply_commit_destroy(&seal->commit);
    seal->state = SEAL_ASKED;
    uint64_t height = feed->top.n;
    if (feed_contradicted(feed, CALL_COMMIT, height, seal->endpoint, &seal->tried, &fault))
        feed_ask(feed, CALL_COMMIT, height, 1, seal->tried);
    return false;
}

/* Nobody has it: then the block below is the last that signatures hold, and the top one stands on the word of
 * one's own node. */
static bool go_without(struct feed *feed)
{
    struct slot *top = feed_slot(feed, feed->top.n);
    const struct set *older = feed->older;
    struct fault fault;
    struct fault line;
    fault_set(&line, "commit of block %llu: not available (%s); signatures are verified %s",
              (unsigned long long)feed->top.n, feed->seal.why,
              older ? "up to the previous block" : "when the next block comes");
    if (!feed->unsealed)
        feed_note(feed, line.text);
    feed->unsealed = true;
    if (older && top->full &&
        !feed_has_set_signed(feed, older, &top->block.last_commit, &top->header.last_block_id,
                             top->height - 1, &fault)) {
        fault_within(&fault, "last_commit");
        if (feed->config.follow)
            reject_both(feed, top, &fault);
        else
            fail_at(feed, CALL_BLOCK, top->height, top->block_from, &fault);
        return false;
    }
    return true;
}

/* Ends a round whose leader, which is not one's own node, has no commit for the head that it shows.
 * This does not wait for the blocks below, which take for ever if that head is invented. */
void feed_refuse_unsealed_leader(struct feed *feed)
{
    struct fault line;
    if (!feed_is_reading(feed) || feed->seal.state != SEAL_REFUSED || feed->leader == feed->own)
        return;
    fault_set(&line, "commit of block %llu, which only %s shows: not available (%s)",
              (unsigned long long)feed->top.n, feed_url(feed, feed->leader), feed->seal.why);
    if (feed->seal.is_denied)
        rpc_suspect(feed->config.rpc, feed->leader, line.text);
    feed_stand_back(feed, line.text, true);
}

bool feed_judge_seal(struct feed *feed)
{
    assert(feed->phase == FEED_SEAL);
    if (feed->seal.state == SEAL_HERE)
        return judge_commit(feed);
    if (feed->seal.state == SEAL_REFUSED && feed->leader == feed->own)
        return go_without(feed);
    return false;
}

void feed_take_commit(struct feed *feed, const struct call *call, struct reply_commit *commit)
{
    struct seal *seal = &feed->seal;
    assert(seal->state == SEAL_ASKED && call->height == feed->top.n);
    seal->state = SEAL_HERE;
    seal->endpoint = call->endpoint;
    seal->tried = call->tried;
    seal->commit = *commit;
    *commit = (struct reply_commit){.canonical = false}; /* its memory is the seal's now */
}

void feed_without_commit(struct feed *feed, const char *why)
{
    feed->seal.state = SEAL_REFUSED;
    text_fit(feed->seal.why, sizeof feed->seal.why, "%s", why);
}
