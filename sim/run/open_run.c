/* Runs one simulation of restarts on a chain without pauses: turns the configuration into a plan
 * for each validator, and records the trace and the history. */
#include "sim/run/run.h"

#include <stdlib.h>
#include <string.h>

#include "sim/base/common.h"
#include "sim/config/people.h"
#include "sim/cosmos/cosmos.h"

#define WHOLE COSMOS_WHOLE

/* The labels of this file's random streams. */
enum chance { CHANCE_ROLES = 400, CHANCE_REBOOT, CHANCE_PEOPLE, CHANCE_FAIL, CHANCE_LOST };

struct open_simulation {
    struct run *run;
    struct trace *trace;
    struct report_history *history; /* the run's, or one for the trace alone */
    uint32_t count;
    struct cosmos_plan *plans;
    uint32_t *open_bar; /* [count] the index plus 1 of a validator's unfinished bar; 0: none */
    int64_t looked_ms;  /* when the nodes were looked at for the previous block */
};

/* --- the validators' plans --- */

/* Draws how long validator v's restart takes. A single configured time is the median of a
 * log-normal distribution. */
static int64_t draw_restart_ms(const struct sim_config *c, uint64_t seed, uint32_t v)
{
    struct random random = random_stream(seed, CHANCE_REBOOT, v);
    return c->reboot.kind == DURATION_CONSTANT
               ? random_lognormal_ms(&random, c->reboot.median_ms, COSMOS_RESTART_SIGMA)
               : duration_draw_ms(&c->reboot, v, &random);
}

/* Returns the restart time `ms`, changed if the restart fails at the configured rate: half of the
 * failures lose the host, and the others take twice as long. */
static int64_t apply_restart_failure(const struct sim_config *c, uint64_t seed, uint32_t v,
                                     int64_t ms)
{
    struct random random = random_stream(seed, CHANCE_FAIL, v);
    if (random_unit(&random) >= c->fail)
        return ms;
    return random_below(&random, 2) ? 2 * ms : COSMOS_FOREVER_MS;
}

/* Creates each validator's plan: whether it has an agent, how long its restart takes, its hours,
 * and whether it is lost. One without an agent restarts by hand, if its operator ever does. `order`
 * holds the validators' numbers and is shuffled. */
static void create_plans(struct open_simulation *simulation, uint32_t *order)
{
    const struct sim_config *c = simulation->run->config;
    uint64_t seed = simulation->run->seed;
    uint32_t with = c->agents >= 0
                        ? (uint32_t)c->agents
                        : simulation->count - config_part(c->no_agent, simulation->count);
    struct random roles = random_stream(seed, CHANCE_ROLES, 0);
    struct random lost = random_stream(seed, CHANCE_LOST, 0);
    random_shuffle(&roles, order, simulation->count);
    for (uint32_t i = 0; i < simulation->count; i++) {
        uint32_t v = order[i];
        struct random random = random_stream(seed, CHANCE_PEOPLE, v);
        bool by_hand = c->lists & LIST_NO_AGENT ? config_lists(c, LIST_NO_AGENT, v) : i >= with;
        int64_t wait_ms = by_hand && config_given(c, "people")
                              ? people_wait_ms(c, seed, v, 0, &random)
                              : PEOPLE_NEVER_MS;
        simulation->plans[v] = (struct cosmos_plan){
            .power = simulation->run->genesis->records[v].power,
            .reboot = by_hand && wait_ms == PEOPLE_NEVER_MS
                          ? 0
                          : apply_restart_failure(c, seed, v, draw_restart_ms(c, seed, v)),
            .by_hand = by_hand ? wait_ms : -1};
        people_hours(c, seed, v, simulation->plans[v].hours);
        simulation->run->result.agents += !by_hand;
    }
    random_shuffle(&lost, order, simulation->count);
    for (uint32_t i = 0; i < simulation->count; i++)
        if (c->lists & LIST_LOST ? config_lists(c, LIST_LOST, order[i]) : i < c->lost)
            simulation->plans[order[i]].up = INT64_MAX;
}

/* --- faults --- */

static bool fault_affects_validator(const struct open_simulation *simulation,
                                    const struct sim_fault *f, uint32_t v)
{
    struct random random =
        random_stream(simulation->run->seed, CHANCE_FAIL, (uint64_t)f->at_ms << 20 | v);
    if (fault_percent(f->who))
        return random_below(&random, 100) < fault_percent(f->who);
    if (strcmp(f->who, "no-agent") == 0)
        return simulation->plans[v].by_hand >= 0;
    return strcmp(f->who, "all") == 0 || fault_names(f->who, v);
}

