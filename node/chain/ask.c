#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/chain/internal.h"

#define NEEDS_ACCOUNT (CHAIN_ACCOUNT | CHAIN_SELF)

/* What it has read and not handed over yet. */
static void reading_destroy(struct job *job)
{
    struct ask *ask = (struct ask *)job;
    free(ask->records.records);
    free(ask->set.pages.members);
    free(ask->names);
    ballots_destroy(ask->votes.ballots, ask->votes.count);
    ask_proposals_destroy(ask);
    free(ask->passed.votes);
    free(ask->passed.voters);
    ask->names = NULL;
    ask->name_count = 0;
    ask->records = (struct ask_records){0};
    ask->set = (struct ask_set){0};
    ask->votes = (struct ask_votes){0};
    ask->passed = (struct chain_ballot){0};
}

/* --- topics of one or two calls --- */

static void status_done(struct job *job, uint32_t topic, const struct rpc_answer *answer)
{
    struct ask *ask = (struct ask *)job;
    struct fault fault;
    bool good =
        answer_good(answer, "status", &fault) && reply_status(answer->result, &ask->status, &fault);
    if (good) {
        struct chain_facts *facts = &job->chain->facts;
        if (ask->endpoint == RPC_ANY)
            ask->endpoint = answer->endpoint;
        facts->status = ask->status;
        facts->status_at = ask_stamp(ask, ask->status.latest_height);
    }
    ask_end(ask, topic, good ? NULL : &fault);
}

static void status_start(struct ask *ask)
{
    job_call(&ask->job, "status", NULL, ask->endpoint, status_done, CHAIN_STATUS);
}

static void properties_done(struct job *job, uint32_t topic, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct chain_facts *facts = &job->chain->facts;
    struct query_properties value;
    told->good = told->good && query_properties_read(told->value, told->size, &value, &told->fault);
    if (told->good) {
        facts->properties = value;
        facts->properties_at = ask_stamp(ask, told->height);
    }
    ask_over(ask, topic, told);
}

static void properties_start(struct ask *ask)
{
    struct query query;
    query_properties(&query);
    job_query(&ask->job, "network properties", &query, 0, ask->endpoint, properties_done,
              CHAIN_PROPERTIES);
}

static void fees_done(struct job *job, uint32_t topic, struct told *told)
{
    struct query_fees value;
    told->good = told->good && query_fees_read(told->value, told->size, &value, &told->fault);
    if (told->good) {
        query_fees_destroy(&job->chain->facts.fees);
        job->chain->facts.fees = value;
    }
    ask_over((struct ask *)job, topic, told);
}

static void fees_start(struct ask *ask)
{
    struct query query;
    query_fees(&query);
    job_query(&ask->job, "execution fees", &query, 0, ask->endpoint, fees_done, CHAIN_FEES);
}

/* --- the plan: the next one, and the current one of chains that tell it --- */

static void plan_done(struct job *job, uint32_t next, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct chain *chain = job->chain;
    int64_t height = told->height;
    if (told->good) {
        told->good = query_plan_read(chain->driver->query, told->value, told->size,
                                     &ask->plans[next], &told->fault);
        ask->height = ask->height && ask->height < height ? ask->height : height;
    } else if (chain->driver->modules_vary && told->unknown) {
        ask->plans[next] = (struct query_plan){.present = false};
        told->good = true;
    }
    ask->plans_left--;
    if ((told->good && ask->plans_left > 0) || !(ask->left & CHAIN_PLAN))
        return; /* the other call is still to come, or has failed */
    if (told->good) {
        chain->facts.current = ask->plans[0];
        chain->facts.next = ask->plans[1];
        chain->facts.plan_at = ask_stamp(ask, ask->height);
    }
    ask_over(ask, CHAIN_PLAN, told);
}

static void plan_start(struct ask *ask)
{
    struct query query;
    ask->plans_left = 0;
    for (uint32_t next = 0; next < 2; next++) {
        if (!query_plan(ask->job.chain->driver->query, next == 1, &query))
            continue;
        ask->plans_left++;
        job_query(&ask->job, "upgrade plan", &query, 0, ask->endpoint, plan_done, next);
    }
}

/* --- the account: itself and its balance --- */

static bool account_take(struct ask *ask, struct told *told)
{
    struct query_account *account = &ask->account_value;
    if (!told->good)
        return told->missing;
    if (!query_account_read(ask->job.chain->driver->query, told->value, told->size, account,
                            &told->fault))
        return false;
    ask->height = told->height;
    return !account->exists || memcmp(account->address, ask->account, ACCOUNT_ADDRESS_SIZE) == 0 ||
           fault_set(&told->fault, "account: the node answered with a different account");
}

static void account_done(struct job *job, uint32_t balance, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct chain_facts *facts = &job->chain->facts;
    if (balance)
        told->good = told->good && query_balance_read(told->value, told->size, job->chain->denom,
                                                      &ask->balance, &told->fault);
    else
        told->good = account_take(ask, told);
    ask->account_left--;
    if ((told->good && ask->account_left > 0) || !(ask->left & CHAIN_ACCOUNT))
        return;
    if (told->good) {
        memcpy(facts->account_address, ask->account, sizeof facts->account_address);
        facts->account = ask->account_value;
        facts->balance = ask->balance;
    }
    ask_over(ask, CHAIN_ACCOUNT, told);
}

