/* The strategies that decide when each simulated validator stops its node for a restart. */
#include "sim/cosmos/cosmos.h"

#define MINUTE_MS INT64_C(60000)
#define DAY_MINUTES (24 * 60)
#define STOP_MS 3000 /* the longest time from a permit until the node stops signing */

static bool is_in_maintenance_hours(const struct cosmos_world *world, const int32_t hours[2])
{
    int64_t minute = world->time / MINUTE_MS % DAY_MINUTES;
    int64_t since = (minute - hours[0] + DAY_MINUTES) % DAY_MINUTES;
    return hours[0] == hours[1] || since < (hours[1] - hours[0] + DAY_MINUTES) % DAY_MINUTES;
}

/* Returns whether the validator still wants a restart, has none scheduled, is signing, and is
 * allowed to begin at this time. */
static bool is_ready_to_restart(const struct cosmos_world *world, const struct cosmos_validator *v)
{
    return v->wants && v->waited < 0 && v->stop == INT64_MAX && v->signs &&
           world->time - world->begin >= v->plan->from &&
           is_in_maintenance_hours(world, v->plan->hours);
}

/* Schedules the stop of each ready validator that the open draw permits, if the latest block is a
 * boundary of the draw. */
static void stop_permit_holders(struct cosmos_world *world)
{
    const struct boundary *b = &world->latest;
    bool holds[COSMOS_VALIDATORS_MAX] = {false};
    if (!b->draw || b->at->height.n != world->height)
        return;
    /* A validator that has not been down in this run was not down in the two hours before it
     * either. */
    for (uint32_t i = 0; i < b->draw->permits; i++)
        holds[b->draw->order[i]] =
            open_answer(b->draw, b->at, b->draw->order[i], true).reason == OPEN_PERMIT;
    for (uint32_t i = 0; i < world->count; i++) {
        struct cosmos_validator *v = &world->v[i];
        if (holds[i] && is_ready_to_restart(world, v) &&
            open_may_stop(b->terms, b->at, b->at->height, b->at->time) == OPEN_STOP) {
            cosmos_schedule_stop(world, i,
                                 world->time + (int64_t)random_below(&world->reactions, STOP_MS));
            v->by_permit = true;
        }
    }
}

/* Schedules the stop of each ready validator at a random moment within span_ms of its earliest
 * time. */
static void stop_at_random_times(struct cosmos_world *world, int64_t span_ms)
{
    for (uint32_t i = 0; i < world->count; i++)
        if (is_ready_to_restart(world, &world->v[i]))
            cosmos_schedule_stop(world, i,
                                 world->begin + world->v[i].plan->from +
                                     (int64_t)random_below(&world->reactions, (uint64_t)span_ms));
}

/* Stops every ready validator at the present block. */
static void stop_all_now(struct cosmos_world *world)
{
    for (uint32_t i = 0; i < world->count; i++)
        if (is_ready_to_restart(world, &world->v[i]))
            cosmos_schedule_stop(world, i, world->time);
}

/* Returns whether `power` can go down in addition to `away`: both fit the cap of a tenth of the
 * total (a twentieth on a fast chain), or at most a quarter of the cap is in use. */
static bool fits_cap(const struct cosmos_world *world, int64_t away, int64_t power)
{
    int64_t cap = world->total / (world->config->block_ms <= 1000 ? 20 : 10);
    return away + power <= cap || away <= cap / 4;
}

/* Stops ready validators until the cap is full, as a central scheduler would. The heaviest go
 * first, because light ones fit into any gap. */
static void stop_as_many_as_fit(struct cosmos_world *world)
{
    int64_t away = 0;
    for (uint32_t i = 0; i < world->count; i++)
        away += world->v[i].back || world->v[i].stop != INT64_MAX ? world->v[i].power : 0;
    for (uint32_t i = 0; i < world->count; i++)
        if (is_ready_to_restart(world, &world->v[i]) && fits_cap(world, away, world->v[i].power)) {
            cosmos_schedule_stop(world, i, world->time);
            away += world->v[i].power;
        }
}

/* Stops the first ready validator if no other is restarting. */
static void stop_one_at_a_time(struct cosmos_world *world)
{
    for (uint32_t i = world->first_waiting; i < world->count && world->away == 0; i++)
        if (is_ready_to_restart(world, &world->v[i])) {
            cosmos_schedule_stop(world, i, world->time);
            return;
        }
}

void cosmos_schedule_stops(struct cosmos_world *world)
{
    switch (world->config->strategy) {
    case STRATEGY_DRAW:
        stop_permit_holders(world);
        return;
    case STRATEGY_RANDOM_DELAY: /* each at any moment of an hour */
        stop_at_random_times(world, 60 * MINUTE_MS);
        return;
    case STRATEGY_ALL_AT_ONCE: /* within a minute */
        if (world->config->together)
            stop_all_now(world);
        else
            stop_at_random_times(world, MINUTE_MS);
        return;
    case STRATEGY_ONE_LOCK:
        stop_one_at_a_time(world);
        return;
    default: /* an omniscient scheduler fills the draw's cap */
        stop_as_many_as_fit(world);
        return;
    }
}
