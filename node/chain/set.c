#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/chain/internal.h"

#define REFUSED_MAX 10 /* asked again while the node does not have the set yet */
#define AGAIN_MS 200

#define ROUNDS_MAX 3 /* times that the pages are asked anew when their total changes */
#define TAG(round, page) ((round) << 16 | (page))

static void page_ask(struct ask *ask, uint32_t page);
static void set_begin(struct ask *ask);

static void set_fail(struct ask *ask, const struct fault *fault)
{
    ask_end(ask, CHAIN_SET, fault);
}

/* What the header binds was altered: this endpoint is not to be believed. */
static void set_forged(struct ask *ask, struct fault *fault)
{
    struct chain *chain = ask->job.chain;
    compare_caught(chain, ask->endpoint, fault->text);
    fault_within(fault, rpc_endpoint_url(chain->rpc, ask->endpoint));
    set_fail(ask, fault);
}

void ask_set_named(struct ask *ask)
{
    struct fault fault;
    bool good = ask_set_alone(ask) || fault_set(&fault, "validators: out of memory");
    ask_end(ask, CHAIN_SET, good ? NULL : &fault);
}

static void set_hand_over(struct ask *ask)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    struct ask_set *s = &ask->set;
    free(facts->set);
    facts->set = s->pages.members;
    facts->set_count = s->pages.total;
    facts->set_bound = s->header_known;
    facts->set_at = ask_stamp(ask, s->height);
    s->pages.members = NULL;
    if (!ask->job.chain->driver->watches_only)
        ask_end(ask, CHAIN_SET, NULL);
    else if (!ask_names_start(ask))
        ask_set_named(ask);
}

/* Everything has arrived. The hash is over the chain's own order, so sorting comes last. */
static void set_complete(struct ask *ask)
{
    struct ask_set *s = &ask->set;
    struct fault fault;
    if (s->pages.here < s->pages.total || !s->pages.members ||
        (!s->header_known && !s->header_refused))
        return;
    if (ask->job.chain->driver->other_keys && members_other_key(s->pages.members, s->pages.total))
        s->header_known = false; /* its hash is over keys that are not here */
    if (s->header_known &&
        !header_check_set(&s->header, true, s->pages.members, s->pages.total, &fault)) {
        set_forged(ask, &fault);
        return;
    }
    if (!addresses_sort(s->pages.members, s->pages.total, sizeof *s->pages.members)) {
        fault_set(&fault, "validators: one address is in the set twice");
        set_forged(ask, &fault);
        return;
    }
    set_hand_over(ask);
}

/* Header h binds V(h + 1), when it is the block that the node names. */
static void header_done(struct job *job, uint32_t of_block, const struct rpc_answer *answer)
{
    struct ask *ask = (struct ask *)job;
    struct ask_set *s = &ask->set;
    struct block_id id;
    struct fault fault;
    if (answer->outcome == RPC_REFUSED && !of_block) {
        job_call(job, RPC_BLOCK_WITHOUT_TXS, params_height(s->height - 1), ask->endpoint,
                 header_done, true);
        return;
    }
    s->header_refused = answer->outcome == RPC_REFUSED; /* then the set stays unbound */
    s->header_known = answer_good(answer, of_block ? "block" : "commit", &fault) &&
                      reply_header(answer->result, &s->header, &id, NULL, &fault);
    if (!s->header_known && !s->header_refused) {
        set_fail(ask, &fault);
    } else if (s->header_known &&
               (s->header.height != s->height - 1 || !header_check_id(&s->header, &id, &fault))) {
        fault_set(&fault, "header of height %" PRId64 ": it is not the block in the node's commit",
                  s->height - 1);
        set_forged(ask, &fault);
    } else {
        set_complete(ask);
    }
}

static void page_again(struct job *job)
{
    page_ask((struct ask *)job, 1);
}

/* The block is there a moment before the set that follows it is. */
static bool page_waits(struct ask *ask, uint32_t page, const struct rpc_answer *answer)
{
    if (answer->outcome != RPC_REFUSED || page != 1 || ++ask->set.refused > REFUSED_MAX)
        return false;
    job_timer(&ask->job, AGAIN_MS, page_again);
    return true;
}

/* Another total than on the first page: one of the two is wrong, so all pages are asked once more.
 * */
static bool set_again(struct ask *ask, const struct reply_validators *reply)
{
    struct ask_set *s = &ask->set;
    if (!s->pages.members || reply->total == s->pages.total || s->round + 1 >= ROUNDS_MAX)
        return false;
    s->round++;
    set_begin(ask);
    return true;
}

/* Those behind the first one, which has told how many there are. */
static void pages_ask(struct ask *ask)
{
    for (uint32_t page = 2; (page - 1) * REPLY_PAGE < ask->set.pages.total; page++)
        page_ask(ask, page);
}

static void page_done(struct job *job, uint32_t tag, const struct rpc_answer *answer)
{
    struct ask *ask = (struct ask *)job;
    struct reply_validators reply;
    struct fault fault;
    uint32_t page = tag & 0xffff;
    if (tag >> 16 != ask->set.round)
        return;
    if (page_waits(ask, page, answer))
        return;
    if (!answer_good(answer, "validators", &fault)) {
        if (ask->status.catching_up)
            fault_within(&fault, "the node is catching up and might not have the next set yet");
        set_fail(ask, &fault);
        return;
    }
    if (!reply_validators(answer->result, &reply, &fault)) {
        set_fail(ask, &fault);
        return;
    }
    bool again = set_again(ask, &reply);
    bool good = again || reply_set_take(&ask->set.pages, ask->set.height, page, &reply, &fault) ||
                fault_within(&fault, "validators");
    reply_validators_destroy(&reply);
    if (good && !again && page == 1)
        pages_ask(ask);
    if (!good)
        set_fail(ask, &fault);
    else if (!again)
        set_complete(ask);
}

static void page_ask(struct ask *ask, uint32_t page)
{
    job_call(&ask->job, "validators", params_page(ask->set.height, page), ask->endpoint, page_done,
             TAG(ask->set.round, page));
}

static void set_begin(struct ask *ask)
{
    struct ask_set *s = &ask->set;
    free(s->pages.members);
    s->pages = (struct reply_set){.members = NULL};
    page_ask(ask, 1);
}

void ask_set_start(struct ask *ask)
{
    struct ask_set *s = &ask->set;
    int64_t latest = ask->status.latest_height;
    s->height = latest + 1;
    set_begin(ask);
    if (latest > 0)
        job_call(&ask->job, "commit", params_height(latest), ask->endpoint, header_done, false);
    else
        s->header_refused = true; /* before the first block there is no header */
}
