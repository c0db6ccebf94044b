/* Models consensus as far as an upgrade depends on it: who signs which block in which round.
 *
 * All validators that can sign the next block do so at once, and those that start later add their
 * signatures. Nothing happens until more than two thirds have signed. Then the round succeeds if
 * its proposer is running and no message is lost. If messages are lost, some validators have seen
 * two thirds and are locked on the block, and the next round begins. A locked validator signs no
 * other block of this height, and proposes that block again.
 */
#include <assert.h>
#include <string.h>

#include "sim/upgrade/upgrade.h"

#define SIGN_MS 500        /* to commit a block that all are waiting for */
#define ROUND_MORE_MS 500  /* added to the timeout for each earlier round */
#define SLOW_ROUNDS_MAX 12 /* absent proposers hardly ever cost more; beyond, it is a halt */
#define PREVOTE 2
#define PRECOMMIT 3

/* Returns the chain with this attempt and branch, or NULL if no node has started it. */
static struct network_chain *find_chain(struct network *net, uint32_t attempt, uint32_t branch)
{
    for (uint32_t i = 0; i < net->chain_count; i++)
        if (net->chains[i].attempt == attempt && net->chains[i].branch == branch)
            return &net->chains[i];
    return NULL;
}

/* Creates the chain that the host's data belong to, continuing from the host's latest block. */
static struct network_chain *add_chain(struct network *net, const struct network_host *host)
{
    assert(net->chain_count < CHAINS_MAX);
    struct network_chain *chain = &net->chains[net->chain_count++];
    *chain = (struct network_chain){.attempt = host->data_attempt,
                                    .branch = host->branch,
                                    .rung = host->rung,
                                    .head = host->head,
                                    .from = height_after(host->head, 1)};
    return chain;
}

/* Returns whether a signing state is earlier than a prevote at this height and round, so that
 * signing there is not a double signature. */
static bool can_sign_round(struct ladder_signed sign_state, struct height height, uint32_t round)
{
    if (sign_state.height.n != height.n)
        return sign_state.height.n < height.n;
    return sign_state.round != round ? sign_state.round < round : sign_state.step < PREVOTE;
}

/* Returns whether a fault keeps the host's new binary from signing at this height. */
static bool is_unable_to_sign(const struct network *net, uint32_t host_id, struct height height)
{
    const struct network_host *host = &net->hosts[host_id];
    return host->rung.new_program && network_has_trouble(net, host_id, TROUBLE_BLOCKS) &&
           height.n >= host->rung.first.n + host->trouble_after_blocks[TROUBLE_BLOCKS];
}

static struct height get_next_height(const struct network_chain *chain)
{
    return height_after(chain->head, 1);
}

static uint32_t get_chain_index(const struct network *net, const struct network_chain *chain)
{
    return (uint32_t)(chain - net->chains);
}

/* Returns the chain, height and round under which the trace records a signature or a block. */
static struct trace_place make_trace_place(const struct network_chain *chain, struct height height)
{
    return (struct trace_place){chain->attempt, chain->branch, chain->rung.new_id, height.n,
                                chain->round};
}

enum vote { VOTE_NONE, VOTE_HERE, VOTE_ELSEWHERE };

/* Returns whether the host has signed in the chain's current round: on this branch, on a different
 * one, or not at all. A signature on a different branch counts for no block here, but it lets the
 * round end. */
static enum vote find_vote(const struct network *net, const struct network_chain *chain,
                           uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    const struct ladder_signed *sign_state = &host->sign_state[chain->rung.new_id];
    if (sign_state->height.n != get_next_height(chain).n || sign_state->round != chain->round ||
        host->signed_on >= net->chain_count ||
        net->chains[host->signed_on].attempt != chain->attempt)
        return VOTE_NONE;
    return host->signed_on == get_chain_index(net, chain) ? VOTE_HERE : VOTE_ELSEWHERE;
}

