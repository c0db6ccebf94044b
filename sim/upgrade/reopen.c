/* Simulates the restarts after the trial. Nodes on a new version refuse transactions until it is
 * proven. Then each restarts once more, in the turn that coord/reopen.h gives it. */
#include "coord/reopen.h"

#include <stdlib.h>

#include "sim/upgrade/upgrade.h"

static bool has_signed_latest_block(const struct network *net, const struct network_chain *chain,
                                    uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    if (host->role == HOST_LIAR)
        return net->liars_sign;
    return network_is_on_chain(host, chain) &&
           (host->is_settled || host->sign_state[chain->rung.new_id].height.n == chain->head.n);
}

/* Returns the validator set as reopen_turn() needs it, with made-up addresses in ascending order.
 * The caller frees it. */
static struct reopen_member *list_reopen_members(const struct network *net,
                                                 const struct network_chain *chain)
{
    struct reopen_member *members = array_new(net->members, sizeof *members);
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        network_expect_host(net, host_id + QUEUE_AHEAD, offsetof(struct network_host, skew_ms));
        uint32_t i = net->hosts[host_id].position;
        if (i == VALIDATOR_NONE)
            continue;
        members[i].power = net->hosts[host_id].power;
        members[i].signs = has_signed_latest_block(net, chain, host_id);
        for (int b = 0; b < 4; b++)
            members[i].address[b] = (uint8_t)(i >> (24 - 8 * b));
    }
    return members;
}

static void set_tx_refusal(struct network *net, struct network_host *host, bool refuses)
{
    net->refusing_nodes += refuses - host->refuses_txs;
    host->refuses_txs = refuses;
}

void network_decide_tx_refusal(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    set_tx_refusal(net, host, host->role == HOST_AGENT && host->rung.new_program);
}

/* Returns whether the node still refuses transactions on this chain and its agent is ready to
 * restart it. An agent that has lost its journal finds what it needs next to the node. */
static bool is_ready_to_reopen(const struct network_host *host, const struct network_chain *chain)
{
    enum ladder_state state = host->ladder.memory.state;
    return host->refuses_txs && host->agent_up && network_is_on_chain(host, chain) &&
           (state == LADDER_PROVEN || state == LADDER_NONE);
}

/* Stops the node, and schedules its return with transactions enabled. */
static void restart_to_reopen(struct network *net, struct network_chain *chain, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    host->reopening = true;
    network_note_leaving(net, chain, host_id);
    network_set_node_running(net, host_id, false);
    network_schedule(net, STOP_MS + host->start_ms, network_on_node_reopened, host_id, 0);
}

void network_on_node_reopened(struct network *net, const struct happening *happening)
{
    uint32_t host_id = happening->who;
    struct network_host *host = &net->hosts[host_id];
    if (!host->reopening || !host->agent_up || host->host_down)
        return;
    host->reopening = false;
    set_tx_refusal(net, host, false);
    net->open_ms = net->now_ms;
    network_set_node_running(net, host_id, true);
    network_join_chain(net, host_id);
}

void network_reopen_due_nodes(struct network *net, struct network_chain *chain)
{
    struct height proof = height_after(chain->rung.first, net->policy.trial);
    if (net->refusing_nodes == 0 || !chain->rung.new_program ||
        reopen_slot(proof, chain->head).n == 0)
        return;
    struct reopen_member *members = list_reopen_members(net, chain);
    const struct reopen_turn turn = reopen_turn(members, net->members, proof, chain->head);
    uint32_t leaving = 0;
    int64_t signing = 0, going = 0;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_host *host = &net->hosts[host_id];
        bool member = host->position != VALIDATOR_NONE;
        bool has_turn = !member || (host->position >= turn.first && host->position < turn.end);
        bool leaves = has_turn && is_ready_to_reopen(host, chain);
        network_expect_host(net, host_id + QUEUE_AHEAD, offsetof(struct network_host, skew_ms));
        signing += member && !leaves && members[host->position].signs ? host->power : 0;
        leaving += member && leaves;
        going += member && leaves ? host->power : 0;
        if (leaves)
            restart_to_reopen(net, chain, host_id);
    }
    free(members);
    if (leaving > 0)
        check_leaving(net, chain, leaving, going, signing);
}

bool network_is_reopening_done(const struct network *net, const struct network_chain *chain)
{
    uint32_t waiting = 0;
    int64_t away = 0;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_host *host = &net->hosts[host_id];
        waiting +=
            host->role == HOST_AGENT && host->refuses_txs && network_is_on_chain(host, chain);
        bool is_away =
            host->role == HOST_LIAR ? !net->liars_sign : !network_is_on_chain(host, chain);
        away += host->position != VALIDATOR_NONE && is_away ? host->power : 0;
    }
    /* With so many lost, no node can restart until the chain removes them from the set, which is
     * not simulated. */
    return waiting == 0 || !reopen_spares(net->power, away + net->power / 10 + 1);
}
