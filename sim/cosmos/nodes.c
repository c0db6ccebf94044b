/* Stops and returns the simulated nodes when their times come. It visits only those whose time has
 * come, since restarts one at a time take more blocks in a larger network. */
#include <stdlib.h>

#include "sim/cosmos/cosmos.h"

/* Returns whether a planned failure keeps the validator's node down at present. */
static bool is_in_outage(const struct cosmos_world *world, const struct cosmos_validator *v)
{
    int64_t since = world->time - world->begin;
    return v->plan->down <= since && since < v->plan->up;
}

bool cosmos_is_lost(const struct cosmos_world *world, const struct cosmos_validator *v)
{
    return v->lost || (v->plan->up == INT64_MAX && is_in_outage(world, v));
}

/* --- what is to come --- */

static void schedule_visit(struct cosmos_world *world, uint32_t i, int64_t time)
{
    queue_put(&world->visits, time, nullptr, i, 0);
}

void cosmos_schedule_stop(struct cosmos_world *world, uint32_t i, int64_t time)
{
    world->v[i].stop = time;
    schedule_visit(world, i, time);
}

/* Schedules the visits for an outage that begins or ends so long after the run's beginning, unless
 * that is later than until_ms. */
static void schedule_outage_change(struct cosmos_world *world, uint32_t i, int64_t at_ms,
                                   int64_t until_ms)
{
    if (at_ms > until_ms || at_ms < world->time - world->begin)
        return;
    schedule_visit(world, i, world->time);
    schedule_visit(world, i, world->begin + at_ms);
}

/* Schedules the visits for the outages from now until so long after the run's beginning. */
static void schedule_outages(struct cosmos_world *world, int64_t until_ms)
{
    for (uint32_t i = 0; i < world->count; i++) {
        const struct cosmos_plan *plan = world->v[i].plan;
        if (plan->down >= plan->up)
            continue;
        schedule_outage_change(world, i, plan->down, until_ms);
        schedule_outage_change(world, i, plan->up, until_ms);
    }
}

void cosmos_start_nodes(struct cosmos_world *world)
{
    world->signing = world->total;
    for (uint32_t i = 0; i < world->count; i++)
        if (world->v[i].lost)
            schedule_visit(world, i, world->time);
    schedule_outages(world, COSMOS_FOREVER_MS);
}

/* --- what is due --- */

/* Updates what follows from the state of validator i's node. */
static void note_node_change(struct cosmos_world *world, uint32_t i)
{
    struct cosmos_validator *v = &world->v[i];
    bool signs = !v->lost && !v->back && !is_in_outage(world, v);
    bool is_gone = cosmos_is_lost(world, v);
    world->signing += (signs - v->signs) * v->power;
    world->gone += (is_gone - v->is_gone) * v->power;
    v->signs = signs;
    v->is_gone = is_gone;
    if (!v->has_changed)
        world->changed[world->changed_count++] = i;
    v->has_changed = true;
}

/* Takes the node of validator i down for its restart, and notes when it is back, if ever. */
static void stop_node(struct cosmos_world *world, uint32_t i)
{
    struct cosmos_validator *v = &world->v[i];
    v->lost = v->plan->reboot == COSMOS_FOREVER_MS;
    v->waited = v->stop - world->begin;
    v->back = v->lost ? 0 : v->stop + v->plan->reboot;
    v->stop = INT64_MAX;
    world->failed += v->lost && cosmos_has_agent(v);
    world->away += !v->lost;
    world->waiting--;
    if (v->back)
        queue_put(&world->returns, v->back, nullptr, i, 0);
}

static bool take_due(struct queue *queue, int64_t time, struct happening *next)
{
    return queue_get_next_ms(queue) <= time && queue_take(queue, next);
}

static bool might_restart(const struct cosmos_validator *v)
{
    return v->wants && v->waited < 0 && !v->is_gone;
}

void cosmos_update_nodes(struct cosmos_world *world, int64_t time)
{
    struct happening next;
    int64_t before = world->time;
    world->time = time;
    if (time < before) {
        schedule_outages(world, before - world->begin);
        world->first_waiting = 0;
    }
    while (take_due(&world->returns, time, &next)) {
        world->v[next.who].back = 0;
        world->away--;
        world->done += cosmos_has_agent(&world->v[next.who]);
        note_node_change(world, next.who);
    }
    while (take_due(&world->visits, time, &next)) {
        if (world->v[next.who].stop <= time)
            stop_node(world, next.who);
        note_node_change(world, next.who);
    }
    while (world->first_waiting < world->count && !might_restart(&world->v[world->first_waiting]))
        world->first_waiting++;
}

/* --- missed blocks --- */

/* Records the blocks that validator i has missed in a row before this height, if any. */
static void end_absence(struct cosmos_world *world, uint32_t i, uint64_t height)
{
    struct cosmos_validator *v = &world->v[i];
    if (v->missed_since == 0)
        return;
    jail_note_misses(world->config->jail, i, v->missed_since, height - v->missed_since);
    if (world->config->missed)
        world->config->missed[i] += (uint32_t)(height - v->missed_since);
    v->missed_since = 0;
}

static int compare_numbers(const void *one, const void *other)
{
    const uint32_t *a = one, *b = other;
    return (*a > *b) - (*a < *b);
}

void cosmos_report_block(struct cosmos_world *world)
{
    qsort(world->changed, world->changed_count, sizeof *world->changed, compare_numbers);
    world->config->watch(world->config->owner, world);
    for (; world->changed_count > 0; world->changed_count--) {
        uint32_t i = world->changed[world->changed_count - 1];
        struct cosmos_validator *v = &world->v[i];
        v->has_changed = false;
        if (v->signs)
            end_absence(world, i, world->height);
        else if (v->missed_since == 0)
            v->missed_since = world->height;
    }
    world->missed += world->away;
}

void cosmos_finish_nodes(struct cosmos_world *world)
{
    for (uint32_t i = 0; i < world->count; i++)
        end_absence(world, i, world->height + 1);
    queue_clear(&world->visits);
    queue_clear(&world->returns);
}
