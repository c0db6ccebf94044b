/* Chooses the keys and the genesis of a Cosmos devnet with a past (past.h). */
#include "sim/devnet/past.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "coord/open.h"
#include "proto/block/header.h"
#include "sim/devnet/internal.h"

/* At the default pace, a new order of the queue begins at this height (coord/OPEN.md). */
#define NEW_ORDER_HEIGHT 1024
#define INITIAL_HEIGHT (NEW_ORDER_HEIGHT - 2 * OPEN_ERA)
#define KEY_TRIES_MAX 7000 /* among seven validators, one choice of keys in 49 fits */

/* Returns whether validator 0 has a permit at this boundary while all validators sign. */
static bool has_permit_at(struct open_table *table, const struct open_terms *terms,
                          struct open_boundary *boundary, uint64_t height)
{
    boundary->height = height_at(height);
    open_follow(boundary, NULL);
    boundary->grown = false;
    const struct open_draw *draw = open_make(table, terms, boundary);
    return draw && open_answer(draw, boundary, 0, true).reason == OPEN_PERMIT;
}

/* Returns whether one order ends with validator 0 and the next begins with it. No validator has a
 * longer series of permits. */
static bool has_series_of_permits(const struct devnet_seat *seats, uint32_t count,
                                  const struct open_terms *terms)
{
    uint64_t epoch = 4 * (uint64_t)terms->quarter;
    struct open_table *table = open_create(count);
    struct open_boundary boundary = {.quarter = terms->quarter,
                                     .members = array_new(count, sizeof *boundary.members),
                                     .count = count};
    assert(table);
    for (uint32_t i = 0; i < count; i++) {
        boundary.members[i] =
            (struct open_member){.power = DEVNET_DCL_POWER, .live = true, .latest = true};
        member_address(seats[i].consensus.public_key, boundary.members[i].address);
    }
    bool has_series = has_permit_at(table, terms, &boundary, NEW_ORDER_HEIGHT - 2 * epoch) &&
                      has_permit_at(table, terms, &boundary, NEW_ORDER_HEIGHT);
    free(boundary.members);
    open_destroy(&table);
    return has_series;
}

bool devnet_past_choose_keys(const struct devnet_dir *dir, const char *chain_id,
                             struct devnet_seat *seats, struct fault *fault)
{
    uint32_t count = dir->genesis.count;
    struct open_terms terms;
    assert(!dir->seeded && count > 0);
    if (!open_terms(&terms, chain_id, OPEN_ERA * dir->block_time_ms))
        return true;
    for (uint32_t i = 0; i < KEY_TRIES_MAX && !has_series_of_permits(seats, count, &terms); i++)
        if (!devnet_seat_make(&seats[i % count], i % count, false, 0, fault))
            return false;
    return true;
}

void devnet_past_plan(struct devnet_plan *plan, int64_t block_ms)
{
    plan->initial_height = INITIAL_HEIGHT;
    plan->time_ms -= OPEN_ERA * block_ms;
}

int64_t devnet_past_get_end(const struct devnet_dir *dir)
{
    static const uint8_t first_chain[HASH_SIZE];
    int64_t initial = (int64_t)dir->genesis.initial_height.n;
    bool has_past = dir->genesis.kind == CHAIN_OPEN && initial == INITIAL_HEIGHT &&
                    memcmp(dir->chain, first_chain, HASH_SIZE) == 0;
    return has_past ? initial + OPEN_ERA : 0;
}
