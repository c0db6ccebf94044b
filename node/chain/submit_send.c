#include <inttypes.h>
#include <string.h>

#include "node/base/phrase.h"
#include "node/chain/submit_internal.h"
#include "proto/base/shown.h"

void submit_say(struct submit *submit, const char *format, ...)
{
    struct fault line;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line.text, sizeof line.text, format, arguments);
    va_end(arguments);
    (void)text_shown(line.text, line.text, sizeof line.text);
    if (!submit->order.say || strcmp(line.text, submit->said.text) == 0)
        return; /* once in a row */
    submit->said = line;
    submit->order.say(submit->order.owner, line.text);
}

static void taken_by(struct submit *submit, uint32_t endpoint, const char *how)
{
    if (!submit->has)
        submit_say(submit, "%s %s", rpc_endpoint_url(submit->job.chain->rpc, endpoint), how);
    submit->has |= 1u << endpoint;
    submit->loose = true;
}

/* What can still come of a refusal: the same bytes may pass later, others may, none will. */
static int hope_of(const struct submit *submit, const struct reply_broadcast *reply)
{
    enum chain_meaning meaning =
        chain_advice(submit->job.chain->driver, reply->codespace, reply->code, reply->log)->meaning;
    return reply->code == 0              ? -1
           : meaning == CHAIN_MEANS_WAIT ? 2
                                         : meaning == CHAIN_MEANS_SEQUENCE;
}

static void verdict_take(struct submit *submit, uint32_t endpoint,
                         const struct reply_broadcast *reply)
{
    const char *url = rpc_endpoint_url(submit->job.chain->rpc, endpoint);
    const struct chain_advice *advice =
        chain_advice(submit->job.chain->driver, reply->codespace, reply->code, reply->log);
    if (reply->code == 0 && memcmp(reply->hash, submit->sent.hash, HASH_SIZE) != 0) {
        submit->loose = true; /* it took something; what, remains to be seen */
        fault_set(&submit->trouble, "%s accepted it under a different hash", url);
        submit_say(submit, "%s", submit->trouble.text);
    } else if (advice->meaning == CHAIN_MEANS_OK || advice->meaning == CHAIN_MEANS_SENT) {
        taken_by(submit, endpoint, "has taken it");
    } else {
        submit_say(submit, "%s refuses it: code %" PRIu32 ", %s", url, reply->code, advice->name);
        if (hope_of(submit, reply) > hope_of(submit, &submit->refusal))
            submit->refusal = *reply;
    }
}

/* As agents set it behind an upgrade. */
static bool takes_none(const struct rpc_answer *answer)
{
    return answer->outcome == RPC_REFUSED &&
           phrase_is_in(answer->error_data, PHRASE_MEMPOOL_CLOSED);
}

static void show_done(struct job *job, uint32_t endpoint, const struct rpc_answer *answer)
{
    struct submit *submit = (struct submit *)job;
    struct reply_broadcast reply;
    struct fault fault;
    enum rpc_refusal says = answer->outcome == RPC_REFUSED ? rpc_refusal(answer) : RPC_SAYS_NOTHING;
    if (says == RPC_SAYS_HAS_TX) {
        taken_by(submit, endpoint, "has it already");
    } else if (rpc_broadcast(answer, &reply, &fault)) {
        verdict_take(submit, endpoint, &reply);
    } else { /* unless it says so itself it may have taken it: an answer can be lost, or a gateway's own */
        submit->loose = submit->loose || says != RPC_SAYS_NOT_TAKEN;
        if (takes_none(answer))
            fault_set(&fault,
                      "%s takes no transactions: the size of its mempool is 0, as while a new "
                      "version is on trial",
                      rpc_endpoint_url(submit->job.chain->rpc, endpoint));
        submit->trouble = fault;
        submit_say(submit, "%s", fault.text);
    }
    submit->showing--;
    if (!submit->shown && (submit->showing == 0 || (submit->has && !submit->order.unwatched))) {
        submit->shown = true;
        submit_shown(submit);
    }
}

/* Where nobody is well for questions, bytes may be shown to all the same: it is no harm that they are refused. Our own node may have been
 * started since it was found silent, and be the first that takes transactions again. Those of the way back are shown to whoever is there,
 * whatever has been found out about them. */
static bool is_shown(const struct submit *submit, uint32_t endpoint)
{
    const struct chain *chain = submit->job.chain;
    const struct chain_comparison *c = &chain->comparison;
    bool silent = c->witnesses[endpoint].verdict == CHAIN_SILENT;
    return compare_usable(chain, endpoint) || (silent && endpoint == 0) ||
           (c->best == RPC_ANY && (silent || submit_goes_unaided(submit)));
}

void submit_show(struct submit *submit)
{
    struct chain *chain = submit->job.chain;
    uint32_t count = rpc_endpoint_count(chain->rpc);
    job_calls_cancel(&submit->job); /* of the last time */
    submit->refusal = (struct reply_broadcast){0};
    submit->has = submit->showing = 0;
    submit->shown = false;
    submit->shown_ms = zclock_mono();
    submit->shown_head = submit->head;
    for (uint32_t i = 0; i < count; i++) {
        if (!is_shown(submit, i))
            continue;
        submit->showing++;
        job_call(&submit->job, "broadcast_tx_sync",
                 params_bytes("tx", submit->bytes, submit->sent.size), i, show_done, i);
    }
    if (submit->showing == 0) /* the latest comparison has left nobody */
        submit_shown(submit);
}
