/* Runs the simulation of a chain without pauses, block by block: produces the blocks and sums up
 * the result. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/compare.h"
#include "sim/base/common.h"
#include "sim/cosmos/cosmos.h"

#define DAY_MS (INT64_C(24) * 60 * 60 * 1000)
#define BEGIN_MS (INT64_C(19675) * DAY_MS) /* midnight, UTC */
#define FOLLOWED (2 * OPEN_ERA)
#define FURTHER_ROUND_MS 1000

enum stream { STREAM_PEOPLE = 300, STREAM_ROUNDS = 302, STREAM_COMMITS, STREAM_REACTIONS };

/* Passes a block to the view that all agents share, and updates the latest draw. The block lists
 * who did not sign the previous one. */
static void feed_block_to_view(struct cosmos_world *world, uint64_t height, int64_t time)
{
    static const uint8_t hash[HASH_SIZE];
    struct view_block block = {.height = height_at(height),
                               .time = {time},
                               .hash = hash,
                               .missing = world->missing,
                               .missing_count = world->missing_count};
    view_block(world->view, &block);
    boundaries_take(world->boundaries, world->view, &block, true);
    view_results(world->view, NULL, 0);
    if (!boundaries_latest(world->boundaries, &world->latest))
        world->latest.draw = NULL;
}

/* Creates the agents' shared view, and feeds it as many past blocks as the draw needs. */
static void create_view(struct cosmos_world *world)
{
    const struct cosmos_config *c = world->config;
    struct view_config config = {.charter = charter_default(c->name, 1, c->block_ms),
                                 .chain = CHAIN_OPEN,
                                 .empty_blocks = true,
                                 .capacity = world->count};
    struct view_change *set = array_new(world->count, sizeof *set);
    world->view = view_create(&config);
    world->boundaries = boundaries_create(c->name, true);
    assert(world->view && world->boundaries);
    for (uint32_t i = 0; i < world->count; i++)
        set[i] =
            (struct view_change){view_enrol(world->view, world->v[i].address), world->v[i].power};
    view_begin(world->view, height_at(1), height_at(world->height - FOLLOWED), set, world->count);
    for (uint64_t back = FOLLOWED + 1; back-- > 0;)
        feed_block_to_view(world, world->height - back, world->time - (int64_t)back * c->block_ms);
    free(set);
}

/* Leaves validator i out of the commit that the next block carries. */
static void add_missing_signature(struct cosmos_world *world, uint32_t i)
{
    world->missing[world->missing_count++] = i;
}

/* Gives each validator its address, its power and its initial state from its plan. */
static void init_validators(struct cosmos_world *world, struct random *people)
{
    const struct cosmos_config *c = world->config;
    for (uint32_t i = 0; i < world->count; i++) {
        struct cosmos_validator *v = &world->v[i];
        for (int b = 0; b < ADDRESS_SIZE; b++)
            v->address[b] = (uint8_t)random_next(people);
        if (c->records)
            memcpy(v->address, c->records[i].address, ADDRESS_SIZE);
        v->plan = &c->plans[i];
        v->power = v->plan->power;
        v->stop = INT64_MAX;
        v->waited = -1;
        v->signs = true;
        v->wants = v->plan->reboot > 0;
        v->lost = v->plan->reboot < 0;
        world->waiting += v->wants;
        world->total += v->power;
        world->power_through[i] = world->total;
    }
}

/* Sets up a run: the random streams, the validators, those that are lost or restart by hand, the
 * time limit, and the view if the strategy is the draw. */
static void init_world(struct cosmos_world *world, const struct cosmos_config *c)
{
    struct random people = random_stream(c->seed, STREAM_PEOPLE, 0);
    world->config = c;
    world->count = c->validators;
    world->rounds = random_stream(c->seed, STREAM_ROUNDS, 0);
    world->commits = random_stream(c->seed, STREAM_COMMITS, 0);
    world->reactions = random_stream(c->seed, STREAM_REACTIONS, 0);
    init_validators(world, &people);
    world->first = world->height = 2 * FOLLOWED + random_below(&people, UINT64_C(1) << 32);
    world->begin = world->time = BEGIN_MS;
    for (uint32_t i = 0; i < world->count; i++) {
        const struct cosmos_plan *plan = &c->plans[i];
        world->v[i].lost |= plan->down == 0 && plan->up == INT64_MAX;
        if (world->v[i].lost && world->v[i].wants) {
            world->v[i].wants = false;
            world->waiting--;
            world->failed += plan->by_hand < 0;
        }
        if (world->v[i].lost)
            add_missing_signature(world, i);
        if (!world->v[i].wants)
            continue;
        int64_t known = plan->by_hand >= 0 ? plan->by_hand : plan->from;
        if (plan->by_hand >= 0)
            cosmos_schedule_stop(world, i, world->begin + plan->by_hand);
        world->last = known > world->last ? known : world->last;
    }
    world->last = world->begin + (c->until ? c->until : world->last + 5 * DAY_MS);
    cosmos_start_nodes(world);
    if (c->strategy == STRATEGY_DRAW)
        create_view(world);
}

