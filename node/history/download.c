/* Downloads past commits, validator sets and monikers from a node's RPC. */
#include <assert.h>
#include <czmq.h>
#include <inttypes.h>
#include <string.h>

#include "node/base/signals.h"
#include "node/rpc/rpc.h"
#include "proto/chain/chain.h"
#include "node/history/internal.h"
#include "proto/base/encoding.h"

#define CALLS_MAX 4        /* at once */
#define BATCH 40           /* blocks between two checks of the validator set */
#define DEFAULT_RANGE 1000 /* blocks, unless the request gives a number */
#define SET_SMALL 20       /* a set up to this size is fetched at every change */
#define SET_INTERVAL 50    /* a larger set is fetched at most once in this many blocks */
#define PRUNED_TRIES 4     /* to begin above the blocks that a node is pruning */
#define NAME_PAGES 40      /* most pages of validator names */

struct fetcher {
    struct history_import *import;
    struct rpc *rpc;
    struct signals *signals;
    bool interrupted;
    int64_t set_height; /* of the validator set that was fetched last */
    uint8_t set_hash[HASH_SIZE];
    uint32_t set_count;
};

/* Marks the download as interrupted on SIGINT or SIGTERM. */
static bool on_signal(void *owner, int signal)
{
    struct fetcher *fetcher = owner;
    (void)signal;
    fetcher->interrupted = true;
    return false;
}

/* Appends an RPC result as one line to the request's file of saved answers, if it has one. */
static void save_answer(const struct fetcher *fetcher, const json_t *result)
{
    FILE *file = fetcher->import->request->save;
    if (!file)
        return;
    (void)json_dumpf(result, file, JSON_COMPACT);
    fputc('\n', file);
}

/* Makes one RPC call and waits for it. Returns the result, which the caller owns, or NULL with a
 * fault. */
static json_t *call_rpc(struct fetcher *fetcher, const char *method, json_t *params,
                        uint32_t endpoint, struct fault *fault)
{
    struct rpc_asked asked;
    rpc_ask(fetcher->rpc, method, &params, &asked, 1, endpoint, &fetcher->interrupted);
    if (!asked.result)
        *fault = asked.fault;
    return asked.result;
}

/* Fetches all pages of the validator set at `height` and adds it to the history. Returns false on
 * an error or an interruption. */
static bool fetch_validator_set(struct fetcher *fetcher, int64_t height, struct fault *fault)
{
    const struct block_history *history = fetcher->import->history;
    uint32_t before = history->set_count;
    for (uint32_t page = 1; history->set_count == before && !fetcher->interrupted; page++) {
        json_t *result = call_rpc(fetcher, "validators", params_page(height, page), RPC_ANY, fault);
        bool ok = result && history_import_answer(fetcher->import, result, fault);
        if (ok)
            save_answer(fetcher, result);
        json_decref(result);
        if (!ok)
            return false;
    }
    if (fetcher->interrupted)
        return false;
    fetcher->set_height = height;
    fetcher->set_count = history->sets[history->set_count - 1].count;
    return true;
}

/* Fetches the validator set again if the block's header shows a different hash, since powers can
 * change while the members stay. A large set is fetched at most every SET_INTERVAL blocks. */
static bool refresh_validator_set(struct fetcher *fetcher, const struct history_block *block,
                                  struct fault *fault)
{
    bool same = memcmp(block->set_hash, fetcher->set_hash, HASH_SIZE) == 0;
    if (same ||
        (fetcher->set_count > SET_SMALL && block->height < fetcher->set_height + SET_INTERVAL))
        return true;
    memcpy(fetcher->set_hash, block->set_hash, HASH_SIZE);
    return fetcher->set_height == block->height ||
           fetch_validator_set(fetcher, block->height, fault);
}

/* Works out who signed the blocks from index `from`, and fetches the validator sets that this
 * needs. */
static bool resolve_signers(struct fetcher *fetcher, uint32_t from, struct fault *fault)
{
    struct block_history *history = fetcher->import->history;
    int64_t lacks;
    for (uint32_t i = from; i < history->block_count; i++)
        if (!refresh_validator_set(fetcher, &history->blocks[i], fault))
            return false;
    while (!history_resolve_signers(history, &lacks, fault)) {
        if (lacks > 0 && lacks == fetcher->set_height)
            return fault_set(fault, "block %" PRId64 " was signed by others than its set", lacks);
        if (lacks == 0 || !fetch_validator_set(fetcher, lacks, fault))
            return false;
    }
    return true;
}

/* Fetches the commits of `count` heights from `first`, and adds them to the history in order, up to
 * the first that is missing. Those whose signers are known also go to the file of saved answers. */
