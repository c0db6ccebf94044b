/* Runs small random worlds with every fault that OPEN.md allows for, and checks its promise after
 * every block.
 *
 *     open_search RUNS [FIRST]   RUNS worlds from seed FIRST; prints the seed of a violation
 *                                and exits with status 1
 *     open_search 1 SEED log     one world, with a log
 *
 * A world has up to 16 validators of unequal power, most of them with agents. Every agent computes
 * the draw itself. Some have just started, miss boundaries, are more careful than the rule, or have
 * a wrong clock or a lagging node. Permit holders stop as late and stay down as long as they can.
 * In addition, validators fail and return, others sign at random, commits omit live ones, powers
 * change, members are jailed and return, and the chain stops or changes its pace.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/open.h"

#define COUNT_MAX 16
#define TIMES 1024 /* header times that are kept */
#define NEVER UINT64_MAX

struct agent {
    struct open_member member_buffers[2][COUNT_MAX];
    struct open_boundary boundary[2];
    int turn;
    bool followed, careful;
    int64_t skew; /* of its clock, in ms */
};

struct validator {
    uint8_t address[ADDRESS_SIZE];
    int64_t power;        /* 0: not in the set */
    bool liar;            /* signs at random */
    bool planned;         /* away by a permit */
    uint64_t from;        /* the first block that it does not sign; NEVER: it signs */
    int64_t until;        /* when it is back */
    int64_t failed_at_ms; /* when it failed */
    uint32_t missed;      /* blocks, in a window that spans the run */
    bool signs, was_latest;
    int64_t power_then; /* in V(E + 1) */
    struct agent agent;
};

struct world {
    uint64_t seed, random_state, height;
    int64_t time, block_ms, times[TIMES];
    uint32_t count;
    int64_t calm;     /* the higher, the fewer faults */
    int64_t diligent; /* an agent misses one in this many boundaries */
    struct validator v[COUNT_MAX];
    struct open_terms terms;
    bool open; /* there is an open draw at this pace */
    struct open_table *table;
    uint64_t boundary; /* E */
    int64_t total;     /* of V(E + 1) */
    int64_t begun;     /* the latest time at which a permit was used */
    bool verbose;
    uint64_t turns;
    const char *broken; /* the violated part of the promise; NULL: none */
};

