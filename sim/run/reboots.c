/* --then-reboot: after a simulated upgrade, simulates a rolling restart of the network that
 * results. */
#include "sim/run/run.h"

#include <stdlib.h>
#include <string.h>

/* Adds the violations of `from` to those of `to`, as far as there is room. All are counted. */
static void append_violations(struct result *to, const struct result *from)
{
    uint32_t kept =
        from->violation_count < VIOLATIONS_KEPT ? from->violation_count : VIOLATIONS_KEPT;
    for (uint32_t i = 0; i < kept && to->violation_count + i < VIOLATIONS_KEPT; i++)
        to->violations[to->violation_count + i] = from->violations[i];
    to->violation_count += from->violation_count;
}

/* Merges the result of the rolling restart (`from`) into that of the upgrade (`to`). */
static void merge_restart_result(struct result *to, const struct result *from)
{
    to->upgrade.rebooted = from->done;
    to->upgrade.reboots_s = from->makespan_s;
    to->blocks_below_floor = from->blocks_below_floor;
    if (from->blocks > 0 && from->min_live < to->min_live) {
        to->min_live = from->min_live;
        to->floor = from->floor;
    }
    to->missed_blocks_in_set = from->missed_blocks_in_set;
    to->joins = from->joins;
    to->permits = from->permits;
    to->permits_unused = from->permits_unused;
    to->pauses = from->pauses;
    to->left_paused += from->left_paused;
    to->failed += from->failed;
    to->messages += from->messages;
    to->bytes += from->bytes;
    to->steps += from->steps;
    to->events += from->events;
    /* If validators are missing after the upgrade, so few turns are left that hostile ones might
     * hold them all. Unfinished restarts only count if none is missing. */
    if (from->undone && !to->undone && to->done == to->agents) {
        to->undone = true;
        memcpy(to->undone_why, from->undone_why, sizeof to->undone_why);
    }
    if (from->chain_stopped_for_good) {
        to->chain_stopped_for_good = true;
        memcpy(to->stopped_why, from->stopped_why, sizeof to->stopped_why);
    }
    append_violations(to, from);
}

/* Simulates a rolling restart of the network `next`, without faults, and merges its result into the
 * run's. */
static void simulate_restarts(struct run *run, struct trace *trace, const struct genesis *next,
                              const uint8_t *roles)
{
    struct sim_config config = *run->config; /* a shallow copy of the run's */
    struct result result;
    char ignored[CONFIG_ERROR_MAX];
    config.upgrade.kind = UPGRADE_NONE;
    config.people.kind = DURATION_NEVER; /* they have only just started their nodes */
    config.lost = 0;
    config.roles = roles;
    config.fault_count = 0;
    config.fault_set = 0;
    config.until_ms = 0;
    config.clock_origin_ms += run->genesis->genesis_time_ms; /* an upgrade counts from 0 */
    struct world *world = world_create(&config, next, run->seed, trace, &result, ignored);
    if (!world)
        return;
    world->history = run->history;
    world->progress = run->progress;
    world_run(world);
    merge_restart_result(&run->result, &result);
    world_destroy(&world);
}

/* Simulates a rolling restart after the finished upgrade `network`, and adds it to the run's
 * result. Does nothing unless the upgrade has left a proven chain running. */
void reboots_run(struct run *run, const struct network *network, struct trace *trace)
{
    struct genesis next;
    uint8_t *roles = array_new(run->genesis->record_count, sizeof *roles);
    if (network_export_successor(network, &next, roles)) {
        for (uint32_t v = 0; v < next.record_count; v++)
            run->result.upgrade.reboots += roles[v] == ROLE_AGENT;
        simulate_restarts(run, trace, &next, roles);
        free(next.records);
    }
    free(roles);
}
