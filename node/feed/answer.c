/* Handles the answers to the feed's RPC calls: passes each to its handler, or retries the call on
 * the same or a different endpoint. */
#include <stdlib.h>

#include "node/feed/internal.h"
#include "node/rpc/refusal.h"

/* Returns whether the call is for a page of a validator set whose download has since been
 * restarted. */
static bool is_stale_set_call(const struct call *call)
{
    return call->into && call->attempt != call->into->attempt;
}

/* Repeats the call on an endpoint that has not been tried. A validator set starts again from its
 * first page. Returns false if no endpoint is left. */
static bool retry_on_other_endpoint(struct feed *feed, struct call *call)
{
    uint32_t *tried = call->into ? &call->into->tried : &call->tried;
    *tried |= UINT32_C(1) << call->endpoint;
    if (call->into) { /* All pages of a set must come from one endpoint, so it starts again. */
        struct set_ask *into = call->into;
        uint32_t had = *tried;
        uint64_t height = into->height;
        if (feed_pick(feed, CALL_SET, height, 1, had) == RPC_ANY)
            return false;
        feed_set_reset(into);
        into->height = height;
        into->tried = had;
        return feed_ask_page(feed, into, 1, RPC_ANY);
    }
    return feed_ask(feed, call->kind, call->height, call->count, call->tried);
}

/* Reports that a call has failed for good, for the reason `why`, to the part of the feed that waits
 * for it. If the feed cannot do without the answer, it retries later or stops. */
static void fail_call(struct feed *feed, const struct call *call, const char *why)
{
    struct fault fault;
    if (call->kind == CALL_COMMIT)
        feed_without_commit(feed, why);
    else if (call->kind == CALL_RESULTS)
        feed_without_results(feed, call->height, why);
    else if (call->into != &feed->first_set || !feed_first_set_elsewhere(feed)) {
        fault_set(&fault, "%s %llu: %s", feed_call_name(call->kind),
                  (unsigned long long)call->height, why);
        feed_trouble(feed, &fault);
    }
}

/* Returns whether a call failed in transport and has retries and time left. A call that the node
 * refused would only be refused again. */
static bool should_retry_same_endpoint(const struct call *call, const struct rpc_answer *answer)
{
    return answer->outcome == RPC_FAILED && call->kind != CALL_STATUS &&
           call->tries + 1 < FEED_TRIES && zclock_mono() - call->since_ms < FEED_TRIES_MS;
}

/* Returns whether the node's refusal means that it will not have this block's results later either:
 * it keeps none at all, or lacks those of a block that it has already executed. */
static bool will_never_have_results(const struct feed *feed, const struct call *call,
                                    const struct rpc_answer *answer)
{
    if (answer->outcome != RPC_REFUSED)
        return false;
    enum rpc_refusal refusal = rpc_refusal(answer);
    bool executed = feed->endpoints[call->endpoint].latest > call->height;
    return refusal == RPC_SAYS_KEEPS_NO_RESULTS ||
           (executed && (refusal == RPC_SAYS_PRUNED || refusal == RPC_SAYS_MISSING));
}

/* Reads headers from commits from now on, until the own node has been away. */
static void ask_head_without_meta(struct feed *feed, const struct call *call, const char *why)
{
    feed->lacks_metas = true;
    if (!feed_ask(feed, CALL_HEAD, call->height, 1, call->tried))
        fail_call(feed, call, why);
}

/* Retries a failed call on the same endpoint, or else on a different one, or else gives it up. */
static void handle_failed_call(struct feed *feed, struct call *call,
                               const struct rpc_answer *answer)
{
    if (is_stale_set_call(call))
        return;
    if (should_retry_same_endpoint(call, answer)) {
        feed_ask_again(feed, call);
        return;
    }
    if (call->kind == CALL_STATUS) {
        feed_miss_status(feed, call->endpoint, answer->failure, answer->text);
        return;
    }
    if (call->kind == CALL_META) {
        ask_head_without_meta(feed, call, answer->text);
        return;
    }
    if (call->kind == CALL_COMMIT)
        feed->seal.is_denied |= answer->outcome == RPC_REFUSED && !rpc_is_ahead_of_node(answer);
    if (call->kind == CALL_RESULTS)
        feed_slot(feed, call->height)->results_later |=
            !will_never_have_results(feed, call, answer);
    if (!retry_on_other_endpoint(feed, call))
        fail_call(feed, call, answer->text);
}

/* Blames the endpoint for an answer that cannot be parsed, and asks a different one if possible. A
 * malformed status counts as no status. */
static void handle_malformed_answer(struct feed *feed, struct call *call, struct fault *fault)
{
    uint32_t *tried = call->into ? &call->into->tried : &call->tried;
    struct fault whole;
    if (is_stale_set_call(call))
        return;
    if (call->kind == CALL_STATUS) {
        fault_set(&whole, "status from %s: %s", feed_url(feed, call->endpoint), fault->text);
        feed_miss_status(feed, call->endpoint, RPC_FAILURE_OTHER, whole.text);
    } else if (call->kind == CALL_META) {
        ask_head_without_meta(feed, call, fault->text);
    } else if (feed_contradicted(feed, call->kind, call->height, call->endpoint, tried, fault)) {
        retry_on_other_endpoint(feed, call);
    }
}

