#include "node/rpc/rpc.h"

#include <assert.h>
#include <inttypes.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/phrase.h"
#include "node/base/wake.h"
#include "node/rpc/internal.h"
#include "node/rpc/reply.h"
#include "node/base/named.h"
#include "node/base/disk.h"
#include "proto/base/fnv.h"
#include "proto/base/stranger.h"

#define TIMEOUT_MS 10000
#define IN_FLIGHT_MAX 16
#define REPLY_MAX ((size_t)64 << 20)
#define LARGE_BLOCK_MEMORY (3 * REPLY_MAX + RPC_MEMORY_USUAL)
#define TRIM_BYTES                                                                                 \
    ((size_t)256 << 10) /* after a larger reply, its memory goes back to the system */
#define DELAYS_MAX 8    /* tries of one call that large replies or stalls can spoil */
#define REST_FIRST_MS 1000
#define REST_MAX_MS 60000
/* How long a stand-in for /status is asked first: a node that has just started tells it in a moment. */
#define HEAD_FIRST_MS 1000
#define HEAD_MAX_MS 60000
#define SUSPECT_MS 600000
#define YIELD_MS 500

/* What shows a node's head: whatever answers a call of the first one. reply_status() reads them all. */
static const char *const heads[] = {"status", "commit", RPC_BLOCK_WITHOUT_TXS};
#define HEAD_COUNT (sizeof heads / sizeof heads[0])

#define BRIEF 4 /* part of the usual time */

/* --- endpoints --- */

/* Behind its rest an endpoint gets one call; the others wait for what comes of that. */
static bool is_resting(const struct endpoint *endpoint, int64_t now_ms)
{
    return now_ms < endpoint->rest_until_ms || (endpoint->rest_ms > 0 && endpoint->running > 0);
}

/* Several calls that fail together count once. */
static void rest(struct endpoint *endpoint, int64_t now_ms)
{
    if (now_ms < endpoint->rest_until_ms)
        return;
    endpoint->rest_ms = endpoint->rest_ms == 0 ? REST_FIRST_MS : endpoint->rest_ms * 2;
    if (endpoint->rest_ms > REST_MAX_MS)
        endpoint->rest_ms = REST_MAX_MS;
    endpoint->rest_until_ms = now_ms + endpoint->rest_ms;
}

static void well(struct endpoint *endpoint, const struct call *call)
{
    endpoint->rest_ms = endpoint->rest_until_ms = 0;
    pace_record_answer(&endpoint->pace, call->kind, zclock_usecs());
}

/* Whether a is to be asked before b, which stands before it in the configuration. */
static bool is_better(const struct endpoint *a, const struct endpoint *b, int64_t now_ms)
{
    if (!is_resting(a, now_ms) || !is_resting(b, now_ms))
        return !is_resting(a, now_ms) && is_resting(b, now_ms);
    return a->rest_until_ms < b->rest_until_ms;
}

/* The endpoint for the call's next try; RPC_ANY when all were tried. */
static uint32_t choose(const struct rpc *rpc, const struct call *call)
{
    int64_t now_ms = zclock_mono();
    uint32_t best = RPC_ANY;
    for (uint32_t i = 0; i < rpc->endpoint_count; i++) {
        if ((call->tried >> i & 1) != 0 || (call->wanted != RPC_ANY && call->wanted != i))
            continue;
        if (best == RPC_ANY || is_better(&rpc->endpoints[i], &rpc->endpoints[best], now_ms))
            best = i;
    }
    return best;
}

uint32_t rpc_endpoint_count(const struct rpc *rpc)
{
    return rpc->endpoint_count;
}

const char *rpc_endpoint_url(const struct rpc *rpc, uint32_t endpoint)
{
    assert(endpoint < rpc->endpoint_count);
    return rpc->endpoints[endpoint].url.shown;
}

