/* Advises on what the validator's account lacks: coins for a turn, or a vote for an upgrade. */
#include <inttypes.h>

#include "node/base/name_text.h"
#include "node/feed/turns.h"
#include "node/status/status.h"
#include "proto/base/bech32.h"

/* Fills `problem` with the command that tops the account up to the fees of a whole turn, if its
 * balance is below `fees`, the cost of `what`. Otherwise it returns false and leaves `problem`
 * unset. */
static bool advise_funding(const struct agent *agent, uint64_t fees, const char *what,
                           enum problem_code code, struct problem *problem)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    const char *denom = chain_denom(agent->chain);
    char account[BECH32_TEXT_MAX], amount[128], fee[128] = "FEE";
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
    *problem = problem_make(code);
    problem_explain(problem, "account %s holds %" PRIu64 "%s, and %s costs %" PRIu64 "%s", account,
                    facts->balance, denom, what, fees, denom);
    problem_advise(
        problem, advice_offer(SHELL_LINE("sekaid", "tx", "bank", "send", "WALLET", account, amount,
                                         "--chain-id", agent->self.chain_id, "--fees", fee),
                              "send it the coins that are missing"));
    problem_advise(problem, advice_say("it has worked once status no longer shows this"));
    return true;
}

bool status_explain_funds_for_turn(const struct agent *agent, struct problem *problem)
{
    return agent->chain &&
           advise_funding(agent, chain_facts(agent->chain)->turn_fees,
                          "a turn (join, pause, unpause, activate)", PROBLEM_FUNDS_LOW, problem);
}

bool status_explain_funds_for_return(const struct agent *agent, struct problem *problem)
{
    const struct chain_facts *facts = agent_facts(agent);
    struct fault unknown;
    uint64_t fee;
    return facts->self_at.known && facts->properties_at.known &&
           chain_fee(chain_driver_of(agent->chain),
                     agent->core.own.status == COORD_INACTIVE ? TX_DO_ACTIVATE : TX_DO_UNPAUSE,
                     &facts->properties, &facts->fees, &fee, &unknown) &&
           advise_funding(agent, fee, "the return to the set", PROBLEM_CANNOT_PAY_RETURN, problem);
}

struct shell_line advice_build_vote_command(const struct query_plan *plan)
{
    char proposal[24];
    snprintf(proposal, sizeof proposal, "%" PRIu64, plan->proposal);
    return SHELL_LINE("stagger", "tx", "vote", "--proposal", proposal, "--option", "yes");
}

bool status_explain_vote(const struct agent *agent, struct problem *problem)
{
    const struct chain_ballot *ballot = agent->chain && !agent_is_follower(agent)
                                            ? chain_unvoted(agent->chain, agent->self.account)
                                            : NULL;
    char time[TURNS_TIME_MAX];
    if (!ballot)
        return false;
    const struct query_plan *plan = &ballot->plan;
    *problem = problem_make_about(PROBLEM_VOTE_MISSING, plan->name);
    problem_explain(problem, "it comes at %s", turns_time(chain_upgrade_time(plan), time));
    if (!ballot->scheduled && !plan->vote_over) {
        problem_advise(problem, advice_offer(advice_build_vote_command(plan), "vote for it"));
        problem_warn(problem,
                     "otherwise it takes no turn before the upgrade, and the chain pauses it then");
        return true;
    }
    problem_explain(problem, "voting has ended without this validator's YES");
    if (agent->core.own.status == COORD_IS_PAUSED && !agent->follow.halted)
        problem_advise(problem,
                       advice_say("it is paused, and the agent has to return it before, so "
                                  "start its node"));
    else
        problem_warn(problem, "it takes no turn before the upgrade; the chain pauses it then, and "
                              "the agent returns it once its node follows the chain");
    return true;
}
