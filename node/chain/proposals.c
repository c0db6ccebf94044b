/* Reads the topic CHAIN_PROPOSALS (proposals.h). */
#include "node/chain/proposals.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/chain/internal.h"
#include "proto/base/compare.h"

#define PAGE_LIMIT 20
#define PAGE_LIMIT_MIN 2 /* it takes two proposals to see their order */
#define PAGES_MAX 500
#define FINISHED_MAX 100
#define OPEN_MAX_S (INT64_C(60) * 86400) /* longer than a deposit and a voting period together */
#define CODE_UNKNOWN_PATH 6
#define STRETCHES 3 /* of blocks, whose median pace counts: one can hold an outage */
#define STRETCH_BLOCKS 1000
#define REFRESH_MIN_MS 30000
#define REFRESH_SPARING_MS 120000
#define REFRESH_MAX_MS 600000
#define REFRESH_FACTOR 30 /* the pause, in times that an answer took */

struct ask_proposals {
    struct chain_proposals found;
    struct query_proposals_page page;
    uint32_t pages;
    int64_t stretch_blocks;
    int64_t later_ms; /* the time of the block at the end of the next stretch */
    int64_t paces_us[STRETCHES];
    uint32_t pace_count;
};

void proposals_destroy(struct chain_proposals **proposals)
{
    if (*proposals)
        free((*proposals)->list);
    free(*proposals);
    *proposals = NULL;
}

void ask_proposals_destroy(struct ask *ask)
{
    if (ask->proposals)
        free(ask->proposals->found.list);
    free(ask->proposals);
    ask->proposals = NULL;
}

/* Ends the topic. What was found becomes the chain's fact. */
static void finish_topic(struct ask *ask)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    proposals_destroy(&facts->proposals);
    facts->proposals = malloc(sizeof *facts->proposals);
    assert(facts->proposals);
    *facts->proposals = ask->proposals->found;
    ask->proposals->found.list = NULL;
    ask_proposals_destroy(ask);
    ask_end(ask, CHAIN_PROPOSALS, NULL);
}

/* --- how long a block takes --- */

static void finish_with_pace(struct ask *ask)
{
    struct ask_proposals *reading = ask->proposals;
    qsort(reading->paces_us, reading->pace_count, sizeof *reading->paces_us, compare_int64);
    if (reading->pace_count > 0)
        reading->found.block_us = reading->paces_us[(reading->pace_count - 1) / 2];
    finish_topic(ask);
}

static void request_older_header(struct ask *ask);

/* Notes the pace of the stretch that begins at this header. One that the node has pruned in the
 * meantime ends the measurement. */
static void on_header_answered(struct job *job, uint32_t tag, const struct rpc_answer *answer)
{
    struct ask *ask = (struct ask *)job;
    struct ask_proposals *reading = ask->proposals;
    struct reply_commit commit;
    struct fault fault;
    int64_t time_ms = 0;
    (void)tag;
    if (answer->outcome == RPC_OK && reply_commit(answer->result, &commit, &fault)) {
        time_ms = commit.header.time.seconds * 1000 + commit.header.time.nanos / 1000000;
        reply_commit_destroy(&commit);
    }
    bool is_earlier = time_ms > 0 && time_ms < reading->later_ms;
    if (is_earlier)
        reading->paces_us[reading->pace_count++] =
            (reading->later_ms - time_ms) * 1000 / reading->stretch_blocks;
    reading->later_ms = time_ms;
    if (is_earlier && reading->pace_count < STRETCHES)
        request_older_header(ask);
    else
        finish_with_pace(ask);
}

static void request_older_header(struct ask *ask)
{
    const struct ask_proposals *reading = ask->proposals;
    int64_t height = reading->found.height - (reading->pace_count + 1) * reading->stretch_blocks;
    job_call(&ask->job, "commit", params_height(height), ask->endpoint, on_header_answered, 0);
}