static bool fetch_commits(struct fetcher *fetcher, int64_t first, uint32_t count,
                          struct fault *fault)
{
    struct rpc_asked asked[BATCH];
    json_t *params[BATCH] = {NULL};
    struct block_history *history = fetcher->import->history;
    uint32_t before = history->block_count, i;
    bool ok = true;
    for (i = 0; i < count; i++)
        params[i] = params_height(first + i);
    rpc_ask(fetcher->rpc, "commit", params, asked, count, RPC_ANY, &fetcher->interrupted);
    for (i = 0; i < count && ok && asked[i].result; i++)
        ok = history_import_answer(fetcher->import, asked[i].result, fault);
    if (ok && i < count && !fetcher->interrupted)
        ok = fault_set(fault, "%s%s", asked[i].fault.text,
                       asked[i].gone ? "; ask a node that keeps all blocks" : "");
    ok = ok && resolve_signers(fetcher, before, fault);
    for (i = 0; i < count; i++) {
        if (before + i < history->settled)
            save_answer(fetcher, asked[i].result);
        json_decref(asked[i].result);
    }
    return ok;
}

/* --- validator names and chain properties --- */

static void on_validator_name(void *owner, const uint8_t consensus[ADDRESS_SIZE],
                              const char *moniker)
{
    history_add_name(owner, consensus, moniker);
}

struct next_page {
    uint8_t key[QUERY_KEY_MAX];
    size_t size; /* 0: there are no more pages */
};

/* Adds the monikers in one page of x/staking's validators to the history, and sets the key of the
 * next page. */
static void read_staking_names(struct block_history *history, const struct reply_query *reply,
                               struct next_page *next)
{
    struct query_operators page;
    struct fault unused;
    if (!query_operators_read(reply->value, reply->value_size, NULL, on_validator_name, history,
                              &page, &unused))
        return;
    next->size = page.next_key_size;
    memcpy(next->key, page.next_key, page.next_key_size);
}

/* Adds the monikers and states in one page of the chain's validator records to the history, and
 * sets the key of the next page. */
static void read_record_names(struct block_history *history, const struct query_chain *chain,
                              const struct reply_query *reply, struct next_page *next)
{
    struct query_page page;
    struct fault unused;
    if (!query_records_read(chain, reply->value, reply->value_size, &page, &unused))
        return;
    for (const struct query_record *r = page.records; r < page.records + page.count; r++) {
        struct history_validator *named = history_add_name(history, r->consensus, r->moniker);
        named->is_paused = r->status == COORD_IS_PAUSED;
        named->is_jailed = r->status == COORD_JAILED;
    }
    next->size = page.next_key_size;
    memcpy(next->key, page.next_key, page.next_key_size);
    query_page_destroy(&page);
}

/* Fetches the page of validator names at `next`, and advances it. Returns false after the last page
 * or an error. */
static bool fetch_names_page(struct fetcher *fetcher, const struct chain_driver *driver,
                             struct next_page *next)
{
    struct query query;
    struct reply_query reply;
    struct fault unused;
    if (driver->watches_only)
        query_operators(next->key, next->size, &query);
    else
        query_records(driver->query, next->size ? next->key : NULL, next->size, &query);
    json_t *result = call_rpc(fetcher, "abci_query", params_query(&query, 0), RPC_ANY, &unused);
    next->size = 0;
    if (result && reply_query(result, &reply, &unused)) {
        if (driver->watches_only)
            read_staking_names(fetcher->import->history, &reply, next);
        else
            read_record_names(fetcher->import->history, driver->query, &reply, next);
        reply_query_destroy(&reply);
    }
    json_decref(result);
    return next->size > 0;
}

/* Stores the chain's min_validators property in the history, if the node reports it. */
static void fetch_min_validators(struct fetcher *fetcher)
{
    struct query query;
    struct query_properties properties;
    struct reply_query reply;
    struct fault unused;
    query_properties(&query);
    json_t *params = json_pack("{s:s, s:s}", "path", query.path, "data", "");
    json_t *result = call_rpc(fetcher, "abci_query", params, RPC_ANY, &unused);
    if (result && reply_query(result, &reply, &unused)) {
        if (query_properties_read(reply.value, reply.value_size, &properties, &unused))
            fetcher->import->history->min_validators = properties.min_validators;
        reply_query_destroy(&reply);
    }
    json_decref(result);
}

