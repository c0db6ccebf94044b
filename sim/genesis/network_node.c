/* Reads a network from a running node: its validator set, the validators' names, and who has not
 * signed lately. */
#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "proto/chain/chain.h"
#include "sim/genesis/network_file.h"
#include "sim/genesis/rows.h"

#define BLOCKS_READ 20 /* their mean interval is the block time */
#define DOWN_BLOCKS 10 /* a validator that has signed none of them is down */

static bool missed_all_recent_blocks(const struct block_history *history, uint32_t v)
{
    for (uint32_t i = 1; i <= history->block_count && i <= DOWN_BLOCKS; i++)
        if (history_get_participation(&history->blocks[history->block_count - i], v) !=
            HISTORY_MISSED)
            return false;
    return true;
}

/* Returns the validator set of the latest block as a JSON array of addresses and powers, the
 * heaviest first, as nodes list it. */
static json_t *list_latest_set(const struct block_history *history)
{
    json_t *rows = json_array();
    char address[HEX_TEXT(ADDRESS_SIZE)];
    for (uint32_t v = 0; v < history->validator_count; v++) {
        size_t at = json_array_size(rows);
        if (history_get_participation(&history->blocks[history->block_count - 1], v) ==
            HISTORY_NOT_IN_SET)
            continue;
        while (at > 0 && json_integer_value(json_object_get(
                             json_array_get(rows, at - 1), "power")) < history->validators[v].power)
            at--;
        hex_encode(history->validators[v].address, ADDRESS_SIZE, address);
        json_array_insert_new(rows, at,
                              json_pack("{s:s, s:I}", "address", address, "power",
                                        (json_int_t)history->validators[v].power));
    }
    return rows;
}

/* Gives each record of the genesis the name that the chain has for it, and marks those that are
 * down. */
static void add_names_and_liveness(const struct block_history *history, struct genesis *genesis)
{
    for (uint32_t i = 0; i < genesis->record_count; i++)
        for (uint32_t v = 0; v < history->validator_count; v++) {
            struct genesis_record *record = &genesis->records[i];
            const struct history_validator *validator = &history->validators[v];
            if (memcmp(record->address, validator->address, ADDRESS_SIZE) != 0)
                continue;
            record->down = missed_all_recent_blocks(history, v);
            if (validator->name[0])
                snprintf(record->moniker, sizeof record->moniker, "%s", validator->name);
        }
}

/* Builds the network from a node's latest blocks, and sets *block_ms to their mean interval. */
static bool build_genesis_from_blocks(const struct block_history *history, struct genesis *genesis,
                                      int64_t *block_ms, char error[INPUT_ERROR_MAX])
{
    const struct chain_driver *driver = chain_driver_named(history->kind);
    const struct history_block *last = &history->blocks[history->block_count - 1];
    json_t *documents = json_pack("[{s:o}]", "validators", list_latest_set(history));
    bool good = rows_read(documents, false, genesis, error);
    json_decref(documents);
    if (!good)
        return false;
    snprintf(genesis->chain_id, sizeof genesis->chain_id, "%s", history->chain_id);
    genesis->initial_height = (uint64_t)last->height;
    genesis->told = driver || history->name_count > 0; /* names come from x/staking */
    genesis->kind = driver ? driver->kind : CHAIN_OPEN;
    if (history->min_validators)
        genesis->properties.min_validators = history->min_validators;
    rows_guess_chain_kind(genesis);
    add_names_and_liveness(history, genesis);
    *block_ms = history->block_count > 1
                    ? (last->header_ms - history->blocks[0].header_ms) / (history->block_count - 1)
                    : 0;
    return true;
}

bool network_from_node(const char *url, history_reader *read, struct genesis *genesis,
                       int64_t *block_ms, char error[INPUT_ERROR_MAX])
{
    const struct history_request request = {.source = url, .most = BLOCKS_READ};
    struct block_history history = {.block_count = 0};
    struct fault fault;
    char why[INPUT_ERROR_MAX];
    bool good = read(&request, &history, &fault);
    if (!good || history.ended[0])
        good = input_fail(error, "--node: %.400s", good ? history.ended : fault.text);
    else if (!build_genesis_from_blocks(&history, genesis, block_ms, why))
        good = input_fail(error, "--node: %.160s: %.300s", url, why);
    history_destroy(&history);
    return good;
}
