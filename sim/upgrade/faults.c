/* Injects faults into a simulated upgrade: the timed ones of a scenario, and random ones drawn from
 * the seed. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/input.h"
#include "sim/upgrade/upgrade.h"

#define HOUR_MS 3600000
#define SECOND_MS 1000
#define RANDOM_MAX 2000
/* Random faults continue for so long after the halt. */
#define AFTER_HALT_MS (2 * (int64_t)HOUR_MS)

/* --- which hosts a fault affects --- */

bool network_is_link_fault(enum fault_kind kind)
{
    return kind >= FAULT_PARTITION && kind <= FAULT_SLOW;
}

static uint64_t find_greatest_common_divisor(uint64_t a, uint64_t b)
{
    while (b) {
        uint64_t rest = a % b;
        a = b;
        b = rest;
    }
    return a;
}

/* Returns the host's rank in a random order. A fault that affects a percentage of the hosts takes
 * the first ones. The order depends only on the seed and the fault's kind and time, so removing a
 * different fault from the scenario does not change it. All link faults share one order, so that
 * they cut the network into few pieces. */
static uint64_t rank_host_for_fault(const struct network *net, uint32_t fault_index,
                                    uint32_t host_id)
{
    const struct sim_fault *fault = &net->faults[fault_index];
    uint64_t order = (uint64_t)(fault->at_ms + 1) << 8 | (uint64_t)fault->kind;
    if (network_is_link_fault(fault->kind))
        order = 0;
    struct random random = random_stream(net->seed, NETWORK_WHO, order);
    uint64_t step = 1 + random_below(&random, net->host_count),
             from = random_below(&random, net->host_count);
    while (find_greatest_common_divisor(step, net->host_count) != 1)
        step++;
    return (step * host_id + from) % net->host_count;
}

bool network_fault_affects_host(const struct network *net, uint32_t fault_index, uint32_t host_id)
{
    const char *who = net->faults[fault_index].who;
    if (strcmp(who, "all") == 0 || !*who)
        return true;
    if (strcmp(who, "no-agent") == 0)
        return !net->hosts[host_id].wants_agent;
    if (strcmp(who, "out") == 0)
        return !net->hosts[host_id].node_up;
    uint64_t percent = fault_percent(who);
    if (!percent)
        return fault_names(who, net->hosts[host_id].validator);
    return rank_host_for_fault(net, fault_index, host_id) * 100 < percent * net->host_count;
}

/* --- the effects of faults --- */

/* Returns when a fault that begins now ends, or NEVER_MS if it is permanent. */
static int64_t get_fault_end_ms(const struct network *net, const struct sim_fault *fault)
{
    return fault->for_ms ? net->now_ms + fault->for_ms : NEVER_MS;
}

/* Moves *until_ms to end_ms if that is later. */
static void extend_deadline(int64_t *until_ms, int64_t end_ms)
{
    if (end_ms > *until_ms)
        *until_ms = end_ms;
}

/* Simulates an operator who installs a working version and retries: clears the host's problems with
 * the binary and the genesis, and returns it to the main branch. */
static void install_fixed_version(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    host->trouble_until_ms[TROUBLE_START] = host->trouble_until_ms[TROUBLE_BLOCKS] =
        host->trouble_until_ms[TROUBLE_SPLIT] = 0;
    host->trouble_until_ms[TROUBLE_CHECKSUM] = host->trouble_until_ms[TROUBLE_GENESIS] = 0;
    host->odd_genesis = false;
    if (host->branch) { /* it continues with a copy of the others' data */
        host->branch = 0;
        trace_node(net->trace, net->now_ms, host->validator, host->node_up, host->data_attempt, 0);
        if (host->node_up)
            network_join_chain(net, host_id);
    }
    network_step_agent(net, host_id,
                       &(struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_RETRY});
}

/* Simulates restoring a backup and restarting the node. Done by hand, this resets the record of
 * what the node has signed. An agent keeps that record. */
static void lose_signing_state(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    if (!host->node_up || host->data_attempt == OLD_CHAIN)
        return;
    if (host->role != HOST_AGENT)
        host->sign_state[host->rung.new_id] =
            (struct ladder_signed){.height = height_before(host->rung.first, 1)};
    network_set_node_running(net, host_id, false);
    host->task_serial++;
    host->busy = false;
    struct ladder_effect launch = {.kind = LADDER_LAUNCH, .node = {.rung = host->rung}};
    network_start_task(net, host_id, &launch);
}

/* Applies a link fault to the gossip group of this host. */
static void apply_link_fault(struct network *net, uint32_t host_id, const struct sim_fault *fault)
{
    struct gossip_group *group = &net->groups[net->hosts[host_id].group];
    extend_deadline(&group->until_ms[fault->kind - FAULT_PARTITION], get_fault_end_ms(net, fault));
    if (fault->kind == FAULT_SLOW)
        group->slow_by_ms = fault->by_ms;
}

/* Starts the crashed agent of host `who` again. */
static void on_agent_restart_due(struct network *net, const struct happening *happening)
{
    network_start_agent(net, happening->who);
}

