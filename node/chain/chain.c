#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/phrase.h"
#include "node/chain/internal.h"
#include "proto/base/encoding.h"

/* --- jobs --- */

void *job_create(struct chain *chain, size_t size, void (*forget)(struct job *job))
{
    struct job *job = calloc(1, size);
    assert(job);
    *job = (struct job){.chain = chain,
                        .forget = forget,
                        .ticket = ++chain->tickets,
                        .timer = -1,
                        .next = chain->jobs};
    chain->jobs = job;
    return job;
}

static void call_unlink(struct call *call)
{
    struct call **at = &call->job->calls;
    while (*at != call)
        at = &(*at)->next;
    *at = call->next;
}

void job_calls_cancel(struct job *job)
{
    while (job->calls) {
        struct call *call = job->calls;
        job->calls = call->next;
        rpc_cancel(job->chain->rpc, call->ticket);
        free(call);
    }
}

void job_timer_cancel(struct job *job)
{
    if (job->timer >= 0)
        zloop_timer_end(job->chain->loop, job->timer);
    job->timer = -1;
}

/* zloop still calls a timer that was ended when it was due in the same round: its job may be gone. */
static int timer_due(zloop_t *loop, int timer, void *argument)
{
    (void)loop;
    struct chain *chain = argument;
    struct job *job = chain->jobs;
    while (job && job->timer != timer)
        job = job->next;
    if (job) {
        job->timer = -1;
        job->due(job);
    }
    return 0;
}

void job_timer(struct job *job, int64_t ms, void (*due)(struct job *job))
{
    job_timer_cancel(job);
    job->due = due;
    job->timer = zloop_timer(job->chain->loop, ms > 0 ? (size_t)ms : 0, 1, timer_due, job->chain);
    assert(job->timer >= 0);
}

void job_end(struct job *job)
{
    struct job **at = &job->chain->jobs;
    job_calls_cancel(job);
    job_timer_cancel(job);
    while (*at != job)
        at = &(*at)->next;
    *at = job->next;
    if (job->forget)
        job->forget(job);
    free(job);
}

void job_cancel(struct chain *chain, uint64_t ticket)
{
    struct job *job = chain->jobs;
    while (job && job->ticket != ticket)
        job = job->next;
    if (job)
        job_end(job);
}

static bool reply_judge(const struct reply_query *reply, const char *what, struct told *told)
{
    if (reply->code == 0)
        return true;
    told->missing =
        strcmp(reply->codespace, "sdk") == 0 && (reply->code == 22 || reply->code == 38);
    told->unknown = phrase_is_in(reply->log, PHRASE_UNKNOWN_QUERY);
    told->lacks_store = phrase_is_in(reply->log, PHRASE_UNKNOWN_STORE);
    told->is_internal = phrase_is_in(reply->log, PHRASE_INTERNAL_ERROR);
    return fault_set(
        &told->fault, "%s: the node refused the query with code %" PRIu32 " of %s: %.200s%s", what,
        reply->code, reply->codespace[0] ? reply->codespace : "no codespace", reply->log,
        told->unknown ? "; is it a node of this kind of chain? See chain.kind" : "");
}

static void query_done(const struct call *call, const struct rpc_answer *answer)
{
    struct reply_query reply = {0};
    struct told told = {.outcome = answer->outcome, .failure = answer->failure};
    if (answer_good(answer, call->what, &told.fault))
        told.good = reply_query(answer->result, &reply, &told.fault)
                        ? reply_judge(&reply, call->what, &told)
                        : fault_within(&told.fault, call->what);
    told.code = reply.code;
    told.height = reply.height;
    told.value = reply.value;
    told.size = reply.value_size;
    call->query_handler(call->job, call->tag, &told);
    reply_query_destroy(&reply);
}

static void call_done(void *owner, const struct rpc_answer *answer)
{
    const struct call call = *(struct call *)owner;
    call_unlink(owner);
    free(owner);
    if (call.handler)
        call.handler(call.job, call.tag, answer);
    else
        query_done(&call, answer);
}

static void call_begin(struct call call, const char *method, json_t *params, uint32_t endpoint)
{
    struct call *begun = malloc(sizeof *begun);
    assert(begun);
    *begun = call;
    begun->next = call.job->calls;
    call.job->calls = begun;
    begun->ticket = rpc_call(call.job->chain->rpc, method, params, endpoint, call_done, begun);
}

void job_call(struct job *job, const char *method, json_t *params, uint32_t endpoint,
              call_handler *handler, uint32_t tag)
{
    const struct call call = {.job = job, .handler = handler, .tag = tag};
    call_begin(call, method, params, endpoint);
}

