#include "node/feed/feed.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/recent.h"
#include "node/feed/internal.h"

/* --- what the loop calls --- */

static void tell_end(void *owner)
{
    struct feed *feed = owner;
    feed->ending = false;
    feed->told = true;
    feed->config.done(feed->config.owner, feed->end > FEED_READ ? &feed->fault : NULL);
}

/* From the loop, so that the owner may destroy the feed. */
static void tell_end_soon(struct feed *feed)
{
    feed->ending = true;
    wake_set(feed->end_wake, 0);
}

/* The end of every event: what it has made possible is done. */
static void settle(struct feed *feed)
{
    if (feed->settling) /* the owner has asked for a look from within a callback */
        return;
    feed->settling = true;
    uint64_t taken = feed_range_go_on(feed);
    if (taken > 0 && feed->phase == FEED_LIVE)
        feed_head_moved(feed, taken);
    feed->settling = false;
    if (feed->phase == FEED_STOPPED) {
        feed_drop_calls(feed);
        wake_stop(feed->poll_wake);
        tell_end_soon(feed);
    } else if (feed->phase == FEED_LIVE && !feed->told && !feed->ending) {
        tell_end_soon(feed);
    }
}

void feed_answered(struct feed *feed, struct call *call, const struct rpc_answer *answer)
{
    feed_answer(feed, call, answer);
    settle(feed);
}

static void tick(void *owner)
{
    struct feed *feed = owner;
    if (feed->live && feed->config.poll_ms >= FEED_POLL_MS_DEFAULT)
        wake_set_with_beat(feed->poll_wake, feed->config.poll_ms);
    else
        wake_set(feed->poll_wake, feed->config.poll_ms);
    feed_hedge(feed);
    if (feed->live)
        feed_schedule(feed); /* a backlog can be waiting for its next minute */
    feed_results_again(feed);
    if (feed->phase != FEED_STOPPED && feed->phase != FEED_BACK)
        feed_head_look(feed, false);
    settle(feed);
}

/* --- life --- */

/* Of the feed's own memory: the owner's ends with the call. */
static bool copy_records(struct feed *feed, const struct query_record *records, uint32_t count)
{
    struct query_record *copy = malloc((count + 1) * sizeof *copy);
    if (!copy)
        return false;
    if (count > 0)
        memcpy(copy, records, count * sizeof *copy);
    free(feed->records);
    feed->records = copy;
    feed->config.records = copy;
    feed->config.record_count = count;
    memset(feed->record_of, 0, view_count(feed->view) * sizeof *feed->record_of);
    return true;
}

static bool fill(struct feed *feed)
{
    const struct feed_config *config = &feed->config;
    const struct view_config view = feed_view_config(config->chain, &config->charter);
    feed->view = config->kept ? config->kept : view_create(&view);
    arena_begin(&feed->lists, SIZE_MAX);
    feed->calls = zlistx_new();
    feed->seen = calloc(REPLY_MEMBERS_MAX, sizeof *feed->seen);
    feed->powers = calloc(REPLY_MEMBERS_MAX, sizeof *feed->powers);
    feed->record_of = calloc(REPLY_MEMBERS_MAX, sizeof *feed->record_of);
    feed->end_wake = wake_create(config->loop, tell_end, feed);
    feed->poll_wake = wake_create(config->loop, tick, feed);
    bool open = config->chain->kind == CHAIN_OPEN;
    if (open)
        feed->boundaries =
            boundaries_create(config->charter.chain_id, config->charter.reserve != 0);
    if (!feed->view || (open && !feed->boundaries) || !feed->calls || !feed->seen ||
        !feed->powers || !feed->record_of || !feed->end_wake || !feed->poll_wake ||
        !copy_records(feed, config->records, config->record_count))
        return false;
    if (config->kept)
        feed_kept_begin(feed);
    feed_map_refresh(feed, HEIGHT_NONE);
    if (config->enrolled)
        (void)view_enrol(feed->view, config->enrolled);
    return true;
}

struct feed *feed_create(const struct feed_config *config)
{
    assert(config->loop && config->rpc && config->done);
    assert(!config->kept || config->follow);
    struct feed *feed = calloc(1, sizeof *feed);
    if (!feed) {
        struct view *kept = config->kept;
        view_destroy(&kept);
        return NULL;
    }
    feed->config = *config;
    if (feed->config.poll_ms <= 0)
        feed->config.poll_ms = FEED_POLL_MS_DEFAULT;
    if (!fill(feed))
        feed_destroy(&feed);
    return feed;
}

static void free_chain(struct feed *feed)
{
    for (uint32_t i = 0; i < FEED_WINDOW; i++)
        feed_slot_reset(&feed->slots[i]);
    feed_set_reset(&feed->first_set);
    struct set **sets[] = {&feed->older,      &feed->before,      &feed->now,
                           &feed->base.older, &feed->base.before, &feed->base.now};
    for (size_t i = 0; i < sizeof sets / sizeof *sets; i++)
        feed_set_drop(sets[i]);
    for (uint32_t i = 0; i < FEED_SETS_KEPT; i++)
        feed_set_drop(&feed->kept[i]);
    feed_facts_forget(feed, NULL);
    feed_forget_proof(feed);
    reply_commit_destroy(&feed->seal.commit);
}

void feed_destroy(struct feed **feed)
{
    struct feed *f = *feed;
    if (!f)
        return;
    if (f->calls)
        feed_drop_calls(f);
    zlistx_destroy(&f->calls);
    wake_destroy(&f->end_wake);
    wake_destroy(&f->poll_wake);
    feed_past_destroy(f);
    free_chain(f);
    free(f->facts);
    free(f->begin_set);
    free(f->map.rows);
    free(f->records);
    free(f->record_of);
    free(f->powers);
    free(f->seen);
    free(f->txs);
    boundaries_destroy(&f->boundaries);
    view_destroy(&f->view);
    free(f);
    *feed = NULL;
}

