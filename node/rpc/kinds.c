/* Lists the kinds of replies, and their limits (kinds.h). */
#include "node/rpc/kinds.h"

#include <string.h>

#include "node/rpc/rpc.h"

/* For replies of some kilobytes, whatever the chain's size. */
#define SMALL ((size_t)4 << 20)
/* For a value of QUERY_SIZE_MAX bytes. It leaves room to unpack that. */
#define QUERY ((size_t)36 << 20)
/* For a block of CometBFT's default 21 MB, or a piece of a genesis with its 16 MB. With the rest of
 * the agent it stays below 100 MB. */
#define LARGE ((size_t)68 << 20)

static const char *const logs[] = {"log", "info", NULL};
static const char *const events[] = {"events", "begin_block_events", "end_block_events",
                                     "finalize_block_events", NULL};
static const char *const transactions[] = {"txs", NULL};
static const char *const votes_and_blocks[] = {
    "votes",      "txs", "locked_block", "valid_block", /* Sei's: */ "Votes", "LockedBlock",
    "ValidBlock", NULL};

/* commit, validators and net_info grow with the network, and have the usual limit: that is enough
 * for REPLY_MEMBERS_MAX validators. */
static const struct rpc_kind kinds[] = {
    {"status", NULL, {SMALL, NULL, NULL}},
    {"abci_info", NULL, {SMALL, NULL, NULL}},
    {"blockchain", NULL, {SMALL, NULL, NULL}},
    {"broadcast_tx_sync", NULL, {SMALL, events, logs}},
    {RPC_BLOCK_WITHOUT_TXS, "block", {RPC_MEMORY_USUAL, transactions, NULL}},
    {"dump_consensus_state", NULL, {RPC_MEMORY_USUAL, votes_and_blocks, NULL}},
    {"consensus_state", NULL, {LARGE, NULL, NULL}}, /* it has the votes of all rounds of a halt */
    {"block", NULL, {LARGE, NULL, NULL}},
    {"block_results", NULL, {LARGE, events, logs}},
    {"tx", NULL, {LARGE, events, logs}},
    {"abci_query", NULL, {QUERY, NULL, logs}},
    {"unconfirmed_txs", NULL, {LARGE, NULL, NULL}},
    {"genesis_chunked", NULL, {LARGE, NULL, NULL}},
};

struct rpc_kind rpc_kind_find(const char *name)
{
    struct rpc_kind kind = {.name = name, .limit.memory_max = RPC_MEMORY_USUAL};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strcmp(name, kinds[i].name) == 0)
            kind = kinds[i];
    if (!kind.method)
        kind.method = kind.name;
    return kind;
}
