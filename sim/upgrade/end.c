/* Follows the progress of a simulated upgrade, decides when it is over, and fills in the result. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim/upgrade/upgrade.h"

#define PROGRESS_CHECK_MS 10000
#define TRUST_MS (2 * 60 * 60 * 1000)
#define QUIET_MS (10 * 60 * 1000) /* a chain without a block for so long has stopped */

/* Returns whether the host's agent is done with the upgrade, its node runs and its validator is
 * in the set. An agent that lost its journal after the trial knows of no upgrade, and counts as
 * done. */
static bool has_finished_upgrade(const struct network_host *host)
{
    enum ladder_state state = host->ladder.memory.state;
    return (state == LADDER_PROVEN || (state == LADDER_NONE && host->data_attempt != OLD_CHAIN)) &&
           host->node_up && (host->position != VALIDATOR_NONE || host->rejoined);
}

/* Returns the chain that is proven, or else has the latest block, or else has the most signatures
 * for its first block. NULL if there is no chain yet. */
static const struct network_chain *find_leading_chain(const struct network *net)
{
    const struct network_chain *best = NULL;
    for (uint32_t i = 0; i < net->chain_count; i++) {
        const struct network_chain *c = &net->chains[i];
        if ((int32_t)c->attempt == net->proven && c->head.n >= c->rung.first.n + net->policy.trial)
            return c;
        if (!best || c->block_ms > best->block_ms ||
            (c->block_ms == best->block_ms && c->power > best->power))
            best = c;
    }
    return best;
}

/* Returns whether the chain is NULL or has produced no block yet, or none for QUIET_MS. */
static bool has_stopped(const struct network *net, const struct network_chain *chain)
{
    return !chain || !chain->first_ms ||
           chain->block_ms + QUIET_MS + net->config->block_time_ms < net->now_ms;
}

/* Records that the paused validator of host `who` is in the set again. */
static void on_validator_unpaused(struct network *net, const struct happening *happening)
{
    net->hosts[happening->who].rejoined = true;
    net->finished_ms = net->now_ms;
}

void network_finish_host(struct network *net, uint32_t host_id)
{
    if (net->hosts[host_id].position == VALIDATOR_NONE)
        network_schedule(net, 2 * net->config->block_time_ms, on_validator_unpaused, host_id, 0);
    net->finished_ms = net->now_ms;
}

/* --- progress --- */

static bool is_launched(const struct network_host *host)
{
    return host->node_up && host->data_attempt != OLD_CHAIN;
}

/* Adds the host to the sums of its marks, or with a `sign` of -1 takes it from them. */
static void count_stage(struct network_stage *stage, const struct network_host *host, int sign)
{
    stage->ready += host->stage & STAGE_READY ? sign * host->power : 0;
    stage->halted += host->stage & STAGE_HALTED ? sign * host->power : 0;
    stage->launched += host->stage & STAGE_LAUNCHED ? sign * host->power : 0;
    stage->launched_hosts += host->stage & STAGE_LAUNCHED ? sign : 0;
}

void network_update_stage(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    bool has_halted = net->halted && (host->data_attempt != OLD_CHAIN || host->has_last_block);
    count_stage(&net->stage, host, -1);
    host->stage = (uint8_t)((host->prepared ? STAGE_READY : 0) | (has_halted ? STAGE_HALTED : 0) |
                            (is_launched(host) ? STAGE_LAUNCHED : 0));
    count_stage(&net->stage, host, 1);
}

/* Returns the power of the nodes that have a block of their attempt. `chain` is the leading one. */
static int64_t sum_enrolled_power(const struct network *net, const struct network_chain *chain)
{
    int64_t power = net->stage.launched;
    if (!chain || (net->steady && !chain->first_ms))
        return 0;
    for (uint32_t i = 0; i < net->unsettled_count; i++) {
        const struct network_host *host = &net->hosts[net->unsettled[i]];
        power -= is_launched(host) && host->head.n < host->rung.first.n ? host->power : 0;
    }
    return power;
}