void rpc_suspect(struct rpc *rpc, uint32_t endpoint, const char *why)
{
    assert(endpoint < rpc->endpoint_count);
    struct endpoint *e = &rpc->endpoints[endpoint];
    e->suspect_until_ms = why ? zclock_mono() + SUSPECT_MS : 0;
    if (!why)
        return;
    spare_drop_results(rpc, endpoint);
    fault_set(&e->suspicion, "%s", why);
    if (strncmp(why, e->url.shown, strlen(e->url.shown)) != 0)
        fault_within(&e->suspicion, e->url.shown);
}

int64_t rpc_suspect_ms(const struct rpc *rpc, uint32_t endpoint)
{
    assert(endpoint < rpc->endpoint_count);
    int64_t left_ms = rpc->endpoints[endpoint].suspect_until_ms - zclock_mono();
    return left_ms > 0 ? left_ms : 0;
}

const char *rpc_suspicion(const struct rpc *rpc, uint32_t endpoint)
{
    return rpc_suspect_ms(rpc, endpoint) > 0 ? rpc->endpoints[endpoint].suspicion.text : NULL;
}

uint32_t rpc_calls_a_second(const struct rpc *rpc, uint32_t endpoint)
{
    assert(endpoint < rpc->endpoint_count);
    int64_t gap_us = rpc->endpoints[endpoint].pace.gap_us;
    return gap_us > 0 ? (uint32_t)((1000000 + gap_us / 2) / gap_us) + (gap_us > 2000000) : 0;
}

/* --- calls begin --- */

static void begin_call(struct rpc *rpc, struct call *call, uint32_t endpoint)
{
    zlistx_detach(rpc->waiting, call->place);
    call->endpoint = endpoint;
    call->tried |= 1u << endpoint;
    rpc->endpoints[endpoint].running++;
    call->place = zlistx_add_end(rpc->running, call);
    struct rpc_http_request request = {
        .url = &rpc->endpoints[endpoint].url,
        .method = "POST",
        .body = call->body,
        .size = call->size,
        .limit = &call->limit,
        .is_direct = endpoint == 0 && rpc->begins_with_own,
        .may_detour = true,
        .timeout_ms = call->brief ? rpc->timeout_ms / BRIEF : 0,
    };
    call->is_first_try = call->sent_us == 0;
    call->sent_us = zclock_usecs();
    if (call->wanted == 0 && rpc->listener.asked)
        call->mark = rpc->listener.asked(rpc->listener.owner, call->topic);
    pace_record_sent(&rpc->endpoints[endpoint].pace, call->sent_us);
    call->transfer = rpc_http_send(rpc->http, &request, call);
}

/* Returns after how long a call that is not sent has to be looked at again, or -1 to send it. */
static int64_t measure_unsent_ms(const struct call *call, enum spare_way way)
{
    int64_t left_ms = call->not_before_ms - zclock_mono();
    if (way == SPARE_SHARE || way == SPARE_REFUSE)
        return 0;
    if (way == SPARE_WAIT)
        return INT64_MAX;
    if (way == SPARE_YIELD)
        return YIELD_MS;
    return left_ms > 0 ? left_ms : -1;
}

/* The first one whose endpoint may be asked now, of those that it puts off one that waits alone; NULL when there is none,
 * with *wake_ms until one may be. */
static struct call *next_call(struct rpc *rpc, uint32_t *endpoint, int64_t *wake_ms)
{
    int64_t now_us = zclock_usecs();
    uint32_t busy = 0, all = (1u << rpc->endpoint_count) - 1, at = RPC_ANY;
    struct call *doubtful = NULL;
    *wake_ms = INT64_MAX;
    for (struct call *call = zlistx_first(rpc->waiting); call != NULL && busy != all;
         call = zlistx_next(rpc->waiting)) {
        *endpoint = choose(rpc, call);
        assert(*endpoint != RPC_ANY);
        const struct pace *pace = &rpc->endpoints[*endpoint].pace;
        int64_t left_us = pace->next_us - now_us;
        enum spare_way way = spare_choose_way(rpc, call, *endpoint);
        int64_t unsent_ms = measure_unsent_ms(call, way);
        if (unsent_ms >= 0) {
            *wake_ms = unsent_ms < *wake_ms ? unsent_ms : *wake_ms;
            continue;
        }
        if ((left_us <= 0 && !pace_is_method_throttled(pace, call->kind)) ||
            way == SPARE_SEND_FIRST || (call->is_urgent && call->until_ms == 0))
            return call;
        if (left_us <= 0) {
            at = doubtful ? at : *endpoint;
            doubtful = doubtful ? doubtful : call;
            continue;
        }
        busy |= 1u << *endpoint;
        if (left_us / 1000 + 1 < *wake_ms)
            *wake_ms = left_us / 1000 + 1;
    }
    *endpoint = at;
    return doubtful;
}

