/* The short forms into the view. Results of a block are given when the header behind it has bound them, which is
 * just before the view takes that block. */
#include <assert.h>

#include "node/feed/internal.h"

/* --- into the view --- */

/* The deeds of validators that are known in that place of the chain; returns how many. */
static uint32_t list_txs(struct feed *feed, const struct facts *facts)
{
    if (feed->tx_room < facts->deed_count) {
        feed->tx_room = 2 * facts->deed_count;
        feed->txs = feed_room(feed->txs, feed->tx_room, sizeof *feed->txs);
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < facts->deed_count; i++) {
        const struct deed *deed = &facts->deeds[i];
        uint32_t validator = feed_map_find(&feed->map, deed->who, facts->height.n, deed->tx.index);
        if (deed->claim || validator == VALIDATOR_NONE)
            continue;
        feed->txs[count] = deed->tx;
        feed->txs[count++].validator = validator;
    }
    return count;
}

/* --- without results: V(h+2) against V(h+1), which stands in the block behind, tells who has left and who has come --- */

static bool has_changed(const struct facts *next, uint32_t validator, bool in)
{
    for (uint32_t i = 0; i < next->change_count; i++)
        if (next->changes[i].validator == validator)
            return (next->changes[i].power > 0) == in;
    return false;
}

/* Of two pauses in one block one happened. */
static bool has_happened(const struct feed *feed, uint32_t tx, const struct facts *next)
{
    const struct view_tx *txs = feed->txs;
    for (uint32_t i = 0; i < tx; i++)
        if (txs[i].validator == txs[tx].validator && txs[i].kind == txs[tx].kind)
            return false;
    return has_changed(next, txs[tx].validator, txs[tx].kind != TX_PAUSE);
}

static void judge_without_results(struct feed *feed, uint32_t count, const struct facts *next)
{
    for (uint32_t i = 0; i < count; i++) {
        bool join = feed->txs[i].kind == TX_JOIN;
        feed->txs[i].code = !join && has_happened(feed, i, next) ? 0 : VIEW_CODE_UNKNOWN;
        if (join)
            feed->proved = next->height;
    }
}

/* --- claims --- */

static bool is_claimed(struct feed *feed, const struct facts *facts, const struct deed *deed,
                       const struct facts *next)
{
    if (!facts->unproved)
        return deed->tx.code == 0;
    uint32_t validator = view_find(feed->view, deed->consensus);
    return validator != VALIDATOR_NONE && has_changed(next, validator, true);
}

static void note_claims(struct feed *feed, const struct facts *facts, const struct facts *next)
{
    for (uint32_t i = 0; i < facts->deed_count; i++)
        if (facts->deeds[i].claim && is_claimed(feed, facts, &facts->deeds[i], next))
            feed_map_claim(feed, facts, &facts->deeds[i]);
}

/* --- block after block --- */

static void note_changes(struct feed *feed, const struct facts *facts, struct instant decided)
{
    for (uint32_t i = 0; i < facts->change_count; i++) {
        struct seen *seen = &feed->seen[facts->changes[i].validator];
        bool member = facts->changes[i].power > 0;
        if (member == seen->known.member)
            continue; /* another power */
        seen->known.member = member;
        seen->known.since = facts->is_undated ? HEIGHT_NONE : height_after(facts->height, 1);
        seen->known.since_ms = facts->is_undated ? (struct instant){0} : decided;
    }
}

static void note_silence(struct feed *feed, const struct facts *facts)
{
    uint64_t height = facts->height.n;
    for (uint32_t i = 0; i < facts->missing_count; i++) {
        struct seen *seen = &feed->seen[facts->missing[i]];
        if (seen->unsigned_last.n + 1 != height)
            seen->known.silence =
                height > view_first(feed->view).n + 1
                    ? (struct silence){height_before(facts->height, 1), facts->time, 0}
                    : (struct silence){.blocks = 0};
        seen->unsigned_last = facts->height;
        seen->known.silence.blocks++;
    }
}

static void note_nil_votes(struct feed *feed, const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->nil_count; i++) {
        struct feed_validator *known = &feed->seen[facts->nil[i]].known;
        uint64_t blocks = facts->height.n - known->nil_at.n;
        known->nil_votes = (blocks < 64 ? known->nil_votes << blocks : 0) | 1;
        known->nil_at = facts->height;
    }
}

