/* Walks back through the boundaries of the last two hours (past.h). */
#include "node/feed/past.h"

#include <stdlib.h>
#include <string.h>

#include "node/feed/internal.h"

#define HEADERS_KEPT (2 * OPEN_ERA + 2 * FEED_HEADERS) /* an era, and the one that sets its pace */

/* A member of the first boundary. */
struct past_member {
    struct open_member known;   /* `live` is of the oldest boundary that was read */
    bool has_left;              /* the set, after the first boundary */
    bool was_outside;           /* at an earlier boundary: nothing before that counts */
    bool was_live;              /* at one that was read, so that `seen` is final */
    bool is_in_set, has_signed; /* at the boundary that is being read */
};

typedef bool past_reader(struct feed *feed, const json_t *result, struct fault *fault);

struct feed_past {
    struct open_boundary first; /* without members; `since` is the time of: */
    uint64_t oldest;            /* the oldest boundary that was read */
    bool is_wanted;
    uint64_t ticket;
    past_reader *read;        /* for that call's result */
    uint64_t lowest;          /* header that was read */
    struct block_id expected; /* of the one before it */
    /* These serve the boundary that is being read. */
    uint64_t boundary;
    uint32_t commits;
    struct reply_set pages, later_set; /* the latter is of the boundary after it */
    struct hash set_hash;              /* of the set that is_in_set stands for */
    struct header *headers;
    uint32_t count;
    struct past_member members[]; /* by address */
};

static void continue_reading(struct feed *feed);

/* --- what is learnt --- */

static int compare_addresses(const void *one, const void *other)
{
    return memcmp(one, other, ADDRESS_SIZE);
}

static struct past_member *find_member(struct feed_past *past, const uint8_t address[ADDRESS_SIZE])
{
    _Static_assert(offsetof(struct past_member, known.address) == 0,
                   "members compare as addresses");
    return bsearch(address, past->members, past->count, sizeof *past->members, compare_addresses);
}

static struct header *get_header(const struct feed_past *past, uint64_t height)
{
    return &past->headers[height % HEADERS_KEPT];
}

static struct instant get_time(const struct feed_past *past, uint64_t height)
{
    return (struct instant){time_stamp_ms(&get_header(past, height)->time)};
}

/* Adds the boundary that has been read. This is open_follow() backwards. */
static void add_boundary(struct feed_past *past)
{
    const struct instant time = get_time(past, past->boundary), later = past->first.since;
    for (struct past_member *one = past->members; one < past->members + past->count; one++) {
        one->was_outside |= !one->is_in_set;
        if (one->was_outside)
            continue;
        if (!one->was_live)
            one->known.seen = time;
        if (!one->has_signed && !one->known.live && one->known.rested.ms < later.ms)
            one->known.rested = later;
        one->was_live |= one->has_signed;
        one->known.live = one->has_signed;
        one->has_signed = false;
    }
    past->first.since = time;
    past->oldest = past->boundary;
    past->commits = 0;
}

static void tell_draw(const struct feed *feed)
{
    const struct feed_past *past = feed->past;
    struct open_boundary first = past->first;
    first.members = feed_room(NULL, past->count, sizeof *first.members);
    for (uint32_t i = 0; i < past->count; i++)
        if (!past->members[i].has_left)
            first.members[first.count++] = past->members[i].known;
    boundaries_add_past(feed->boundaries, &first);
    free(first.members);
}

static void end_reading(struct feed *feed)
{
    tell_draw(feed);
    feed_past_destroy(feed);
}

static bool is_more_needed(const struct feed_past *past)
{
    for (const struct past_member *one = past->members; one < past->members + past->count; one++)
        if (!one->was_live && !one->was_outside && !one->has_left)
            return true;
    return past->is_wanted;
}

/* --- answers: each reader returns false for one that the hashes do not bind --- */