/* Nothing comes of it before the loop runs, so the owner of a call hears nothing from within rpc_call(). */
static void begin_calls(struct rpc *rpc)
{
    while (zlistx_size(rpc->running) < rpc->in_flight_max) {
        uint32_t endpoint;
        int64_t wake_ms;
        struct call *call = next_call(rpc, &endpoint, &wake_ms);
        if (call == NULL) {
            if (wake_ms != INT64_MAX)
                wake_set(rpc->wake, wake_ms);
            return;
        }
        begin_call(rpc, call, endpoint);
    }
}

/* Takes the reference of params. */
static char *write_request(uint64_t ticket, const char *method, json_t *params)
{
    json_t *request =
        json_pack("{s:s, s:I, s:s, s:o}", "jsonrpc", "2.0", "id", (json_int_t)ticket, "method",
                  method, "params", params == NULL ? json_object() : params);
    assert(request != NULL);
    char *text = json_dumps(request, JSON_COMPACT);
    assert(text != NULL);
    json_decref(request);
    return text;
}

static uint32_t hash_of(const char *text)
{
    return fnv32_add(FNV32_BASIS, text, strlen(text));
}

/* What is asked, without whereof: a query's path belongs to it. */
static uint32_t kind_of(const char *method, const json_t *params)
{
    const char *path = json_string_value(json_object_get(params, "path"));
    return (hash_of(method) & PACE_METHOD) | (path ? hash_of(path) & ~PACE_METHOD : 1);
}

/* Takes the reference of params. */
static void write_call(const struct rpc *rpc, struct call *call, const char *name, json_t *params)
{
    const struct rpc_kind kind = rpc_kind_find(name);
    const char *method = kind.method;
    call->limit = kind.limit;
    if (rpc->allows_large_blocks && strcmp(name, "block") == 0)
        call->limit.memory_max = LARGE_BLOCK_MEMORY;
    call->kind = kind_of(method, params);
    call->subject = spare_read_subject(name, params);
    free(call->method);
    free(call->body);
    call->method = strdup(method);
    assert(call->method);
    call->body = write_request(call->ticket, method, params);
    call->size = strlen(call->body);
}

void rpc_allow_large_blocks(struct rpc *rpc)
{
    rpc->allows_large_blocks = true;
}

void rpc_listen_to_own_node(struct rpc *rpc, struct rpc_listener listener)
{
    rpc->listener = listener;
}

static enum rpc_topic find_topic(const struct call *call)
{
    if (call->is_head)
        return RPC_TOPIC_STATUS;
    if (strcmp(call->method, "block") == 0 && call->subject.height == 0)
        return RPC_TOPIC_LATEST_BLOCK;
    if (strcmp(call->method, "abci_info") == 0)
        return RPC_TOPIC_APPLICATION;
    return strcmp(call->method, "consensus_state") == 0 ? RPC_TOPIC_VOTES : RPC_TOPIC_OTHER;
}

/* Returns a call for the same head as this one that has not left yet, or NULL. Its answer is as
 * fresh as one of its own would be. */