/* Returns when a halted chain might have a quorum again: when the next node is back, and a second
 * from now at the latest. */
static int64_t find_next_return_ms(const struct cosmos_world *world)
{
    int64_t latest = world->time + FURTHER_ROUND_MS, back = queue_get_next_ms(&world->returns);
    return back < latest ? back : latest;
}

/* Returns the power that is signing now, and updates the record of the most power down at once. */
static int64_t measure_signing_power(struct cosmos_world *world)
{
    int64_t silent = world->total - world->signing;
    world->most_silent = silent > world->most_silent ? silent : world->most_silent;
    return world->signing;
}

static int64_t sum_lost_power(const struct cosmos_world *world)
{
    int64_t lost = 0;
    for (uint32_t i = 0; i < world->count; i++)
        lost += cosmos_is_lost(world, &world->v[i]) ? world->v[i].power : 0;
    return lost;
}

/* Draws proposers by power until one is running. Returns the time that the failed rounds take. */
static int64_t draw_failed_rounds_ms(struct cosmos_world *world)
{
    int64_t lost_ms = 0;
    for (int round = 0;; round++) {
        uint32_t proposer = random_by_weight(&world->rounds, world->power_through, world->count);
        if (world->v[proposer].signs)
            return lost_ms;
        lost_ms += world->config->round_ms + round * FURTHER_ROUND_MS;
    }
}

/* Advances the time to the next block, waiting for a quorum and for a running proposer, and shows
 * the block to the agents. */
static void produce_block(struct cosmos_world *world)
{
    world->height++;
    cosmos_update_nodes(world, world->time + world->config->block_ms);
    world->halt_from = world->time;
    world->halt_signing = world->total;
    for (int64_t signing; 3 * (signing = measure_signing_power(world)) <= 2 * world->total &&
                          world->time < world->last;) {
        bool for_good = 3 * world->gone >= world->total;
        int64_t next = for_good ? world->last : find_next_return_ms(world);
        world->halt_signing = signing < world->halt_signing ? signing : world->halt_signing;
        world->halted += next - world->time;
        cosmos_update_nodes(world, next);
    }
    world->halt_to = world->time;
    world->time += world->time < world->last ? draw_failed_rounds_ms(world) : 0;
    if (world->view)
        feed_block_to_view(world, world->height, world->time);
}

/* Records whose signatures the latest block lacks: validators that are down, and some at random.
 * The next block carries this list, which only the draw and a trace read. */
static void record_commit(struct cosmos_world *world)
{
    world->missing_count = 0;
    if (!world->view && !world->config->shows_draws)
        return;
    for (uint32_t i = 0; i < world->count; i++)
        if (!world->v[i].signs || random_below(&world->commits, 1000) < world->config->missing)
            add_missing_signature(world, i);
}

/* Returns whether the draw never permits validator i, because its turn and one failure would stop
 * the chain. */
static bool is_too_heavy_for_turn(const struct cosmos_world *world, uint32_t i)
{
    return world->latest.draw &&
           open_answer(world->latest.draw, world->latest.at, i, true).reason == OPEN_TOO_HEAVY;
}

/* Returns whether the validator still wants its restart, and can have one. */
static bool is_waiting(const struct cosmos_world *world, const struct cosmos_validator *v)
{
    return v->wants && v->waited < 0 && !cosmos_is_lost(world, v);
}

static bool is_any_waiting(const struct cosmos_world *world)
{
    for (uint32_t i = world->first_waiting; i < world->count; i++)
        if (is_waiting(world, &world->v[i]))
            return true;
    return false;
}

/* Returns whether nobody is away and nobody waits who can ever get a turn. One cannot if, with the
 * lost power and the reserve for one more loss, a third would be down. */
static bool is_at_rest(const struct cosmos_world *world)
{
    int64_t heaviest = 0, second = 0;
    if (world->away)
        return false;
    if (!world->latest.draw)
        return !is_any_waiting(world);
    int64_t lost = sum_lost_power(world);
    for (const struct cosmos_validator *v = world->v; v < world->v + world->count; v++) {
        int64_t power = cosmos_is_lost(world, v) ? 0 : v->power;
        int64_t lighter = power < heaviest ? power : heaviest;
        second = lighter > second ? lighter : second;
        heaviest = power > heaviest ? power : heaviest;
    }
    for (const struct cosmos_validator *v = world->v; v < world->v + world->count; v++) {
        int64_t reserve = v->power == heaviest ? second : heaviest;
        reserve = reserve > world->total / 20 ? reserve : world->total / 20;
        if (is_waiting(world, v) &&
            (v->stop != INT64_MAX || 3 * (lost + v->power + reserve) < world->total))
            return false;
    }
    return true;
}

