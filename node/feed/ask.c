/* Calls: a queue, at most FEED_IN_FLIGHT of them sent; who is asked, and who next when one was wrong. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/feed/internal.h"

static const struct {
    const char *method, *name;
} kinds[] = {
    [CALL_STATUS] = {"status", "status at block"},
    [CALL_HEADERS] = {"blockchain", "header"},
    [CALL_BLOCK] = {"block", "block"},
    [CALL_RESULTS] = {"block_results", "results of block"},
    [CALL_SET] = {"validators", "validators of height"},
    [CALL_COMMIT] = {"commit", "commit of block"},
    [CALL_HEAD] = {"commit", "header"},
    [CALL_LAST] = {"commit", "last commit of block"},
    [CALL_BARE] = {RPC_BLOCK_WITHOUT_TXS, "block"},
    [CALL_META] = {"blockchain", "header"},
};

/* --- who --- */

/* By its latest status; those of others may be old while one's own node leads, so that they may have more by now. */
static bool has(const struct feed *feed, uint32_t e, enum call_kind kind, uint64_t height,
                uint32_t count, bool sure)
{
    const struct endpoint *endpoint = &feed->endpoints[e];
    uint64_t last = kind == CALL_SET ? height - 1 : height + count - 1;
    bool reaches = last <= endpoint->latest;
    return endpoint->usable && endpoint->earliest <= height &&
           (sure ? reaches : !reaches && feed->config.follow && e != feed->own);
}

/* One's own node first; then whoever leads, whose story should be one; then the others. */
uint32_t feed_pick(const struct feed *feed, enum call_kind kind, uint64_t height, uint32_t count,
                   uint32_t tried)
{
    for (int pass = 0; pass < 4; pass++)
        for (uint32_t i = 0; i < feed->endpoint_count + 2; i++) {
            uint32_t e = i == 0 ? feed->own : i == 1 ? feed->leader : i - 2;
            if (!(tried >> e & 1) && feed_is_suspect(feed, e) == (pass >= 2) &&
                has(feed, e, kind, height, count, pass % 2 == 0))
                return e;
        }
    return RPC_ANY;
}

/* --- the queue --- */

static json_t *params_of(const struct call *call)
{
    int64_t height = (int64_t)call->height;
    if (call->kind == CALL_STATUS)
        return NULL;
    if (call->kind == CALL_HEADERS || call->kind == CALL_META)
        return feed_build_header_params(call->height, call->height + call->count - 1);
    return call->kind == CALL_SET ? params_page(height, call->page)
                                  : params_height(height - (call->kind == CALL_LAST));
}

static const char *choose_method(const struct feed *feed, const struct call *call)
{
    if (call->reads_block)
        return kinds[feed->config.chain->watches_only ? CALL_BARE : CALL_BLOCK].method;
    return call->head_age_ms > 0 ? "commit" : kinds[call->kind].method;
}

/* No longer among the calls; the caller frees it. */
static void leave(struct feed *feed, struct call *call)
{
    if (call->kind != CALL_STATUS) {
        assert(feed->in_flight > 0);
        feed->in_flight--;
    }
    zlistx_detach(feed->calls, call->place);
}

static void take_answer(void *owner, const struct rpc_answer *answer)
{
    struct call *call = owner;
    struct feed *feed = call->feed;
    leave(feed, call);
    feed_answered(feed, call, answer);
    free(call);
    feed_pump(feed);
}

void feed_call_cancel(struct feed *feed, struct call *call)
{
    rpc_cancel(feed->config.rpc, call->ticket);
    leave(feed, call);
}

void feed_pump(struct feed *feed)
{
    bool over = feed->phase == FEED_STOPPED || feed->phase == FEED_BACK;
    for (struct call *c = zlistx_first(feed->calls); c && !over; c = zlistx_next(feed->calls)) {
        /* nodes that hang must not keep others from being asked */
        bool counts = c->kind != CALL_STATUS;
        if (c->ticket || (counts && feed->in_flight >= FEED_IN_FLIGHT))
            continue;
        feed->in_flight += counts;
        feed->requests++;
        c->sent_ms = zclock_mono();
        if (c->since_ms == 0)
            c->since_ms = c->sent_ms;
        const struct rpc_needs needs = {.wants_final = c->kind == CALL_LAST,
                                        .awaits_commit = true,
                                        .head_age_ms = c->head_age_ms};
        c->ticket = rpc_call_with(feed->config.rpc, choose_method(feed, c), params_of(c),
                                  c->endpoint, needs, take_answer, c);
    }
}

void feed_drop_calls(struct feed *feed)
{
    struct call *call;
    while ((call = zlistx_detach(feed->calls, NULL)) != NULL) {
        if (call->ticket)
            rpc_cancel(feed->config.rpc, call->ticket);
        free(call);
    }
    feed->in_flight = 0;
    for (uint32_t e = 0; e < feed->endpoint_count; e++)
        feed->endpoints[e].asking = false;
}

