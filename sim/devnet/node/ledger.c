#include "sim/devnet/node/ledger.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/encoding.h"

/* --- the index --- */

static uint64_t key_of(const uint8_t hash[HASH_SIZE])
{
    uint64_t key;
    memcpy(&key, hash, sizeof key);
    return key;
}

static void note_place(struct devnet_ledger *ledger, const uint8_t hash[HASH_SIZE],
                       const struct stored_block *block, uint32_t index)
{
    ledger->places =
        list_room(ledger->places, ledger->place_count, &ledger->place_room, sizeof *ledger->places);
    ledger->places[ledger->place_count++] = (struct devnet_ledger_place){
        key_of(hash), (uint32_t)(block->header.height - ledger->first), index};
}

static void note_block(struct devnet_ledger *ledger, const struct stored_block *block)
{
    uint8_t hash[HASH_SIZE];
    note_place(ledger, block->id.hash.bytes, block, LEDGER_BLOCK);
    for (uint32_t i = 0; i < block->tx_count; i++) {
        tx_hash(block->txs[i].bytes, block->txs[i].size, hash);
        note_place(ledger, hash, block, i);
    }
}

bool devnet_ledger_find(const struct devnet_ledger *ledger, const uint8_t hash[HASH_SIZE], bool tx,
                        struct stored_block *block, uint32_t *index)
{
    for (uint32_t i = 0; i < ledger->place_count; i++) {
        const struct devnet_ledger_place *place = &ledger->places[i];
        uint8_t own[HASH_SIZE];
        if (place->key != key_of(hash) || (place->index != LEDGER_BLOCK) != tx ||
            !devnet_ledger_read(ledger, ledger->first + place->block, block))
            continue;
        *index = place->index;
        if (tx)
            tx_hash(block->txs[place->index].bytes, block->txs[place->index].size, own);
        if (memcmp(tx ? own : block->id.hash.bytes, hash, HASH_SIZE) == 0)
            return true;
        stored_block_clear(block);
    }
    return false;
}

/* --- validators --- */

static void members_of_set(const struct devnet_ledger *ledger, const struct model_set *set,
                           struct stored_member **members, uint32_t *count)
{
    *count = set->count;
    *members = array_new(set->count, sizeof **members);
    for (uint32_t i = 0; i < set->count; i++) {
        const struct model_member *from = &set->members[i];
        (*members)[i] = (struct stored_member){
            app_member(ledger->app, from->validator, from->power), from->priority};
    }
}

bool devnet_ledger_members(const struct devnet_ledger *ledger, int64_t height,
                           struct stored_member **members, uint32_t *count)
{
    struct stored_block block;
    struct model *model = app_model(ledger->app);
    int64_t ahead = height - (int64_t)model_height(model).n;
    if (ahead == 1 || ahead == 2) {
        members_of_set(ledger, ahead == 1 ? model_validators(model) : model_next_validators(model),
                       members, count);
        return true;
    }
    if (!devnet_ledger_read(ledger, height, &block))
        return false;
    *members = block.members;
    *count = block.member_count;
    block.members = NULL;
    stored_block_clear(&block);
    return true;
}

bool devnet_ledger_member(const struct devnet_ledger *ledger, int64_t height,
                          const uint8_t address[ADDRESS_SIZE], struct member *member)
{
    struct stored_member *members;
    uint32_t count, i = 0;
    if (!devnet_ledger_members(ledger, height, &members, &count))
        return false;
    while (i < count && memcmp(members[i].member.address, address, ADDRESS_SIZE) != 0)
        i++;
    if (i < count)
        *member = members[i].member;
    free(members);
    return i < count;
}

/* --- blocks into the replica --- */

static void apply(struct devnet_ledger *ledger, const struct stored_block *block)
{
    struct stored_block again = *block;
    stored_block_run(&again, ledger->app, ledger->members, ledger->member_count);
    ledger->applied = again.applied;
    app_hash(ledger->app, ledger->app_hash);
    app_results_free(again.results, again.tx_count);
    free(again.updates);
    free(ledger->members);
    ledger->members = array_new(block->member_count, sizeof *ledger->members);
    ledger->member_count = block->member_count;
    for (uint32_t i = 0; i < block->member_count; i++)
        ledger->members[i] = app_validator(ledger->app, block->members[i].member.address);
}