/* Returns a snapshot for the report's chart: how much power is ready, halted, launched and seeing
 * blocks of the new chain. */
static struct report_stage measure_stage(const struct network *net)
{
    struct report_stage s = {.time_ms = net->now_ms, .blocks = !net->halted};
    const struct network_chain *chain = find_leading_chain(net);
    if (chain) {
        s.attempt = chain->attempt;
        s.proven = (int32_t)chain->attempt == net->proven;
        s.blocks = chain->first_ms && network_measure_stall_ms(net, chain, chain->block_ms) == 0;
    }
    s.ready = network_power_for_report(net, net->stage.ready);
    s.halted = network_power_for_report(net, net->stage.halted);
    s.launched = network_power_for_report(net, net->stage.launched);
    s.enrolled = network_power_for_report(net, sum_enrolled_power(net, chain));
    return s;
}

/* Returns whether the host has not finished, and still can. */
static bool is_awaited(const struct network_host *host, const struct network_chain *chain)
{
    if (host->lost || host->role == HOST_LIAR)
        return false;
    if (host->role == HOST_AGENT)
        return !has_finished_upgrade(host);
    return !network_is_on_chain(host, chain) && host->trouble_until_ms[TROUBLE_ASLEEP] != NEVER_MS;
}

/* Returns whether the run can end: an attempt is proven, the faults are over, every host that can
 * finish has finished, and the nodes accept transactions again. The search begins at the host that
 * was awaited last time, because a slow operator is awaited for hours. */
static bool is_run_complete(struct network *net)
{
    if (net->proven < 0 || net->now_ms < net->faults_end_ms || net->block_ms < net->faults_end_ms)
        return false;
    const struct network_chain *chain = find_leading_chain(net);
    for (uint32_t i = 0; i < net->host_count; i++) {
        if (is_awaited(&net->hosts[net->awaited_host], chain))
            return false;
        net->awaited_host = (net->awaited_host + 1) % net->host_count;
    }
    return network_is_reopening_done(net, chain);
}

/* Simulates the operator's `upgrade trust` on each host whose agent has waited TRUST_MS for lost
 * announcements, although the chain runs with the same genesis. The agent reports that it waits,
 * and people compare the genesis files. */
static void confirm_waiting_genesis(struct network *net)
{
    const struct network_chain *chain = find_leading_chain(net);
    for (uint32_t i = 0; i < net->unsettled_count; i++) {
        uint32_t host_id = net->unsettled[i];
        const struct network_host *host = &net->hosts[host_id];
        const struct ladder_memory *m = &host->ladder.memory;
        bool same = host->odd_genesis == ((chain->branch & BRANCH_GENESIS) != 0);
        if (host->agent_up && m->state == LADDER_AGREEING && m->attempt == chain->attempt && same &&
            net->now_ms >= net->faults_end_ms && net->now_ms - m->since.ms > TRUST_MS)
            network_step_agent(
                net, host_id,
                &(struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_TRUST});
    }
}

/* Tells each agent whose node is on the new chain, but which has not begun the upgrade, that the
 * plan is no longer scheduled. An agent that has lost its journal learns it this way. */
static void report_plan_done(struct network *net)
{
    for (uint32_t i = 0; i < net->unsettled_count; i++) {
        uint32_t host_id = net->unsettled[i];
        const struct network_host *host = &net->hosts[host_id];
        if (!host->agent_up || !host->node_up || host->data_attempt == OLD_CHAIN ||
            host->ladder.memory.begun || host->ladder.memory.state == LADDER_NONE)
            continue;
        network_step_agent(net, host_id,
                           &(struct ladder_event){.kind = LADDER_PLAN, .plan = {false, net->plan}});
        network_finish_host(net, host_id);
    }
}

/* Updates the progress bar. Its first half is the time until the halt, and its second half is the
 * share of hosts whose nodes run again. */
