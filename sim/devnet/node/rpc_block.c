#include <inttypes.h>

#include "proto/base/embedded.h"
#include "sim/devnet/node/rpc_internal.h"

/* The begin_block_events of KIRA. */
static const char *const rpc_rewards_json = EMBEDDED_TEXT{
#embed "rewards.json" suffix(, 0)
};

#define BLOCKCHAIN_MAX 20

static const struct block_id no_id = {.hash.none = true, .parts_hash.none = true};

/* What a method says of a block; NULL: there is no such block. */
typedef json_t *reply_make(struct rpc_call *call, const struct stored_block *block);

/* Of the block at the height that is asked for, or the last one. */
static json_t *by_height(struct rpc_call *call, reply_make *make)
{
    const struct devnet_ledger *ledger = call->rpc->ledger;
    struct stored_block block;
    int64_t height;
    if (!rpc_height(call, &call->args[0], ledger->head, &height))
        return NULL;
    if (!devnet_ledger_read(ledger, height, &block))
        return make(call, NULL);
    json_t *reply = make(call, &block);
    stored_block_clear(&block);
    return reply;
}

static json_t *by_hash(struct rpc_call *call, reply_make *make)
{
    const struct rpc_arg *hash = &call->args[0];
    struct stored_block block;
    uint32_t index;
    if (hash->size != HASH_SIZE ||
        !devnet_ledger_find(call->rpc->ledger, hash->bytes, false, &block, &index))
        return make(call, NULL);
    json_t *reply = make(call, &block);
    stored_block_clear(&block);
    return reply;
}

/* --- /block, /header --- */

static json_t *json_txs(const struct stored_block *block)
{
    json_t *txs = json_array();
    for (uint32_t i = 0; i < block->tx_count; i++) {
        const struct tx_bytes *tx = &block->txs[i];
        json_array_append_new(txs, tx->size > 0 ? rpc_json_base64(tx->bytes, tx->size)
                                                : json_string(""));
    }
    return txs;
}

static json_t *make_block(struct rpc_call *call, const struct stored_block *block)
{
    (void)call;
    if (!block)
        return json_pack("{s:o,s:n}", "block_id", rpc_json_block_id(&no_id), "block");
    return json_pack("{s:o,s:{s:o,s:o,s:{s:[]},s:o}}", "block_id", rpc_json_block_id(&block->id),
                     "block", "header", rpc_json_header(&block->header), "data",
                     json_pack("{s:o}", "txs", json_txs(block)), "evidence", "evidence",
                     "last_commit", rpc_json_commit(&block->last_commit));
}

json_t *rpc_block(struct rpc_call *call)
{
    return by_height(call, make_block);
}

json_t *rpc_block_by_hash(struct rpc_call *call)
{
    return by_hash(call, make_block);
}

static json_t *make_header(struct rpc_call *call, const struct stored_block *block)
{
    (void)call;
    return json_pack("{s:o}", "header", block ? rpc_json_header(&block->header) : json_null());
}

json_t *rpc_header(struct rpc_call *call)
{
    return by_height(call, make_header);
}

json_t *rpc_header_by_hash(struct rpc_call *call)
{
    return by_hash(call, make_header);
}

/* --- /commit --- */

static json_t *json_signed(const struct header *header, const struct commit *commit, bool canonical)
{
    return json_pack("{s:{s:o,s:o},s:b}", "signed_header", "header", rpc_json_header(header),
                     "commit", rpc_json_commit(commit), "canonical", canonical);
}

/* Of the last block what the node has seen, which more signatures may still join; of others what the next block
 * says. */
static json_t *make_commit(struct rpc_call *call, const struct stored_block *block)
{
    struct stored_block next;
    if (!block)
        return json_null();
    int64_t height = block->header.height;
    if (height == call->rpc->ledger->head)
        return json_signed(&block->header, &block->seen_commit, false);
    if (!devnet_ledger_read(call->rpc->ledger, height + 1, &next))
        return rpc_fail(call, "block %" PRId64 " cannot be read", height + 1);
    json_t *reply = json_signed(&block->header, &next.last_commit, true);
    stored_block_clear(&next);
    return reply;
}

json_t *rpc_commit(struct rpc_call *call)
{
    return by_height(call, make_commit);
}

