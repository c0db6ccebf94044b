/* The window of heights under way: what is asked for each, and the checks of what stands by itself. */
#include <assert.h>
#include <string.h>

#include "node/feed/internal.h"

#define MINUTE_MS 60000
#define RECENT_BLOCKS 16 /* below the top, which are no backlog */
#define BACKLOG_GAIN 40  /* blocks a minute by which the feed gains on the chain */

/* --- what is asked --- */

/* Headers are asked for so many at a time that one endpoint has them all. */
static uint32_t header_count(const struct feed *feed, uint64_t from, uint64_t limit)
{
    uint64_t end = from + FEED_HEADERS;
    if (end > limit)
        end = limit;
    for (uint32_t e = 0; e < feed->endpoint_count; e++)
        if (feed->endpoints[e].earliest > from && feed->endpoints[e].earliest < end)
            end = feed->endpoints[e].earliest;
    return (uint32_t)(end - from);
}

/* Where transactions say nothing of turns. Without `follow` everything may be looked at. */
static bool is_light(const struct feed *feed)
{
    return feed->config.chain->watches_only && feed->config.follow;
}

bool feed_slot_has_txs(const struct slot *slot)
{
    struct fault unused;
    return !header_check_data(&slot->header, NULL, 0, &unused);
}

enum call_kind feed_block_call(const struct feed *feed, bool full)
{
    return !full ? CALL_HEADERS : is_light(feed) ? CALL_HEAD : CALL_BLOCK;
}

static void lost(struct feed *feed, uint64_t height)
{
    struct fault fault;
    fault_set(&fault, "block %llu: none of the nodes has it", (unsigned long long)height);
    feed_trouble(feed, &fault);
}

static void open_slots(struct feed *feed, uint64_t height, uint32_t count, bool full)
{
    for (uint32_t i = 0; i < count; i++) {
        struct slot *slot = feed_slot(feed, height + i);
        assert(slot->height == 0);
        slot->height = height + i;
        slot->full = full;
    }
    feed->asked = height + count - 1;
    if (full && feed->head_block && (uint64_t)feed->head_block->header.height == height) {
        const struct call look = {.height = height, .endpoint = feed->own};
        feed_take_block(feed, &look, feed->head_block);
        feed->head_block = NULL;
    } else if (!feed_ask(feed, feed_block_call(feed, full), height, count, 0))
        lost(feed, height);
}

/* Nobody has asked for it, and a node that limits its callers makes it take minutes. */
static void spare_requests(struct feed *feed)
{
    if (feed->thorough && !feed->config.thorough &&
        rpc_calls_a_second(feed->config.rpc, feed->own) > 0)
        feed->thorough = false;
}

/* Returns whether this block can be asked for now, and counts it if it is a provider's backlog.
 * Reading all of that at once, as after an outage, would use up a limit that is not known yet, and
 * blind the key's watch for a minute. */
static bool admit_block(struct feed *feed, uint64_t height)
{
    if (!is_light(feed) || !feed->live || height + RECENT_BLOCKS > feed->top.n ||
        feed_pick(feed, CALL_HEAD, height, 1, 0) == feed->own)
        return true;
    int64_t block_ms = view_block_ms(feed->view, view_head(feed->view));
    if (block_ms <= 0)
        return true;
    if (zclock_mono() >= feed->backlog_until_ms) {
        feed->backlog_until_ms = zclock_mono() + MINUTE_MS;
        feed->backlog_left = MINUTE_MS / block_ms + BACKLOG_GAIN;
    }
    return feed->backlog_left-- > 0;
}

void feed_schedule(struct feed *feed)
{
    spare_requests(feed);
    while (feed->phase == FEED_RANGE && feed->asked < feed->top.n) {
        uint64_t height = feed->asked + 1, held = height + 1 - feed->next;
        bool full = height >= feed->full_from.n;
        if (full && held > FEED_IN_FLIGHT * FEED_AHEAD)
            return;
        /* the slot before `next` is in use */
        uint64_t room = feed->next + FEED_WINDOW - 1 - height;
        uint64_t limit = feed->full_from.n < feed->top.n + 1 ? feed->full_from.n : feed->top.n + 1;
        uint32_t count = full ? 1 : header_count(feed, height, limit);
        if (room < count || !admit_block(feed, height))
            return;
        open_slots(feed, height, count, full);
    }
}