static void give_results(struct feed *feed, const struct facts *facts, const struct facts *next)
{
    uint32_t count = list_txs(feed, facts);
    if (facts->unproved)
        judge_without_results(feed, count, next);
    for (uint32_t i = 0; i < count; i++)
        if (feed->txs[i].kind == TX_PAUSE && feed->txs[i].code == 0)
            feed->seen[feed->txs[i].validator].known.pause_ms = facts->time;
    view_results(feed->view, feed->txs, count);
    feed->results_due = false;
    if (feed->config.resulted)
        feed->config.resulted(feed->config.owner, feed->view, feed->txs, count);
}

static void give_block(struct feed *feed, const struct facts *facts, struct instant decided)
{
    uint32_t count = list_txs(feed, facts);
    const struct view_block block = {
        .height = facts->height,
        .time = facts->time,
        .hash = facts->hash,
        .missing = facts->missing,
        .missing_count = facts->missing_count,
        .txs = feed->txs,
        .tx_count = count,
        .changes = facts->changes,
        .change_count = facts->change_count,
    };
    note_changes(feed, facts, decided);
    note_silence(feed, facts);
    note_nil_votes(feed, facts);
    const struct draw *draw = view_block(feed->view, &block);
    feed->results_due = true;
    feed->app_version = facts->app_version;
    feed_keep_hash(feed, facts->height, facts->hash);
    if (feed->boundaries)
        boundaries_take(feed->boundaries, feed->view, &block, block.height.n >= feed->full_from.n);
    /* An observer has no validator, and often a provider for its node. */
    if (feed->boundaries && feed->config.follow && feed->config.enrolled)
        feed_past_take_block(feed);
    if (feed->config.taken)
        feed->config.taken(feed->config.owner, feed->view, &block);
    if (draw && feed->config.draw)
        feed->config.draw(feed->config.owner, feed, draw);
    if (feed->config.block)
        feed->config.block(feed->config.owner, feed, facts->height);
}

struct view_config feed_view_config(const struct chain_driver *chain, const struct charter *charter)
{
    return (struct view_config){
        .charter = *charter,
        .chain = chain->kind,
        .empty_blocks = chain->empty_blocks,
        .capacity = REPLY_MEMBERS_MAX,
    };
}

static void begin(struct feed *feed)
{
    struct height chain_first = feed->chain_begins ? feed->first : height_at(1);
    view_begin(feed->view, chain_first, feed->first, feed->begin_set, feed->begin_count);
    for (uint32_t i = 0; i < feed->begin_count; i++) {
        struct seen *seen = &feed->seen[feed->begin_set[i].validator];
        seen->known.first_member = seen->known.member = true;
    }
    feed->begun = true;
    const struct feed_config *config = &feed->config;
    const struct view_config made = feed_view_config(config->chain, &config->charter);
    if (config->begun)
        config->begun(config->owner, &made, feed->view, chain_first, feed->first, feed->begin_set,
                      feed->begin_count);
}

/* Only the last block's short form is still needed: its results are not known yet. */
static void forget_given(struct feed *feed)
{
    feed_facts_forget(feed, &feed->facts[feed->fact_count - 1]);
    feed->given = 1;
    if (feed->fact_room > FEED_FACTS_KEPT) { /* a range has been read */
        feed->fact_room = FEED_FACTS_KEPT;
        feed->facts = feed_room(feed->facts, feed->fact_room, sizeof *feed->facts);
    }
}

void feed_replay(struct feed *feed)
{
    assert(feed->fact_count >= feed->given && feed->fact_count > 0);
    if (!feed->begun)
        begin(feed);
    /* codes of all but the last are known; claims first, so that none counts before its place */
    for (size_t i = feed->given ? feed->given - 1 : 0; i + 1 < feed->fact_count; i++)
        note_claims(feed, &feed->facts[i], &feed->facts[i + 1]);
    for (size_t i = feed->given; i < feed->fact_count; i++) {
        const struct facts *before = i > 0 ? &feed->facts[i - 1] : NULL;
        if (before && feed->results_due)
            give_results(feed, before, &feed->facts[i]);
        give_block(feed, &feed->facts[i], before ? before->time : feed->facts[i].time);
    }
    forget_given(feed);
}
