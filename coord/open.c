/* Computes the open draw, as OPEN.md specifies it. */
#include "coord/open.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "coord/lots.h"

#define OPEN_TAG "stagger/open/1"
#define CYCLE 16 /* boundaries that share an order */
#define QUARTER_MIN_MS 4000
#define HURRIED_MS 2000
#define BLOCK_MAX_MS 60000
#define FAST_BLOCK_MS 1000 /* up to this block time, an absent proposer costs several blocks */
#define LONG_AGO ((struct instant){INT64_MIN})

struct open_table {
    struct open_draw draw;
    struct digest *digest;
    struct lot *lots;
    uint32_t *order, *places;
    uint32_t capacity;
    struct { /* what `lots` were drawn and sorted for */
        char chain_id[CHAIN_ID_MAX];
        uint64_t cycle;
        uint32_t count;
        uint8_t (*addresses)[ADDRESS_SIZE];
    } sorted;
};

struct open_table *open_create(uint32_t capacity)
{
    struct open_table *t = calloc(1, sizeof *t);
    if (!t)
        return NULL;
    assert(capacity > 0 && capacity <= OPEN_MEMBERS_MAX);
    t->capacity = capacity;
    t->digest = digest_create();
    t->lots = calloc(capacity, sizeof *t->lots);
    t->order = calloc(capacity, sizeof *t->order);
    t->places = calloc(capacity, sizeof *t->places);
    t->sorted.addresses = calloc(capacity, sizeof *t->sorted.addresses);
    if (!t->digest || !t->lots || !t->order || !t->places || !t->sorted.addresses)
        open_destroy(&t);
    return t;
}

void open_destroy(struct open_table **table)
{
    if (!*table)
        return;
    digest_destroy(&(*table)->digest);
    free((*table)->lots);
    free((*table)->order);
    free((*table)->places);
    free((*table)->sorted.addresses);
    free(*table);
    *table = NULL;
}

bool open_terms(struct open_terms *terms, const char *chain_id, int64_t span_ms)
{
    size_t length = strlen(chain_id);
    if (length == 0 || length >= CHAIN_ID_MAX || span_ms < OPEN_ERA ||
        span_ms > (int64_t)OPEN_ERA * BLOCK_MAX_MS)
        return false;
    *terms = (struct open_terms){.quarter = 1, .cap = 100, .reserve = 50};
    memcpy(terms->chain_id, chain_id, length);
    while (terms->quarter < OPEN_ERA / 4 && terms->quarter * span_ms < OPEN_ERA * QUARTER_MIN_MS)
        terms->quarter *= 2;
    terms->quarter_ms = terms->quarter * span_ms / OPEN_ERA;
    if (span_ms <= OPEN_ERA * FAST_BLOCK_MS)
        terms->cap = 50;
    return true;
}

/* --- carrying history from one boundary to the next --- */

/* Returns the member of `b` with the address of `m`, or NULL. Tries index `hint` first, because
 * sets change little. */
static const struct open_member *find_member_by_address(const struct open_boundary *b,
                                                        const struct open_member *m, uint32_t hint)
{
    if (hint < b->count && memcmp(b->members[hint].address, m->address, ADDRESS_SIZE) == 0)
        return &b->members[hint];
    for (uint32_t i = 0; i < b->count; i++)
        if (memcmp(b->members[i].address, m->address, ADDRESS_SIZE) == 0)
            return &b->members[i];
    return NULL;
}

void open_follow(struct open_boundary *now, const struct open_boundary *before)
{
    bool next = before && before->height.n + 4 * (uint64_t)before->quarter == now->height.n;
    now->since = next ? before->since : now->time;
    now->grown = now->height.n % OPEN_ERA == 0 && !(next && now->quarter <= before->quarter);
    for (uint32_t i = 0; i < now->count; i++) {
        struct open_member *m = &now->members[i];
        const struct open_member *was = next ? find_member_by_address(before, m, i) : NULL;
        m->seen = was && !m->live ? was->seen : now->time;
        m->rested = was ? was->rested : LONG_AGO;
        if (was && !was->live && !m->live)
            m->rested = now->time;
    }
}

