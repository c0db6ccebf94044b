/* The incidents that concern the chain, this host's network and the other validators. */
#include "tests/node/incidents.h"

/* --- events --- */

void stop_chain_for_all(void)
{
    night.chain_stopped = true;
}

void resume_chain_for_all(void)
{
    night.chain_stopped = false;
}

/* Cuts this host off: no blocks arrive, gossip is silent and the other node is unreachable. */
static void cut_host_network(void)
{
    stop_chain_for_all();
    cut_our_gossip();
    night.reachable = false;
}

static void restore_host_network(void)
{
    resume_chain_for_all();
    restore_our_gossip();
    night.reachable = true;
}

static void cut_host_network_and_stop_node(void)
{
    cut_host_network();
    stop_our_node();
}

static void restore_host_network_and_node(void)
{
    restore_host_network();
    start_our_node();
}

static void stop_chain_and_gossip(void)
{
    stop_chain_for_all();
    cut_our_gossip();
}

static void resume_chain_and_gossip(void)
{
    resume_chain_for_all();
    restore_our_gossip();
}

/* Makes validators 3 to 6 stop signing. */
static void silence_four_validators(void)
{
    for (uint32_t v = 3; v < 7; v++)
        night.chain.silent[v] = true;
}

static void let_four_validators_sign(void)
{
    for (uint32_t v = 3; v < 7; v++)
        night.chain.silent[v] = false;
}

/* Makes four of the ten validators stop signing, and stops the chain a minute later. */
static void silence_four_and_stop_chain(void)
{
    silence_four_validators();
    night_advance(MINUTE_MS);
    stop_chain_for_all();
}

static void let_four_sign_and_resume_chain(void)
{
    let_four_validators_sign();
    resume_chain_for_all();
}

static void resume_chain_and_unpause(void)
{
    resume_chain_for_all();
    unpause_our_validator();
}

static void silence_one_validator(void)
{
    night.chain.silent[3] = true;
}

static void remove_other_validator_from_set(void)
{
    world_put(&night.chain, 4, false);
}

static void raise_min_validators_above_set(void)
{
    night.agent->charter.min_validators = 11;
}

static void lower_min_validators(void)
{
    night.agent->charter.min_validators = 1;
}

/* Lets the validators from `from` to before `to` join for a turn of five minutes, and pause. */
static void start_turns_of_others(uint32_t from, uint32_t to)
{
    for (uint32_t v = from; v < to; v++)
        world_join(&night.chain, v, 5);
    night_advance(3 * WORLD_BLOCK_MS);
    for (uint32_t v = from; v < to; v++)
        world_tx(&night.chain, v, TX_PAUSE, 0);
    night_advance(WORLD_BLOCK_MS);
}

static void start_turn_of_one_other(void)
{
    start_turns_of_others(3, 4);
}

static void make_one_turn_overdue(void)
{
    start_turns_of_others(3, 4);
    night_advance(40 * MINUTE_MS);
}

static void unpause_other_validators(void)
{
    for (uint32_t v = 3; v < 6; v++)
        world_tx(&night.chain, v, TX_UNPAUSE, 0);
    night_advance(MINUTE_MS);
}

static void make_three_turns_overdue(void)
{
    start_turns_of_others(3, 6);
    night_advance(40 * MINUTE_MS);
}

/* --- the table --- */

const struct night nights_of_network[] = {
    {"the chain has stopped for everyone", .begins = stop_chain_for_all,
     .ends = resume_chain_for_all, .whose = PROBLEM_OF_NETWORK, .kind = MESSAGE_HALTED,
     .level = MESSAGE_CRITICAL,
     .says = {"the chain has stopped for everyone", "keep this node running"},
     .last = "in the set and signing"},
    {"the chain stands, and gossip is cut", .begins = stop_chain_and_gossip,
     .ends = resume_chain_and_gossip, .whose = PROBLEM_OF_NETWORK, .kind = MESSAGE_HALTED,
     .level = MESSAGE_CRITICAL, .says = {"has stopped"}, .allows_more = true},
    {"this host's network is cut", .begins = cut_host_network, .ends = restore_host_network,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE, .level = MESSAGE_CRITICAL,
     .says = {"no other node answers", "check this host's network"}, .never = "for everyone"},
    {"its node is down, and the host's network", .begins = cut_host_network_and_stop_node,
     .ends = restore_host_network_and_node, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE,
     .level = MESSAGE_CRITICAL, .says = {"its node does not answer"},
     .remedy = "systemctl restart validatord"},
    {"four others are lost", .begins = silence_four_validators, .ends = let_four_validators_sign,
     .whose = PROBLEM_OF_NETWORK, .kind = MESSAGE_NETWORK, .level = MESSAGE_CRITICAL,
     .says = {"only 6 of 10 validators are live", "7 must be"}},
    {"a third is lost, and then the chain stands", .before = silence_four_validators,
     .begins = silence_four_and_stop_chain, .ends = let_four_sign_and_resume_chain,
     .whose = PROBLEM_OF_NETWORK, .kind = MESSAGE_HALTED, .level = MESSAGE_CRITICAL,
     .says = {"the chain has stopped for everyone", "down: v3, v4, v5, v6"}, .allows_more = true},
    {"the chain stands while we are paused", .before = pause_us_for_ten_minutes,
     .begins = stop_chain_for_all, .ends = resume_chain_and_unpause, .whose = PROBLEM_OF_NETWORK,
     .kind = MESSAGE_HALTED, .level = MESSAGE_CRITICAL,
     .says = {"the chain has stopped for everyone"}, .allows_more = true},
    {"one other is lost", .begins = silence_one_validator, .kind = NOTHING},
    {"another is jailed", .begins = remove_other_validator_from_set, .kind = NOTHING},
    {"fewer validators than the network needs", .begins = raise_min_validators_above_set,
     .ends = lower_min_validators, .whose = PROBLEM_OF_NETWORK, .kind = MESSAGE_NETWORK,
     .level = MESSAGE_WARNING, .says = {"10 validators and needs 11"}},
    {"a neighbour is on a turn", .begins = start_turn_of_one_other, .kind = NOTHING},
    {"a neighbour is overdue", .begins = make_one_turn_overdue, .ends = unpause_other_validators,
     .whose = PROBLEM_OF_NETWORK, .kind = MESSAGE_NETWORK, .level = MESSAGE_INFO,
     .says = {"overdue: v3"}},
    {"three are overdue", .begins = make_three_turns_overdue, .ends = unpause_other_validators,
     .whose = PROBLEM_OF_NETWORK, .kind = MESSAGE_FROZEN, .level = MESSAGE_WARNING,
     .says = {"overdue"}, .remedy = "stagger unfreeze"},
    {.name = NULL},
};