/* Stores the Cosmos SDK's slashing window in the history, if the node reports it. */
static void fetch_slashing_window(struct fetcher *fetcher)
{
    struct query query;
    struct query_slashing slashing;
    struct reply_query reply;
    struct fault unused;
    query_slashing(&query);
    json_t *params = json_pack("{s:s, s:s}", "path", query.path, "data", "");
    json_t *result = call_rpc(fetcher, "abci_query", params, RPC_ANY, &unused);
    if (result && reply_query(result, &reply, &unused)) {
        if (query_slashing_read(reply.value, reply.value_size, &slashing, &unused)) {
            fetcher->import->history->slashing_window = slashing.window;
            fetcher->import->history->slashing_must = slashing.must;
        }
        reply_query_destroy(&reply);
    }
    json_decref(result);
}

/* Fetches the kind of chain, the validators' monikers and the chain's rules. Errors are ignored:
 * without names, validators are shown by address. */
static void fetch_names_and_properties(struct fetcher *fetcher)
{
    struct block_history *history = fetcher->import->history;
    struct reply_abci_info info;
    struct next_page next = {.size = 0};
    struct fault unused;
    json_t *result = call_rpc(fetcher, "abci_info", NULL, RPC_ANY, &unused);
    bool known = result && reply_abci_info(result, &info, &unused) && info.data[0];
    const struct chain_driver *driver = chain_driver_of_program(known ? info.data : "");
    if (known)
        (void)snprintf(history->kind, sizeof history->kind, "%s", driver->name);
    json_decref(result);
    for (int page = 0; page < NAME_PAGES && !fetcher->interrupted; page++)
        if (!fetch_names_page(fetcher, driver, &next))
            break;
    if (driver->topics & CHAIN_PROPERTIES)
        fetch_min_validators(fetcher);
    if (driver->watches_only)
        fetch_slashing_window(fetcher);
}

/* Appends the kind of chain, the validators' monikers and what else no block shows to the file of
 * saved answers, if there is one. */
static void save_names(const struct fetcher *fetcher)
{
    const struct block_history *history = fetcher->import->history;
    json_t *names = json_object();
    for (uint32_t i = 0; i < history->validator_count; i++) {
        char address[HEX_TEXT(ADDRESS_SIZE)];
        hex_encode_upper(history->validators[i].address, ADDRESS_SIZE, address);
        if (history->validators[i].name[0])
            json_object_set_new(names, address, json_string(history->validators[i].name));
    }
    json_t *line = json_pack(
        "{s:s, s:o, s:I, s:I, s:I, s:I}", "kind", history->kind, "names", names, "slashing_window",
        (json_int_t)history->slashing_window, "slashing_must", (json_int_t)history->slashing_must,
        "seen_height", (json_int_t)history->seen_height, "seen_ms", (json_int_t)history->seen_ms);
    save_answer(fetcher, line);
    json_decref(line);
}

/* --- the range of blocks --- */

static bool fetch_node_status(struct fetcher *fetcher, struct reply_status *status,
                              struct fault *fault)
{
    json_t *result = call_rpc(fetcher, "status", NULL, 0, fault);
    bool ok = result && reply_status(result, status, fault);
    json_decref(result);
    if (fetcher->interrupted)
        return fault_set(fault, "no block was read: interrupted");
    return ok;
}

/* Sets the first and last height to fetch, from the request and the blocks that the node has. If
 * it has none of them, the fault suggests options that work. */
static bool choose_range(const struct history_request *wanted, const struct reply_status *status,
                         int64_t *from, int64_t *to, struct fault *fault)
{
    int64_t latest = status->latest_height, earliest = status->earliest_height;
    int64_t most = wanted->most ? wanted->most : DEFAULT_RANGE;
    int64_t usual = wanted->from ? wanted->from + most - 1 : latest;
    earliest = earliest > 0 ? earliest : 1;
    if (wanted->to)
        *to = wanted->to;
    else
        *to = usual < latest ? usual : latest;
    usual = *to - most + 1;
    if (wanted->from)
        *from = wanted->from;
    else
        *from = usual > earliest ? usual : earliest;
    if (latest == 0)
        return fault_set(fault, "%s has no block yet; wait for the first one", wanted->source);
    if (*to > latest)
        return fault_set(fault, "--to: the latest block is %" PRId64 "; use --to %" PRId64, latest,
                         latest);
    if (*from > latest)
        return fault_set(fault, "--from: the latest block is %" PRId64 "; use --from %" PRId64,
                         latest, latest > DEFAULT_RANGE ? latest - DEFAULT_RANGE : 1);
    if (*to < earliest && (*from <= *to || !wanted->from))
        return fault_set(fault,
                         "this node has pruned all blocks below %" PRId64 "; use --from %" PRId64
                         "%s, or ask one that keeps all blocks",
                         earliest, earliest, wanted->to ? " without --to" : "");
    if (*from > *to)
        return fault_set(fault, "--from is above --to; use --from %" PRId64 " --to %" PRId64, *to,
                         *from);
    *from = *from > earliest ? *from : earliest;
    if (*to - *from >= BLOCK_HISTORY_MAX)
        return fault_set(fault,
                         "%" PRId64
                         " blocks are too many for a public node; at most %d, use --from %" PRId64,
                         *to - *from + 1, BLOCK_HISTORY_MAX, *to - BLOCK_HISTORY_MAX + 1);
    return true;
}

