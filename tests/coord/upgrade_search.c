/* A depth-first search of small upgrade worlds. A "mark" is the digest by which it recognizes a
 * world. */
#include "tests/coord/upgrade_search.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "tests/model/search_table.h"

#define DEPTH_MAX 64
#define SLOTS_MAX ((size_t)1 << 28)
#define DRAIN_ONE_IN 256

struct search {
    const struct small_world *small;
    struct table seen;
    uint64_t worlds, drains;
};

/* --- a digest that ignores the numbering of the hosts --- */

/* Adds the fields of an agent's memory that matter to the digest. */
static struct mark digest_memory(struct mark m, const struct ladder_memory *memory)
{
    const bool flags[] = {memory->begun,    memory->launched, memory->answered, memory->stalled,
                          memory->given_up, memory->voted,    memory->over,     memory->blind,
                          memory->trusted,  memory->borrow,   memory->lost};
    m = mark_flags(m, flags, sizeof flags / sizeof *flags);
    m = mark_add(m, memory->state | (uint64_t)memory->attempt << 8 | (uint64_t)memory->left << 16 |
                        (uint64_t)memory->genesis[0] << 24 | (uint64_t)memory->agents << 32);
    m = mark_add(m, memory->seen.n | memory->own[0].height.n << 16 | memory->own[1].height.n << 32);
    return mark_add(m, memory->own[0].round | (uint64_t)memory->own[1].round << 8);
}

/* Returns the digest of one host and its validator's signatures, without what it knows of the
 * others. */
static struct mark digest_host(const struct search *s, const struct world *w, uint32_t who)
{
    const struct host *h = &w->hosts[who];
    const bool flags[] = {
        h->noted, h->stop, h->read,   h->build,          h->launch,          h->up,
        h->boots, h->copy, h->new_id, h->ladder.stopped, h->journal.launched};
    struct mark m = mark_flags(mark_begin(h->journal.attempt), flags, sizeof flags / sizeof *flags);
    for (uint32_t k = 0; k <= s->small->attempts; k++)
        for (uint32_t p = 0; p <= w->setup->trial; p++)
            m = mark_add(m, w->votes[k][p] >> who & 1);
    m = digest_memory(m, &h->ladder.memory);
    if (s->small->crashes) /* only a crash reads the journal */
        m = digest_memory(m, &h->journal);
    m = mark_add(m, (uint64_t)h->data | h->head.n << 32 | (uint64_t)h->file.round << 48);
    return mark_add(m, h->file.height.n | (uint64_t)(h->ladder.again.ms != INSTANT_NEVER.ms) << 32);
}

/* Packs what is known of one validator into a number, for a digest. */
static uint64_t pack_voice(const struct roll_voice *v)
{
    return v->left | v->against << 4 | (uint64_t)v->record.word << 8 |
           (uint64_t)v->record.attempt << 12 | (uint64_t)v->record.genesis[0] << 16 |
           (v->record.seen.n & 0xffff) << 24;
}

/* Returns the digest of the world with its honest hosts renumbered by `order`. */
static struct mark digest_hosts_in_order(const struct world *w, const struct mark *host,
                                         const uint32_t *order)
{
    uint32_t honest = world_honest(w);
    struct mark m = mark_begin(w->crashes | (uint64_t)w->lies << 8 | (uint64_t)w->late << 16);
    for (uint32_t i = 0; i < honest; i++) {
        const struct host *h = &w->hosts[order[i]];
        m = mark_join(m, host[order[i]]);
        for (uint32_t j = 0; j < w->setup->count; j++) {
            uint32_t of = j < honest ? order[j] : j;
            m = mark_add(m, pack_voice(&h->voices[of]));
            if (w->crashes)
                m = mark_add(m, pack_voice(&h->kept[of]));
        }
    }
    return m;
}

static void swap_indices(uint32_t *a, uint32_t *b)
{
    uint32_t kept = *a;
    *a = *b;
    *b = kept;
}

/* Returns the smallest digest over all permutations of `order` from index `fixed`. */
static struct mark smallest_digest_of_permutations(const struct world *w, const struct mark *host,
                                                   uint32_t *order, uint32_t fixed)
{
    uint32_t honest = world_honest(w);
    if (fixed + 1 >= honest)
        return digest_hosts_in_order(w, host, order);
    struct mark best = smallest_digest_of_permutations(w, host, order, fixed + 1);
    for (uint32_t i = fixed + 1; i < honest; i++) {
        swap_indices(&order[fixed], &order[i]);
        struct mark other = smallest_digest_of_permutations(w, host, order, fixed + 1);
        best = mark_before(other, best) ? other : best;
        swap_indices(&order[fixed], &order[i]);
    }
    return best;
}

/* Returns a digest that is the same for all worlds that differ only in the numbering of their
 * hosts. */
static struct mark digest_world(const struct search *s, const struct world *w)
{
    struct mark host[HOSTS_MAX];
    uint32_t order[HOSTS_MAX];
    for (uint32_t i = 0; i < world_honest(w); i++) {
        order[i] = i;
        host[i] = digest_host(s, w, i);
    }
    return smallest_digest_of_permutations(w, host, order, 0);
}

/* --- the search --- */

/* Returns whether host `who` would learn anything from host `from`. */
static bool would_gossip_bring_news(const struct world *w, uint32_t who, uint32_t from)
{
    const struct host *to = &w->hosts[who], *f = &w->hosts[from];
    struct roll_record record = ladder_record(&f->ladder);
    if (memcmp(&record, &to->voices[from].record, sizeof record) != 0 ||
        f->ladder.memory.left > to->voices[from].left)
        return true;
    for (uint32_t i = 0; i < w->setup->count; i++)
        if (f->voices[i].left > to->voices[i].left || f->voices[i].against > to->voices[i].against)
            return true;
    return false;
}