void job_query(struct job *job, const char *what, const struct query *query, int64_t height,
               uint32_t endpoint, query_handler *handler, uint32_t tag)
{
    const struct call call = {.job = job, .query_handler = handler, .what = what, .tag = tag};
    call_begin(call, "abci_query", params_query(query, height), endpoint);
}

/* --- answers --- */

bool answer_good(const struct rpc_answer *answer, const char *what, struct fault *fault)
{
    return answer->outcome == RPC_OK || fault_set(fault, "%s: %s", what, answer->text);
}

struct chain_stamp ask_stamp(const struct ask *ask, int64_t height)
{
    return (struct chain_stamp){
        .known = true, .height = height, .read_ms = zclock_mono(), .endpoint = ask->endpoint};
}

void ask_over(struct ask *ask, uint32_t topic, const struct told *told)
{
    ask_end(ask, topic, told->good ? NULL : &told->fault);
}

void chain_address(const struct chain *chain, const uint8_t bytes[ACCOUNT_ADDRESS_SIZE],
                   const char *tail, char text[BECH32_TEXT_MAX])
{
    char prefix[CHAIN_TEXT_MAX + 16];
    snprintf(prefix, sizeof prefix, "%s%s", chain->prefix, tail);
    bool fits = bech32_encode(prefix, bytes, ACCOUNT_ADDRESS_SIZE, text);
    assert(fits); /* chain_create() has tried the longest tail */
}

/* --- the chain --- */

static bool text_take(char *out, size_t room, const char *text, const char *what,
                      struct fault *fault)
{
    size_t size = strlen(text);
    if (size == 0 || size >= room)
        return fault_set(fault, "%s: 1 to %zu characters were expected", what, room - 1);
    memcpy(out, text, size + 1);
    return true;
}

static bool config_take(struct chain *chain, const struct chain_config *config, struct fault *fault)
{
    const struct chain_driver *driver = config->driver;
    const char *prefix = config->prefix ? config->prefix : driver->prefix;
    const char *denom = config->denom && driver->denom ? config->denom : driver->denom;
    if (!text_take(chain->prefix, sizeof chain->prefix, prefix, "prefix", fault) ||
        !tx_prefix_check(prefix, fault))
        return false;
    if (denom && (!text_take(chain->denom, sizeof chain->denom, denom, "denom", fault) ||
                  !tx_denom_check(denom, fault)))
        return false;
    return !config->chain_id ||
           text_take(chain->chain_id, sizeof chain->chain_id, config->chain_id, "chain id", fault);
}

struct chain *chain_create(const struct chain_config *config, struct fault *fault)
{
    assert(config->loop && config->rpc && config->driver);
    struct chain *chain = calloc(1, sizeof *chain);
    if (!chain || !config_take(chain, config, fault)) {
        if (!chain)
            fault_set(fault, "out of memory");
        free(chain);
        return NULL;
    }
    chain->loop = config->loop;
    chain->rpc = config->rpc;
    chain->driver = config->driver;
    chain->compare_off = config->compare_off;
    chain->poll_ms = config->poll_ms > 0 ? config->poll_ms : 1000;
    chain->compared_ms = INT64_MIN;
    return chain;
}

void ballots_destroy(struct chain_ballot *ballots, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        free(ballots[i].votes);
        free(ballots[i].voters);
    }
    free(ballots);
}

static void facts_destroy(struct chain_facts *facts)
{
    free(facts->records);
    free(facts->names);
    free(facts->set);
    query_fees_destroy(&facts->fees);
    proposals_destroy(&facts->proposals);
    ballots_destroy(facts->ballots, facts->ballot_count + facts->cancel_count);
}

void chain_destroy(struct chain **chain)
{
    struct chain *c = *chain;
    if (!c)
        return;
    while (c->jobs)
        job_end(c->jobs);
    facts_destroy(&c->facts);
    free(c);
    *chain = NULL;
}

const struct chain_driver *chain_driver_of(const struct chain *chain)
{
    return chain->driver;
}

const char *chain_prefix(const struct chain *chain)
{
    return chain->prefix;
}

const char *chain_account_prefix(const struct chain *chain)
{
    return chain->driver->watches_only ? "" : chain->prefix;
}

const char *chain_denom(const struct chain *chain)
{
    return chain->driver->denom ? chain->denom : NULL;
}

struct rpc *chain_rpc(const struct chain *chain)
{
    return chain->rpc;
}

const struct chain_facts *chain_facts(const struct chain *chain)
{
    return &chain->facts;
}