/* Measures the pace if there is a height to convert. The first block is left out, since it has the
 * time of the genesis. */
static void measure_pace(struct ask *ask)
{
    struct ask_proposals *reading = ask->proposals;
    int64_t first = ask->status.earliest_height > 0 ? ask->status.earliest_height : 1;
    int64_t blocks = (reading->found.height - first - 1) / STRETCHES;
    reading->stretch_blocks = blocks < STRETCH_BLOCKS ? blocks : STRETCH_BLOCKS;
    reading->later_ms = reading->found.time_ms;
    if (blocks > 0 && (reading->found.count > 0 || reading->found.signal.height > 0 ||
                       ask->job.chain->facts.next.present))
        request_older_header(ask);
    else
        finish_topic(ask);
}

/* --- the pages --- */

/* Inserts a proposal by its id, once. A full list loses its oldest. */
static void on_proposal_found(void *owner, const struct query_proposal *proposal)
{
    struct chain_proposals *found = owner;
    uint32_t at = 0;
    while (at < found->count && found->list[at].id < proposal->id)
        at++;
    if (at < found->count && found->list[at].id == proposal->id)
        return;
    found->list = realloc(found->list, (found->count + 1) * sizeof *found->list);
    assert(found->list);
    memmove(&found->list[at + 1], &found->list[at], (found->count++ - at) * sizeof *found->list);
    found->list[at] = *proposal;
    if (found->count > PROPOSALS_MAX) {
        memmove(found->list, &found->list[1], --found->count * sizeof *found->list);
        found->left_out++;
    }
}

/* Returns whether the node lacks the query. The SDK gives its own failures the same code. */
static bool is_path_unknown(const struct told *told)
{
    return !told->good &&
           (told->unknown || (told->code == CODE_UNKNOWN_PATH && !told->is_internal));
}

/* Returns whether no further page can have an open proposal (P4). */
static bool has_read_enough(const struct ask_proposals *reading)
{
    const struct query_proposals_page *page = &reading->page;
    bool is_long_over =
        page->finished_s > 0 && page->finished_s < reading->found.time_ms / 1000 - OPEN_MAX_S;
    return page->key_size == 0 ||
           (page->is_descending && (page->last <= reading->found.finished_to || is_long_over ||
                                    page->finished_count >= FINISHED_MAX));
}

static void finish_pages(struct ask *ask)
{
    const struct query_proposals_page *page = &ask->proposals->page;
    ask->proposals->found.newest = page->newest;
    ask->proposals->found.finished_to =
        page->oldest_open > 0 ? page->oldest_open - 1 : page->newest;
    measure_pace(ask);
}

/* Ends the reading early. What is known of the proposals that it has not reached stays (P2). */
static void abandon_pages(struct ask *ask, const char *trouble)
{
    const struct chain_proposals *before = ask->job.chain->facts.proposals;
    struct ask_proposals *reading = ask->proposals;
    snprintf(reading->found.trouble, FAULT_MAX, "%s", trouble);
    for (uint32_t i = 0; before && i < before->count; i++)
        if (!reading->page.is_descending || before->list[i].id < reading->page.last)
            on_proposal_found(&reading->found, &before->list[i]);
    if (reading->found.count == 0 && reading->found.signal.height == 0)
        reading->found.height = 0; /* an empty list would read as an all-clear */
    measure_pace(ask);
}

static void request_page(struct ask *ask);

/* Reads a page and asks for the next. Proposals that store contracts have megabytes each, so a page
 * that cannot be read is tried again with one at a time. */
