/* Sets up a simulated upgrade, with its plan, hosts and roles, and runs its event loop. */
#include "sim/upgrade/upgrade.h"

#include <stdio.h>
#include <stdlib.h>

/* A run ends so long after the halt and the last fault. */
#define LIMIT_MS (24 * 3600 * (int64_t)1000)

#define ENROLMENT_MOST_MS LIMIT_MS
#define ENROLMENT_ENDLESS_MS (365 * LIMIT_MS) /* longer than any run */

/* --- who takes part --- */

/* Draws, among all but the liars, the `paused` hosts that have not voted YES, unless they are
 * listed. The rest become the members. `order` holds the host ids in a random order. */
static void seat_members(struct network *net, const uint32_t *order, uint32_t paused)
{
    const struct sim_config *c = net->config;
    for (uint32_t i = 0; i < net->host_count; i++) {
        struct network_host *host = &net->hosts[order[i]];
        bool has_voted =
            (c->lists & LIST_NO_VOTE) && !config_lists(c, LIST_NO_VOTE, host->validator);
        bool stays = paused == 0 || host->role == HOST_LIAR || has_voted;
        host->position = stays ? net->members++ : VALIDATOR_NONE;
        paused -= !stays;
        if (!stays)
            continue;
        net->member_hosts[host->position] = order[i];
        net->power += host->power;
        net->power_through[host->position] = net->power;
        net->liars += host->role == HOST_LIAR;
        net->liars_power += host->role == HOST_LIAR ? host->power : 0;
    }
}

/* Draws which hosts lie, which have an agent and which work by hand, as far as no list names them,
 * and then the members. `order` holds the host ids and is shuffled. */
static void assign_roles(struct network *net, uint32_t *order)
{
    const struct sim_config *c = net->config;
    struct random random = random_stream(net->seed, NETWORK_ROLES, 0);
    uint32_t paused = network_count_non_voters(net);
    paused = paused < net->host_count ? paused : net->host_count - 1;
    uint32_t liars = config_part(c->hostile, net->host_count),
             most = (net->host_count - paused - 1) / 3;
    liars = liars < most ? liars : most;
    uint32_t agents = c->agents >= 0 ? (uint32_t)c->agents
                                     : net->host_count - config_part(c->no_agent, net->host_count);
    agents = agents < net->host_count - liars ? agents : net->host_count - liars;
    int64_t total = 0, lying = 0;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        total += net->hosts[host_id].power;
    random_shuffle(&random, order, net->host_count);
    for (uint32_t i = 0; i < net->host_count; i++) {
        struct network_host *host = &net->hosts[order[i]];
        host->wants_agent = i >= net->host_count - agents;
        if (c->lists & LIST_NO_AGENT)
            host->wants_agent = i >= liars && !config_lists(c, LIST_NO_AGENT, host->validator);
        bool lies = i < liars && 3 * (lying + host->power) < total;
        bool agent =
            host->wants_agent && c->strategy == STRATEGY_DRAW && !network_only_switches(net);
        lying += lies ? host->power : 0;
        if (lies)
            host->role = HOST_LIAR;
        else
            host->role = agent ? HOST_AGENT : HOST_BY_HAND;
    }
    random_shuffle(&random, order, net->host_count);
    seat_members(net, order, paused);
}

/* Sets every power to 1 if all are equal, so that power counts members. */
static void normalize_equal_powers(struct network *net)
{
    bool same = true;
    for (uint32_t host_id = 1; host_id < net->host_count; host_id++)
        same &= net->hosts[host_id].power == net->hosts[0].power;
    for (uint32_t host_id = 0; same && host_id < net->host_count; host_id++)
        net->hosts[host_id].power = 1;
}

/* Creates a host for each active validator of the genesis, and assigns the roles. */
static void create_hosts(struct network *net)
{
    const struct genesis *g = net->genesis;
    net->hosts = memory_take(&net->memory, g->record_count, sizeof *net->hosts);
    net->member_hosts = memory_take(&net->memory, g->record_count, sizeof *net->member_hosts);
    net->power_through = memory_take(&net->memory, g->record_count, sizeof *net->power_through);
    uint32_t *order = array_new(g->record_count, sizeof *order);
    for (uint32_t host_id = 0; host_id < g->record_count; host_id++) {
        if (g->records[host_id].status != STATUS_ACTIVE)
            continue;
        order[net->host_count] = net->host_count;
        net->hosts[net->host_count].power = g->records[host_id].power;
        net->hosts[net->host_count++].validator = host_id;
    }
    normalize_equal_powers(net);
    assign_roles(net, order);
    free(order);
}