static const struct call *find_carrier(const struct rpc *rpc, const struct call *call)
{
    if (!call->is_head || !rpc->spares_providers || call->needs.is_for_key)
        return NULL;
    for (const struct call *one = zlistx_first(rpc->running); one; one = zlistx_next(rpc->running))
        if (one->is_head && one->wanted == call->wanted && one->is_first_try &&
            !one->needs.is_for_key && rpc_http_is_unsent(one->transfer))
            return one;
    return NULL;
}

uint64_t rpc_call(struct rpc *rpc, const char *method, json_t *params, uint32_t endpoint,
                  rpc_done *done, void *owner)
{
    return rpc_call_with(rpc, method, params, endpoint, (struct rpc_needs){0}, done, owner);
}

uint64_t rpc_call_with(struct rpc *rpc, const char *method, json_t *params, uint32_t endpoint,
                       struct rpc_needs needs, rpc_done *done, void *owner)
{
    assert(endpoint == RPC_ANY || endpoint < rpc->endpoint_count);
    assert(done != NULL && (params == NULL || json_is_object(params)));
    struct call *call = calloc(1, sizeof *call);
    assert(call != NULL);
    call->ticket = ++rpc->last_ticket;
    call->wanted = endpoint;
    call->needs = needs;
    call->made_ms = zclock_mono();
    spare_drop_results(rpc, RPC_ANY);
    call->is_head = endpoint != RPC_ANY && strcmp(method, heads[0]) == 0;
    if (call->is_head && zclock_mono() < rpc->endpoints[endpoint].head_until_ms)
        call->head = rpc->endpoints[endpoint].head;
    write_call(rpc, call, call->is_head ? heads[call->head] : method, params);
    call->topic = find_topic(call);
    call->done = done;
    call->owner = owner;
    call->is_urgent = strncmp(method, "broadcast_", strlen("broadcast_")) == 0;
    const struct call *carrier = find_carrier(rpc, call);
    if (carrier) {
        call->carrier = carrier->ticket;
        call->place = zlistx_add_end(rpc->riders, call);
        return call->ticket;
    }
    call->place = call->is_urgent || needs.is_for_key ? zlistx_add_start(rpc->waiting, call)
                                                      : zlistx_add_end(rpc->waiting, call);
    begin_calls(rpc);
    return call->ticket;
}

/* --- calls end --- */

static void free_call(struct call *call)
{
    free(call->method);
    free(call->body);
    free(call);
}

static struct call *find_call(zlistx_t *list, uint64_t ticket)
{
    struct call *call = zlistx_first(list);
    while (call != NULL && call->ticket != ticket)
        call = zlistx_next(list);
    return call;
}

static void leave_running(struct rpc *rpc, struct call *call)
{
    zlistx_detach(rpc->running, call->place);
    rpc->endpoints[call->endpoint].running--;
}

static struct call *find_rider(const struct rpc *rpc, uint64_t carrier)
{
    struct call *rider = zlistx_first(rpc->riders);
    while (rider != NULL && rider->carrier != carrier)
        rider = zlistx_next(rpc->riders);
    return rider;
}

/* Drops a call that has ceased to matter to its owner and to all riders. */
static void drop_if_unwanted(struct rpc *rpc, uint64_t ticket)
{
    struct call *waiting = find_call(rpc->waiting, ticket);
    struct call *call = waiting ? waiting : find_call(rpc->running, ticket);
    if (call == NULL || call->done != NULL || find_rider(rpc, ticket) != NULL)
        return;
    if (waiting) {
        zlistx_detach(rpc->waiting, call->place);
        free_call(call);
        return;
    }
    leave_running(rpc, call);
    rpc_http_drop(rpc->http, call->transfer);
    free_call(call);
    begin_calls(rpc);
}

void rpc_cancel(struct rpc *rpc, uint64_t ticket)
{
    struct call *call = find_call(rpc->riders, ticket);
    if (call != NULL) {
        ticket = call->carrier;
        zlistx_detach(rpc->riders, call->place);
        free_call(call);
    } else if ((call = find_call(rpc->waiting, ticket)) != NULL ||
               (call = find_call(rpc->running, ticket)) != NULL) {
        call->done = NULL;
    }
    drop_if_unwanted(rpc, ticket);
}