/* Shows the agent of host `who` the state of its node, which no longer lags. */
static void on_lag_ended(struct network *net, const struct happening *happening)
{
    network_report_node_state(net, happening->who);
}

/* Applies a fault or an operator's command to one host, and schedules the recovery if there is
 * one. */
static void apply_host_fault(struct network *net, uint32_t host_id, const struct sim_fault *fault)
{
    struct network_host *host = &net->hosts[host_id];
    bool lose_journal = fault->kind == FAULT_LOSE_JOURNAL || fault->kind == FAULT_DAMAGE_JOURNAL;
    switch (fault->kind) {
    case FAULT_CRASH_AGENT:
    case FAULT_LOSE_JOURNAL:
    case FAULT_DAMAGE_JOURNAL:
        network_stop_agent(net, host_id, lose_journal);
        network_schedule(net, fault->for_ms, on_agent_restart_due, host_id, 0);
        break;
    case FAULT_CRASH_HOST:
    case FAULT_LOSE_HOST:
        network_crash_host(net, host_id);
        host->lost |= fault->kind == FAULT_LOSE_HOST;
        network_schedule(net, fault->for_ms, network_on_host_booted, host_id, 0);
        break;
    case FAULT_LAG:
        extend_deadline(&host->lag_until_ms, get_fault_end_ms(net, fault));
        network_schedule(net, fault->for_ms, on_lag_ended, host_id, 0);
        break;
    case FAULT_SKEW:
        host->skew_ms = fault->by_ms;
        host->wake_ms = NEVER_MS;
        network_step_agent(net, host_id, &(struct ladder_event){.kind = LADDER_TIME});
        break;
    case FAULT_LOSE_SIGNING:
        lose_signing_state(net, host_id);
        break;
    case FAULT_PATCH:
        install_fixed_version(net, host_id);
        break;
    case FAULT_GIVE_UP:
        network_step_agent(
            net, host_id,
            &(struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_GIVE_UP});
        break;
    default:
        extend_deadline(&host->trouble_until_ms[fault->kind - FAULT_NO_DOWNLOAD],
                        get_fault_end_ms(net, fault));
        host->trouble_after_blocks[fault->kind - FAULT_NO_DOWNLOAD] = (uint32_t)fault->count;
    }
}