/* Parses `result` as a struct `type` and passes it to the handler `take`. */
#define PARSE_AND_HANDLE(type, take)                                                               \
    do {                                                                                           \
        struct type reply;                                                                         \
        if (!type(result, &reply, &fault)) {                                                       \
            handle_malformed_answer(feed, call, &fault);                                           \
            return;                                                                                \
        }                                                                                          \
        take(feed, call, &reply);                                                                  \
        type##_destroy(&reply);                                                                    \
    } while (0)

static void handle_status_result(struct feed *feed, struct call *call, const json_t *result)
{
    struct reply_status status;
    struct fault fault;
    if (!reply_status(result, &status, &fault)) {
        handle_malformed_answer(feed, call, &fault);
        return;
    }
    int64_t earliest = (int64_t)feed->endpoints[call->endpoint].earliest;
    if (call->head_age_ms > 0 && earliest <= status.latest_height)
        status.earliest_height = earliest; /* a commit does not tell it */
    feed_take_status(feed, call->endpoint, &status);
}

static void handle_meta_result(struct feed *feed, struct call *call, struct reply_headers *headers)
{
    if (headers->count == 1)
        feed_take_meta(feed, call, headers);
    else
        ask_head_without_meta(feed, call, "none of the nodes has it");
}

/* Parses the result of a successful call and passes it to the handler for its kind. */
static void dispatch_result(struct feed *feed, struct call *call, const json_t *result)
{
    struct fault fault;
    switch (call->kind) {
    case CALL_STATUS:
        handle_status_result(feed, call, result);
        break;
    case CALL_HEADERS:
        PARSE_AND_HANDLE(reply_headers, feed_take_headers);
        break;
    case CALL_META:
        PARSE_AND_HANDLE(reply_headers, handle_meta_result);
        break;
    case CALL_BARE:
    case CALL_BLOCK:
        PARSE_AND_HANDLE(reply_block, feed_take_block);
        break;
    case CALL_RESULTS:
        PARSE_AND_HANDLE(reply_results, feed_take_results);
        break;
    case CALL_SET:
        PARSE_AND_HANDLE(reply_validators, feed_set_take);
        break;
    case CALL_COMMIT:
        PARSE_AND_HANDLE(reply_commit, feed_take_commit);
        break;
    case CALL_HEAD:
        PARSE_AND_HANDLE(reply_commit, feed_take_head);
        break;
    case CALL_LAST:
        PARSE_AND_HANDLE(reply_commit, feed_take_last);
        break;
    }
}

/* A node that lets the time run out is silent. After any other failure its status tells more. */
static void handle_head_block(struct feed *feed, const struct rpc_answer *answer)
{
    struct reply_block block;
    struct fault unused;
    if (answer->outcome == RPC_OK && reply_block(answer->result, &block, &unused)) {
        feed_take_head_block(feed, &block);
        reply_block_destroy(&block);
    } else if (rpc_failure_is_timeout(answer->failure)) {
        feed_miss_status(feed, feed->own, answer->failure, answer->text);
    } else {
        feed_take_head_block(feed, NULL);
    }
}

/* Handles the outcome of one RPC call: passes its result on, or retries it. */
void feed_answer(struct feed *feed, struct call *call, const struct rpc_answer *answer)
{
    if (call->reads_block)
        handle_head_block(feed, answer);
    else if (answer->outcome == RPC_OK)
        dispatch_result(feed, call, answer->result);
    else
        handle_failed_call(feed, call, answer);
}

/* --- slow answers --- */

/* Returns whether the call has waited FEED_LATE_MS for its answer, and a different endpoint could
 * take it over. */
static bool is_call_overdue(const struct feed *feed, const struct call *call, int64_t now)
{
    if (call->kind == CALL_STATUS || !call->ticket || now - call->sent_ms < FEED_LATE_MS ||
        is_stale_set_call(call))
        return false;
    uint32_t tried = (call->into ? call->into->tried : call->tried) | UINT32_C(1) << call->endpoint;
    return feed_pick(feed, call->kind, call->height, call->count, tried) != RPC_ANY;
}

static struct call *find_overdue_call(const struct feed *feed, int64_t now)
{
    struct call *call = zlistx_first(feed->calls);
    while (call && !is_call_overdue(feed, call, now))
        call = zlistx_next(feed->calls);
    return call;
}

/* Cancels each overdue call and sends it to a different endpoint, then sends any further calls that
 * are due. The search restarts each time, because giving up one call can end others. */
void feed_hedge(struct feed *feed)
{
    int64_t now = zclock_mono();
    struct call *call;
    while (feed_is_reading(feed) && (call = find_overdue_call(feed, now))) {
        feed_call_cancel(feed, call);
        if (!retry_on_other_endpoint(feed, call))
            fail_call(feed, call, "no answer");
        free(call);
    }
    feed_pump(feed);
}