void feed_want_results(struct feed *feed, struct slot *slot, uint32_t tried)
{
    if (!slot->results_wanted)
        slot->results_since_ms = zclock_mono();
    slot->results_wanted = true;
    slot->results_gone = false;
    slot->results_refused_ms = 0;
    if (!feed_ask(feed, CALL_RESULTS, slot->height, 1, tried))
        feed_without_results(feed, slot->height, "none of the nodes has it");
}

/* Blocks, sets and the way back need none: pauses and returns show in the sets. Only joins are not known then. */
void feed_without_results(struct feed *feed, uint64_t height, const char *why)
{
    struct slot *slot = feed_slot(feed, height);
    int64_t now = zclock_mono();
    struct fault line;
    assert(slot->height == height && !slot->results_here);
    slot->results_refused_ms = now;
    if (feed->config.follow && slot->results_later && !feed->blind &&
        now - slot->results_since_ms < feed_wait(feed, FEED_RESULTS_MS))
        return;
    slot->results_gone = true;
    if (feed->blind)
        return;
    feed->blind = true;
    fault_set(&line,
              "results of block %llu are not available, and without them no join counts: set "
              "discard_abci_responses = false in the node's config.toml, or add a node that keeps "
              "them to chain.others (%s)",
              (unsigned long long)height, why);
    feed_note(feed, line.text);
}

void feed_results_again(struct feed *feed)
{
    struct slot *slot = feed_slot(feed, feed->next - 1);
    if (feed->phase != FEED_RANGE || slot->height != feed->next - 1 || !slot->results_refused_ms ||
        slot->results_gone ||
        zclock_mono() - slot->results_refused_ms < feed_wait(feed, FEED_PAUSE_MS))
        return;
    slot->results_later = false;
    feed_want_results(feed, slot, 0);
}

/* Returns whether only the time of this header matters to the open draw. The last such slot
 * promises the set that has signed the first commit which is read. */
static bool is_old(const struct feed *feed, const struct slot *slot)
{
    return feed->boundaries && feed->config.follow && slot->height + 2 <= feed->full_from.n;
}

/* Where powers change in every block, the sets of old headers would take a thousand calls. */
bool feed_awaits_set(struct feed *feed, struct slot *slot)
{
    const struct header *h = &slot->header;
    const struct set *now = slot->height == feed->first.n ? feed->first_set.set : feed->now;
    if (slot->next.set || slot->next.height > 0)
        return !slot->next.set;
    if (!is_old(feed, slot))
        return !hash_equal(&h->validators_hash, &h->next_validators_hash);
    if (feed_set_has_hash(now, &h->next_validators_hash))
        return false;
    slot->next.set = feed_set_hold(feed_set_kept(feed, &h->next_validators_hash));
    if (slot->next.set || (feed->old_sets >= FEED_OLD_SETS && slot->height + 2 < feed->full_from.n))
        return false;
    feed->old_sets++;
    feed_set_ask(feed, &slot->next, slot->height + 1, 0);
    return true;
}

static void want_set(struct feed *feed, struct slot *slot)
{
    const struct header *h = &slot->header;
    bool changes = !hash_equal(&h->validators_hash, &h->next_validators_hash);
    bool thorough = feed->thorough && slot->full;
    struct set *kept = feed_set_kept(feed, &h->next_validators_hash);
    if (changes && kept && !thorough)
        slot->next.set = feed_set_hold(kept);
    else if (changes || thorough)
        feed_set_ask(feed, &slot->next, slot->height + 1, 0);
}

/* V(first): by the header of the first block itself. Where it does not change it is V(first + 1) too. */
static void want_first_set(struct feed *feed, const struct slot *slot)
{
    const struct header *h = &slot->header;
    bool changes = !hash_equal(&h->validators_hash, &h->next_validators_hash);
    bool itself = changes || feed->thorough;
    feed_set_ask(feed, &feed->first_set, slot->height + !itself, 0);
}

