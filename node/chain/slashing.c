/* Queries this validator's slashing state on a plain Cosmos SDK chain: how many missed blocks the
 * chain tolerates ("patience"), how many it has counted, and whether it has jailed the validator.
 *
 *     Params --> Validators, page by page, until this one is found --> SigningInfos: the network's prefix --> SigningInfo
 *     later:  Params --> SigningInfo --> Validators, if it is out of the set
 *
 * If a node does not know a query, the chain lacks that module. Any other failure leaves the
 * previous facts. */

#include "node/chain/internal.h"

/* The queries, in order. The last two values end the sequence. */
enum slashing_query { LIMIT, PREFIX, COUNTER, OPERATORS, PROGRAM, ALL_KNOWN, FAILED };

static void send_slashing_query(struct ask *ask, enum slashing_query slashing_query);

/* Ends the slashing queries, stores their result if it is `known`, and completes the request for
 * this validator's state. The validators' records are rebuilt from the validator set in either
 * case; if memory runs out, they stay as they were. */
static void finish_slashing_query(struct ask *ask, bool known)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    if (known) {
        facts->patience = ask->patience;
        facts->patience.known = true;
    }
    (void)!ask_set_alone(ask);
    ask_end(ask, CHAIN_SELF, NULL);
}

/* --- reading the answers, which are absent if the chain lacks the module --- */

/* Resets the search for this validator in x/staking's list, and returns that as the next query. */
static enum slashing_query restart_validator_search(struct ask *ask)
{
    ask->patience.who = (struct query_operators){0};
    return OPERATORS;
}

/* Reads the slashing parameters and returns the next query. Without the module it skips to the list
 * of validators. */
static enum slashing_query read_slashing_params(struct ask *ask, struct told *told)
{
    ask->patience.limit = (struct query_slashing){0};
    if (!told->good)
        return restart_validator_search(ask);
    if (!query_slashing_read(told->value, told->size, &ask->patience.limit, &told->fault))
        return FAILED;
    return ask->patience.prefix[0] ? COUNTER : restart_validator_search(ask);
}

/* Takes the bech32 prefix of consensus addresses from any signing info, or else derives it from the
 * operator's address or the account prefix. Returns the next query. */
static enum slashing_query read_address_prefix(struct ask *ask, struct told *told)
{
    struct chain_patience *patience = &ask->patience;
    if (told->good && query_missed_prefix(told->value, told->size, patience->prefix, &told->fault))
        return COUNTER;
    const char *end = strstr(patience->who.address, "valoper1");
    if (end)
        snprintf(patience->prefix, sizeof patience->prefix, "%.*svalcons",
                 (int)(end - patience->who.address), patience->who.address);
    else
        snprintf(patience->prefix, sizeof patience->prefix, "%.60svalcons", ask->job.chain->prefix);
    return COUNTER;
}

/* Reads this validator's count of missed blocks; no answer means that none has been counted yet.
 * Returns the next query. A validator that was found in x/staking before and is in the set needs
 * none, and is marked as not jailed. */
static enum slashing_query read_missed_counter(struct ask *ask, struct told *told)
{
    if (told->good && !query_missed_read(told->value, told->size, &ask->patience.own, &told->fault))
        return FAILED;
    if (!ask->patience.who.found || !chain_member_at(&ask->job.chain->facts, ask->account))
        return restart_validator_search(ask);
    ask->patience.who.jailed = false;
    return ALL_KNOWN;
}

/* Searches a page of x/staking's validators for this one, and returns the next query. If it is out
 * of the set, the name of the node's binary is queried too, for advice on how to return. */
static enum slashing_query read_validators_page(struct ask *ask, struct told *told)
{
    struct query_operators *who = &ask->patience.who;
    ask->patience.staked_elsewhere = !told->good;
    if (!told->good ||
        !query_operators_read(told->value, told->size, ask->account, NULL, NULL, who, &told->fault))
        return ALL_KNOWN;
    if (!who->found)
        return who->next_key_size > 0 ? OPERATORS : ALL_KNOWN;
    bool member = chain_member_at(&ask->job.chain->facts, ask->account) != NULL;
    return member || ask->patience.program[0] ? ALL_KNOWN : PROGRAM;
}

/* Reads the name of the node's binary. This is the last query. */
static enum slashing_query read_binary_name(struct ask *ask, struct told *told)
{
    if (told->good)
        (void)!query_program_read(told->value, told->size, ask->patience.program, &told->fault);
    return ALL_KNOWN;
}

/* --- running the queries one after another --- */

/* Passes an answer to the reader for its query, then sends the next query or finishes. */
static void on_query_answered(struct job *job, uint32_t slashing_query, struct told *told)
{
    static enum slashing_query (*const readers[])(struct ask *, struct told *) = {
        [LIMIT] = read_slashing_params,  [PREFIX] = read_address_prefix,
        [COUNTER] = read_missed_counter, [OPERATORS] = read_validators_page,
        [PROGRAM] = read_binary_name,
    };
    struct ask *ask = (struct ask *)job;
    enum slashing_query next = FAILED;
    if (told->good || told->missing || told->unknown)
        next = readers[slashing_query](ask, told);
    if (next == ALL_KNOWN && ask->patience.limit.window > 0 && !*ask->patience.prefix)
        next = PREFIX; /* it comes after the operator, whose address can be needed for it */
    if (next == ALL_KNOWN || next == FAILED)
        finish_slashing_query(ask, next == ALL_KNOWN);
    else
        send_slashing_query(ask, next);
}

/* Sends the ABCI query for one step of the sequence. */
static void send_slashing_query(struct ask *ask, enum slashing_query slashing_query)
{
    const struct chain_patience *patience = &ask->patience;
    struct query query;
    char address[BECH32_TEXT_MAX];
    if (slashing_query == LIMIT) {
        query_slashing(&query);
    } else if (slashing_query == PREFIX) {
        query_missed_any(&query);
    } else if (slashing_query == COUNTER) {
        (void)!bech32_encode(patience->prefix, ask->account, ADDRESS_SIZE, address);
        query_missed(address, &query);
    } else if (slashing_query == OPERATORS) {
        query_operators(patience->who.next_key, patience->who.next_key_size, &query);
    } else {
        query_program(&query);
    }
    job_query(&ask->job, "patience", &query, 0, ask->endpoint, on_query_answered, slashing_query);
}

/* Starts the queries for this validator's slashing state: how many missed blocks the chain
 * tolerates ("patience"), how many it has counted, and whether it is jailed. It begins from the
 * facts known so far. */
void ask_patience_start(struct ask *ask)
{
    ask->patience = ask->job.chain->facts.patience;
    send_slashing_query(ask, LIMIT);
}