static void update_progress_bar(const struct network *net)
{
    uint64_t back = (uint64_t)net->stage.launched_hosts;
    uint64_t halt_ms = (uint64_t)net->config->upgrade.halt_ms;
    if (!net->progress || !net->host_count)
        return;
    progress_step(net->progress,
                  net->halted ? 500 + 500 * back / net->host_count
                              : 500 * (uint64_t)net->now_ms / halt_ms,
                  net->halted ? "the chain has halted" : "before the halt");
}

void network_on_progress_timer(struct network *net, const struct happening *happening)
{
    (void)happening;
    if (net->proven >= 0 && !network_only_switches(net)) {
        confirm_waiting_genesis(net);
        report_plan_done(net);
    }
    network_follow_agents(net);
    network_recount_votes(net);
    if (net->history)
        history_stage(net->history, measure_stage(net));
    update_progress_bar(net);
    net->over = net->now_ms >= net->end_ms || is_run_complete(net);
    network_schedule(net, PROGRESS_CHECK_MS, network_on_progress_timer, 0, 0);
}

/* --- the result --- */

/* Returns the problem of the host itself that keeps it from upgrading, as a reason for the report.
 * WHY_COUNT if it has none. */
static enum report_why find_host_trouble(const struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    bool new_program = host->data_attempt == OLD_CHAIN || host->rung.new_program;
    for (int t = 0; t < TROUBLE_ASLEEP; t++)
        if (network_has_trouble(net, host_id, (enum trouble)t) &&
            (new_program || t == TROUBLE_DISK) && !(t <= TROUBLE_CHECKSUM && host->prepared))
            return (enum report_why)(WHY_DOWNLOAD + t);
    return WHY_COUNT;
}

/* Returns whether a sleeping operator would keep an agent waiting too: with --late, or on a Cosmos
 * chain. */
static bool is_late_anyway(const struct network *net, const struct network_host *host)
{
    bool wakes = host->trouble_until_ms[TROUBLE_ASLEEP] != NEVER_MS;
    if (network_only_switches(net))
        return wakes || host->wants_agent;
    return wakes && net->config->late.numbers[0];
}

/* Returns the reason, for the report, why this host has not finished on `chain`, which can be
 * NULL. */
static enum report_why explain_missing_host(const struct network *net, uint32_t host_id,
                                            const struct network_chain *chain)
{
    const struct network_host *host = &net->hosts[host_id];
    const struct gossip_group *c = &net->groups[host->group];
    /* the agents of a Cosmos chain are played like people who act at once */
    bool has_agent = host->wants_agent && net->config->strategy == STRATEGY_DRAW;
    if (host->lost || host->host_down)
        return WHY_LOST;
    if (host->role == HOST_LIAR)
        return WHY_LIES;
    if (host->role == HOST_BY_HAND && network_has_trouble(net, host_id, TROUBLE_ASLEEP))
        return is_late_anyway(net, host) ? WHY_LATE : WHY_ASLEEP;
    if (find_host_trouble(net, host_id) != WHY_COUNT)
        return find_host_trouble(net, host_id);
    if (chain && host->data_attempt == chain->attempt && host->branch != chain->branch)
        return (host->branch ^ chain->branch) & BRANCH_GENESIS ? WHY_GENESIS : WHY_SPLIT;
    if (chain && host->data_attempt == chain->attempt &&
        host->odd_genesis != ((chain->branch & BRANCH_GENESIS) != 0))
        return WHY_GENESIS;
    if (host->role == HOST_BY_HAND)
        return has_agent ? WHY_UNDER_WAY : WHY_BY_HAND;
    if (host->ladder.memory.state == LADDER_BARRED)
        return WHY_BARRED;
    bool hears = c->until_ms[LINK_CUT] <= net->now_ms && c->until_ms[LINK_DEAF] <= net->now_ms;
    return hears ? WHY_WAITS : WHY_UNHEARD;
}

/* Returns whether the host is lost, or its operator never does anything. */
static bool is_gone_for_good(const struct network_host *host)
{
    return host->lost || host->trouble_until_ms[TROUBLE_ASLEEP] == NEVER_MS;
}

