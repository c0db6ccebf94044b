/* Runs the real upgrade state machine through every known kind of fault. upgrade_world.h lists the
 * checks.
 *
 *     test_upgrade_worlds                    scenes, 600 random worlds of 4, 7 and 10 validators, and of small ones all that 5
 *                                            actions lead to
 *     test_upgrade_worlds --full             30,000 random ones, 9 actions
 *     test_upgrade_worlds --seed 17          one random world, with a log
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/coord/upgrade_scenes.h"
#include "tests/coord/upgrade_search.h"
#include "tests/coord/upgrade_world.h"

/* --- random worlds --- */

static uint64_t random_below(uint64_t *state, uint64_t below)
{
    *state ^= *state << 13;
    *state ^= *state >> 7;
    *state ^= *state << 17;
    return (*state >> 11) % below;
}

/* Returns a random kind of upgrade and network, with less than a third of faulty validators. */
static struct world_setup random_setup(uint64_t *random_state)
{
    struct world_setup s = {.kind =
                                (enum ladder_kind)random_below(random_state, LADDER_KIND_COUNT)};
    s.count = 4 + 3 * (uint32_t)random_below(random_state, 3);
    s.liars = (uint32_t)random_below(random_state, (s.count - 1) / 3 + 1);
    s.trial = 3 + (uint32_t)random_below(random_state, TRIAL_MAX - 2);
    s.works = ~UINT64_C(1) | random_below(random_state, 2);
    uint32_t rest = (s.count - 1) / 3 - s.liars; /* further validators that can be faulty */
    if (random_below(random_state, 3) == 0 && rest)
        s.without_agent = (uint32_t)random_below(random_state, rest + 1);
    if (random_below(random_state, 3) == 0 && rest > s.without_agent)
        s.blind = (uint32_t)random_below(random_state, rest - s.without_agent + 1);
    return s;
}

/* The relative frequency of each action, so that worlds differ in what is slow and what is
 * frequent. */
struct action_weights {
    uint64_t weight[ACT_COUNT];
};

static struct action_weights random_action_weights(uint64_t *random_state)
{
    static const uint8_t gossip[] = {1, 3, 12, 50}, lies[] = {1, 4, 15}, time[] = {1, 4, 15};
    struct action_weights weights = {{[ACT_WORK] = 20, [ACT_VOTE] = 25, [ACT_BLOCK] = 25}};
    weights.weight[ACT_GOSSIP] = gossip[random_below(random_state, sizeof gossip)];
    weights.weight[ACT_LIE] = lies[random_below(random_state, sizeof lies)];
    weights.weight[ACT_TIME] = time[random_below(random_state, sizeof time)];
    weights.weight[ACT_CRASH] = random_below(random_state, 3);
    weights.weight[ACT_GIVE_UP] = random_below(random_state, 2);
    weights.weight[ACT_FORGET] = random_below(random_state, 4) == 0;
    return weights;
}

/* Picks a kind of action by its weight, and then one of the possible actions of that kind. */
static const struct world_action *pick_action(const struct world_action *list, uint32_t count,
                                              const struct action_weights *weights,
                                              uint64_t *random_state)
{
    uint32_t kinds[ACT_COUNT] = {0};
    uint64_t total = 0, at;
    for (uint32_t i = 0; i < count; i++)
        kinds[list[i].act]++;
    for (int act = 0; act < ACT_COUNT; act++)
        total += kinds[act] ? weights->weight[act] : 0;
    at = random_below(random_state, total);
    int act = 0;
    for (; !kinds[act] || at >= weights->weight[act]; act++)
        at -= kinds[act] ? weights->weight[act] : 0;
    uint64_t skip = random_below(random_state, kinds[act]);
    for (uint32_t i = 0;; i++)
        if ((int)list[i].act == act && skip-- == 0)
            return &list[i];
}

static void print_failure(const struct world *w, const char *what, uint64_t seed)
{
    const struct world_setup *s = w->setup;
    printf("VIOLATION of %s: %s\n"
           "kind %d, by %s, %u validators, %u liars, %u without an agent, %u blind, "
           "trial %u, works %" PRIx64 "\nrepeat: test_upgrade_worlds --seed %" PRIu64 "\n",
           what, w->detail ? w->detail : "the faults are over, and not all are in one attempt",
           (int)s->kind, w->by_time ? "time" : "height", s->count, s->liars, s->without_agent,
           s->blind, s->trial, s->works & 3, seed);
}

/* Returns whether the upgrade could end after the last attempt whose blocks the world tracks. */
static bool is_near_attempt_limit(const struct world *w)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < world_honest(w); i++)
        most = w->hosts[i].ladder.memory.attempt > most ? w->hosts[i].ladder.memory.attempt : most;
    return most + 4 > ATTEMPTS_SEEN;
}