/* --- handing out permits --- */

/* Returns total * part / 1000, without overflow. */
static int64_t thousandths_of(int64_t total, uint32_t part)
{
    return total / 1000 * part + total % 1000 * part / 1000;
}

/* Returns whether `then` is less than the longest turn before the boundary. */
static bool is_within_turn(const struct open_boundary *b, struct instant then)
{
    return instant_since(b->time, then) < OPEN_TURN_MS;
}

/* Returns the power whose sudden loss a permit for this member must leave room for: that of the
 * heaviest other live member, and at least the draw's reserve. */
static int64_t reserve_for_member(const struct open_draw *d, const struct open_boundary *b,
                                  uint32_t member)
{
    const struct open_member *m = &b->members[member];
    int64_t heaviest = m->live && m->power == d->heaviest ? d->second_heaviest : d->heaviest;
    if (d->no_reserve || heaviest < d->reserve)
        heaviest = d->reserve;
    return heaviest;
}

/* Returns whether `power` more can go down, in addition to what is away and `given`. For a heavy
 * member the cap rises to its own power plus a quarter of the cap. */
static bool fits_under_cap(const struct open_draw *d, int64_t given, int64_t power)
{
    int64_t alone = power + d->cap / 4;
    return d->away + given + power <= (alone > d->cap ? alone : d->cap);
}

/* Returns whether more than two thirds still sign without `lacking`, `power` and `reserve`. */
static bool leaves_two_thirds(const struct open_draw *d, int64_t lacking, int64_t power,
                              int64_t reserve)
{
    return lacking + power + reserve <= (d->total - 1) / 3;
}

static void note_live_power(struct open_draw *d, int64_t power)
{
    if (power > d->heaviest) {
        d->second_heaviest = d->heaviest;
        d->heaviest = power;
    } else if (power > d->second_heaviest) {
        d->second_heaviest = power;
    }
}

/* Computes the draw's total, lacking, away and greatest powers, cap and reserve. Returns false
 * for an empty set or a power that is out of range. */
static bool sum_member_powers(struct open_draw *d, const struct open_terms *terms,
                              const struct open_boundary *b)
{
    for (uint32_t i = 0; i < b->count; i++) {
        const struct open_member *m = &b->members[i];
        if (m->power < 1 || m->power > OPEN_POWER_MAX - d->total)
            return false;
        d->total += m->power;
        d->lacking += m->latest ? 0 : m->power;
        d->away += !m->live && is_within_turn(b, m->seen) ? m->power : 0;
        if (m->live)
            note_live_power(d, m->power);
    }
    d->cap = thousandths_of(d->total, terms->cap);
    d->reserve = thousandths_of(d->total, terms->reserve);
    d->no_reserve = terms->reserve == 0;
    return b->count > 0;
}

/* Orders the members by their lots of this cycle. That is most of a draw's work, so it is not
 * repeated while the chain, the cycle and the members are the same. */
static void sort_by_lot(struct open_table *t, const struct open_terms *terms,
                        const struct open_boundary *b, uint64_t cycle)
{
    bool is_same = t->sorted.cycle == cycle && t->sorted.count == b->count &&
                   strcmp(t->sorted.chain_id, terms->chain_id) == 0;
    for (uint32_t i = 0; is_same && i < b->count; i++)
        is_same = memcmp(t->sorted.addresses[i], b->members[i].address, ADDRESS_SIZE) == 0;
    if (is_same)
        return;
    struct lots lots = lots_begin(t->digest, OPEN_TAG, terms->chain_id, cycle, NULL, 0);
    for (uint32_t i = 0; i < b->count; i++) {
        memcpy(t->sorted.addresses[i], b->members[i].address, ADDRESS_SIZE);
        t->lots[i] = lots_draw(&lots, 0, i, t->sorted.addresses[i]);
    }
    lots_sort(t->lots, b->count);
    memcpy(t->sorted.chain_id, terms->chain_id, sizeof t->sorted.chain_id);
    t->sorted.cycle = cycle;
    t->sorted.count = b->count;
}