void feed_run(struct feed *feed)
{
    assert(feed->phase == FEED_IDLE);
    feed->phase = FEED_SURVEY;
    feed->endpoint_count = rpc_endpoint_count(feed->config.rpc);
    feed->own = feed->leader = feed->config.own;
    assert(feed->own < feed->endpoint_count);
    if (feed->config.follow)
        wake_set(feed->poll_wake, feed->config.poll_ms);
    feed_survey(feed);
}

static bool follows(const struct feed *feed)
{
    return feed->config.follow && feed->phase != FEED_IDLE && feed->phase != FEED_STOPPED;
}

void feed_look(struct feed *feed)
{
    if (!follows(feed))
        return;
    feed_head_look(feed, true);
    settle(feed);
}

void feed_shift_looks(struct feed *feed)
{
    wake_advance_beat(feed->poll_wake, feed->config.poll_ms / 4);
}

bool feed_prove(struct feed *feed)
{
    bool has_ended = feed->phase == FEED_STOPPED;
    if (feed_check_owed_commit(feed))
        return true;
    if (!has_ended)
        wake_set(feed->poll_wake, 0); /* the caller can be within a callback */
    return false;
}

void feed_pace(struct feed *feed, int64_t poll_ms)
{
    assert(poll_ms > 0);
    if (!follows(feed) || poll_ms == feed->config.poll_ms)
        return;
    feed->config.poll_ms = poll_ms;
    wake_set(feed->poll_wake, feed->config.poll_ms);
    if (zclock_mono() - feed->own_asked_ms >= poll_ms)
        feed_look(feed);
}

void feed_records(struct feed *feed, const struct query_record *records, uint32_t count)
{
    if (copy_records(feed, records, count)) /* otherwise the names of before are good enough */
        feed_map_refresh(feed, height_after(feed_head(feed), 1));
}

/* --- questions --- */

const struct view *feed_view(const struct feed *feed)
{
    return feed->view;
}

const struct chain_driver *feed_chain(const struct feed *feed)
{
    return feed->config.chain;
}

struct feed_validator feed_validator(const struct feed *feed, uint32_t validator)
{
    const struct seen *seen = &feed->seen[validator];
    struct feed_validator known = seen->known;
    uint32_t record = feed->record_of[validator];
    known.record = record == 0 ? NULL : &feed->records[record - 1];
    known.pause = view_validator(feed->view, validator)->pause;
    if (seen->unsigned_last.n != view_head(feed->view).n)
        known.silence = (struct silence){.blocks = 0};
    return known;
}

const uint8_t *feed_public_key(const struct feed *feed, uint32_t validator)
{
    const struct set *set = feed->now;
    for (uint32_t i = 0; set && i < set->count; i++)
        if (set->index[i] == validator)
            return set->members[i].other_key ? NULL : set->members[i].public_key;
    return NULL;
}

struct height feed_first(const struct feed *feed, bool *is_chain_first)
{
    if (is_chain_first)
        *is_chain_first = feed->chain_begins;
    return feed->config.kept ? view_first(feed->view) : feed->first;
}

struct height feed_find_signatures_from(const struct feed *feed)
{
    return feed->config.kept ? HEIGHT_NONE : feed->full_from;
}

uint64_t feed_get_app_version(const struct feed *feed)
{
    return feed->app_version;
}

struct boundaries *feed_boundaries(const struct feed *feed)
{
    return feed->boundaries;
}

struct height feed_known_from(const struct feed *feed)
{
    return feed->proved.n ? feed->proved : feed_first(feed, NULL);
}

enum feed_end feed_ended(const struct feed *feed)
{
    return feed->end;
}

bool feed_is_level(const struct feed *feed)
{
    return view_head(feed->view).n >= feed->top.n;
}

/* Neither a word that was found wrong nor one of somebody who has not led yet counts. */
struct height feed_head(const struct feed *feed)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    uint64_t head = view_head(feed->view).n;
    if (feed_is_reading(feed) && feed->top.n > head)
        head = feed->top.n;
    if (own->usable && own->latest > head && !feed_is_suspect(feed, feed->own))
        head = own->latest;
    return height_at(head);
}

bool feed_has_shown_txs(const struct feed *feed, int64_t within_ms)
{
    return is_recent(feed->txs_ms, within_ms);
}

const struct feed_own *feed_own(const struct feed *feed)
{
    return &feed->shown;
}

bool feed_hash_at(const struct feed *feed, struct height height, uint8_t hash[HASH_SIZE])
{
    bool shown = feed->shown.ours && height.n > 0 && feed->shown.latest.n == height.n;
    const uint8_t *known = shown ? feed->shown.hash : feed_known_hash(feed, height.n);
    if (known)
        memcpy(hash, known, HASH_SIZE);
    return known != NULL;
}

struct height feed_complete_from(const struct feed *feed)
{
    const struct charter *c = &feed->config.charter;
    uint64_t low = 0, high = 1; /* epochs: low is not complete, high is */
    while (!view_complete(feed->view, height_at(high * c->epoch_blocks)) &&
           high < UINT64_MAX / 4096)
        high *= 2;
    while (low + 1 < high) {
        uint64_t middle = low + (high - low) / 2;
        if (view_complete(feed->view, height_at(middle * c->epoch_blocks)))
            high = middle;
        else
            low = middle;
    }
    return height_at(high * c->epoch_blocks);
}
