/* Simulates operators who upgrade by hand. They do what was agreed in a chat when they find the
 * time: after minutes, after hours, or never. The strategy decides who works by hand:
 *
 *     draw         hosts without an agent, which follow the agents. On a Cosmos chain agents
 *                  switch the binary at the height, and all else is left to people
 *     chat         all hosts
 *     cosmovisor   all hosts, but a supervisor switches the binary at the halt, if that is enough
 *     omniscient   one operator controls all hosts, and sees at the first start whether the new
 *                  version works
 */
#include <stdlib.h>

#include "proto/base/compare.h"
#include "sim/upgrade/upgrade.h"

#define HOUR_MS INT64_C(3600000)
#define WAITED_MAX_MS (30 * 24 * HOUR_MS) /* a run waits so long for an operator */

/* Returns whether the host follows the current request without waiting for a person: a supervisor
 * or an agent switches its binary, or the operator is omniscient. */
static bool reacts_immediately(const struct network *net, const struct network_host *host)
{
    bool is_switch = net->plan.kind == LADDER_SWITCH || net->plan.kind == LADDER_SWITCH_SKIP;
    if (!host->wants_agent)
        return false;
    bool changes = net->config->strategy == STRATEGY_COSMOVISOR ||
                   (net->config->strategy == STRATEGY_DRAW && network_only_switches(net));
    return net->config->strategy == STRATEGY_OMNISCIENT ||
           (changes && is_switch && net->call.number == 1);
}

/* Lets the host's operator take the next step in_ms from now, unless that is never. */
static void schedule_operator(struct network *net, uint32_t host_id, int64_t in_ms)
{
    if (in_ms != PEOPLE_NEVER_MS)
        network_schedule(net, in_ms, network_on_operator_ready, host_id, net->call.number);
}

/* Draws how long the host's operator takes to react. */
static int64_t draw_reaction_ms(struct network *net, uint32_t host_id)
{
    return people_wait_ms(net->config, net->seed, host_id, net->now_ms, &net->reaction);
}

/* Moves the run's time limit to an hour after an operator's reaction, so that a slow one is not
 * taken for one who never comes. */
static void wait_for_operator(struct network *net, int64_t in_ms)
{
    if (net->config->until_ms || in_ms == PEOPLE_NEVER_MS)
        return;
    int64_t end_ms = net->now_ms + (in_ms < WAITED_MAX_MS ? in_ms : WAITED_MAX_MS) + HOUR_MS;
    net->end_ms = end_ms > net->end_ms ? end_ms : net->end_ms;
}

void network_call_operators(struct network *net, uint32_t attempt)
{
    net->call.attempt = attempt;
    net->call.number++;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        struct network_host *host = &net->hosts[host_id];
        if (host->role != HOST_BY_HAND)
            continue;
        int64_t in_ms = reacts_immediately(net, host) ? 0 : draw_reaction_ms(net, host_id);
        if (net->call.number == 1)
            host->reaction_ms = in_ms;
        if (in_ms == PEOPLE_NEVER_MS)
            host->trouble_until_ms[TROUBLE_ASLEEP] = NEVER_MS;
        wait_for_operator(net, in_ms);
        schedule_operator(net, host_id, in_ms);
    }
}

void network_on_operator_ready(struct network *net, const struct happening *happening)
{
    uint32_t host_id = happening->who;
    struct network_host *host = &net->hosts[host_id];
    int64_t asleep_ms = host->trouble_until_ms[TROUBLE_ASLEEP];
    host->is_operator_waiting |= host->host_down && happening->what == net->call.number;
    if (happening->what != net->call.number || host->lost || host->host_down ||
        (host->node_up && host->data_attempt == net->call.attempt))
        return;
    if (asleep_ms > net->now_ms) {
        if (asleep_ms != NEVER_MS)
            network_schedule(net, asleep_ms - net->now_ms, network_on_operator_ready, host_id,
                             happening->what);
        return;
    }
    struct ladder_rung rung =
        ladder_rung(net->plan.kind, net->last, net->policy.trial, net->call.attempt);
    bool built = host->data_attempt == rung.attempt;
    struct ladder_effect task = {.kind = built ? LADDER_LAUNCH : LADDER_BUILD,
                                 .node = {.rung = rung}};
    network_start_task(net, host_id, &task);
}