/* Returns the world's next pseudo-random number (SplitMix64). */
static uint64_t next_random(struct world *w)
{
    uint64_t z = w->random_state += UINT64_C(0x9e3779b97f4a7c15);
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

static int64_t random_below(struct world *w, int64_t bound)
{
    return (int64_t)(next_random(w) % (uint64_t)bound);
}

/* Returns true with a probability of 1 in n. */
static bool random_one_in(struct world *w, int64_t n)
{
    return random_below(w, n) == 0;
}

static int64_t block_time_ms(const struct world *w, uint64_t height)
{
    return w->times[height % TIMES];
}

/* --- the chain --- */

/* Resets the world to the pace, history and validators that follow from the seed. */
static void create_random_world(struct world *w, uint64_t seed)
{
    static const int64_t paces[] = {700, 1100, 2600, 5900, 5900, 30000, 58000};
    static const int64_t powers[] = {1, 1, 1, 2, 3, 5};
    struct open_table *table = w->table;
    *w = (struct world){
        .seed = seed, .random_state = seed * 7919, .table = table, .verbose = w->verbose};
    w->block_ms = paces[random_below(w, 7)];
    w->height =
        (uint64_t)(1000 + random_below(w, 100000)) * OPEN_ERA + (uint64_t)random_below(w, OPEN_ERA);
    w->time = INT64_C(1700000000000);
    int64_t pace = w->block_ms, time = w->time;
    uint64_t changed = TIMES;
    if (random_one_in(w, 3)) { /* faster since the last era, as the next one will show */
        changed = OPEN_ERA - (uint64_t)random_below(w, 40);
        w->height += OPEN_ERA - 1 - w->height % OPEN_ERA - (uint64_t)random_below(w, 30);
        w->block_ms = pace / (2 + random_below(w, 3)) + 1;
    }
    for (uint64_t back = 0; back < TIMES; back++, time -= back < changed ? w->block_ms : pace)
        w->times[(w->height - back) % TIMES] = time;
    w->count = (uint32_t)(5 + random_below(w, COUNT_MAX - 4));
    w->calm = (int64_t[]){1, 3, 10}[random_below(w, 3)];
    w->diligent = (int64_t[]){4, 40, 400}[random_below(w, 3)];
    bool equal = random_one_in(w, 3);
    int64_t clocks = random_one_in(w, 4) ? -3600000 : 0;
    for (uint32_t i = 0; i < w->count; i++) {
        struct validator *v = &w->v[i];
        for (int b = 0; b < 8; b++)
            v->address[b] = (uint8_t)(next_random(w) >> 7);
        v->power = equal ? 1000 : 1000 * powers[random_below(w, 6)];
        v->from = NEVER;
        v->liar = random_one_in(w, 8 * w->calm);
        v->agent.careful = random_one_in(w, 4);
        v->agent.skew = clocks + random_below(w, 1000) - 500;
    }
}

/* Decides who signs the current block. Returns their power, and sets *total to that of the set. */
static int64_t pick_signers(struct world *w, int64_t *total)
{
    int64_t power = 0;
    *total = 0;
    for (uint32_t i = 0; i < w->count; i++) {
        struct validator *v = &w->v[i];
        v->signs = v->power && v->from > w->height && !(v->liar && random_one_in(w, 3));
        power += v->signs ? v->power : 0;
        *total += v->power;
    }
    return power;
}

/* Brings back the validators whose downtime is over. */
static void restart_due_validators(struct world *w)
{
    for (uint32_t i = 0; i < w->count; i++)
        if (w->v[i].from <= w->height && w->v[i].until <= w->time) {
            w->v[i].from = NEVER;
            w->v[i].planned = false;
        }
}

/* Lets validators fail, get jailed and return, and changes powers and the block time, all at
 * random. */
static void inject_random_faults(struct world *w)
{
    bool outage = random_one_in(w, 100 * w->calm); /* half of them at once */
    for (uint32_t i = 0; i < w->count; i++) {
        struct validator *v = &w->v[i];
        if (v->from == NEVER && random_one_in(w, outage ? 2 : 100 * w->calm)) {
            v->from = w->height;
            v->failed_at_ms = w->time;
            v->until = w->time +
                       random_below(w, random_one_in(w, 4) ? 3 * OPEN_TURN_MS : 40 * w->block_ms) +
                       1;
            v->planned = false;
        }
        if (v->power && random_one_in(w, 100))
            v->power += random_below(w, 200) - 100;
        if (v->power && v->from <= w->height && random_one_in(w, 200))
            v->power = 0; /* jailed */
        else if (!v->power && v->from == NEVER && random_one_in(w, 20))
            v->power = 1000;
    }
    if (random_one_in(w, 100 * w->calm))
        w->block_ms = 300 + random_below(w, random_one_in(w, 3) ? 1000 : 9000);
}

/* --- the promise --- */

/* Checks the promise of OPEN.md at the current block. Returns the violated part, or NULL. */
static const char *find_violation(const struct world *w)
{
    int64_t planned = 0, silent = 0, lost = 0, heaviest = 0, reserve = w->total / 20;
    int64_t cap = w->total * w->terms.cap / 1000;
    bool begun = false;
    for (uint32_t i = 0; i < w->count; i++) {
        const struct validator *v = &w->v[i];
        bool away = v->from <= w->height, by_permit = away && v->planned;
        bool now = by_permit && v->from > w->boundary;
        begun |= now;
        silent += away || (v->liar && !v->signs) ? v->power_then : 0;
        planned += by_permit ? v->power_then : 0;
        heaviest = by_permit && v->power_then > heaviest ? v->power_then : heaviest;
        /* An earlier failure should have been seen by the draw. */
        if (v->was_latest && !now && !v->signs &&
            (v->liar || v->failed_at_ms >= w->begun - 7 * w->terms.quarter_ms))
            lost += v->power_then;
        if (v->was_latest && !now && v->power_then > reserve)
            reserve = v->power_then;
    }
    if (!begun)
        return NULL;
    if (planned > cap && planned > heaviest + cap / 4)
        return "more are away by permit than the cap allows";
    return lost <= reserve && 3 * silent >= w->total ? "one loss more, and a third is silent"
                                                     : NULL;
}

/* --- producing blocks --- */

/* Produces the next block, and lets time pass until two thirds sign. Returns false if they never
 * do. */
static bool make_block(struct world *w)
{
    int64_t total = 0;
    w->height++;
    restart_due_validators(w);
    inject_random_faults(w);
    pick_signers(w, &total);
    w->broken = find_violation(w);
    for (int waits = 0; 3 * pick_signers(w, &total) <= 2 * total; waits++) {
        if (waits > 200 || total == 0)
            return false;
        w->time += 60000 + random_below(w, 600000);
        restart_due_validators(w);
    }
    w->time += w->block_ms * (9 + random_below(w, 3)) / 10 + (random_one_in(w, 10) ? 4000 : 0) + 1;
    w->times[w->height % TIMES] = w->time;
    return true;
}

/* --- what an agent sees at a boundary --- */

static uint64_t signed_in[COUNT_MAX]; /* bit 0: the last commit of the head */

/* Records the signers of the current block. Omits some at random, as long as two thirds remain. */
static void record_commit(struct world *w)
{
    int64_t total = 0, power = 0;
    for (uint32_t i = 0; i < w->count; i++) {
        total += w->v[i].power;
        power += w->v[i].signs ? w->v[i].power : 0;
    }
    for (uint32_t i = 0; i < w->count; i++) {
        struct validator *v = &w->v[i];
        bool in = v->signs;
        if (in && random_one_in(w, 12 * w->calm) && 3 * (power - v->power) > 2 * total) {
            in = false;
            power -= v->power;
        }
        signed_in[i] = signed_in[i] << 1 | in;
        v->missed += !in && v->power;
    }
}

/* Builds the agent's view of the current boundary. `mask` selects the commits of the last
 * quarter. */
static void observe_boundary(struct world *w, struct agent *a, uint64_t mask)
{
    struct open_boundary *b = &a->boundary[++a->turn % 2],
                         *before = &a->boundary[(a->turn - 1) % 2];
    *b = (struct open_boundary){.height = height_at(w->height),
                                .time = {w->time},
                                .begin = {block_time_ms(w, w->height - w->terms.quarter)},
                                .quarter = w->terms.quarter,
                                .members = a->member_buffers[a->turn % 2]};
    for (uint32_t i = 0; i < w->count; i++) {
        if (!w->v[i].power)
            continue;
        struct open_member *m = &b->members[b->count++];
        *m = (struct open_member){
            .power = w->v[i].power, .live = signed_in[i] & mask, .latest = signed_in[i] & 1};
        memcpy(m->address, w->v[i].address, ADDRESS_SIZE);
    }
    open_follow(b, a->followed ? before : NULL);
    a->followed = true;
}

/* Returns the validator's index among the boundary's members, or VALIDATOR_NONE. */
static uint32_t member_index_of(const struct open_boundary *b, const struct validator *v)
{
    for (uint32_t i = 0; i < b->count; i++)
        if (memcmp(b->members[i].address, v->address, ADDRESS_SIZE) == 0)
            return i;
    return VALIDATOR_NONE;
}

/* Stops the validator's node at a random, possibly late moment, if open_may_stop() allows it
 * then. */
static void use_permit(struct world *w, struct validator *v, const struct open_boundary *b)
{
    uint64_t quarter = w->terms.quarter,
             lag = random_one_in(w, 10) ? (uint64_t)random_below(w, 12) : 0;
    struct height head = height_at(
        w->height + (uint64_t)random_below(w, (int64_t)quarter * (random_one_in(w, 3) ? 4 : 1)));
    struct instant now = {w->time + (int64_t)(head.n - w->height + lag) * w->block_ms +
                          v->agent.skew};
    if (open_may_stop(&w->terms, b, head, now) != OPEN_STOP)
        return;
    v->planned = true;
    /* it signs for up to three seconds more */
    v->from = lag ? w->height + 1 : head.n + 1 + (uint64_t)(random_below(w, 3000) / w->block_ms);
    w->begun = w->time + (int64_t)(head.n - w->height + lag) * w->block_ms;
    v->until =
        w->time + (random_one_in(w, 6) ? OPEN_TURN_MS : (4 + random_below(w, 30)) * w->block_ms);
    w->turns++;
    if (w->verbose)
        printf("%" PRIu64 ": %td leaves from %" PRIu64 " on, q %" PRIu64 ", power %" PRId64
               " of %" PRId64 ", back %" PRId64 " s later\n",
               w->height, v - w->v, v->from, quarter, v->power, w->total,
               (v->until - w->time) / 1000);
}

/* Lets the agent of validator i compute the draw, and use its permit if it gets one and wants a
 * turn. */
static void run_agent_at_boundary(struct world *w, uint32_t i, uint64_t mask)
{
    struct validator *v = &w->v[i];
    struct agent *a = &v->agent;
    if (v->liar || random_one_in(w, w->diligent) || (v->from <= w->height && !random_one_in(w, 4)))
        return;
    a->followed = a->followed && !random_one_in(w, 2 * w->diligent);
    observe_boundary(w, a, mask);
    const struct open_boundary *b = &a->boundary[a->turn % 2];
    struct open_terms terms = w->terms;
    if (a->careful) {
        terms.cap = terms.cap * 3 / 5;
        terms.reserve = 80;
    }
    if (v->from != NEVER || random_one_in(w, 2)) /* it wants no turn */
        return;
    const struct open_draw *d = open_make(w->table, &terms, b);

    if (d && open_answer(d, b, member_index_of(b, v), v->missed <= 1).reason == OPEN_PERMIT)
        use_permit(w, v, b);
}

/* Updates the terms and, if this height is a boundary, lets every agent run its draw. */
static void run_agents_if_boundary(struct world *w)
{
    uint64_t era = w->height - w->height % OPEN_ERA;
    w->open =
        open_terms(&w->terms, "small-1", block_time_ms(w, era) - block_time_ms(w, era - OPEN_ERA));
    if (!w->open || !open_is_boundary(&w->terms, height_at(w->height)))
        return;
    uint64_t mask = (UINT64_C(2) << (w->terms.quarter - 1)) - 1;
    w->boundary = w->height;
    w->total = 0;
    for (uint32_t i = 0; i < w->count; i++) {
        w->v[i].power_then = w->v[i].power;
        w->v[i].was_latest = w->v[i].power && (signed_in[i] & 1);
        w->total += w->v[i].power;
    }
    for (uint32_t i = 0; i < w->count; i++)
        run_agent_at_boundary(w, i, mask);
}

/* Runs the world of this seed. Returns the violated part of the promise, or NULL. */
static const char *run_world(struct world *w, uint64_t seed)
{
    create_random_world(w, seed);
    memset(signed_in, 0xff, sizeof signed_in);
    uint64_t blocks = w->block_ms > 4000 && w->block_ms < 20000 ? 120 : 320;
    while (blocks-- && make_block(w) && !w->broken) {
        run_agents_if_boundary(w); /* a block carries the previous block's signatures */
        record_commit(w);
    }
    return w->broken;
}

int main(int argc, char **argv)
{
    static struct world w;
    uint64_t runs = argc > 1 ? strtoull(argv[1], NULL, 10) : 0, turns = 0;
    uint64_t first = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    if (runs == 0 || argc > 4) {
        fputs("usage: open_search RUNS [FIRST [log]]\n", stderr);
        return 2;
    }
    w.table = open_create(COUNT_MAX);
    w.verbose = argc > 3;
    assert(w.table);
    for (uint64_t seed = first; seed < first + runs; seed++) {
        const char *broken = run_world(&w, seed);
        turns += w.turns;
        if (broken) {
            printf("VIOLATION of %s: seed %" PRIu64 ", block %" PRIu64 "\nrepeat: %s 1 %" PRIu64
                   " log\n",
                   broken, seed, w.height, argv[0], seed);
            return 1;
        }
    }
    printf("%" PRIu64 " worlds, %" PRIu64 " turns, no violation\n", runs, turns);
    open_destroy(&w.table);
    return 0;
}
