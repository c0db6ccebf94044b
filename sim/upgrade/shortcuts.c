/* Decides which visits to hosts a run can leave out. A larger network has a later last operator
 * and more gossip rounds with news, so visiting every host each time would take more than linear
 * time. The result is the same either way; a step that is left out still counts. */
#include "sim/upgrade/upgrade.h"

/* Returns whether the run has no faults but late operators and hosts that are lost before the
 * halt. */
static bool is_undisturbed(const struct network *net)
{
    for (const struct sim_fault *f = net->faults; f < net->faults + net->fault_count; f++)
        if (f->kind != FAULT_ASLEEP &&
            (f->kind != FAULT_LOSE_HOST || f->at_ms >= net->config->upgrade.halt_ms))
            return false;
    return !config_has_bad_upgrade(net->config);
}

void network_choose_shortcuts(struct network *net)
{
    net->takes_shortcuts = !net->liars && !net->trace && !net->history;
    net->steady = net->takes_shortcuts && is_undisturbed(net) && network_only_switches(net);
}

/* --- blocks --- */

static int64_t get_member_power(const struct network_host *host)
{
    return host->position != VALIDATOR_NONE ? host->power : 0;
}

void network_note_absence(struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    if (!net->steady)
        return;
    if (net->missed)
        net->missed[host->validator] += (uint32_t)(net->result->blocks - host->away_since);
    jail_note_misses(net->jail, host->validator, host->away_since + 1,
                     net->result->blocks - host->away_since);
}

void network_note_joining(struct network *net, struct network_chain *chain, uint32_t host_id)
{
    if (!net->steady)
        return;
    chain->joined += get_member_power(&net->hosts[host_id]);
    chain->joined_agents += net->hosts[host_id].agent_up;
    network_note_absence(net, host_id);
}

void network_note_leaving(struct network *net, struct network_chain *chain, uint32_t host_id)
{
    if (!net->steady)
        return;
    chain->joined -= get_member_power(&net->hosts[host_id]);
    chain->joined_agents -= net->hosts[host_id].agent_up;
    net->hosts[host_id].away_since = net->result->blocks;
}

/* Returns whether no further block changes anything for the host or its agent. */
static bool is_host_settled(const struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    if (host->lost)
        return true;
    if (host->host_down || network_has_trouble(net, host_id, TROUBLE_GENESIS) ||
        network_has_trouble(net, host_id, TROUBLE_BLOCKS) ||
        network_has_trouble(net, host_id, TROUBLE_SPLIT) || host->odd_genesis)
        return false;
    return host->role != HOST_AGENT ||
           (host->agent_up && host->ladder.memory.state == LADDER_PROVEN && !host->has_backup);
}

void network_become_steady_if_settled(struct network *net, struct network_chain *chain)
{
    if (net->steady || !net->takes_shortcuts || net->chain_count > 1 ||
        net->call.attempt != chain->attempt || net->now_ms <= net->last_fault_ms)
        return;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        if (!is_host_settled(net, host_id))
            return;
    net->steady = true;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        net->hosts[host_id].away_since = net->result->blocks;
        if (network_is_on_chain(&net->hosts[host_id], chain))
            network_note_joining(net, chain, host_id);
    }
}

/* --- gossip --- */

/* Returns the power for which `ask` holds in the first attempt, as the group has heard it. */
static int64_t sum_heard_power(const struct gossip_group *group, enum roll_ask ask)
{
    return roll_power(&group->roll, (struct roll_question){.ask = ask, .except = VALIDATOR_NONE});
}

void network_classify_news(const struct network *net, struct gossip_group *group)
{
    group->is_routine = false;
    if (!net->takes_shortcuts || !group->heard)
        return;
    int64_t power = sum_heard_power(group, ROLL_HEARD);
    group->is_routine = power == group->heard_power && sum_heard_power(group, ROLL_STOPPED) == 0 &&
                        sum_heard_power(group, ROLL_AGAINST) == 0;
    group->heard_power = power;
    group->genesis_power = sum_heard_power(group, ROLL_GENESIS);
}

/* Returns whether the agreement on the genesis might be complete for the host's agent: all agents
 * or two thirds have named one, or it has waited for long enough. */
static bool may_have_agreement(const struct network *net, const struct network_host *host)
{
    const struct gossip_group *group = &net->groups[host->group];
    int64_t named = group->genesis_power + host->power;
    int64_t waited_ms = net->now_ms + host->skew_ms - host->ladder.memory.since.ms;
    return named >= group->heard_power || network_has_quorum(net, named) ||
           waited_ms >= net->policy.agree_ms;
}

bool network_needs_routine_news(const struct network *net, const struct network_host *host)
{
    if (host->ladder.memory.attempt > 0 && host->ladder.memory.state != LADDER_PROVEN)
        return true;
    switch (host->ladder.memory.state) {
    case LADDER_PREPARING:
    case LADDER_READY:
        return net->halted;
    case LADDER_BUILDING:
    case LADDER_LAUNCHED:
    case LADDER_ENROLLED:
        return net->proven >= 0;
    case LADDER_AGREEING:
        return net->proven >= 0 || may_have_agreement(net, host);
    case LADDER_PROVEN:
        return false;
    default:
        return true;
    }
}
