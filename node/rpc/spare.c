/* Keeps the recent results of providers, and decides which calls they are sent (spare.h). */
#include <stdlib.h>
#include <string.h>

#include "node/rpc/internal.h"
#include "node/rpc/refusal.h"

#define SHARED_MS 20000
#define SHARED_BYTES ((size_t)1 << 20) /* of all texts; their trees take a few times as much */
#define HEAD_AGE_MAX_MS 2900
#define HEAD_AGE_BLOCKS 6
#define SHOWN_MS 30000
#define LAG_TRIES 4
#define LAG_FIRST_MS 500 /* doubles with each try */
#define WATCH_WAIT_US 1000000

void rpc_spare_providers(struct rpc *rpc)
{
    rpc->spares_providers = true;
}

void rpc_let_watch_try(struct rpc *rpc)
{
    for (uint32_t i = 0; i < rpc->endpoint_count; i++)
        rpc->endpoints[i].rest.watch_failed_ms = 0;
}

/* It stays well below five seconds, after which a source can count as behind (coord/source.h). */
int64_t rpc_choose_head_age_ms(int64_t pace_ms)
{
    int64_t age_ms = HEAD_AGE_BLOCKS * pace_ms;
    return age_ms < HEAD_AGE_MAX_MS ? age_ms : HEAD_AGE_MAX_MS;
}

static bool is_spared(const struct rpc *rpc, uint32_t endpoint)
{
    return rpc->spares_providers && endpoint > 0;
}

/* --- shared results --- */

static int64_t read_parameter(const json_t *params, const char *name)
{
    const char *text = json_string_value(json_object_get(params, name));
    return text ? strtoll(text, NULL, 10) : 0;
}

struct subject spare_read_subject(const char *method, const json_t *params)
{
    struct subject subject = {.height = read_parameter(params, "height"),
                              .page = read_parameter(params, "page")};
    if (strcmp(method, "commit") == 0)
        subject.kind = SUBJECT_COMMIT;
    else if (strcmp(method, "validators") == 0 && subject.height > 0)
        subject.kind = SUBJECT_VALIDATORS;
    else if (strcmp(method, RPC_BLOCK_WITHOUT_TXS) == 0 && subject.height > 0)
        subject.kind = SUBJECT_BARE_BLOCK;
    else if (strcmp(method, "block") == 0 && subject.height > 0)
        subject.kind = SUBJECT_BLOCK;
    return subject;
}

static bool is_same_subject(struct subject a, struct subject b)
{
    return a.kind != SUBJECT_OTHER && a.kind == b.kind && a.height == b.height && a.page == b.page;
}

/* Returns whether an answer about this subject has what the call asks for. The key's watch also
 * reads a commit from the block that follows. */
static bool covers_call(struct subject subject, const struct call *call)
{
    if (subject.kind != SUBJECT_BLOCK)
        return is_same_subject(subject, call->subject);
    return call->needs.is_for_key && call->subject.kind == SUBJECT_COMMIT &&
           call->subject.height > 0 && call->subject.height + 1 == subject.height;
}

static bool serves_call(const struct shared_result *shared, const struct call *call)
{
    int64_t age_ms = zclock_mono() - shared->sent_ms;
    if (shared->endpoint == 0)
        return call->is_head && age_ms < call->needs.head_age_ms;
    if (call->subject.kind == SUBJECT_COMMIT && call->subject.height == 0)
        return shared->is_head && age_ms < call->needs.head_age_ms;
    return covers_call(shared->subject, call) && age_ms < SHARED_MS &&
           !(call->needs.wants_final && rpc_is_commit_provisional(shared->result));
}

const struct shared_result *spare_find_result(const struct rpc *rpc, const struct call *call,
                                              uint32_t endpoint)
{
    for (const struct shared_result *one = rpc->shared; one < rpc->shared + SHARED_MAX; one++)
        if (one->result && one->endpoint == endpoint && serves_call(one, call))
            return one;
    return NULL;
}

void spare_drop_results(struct rpc *rpc, uint32_t endpoint)
{
    size_t size = 0;
    for (struct shared_result *one = rpc->shared; one < rpc->shared + SHARED_MAX; one++) {
        size += one->size;
        if (one->result && (one->endpoint == endpoint || size > SHARED_BYTES ||
                            zclock_mono() - one->sent_ms >= SHARED_MS)) {
            json_decref(one->result);
            *one = (struct shared_result){.result = NULL};
        }
    }
}

static void keep_result(struct rpc *rpc, struct shared_result shared)
{
    json_incref(shared.result);
    size_t place = 0;
    while (place < SHARED_MAX - 1 && rpc->shared[place].result)
        place++;
    json_decref(rpc->shared[place].result);
    memmove(rpc->shared + 1, rpc->shared, place * sizeof *rpc->shared);
    rpc->shared[0] = shared;
    spare_drop_results(rpc, RPC_ANY);
}

static void keep_own_status(struct rpc *rpc, struct shared_result shared)
{
    spare_drop_results(rpc, 0);
    if (rpc->spares_providers && shared.result)
        keep_result(rpc, shared);
}

/* --- before a call is sent --- */

/* A call for the head has stand-ins for a method that is not served, so it never rests alone. */
static struct rest_call describe_call(const struct call *call)
{
    return (struct rest_call){call->is_head ? 0 : call->kind, call->needs.is_for_key,
                              call->sent_us / 1000};
}

static bool is_being_asked(const struct rpc *rpc, const struct call *call, uint32_t endpoint)
{
    if (call->subject.height == 0 && call->needs.head_age_ms == 0)
        return false;
    for (const struct call *one = zlistx_first(rpc->running); one; one = zlistx_next(rpc->running))
        if (one->endpoint == endpoint && covers_call(one->subject, call))
            return true;
    return false;
}

