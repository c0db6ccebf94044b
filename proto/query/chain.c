/* Builds the queries that all chains have, and reads their replies. The parts that differ are in
 * kira.c, dcl.c and cosmos.c. */
#include <stdio.h>
#include <stdlib.h>

#include "proto/query/internal.h"

#define BALLOTS_NEWEST 100 /* only this many of the newest proposals are read */

/* --- validators --- */

void query_records(const struct query_chain *chain, const uint8_t *key, size_t key_size,
                   struct query *query)
{
    chain->records_ask(key, key_size, query);
}

void query_record(const struct query_chain *chain, const char *address, struct query *query)
{
    chain->record_ask(address, query);
}

/* Prefixes the fault with the list entry that it is about: "validators[3]: status: ...". Returns
 * false. */
bool query_entry_fault(const char *list, size_t index, struct fault *fault)
{
    char where[48];
    snprintf(where, sizeof where, "%s[%zu]", list, index);
    return fault_within(fault, where);
}

/* Refuses a reply with more entries than a page can have. */
bool query_count_check(size_t count, const char *what, struct fault *fault)
{
    return count <= QUERY_PAGE_MAX ||
           fault_set(fault, "%s: at most %d entries were asked for, here are %zu", what,
                     QUERY_PAGE_MAX, count);
}

/* Allocates `count` records for a page of validators, and copies the reply's pagination. */
bool query_page_start(struct query_page *page, size_t count, const Cosmos__PageResponse *from,
                      struct fault *fault)
{
    if (!query_count_check(count, "validators", fault))
        return false;
    page->records = calloc(count ? count : 1, sizeof *page->records);
    if (!page->records)
        return fault_set(fault, "validators: out of memory");
    page->count = (uint32_t)count;
    page->total = from ? from->total : 0;
    return query_next_key(from, page->next_key, &page->next_key_size, "validators", fault);
}

bool query_records_read(const struct query_chain *chain, const uint8_t *bytes, size_t size,
                        struct query_page *page, struct fault *fault)
{
    *page = (struct query_page){0};
    struct arena arena;
    void *reply = query_unpack(&arena, chain->records_type, bytes, size, "validators", fault);
    bool good = reply && chain->records_take(&arena, reply, page, fault);
    arena_end(&arena);
    if (!good)
        query_page_destroy(page);
    return good;
}

void query_page_destroy(struct query_page *page)
{
    free(page->records);
    *page = (struct query_page){0};
}

/* --- plans --- */

bool query_plan(const struct query_chain *chain, bool next, struct query *query)
{
    query->size = 0;
    query->path = next ? chain->plan_path : chain->current_plan_path;
    return query->path != NULL;
}

/* Validates a decoded upgrade plan. Clamps a time that would overflow in milliseconds. */
bool query_plan_check(struct query_plan *plan, struct fault *fault)
{
    if (plan->upgrade_time_s > INT64_MAX / 1000)
        plan->upgrade_time_s = INT64_MAX / 1000;
    if (plan->present && !plan->name[0])
        return fault_set(fault, "plan.name: it is empty");
    return query_not_negative(plan->height, "plan.height", fault) &&
           query_not_negative(plan->upgrade_time_s, "plan.upgrade_time", fault) &&
           query_not_negative(plan->max_enrolment_s, "plan.max_enrolment_duration", fault);
}

bool query_plan_read(const struct query_chain *chain, const uint8_t *bytes, size_t size,
                     struct query_plan *out, struct fault *fault)
{
    *out = (struct query_plan){0};
    struct arena arena;
    void *reply = query_unpack(&arena, chain->plan_type, bytes, size, "plan", fault);
    if (reply)
        chain->plan_take(reply, out);
    arena_end(&arena);
    return reply && query_plan_check(out, fault);
}

void query_ballots(const struct query_chain *chain, struct query *query)
{
    Cosmos__PageRequest page = COSMOS__PAGE_REQUEST__INIT;
    page.limit = BALLOTS_NEWEST;
    page.reverse = true;
    chain->ballots_ask(&page, query);
}

/* Returns the next free entry of a list of `max` ballots, which is allocated on first use.
 * Returns NULL if it is full or without memory. */
static struct query_ballot *append_ballot(struct query_ballot **list, uint32_t *count, uint32_t max)
{
    if (!*list)
        *list = calloc(max, sizeof **list);
    return *list && *count < max ? &(*list)[(*count)++] : NULL;
}

struct query_ballot *query_ballot_add(struct query_ballots *ballots)
{
    return append_ballot(&ballots->ballots, &ballots->count, QUERY_BALLOTS_MAX);
}

struct query_ballot *query_cancel_add(struct query_ballots *ballots)
{
    return append_ballot(&ballots->cancels, &ballots->cancel_count, QUERY_CANCELS_MAX);
}

bool query_ballots_read(const struct query_chain *chain, const uint8_t *bytes, size_t size,
                        struct query_ballots *out, struct fault *fault)
{
    *out = (struct query_ballots){0};
    struct arena arena;
    void *reply = query_unpack(&arena, chain->ballots_type, bytes, size, "proposals", fault);
    bool good = reply && chain->ballots_take(&arena, reply, out, fault);
    arena_end(&arena);
    if (!good)
        query_ballots_destroy(out);
    return good;
}

void query_ballots_destroy(struct query_ballots *ballots)
{
    for (uint32_t i = 0; i < ballots->count; i++)
        query_votes_destroy(&ballots->ballots[i].votes);
    free(ballots->ballots);
    free(ballots->cancels); /* their votes are never queried */
    *ballots = (struct query_ballots){0};
}

/* --- accounts --- */

void query_account(const struct query_chain *chain, const char *address, struct query *query)
{
    query_by_text(query, chain->account_path, address);
}

bool query_account_read(const struct query_chain *chain, const uint8_t *bytes, size_t size,
                        struct query_account *out, struct fault *fault)
{
    *out = (struct query_account){0};
    struct arena arena;
    void *reply = query_unpack(&arena, chain->account_type, bytes, size, "account", fault);
    bool good = reply && chain->account_take(&arena, reply, out, fault);
    arena_end(&arena);
    return good;
}
