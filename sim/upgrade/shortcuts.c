/* Decides which visits to hosts a run can leave out. A larger network has a later last operator
 * and more gossip rounds with news, so visiting every host each time would take more than linear
 * time. The result is the same either way; a step that is left out still counts. */
#include "sim/upgrade/upgrade.h"

/* Returns whether the run has no faults but late operators and hosts that are lost before the
 * halt. A version of --bad-version fails from its start, and for good. */
static bool is_undisturbed(const struct network *net)
{
    for (const struct sim_fault *f = net->faults; f < net->faults + net->fault_count; f++)
        if (f->kind != FAULT_ASLEEP &&
            (f->kind != FAULT_LOSE_HOST || f->at_ms >= net->config->upgrade.halt_ms))
            return false;
    return true;
}

/* --- blocks --- */

static int64_t get_member_power(const struct network_host *host)
{
    return host->position != VALIDATOR_NONE ? host->power : 0;
}

void network_note_absence(struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    if (!host->is_settled)
        return;
    uint64_t count = net->result->blocks - host->away_since;
    if (net->missed)
        net->missed[host->validator] += (uint32_t)count;
    jail_note_misses(net->jail, host->validator, host->away_since + 1, count);
}

void network_note_joining(struct network *net, struct network_chain *chain, uint32_t host_id)
{
    /* An agent that was restarted in its turn to reopen starts the node, and so does that turn. */
    if (!net->hosts[host_id].is_settled || net->hosts[host_id].has_joined)
        return;
    net->hosts[host_id].has_joined = true;
    chain->joined += get_member_power(&net->hosts[host_id]);
    chain->joined_agents += net->hosts[host_id].agent_up;
    network_note_absence(net, host_id);
}

void network_note_leaving(struct network *net, struct network_chain *chain, uint32_t host_id)
{
    if (!net->hosts[host_id].is_settled)
        return;
    net->hosts[host_id].has_joined = false;
    chain->joined -= get_member_power(&net->hosts[host_id]);
    chain->joined_agents -= net->hosts[host_id].agent_up;
    net->hosts[host_id].away_since = net->result->blocks;
}

/* Returns whether no further block of a steady run changes anything for the host or its agent. */
static bool can_settle(const struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    if (host->lost)
        return true;
    if (host->host_down || network_has_trouble(net, host_id, TROUBLE_BLOCKS))
        return false;
    return host->role != HOST_AGENT ||
           (host->agent_up && host->ladder.memory.state == LADDER_PROVEN && !host->has_backup);
}

/* Takes the hosts that can settle from the list of those that blocks visit. `chain` is NULL before
 * the halt. */
static void settle_hosts(struct network *net, struct network_chain *chain)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < net->unsettled_count; i++) {
        uint32_t host_id = net->unsettled[i];
        struct network_host *host = &net->hosts[host_id];
        if (!can_settle(net, host_id)) {
            net->unsettled[kept++] = host_id;
            continue;
        }
        host->is_settled = true;
        host->away_since = net->result->blocks;
        if (network_is_on_chain(host, chain))
            network_note_joining(net, chain, host_id);
    }
    net->unsettled_count = kept;
}

void network_choose_shortcuts(struct network *net)
{
    net->unsettled = memory_take(&net->memory, net->host_count, sizeof *net->unsettled);
    for (; net->unsettled_count < net->host_count; net->unsettled_count++)
        net->unsettled[net->unsettled_count] = net->unsettled_count;
    net->steady = !net->trace && is_undisturbed(net) && network_only_switches(net);
    if (net->steady)
        settle_hosts(net, nullptr);
}

/* Returns whether some node might still compute a state of its own. */
static bool might_branch(const struct network *net)
{
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_host *host = &net->hosts[host_id];
        bool differs = host->odd_genesis || network_has_trouble(net, host_id, TROUBLE_GENESIS) ||
                       network_has_trouble(net, host_id, TROUBLE_SPLIT);
        if (differs && !host->lost)
            return true;
    }
    return false;
}