/* Lets the host sign the chain's next block in the current round, and updates its signing state.
 * Returns false if it cannot sign. */
static bool try_sign_next_block(struct network *net, struct network_chain *chain, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    struct ladder_signed *sign_state = &host->sign_state[chain->rung.new_id];
    struct height next = get_next_height(chain);
    if (host->position == VALIDATOR_NONE || !network_is_on_chain(host, chain) ||
        is_unable_to_sign(net, host_id, next) || !can_sign_round(*sign_state, next, chain->round))
        return false;
    check_vote(net, host_id, chain);
    struct trace_place place = make_trace_place(chain, next);
    trace_sign(net->trace, net->now_ms, host->validator, &place);
    *sign_state = (struct ladder_signed){next, chain->round, PREVOTE};
    host->signed_on = get_chain_index(net, chain);
    return true;
}

/* Returns the power that liars add to every block of every chain, or 0 while they do not sign. */
static int64_t sum_signing_liars(const struct network *net)
{
    return net->liars_sign ? net->liars_power : 0;
}

static network_event on_round_ended;

/* Schedules the end of the chain's current round, in place of any that is pending. */
static void schedule_round_end(struct network *net, struct network_chain *chain, int64_t in_ms)
{
    network_schedule(net, in_ms, on_round_ended, get_chain_index(net, chain),
                     ++chain->timer_serial);
}

/* Returns whether more than two thirds have voted in this round, for whatever block. */
static bool has_quorum_of_any_votes(const struct network *net, const struct network_chain *chain)
{
    return network_has_quorum(net, chain->power + chain->other_power);
}

/* Schedules the end of the round once more than two thirds have voted: soon if they voted for the
 * same block, otherwise after the timeout. */
static void schedule_round_end_at_quorum(struct network *net, struct network_chain *chain)
{
    if (has_quorum_of_any_votes(net, chain))
        schedule_round_end(net, chain,
                           network_has_quorum(net, chain->power) ? SIGN_MS : NETWORK_ROUND_MS);
}

/* Asks for the memory that the host's signature will need; see queue_ahead(). */
static void expect_signer(const struct network_host *host)
{
    queue_ahead(host, offsetof(struct network_host, skew_ms));
    queue_ahead(&host->head,
                offsetof(struct network_host, journal) - offsetof(struct network_host, head));
}

/* Lets every member that can sign the chain's next block do so, recounts the round's votes, and
 * schedules the end of the round if there are enough. */
static void collect_signatures(struct network *net, struct network_chain *chain)
{
    chain->timer_serial++;
    chain->liars = net->liars_sign ? net->liars : 0;
    chain->power = chain->joined + sum_signing_liars(net);
    chain->other_power = 0;
    /* Only a trace shows the order of the signatures. */
    const uint32_t *signers = net->trace ? net->member_hosts : net->unsettled;
    const uint32_t count = net->trace ? net->members : net->unsettled_count;
    for (uint32_t i = 0; i < count; i++) {
        if (i + QUEUE_AHEAD < count)
            expect_signer(&net->hosts[signers[i + QUEUE_AHEAD]]);
        enum vote vote = find_vote(net, chain, signers[i]);
        int64_t power = net->hosts[signers[i]].power;
        bool here =
            vote == VOTE_HERE || (vote == VOTE_NONE && try_sign_next_block(net, chain, signers[i]));
        chain->power += here ? power : 0;
        chain->other_power += vote == VOTE_ELSEWHERE ? power : 0;
    }
    schedule_round_end_at_quorum(net, chain);
}

void network_recount_votes(struct network *net)
{
    for (uint32_t i = 0; i < net->chain_count; i++) {
        struct network_chain *chain = &net->chains[i];
        bool waits = chain->block_ms + net->config->block_time_ms <= net->now_ms;
        if (waits && !has_quorum_of_any_votes(net, chain))
            collect_signatures(net, chain);
    }
}

