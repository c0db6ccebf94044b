#include <stdlib.h>
#include <string.h>

#include "node/chain/internal.h"

#define TRIES_MAX 5 /* times that a list which changes while it is read is begun anew */

static void page_ask(struct ask *ask);
static void disabled_ask(struct ask *ask);

static void reading_reset(struct ask_records *r)
{
    free(r->records);
    *r = (struct ask_records){.tries = r->tries, .unpinned = r->unpinned};
}

void ask_records_start(struct ask *ask)
{
    reading_reset(&ask->records);
    page_ask(ask);
}

/* The list has changed between two pages, or its height is gone. */
static void records_again(struct ask *ask, const char *why)
{
    struct fault fault;
    if (++ask->records.tries < TRIES_MAX) {
        ask_records_start(ask);
        return;
    }
    fault_set(&fault,
              "validators: %s, %d times in a row; ask again, or ask a node that is less busy", why,
              TRIES_MAX);
    ask_end(ask, CHAIN_RECORDS, &fault);
}

static bool records_append(struct ask_records *r, const struct query_page *page,
                           struct fault *fault)
{
    if (page->count > REPLY_MEMBERS_MAX - r->count)
        return fault_set(fault, "validators: more than %d of them", REPLY_MEMBERS_MAX);
    if (r->count + page->count > r->room) {
        uint32_t room = (r->count + page->count) * 2;
        struct query_record *grown = realloc(r->records, room * sizeof *grown);
        if (!grown)
            return fault_set(fault, "validators: out of memory");
        r->records = grown;
        r->room = room;
    }
    if (page->count)
        memcpy(r->records + r->count, page->records, page->count * sizeof *page->records);
    r->count += page->count;
    return true;
}

static void records_hand_over(struct ask *ask)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    struct ask_records *r = &ask->records;
    struct query_record *fitting = realloc(r->records, (r->count + 1) * sizeof *fitting);
    free(facts->records);
    facts->records = fitting ? fitting : r->records;
    facts->record_count = r->count;
    facts->records_at = ask_stamp(ask, r->lowest);
    r->records = NULL;
    ask_end(ask, CHAIN_RECORDS, NULL);
}

static void records_complete(struct ask *ask)
{
    struct ask_records *r = &ask->records;
    if (r->total && r->total != r->count) {
        records_again(ask, "the pages do not add up to the total that the node reported");
    } else if (!addresses_sort(r->records, r->count, sizeof *r->records)) {
        records_again(ask, "one of them appears on two pages");
    } else if (!ask->job.chain->driver->uptime_is_counted) {
        r->key_size = 0;
        disabled_ask(ask);
    } else {
        records_hand_over(ask);
    }
}

/* True when the caller has to go on with the reply. Nodes that prune soon forget the height of the first page. */
static bool page_good(struct ask *ask, const struct told *told)
{
    if (told->good)
        return true;
    if (ask->records.height > 0 && (told->outcome == RPC_REFUSED || told->code != 0)) {
        ask->records.unpinned = true;
        records_again(ask, "the node does not keep their height long enough");
    } else {
        ask_over(ask, CHAIN_RECORDS, told);
    }
    return false;
}

static void page_height(struct ask_records *r, int64_t height)
{
    r->is_mixed |= r->lowest && r->lowest != height;
    r->lowest = r->lowest && r->lowest < height ? r->lowest : height;
    if (r->height == 0 && !r->unpinned)
        r->height = height;
}

/* Whether another page is to follow: its key has changed, else the node turns in a circle. */
static bool key_take(struct ask_records *r, const uint8_t *key, size_t size, struct fault *fault)
{
    if (size && size == r->key_size && memcmp(key, r->key, size) == 0)
        return fault_set(fault, "validators: two pages have the same next_key");
    if (size)
        memcpy(r->key, key, size);
    r->key_size = size;
    return true;
}

static void page_done(struct job *job, uint32_t first, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct ask_records *r = &ask->records;
    struct query_page page;
    if (!page_good(ask, told))
        return;
    page_height(r, told->height);
    told->good =
        query_records_read(job->chain->driver->query, told->value, told->size, &page, &told->fault);
    if (!told->good) {
        ask_over(ask, CHAIN_RECORDS, told);
        return;
    }
    bool changed = !first && page.total && r->total && page.total != r->total;
    r->total = page.total ? page.total : r->total;
    told->good = records_append(r, &page, &told->fault) &&
                 (page.count > 0 || page.next_key_size == 0 ||
                  fault_set(&told->fault, "validators: an empty page points to another one")) &&
                 key_take(r, page.next_key, page.next_key_size, &told->fault);
    query_page_destroy(&page);
    if (!told->good)
        ask_over(ask, CHAIN_RECORDS, told);
    else if (changed)
        records_again(ask, "their number changed while they were read");
    else if (r->key_size)
        page_ask(ask);
    else
        records_complete(ask);
}

static void page_ask(struct ask *ask)
{
    struct ask_records *r = &ask->records;
    struct query query;
    query_records(ask->job.chain->driver->query, r->key, r->key_size, &query);
    job_query(&ask->job, "validators", &query, r->height, ask->endpoint, page_done,
              r->key_size == 0);
}

/* --- DCL: who of them is disabled, and by whom --- */

/* Returns whether a validator might look jailed only because it was enabled between two answers. */
static bool is_jail_in_doubt(const struct ask_records *r)
{
    for (uint32_t i = 0; r->is_mixed && i < r->count; i++)
        if (r->records[i].status == COORD_JAILED)
            return true;
    return false;
}

static void disabled_done(struct job *job, uint32_t topic, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct ask_records *r = &ask->records;
    uint8_t key[QUERY_KEY_MAX];
    size_t key_size;
    if (!page_good(ask, told))
        return;
    page_height(r, told->height);
    told->good = query_disabled_read(told->value, told->size, r->records, r->count, key, &key_size,
                                     &told->fault) &&
                 key_take(r, key, key_size, &told->fault);
    if (!told->good)
        ask_over(ask, topic, told);
    else if (r->key_size)
        disabled_ask(ask);
    else if (is_jail_in_doubt(r))
        records_again(ask, "a block came while they were read");
    else
        records_hand_over(ask);
}

static void disabled_ask(struct ask *ask)
{
    struct ask_records *r = &ask->records;
    struct query query;
    query_disabled(r->key, r->key_size, &query);
    job_query(&ask->job, "disabled validators", &query, r->height, ask->endpoint, disabled_done,
              CHAIN_RECORDS);
}
