#include <string.h>

#include "proto/gossip/internal.h"

#define KEEP_MS 1000
#define SEEK 5       /* digests go so many times as often while nobody is heard */
#define SEEK_PEERS 2 /* and to so many */
#define BLOCKED_MS 50
#define TIES_MAX 12 /* to which news goes, of those who have chosen us */

/* --- news --- */

/* The first of found are a random choice. */
static uint32_t choose(struct gossip *g, uint32_t *found, uint32_t count, uint32_t wanted)
{
    uint32_t chosen = count < wanted ? count : wanted;
    for (uint32_t i = 0; i < chosen; i++) {
        uint32_t other = i + random_under(g, count - i);
        uint32_t swap = found[i];
        found[i] = found[other];
        found[other] = swap;
    }
    return chosen;
}

/* Ties, of many some by chance; of too few others as well. */
static uint32_t choose_ties(struct gossip *g, uint32_t found[GOSSIP_PEERS_MAX])
{
    uint32_t count = peers_bound(g, found), ties = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t index = found[i];
        if (!g->peers[index].chosen && !g->peers[index].chooses)
            continue;
        found[i] = found[ties];
        found[ties++] = index;
    }
    if (ties >= GOSSIP_TIED)
        return choose(g, found, ties, TIES_MAX);
    return ties + choose(g, found + ties, count - ties, GOSSIP_TIED - ties);
}

static bool is_news_to(const struct gossip *g, const struct peer *p, uint32_t slot)
{
    return slot != p->slot || g->slots[slot].is_void; /* its own it knows */
}

/* What else comes meanwhile goes along, and who shows it is not owed it any more. */
void news_tie(struct gossip *g, uint32_t slot)
{
    uint32_t found[GOSSIP_PEERS_MAX], chosen = choose_ties(g, found);
    for (uint32_t i = 0; i < chosen; i++) {
        struct peer *p = &g->peers[found[i]];
        if (!is_news_to(g, p, slot))
            continue;
        bit_set(p->due[TABLE_NEWEST].owe, slot);
        p->held = true;
    }
    if (!g->holds)
        g->push_at = g->clock_ms + random_under(g, GOSSIP_HOLD_MS);
    g->holds = true;
}

static void push_held(struct gossip *g)
{
    for (uint32_t i = 0; i < g->peers_end; i++) {
        struct peer *p = &g->peers[i];
        if (!p->held)
            continue;
        p->held = false;
        p->due[TABLE_NEWEST].owes = true;
        peer_stir(g, p);
    }
    g->holds = false;
}

static bool has_news(const struct gossip *g)
{
    return g->finals_news || bit_next(g->news[0], g->words, 0) != VALIDATOR_NONE;
}

static void begin_beat(struct gossip *g)
{
    if (!has_news(g))
        g->beat_at = g->clock_ms + jittered(g, g->beat_ms);
}

void news_beat(struct gossip *g, uint32_t slot, uint8_t rounds)
{
    if (bit_get(g->news[rounds - 1], slot))
        return;
    begin_beat(g);
    for (uint8_t i = 0; i < rounds; i++)
        bit_set(g->news[i], slot);
}

/* The second table seldom changes in one place alone, so its digest is what is pushed. */
void news_final(struct gossip *g)
{
    begin_beat(g);
    g->finals_news = GOSSIP_ROUNDS;
}

static void push_finals(struct gossip *g)
{
    uint32_t found[GOSSIP_PEERS_MAX], count = peers_bound(g, found), follow = 0;
    for (uint32_t i = 0; i < count; i++)
        if (g->peers[found[i]].follows)
            found[follow++] = found[i];
    follow = choose(g, found, follow, GOSSIP_TIED);
    for (uint32_t i = 0; i < follow; i++) {
        g->peers[found[i]].due[TABLE_FINAL].digest = true;
        peer_stir(g, &g->peers[found[i]]);
    }
    g->finals_news--;
}