/* --- setup --- */

/* Creates the upgrade plan from the configuration. The seed decides whether it specifies a height
 * or a time, and its kind if the configuration leaves that open. */
static void make_plan(struct network *net)
{
    const struct upgrade_config *c = &net->config->upgrade;
    struct random random = random_stream(net->seed, NETWORK_KIND, 0);
    uint32_t kind = LADDER_SWITCH;
    if (c->kind != UPGRADE_ANY)
        kind = (uint32_t)c->kind - UPGRADE_SWITCH;
    else if (!network_only_switches(net))
        kind = (uint32_t)random_below(&random, LADDER_KIND_COUNT);
    net->last = height_at(net->genesis->initial_height +
                          (uint64_t)(c->halt_ms / net->config->block_time_ms));
    bool by_time = random_below(&random, 2);
    net->plan = (struct ladder_plan){
        .id = {1},
        .kind = (enum ladder_kind)kind,
        .height = by_time ? HEIGHT_NONE : net->last,
        .time = by_time ? network_old_block_time(net, height_before(net->last, 1)) : INSTANT_NEVER,
        .enrolment_ms = c->enrolment_ms == ENROLMENT_ADVISE ? ENROLMENT_MOST_MS : c->enrolment_ms};
    if (network_bars_return(net->config))
        net->plan.enrolment_ms = ENROLMENT_ENDLESS_MS;
    net->policy = ladder_policy_default();
}

/* Puts every host in its initial state: its node runs on the old chain, and its signing state is at
 * that chain's last block. */
static void init_host_states(struct network *net)
{
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        struct network_host *host = &net->hosts[host_id];
        host->node_up = host->starts_at_boot = host->has_last_block = true;
        if (net->config->people.kind == DURATION_NEVER && !host->wants_agent)
            host->trouble_until_ms[TROUBLE_ASLEEP] = NEVER_MS;
        host->data_attempt = OLD_CHAIN;
        host->signed_on = CHAINS_MAX;
        host->wake_ms = NEVER_MS;
        host->head = net->last;
        host->sign_state[0] = (struct ladder_signed){.height = net->last, .step = 3};
    }
}

/* Fills in the parts of the result that are known before the run. */
static void init_result(struct network *net)
{
    struct result *r = net->result;
    *r = (struct result){.strategy = strategy_name(net->config->strategy),
                         .seed = net->seed,
                         .validators = net->genesis->record_count,
                         .members = net->host_count,
                         .by_power = net->power != (int64_t)net->members,
                         .floor = (network_power_for_report(net, net->power)) * (uint64_t)2 / 3 + 1,
                         .min_live = UINT64_MAX};
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        r->agents += net->hosts[host_id].wants_agent;
    snprintf(r->upgrade.kind, sizeof r->upgrade.kind, "%s",
             upgrade_name((enum upgrade_kind)(UPGRADE_SWITCH + (int)net->plan.kind)));
    r->upgrade.needed = (uint32_t)r->floor;
}

struct network *network_create(const struct sim_config *config, const struct genesis *genesis,
                               uint64_t seed, struct trace *trace, struct result *result)
{
    struct network *net = array_new(1, sizeof *net);
    net->config = config;
    net->genesis = genesis;
    net->seed = seed;
    net->trace = trace;
    net->result = result;
    net->rounds = random_stream(seed, NETWORK_ROUNDS, 0);
    net->gossip = random_stream(seed, NETWORK_GOSSIP, 0);
    net->lies = random_stream(seed, NETWORK_LIES, 0);
    net->reaction = random_stream(seed, NETWORK_REACTION, 0);
    make_plan(net);
    create_hosts(net);
    network_schedule_faults(net);
    network_create_groups(net);
    checks_open(net);
    network_draw_host_speeds(net);
    init_host_states(net);
    init_result(net);
    int64_t halt_ms = config->upgrade.halt_ms;
    int64_t last_event_ms = net->end_ms > halt_ms ? net->end_ms : halt_ms;
    if (config->until_ms)
        net->end_ms = config->until_ms;
    else
        net->end_ms = last_event_ms + LIMIT_MS + people_most_ms(&config->people);
    return net;
}

void network_destroy(struct network **network)
{
    struct network *net = *network;
    if (!net)
        return;
    memory_clear(&net->memory);
    queue_clear(&net->queue);
    free(net);
    *network = NULL;
}