/* Returns the branch that the host is on after it executes its latest block. A different genesis or
 * a faulty binary gives it a different state from the majority. */
static uint32_t predict_branch(const struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    uint32_t branch = host->branch | (host->odd_genesis ? BRANCH_GENESIS : 0);
    if (host->rung.new_program && network_has_trouble(net, host_id, TROUBLE_SPLIT) &&
        host->head.n + 1 >= host->rung.first.n + host->trouble_after_blocks[TROUBLE_SPLIT])
        branch |= BRANCH_SPLIT;
    return branch;
}

/* Moves a host whose state has diverged from the chain `before` to the branch of those with the
 * same state, and creates that branch if necessary. */
static void move_to_own_branch(struct network *net, uint32_t host_id,
                               const struct network_chain *before)
{
    struct network_host *host = &net->hosts[host_id];
    host->branch = predict_branch(net, host_id);
    struct network_chain *chain = find_chain(net, host->data_attempt, host->branch);
    if (!chain) {
        chain = add_chain(net, host);
        chain->first_ms = before->first_ms;
        chain->block_ms = before->block_ms;
        chain->gaps_ms = before->gaps_ms;
    }
    host->head = chain->head;
    trace_node(net->trace, net->now_ms, host->validator, true, host->data_attempt, host->branch);
}

int64_t network_measure_stall_ms(const struct network *net, const struct network_chain *chain,
                                 int64_t since_ms)
{
    int64_t ms = net->now_ms - since_ms - 3 * net->config->block_time_ms, rounds = chain->round;
    int64_t rounds_ms =
        rounds * (NETWORK_ROUND_MS + SIGN_MS) + ROUND_MORE_MS * rounds * (rounds + 1) / 2;
    bool only_slow = chain->first_ms && rounds <= SLOW_ROUNDS_MAX && ms <= rounds_ms;
    return ms > 0 && !only_slow ? ms : 0;
}

/* Gives the chain's latest block to every node on it, and records a miss for the others. Settled
 * hosts are left out. */
static void deliver_block(struct network *net, const struct network_chain *chain)
{
    struct ladder_event event = {.kind = LADDER_BLOCK, .block = {chain->attempt, chain->head}};
    net->result->steps += chain->joined_agents;
    for (uint32_t i = 0; i < net->unsettled_count; i++) {
        uint32_t host_id = network_visit_agent(net, net->unsettled, net->unsettled_count, i,
                                               offsetof(struct network_host, task));
        struct network_host *host = &net->hosts[host_id];
        bool is_on = network_is_on_chain(host, chain);
        if (net->missed)
            net->missed[host->validator] += !is_on;
        if (!is_on) {
            jail_note_misses(net->jail, host->validator, net->result->blocks, 1);
            continue;
        }
        struct ladder_signed *sign_state = &host->sign_state[chain->rung.new_id];
        sign_state->step = sign_state->height.n == chain->head.n ? PRECOMMIT : sign_state->step;
        host->head = chain->head;
        network_step_agent(net, host_id, &event);
        if (predict_branch(net, host_id) != host->branch)
            move_to_own_branch(net, host_id, chain);
    }
}

/* Commits the chain's next block: updates the statistics, checks the invariants, delivers the block
 * to every node on the chain and schedules the next round. */
static void commit_block(struct network *net, struct network_chain *chain)
{
    struct trace_place place = make_trace_place(chain, get_next_height(chain));
    trace_made(net->trace, net->now_ms, &place, chain->liars);
    chain->head = get_next_height(chain);
    net->result->halted_s += (double)network_measure_stall_ms(net, chain, net->block_ms) / 1000;
    chain->gaps_ms += chain->first_ms ? network_measure_stall_ms(net, chain, chain->block_ms) : 0;
    chain->round = 0;
    chain->locked = 0;
    net->block_ms = chain->block_ms = net->now_ms;
    chain->first_ms = chain->first_ms ? chain->first_ms : net->now_ms;
    net->result->blocks++;
    if (network_power_for_report(net, chain->power) < net->result->min_live)
        net->result->min_live = network_power_for_report(net, chain->power);
    check_block(net, chain);
    deliver_block(net, chain);
    if ((int32_t)chain->attempt == net->proven) {
        network_reopen_due_nodes(net, chain);
        network_settle_hosts(net, chain);
    }
    chain->power = chain->other_power = 0;
    schedule_round_end(net, chain, net->config->block_time_ms - SIGN_MS);
}