/* Tells the listener, the owner, and then those of the riders. The call is in no list any more. */
static void answer_call(struct rpc *rpc, struct call *call, const struct rpc_answer *outcome)
{
    struct rpc_answer marked = *outcome;
    const struct rpc_answer *answer = &marked;
    rpc->answering = true;
    if (call->mark != 0) {
        marked.mark = call->mark;
        marked.sent_ms = call->sent_us / 1000;
        rpc->listener.answered(rpc->listener.owner, call->topic, answer);
    }
    if (call->done != NULL)
        call->done(call->owner, answer);
    for (struct call *rider; (rider = find_rider(rpc, call->ticket)) != NULL;) {
        zlistx_detach(rpc->riders, rider->place);
        rider->done(rider->owner, answer);
        free_call(rider);
    }
    rpc->answering = false;
    free_call(call);
}

static void fail_call(struct rpc *rpc, struct call *call)
{
    struct rpc_answer answer = {.outcome = RPC_FAILED,
                                .failure = call->failure,
                                .endpoint = RPC_ANY,
                                .error_data = "",
                                .text = call->error};
    answer_call(rpc, call, &answer);
}

/* Ends a waiting call with the result of an earlier one, which the owner can cause to be
 * dropped. */
static void share_result(struct rpc *rpc, struct call *call, const struct shared_result *shared)
{
    json_t *result = json_incref(shared->result);
    const struct rpc_answer answer = {.outcome = RPC_OK,
                                      .endpoint = shared->endpoint,
                                      .result = result,
                                      .error_data = "",
                                      .text = "",
                                      .age_ms = zclock_mono() - shared->sent_ms};
    zlistx_detach(rpc->waiting, call->place);
    answer_call(rpc, call, &answer);
    json_decref(result);
}

/* Counts a provider that rests as tried, and ends the waiting call if no endpoint is left. */
static void skip_provider(struct rpc *rpc, struct call *call, uint32_t endpoint)
{
    call->tried |= 1u << endpoint;
    call->failure = rpc->endpoints[endpoint].failure;
    memcpy(call->error, rpc->endpoints[endpoint].error, sizeof call->error);
    if (choose(rpc, call) != RPC_ANY)
        return;
    zlistx_detach(rpc->waiting, call->place);
    fail_call(rpc, call);
}

/* Deals with the first waiting call that needs no provider. Returns false if there is none. */
static bool settle_unsent_call(struct rpc *rpc)
{
    for (struct call *call = zlistx_first(rpc->waiting); call; call = zlistx_next(rpc->waiting)) {
        uint32_t endpoint = choose(rpc, call);
        const struct shared_result *shared = spare_find_result(rpc, call, endpoint);
        if (shared)
            share_result(rpc, call, shared);
        else if (spare_choose_way(rpc, call, endpoint) == SPARE_REFUSE)
            skip_provider(rpc, call, endpoint);
        else
            continue;
        return true;
    }
    return false;
}

/* The count is limited, since each owner can call again at once. */
static void may_go_on(void *owner)
{
    struct rpc *rpc = owner;
    for (uint32_t i = 0; rpc->spares_providers && i < SHARED_MAX; i++)
        if (!settle_unsent_call(rpc))
            break;
    begin_calls(rpc);
}

/* "Later": the endpoint is there and has not looked at the question. A gateway that says 503 may also have lost its
 * node, which is not waited for as long. */
static void put_off(struct rpc *rpc, struct call *call, const struct rpc_http_answer *reply)
{
    int64_t now_ms = zclock_mono();
    bool busy = reply->status != 503 || reply->retry_after_s > 0;
    if (!pace_record_refusal(&rpc->endpoints[call->endpoint].pace, call->kind, call->sent_us,
                             reply->retry_after_s, zclock_usecs()))
        return;
    call->later |= 1u << call->endpoint;
    if (call->until_ms == 0)
        call->until_ms = now_ms + (busy ? rpc->timeout_ms * 2 : rpc->timeout_ms / 2);
    if (choose(rpc, call) == RPC_ANY && now_ms < call->until_ms) {
        call->tried &= ~call->later;
        call->later = 0;
    }
}