/* Returns whether the host has a pending build, for an attempt that the search covers. */
static bool has_build_within_limit(const struct small_world *small, const struct host *h)
{
    return h->build && h->order.node.rung.attempt < small->attempts;
}

/* Returns whether the action is within the small world's limits, and can change anything. */
static bool is_action_worth_searching(const struct small_world *small, const struct world *w,
                                      const struct world_action *a)
{
    const struct host *h = &w->hosts[a->who];
    switch (a->act) {
    case ACT_WORK:
        return h->stop || h->read || h->launch || has_build_within_limit(small, h);
    case ACT_VOTE: /* skipped if the block has enough signatures */
        return !world_signed(w, a->who);
    case ACT_TIME: /* only while a deadline is pending */
        return h->ladder.memory.attempt < small->attempts &&
               ladder_deadline(&h->ladder).ms != INSTANT_NEVER.ms;
    case ACT_GOSSIP:
        return would_gossip_bring_news(w, a->who, a->from);
    case ACT_LIE:
        return w->lies < small->lies;
    case ACT_CRASH:
        return w->crashes < small->crashes;
    case ACT_FORGET:
    case ACT_GIVE_UP:
        return false;
    default:
        return true;
    }
}

/* Carries out at once the work that no other host can notice, unless hosts can crash. */
static void run_local_work(const struct small_world *small, struct world *w)
{
    for (uint32_t i = 0; i < world_honest(w) && !small->crashes; i++) {
        const struct host *h = &w->hosts[i];
        while (h->read || (!h->stop && (h->launch || has_build_within_limit(small, h))))
            world_act(w, &(struct world_action){.act = ACT_WORK, .who = i});
    }
}

struct level {
    struct world world;
    struct world_action actions[ACTIONS_MAX], taken;
    /* Actions not tried yet. They are taken from the end, so time and gossip come before blocks. */
    uint32_t left;
};

static void list_level_actions(struct level *level)
{
    level->left = world_actions(&level->world, level->actions);
}

/* Plays a copy of one in DRAIN_ONE_IN worlds to its end without faults, and checks that all
 * hosts reach one attempt. */
static void check_sampled_world_ends(struct search *s, struct world *w)
{
    static struct world drained;
    if (w->broken || w->late || s->worlds % DRAIN_ONE_IN)
        return;
    drained = *w;
    s->drains++;
    /* so short a trial can end before all have heard of it */
    bool ends = world_drain(&drained) || drained.late;
    w->broken = drained.broken;
    if (!w->broken && !ends)
        w->broken = "one-end";
}

/* Applies the level's next action to a copy of its world in `next`. Returns whether that world
 * is new, or was known only at a greater depth. */
static bool try_next_action(struct search *s, struct level *level, struct level *next,
                            uint32_t depth)
{
    const struct world_action *action = &level->actions[--level->left];
    bool fresh;
    if (!is_action_worth_searching(s->small, &level->world, action))
        return false;
    next->world = level->world;
    next->taken = *action;
    world_act(&next->world, action);
    run_local_work(s->small, &next->world);
    uint32_t *away = table_at(&s->seen, digest_world(s, &next->world), depth, &fresh);
    s->worlds += fresh;
    if (fresh)
        check_sampled_world_ends(s, &next->world);
    else if (*away <= depth)
        return false;
    *away = depth;
    return true;
}

static void print_counterexample(const struct search *s, const struct level *levels, uint32_t depth)
{
    for (uint32_t i = 1; i <= depth; i++)
        world_tell(&levels[i].world, &levels[i].taken);
    printf("VIOLATION of %s in world %s\n", levels[depth].world.broken, s->small->name);
}

/* Plays up to the point at which all report STALLED, no one has heard it, and the next block has
 * its signatures. */
static void advance_to_brink(struct world *w)
{
    static const enum world_act acts[] = {ACT_VOTE, ACT_BLOCK, ACT_TIME, ACT_VOTE};
    for (size_t i = 0; i < sizeof acts / sizeof *acts; i++)
        for (uint32_t who = 0; who < world_honest(w); who++)
            world_act(w, &(struct world_action){.act = acts[i], .who = who});
}

/* Visits every world within `most` actions. Prints the path to a violation and returns false if
 * it finds one. */
static bool search_depth_first(struct search *s, uint32_t most)
{
    static struct level levels[DEPTH_MAX];
    uint32_t depth = 0;
    levels[0].world.by_time = s->small->by_time;
    world_begin(&levels[0].world, &s->small->setup);
    if (s->small->brink)
        advance_to_brink(&levels[0].world);
    list_level_actions(&levels[0]);
    for (;;) {
        if (levels[depth].left == 0) {
            if (depth-- == 0)
                return true;
            continue;
        }
        if (!try_next_action(s, &levels[depth], &levels[depth + 1], depth + 1))
            continue;
        if (levels[depth + 1].world.broken) {
            print_counterexample(s, levels, depth + 1);
            return false;
        }
        if (depth + 1 < most)
            list_level_actions(&levels[++depth]);
    }
}

bool search_world(const struct small_world *small, uint32_t depth)
{
    assert(depth < DEPTH_MAX);
    struct search s = {.small = small};
    table_open(&s.seen, SLOTS_MAX);
    bool good = search_depth_first(&s, depth);
    printf("%-8s %" PRIu64 " worlds within %u actions, %" PRIu64 " of them played to the end\n",
           small->name, s.worlds, depth, s.drains);
    table_close(&s.seen);
    return good;
}
