/* Keeps the records in which validators made final statements about the followed upgrade, even
 * after newer records replace them. statement.h explains their standing. */
#include <assert.h>
#include <string.h>

#include "proto/gossip/internal.h"

bool final_about(const struct gossip *g, const struct kept *record)
{
    return g->follows && memcmp(record->gist.statement.plan, g->plan, sizeof g->plan) == 0;
}

uint32_t final_left(const struct gossip *g, const struct kept *record)
{
    return final_about(g, record) ? statement_left(&record->gist.statement) : 0;
}

uint32_t final_most(const struct gossip *g, const struct kept *record)
{
    return final_about(g, record) ? statement_most(&record->gist.statement) : 0;
}

uint32_t final_known(const struct gossip *g, const struct slot *slot)
{
    uint32_t left = slot->record && !slot->is_void ? final_left(g, slot->record) : 0;
    return slot->standing > left ? slot->standing : left;
}

/* Marks the slot's bucket in the table of final records as changed, so that its digest is
 * computed again. */
static void mark_final_bucket_stale(struct gossip *g, const struct slot *slot)
{
    g->bucket_stale[TABLE_FINAL] |= UINT64_C(1) << bucket_of(member_of(g, slot)->address);
}

void final_drop(struct gossip *g, struct slot *slot)
{
    if (!slot->final)
        return;
    pool_drop(g->pool, &slot->final);
    slot->standing = 0;
    g->finals--;
    mark_final_bucket_stale(g, slot);
}

void final_raise(struct gossip *g, uint32_t index, struct kept *record, uint32_t standing)
{
    struct slot *slot = &g->slots[index];
    if (standing <= slot->standing)
        return;
    record->users++; /* before the old one is dropped, which can be the same record */
    final_drop(g, slot);
    slot->final = record;
    slot->standing = standing;
    g->finals++;
    mark_final_bucket_stale(g, slot);
    news_final(g);
}

void final_outlive(struct gossip *g, uint32_t index, const struct kept *next)
{
    struct slot *slot = &g->slots[index];
    uint32_t left = next ? final_left(g, next) : 0;
    if (slot->record && final_left(g, slot->record) > left)
        final_raise(g, index, slot->record, final_left(g, slot->record));
    if (slot->standing <= left)
        final_drop(g, slot);
}

/* --- functions that the agent calls --- */

void gossip_follow(struct gossip *g, const uint8_t plan[HASH_SIZE])
{
    if (g->follows == (plan != NULL) && (!plan || memcmp(g->plan, plan, sizeof g->plan) == 0))
        return;
    for (uint32_t i = 0; i < g->count; i++)
        final_drop(g, &g->slots[i]);
    for (uint32_t i = 0; i < g->peers_end; i++)
        g->peers[i].hello = g->peers[i].used; /* a new hello announces the plan */
    peers_stir(g);
    g->follows = plan != NULL;
    if (plan)
        memcpy(g->plan, plan, sizeof g->plan);
}

void gossip_keep(struct gossip *g, uint32_t attempt)
{
    for (uint32_t i = 0; i < g->count; i++) {
        struct kept *record = g->slots[i].is_void ? NULL : g->slots[i].record;
        if (record && final_most(g, record) == 2 * attempt + 1)
            final_raise(g, i, record, 2 * attempt + 1);
    }
}

bool gossip_recall(struct gossip *gossip, uint32_t standing, const uint8_t *bytes, size_t size)
{
    if (record_extent(bytes, size) != size)
        return false;
    enum merge merge = merge_final(gossip, NULL, standing, bytes, size);
    return merge == MERGE_NEW || merge == MERGE_OLD;
}

void gossip_roll(const struct gossip *g, const void *who, size_t size, const struct statement *own,
                 struct roll *roll)
{
    for (uint32_t i = 0; i < roll->count; i++) {
        uint32_t index = gossip_find(g, (const uint8_t *)who + i * size);
        if (index == VALIDATOR_NONE)
            continue;
        const struct slot *slot = &g->slots[index];
        if (slot->record && !slot->is_void && final_about(g, slot->record)) {
            const struct roll_record words =
                statement_count_words(&slot->record->gist.statement, own);
            roll_hear(roll, i, &words);
        }
        statement_claim(roll, i, final_known(g, slot));
    }
}
