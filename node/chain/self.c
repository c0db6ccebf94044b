#include <stdlib.h>
#include <string.h>

#include "node/chain/internal.h"

#define RECORD_RETRIES_MAX 4

const struct query_record *chain_record_of(const struct chain_facts *facts,
                                           const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    for (uint32_t i = 0; i < facts->record_count; i++)
        if (memcmp(facts->records[i].account, account, ACCOUNT_ADDRESS_SIZE) == 0)
            return &facts->records[i];
    return NULL;
}

const struct query_record *chain_record_at(const struct chain_facts *facts,
                                           const uint8_t consensus[ADDRESS_SIZE])
{
    return address_find(consensus, facts->records, facts->record_count, sizeof *facts->records);
}

const struct member *chain_member_at(const struct chain_facts *facts,
                                     const uint8_t consensus[ADDRESS_SIZE])
{
    return address_find(consensus, facts->set, facts->set_count, sizeof *facts->set);
}

/* What the chain has of us; `record` NULL: nothing, so that the consensus address is at most the account's. */
static void self_put(struct ask *ask, const struct query_record *record)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    const uint8_t *consensus = record ? record->consensus : ask->account;
    const struct member *member = chain_member_at(facts, consensus);
    memcpy(facts->self_address, ask->account, sizeof facts->self_address);
    facts->self_registered = record != NULL;
    facts->record = record ? *record : (struct query_record){.status = COORD_UNKNOWN};
    facts->signing = ask->signing;
    facts->self_in_set = member != NULL;
    facts->self_power = member ? member->power : 0;
    facts->self_is_node = memcmp(ask->status.address, consensus, ADDRESS_SIZE) == 0;
    facts->self = (struct coord_self){
        .known = true,
        .status = facts->record.status,
        .by_trustees = facts->record.by_trustees,
        .funded = facts->balance >= facts->turn_fees,
        .inactive_until = {facts->signing.inactive_until_ms},
    };
}

void ask_self_finish(struct ask *ask)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    struct fault fault;
    uint64_t fees;
    if (!chain_turn_fees(ask->job.chain->driver, &facts->properties, &facts->fees, &fees, &fault)) {
        ask_end(ask, CHAIN_SELF, &fault);
        return;
    }
    facts->turn_fees = fees;
    self_put(ask, ask->registered ? &ask->record : NULL);
    facts->self_at = ask_stamp(ask, ask->height);
    ask_end(ask, CHAIN_SELF, NULL);
}

static struct query_record record_of(const struct chain_facts *facts, const struct member *member)
{
    struct query_record record = {.status = COORD_ACTIVE};
    snprintf(record.moniker, sizeof record.moniker, "%s", chain_name_at(facts, member->address));
    memcpy(record.account, member->address, ADDRESS_SIZE);
    memcpy(record.consensus, member->address, ADDRESS_SIZE);
    return record;
}

bool ask_set_alone(struct ask *ask)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    struct query_record *records = realloc(facts->records, facts->set_count * sizeof *records);
    if (!records)
        return false;
    for (uint32_t i = 0; i < facts->set_count; i++)
        records[i] = record_of(facts, &facts->set[i]);
    facts->records = records;
    facts->record_count = facts->set_count;
    facts->records_at = facts->self_at = facts->set_at;
    self_put(ask, chain_record_at(facts, ask->account));
    if (!facts->self_in_set && facts->patience.who.jailed)
        facts->record.status = facts->self.status = COORD_JAILED;
    return true;
}

static bool signing_take(struct ask *ask, struct told *told)
{
    if (!query_signing_read(told->value, told->size, &ask->signing, &told->fault))
        return false;
    return memcmp(ask->signing.consensus, ask->record.consensus, ADDRESS_SIZE) == 0 ||
           fault_set(&told->fault,
                     "signing info: the node answered with that of a different validator");
}

static bool disabled_take(struct ask *ask, struct told *told)
{
    uint8_t key[QUERY_KEY_MAX];
    size_t key_size;
    return query_disabled_read(told->value, told->size, &ask->record, 1, key, &key_size,
                               &told->fault);
}

/* Returns whether the record and the list of disabled validators have to be read again, at one
 * height. DCL marks a disabled validator as jailed, and only that list tells the two apart. So a
 * validator that is enabled between the two answers looks jailed. */
static bool is_jail_in_doubt(const struct ask *ask, const struct told *told)
{
    bool has_answer = told->good || told->missing;
    if (ask->record.status != COORD_JAILED)
        return false;
    if (ask->record_retries == 0)
        return has_answer;
    return !has_answer && told->code != 0 && ask->record_retries < RECORD_RETRIES_MAX;
}

/* The uptime counters, or whether and by whom it is disabled. Neither need be there. */
static void detail_done(struct job *job, uint32_t counted, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    if (told->good)
        told->good = counted ? signing_take(ask, told) : disabled_take(ask, told);
    if (!counted && is_jail_in_doubt(ask, told)) {
        ask->record_retries++;
        ask_self_start(ask);
    } else if (told->good || told->missing) {
        ask_passed_start(ask);
    } else {
        ask_over(ask, CHAIN_SELF, told);
    }
}

static void detail_ask(struct ask *ask)
{
    struct chain *chain = ask->job.chain;
    struct query query;
    char address[BECH32_TEXT_MAX];
    bool counted = chain->driver->uptime_is_counted;
    bool is_pinned = ask->record_retries > 0 && ask->record.status == COORD_JAILED;
    if (counted) {
        chain_address(chain, ask->record.consensus, "valcons", address);
        query_signing(address, &query);
    } else {
        chain_address(chain, ask->account, "valoper", address);
        query_disabled_one(address, &query);
    }
    job_query(&ask->job, counted ? "signing info" : "disabled validator", &query,
              is_pinned ? ask->height : 0, ask->endpoint, detail_done, counted);
}

/* Ours among what came: a node that does not know the filter answers with all it has. */
static bool record_take(struct ask *ask, struct told *told)
{
    struct query_page page;
    ask->height = told->height;
    if (!told->good)
        return told->missing;
    if (!query_records_read(ask->job.chain->driver->query, told->value, told->size, &page,
                            &told->fault))
        return false;
    for (uint32_t i = 0; i < page.count && !ask->registered; i++) {
        ask->record = page.records[i];
        ask->registered = memcmp(ask->record.account, ask->account, ACCOUNT_ADDRESS_SIZE) == 0;
    }
    bool good =
        ask->registered || page.count == 0 ||
        fault_set(&told->fault, "this validator's record: the node answered with others' records");
    query_page_destroy(&page);
    return good;
}

static void record_done(struct job *job, uint32_t topic, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    told->good = record_take(ask, told);
    if (!told->good)
        ask_over(ask, topic, told);
    else if (ask->registered)
        detail_ask(ask);
    else
        ask_self_finish(ask);
}

void ask_self_start(struct ask *ask)
{
    struct chain *chain = ask->job.chain;
    if (chain->driver->watches_only) {
        ask_patience_start(ask);
        return;
    }
    struct query query;
    char address[BECH32_TEXT_MAX];
    ask->registered = false;
    ask->record = (struct query_record){0};
    ask->signing = (struct query_signing){0};
    chain_address(chain, ask->account, chain->driver->records_by_operator ? "valoper" : "",
                  address);
    query_record(chain->driver->query, address, &query);
    job_query(&ask->job, "own record", &query, 0, ask->endpoint, record_done, CHAIN_SELF);
}
