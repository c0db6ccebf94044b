/* Fetches the validators' monikers from x/staking, page by page, on chains that otherwise report
 * only the validator set. Nothing depends on the names, so the known ones stay if a node does not
 * answer. */
#include <stdlib.h>
#include <string.h>

#include "node/chain/internal.h"

#define REFRESH_MS 600000 /* people seldom rename their validators, and new ones can wait as long */
#define RETRY_MS 10000    /* after a node has failed to tell them, as it can during a halt */
#define PAGES_MAX 100

static void request_names_page(struct ask *ask, const struct query_operators *last,
                               uint32_t number);

/* Returns the moniker of the validator with this consensus address, or "" if it is not known. */
const char *chain_name_at(const struct chain_facts *facts, const uint8_t consensus[ADDRESS_SIZE])
{
    const struct chain_name *name =
        address_find(consensus, facts->names, facts->name_count, sizeof *name);
    return name ? name->moniker : "";
}

/* Collects a moniker if its validator is in the set, which bounds the number of names. */
static void on_validator_name(void *owner, const uint8_t consensus[ADDRESS_SIZE],
                              const char *moniker)
{
    struct ask *ask = owner;
    const struct chain_facts *facts = &ask->job.chain->facts;
    if (!chain_member_at(facts, consensus) || ask->name_count == facts->set_count)
        return;
    struct chain_name *name = &ask->names[ask->name_count++];
    memcpy(name->consensus, consensus, ADDRESS_SIZE);
    snprintf(name->moniker, sizeof name->moniker, "%s", moniker);
}

/* Ends the query for names. If the list is `complete`, it replaces the known one. */
static void finish_name_query(struct ask *ask, bool complete)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    if (complete) {
        (void)addresses_sort(ask->names, ask->name_count, sizeof *ask->names);
        free(facts->names);
        facts->names = ask->names;
        facts->name_count = ask->name_count;
        ask->names = NULL;
    }
    ask_set_named(ask);
}

/* Collects the names of page `number`, then requests the next page or finishes. */
static void on_names_page(struct job *job, uint32_t number, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct query_operators page;
    bool ok = told->good && query_operators_read(told->value, told->size, NULL, on_validator_name,
                                                 ask, &page, &told->fault);
    if (!ok && !told->unknown)
        job->chain->facts.names_ms -= REFRESH_MS - RETRY_MS;
    if (ok && page.next_key_size > 0 && number < PAGES_MAX)
        request_names_page(ask, &page, number + 1);
    else
        finish_name_query(ask, ok);
}

/* Requests the page of x/staking's validators that follows `last`. */
static void request_names_page(struct ask *ask, const struct query_operators *last, uint32_t number)
{
    struct query query;
    query_operators(last->next_key, last->next_key_size, &query);
    job_query(&ask->job, "names", &query, 0, ask->endpoint, on_names_page, number);
}

/* Starts fetching the monikers; ask_set_named() is called at the end. Returns false, and starts
 * nothing, if they were fetched within REFRESH_MS or memory runs out. */
bool ask_names_start(struct ask *ask)
{
    static const struct query_operators first;
    struct chain_facts *facts = &ask->job.chain->facts;
    int64_t now_ms = zclock_mono();
    if (facts->names_ms != 0 && now_ms - facts->names_ms < REFRESH_MS)
        return false;
    free(ask->names);
    ask->names = calloc(facts->set_count, sizeof *ask->names);
    ask->name_count = 0;
    if (!ask->names)
        return false;
    facts->names_ms = now_ms;
    request_names_page(ask, &first, 1);
    return true;
}