static void on_page_answered(struct job *job, uint32_t tag, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct ask_proposals *reading = ask->proposals;
    struct query_proposals_page *page = &reading->page;
    bool is_unknown = is_path_unknown(told);
    bool is_read =
        told->good && query_proposals_read(told->value, told->size, page, on_proposal_found,
                                           &reading->found, &told->fault);
    (void)tag;
    if (is_unknown && page->gov == QUERY_GOV_V1) {
        page->gov = QUERY_GOV_V1BETA1;
        request_page(ask);
    } else if (is_unknown) {
        snprintf(reading->found.trouble, FAULT_MAX,
                 "the node has no x/gov, and other votes cannot be seen");
        measure_pace(ask);
    } else if (is_read && has_read_enough(reading)) {
        finish_pages(ask);
    } else if (is_read && ++reading->pages == PAGES_MAX) {
        abandon_pages(ask, "proposals: the list has too many pages");
    } else if (is_read) {
        page->limit = page->limit > 1 ? PAGE_LIMIT : 1;
        request_page(ask);
    } else if (page->limit > 1) {
        page->limit = 1;
        request_page(ask);
    } else {
        abandon_pages(ask, told->fault.text);
    }
}

static void request_page(struct ask *ask)
{
    struct query query;
    query_proposals(&ask->proposals->page, &query);
    job_query(&ask->job, "proposals", &query, 0, ask->endpoint, on_page_answered, 0);
}

static void on_signal_answered(struct job *job, uint32_t tag, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct chain_proposals *found = &ask->proposals->found;
    bool is_read =
        told->good && query_signal_read(told->value, told->size, &found->signal, &told->fault);
    (void)tag;
    if (!is_read && !is_path_unknown(told))
        snprintf(found->trouble, FAULT_MAX, "%s", told->fault.text);
    request_page(ask);
}

/* Continues from the last reading, with a first page that is just long enough if nothing is new. */
static void continue_reading(struct ask_proposals *reading, const struct chain_proposals *before)
{
    uint64_t open_count = before->newest - before->finished_to;
    reading->found.signal = before->signal;
    reading->found.newest = before->newest;
    reading->found.finished_to = before->finished_to;
    if (open_count < PAGE_LIMIT - PAGE_LIMIT_MIN)
        reading->page.limit = (uint32_t)open_count + PAGE_LIMIT_MIN;
}

void ask_proposals_start(struct ask *ask)
{
    const struct chain *chain = ask->job.chain;
    const struct query signal = {.path = chain->driver->signal_path};
    ask->proposals = malloc(sizeof *ask->proposals);
    assert(ask->proposals);
    *ask->proposals = (struct ask_proposals){.found = {.is_current = !ask->status.catching_up,
                                                       .height = ask->status.latest_height,
                                                       .time_ms = ask->status.latest_time_ms},
                                             .page = {.gov = QUERY_GOV_V1, .limit = PAGE_LIMIT}};
    if (chain->facts.proposals)
        continue_reading(ask->proposals, chain->facts.proposals);
    job_query(&ask->job, "signalled upgrade", &signal, 0, ask->endpoint, on_signal_answered, 0);
}

/* --- reading them again --- */

static void on_refreshed(void *owner, const struct fault *fault)
{
    struct chain *chain = owner;
    int64_t now_ms = zclock_mono();
    int64_t pause_ms = fault ? 0 : REFRESH_FACTOR * (now_ms - chain->proposals_asked_ms);
    if (pause_ms < REFRESH_MIN_MS)
        pause_ms = REFRESH_MIN_MS;
    chain->proposals_due_ms = now_ms + (pause_ms < REFRESH_MAX_MS ? pause_ms : REFRESH_MAX_MS);
}

void proposals_refresh(struct chain *chain, bool spares_provider)
{
    if (!(chain->driver->topics & CHAIN_PROPOSALS) || zclock_mono() < chain->proposals_due_ms)
        return;
    if (spares_provider && chain->proposals_asked_ms != 0 &&
        zclock_mono() - chain->proposals_asked_ms < REFRESH_SPARING_MS)
        return;
    chain->proposals_asked_ms = zclock_mono();
    chain->proposals_due_ms = INT64_MAX;
    (void)chain_ask(chain, CHAIN_PROPOSALS, NULL, on_refreshed, chain);
}