/* Draws the round's proposer by voting power. Returns whether it is running on this chain and
 * proposes a block that two thirds can sign, given those that are locked. */
static bool draw_proposal(struct network *net, struct network_chain *chain)
{
    uint32_t place = random_by_weight(&net->rounds, net->power_through, net->members);
    bool knows = chain->locked == 0 ||
                 random_below(&net->rounds, (uint64_t)net->power) < (uint64_t)chain->locked;
    return network_is_on_chain(&net->hosts[net->member_hosts[place]], chain) &&
           (knows || network_has_quorum(net, chain->power - chain->locked));
}

/* Commits the block if the round has succeeded, and otherwise starts the next round. Without a
 * quorum of votes it collects signatures instead. `who` is the chain's index. */
static void on_round_ended(struct network *net, const struct happening *happening)
{
    struct network_chain *chain = &net->chains[happening->who];
    if (happening->what != chain->timer_serial)
        return;
    if (!has_quorum_of_any_votes(net, chain)) {
        collect_signatures(net, chain);
        return;
    }
    bool proposed = network_has_quorum(net, chain->power) && draw_proposal(net, chain);
    if (proposed && random_unit(&net->rounds) >= network_current_loss(net)) {
        commit_block(net, chain);
        return;
    }
    if (proposed) /* only some have seen two thirds, and they lock */
        chain->locked = chain->power / 2;
    chain->round++;
    chain->power = chain->other_power = 0;
    schedule_round_end(net, chain, NETWORK_ROUND_MS + ROUND_MORE_MS * chain->round);
}

/* Returns whether the host has signed a later round of the chain's next height on a different
 * branch. The others then skip to that round. */
static bool brings_later_round(const struct network *net, const struct network_chain *chain,
                               const struct network_host *host)
{
    const struct ladder_signed *sign_state = &host->sign_state[chain->rung.new_id];
    return sign_state->height.n == get_next_height(chain).n && sign_state->round > chain->round &&
           host->signed_on < net->chain_count &&
           net->chains[host->signed_on].attempt == chain->attempt;
}

void network_join_chain(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    struct network_chain *chain = find_chain(net, host->data_attempt, host->branch);
    if (!chain) {
        chain = add_chain(net, host);
        chain->liars = net->liars_sign ? net->liars : 0;
        chain->power = sum_signing_liars(net);
    }
    host->head = chain->head;
    network_note_joining(net, chain, host_id);
    if (host->head.n >= host->rung.first.n && predict_branch(net, host_id) != host->branch) {
        /* it replays the blocks, and diverges where it would have */
        move_to_own_branch(net, host_id, chain);
        chain = find_chain(net, host->data_attempt, host->branch);
    }
    if (host->head.n >= host->rung.first.n)
        network_step_agent(net, host_id,
                           &(struct ladder_event){.kind = LADDER_BLOCK,
                                                  .block = {host->data_attempt, host->head}});
    if (brings_later_round(net, chain, host)) {
        chain->round = host->sign_state[chain->rung.new_id].round;
        collect_signatures(net, chain);
        return;
    }
    bool enough = has_quorum_of_any_votes(net, chain);
    if (find_vote(net, chain, host_id) != VOTE_NONE || !try_sign_next_block(net, chain, host_id))
        return;
    chain->power += host->power;
    if (!enough)
        schedule_round_end_at_quorum(net, chain);
}