/* Returns the first host whose validator has at least this number, or host_count. */
static uint32_t find_first_host_from(const struct network *net, uint64_t validator)
{
    uint32_t low = 0, high = net->host_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (net->hosts[middle].validator < validator)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Applies faults[who] to the whole network or to each host that it affects. */
static void on_fault_due(struct network *net, const struct happening *happening)
{
    uint32_t fault_index = happening->who;
    const struct sim_fault *fault = &net->faults[fault_index];
    if (fault->kind == FAULT_LOSS || fault->kind == FAULT_GO_BACK) {
        if (fault->kind == FAULT_LOSS) {
            net->loss = fault->fraction;
            net->loss_ms = get_fault_end_ms(net, fault);
        } else if (net->config->strategy != STRATEGY_DRAW)
            network_call_operators(net, net->call.attempt + 1);
        return;
    }
    uint32_t first = 0, end = net->host_count;
    uint64_t only;
    if (input_whole(fault->who, &only)) { /* a larger network has more faults of one host each */
        first = find_first_host_from(net, only);
        end = first < end ? first + 1 : end;
    }
    for (uint32_t host_id = first; host_id < end; host_id++) {
        if (!network_fault_affects_host(net, fault_index, host_id))
            continue;
        if (network_is_link_fault(fault->kind))
            apply_link_fault(net, host_id, fault);
        else
            apply_host_fault(net, host_id, fault);
    }
    if (fault->kind == FAULT_PATCH && net->halted)
        network_call_operators(net, net->call.attempt);
}

/* --- random faults --- */

static void append_fault(struct network *net, struct sim_fault fault)
{
    assert(net->fault_count < RANDOM_MAX + FAULTS_MAX);
    net->faults[net->fault_count++] = fault;
}

/* In two of three runs, adds one random problem with the new release, such as a binary that does
 * not start or a failing download, on some or all hosts. */
static void add_random_release_fault(struct network *net, struct random *random)
{
    static const enum fault_kind kinds[] = {
        FAULT_NO_START,  FAULT_NO_BLOCKS,   FAULT_SPLIT, FAULT_OTHER_GENESIS,
        FAULT_FULL_DISK, FAULT_NO_DOWNLOAD, FAULT_LAG,   FAULT_BAD_CHECKSUM};
    uint64_t number = random_below(random, 12);
    if (number >= sizeof kinds / sizeof *kinds)
        return;
    struct sim_fault fault = {.kind = kinds[number], .count = (int64_t)random_below(random, 29)};
    bool lasts = fault.kind == FAULT_NO_START || fault.kind == FAULT_NO_BLOCKS ||
                 fault.kind == FAULT_SPLIT || fault.kind == FAULT_OTHER_GENESIS;
    if (!lasts)
        fault.for_ms = net->config->upgrade.halt_ms + (int64_t)random_below(random, HOUR_MS);
    if (random_below(random, 3) == 0)
        snprintf(fault.who, sizeof fault.who, "all");
    else
        snprintf(fault.who, sizeof fault.who, "%u%%", 10 + (unsigned)random_below(random, 60));
    append_fault(net, fault);
}

/* A kind of random fault, with its frequency and its mean duration. */
struct fault_rate {
    enum fault_kind kind;
    double per_hour;
    int64_t for_ms;
};

/* Adds faults of one kind at random times and on random targets, at the given rate, until
 * AFTER_HALT_MS after the halt. */
static void add_random_faults(struct network *net, struct random *random,
                              const struct fault_rate *rate)
{
    static const char *const parts[] = {"10%", "20%", "34%", "half"};
    int64_t end_ms = net->config->upgrade.halt_ms + AFTER_HALT_MS, at_ms = 0;
    while (rate->per_hour > 0 && net->fault_count < RANDOM_MAX) {
        at_ms += random_exponential_ms(random, HOUR_MS / rate->per_hour);
        if (at_ms > end_ms)
            return;
        struct sim_fault fault = {.kind = rate->kind, .at_ms = at_ms, .by_ms = 3 * SECOND_MS};
        fault.for_ms = rate->for_ms / 2 + (int64_t)random_below(random, (uint64_t)rate->for_ms);
        if (rate->kind == FAULT_SKEW)
            fault.by_ms = (int64_t)random_below(random, 1200 * SECOND_MS) - 600 * SECOND_MS;
        if (network_is_link_fault(rate->kind))
            snprintf(fault.who, sizeof fault.who, "%s",
                     parts[random_below(random, sizeof parts / sizeof *parts)]);
        else
            snprintf(fault.who, sizeof fault.who, "%u",
                     net->hosts[random_below(random, net->host_count)].validator);
        append_fault(net, fault);
    }
}

/* Adds all the random faults and the message loss that a named fault set specifies. */
static void add_fault_set(struct network *net, const struct fault_set *set)
{
    double all = net->host_count;
    const struct fault_rate rates[] = {
        {FAULT_CRASH_AGENT, set->crash_agent * all, 10 * SECOND_MS},
        {FAULT_CRASH_HOST, set->crash_host * all, 240 * SECOND_MS},
        {FAULT_LOSE_JOURNAL, set->lose_journal * all, 10 * SECOND_MS},
        {FAULT_LAG, set->lag * all, 60 * SECOND_MS},
        {FAULT_SKEW, set->skew * all, 60 * SECOND_MS},
        {FAULT_PARTITION, set->partition * 20, 60 * SECOND_MS},
        {FAULT_DEAF, set->partition * 10, 60 * SECOND_MS},
        {FAULT_MUTE, set->partition * 10, 60 * SECOND_MS},
        {FAULT_SLOW, set->slow * 10, 60 * SECOND_MS},
    };
    struct random random = random_stream(net->seed, NETWORK_FAULTS, 0);
    if (set->fate)
        add_random_release_fault(net, &random);
    for (size_t i = 0; i < sizeof rates / sizeof *rates; i++)
        add_random_faults(net, &random, &rates[i]);
    net->loss = set->loss;
    net->loss_ms = net->config->upgrade.halt_ms + AFTER_HALT_MS;
}

/* Gives the hosts of --bad-version a new version that exits, or runs and does not sign. */
static void spoil_new_version(struct network *net)
{
    struct random random = random_stream(net->seed, NETWORK_BAD_VERSION, 0);
    uint32_t left = config_part(net->config->bad_version, net->host_count);
    for (uint32_t host_id = 0; left > 0; host_id++) {
        if (random_below(&random, net->host_count - host_id) >= left)
            continue;
        enum trouble trouble = random_below(&random, 2) ? TROUBLE_START : TROUBLE_BLOCKS;
        net->hosts[host_id].trouble_until_ms[trouble] = NEVER_MS;
        left--;
    }
}

void network_schedule_faults(struct network *net)
{
    const struct sim_config *c = net->config;
    net->faults = memory_take(&net->memory, RANDOM_MAX + FAULTS_MAX, sizeof *net->faults);
    if (config_has_bad_upgrade(c))
        spoil_new_version(net);
    if (c->fault_set)
        add_fault_set(net, &fault_sets[c->fault_set]);
    for (uint32_t i = 0; i < c->fault_count; i++)
        append_fault(net, c->faults[i]);
    for (uint32_t i = 0; i < net->fault_count; i++) {
        int64_t end_ms = net->faults[i].at_ms + net->faults[i].for_ms;
        bool remedy = net->faults[i].kind == FAULT_PATCH || net->faults[i].kind == FAULT_GO_BACK;
        extend_deadline(&net->end_ms, end_ms);
        extend_deadline(&net->last_fault_ms, net->faults[i].at_ms);
        if (!remedy)
            extend_deadline(&net->faults_end_ms, end_ms);
        network_schedule(net, net->faults[i].at_ms, on_fault_due, i, 0);
    }
}
