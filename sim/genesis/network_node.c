/* Reads a network from a running node: its validator set, the validators' names, and who has not
 * signed lately. */
#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "proto/chain/chain.h"
#include "sim/base/common.h"
#include "sim/genesis/rows.h"

#define BLOCKS_READ 20 /* their median interval is the block time */
#define DOWN_BLOCKS 10 /* a validator that has signed none of them is down */

/* Returns whether the validator has signed none of the latest blocks. A provisional commit only
 * shows who has. */
static bool missed_all_recent_blocks(const struct block_history *history, uint32_t v)
{
    uint32_t missed = 0;
    for (uint32_t i = history->block_count; i > 0 && missed < DOWN_BLOCKS; i--) {
        enum history_participation mark = history_get_participation(&history->blocks[i - 1], v);
        if (mark != HISTORY_MISSED && mark != HISTORY_NOT_KNOWN)
            return false;
        missed += mark == HISTORY_MISSED;
    }
    return missed > 0;
}

/* A member of the latest set. */
struct ranked_member {
    int64_t power;
    uint32_t validator; /* its index in the history */
};

static int compare_heaviest_first(const void *a, const void *b)
{
    const struct ranked_member *x = a, *y = b;
    if (x->power != y->power)
        return x->power > y->power ? -1 : 1;
    return x->validator < y->validator ? -1 : 1;
}

/* Adds a record for each member of the latest block's set, the heaviest first, as nodes list
 * them. */
static void add_latest_set(const struct block_history *history, struct genesis *genesis)
{
    const struct history_block *last = &history->blocks[history->block_count - 1];
    struct ranked_member *members = array_new(history->validator_count, sizeof *members);
    uint32_t count = 0;
    for (uint32_t v = 0; v < history->validator_count; v++)
        if (history_get_participation(last, v) != HISTORY_NOT_IN_SET)
            members[count++] = (struct ranked_member){history->validators[v].power, v};
    qsort(members, count, sizeof *members, compare_heaviest_first);
    genesis->records = array_new(count, sizeof *genesis->records);
    genesis->record_count = count;
    for (uint32_t i = 0; i < count; i++) {
        const struct history_validator *validator = &history->validators[members[i].validator];
        struct genesis_record *record = &genesis->records[i];
        *record = (struct genesis_record){
            .status = STATUS_ACTIVE,
            .balance = GENESIS_BALANCE_DEFAULT,
            .power = validator->power > 0 ? validator->power : 1,
            .down = missed_all_recent_blocks(history, members[i].validator)};
        memcpy(record->address, validator->address, ADDRESS_SIZE);
        hex_encode(validator->address, ADDRESS_SIZE, record->moniker);
        if (validator->name[0])
            (void)snprintf(record->moniker, sizeof record->moniker, "%s", validator->name);
    }
    free(members);
}

/* Adds the paused and jailed validators to the reading. */
static void leave_out_absent(const struct block_history *history, struct network_reading *reading)
{
    char address[HEX_TEXT(ADDRESS_SIZE)];
    for (uint32_t i = 0; i < history->name_count; i++) {
        const struct history_validator *one = &history->names[i];
        if (!one->is_paused && !one->is_jailed)
            continue;
        hex_encode(one->address, ADDRESS_SIZE, address);
        reading_leave_out(reading, 0, one->name[0] ? one->name : address,
                          one->is_paused ? "paused" : "jailed");
    }
}

/* Builds the network from a node's latest blocks. */
static void build_genesis_from_blocks(const struct block_history *history, struct genesis *genesis,
                                      struct network_reading *reading)
{
    const struct chain_driver *driver = chain_driver_named(history->kind);
    struct block_times times = history_measure_block_times(history);
    *genesis = (struct genesis){
        .plain = true,
        .initial_height = (uint64_t)history->blocks[history->block_count - 1].height,
        .told = driver || history->name_count > 0, /* names come from x/staking */
        .kind = driver ? driver->kind : CHAIN_OPEN,
        .properties =
            genesis_properties_default(history->min_validators ? history->min_validators : 1),
        .slashing = {history->slashing_window, history->slashing_must}};
    (void)snprintf(genesis->chain_id, sizeof genesis->chain_id, "%s", history->chain_id);
    add_latest_set(history, genesis);
    rows_guess_chain_kind(genesis);
    leave_out_absent(history, reading);
    reading->min_validators = history->min_validators;
    reading->block_ms = history->block_count > 1 ? times.usual_ms : 0;
    reading->halted_ms = history_measure_lasting_halt_ms(history, times);
}

bool network_from_node(const char *url, history_reader *read, struct genesis *genesis,
                       struct network_reading *reading, char error[INPUT_ERROR_MAX])
{
    const struct history_request request = {.source = url, .most = BLOCKS_READ};
    struct block_history history = {.block_count = 0};
    struct fault fault;
    bool good = read(&request, &history, &fault);
    if (!good || history.ended[0])
        good = input_fail(error, "--node: %.400s", good ? history.ended : fault.text);
    else if (history.blocks[history.block_count - 1].members == 0)
        good =
            input_fail(error, "--node: its latest block has no validators; ask a different node");
    else
        build_genesis_from_blocks(&history, genesis, reading);
    history_destroy(&history);
    return good;
}