/* Returns whether the host runs a version of --bad-version that has never signed. */
static bool has_mute_version(const struct network *net, uint32_t host_id)
{
    return config_has_bad_upgrade(net->config) && net->hosts[host_id].rung.new_program &&
           network_has_trouble(net, host_id, TROUBLE_BLOCKS);
}

/* Counts in the result the hosts that have finished, are lost or are missing, with the reasons. The
 * run is `undone` if agents without a lasting problem of their own have not finished, although the
 * agents hold a quorum. */
static void count_host_outcomes(struct network *net, const struct network_chain *chain)
{
    struct result *r = net->result;
    uint32_t late = 0;
    int64_t honest = 0, came = 0;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_host *host = &net->hosts[host_id];
        bool finished = host->role == HOST_AGENT ? has_finished_upgrade(host)
                                                 : network_is_on_chain(host, chain);
        bool is_mute = has_mute_version(net, host_id);
        finished &= !is_mute;
        r->done += host->wants_agent && finished;
        r->failed += host->wants_agent && host->lost;
        r->left_paused += host->role == HOST_AGENT && host->position == VALIDATOR_NONE &&
                          !host->lost && !host->rejoined;
        int64_t power = host->position != VALIDATOR_NONE ? host->power : 0;
        honest += host->role == HOST_AGENT && !host->lost ? power : 0;
        came += network_is_on_chain(host, chain) && !is_mute ? power : 0;
        if (finished)
            continue;
        enum report_why why = explain_missing_host(net, host_id, chain);
        if (!network_is_on_chain(host, chain))
            network_note_absence(net, host_id);
        if (!has_stopped(net, chain) && is_gone_for_good(host))
            jail_note_lost(net->jail, host->validator);
        r->upgrade.missing[why]++;
        late += host->role == HOST_AGENT && (why == WHY_WAITS || why == WHY_BARRED);
    }
    r->upgrade.came = network_power_for_report(net, came);
    late += !network_is_reopening_done(net, chain);
    r->undone = late > 0 && network_has_quorum(net, honest);
}

/* Returns whether the run has ended while its outcome was still open: at --until, or with operators
 * on their way. */
static bool is_cut_short(struct network *net, bool makes_blocks)
{
    const struct result *r = net->result;
    const struct network_chain *chain = find_leading_chain(net);
    for (const struct network_host *host = net->hosts; host < net->hosts + net->host_count; host++)
        if (!is_gone_for_good(host) && !network_is_on_chain(host, chain) &&
            host->reaction_ms > net->now_ms - net->config->upgrade.halt_ms && net->halted)
            return true;
    if (!net->config->until_ms || is_run_complete(net))
        return false;
    return !makes_blocks || r->upgrade.missing[WHY_BY_HAND] > 0 ||
           r->upgrade.missing[WHY_UNDER_WAY] > 0 || r->done + r->failed < r->agents ||
           (net->proven < 0 && !network_only_switches(net));
}

static double ms_to_seconds(int64_t ms)
{
    return (double)ms / 1000;
}

/* Completes the result of a run that ended on the old chain: at the time limit, or because missing
 * votes have stopped it. */
static void finish_before_halt(struct network *net)
{
    struct result *r = net->result;
    int64_t live = 0;
    for (uint32_t i = 0; i < net->members; i++) {
        const struct network_host *host = &net->hosts[net->member_hosts[i]];
        live += host->node_up ? host->power : 0;
    }
    r->min_live = network_power_for_report(net, live);
    r->cut_short = !r->chain_stopped_for_good;
    r->upgrade.attempt = -1;
    r->makespan_s = r->upgrade.standstill_s = r->upgrade.reboots_s = -1;
    r->lower_bound_s = ms_to_seconds(network_shortest_halt_ms(net));
    r->advises_until = r->cut_short;
    if (r->cut_short)
        snprintf(r->verdict, sizeof r->verdict, "the simulation ended before the halt");
}