bool feed_first_set_elsewhere(struct feed *feed)
{
    const struct header *h = &feed_slot(feed, feed->first.n)->header;
    if (feed->first_set.height != feed->first.n ||
        !hash_equal(&h->validators_hash, &h->next_validators_hash))
        return false;
    feed_set_ask(feed, &feed->first_set, feed->first.n + 1, 0);
    return true;
}

/* Of a kept head they may have been given long ago. Those of one block are asked for when it begins to follow: so it is
 * known, and said, whether anybody keeps them before somebody's turn depends on it. */
bool feed_wants_results(const struct feed *feed, const struct slot *slot)
{
    bool given =
        feed->config.kept && slot->height == feed->first.n && !feed->config.kept_results_due;
    bool probe =
        feed->config.follow && !feed->live && slot->height + 1 == feed->top.n && !is_light(feed);
    return slot->here && slot->full && (slot->deed_count > 0 || feed->thorough || probe) && !given;
}

static void settle(struct feed *feed, struct slot *slot)
{
    slot->here = true;
    if (slot->full)
        feed_facts_txs(feed, slot);
    reply_block_free_txs(&slot->block); /* many blocks can wait, of 21 MB each */
    if (slot->height == feed->first.n)
        want_first_set(feed, slot);
    if (!is_old(feed, slot))
        want_set(feed, slot);
    if (slot->height < feed->top.n && feed_wants_results(feed, slot))
        feed_want_results(feed, slot, 0);
}

/* --- what comes back --- */

static bool header_fits(const struct feed *feed, uint64_t height, const struct header *header,
                        const struct block_id *id, struct fault *fault)
{
    if (header->height < 0 || (uint64_t)header->height != height)
        return fault_set(fault, "header.height: %lld, asked for %llu", (long long)header->height,
                         (unsigned long long)height);
    if (strcmp(header->chain_id, feed->config.charter.chain_id) != 0)
        return fault_set(fault, "header.chain_id: \"%s\", expected \"%s\"", header->chain_id,
                         feed->config.charter.chain_id);
    return header_check_id(header, id, fault);
}

static bool block_fits(const struct feed *feed, uint64_t height, const struct reply_block *block,
                       struct fault *fault)
{
    const struct header *header = &block->header;
    const struct commit *last = &block->last_commit;
    if (!header_fits(feed, height, header, &block->id, fault) ||
        !header_check_commit(header, last, fault))
        return false;
    if (!commit_is_whole(last) && !feed->config.chain->other_keys)
        return fault_set(fault, "last_commit: a signature is longer than ed25519 makes them");
    return is_light(feed) || (header_check_data(header, block->txs, block->tx_count, fault) &&
                              header_check_evidence(header, block->evidence_count, fault));
}

void feed_take_block(struct feed *feed, const struct call *call, struct reply_block *block)
{
    struct slot *slot = feed_slot(feed, call->height);
    struct fault fault;
    assert(slot->height == call->height && !slot->here);
    slot->block_tried = call->tried;
    if (!block_fits(feed, call->height, block, &fault)) {
        if (feed_contradicted(feed, CALL_BLOCK, call->height, call->endpoint, &slot->block_tried,
                              &fault))
            feed_ask(feed, feed_block_call(feed, true), call->height, 1, slot->block_tried);
        return;
    }
    slot->block_from = call->endpoint;
    slot->block = *block;
    *block = (struct reply_block){.tx_count = 0}; /* its memory is the slot's now */
    slot->header = slot->block.header;
    slot->id = slot->block.id;
    settle(feed, slot);
}

/* The chain's first block has no last commit. */
void feed_take_head(struct feed *feed, const struct call *call, struct reply_commit *head)
{
    struct slot *slot = feed_slot(feed, call->height);
    assert(slot->height == call->height && !slot->here);
    slot->block.header = head->header;
    slot->block.id = head->commit.block_id;
    if (!head->header.last_block_id.hash.none && head->header.height > 1) {
        if (!feed_ask(feed, CALL_LAST, call->height, 1, call->tried))
            lost(feed, call->height);
        return;
    }
    struct reply_block block = slot->block;
    block.last_commit.block_id = head->header.last_block_id; /* none, which is not all zeros */
    slot->block = (struct reply_block){.tx_count = 0};
    feed_take_block(feed, call, &block);
    reply_block_destroy(&block);
}