static bool read_headers(struct feed *feed, const json_t *result, struct fault *fault)
{
    struct feed_past *past = feed->past;
    struct reply_headers reply;
    bool is_good = reply_headers(result, &reply, fault) && reply.count > 0;
    for (uint32_t i = 0; is_good && i < reply.count && i < FEED_HEADERS; i++) {
        const struct header *header = &reply.metas[i].header;
        is_good = header_check_id(header, &past->expected, fault);
        *get_header(past, --past->lowest) = *header;
        past->expected = header->last_block_id;
    }
    reply_headers_destroy(&reply);
    return is_good;
}

/* Completes a set with the further pages of the next boundary's, if the header promises that. */
static void borrow_unchanged_pages(struct reply_set *set, const struct reply_set *later,
                                   const struct header *header)
{
    struct fault unused;
    if (set->here == set->total || later->total != set->total)
        return;
    memcpy(set->members + set->here, later->members + set->here,
           (set->total - set->here) * sizeof *set->members);
    if (header_check_set(header, true, set->members, set->total, &unused))
        set->here = set->total;
}

static bool read_page(struct feed *feed, const json_t *result, struct fault *fault)
{
    struct feed_past *past = feed->past;
    struct reply_set *set = &past->pages;
    const struct header *header = get_header(past, past->boundary);
    struct reply_validators page;
    bool is_good =
        reply_validators(result, &page, fault) && page.count > 0 &&
        reply_set_take(set, header->height + 1, set->here / REPLY_PAGE + 1, &page, fault);
    reply_validators_destroy(&page);
    if (is_good)
        borrow_unchanged_pages(set, &past->later_set, header);
    if (!is_good || set->here < set->total)
        return is_good;
    bool is_unkeyed = feed->config.chain->other_keys && members_other_key(set->members, set->total);
    if (!is_unkeyed && !header_check_set(header, true, set->members, set->total, fault))
        return false;
    for (uint32_t i = 0; i < past->count; i++)
        past->members[i].is_in_set = false;
    for (uint32_t i = 0; i < set->total; i++) {
        struct past_member *member = find_member(past, set->members[i].address);
        if (member)
            member->is_in_set = true;
    }
    past->set_hash = header->next_validators_hash;
    free(past->later_set.members);
    past->later_set = *set;
    *set = (struct reply_set){.members = NULL};
    return true;
}

static bool read_commit(struct feed *feed, const json_t *result, struct fault *fault)
{
    struct feed_past *past = feed->past;
    const struct header *header = get_header(past, past->boundary - past->commits++);
    struct reply_commit reply;
    bool is_good = reply_commit(result, &reply, fault) &&
                   (commit_is_whole(&reply.commit) || feed->config.chain->other_keys) &&
                   header_check_commit(header, &reply.commit, fault);
    for (uint32_t i = 0; is_good && i < reply.commit.count; i++) {
        struct past_member *member = find_member(past, reply.commit.sigs[i].address);
        if (member && reply.commit.sigs[i].flag == COMMIT_FOR_BLOCK)
            member->has_signed = true;
    }
    reply_commit_destroy(&reply);
    return is_good;
}

/* A node that does not answer is asked again after the next block. */
static void on_answered(void *owner, const struct rpc_answer *answer)
{
    struct feed *feed = owner;
    struct fault unused;
    feed->past->ticket = 0;
    if (answer->outcome == RPC_OK && feed->past->read(feed, answer->result, &unused))
        continue_reading(feed);
    else if (answer->outcome != RPC_FAILED)
        end_reading(feed);
}

/* --- calls --- */

static void ask_node(struct feed *feed, const char *method, json_t *params, past_reader *read)
{
    feed->past->read = read;
    feed->past->ticket = rpc_call(feed->config.rpc, method, params, feed->own, on_answered, feed);
}

static void ask_headers(struct feed *feed, uint64_t needed)
{
    struct feed_past *past = feed->past;
    uint64_t from = past->lowest - needed > FEED_HEADERS ? past->lowest - FEED_HEADERS : needed;
    if (!past->headers)
        past->headers = feed_room(NULL, HEADERS_KEPT, sizeof *past->headers);
    ask_node(feed, "blockchain", feed_build_header_params(from, past->lowest - 1), read_headers);
}

/* Returns whether no further commit of the quarter can show more. */
static bool have_all_signed(const struct feed_past *past)
{
    for (const struct past_member *one = past->members; one < past->members + past->count; one++)
        if (one->is_in_set && !one->was_outside && !one->has_signed)
            return false;
    return true;
}