/* Applies the configured faults to the plans: a hold delays a validator's turn, and any other fault
 * is an outage. No turn begins before the configured opening time. */
static void add_faults_to_plans(struct open_simulation *simulation)
{
    const struct sim_config *c = simulation->run->config;
    for (uint32_t i = 0; i < c->fault_count; i++)
        for (uint32_t v = 0; v < simulation->count; v++) {
            const struct sim_fault *f = &c->faults[i];
            struct cosmos_plan *plan = &simulation->plans[v];
            int64_t end_ms = f->for_ms ? f->at_ms + f->for_ms : INT64_MAX;
            if (!fault_affects_validator(simulation, f, v))
                continue;
            if (f->kind == FAULT_HOLD) {
                plan->from = end_ms;
                if (plan->by_hand >= 0 && plan->by_hand < plan->from)
                    plan->by_hand = plan->from;
            } else {
                plan->down = f->at_ms;
                plan->up = f->kind == FAULT_LOSE_HOST ? INT64_MAX : end_ms;
            }
        }
    for (uint32_t v = 0; v < simulation->count; v++)
        if (simulation->plans[v].from < c->open_ms)
            simulation->plans[v].from = c->open_ms;
}

/* --- the trace and the history --- */

/* Writes the chain and its validators to the trace. */
static void write_trace_header(const struct open_simulation *simulation,
                               const struct cosmos_world *world)
{
    trace_chain(simulation->trace, CHAIN_OPEN, simulation->run->genesis->chain_id, NULL);
    for (uint32_t v = 0; v < simulation->count; v++) {
        struct genesis_record record = simulation->run->genesis->records[v];
        memcpy(record.address, world->v[v].address, ADDRESS_SIZE);
        trace_member(simulation->trace, v, &record, true, simulation->plans[v].by_hand < 0);
    }
    trace_members_end(simulation->trace);
}

/* Writes the draw that all agents compute to the trace, if the latest block is a boundary. Powers
 * are in thousandths. */
static void write_trace_draw(const struct open_simulation *simulation,
                             const struct cosmos_world *world)
{
    const struct boundary *b = &world->latest;
    if (!b->draw || b->at->height.n != world->height)
        return;
    uint32_t live = 0;
    for (uint32_t i = 0; i < b->at->count; i++)
        live += b->at->members[i].live;
    trace_epoch(simulation->trace,
                &(struct draw){.epoch = {world->height / (4 * (uint64_t)b->at->quarter)},
                               .members = b->at->count,
                               .live = live,
                               .candidates = b->draw->listed,
                               .reference = WHOLE,
                               .floor = 2 * WHOLE / 3 + 1,
                               .budget = (int64_t)((double)(b->draw->cap - b->draw->away) * WHOLE /
                                                   (double)b->draw->total),
                               .permits = b->draw->permits,
                               .order = b->draw->order});
}

/* Writes the latest block and its draw to the trace, after the header if it is the first. */
static void write_trace_block(const struct open_simulation *simulation,
                              const struct cosmos_world *world)
{
    static const uint8_t hash[HASH_SIZE];
    if (world->height == world->first + 1)
        write_trace_header(simulation, world);
    trace_block(simulation->trace,
                &(struct view_block){.height = height_at(world->height),
                                     .time = {world->time},
                                     .hash = hash,
                                     .missing = world->missing,
                                     .missing_count = world->missing_count},
                world->count, world->count);
    write_trace_draw(simulation, world);
}

/* Returns whether the latest block has ended a halt, and this time lies in the wait for it. */
static bool is_in_halt(const struct open_simulation *simulation, const struct cosmos_world *world,
                       int64_t time_ms)
{
    return world->halt_from < world->halt_to && simulation->looked_ms <= time_ms &&
           time_ms <= world->halt_to;
}

/* Records in the trace and the history that validator v has stopped or resumed signing since the
 * previous block, if it has. No block shows a restart's times in a halt, so its bar gets them from
 * the plan. */