/* The node is there and does not tell its status, or not in a form that can be read: its latest block shows the head as
 * well. False: that was the last one, or nobody listens. */
static bool try_other_head(struct rpc *rpc, struct call *call, const struct rpc_http_answer *reply)
{
    bool silent = reply->status == 0 && call->head > 0; /* to both: it is not for want of a word */
    if (!call->is_head || call->head + 1 >= HEAD_COUNT || reply->unreached || silent)
        return false;
    call->head++;
    call->brief = reply->status == 0;
    call->tried = call->later = 0;
    call->until_ms = 0;
    write_call(rpc, call, heads[call->head], NULL);
    call->place = zlistx_add_start(rpc->waiting, call);
    return true;
}

/* Whether the answer shows the node's head, which is noted. */
static bool shows_head(struct rpc *rpc, const struct call *call, const json_t *result)
{
    struct endpoint *endpoint = &rpc->endpoints[call->endpoint];
    struct reply_status status;
    struct fault unused;
    if (result == NULL || !reply_status(result, &status, &unused))
        return false;
    if (call->head == 0) {
        endpoint->head_ms = 0;
    } else if (zclock_mono() >= endpoint->head_until_ms) {
        int64_t twice_ms = endpoint->head_ms == 0 ? HEAD_FIRST_MS : 2 * endpoint->head_ms;
        endpoint->head_ms = twice_ms < HEAD_MAX_MS ? twice_ms : HEAD_MAX_MS;
        endpoint->head_until_ms = zclock_mono() + endpoint->head_ms;
    }
    endpoint->head = call->head;
    return true;
}

static void try_next(struct rpc *rpc, struct call *call, const struct rpc_http_answer *reply)
{
    rest(&rpc->endpoints[call->endpoint], zclock_mono());
    if (choose(rpc, call) != RPC_ANY) {
        call->place = zlistx_add_start(rpc->waiting, call);
        return;
    }
    if (!try_other_head(rpc, call, reply))
        fail_call(rpc, call);
}

static void repeat_try(struct rpc *rpc, struct call *call)
{
    call->tried &= ~(1u << call->endpoint);
    call->place = zlistx_add_start(rpc->waiting, call);
}

/* CometBFT explains each error but that of an unknown method, and has no other codes than these (0.34 to 1.x,
 * rpc/jsonrpc/types). Whoever else answers has not asked the node, or does not tell what it said. */
static bool is_of_node(const struct rpc_envelope *envelope)
{
    return envelope->error_code == -32601 ||
           (envelope->error_code >= -32700 && envelope->error_code <= -32600 &&
            envelope->error_data[0] != '\0');
}

/* How gateways put off with status 200 what is more than they allow. */
static bool is_later(const struct rpc_envelope *envelope)
{
    return phrase_is_in(envelope->error_message, PHRASE_RATE_LIMIT) ||
           phrase_is_in(envelope->error_data, PHRASE_RATE_LIMIT) ||
           envelope->error_code == -32005 || envelope->error_code == 429;
}

enum verdict { ANSWERED, LATER, NO_ANSWER };

static enum verdict read_status(const struct rpc_http_answer *reply, struct fault *fault)
{
    if (reply->status == 0) {
        (void)fault_set(fault, "%s", reply->error);
        return NO_ANSWER;
    }
    const char *moved = reply->moved != NULL ? reply->moved : ""; /* such as by a "/" at its end */
    (void)fault_set(fault, "answered with HTTP status %ld%s%s%.150s", reply->status,
                    reply->status >= 300 && reply->status < 400 ? ", which is not followed" : "",
                    *moved ? ": it leads to " : "", moved);
    if (reply->failure == RPC_FAILURE_LIMITED)
        return LATER;
    bool is_redirect = reply->status >= 300 && reply->status < 400;
    return reply->failure != RPC_FAILURE_NONE || is_redirect ? NO_ANSWER : ANSWERED;
}

