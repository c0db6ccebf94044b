/* Chooses where the past of a Cosmos devnet begins (past.h). */
#include "sim/devnet/past.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "coord/open.h"
#include "proto/block/header.h"
#include "sim/devnet/internal.h"

#define CYCLE 16       /* boundaries that share an order, in coord/OPEN.md */
#define CYCLES_MAX 900 /* that are tried; among seven validators, one in 49 fits */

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

/* Returns the first height at which one order ends with validator 0 and the next begins with it. No
 * validator has a longer series of permits. If there is none, any end of an order does. */
static uint64_t find_series_of_permits(const struct devnet_plan *plan,
                                       const struct open_terms *terms)
{
    uint64_t epoch = 4 * (uint64_t)terms->quarter, found = 0;
    struct open_table *table = open_create(plan->count);
    struct open_boundary boundary = {.quarter = terms->quarter,
                                     .members = array_new(plan->count, sizeof *boundary.members),
                                     .count = plan->count};
    assert(table);
    for (uint32_t i = 0; i < plan->count; i++) {
        boundary.members[i] =
            (struct open_member){.power = DEVNET_DCL_POWER, .live = true, .latest = true};
        member_address(plan->seats[i].consensus.public_key, boundary.members[i].address);
    }
    for (uint64_t cycle = 1; cycle <= CYCLES_MAX && found == 0; cycle++) {
        uint64_t height = cycle * CYCLE * epoch;
        if (has_permit_at(table, terms, &boundary, height - 2 * epoch) &&
            has_permit_at(table, terms, &boundary, height))
            found = height;
    }
    free(boundary.members);
    open_destroy(&table);
    return found > 0 ? found : CYCLE * epoch;
}

void devnet_past_plan(struct devnet_plan *plan, int64_t block_ms)
{
    struct open_terms terms;
    if (!open_terms(&terms, plan->chain_id, OPEN_ERA * block_ms))
        return;
    uint64_t height = find_series_of_permits(plan, &terms);
    assert(height > 2 * (uint64_t)OPEN_ERA && height % OPEN_ERA == 0);
    plan->initial_height = height - 2 * (uint64_t)OPEN_ERA;
    plan->time_ms -= OPEN_ERA * block_ms;
}

int64_t devnet_past_get_end(const struct devnet_dir *dir)
{
    static const uint8_t first_chain[HASH_SIZE];
    int64_t initial = (int64_t)dir->genesis.initial_height.n;
    bool has_past = dir->genesis.kind == CHAIN_OPEN && initial > 1 &&
                    memcmp(dir->chain, first_chain, HASH_SIZE) == 0;
    return has_past ? initial + OPEN_ERA : 0;
}
