/* Basic operations on the feed's state, which decide nothing and make no RPC calls. A stop or a
 * retry is only marked here, and carried out when the current event ends. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/feed/internal.h"
#include "proto/base/text.h"

#define NOTE_AGAIN_MS 60000

/* Returns `memory`, or aborts the program if it is NULL because an allocation failed. */
void *feed_must(void *memory)
{
    if (!memory) {
        fputs("stagger: memory is short\n", stderr);
        abort();
    }
    return memory;
}

/* Reallocates `memory` for `count` elements of `size` bytes. Aborts if memory runs out. */
void *feed_room(void *memory, size_t count, size_t size)
{
    assert(count > 0 && count <= SIZE_MAX / size);
    return feed_must(realloc(memory, count * size));
}

/* --- the feed's phase and log --- */

/* Marks the feed as stopped, with its outcome and an optional fault. Only the first call counts. */
void feed_stop(struct feed *feed, enum feed_end end, const struct fault *fault)
{
    if (feed->phase == FEED_STOPPED)
        return;
    feed->phase = FEED_STOPPED;
    feed->end = end;
    if (fault)
        feed->fault = *fault;
}

/* Passes a log line to the feed's owner, unless it is like the previous one and comes within
 * NOTE_AGAIN_MS. */
static void pass_note(struct feed *feed, const char *line, bool awaits_own)
{
    int64_t now_ms = zclock_mono();
    uint32_t gist = text_gist(line);
    if (!feed->config.note || (gist == feed->noted && now_ms < feed->note_again_ms))
        return;
    feed->noted = gist;
    feed->note_again_ms = now_ms + NOTE_AGAIN_MS;
    feed->config.note(feed->config.owner, line, awaits_own);
}

void feed_note(struct feed *feed, const char *line)
{
    pass_note(feed, line, false);
}

void feed_note_own_absence(struct feed *feed, const char *line)
{
    pass_note(feed, line, true);
}

/* Marks that the feed cannot follow the chain, and logs the reason, but only once until it reads
 * blocks again. */
void feed_lost(struct feed *feed, const char *why)
{
    if (!feed->lost)
        feed_note(feed, why);
    feed->lost = true;
}

void feed_await_own(struct feed *feed, const char *why)
{
    if (!feed->lost)
        feed_note_own_absence(feed, why);
    feed->lost = true;
}

/* Returns the delay `ms` scaled down for a chain whose blocks come faster than FEED_BLOCK_MS, to a
 * tenth at least. */
int64_t feed_wait(const struct feed *feed, int64_t ms)
{
    int64_t block_ms = view_block_ms(feed->view, view_head(feed->view));
    if (block_ms <= 0 || block_ms >= FEED_BLOCK_MS)
        return ms;
    return block_ms * 10 > FEED_BLOCK_MS ? ms * block_ms / FEED_BLOCK_MS : ms / 10;
}

bool feed_is_reading(const struct feed *feed)
{
    return feed->phase == FEED_RANGE || feed->phase == FEED_SEAL;
}

/* Abandons the current round of reading blocks, to retry it after a short pause, and logs `why`.
 * With `all`, the blocks that were fetched but not yet processed are fetched again too. */
void feed_stand_back(struct feed *feed, const char *why, bool all)
{
    assert(feed->config.follow);
    if (feed->phase == FEED_STOPPED || feed->phase == FEED_BACK)
        return;
    feed->phase = FEED_BACK;
    feed->back_all = all;
    feed->trouble_ms = zclock_mono();
    feed->pause_until_ms = feed->trouble_ms + feed_wait(feed, FEED_PAUSE_MS);
    feed_lost(feed, why);
}

/* Handles a failure: a feed that follows the chain retries later, and any other stops with the
 * fault. One that has read only its kept head begins again, since nothing has proven that yet. */
void feed_trouble(struct feed *feed, const struct fault *fault)
{
    bool is_kept_unproven = feed->config.kept && !feed->live && feed->next <= feed->first.n + 1;
    if (feed->config.follow)
        feed_stand_back(feed, fault->text, is_kept_unproven);
    else
        feed_stop(feed, FEED_FAILED, fault);
}

/* --- endpoints --- */

json_t *feed_build_header_params(uint64_t lowest, uint64_t highest)
{
    return json_pack("{s:o, s:o}", "minHeight", json_sprintf("%" PRIu64, lowest), "maxHeight",
                     json_sprintf("%" PRIu64, highest));
}

/* Returns an endpoint's URL for messages, or "nobody" for RPC_ANY. */
const char *feed_url(const struct feed *feed, uint32_t endpoint)
{
    return endpoint == RPC_ANY ? "nobody" : rpc_endpoint_url(feed->config.rpc, endpoint);
}

/* Returns whether the RPC client currently distrusts the endpoint, which is then used last. */
bool feed_is_suspect(const struct feed *feed, uint32_t endpoint)
{
    return rpc_suspect_ms(feed->config.rpc, endpoint) > 0;
}

/* --- hashes of the last blocks --- */

/* Remembers a block's hash in a ring of the latest FEED_HASHES_KEPT heights. */
void feed_keep_hash(struct feed *feed, struct height height, const uint8_t hash[HASH_SIZE])
{
    struct kept_hash *place = &feed->hashes[height.n % FEED_HASHES_KEPT];
    place->height = height.n;
    memcpy(place->hash, hash, HASH_SIZE);
}

/* Returns the remembered hash of the block at `height`, or NULL. */
const uint8_t *feed_known_hash(const struct feed *feed, uint64_t height)
{
    const struct kept_hash *place = &feed->hashes[height % FEED_HASHES_KEPT];
    return height > 0 && place->height == height ? place->hash : NULL;
}

/* --- reference-counted validator sets --- */

/* Takes a reference to a validator set, which can be NULL, and returns it. */
struct set *feed_set_hold(struct set *set)
{
    if (set)
        set->refs++;
    return set;
}

/* Releases a reference to a validator set and clears the pointer. The last one frees the set. */
void feed_set_drop(struct set **set)
{
    struct set *s = *set;
    *set = NULL;
    if (!s || --s->refs > 0)
        return;
    free(s->members);
    free(s->index);
    free(s);
}

bool feed_set_has_hash(const struct set *set, const struct hash *hash)
{
    return set && !hash->none && memcmp(set->hash, hash->bytes, HASH_SIZE) == 0;
}

/* Returns the cached validator set with this hash, without taking a reference, or NULL. */
struct set *feed_set_kept(const struct feed *feed, const struct hash *hash)
{
    for (uint32_t i = 0; i < FEED_SETS_KEPT; i++)
        if (feed_set_has_hash(feed->kept[i], hash))
            return feed->kept[i];
    return NULL;
}

/* Discards the download of a validator set. It increments `into->attempt`, so that late answers to
 * its calls are ignored. */
void feed_set_reset(struct set_ask *into)
{
    feed_set_drop(&into->set);
    free(into->pages.members);
    *into = (struct set_ask){.attempt = into->attempt + 1};
}

/* --- the window of blocks that are being fetched --- */

/* Returns the slot for this height in the ring of blocks that are being fetched. It can still hold
 * a different height. */
struct slot *feed_slot(struct feed *feed, uint64_t height)
{
    return &feed->slots[height % FEED_WINDOW];
}

/* Frees what a slot holds and empties it. Late answers for its validator set are ignored. */
void feed_slot_reset(struct slot *slot)
{
    reply_results_destroy(&slot->results);
    reply_block_destroy(&slot->block);
    free(slot->deeds);
    struct set_ask next = slot->next;
    feed_set_reset(&next);
    *slot = (struct slot){.next = next};
}