void network_finish_result(struct network *net)
{
    if (!net->halted) {
        finish_before_halt(net);
        return;
    }
    struct result *r = net->result;
    const struct network_chain *chain = find_leading_chain(net);
    bool good = !has_stopped(net, chain);
    int64_t halt_ms = net->config->upgrade.halt_ms;
    char share[WORDS_MAX];
    count_host_outcomes(net, chain);
    r->upgrade.attempt = net->proven;
    r->upgrade.reboots_s = -1;
    r->upgrade.attempts = 0;
    for (uint32_t i = 0; i < net->chain_count; i++)
        if (net->chains[i].attempt >= r->upgrade.attempts)
            r->upgrade.attempts = net->chains[i].attempt + 1;
    r->upgrade.standstill_s =
        ms_to_seconds((good ? chain->first_ms + chain->gaps_ms : net->now_ms) - halt_ms);
    if (!good)
        r->halted_s += ms_to_seconds(net->now_ms - net->block_ms);
    r->lower_bound_s = ms_to_seconds(network_shortest_halt_ms(net));
    r->upgrade.refused_s =
        good && net->open_ms > 0 ? ms_to_seconds(net->open_ms - chain->first_ms) : 0;
    bool proves = !network_only_switches(net); /* a Cosmos chain has no trial to wait for */
    int64_t finished_ms =
        proves && net->finished_ms < net->proven_ms ? net->proven_ms : net->finished_ms;
    r->makespan_s = good && finished_ms >= halt_ms ? ms_to_seconds(finished_ms - halt_ms) : -1;
    r->cut_short = is_cut_short(net, good);
    r->min_live = r->min_live == UINT64_MAX ? 0 : r->min_live;
    r->chain_stopped_for_good = !good;
    r->upgrade.too_late =
        chain && net->proven < 0 && chain->head.n >= chain->rung.first.n + net->policy.trial / 2;
    if (r->upgrade.too_late)
        snprintf(r->stopped_why, sizeof r->stopped_why,
                 "attempt %" PRIu32 " failed after the middle of its trial, when no agent can give "
                 "it up any more; it needs a version that works",
                 chain->attempt);
    else if (!good && r->by_power)
        snprintf(
            r->stopped_why, sizeof r->stopped_why,
            "%s of the voting power runs the latest version, and more than two thirds are needed",
            report_weight(share, true, r->upgrade.came));
    else if (!good && r->upgrade.came >= r->upgrade.needed)
        snprintf(r->stopped_why, sizeof r->stopped_why,
                 "%" PRIu32 " of %" PRIu32 " validators run, and make no blocks", r->upgrade.came,
                 net->members);
    else if (!good)
        snprintf(r->stopped_why, sizeof r->stopped_why,
                 "%" PRIu32 " of %" PRIu32 " validators have come, and %" PRIu32 " are needed",
                 r->upgrade.came, net->members, r->upgrade.needed);
}

/* --- the network after the upgrade --- */

bool network_export_successor(const struct network *net, struct genesis *next, uint8_t *roles)
{
    static const uint8_t same[] = {
        [HOST_AGENT] = ROLE_AGENT, [HOST_BY_HAND] = ROLE_BYSTANDER, [HOST_LIAR] = ROLE_HOSTILE};
    const struct network_chain *chain = find_leading_chain(net);
    if (net->proven < 0 || has_stopped(net, chain))
        return false;
    *next = *net->genesis;
    next->records = array_new(next->record_count, sizeof *next->records);
    memcpy(next->records, net->genesis->records, next->record_count * sizeof *next->records);
    memset(roles, ROLE_ABSENT, next->record_count);
    next->plan = (struct genesis_plan){.pending = false};
    next->initial_height = chain->head.n + 1;
    next->genesis_time_ms += net->now_ms;
    if (chain->rung.new_id)
        snprintf(next->chain_id, sizeof next->chain_id, "%.40s-next", net->genesis->chain_id);
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_host *host = &net->hosts[host_id];
        bool member = host->role == HOST_LIAR || network_is_on_chain(host, chain);
        member &= host->position != VALIDATOR_NONE || host->rejoined;
        next->records[host->validator].status = member ? STATUS_ACTIVE : STATUS_INACTIVE;
        roles[host->validator] = member ? same[host->role] : ROLE_ABSENT;
    }
    return true;
}