void network_settle_hosts(struct network *net, struct network_chain *chain)
{
    bool is_only_chain = net->chain_count == 1 && net->call.attempt == chain->attempt;
    if (!net->steady && !net->trace && is_only_chain && net->now_ms > net->last_fault_ms)
        net->steady = !might_branch(net);
    if (net->steady)
        settle_hosts(net, chain);
}

/* --- gossip --- */

/* Returns the power for which `ask` holds in the latest attempt, as the group has heard it. */
static int64_t sum_heard_power(const struct network *net, const struct gossip_group *group,
                               enum roll_ask ask)
{
    return roll_power(&group->roll, (struct roll_question){.ask = ask,
                                                           .attempt = net->latest_attempt,
                                                           .except = VALIDATOR_NONE});
}

void network_classify_news(const struct network *net, struct gossip_group *group)
{
    group->is_routine = false;
    if (net->trace || !group->heard)
        return;
    int64_t power = sum_heard_power(net, group, ROLL_HEARD);
    group->stalled_power = sum_heard_power(net, group, ROLL_STOPPED);
    group->is_routine =
        power == group->heard_power && sum_heard_power(net, group, ROLL_AGAINST) == 0 &&
        (group->stalled_power == 0 || sum_heard_power(net, group, ROLL_HINDERED) == 0);
    group->heard_power = power;
    group->genesis_power = sum_heard_power(net, group, ROLL_GENESIS);
}

static enum interest find_interest(const struct network_host *host)
{
    const struct ladder_memory *memory = &host->ladder.memory;
    if (!host->agent_up)
        return INTEREST_NO_AGENT;
    switch (memory->state) {
    case LADDER_PREPARING:
    case LADDER_READY:
        return INTEREST_AFTER_HALT;
    case LADDER_BUILDING:
    case LADDER_LAUNCHED:
    case LADDER_ENROLLED:
        return INTEREST_AFTER_PROOF;
    case LADDER_AGREEING:
        return INTEREST_AT_AGREEMENT;
    case LADDER_PROVEN:
        return INTEREST_NEVER;
    default:
        return INTEREST_ALWAYS;
    }
}

void network_update_listener(struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    struct network_listener *listener = &net->listeners[host_id];
    listener->interest = find_interest(host);
    listener->attempt = (uint8_t)host->ladder.memory.attempt;
    if (listener->has_news && host->agent_up)
        net->announcements[host_id] =
            (struct network_announcement){ladder_record(&host->ladder), host->ladder.memory.left};
    if (listener->interest == INTEREST_AT_AGREEMENT)
        listener->agreed_ms = host->ladder.memory.since.ms - host->skew_ms + net->policy.agree_ms;
}

/* Returns whether the agreement on the genesis might be complete for the listener's agent: all
 * agents or two thirds have named one, or it has waited for long enough. */
static bool may_have_agreement(const struct network *net, const struct network_listener *listener)
{
    const struct gossip_group *group = &net->groups[listener->group];
    int64_t named = group->genesis_power + listener->power;
    return named >= group->heard_power || network_has_quorum(net, named) ||
           net->now_ms >= listener->agreed_ms;
}

bool network_needs_news(const struct network *net, const struct network_listener *listener)
{
    const struct gossip_group *group = &net->groups[listener->group];
    bool might_leave = network_has_quorum(net, group->stalled_power + listener->power);
    if (!group->is_routine || might_leave || listener->attempt != net->latest_attempt)
        return net->trace || listener->interest != INTEREST_NEVER;
    switch (listener->interest) {
    case INTEREST_AFTER_HALT:
        return net->halted;
    case INTEREST_AFTER_PROOF:
        return net->proven >= 0;
    case INTEREST_AT_AGREEMENT:
        return net->proven >= 0 || may_have_agreement(net, listener);
    default:
        return listener->interest == INTEREST_ALWAYS;
    }
}