static void owe_news(struct gossip *g, struct peer *p)
{
    for (uint32_t i = 0; (i = bit_next(g->news[0], g->words, i)) != VALIDATOR_NONE; i++)
        if (is_news_to(g, p, i))
            due_owe(&p->due[TABLE_NEWEST], i);
}

/* What is pushed in later beats comes one nearer. */
static void end_round(struct gossip *g)
{
    size_t size = g->words * sizeof *g->bits;
    memmove(g->news[0], g->news[1], (GOSSIP_ROUNDS - 1) * size);
    memset(g->news[GOSSIP_ROUNDS - 1], 0, size);
}

static void push_news(struct gossip *g)
{
    uint32_t found[GOSSIP_PEERS_MAX];
    uint32_t chosen = choose(g, found, peers_bound(g, found), GOSSIP_FANOUT);
    for (uint32_t i = 0; i < chosen; i++) {
        owe_news(g, &g->peers[found[i]]);
        peer_stir(g, &g->peers[found[i]]);
    }
    end_round(g);
    if (g->finals_news)
        push_finals(g);
    g->beat_at = g->clock_ms + jittered(g, g->beat_ms);
}

/* --- digests --- */

static uint32_t longest_silent(const struct gossip *g, const uint32_t *found, uint32_t count)
{
    uint32_t silent = found[0];
    for (uint32_t i = 1; i < count; i++)
        if (g->peers[found[i]].heard_ms < g->peers[silent].heard_ms)
            silent = found[i];
    return silent;
}

bool is_silent(const struct gossip *g)
{
    return g->clock_ms - g->heard_ms > 3 * g->digest_ms;
}

static void send_digest(struct gossip *g)
{
    uint32_t found[GOSSIP_PEERS_MAX], count = peers_bound(g, found);
    bool silent = is_silent(g);
    uint32_t chosen = choose(g, found, count, silent ? SEEK_PEERS : 1);
    if (chosen == 1 && random_under(g, 2) == 0) /* the one that may have gone without a word */
        found[0] = longest_silent(g, found, count);
    for (uint32_t i = 0; i < chosen; i++) {
        struct peer *p = &g->peers[found[i]];
        p->due[TABLE_NEWEST].digest = true;
        peer_stir(g, p);
        p->due[TABLE_FINAL].digest = g->finals > 0 && p->follows;
        p->unanswered += !silent; /* when nobody answers it is we who are cut off */
    }
    g->digest_at = g->clock_ms + jittered(g, silent ? g->digest_ms / SEEK : g->digest_ms);
}

void gossip_tick(struct gossip *g, struct instant now)
{
    clock_advance(g, now);
    if (g->holds && g->clock_ms >= g->push_at)
        push_held(g);
    if (has_news(g) && g->clock_ms >= g->beat_at)
        push_news(g);
    if (g->clock_ms >= g->digest_at)
        send_digest(g);
    if (g->clock_ms >= g->keep_at) {
        peers_keep(g);
        g->keep_at = g->clock_ms + jittered(g, KEEP_MS);
    }
}

/* --- the next beat --- */

static bool anything_due(const struct gossip *g)
{
    for (uint32_t i = 0; (i = stirred_next(g, i)) < g->peers_end; i++)
        if (peer_due(&g->peers[i]))
            return true;
    return false;
}

static bool has_peer(const struct gossip *g)
{
    for (uint32_t i = 0; i < g->peers_end; i++)
        if (g->peers[i].used)
            return true;
    return false;
}

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

struct instant gossip_deadline(const struct gossip *g)
{
    int64_t at = g->keep_at;
    if (has_peer(g))
        at = sooner(at, g->digest_at);
    if (g->holds)
        at = sooner(at, g->push_at);
    if (has_news(g))
        at = sooner(at, g->beat_at);
    if (anything_due(g)) /* after all was taken: a limit is in the way */
        at = sooner(at, g->clock_ms + BLOCKED_MS);
    return instant_after(g->now, at > g->clock_ms ? at - g->clock_ms : 0);
}

bool gossip_gathers(const struct gossip *gossip)
{
    return gossip->holds;
}
