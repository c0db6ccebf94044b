/* Plays KIRA's rule for votes. At the time of an upgrade, sekai pauses every validator that has not
 * voted YES, unless it is inactive. CometBFT panics in that block, and again after each restart,
 * if such a validator is outside the set already, or if the set becomes empty.
 *
 *     active, no YES             is paused, and returns after the upgrade
 *     paused or jailed, no YES   the chain stops for good
 *
 * Every validator is taken to have the permission to vote. */
#include "sim/upgrade/upgrade.h"

uint32_t network_count_non_voters(const struct network *net)
{
    const struct sim_config *c = net->config;
    uint32_t listed = 0;
    if (c->chain != CHAIN_KIRA)
        return 0;
    if (!(c->lists & LIST_NO_VOTE))
        return config_part(c->upgrade.no_vote, net->host_count);
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        listed += config_lists(c, LIST_NO_VOTE, net->hosts[host_id].validator);
    return listed;
}

/* Returns how many paused or jailed validators have not voted YES. Unless a list names them, the
 * fraction of --no-vote is the probability for each. */
static uint32_t draw_absent_non_voters(const struct network *net)
{
    const struct sim_config *c = net->config;
    struct random random = random_stream(net->seed, NETWORK_ABSENT, 0);
    uint32_t count = 0;
    if (c->lists & LIST_NO_VOTE)
        return c->absent.without_yes;
    for (uint32_t i = 0; i < c->absent.paused + c->absent.jailed; i++)
        count += random_unit(&random) < c->upgrade.no_vote;
    return count;
}

bool network_check_fatal_votes(struct network *net)
{
    struct result *r = net->result;
    uint32_t absent = draw_absent_non_voters(net);
    if (absent > 0)
        r->upgrade.missing[WHY_ABSENT_WITHOUT_YES] = absent;
    else if (network_count_non_voters(net) == net->host_count)
        r->upgrade.missing[WHY_SET_WITHOUT_YES] = net->host_count;
    else
        return false;
    r->chain_stopped_for_good = true;
    (void)snprintf(r->stopped_why, sizeof r->stopped_why, "%s", report_explain_fatal_votes(r));
    return true;
}