void feed_take_meta(struct feed *feed, const struct call *call, struct reply_headers *headers)
{
    struct reply_commit head = {.header = headers->metas[0].header,
                                .commit.block_id = headers->metas[0].id};
    feed_take_head(feed, call, &head);
}

/* A node that lags, or a cache, gives a provisional commit. That is no lie, and the block itself
 * has the final one. */
void feed_take_last(struct feed *feed, const struct call *call, struct reply_commit *last)
{
    struct reply_block block = feed_slot(feed, call->height)->block;
    struct fault unused;
    feed_slot(feed, call->height)->block = (struct reply_block){.tx_count = 0};
    if (!last->canonical && !header_check_commit(&block.header, &last->commit, &unused)) {
        if (!feed_ask(feed, CALL_BARE, call->height, 1, call->tried))
            lost(feed, call->height);
        return;
    }
    block.last_commit = last->commit;
    last->commit = (struct commit){.height = 0}; /* its memory is the block's now */
    feed_take_block(feed, call, &block);
    reply_block_destroy(&block);
}

static void take_header(struct feed *feed, const struct call *call, uint64_t height,
                        const struct header *header, const struct block_id *id)
{
    struct slot *slot = feed_slot(feed, height);
    struct fault fault;
    assert(slot->height == height && !slot->here && !slot->full);
    if (!header_fits(feed, height, header, id, &fault)) {
        slot->block_tried |= call->tried;
        if (feed_contradicted(feed, CALL_HEADERS, height, call->endpoint, &slot->block_tried,
                              &fault))
            feed_ask(feed, CALL_HEADERS, height, 1, slot->block_tried);
        return;
    }
    slot->block_from = call->endpoint;
    slot->header = *header;
    slot->id = *id;
    settle(feed, slot);
}

void feed_take_headers(struct feed *feed, const struct call *call, struct reply_headers *headers)
{
    struct fault fault;
    if (headers->count < call->count && feed->config.follow &&
        headers->last_height < (int64_t)(call->height + call->count - 1)) { /* a node that lags */
        if (!feed_ask(feed, CALL_HEADERS, call->height, call->count,
                      call->tried | UINT32_C(1) << call->endpoint))
            lost(feed, call->height + call->count - 1);
        return;
    }
    if (headers->count != call->count) { /* a node that has pruned meanwhile, or none of ours */
        uint32_t tried = call->tried;
        fault_set(&fault, "%u of %u headers", headers->count, call->count);
        if (feed_contradicted(feed, CALL_HEADERS, call->height, call->endpoint, &tried, &fault))
            feed_ask(feed, CALL_HEADERS, call->height, call->count, tried);
        return;
    }
    for (uint32_t i = headers->count; i-- > 0 && feed->phase == FEED_RANGE;) {
        uint64_t height = call->height + headers->count - 1 - i;
        take_header(feed, call, height, &headers->metas[i].header, &headers->metas[i].id);
    }
}

/* Keeps the hash of a slot's results and their codes, and frees the rest: they wait unchecked for the
 * next header, and can be large. */
static void condense_results(struct slot *slot)
{
    struct reply_results *results = &slot->results;
    if (results->count != slot->block.tx_count) { /* they will be refused for that */
        const struct reply_results counted = {.height = results->height, .count = results->count};
        reply_results_destroy(results);
        *results = counted;
        return;
    }
    struct tx_result *bound = feed_room(NULL, results->count ? results->count : 1, sizeof *bound);
    for (uint32_t i = 0; i < results->count; i++)
        bound[i] = results->results[i].bound;
    slot->results_hash = (struct hash){0};
    results_hash(bound, results->count, slot->results_hash.bytes);
    free(bound);
    reply_results_free_bytes(results);
}

void feed_take_results(struct feed *feed, const struct call *call, struct reply_results *results)
{
    struct slot *slot = feed_slot(feed, call->height);
    assert(slot->height == call->height && slot->here && slot->full && !slot->results_here);
    slot->results_tried = call->tried;
    slot->results_from = call->endpoint;
    slot->results = *results;
    *results = (struct reply_results){.count = 0};
    condense_results(slot);
    slot->results_here = true;
    feed->blind = false;
}