/* Returns the node's latest status in *status, and whether it has pruned this height by now. */
static bool has_pruned_height(struct fetcher *fetcher, int64_t height, struct reply_status *status)
{
    struct fault unused;
    return !fetcher->interrupted && fetch_node_status(fetcher, status, &unused) &&
           status->earliest_height > height;
}

/* Fetches the first batch of blocks. A node that prunes at every block can lose *from while it is
 * asked; then the batch begins again, further above its lowest block each time. */
static bool fetch_first_commits(struct fetcher *fetcher, int64_t *from, int64_t to,
                                struct fault *fault)
{
    struct block_history *history = fetcher->import->history;
    struct reply_status status;
    for (int64_t tries = 1, margin = 1;; tries++, margin *= 8) {
        if (fetch_commits(fetcher, *from, to - *from < BATCH ? (uint32_t)(to - *from + 1) : BATCH,
                          fault))
            return true;
        if (history->settled > 0 || tries == PRUNED_TRIES ||
            !has_pruned_height(fetcher, *from, &status) || status.earliest_height + margin > to)
            return false;
        history_drop_unresolved(history);
        *from = status.earliest_height + margin;
    }
}

/* Notes in the history that the node has no block after the last one that was read, if it has none
 * even now. A node that is catching up does not know. */
static void note_latest_block(struct fetcher *fetcher)
{
    struct block_history *history = fetcher->import->history;
    struct reply_status status;
    struct fault unused;
    int64_t now_ms = zclock_time();
    if (!fetch_node_status(fetcher, &status, &unused) ||
        status.latest_height != history->blocks[history->block_count - 1].height)
        return;
    if (status.catching_up) {
        (void)snprintf(history->remark, sizeof history->remark,
                       "this node is catching up, so the chain might have later blocks");
        return;
    }
    history->seen_height = status.latest_height;
    history->seen_ms = now_ms;
}

/* Fetches the requested blocks in batches. Succeeds if at least one was read; history->ended then
 * gives the reason for an early stop. */
static bool fetch_block_range(struct fetcher *fetcher, struct fault *fault)
{
    const struct history_request *wanted = fetcher->import->request;
    struct block_history *history = fetcher->import->history;
    struct reply_status status;
    int64_t from, to;
    if (!fetch_node_status(fetcher, &status, fault) ||
        !choose_range(wanted, &status, &from, &to, fault))
        return false;
    fetch_names_and_properties(fetcher);
    bool ok = fetch_first_commits(fetcher, &from, to, fault) && !fetcher->interrupted;
    for (int64_t at = from + BATCH; at <= to && ok; at += BATCH) {
        uint32_t count = to - at < BATCH ? (uint32_t)(to - at + 1) : BATCH;
        ok = fetch_commits(fetcher, at, count, fault) && !fetcher->interrupted;
        if (ok && wanted->progress)
            wanted->progress(wanted->owner, (uint64_t)(at - from) + count,
                             (uint64_t)(to - from) + 1);
    }
    history_drop_unresolved(history);
    if (fetcher->interrupted)
        (void)fault_set(fault, "interrupted");
    if (history->block_count == 0)
        return fault_within(fault, "no block was read");
    if (!ok)
        (void)snprintf(history->ended, sizeof history->ended, "%s", fault->text);
    if (wanted->from && from > wanted->from)
        (void)snprintf(history->remark, sizeof history->remark,
                       "this node has pruned the blocks from %" PRId64 " to %" PRId64
                       "; ask one that keeps all blocks to see them",
                       wanted->from, from - 1);
    if (ok && to == status.latest_height)
        note_latest_block(fetcher);
    save_names(fetcher);
    return true;
}

bool history_download(struct history_import *import, struct fault *fault)
{
    struct fetcher fetcher = {.import = import};
    const struct rpc_config config = {
        .urls = &import->request->source, .url_count = 1, .in_flight_max = CALLS_MAX};
    zsys_handler_set(NULL);
    zloop_t *loop = zloop_new();
    assert(loop);
    fetcher.signals = signals_create(loop, on_signal, &fetcher);
    fetcher.rpc = rpc_create(loop, &config, fault);
    bool ok = fetcher.rpc && fetch_block_range(&fetcher, fault);
    rpc_destroy(&fetcher.rpc);
    signals_destroy(&fetcher.signals);
    zloop_destroy(&loop);
    return ok;
}