void network_continue_by_hand(struct network *net, uint32_t host_id, bool ok)
{
    struct network_host *host = &net->hosts[host_id];
    struct ladder_effect launch = host->task;
    launch.kind = LADDER_LAUNCH;
    if (ok && host->node_up)
        network_finish_host(net, host_id);
    else if (!ok)
        schedule_operator(net, host_id, draw_reaction_ms(net, host_id));
    else
        network_start_task(net, host_id, &launch);
}

/* Returns the latest attempt that agents with more than a third of the power are running, or 0. */
static uint32_t find_agents_attempt(const struct network *net)
{
    int64_t power[ROLL_ATTEMPTS_MAX] = {0};
    uint32_t attempt = 0;
    for (const struct network_host *host = net->hosts; host < net->hosts + net->host_count;
         host++) {
        bool is_started = host->node_up && host->data_attempt != OLD_CHAIN;
        if (is_started && host->role == HOST_AGENT && host->position != VALIDATOR_NONE)
            power[host->data_attempt] += host->power;
    }
    for (uint32_t k = 0; k < ROLL_ATTEMPTS_MAX; k++)
        if (3 * power[k] > net->power)
            attempt = k;
    return attempt;
}

void network_follow_agents(struct network *net)
{
    if (net->config->strategy != STRATEGY_DRAW || !net->halted || net->steady ||
        network_only_switches(net) || net->latest_attempt <= net->call.attempt)
        return;
    uint32_t attempt = find_agents_attempt(net);
    if (attempt > net->call.attempt)
        network_call_operators(net, attempt);
}

/* --- the best possible outcome --- */

uint32_t network_find_viable_attempt(const struct network *net)
{
    static const enum trouble fatal[] = {TROUBLE_GENESIS, TROUBLE_START, TROUBLE_BLOCKS,
                                         TROUBLE_SPLIT};
    int64_t sound = 0;
    for (uint32_t i = 0; i < net->members; i++) {
        bool good = net->hosts[net->member_hosts[i]].wants_agent ||
                    !network_has_trouble(net, net->member_hosts[i], TROUBLE_ASLEEP);
        for (size_t t = 0; t < sizeof fatal / sizeof *fatal; t++)
            good &= !network_has_trouble(net, net->member_hosts[i], fatal[t]);
        sound += good ? net->hosts[net->member_hosts[i]].power : 0;
    }
    return network_has_quorum(net, sound) ? 0 : 1;
}

/* How soon a member can run again after the halt, and its voting power. */
struct arrival {
    int64_t ms, power;
};

int64_t network_shortest_halt_ms(const struct network *net)
{
    struct ladder_rung rung =
        ladder_rung(net->plan.kind, net->last, net->policy.trial, net->viable_attempt);
    struct arrival *all = array_new(net->members, sizeof *all);
    int64_t bound = 0, power = 0;
    for (uint32_t i = 0; i < net->members; i++) {
        struct network_host fresh = net->hosts[net->member_hosts[i]];
        fresh.has_backup = fresh.exported = false;
        all[i].power = fresh.power;
        all[i].ms = STOP_MS + network_build_ms(&fresh, &rung) + fresh.start_ms;
        if (fresh.role == HOST_LIAR)
            all[i].ms = 0;
        else if (!fresh.wants_agent && net->call.number == 1 &&
                 fresh.reaction_ms != PEOPLE_NEVER_MS)
            all[i].ms += fresh.reaction_ms;
    }
    qsort(all, net->members, sizeof *all, compare_int64);
    for (uint32_t i = 0; i < net->members && !network_has_quorum(net, power); i++) {
        power += all[i].power;
        bound = all[i].ms;
    }
    free(all);
    return bound;
}