/* Asks for what the next older boundary lacks, or adds it. Returns false if there is none to
 * read. */
static bool advance_reading(struct feed *feed)
{
    struct feed_past *past = feed->past;
    uint64_t era = (past->oldest - 1) / OPEN_ERA * OPEN_ERA;
    struct open_terms terms;
    if (era < feed->endpoints[feed->own].earliest + OPEN_ERA)
        return false;
    if (past->lowest > era - OPEN_ERA) {
        ask_headers(feed, era - OPEN_ERA);
        return true;
    }
    if (!open_terms(&terms, feed->config.charter.chain_id,
                    instant_since(get_time(past, era), get_time(past, era - OPEN_ERA))))
        return false;
    past->boundary = past->oldest - 4 * (uint64_t)terms.quarter;
    const struct header *header = get_header(past, past->boundary);
    if (!hash_equal(&past->set_hash, &header->next_validators_hash))
        ask_node(feed, "validators",
                 params_page(header->height + 1, past->pages.here / REPLY_PAGE + 1), read_page);
    else if (past->commits < terms.quarter && !have_all_signed(past))
        ask_node(feed, "commit", params_height(header->height - past->commits - 1), read_commit);
    else
        add_boundary(past);
    return true;
}

static void continue_reading(struct feed *feed)
{
    struct feed_past *past = feed->past;
    const struct endpoint *own = &feed->endpoints[feed->own];
    struct boundary latest;
    uint64_t oldest = past->oldest;
    (void)boundaries_latest(feed->boundaries, &latest);
    while (past->ticket == 0) {
        bool is_complete = instant_since(latest.at->time, past->first.since) >= OPEN_TURN_MS;
        bool can_ask = own->usable && own->latest >= past->first.height.n;
        if (!is_complete && (!can_ask || !is_more_needed(past)))
            break;
        if (is_complete || !advance_reading(feed)) {
            end_reading(feed);
            return;
        }
    }
    if (past->ticket == 0 && past->oldest != oldest)
        tell_draw(feed);
}

/* --- the feed's side --- */

static void begin_past(struct feed *feed, const struct open_boundary *first)
{
    struct feed_past *past =
        feed_must(calloc(1, sizeof *past + first->count * sizeof *past->members));
    past->first =
        (struct open_boundary){.height = first->height, .time = first->time, .since = first->time};
    past->oldest = first->height.n;
    past->lowest = first->height.n + 1;
    memcpy(past->expected.hash.bytes, feed_known_hash(feed, first->height.n), HASH_SIZE);
    past->count = first->count;
    for (uint32_t i = 0; i < first->count; i++)
        past->members[i] =
            (struct past_member){.known = first->members[i], .was_live = first->members[i].live};
    qsort(past->members, past->count, sizeof *past->members, compare_addresses);
    feed->past = past;
}

void feed_past_take_block(struct feed *feed)
{
    struct boundary latest;
    if (!boundaries_latest(feed->boundaries, &latest)) {
        feed_past_destroy(feed);
        return;
    }
    bool is_boundary = latest.at->height.n == view_head(feed->view).n;
    if (is_boundary && latest.at->since.ms == latest.at->time.ms) {
        feed_past_destroy(feed);
        begin_past(feed, latest.at);
    }
    if (!feed->past)
        return;
    for (uint32_t i = 0; is_boundary && i < feed->past->count; i++) {
        struct past_member *member = &feed->past->members[i];
        member->has_left |= boundary_member(&latest, member->known.address) == VALIDATOR_NONE;
    }
    continue_reading(feed);
}

void feed_want_past(struct feed *feed)
{
    if (feed->past)
        feed->past->is_wanted = true;
}

void feed_past_destroy(struct feed *feed)
{
    struct feed_past *past = feed->past;
    if (!past)
        return;
    if (past->ticket != 0)
        rpc_cancel(feed->config.rpc, past->ticket);
    free(past->pages.members);
    free(past->later_set.members);
    free(past->headers);
    free(past);
    feed->past = NULL;
}