static void account_start(struct ask *ask)
{
    struct chain *chain = ask->job.chain;
    struct query query;
    char address[BECH32_TEXT_MAX];
    chain_address(chain, ask->account, "", address);
    ask->account_left = chain->driver->denom ? 2 : 1;
    query_account(chain->driver->query, address, &query);
    job_query(&ask->job, "account", &query, 0, ask->endpoint, account_done, 0);
    if (chain->driver->denom) {
        query_balance(address, chain->denom, &query);
        job_query(&ask->job, "balance", &query, 0, ask->endpoint, account_done, 1);
    }
}

/* --- the ask as a whole --- */

/* What a topic rests on stands before it. */
static const struct {
    uint32_t topic, rests_on;
    void (*start)(struct ask *ask);
} readers[] = {
    {CHAIN_STATUS, 0, status_start},
    {CHAIN_RECORDS, 0, ask_records_start},
    {CHAIN_SET, CHAIN_STATUS, ask_set_start},
    {CHAIN_PROPERTIES, 0, properties_start},
    {CHAIN_FEES, 0, fees_start},
    {CHAIN_PLAN, 0, plan_start},
    {CHAIN_VOTES, CHAIN_PLAN, ask_votes_start},
    {CHAIN_PROPOSALS, CHAIN_STATUS, ask_proposals_start},
    {CHAIN_ACCOUNT, 0, account_start},
    {CHAIN_SELF, CHAIN_SET | CHAIN_ACCOUNT | CHAIN_FEES | CHAIN_PROPERTIES, ask_self_start},
};
#define READER_COUNT (sizeof readers / sizeof readers[0])

static void ask_begin(struct job *job);

static void ask_finish(struct ask *ask)
{
    chain_asked *done = ask->done;
    void *owner = ask->owner;
    struct fault fault = ask->fault;
    bool failed = ask->failed != 0;
    job_end(&ask->job);
    done(owner, failed ? &fault : NULL);
}

/* Once more with another endpoint, as long as there are others that are well. */
static bool ask_again(struct ask *ask)
{
    struct chain *chain = ask->job.chain;
    if (!ask->failed || ask->restarts + 1 >= rpc_endpoint_count(chain->rpc))
        return false;
    compare_doubt(chain, ask->endpoint, ask->fault.text);
    ask->restarts++;
    job_calls_cancel(&ask->job);
    job_timer_cancel(&ask->job);
    reading_destroy(&ask->job);
    compare_first(&ask->job, ask_begin);
    return true;
}

/* Begins what rests on nothing that is still being read, and gives up what rests on a failure. */
static void topics_start(struct ask *ask)
{
    for (size_t i = 0; i < READER_COUNT; i++) {
        uint32_t topic = readers[i].topic;
        if (!(ask->left & ~ask->begun & topic))
            continue;
        if (ask->failed & readers[i].rests_on) {
            ask->left &= ~topic;
            ask->failed |= topic;
        } else if (!(ask->left & readers[i].rests_on)) {
            ask->begun |= topic;
            readers[i].start(ask);
        }
    }
}

void ask_end(struct ask *ask, uint32_t topic, const struct fault *fault)
{
    if (!(ask->left & topic))
        return;
    ask->left &= ~topic;
    if (fault) {
        if (!ask->failed)
            ask->fault = *fault;
        ask->failed |= topic;
    }
    topics_start(ask);
    if (ask->left == 0 && !ask_again(ask))
        ask_finish(ask);
}

static void ask_nothing_left(struct job *job)
{
    ask_finish((struct ask *)job);
}

static void ask_begin(struct job *job)
{
    struct ask *ask = (struct ask *)job;
    struct chain *chain = job->chain;
    uint32_t lacking = ask->wanted & ~chain->driver->topics;
    ask->begun = ask->failed = 0;
    ask->height = 0;
    if (!compare_best(chain, &ask->endpoint, &ask->fault)) {
        ask->failed = ask->wanted;
        ask_finish(ask);
        return;
    }
    if (lacking & CHAIN_PROPERTIES) /* what the chain does not have is known at once */
        chain->facts.properties_at = ask_stamp(ask, 0);
    ask->left = ask->wanted & ~lacking;
    topics_start(ask);
    if (ask->left == 0)
        job_timer(job, 0, ask_nothing_left);
}

/* With everything that a topic rests on. */
static uint32_t topics_complete(uint32_t topics)
{
    for (size_t i = READER_COUNT; i-- > 0;)
        if (topics & readers[i].topic)
            topics |= readers[i].rests_on;
    return topics & CHAIN_FEES ? topics | CHAIN_PROPERTIES : topics;
}

uint64_t chain_ask(struct chain *chain, uint32_t topics, const uint8_t *account, chain_asked *done,
                   void *owner)
{
    assert((topics & ~(uint32_t)CHAIN_EVERYTHING) == 0 && (account || !(topics & NEEDS_ACCOUNT)));
    struct ask *ask = job_create(chain, sizeof *ask, reading_destroy);
    ask->wanted = topics_complete(topics);
    if (chain->driver->watches_only && (topics & (CHAIN_RECORDS | CHAIN_SELF)))
        ask->wanted |= CHAIN_STATUS | CHAIN_SET;
    ask->done = done;
    ask->owner = owner;
    if (account)
        memcpy(ask->account, account, sizeof ask->account);
    compare_first(&ask->job, ask_begin); /* in no case at once: callers do not expect that */
    return ask->job.ticket;
}