/* Puts the eligible live members into the queue, ordered by lot. The order is new every 16
 * boundaries, and each boundary starts a sixteenth further into it. */
static void build_queue(struct open_table *t, const struct open_terms *terms,
                        const struct open_boundary *b)
{
    struct open_draw *d = &t->draw;
    uint64_t number = b->height.n / (4 * (uint64_t)terms->quarter);
    uint32_t first = (uint32_t)(number % CYCLE * b->count / CYCLE);
    sort_by_lot(t, terms, b, number / CYCLE);
    d->for_rested = number % 2 == 0;
    for (uint32_t i = 0; i < b->count; i++) {
        uint32_t member = t->lots[(first + i) % b->count].validator;
        const struct open_member *m = &b->members[member];
        if (m->live && (d->for_rested || !is_within_turn(b, m->rested)))
            t->order[d->listed++] = member;
        t->places[member] = UINT32_MAX;
    }
    for (uint32_t i = 0; i < d->listed; i++)
        t->places[t->order[i]] = i;
}

/* Grants permits from the front of the queue, and stops at the first member that does not fit. */
static void grant_permits(struct open_draw *d, const struct open_boundary *b)
{
    int64_t heaviest = 0;
    while (!b->grown && d->permits < d->listed) {
        uint32_t member = d->order[d->permits];
        int64_t power = b->members[member].power;
        if (!fits_under_cap(d, d->given, power) ||
            !leaves_two_thirds(d, d->lacking + d->given, power, reserve_for_member(d, b, member)))
            break;
        assert(b->members[member].live);
        d->given += power;
        d->permits++;
        heaviest = power > heaviest ? power : heaviest;
    }
    int64_t alone = heaviest + d->cap / 4;
    assert(!d->permits || d->away + d->given <= (alone > d->cap ? alone : d->cap));
}

const struct open_draw *open_make(struct open_table *table, const struct open_terms *terms,
                                  const struct open_boundary *boundary)
{
    struct open_draw *d = &table->draw;
    assert(open_is_boundary(terms, boundary->height) && boundary->quarter == terms->quarter);
    *d = (struct open_draw){.order = table->order, .places = table->places};
    if (boundary->count > table->capacity || !sum_member_powers(d, terms, boundary))
        return NULL;
    build_queue(table, terms, boundary);
    grant_permits(d, boundary);
    return d;
}

/* --- the result for one member --- */

/* Returns the heaviest member that is away (if `silent`) or absent from the last commit (if
 * not), or VALIDATOR_NONE. */
static uint32_t find_heaviest_missing(const struct open_boundary *b, bool silent)
{
    uint32_t who = VALIDATOR_NONE;
    for (uint32_t i = 0; i < b->count; i++) {
        const struct open_member *m = &b->members[i];
        bool missing = silent ? !m->live && is_within_turn(b, m->seen) : !m->latest;
        if (missing && (who == VALIDATOR_NONE || m->power > b->members[who].power))
            who = i;
    }
    return who;
}

/* Returns the member's position in the queue, or the queue's length if it is not in it. */
static uint32_t position_in_queue(const struct open_draw *d, uint32_t member)
{
    return d->places[member] < d->listed ? d->places[member] : d->listed;
}

/* Returns what would deny the member a permit even if it were first in the queue, or
 * OPEN_IN_LINE if nothing would. */
static enum open_reason find_obstacle_to_permit(const struct open_draw *d,
                                                const struct open_boundary *b, uint32_t member,
                                                bool fresh)
{
    const struct open_member *m = &b->members[member];
    int64_t reserve = reserve_for_member(d, b, member);
    if (!m->live)
        return OPEN_SILENT;
    if (!leaves_two_thirds(d, 0, m->power, reserve))
        return OPEN_TOO_HEAVY;
    if (!fits_under_cap(d, 0, m->power))
        return OPEN_OTHERS_AWAY;
    if (!leaves_two_thirds(d, d->lacking, m->power, reserve))
        return OPEN_TOO_FEW;
    if (b->grown)
        return OPEN_NEW_PACE;
    if (!d->for_rested && is_within_turn(b, m->rested))
        return OPEN_RESTED;
    return !d->for_rested && !fresh && is_within_turn(b, b->since) ? OPEN_UNKNOWN : OPEN_IN_LINE;
}