/* Decides for a call that is not the watch's. It waits rather than fails, since the feed would
 * fetch its whole window again. After a rest, one call finds out for all. */
static enum spare_way choose_way_after_watch(const struct rpc *rpc, const struct call *call,
                                             const struct endpoint *provider)
{
    bool can_wait = call->wanted != RPC_ANY && zclock_mono() - call->made_ms < 2 * rpc->timeout_ms;
    if (rest_is_kept_for_watch(&provider->rest, provider->running, zclock_usecs() / 1000))
        return can_wait ? SPARE_YIELD : SPARE_REFUSE;
    return provider->rest.all.until_ms != 0 && provider->running > 0 ? SPARE_WAIT : SPARE_SEND;
}

enum spare_way spare_choose_way(const struct rpc *rpc, const struct call *call, uint32_t endpoint)
{
    const struct endpoint *provider = &rpc->endpoints[endpoint];
    const struct rest *rest = &provider->rest;
    if (spare_find_result(rpc, call, endpoint))
        return SPARE_SHARE;
    if (!is_spared(rpc, endpoint) || call->is_urgent)
        return SPARE_SEND;
    int64_t now_us = zclock_usecs();
    /* A provider that serves no status could never end its rest without the stand-ins, unless the
     * key's watch asks it for commits anyway. */
    bool is_stand_in = call->head > 0 && call->sent_us != 0 && rest->watch_failed_ms == 0 &&
                       rest->later_since_ms == 0;
    if (!is_stand_in && rest_bars_call(rest, describe_call(call), now_us / 1000))
        return SPARE_REFUSE;
    if (is_being_asked(rpc, call, endpoint))
        return SPARE_WAIT;
    if (!call->needs.is_for_key)
        return choose_way_after_watch(rpc, call, provider);
    if (rest_lets_watch_try(rest, now_us / 1000))
        return SPARE_SEND_FIRST;
    /* A round of the watch that waited here could not begin again for a start. */
    return provider->pace.next_us - now_us > WATCH_WAIT_US ? SPARE_REFUSE : SPARE_SEND;
}

/* --- after it has ended --- */

/* Records the head that the result shows. Returns its height, or 0. */
static int64_t record_head(struct endpoint *provider, const json_t *result)
{
    struct reply_status status;
    struct fault unused;
    if (!reply_status(result, &status, &unused))
        return 0;
    if (status.latest_height >= provider->shown || zclock_mono() - provider->shown_ms >= SHOWN_MS) {
        provider->shown = status.latest_height;
        provider->shown_ms = zclock_mono();
    }
    return status.latest_height;
}

/* Returns whether the answer is from a node that has not come as far as its provider has shown. A
 * provisional commit can also be from a cache, so that is worth only one more try. */
static bool is_from_lagging_node(const struct endpoint *provider, const struct call *call,
                                 const struct rpc_answer *answer)
{
    int64_t needed = call->subject.height - (call->subject.kind == SUBJECT_VALIDATORS);
    if (needed <= 0 || needed > provider->shown ||
        (call->subject.kind == SUBJECT_COMMIT && !call->needs.awaits_commit))
        return false;
    if (answer->outcome == RPC_REFUSED)
        return call->lags < LAG_TRIES && rpc_refusal(answer) == RPC_SAYS_AHEAD;
    return call->lags == 0 && call->needs.wants_final && rpc_is_commit_provisional(answer->result);
}

bool spare_take_answer(struct rpc *rpc, struct call *call, const struct rpc_answer *answer,
                       size_t size)
{
    struct endpoint *provider = &rpc->endpoints[call->endpoint];
    struct shared_result shared = {
        .result = (json_t *)answer->result,
        .size = size,
        .endpoint = call->endpoint,
        .subject = call->subject,
        .is_head = call->subject.kind == SUBJECT_COMMIT && call->subject.height == 0,
        .sent_ms = zclock_mono() - (zclock_usecs() - call->sent_us) / 1000};
    if (call->endpoint == 0 && call->is_head)
        keep_own_status(rpc, shared);
    if (!is_spared(rpc, call->endpoint))
        return true;
    rest_record_answer(&provider->rest, describe_call(call), zclock_usecs() / 1000);
    if (shared.result && (call->is_head || shared.is_head))
        shared.subject.height = record_head(provider, shared.result);
    if (shared.result && shared.subject.kind != SUBJECT_OTHER && shared.subject.height > 0)
        keep_result(rpc, shared);
    if (call->needs.is_for_key || !is_from_lagging_node(provider, call, answer))
        return true; /* the watch has its next round for that */
    call->not_before_ms = zclock_mono() + ((int64_t)LAG_FIRST_MS << call->lags++);
    return false;
}

/* A closed port costs a provider nothing, and the nodes of an upgrade are needed as soon as they
 * listen again. */
void spare_take_failure(struct rpc *rpc, const struct call *call,
                        const struct rpc_http_answer *reply)
{
    struct endpoint *provider = &rpc->endpoints[call->endpoint];
    enum rest_failure failure = reply->status == 0 ? REST_NO_REPLY : REST_ERROR;
    if (call->endpoint == 0)
        spare_drop_results(rpc, 0);
    if (!is_spared(rpc, call->endpoint) || reply->unreached)
        return;
    if (call->failure == RPC_FAILURE_LIMITED)
        failure = REST_LATER;
    provider->failure = call->failure;
    memcpy(provider->error, call->error, sizeof provider->error);
    /* The stand-ins of a call that has begun a rest do not lengthen it. */
    if (!call->is_head || provider->rest.all.until_ms <= zclock_usecs() / 1000)
        rest_record_failure(&provider->rest, describe_call(call), failure, zclock_usecs() / 1000);
}