/* Notes in the result who is lost or has had no turn, and why. */
static void count_unfinished(const struct cosmos_world *world, struct result *r)
{
    uint32_t without_turn = 0;
    bool at_rest = is_at_rest(world);
    for (uint32_t i = 0; i < world->count; i++) {
        const struct cosmos_validator *v = &world->v[i];
        bool waits = is_waiting(world, v);
        without_turn += waits;
        r->undone |= waits && cosmos_has_agent(v) && !is_too_heavy_for_turn(world, i);
        r->failed += v->wants && v->waited < 0 && !waits && cosmos_has_agent(v);
        if (cosmos_is_lost(world, v) && !r->chain_stopped_for_good)
            jail_note_lost(world->config->jail, i);
    }
    bool for_good = 3 * sum_lost_power(world) >= world->total;
    r->cut_short =
        !at_rest && !for_good && !world->violated && (world->config->until || world->away);
    if (!without_turn || r->cut_short || r->chain_stopped_for_good)
        return;
    snprintf(
        r->undone_why, sizeof r->undone_why, "%s",
        sum_lost_power(world) > 0
            ? "the lost validators, a turn and one more loss would be a third of the voting power"
            : "a turn and one more loss would be a third of the voting power");
}

void cosmos_record_halt(const struct cosmos_world *world, struct report_history *history)
{
    if (world->halt_to == world->halt_from)
        return;
    bool lasts = 3 * sum_lost_power(world) >= world->total;
    if (!lasts)
        history_halt(history,
                     (struct report_halt){.from_ms = world->halt_from, .to_ms = world->halt_to});
    history_point(history, (struct report_point){world->height - world->first - 1, world->halt_from,
                                                 report_share(world->halt_signing, world->total),
                                                 2 * COSMOS_WHOLE / 3 + 1, COSMOS_WHOLE});
}

/* Writes the run's statistics and any violation to the result. */
static void fill_result(struct cosmos_world *world, struct result *r)
{
    int64_t waits[COSMOS_VALIDATORS_MAX];
    uint32_t count = 0;
    r->chain_stopped_for_good = 3 * measure_signing_power(world) <= 2 * world->total;
    if (r->chain_stopped_for_good)
        snprintf(r->stopped_why, sizeof r->stopped_why, "a third of the voting power is lost");
    r->floor = 2 * COSMOS_WHOLE / 3 + 1;
    r->min_live = report_share(world->total - world->most_silent, world->total);
    r->blocks = world->height - world->first;
    r->halted_s = (double)world->halted / 1000;
    r->done = world->done;
    r->failed = world->failed;
    r->missed_blocks_in_set = world->missed;
    count_unfinished(world, r);
    for (uint32_t i = 0; i < world->count; i++) {
        const struct cosmos_validator *v = &world->v[i];
        r->permits += v->by_permit;
        if (v->waited >= 0)
            waits[count++] = v->waited;
    }
    qsort(waits, count, sizeof *waits, compare_int64);
    r->makespan_s = count ? (double)(world->time - world->begin) / 1000 : -1;
    if (count)
        r->wait_s = (double)waits[(count - 1) / 2] / 1000;
    if (!world->violated)
        return;
    r->violation_count = 1;
    r->violations[0] = (struct violation){.validator = VALIDATOR_NONE,
                                          .text = "more is away than the open draw promises"};
    snprintf(r->violations[0].invariant, sizeof r->violations[0].invariant, "%s", world->violated);
}

/* Returns whether an agent still waits for its turn, or is in it. Operators who sleep take hours
 * more, and the draws of that time would cost most of the run. */
static bool needs_draws(const struct cosmos_world *world)
{
    for (const struct cosmos_validator *v = world->v; v < world->v + world->count; v++)
        if (cosmos_has_agent(v) && (v->back || is_waiting(world, v)))
            return true;
    return world->config->shows_draws;
}

void cosmos_simulate(const struct cosmos_config *config, struct result *result)
{
    struct cosmos_world *world = array_new(1, sizeof *world);
    init_world(world, config);
    do {
        produce_block(world);
        cosmos_report_block(world);
        if (world->view)
            cosmos_check_guarantees(world);
        cosmos_schedule_stops(world);
        record_commit(world);
        if (world->view && !needs_draws(world)) {
            view_destroy(&world->view);
            world->latest.draw = NULL;
        }
    } while (!is_at_rest(world) && world->time < world->last && !world->violated);
    cosmos_finish_nodes(world);
    fill_result(world, result);
    view_destroy(&world->view);
    boundaries_destroy(&world->boundaries);
    free(world);
}