struct open_answer open_answer(const struct open_draw *draw, const struct open_boundary *boundary,
                               uint32_t member, bool fresh)
{
    struct open_answer a = {.reason = OPEN_NOT_MEMBER, .who = VALIDATOR_NONE};
    if (member >= boundary->count)
        return a;
    a.reason = find_obstacle_to_permit(draw, boundary, member, fresh);
    if (a.reason == OPEN_OTHERS_AWAY || a.reason == OPEN_TOO_FEW)
        a.who = find_heaviest_missing(boundary, a.reason == OPEN_OTHERS_AWAY);
    if (a.reason != OPEN_IN_LINE)
        return a;
    a.before = position_in_queue(draw, member);
    if (a.before < draw->permits)
        a.reason = OPEN_PERMIT;
    else
        a.who = draw->order[a.before == draw->permits ? a.before - 1 : draw->permits];
    return a;
}

enum open_stop open_may_stop(const struct open_terms *terms, const struct open_boundary *boundary,
                             struct height head, struct instant now)
{
    if (head.n < boundary->height.n || head.n - boundary->height.n >= terms->quarter)
        return OPEN_STOP_LATE;
    if (instant_since(boundary->time, boundary->begin) < HURRIED_MS)
        return OPEN_STOP_HURRIED;
    if (instant_since(boundary->time, now) > terms->quarter_ms)
        return OPEN_STOP_CLOCK;
    if (instant_since(now, boundary->begin) > 6 * terms->quarter_ms)
        return OPEN_STOP_STALE;
    return OPEN_STOP;
}

static const struct {
    const char *code, *sentence;
} reasons[] = {
    [OPEN_PERMIT] = {"permit", "it can stop its node now"},
    [OPEN_NOT_MEMBER] = {"not-member", "it is not in the validator set: it needs no turn"},
    [OPEN_SILENT] = {"silent", "none of the latest commits has its signature: it needs no turn"},
    [OPEN_TOO_HEAVY] =
        {"too-heavy",
         "without it and one more the chain would stop, so it gets no turn: use a quiet hour and "
         "`stagger pause --force --reason TEXT`; a few equally strong validators can all set "
         "charter.reserve = 0"},
    [OPEN_NEW_PACE] = {"new-pace",
                       "the chain's blocks have changed their pace: the next draw decides"},
    [OPEN_RESTED] = {"rested", "it was down lately, so it waits for the next draw"},
    [OPEN_UNKNOWN] = {"unknown", "it might have been down lately, so it waits for the next draw"},
    [OPEN_OTHERS_AWAY] = {"others-away", "as much voting power is down as can be at the same time"},
    [OPEN_TOO_FEW] = {"too-few",
                      "so much voting power is missing that one more loss would stop the chain"},
    [OPEN_IN_LINE] = {"in-line", "others are ahead of it in this draw"},
};

const char *open_reason_code(enum open_reason reason)
{
    assert((size_t)reason < sizeof reasons / sizeof *reasons);
    return reasons[reason].code;
}

const char *open_reason_sentence(enum open_reason reason)
{
    assert((size_t)reason < sizeof reasons / sizeof *reasons);
    return reasons[reason].sentence;
}

const char *open_stop_sentence(enum open_stop stop)
{
    static const char *const sentences[] = {
        [OPEN_STOP] = "the permit is valid",
        [OPEN_STOP_LATE] = "it is too late to stop by the latest draw: a later one decides",
        [OPEN_STOP_STALE] = "the latest blocks are old: the chain has stopped, or this node lags",
        [OPEN_STOP_HURRIED] =
            "blocks come faster than they did: turns wait until the draw knows the new pace",
        [OPEN_STOP_CLOCK] =
            "this host's clock is behind the chain's: set it, for example with chrony",
    };
    assert((size_t)stop < sizeof sentences / sizeof *sentences);
    return sentences[stop];
}