static enum rpc_failure classify_try(enum verdict verdict, const struct rpc_http_answer *reply)
{
    if (verdict == LATER)
        return RPC_FAILURE_LIMITED;
    return verdict == NO_ANSWER && reply->failure == RPC_FAILURE_NONE ? RPC_FAILURE_OTHER
                                                                      : reply->failure;
}

/* *tree is owned by the caller; the fault is empty for a result. */
static enum verdict read_answer(const struct call *call, const struct rpc_http_answer *reply,
                                json_t **tree, struct rpc_envelope *envelope, struct fault *fault)
{
    struct fault why;
    enum verdict verdict = read_status(reply, fault);
    if (verdict != ANSWERED)
        return verdict;
    *tree = rpc_parse_measured(reply->body, reply->size, &why);
    rpc_http_free_body(call->transfer); /* the tree's reader needs the room */
    if (*tree == NULL || !rpc_envelope(*tree, call->ticket, envelope, &why)) {
        if (reply->status == 200)
            *fault = why;
        return NO_ANSWER;
    }
    if (envelope->result != NULL) {
        if (reply->status == 200)
            fault->text[0] = '\0';
        return reply->status == 200 ? ANSWERED : NO_ANSWER;
    }
    const char *data = envelope->error_data;
    (void)fault_set(fault, "refused: %.150s (%" PRId64 ")%s%s", envelope->error_message,
                    envelope->error_code, data[0] == '\0' ? "" : ": ", data);
    stranger_disarm_text(fault->text);
    if (is_later(envelope))
        return LATER;
    return is_of_node(envelope) ? ANSWERED : NO_ANSWER;
}

/* Returns whether a try does not count, because this client has spoilt it. After a stall of the
 * agent, that is a timeout, and the first answer about the latest state. A transaction's answer
 * holds, and so does one that might show a second signer. */
static bool is_try_spoilt(const struct call *call, const struct rpc_http_answer *reply)
{
    if (reply->was_delayed || !reply->is_outdated)
        return reply->was_delayed;
    return rpc_failure_is_timeout(reply->failure) ||
           (call->delays == 0 && call->subject.height == 0 && !call->is_urgent &&
            !call->needs.is_for_key);
}

static void on_answer(void *owner, void *subject, const struct rpc_http_answer *reply)
{
    struct rpc *rpc = owner;
    struct call *call = subject;
    struct endpoint *endpoint = &rpc->endpoints[call->endpoint];
    struct rpc_envelope envelope;
    struct fault fault;
    json_t *tree = NULL;
    leave_running(rpc, call);
    enum verdict verdict = read_answer(call, reply, &tree, &envelope, &fault);
    call->failure = classify_try(verdict, reply);
    if (fault.text[0] != '\0' && (call->head == 0 || call->error[0] == '\0'))
        (void)snprintf(call->error, sizeof call->error, "%s: %s: %s", endpoint->url.shown,
                       call->method, fault.text);
    if (is_try_spoilt(call, reply) && call->delays++ < DELAYS_MAX) {
        repeat_try(rpc, call);
    } else if (verdict != ANSWERED) {
        spare_take_failure(rpc, call, reply);
        if (verdict == LATER)
            put_off(rpc, call, reply);
        try_next(rpc, call, reply);
    } else if (call->is_head && !shows_head(rpc, call, envelope.result) &&
               try_other_head(rpc, call, reply)) {
        well(endpoint, call);
    } else {
        well(endpoint, call);
        struct rpc_answer answer = {.outcome = envelope.result == NULL ? RPC_REFUSED : RPC_OK,
                                    .failure = envelope.result ? RPC_FAILURE_NONE
                                                               : RPC_FAILURE_ERROR_REPLY,
                                    .endpoint = call->endpoint,
                                    .result = envelope.result,
                                    .error_code = envelope.error_code,
                                    .error_data = envelope.error_data,
                                    .text = envelope.result == NULL ? call->error : ""};
        if (spare_take_answer(rpc, call, &answer, reply->size))
            answer_call(rpc, call, &answer);
        else
            repeat_try(rpc, call);
    }
    json_decref(tree);
    if (reply->size > TRIM_BYTES)
        (void)malloc_trim(0);
    begin_calls(rpc);
}