/* --- the run --- */

/* Decides which nodes have the last block at the halt. Those that are down or lag lack it, but only
 * up to a third of the power, because more than two thirds have signed it. */
static void assign_last_block(struct network *net)
{
    int64_t without = 0;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        without += net->hosts[host_id].power;
    without = (without - 1) / 3;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        bool late = !net->hosts[host_id].node_up || net->hosts[host_id].lag_until_ms > net->now_ms;
        net->hosts[host_id].has_last_block = !late || without < net->hosts[host_id].power;
        without -= net->hosts[host_id].has_last_block ? 0 : net->hosts[host_id].power;
        network_update_stage(net, host_id);
    }
}

/* Counts the validators as the agents do. Nothing is known of one that is upgraded by hand. */
static void count_ready_hosts(const struct network *net, struct outlook_tally *tally)
{
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_host *host = &net->hosts[host_id];
        struct outlook_validator validator = {.is_in_set = true,
                                              .is_not_signing = !host->node_up,
                                              .lacks_yes = host->position == VALIDATOR_NONE,
                                              .host = OUTLOOK_SILENT};
        if (host->wants_agent && !host->lost)
            validator.host = host->prepared ? OUTLOOK_READY : OUTLOOK_UNPREPARED;
        outlook_count(tally, outlook_classify(&validator), host->power);
    }
}

/* Halts the old chain: tells the agents, calls the operators who work by hand, and starts the
 * liars. */
static void on_halt_reached(struct network *net, const struct happening *happening)
{
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        net->result->upgrade.ready += net->hosts[host_id].wants_agent &&
                                      net->hosts[host_id].prepared && !net->hosts[host_id].lost;
    if (network_check_fatal_votes(net)) {
        net->over = true;
        return;
    }
    count_ready_hosts(net, &net->result->upgrade.tally);
    net->halted = true;
    net->block_ms = net->now_ms;
    net->viable_attempt = network_find_viable_attempt(net);
    assign_last_block(net);
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        network_report_node_state(net, host_id);
    network_call_operators(net,
                           net->config->strategy == STRATEGY_OMNISCIENT ? net->viable_attempt : 0);
    network_hasten_gossip(net);
    if (net->liars)
        network_on_lie_due(net, happening);
}

/* Writes the upgrade's parameters and each validator's role to the trace. */
static void write_trace_header(const struct network *net)
{
    static const char *const roles[] = {"agent", "by-hand", "liar"};
    struct trace_upgrade upgrade = {net->result->upgrade.kind, net->last.n, net->policy.trial,
                                    net->config->upgrade.halt_ms, net->config->block_time_ms};
    trace_upgrade(net->trace, &upgrade);
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        trace_validator(net->trace, net->hosts[host_id].validator, roles[net->hosts[host_id].role],
                        net->hosts[host_id].position != VALIDATOR_NONE);
}

/* Takes down the hosts that --lost names, or as many random ones as it specifies, from the start
 * and for good. */
static void lose_hosts(struct network *net)
{
    struct random random = random_stream(net->seed, NETWORK_LOST, 0);
    uint32_t left = net->config->lost < net->host_count ? net->config->lost : net->host_count;
    bool is_listed = net->config->lists & LIST_LOST;
    for (uint32_t next = 0; is_listed ? next < net->host_count : left > 0; next++) {
        uint32_t host_id = is_listed ? next : (uint32_t)random_below(&random, net->host_count);
        if (net->hosts[host_id].lost ||
            (is_listed && !config_lists(net->config, LIST_LOST, net->hosts[host_id].validator)))
            continue;
        network_crash_host(net, host_id);
        net->hosts[host_id].lost = true;
        left--;
    }
}

void network_run(struct network *net)
{
    struct happening next;
    network_choose_shortcuts(net);
    write_trace_header(net);
    network_schedule(net, net->config->upgrade.halt_ms, on_halt_reached, 0, 0);
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        if (net->hosts[host_id].role == HOST_AGENT)
            network_start_agent(net, host_id);
        else
            network_prepare_host(net, host_id);
    }
    lose_hosts(net);
    network_on_progress_timer(net, NULL);
    while (!net->over && queue_take(&net->queue, &next)) {
        net->now_ms = next.at_ms;
        net->result->events++;
        if (net->queue.count > 0)
            network_expect_agent(net, net->queue.heap[0].who, sizeof *net->hosts);
        ((network_event *)next.event)(net, &next);
    }
    network_finish_result(net);
}