const char *feed_call_name(enum call_kind kind)
{
    return kinds[kind].name;
}

static struct call *make_call(struct feed *feed, enum call_kind kind, uint64_t height,
                              uint32_t endpoint)
{
    struct call *call = feed_room(NULL, 1, sizeof *call);
    *call = (struct call){
        .feed = feed, .kind = kind, .height = height, .count = 1, .endpoint = endpoint};
    return call;
}

void feed_ask_status(struct feed *feed, uint32_t endpoint, int64_t head_age_ms)
{
    struct call *call = make_call(feed, CALL_STATUS, 0, endpoint);
    call->head_age_ms = head_age_ms;
    call->place = zlistx_add_end(feed->calls, call);
    feed_pump(feed);
}

void feed_ask_head_block(struct feed *feed)
{
    struct call *call = make_call(feed, CALL_STATUS, 0, feed->own);
    call->reads_block = true;
    call->place = zlistx_add_end(feed->calls, call);
    feed_pump(feed);
}

bool feed_ask(struct feed *feed, enum call_kind kind, uint64_t height, uint32_t count,
              uint32_t tried)
{
    uint32_t endpoint = feed_pick(feed, kind, height, count, tried);
    if (endpoint == RPC_ANY)
        return false;
    /* A provider's commit is shared with other calls. The own node's would be read for nothing. */
    if (kind == CALL_HEAD || kind == CALL_META)
        kind = endpoint == feed->own && feed->live && !feed->lacks_metas ? CALL_META : CALL_HEAD;
    struct call *call = make_call(feed, kind, height, endpoint);
    call->count = count;
    call->tried = tried;
    /* one that was tried before comes first: the heights behind it wait */
    call->place = tried ? zlistx_add_start(feed->calls, call) : zlistx_add_end(feed->calls, call);
    feed_pump(feed);
    return true;
}

void feed_ask_again(struct feed *feed, const struct call *call)
{
    struct call *again = make_call(feed, call->kind, call->height, call->endpoint);
    *again = *call;
    again->tries++;
    again->ticket = 0;
    again->place = zlistx_add_start(feed->calls, again);
}

bool feed_ask_page(struct feed *feed, struct set_ask *into, uint32_t page, uint32_t endpoint)
{
    if (endpoint == RPC_ANY)
        endpoint = feed_pick(feed, CALL_SET, into->height, 1, into->tried);
    if (endpoint == RPC_ANY)
        return false;
    struct call *call = make_call(feed, CALL_SET, into->height, endpoint);
    call->page = page;
    call->into = into;
    call->attempt = into->attempt;
    call->place = zlistx_add_start(feed->calls, call);
    feed_pump(feed);
    return true;
}

/* --- answers that cannot be --- */

void feed_blame(const struct feed *feed, enum call_kind kind, uint64_t height, uint32_t endpoint,
                struct fault *why)
{
    const struct fault said = *why;
    char begin[64];
    int size =
        snprintf(begin, sizeof begin, "%s %llu: ", kinds[kind].name, (unsigned long long)height);
    bool named = strncmp(said.text, begin, (size_t)size) == 0; /* by the check itself */
    fault_set(why, "%s %llu from %s: %s", kinds[kind].name, (unsigned long long)height,
              feed_url(feed, endpoint), said.text + (named ? size : 0));
}

/* Nobody is left who could answer. One's own node without others is not asked again: it would say the same. */
static void disproved(struct feed *feed, uint32_t tried, const struct fault *fault)
{
    uint32_t all = (UINT32_C(1) << feed->endpoint_count) - 1;
    if (!feed->config.follow || (tried & all) == all)
        feed_stop(feed, FEED_FAILED, fault);
    else
        feed_stand_back(feed, fault->text, true);
}

bool feed_contradicted(struct feed *feed, enum call_kind kind, uint64_t height, uint32_t endpoint,
                       uint32_t *tried, struct fault *fault)
{
    feed_blame(feed, kind, height, endpoint, fault);
    *tried |= UINT32_C(1) << endpoint;
    bool other = feed_pick(feed, kind, height, 1, *tried) != RPC_ANY;
    if (other || feed->config.follow)
        rpc_suspect(feed->config.rpc, endpoint, fault->text);
    if (feed->config.follow && endpoint == feed->leader && endpoint != feed->own) {
        /* what else it has said of this round is no better */
        feed_stand_back(feed, fault->text, true);
        return false;
    }
    if (!other) {
        disproved(feed, *tried, fault);
        return false;
    }
    feed_note(feed, fault->text);
    return true;
}
