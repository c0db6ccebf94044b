/* Follows blocks, and runs the open draw at each boundary. */
#include "coord/boundary.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMES 128 /* header times kept; more than the blocks of a quarter */
#define AHEAD 64

struct boundaries {
    char chain_id[CHAIN_ID_MAX];
    struct open_terms terms;
    bool reserve;
    bool open;                 /* the terms are known, and allow a draw */
    struct height begun, last; /* the range of blocks seen without a gap */
    struct height full;        /* commits are known from here; HEIGHT_NONE: not yet */
    struct height era;         /* the last multiple of OPEN_ERA; HEIGHT_NONE: none was seen */
    struct instant times[TIMES], era_time;
    struct open_table *table, *ahead;
    struct open_boundary at[2];
    uint32_t now;                 /* index of the latest boundary in `at` */
    const struct open_draw *draw; /* NULL: there is none */
};

struct boundaries *boundaries_create(const char *chain_id, bool reserve)
{
    struct boundaries *b = calloc(1, sizeof *b);
    if (!b)
        return NULL;
    snprintf(b->chain_id, sizeof b->chain_id, "%s", chain_id);
    b->reserve = reserve;
    b->table = open_create(OPEN_MEMBERS_MAX);
    b->ahead = open_create(OPEN_MEMBERS_MAX);
    b->at[0].members = calloc(OPEN_MEMBERS_MAX, sizeof *b->at[0].members);
    b->at[1].members = calloc(OPEN_MEMBERS_MAX, sizeof *b->at[1].members);
    if (!b->table || !b->ahead || !b->at[0].members || !b->at[1].members)
        boundaries_destroy(&b);
    return b;
}

void boundaries_destroy(struct boundaries **boundaries)
{
    struct boundaries *b = *boundaries;
    if (!b)
        return;
    open_destroy(&b->table);
    open_destroy(&b->ahead);
    free(b->at[0].members);
    free(b->at[1].members);
    free(b);
    *boundaries = NULL;
}

/* Computes the terms of the draw from the duration of the era that ends with this block. */
static void start_era(struct boundaries *b, struct instant time)
{
    bool whole = b->era.n > 0 && b->era.n + OPEN_ERA == b->last.n;
    b->open = whole && open_terms(&b->terms, b->chain_id, instant_since(time, b->era_time));
    if (!b->reserve)
        b->terms.reserve = 0;
    b->era = b->last;
    b->era_time = time;
}

/* Copies the validator set V(E + 1) from the view, right after block E. Returns false if it has
 * more than OPEN_MEMBERS_MAX members. */
static bool copy_members_from_view(struct boundaries *b, struct open_boundary *at,
                                   const struct view *view)
{
    struct height next = height_after(b->last, 1);
    at->count = 0;
    for (uint32_t v = 0; v < view_count(view); v++) {
        const struct view_validator *known = view_validator(view, v);
        if (!view_in_set(view, v, next))
            continue;
        if (at->count == OPEN_MEMBERS_MAX)
            return false;
        struct open_member *member = &at->members[at->count++];
        *member = (struct open_member){.power = known->power,
                                       .live = view_signed_lately(view, v, b->terms.quarter),
                                       .latest = view_signed_lately(view, v, 1)};
        memcpy(member->address, known->address, ADDRESS_SIZE);
    }
    return true;
}

/* Assembles the boundary at the latest block, runs its draw and makes it the current one. */
static void draw_at_boundary(struct boundaries *b, const struct view *view)
{
    const struct open_boundary *before = &b->at[b->now];
    struct open_boundary *at = &b->at[1 - b->now];
    uint32_t quarter = b->terms.quarter;
    at->height = b->last;
    at->quarter = quarter;
    at->time = b->times[b->last.n % TIMES];
    at->begin = b->times[(b->last.n - quarter) % TIMES];
    if (!copy_members_from_view(b, at, view))
        return;
    open_follow(at, before->height.n > 0 ? before : NULL);
    b->draw = open_make(b->table, &b->terms, at);
    b->now = 1 - b->now;
}

void boundaries_take(struct boundaries *b, const struct view *view, const struct view_block *block,
                     bool with_commit)
{
    if (block->height.n != b->last.n + 1 || b->begun.n == 0) {
        b->begun = block->height;
        b->full = b->era = HEIGHT_NONE;
        b->open = false;
        b->draw = NULL;
    }
    b->last = block->height;
    b->times[b->last.n % TIMES] = block->time;
    if (!with_commit)
        b->full = HEIGHT_NONE;
    else if (b->full.n == 0)
        b->full = b->last;
    if (b->last.n % OPEN_ERA == 0)
        start_era(b, block->time);
    if (b->open && b->full.n > 0 && b->full.n + b->terms.quarter <= b->last.n + 1 &&
        open_is_boundary(&b->terms, b->last))
        draw_at_boundary(b, view);
}

bool boundaries_latest(const struct boundaries *b, struct boundary *latest)
{
    *latest = (struct boundary){&b->terms, &b->at[b->now], b->draw};
    return b->open && b->draw;
}

struct height boundaries_first(const struct boundaries *b)
{
    uint64_t step = 4 * (uint64_t)b->terms.quarter;
    uint64_t eras = (b->begun.n + OPEN_ERA - 1) / OPEN_ERA + 1; /* the terms need two era heights */
    if (b->open)
        return height_at(b->last.n + step - b->last.n % step);
    return b->last.n < eras * OPEN_ERA ? height_at(eras * OPEN_ERA) : HEIGHT_NEVER;
}

uint32_t boundary_member(const struct boundary *boundary, const uint8_t address[ADDRESS_SIZE])
{
    const struct open_boundary *at = boundary->at;
    for (uint32_t i = 0; i < at->count; i++)
        if (memcmp(at->members[i].address, address, ADDRESS_SIZE) == 0)
            return i;
    return VALIDATOR_NONE;
}

void boundaries_add_past(struct boundaries *b, const struct open_boundary *first)
{
    struct open_boundary *at = &b->at[b->now];
    struct boundary latest;
    if (!boundaries_latest(b, &latest) || at->since.ms > first->time.ms)
        return; /* a boundary was missed since then */
    at->since = first->since;
    for (const struct open_member *was = first->members; was < first->members + first->count;
         was++) {
        uint32_t index = boundary_member(&latest, was->address);
        assert(index != VALIDATOR_NONE);
        struct open_member *member = &at->members[index];
        if (member->seen.ms <= first->time.ms)
            member->seen = was->seen;
        if (member->rested.ms < was->rested.ms)
            member->rested = was->rested;
    }
    b->draw = open_make(b->table, &b->terms, at);
}

struct height boundaries_next(struct boundaries *b, uint32_t member, bool fresh)
{
    struct open_boundary at = b->at[b->now];
    uint64_t step = 4 * (uint64_t)at.quarter;
    for (uint32_t i = 0; b->open && i < AHEAD; i++) {
        at.height = height_after(at.height, step);
        at.time = instant_after(at.time, 4 * b->terms.quarter_ms);
        at.grown = false;
        const struct open_draw *draw = open_make(b->ahead, &b->terms, &at);
        if (draw && open_answer(draw, &at, member, fresh).reason == OPEN_PERMIT)
            return at.height;
    }
    return HEIGHT_NONE;
}
