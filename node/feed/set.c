/* Validator sets: pages put together, checked against the header that promises them, and kept by hash: a
 * validator that leaves and comes back makes a set that was there before. */
#include <string.h>

#include "node/feed/internal.h"

/* A follower runs for months: of large sets it keeps fewer. */
static void keep_few(struct feed *feed)
{
    uint64_t members = 0;
    for (uint32_t i = 0; i < FEED_SETS_KEPT; i++) { /* the newest first */
        struct set **set = &feed->kept[(feed->keep_at - 1 - i) % FEED_SETS_KEPT];
        members += *set ? (*set)->count : 0;
        if (i > 0 && members > FEED_MEMBERS_KEPT)
            feed_set_drop(set);
    }
}

static void keep(struct feed *feed, struct set *set)
{
    struct hash hash = {.none = false};
    memcpy(hash.bytes, set->hash, HASH_SIZE);
    if (feed_set_kept(feed, &hash))
        return;
    struct set **place = &feed->kept[feed->keep_at++ % FEED_SETS_KEPT];
    feed_set_drop(place);
    *place = feed_set_hold(set);
    if (feed->config.follow)
        keep_few(feed);
}

/* A set that the chain itself could not have, but somebody who makes up a chain could. */
static bool is_sane(struct feed *feed, const struct set *set, struct fault *fault)
{
    int64_t power = 0;
    uint32_t twice = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        int64_t *mark = &feed->powers[set->index[i]];
        twice += *mark != 0;
        *mark = 1;
        power = power <= FEED_POWER_MAX ? power + set->members[i].power : power;
    }
    for (uint32_t i = 0; i < set->count; i++)
        feed->powers[set->index[i]] = 0;
    if (twice > 0)
        return fault_set(fault, "a validator is in it twice");
    return power <= FEED_POWER_MAX || fault_set(fault, "more power than there can be");
}

static bool enrol(struct feed *feed, struct set *set, struct fault *fault)
{
    for (uint32_t i = 0; i < set->count; i++) {
        set->index[i] = view_enrol(feed->view, set->members[i].address);
        if (set->index[i] == VALIDATOR_NONE)
            return fault_set(fault, "more than %d validators are known", REPLY_MEMBERS_MAX);
    }
    return is_sane(feed, set, fault);
}

/* Whose header promises it: V(first) stands in that of the first block itself, V(h+1) in that of h (*next). */
static const struct header *promise(struct feed *feed, const struct set_ask *into, bool *next)
{
    *next = into != &feed->first_set || into->height != feed->first.n;
    return &feed_slot(feed, into->height - *next)->header;
}

/* Takes the members over. */
static bool make_set(struct feed *feed, struct set_ask *into, struct fault *fault)
{
    struct set *set = feed_room(NULL, 1, sizeof *set);
    bool next;
    const struct header *header = promise(feed, into, &next);
    *set = (struct set){.refs = 1, .count = into->pages.total, .members = into->pages.members};
    into->pages.members = NULL;
    set->index = feed_room(NULL, set->count, sizeof *set->index);
    memcpy(set->hash, (next ? header->next_validators_hash : header->validators_hash).bytes,
           HASH_SIZE);
    set->keyed = !members_other_key(set->members, set->count);
    if (!set->keyed && !feed->unkeyed)
        feed_note(feed, "this chain's validators have keys that are not ed25519: their signatures "
                        "are not checked, what nodes answer is believed");
    feed->unkeyed = !set->keyed;
    into->set = set;
    if (!enrol(feed, set, fault))
        return false;
    keep(feed, set);
    return true;
}

void feed_set_ask(struct feed *feed, struct set_ask *into, uint64_t height, uint32_t tried)
{
    feed_set_reset(into);
    into->height = height;
    into->tried = tried;
    if (feed_ask_page(feed, into, 1, RPC_ANY))
        return;
    struct fault fault;
    fault_set(&fault, "validators of height %llu: no node to ask", (unsigned long long)height);
    feed_trouble(feed, &fault);
}

static bool set_fits(struct feed *feed, const struct set_ask *into, struct fault *fault)
{
    const struct reply_set *set = &into->pages;
    bool next;
    const struct header *header = promise(feed, into, &next);
    return (feed->config.chain->other_keys && members_other_key(set->members, set->total)) ||
           header_check_set(header, next, set->members, set->total, fault);
}

/* Completes a set that has its first page with the further pages of the latest one, and returns
 * whether the header promises just that. Most delegations go to the validators of the first
 * page. */
static bool borrow_later_pages(struct feed *feed, struct set_ask *into)
{
    const struct set *latest = feed->kept[(feed->keep_at - 1) % FEED_SETS_KEPT];
    struct reply_set *set = &into->pages;
    struct fault unused;
    bool next;
    if (feed->thorough || !latest || latest->count != set->total || set->here == set->total)
        return false;
    memcpy(set->members + set->here, latest->members + set->here,
           (set->total - set->here) * sizeof *set->members);
    const struct header *header = promise(feed, into, &next);
    return header_check_set(header, next, set->members, set->total, &unused);
}

void feed_set_take(struct feed *feed, const struct call *call, struct reply_validators *page)
{
    struct set_ask *into = call->into;
    struct fault fault;
    if (call->attempt != into->attempt)
        return;
    bool good = reply_set_take(&into->pages, (int64_t)into->height, call->page, page, &fault);
    bool is_proven = good && call->page == 1 && borrow_later_pages(feed, into);
    for (uint32_t p = 2;
         good && !is_proven && call->page == 1 && (p - 1) * REPLY_PAGE < page->total; p++)
        feed_ask_page(feed, into, p, call->endpoint);
    if (good && !is_proven && into->pages.here < into->pages.total)
        return;
    if (!is_proven && (!good || !set_fits(feed, into, &fault))) {
        uint32_t tried = into->tried;
        if (feed_contradicted(feed, CALL_SET, into->height, call->endpoint, &tried, &fault))
            feed_set_ask(feed, into, into->height, tried);
    } else if (!make_set(feed, into, &fault)) {
        /* it is what the header promises: nobody else could say otherwise */
        feed_blame(feed, CALL_SET, into->height, call->endpoint, &fault);
        feed_stop(feed, FEED_FAILED, &fault);
    }
}