/* --- /block_results --- */

/* A power of 0 is left out, as gogoproto has it. */
static json_t *json_update(const struct member *member)
{
    json_t *update = json_pack("{s:{s:{s:s,s:{s:o}}}}", "pub_key", "Sum", "type",
                               "tendermint.crypto.PublicKey_Ed25519", "value", "ed25519",
                               rpc_json_base64(member->public_key, ED25519_KEY_SIZE));
    if (update && member->power != 0)
        json_object_set_new(update, "power", rpc_json_number(member->power));
    return update;
}

/* null for an empty list, as Go has it. */
static json_t *json_updates(const struct stored_block *block)
{
    json_t *updates = block->update_count ? json_array() : json_null();
    for (uint32_t i = 0; i < block->update_count; i++)
        json_array_append_new(updates, json_update(&block->updates[i]));
    return updates;
}

static json_t *json_results(const struct stored_block *block)
{
    json_t *results = block->tx_count ? json_array() : json_null();
    for (uint32_t i = 0; i < block->tx_count; i++)
        json_array_append_new(results, rpc_json_result(&block->results[i]));
    return results;
}

/* sekai mints a reward at the beginning of each block but the first, and tells of it in these events. A devnet mints
 * nothing, so the amounts are 0. The addresses are those of the modules that mint and collect, the same on each chain. */
static json_t *json_rewards(const struct devnet_rpc *rpc, int64_t height)
{
    return rpc->dir->genesis.kind == CHAIN_KIRA && height > rpc->ledger->first
               ? app_json_template(rpc_rewards_json)
               : json_null();
}

static json_t *make_results(struct rpc_call *call, const struct stored_block *block)
{
    /* none of one that halted by plan; whatever kills a chain is an update */
    if (!block || (!block->applied && block->update_count == 0))
        return rpc_fail(call, "could not find results for height #%" PRId64,
                        block ? block->header.height : call->args[0].number);
    int64_t height = block->header.height;
    return json_pack("{s:o,s:o,s:o,s:n,s:o,s:o}", "height", rpc_json_number(height), "txs_results",
                     json_results(block), "begin_block_events", json_rewards(call->rpc, height),
                     "end_block_events", "validator_updates", json_updates(block),
                     "consensus_param_updates", rpc_json_params());
}

json_t *rpc_block_results(struct rpc_call *call)
{
    return by_height(call, make_results);
}

/* --- /blockchain --- */

/* The rows that are shown, newest first; false with CometBFT's words. */
static bool rows(struct rpc_call *call, int64_t *min, int64_t *max)
{
    int64_t first = call->rpc->ledger->first;
    int64_t head = call->rpc->ledger->head;
    *min = call->args[0].number;
    *max = call->args[1].number;
    if (*min < 0 || *max < 0) {
        (void)rpc_fail(call, "heights must be non-negative");
        return false;
    }
    *min = *min ? *min : 1;
    *max = *max && *max < head ? *max : head;
    *min = *min > first ? *min : first;
    *min = *min > *max - BLOCKCHAIN_MAX + 1 ? *min : *max - BLOCKCHAIN_MAX + 1;
    if (*min > *max)
        (void)rpc_fail(call, "min height %" PRId64 " can't be greater than max height %" PRId64,
                       *min, *max);
    return *min <= *max;
}

static json_t *json_row(const struct stored_block *block)
{
    return json_pack("{s:o,s:o,s:o,s:o}", "block_id", rpc_json_block_id(&block->id), "block_size",
                     rpc_json_number((int64_t)block->size), "header",
                     rpc_json_header(&block->header), "num_txs", rpc_json_number(block->tx_count));
}

json_t *rpc_blockchain(struct rpc_call *call)
{
    int64_t min, max;
    if (!rows(call, &min, &max))
        return NULL;
    json_t *list = json_array();
    for (int64_t height = max; height >= min && list; height--) {
        struct stored_block block;
        if (!devnet_ledger_read(call->rpc->ledger, height, &block))
            continue;
        json_array_append_new(list, json_row(&block));
        stored_block_clear(&block);
    }
    return json_pack("{s:o,s:o}", "last_height", rpc_json_number(call->rpc->ledger->head),
                     "block_metas", list);
}