static void record_node_change(struct open_simulation *simulation, const struct cosmos_world *world,
                               uint32_t v)
{
    struct report_bar *bar =
        simulation->open_bar[v] ? &simulation->history->bars[simulation->open_bar[v] - 1] : NULL;
    bool up = world->v[v].signs;
    const int64_t waited_ms = world->v[v].waited;
    const int64_t stop_ms = waited_ms < 0 ? -1 : world->begin + waited_ms;
    const int64_t back_ms = waited_ms < 0 ? -1 : stop_ms + world->v[v].plan->reboot;
    if (up && !bar && is_in_halt(simulation, world, stop_ms))
        history_bar(simulation->history, (struct report_bar){v, BAR_DOWN, stop_ms, back_ms});
    if (up == !bar)
        return;
    if (up) {
        trace_host(simulation->trace, world->time, v, up, bar->kind == BAR_FAULT);
        bar->to_ms =
            bar->kind == BAR_DOWN && is_in_halt(simulation, world, back_ms) ? back_ms : world->time;
        simulation->open_bar[v] = 0;
        return;
    }
    enum report_bar_kind kind = world->v[v].back ? BAR_DOWN : BAR_FAULT;
    trace_host(simulation->trace, world->time, v, up, kind == BAR_FAULT);
    int64_t from_ms = world->time < world->last ? world->time : world->halt_from;
    if (is_in_halt(simulation, world, stop_ms))
        from_ms = stop_ms;
    simulation->open_bar[v] =
        history_bar(simulation->history, (struct report_bar){v, kind, from_ms, INT64_MAX});
}

/* Updates the progress bar, the trace and the history after each block. */
static void on_block_simulated(void *owner, const struct cosmos_world *world)
{
    struct open_simulation *simulation = owner;
    progress_step(simulation->run->progress,
                  (uint64_t)(world->count - world->waiting) * WHOLE / world->count, NULL);
    if (simulation->trace)
        write_trace_block(simulation, world);
    for (uint32_t i = 0; i < world->changed_count; i++)
        record_node_change(simulation, world, world->changed[i]);
    simulation->looked_ms = world->halt_to;
    if (!simulation->run->history)
        return;
    cosmos_record_halt(world, simulation->history);
    if (3 * world->signing > 2 * world->total || world->halt_to == world->halt_from)
        history_point(simulation->history,
                      (struct report_point){world->height - world->first, world->time,
                                            report_share(world->signing, world->total),
                                            2 * WHOLE / 3 + 1, WHOLE});
}

/* --- the result --- */

/* Returns the time that no schedule can beat while more than two thirds keep signing: the longest
 * restart, or all restarts packed into a third of the power. */
static double compute_lower_bound_s(const struct open_simulation *simulation)
{
    double longest = 0, sum = 0, total = 0;
    for (uint32_t v = 0; v < simulation->count; v++) {
        const struct cosmos_plan *plan = &simulation->plans[v];
        bool lost = plan->reboot == COSMOS_FOREVER_MS || plan->up == INT64_MAX;
        double ms = lost ? 0 : (double)plan->reboot;
        total += (double)plan->power;
        sum += ms * (double)plan->power;
        longest = ms > longest ? ms : longest;
    }
    sum = sum * 3 / total;
    return (sum > longest ? sum : longest) / 1000;
}

/* Simulates the restarts of one run on a chain without pauses, and fills in run->result. `trace`
 * can be NULL. */
void open_run(struct run *run, struct trace *trace)
{
    const struct sim_config *c = run->config;
    struct report_history unseen = {0};
    struct memory memory = {0};
    struct open_simulation simulation = {.run = run,
                                         .trace = trace,
                                         .history = run->history ? run->history : &unseen,
                                         .count = run->genesis->record_count};
    uint32_t *order = memory_take(&memory, simulation.count, sizeof *order);
    simulation.plans = memory_take(&memory, simulation.count, sizeof *simulation.plans);
    simulation.open_bar = memory_take(&memory, simulation.count, sizeof *simulation.open_bar);
    run->result = (struct result){.strategy = strategy_name(c->strategy),
                                  .seed = run->seed,
                                  .by_power = true,
                                  .validators = simulation.count,
                                  .members = simulation.count};
    for (uint32_t v = 0; v < simulation.count; v++)
        order[v] = v;
    create_plans(&simulation, order);
    add_faults_to_plans(&simulation);
    struct cosmos_config config = {.name = run->genesis->chain_id,
                                   .validators = simulation.count,
                                   .block_ms = c->block_time_ms,
                                   .round_ms = COSMOS_ROUND_MS,
                                   .strategy = c->strategy,
                                   .records =
                                       c->genesis[0] || c->node[0] ? run->genesis->records : NULL,
                                   .plans = simulation.plans,
                                   .until = c->until_ms,
                                   .shows_draws = trace != NULL,
                                   .missing = c->missing,
                                   .seed = run->seed,
                                   .jail = run->jail,
                                   .missed = run->missed,
                                   .watch = on_block_simulated,
                                   .owner = &simulation};
    cosmos_simulate(&config, &run->result);
    run->result.lower_bound_s = compute_lower_bound_s(&simulation);
    history_clear(&unseen);
    memory_clear(&memory);
}