/* --- life --- */

static bool add_endpoint(struct rpc *rpc, const char *url, struct fault *fault)
{
    struct endpoint *endpoint = &rpc->endpoints[rpc->endpoint_count];
    if (!rpc_url_parse(url, &endpoint->url, fault))
        return false;
    rpc->endpoint_count++;
    for (uint32_t i = 0; i + 1 < rpc->endpoint_count; i++)
        if (strcmp(rpc->endpoints[i].url.text, endpoint->url.text) == 0)
            return fault_set(fault, "%s is given twice", endpoint->url.shown);
    return true;
}

static bool configure(struct rpc *rpc, const struct rpc_config *config, struct fault *fault)
{
    if (config->url_count < 1 || config->url_count > RPC_ENDPOINTS_MAX)
        return fault_set(fault, "%" PRIu32 " endpoints are given, expected 1 to %d",
                         config->url_count, RPC_ENDPOINTS_MAX);
    for (uint32_t i = 0; i < config->url_count; i++)
        if (!add_endpoint(rpc, config->urls[i], fault))
            return false;
    if (config->ca_file != NULL && !disk_allows(named_find_readable(config->ca_file), R_OK))
        return fault_set(fault, "%s: cannot be read: %s", config->ca_file, strerror(errno));
    rpc->ca_file = config->ca_file == NULL ? NULL : strdup(config->ca_file);
    assert(rpc->ca_file != NULL || config->ca_file == NULL);
    rpc->begins_with_own = config->begins_with_own;
    rpc->in_flight_max = config->in_flight_max == 0 ? IN_FLIGHT_MAX : config->in_flight_max;
    rpc->timeout_ms = config->timeout_ms <= 0 ? TIMEOUT_MS : config->timeout_ms;
    struct rpc_http_config http = {
        .ca_file = rpc->ca_file,
        .timeout_ms = rpc->timeout_ms,
        .reply_max = config->reply_max == 0 ? REPLY_MAX : config->reply_max,
        .in_flight_max = rpc->in_flight_max,
        .shares_seat = true,
    };
    rpc->http = rpc_http_create(rpc->loop, &http, on_answer, rpc);
    return true;
}

struct rpc *rpc_create(zloop_t *loop, const struct rpc_config *config, struct fault *fault)
{
    struct rpc *rpc = calloc(1, sizeof *rpc);
    assert(rpc != NULL && loop != NULL);
    rpc->loop = loop;
    rpc->waiting = zlistx_new();
    rpc->running = zlistx_new();
    rpc->riders = zlistx_new();
    rpc->wake = wake_create(loop, may_go_on, rpc);
    assert(rpc->wake != NULL);
    if (!configure(rpc, config, fault))
        rpc_destroy(&rpc);
    return rpc;
}

static void free_calls(zlistx_t **list)
{
    for (struct call *call; (call = zlistx_detach(*list, NULL)) != NULL;)
        free_call(call);
    zlistx_destroy(list);
}

void rpc_destroy(struct rpc **rpc_pointer)
{
    struct rpc *rpc = *rpc_pointer;
    if (rpc == NULL)
        return;
    assert(!rpc->answering);
    rpc_http_destroy(&rpc->http); /* before the bodies that it sends */
    free_calls(&rpc->waiting);
    free_calls(&rpc->running);
    free_calls(&rpc->riders);
    for (uint32_t i = 0; i < rpc->endpoint_count; i++) {
        spare_drop_results(rpc, i);
        rpc_url_destroy(&rpc->endpoints[i].url);
    }
    wake_destroy(&rpc->wake);
    free(rpc->ca_file);
    free(rpc);
    *rpc_pointer = NULL;
}