/* Plays the random world of this seed to its end, and returns whether all invariants held.
 * Counts it in *late if gossip was slower than half a trial. */
static bool run_seed(uint64_t seed, bool verbose, uint64_t *late)
{
    static struct world_action actions[ACTIONS_MAX];
    static struct world w;
    uint64_t random_state = seed * UINT64_C(0x9e3779b97f4a7c15) + 1;
    for (int i = 0; i < 8; i++)
        random_below(&random_state, 2);
    struct world_setup setup = random_setup(&random_state);
    w.by_time = random_below(&random_state, 2);
    world_begin(&w, &setup);
    /* An upgrade tolerates lost journals on one host only. */
    uint32_t forgetful = world_honest(&w) - 1;
    uint64_t steps = random_below(&random_state, 500);
    struct action_weights weights = random_action_weights(&random_state);
    for (uint64_t i = 0; i < steps && !w.broken && !is_near_attempt_limit(&w); i++) {
        uint32_t count = world_actions(&w, actions);
        const struct world_action *a = pick_action(actions, count, &weights, &random_state);
        if ((a->act == ACT_FORGET && a->who != forgetful) ||
            (a->act == ACT_VOTE && w.hosts[a->who].data == 0 && !(setup.works & 1)))
            continue;
        world_act(&w, a);
        if (verbose)
            world_tell(&w, a);
    }
    bool drained = !w.broken && world_drain(&w);
    *late += w.late;
    if (verbose)
        world_tell(&w, &(struct world_action){.act = ACT_TIME});
    if (!w.broken && (drained || w.late))
        return true;
    print_failure(&w, w.broken ? w.broken : "one-end", seed);
    return false;
}

/* Plays the worlds of seeds 1 to `seeds`. Returns false at the first violation. */
static bool run_random_worlds(uint64_t seeds)
{
    uint64_t late = 0;
    for (uint64_t seed = 1; seed <= seeds; seed++)
        if (!run_seed(seed, false, &late))
            return false;
    printf("%" PRIu64 " random worlds, %" PRIu64 " of them with gossip slower than half a trial\n",
           seeds, late);
    return true;
}

/* --- exhaustive search of small worlds --- */

static const struct small_world small_worlds[] = {
    {.name = "fork",
     .setup = {.kind = LADDER_FORK, .count = 4, .liars = 1, .trial = 2, .works = ~UINT64_C(1)},
     .lies = 1,
     .attempts = 1,
     .by_time = true,
     .brink = true},
    {.name = "skip", /* the second attempt uses the heights of the first */
     .setup =
         {.kind = LADDER_SWITCH_SKIP, .count = 4, .liars = 1, .trial = 2, .works = ~UINT64_C(1)},
     .lies = 1,
     .attempts = 2,
     .brink = true},
    {.name = "crash",
     .setup = {.kind = LADDER_SWITCH, .count = 4, .liars = 1, .trial = 2, .works = ~UINT64_C(1)},
     .crashes = 1,
     .attempts = 1,
     .brink = true},
    {.name = "five",
     .setup = {.kind = LADDER_FORK, .count = 5, .liars = 1, .trial = 2, .works = ~UINT64_C(1)},
     .lies = 1,
     .attempts = 1,
     .brink = true},
    {.name = "launch",
     .setup = {.kind = LADDER_FORK, .count = 4, .liars = 1, .trial = 2, .works = ~UINT64_C(1)},
     .lies = 1,
     .attempts = 1,
     .by_time = true},
};

/* Searches every small world to this many actions. Returns whether all invariants held. */
static bool search_small_worlds(uint32_t depth)
{
    bool good = true;
    for (size_t i = 0; i < sizeof small_worlds / sizeof *small_worlds; i++)
        good &= search_world(&small_worlds[i], depth);
    return good;
}

int main(int argc, char **argv)
{
    uint64_t late = 0;
    if (argc == 3 && strcmp(argv[1], "--seed") == 0)
        return !run_seed(strtoull(argv[2], NULL, 10), true, &late);
    if (argc == 2 && strcmp(argv[1], "--scenes") == 0)
        return !scenes_hold();
    if (argc == 3 && strcmp(argv[1], "--random") == 0)
        return !run_random_worlds(strtoull(argv[2], NULL, 10));
    if (argc == 3 && strcmp(argv[1], "--search") == 0)
        return !search_small_worlds((uint32_t)strtoul(argv[2], NULL, 10));
    bool full = argc == 2 && strcmp(argv[1], "--full") == 0;
    bool scenes = scenes_hold(), random = run_random_worlds(full ? 30000 : 600);
    return !(search_small_worlds(full ? 9 : 5) && scenes && random);
}