/* The header says what the blocks before it came to, so a replica that went another way is found out. */
static bool agrees(const struct devnet_ledger *ledger, const struct stored_block *block,
                   struct fault *fault)
{
    const struct app_genesis *genesis = app_genesis(ledger->app);
    if (strcmp(block->header.chain_id, genesis->chain_id) != 0)
        return fault_set(fault, "%s: block %lld is of chain \"%s\", the genesis of \"%s\"",
                         ledger->path, (long long)block->header.height, block->header.chain_id,
                         genesis->chain_id);
    if (ledger->head == 0 || (block->header.app_hash_size == HASH_SIZE &&
                              memcmp(block->header.app_hash, ledger->app_hash, HASH_SIZE) == 0))
        return true;
    char own[HEX_TEXT(HASH_SIZE)];
    hex_encode_upper(ledger->app_hash, HASH_SIZE, own);
    return fault_set(fault,
                     "%s: block %lld has a different application hash than this node's, %s; the "
                     "log belongs to a different version or is damaged",
                     ledger->path, (long long)block->header.height, own);
}

static bool take(struct devnet_ledger *ledger, const struct stored_block *block,
                 struct fault *fault)
{
    if (!agrees(ledger, block, fault))
        return false;
    ledger->end = (struct devnet_ledger_mark){block->header, block->id};
    if (ledger->head == 0) {
        ledger->first = block->header.height;
        ledger->begin = ledger->end;
    }
    if (block->header.height > ledger->refuses_after)
        ledger->applied = false;
    else
        apply(ledger, block);
    note_block(ledger, block);
    ledger->head = block->header.height;
    if (ledger->taken)
        ledger->taken(ledger->context, block);
    return true;
}

bool devnet_ledger_behind(const struct devnet_ledger *ledger)
{
    return ledger->store && ledger->applied && store_head(ledger->store) > ledger->head;
}

bool devnet_ledger_follow(struct devnet_ledger *ledger, uint32_t limit, struct fault *fault)
{
    if (!ledger->store) {
        struct fault missing;
        if (access(ledger->path, F_OK) != 0)
            return true;
        ledger->store = store_open(ledger->path, false, &missing);
        if (!ledger->store) /* its writer may be about to begin it */
            return true;
    }
    if (!devnet_ledger_behind(ledger))
        (void)store_refresh(ledger->store);
    for (uint32_t i = 0; i < limit && devnet_ledger_behind(ledger); i++) {
        struct stored_block block;
        int64_t next = ledger->head ? ledger->head + 1 : store_first(ledger->store);
        if (!store_read(ledger->store, next, &block, fault))
            return false;
        bool taken = take(ledger, &block, fault);
        stored_block_clear(&block);
        if (!taken)
            return false;
    }
    return true;
}

bool devnet_ledger_read(const struct devnet_ledger *ledger, int64_t height,
                        struct stored_block *block)
{
    struct fault fault;
    return ledger->store && height <= ledger->head &&
           store_read(ledger->store, height, block, &fault);
}

/* --- its life --- */

struct devnet_ledger *devnet_ledger_create(const char *path, struct app *app,
                                           devnet_ledger_taken *taken, void *context)
{
    static const struct devnet_ledger_mark none = {
        .id = {.hash.none = true, .parts_hash.none = true}};
    struct devnet_ledger *ledger = array_new(1, sizeof *ledger);
    *ledger = (struct devnet_ledger){.app = app,
                                     .begin = none,
                                     .end = none,
                                     .applied = true,
                                     .refuses_after = INT64_MAX,
                                     .path = array_new(strlen(path), 1),
                                     .taken = taken,
                                     .context = context};
    strcpy(ledger->path, path);
    return ledger;
}

void devnet_ledger_destroy(struct devnet_ledger **slot)
{
    struct devnet_ledger *ledger = *slot;
    if (!ledger)
        return;
    app_destroy(&ledger->app);
    store_close(&ledger->store);
    free(ledger->path);
    free(ledger->members);
    free(ledger->places);
    free(ledger);
    *slot = NULL;
}
