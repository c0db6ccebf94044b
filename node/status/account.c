/* Advises on what the validator's account lacks: coins for a turn, or a vote for an upgrade. */
#include <inttypes.h>

#include "node/base/name_text.h"
#include "node/feed/turns.h"
#include "node/status/status.h"
#include "proto/base/bech32.h"

/* Fills `advice` with the command that tops the account up to the fees of a whole turn, if its
 * balance is below `fees`, the cost of `what`. Otherwise it returns false and leaves `advice`
 * unset. */
static bool advise_funding(const struct agent *agent, uint64_t fees, const char *what,
                           struct advice *advice)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    const char *denom = chain_denom(agent->chain);
    char account[BECH32_TEXT_MAX], amount[128], fee[128] = "FEE", line[SHELL_TEXT_MAX];
    uint64_t transfer_fee;
    struct fault unknown;
    if (fees <= facts->balance || !denom ||
        !bech32_encode(chain_prefix(agent->chain), agent->self.account, ACCOUNT_ADDRESS_SIZE,
                       account))
        return false;
    uint64_t wanted = fees > facts->turn_fees ? fees : facts->turn_fees;
    snprintf(amount, sizeof amount, "%" PRIu64 "%.100s", wanted - facts->balance, denom);
    /* A join is a transfer too. */
    if (facts->properties_at.known &&
        chain_fee(chain_driver_of(agent->chain), TX_DO_JOIN, &facts->properties, &facts->fees,
                  &transfer_fee, &unknown))
        snprintf(fee, sizeof fee, "%" PRIu64 "%.100s", transfer_fee, denom);
    advice->remedy = SHELL_LINE("sekaid", "tx", "bank", "send", "WALLET", account, amount,
                                "--chain-id", agent->self.chain_id, "--fees", fee);
    text_fit(advice->text, sizeof advice->text,
             "account %s holds %" PRIu64 "%s, and %s costs %" PRIu64
             "%s: send it coins: `%s` sends what is missing. "
             "It has worked once `stagger status` no longer shows this",
             account, facts->balance, denom, what, fees, denom,
             shell_write_line(&advice->remedy, line));
    return true;
}

bool advise_funds_for_turn(const struct agent *agent, struct advice *advice)
{
    return agent->chain && advise_funding(agent, chain_facts(agent->chain)->turn_fees,
                                          "a turn (join, pause, unpause, activate)", advice);
}

bool advise_funds_for_return(const struct agent *agent, struct advice *advice)
{
    const struct chain_facts *facts = agent_facts(agent);
    struct fault unknown;
    uint64_t fee;
    return facts->self_at.known && facts->properties_at.known &&
           chain_fee(chain_driver_of(agent->chain),
                     agent->core.own.status == COORD_INACTIVE ? TX_DO_ACTIVATE : TX_DO_UNPAUSE,
                     &facts->properties, &facts->fees, &fee, &unknown) &&
           advise_funding(agent, fee, "the return to the set", advice);
}

struct shell_line advice_build_vote_command(const struct query_plan *plan)
{
    char proposal[24];
    snprintf(proposal, sizeof proposal, "%" PRIu64, plan->proposal);
    return SHELL_LINE("stagger", "tx", "vote", "--proposal", proposal, "--option", "yes");
}

bool advise_vote(const struct agent *agent, struct advice *advice)
{
    const struct chain_ballot *ballot = agent->chain && !agent_is_follower(agent)
                                            ? chain_unvoted(agent->chain, agent->self.account)
                                            : NULL;
    char time[TURNS_TIME_MAX], *text = advice->text;
    size_t size = sizeof advice->text;
    if (!ballot)
        return false;
    const struct query_plan *plan = &ballot->plan;
    turns_time(chain_upgrade_time(plan), time);
    bool is_over = ballot->scheduled || plan->vote_over;
    advice->remedy = is_over ? (struct shell_line){.count = 0} : advice_build_vote_command(plan);
    if (is_over)
        snprintf(text, size,
                 "upgrade %s comes at %s, and voting has ended without this validator's YES: %s",
                 name_shorten(plan->name).text, time,
                 agent->core.own.status == COORD_IS_PAUSED && !agent->follow.halted
                     ? "it is paused, and the agent has to return it before: start its node"
                     : "it takes no turn before the upgrade, and the chain pauses it then until "
                       "the upgrade is installed");
    else
        snprintf(text, size,
                 "upgrade %s comes at %s, and this validator has not voted YES: `stagger tx vote "
                 "--proposal %" PRIu64
                 " --option yes`; otherwise it takes no turn before the upgrade, "
                 "and the chain pauses it then",
                 name_shorten(plan->name).text, time, plan->proposal);
    return true;
}
